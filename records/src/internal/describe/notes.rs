//! What people must know after they have changed the log. The command line prints these notes, and Python turns them into warnings.

use std::fmt::Display;

use hollowcast::Dataset;
use hollowcast::advice::{Advice, Message, Term, escaped};
use hollowcast::internal::fleet::{Demand, NamedFields, some_names};
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::rollout::Staging;

use super::fields::VersionFields;
use super::holds::{DEFAULT_RING, held_elsewhere, held_text};
use super::rollouts::{holding_rollout, next_plan, outlook, plan_text, situation};
use crate::publication::Receipt;

/// Describes the rollout, and the rings that people hold at another version than the newest.
#[must_use]
pub fn of_holds(entry: &LogEntry) -> Vec<String> {
    let by_people = held_elsewhere(entry).filter(|(_, hold)| !hold.reason.is_of_rollout());
    let rollout = holding_rollout(entry).map(|_| situation(entry));
    rollout.into_iter().chain(by_people.map(|(target, hold)| held_text(target, hold))).collect()
}

/// Describes the pins of all rings but one.
#[must_use]
pub fn of_other_pins(entry: &LogEntry, ring: &str) -> Vec<String> {
    let pinned = entry.targets.iter().filter(|other| other.ring != ring && other.is_pinned());
    pinned.filter_map(|other| Some(held_text(other, other.hold.as_ref()?))).collect()
}

/// Warns if consumers of a part cannot follow the pin of a ring.
pub async fn of_pinned_parts(dataset: &Dataset, entry: &LogEntry, ring: &str) -> Option<String> {
    let pinned = entry.target(ring).manifest?;
    let warning = fewer_parts(dataset, entry, [entry.latest?, pinned]).await?;
    Some(format!(
        "{warning}; `hollowcast rollback URL {}` publishes its records with partitions",
        pinned.version
    ))
}

/// Names the programs that will refuse the version to which a pin or a rollback sends the consumers of a ring.
///
/// Each line says what works for that program. A silent consumer does not count, because it may be gone. The error is a
/// warning that the fields or the reports cannot be read.
pub async fn of_refusals(dataset: &Dataset, entry: &LogEntry, ring: &str) -> Result<Vec<String>, String> {
    let version = entry.target(ring).version();
    let mut demand = Box::pin(Demand::read(dataset)).await;
    let unknown = |reason: &dyn Display| {
        format!("warning: cannot tell whether all named consumers accept version {version}: {reason}")
    };
    if let Some(failure) = &demand.failure {
        return Err(unknown(failure));
    }
    let has_needs = |named: &NamedFields| named.needed.has_fields() || !named.present.0.is_empty();
    demand.readers.retain(|reader| {
        !reader.is_silent && reader.target == version && reader.named.as_deref().is_some_and(has_needs)
    });
    if demand.readers.is_empty() {
        return Ok(Vec::new());
    }
    let fields = VersionFields::read(dataset, entry, version).await.map_err(|error| unknown(&error))?;
    let mut lines = Vec::new();
    for (program, lacking) in demand.refusals(&fields.schema, &fields.unfilled) {
        let (lack, remedy) = match lacking.needs_values {
            false if version != entry.latest_version() => (
                "has no field",
                format!("run `hollowcast rollback URL {version}`, which keeps the field in the schema"),
            ),
            false => {
                ("has no field", "deploy it without that field, or publish a version that has it".to_owned())
            }
            true => (
                "does not populate",
                "deploy it with that field optional, or publish a corrected version that has the values"
                    .to_owned(),
            ),
        };
        let program = escaped(program);
        for (names, lack, remedy) in [
            (
                lacking.types,
                "has no type",
                "deploy it without that type, or publish a corrected version that has it",
            ),
            (
                lacking.mistyped,
                "stores",
                "deploy it with the stored type, or publish a corrected version with the type that it expects",
            ),
            (lacking.fields, lack, remedy.as_str()),
        ] {
            if !names.is_empty() {
                let names = some_names(&Vec::from_iter(names));
                lines.push(format!(
                    "{program} will refuse version {version}, which {lack} {names}, and keeps the data that it has; {remedy}"
                ));
            }
        }
    }
    Ok(lines)
}

/// Warns if consumers of a part cannot follow a publication. Programs with a log get this from the producer.
pub async fn of_published_parts(dataset: &Dataset, receipt: &Receipt) -> Option<String> {
    fewer_parts(dataset, &receipt.after, [receipt.before.latest?, receipt.after.latest?]).await
}

