//! Steps from one version to a neighbouring one.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::apply::ApplyError;
use super::table::AppliedStep;
use super::together::UnreadRows;
use super::{ContentError, Section, State};
use crate::error::{Classify, ErrorKind};
use crate::format::Tags;
use crate::identifiers::{Fingerprint, KeySeed, Version};
use crate::schema::Schema;

/// The content of a delta or reverse delta.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub(crate) to: Version,
    /// The seed of the key hashes in the sections.
    pub(crate) seed: KeySeed,
    /// The schema of the new version, if it differs.
    pub(crate) schema: Option<Arc<Schema>>,
    pub(crate) tags: Tags,
    pub(crate) types: Vec<TypeStep>,
}

/// The changes of a step to one type.
#[derive(Clone, Debug)]
pub(crate) struct TypeStep {
    pub(crate) name: String,
    /// The fingerprint before the step.
    pub(crate) from: Fingerprint,
    /// The fingerprint after the step.
    pub(crate) to: Fingerprint,
    /// The number of records after the step.
    pub(crate) records: u64,
    pub(crate) sections: Vec<Arc<Section>>,
}

impl State {
    /// Applies a step, except for types that are filtered out (keeps semantics 22).
    ///
    /// After an error, this state is inconsistent and must be dropped. States that it was cloned from are not affected (keeps semantics 17).
    pub(crate) fn apply(&mut self, step: Step) -> Result<(), StepError> {
        self.apply_with(step, None)
    }

    /// As [`State::apply`]. With `unread`, which has the name of each type, the caller must still read the rows that die in the bases.
    pub(super) fn apply_with(
        &mut self,
        step: Step,
        mut unread: Option<&mut BTreeMap<String, UnreadRows>>,
    ) -> Result<(), StepError> {
        if step.seed != self.seed {
            return Err(StepError::Seed { version: step.to });
        }
        if let Some(schema) = step.schema {
            *self = self.clone().with_schema(schema);
        }
        for changes in step.types {
            if self.filter.has(&changes.name) {
                let unread = unread.as_mut().map(|unread| unread.entry(changes.name.clone()).or_default());
                self.apply_to_type(step.to, changes, unread)?;
            }
        }
        self.drop_indexes();
        self.version = step.to;
        self.tags = Arc::new(step.tags);
        self.unfilled = None;
        Ok(())
    }

    fn apply_to_type(
        &mut self,
        to: Version,
        step: TypeStep,
        unread: Option<&mut UnreadRows>,
    ) -> Result<(), StepError> {
        let Some(table) = self.tables.iter_mut().find(|table| table.name() == step.name) else {
            return Err(StepError::UnknownType { name: step.name });
        };
        // The sums of a step are those of the whole type. The caller checks a part at the end of its route.
        let is_whole = table.part.is_none();
        if !is_whole && step.sections.is_empty() {
            return Ok(());
        }
        let table = Arc::make_mut(table);
        if is_whole && table.fingerprint != step.from {
            return Err(StepError::Start { name: step.name, expected: step.from, found: table.fingerprint });
        }
        let mut unread = unread.filter(|_| is_whole);
        let applied = table.apply_with(step.sections.clone(), unread.as_deref_mut());
        applied.map_err(|error| StepError::Apply { name: step.name, error })?;
        if let Some(unread) = unread {
            unread.account_for(step.to, table);
        }
        if is_whole {
            table.check_content(step.records, step.to)?;
        }
        table.applied.push(Arc::new(AppliedStep::new((self.version, to), table.fingerprint, step.sections)));
        Ok(())
    }
}

/// An error while applying a step.
#[derive(Debug, thiserror::Error)]
pub enum StepError {
    #[error("the changes to version {version} use another key seed; load a snapshot")]
    Seed { version: Version },
    #[error("the changes contain type {name}, which is not in the schema")]
    UnknownType { name: String },
    #[error("the changes start at fingerprint {expected} of type {name}, found {found}")]
    Start { name: String, expected: Fingerprint, found: Fingerprint },
    #[error("cannot apply changes to type {name}: {error}")]
    Apply { name: String, error: ApplyError },
    #[error("the changes lead to another version: {0}")]
    Content(#[from] ContentError),
}

impl Classify for StepError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Corrupt
    }
}
