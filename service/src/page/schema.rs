//! The schema: what is in there, and what does it cost?

use maud::{Html, html};

use super::address::Address;
use super::subject::{Page, Subject, Tab};
use super::words::{bytes, count, number};
use crate::read::answers::{FieldSchema, SchemaAnswer, TypeSchema};

/// Shows the fields of all types with their memory, and then `readers`.
pub(super) fn page(subject: &Subject, schema: &SchemaAnswer, readers: Option<Html>) -> Html {
    let address = subject.address_in(subject.kept_version(), &["schema"]);
    subject.render(Page {
        tab: Tab::Schema,
        trail: vec![("Schema".to_owned(), address.clone())],
        heading: html! { "Schema" },
        answer: answer(&schema.types),
        notice: html! {},
        content: html! {
            @for record_type in &schema.types { (fields(record_type, schema.types.len() > 1, &address)) }
            @if let Some(readers) = readers { (readers) }
            section {
                h2 { "Cap'n Proto schema" }
                p.soft { "You can generate typed accessors for your services from this form of the schema." }
                details { summary { "Show the schema" } pre tabindex="0" { (schema.text) } }
            }
        },
        has_search: false,
        json: Some(address),
    })
}

fn answer(types: &[TypeSchema]) -> Html {
    let [record_type] = types else { return html! { (count(types.len() as u64, "type")) "." } };
    html! {
        "One type, " (record_type.name) ", "
        @if record_type.key.is_empty() { "without a key." } @else { "with the key " (record_type.key.join(" and ")) "." }
        @if let Some(size) = record_type.bytes_per_record { (format!(" {size:.1} bytes per record.")) }
    }
}

fn fields(record_type: &TypeSchema, has_heading: bool, address: &Address) -> Html {
    let largest = record_type.fields.iter().filter_map(|field| field.bytes).max();
    html! {
        section {
            @if has_heading {
                h2 {
                    (record_type.name) " " span.soft { (number(record_type.records)) }
                    @if let Some(size) = record_type.bytes_per_record { " " small { (format!("{size:.1} bytes per record")) } }
                }
            }
            div.scroll tabindex="0" role="region" aria-label={ "Fields of " (record_type.name) } {
                table.tight.fields {
                    thead {
                        tr {
                            th scope="col" { "Field" }
                            th scope="col" { "Type" }
                            @if largest.is_some() {
                                th.n scope="col" { "Distinct" }
                                th.n scope="col" { @if record_type.is_packed { "Before packing" } @else { "Memory" } }
                                td.extra {}
                            }
                        }
                    }
                    tbody { @for field in &record_type.fields { (row(record_type, field, largest)) } }
                }
            }
            @if largest.is_none() && record_type.records > 0 {
                small.soft data-again="3" { "The memory use of each field is being measured, and will appear here shortly. " a href=(address) { "Try now" } }
            }
            @if record_type.fields.iter().any(|field| field.has_many_values) {
                small { "To count the values of all fields, run " code { "hollowcast stats" } "." }
            }
            @if let Some(size) = record_type.bytes_per_record.filter(|_| record_type.is_packed) {
                small { "The records are packed, and take " (bytes((size * record_type.records as f64).round() as u64)) " of memory with their keys." }
            }
        }
    }
}

fn row(record_type: &TypeSchema, field: &FieldSchema, largest: Option<u64>) -> Html {
    let share = |size: u64| format!("{}%", (100 * size).div_ceil(largest.unwrap_or(1).max(1)));
    html! {
        tr {
            th scope="row" { (field.name) @if record_type.key.contains(&field.name) { " " span.tag { "Key" } } }
            td { (field.logical_type.as_ref().unwrap_or(&field.value_type)) @if field.is_optional { span.soft { " or null" } } }
            @if largest.is_some() {
                td.n { @if let Some(distinct) = field.distinct { (number(distinct)) } @else if field.has_many_values { span.none { "many" } } }
                td.n { @if let Some(size) = field.bytes { (bytes(size)) } }
                td.share.extra {
                    @if let Some(size) = field.bytes {
                        svg width="160" height="8" aria-hidden="true" { rect width=(share(size)) height="8" {} }
                    }
                }
            }
        }
    }
}
