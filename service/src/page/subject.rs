//! The parts that all pages of a dataset share: heading, answer, notices and tabs.

use maud::{Markup, html};

use super::address::{Address, fits_path};
use super::frame::Frame;
use super::words::{Clock, Units, number};
use super::{fleet, live, part};
use crate::read::HeldPart;
use crate::read::answers::DatasetStatus;

/// The dataset that a page is about.
pub(super) struct Subject {
    pub(super) dataset: DatasetStatus,
    /// `None` if all types are whole.
    pub(super) part: Option<HeldPart>,
    /// Whether the visitor may see more than the current version.
    pub(super) has_history: bool,
    /// The older version that the address names.
    pub(super) version: Option<u64>,
    pub(super) clock: Clock,
}

/// The tabs of a dataset.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tab<'a> {
    Versions,
    /// The records of a type.
    Type(&'a str),
    Compare,
    Schema,
    Fleet,
    /// A page that no tab leads to, such as an error.
    None,
}

/// A page about a dataset.
pub(super) struct Page<'a> {
    pub(super) tab: Tab<'a>,
    /// Names and addresses of the pages between that of the dataset and this one, which is the last.
    pub(super) trail: Vec<(String, Address)>,
    pub(super) heading: Markup,
    /// The sentence that says what the visitor came for.
    pub(super) answer: Markup,
    pub(super) notice: Markup,
    pub(super) content: Markup,
    /// Whether the content has a search field.
    pub(super) has_search: bool,
    pub(super) json: Option<Address>,
}

impl Subject {
    /// Tells whether the service holds only a part of this type.
    pub(super) fn is_partial(&self, type_name: &str) -> bool {
        self.part.as_ref().is_some_and(|held| held.has(type_name))
    }

    /// Tells whether the visitor sees the past of the records of this type.
    pub(super) fn has_history_of(&self, type_name: &str) -> bool {
        self.has_history && !self.is_partial(type_name)
    }

    /// Returns the address of a page of the dataset, for the same version.
    pub(super) fn address(&self, segments: &[&str]) -> Address {
        Address::new(&[&[self.dataset.name.as_str()], segments].concat()).with("version", self.version)
    }

    /// Returns the address of the page of a record. A key that a path cannot hold is a parameter.
    pub(super) fn record(&self, type_name: &str, key: &str) -> Address {
        match fits_path(key) {
            true => self.address(&[type_name, key]),
            false => self.address(&[type_name, "-"]).with("key", Some(key)),
        }
    }

    /// Returns the address of the page that shows what `version` changed; `None` for the first version.
    pub(super) fn changes_of(&self, version: u64) -> Option<Address> {
        (version > 1).then(|| self.comparison(version - 1, version))
    }

    pub(super) fn comparison(&self, from: u64, to: u64) -> Address {
        Address::new(&[&self.dataset.name, "diff", &from.to_string(), &to.to_string()])
    }

    pub(super) fn render(&self, page: Page<'_>) -> Markup {
        let mut trail = vec![(self.dataset.name.clone(), self.address(&[]))];
        trail.extend(page.trail);
        // Pages of older versions and comparisons stay true when a new version comes.
        let is_current = self.version.is_none() && !matches!(page.tab, Tab::Compare | Tab::None);
        let seen = self.dataset.current.as_ref().filter(|_| is_current).map(|current| current.version);
        let live = live::of_dataset(&self.dataset, seen, self.clock);
        Frame { trail, live, json: page.json }.around(html! {
            div {
                h1 { (page.heading) }
                p.answer { (page.answer) }
            }
            (self.problem())
            @if page.tab != Tab::None { (self.older_version()) }
            @if let Some(held) = &self.part { (part::notice(held)) }
            (page.notice)
            (self.tabs(page.tab, !page.has_search))
            (page.content)
        })
    }

    /// Says why nothing new arrives. Pages of datasets without a version say it themselves.
    fn problem(&self) -> Markup {
        let (Some(problem), Some(current)) = (&self.dataset.problem, &self.dataset.current) else {
            return html! {};
        };
        let still = html! { " Version " (current.version) " is still served." };
        html! {
            @if problem.is_damaged {
                div.notice.removed {
                    p { "Newer data is damaged in the store and was not opened." (still) }
                    p { "To see what is missing: " code { "hollowcast verify " (self.dataset.url) } }
                    small { code { (problem.message) } }
                }
            } @else {
                div.notice.alert {
                    p { "No refresh has succeeded for " (self.clock.age(problem.since, Units::Long)) "." (still) }
                    p { "This instance will not see new versions, pins or rollouts until a refresh succeeds." }
                    small { code { (problem.message) } }
                }
            }
        }
    }

    fn older_version(&self) -> Markup {
        let current = self.dataset.current.as_ref().map(|current| current.version);
        html! {
            @if let (Some(version), Some(current)) = (self.version, current) && version != current {
                div.notice {
                    p { "You are viewing version " (version) ". The current version is " (current) "." }
                    p { a href=(Address::new(&[&self.dataset.name])) { "See version " (current) } }
                }
            }
        }
    }

    fn tabs(&self, selected: Tab<'_>, with_search: bool) -> Markup {
        let Some(current) = &self.dataset.current else { return html! {} };
        let link = |tab: Tab<'_>, address: Address, label: Markup| {
            html! { a href=(address) aria-current=[(tab == selected).then_some("page")] { (label) } }
        };
        let searched = match selected {
            Tab::Type(name) => Some(name),
            _ => current.types.first().map(|summary| summary.name.as_str()),
        };
        html! {
            div.tabs {
                nav aria-label=(self.dataset.name) {
                    @if self.has_history { (link(Tab::Versions, self.address(&[]), html! { "Versions" })) }
                    @for summary in &current.types {
                        @let label = html! { (summary.name) " " span.soft { (number(summary.records)) } };
                        (link(Tab::Type(&summary.name), self.address(&[&summary.name]), label))
                    }
                    @if let Some(address) = self.changes_of(current.version).filter(|_| self.has_history) {
                        (link(Tab::Compare, address, html! { "Compare" }))
                    }
                    (link(Tab::Schema, self.address(&["schema"]), html! { "Schema" }))
                    @if self.has_history { (link(Tab::Fleet, fleet::address(self), html! { "Fleet" })) }
                }
                @if let Some(name) = searched.filter(|_| with_search) { (self.search(name)) }
            }
        }
    }

    fn search(&self, type_name: &str) -> Markup {
        let label = format!("Find in {type_name}");
        html! {
            form role="search" action=(Address::new(&[&self.dataset.name, type_name])) {
                @if let Some(version) = self.version { input type="hidden" name="version" value=(version); }
                input type="search" name="q" aria-label={ (label) ": a key, words or filters" } placeholder=(label)
                    autocapitalize="off" autocomplete="off" spellcheck="false";
                kbd aria-hidden="true" { "/" }
            }
        }
    }
}
