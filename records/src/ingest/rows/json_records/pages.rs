//! Finds a page that holds an error in place of its records.
//!
//! A page is any object on the path to the records. One without records may simply be empty. It has failed if it has a
//! member, such as `error`, that none of the pages with records has.

use std::collections::{BTreeMap, BTreeSet};

/// The members beside the path. Each is known by the depth of its page and by its name.
#[derive(Default)]
pub(super) struct Pages {
    /// The depths at which a page has had records.
    depths: BTreeSet<usize>,
    /// The members of the pages with records.
    usual: BTreeSet<(usize, String)>,
    /// The members of the pages without records, each with its first line.
    doubtful: BTreeMap<(usize, String), u64>,
}

/// A member beside the path.
pub(super) struct Beside {
    pub(super) name: String,
    pub(super) line: u64,
    pub(super) is_null: bool,
}

impl Pages {
    pub(super) fn add(&mut self, depth: usize, members: Vec<Beside>, has_records: bool) {
        self.depths.extend(has_records.then_some(depth));
        for Beside { name, line, is_null } in members {
            if has_records {
                self.usual.insert((depth, name));
            } else if !is_null {
                self.doubtful.entry((depth, name)).or_insert(line);
            }
        }
    }

    /// Returns the line and the name of the first member that only pages without records have.
    pub(super) fn failure(&self) -> Option<(u64, &str)> {
        let is_odd =
            |member: &(usize, String)| self.depths.contains(&member.0) && !self.usual.contains(member);
        let odd = self.doubtful.iter().filter(|(member, _)| is_odd(member));
        odd.map(|((_, name), line)| (*line, name.as_str())).min()
    }
}
