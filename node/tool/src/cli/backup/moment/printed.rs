//! Times as `date`, systemd and `journalctl` print them.
//!
//! Owns: the names of months, weekdays and time zones, and the order of a date's fields.
//! Must not know: relative times.
//! Invariants: every word must be recognized, and a time with two possible meanings is rejected.

use super::{CLOCKS_CHANGED, EXPECTED};
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::{Offset, TimeZone};
use jiff::{Timestamp, Zoned};

const AMBIGUOUS_DATE: &str = "the order of the day and the month is ambiguous: write the date as 2026-05-30";
const AMBIGUOUS_ZONE: &str = "the time zone is ambiguous or unknown: replace it with an offset, such as -08:00";
const WRONG_WEEKDAY: &str = "the weekday does not match the date";

/// In English, German, French, Spanish, Italian, Portuguese, Dutch, Swedish, Polish and Russian.
const MONTHS: [&str; 12] = [
    "jan january jän janv ene gen sty янв",
    "feb february févr fev lut фев",
    "mar march mär mars mrt мар",
    "apr april avr avril abr kwi апр",
    "may mai mag mei maj мая май",
    "jun june juin giu cze июн",
    "jul july juil lug lip июл",
    "aug august août ago sie авг",
    "sep september sept set wrz сен",
    "oct october okt ott out paź окт",
    "nov november lis ноя",
    "dec december dez déc dic gru дек",
];
/// In the same languages, and in Japanese, Chinese and Korean. `do` is Thursday in both German and Dutch.
const WEEKDAYS: [&str; 7] = [
    "mon monday mo lun seg ma mån pon пн 月曜日 星期一 (월)",
    "tue tuesday di mar ter tis wto вт 火曜日 星期二 (화)",
    "wed wednesday mi mer mié qua wo ons śro ср 水曜日 星期三 (수)",
    "thu thursday do jeu jue gio qui tor czw чт 木曜日 星期四 (목)",
    "fri friday fr ven vie sex vr fre pią пт 金曜日 星期五 (금)",
    "sat saturday sa sam sáb sab za lör sob сб 土曜日 星期六 (토)",
    "sun sunday so dim dom zo sön nie вс 日曜日 星期日 (일)",
];
/// Abbreviations that have one offset in the time zone database, in minutes. CST, CDT, IST and PST have several.
const ZONES: [(&str, i32); 25] = [
    ("hst", -600),
    ("akst hdt", -540),
    ("akdt", -480),
    ("mst pdt", -420),
    ("mdt", -360),
    ("est", -300),
    ("edt ast", -240),
    ("nst", -210),
    ("adt", -180),
    ("ndt", -150),
    ("utc gmt z wet", 0),
    ("cet bst west wat", 60),
    ("cest eet cat sast", 120),
    ("eest msk eat idt", 180),
    ("pkt", 300),
    ("wib", 420),
    ("hkt awst wita", 480),
    ("jst kst wit", 540),
    ("acst", 570),
    ("aest chst", 600),
    ("acdt", 630),
    ("aedt", 660),
    ("nzst", 720),
    ("nzdt", 780),
    ("sst", -660),
];

/// Reads a time in lower case. `now` is in the local time zone.
pub(super) fn parse(text: &str, now: &Zoned) -> Result<Timestamp, &'static str> {
    // `systemctl status` appends the age.
    let text = text.split_once(';').filter(|(_, age)| age.ends_with(" ago")).map_or(text, |(time, _)| time);
    if let Some(time) = unix_time(text) {
        return Ok(time);
    }
    let words = words(text);
    let clock = words.iter().position(|word| word.contains(':')).ok_or(EXPECTED)?;
    let mut fields = words[..clock].to_vec();
    let (mut half, mut zone) = (None, None);
    for &word in &words[clock + 1..] {
        match word {
            "am" | "pm" if half.is_none() => half = Some(word),
            _ if year(word).is_some() => fields.push(word),
            _ if zone.is_none() => zone = Some(word),
            _ => return Err(EXPECTED),
        }
    }
    let time = time(words[clock], half).ok_or(EXPECTED)?;
    resolve(date(&fields, now)?.to_datetime(time), zone, now.time_zone())
}

