//! The records of a type: which ones match?

use hollowcast_records::filter::{Condition, FilterError};
use maud::{Html, html};

use super::address::Address;
use super::subject::{Page, Subject, Tab};
use super::table::{RecordTable, Sorting};
use super::words::{count, number};
use super::{json, text};
use crate::read::answers::RecordPage;
use crate::read::{DOWNLOAD_RECORDS, RecordQuery};

/// Records on a page.
pub(super) const LIMIT: usize = 50;

/// A search as the address names it.
pub(super) struct Search<'a> {
    pub(super) subject: &'a Subject,
    pub(super) type_name: &'a str,
    pub(super) query: &'a RecordQuery,
    pub(super) containing: Option<&'a str>,
    pub(super) takes_addresses: bool,
    /// Filters on the fields of this type.
    pub(super) examples: Vec<Condition>,
    /// The columns that have another name in the parameter `sort`.
    pub(super) sort_names: Vec<(&'a str, &'a str)>,
    /// What the history knows about a record whose key is the text of the search.
    pub(super) former: Html,
}

impl Search<'_> {
    /// Shows the records that match.
    pub(super) fn page(&self, found: &RecordPage) -> Html {
        let RecordQuery { q, sort, after, .. } = self.query;
        let address = self.address(q, sort);
        let keys = found.keys.iter().map(|key| Some(key.as_str())).chain(std::iter::repeat(None));
        let rows = keys.zip(found.records.iter().map(|record| &**record)).collect();
        let sorting = Some(Sorting { address: self.address(q, ""), current: sort, names: &self.sort_names });
        let version = self.subject.kept_version();
        let table = RecordTable { type_name: self.type_name, version, key: &found.key, rows, sorting };
        let content = html! {
            (self.form(false))
            (self.former)
            @if found.records.is_empty() { (self.nothing(found)) } @else { (table.render(self.subject, "Records")) }
            (self.pages(&address, found))
            (download(&address, found))
            @if let Some(index) = &found.index { small { "Found using the index " code { (index) } "." } }
        };
        self.frame(&self.answer(found), content, Some(address.with("after", after.as_ref())))
    }

    /// Explains a wrong filter below the form, in which it can be corrected.
    pub(super) fn mistake(&self, error: &FilterError) -> Html {
        let content = html! {
            (self.form(true))
            div.blank {
                @if let FilterError::UnknownField { path, similar: Some(similar), .. } = error {
                    p { strong { (self.type_name) " has no field " code { (path) } "." } }
                    p.soft { "Did you mean " a href=(self.corrected(path, similar)) { (similar) } "?" }
                } @else {
                    p { strong { (text::message(&error.to_string())) } }
                    p.soft { "To find a word that looks like a filter, put it in double quotes." }
                }
            }
        };
        self.frame("The search is invalid.", content, None)
    }

    /// Returns the address of this search with another name for a field.
    fn corrected(&self, wrong: &str, right: &str) -> Address {
        let filter = |term: &str| match term.strip_prefix(wrong) {
            Some(rest) if rest.starts_with(['=', '!', '<', '>', '^', '~']) => format!("{right}{rest}"),
            _ => term.to_owned(),
        };
        let order = |field: &str| match field.trim_matches(['-', ',']) == wrong {
            true => field.replace(wrong, right),
            false => field.to_owned(),
        };
        let q: String = self.query.q.split_inclusive(' ').map(filter).collect();
        self.address(&q, &self.query.sort.split_inclusive(',').map(order).collect::<String>())
    }

    fn address(&self, q: &str, sort: &str) -> Address {
        let [q, sort] = [q, sort].map(|text| Some(text).filter(|text| !text.is_empty()));
        self.subject
            .address_in(self.subject.kept_version(), &[self.type_name])
            .with("q", q)
            .with("containing", self.containing)
            .with("sort", sort)
    }

    fn frame(&self, answer: &str, content: Html, json: Option<Address>) -> Html {
        self.subject.render(Page {
            tab: Tab::Type(self.type_name),
            trail: vec![(self.type_name.to_owned(), self.subject.address(&[self.type_name]))],
            heading: html! { (self.type_name) },
            answer: html! { (answer) },
            notice: html! {},
            content,
            has_search: true,
            json,
        })
    }

    fn answer(&self, found: &RecordPage) -> String {
        let total = count(found.total, "record");
        match found.matches {
            _ if self.query.q.is_empty() && self.containing.is_none() => format!("{total}."),
            Some(1) => format!("1 of {total} matches."),
            Some(matches) => format!("{} of {total} match.", number(matches)),
            None => format!("{} of {total} were searched for this page.", number(found.searched)),
        }
    }

    /// After a mistake, the form also shows the order, in which the mistake may be.
    fn form(&self, shows_order: bool) -> Html {
        let sort = &self.query.sort;
        html! {
            form.search role="search" action=(Address::new(&[&self.subject.dataset.name, self.type_name])) {
                div.line {
                    @if let Some(version) = self.subject.other_version() { input type="hidden" name="version" value=(version); }
                    input type="search" name="q" value=(self.query.q) aria-label={ "Find in " (self.type_name) } aria-describedby="how"
                        autocapitalize="off" autocomplete="off" spellcheck="false";
                    @if !sort.is_empty() {
                        @if shows_order { label for="sort" { "Sort by" } }
                        input type=(if shows_order { "text" } else { "hidden" }) id="sort" name="sort" value=(sort);
                    }
                    button { "Search" }
                }
                small id="how" {
                    @if self.takes_addresses { "An IP address, a key" } @else { "A key" }
                    ", words, or filters with " code { "= != < <= > >= ^= ~=" }
                    @if !self.examples.is_empty() { ", such as" }
                    @for example in &self.examples { " " code { (example) } }
                }
            }
        }
    }

    fn nothing(&self, found: &RecordPage) -> Html {
        html! {
            div.blank {
                @if self.query.after.is_some() && found.next.is_none() {
                    p { strong { "The list ends before this page." } }
                } @else if let Some(containing) = self.containing {
                    p { strong { "No match contains " code { (json::start(containing, 200)) } "." } }
                } @else if self.query.q.is_empty() {
                    p { strong { "Version " (found.version) " has no " (self.type_name) "." } }
                } @else if found.matches.is_none() {
                    p { strong { "No match among these " (count(found.searched, "record")) "." } }
                } @else {
                    p { strong { "No " (self.type_name) " matches " code { (json::start(&self.query.q, 200)) } "." } }
                    p.soft { "A record must contain every word and match every filter. All filters except ~= are case-sensitive." }
                }
            }
        }
    }

    fn pages(&self, address: &Address, found: &RecordPage) -> Html {
        let label = if found.matches.is_none() { "Continue searching" } else { "Next page" };
        html! {
            @if found.next.is_some() || self.query.after.is_some() {
                nav.line aria-label="Pages" {
                    @if let Some(next) = &found.next { a href=(address.clone().with("after", Some(next))) { (label) } }
                    @if self.query.after.is_some() { a href=(address) { "First page" } }
                }
            }
        }
    }
}

fn download(address: &Address, found: &RecordPage) -> Html {
    let most = DOWNLOAD_RECORDS as u64;
    html! {
        @if found.matches > Some(most) {
            small { "To download CSV, narrow the search to " (count(most, "record")) ", or use " code { "hollowcast export" } "." }
        } @else if found.matches != Some(0) {
            p { a href=(address.clone().with("format", Some("csv"))) { "Download all matches as CSV" } }
        }
    }
}
