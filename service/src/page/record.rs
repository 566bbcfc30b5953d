//! A record: its content, since when it is so, and who changed it.

use maud::{Html, html};
use serde_json::value::RawValue;

use super::change::{self, Extent};
use super::json::{self, Json};
use super::subject::{Page, Subject, Tab};
use super::words::count;
use super::{difference, events, links, text};
use crate::read::ReadError;
use crate::read::answers::{Change, RecordChange, RecordHistory};
use crate::read::links::Links;

/// The number of changed fields that the first sentence names.
const NAMED_FIELDS: usize = 5;

/// A record of a version, with its changes in all kept versions.
pub(super) struct Record<'a> {
    pub(super) type_name: &'a str,
    pub(super) key: &'a str,
    /// The version that the page shows.
    pub(super) version: u64,
    /// The content in this version; `None` if it has no such record.
    pub(super) content: Option<&'a RawValue>,
    pub(super) links: &'a Links,
    pub(super) history: &'a RecordHistory,
    /// Why the history could not be read.
    pub(super) history_error: Option<&'a ReadError>,
}

impl Record<'_> {
    /// Shows the record, or its last content if it was removed.
    pub(super) fn page(&self, subject: &Subject, notice: Html) -> Html {
        let address = subject.record(self.type_name, self.key);
        let search = || subject.address(&[self.type_name]).with("q", Some(self.key));
        let last = self.removal().and_then(|(change, record)| Some((change.version.checked_sub(1)?, record)));
        let shown = self.content.map(|content| (self.version, content)).or(last);
        let name = match self.key.trim() {
            "" => format!("{:?}", self.key),
            _ => json::start(self.key, 60).into_owned(),
        };
        subject.render(Page {
            tab: Tab::Type(self.type_name),
            trail: vec![
                (self.type_name.to_owned(), subject.address(&[self.type_name])),
                (name, address.clone()),
            ],
            heading: self.heading(shown.map(|(_, content)| content)),
            answer: self.answer(subject),
            notice,
            content: html! {
                div.beside {
                    @if let Some((version, content)) = shown { (self.fields(subject, version, content)) }
                    @if subject.has_history_of(self.type_name) { (self.story(subject, &address)) }
                }
            },
            has_search: false,
            json: match super::address::fits_path(self.key) {
                true => Some(address),
                false => (!subject.is_partial(self.type_name)).then(search),
            },
        })
    }

    /// The newest changes up to the version of the page.
    fn changes(&self) -> impl Iterator<Item = &RecordChange> {
        self.history.changes.iter().filter(|change| change.version <= self.version)
    }

    /// Returns the change that removed the record, with its last content.
    fn removal(&self) -> Option<(&RecordChange, &RawValue)> {
        let newest = self.changes().next()?;
        match &newest.change {
            Change::Removed { record } if self.content.is_none() => Some((newest, record)),
            _ => None,
        }
    }

    fn heading(&self, content: Option<&RawValue>) -> Html {
        let fields = content.map_or_default(Json::fields);
        let name = ["name", "title"].iter().find_map(|name| match Json::parse(fields.get(*name)?) {
            Json::Text(text) if text != self.key => Some(text),
            _ => None,
        });
        html! {
            span.key { bdi { (text::cut(self.key, 200)) } }
            @if let Some(name) = name { " " bdi { (json::start(&name, 100)) } }
        }
    }

    fn answer(&self, subject: &Subject) -> Html {
        let when = |change: &RecordChange| subject.clock.date_in_sentence(change.at);
        if let Some((removal, _)) = self.removal() {
            return html! { "This record no longer exists: version " (removal.version) " removed it " (when(removal)) "." };
        }
        if self.content.is_none() {
            return html! { "Not in version " (self.version) "." };
        }
        let last = self.changes().next();
        let first = self.changes().find(|change| !matches!(change.change, Change::Changed { .. }));
        html! {
            @if let Some(last) = last && let Change::Changed { fields } = &last.change {
                "Last changed " (when(last)) " in version " (last.version) ": "
                (fields.iter().take(NAMED_FIELDS).map(|field| field.field.as_str()).collect::<Vec<_>>().join(", "))
                @if fields.len() > NAMED_FIELDS {
                    " and " a href=(self.changes_in(subject, last.version)) { (count((fields.len() - NAMED_FIELDS) as u64, "more field")) }
                }
                ". "
            }
            @match first {
                Some(RecordChange { change: Change::Oldest { .. }, version, .. }) => {
                    "Present since at least version " (version) ", the oldest retained version."
                }
                Some(first) => { "Present since version " (first.version) "." }
                None => {}
            }
        }
    }

    fn fields(&self, subject: &Subject, version: u64, content: &RawValue) -> Html {
        let fields = Json::fields(content);
        let changes: Vec<_> = fields.keys().map(|name| self.last_change(name)).collect();
        let has_changes = changes.iter().any(Option::is_some);
        html! {
            section {
                h2 id="fields" { @if self.content.is_none() { "Last seen in version " (version) } @else { "Version " (version) } }
                div.scroll tabindex="0" role="region" aria-labelledby="fields" {
                    table.tight.record {
                        thead {
                            tr {
                                th scope="col" { "Field" }
                                th scope="col" { "Value" }
                                @if has_changes { th scope="col" { "Changed in" } }
                            }
                        }
                        tbody {
                            @for ((name, value), change) in fields.iter().zip(changes) {
                                tr {
                                    th scope="row" { (name) }
                                    td { (value_or_link(value)) }
                                    @if has_changes { td { @if let Some(change) = change { (changed_in(subject, change)) } } }
                                }
                            }
                        }
                    }
                }
                (links::of_record(subject, self.links))
            }
        }
    }

    /// Returns the newest change of a field since the record was added.
    fn last_change(&self, name: &str) -> Option<&RecordChange> {
        let changes = self.changes().skip_while(|change| matches!(change.change, Change::Removed { .. }));
        let mut changes = changes.map_while(|change| match &change.change {
            Change::Changed { fields } => Some((change, fields)),
            _ => None,
        });
        changes
            .find(|(_, fields)| fields.iter().any(|field| is_within(&field.field, name)))
            .map(|(change, _)| change)
    }

    fn story(&self, subject: &Subject, address: &super::address::Address) -> Html {
        let changes = &self.history.changes;
        html! {
            section {
                h2 { "History" }
                ol.story { @for change in changes { (self.chapter(subject, change)) } }
                @if let Some(error) = self.history_error {
                    p.soft { "The history cannot be read from the store. " a href="" { "Try again" } }
                    details { summary { "Details" } small { (text::message(&error.to_string())) } }
                } @else if !self.history.is_complete {
                    p.soft {
                        "Older versions have not been searched yet. "
                        a href=(address.clone().with("history", Some("all"))) { "Search all" }
                    }
                }
            }
        }
    }

    /// Returns the address of all changes that a version made in this record.
    fn changes_in(&self, subject: &Subject, version: u64) -> super::address::Address {
        difference::of_record(
            subject.comparison(version.saturating_sub(1), version),
            self.type_name,
            self.key,
        )
    }

    fn chapter(&self, subject: &Subject, change: &RecordChange) -> Html {
        let version = html! { "Version " (change.version) };
        let why = [events::sentence(&change.message), change.writer.clone()];
        let why: Vec<_> = why.into_iter().filter(|text| !text.is_empty()).collect();
        let has_values = change.version != self.version && !matches!(change.change, Change::Removed { .. });
        html! {
            li {
                p {
                    @match subject.changes_of(change.version).filter(|_| !matches!(change.change, Change::Oldest { .. })) {
                        Some(address) => { a href=(address) { (version) } }
                        None => { (version) }
                    }
                    " " span.soft { (subject.clock.date(change.at)) }
                    @if has_values {
                        " " a.soft href=(subject.record_in(Some(change.version), self.type_name, self.key))
                            aria-label={ "Values in version " (change.version) } { "Values" }
                    }
                }
                (told(&change.change, &Extent::brief(self.changes_in(subject, change.version))))
                small { bdi { (why.join(", ")) } }
            }
        }
    }
}

