//! The difference between two versions: what changed, and is it what was meant?

use maud::{Html, html};

use super::address::Address;
use super::change::{self, Extent};
use super::subject::{Page, Subject, Tab};
use super::table::{self, RecordTable};
use super::undo::{Served, Undo};
use super::visit::Parameters;
use super::words::{Units, count, duration, number};
use super::{events, json, text};
use crate::read::answers::{
    Change, ChangeCounts, Difference, KeyedChange, Timeline, TypeDifference, VersionSummary,
};
use crate::read::{ChangeKind, Excerpt, Focus, ReadError};

/// Records of each kind in the overview.
const FIRST: usize = 12;
/// Records on a page of one kind, and changes on a page of one record.
const PAGE: usize = 100;
/// A list ends early when its records reach this size.
const BYTES: usize = 1 << 20;

/// Returns the records that an address asks for.
pub(super) fn excerpt(Parameters { only, key, kind, after, .. }: &Parameters) -> Excerpt {
    let (focus, limit) = match (only, key, kind) {
        (Some(_), Some(key), _) => (Focus::Record(key.clone()), 1),
        (Some(_), None, Some(kind)) => (Focus::Kind(*kind, after.clone()), PAGE),
        _ => (Focus::Overview, FIRST),
    };
    Excerpt { only: only.clone(), focus, limit, bytes: BYTES }
}

/// Returns the address of all changes of one record in a comparison.
pub(super) fn of_record(comparison: Address, type_name: &str, key: &str) -> Address {
    comparison.with("type", Some(type_name)).with("key", Some(key))
}

/// A difference with the part of it that the address asks for.
pub(super) struct Comparison<'a> {
    pub(super) subject: &'a Subject,
    pub(super) difference: &'a Difference,
    pub(super) excerpt: &'a Excerpt,
    /// The number of changes on the earlier pages of one record.
    pub(super) skipped: usize,
}

