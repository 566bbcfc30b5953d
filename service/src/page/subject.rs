//! The parts that all pages of a dataset share: heading, answer, notices and tabs.

use hollowcast_records::internal::shell::quoted;
use maud::{Html, html};

use super::address::{Address, fits_path};
use super::frame::Frame;
use super::words::{Clock, Units, number};
use super::{fleet, holds, live, part, text};
use crate::read::HeldPart;
use crate::read::answers::{DatasetStatus, VersionSummary};

/// The dataset that a page is about.
pub(super) struct Subject {
    pub(super) dataset: DatasetStatus,
    /// `None` if all types are whole.
    pub(super) part: Option<HeldPart>,
    /// Whether the visitor may see more than the current version.
    pub(super) has_history: bool,
    /// The version from which the page has all its records and figures; `None` until the first one is loaded.
    pub(super) shown: Option<VersionSummary>,
    /// The memory of that version in bytes.
    pub(super) memory_bytes: u64,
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
    pub(super) heading: Html,
    /// The sentence that says what the visitor came for.
    pub(super) answer: Html,
    pub(super) notice: Html,
    pub(super) content: Html,
    /// Whether the content has a search field.
    pub(super) has_search: bool,
    pub(super) json: Option<Address>,
}

impl Subject {
    /// Returns the subject of a page about the current version.
    pub(super) fn new(
        dataset: DatasetStatus,
        part: Option<HeldPart>,
        has_history: bool,
        clock: Clock,
    ) -> Self {
        let (shown, memory_bytes) = (dataset.current.clone(), dataset.memory_bytes);
        Self { dataset, part, has_history, shown, memory_bytes, clock }
    }

    /// Returns the version of the page, unless it is the current one.
    pub(super) fn other_version(&self) -> Option<u64> {
        let current = self.dataset.current.as_ref().map(|current| current.version);
        self.shown.as_ref().map(|shown| shown.version).filter(|shown| Some(*shown) != current)
    }

    /// Returns the version on which the links of the content stay, if the visitor may read it once it is replaced.
    pub(super) fn kept_version(&self) -> Option<u64> {
        self.shown.as_ref().map(|shown| shown.version).filter(|_| self.has_history)
    }

    /// Tells whether the service holds only a part of this type.
    pub(super) fn is_partial(&self, type_name: &str) -> bool {
        self.part.as_ref().is_some_and(|held| held.has(type_name))
    }

    /// Tells whether the visitor sees the past of the records of this type.
    pub(super) fn has_history_of(&self, type_name: &str) -> bool {
        self.has_history && !self.is_partial(type_name)
    }

    /// Returns the address of the first page of the current version.
    pub(super) fn home(&self) -> Address {
        Address::home(&self.dataset, self.has_history)
    }

    /// Returns the address of a page of the dataset, in this version or else in the current one.
    pub(super) fn address_in(&self, version: Option<u64>, segments: &[&str]) -> Address {
        Address::new(&[&[self.dataset.name.as_str()], segments].concat()).with("version", version)
    }

    /// Returns the address of another view of the dataset. From the current version, it leads to the one that is current then.
    pub(super) fn address(&self, segments: &[&str]) -> Address {
        self.address_in(self.other_version(), segments)
    }

    /// Returns the address of a record in the version of the page.
    pub(super) fn record(&self, type_name: &str, key: &str) -> Address {
        self.record_in(self.kept_version(), type_name, key)
    }

    /// Returns the address of the page of a record. A key that a path cannot hold is a parameter.
    pub(super) fn record_in(&self, version: Option<u64>, type_name: &str, key: &str) -> Address {
        match fits_path(key) {
            true => self.address_in(version, &[type_name, key]),
            false => self.address_in(version, &[type_name, "-"]).with("key", Some(key)),
        }
    }

    /// Returns the versions that Compare opens: what a hold keeps from this service, or else what the version changed.
    pub(super) fn usual_comparison(&self) -> (u64, u64) {
        let (shown, newest) = (self.shown.as_ref().map_or(0, |shown| shown.version), self.dataset.newest);
        match newest > shown && (self.other_version().is_none() || shown == 1) {
            true => (shown, newest),
            false => (shown.saturating_sub(1), shown),
        }
    }