fn told(change: &Change, extent: &Extent) -> Html {
    match change {
        Change::Added { .. } => html! { p.added { "Added" } },
        Change::Removed { .. } => html! { p.removed { "Removed" } },
        Change::Oldest { .. } => html! { p { "Already present in the oldest retained version" } },
        Change::Changed { fields } => {
            let (changes, more) = extent.changes(fields);
            html! {
                dl { @for change in &changes { dt { (change::place(change)) } dd { (extent.in_line(change)) } } }
                @if more > 0 { p { a href=(extent.rest) { (count(more, "more change")) } } }
            }
        }
    }
}

fn changed_in(subject: &Subject, change: &RecordChange) -> Html {
    html! { "version " (change.version) " " small.soft.inline.extra { (subject.clock.date(change.at)) } }
}

/// Returns whether a path is that of a field or leads into it. Names can contain dots.
fn is_within(path: &str, name: &str) -> bool {
    path.strip_prefix(name).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// Shows web addresses as links, and everything else as it is.
fn value_or_link(value: &RawValue) -> Html {
    match Json::parse(value) {
        Json::Text(text) if is_web_address(&text) => html! { a href=(text) rel="noreferrer" { (text) } },
        _ => json::whole(value),
    }
}

fn is_web_address(text: &str) -> bool {
    let is_web = text.starts_with("https://") || text.starts_with("http://");
    is_web && text.len() < 2_000 && !text.contains(char::is_whitespace)
}
