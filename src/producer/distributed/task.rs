//! Takes the records of one range, and returns its receipt.

use std::path::PathBuf;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::super::prepare::Blobs;
use super::super::staged_records::StagedRecords;
use super::super::{ProducerError, Validator};
use super::error::BuildError;
use super::plan::rules_of;
use super::range_build::RangeBuild;
use super::receipt::BadInput;
use super::{Plan, Receipt, Router};
use crate::error::Result;
use crate::store::Dataset;
use crate::wire::key_text;
use crate::workers::{self, OwnThreads};

/// Options of a [`Task`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct TaskOptions {
    /// The number of threads that compare and encode. Default: one for each core, which all tasks of the process share.
    pub threads: Option<usize>,
    /// The place for a folder with the old and the new records, which is deleted with the task. Default: the system's folder for temporary files.
    pub temporary_folder: Option<PathBuf>,
}

/// Builds one range of one type. Its records are in mapped files, so its own memory grows only with the changes and the number of threads.
///
/// A task may run any number of times, also at once. Only the run whose receipt the driver gets counts.
pub struct Task {
    range: Arc<RangeBuild>,
    /// `None` if the type has no input. With the position of its table.
    router: Option<(Router, usize)>,
    records: StagedRecords,
    given: u64,
    bad_input: Option<BadInput>,
    message: Vec<u64>,
    key: Vec<u8>,
    threads: OwnThreads,
}

impl Task {
    /// Starts the task `number` of `plan`, and loads its range of the newest version. A signed dataset needs the trust file, but no private key.
    ///
    /// # Errors
    /// `Fenced` or `Conflict` if the plan can no longer be committed; `Invalid` if it has no such task; otherwise the reason why the newest
    /// version cannot be read.
    pub fn start<'a>(
        dataset: &'a Dataset,
        plan: &'a Plan,
        number: u32,
        options: TaskOptions,
    ) -> BoxFuture<'a, Result<Self>> {
        async move {
            let threads = OwnThreads::start(options.threads)?;
            let folder = options.temporary_folder.unwrap_or_else(std::env::temp_dir);
            let (range, records) =
                threads.scope(RangeBuild::start(dataset, plan, number, folder).boxed()).await?;
            let router = plan.router(&range.planned.name).ok().zip(range.index());
            Ok(Self {
                range,
                router,
                records,
                given: 0,
                bad_input: None,
                message: Vec::new(),
                key: Vec::new(),
                threads,
            })
        }
        .boxed()
    }

    /// Adds a record that the [`Router`] has assigned to this task.
    ///
    /// A record that is invalid, has the key of another one, or belongs to another task is noted in the receipt, because a retry would not help.
    ///
    /// # Errors
    /// If the temporary folder cannot be written.
    pub fn add(&mut self, words: &[u64]) -> Result<()> {
        self.given += 1;
        if self.bad_input.is_none()
            && let Err(error) = self.put(words)
        {
            self.bad_input = Some(BadInput::of(error)?);
        }
        Ok(())
    }

    fn put(&mut self, words: &[u64]) -> Result<(), ProducerError> {
        let Self { range, router, records, message, key, .. } = self;
        let (name, number) = (&range.planned.name, range.number);
        let misrouted =
            || ProducerError::record(name, format!("it was sent to task {number}, which has other keys"));
        let (router, index) = router.as_ref().ok_or_else(misrouted)?;
        if router.task_of(words, message)? != number {
            return Err(misrouted());
        }
        let table = &range.preparation.parent.tables()[*index];
        let put = records.put(*index, table, message, key);
        put.map_err(|error| ProducerError::stage(name, &key_text(table.keys().kinds(), key), error))
    }

    /// Encodes and verifies the range, and stages its sections in the store. `rules` must be the driver's rules for values, in its order.
    ///
    /// # Errors
    /// `Invalid` if the rules are others; otherwise an error of the store or of the temporary folder.
    pub fn finish(self, rules: Vec<Arc<dyn Validator>>) -> BoxFuture<'static, Result<Receipt>> {
        let Self { range, records, given, bad_input, threads, .. } = self;
        let finished = async move {
            if rules_of(&rules)? != range.plan.rules {
                let expected: Vec<_> =
                    range.plan.rules.iter().map(|(name, text)| format!("{name} {text}")).collect();
                return Err(BuildError::Rules { expected: expected.join(", ") }.into());
            }
            if bad_input.is_some() {
                return Ok(Receipt { bad_input, ..range.blank_receipt() });
            }
            let encoder = Arc::clone(&range);
            let (mut receipt, blobs) = workers::run(move || encoder.encode(records, &rules)).await?;
            if let Some(Blobs { delta, reverse, snapshot, expanded_length }) = blobs {
                receipt.expansion =
                    expanded_length.zip(delta.as_ref()).map_or(0, |(rows, delta)| rows - delta.length());
                let snapshot = snapshot.filter(|_| range.plan.has_snapshot);
                (receipt.delta, receipt.reverse, receipt.snapshot) =
                    futures::try_join!(range.stage(delta), range.stage(reverse), range.stage(snapshot))?;
            }
            Ok(Receipt { given, ..receipt })
        };
        async move { threads.scope(finished.boxed()).await }.boxed()
    }
}
