//! `log` prints the control log.

use std::collections::HashMap;

use anyhow::Result;
use clap::Args;
use clap::builder::RangedU64ValueParser;
use hollowcast::internal::format::{Manifest, ManifestReference};
use hollowcast::internal::loader::{Chain, LoadError};
use hollowcast::internal::log::{EntryKind, LogEntry};
use hollowcast::internal::prelude::*;
use hollowcast::rollout::ring_label;
use hollowcast::signing::CheckedEntry;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::authors::{changes_json, changes_text};
use crate::describe::holds::{DEFAULT_RING, hold_json, reason_text, rings_json};
use crate::describe::listing::{Listed, Listing};
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::rollouts::{holding_rollout, plan_json, plan_text, rollout_json};
use crate::describe::signatures::Signature;
use crate::describe::table::Column;
use crate::describe::table::Content::{Number, Text, Word};
use crate::exit;
use crate::output::time;

/// The number of entries that are in memory together.
const PAGE: usize = 256;
const COLUMNS: [Column; 11] = [
    ("ENTRY", Number),
    ("TIME", Word),
    ("WHAT", Word),
    ("EPOCH", Number),
    ("OLDEST", Number),
    ("NEWEST", Number),
    ("TARGET", Number),
    ("", Text),
    ("BY", Text),
    ("CHANGES", Text),
    ("MESSAGE", Text),
];
/// The columns that a terminal can do without, the least important first.
const OPTIONAL: [&str; 3] = ["EPOCH", "OLDEST", "CHANGES"];

/// Print the control log: all publications, pins and other decisions, newest last
///
/// The log of a signed dataset also shows who signed each entry. With a trust file, it tells which entries are not trusted, and why.
///
/// A terminal shows the newest 30 entries in 100 columns. A pipe, a file and --json get all of them in full.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast log ./data/airports
  hollowcast log ./data/airports --limit 20")]
pub(crate) struct Log {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Print only the newest ENTRIES entries
    #[arg(long, value_name = "ENTRIES", value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    limit: Option<usize>,
}

impl Log {
    /// Prints the entries.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let length = Listing::length(self.limit, common.json);
        // One more number tells whether there are older entries.
        let all = hollowcast::internal::signing::entry_numbers(&dataset, length.saturating_add(1)).await?;
        let (older, numbers) = all.split_at(all.len().saturating_sub(length));
        let newest =
            hollowcast::internal::signing::entries_at(&dataset, &numbers[numbers.len().saturating_sub(1)..])
                .await?
                .pop();
        let is_checked = dataset.checks_signatures()?;
        if numbers.is_empty() {
            let none = LoadError::NoDataset { dataset: dataset.to_string() };
            return Err(hollowcast::Error::from(none).into());
        }
        warn_if_stopped(&dataset).await;
        // With a trust file, only a trusted tail vouches for manifests.
        let chain = match is_checked {
            true => Chain::open(&dataset).await.ok(),
            false => newest.as_ref().and_then(accepted).map(|newest| Chain::at(&dataset, newest.clone())),
        };
        let mut pages = numbers.chunks(PAGE);
        let mut entries =
            hollowcast::internal::signing::entries_at(&dataset, pages.next().unwrap_or_default()).await?;
        let is_signed = entries.iter().chain(&newest).any(|entry| Signature::of(entry, is_checked).is_some());
        let mut listing = match common.json {
            true => Listing::json(self.limit),
            false => Listing::table(&COLUMNS, &OPTIONAL, is_signed, self.limit),
        };
        loop {
            let manifests = match &chain {
                Some(chain) => chain.readable(entries.iter().filter_map(committed)).await,
                None => HashMap::new(),
            };
            let lines = entries.iter().map(|checked| Line {
                checked,
                manifest: committed(checked).and_then(|latest| manifests.get(&latest)),
                is_checked,
            });
            let is_read = listing.print(&lines.collect::<Vec<_>>())?;
            let Some(page) = pages.next().filter(|_| is_read) else { break };
            entries = hollowcast::internal::signing::entries_at(&dataset, page).await?;
        }
        listing.finish(!older.is_empty())?;
        Ok(exit::DONE)
    }
}

/// An object in the log, which may be no entry.
struct Line<'e> {
    checked: &'e CheckedEntry,
    manifest: Option<&'e Manifest>,
    is_checked: bool,
}

impl Line<'_> {
    fn row(&self) -> Option<Row<'_>> {
        self.checked.entry.as_ref().map(|entry| Row { entry, manifest: self.manifest })
    }
}

impl Listed for Line<'_> {
    fn cells(&self) -> Vec<String> {
        self.row().map_or_else(|| unreadable(self.checked), |row| row.cells(self.checked.is_repair))
    }

    fn json(&self) -> Value {
        let mut json = self.row().map_or_else(|| json!({"entry": self.checked.sequence.0}), |row| row.json());
        json["repair"] = self.checked.is_repair.into();
        json
    }

    fn signature(&self) -> Option<Signature<'_>> {
        Signature::of(self.checked, self.is_checked)
    }
}

/// Returns the entry unless the trust file refuses it.
fn accepted(checked: &CheckedEntry) -> Option<&LogEntry> {
    checked.entry.as_ref().filter(|_| checked.refusal.is_none())
}

/// Returns the version that an accepted entry has published.
fn committed(checked: &CheckedEntry) -> Option<ManifestReference> {
    accepted(checked).filter(|entry| entry.kind == EntryKind::Commit)?.latest
}

/// Returns the cells for an object in the log that is no entry.
fn unreadable(checked: &CheckedEntry) -> Vec<String> {
    let mut cells = vec![checked.sequence.to_string()];
    cells.resize(COLUMNS.len(), String::new());
    cells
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

    fn json(&self) -> Value {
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
                rollout.state.text(),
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
                DEFAULT_RING => reason_text(hold.reason).to_owned(),
                ring => format!("{ring} {} at {}", reason_text(hold.reason), target.version()),
            };
            notes.push(with_reason(note, &hold.why));
        }
        notes
    }

    fn cells(&self, is_repair: bool) -> Vec<String> {
        let Self { entry, manifest } = self;
        vec![
            entry.sequence.to_string(),
            time(entry.at),
            match is_repair {
                true => "repair",
                false if hollowcast::internal::rules::is_change(entry) => "rules",
                false => kind_name(entry.kind),
            }
            .to_owned(),
            entry.epoch.to_string(),
            entry.oldest_version().to_string(),
            entry.latest_version().to_string(),
            entry.target(DEFAULT_RING).version().to_string(),
            self.notes().join("; "),
            entry.writer.clone(),
            manifest.map_or_default(changes_text),
            self.message().cloned().unwrap_or_default(),
        ]
    }
}
