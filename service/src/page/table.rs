//! A table of records, which scrolls sideways while the key stays in sight.

use indexmap::{IndexMap, IndexSet};
use maud::{Markup, html};
use serde_json::value::RawValue;

use super::address::Address;
use super::json::{self, Json};
use super::subject::Subject;

/// More fields are left to the pages of the records.
const MOST_COLUMNS: usize = 20;

type Fields<'a> = IndexMap<String, &'a RawValue>;

/// Records of a type.
pub(super) struct RecordTable<'a> {
    pub(super) type_name: &'a str,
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
}

impl RecordTable<'_> {
    /// Shows the table. `label` says what it contains.
    pub(super) fn render(&self, subject: &Subject, label: &str) -> Markup {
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
                                @if let Some(key) = key { th scope="row" { (link(subject, self.type_name, key)) } }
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
    fn heading(&self, name: &str, is_numeric: bool, rows: &[(Option<&str>, Fields<'_>)]) -> Markup {
        let mut values =
            rows.iter().filter_map(|(_, fields)| fields.get(name)).map(|value| Json::parse(value));
        let is_sortable = values.any(|value| matches!(value, Json::Literal(_) | Json::Text(_)));
        let Some(Sorting { address, current }) = self.sorting.as_ref().filter(|_| is_sortable) else {
            return html! { th.n[is_numeric] scope="col" { (name) } };
        };
        let downwards = format!("-{name}");
        let (order, arrow, next) = match *current {
            current if current == name => (Some("ascending"), " ↑", downwards.as_str()),
            current if current == downwards => (Some("descending"), " ↓", name),
            _ => (None, "", name),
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
        let names = names.into_iter().filter(|name| !self.key.contains(name)).take(MOST_COLUMNS);
        names.map(|name| (name.as_str(), is_numeric(name))).collect()
    }
}

/// Shows a value. Most nulls say nothing, so they are left to the page of the record.
fn cell(value: &RawValue) -> Markup {
    match Json::parse(value) {
        Json::Null => html! {},
        _ => json::short(value),
    }
}

/// Links to the page of a record.
pub(super) fn link(subject: &Subject, type_name: &str, key: &str) -> Markup {
    html! { a.key href=(subject.record(type_name, key)) { bdi { (json::start(key, 60)) } } }
}
