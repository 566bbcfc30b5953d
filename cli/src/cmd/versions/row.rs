//! One version in the list.

use std::time::{Duration, SystemTime};

use hollowcast::identifiers::Fingerprint;
use hollowcast::internal::format::Manifest;
use hollowcast::internal::log::{LogEntry, Rollout, RolloutState, SnapshotReference, Target};
use hollowcast::internal::rules;
use hollowcast::tools::Refusal;
use serde_json::{Map, Value, json};

use crate::describe::authors::{changes_json, changes_text};
use crate::describe::holds::{DEFAULT_RING, hold_json, reason_text};
use crate::describe::listing::Listed;
use crate::describe::refusals::{refusal_json, refused_after};
use crate::describe::rollouts::rollout_json;
use crate::describe::signatures::Signature;
use crate::describe::table::Column;
use crate::describe::table::Content::{Number, Text, Word};
use crate::output::{bytes, time};

pub(super) const COLUMNS: [Column; 10] = [
    ("VERSION", Number),
    ("TIME", Word),
    ("BY", Text),
    ("RECORDS", Number),
    ("CHANGES", Text),
    ("SNAPSHOT", Number),
    ("DELTA", Number),
    ("", Text),
    ("MESSAGE", Text),
    ("TAGS", Text),
];
/// The columns that a terminal can do without, the least important first.
pub(super) const OPTIONAL: [&str; 3] = ["TAGS", "DELTA", "SNAPSHOT"];

/// What the log and other objects say about a version.
#[derive(Default)]
pub(super) struct Marks<'m> {
    /// Whether the dataset had rules that have not checked the version.
    pub(super) evades_rules: bool,
    /// Whether a rollout of the version was taken back, and none was finished later.
    pub(super) is_taken_back: bool,
    pub(super) signature: Option<Signature<'m>>,
}

pub(super) struct Row<'m> {
    manifest: &'m Manifest,
    snapshot: Option<&'m SnapshotReference>,
    /// Rings whose target is this version.
    targets: Vec<&'m Target>,
    /// The latest rollout, if it is of this version.
    rollout: Option<&'m Rollout>,
    /// Refused attempts to publish the next version.
    refusals: Vec<&'m Refusal>,
    marks: Marks<'m>,
}

impl<'m> Row<'m> {
    pub(super) fn new(
        manifest: &'m Manifest,
        entry: &'m LogEntry,
        refusals: &'m [Refusal],
        marks: Marks<'m>,
    ) -> Self {
        let has_version = |target: &&Target| target.version() == manifest.version;
        Self {
            manifest,
            snapshot: entry.snapshots.iter().find(|snapshot| snapshot.version == manifest.version),
            targets: entry.targets.iter().filter(has_version).collect(),
            rollout: entry.rollout.as_ref().filter(|rollout| rollout.version.version == manifest.version),
            refusals: refused_after(refusals, manifest.version).collect(),
            marks,
        }
    }

    fn time(&self) -> String {
        time(SystemTime::UNIX_EPOCH + Duration::from_millis(self.manifest.created_at_ms))
    }

    fn records(&self) -> u64 {
        self.manifest.types.iter().map(|summary| summary.records).sum()
    }

    fn fingerprint(&self) -> Fingerprint {
        self.manifest.types.iter().map(|summary| summary.fingerprint).sum()
    }

    fn snapshot_bytes(&self) -> Option<u64> {
        self.snapshot.map(|snapshot| snapshot.bytes)
    }

    fn delta_bytes(&self) -> Option<u64> {
        self.manifest.delta.as_ref().map(|blob| blob.length)
    }

    fn reverse_bytes(&self) -> Option<u64> {
        self.manifest.reverse_delta.as_ref().map(|blob| blob.length)
    }

    /// Whether no delta leads from the previous version to this one.
    fn is_break(&self) -> bool {
        self.manifest.parent.is_some() && self.manifest.is_break()
    }

    fn has_late_snapshot(&self) -> bool {
        self.snapshot.is_some_and(|snapshot| snapshot.attempt != self.manifest.attempt)
    }

