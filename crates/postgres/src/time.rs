//! Timestamps as the server writes them, after Hinnant's "chrono-Compatible Low-Level Date Algorithms".

const SECONDS_PER_DAY: i64 = 86_400;
/// The days from 1 March of the year 0 to 1970, and from then to 2000.
const DAYS_TO_1970: i64 = 719_468;
const DAYS_TO_2000: i64 = 10_957;

/// The text of a timestamp in the binary format.
pub fn format_since_2000(micros: i64) -> String {
    let (seconds, fraction) = (micros.div_euclid(1_000_000), micros.rem_euclid(1_000_000));
    let (days, time) = (seconds.div_euclid(SECONDS_PER_DAY), seconds.rem_euclid(SECONDS_PER_DAY));
    let days = days + DAYS_TO_2000 + DAYS_TO_1970;
    let (era, day) = (days.div_euclid(146_097), days.rem_euclid(146_097));
    let year = (day - day / 1460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let (year, day, month) = (400 * era + year + month / 10, day - (153 * month + 2) / 5 + 1, (month + 2) % 12 + 1);
    let fraction = format!(".{fraction:06}");
    let (hour, minute, second) = (time / 3600, time / 60 % 60, time % 60);
    format!("{year:04}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}{}", fraction.trim_end_matches(['0', '.']))
}

/// The Unix time in microseconds of a text such as `2027-12-31 23:59:59.999+00`.
pub fn parse(text: &str) -> Option<i64> {
    let number = |range| text.get(range).and_then(|digits: &str| digits.parse::<i64>().ok());
    let (year, month, day) = (number(0..4)?, number(5..7)?, number(8..10)?);
    let time = 3600 * number(11..13)? + 60 * number(14..16)? + number(17..19)?;
    let (year, month) = if month <= 2 { (year - 1, month + 9) } else { (year, month - 3) };
    let days = 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 1 - DAYS_TO_1970;
    let fraction = text[19..].strip_prefix('.').unwrap_or_default().chars().take_while(char::is_ascii_digit);
    let micros: i64 = fraction.chain("000000".chars()).take(6).collect::<String>().parse().ok()?;
    Some(1_000_000 * (days * SECONDS_PER_DAY + time) + micros)
}

/// The text without the microseconds that only order the commits of one millisecond.
pub fn in_whole_millis(text: &str) -> String {
    let Some(micros) = parse(text) else { return text.into() };
    format_since_2000(micros - micros.rem_euclid(1000) - 1_000_000 * SECONDS_PER_DAY * DAYS_TO_2000)
}

/// The same for a time of day or an interval. It is rounded, because a difference can have lost such microseconds.
pub fn span_in_whole_millis(text: &str) -> String {
    rounded_span(text).unwrap_or_else(|| text.into())
}

/// `None` unless the text ends with a time that has microseconds, as `2 days 23:59:59.999999` does.
fn rounded_span(text: &str) -> Option<String> {
    const DAY: i64 = 1000 * SECONDS_PER_DAY;
    let mut words: Vec<String> = text.split(' ').map(String::from).collect();
    let last = words.pop()?;
    let (clock, fraction) = last.split_once('.')?;
    let (fraction, zone) = fraction.split_at(fraction.find(['+', '-']).unwrap_or(fraction.len()));
    let micros: i64 = Some(fraction).filter(|it| it.len() > 3).and_then(|it| format!("{it:0<6}").parse().ok())?;
    let (sign, clock) = clock.strip_prefix('-').map_or((1, clock), |clock| (-1, clock));
    let seconds = clock.split(':').try_fold(0, |sum, part| Some(60 * sum + part.parse::<i64>().ok()?))?;
    let mut millis = 1000 * seconds + (micros + 500) / 1000;
    if millis == DAY && seconds < SECONDS_PER_DAY {
        let has_days = words.last().is_some_and(|unit| unit.starts_with("day"));
        let days = sign + if has_days { words.split_off(words.len() - 2)[0].parse().ok()? } else { 0 };
        words.push(format!("{days} day{}", if days == 1 { "" } else { "s" }));
        millis = 0;
    }
    if millis > 0 || words.is_empty() {
        let (hour, minute, second) = (millis / 3_600_000, millis / 60_000 % 60, millis / 1000 % 60);
        let (sign, fraction) = (if sign * millis < 0 { "-" } else { "" }, format!(".{:03}", millis % 1000));
        words.push(format!("{sign}{hour:02}:{minute:02}:{second:02}{}{zone}", fraction.trim_end_matches(['0', '.'])));
    }
    Some(words.join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_reads_as_the_server_writes_it_without_the_microseconds() {
        for (text, rounded) in [
            ("23:59:59.999001", "23:59:59.999"),
            ("23:59:59.999002+00", "23:59:59.999+00"),
            ("-00:00:00.000001", "00:00:00"),
            ("-00:59:59.999999", "-01:00:00"),
            ("1 day 00:00:00.000001", "1 day"),
            ("23:59:59.999999", "1 day"),
            ("1 mon 2 days 23:59:59.999999", "1 mon 3 days"),
            ("36:00:00.5", "36:00:00.5"),
        ] {
            assert_eq!(span_in_whole_millis(text), rounded);
        }
    }

    #[test]
    fn both_directions_agree_with_known_instants() {
        for (text, millis) in
            [("2027-12-31 23:59:59.999", 1_830_297_599_999), ("2028-02-29 00:00:10", 1_835_395_210_000)]
        {
            assert_eq!(parse(&format!("{text}+00")), Some(1000 * millis));
            assert_eq!(format_since_2000(1000 * (millis - 1000 * SECONDS_PER_DAY * DAYS_TO_2000)), text);
        }
    }
}
