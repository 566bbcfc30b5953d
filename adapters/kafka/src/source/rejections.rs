//! The messages of a version that do not become records. The first one holds the version back, unless the user skips them.

use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use anyhow::Result;
use hollowcast::advice::escaped;

use super::journal::Span;
use super::message::{Message, refusal};
use super::metrics::TopicMetrics;
use super::setup::Setup;
use super::trail::{Place, Trail};

/// Further messages of a version are only counted.
const MAX_LOGGED: usize = 20;

pub(super) struct Rejections {
    setup: Arc<Setup>,
    skipped: Mutex<Skipped>,
}

struct Skipped {
    spans: HashSet<Span>,
    /// For each topic.
    places: Vec<Vec<Place>>,
    reasons: Vec<String>,
    /// The first reason, in a form that may be stored.
    first: Option<String>,
}

impl Rejections {
    pub(super) fn new(setup: &Arc<Setup>) -> Self {
        let skipped = Skipped {
            spans: HashSet::new(),
            places: vec![Vec::new(); setup.topics.len()],
            reasons: Vec::new(),
            first: None,
        };
        Self { setup: Arc::clone(setup), skipped: Mutex::new(skipped) }
    }

    /// Skips a message, or fails with the refusal of the version.
    pub(super) fn reject(&self, span: Span, message: &Message, reason: &str) -> Result<()> {
        let cells: Vec<_> = message.key.iter().map(|part| part.cell.as_str()).collect();
        let key = if cells.is_empty() { String::new() } else { format!(", key {:.200}", cells.join(",")) };
        let reason = escaped(&format!("{}{key}: {reason}", message.place(&self.setup))).into_owned();
        let storable = || self.setup.omitted.storable(reason.clone(), message, &self.setup);
        if !self.setup.skips {
            let reason = storable();
            return Err(refusal(format!(
                "{reason}; nothing is published until the key gets a valid message or a tombstone, or kafka.invalid is \"skip\""
            )));
        }
        let mut skipped = self.skipped();
        skipped.first.get_or_insert_with(storable);
        skipped.spans.insert(span);
        skipped.places[message.topic].push((message.partition, message.offset));
        if skipped.reasons.len() < MAX_LOGGED {
            skipped.reasons.push(reason);
        }
        Ok(())
    }

    pub(super) fn contains(&self, span: Span) -> bool {
        self.setup.skips && self.skipped().spans.contains(&span)
    }

    pub(super) fn first(&self) -> Option<String> {
        self.skipped().first.clone()
    }

    /// Adds the skipped messages to the trails of their topics.
    pub(super) fn mark(&self, trails: &mut [Trail]) {
        trails.iter_mut().zip(&self.skipped().places).for_each(|(trail, places)| trail.skip(places));
    }

    /// Logs and counts the skipped messages. This waits for the commit, because each attempt at a version meets them again.
    pub(super) fn report(&self, metrics: &[TopicMetrics]) {
        let skipped = self.skipped();
        skipped.reasons.iter().for_each(|reason| tracing::warn!("skipped {reason}"));
        if skipped.spans.len() > MAX_LOGGED {
            tracing::warn!("skipped {} more messages", skipped.spans.len() - MAX_LOGGED);
        }
        metrics
            .iter()
            .zip(&skipped.places)
            .for_each(|(topic, places)| topic.skipped.inc_by(places.len() as u64));
    }

    fn skipped(&self) -> MutexGuard<'_, Skipped> {
        self.skipped.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