    /// Returns the address of the page that shows what `version` changed; `None` for the first version.
    pub(super) fn changes_of(&self, version: u64) -> Option<Address> {
        (version > 1).then(|| self.comparison(version - 1, version))
    }

    pub(super) fn comparison(&self, from: u64, to: u64) -> Address {
        Address::new(&[&self.dataset.name, "diff", &from.to_string(), &to.to_string()])
    }

    pub(super) fn render(&self, page: Page<'_>) -> Html {
        let first = if self.has_history { self.address(&[]) } else { self.home() };
        let mut trail = vec![(self.dataset.name.clone(), first)];
        trail.extend(page.trail);
        // Pages of older versions and comparisons stay true when a new version comes.
        let is_current = self.other_version().is_none() && !matches!(page.tab, Tab::Compare | Tab::None);
        let seen = self.shown.as_ref().filter(|_| is_current).map(|shown| shown.version);
        let live = live::of_dataset(&self.dataset, seen, self.clock);
        Frame { trail, live, json: page.json }.around(html! {
            div {
                h1 { (page.heading) }
                p.answer { (page.answer) }
            }
            (self.problem())
            (holds::standing(self))
            @if let Some(held) = &self.part { (part::notice(held)) }
            (page.notice)
            (self.tabs(page.tab, !page.has_search))
            (page.content)
        })
    }

    /// Says why nothing new arrives. Pages of datasets without a version say it themselves.
    fn problem(&self) -> Html {
        let (Some(problem), Some(current)) = (&self.dataset.problem, &self.dataset.current) else {
            return html! {};
        };
        let still = html! { " Version " (current.version) " is still served." };
        html! {
            @if problem.is_damaged {
                div.notice.removed {
                    p { "Newer data is damaged in the store and was not opened." (still) }
                    p { "To see what is missing: " code { "hollowcast verify " (quoted(&self.dataset.url)) } }
                    small { (text::message(&problem.message)) }
                }
            } @else {
                div.notice.alert {
                    p { "No refresh has succeeded for " (self.clock.age(problem.since, Units::Long)) "." (still) }
                    p { "This instance will not see new versions, pins or rollouts until a refresh succeeds." }
                    small { (text::message(&problem.message)) }
                }
            }
        }
    }

    fn tabs(&self, selected: Tab<'_>, with_search: bool) -> Html {
        let Some(shown) = &self.shown else { return html! {} };
        let (from, to) = self.usual_comparison();
        let link = |tab: Tab<'_>, address: Address, label: Html| {
            html! { a href=(address) aria-current=[(tab == selected).then_some("page")] { (label) } }
        };
        let searched = match selected {
            Tab::Type(name) => Some(name),
            _ => shown.types.first().map(|summary| summary.name.as_str()),
        };
        html! {
            div.tabs {
                nav aria-label=(self.dataset.name) {
                    @if self.has_history { (link(Tab::Versions, self.address(&[]), html! { "Versions" })) }
                    @for summary in &shown.types {
                        @let label = html! { (summary.name) " " span.soft { (number(summary.records)) } };
                        (link(Tab::Type(&summary.name), self.address(&[&summary.name]), label))
                    }
                    @if self.has_history && from > 0 {
                        (link(Tab::Compare, self.comparison(from, to), html! { "Compare" }))
                    }
                    (link(Tab::Schema, self.address(&["schema"]), html! { "Schema" }))
                    @if self.has_history { (link(Tab::Fleet, fleet::address(self), html! { "Fleet" })) }
                }
                @if let Some(name) = searched.filter(|_| with_search) { (self.search(name)) }
            }
        }
    }

    fn search(&self, type_name: &str) -> Html {
        let label = format!("Find in {type_name}");
        html! {
            form role="search" action=(Address::new(&[&self.dataset.name, type_name])) {
                @if let Some(version) = self.other_version() { input type="hidden" name="version" value=(version); }
                input type="search" name="q" aria-label={ (label) ": a key, words or filters" } placeholder=(label)
                    autocapitalize="off" autocomplete="off" spellcheck="false";
                kbd aria-hidden="true" { "/" }
            }
        }
    }
}
