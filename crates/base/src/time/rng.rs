//! The generator of pseudo-random numbers behind every simulated run.
//!
//! xoshiro256** 1.0 (Blackman and Vigna, <https://prng.di.unimi.it/xoshiro256starstar.c>), its four words of state
//! filled by SplitMix64 (<https://prng.di.unimi.it/splitmix64.c>) from one seed. It must never change: a seed that is
//! written in a trace has to find the same run again, on every machine.

/// The odd number next to 2⁶⁴ divided by the golden ratio, the increment of SplitMix64.
const GOLDEN: u64 = 0x9E37_79B9_7F4A_7C15;

/// The finaliser of SplitMix64: a bijection in which each bit of the input moves half of the bits of the output.
const fn mix(mut z: u64) -> u64 {
    z = (z ^ z >> 30).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    z = (z ^ z >> 27).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ z >> 31
}

/// A generator of pseudo-random numbers: xoshiro256**, seeded by SplitMix64.
///
/// ```
/// use overtake_base::time::rng::Rng;
///
/// let (mut a, mut b) = (Rng::new(7), Rng::new(7));
/// assert_eq!(a.next_u64(), b.next_u64());
/// assert!(a.below(6) < 6);
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rng {
    /// What the state was filled from; forks start from it.
    seed: u64,
    state: [u64; 4],
}

impl Rng {
    /// A generator from a seed. Every seed is as good as any other.
    pub const fn new(seed: u64) -> Self {
        let mut state = [0; 4];
        let mut at = 0;
        while at < 4 {
            state[at] = mix(seed.wrapping_add(GOLDEN.wrapping_mul(at as u64 + 1)));
            at += 1;
        }
        // SplitMix64 gives four different numbers, so the state is never all zero, where the generator would stay.
        Self { seed, state }
    }

    /// Derives an independent generator. It depends only on the seed and the stream number, so drawing from one stream
    /// does not affect another.
    pub const fn fork(&self, stream: u64) -> Self {
        Self::new(mix(self.seed ^ mix(stream.wrapping_add(GOLDEN))))
    }

    /// The next 64 bits.
    #[inline]
    pub const fn next_u64(&mut self) -> u64 {
        let s = &mut self.state;
        let result = s[1].wrapping_mul(5).rotate_left(7).wrapping_mul(9);
        let t = s[1] << 17;
        s[2] ^= s[0];
        s[3] ^= s[1];
        s[1] ^= s[2];
        s[0] ^= s[3];
        s[2] ^= t;
        s[3] = s[3].rotate_left(45);
        result
    }

    /// A number from 0 to `n` - 1, each equally likely: multiplication with rejection (Lemire 2019,
    /// <https://arxiv.org/abs/1805.10941>).
    ///
    /// # Panics
    /// If `n` is 0.
    #[inline]
    pub const fn below(&mut self, n: u64) -> u64 {
        assert!(n > 0, "there is no number below 0");
        let mut product = self.next_u64() as u128 * n as u128;
        if (product as u64) < n {
            let bias = n.wrapping_neg() % n;
            while (product as u64) < bias {
                product = self.next_u64() as u128 * n as u128;
            }
        }
        (product >> 64) as u64
    }

    /// One of the items, each equally likely.
    #[inline]
    pub fn pick<T: Copy>(&mut self, items: &[T]) -> T {
        items[self.below(items.len() as u64) as usize]
    }

    /// A number from 0 up to but not 1: a multiple of 2⁻⁵³, each equally likely.
    #[inline]
    pub const fn unit(&mut self) -> f64 {
        (self.next_u64() >> 11) as f64 * (1.0 / (1u64 << 53) as f64)
    }

    /// Returns `true` with this probability. Draws no number if the result is certain.
    #[inline]
    pub const fn chance(&mut self, probability: f64) -> bool {
        probability >= 1.0 || probability > 0.0 && self.unit() < probability
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// These numbers are written into traces, as seeds: they never change.
    #[test]
    fn numbers_are_frozen() {
        let mut rng = Rng::new(42);
        assert_eq!([rng.next_u64(), rng.next_u64()], [1546998764402558742, 6990951692964543102]);
        assert_eq!([rng.below(6), rng.below(1000), rng.below(u64::MAX)], [4, 924, 18295552978065317475]);
        assert_eq!(rng.unit().to_bits(), 4605108416239644458);
        assert_eq!([rng.fork(0).next_u64(), rng.fork(1).next_u64()], [15305984834548796457, 14033505872574773269]);
        assert_eq!(rng.fork(1).fork(0).next_u64(), 10989458109301238942);
    }

    #[test]
    fn forks_depend_on_the_seed_only() {
        let mut rng = Rng::new(9);
        let early = rng.fork(3);
        rng.next_u64();
        assert_eq!(early, rng.fork(3));
        assert_ne!(early, rng.fork(4));
        assert_ne!(rng.fork(0), Rng::new(9));
    }

    /// With n just above 2⁶³, multiplication without rejection gives every other number twice as often.
    #[test]
    fn below_has_no_bias() {
        let n = (1 << 63) + (1 << 62);
        let mut rng = Rng::new(5);
        let third = (0..30_000).filter(|_| rng.below(n).is_multiple_of(3)).count();
        assert!((9_700..10_300).contains(&third), "{third} of 30000 are multiples of 3");
    }

    #[test]
    #[should_panic(expected = "no number below 0")]
    fn below_zero_is_refused() {
        Rng::new(0).below(0);
    }
}
