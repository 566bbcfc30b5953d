//! Describes a changed value for people: a line for each part that differs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use hollowcast::advice::escaped;
use serde_json::value::RawValue;
use similar::{Algorithm, DiffOp, DiffTag, capture_diff_slices_deadline};

/// After this time, the comparison of two lists stops looking for the shortest description.
const SEARCH_TIME: Duration = Duration::from_secs(1);

/// Describes the change between two values in JSON. `None` is an unset member of a union.
pub(crate) fn lines(path: &str, from: Option<&str>, to: Option<&str>) -> String {
    let parts =
        from.zip(to).and_then(|(from, to)| of_lists(path, from, to).or_else(|| of_objects(path, from, to)));
    // Values that differ only in the bits of a NaN have the same JSON.
    parts
        .filter(|lines| !lines.is_empty())
        .unwrap_or_else(|| line(&format!("{path}: {} -> {}", from.unwrap_or("unset"), to.unwrap_or("unset"))))
}

fn line(text: &str) -> String {
    format!("    {}\n", escaped(text))
}

/// Describes the elements that differ. A removed element has its index in the older list, any other its index in the newer one.
fn of_lists(path: &str, from: &str, to: &str) -> Option<String> {
    let elements = |list| {
        let elements: Vec<&RawValue> = serde_json::from_str(list).ok()?;
        Some(elements.into_iter().map(RawValue::get).collect::<Vec<_>>())
    };
    let (from, to) = (elements(from)?, elements(to)?);
    let runs = capture_diff_slices_deadline(Algorithm::Myers, &from, &to, Some(Instant::now() + SEARCH_TIME));
    let mut text = String::new();
    for (_, older, newer) in runs.iter().map(DiffOp::as_tag_tuple).filter(|(tag, ..)| *tag != DiffTag::Equal)
    {
        if older.len() == newer.len() {
            let changed = older.zip(newer).filter(|(old, new)| from[*old] != to[*new]);
            text.extend(
                changed.map(|(old, new)| lines(&format!("{path}[{new}]"), Some(from[old]), Some(to[new]))),
            );
        } else {
            text.extend(older.map(|old| line(&format!("{path}[{old}]: removed {}", from[old]))));
            text.extend(newer.map(|new| line(&format!("{path}[{new}]: added {}", to[new]))));
        }
    }
    Some(text)
}

fn of_objects(path: &str, from: &str, to: &str) -> Option<String> {
    let members = |object| serde_json::from_str::<BTreeMap<String, &RawValue>>(object).ok();
    let (from, to) = (members(from)?, members(to)?);
    let names: BTreeSet<&String> = from.keys().chain(to.keys()).collect();
    let changed = names.into_iter().filter_map(|name| {
        let [from, to] = [&from, &to].map(|members| members.get(name).map(|value| value.get()));
        (from != to).then(|| lines(&format!("{path}.{name}"), from, to))
    });
    Some(changed.collect())
}
