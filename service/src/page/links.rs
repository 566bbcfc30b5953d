//! The links from a record to its targets, and to the records that refer to it.

use maud::{Html, html};

use super::subject::Subject;
use super::text;
use super::words::count;
use crate::read::links::{Links, Referrers, Targets};

/// Longer keys are cut.
const LONGEST_KEY: usize = 120;

/// Shows the links of a record, if it has any.
pub(super) fn of_record(subject: &Subject, links: &Links) -> Html {
    let search = |referrers: &Referrers| {
        subject.address_in(subject.kept_version(), &[&referrers.type_name]).with("q", Some(&referrers.filter))
    };
    html! {
        @if !links.targets.is_empty() {
            h2 { "Refers to" }
            dl.inner { @for field in &links.targets { dt { (field.field) } dd { (targets(subject, field)) } } }
        }
        @if !links.referrers.is_empty() {
            h2 { "Records that refer to it" }
            ul.inner {
                @for referrers in &links.referrers {
                    li { a href=(search(referrers)) { (referrers.type_name) " by " (referrers.field) } }
                }
            }
        }
    }
}

fn targets(subject: &Subject, field: &Targets) -> Html {
    html! {
        ul.inner {
            @for (key, is_missing) in &field.keys {
                li {
                    a href=(subject.record(&field.type_name, key)) {
                        (field.type_name) " " bdi { (text::cut(key, LONGEST_KEY)) }
                    }
                    @if *is_missing { " " span.none { "not in this version" } }
                }
            }
            @if field.more > 0 { li.none { "and " (count(field.more, "more reference")) } }
        }
    }
}
