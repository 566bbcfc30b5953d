//! The difference between two versions: what changed, and is it what was meant?

use maud::{Markup, html};

use super::change::Difference as ValueDifference;
use super::events;
use super::subject::{Page, Subject, Tab};
use super::table::{self, RecordTable};
use super::undo::Undo;
use super::words::{Units, count, duration, number};
use crate::read::answers::{
    Change, ChangeCounts, Difference, KeyedChange, Timeline, TypeDifference, VersionSummary,
};

/// Records of each kind, unless the address asks for more.
pub(super) const LIMIT: usize = 12;
/// The largest number of records of each kind.
pub(super) const MOST: usize = 1_000;

/// Shows the difference. `timeline` has the newer version, and those after it that may have undone it.
pub(super) fn page(
    subject: &Subject,
    difference: &Difference,
    timeline: &Timeline,
    only: Option<&str>,
) -> Markup {
    let (from, to) = (difference.from, difference.to);
    let address = subject.comparison(from, to);
    let newer = timeline.versions.iter().find(|version| version.version == to);
    // The reason of a version explains only what this version changed.
    let newer = newer.filter(|_| from + 1 == to);
    subject.render(Page {
        tab: Tab::Compare,
        trail: vec![(format!("{from} to {to}"), address.clone())],
        heading: html! { "Version " (from) " to " (to) },
        answer: answer(difference, newer),
        notice: html! { @if let Some(newer) = newer { (origin(subject, newer)) (undo(subject, timeline, newer)) } },
        content: html! {
            (choice(subject, difference, timeline))
            @for changes in &difference.types { (type_sections(subject, difference, changes)) }
        },
        has_search: false,
        json: Some(address.with("type", only)),
    })
}

fn answer(difference: &Difference, newer: Option<&VersionSummary>) -> Markup {
    let changed: Vec<_> =
        difference.types.iter().filter(|changes| changes.counts != ChangeCounts::default()).collect();
    let link = |changes: &TypeDifference, kind: &str, amount: u64| {
        html! { a href={ "#" (changes.name) "-" (kind) } { (number(amount)) " " (kind) } }
    };
    if let [TypeDifference { name, counts, compared, fields, .. }] = changed[..]
        && let (ChangeCounts { added: 0, removed: 0, changed }, [field]) = (counts, &fields[..])
        && compared == changed
    {
        let total = newer.and_then(|newer| newer.types.iter().find(|summary| summary.name == *name));
        return html! {
            "Only " (field.field) " changed, in " (number(*changed))
            @match total {
                Some(total) => { " of " (count(total.records, "record")) }
                None => { @if *changed == 1 { " record" } @else { " records" } }
            }
            "."
        };
    }
    html! {
        @if changed.is_empty() { "Both versions have the same records." }
        @for changes in &changed {
            @let ChangeCounts { added, removed, changed: updated } = changes.counts;
            @let kinds = [("added", added), ("removed", removed), ("changed", updated)];
            @if difference.types.len() > 1 { (changes.name) ": " }
            @for (index, (kind, amount)) in kinds.into_iter().filter(|(_, amount)| *amount > 0).enumerate() {
                @if index > 0 { ", " } (link(changes, kind, amount))
            }
            ". "
        }
    }
}

fn origin(subject: &Subject, newer: &VersionSummary) -> Markup {
    html! {
        p.soft.origin {
            @if let Some(reason) = events::reason(newer) { bdi { (reason) } ". " }
            @if !newer.writer.is_empty() { bdi { (newer.writer) } ", " }
            @if let Some(time) = newer.created_at { (subject.clock.date_in_sentence(time)) " UTC" }
        }
    }
}

fn undo(subject: &Subject, timeline: &Timeline, newer: &VersionSummary) -> Markup {
    let Some(undo) = Undo::of(newer, timeline) else { return html! {} };
    html! {
        div.notice.removed {
            p {
                "Version " (newer.version) " was undone by version " (undo.by) "."
                @if let Some(lasted) = undo.lasted { " Consumers served it for " (duration(lasted, Units::Long)) "." }
            }
            @if let Some((at, hold)) = undo.hold {
                @if !hold.why.is_empty() { p { "“" bdi { (hold.why) } "”" } }
                small { bdi { (hold.by) } ", " (subject.clock.date_in_sentence(at)) " UTC" }
            }
        }
    }
}

