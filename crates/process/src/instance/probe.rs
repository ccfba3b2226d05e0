//! Tests that the library can be preloaded. The dynamic loader only warns if it cannot, and runs the program anyway.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};

use overtake_platform::Refusal;

use super::channel::{Channel, Received};
use super::child::Child;
use super::patience::Patience;
use super::refusals;

/// Has the client's loader run a program that does nothing. The library must greet before that ends.
pub fn greets(loader: &Path, program: &str, library: &str) -> Result<(), Refusal> {
    let failed = |error| refusals::system("start a probe", &error);
    let ((channel, far_end), (mut errors, writer)) =
        (Channel::pair().map_err(failed)?, std::io::pipe().map_err(failed)?);
    let mut probe = Command::new(loader);
    probe.arg(program).env("LD_PRELOAD", library);
    probe.stdin(far_end).stdout(Stdio::null()).stderr(writer);
    let child = Child::spawn(probe).map_err(|error| {
        let evidence = format!("the dynamic loader {} did not start: {error}", loader.display());
        refusals::cannot_run(evidence, "make sure that the command works on its own")
    })?;
    let mut patience = Patience::new();
    loop {
        match channel.receive() {
            // If the frame is a refusal, the client sends the same before any of its code runs.
            Received::Frame(..) => return Ok(()),
            Received::Nothing => patience.check(child.id())?,
            Received::Closed => break,
        }
    }
    drop(child);
    // A concurrent fork may keep the pipe open, so its end is not awaited.
    let (mut text, is_nonblocking) = (Vec::new(), rustix::io::ioctl_fionbio(&errors, true).is_ok());
    let _ = is_nonblocking.then(|| errors.read_to_end(&mut text));
    Err(refusals::not_preloaded("did not start in a probe", &text))
}
