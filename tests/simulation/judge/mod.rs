//! Sees every write, every deletion, every state and every answer at the moment when it happens, and panics if a promise is broken.

mod answers;
mod backup;
mod chain;
mod readers;
mod take_backs;
mod versions;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use hollowcast::identifiers::Nonce;
use hollowcast::internal::log::{LogEntry, RolloutState};
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::store::faulty::Event;
use object_store::path::Path;

pub(crate) use backup::Backup;
pub(crate) use readers::Reader;
pub(crate) use versions::{Intent, Quality};

use crate::model::choices::Choices;
use crate::model::editions::{EDITIONS, Editions, SchemaForm};
use crate::model::kind::Growth;
use crate::trace::Trace;

/// The most keys of a record type. Large tables are left to the model test.
const KEYS: u32 = 40;

/// The truth about a run.
pub(crate) struct Judge {
    pub(crate) trace: Trace,
    pub(crate) editions: Editions,
    objects: BTreeMap<ObjectName, Bytes>,
    /// All entries that ever were the tail. A *position* is an index of this list.
    chain: Vec<chain::Link>,
    /// The position of the first entry of the current log. A restore adds the entries of its backup again.
    first: usize,
    versions: Vec<versions::Published>,
    intents: BTreeMap<String, Intent>,
    /// For the label of each call with a known outcome, whether it appended an entry.
    appended: BTreeMap<String, bool>,
    /// The labels of unpins that name no version.
    bare_unpins: BTreeSet<String>,
    /// The nonces of the entries with which a rollback ends.
    rollbacks: Vec<Nonce>,
    /// The latest consumer of each host.
    readers: BTreeMap<String, Reader>,
    labels: u64,
}

/// A handle to the judge.
#[derive(Clone)]
pub(crate) struct SharedJudge(Arc<Mutex<Judge>>);

impl SharedJudge {
    /// Creates the judge of a dataset with random record types.
    pub(crate) fn new(choices: &mut Choices) -> Self {
        Self(Arc::new(Mutex::new(Judge {
            trace: Trace::default(),
            editions: std::iter::repeat_with(|| Editions::random(choices)).find(is_small).unwrap(),
            objects: BTreeMap::new(),
            chain: Vec::new(),
            first: 0,
            versions: Vec::new(),
            intents: BTreeMap::new(),
            appended: BTreeMap::new(),
            bare_unpins: BTreeSet::new(),
            rollbacks: Vec::new(),
            readers: BTreeMap::new(),
            labels: 0,
        })))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Judge> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Judge {
    /// Returns a unique name for a process or a call. The label of a call is the message of its entry or version.
    pub(crate) fn label(&mut self, kind: &str) -> String {
        self.labels += 1;
        format!("{kind}#{}", self.labels)
    }

    /// Checks an event of the store.
    pub(crate) fn observe(&mut self, process: &str, event: Event<'_>) {
        match event {
            Event::Request(verb, path) => self.trace.note(process, format_args!("{verb} {path}")),
            Event::Fault(fault) => self.trace.count(process, format_args!("fault: {fault}")),
            Event::Written(path, payload) => {
                let (Some(name), bytes) = (name_of(path), Bytes::from(payload.clone())) else { return };
                let replaced = self.objects.insert(name, bytes.clone());
                if let ObjectName::LogEntry(sequence) = name {
                    assert!(replaced.is_none(), "R1: {process} overwrote entry {sequence}");
                    self.created(LogEntry::decode(bytes, sequence).unwrap());
                }
            }
            Event::Deleted(path) => {
                let Some((name, _)) = name_of(path).and_then(|name| self.objects.remove_entry(&name)) else {
                    return;
                };
                if matches!(name, ObjectName::Manifest { .. }) {
                    self.trace.count(process, "retention: manifest deleted");
                }
                self.check_reachable();
            }
        }
    }

    /// Expects a new log.
    pub(crate) fn dataset_deleted(&mut self) {
        self.trace.count("world", "fault: dataset replaced");
        self.restore(&Backup::default());
    }

    /// Describes a part that has not recovered yet.
    pub(crate) fn laggard(&self) -> Option<String> {
        let Some(tail) = self.tail().filter(|_| self.has_last_version()) else {
            return Some("no producer publishes".to_owned());
        };
        // The check `reports` rightly waits for ever if a ring has no member.
        let running = tail.rollout.as_ref().filter(|rollout| {
            rollout.state == RolloutState::Running
                && !rollout.plan.checks().iter().any(|check| check == "reports")
        });
        running.map(ToString::to_string).or_else(|| self.lagging_reader(tail))
    }
}

fn is_small(editions: &Editions) -> bool {
    let editions =
        (0..EDITIONS).map(|edition| editions.edition(SchemaForm { edition, growth: Growth::FULL }));
    editions.flat_map(|edition| &edition.shape.types).all(|shape| shape.keys <= KEYS)
}

fn name_of(path: &Path) -> Option<ObjectName> {
    ObjectName::parse(path.as_ref().split_once('/')?.1)
}
