//! The answers of the read service. The HTTP API sends them as JSON, and pages show them.
//!
//! Times are RFC 3339 in JSON. Records, keys and values are JSON as `hollowcast get` prints it.

mod fleet;
mod schema;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use hollowcast_records::Field;
use serde::{Serialize, Serializer};
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::Charge;

pub(crate) use fleet::{Reader, Readers};
pub use fleet::{Rollout, RolloutState};
pub(crate) use schema::{FieldSchema, SchemaAnswer, TypeSchema};

/// A point in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ToSchema)]
#[schema(value_type = String, format = DateTime)]
pub struct Time(pub SystemTime);

impl Time {
    /// The last millisecond that RFC 3339 can express.
    const LAST: u64 = 253_402_300_799_999;

    /// Converts milliseconds since 1970.
    #[must_use]
    pub fn from_millis(milliseconds: u64) -> Self {
        Self(UNIX_EPOCH + Duration::from_millis(milliseconds.min(Self::LAST)))
    }
}

impl From<SystemTime> for Time {
    fn from(time: SystemTime) -> Self {
        let since = time.duration_since(UNIX_EPOCH).unwrap_or_default();
        Self::from_millis(u64::try_from(since.as_millis()).unwrap_or(Self::LAST))
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&humantime::format_rfc3339_millis(self.0))
    }
}

/// A dataset and its health in this service.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct DatasetStatus {
    /// The last part of the URL.
    pub name: String,
    /// The place in the store.
    pub url: String,
    /// The version that this service answers from; none until the first one is loaded.
    pub current: Option<VersionSummary>,
    /// The newest version in the log; 0 until it is known.
    pub newest: u64,
    /// The version that the log wants this service to have: the newest one, or that of the hold; 0 until it is known.
    pub target: u64,
    /// The pin, held-back version or rollout that decides the version of this service.
    pub hold: Option<Hold>,
    /// The pins and held-back versions of the other rings.
    #[serde(skip)]
    pub other_holds: Vec<Hold>,
    /// The latest rollout.
    pub rollout: Option<Rollout>,
    /// Memory of the current version in bytes, mapped or on the heap.
    pub memory_bytes: u64,
    /// When the store last confirmed the current version.
    pub confirmed_at: Option<Time>,
    /// Why refreshes fail at the moment.
    pub problem: Option<Problem>,
    /// Number of old states that readers still use. If it grows, a reader never ends.
    pub retired_states: usize,
    /// The last refused publish, if no version has been published since.
    pub refusal: Option<Refusal>,
}

/// Why a dataset cannot be refreshed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Problem {
    /// The last error, which says what to do.
    pub message: String,
    /// Whether data is damaged or missing, so that waiting does not help.
    pub is_damaged: bool,
    /// Whether nobody has published a version yet.
    pub is_empty: bool,
    /// The time of the first failure.
    pub since: Time,
}

/// A version of a dataset.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct VersionSummary {
    /// The number of the version.
    pub version: u64,
    /// When it was created; none if the store has not answered since this service started.
    pub created_at: Option<Time>,
    /// User and host that published it; empty if the manifest names no author.
    pub writer: String,
    /// Why it was published; may be empty.
    pub message: String,
    /// The tags.
    pub tags: BTreeMap<String, String>,
    /// Whether consumers had to load a snapshot, because the schema broke with the version before.
    pub is_break: bool,
    /// The record types.
    pub types: Vec<TypeSummary>,
    /// Bytes that a consumer of the version before fetches.
    pub delta_bytes: Option<u64>,
    /// Bytes that a new consumer fetches, if the version has a snapshot.
    pub snapshot_bytes: Option<u64>,
    /// The version whose content this one restored, after a rollback.
    pub restores: Option<u64>,
}

/// A record type in a version.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TypeSummary {
    /// The name.
    pub name: String,
    /// Number of records.
    pub records: u64,
    /// The changes of the version; none if its manifest has no counts.
    pub changes: Option<ChangeCounts>,
}

/// Numbers of changed records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, ToSchema)]
pub struct ChangeCounts {
    /// Records that are new.
    pub added: u64,
    /// Records that are gone.
    pub removed: u64,
    /// Records with other values.
    pub changed: u64,
}

