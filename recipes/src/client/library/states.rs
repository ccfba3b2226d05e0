//! Curator's connection states, derived from session events.

use crate::SessionState;

/// The state that a listener receives (Curator's `ConnectionState`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum ConnectionState {
    /// Connected for the first time. A client reports this only once.
    Connected,
    /// The connection is lost, but the session may still be alive.
    Suspended,
    /// Connected again, in the old session or a new one.
    Reconnected,
    /// The session has expired, according to the server or the local clock.
    Lost,
}

/// A state machine that turns session events into connection states. It has no clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct States {
    last: Option<ConnectionState>,
}

impl States {
    /// Returns the state after an event, or `None` if listeners see no change.
    pub fn on(&mut self, event: SessionState) -> Option<ConnectionState> {
        use ConnectionState::*;
        let next = match (event, self.last) {
            (SessionState::Connected, None) => Connected,
            (SessionState::Connected, Some(Suspended | Lost)) => Reconnected,
            (SessionState::Connected, Some(_)) => return None,
            // A session that is over is no more suspended than that.
            (SessionState::Disconnected, None | Some(Suspended | Lost)) => return None,
            (SessionState::Disconnected, Some(_)) => Suspended,
            (SessionState::Expired, Some(Lost)) => return None,
            (SessionState::Expired, _) => Lost,
        };
        self.last = Some(next);
        Some(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ConnectionState::*;
    use SessionState::{Connected as Up, Disconnected as Down, Expired};

    #[test]
    fn states_follow_the_events() {
        let cases: [(&[SessionState], &[ConnectionState]); 5] = [
            (&[Up, Down, Up], &[Connected, Suspended, Reconnected]),
            (&[Up, Down, Expired, Up], &[Connected, Suspended, Lost, Reconnected]),
            (&[Up, Up, Down, Down], &[Connected, Suspended]),
            (&[Up, Expired, Down, Up, Down], &[Connected, Lost, Reconnected, Suspended]),
            (&[Down, Up], &[Connected]),
        ];
        for (events, expected) in cases {
            let mut states = States::default();
            let told: Vec<_> = events.iter().filter_map(|e| states.on(*e)).collect();
            assert_eq!(told, expected, "{events:?}");
        }
    }
}
