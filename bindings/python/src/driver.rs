//! The driver of a version that other machines build. It has the claim, and no records.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use hollowcast::announce::Bus;
use hollowcast::internal::announce::flush;
use hollowcast::internal::prelude::*;
use hollowcast::producer::distributed::{self, Estimate, Plan, Progression, Receipt};
use hollowcast::producer::{CycleOptions, CycleOutcome};
use hollowcast::store::uploads_aborted;
use hollowcast::{Dataset, Error, ErrorKind};
use hollowcast_records::internal::Declared;
use hollowcast_records::internal::describe::notes::{of_equal_rows, of_published_parts};
use hollowcast_records::publication;
use pyo3::prelude::*;
use pyo3::pybacked::PyBackedBytes;

use crate::error::Result;
use crate::frame::Frame;
use crate::last_run::{clear_refusal, store_refusal};
use crate::location::Location;
use crate::notes::Notes;
use crate::outcome::Outcome;
use crate::publish::{ByType, Options, RELEASE, conclude};
use crate::threads::run;

/// Exists before the claim, so that `stop` can release one that Ctrl-C has overtaken.
#[pyclass(module = "hollowcast._native")]
pub(crate) struct Driver {
    claim: Mutex<Option<Claim>>,
    notes: Notes,
}

struct Claim {
    driver: distributed::Driver,
    bus: Arc<dyn Bus>,
    options: CycleOptions,
    /// The types that the dataset does not have yet.
    new_types: Vec<String>,
    dataset: Dataset,
    /// Whether the version may allow fewer parts than its parent.
    sets_parts: bool,
}

/// What follows on the receipts of all tasks.
#[derive(IntoPyObject)]
pub(crate) enum Next {
    Done(Outcome),
    Repeat(Job),
}

/// The bytes of a plan, and the number of its tasks.
type Job = (Vec<u8>, u32);

/// The positions of the columns of a frame that fill a field, each with the name of that field.
type Columns = Vec<(usize, String)>;

#[pymethods]
impl Driver {
    #[new]
    fn new(notes: &Notes) -> Self {
        Self { claim: Mutex::default(), notes: notes.clone() }
    }

    /// Finds the schema for frames without rows, and claims the dataset. Returns their types, their columns, and whether text fields take other values.
    fn start(
        &mut self,
        py: Python<'_>,
        location: Location,
        frames: ByType<Bound<'_, PyAny>>,
        options: Options,
    ) -> Result<(Vec<String>, Vec<Columns>, bool)> {
        let frames = frames.into_iter().map(|(name, types)| Ok((name, Frame::read(&types)?)));
        let frames = frames.collect::<Result<_>>()?;
        hollowcast::internal::workers::use_all_cores();
        run(py, RELEASE, async |interrupt| {
            let (publisher, mut cycle) = (options.publisher(&self.notes)?, options.cycle_options()?);
            let (dataset, bus, mut stored) = (location.dataset()?, location.writers_bus()?, None);
            let driver = publisher.drive_next(
                options.producer(&dataset, &location)?.bus(&bus),
                |newest, remembered| {
                    let mut input = options.input(frames, newest, interrupt)?;
                    input.sources.iter_mut().for_each(|source| source.value.stand_for_rows());
                    stored = newest.map(|newest| Arc::clone(newest.schema()));
                    publisher.prepare_next(input, newest, remembered)
                },
            );
            let started = Box::pin(driver).await;
            if let Err(error) = &started {
                store_refusal(&location, error, &self.notes).await;
            }
            let (driver, records) = started?;
            let columns = records.frame_columns();
            let Declared { types, drop_types, converts_to_text, .. } = records.into();
            let is_new =
                |name: &&String| stored.as_ref().is_none_or(|stored| stored.find_type(name).is_none());
            let new_types = types.iter().filter(is_new).cloned().collect();
            cycle.drop_types = drop_types;
            let sets_parts = options.sets_parts();
            *self.slot() = Some(Claim { driver, bus, options: cycle, new_types, dataset, sets_parts });
            Ok((types, columns?, converts_to_text))
        })
    }

    /// Plans the version. Each type has its estimated records and bytes, and maybe a number of tasks.
    fn plan(&mut self, py: Python<'_>, sizes: Vec<(String, u64, u64, Option<u32>)>) -> Result<Job> {
        let estimates = sizes.into_iter().map(|(name, records, bytes, tasks)| {
            tasks.into_iter().fold(Estimate::new(name, records, bytes), Estimate::tasks)
        });
        let (estimates, Claim { driver, options, .. }): (Vec<_>, _) = (estimates.collect(), self.claim()?);
        run(py, Duration::ZERO, async |_| Ok(job(&driver.plan(options.clone(), &estimates).await?)))
    }

    /// Joins what the tasks have uploaded, and commits. After an error, the receipts stay valid.
    fn commit(&mut self, py: Python<'_>, receipts: Vec<PyBackedBytes>) -> Result<Next> {
        let receipts = receipts.iter().map(|bytes| Receipt::from_bytes(bytes));
        let (receipts, notes) = (receipts.collect::<hollowcast::Result<Vec<_>>>()?, self.notes.clone());
        let Claim { driver, options, new_types, dataset, sets_parts, .. } = self.claim()?;
        run(py, Duration::ZERO, async |_| {
            let (before, counts) = (driver.entry().clone(), driver.counts(&receipts)?);
            let empty = counts.iter().find(|(name, given, _)| *given == 0 && new_types.contains(name));
            if let Some((name, ..)) = empty.filter(|_| !options.allow_empty) {
                return Err(without_records(name));
            }
            Ok(match driver.commit(&receipts).await? {
                Progression::Repeat(plan) => Next::Repeat(job(&plan)),
                Progression::Done(outcome) => {
                    if let (CycleOutcome::Unchanged(_), Some((name, ..))) = (&outcome, empty) {
                        return Err(without_records(name));
                    }
                    notes.add(
                        counts.iter().filter_map(|(name, given, kept)| of_equal_rows(name, *given, *kept)),
                    );
                    let receipt = publication::Receipt::new(outcome, before, driver.entry().clone());
                    clear_refusal(dataset, &receipt, &notes).await;
                    if *sets_parts {
                        notes.add(of_published_parts(dataset, &receipt).await);
                    }
                    Next::Done(conclude(&receipt, &options.staging, &notes))
                }
            })
        })
    }

    /// Deletes what the tasks have left, and releases the dataset.
    fn stop(&mut self, py: Python<'_>) -> Result<()> {
        let Some(Claim { driver, bus, .. }) = self.slot().take() else { return Ok(()) };
        run(py, RELEASE, async |_| {
            driver.stop().await;
            uploads_aborted().await;
            flush(&*bus).await;
            Ok(())
        })
    }
}

impl Driver {
    fn slot(&mut self) -> &mut Option<Claim> {
        self.claim.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    fn claim(&mut self) -> hollowcast::Result<&mut Claim> {
        self.slot().as_mut().ok_or_else(|| Error::new(ErrorKind::Internal, "the driver is not running"))
    }
}

fn without_records(new_type: &str) -> Error {
    let advice = "check the source, or create the type with hollowcast.publish and allow_empty=True";
    Error::new(ErrorKind::Invalid, format!("the new type {new_type} has no records: {advice}"))
}

fn job(plan: &Plan) -> Job {
    (plan.to_bytes(), plan.tasks())
}
