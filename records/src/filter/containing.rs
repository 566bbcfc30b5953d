//! Asks which records contain a value: between two fields, in a network, or after a prefix.
//!
//! The question becomes tests and an order. An index only supplies candidates, so it cannot change the answer.

use hollowcast::internal::prelude::*;
use hollowcast::internal::schema::address;
use hollowcast::internal::state::{EXCLUSIVE, fold_case};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Logical, RecordType, Schema, Type};
use hollowcast::state::Table;

use super::ambiguity::{check_order, check_prefix, check_spelling};
use super::comparison::Comparison;
use super::path::Path;
use super::route::{Route, Value};
use super::{Condition, FilterError, Operator};

const FORM: &str = "FIRST,LAST=VALUE for a range, or FIELD=VALUE for a network or a prefix";
/// The number of records that tell which of two addresses is the first.
const SAMPLE: usize = 64;

/// A compiled question.
pub(super) enum Containing {
    /// The comparisons of the first and of the last value.
    Between(Box<[Comparison; 2]>),
    Within(Enclosure),
}

/// Finds the networks or prefixes in a field that contain a value.
#[derive(Clone, Debug)]
pub(super) struct Enclosure {
    /// The dotted name of the field in files and output.
    pub(super) field: String,
    /// The value; folded if letter case is ignored.
    pub(super) text: String,
    pub(super) ignores_case: bool,
    /// Set if the field has networks.
    address: Option<u128>,
    route: Route,
}

impl Containing {
    pub(super) fn new(schema: &Schema, record: &RecordType, text: &str) -> Result<Self, FilterError> {
        let malformed = |expected| FilterError::Malformed { text: text.to_owned(), expected };
        let asked = match text.parse() {
            Ok(asked @ Condition { operator: Operator::Equal, value: Some(_), .. }) => asked,
            _ => return Err(malformed(FORM)),
        };
        check_spelling(schema, record, &asked)?;
        let path = Path::find(schema, record, asked.compared(schema, record));
        let Some(Ends { first, last, excludes_start, excludes_end }) =
            Ends::of(&asked.field).filter(|_| path.is_err())
        else {
            return Enclosure::new(&path?, &asked, asked.ignores_case(schema, record)).map(Self::Within);
        };
        if last.contains(',') && Path::find(schema, record, last).is_err() {
            return Err(malformed(
                "FIRST,LAST=VALUE, and a filter such as sku=T-1 for each field that must be equal",
            ));
        }
        let paths = [Path::find(schema, record, first)?, Path::find(schema, record, last)?];
        if paths.iter().any(Path::is_in_list) {
            return Err(malformed("a first and a last value that are not in a list"));
        }
        if paths.iter().any(|path| path.text_label() == Some(Logical::Network)) {
            return Err(malformed(FORM));
        }
        let has_time = asked.value.as_ref().is_some_and(|value| value.contains(':'));
        if has_time && !excludes_end && paths[1].label() == Some(&Logical::Date) {
            return Err(malformed(
                "a day without a time, because a range that ends with a date ends when that day begins",
            ));
        }
        check_order(&asked, &paths)?;
        let end = |field: &str, operator| {
            let condition = Condition { field: field.to_owned(), operator, ..asked.clone() };
            Comparison::new(schema, record, &condition).map(Comparison::or_null)
        };
        let beginning = if excludes_start { Operator::Less } else { Operator::AtMost };
        let reaching = if excludes_end { Operator::Greater } else { Operator::AtLeast };
        Ok(Self::Between(Box::new([end(first, beginning)?, end(last, reaching)?])))
    }
}

/// The fields of a range.
#[derive(Clone, Copy)]
pub(crate) struct Ends<'t> {
    pub(crate) first: &'t str,
    pub(crate) last: &'t str,
    pub(crate) excludes_start: bool,
    pub(crate) excludes_end: bool,
}

impl<'t> Ends<'t> {
    /// Reads `FIRST,LAST`, in which `:exclusive` may follow each field.
    pub(crate) fn of(fields: &'t str) -> Option<Self> {
        fields.split_once(',').map(|(first, last)| Self::new(first, last))
    }

    pub(crate) fn new(first: &'t str, last: &'t str) -> Self {
        let [(first, excludes_start), (last, excludes_end)] = [first.trim(), last.trim()]
            .map(|field| field.strip_suffix(EXCLUSIVE).map_or((field, false), |bare| (bare.trim(), true)));
        Self { first, last, excludes_start, excludes_end }
    }

