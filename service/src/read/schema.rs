//! The schema of a version, with the sizes of its fields.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hollowcast::State;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::internal::tools::stats_within;
use hollowcast::schema::{
    Field, FieldKind, RecordType, Schema, StructDefinition, StructIndex, Type, TypeIndex,
};
use hollowcast::state::Table;
use hollowcast::tools::TypeStats;
use hollowcast_records::internal::describe::fields::type_text;
use tokio::sync::watch;

use super::View;
use super::answers::{FieldSchema, SchemaAnswer, TypeSchema};
use super::prepared::Prepared;

/// How long a request waits for sizes, so that it also gets them if each request meets a new version.
const PATIENCE: Duration = Duration::from_secs(1);
/// The most distinct values that are counted in all fields of a type together. Each takes up to 20 bytes.
const COUNTED_VALUES: usize = 1_000_000;

/// The sizes of a dataset's fields. Measuring reads all records, so it happens in the background and only if somebody looks at the schema.
#[derive(Default)]
pub(super) struct Sizes {
    last: watch::Sender<Option<(ContentHash, Arc<Vec<TypeStats>>)>>,
    is_measuring: AtomicBool,
}

impl Sizes {
    /// Returns the sizes of `state` if they are known, and otherwise measures them for a later call.
    fn of(self: &Arc<Self>, state: &Arc<State>, content: ContentHash) -> Arc<Vec<TypeStats>> {
        let last = self.last.borrow().clone().filter(|(measured, _)| *measured == content);
        if last.is_none() && !self.is_measuring.swap(true, Ordering::AcqRel) {
            let (sizes, state) = (Arc::clone(self), Arc::clone(state));
            rayon::spawn(move || {
                // Rayon aborts the process after a panic.
                let _ = tasks::catch_blocking("field sizes", || sizes.measure(&state, content));
                sizes.is_measuring.store(false, Ordering::Release);
            });
        }
        last.map_or_default(|(_, stats)| stats)
    }

    fn measure(&self, state: &State, content: ContentHash) {
        match stats_within(state, COUNTED_VALUES) {
            Ok(stats) => {
                self.last.send_replace(Some((content, Arc::new(stats))));
            }
            Err(error) => {
                with_version(state.version().0, || {
                    tracing::warn!(%error, "the sizes of version {} cannot be measured", state.version());
                });
            }
        }
    }
}

impl View {
    /// Measures the sizes of the fields, and returns when they are known or after a short time.
    pub(crate) async fn measure(&self) {
        let Prepared { state, content, sizes, .. } = &*self.version;
        let mut last = sizes.last.subscribe();
        sizes.of(state, *content);
        let measured = last.wait_for(|last| last.as_ref().is_some_and(|(measured, _)| measured == content));
        // The answer lacks the sizes that are not known by then.
        let _ = tokio::time::timeout(PATIENCE, measured).await;
    }

    /// Returns the fields of a type whose names a list of sort fields would misread, each with its name in the schema.
    pub(crate) fn sort_names(&self, type_name: &str) -> Vec<(&str, &str)> {
        let schema = self.state().schema();
        let Ok((plan, _)) = self.version.find(type_name) else { return Vec::new() };
        let names =
            schema.structure(plan.structure).fields.iter().map(|field| (field.shown_name(), &*field.name));
        names.filter(|(shown, _)| shown.contains(',') || shown.starts_with('-')).collect()
    }
}

/// Describes the schema of a version.
pub(super) fn answer(version: &Prepared) -> SchemaAnswer {
    let (state, sizes) = (&version.state, version.sizes.of(&version.state, version.content));
    let schema = state.schema();
    let types = schema.types().iter().zip(0..).map(|(record_type, index)| {
        let sizes = sizes.iter().find(|sizes| sizes.name == record_type.name);
        let table = state.held(&record_type.name).filter(|table| !table.is_empty());
        TypeSchema {
            name: record_type.name.clone(),
            key: schema.key_names(TypeIndex(index)),
            records: table.map_or(0, Table::len),
            bytes_per_record: table.map(|table| table.memory_bytes() as f64 / table.len() as f64),
            is_packed: table.and_then(|table| table.rows().next()).is_some_and(|row| row.is_packed()),
            fields: fields(schema, record_type, sizes),
        }
    });
    SchemaAnswer { version: version.version(), types: types.collect(), text: schema.to_text() }
}

fn fields(schema: &Schema, record_type: &RecordType, sizes: Option<&TypeStats>) -> Vec<FieldSchema> {
    let parent = schema.structure(record_type.structure);
    let described = parent.fields.iter().enumerate().map(|(index, field)| {
        let is_key = record_type.key.iter().any(|path| path.0 == [index as u16]);
        let (value_type, is_optional) = value_of(schema, field);
        let name = field.shown_name();
        let size = sizes.and_then(|sizes| sizes.fields.iter().find(|size| size.name == name));
        FieldSchema {
            name: name.to_owned(),
            value_type,
            logical_type: logical_type(schema, parent, field),
            is_optional: is_optional && !is_key,
            bytes: size.map(|size| size.bytes),
            distinct: size.and_then(|size| size.distinct),
            has_many_values: field.value_type().is_some_and(is_pointer)
                && size.is_some_and(|size| size.distinct.is_none()),
        }
    });
    described.collect()
}

fn logical_type(schema: &Schema, parent: &StructDefinition, field: &Field) -> Option<String> {
    let label = schema.logical(parent, field)?;
    let value = match field.kind {
        FieldKind::Group(group) => schema.optional_value(group)?,
        FieldKind::Slot { .. } => field,
    };
    Some(type_text(schema, value.value_type()?, Some(label)))
}

/// Returns the type of a field's value, and whether the value can be null.
fn value_of(schema: &Schema, field: &Field) -> (String, bool) {
    match &field.kind {
        FieldKind::Slot { value_type, .. } => (schema.type_name(value_type), is_pointer(value_type)),
        FieldKind::Group(group) => {
            optional_value(schema, *group).unwrap_or_else(|| ("group".to_owned(), false))
        }
    }
}

fn is_pointer(value_type: &Type) -> bool {
    matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_))
}

fn optional_value(schema: &Schema, group: StructIndex) -> Option<(String, bool)> {
    Some((schema.type_name(schema.optional_value(group)?.value_type()?), true))
}
