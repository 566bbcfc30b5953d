//! Checks of the new version, as options of `publish` and as settings of the producer service.

use std::fmt::{self, Display};
use std::str::FromStr;

use hollowcast::producer::{CountChange, DanglingReferences, Limit, MinimumCount, ProducerBuilder};
use serde::Deserialize;

/// Checks of the new version; if one fails, nothing is published.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "clap", derive(clap::Args))]
#[cfg_attr(feature = "clap", command(next_help_heading = "Validation"))]
pub struct Checks {
    /// Allow complete files to remove any number of keys; by default, they may remove 10% of the keys of a type, or 5 if that is more
    #[cfg_attr(feature = "clap", arg(long))]
    pub allow_shrink: bool,
    /// Refuse a version with fewer records: `100` for each type, `Airport=100` for one type
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE=]COUNT"))]
    pub min_count: Vec<OfType<u64>>,
    /// Refuse a version that loses more records than this: `10%`, `1000`, `Airport=10%`
    ///
    /// A limit above the default for removed keys also allows complete files to remove that many keys. For that, a limit that names the
    /// type prevails.
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE=]LIMIT"))]
    pub max_shrink: Vec<OfType<CountLimit>>,
    /// Refuse a larger rise or fall of the record count: `10%`, `1000`, `Airport=10%`
    #[cfg_attr(feature = "clap", arg(long, value_name = "[TYPE=]LIMIT"))]
    pub max_change: Vec<OfType<CountLimit>>,
    /// Refuse references to records that do not exist
    #[cfg_attr(feature = "clap", arg(long))]
    pub no_dangling: bool,
}

impl Checks {
    /// Adds the checks to `producer`.
    #[must_use]
    pub fn add_to(&self, producer: ProducerBuilder) -> ProducerBuilder {
        let mut producer = if self.allow_shrink { producer.allow_shrink() } else { producer };
        for OfType { type_name, value } in self.min_count.clone() {
            producer = producer.validator(MinimumCount { type_name, records: value });
        }
        for OfType { type_name, value } in self.max_shrink.clone() {
            producer = producer.validator(CountChange { type_name, ..CountChange::shrinkage(value.0) });
        }
        for OfType { type_name, value } in self.max_change.clone() {
            producer = producer.validator(CountChange { type_name, ..CountChange::either_way(value.0) });
        }
        match self.no_dangling {
            true => producer.validator(DanglingReferences::default()),
            false => producer,
        }
    }
}

/// A value for all types, or for the type that is named before it.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(try_from = "String", bound = "V: FromStr<Err: Display>")]
pub struct OfType<V> {
    pub(super) type_name: Option<String>,
    pub(super) value: V,
}

impl<V: FromStr<Err: Display>> TryFrom<String> for OfType<V> {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl<V: FromStr<Err: Display>> FromStr for OfType<V> {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (type_name, value) = match text.split_once('=') {
            Some(("", _)) => return Err("expected the name of a type before the =".to_owned()),
            Some((name, value)) => (Some(name.to_owned()), value),
            None => (None, text),
        };
        let value = value.parse().map_err(|error: V::Err| error.to_string())?;
        Ok(Self { type_name, value })
    }
}

impl<V: Display> Display for OfType<V> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.type_name {
            Some(name) => write!(out, "{name}={}", self.value),
            None => self.value.fmt(out),
        }
    }
}

/// A [`Limit`] as text: `1000` or `10%`.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CountLimit(pub(super) Limit);

impl FromStr for CountLimit {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let limit = match text.strip_suffix('%') {
            Some(percent) => {
                percent.trim().parse().ok().filter(|percent| *percent >= 0.0).map(Limit::Percent)
            }
            None => text.parse().ok().map(Limit::Records),
        };
        limit.map(Self).ok_or("expected a number of records, such as 1000, or a percentage, such as 10%")
    }
}

impl Display for CountLimit {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Limit::Records(records) => write!(out, "{records}"),
            Limit::Percent(percent) => write!(out, "{percent}%"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limits_are_numbers_or_percentages_of_one_type_or_of_all() {
        let of = |type_name: Option<&str>, limit| OfType {
            type_name: type_name.map(str::to_owned),
            value: CountLimit(limit),
        };
        let parse = |text: &str| text.parse::<OfType<CountLimit>>();
        assert_eq!(parse("10%"), Ok(of(None, Limit::Percent(10.0))));
        assert_eq!(parse("Airport=0.5 %"), Ok(of(Some("Airport"), Limit::Percent(0.5))));
        assert_eq!(parse("1000"), Ok(of(None, Limit::Records(1000))));
        assert_eq!(parse("Airport=0"), Ok(of(Some("Airport"), Limit::Records(0))));
        for wrong in ["", "%", "-1", "-1%", "NaN%", "ten", "1.5", "=5", "Airport=", "A=B=5"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
        assert!("Airport=five".parse::<OfType<u64>>().unwrap_err().contains("invalid digit"));
    }
}
