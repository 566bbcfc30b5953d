//! The frame of all pages: where the visitor is, how fresh the data is, and where the same is as JSON.

use maud::{DOCTYPE, Html, html};

use super::address::Address;
use super::assets::{SCRIPT, STYLE};

/// Two arcs around a hollow centre, in the colour of the text.
const MARK: &str = "M8 1a7 7 0 1 0 7 7M8 4.5A3.5 3.5 0 1 0 11.5 8";
const ICON: &str = "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'>\
    <path d='M8 1a7 7 0 1 0 7 7M8 4.5A3.5 3.5 0 1 0 11.5 8' fill='none' stroke='gray' stroke-width='2' stroke-linecap='round'/></svg>";

/// The frame of a page.
pub(super) struct Frame {
    /// Names and addresses of the pages from the front page, which is left out, to this one.
    pub(super) trail: Vec<(String, Address)>,
    /// How fresh the data is, see [`super::live`].
    pub(super) live: Html,
    /// The address of the answer whose JSON is the same; none if there is no such answer.
    pub(super) json: Option<Address>,
}

impl Frame {
    /// Returns the whole document with `content` as its main part.
    pub(super) fn around(&self, content: Html) -> Html {
        html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    title { (self.title()) }
                    link rel="stylesheet" href=(STYLE.address());
                    link rel="icon" href=(ICON);
                    script src=(SCRIPT.address()) defer {}
                }
                body {
                    a.skip.unseen href="#main" { "Skip to content" }
                    header.bar { (self.breadcrumbs()) (self.live) }
                    main id="main" tabindex="-1" { (content) }
                    footer id="json" {
                        @if let Some(address) = &self.json {
                            @let json = address.json();
                            "View as JSON: " a href=(json) { code { "GET " (json) } }
                        }
                    }
                }
            }
        }
    }

    fn title(&self) -> String {
        let names = self.trail.iter().rev().map(|(name, _)| name.as_str());
        names.chain(["Hollowcast"]).collect::<Vec<_>>().join(" · ")
    }

    fn breadcrumbs(&self) -> Html {
        let current = |index| (index == self.trail.len()).then_some("page");
        html! {
            nav aria-label="Breadcrumb" {
                ol {
                    li {
                        a href="/" aria-current=[current(0)] {
                            svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true" {
                                path d=(Html::from_already_escaped_const(MARK)) fill="none" stroke="currentColor" stroke-width="2" stroke-linecap="round" {}
                            }
                            "Hollowcast"
                        }
                    }
                    @for (index, (name, address)) in (1..).zip(&self.trail) {
                        li { a href=(address) aria-current=[current(index)] { bdi { (name) } } }
                    }
                }
            }
        }
    }
}