async fn fewer_parts(
    dataset: &Dataset,
    entry: &LogEntry,
    [from, to]: [ManifestReference; 2],
) -> Option<String> {
    let chain = Chain::at(dataset, entry.clone());
    let manifests = Box::pin(chain.readable([from, to])).await;
    let warning =
        manifests.get(&from)?.parts.warning_of_fewer(to.version, manifests.get(&to)?.parts.count())?;
    Some(format!("warning: {warning}"))
}

/// Explains why a type has fewer records than its input has rows.
#[must_use]
pub fn of_equal_rows(type_name: &str, rows: u64, records: u64) -> Option<String> {
    (rows > records).then(|| {
        format!(
            "{type_name} has no key, so equal rows are one record: {rows} rows become {records} records \
             ({} left out); add a column that tells them apart to keep all",
            rows - records
        )
    })
}

/// Says what follows for a rollout from a change of the log.
#[must_use]
pub fn of_rollout(before: &LogEntry, after: &LogEntry) -> Vec<String> {
    let mut notes = outlook(after);
    if let Some(begun) = after.active_rollout().filter(|rollout| rollout.number > before.sequence) {
        let plan = plan_text(&begun.plan);
        notes.push(format!("the plan {plan} advances only while `hollowcast rollout run` or `produce` runs"));
    }
    notes
}

/// Returns the notes that follow the result of a publication. Those [of holds](of_holds) precede it.
#[must_use]
pub fn of_publication(receipt: &Receipt, staging: &Staging) -> Vec<Message> {
    let Receipt { before, after, .. } = receipt;
    let pace = of_pace(after).filter(|_| *staging == Staging::Now);
    let notes = of_rollout(before, after).into_iter().chain(pace).map(Message::new);
    notes.chain(unused(staging, before, after)).chain(withheld(after)).collect()
}

/// Tells of the hold that the next version would meet. A store that fails now only costs the note.
pub async fn of_next_version(dataset: &Dataset) -> Vec<String> {
    let Ok(chain) = Chain::open(dataset).await else { return Vec::new() };
    let (entry, everyone) = (chain.entry(), chain.entry().target(DEFAULT_RING));
    match everyone.hold.as_ref().filter(|hold| !hold.reason.is_of_rollout()) {
        Some(hold) => {
            vec![format!(
                "the version would wait for `hollowcast unpin URL VERSION`: {}",
                held_text(everyone, hold)
            )]
        }
        None => holding_rollout(entry).map(|_| situation(entry)).into_iter().chain(outlook(entry)).collect(),
    }
}

/// Warns that an urgent release does not reach paced consumers at once. The log does not record the urgency.
#[must_use]
pub fn of_pace(entry: &LogEntry) -> Option<String> {
    let target = entry.target(DEFAULT_RING);
    let version = target.version();
    (target.hold.is_none() && version.0 > 1).then(|| {
        format!(
            "warning: any consumer with a minimum refresh interval still waits until that has passed; `hollowcast pin URL {version}` moves them at once"
        )
    })
}

/// Warns that an abort or a rollback keeps the newest version from consumers, or will keep the next one.
fn withheld(entry: &LogEntry) -> Option<Message> {
    let (served, newest) = (entry.target(DEFAULT_RING).version(), entry.latest_version());
    let facts = if entry.withholds_newest() {
        format!(
            "warning: version {newest} is published, but consumers do not get it; check it with \
             `hollowcast diff URL {served} {newest}`, and if it is good, "
        )
    } else {
        entry
            .is_held_by_rollback()
            .then_some("a rollback holds all later versions; if the source is fixed, ")?
            .to_owned()
    };
    Some(Message::new(facts) + Advice::Unpin { ring: DEFAULT_RING.to_owned(), version: newest })
}

/// Tells why the staging had no effect on a cycle, if so.
fn unused(staging: &Staging, before: &LogEntry, after: &LogEntry) -> Option<Message> {
    let is_held = after.target(DEFAULT_RING).hold.is_some();
    let reason = match (staging, after.active_rollout()) {
        (Staging::Now, _) if is_held => {
            return Some(
                "--now ends no hold: release the consumers with `hollowcast unpin URL VERSION --now`".into(),
            );
        }
        (Staging::Now | Staging::ByPolicy, _) => return None,
        _ if before.latest == after.latest => " without a new version",
        _ if before.latest.is_none() => ": the first version goes to all consumers at once",
        (Staging::Plan(plan), Some(rollout))
            if Some(rollout.version) == after.latest
                || next_plan(after, rollout).stages() == plan.stages() =>
        {
            return None;
        }
        _ if is_held => " on a version that has to wait",
        _ => return None,
    };
    Some(Message::from(Term::PlanOption) + " has no effect" + reason)
}