    /// Returns the target of the default ring if it is this version.
    fn default_target(&self) -> Option<&Target> {
        self.targets.iter().find(|target| target.ring == DEFAULT_RING).copied()
    }

    /// Returns remarks: target, rings, rollout, break, late snapshot, rules, packed snapshot, parts.
    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        for target in &self.targets {
            notes.push(if target.ring == DEFAULT_RING {
                "target".to_owned()
            } else {
                format!("ring {}", target.ring)
            });
            let by_person = target.hold.iter().filter(|hold| !hold.reason.is_of_rollout());
            notes.extend(by_person.map(|hold| reason_text(hold.reason).to_owned()));
        }
        notes.extend(self.marks.is_taken_back.then(|| "rollout aborted".to_owned()));
        let state = self.rollout.map(|rollout| rollout.state);
        let other = state.filter(|state| !matches!(state, RolloutState::Done | RolloutState::TakenBack));
        notes.extend(other.map(|state| format!("rollout {state}")));
        notes.extend(self.is_break().then(|| "breaking change".to_owned()));
        notes.extend(self.has_late_snapshot().then(|| "late snapshot".to_owned()));
        notes.extend(self.marks.evades_rules.then(|| "not checked by the rules".to_owned()));
        let is_packed = self.manifest.has_packed_snapshots() && self.snapshot_bytes().is_some();
        notes.extend(is_packed.then(|| "packed".to_owned()));
        let parts = self.manifest.parts.count();
        notes.extend((parts > 1).then(|| format!("{parts} partitions")));
        notes
    }
}

