//! Warns of the fields and types that a version loses, and names their readers.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::builder::Settings;
use super::newest::Newest;
use super::prepare::Prepared;
use crate::advice::escaped;
use crate::fleet::{Demand, some_names};
use crate::identifiers::Version;
use crate::store::Dataset;
use crate::unfilled::{FieldsByType, fields_of, filled_fields};

/// The fields that the newest version fills, and the next one does not.
pub(super) struct LossWarning {
    version: Version,
    lost: FieldsByType,
    /// Those that stay in the schema.
    emptied: Vec<String>,
    warn: Arc<dyn Fn(&str) + Send + Sync>,
}

impl LossWarning {
    /// Returns `None` if `next` loses nothing.
    pub(super) fn of(settings: &Settings, newest: &Newest, next: &Prepared) -> Option<Self> {
        let (before, after) = (newest.state.schema(), next.state.schema());
        let listed = newest.unfilled();
        if newest.loaded().is_none() || Arc::ptr_eq(before, after) && listed == next.unfilled {
            return None;
        }
        let lost = filled_fields(before, &listed).without(&filled_fields(after, &next.unfilled));
        let mut emptied = BTreeSet::new();
        for type_name in lost.0.keys() {
            for field in fields_of(after, type_name) {
                if lost.contains(type_name, &field.name) && next.unfilled.contains(type_name, &field.name) {
                    emptied.insert(format!("{} (it reads as null)", escaped(&field.name)));
                }
            }
        }
        let (version, warn) = (next.state.version(), Arc::clone(&settings.warn));
        lost.has_fields().then(|| Self { version, lost, emptied: emptied.into_iter().collect(), warn })
    }

    /// Reads the reports of the consumers, and warns.
    pub(super) async fn tell(self, dataset: Dataset) {
        let Self { version, lost, emptied, warn } = self;
        let demand = Box::pin(Demand::read(&dataset)).await;
        let readers = demand.describe(&lost).map(|readers| format!("; {readers}")).unwrap_or_default();
        if !emptied.is_empty() {
            warn(&format!("version {version} no longer populates {}{readers}", some_names(&emptied)));
        } else if demand.may_include(&lost) {
            // A break or a dropped type was asked for, so only its readers are worth a warning.
            let names: Vec<_> = lost.names().into_iter().map(|name| escaped(name).into_owned()).collect();
            warn(&format!("version {version} no longer has {}{readers}", some_names(&names)));
        }
    }
}
