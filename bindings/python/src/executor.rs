//! The two steps of executors: rows become records for their tasks, and a task builds its range from them.
//!
//! Records travel in bundles, because an engine spends more on a row than on its bytes. In a bundle, each record follows its number of words.

use std::collections::HashMap;
use std::mem::take;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use hollowcast::producer::distributed::{self, Plan, Router, TaskOptions};
use hollowcast::schema::TypeIndex;
use hollowcast_records::ingest::EncodeOptions;
use hollowcast_records::internal::BatchEncoder;
use hollowcast_records::publication::Rules;
use pyo3::prelude::*;
use pyo3::types::PyCapsule;

use crate::error::{Failure, Result};
use crate::location::Location;
use crate::stream;
use crate::threads::wait;

/// A bundle is full at this size. An engine may hold 10,000 of them at once.
const BUNDLE_BYTES: usize = 2 << 10;

/// Encodes the rows of one type.
#[pyclass(frozen, module = "hollowcast._native")]
pub(crate) struct Encoder {
    plan: Plan,
    router: Router,
    record_type: TypeIndex,
    converts_to_text: bool,
}

#[pymethods]
impl Encoder {
    #[new]
    fn new(plan: &[u8], type_name: &str, converts_to_text: bool) -> Result<Self> {
        let plan = Plan::from_bytes(plan)?;
        let router = plan.router(type_name)?;
        let record_type = plan.schema().find_type(type_name).expect("a type with a router is in the schema");
        Ok(Self { plan, router, record_type, converts_to_text })
    }

    /// Returns the numbers of tasks, and a bundle for each.
    fn encode(&self, rows: &Bound<'_, PyCapsule>) -> Result<(Vec<u32>, Vec<Vec<u8>>)> {
        let batches = stream::import(rows)?;
        rows.py().detach(|| {
            let options =
                EncodeOptions { converts_to_text: self.converts_to_text, ..EncodeOptions::default() };
            let encoder = BatchEncoder::new(self.plan.schema(), self.record_type, options);
            let (mut full, mut open, mut record) = (Vec::new(), HashMap::<u32, Vec<u8>>::new(), Vec::new());
            for batch in batches {
                let batch =
                    batch.map_err(|error| Failure::invalid(format!("cannot read the frame: {error}")))?;
                encoder.encode(&batch, &mut |words| {
                    let task = self.router.route(words, &mut record)?;
                    let bundle = open.entry(task).or_default();
                    bundle.extend((record.len() as u64).to_le_bytes());
                    bundle.extend(record.iter().flat_map(|word| word.to_le_bytes()));
                    if bundle.len() >= BUNDLE_BYTES {
                        full.push((task, take(bundle)));
                    }
                    Ok(())
                })?;
            }
            Ok(full.into_iter().chain(open).filter(|(_, bundle)| !bundle.is_empty()).unzip())
        })
    }
}

/// Builds and uploads one range.
#[pyclass(module = "hollowcast._native")]
pub(crate) struct Task {
    plan: Plan,
    running: Mutex<Option<distributed::Task>>,
}

#[pymethods]
impl Task {
    #[new]
    fn new(
        py: Python<'_>,
        location: Location,
        plan: &[u8],
        number: u32,
        threads: usize,
        folder: PathBuf,
    ) -> Result<Self> {
        let (dataset, plan, mut options) =
            (location.dataset()?, Plan::from_bytes(plan)?, TaskOptions::default());
        (options.threads, options.temporary_folder) = (Some(threads), Some(folder));
        let task = wait(py, distributed::Task::start(&dataset, &plan, number, options))??;
        Ok(Self { plan, running: Mutex::new(Some(task)) })
    }

    fn add(&mut self, py: Python<'_>, bundle: &[u8]) -> Result<()> {
        let task = self.slot().as_mut().ok_or_else(finished)?;
        py.detach(|| {
            let (words, odd_bytes) = bundle.as_chunks();
            let words: Vec<_> = words.iter().map(|word| u64::from_le_bytes(*word)).collect();
            let mut rest = &words[..];
            while let Some((length, after)) = rest.split_first() {
                let record = usize::try_from(*length).ok().and_then(|length| after.split_at_checked(length));
                let record = record.filter(|_| odd_bytes.is_empty());
                let (record, after) =
                    record.ok_or_else(|| Failure::invalid("the engine has cut a record short"))?;
                task.add(record)?;
                rest = after;
            }
            Ok(())
        })
    }

    /// Returns the receipt.
    fn finish(&mut self, py: Python<'_>) -> Result<Vec<u8>> {
        let task = self.slot().take().ok_or_else(finished)?;
        Ok(wait(py, task.finish(Rules::of_plan(&self.plan)?))??.to_bytes())
    }
}

impl Task {
    fn slot(&mut self) -> &mut Option<distributed::Task> {
        self.running.get_mut().unwrap_or_else(PoisonError::into_inner)
    }
}

fn finished() -> Failure {
    Failure::invalid("the task has finished")
}
