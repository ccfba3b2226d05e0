//! `serve`: a simulated server on a real port.

use super::exit::{Failure, Outcome};

/// Serves until the process ends.
#[cfg(feature = "host")]
pub(super) fn serve(server: &str, ports: (u16, u16), seed: u64) -> Outcome {
    use super::exit::Exit;
    use super::screen::say;
    use overtake_host::Ports;

    if !Ports::servers().any(|known| known == server) {
        let known: Vec<&str> = Ports::servers().collect();
        return Err(Failure::bad_input(format!("there is no server {server:?}; there are: {}", known.join(", "))));
    }
    let taken = |why| Failure::new(Exit::PortTaken, format!("{why}; choose others with --port and --control"));
    let ports = Ports::open(ports.0, ports.1).map_err(taken)?;
    let (address, control) = ports.addresses();
    say(format!("{server}: {address}"))?;
    say(format!("control: {control}"))?;
    let Err(why) = ports.serve(server, seed);
    Err(Failure::bad_input(why.to_string()))
}

#[cfg(not(feature = "host"))]
pub(super) fn serve(_: &str, _: (u16, u16), _: u64) -> Outcome {
    Err(Failure::bad_input("this build has no servers to run; build Overtake with `--features mongodb`"))
}