/// Without `@`, only ten digits count, so that an age without a unit or a compact date is not mistaken for a time.
fn unix_time(text: &str) -> Option<Timestamp> {
    let number = text.strip_prefix('@').or_else(|| (text.split('.').next()?.len() == 10).then_some(text))?;
    Timestamp::from_duration(format!("PT{number}S").parse().ok()?).ok()
}

fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    for word in text.split(' ').map(|word| word.trim_end_matches([',', '.'])) {
        if word.starts_with(|first: char| first.is_ascii_digit()) {
            words.extend(word.split_terminator(['t', '年', '月', '日']));
        } else {
            words.push(word);
        }
    }
    words
}

fn is_among(names: &str, word: &str) -> bool {
    names.split(' ').any(|name| name == word)
}

/// The number of a month or weekday, from 1.
fn number(table: &[&str], word: &str) -> Option<i8> {
    (1..).zip(table).find_map(|(number, names)| is_among(names, word).then_some(number))
}

fn year(word: &str) -> Option<i16> {
    word.parse().ok().filter(|year| word.len() == 4 && *year >= 1_970)
}

fn time(clock: &str, half: Option<&str>) -> Option<Time> {
    let time = ["%H:%M", "%H:%M:%S%.f"].into_iter().find_map(|format| Time::strptime(format, clock).ok())?;
    let Some(half) = half else { return Some(time) };
    let hour = time.hour() % 12 + if half == "pm" { 12 } else { 0 };
    time.with().hour(hour).build().ok().filter(|_| (1..=12).contains(&time.hour()))
}

fn date(fields: &[&str], now: &Zoned) -> Result<Date, &'static str> {
    // This comes first because `mar` is both a month and a weekday.
    if let Some(date) = calendar_date(fields, now) {
        return Ok(date);
    }
    for (word, rest) in fields.split_first().into_iter().chain(fields.split_last()) {
        if let Some((weekday, date)) = number(&WEEKDAYS, word).zip(calendar_date(rest, now)) {
            return if date.weekday().to_monday_one_offset() == weekday { Ok(date) } else { Err(WRONG_WEEKDAY) };
        }
    }
    Err(if fields.iter().any(|field| field.contains(['/', '.'])) { AMBIGUOUS_DATE } else { EXPECTED })
}

fn calendar_date(fields: &[&str], now: &Zoned) -> Option<Date> {
    let in_order = |year, month: &str, day: &str| Date::new(year, number(&MONTHS, month)?, day.parse().ok()?).ok();
    let named = |year, first, second| in_order(year, first, second).or_else(|| in_order(year, second, first));
    match *fields {
        [date] => Date::strptime("%Y-%m-%d", date).ok().filter(|date| date.year() >= 1_970),
        // The journal omits the year. In another time zone, the date can already be tomorrow's.
        [first, second] => {
            let latest = now.date().tomorrow().ok()?;
            (0..2).filter_map(|age| named(latest.year() - age, first, second)).find(|date| *date <= latest)
        }
        [first, second, third] => match year(first) {
            Some(year) => Date::new(year, second.parse().ok()?, third.parse().ok()?).ok(),
            None => named(year(third)?, first, second),
        },
        _ => None,
    }
}

fn resolve(civil: DateTime, zone: Option<&str>, local: &TimeZone) -> Result<Timestamp, &'static str> {
    let candidates = local.to_ambiguous_timestamp(civil);
    let Some(zone) = zone else { return candidates.unambiguous().map_err(|_| CLOCKS_CHANGED) };
    if zone.starts_with(['+', '-']) {
        return format!("{civil}{zone}").parse().map_err(|_| EXPECTED);
    }
    let is_local = |time: &Timestamp| {
        local.to_datetime(*time) == civil && local.to_offset_info(*time).abbreviation().eq_ignore_ascii_case(zone)
    };
    if let Some(time) = [candidates.earlier(), candidates.later()].into_iter().flatten().find(is_local) {
        return Ok(time);
    }
    let (_, minutes) = ZONES.iter().find(|(names, _)| is_among(names, zone)).ok_or(AMBIGUOUS_ZONE)?;
    Offset::from_seconds(minutes * 60).and_then(|offset| offset.to_timestamp(civil)).map_err(|_| EXPECTED)
}
