//! Finds the smallest values in which a field differs. The command line and the web pages show the same ones.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;
use std::time::{Duration, Instant};

use serde::de::{Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::value::RawValue;
use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices_deadline};

use crate::Field;

/// After this time, the comparison of a field stops looking for the shortest description of its lists.
const SEARCH_TIME: Duration = Duration::from_secs(1);
/// Deeper values are compared as a whole, because a field with any JSON could exhaust the stack.
const DEEPEST: usize = 64;

/// A value that differs within a field.
pub struct ValueChange<'j> {
    /// The way to the value, such as `cast[1].age`. A removed element has its index in the older list, and any other
    /// element its index in the newer one.
    pub path: String,
    /// The value before; `None` if there was none.
    pub from: Option<&'j RawValue>,
    /// The value after; `None` if there is none.
    pub to: Option<&'j RawValue>,
    /// The innermost element of a list that contains the value, as it is now.
    pub element: Option<&'j RawValue>,
    is_element: bool,
}

impl<'j> ValueChange<'j> {
    /// Passes each changed value of a field to `found`, which gets at least one.
    pub fn each(field: &'j Field, mut found: impl FnMut(Self)) {
        let (from, to) = (field.from.as_deref(), field.to.as_deref());
        let whole = Self { path: field.field.clone(), from, to, element: None, is_element: false };
        whole.split(0, Instant::now() + SEARCH_TIME, &mut found);
    }

    fn split(self, depth: usize, deadline: Instant, found: &mut dyn FnMut(Self)) {
        let mut has_parts = false;
        let mut compare =
            |step: fmt::Arguments<'_>, from: Option<&'j RawValue>, to: Option<&'j RawValue>, is_element| {
                if from.map(RawValue::get) != to.map(RawValue::get) {
                    has_parts = true;
                    let element = if self.is_element { self.to } else { self.element };
                    let part = Self { path: format!("{}{step}", self.path), from, to, element, is_element };
                    part.split(depth + 1, deadline, found);
                }
            };
        if let Some((from, to)) = self.from.zip(self.to).filter(|_| depth < DEEPEST) {
            if let Some((from, to)) = elements(from).zip(elements(to)) {
                for (old, new) in aligned(&from, &to, deadline) {
                    let index = new.or(old).expect("a pair has an element");
                    compare(format_args!("[{index}]"), old.map(|at| from[at]), new.map(|at| to[at]), true);
                }
            } else if let Some((from, to)) = members(from).zip(members(to)) {
                for name in from.keys().chain(to.keys()).collect::<BTreeSet<_>>() {
                    compare(format_args!(".{name}"), from.get(name).copied(), to.get(name).copied(), false);
                }
            }
        }
        // Values that differ only in the bits of a NaN have the same JSON, so they have no parts either.
        if !has_parts {
            found(self);
        }
    }
}

impl fmt::Display for ValueChange<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = &self.path;
        match (self.from.map(RawValue::get), self.to.map(RawValue::get)) {
            (Some(from), None) if self.is_element => write!(out, "{path}: removed {from}"),
            (None, Some(to)) if self.is_element => write!(out, "{path}: added {to}"),
            (from, to) => write!(out, "{path}: {} -> {}", from.unwrap_or("unset"), to.unwrap_or("unset")),
        }
    }
}

fn elements(list: &RawValue) -> Option<Vec<&RawValue>> {
    serde_json::from_str(list.get()).ok()
}

fn members(object: &RawValue) -> Option<BTreeMap<String, &RawValue>> {
    serde_json::from_str(object.get()).ok()
}

/// Pairs the indexes of the elements that are not in both lists.
///
/// Among neighbours that all differ, objects with the same first value belong together. The others are paired in their
/// order, so that two long values with a small difference are always compared with each other.
fn aligned(from: &[&RawValue], to: &[&RawValue], deadline: Instant) -> Vec<(Option<usize>, Option<usize>)> {
    let mut pairs = Vec::new();
    for (_, older, newer) in
        runs(from, to, RawValue::get, deadline).filter(|(tag, ..)| *tag != DiffTag::Equal)
    {
        let (old_start, new_start) = (older.start, newer.start);
        for (_, mut older, mut newer) in runs(&from[older], &to[newer], first_value, deadline) {
            let count = older.len().max(newer.len());
            let pair = |_| (older.next().map(|at| old_start + at), newer.next().map(|at| new_start + at));
            pairs.extend((0..count).map(pair));
        }
    }
    pairs
}

/// Divides two lists into runs of elements whose names are equal or differ.
fn runs(
    from: &[&RawValue],
    to: &[&RawValue],
    name: fn(&RawValue) -> &str,
    deadline: Instant,
) -> impl Iterator<Item = (DiffTag, Range<usize>, Range<usize>)> + use<> {
    let from: Vec<_> = from.iter().map(|element| name(element)).collect();
    let to: Vec<_> = to.iter().map(|element| name(element)).collect();
    let runs: Vec<DiffOp> = capture_diff_slices_deadline(Algorithm::Myers, &from, &to, Some(deadline));
    runs.into_iter().map(|run| run.as_tag_tuple())
}

/// Returns the value of the first member of an object, and any other value as it is.
fn first_value(value: &RawValue) -> &str {
    struct First;

    impl<'j> Visitor<'j> for First {
        type Value = Option<&'j RawValue>;

        fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
            out.write_str("an object")
        }

        fn visit_map<M: MapAccess<'j>>(self, mut members: M) -> Result<Self::Value, M::Error> {
            let first = members.next_entry::<IgnoredAny, &RawValue>()?;
            while members.next_entry::<IgnoredAny, IgnoredAny>()?.is_some() {}
            Ok(first.map(|(_, value)| value))
        }
    }

    let first = serde_json::Deserializer::from_str(value.get()).deserialize_map(First);
    first.ok().flatten().unwrap_or(value).get()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changes(from: &str, to: &str) -> Vec<String> {
        let raw = |text: &str| Some(RawValue::from_string(text.to_owned()).unwrap());
        let (field, mut found) = (Field { field: "f".to_owned(), from: raw(from), to: raw(to) }, Vec::new());
        ValueChange::each(&field, |change| found.push(change.to_string()));
        found
    }

    #[test]
    fn elements_that_share_their_first_value_are_told_apart() {
        let (from, to) = (r#"[{"v":1,"n":"a"},{"v":1,"n":"b"}]"#, r#"[{"v":1,"n":"a"},{"v":1,"n":"c"}]"#);
        assert_eq!(changes(from, to), [r#"f[1].n: "b" -> "c""#]);
    }

    #[test]
    fn a_changed_element_is_found_beside_a_new_one() {
        let (from, to) = (r#"[{"v":1,"n":"a"}]"#, r#"[{"v":2,"n":"z"},{"v":1,"n":"b"}]"#);
        assert_eq!(changes(from, to), [r#"f[0]: added {"v":2,"n":"z"}"#, r#"f[1].n: "a" -> "b""#]);
        assert_eq!(changes("[1,2]", "[3]"), ["f[0]: 1 -> 3", "f[1]: removed 2"]);
        assert_eq!(changes("[]", "[7]"), ["f[0]: added 7"]);
    }

    #[test]
    fn a_field_always_has_a_change() {
        assert_eq!(changes(r#"["NaN"]"#, r#"["NaN"]"#), [r#"f: ["NaN"] -> ["NaN"]"#]);
        let deep = |value| format!("{}{value}{}", "[".repeat(5_000), "]".repeat(5_000));
        assert_eq!(changes(&deep(1), &deep(2)).len(), 1);
    }
}
