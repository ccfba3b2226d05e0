//! Curator's retry policies, as pure functions.

use std::time::Duration;

use crate::ZkError;

/// Decides whether a failed call is retried, and after which delay.
///
/// The source is Curator's `retry/*.java`. As in Curator, delays are whole milliseconds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RetryPolicy {
    /// Curator's `ExponentialBackoffRetry`: while `count < min(retries, 29)`, pauses
    /// `min(cap, base × max(1, r))` with a random `r` in `0 ..= 2^(count + 1) − 1`. The first pause is always `base`.
    Exponential {
        /// The shortest delay.
        base: Duration,
        /// The maximum number of retries, capped at 29.
        retries: u32,
        /// The longest delay: 2³¹−1 ms, unless the bounded variant sets it.
        cap: Duration,
    },
    /// Curator's `RetryNTimes` and `RetryOneTime`: while `count < retries`, always the same pause.
    Times {
        /// The maximum number of retries.
        retries: u32,
        /// The delay.
        pause: Duration,
    },
    /// Curator's `RetryForever`.
    Forever {
        /// The delay.
        pause: Duration,
    },
    /// Curator's `SessionFailedRetryPolicy`: follows the inner policy, but never retries after the session has expired.
    SessionFailed(Box<RetryPolicy>),
}

/// Curator caps the number of retries, so that `2^(count + 1)` does not overflow.
const MOST_RETRIES: u32 = 29;

impl RetryPolicy {
    /// `ExponentialBackoffRetry(base, retries)`.
    pub fn exponential(base: Duration, retries: u32) -> Self {
        Self::Exponential { base, retries, cap: Duration::from_millis(i32::MAX as u64) }
    }

    /// `BoundedExponentialBackoffRetry(base, longest, retries)`.
    pub fn bounded(base: Duration, longest: Duration, retries: u32) -> Self {
        Self::Exponential { base, retries, cap: longest }
    }

    /// Never retries.
    pub fn never() -> Self {
        Self::Times { retries: 0, pause: Duration::ZERO }
    }

    /// Allows this number of attempts in total, without a delay.
    pub fn attempts(most: u32) -> Self {
        Self::Times { retries: most.saturating_sub(1), pause: Duration::ZERO }
    }

    /// Retries forever, without a delay.
    pub fn forever() -> Self {
        Self::Forever { pause: Duration::ZERO }
    }

    /// Allows this number of attempts in total, with randomised exponential backoff to spread out contenders.
    pub fn backoff(most: u32) -> Self {
        Self::bounded(Duration::from_millis(10), Duration::from_secs(1), most.saturating_sub(1))
    }

    /// Returns the delay before the next retry after `count` retries, or `None` to give up. `draw(n)` must return a
    /// random number below `n`.
    pub fn pause(&self, count: u32, draw: impl FnOnce(u32) -> u32) -> Option<Duration> {
        match self {
            Self::Exponential { base, retries, cap } => {
                if count >= (*retries).min(MOST_RETRIES) {
                    return None;
                }
                let factor = draw(1 << (count + 1)).max(1);
                Some(base.saturating_mul(factor).min(*cap))
            }
            Self::Times { retries, pause } => (count < *retries).then_some(*pause),
            Self::Forever { pause } => Some(*pause),
            Self::SessionFailed(inner) => inner.pause(count, draw),
        }
    }

    /// Whether the policy ever gives up. Otherwise, retries need not be counted.
    pub fn has_a_limit(&self) -> bool {
        match self {
            Self::Forever { .. } => false,
            Self::SessionFailed(inner) => inner.has_a_limit(),
            Self::Exponential { .. } | Self::Times { .. } => true,
        }
    }

    /// Whether the error is retryable. Curator's default is ConnectionLoss, SessionMoved, SessionExpired and
    /// OperationTimeout, the last of which this client lacks.
    pub fn retries(&self, error: ZkError) -> bool {
        match (self, error) {
            (Self::SessionFailed(_), ZkError::SessionExpired) => false,
            (Self::SessionFailed(inner), error) => inner.retries(error),
            (_, error) => {
                matches!(error, ZkError::ConnectionLoss | ZkError::SessionMoved | ZkError::SessionExpired)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(n: u64) -> Duration {
        Duration::from_millis(n)
    }

    /// Policy, count, the random draw as a part of its bound (in percent; 100 is the largest), pause.
    #[test]
    fn the_table_of_curators_policies() {
        let exponential = || RetryPolicy::exponential(ms(1000), 3);
        let bounded = || RetryPolicy::bounded(ms(100), ms(250), 9);
        let many = || RetryPolicy::exponential(ms(1), 1000);
        let times = || RetryPolicy::Times { retries: 2, pause: ms(70) };
        let forever = || RetryPolicy::Forever { pause: ms(5) };
        let table: Vec<(RetryPolicy, u32, u32, Option<u64>)> = vec![
            // The first pause is exactly the base, whatever is drawn.
            (exponential(), 0, 0, Some(1000)),
            (exponential(), 0, 100, Some(1000)),
            (exponential(), 1, 0, Some(1000)),
            (exponential(), 1, 100, Some(3000)),
            (exponential(), 2, 100, Some(7000)),
            (exponential(), 3, 0, None),
            (bounded(), 0, 100, Some(100)),
            (bounded(), 1, 100, Some(250)),
            (bounded(), 8, 100, Some(250)),
            (bounded(), 9, 100, None),
            // More than 29 retries are 29, and the largest factor is 2^29 - 1.
            (many(), 28, 100, Some((1 << 29) - 1)),
            (many(), 29, 0, None),
            (RetryPolicy::exponential(ms(1000), 1000), 28, 100, Some(i32::MAX as u64)),
            (times(), 0, 0, Some(70)),
            (times(), 1, 0, Some(70)),
            (times(), 2, 0, None),
            (RetryPolicy::never(), 0, 0, None),
            (forever(), u32::MAX, 0, Some(5)),
            (RetryPolicy::SessionFailed(Box::new(times())), 1, 0, Some(70)),
            (RetryPolicy::SessionFailed(Box::new(times())), 2, 0, None),
        ];
        for (policy, count, percent, expected) in table {
            let pause = policy.pause(count, |below| (u64::from(below - 1) * u64::from(percent) / 100) as u32);
            assert_eq!(pause, expected.map(ms), "{policy:?} after {count} retries");
        }
    }

    #[test]
    fn only_some_errors_are_retried() {
        let plain = RetryPolicy::never();
        let session = RetryPolicy::SessionFailed(Box::new(RetryPolicy::never()));
        for error in [ZkError::ConnectionLoss, ZkError::SessionMoved] {
            assert!(plain.retries(error) && session.retries(error));
        }
        assert!(plain.retries(ZkError::SessionExpired) && !session.retries(ZkError::SessionExpired));
        for error in [ZkError::NoNode, ZkError::NodeExists, ZkError::BadVersion, ZkError::NoAuth] {
            assert!(!plain.retries(error) && !session.retries(error));
        }
    }
}
