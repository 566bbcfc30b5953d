//! The lines about the fields that a reader names, and those that a version does not fill.

use std::sync::Arc;

use crate::identifiers::Version;
use crate::lines::word;
use crate::state::State;
use crate::unfilled::{FieldWatch, Names, Need, Spelling};

/// The fields of one conversation.
#[derive(Clone)]
pub(super) struct Fields {
    pub(super) watch: Arc<FieldWatch>,
}

impl Fields {
    /// Takes a line `reads STRUCT FIELD [SPELLING [NEED]]`.
    pub(super) fn add(&self, line: &[String]) {
        let [_, structure, field, rest @ ..] = line else { return };
        let spelling = match rest.first().map(String::as_str) {
            Some("any-case") => Spelling::AnyCase,
            Some("similar") => Spelling::Similar,
            _ => Spelling::Exact,
        };
        let add = |names: &mut Names| {
            names.by_struct.entry(structure.clone()).or_default().insert((field.clone(), spelling));
        };
        self.watch.name_later(add);
        if let Some(need) = rest.get(1).and_then(|word| Need::parse(word)) {
            self.watch.require(need, add);
        }
    }

    /// Returns the lines for the view of `state`.
    pub(super) fn view_lines(&self, state: &State) -> String {
        let all = words(&state.unfilled_fields());
        format!("unfilled{all}\n{}", named_line(state.version(), &self.watch.unfilled_in(state)))
    }

    /// Returns the line about the served version. It is empty if all named fields are filled.
    pub(super) fn unfilled_line(&self) -> String {
        let (version, names) = self.watch.unfilled();
        if names.is_empty() { String::new() } else { named_line(version, &names) }
    }
}

fn named_line(version: Version, names: &[String]) -> String {
    format!("reads-unfilled {version}{}\n", words(names))
}

fn words(names: &[String]) -> String {
    names.iter().flat_map(|name| [" ".to_owned(), word(name)]).collect()
}