impl From<hollowcast::internal::format::sections::changes::ChangeCounts> for ChangeCounts {
    fn from(counts: hollowcast::internal::format::sections::changes::ChangeCounts) -> Self {
        Self { added: counts.added, removed: counts.removed, changed: counts.changed }
    }
}

/// Keeps readers at a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Hold {
    /// The ring; empty for all readers without a ring of their own.
    pub ring: String,
    /// The version that readers stay at.
    pub version: u64,
    /// The author.
    pub by: String,
    /// The reason; may be empty.
    pub why: String,
    /// The kind of the hold.
    pub reason: HoldReason,
    /// Whether `reason` is `held_back`.
    pub is_held_back: bool,
}

/// The kind of a hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum HoldReason {
    /// An operator pinned the readers.
    Pinned,
    /// A publisher held the newest version back.
    HeldBack,
    /// A rollout is running. It may have reached the ring or not.
    RollingOut,
    /// A rollout was halted.
    Halted,
    /// A rollout was taken back.
    TakenBack,
}

/// A publish that was refused by a check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
pub struct Refusal {
    /// When it was refused.
    pub at: Time,
    /// User and host of the publisher.
    pub writer: String,
    /// Why it was to be published; may be empty.
    pub message: String,
    /// The findings of the checks that failed.
    pub reasons: Vec<String>,
}

impl From<hollowcast::tools::Refusal> for Refusal {
    fn from(refusal: hollowcast::tools::Refusal) -> Self {
        let hollowcast::tools::Refusal { at, writer, message, reasons, .. } = refusal;
        Self { at: at.into(), writer, message, reasons }
    }
}

/// The versions of a dataset and what happened between them.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Timeline {
    /// The dataset.
    pub dataset: DatasetStatus,
    /// Versions, newest first.
    pub versions: Vec<VersionSummary>,
    /// Events in the time of these versions, newest first.
    pub events: Vec<Event>,
    /// The oldest version that is kept.
    pub oldest: u64,
    /// The versions of all rings, from each time at which they changed, as far back as the log was read.
    #[serde(skip)]
    pub served: Vec<(Time, Vec<u64>)>,
}

/// Something that happened to a dataset.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Event {
    /// When it happened.
    pub at: Time,
    /// The kind and its details.
    pub what: EventKind,
}

/// The kinds of events.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum EventKind {
    /// A version was published. Timelines have no such events, since they have the versions.
    Published(VersionSummary),
    /// Readers were held at a version.
    Held {
        /// The hold.
        hold: Hold,
        /// When it ended; none while it lasts.
        until: Option<Time>,
    },
    /// Readers were released and went to a version.
    Released {
        /// The ring.
        ring: String,
        /// The version.
        version: u64,
        /// The author.
        by: String,
    },
    /// A rollout began, reached its next ring, or ended. Its holds are no events of their own.
    Rollout(Rollout),
    /// A publish was refused.
    Refused(Refusal),
}

/// A refresh that changed the version of this service. Readers see the new version already.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub(crate) struct Refreshed {
    /// The dataset.
    pub dataset: String,
    /// The version before; 0 for the first one. After a restore from a backup, it can have the same number as the new one.
    pub from: u64,
    /// The version now.
    pub version: u64,
    /// The time of the event.
    pub at: Time,
    /// The id of the event.
    #[serde(skip)]
    pub revision: String,
}

