//! Publishes a collection of derived structs in one call.

use std::ffi::OsStr;

use futures::future::BoxFuture;
use hollowcast::advice::Advice;
use hollowcast::internal::derive::{Description, continued};
use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::builder_methods;
use hollowcast::producer::{CycleOptions, CycleOutcome, ProducerBuilder, Writer};
use hollowcast::record::Keyed;
use hollowcast::{Dataset, Producer, Result, Schema, Version};
use rayon::prelude::*;

use crate::publication::{Checks, InputOptions, Publisher};

/// Begins to publish derived structs to the dataset at `url`, which is created if it does not exist.
///
/// ```no_run
/// #[derive(hollowcast::Record)]
/// struct Item {
///     #[hollowcast(key)]
///     sku: String,
/// }
///
/// # async fn example(items: Vec<Item>) -> hollowcast::Result<()> {
/// let outcome = hollowcast_records::publish("./data/items").all(&items).await?;
/// println!("the newest version is {}", outcome.version());
/// # Ok(())
/// # }
/// ```
pub fn publish(url: impl AsRef<OsStr>) -> Publish {
    Publish::new(Dataset::open(url))
}

/// The options of [`publish`].
#[must_use = "nothing is published before `all` is awaited"]
pub struct Publish {
    producer: Result<Box<ProducerBuilder>>,
    cycle: CycleOptions,
    checks: Checks,
    allow_missing: bool,
    replace_type: bool,
}

impl Publish {
    fn new(dataset: Result<Dataset>) -> Self {
        let producer = dataset.map(|dataset| Producer::builder(&dataset, Schema::default()).into());
        Self {
            producer,
            cycle: CycleOptions::default(),
            checks: Checks::default(),
            allow_missing: false,
            replace_type: false,
        }
    }

    /// Does the same as [`publish`] for a dataset that is open.
    pub fn to(dataset: &Dataset) -> Self {
        Self::new(Ok(dataset.clone()))
    }

    /// Changes the settings of the producer, for example to add a bus or a validator.
    pub fn producer(self, change: impl FnOnce(ProducerBuilder) -> ProducerBuilder) -> Self {
        Self { producer: self.producer.map(|producer| change(*producer).into()), ..self }
    }

    /// Sets the message of the version, which says why it was published.
    pub fn message(mut self, message: impl Into<String>) -> Self {
        self.cycle.message = message.into();
        self
    }

    /// Allows a version that removes more than 10 % of the keys, or all of them.
    pub fn allow_shrink(mut self) -> Self {
        (self.checks.allow_shrink, self.cycle.allow_empty) = (true, true);
        self
    }

    /// Allows a struct that lacks any stored fields. Consumers that need such a field then refuse the version.
    ///
    /// Only the version that loses the field needs this. To accept just one field, or a rename or a field that has only nulls, name it with
    /// [`ProducerBuilder::allow_missing`] in [`Publish::producer`].
    pub fn allow_missing(self) -> Self {
        Self { allow_missing: true, ..self }
    }

    /// Replaces the stored fields and key of the type by those of the struct. The version has no delta.
    pub fn replace_type(self) -> Self {
        Self { replace_type: true, ..self }
    }

    /// Publishes `records` as all records of their type, and releases the dataset. Other types stay as they are.
    ///
    /// The version that adds the type needs [`ProducerBuilder::keep_type`] for each of the others, because the struct may have been renamed.
    ///
    /// # Errors
    /// `Invalid` if a record does not fit the stored type, or breaks a stored rule. `Conflict` if another producer
    /// is live, or if a streaming source feeds the dataset.
    pub fn all<'r, T: Keyed + Sync + 'r>(
        self,
        records: impl IntoIterator<Item = &'r T>,
    ) -> BoxFuture<'r, Result<CycleOutcome>> {
        let records: Vec<&T> = records.into_iter().collect();
        let is_empty = records.is_empty();
        let add = move |writer: &Writer| records.par_iter().try_for_each(|record| writer.add_record(*record));
        Box::pin(async move {
            self.run(T::DESCRIPTION, is_empty, &add).await.map_err(|error| error.worded(wording))
        })
    }

    async fn run(
        self,
        own: Description,
        is_empty: bool,
        add: &(dyn Fn(&Writer) -> Result<()> + Sync),
    ) -> Result<CycleOutcome> {
        let Self { producer, mut cycle, checks, allow_missing, replace_type } = self;
        let publisher = Publisher::new(InputOptions { allow_missing, ..InputOptions::default() })
            .for_structs()
            .checks(checks)
            .wording(wording);
        let mut standby = publisher.stand_by(*producer?)?;
        if let Some(newest) = standby.newest().await? {
            publisher.refuse_fed(newest)?;
        }
        let mut producer = standby.start().await?;
        let published = async {
            let newest = producer.state();
            publisher.refuse_fed(newest)?;
            cycle.allow_empty |= newest.table(own.name).is_none_or(hollowcast::state::Table::is_empty);
            if is_empty && newest.version() == Version::NONE {
                // Without a record, only a tag makes a first version.
                cycle.tags.insert(format!("empty.{}", own.name), "true".to_owned());
                cycle.publish_tags = true;
            }
            cycle.drop_types.extend(replace_type.then(|| own.name.to_owned()));
            let schema =
                continued(&newest.schema().without_types(&cycle.drop_types)?, &own, &Schema::default())?;
            producer.set_derived_schema(schema, &own)?;
            producer.cycle_with(cycle, add).await
        };
        let outcome = Box::pin(published).await;
        Box::pin(producer.stop()).await;
        outcome
    }
}

fn wording(advice: &Advice) -> String {
    match advice {
        Advice::AllowEmpty | Advice::AllowShrink => "call `allow_shrink`".into(),
        Advice::AcceptBreak
        | Advice::DropType(_)
        | Advice::DropTypeOrAcceptBreak(_)
        | Advice::ColumnType { .. } => "call `replace_type`".into(),
        Advice::WaitOrTakeOver => "try again when it has stopped".into(),
        other => builder_methods(other),
    }
}
