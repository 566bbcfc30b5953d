//! What the producer service gives to a source.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::internal::unfilled::AllowMissing;
use hollowcast::producer::Deltas;
use hollowcast::{Dataset, State};
use hollowcast_records::publication::{ColumnType, Reference, TypedKey};
use tokio_util::sync::CancellationToken;

use super::{Fill, Health};
use crate::metrics::Metrics;

/// The surroundings of a [source](super::ChangeSource), and the keys of the table `[source]` that concern it.
#[derive(Clone)]
#[non_exhaustive]
pub struct SourceContext {
    /// The dataset to publish.
    pub dataset: Dataset,
    /// Takes the metrics of the source.
    pub metrics: Metrics,
    /// Learns whether the source answers.
    pub health: Arc<Health>,
    /// Is cancelled when the service ends.
    pub shutdown: CancellationToken,
    /// The type of records without one.
    pub type_name: Option<String>,
    /// Types of columns, instead of the declared or inferred ones.
    pub columns: Vec<ColumnType>,
    /// The columns that fill fields whose own columns are gone.
    pub fill: Vec<Fill>,
    /// References, which the feed adds to the schema of the source.
    pub references: Vec<Reference>,
    /// The keys of new types.
    pub key: Vec<TypedKey>,
    /// Whether the source may lack fields and types of the dataset.
    pub allow_missing: bool,
    /// The fields that may lose their values in any way, and the types that the source may lack.
    pub allow_missing_fields: Vec<String>,
    /// The new columns that may be published although the dataset omits others.
    pub include: Vec<String>,
    /// Whether fields may get another type.
    pub widen: bool,
    /// Whether types may be added to an existing dataset.
    pub new_type: bool,
    /// The version that a copy may replace, whatever has published it; 0 for none.
    pub replace_version: u64,
    /// What deltas contain of a changed record; none keeps the choice of the dataset.
    pub deltas: Option<Deltas>,
    /// Into how many parts consumers may split a type; none keeps the choice of the dataset.
    pub parts: Option<u32>,
    /// Whether snapshots have packed rows; none keeps the choice of the dataset.
    pub packed_snapshots: Option<bool>,
    /// The time beyond the interval for which changes may be held up before the feed is not ready; none for no limit.
    pub max_lag: Option<Duration>,
}

impl SourceContext {
    /// Creates a context with default settings, and registers the metrics of a producer and of a feed.
    #[must_use]
    pub fn new(dataset: Dataset, metrics: Metrics, shutdown: CancellationToken) -> Self {
        Self {
            health: Health::with_feed_metrics(&metrics, &dataset),
            dataset,
            metrics,
            shutdown,
            type_name: None,
            columns: Vec::new(),
            fill: Vec::new(),
            references: Vec::new(),
            key: Vec::new(),
            allow_missing: false,
            allow_missing_fields: Vec::new(),
            include: Vec::new(),
            widen: false,
            new_type: false,
            replace_version: 0,
            deltas: None,
            parts: None,
            packed_snapshots: None,
            max_lag: None,
        }
    }

    /// Returns the losses of fields that are accepted.
    #[must_use]
    pub fn allowed_missing(&self) -> AllowMissing {
        AllowMissing::new(self.allow_missing, &self.allow_missing_fields)
    }

    /// Tells whether the user wants this version replaced, so that neither its position nor its schema counts.
    #[must_use]
    pub fn replaces(&self, state: &State) -> bool {
        self.replace_version > 0 && state.version().0 == self.replace_version
    }
}
