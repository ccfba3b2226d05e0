//! Caches an expensive measurement, for longer while it stays the same.

const MIN_USES: u32 = 32;
const MAX_USES: u32 = 1024;

#[derive(Default)]
pub struct Gauge {
    value: usize,
    /// How often the last measurement may be read, and how many of those reads are left.
    uses: u32,
    left: u32,
}

impl Gauge {
    /// A gauge whose first reads return this estimate.
    pub fn estimating(value: usize) -> Self {
        Self { value, uses: MIN_USES, left: MIN_USES }
    }

    pub fn read(&mut self, measure: impl FnOnce() -> usize) -> usize {
        if self.left == 0 {
            let before = std::mem::replace(&mut self.value, measure());
            let is_steady = self.value.abs_diff(before) <= before / 8;
            self.uses = if is_steady { (2 * self.uses).clamp(MIN_USES, MAX_USES) } else { MIN_USES };
            self.left = self.uses;
        }
        self.left -= 1;
        self.value
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measurements(value: impl Fn(usize) -> usize) -> usize {
        let (mut gauge, mut count) = (Gauge::default(), 0);
        for _ in 0..320 {
            gauge.read(|| {
                count += 1;
                value(count)
            });
        }
        count
    }

    #[test]
    fn a_steady_value_is_measured_less_often() {
        assert_eq!((measurements(|_| 100), measurements(|count| 1 << count)), (4, 10));
    }
}
