//! Pins and releases consumers, and returns to older versions.

use std::time::Duration;

use hollowcast::identity::user_and_host;
use hollowcast::internal::announce::flush;
use hollowcast::internal::loader::{Chain, VersionName};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::producer::CycleOptions;
use hollowcast::rollout::parse_ring;
use hollowcast::store::uploads_aborted;
use hollowcast::{Dataset, Error, ErrorKind, Operator, Producer, Schema};
use hollowcast_records::internal::describe::notes::{
    of_holds, of_other_pins, of_pinned_parts, of_refusals, of_rollout,
};
use hollowcast_records::publication::Rollback;
use pyo3::prelude::*;

use crate::error::Result;
use crate::location::Location;
use crate::notes::Notes;
use crate::outcome::Outcome;
use crate::publish::{RELEASE, staging, takeover};
use crate::threads::run;

fn operator(dataset: &Dataset, notes: &Notes) -> Operator {
    let notes = notes.clone();
    Operator::new(dataset, user_and_host()).warnings(move |text| notes.add([text]))
}

fn version_name(text: &str) -> hollowcast::Result<VersionName> {
    text.parse().map_err(|problem| Error::new(ErrorKind::Invalid, format!("version {text:?}: {problem}")))
}

#[pyfunction]
pub(crate) fn pin(
    py: Python<'_>,
    location: Location,
    version: &str,
    ring: &str,
    message: &str,
    notes: &Notes,
) -> Result<()> {
    run(py, Duration::ZERO, async |_| {
        let (dataset, ring) = (location.dataset()?, parse_ring(ring)?);
        let mut operator = operator(&dataset, notes);
        let version = operator.resolve(version_name(version)?).await?;
        let pinned = location.announcing(async |bus| operator.bus(bus).pin(&ring, version, message).await);
        let entry = pinned.await?.entry;
        notes.add(of_other_pins(&entry, &ring));
        notes.add(of_pinned_parts(&dataset, &entry, &ring).await);
        check_consumers(&dataset, &entry, &ring, notes).await
    })
}

/// Fails if a named consumer will refuse the target of a ring.
async fn check_consumers(
    dataset: &Dataset,
    entry: &LogEntry,
    ring: &str,
    notes: &Notes,
) -> hollowcast::Result<()> {
    let refusals = Box::pin(of_refusals(dataset, entry, ring)).await;
    let refusals = refusals.map_err(|warning| notes.add([warning])).unwrap_or_default();
    if refusals.is_empty() {
        return Ok(());
    }
    Err(Error::new(ErrorKind::Conflict, format!("the change has taken effect, but {}", refusals.join("; "))))
}

/// Returns the version that the consumers of the ring go to.
#[pyfunction]
pub(crate) fn unpin(
    py: Python<'_>,
    location: Location,
    version: Option<&str>,
    ring: &str,
    plan: Option<&str>,
    message: &str,
    notes: &Notes,
) -> Result<u64> {
    run(py, Duration::ZERO, async |_| {
        let (dataset, ring) = (location.dataset()?, parse_ring(ring)?);
        let mut operator = operator(&dataset, notes).message(message)?;
        let (before, staging) = (Chain::open(&dataset).await?, staging(plan)?);
        let good = match version {
            Some(name) => Some(operator.resolve(version_name(name)?).await?),
            None => None,
        };
        let released = location.announcing(async |bus| match good {
            Some(good) => operator.bus(bus).unpin_at(&ring, good, staging).await,
            None => operator.bus(bus).unpin_with(&ring, staging).await,
        });
        let after = released.await?.entry;
        notes.add(of_other_pins(&after, &ring));
        notes.add(of_rollout(before.entry(), &after));
        Ok(after.target(&ring).version().0)
    })
}

#[pyfunction]
pub(crate) fn rollback(
    py: Python<'_>,
    location: Location,
    version: &str,
    message: String,
    accept_break: bool,
    take_over: bool,
    notes: &Notes,
) -> Result<Outcome> {
    run(py, RELEASE, async |interrupt| {
        let (dataset, bus) = (location.dataset()?, location.writers_bus()?);
        let producer = Producer::builder(&dataset, Schema::default())
            .memory(location.memory())
            .break_if_unreadable(accept_break);
        let mut operator = operator(&dataset, notes).bus(&bus);
        let version = operator.resolve(version_name(version)?).await?;
        let rollback = Rollback::new(&dataset, operator, producer.bus(&bus).takeover(takeover(take_over)));
        let options = CycleOptions { message, accept_break, ..CycleOptions::default() };
        let receipt = rollback.run(version, options, interrupt.arrives(), |note| notes.add([note])).await;
        if receipt.is_err() {
            uploads_aborted().await;
        }
        flush(&*bus).await;
        let receipt = receipt?;
        notes.add(of_holds(&receipt.after));
        check_consumers(&dataset, &receipt.after, "", notes).await?;
        Ok(Outcome::of_cycle(&receipt.outcome))
    })
}