impl Comparison<'_> {
    /// Shows the difference. `timeline` has the newer version, and those after it that may have undone it.
    pub(super) fn page(&self, timeline: &Timeline) -> Html {
        let Self { subject, difference, excerpt, .. } = *self;
        let (from, to) = (difference.from, difference.to);
        let newer = timeline.versions.iter().find(|version| version.version == to);
        // The reason of a version explains only what this version changed.
        let newer = newer.filter(|_| from + 1 == to);
        subject.render(Page {
            tab: Tab::Compare,
            trail: vec![(format!("{from} to {to}"), self.address())],
            heading: html! { "Version " (from) " to " (to) },
            answer: match &excerpt.focus {
                Focus::Record(key) => html! {
                    @if difference.types.iter().all(|changes| changes.counts == ChangeCounts::default()) { "No" } @else { "The" }
                    " changes of " span.key { bdi { (text::cut(key, 60)) } } "."
                },
                _ => self.answer(newer),
            },
            notice: html! {
                @for changes in &difference.types { (key_change(changes)) }
                @if let Some(newer) = newer { (origin(subject, newer)) (undo(subject, timeline, newer)) }
            },
            content: html! {
                (choice(subject, &from.to_string(), &to.to_string()))
                @for changes in &difference.types { (self.sections(changes)) }
                @if excerpt.only.is_some() && subject.part.is_none() { p { a href=(self.address()) { "The whole comparison" } } }
            },
            has_search: false,
            json: Some(self.address().with("type", excerpt.only.as_ref())),
        })
    }

    fn address(&self) -> Address {
        self.subject.comparison(self.difference.from, self.difference.to)
    }

    /// Returns the address of all records of a kind.
    fn list(&self, changes: &TypeDifference, kind: &str) -> Address {
        self.address().with("type", Some(&changes.name)).with("kind", Some(kind))
    }

    fn answer(&self, newer: Option<&VersionSummary>) -> Html {
        let difference = self.difference;
        let changed: Vec<_> =
            difference.types.iter().filter(|changes| changes.counts != ChangeCounts::default()).collect();
        let link = |changes: &TypeDifference, kind: &str, amount: u64| {
            html! { a href=(self.list(changes, kind)) { (number(amount)) " " (kind) } }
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

    fn sections(&self, changes: &TypeDifference) -> Html {
        let Difference { from, to, ref types, .. } = *self.difference;
        let ChangeCounts { added, removed, changed } = changes.counts;
        let sections = [
            (ChangeKind::Changed, "Changed", changed, &changes.changed),
            (ChangeKind::Added, "Added", added, &changes.added),
            (ChangeKind::Removed, "Removed", removed, &changes.removed),
        ];
        let is_shown = |kind| !matches!(self.excerpt.focus, Focus::Kind(wanted, _) if wanted != kind);
        html! {
            @for (kind, label, total, records) in sections {
                @let name = label.to_lowercase();
                @if total > 0 && is_shown(kind) {
                    section {
                        h2 id={ (changes.name) "-" (name) } {
                            @if types.len() > 1 || self.excerpt.only.is_some() { (changes.name) " " }
                            span.(name) { (label) } " " (number(total))
                        }
                        @match kind {
                            ChangeKind::Changed => { (self.changed_records(changes)) }
                            ChangeKind::Added => { (self.whole_records(changes, records, to, label)) }
                            ChangeKind::Removed => { (self.whole_records(changes, records, from, label)) }
                        }
                        (self.pages(changes, &name, total, records.len() as u64))
                    }
                }
            }
        }
    }

    fn pages(&self, changes: &TypeDifference, kind: &str, total: u64, shown: u64) -> Html {
        let list = self.list(changes, kind);
        html! {
            @if shown < total {
                p.line {
                    span.soft { (number(shown)) " of " (count(total, "record")) "." }
                    @if let Focus::Kind(_, after) = &self.excerpt.focus {
                        @if let Some(next) = &changes.next { a href=(list.clone().with("after", Some(next))) { "Next page" } }
                        @if after.is_some() { a href=(list) { "First page" } }
                    } @else {
                        a href=(list) { "All " (number(total)) }
                    }
                }
            }
        }
    }

    /// Shows changed records field by field.
    fn changed_records(&self, changes: &TypeDifference) -> Html {
        html! {
            @if self.excerpt.focus == Focus::Overview {
                ul.facets aria-label="Changed fields, least frequent first" {
                    @for field in &changes.fields { li { (field.field) " " span.soft { (number(field.records)) } } }
                }
                @if changes.compared < changes.counts.changed {
                    small { "Counted in " (number(changes.compared)) " of these records, because comparing all of them would take too long." }
                }
            }
            div.scroll tabindex="0" role="region" aria-labelledby={ (changes.name) "-changed" } {
                table.data.tight.groups {
                    thead {
                        tr {
                            th scope="col" { (changes.key.join(", ")) }
                            th scope="col" { "Field" }
                            @for version in [self.difference.from, self.difference.to] {
                                th scope="col" {
                                    a href=(self.subject.address_in(Some(version), &[&changes.name])) { "Version " (version) }
                                }
                            }
                        }
                    }
                    @for change in &changes.changed { (self.changed_record(changes, change)) }
                }
            }
        }
    }

    fn changed_record(&self, changes: &TypeDifference, KeyedChange { key, change }: &KeyedChange) -> Html {
        let Change::Changed { fields } = change else { return html! {} };
        let record = self.subject.record_in(Some(self.difference.to), &changes.name, key);
        let all = of_record(self.address(), &changes.name, key);
        let (extent, next) = if matches!(self.excerpt.focus, Focus::Record(_)) {
            let (end, rest) = (self.skipped.saturating_add(PAGE), record.clone());
            (
                Extent { changes: self.skipped..end, longest: json::LONGEST_TEXT, rest },
                all.with("after", Some(end)),
            )
        } else {
            (Extent::brief(all.clone()), all)
        };
        let (shown, more) = extent.changes(fields);
        html! {
            tbody {
                @for (index, change) in shown.iter().enumerate() {
                    @let [from, to] = extent.sides(change);
                    tr {
                        @if index == 0 {
                            th scope="rowgroup" rowspan=(shown.len() + usize::from(more > 0)) { (table::link(&record, key)) }
                        }
                        td.place { (change::place(change)) }
                        td.old { (from) }
                        td.new { (to) }
                    }
                }
                @if more > 0 { tr { td colspan="3" { a href=(next) { (count(more, "more change")) } } } }
            }
        }
    }

    /// Shows added or removed records, with links into the version that has them.
    fn whole_records(
        &self,
        changes: &TypeDifference,
        records: &[KeyedChange],
        version: u64,
        label: &str,
    ) -> Html {
        let key: &[String] = match &changes.key_change {
            Some(change) if version == self.difference.from => &change.from,
            _ => &changes.key,
        };
        let rows = records.iter().filter_map(|change| match &change.change {
            Change::Added { record } | Change::Removed { record } => {
                Some(((!key.is_empty()).then_some(&*change.key), &**record))
            }
            _ => None,
        });
        let (type_name, version) = (&*changes.name, Some(version));
        RecordTable { type_name, version, key, rows: rows.collect(), sorting: None }
            .render(self.subject, label)
    }
}

/// Explains a wrong version above the form, in which it can be corrected.
pub(super) fn mistake(
    subject: &Subject,
    Parameters { from, to, .. }: &Parameters,
    error: &ReadError,
) -> Html {
    subject.render(Page {
        tab: Tab::Compare,
        trail: vec![("Compare".to_owned(), subject.address_in(None, &["diff"]))],
        heading: html! { "Compare" },
        answer: text::message(&events::sentence(&error.to_string())),
        notice: html! {},
        content: choice(subject, from.as_deref().unwrap_or_default(), to.as_deref().unwrap_or_default()),
        has_search: false,
        json: None,
    })
}

fn key_change(changes: &TypeDifference) -> Html {
    let Some(change) = &changes.key_change else { return html! {} };
    html! {
        div.notice.held {
            p { "The key of " (changes.name) " changes from (" (change.from.join(", ")) ") to (" (change.to.join(", ")) ")." }
            p { "Records are matched by the value of their key, so unchanged ones can show as changed, or as removed and added." }
        }
    }
}

fn origin(subject: &Subject, newer: &VersionSummary) -> Html {
    html! {
        p.soft {
            @if let Some(reason) = events::reason(newer) { bdi { (reason) } ". " }
            @if !newer.writer.is_empty() { bdi { (newer.writer) } ", " }
            @if let Some(time) = newer.created_at { (subject.clock.date_in_sentence(time)) " UTC" }
        }
    }
}

fn undo(subject: &Subject, timeline: &Timeline, newer: &VersionSummary) -> Html {
    let Some(undo) = Undo::of(newer, timeline) else { return html! {} };
    html! {
        div.notice.removed {
            p {
                "Version " (newer.version) " was undone by version " (undo.by) "."
                @match undo.served {
                    Served::Never => { " Nobody served it." }
                    Served::For(time) => { " Consumers served it for " (duration(time, Units::Long)) "." }
                    Served::Unknown => {}
                }
            }
            @if let Some((at, hold)) = undo.hold {
                @if !hold.why.is_empty() { p { "“" bdi { (hold.why) } "”" } }
                small { bdi { (hold.by) } ", " (subject.clock.date_in_sentence(at)) " UTC" }
            }
        }
    }
}

/// Shows the form that chooses two versions.
pub(super) fn choice(subject: &Subject, from: &str, to: &str) -> Html {
    let hint = format!("A number up to {}, latest, or a time", subject.dataset.newest);
    let field = |name: &str, label: &str, value: &str| {
        html! {
            label for=(name) { (label) }
            input type="text" id=(name) name=(name) value=(value) title=(hint) autocapitalize="off" required;
        }
    };
    html! {
        form.line action=(subject.address_in(None, &["diff"])) {
            (field("from", "From", from))
            (field("to", "to", to))
            button.quiet { "Compare" }
        }
    }
}
