//! Warns if a new type may be a renamed one, whose old records would stay for ever.

use std::sync::Arc;

use super::builder::Settings;
use super::newest::Newest;
use super::prepare::Prepared;
use crate::fleet::{Demand, some_names};
use crate::store::Dataset;
use crate::unfilled::{FieldsByType, filled_fields};

/// The types with records that a producer does not know, in a version to which it adds one of its own.
pub(super) struct LeftBehind {
    facts: String,
    fields: FieldsByType,
    warn: Arc<dyn Fn(&str) + Send + Sync>,
}

impl LeftBehind {
    /// Returns `None` if `next` adds no type, or leaves none behind.
    pub(super) fn of(settings: &Settings, newest: &Newest, next: &Prepared) -> Option<Self> {
        let own = settings.schema.types().iter().map(|record_type| &record_type.name);
        let added: Vec<_> = own.filter(|name| newest.state.table(name).is_none()).cloned().collect();
        if added.is_empty() {
            return None;
        }
        let mut fields = filled_fields(next.state.schema(), &next.unfilled);
        fields.0.retain(|name, _| {
            settings.schema.find_type(name).is_none()
                && newest.state.table(name).is_some_and(|table| !table.is_empty())
        });
        let left: Vec<_> = fields.0.keys().cloned().collect();
        let facts = format!(
            "version {} adds the type {} and does not write {}, so consumers keep the old records of that",
            next.state.version(),
            some_names(&added),
            some_names(&left)
        );
        (!left.is_empty()).then(|| Self { facts, fields, warn: Arc::clone(&settings.warn) })
    }

    /// Reads the reports of the consumers, and warns.
    pub(super) async fn tell(self, dataset: Dataset) {
        let Self { facts, fields, warn } = self;
        let readers = Box::pin(Demand::read(&dataset)).await.describe(&fields);
        let readers = readers.map(|readers| format!("; {readers}")).unwrap_or_default();
        warn(&format!(
            "{facts}{readers}; if the type was renamed, publish it under its old name, or remove that with \
             `hollowcast publish URL --drop-type TYPE`"
        ));
    }
}
