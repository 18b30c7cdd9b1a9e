//! The argument of `messenger restore --at`.
//!
//! Owns: the accepted ways to write a point in time.
//! Must not know: which times can be restored.
//! Invariants: a local time that a change of daylight saving time makes ambiguous is rejected.

mod printed;

use jiff::civil::{DateTime, Time};
use jiff::tz::TimeZone;
use jiff::{Span, Timestamp, Zoned};
use messenger_chat::LocalTime;
use messenger_proto::ids::Millis;
use std::str::FromStr;

const EXPECTED: &str = "expected `latest`, or a time such as 2026-05-30T17:42:11Z, \"2026-05-30 17:42\", \
    \"yesterday 17:42 UTC\" or \"15 minutes ago\", or the output of `date`";
const CLOCKS_CHANGED: &str = "the local clocks changed at that time: add an offset, such as +02:00";

/// A point in time to restore.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Moment {
    /// Everything that was shipped.
    Latest,
    /// A date and time.
    Exact(Millis),
    /// An age, which means a later time when the command is repeated.
    Relative(Millis),
}

impl FromStr for Moment {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        parse(text, Timestamp::now(), LocalTime::of_this_machine().into_zone())
    }
}

fn millis(time: Timestamp) -> Millis {
    Millis(u64::try_from(time.as_millisecond()).unwrap_or(0))
}

fn parse(text: &str, now: Timestamp, local: TimeZone) -> Result<Moment, &'static str> {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    if text == "latest" {
        return Ok(Moment::Latest);
    }
    if let Ok(time) = text.replace(" +", "+").replace(" -", "-").parse() {
        return Ok(Moment::Exact(millis(time)));
    }
    // The library would read 17:42:11 as a duration.
    if let Some(age) = text.parse::<Span>().ok().filter(|_| !text.contains(':')) {
        let time = now.to_zoned(local).checked_sub(age.abs()).map_err(|_| EXPECTED)?;
        return Ok(Moment::Relative(millis(time.timestamp())));
    }
    let in_utc = ["utc", "gmt", "z"].into_iter().find_map(|suffix| text.strip_suffix(suffix));
    let (rest, zone) = in_utc.map_or((text.as_str(), local.clone()), |rest| (rest.trim_end(), TimeZone::UTC));
    let time = match civil(rest, &now.to_zoned(zone.clone())) {
        Some(civil) => zone.to_ambiguous_timestamp(civil).unambiguous().map_err(|_| CLOCKS_CHANGED)?,
        None => printed::parse(&text, &now.to_zoned(local))?,
    };
    Ok(Moment::Exact(millis(time)))
}

/// Reads a date and time without a zone.
fn civil(text: &str, now: &Zoned) -> Option<DateTime> {
    let (date, time) = match text.split_once(' ') {
        Some(("today", time)) => (now.date(), time),
        Some(("yesterday", time)) => (now.date().yesterday().ok()?, time),
        Some((date, time)) if !date.contains(':') => (date.parse().ok()?, time),
        // The library would ignore a zone in brackets.
        None if text.contains('-') && !text.contains('[') => return text.parse().ok(),
        _ => (now.date(), text),
    };
    let time = ["%H:%M", "%H:%M:%S%.f"].into_iter().find_map(|format| Time::strptime(format, time).ok())?;
    Some(date.to_datetime(time))
}