fn choice(subject: &Subject, difference: &Difference, timeline: &Timeline) -> Markup {
    let hint = format!("A number from {} to {}, latest, or a time", timeline.oldest, subject.dataset.newest);
    let field = |name: &str, label: &str, value: u64| {
        html! {
            label for=(name) { (label) }
            input type="text" id=(name) name=(name) value=(value) title=(hint) autocapitalize="off" required;
        }
    };
    html! {
        form.line action=(super::address::Address::new(&[&subject.dataset.name, "diff"])) {
            (field("from", "From", difference.from))
            (field("to", "to", difference.to))
            button.quiet { "Compare" }
        }
    }
}

fn type_sections(subject: &Subject, difference: &Difference, changes: &TypeDifference) -> Markup {
    let several = difference.types.len() > 1;
    let section = |kind: &'static str, label: &str, total: u64, shown: usize, content: Markup| {
        let id = format!("{}-{kind}", changes.name);
        html! {
            @if total > 0 {
                section {
                    h2 id=(id) { @if several { (changes.name) " " } span.(kind) { (label) } " " (number(total)) }
                    (content)
                    (more(subject, difference, changes, total, shown))
                }
            }
        }
    };
    let ChangeCounts { added, removed, changed } = changes.counts;
    html! {
        (section("changed", "Changed", changed, changes.changed.len(), changed_records(subject, difference, changes)))
        (section("added", "Added", added, changes.added.len(), whole_records(subject, changes, &changes.added, "Added")))
        (section("removed", "Removed", removed, changes.removed.len(), whole_records(subject, changes, &changes.removed, "Removed")))
    }
}

fn more(
    subject: &Subject,
    difference: &Difference,
    changes: &TypeDifference,
    total: u64,
    shown: usize,
) -> Markup {
    let limit = total.min(MOST as u64);
    let address = subject.comparison(difference.from, difference.to).with("type", Some(&changes.name));
    html! {
        @if (shown as u64) < limit {
            p {
                a href=(address.with("limit", Some(limit))) {
                    @if limit == total { "All " (number(total)) } @else { "First " (number(limit)) " of " (number(total)) }
                }
            }
        }
    }
}

/// Shows changed records field by field, those with the rarest changes first.
fn changed_records(subject: &Subject, difference: &Difference, changes: &TypeDifference) -> Markup {
    html! {
        ul.facets aria-label="Changed fields, least frequent first" {
            @for field in &changes.fields { li { (field.field) " " span.soft { (number(field.records)) } } }
        }
        @if changes.compared < changes.counts.changed {
            small { "Counted in " (number(changes.compared)) " of these records, because comparing all of them would take too long." }
        }
        div.scroll tabindex="0" role="region" aria-labelledby={ (changes.name) "-changed" } {
            table.data.tight.groups {
                thead {
                    tr {
                        th scope="col" { (changes.key.join(", ")) }
                        th scope="col" { "Field" }
                        th scope="col" { "Version " (difference.from) }
                        th scope="col" { "Version " (difference.to) }
                    }
                }
                @for change in &changes.changed { (changed_record(subject, changes, change)) }
            }
        }
    }
}

fn changed_record(subject: &Subject, changes: &TypeDifference, change: &KeyedChange) -> Markup {
    let Change::Changed { fields } = &change.change else { return html! {} };
    let differences: Vec<_> = fields.iter().flat_map(ValueDifference::within).take(20).collect();
    html! {
        tbody {
            @for (index, difference) in differences.iter().enumerate() {
                @let (from, to) = difference.marked();
                tr {
                    @if index == 0 {
                        th scope="rowgroup" rowspan=(differences.len()) { (table::link(subject, &changes.name, &change.key)) }
                    }
                    td.soft { (difference.path.join(" › ")) }
                    td { (from) }
                    td { (to) }
                }
            }
        }
    }
}

/// Shows added or removed records.
fn whole_records(
    subject: &Subject,
    changes: &TypeDifference,
    records: &[KeyedChange],
    label: &str,
) -> Markup {
    let rows = records.iter().filter_map(|change| match &change.change {
        Change::Added { record } | Change::Removed { record } => {
            Some(((!changes.key.is_empty()).then_some(&*change.key), &**record))
        }
        _ => None,
    });
    RecordTable { type_name: &changes.name, key: &changes.key, rows: rows.collect(), sorting: None }
        .render(subject, label)
}
