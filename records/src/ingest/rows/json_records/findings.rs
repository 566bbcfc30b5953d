//! What the passes over a document have found.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, OnceLock};

use hollowcast::advice::Message;

use super::parents::Parents;
use crate::ingest::rows::lock;

/// The notes on a source, and what a reader must know before its first record. It depends on the options.
#[derive(Debug, Default)]
pub(in crate::ingest) struct Findings {
    pub(super) parents: OnceLock<Parents>,
    /// The names to omit that no column has, so that they mean entries.
    pub(super) omitted_entries: OnceLock<BTreeSet<String>>,
    /// The first note on each topic.
    notes: Mutex<BTreeMap<&'static str, Message>>,
}

impl Findings {
    pub(super) fn note(&self, topic: &'static str, note: Message) {
        lock(&self.notes).entry(topic).or_insert(note);
    }

    pub(in crate::ingest) fn take_notes(&self) -> BTreeMap<&'static str, Message> {
        std::mem::take(&mut *lock(&self.notes))
    }
}
