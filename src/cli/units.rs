//! Parses and formats sizes and times.

use std::time::Duration;

use overtake_sim::time::duration;

const UNITS: [(&str, usize); 9] = [
    ("GiB", 1 << 30),
    ("MiB", 1 << 20),
    ("KiB", 1 << 10),
    ("GB", 1_000_000_000),
    ("MB", 1_000_000),
    ("kB", 1_000),
    ("G", 1 << 30),
    ("M", 1 << 20),
    ("K", 1 << 10),
];

/// Bytes from a text like `2GiB`.
pub(super) fn size(text: &str) -> Result<usize, String> {
    let lower = text.trim().to_lowercase();
    let unit = UNITS.iter().find(|(unit, _)| lower.ends_with(&unit.to_lowercase()));
    let (number, factor) = match unit {
        Some((unit, factor)) => (&lower[..lower.len() - unit.len()], *factor),
        None => (lower.as_str(), 1),
    };
    let bytes = number.trim().parse().ok().map(|n: f64| n * factor as f64);
    match bytes {
        Some(bytes) if (1.0..1e18).contains(&bytes) => Ok(bytes as usize),
        _ => Err(format!("{text:?} is not a size such as 512MiB or 2GiB")),
    }
}

/// A size in its largest exact unit.
pub(super) fn size_text(bytes: usize) -> String {
    let unit = UNITS[..3].iter().find(|(_, f)| bytes >= *f && bytes.is_multiple_of(*f));
    unit.map_or(bytes.to_string(), |(unit, f)| format!("{}{unit}", bytes / f))
}

/// A duration from a text like `60s`, `500ms`, `2m`; a number alone is seconds.
pub(super) fn time(text: &str) -> Result<Duration, String> {
    duration::parse_flag(text)
}

/// Formats a duration as a flag's value.
pub(super) fn time_text(time: Duration) -> String {
    duration::text(time.as_nanos() as u64)
}

/// The name of a flag's enum value.
pub(super) fn value_name(value: &impl clap::ValueEnum) -> String {
    value.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_times() {
        assert_eq!(size("2GiB"), Ok(2 << 30));
        assert_eq!(size("512 mib"), Ok(512 << 20));
        assert_eq!(size("1.5K"), Ok(1536));
        assert_eq!(size("1000"), Ok(1000));
        for bad in ["", "GiB", "-1GiB", "nan", "inf", "2XB", "0"] {
            assert!(size(bad).is_err(), "{bad:?}");
        }
        assert_eq!(time("500ms"), Ok(Duration::from_millis(500)));
        assert_eq!(time("2m"), Ok(Duration::from_secs(120)));
        assert_eq!(time("7"), Ok(Duration::from_secs(7)));
        for bad in ["", "s", "-1s", "1y", "99999999999999999999999h"] {
            assert!(time(bad).is_err(), "{bad:?}");
        }
        assert_eq!(size_text(2 << 30), "2GiB");
        assert_eq!(size_text(1 << 20 | 1), "1048577");
        assert_eq!(time_text(Duration::from_millis(1500)), "1.5s");
    }
}
