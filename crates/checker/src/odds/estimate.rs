//! Estimates a probability from simulated runs with a 95 % confidence interval, or refuses if the runs are too few.

use overtake_sim::time::Rng;

/// The 97.5th percentile of the standard normal distribution.
const Z: f64 = 1.959_963_984_540_054;
/// Weighted runs that are worth fewer than so many of equal weight give no interval that can be trusted.
const LEAST_EFFECTIVE: f64 = 100.0;

/// A probability with its 95 % confidence interval.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Estimate {
    /// The estimate.
    pub value: f64,
    /// The lower bound of the interval.
    pub low: f64,
    /// The upper bound of the interval.
    pub high: f64,
    /// The number of runs behind the estimate, or 0 if it is exact.
    pub runs: u64,
}

impl Estimate {
    pub(super) fn exact(value: f64) -> Self {
        Self { value, low: value, high: value, runs: 0 }
    }

    /// Half the interval's width, relative to the estimate.
    pub fn relative(&self) -> f64 {
        if self.value > 0.0 { 0.5 * (self.high - self.low) / self.value } else { f64::INFINITY }
    }
}

/// Estimates the proportion `hits / runs` with the Wilson score interval (1927), which is meaningful even without hits.
pub fn share(hits: u64, runs: u64) -> Estimate {
    let (n, p) = (runs as f64, hits as f64 / runs as f64);
    let spread = Z * (p * (1.0 - p) / n + Z * Z / (4.0 * n * n)).sqrt();
    let (middle, scale) = (p + Z * Z / (2.0 * n), 1.0 + Z * Z / n);
    let low = if hits == 0 { 0.0 } else { ((middle - spread) / scale).max(0.0) };
    Estimate { value: p, low, high: ((middle + spread) / scale).min(1.0), runs }
}

/// The weights of some runs; a run weighs 0 unless it went wrong.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Weights {
    pub runs: u64,
    pub wrong: u64,
    pub sum: f64,
    pub squares: f64,
}

impl Weights {
    pub fn add(&mut self, weight: f64) {
        self.runs += 1;
        self.wrong += u64::from(weight > 0.0);
        self.sum += weight;
        self.squares += weight * weight;
    }
}

/// The mean weight of all runs. The interval comes from how the means of the batches vary; where all runs weigh the
/// same it is that of [`share`].
pub(super) fn weighted(batches: &[Weights]) -> Result<Estimate, String> {
    let total = |of: fn(&Weights) -> f64| batches.iter().map(of).sum::<f64>();
    let (runs, wrong) = (batches.iter().map(|b| b.runs).sum(), batches.iter().map(|b| b.wrong).sum());
    let (sum, squares) = (total(|b| b.sum), total(|b| b.squares));
    if wrong == 0 {
        return Err(format!("none of {runs} simulated runs went wrong, which does not say how rare it is"));
    }
    if sum == wrong as f64 && squares == sum {
        return Ok(share(wrong, runs));
    }
    let effective = sum * sum / squares;
    if effective < LEAST_EFFECTIVE {
        return Err(format!(
            "{wrong} of {runs} simulated runs went wrong, too few for an estimate that can be trusted"
        ));
    }
    let (n, mean) = (batches.len() as f64, sum / runs as f64);
    let variance = batches.iter().map(|b| (b.sum / b.runs as f64 - mean).powi(2)).sum::<f64>() / (n - 1.0);
    // Student's distribution with 63 degrees of freedom is wider than the normal one by a fiftieth.
    let spread = 1.02 * Z * (variance / n).sqrt();
    Ok(Estimate { value: mean, low: (mean - spread).max(0.0), high: (mean + spread).min(1.0), runs })
}

/// Distances below this are all alike when clients are made to arrive close together: 0.1 ms.
const NEAR: f64 = 1e5;
/// The part of the gaps that is drawn as clients really arrive, so that no weight is large.
const HONEST: f64 = 0.1;

/// Draws when each client arrives, in nanoseconds after the first, and how much that counts.
///
/// Really, gaps are exponential with the mean `every`. Here most are drawn so that every order of magnitude is about as
/// likely, from 0.1 ms up to far beyond the mean. The weight is the true density of the gaps over the one with which
/// they were drawn, so the mean weight of the runs that go wrong is the true probability.
pub(super) fn arrivals(clients: usize, every: u64, rng: &mut Rng) -> (Vec<u64>, f64) {
    let order = shuffled(clients, rng);
    let mean = every as f64;
    let reach = 40.0 * mean;
    let span = libm::log1p(reach / NEAR);
    let (mut starts, mut now, mut weight) = (vec![0; clients], 0.0, 1.0);
    for client in order.into_iter().skip(1) {
        let gap = match rng.chance(HONEST) {
            true => -mean * libm::log(1.0 - rng.unit()),
            false => NEAR * libm::expm1(span * rng.unit()),
        };
        let honest = libm::exp(-gap / mean) / mean;
        let near = if gap <= reach { 1.0 / (span * (NEAR + gap)) } else { 0.0 };
        weight *= honest / (HONEST * honest + (1.0 - HONEST) * near);
        now += gap;
        starts[client] = now as u64;
    }
    (starts, weight)
}

/// The clients in random order.
pub(super) fn shuffled(clients: usize, rng: &mut Rng) -> Vec<usize> {
    let mut order: Vec<usize> = (0..clients).collect();
    for at in (1..clients).rev() {
        order.swap(at, rng.below(at as u64 + 1) as usize);
    }
    order
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_share_has_wilsons_interval() {
        // 10 of 100: the textbook's 5.5 % to 17.4 %.
        let tenth = share(10, 100);
        assert!((tenth.low - 0.0552).abs() < 5e-4 && (tenth.high - 0.1744).abs() < 5e-4, "{tenth:?}");
        let none = share(0, 1_000);
        assert!(none.low == 0.0 && (0.003..0.004).contains(&none.high), "{none:?}");
    }

    #[test]
    fn too_little_is_refused() {
        let mut few = [Weights::default(); 64];
        few.iter_mut().for_each(|batch| (0..100).for_each(|_| batch.add(0.0)));
        assert!(weighted(&few).unwrap_err().contains("none of 6400"));
        few[3].add(1e-3);
        few[4].add(1e-9);
        assert!(weighted(&few).unwrap_err().contains("2 of 6402"));
    }
}
