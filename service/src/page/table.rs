//! A table of records, which scrolls sideways while the key stays in sight.

use indexmap::{IndexMap, IndexSet};
use maud::{Html, html};
use serde_json::value::RawValue;

use super::address::Address;
use super::json::{self, Json};
use super::subject::Subject;
use super::text;

type Fields<'a> = IndexMap<String, &'a RawValue>;

/// Records of a type.
pub(super) struct RecordTable<'a> {
    pub(super) type_name: &'a str,
    /// The version in which the links open the records; `None` for the current one.
    pub(super) version: Option<u64>,
    /// The names of the key's fields.
    pub(super) key: &'a [String],
    /// The records with their keys; a set has no keys.
    pub(super) rows: Vec<(Option<&'a str>, &'a RawValue)>,
    /// Set if the headings sort the table.
    pub(super) sorting: Option<Sorting<'a>>,
}

/// The order of a table.
pub(super) struct Sorting<'a> {
    /// The address of the table without an order.
    pub(super) address: Address,
    /// The parameter `sort`.
    pub(super) current: &'a str,
    /// The columns that have another name in that parameter.
    pub(super) names: &'a [(&'a str, &'a str)],
}

impl RecordTable<'_> {
    /// Shows the table. `label` says what it contains.
    pub(super) fn render(&self, subject: &Subject, label: &str) -> Html {
        let rows: Vec<_> = self.rows.iter().map(|(key, record)| (*key, Json::fields(record))).collect();
        let columns = self.columns(&rows);
        html! {
            div.scroll tabindex="0" role="region" aria-label=(label) {
                table.data.tight {
                    thead {
                        tr {
                            @if !self.key.is_empty() { (self.heading(&self.key.join(", "), false, &rows)) }
                            @for (column, is_numeric) in &columns { (self.heading(column, *is_numeric, &rows)) }
                        }
                    }
                    tbody {
                        @for (key, fields) in &rows {
                            tr {
                                @if let Some(key) = key { th scope="row" { (link(&subject.record_in(self.version, self.type_name, key), key)) } }
                                @for (column, is_numeric) in &columns {
                                    td.n[*is_numeric] { @if let Some(value) = fields.get(*column) { (cell(value)) } }
                                }
                            }
                        }
                    }
                }
            }
        }
    }

    /// Shows the heading of a column. If the column has single values, a click sorts it upwards, and another one downwards.
    fn heading(&self, name: &str, is_numeric: bool, rows: &[(Option<&str>, Fields<'_>)]) -> Html {
        let mut values =
            rows.iter().filter_map(|(_, fields)| fields.get(name)).map(|value| Json::parse(value));
        let is_sortable = values.any(|value| matches!(value, Json::Literal(_) | Json::Text(_)));
        let Some(Sorting { address, current, names }) = self.sorting.as_ref().filter(|_| is_sortable) else {
            return html! { th.n[is_numeric] scope="col" { (name) } };
        };
        let upwards = names.iter().find(|(shown, _)| *shown == name).map_or(name, |(_, other)| other);
        let downwards = format!("-{upwards}");
        let (order, arrow, next) = match *current {
            current if current == upwards => (Some("ascending"), " ↑", downwards.as_str()),
            current if current == downwards => (Some("descending"), " ↓", upwards),
            _ => (None, "", upwards),
        };
        html! {
            th.n[is_numeric] scope="col" aria-sort=[order] { a href=(address.clone().with("sort", Some(next))) { (name) (arrow) } }
        }
    }

    /// Returns the fields that are not part of the key, and whether they have only numbers.
    fn columns<'r>(&self, rows: &'r [(Option<&str>, Fields<'_>)]) -> Vec<(&'r str, bool)> {
        let names: IndexSet<_> = rows.iter().flat_map(|(_, fields)| fields.keys()).collect();
        let is_numeric = |name: &str| {
            let values =
                rows.iter().filter_map(|(_, fields)| fields.get(name)).map(|value| Json::parse(value));
            let mut values = values.filter(|value| !matches!(value, Json::Null)).peekable();
            values.peek().is_some() && values.all(|value| value.is_number())
        };
        let names = names.into_iter().filter(|name| !self.key.contains(name));
        names.map(|name| (name.as_str(), is_numeric(name))).collect()
    }
}

/// Shows a value. Most nulls and empty lists say nothing, so they are left to the page of the record.
fn cell(value: &RawValue) -> Html {
    match Json::parse(value) {
        Json::Null => html! {},
        Json::List(items) if items.is_empty() => html! {},
        _ => json::short(value),
    }
}

/// Links to the page of a record.
pub(super) fn link(address: &Address, key: &str) -> Html {
    // A mark is no text, so a key of white space would leave the link without a name.
    let label = (!key.is_empty() && key.trim().is_empty()).then(|| format!("The key {key:?}"));
    html! { a.key href=(address) aria-label=[label] { bdi { (text::cut(key, 60)) } } }
}
