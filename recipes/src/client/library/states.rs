//! Connection states as Curator tells them to its listeners, from the session's events.

use crate::SessionState;

/// What a listener is told (`ConnectionState` of Curator).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum ConnectionState {
    /// Connected for the first time. Told once in the life of a client.
    Connected,
    /// The connection is lost; the session may live.
    Suspended,
    /// Connected again, after any bad state: in the old session or in a new one.
    Reconnected,
    /// The session is over, as the server said or as the local clock supposes.
    Lost,
}

/// Turns session events into states: a small machine without a clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct States {
    last: Option<ConnectionState>,
}

impl States {
    /// The state that an event leads to; `None` when nothing changes for a listener.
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
