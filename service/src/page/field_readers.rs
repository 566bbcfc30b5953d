//! The section of the schema page that tells who reads which field.

use hollowcast_records::internal::describe::fields::FieldUse;
use maud::{Html, html};

use crate::read::FieldReaders;

/// Lists the fields that a program names or that are not filled. `found` may be the reason why that is unknown.
pub(super) fn section(found: &Result<FieldReaders, String>) -> Html {
    html! {
        section #readers {
            h2 { "Field usage" }
            @match found {
                Ok(found) => { (readers(found)) }
                Err(reason) => { p.soft { "Unknown: " (super::text::message(reason)) } }
            }
        }
    }
}

fn readers(FieldReaders { uses, undeclared }: &FieldReaders) -> Html {
    let is_unfilled = |field: &FieldUse| field.is_filled == Some(false);
    let listed: Vec<_> =
        uses.iter().filter(|field| is_unfilled(field) || !field.readers.is_empty()).collect();
    html! {
        @if listed.is_empty() {
            p.soft { "No named consumer has reported which fields it reads." }
        } @else {
            div.scroll tabindex="0" role="region" aria-label="Consumers of each field" {
                table.tight {
                    thead { tr { th scope="col" { "Field" } th scope="col" { "Read by" } } }
                    tbody {
                        @for field in listed {
                            tr {
                                th scope="row" {
                                    (field.name)
                                    @if is_unfilled(field) { " " span.tag.alert { "No longer populated" } }
                                }
                                td { bdi { (field.readers.join(", ")) } }
                            }
                        }
                    }
                }
            }
        }
        @if !undeclared.is_empty() {
            p { "These consumers do not report which fields they read: " bdi { (undeclared.join(", ")) } }
        }
    }
}
