//! Numbers as Redis reads and writes them.

use rustc_apfloat::Float;
use rustc_apfloat::ieee::X87DoubleExtended;

/// A whole number, written as the server would write it.
pub(super) fn int(word: &[u8]) -> Option<i64> {
    let number: i64 = std::str::from_utf8(word).ok()?.parse().ok()?;
    (number.to_string().as_bytes() == word).then_some(number)
}

/// A number in hexadecimal digits, behind its sign.
fn hexadecimal(text: &str) -> Option<u128> {
    let text = text.trim_start_matches(['+', '-']);
    let digits = text.strip_prefix("0x").or_else(|| text.strip_prefix("0X"))?;
    u128::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+'))
}

/// A number as C reads it; neither what is too large or too small nor "not a number".
pub(super) fn float(word: &[u8]) -> Option<f64> {
    let text = std::str::from_utf8(word).ok()?;
    if let Some(number) = hexadecimal(text) {
        return Some(if text.starts_with('-') { -(number as f64) } else { number as f64 });
    }
    let number: f64 = text.parse().ok()?;
    let digits = || text.bytes().take_while(|b| !matches!(b, b'e' | b'E'));
    let exact = match number {
        n if n.is_infinite() => !text.contains(|c: char| c.is_ascii_digit()),
        0.0 => digits().all(|b| !matches!(b, b'1'..=b'9')),
        n => !n.is_nan(),
    };
    exact.then_some(number)
}

/// C's `%.17g`.
pub(super) fn general(number: f64) -> String {
    precise(number, 17)
}

/// C's `%.{digits}g`.
pub(super) fn precise(number: f64, digits: usize) -> String {
    if !number.is_finite() {
        let text = if number.is_nan() { "nan" } else { "inf" };
        return if number.is_sign_negative() { format!("-{text}") } else { text.into() };
    }
    let written = format!("{number:.*e}", digits - 1);
    let (digit, exponent) = written.split_once('e').expect("an exponent");
    let exponent: i32 = exponent.parse().expect("a number");
    let trim = |text: &str| match text.contains('.') {
        true => text.trim_end_matches('0').trim_end_matches('.').to_owned(),
        false => text.to_owned(),
    };
    match exponent {
        -4.. if exponent < digits as i32 => trim(&format!("{number:.*}", (digits as i32 - 1 - exponent) as usize)),
        _ => format!("{}e{}{:02}", trim(digit), if exponent < 0 { '-' } else { '+' }, exponent.abs()),
    }
}

/// A `long double` as x86 has it. What is added to a string shows its last digits.
pub(super) type Long = X87DoubleExtended;

/// A number as C reads it into a `long double`.
pub(super) fn long(word: &[u8]) -> Option<Long> {
    let (near, text) = (float(word)?, std::str::from_utf8(word).ok()?);
    match hexadecimal(text) {
        _ if near.is_infinite() => Some(Long::INFINITY.copy_sign(if near > 0.0 { Long::ZERO } else { -Long::ZERO })),
        Some(_) => format!("{text}p0").parse().ok(),
        None => text.parse().ok(),
    }
}

/// With at most 17 digits behind the point.
pub(super) fn long_text(number: Long) -> String {
    const TEN_17: u128 = 10u128.pow(17);
    let (bits, sign) = (number.to_bits(), if number.is_negative() { "-" } else { "" });
    let (mantissa, exponent) = (u128::from(bits as u64), (bits >> 64 & 0x7FFF) as i32 - 16_446);
    let (whole, part) = match exponent {
        0..64 => (mantissa << exponent, 0),
        64.. => return format!("{sign}{}", mantissa as f64 * 2f64.powi(exponent)),
        _ => {
            let (scaled, by) = (mantissa * TEN_17, exponent.unsigned_abs());
            let kept = scaled.checked_shr(by).unwrap_or(0);
            let rest = scaled - kept.checked_shl(by).unwrap_or(0);
            let half = 1u128.checked_shl(by - 1).unwrap_or(u128::MAX);
            let kept = kept + u128::from(rest > half || rest == half && kept & 1 == 1);
            (kept / TEN_17, kept % TEN_17)
        }
    };
    let text = format!("{sign}{whole}.{part:017}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    if text == "-0" { "0".into() } else { text.into() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_written_as_c_does() {
        let written = [0.1, 3.0, 1e20, 1.5e-7, -12.25, 1e17, 123456789012345680.0].map(general);
        let expected = [
            "0.10000000000000001",
            "3",
            "1e+20",
            "1.4999999999999999e-07",
            "-12.25",
            "1e+17",
            "1.2345678901234568e+17",
        ];
        assert_eq!(written, expected);
        assert_eq!([int(b"01"), int(b"-0"), int(b"-12"), int(b"+1")], [None, None, Some(-12), None]);
        assert_eq!(
            [float(b"1e999"), float(b"inf"), float(b" 1"), float(b"1e-999")],
            [None, Some(f64::INFINITY), None, None]
        );
    }
}
