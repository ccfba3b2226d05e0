//! Floating-point numbers with total equality and order.

use std::cmp::Ordering;
use std::hash::{Hash, Hasher};

/// A floating-point number. Two numbers are equal if their bits are, and NaN sorts first.
#[derive(Clone, Copy, Debug, Default)]
pub struct Real(pub f64);

impl PartialEq for Real {
    fn eq(&self, other: &Self) -> bool {
        self.0.to_bits() == other.0.to_bits()
    }
}

impl Eq for Real {}

impl PartialOrd for Real {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Real {
    fn cmp(&self, other: &Self) -> Ordering {
        other.0.is_nan().cmp(&self.0.is_nan()).then_with(|| self.0.total_cmp(&other.0))
    }
}

impl Hash for Real {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.to_bits().hash(state);
    }
}
