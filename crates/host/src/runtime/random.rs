//! Seeds `fastrand`, which would otherwise derive its seed from the thread's id without asking the operating system.

use overtake_platform::environment;

pub struct Fastrand {
    seed: u64,
}

impl Fastrand {
    /// Seeds the generator of this thread from the client's stream.
    pub fn seed() -> Self {
        let entropy = environment::entropy();
        let sampled = || {
            let mut bytes = [0; 8];
            entropy.map(|entropy| (entropy.fill)(!entropy.seed, &mut bytes));
            u64::from_le_bytes(bytes)
        };
        let seed = entropy.and_then(|entropy| entropy.extreme).map_or_else(sampled, |extreme| extreme.wyrand_seed());
        fastrand::seed(seed);
        Self { seed }
    }

    /// Records it if the client has drawn from the generator.
    pub fn note_use(&self) {
        if fastrand::get_seed() != self.seed {
            environment::record(|usage| (usage.entropy, usage.random_numbers) = (true, true));
        }
    }
}

#[cfg(test)]
mod tests {
    use overtake_platform::seeds::extremes::{Extreme, SEEDS};

    #[test]
    fn the_extreme_seeds_fit_this_version_of_fastrand() {
        for (is_high, index) in [false, true].into_iter().flat_map(|high| (0..SEEDS).map(move |index| (high, index))) {
            let rng = || fastrand::Rng::with_seed(Extreme { is_high, index }.wyrand_seed());
            let expected = if is_high { 999 } else { 0 };
            assert_eq!((rng().u32(0..1000), rng().u64(0..1000) as u32), (expected, expected));
            assert_eq!((1000.0 * rng().f64()) as u32, expected);
        }
    }
}