    /// Explains the mistake if this question includes a value that the `known` ends of a stored rule exclude.
    pub(crate) fn conflict(&self, known: Ends<'_>) -> Option<String> {
        let (side, field) = if known.excludes_start && !self.excludes_start {
            ("start", known.first)
        } else if known.excludes_end && !self.excludes_end {
            ("end", known.last)
        } else {
            return None;
        };
        Some(format!(
            "this question includes the {side}, but a stored rule excludes it; write {field}{EXCLUSIVE} in the question too"
        ))
    }
}

impl Enclosure {
    fn new(path: &Path<'_>, asked: &Condition, ignores_case: bool) -> Result<Self, FilterError> {
        let (label, text) = (path.text_label(), asked.value.as_deref().unwrap_or_default());
        let misfit = |expected: &str| FilterError::Misfit {
            condition: asked.clone(),
            value_type: path.type_name(),
            expected: expected.to_owned(),
        };
        if path.value_type() != Type::Text || label == Some(Logical::Ip) {
            return Err(misfit(
                "a network or a string, or two fields as in FIRST,LAST=VALUE; prefixes of digits need a column of the type Text",
            ));
        }
        if matches!(label, Some(Logical::Date | Logical::Timestamp { .. })) {
            return Err(misfit(&format!(
                "two fields as in FIRST,LAST=VALUE; or sort the matches of {}<={text} downwards",
                path.name()
            )));
        }
        check_prefix(asked, path)?;
        let address = || address::parse_ip(text).ok_or_else(|| misfit("an IPv4 or IPv6 address"));
        let ignores_case = ignores_case && path.has_plain_texts();
        Ok(Self {
            field: path.name(),
            text: if ignores_case { fold_case(text).into_owned() } else { text.to_owned() },
            ignores_case,
            address: (label == Some(Logical::Network)).then(address).transpose()?,
            route: Route::new(path),
        })
    }

    /// Returns the length of the longest prefix of a record that contains the value. A damaged record matches, and is reported when it is printed.
    pub(super) fn depth(&self, record: StructReader<'_>) -> Option<u64> {
        let mut deepest: Option<u64> = None;
        let read = self.route.any(record, &mut |value| {
            deepest = deepest.max(text_of(value).and_then(|text| self.depth_of(text)));
            false
        });
        read.map_or(Some(u64::MAX), |_| deepest)
    }

    fn depth_of(&self, stored: &str) -> Option<u64> {
        if let Some(searched) = self.address {
            let (first, last) = address::parse_network(stored)?;
            return (first..=last).contains(&searched).then(|| (first ^ last).leading_zeros().into());
        }
        let prefix = if self.ignores_case { fold_case(stored) } else { stored.into() };
        self.text.starts_with(&*prefix).then_some(prefix.len() as u64)
    }
}

/// Returns the fields in which an address is searched: the first `network` of a record, or else its first two of the type `ip`.
#[must_use]
pub fn address_fields(schema: &Schema, table: &Table) -> Option<String> {
    let record = schema.record_type(schema.find_type(table.name())?);
    let labelled = |label: Logical| {
        let fields = schema.structure(record.structure).fields.iter();
        let paths = fields.filter_map(move |field| Path::find(schema, record, field.shown_name()).ok());
        paths.filter(move |path| path.label() == Some(&label))
    };
    if let Some(network) = labelled(Logical::Network).next() {
        return Some(network.name());
    }
    let mut addresses = labelled(Logical::Ip).filter(|path| !path.is_in_list());
    let (one, other) = (addresses.next()?, addresses.next()?);
    // A file with sorted names has `end` before `start`.
    let routes = [Route::new(&one), Route::new(&other)];
    let orders = table.scan_rows().take(SAMPLE).filter_map(|row| {
        let [one, other] = row.with_record(|record| {
            routes.each_ref().map(|route| address::parse_ip(text_of(route.first(record))?))
        });
        Some(one?.cmp(&other?) as i32)
    });
    let (first, last) = if orders.sum::<i32>() > 0 { (other, one) } else { (one, other) };
    Some(format!("{},{}", first.name(), last.name()))
}

fn text_of(value: Value<'_>) -> Option<&str> {
    if let Value::Bytes(bytes) = value { str::from_utf8(bytes).ok() } else { None }
}
