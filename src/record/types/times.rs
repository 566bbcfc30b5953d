//! Dates, times and durations. Each converts to a count of days or nanoseconds, which its logical type spells.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::logical::scalar_type;
use crate::record::plan::{Form, REPLACE};
use crate::record::private::{Mapped, RecordBuilder, Scalar, Source, Target};
use crate::record::scalar::{expected, problem};
use crate::record::{Readable, Value};
use crate::schema::Logical;
use crate::schema::TimeUnit::Nanosecond;
use crate::wire::mapping::exact::{SECOND, instant, seconds};

/// Writes a value. Inference stores a `Duration` and a `SystemTime` as seconds and nanoseconds.
pub(super) fn write(value: Scalar<'_>, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
    let count = match (&to.node.form, &value) {
        (Form::Members(_), Scalar::Nanoseconds(count)) => *count,
        (Form::Members(_), Scalar::Text(text)) => instant().count(text).map_err(problem)?,
        _ => return to.scalar(value, out),
    };
    let parts =
        seconds(count).ok_or_else(|| problem(format_args!("the field cannot hold {value}; {REPLACE}")))?;
    parts.write(to, out)
}

fn read<T>(from: Source<'_>, label: &Logical, of_count: fn(i128) -> Option<T>) -> Mapped<T> {
    let count = match (&from.node.form, label) {
        (Form::Members(_), _) => {
            <(u64, u32)>::read(from).map(|(whole, rest)| i128::from(whole) * SECOND + i128::from(rest))?
        }
        (_, Logical::Duration(_)) => from.nanoseconds()?,
        _ => label.count(from.text()?).map_err(problem)?,
    };
    of_count(count)
        .ok_or_else(|| expected(std::any::type_name::<T>(), "a value beyond its range; use a wider type"))
}

/// Returns the value of a count, which a leap second does not have.
fn spelled(label: &Logical, count: Option<i128>) -> Mapped<Scalar<'static>> {
    let count = count.ok_or_else(|| problem("a leap second cannot be stored; use the second before it"))?;
    if let Logical::Duration(_) = label {
        return Ok(Scalar::Nanoseconds(count));
    }
    let mut text = String::new();
    label.spell(count, &mut text).map_err(problem)?;
    Ok(Scalar::Text(text.into()))
}

macro_rules! time_type {
    ($(for[$($generics:tt)*])? type $own:ty, $stored:ident, $label:expr, |$value:ident| $count:expr, $of_count:expr $(, where $($bound:tt)+)?) => {
        scalar_type!($(for[$($generics)*])? type $own, $stored, Some($label), Uses::ALL,
            |$value| spelled(&$label, $count), |from| read(from, &$label, $of_count) $(, where $($bound)+)?);
    };
}

fn duration(nanoseconds: i128) -> Option<Duration> {
    seconds(nanoseconds).map(|(whole, rest)| Duration::new(whole, rest))
}

time_type!(type Duration, Int64, Logical::Duration(Nanosecond), |value| Some(value.as_nanos() as i128), duration);
time_type!(type SystemTime, Text, instant(),
    |value| Some(match value.duration_since(UNIX_EPOCH) {
        Ok(since) => since.as_nanos() as i128,
        Err(before) => -(before.duration().as_nanos() as i128),
    }),
    |count| match count {
        0.. => UNIX_EPOCH.checked_add(duration(count)?),
        _ => UNIX_EPOCH.checked_sub(duration(-count)?),
    }
);

#[cfg(feature = "chrono")]
mod of_chrono {
    use chrono::{DateTime, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, TimeZone, Timelike, Utc};

    use super::{Logical, Nanosecond, SECOND, instant, read, spelled};
    use crate::record::types::logical::scalar_type;

    fn count(seconds: i64, time: &impl Timelike) -> Option<i128> {
        Some(i128::from(time.nanosecond()))
            .filter(|rest| *rest < SECOND)
            .map(|rest| i128::from(seconds) * SECOND + rest)
    }

    fn delta(count: i128) -> Option<TimeDelta> {
        TimeDelta::new(count.div_euclid(SECOND).try_into().ok()?, count.rem_euclid(SECOND) as u32)
    }

    fn moment(count: i128) -> Option<DateTime<Utc>> {
        DateTime::UNIX_EPOCH.checked_add_signed(delta(count)?)
    }

    time_type!(for[Z: TimeZone] type DateTime<Z>, Text, instant(),
        |value| count(value.timestamp(), value), |count| moment(count).map(Self::from), where Self: From<DateTime<Utc>>);
    time_type!(type NaiveDateTime, Text, Logical::Timestamp { unit: Nanosecond, zone: None },
        |value| count(value.and_utc().timestamp(), value), |count| Some(moment(count)?.naive_utc()));
    time_type!(type NaiveDate, Text, Logical::Date,
        |value| Some((*value - DateTime::UNIX_EPOCH.date_naive()).num_days().into()),
        |days| Some(moment(days * 86_400 * SECOND)?.date_naive()));
    time_type!(type NaiveTime, Text, Logical::Time(Nanosecond),
        |value| count(value.num_seconds_from_midnight().into(), value),
        |count| Self::from_num_seconds_from_midnight_opt((count / SECOND) as u32, (count % SECOND) as u32));
    time_type!(type TimeDelta, Int64, Logical::Duration(Nanosecond),
        |value| Some(i128::from(value.num_seconds()) * SECOND + i128::from(value.subsec_nanos())), delta);
}

#[cfg(feature = "time")]
mod of_time {
    use time::{Date, Duration, OffsetDateTime, PrimitiveDateTime, Time, UtcDateTime};

    use super::{Logical, Nanosecond, SECOND, instant, read, spelled};
    use crate::record::types::logical::scalar_type;

    const DAY: i128 = 86_400 * SECOND;

    fn moment(count: i128) -> Option<OffsetDateTime> {
        OffsetDateTime::from_unix_timestamp_nanos(count).ok()
    }

    time_type!(type OffsetDateTime, Text, instant(), |value| Some(value.unix_timestamp_nanos()), moment);
    time_type!(type UtcDateTime, Text, instant(),
        |value| Some(value.unix_timestamp_nanos()), |count| moment(count).map(Self::from));
    time_type!(type PrimitiveDateTime, Text, Logical::Timestamp { unit: Nanosecond, zone: None },
        |value| Some(value.assume_utc().unix_timestamp_nanos()),
        |count| moment(count).map(|moment| Self::new(moment.date(), moment.time())));
    time_type!(type Date, Text, Logical::Date,
        |value| Some(value.midnight().assume_utc().unix_timestamp_nanos() / DAY), |days| Some(moment(days * DAY)?.date()));
    time_type!(type Time, Text, Logical::Time(Nanosecond),
        |value| Some((*value - Self::MIDNIGHT).whole_nanoseconds()),
        |count| Some(moment(count).filter(|_| count < DAY)?.time()));
    time_type!(type Duration, Int64, Logical::Duration(Nanosecond),
        |value| Some(value.whole_nanoseconds()),
        |count| Some(Self::new((count / SECOND).try_into().ok()?, (count % SECOND) as i32)));
}
