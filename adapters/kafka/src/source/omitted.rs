//! Keeps the values of omitted columns out of the store.
//!
//! The producer refuses any version that fills such a column. That leaves two other ways into the store: the raw bytes
//! of a message, and the reason for a refusal.

use std::sync::{Mutex, PoisonError};

use anyhow::{Result, bail};
use hollowcast::advice::escaped;
use hollowcast::internal::advice::quoted;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::producer::Remembered;
use hollowcast::internal::unfilled::FieldsByType;
use hollowcast::{Dataset, Error, ErrorKind};

use super::message::Message;
use super::setup::Setup;

/// The columns that the dataset omits. It holds `None` while they are unknown, and then any column may be omitted.
#[derive(Default)]
pub(super) struct Omitted(Mutex<Option<FieldsByType>>);

impl Omitted {
    /// Reads what the dataset remembers now. Fails if raw bytes could contain an omitted column.
    pub(super) async fn refresh(&self, dataset: &Dataset, setup: &Setup) -> Result<()> {
        let columns = Box::pin(read(dataset)).await?;
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone_from(&columns);
        if !setup.keeps_raw_bytes() {
            return Ok(());
        }
        let Some(columns) = columns else {
            bail!(
                "kafka.raw_field: the omitted columns of {dataset} cannot be read, and the raw bytes could contain them: \
                 if the dataset is damaged, remove kafka.raw_field until it is repaired"
            );
        };
        let is_published = |(name, _): &(&str, &str)| setup.topics.iter().any(|it| it.type_name == *name);
        if let Some((type_name, column)) = columns.iter().find(is_published) {
            let column = escaped(column);
            let reason = format!(
                "kafka.raw_field: {dataset} omits the column {column} of {type_name}, and the raw bytes could contain it: \
                 remove kafka.raw_field, or end the omission by publishing a file with --include {}",
                quoted(&column)
            );
            bail!(Error::new(ErrorKind::Conflict, reason));
        }
        Ok(())
    }

    /// Returns the `report` about an invalid message in a form that may be stored.
    ///
    /// A report can quote any value of its message. For a type with an omitted column, it therefore only goes to the
    /// log.
    pub(super) fn storable(&self, report: String, message: &Message, setup: &Setup) -> String {
        let type_name = &setup.topics[message.topic].type_name;
        let columns = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if columns.as_ref().is_some_and(|columns| columns.iter().all(|(name, _)| name != type_name)) {
            return report;
        }
        tracing::warn!("{report}");
        format!(
            "{}: the message is invalid, and only the producer's log has the reason, because it could quote an omitted column",
            message.place(setup)
        )
    }
}

/// Returns `None` if the dataset is too damaged to tell. `source.replace_version` must still be able to repair it.
async fn read(dataset: &Dataset) -> Result<Option<FieldsByType>> {
    let newest = match Chain::open(dataset).await {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        Err(error) if error.is_loss() => return Ok(None),
        chain => chain.map(|chain| chain.entry().latest.map(|reference| (chain, reference)))?,
    };
    let Some((chain, reference)) = newest else { return Ok(Some(FieldsByType::default())) };
    let remembered = match chain.manifest(&reference).await {
        Err(error) if error.is_loss() => return Ok(None),
        manifest => Remembered::read(dataset, &manifest?).await,
    };
    Ok(remembered.ok().map(|remembered| remembered.omissions.columns))
}
