//! The result of a publication, a dry run or a rollback.

use hollowcast::internal::format::sections::changes::ChangeCounts;
use hollowcast::producer::{CycleOutcome, DryRun};
use hollowcast::tools::Difference;
use hollowcast::{Error, ErrorKind, Result};
use hollowcast_records::internal::describe::differences::summary_text;
use pyo3::prelude::*;

/// The newest version, and what is new in it.
#[derive(IntoPyObject)]
pub(crate) struct Outcome {
    version: u64,
    published: bool,
    /// The name of each type, and the numbers of all its records and of the added, removed and changed ones. Empty without a new version.
    types: Vec<(String, [u64; 4])>,
}

impl Outcome {
    pub(crate) fn of_cycle(outcome: &CycleOutcome) -> Self {
        let types = match outcome {
            CycleOutcome::Published(new) => {
                new.types.iter().map(|(name, all, new)| counts(name, *all, *new)).collect()
            }
            CycleOutcome::Unchanged(_) => Vec::new(),
        };
        Self { version: outcome.version().0, published: matches!(outcome, CycleOutcome::Published(_)), types }
    }

    /// Fails if the version would be refused.
    pub(crate) fn of_dry_run(DryRun { before, after, findings, .. }: &DryRun) -> Result<Self> {
        let (differences, version) = (Difference::between(before, after)?, after.version());
        if !findings.is_empty() {
            let (findings, summary) = (findings.join("\n  "), summary_text(&differences));
            let text =
                format!("dry run: version {version} would be refused\n  {findings}\n{}", summary.trim_end());
            return Err(Error::new(ErrorKind::Invalid, text));
        }
        let types = differences.iter().filter(|_| version != before.version()).filter_map(|difference| {
            Some(counts(difference.name, after.table(difference.name)?.len(), difference.counts()))
        });
        Ok(Self { version: version.0, published: false, types: types.collect() })
    }
}

fn counts(name: &str, all: u64, new: ChangeCounts) -> (String, [u64; 4]) {
    (name.to_owned(), [all, new.added, new.removed, new.changed])
}
