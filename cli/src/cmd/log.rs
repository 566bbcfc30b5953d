//! `log` prints the control log.

use anyhow::Result;
use clap::Args;
use hollowcast::format::Manifest;
use hollowcast::loader::{Chain, LoadError};
use hollowcast::log::{EntryKind, LogEntry, last_entries};
use hollowcast::rollout::ring_label;
use serde_json::json;

use crate::arguments::{Common, DatasetUrl};
use crate::describe::authors::{changes_json, changes_text};
use crate::describe::holds::{DEFAULT_RING, hold_json, reason_name, rings_json};
use crate::describe::rollouts::{holding_rollout, plan_json, plan_text, rollout_json};
use crate::exit;
use crate::output::{print_json, print_table, time};

/// Print the control log: all publications, pins and other decisions, newest last
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast log ./data/airports
  hollowcast log ./data/airports --limit 20")]
pub struct Log {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Print only the newest ENTRIES entries
    #[arg(long, value_name = "ENTRIES", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
}

impl Log {
    /// Prints the entries.
    pub async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let limit = self.limit.map_or(usize::MAX, |limit| limit as usize);
        let entries = last_entries(&dataset, limit).await.map_err(hollowcast::Error::from)?;
        if entries.is_empty() {
            let none = LoadError::NoDataset { dataset: dataset.to_string() };
            return Err(hollowcast::Error::from(none).into());
        }
        let newest = entries.last().expect("there is an entry").clone();
        let committed = entries.iter().filter(|entry| entry.kind == EntryKind::Commit);
        let manifests =
            Chain::at(&dataset, newest).readable(committed.filter_map(|entry| entry.latest)).await;
        let rows = entries.iter().map(|entry| {
            let is_commit = entry.kind == EntryKind::Commit;
            Row {
                entry,
                manifest: entry.latest.filter(|_| is_commit).and_then(|latest| manifests.get(&latest)),
            }
        });
        if common.json {
            print_json(&rows.map(|row| row.json()).collect::<Vec<_>>())?;
        } else {
            let headings = [
                "ENTRY", "TIME", "WHAT", "EPOCH", "OLDEST", "NEWEST", "TARGET", "", "BY", "CHANGES",
                "MESSAGE",
            ];
            print_table(&headings, &[0, 3, 4, 5, 6], rows.map(|row| row.cells()).collect())?;
        }
        Ok(exit::DONE)
    }
}

fn kind_name(kind: EntryKind) -> &'static str {
    match kind {
        EntryKind::Claim => "claim",
        EntryKind::Commit => "commit",
        EntryKind::Snapshot => "snapshot",
        EntryKind::Pin => "pin",
        EntryKind::Unpin => "unpin",
        EntryKind::Floor => "floor",
        EntryKind::Policy => "policy",
        EntryKind::Begin => "begin",
        EntryKind::Advance => "advance",
        EntryKind::Halt => "halt",
        EntryKind::Back => "back",
    }
}

/// An entry, with the manifest of the version that it committed.
struct Row<'e> {
    entry: &'e LogEntry,
    /// `None` for other entries, and if the version is no longer kept or cannot be read.
    manifest: Option<&'e Manifest>,
}

impl Row<'_> {
    /// Returns the message of the version, or else that of the entry.
    fn message(&self) -> Option<&String> {
        let own = Some(&self.entry.message).filter(|message| !message.is_empty());
        self.manifest.map(|manifest| &manifest.message).or(own)
    }

    fn json(&self) -> serde_json::Value {
        let Self { entry, manifest } = self;
        json!({
            "entry": entry.sequence.0,
            "time": time(entry.at),
            "kind": kind_name(entry.kind),
            "epoch": entry.epoch.0,
            "oldest": entry.oldest_version().0,
            "newest": entry.latest_version().0,
            "target": entry.target(DEFAULT_RING).version().0,
            "hold": entry.target(DEFAULT_RING).hold.as_ref().map(hold_json),
            "rings": rings_json(entry),
            "policy": entry.policy.as_ref().map(plan_json),
            "rollout": entry.rollout.as_ref().map(rollout_json),
            "floor": entry.floor.0,
            "writer": entry.writer,
            "message": self.message(),
            "changes": manifest.map(changes_json),
        })
    }

    /// Describes a new policy, the rollout, and the holds of people.
    fn notes(&self) -> Vec<String> {
        let entry = self.entry;
        let with_reason =
            |note: String, why: &str| if why.is_empty() { note } else { format!("{note}: {why}") };
        let mut notes = Vec::new();
        if entry.kind == EntryKind::Policy {
            notes.push(entry.policy.as_ref().map_or("off".to_owned(), plan_text));
        }
        if let Some(rollout) = holding_rollout(entry) {
            let is_objection = matches!(entry.kind, EntryKind::Halt | EntryKind::Back);
            let note = format!(
                "version {} {} in {}",
                rollout.version.version,
                rollout.state,
                ring_label(&rollout.stage().ring)
            );
            notes.push(with_reason(
                note,
                if is_objection && entry.message.is_empty() { &rollout.why } else { "" },
            ));
        }
        for target in &entry.targets {
            let Some(hold) = target.hold.as_ref().filter(|hold| !hold.reason.is_of_rollout()) else {
                continue;
            };
            let note = match target.ring.as_str() {
                DEFAULT_RING => reason_name(hold.reason).to_owned(),
                ring => format!("{ring} {} at {}", reason_name(hold.reason), target.version()),
            };
            notes.push(with_reason(note, &hold.why));
        }
        notes
    }

    fn cells(&self) -> Vec<String> {
        let Self { entry, manifest } = self;
        vec![
            entry.sequence.to_string(),
            time(entry.at),
            kind_name(entry.kind).to_owned(),
            entry.epoch.to_string(),
            entry.oldest_version().to_string(),
            entry.latest_version().to_string(),
            entry.target(DEFAULT_RING).version().to_string(),
            self.notes().join("; "),
            entry.writer.clone(),
            manifest.map(changes_text).unwrap_or_default(),
            self.message().cloned().unwrap_or_default(),
        ]
    }
}