/// A part of the records of a type.
///
/// Without `sort`, records are in the order of their keys. They are in the order of the keys' hashes in a search that runs out of time, and in the list of a
/// type with no key or more than 100,000 records. Neither order depends on the instance or the version.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RecordPage {
    /// The version.
    pub version: u64,
    /// Number of records of the type.
    pub total: u64,
    /// Number of records that match the search; none on all pages of a search that has run out of time.
    pub matches: Option<u64>,
    /// Number of records that were tested; less than `total` if the time ended, or if no scan was needed.
    pub searched: u64,
    /// The index that supplied the tested records; absent if none was used.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<String>,
    /// The records.
    #[schema(value_type = Vec<Object>)]
    pub records: Vec<Box<RawValue>>,
    /// The fields of the key, in order; empty for a set of records.
    #[serde(skip)]
    pub key: Vec<String>,
    /// The key of each record as `hollowcast get` accepts it; empty if the type has no key.
    #[serde(skip)]
    pub keys: Vec<String>,
    /// Pass this as `after` for the next page, to any instance. Only the last page has none; earlier ones can be short or empty.
    pub next: Option<String>,
    /// Whether the same request gets the same page again, because neither time nor memory was short.
    #[serde(skip)]
    pub(crate) is_repeatable: bool,
    /// The memory for the records and for one copy of them.
    #[serde(skip)]
    pub(crate) _memory: Arc<Charge>,
}

/// A record and its past.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct RecordHistory {
    /// Changes, newest first.
    pub changes: Vec<RecordChange>,
    /// The oldest version that is kept.
    pub oldest: u64,
    /// Whether all versions back to `oldest` were searched. Otherwise time or memory ran out, and older changes are missing.
    pub is_complete: bool,
    /// The memory for the changes and for one copy of them.
    #[serde(skip)]
    pub(crate) _memory: Arc<Charge>,
}

/// A change of one record.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct RecordChange {
    /// The version that made the change.
    pub version: u64,
    /// When the version was created.
    pub at: Time,
    /// The publisher of the version.
    pub writer: String,
    /// Why the version was published.
    pub message: String,
    /// The change.
    pub change: Change,
}

/// A change of a record.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Change {
    /// The record was added with this content.
    Added {
        /// The record.
        #[schema(value_type = Object)]
        record: Box<RawValue>,
    },
    /// The record was removed; this was its last content.
    Removed {
        /// The record.
        #[schema(value_type = Object)]
        record: Box<RawValue>,
    },
    /// Fields have other values.
    Changed {
        /// The fields.
        #[schema(value_type = Vec<Object>)]
        fields: Vec<Field>,
    },
    /// The oldest kept version has this content. Its age is unknown.
    Oldest {
        /// The record.
        #[schema(value_type = Object)]
        record: Box<RawValue>,
    },
}

/// The difference between two versions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Difference {
    /// The version before.
    pub from: u64,
    /// The version after.
    pub to: u64,
    /// The types of both versions.
    pub types: Vec<TypeDifference>,
    /// The memory for the changes and for one copy of them.
    #[serde(skip)]
    pub(crate) _memory: Arc<Charge>,
}

/// The difference of a record type between two versions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct TypeDifference {
    /// The name of the type.
    pub name: String,
    /// The fields of the key, in order; empty for a set of records.
    #[serde(skip)]
    pub key: Vec<String>,
    /// Present if the versions have different key fields. Records are matched by the value of their key, so unchanged
    /// ones can then count as changed, or as removed and added.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_change: Option<KeyChange>,
    /// Numbers of all changes.
    pub counts: ChangeCounts,
    /// Number of changed records whose fields were compared; fewer than `counts.changed` if that would have taken too long.
    pub compared: u64,
    /// How many of them changed in each field, fewest first.
    pub fields: Vec<FieldCount>,
    /// Changed records, those with the rarest changes first; may be a part of them.
    pub changed: Vec<KeyedChange>,
    /// New records by key; may be a part of them.
    pub added: Vec<KeyedChange>,
    /// Removed records by key; may be a part of them.
    pub removed: Vec<KeyedChange>,
    /// The place behind a page of records of one kind; none at the end.
    #[serde(skip)]
    pub next: Option<String>,
}

/// The key fields of a type in two versions.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct KeyChange {
    /// The fields before; empty for a set of records.
    pub from: Vec<String>,
    /// The fields after; empty for a set of records.
    pub to: Vec<String>,
}

/// Number of records that changed in a field.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct FieldCount {
    /// The field.
    pub field: String,
    /// The number of records.
    pub records: u64,
}

/// A changed record with its key.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct KeyedChange {
    /// The key as `hollowcast get` accepts it.
    pub key: String,
    /// The change.
    pub change: Change,
}
