//! Distributions of lengths of time, with a text form, drawn alike on every machine.
//!
//! Only +, -, ×, ÷ of the processor are used, which IEEE 754 fixes to the bit, and `libm` for the rest, which is made of
//! them: the logarithm of a system's own library differs from machine to machine in the last digit.

use std::fmt;
use std::str::FromStr;

use super::duration::{self, LONGEST};
use super::rng::Rng;

/// How a length of time is spread, in nanoseconds. No draw is longer than ten years ([`LONGEST`]).
///
/// | text | meaning |
/// | --- | --- |
/// | `const:5ms` | always that |
/// | `uniform:1ms..10ms` | each length from the first to the second, both included, equally likely |
/// | `exp:5ms` | exponential with that mean: gaps of a Poisson process |
/// | `lognormal:2ms,0.8` | log-normal: median, and standard deviation of the logarithm |
///
/// ```
/// use overtake_sim::time::distribution::Distribution;
/// use overtake_sim::time::rng::Rng;
///
/// let pauses: Distribution = "uniform:10ms..60s".parse()?;
/// let pause = pauses.sample(&mut Rng::new(7));
/// assert!((10_000_000..=60_000_000_000).contains(&pause));
/// assert_eq!(pauses.to_string(), "uniform:10ms..60s");
/// # Ok::<(), String>(())
/// ```
#[derive(Clone, Debug, PartialEq)]
pub enum Distribution {
    /// Always the same.
    Constant(u64),
    /// Each length from the first to the second, both included, equally likely.
    Uniform(u64, u64),
    /// Exponential with that mean.
    Exponential(u64),
    /// Log-normal.
    LogNormal {
        /// Half of the draws are shorter.
        median: u64,
        /// Standard deviation of the natural logarithm.
        sigma: f64,
    },
}

impl Distribution {
    /// No time at all.
    pub const ZERO: Self = Self::Constant(0);

    /// Draws a length, in nanoseconds.
    pub fn sample(&self, rng: &mut Rng) -> u64 {
        let drawn = match self {
            Self::Constant(n) => *n,
            Self::Uniform(low, high) => low + rng.below(high - low + 1),
            Self::Exponential(mean) => whole(*mean as f64 * -libm::log(positive(rng))),
            Self::LogNormal { median, sigma } => whole(*median as f64 * libm::exp(sigma * normal(rng))),
        };
        drawn.min(LONGEST)
    }
}

/// A number above 0 and up to 1.
fn positive(rng: &mut Rng) -> f64 {
    1.0 - rng.unit()
}

/// A draw of the standard normal distribution (Box and Muller 1958). The second of the pair is thrown away, so that each
/// draw takes two numbers from the generator whatever came before.
fn normal(rng: &mut Rng) -> f64 {
    let radius = libm::sqrt(-2.0 * libm::log(positive(rng)));
    radius * libm::cos(std::f64::consts::TAU * rng.unit())
}

/// The nearest whole number; what is too large becomes the largest.
fn whole(x: f64) -> u64 {
    (x + 0.5) as u64
}

impl fmt::Display for Distribution {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = duration::text;
        match self {
            Self::Constant(n) => write!(f, "const:{}", text(*n)),
            Self::Uniform(low, high) => write!(f, "uniform:{}..{}", text(*low), text(*high)),
            Self::Exponential(mean) => write!(f, "exp:{}", text(*mean)),
            Self::LogNormal { median, sigma } => write!(f, "lognormal:{},{sigma}", text(*median)),
        }
    }
}

impl FromStr for Distribution {
    type Err = String;

    /// Reads the text form.
    ///
    /// # Errors
    /// A sentence that names the text and what is wrong with it.
    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let forms = "const:5ms, uniform:1ms..10ms, exp:5ms, lognormal:2ms,0.8";
        let Some((kind, rest)) = text.split_once(':') else {
            return Err(format!("{text:?} is no distribution; there are {forms}"));
        };
        let within = |why: String| format!("distribution {text:?}: {why}");
        let parts: Vec<&str> = rest.split(',').map(str::trim).collect();
        let shape = |part: &str, most: f64| match part.parse::<f64>() {
            Ok(x) if x > 0.0 && x <= most => Ok(x),
            _ => Err(within(format!("{part:?} is not a number above 0 and up to {most}"))),
        };
        let length = |part: &str| duration::parse(part).map_err(within);
        let some = |part: &str| match length(part)? {
            0 => Err(within("a length above 0 is needed".into())),
            n => Ok(n),
        };
        match (kind.trim(), parts.as_slice()) {
            ("const", [n]) => Ok(Self::Constant(length(n)?)),
            ("uniform", [range]) => {
                let (low, high) = range.split_once("..").ok_or_else(|| within("write uniform:1ms..10ms".into()))?;
                match (length(low)?, length(high)?) {
                    (low, high) if low <= high => Ok(Self::Uniform(low, high)),
                    _ => Err(within("the first length is longer than the second".into())),
                }
            }
            ("exp", [mean]) => Ok(Self::Exponential(length(mean)?)),
            ("lognormal", [median, sigma]) => Ok(Self::LogNormal { median: some(median)?, sigma: shape(sigma, 10.0)? }),
            _ => Err(format!("{text:?} is no distribution; there are {forms}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXTS: [&str; 5] = ["const:5ms", "uniform:1ms..10ms", "exp:5ms", "lognormal:2ms,0.8", "const:0s"];

    #[test]
    fn what_is_written_is_read_again() {
        for text in TEXTS {
            assert_eq!(text.parse::<Distribution>().unwrap().to_string(), text);
        }
    }

    #[test]
    fn bad_text_is_told_in_a_sentence() {
        let cases = [
            ("5ms", "is no distribution"),
            ("weibull:5ms", "is no distribution"),
            ("const:5", "no unit"),
            ("const:5ms,6ms", "is no distribution"),
            ("uniform:5ms", "write uniform"),
            ("uniform:5ms..4ms", "longer than the second"),
            ("lognormal:0ms,1", "above 0"),
            ("lognormal:1ms,NaN", "number above 0"),
            ("lognormal:1ms,-1", "number above 0"),
            ("exp:11000000d", "ten years"),
        ];
        for (text, expected) in cases {
            let why = text.parse::<Distribution>().unwrap_err();
            assert!(why.contains(expected), "{text}: {why}");
        }
    }

    /// These draws are what seeds stand for: they never change, on no machine.
    #[test]
    fn draws_are_frozen() {
        let drawn = TEXTS[1..4].iter().map(|text| {
            let (distribution, mut rng) = (text.parse::<Distribution>().unwrap(), Rng::new(2026));
            [distribution.sample(&mut rng), distribution.sample(&mut rng), distribution.sample(&mut rng)]
        });
        let expected = [[6163584, 3553115, 8312585], [4263429, 1668138, 8370134], [1605951, 6310890, 2846431]];
        assert_eq!(drawn.collect::<Vec<_>>(), expected);
    }
}