impl Listed for Row<'_> {
    fn json(&self) -> Value {
        let types = self.manifest.types.iter();
        let records: Map<String, Value> =
            types.map(|summary| (summary.name.clone(), summary.records.into())).collect();
        let ring =
            |target: &&Target| json!({"ring": target.ring, "hold": target.hold.as_ref().map(hold_json)});
        json!({
            "version": self.manifest.version.0,
            "time": self.time(),
            "writer": self.manifest.writer,
            "message": self.manifest.message,
            "restores": self.manifest.restores.map(|version| version.0),
            "parent": self.manifest.parent.as_ref().map(|parent| parent.version.0),
            "epoch": self.manifest.epoch.0,
            "break": self.is_break(),
            "records": records,
            "changes": changes_json(self.manifest),
            "bytes": {
                "snapshot": self.snapshot_bytes(),
                "delta": self.delta_bytes(),
                "reverse": self.reverse_bytes(),
            },
            // Scripts filter by it.
            "loadable": true,
            "late_snapshot": self.has_late_snapshot(),
            "parts": self.manifest.parts.count(),
            "packed_snapshots": self.manifest.has_packed_snapshots(),
            "fingerprint": self.fingerprint().to_string(),
            "target": self.default_target().is_some(),
            "pinned": self.default_target().is_some_and(Target::is_pinned),
            "rings": self.targets.iter().map(ring).collect::<Vec<_>>(),
            "rollout": self.rollout.map(rollout_json),
            "taken_back": self.marks.is_taken_back,
            "tags": self.manifest.listed_tags(),
            "unchecked": self.marks.evades_rules,
            "refusals": self.refusals.iter().map(|refusal| refusal_json(refusal)).collect::<Vec<_>>(),
        })
    }

    fn cells(&self) -> Vec<String> {
        let size = |length: Option<u64>| length.map_or_else(|| "-".to_owned(), bytes);
        let tags = self.manifest.listed_tags();
        let tags = tags.iter().filter(|(name, _)| *name != rules::TAG);
        let tags: Vec<String> = tags.map(|(name, value)| format!("{name}={value}")).collect();
        vec![
            self.manifest.version.to_string(),
            self.time(),
            self.manifest.writer.clone(),
            self.records().to_string(),
            changes_text(self.manifest),
            size(self.snapshot_bytes()),
            size(self.delta_bytes()),
            self.notes().join(", "),
            self.manifest.message.clone(),
            tags.join(" "),
        ]
    }

    fn signature(&self) -> Option<Signature<'_>> {
        self.marks.signature
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use hollowcast::identifiers::{
        Attempt, ContentHash, DatasetId, Epoch, KeySeed, Nonce, Sequence, Version,
    };
    use hollowcast::internal::format::{BlobReference, ManifestReference, Tags};
    use hollowcast::internal::log::{EntryKind, Hold, HoldReason};

    use super::*;

    fn reference(version: u64) -> ManifestReference {
        ManifestReference { version: Version(version), attempt: Attempt(5), hash: ContentHash([0; 16]) }
    }

    /// The manifest of a version that was published in attempt 5.
    fn manifest(version: u64, delta: Option<BlobReference>) -> Manifest {
        Manifest {
            dataset_id: DatasetId([1; 16]),
            version: Version(version),
            parent: (version > 1).then(|| reference(version - 1)),
            epoch: Epoch(3),
            attempt: Attempt(5),
            created_at_ms: 0,
            schema_hash: ContentHash([0; 16]),
            key_seed: KeySeed(0),
            types: Vec::new(),
            tags: Tags::new(),
            reverse_delta: delta.clone(),
            delta,
            links: Vec::new(),
            writer: "importer@jobs-2".to_owned(),
            message: "nightly import".to_owned(),
            restores: None,
            patching: hollowcast::internal::format::Patching::default(),
            parts: hollowcast::internal::format::PartSums::default(),
        }
    }

    /// A log with three versions. The ring "canary" is pinned at version 2, which got a snapshot later, in attempt 6.
    fn entry() -> LogEntry {
        let snapshot = |version, attempt| SnapshotReference {
            version: Version(version),
            attempt: Attempt(attempt),
            hash: ContentHash([0; 16]),
            bytes: 70,
            begins: false,
        };
        let target = |ring: &str, version, hold| Target {
            ring: ring.to_owned(),
            manifest: Some(reference(version)),
            hold,
        };
        let hold = Hold { reason: HoldReason::Pinned, by: "ops".to_owned(), why: "review".to_owned() };
        LogEntry {
            dataset: DatasetId([1; 16]),
            sequence: Sequence(9),
            nonce: Nonce([0; 16]),
            at: SystemTime::UNIX_EPOCH,
            writer: String::new(),
            message: String::new(),
            recent: Vec::new(),
            previous: None,
            signatures: Vec::new(),
            kind: EntryKind::Pin,
            epoch: Epoch(3),
            holder: Nonce([0; 16]),
            latest: Some(reference(3)),
            targets: vec![target("", 3, None), target("canary", 2, Some(hold))],
            snapshots: vec![snapshot(1, 5), snapshot(2, 6)],
            floor: Version(0),
            policy: None,
            rollout: None,
        }
    }

    #[test]
    fn a_version_lists_its_rings_and_its_objects() {
        let blob = BlobReference { name: "deltas/x".to_owned(), length: 9, hash: ContentHash([0; 16]) };
        let (first, second, third) = (manifest(1, None), manifest(2, Some(blob)), manifest(3, None));
        let entry = entry();
        let row = |manifest| Row::new(manifest, &entry, &[], Marks::default());
        assert_eq!(row(&first).notes(), Vec::<String>::new(), "the first version is not a break");
        assert_eq!(row(&second).notes(), ["ring canary", "pinned", "late snapshot"]);
        assert_eq!(row(&third).notes(), ["target", "breaking change"]);
        let second = row(&second).json();
        assert_eq!(second["bytes"], json!({"snapshot": 70, "delta": 9, "reverse": 9}));
        let hold = json!({"reason": "pinned", "by": "ops", "why": "review"});
        assert_eq!(second["rings"], json!([{"ring": "canary", "hold": hold}]));
        assert_eq!([&second["target"], &second["pinned"], &second["break"]], [&json!(false); 3]);
        assert_eq!(
            (&second["parent"], &second["epoch"], &second["late_snapshot"]),
            (&json!(1), &json!(3), &json!(true))
        );
        assert_eq!(row(&first).json()["parent"], Value::Null);
        assert_eq!(row(&third).json()["rings"], json!([{"ring": "", "hold": null}]));
    }
}