#[cfg(test)]
mod tests {
    use super::*;
    use messenger_base::api::time::Rfc3339;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    fn read(text: &str) -> Result<Moment, &'static str> {
        parse(text, "2026-05-30T08:00:00Z".parse().unwrap(), TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap())
    }

    #[test]
    fn times_are_read_as_people_type_them() {
        let time = millis("2026-05-30T07:45:00Z".parse().unwrap());
        let dated = ["2026-05-30T07:45Z", "2026-05-30 08:45:00 +0100", "2026-05-30 07:45 UTC", "2026-05-30T09:45"];
        for text in dated.into_iter().chain([" 2026-05-30  9:45\r\n", "09:45:00", "Today 9:45", "7:45 utc"]) {
            assert_eq!(read(text), Ok(Moment::Exact(time)), "{text}");
        }
        for text in ["15m", "15 minutes ago", "14 min 60 sec ago"] {
            assert_eq!(read(text), Ok(Moment::Relative(time)), "{text}");
        }
        assert_eq!(read("yesterday 09:45"), Ok(Moment::Exact(Millis(time.0 - 86_400_000))));
        assert_eq!(read("Latest"), Ok(Moment::Latest));
        for text in ["", "15", "soon", "09:45+05:00", "2026-05-30 09:45 PST", "2026-02-30 10:00", "2026-10-25 02:30"] {
            assert!(read(text).is_err(), "{text}");
        }
    }

    #[test]
    fn the_output_of_date_and_systemd_is_accepted() {
        let time = millis("2026-03-03T17:42:11Z".parse().unwrap());
        for text in [
            "Tue Mar  3 17:42:11 UTC 2026",
            "Tue Mar  3 12:42:11 PM EST 2026",
            "Tue Mar  3 14:42:11 -03 2026",
            "Tue 03 Mar 2026 06:42:11\u{202f}PM CET",
            "Wednesday 04 March 2026 12:42:11 AM +07",
            "Tue, 03 Mar 2026 23:12:11 +0530",
            "Di 3. Mär 18:42:11 CET 2026",
            "mar. 03 mars 2026 18:42:11 CET",
            "mar 3 mar 2026, 18:42:11, CET",
            "Вт 03 мар 2026 20:42:11 MSK",
            "2026年  3月  4日 水曜日 02:42:11 JST",
            "2026. 03. 04. (수) 02:42:11 KST",
            "2026-03-03T18:42:11 CET",
            "2026-03-03T18:42:11,000000000+01:00",
            "1772559731",
            "@1772559731.000000",
            "Tue 2026-03-03 18:42:11 CET; 2 months ago",
            "Mar 03 18:42:11.000000",
        ] {
            assert_eq!(read(text), Ok(Moment::Exact(time)), "{text}");
        }
        assert_eq!(read("Dec 31 23:00:00"), read("2025-12-31T22:00Z"));
        assert_eq!(read("Sun 2026-10-25 02:30:00 CEST"), read("2026-10-25T00:30Z"));
        assert_eq!(read("Sun 2026-10-25 02:30:00 CET"), read("2026-10-25T01:30Z"));
        let in_india =
            parse("Tue Mar 3 23:12:11 IST 2026", Timestamp::UNIX_EPOCH, TimeZone::posix("IST-5:30").unwrap());
        assert_eq!(in_india, Ok(Moment::Exact(time)));
        for (text, cause) in [
            ("Tue Mar 3 23:12:11 IST 2026", "ambiguous"),
            ("03/04/2026 17:42", "ambiguous"),
            ("Mon 2026-03-03 17:42:11 UTC", "weekday"),
            ("Oct 25 02:30:00 2026", "clocks changed"),
            ("Mar 3 17:42:11 AM 2026", "expected"),
            ("1772559731000", "expected"),
        ] {
            assert!(read(text).unwrap_err().contains(cause), "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn a_printed_time_is_read_exactly(
            seconds in 1_000_000_000_i64..4_000_000_000,
            zone in prop::sample::select(vec!["CET-1CEST,M3.5.0,M10.5.0/3", "EST5EDT,M3.2.0,M11.1.0", "<+0545>-5:45"]),
            noise in "((mar|pm|utc|年|é|[-+@][0-9]{1,5}|[0-9]{1,4}|[0-9]{1,2}:[0-9]{2})[ .t]?){0,8}",
        ) {
            let time = Timestamp::from_second(seconds).unwrap();
            for format in ["%a %b %e %T %Z %Y", "%A %d %B %Y %I:%M:%S %p %Z", "%a, %d %b %Y %T %z", "%a %F %T %Z", "%s"] {
                let text = time.to_zoned(TimeZone::posix(zone).unwrap()).strftime(format).to_string();
                prop_assert_eq!(read(&text), Ok(Moment::Exact(millis(time))), "{}", text);
            }
            let _ = read(&noise);
        }

        #[test]
        fn a_listed_time_is_read_exactly_and_no_text_panics(ms in 0_u64..1 << 44, text in "[0-9:+ tzmdé-]{0,24}") {
            prop_assert_eq!(read(&Rfc3339(Millis(ms)).to_string()), Ok(Moment::Exact(Millis(ms))));
            let _ = read(&text);
        }
    }
}
