//! The schema of a version, with the sizes of its fields.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use hollowcast::State;
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::tasks;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::schema::{
    Field, FieldKind, RecordType, Schema, StructDefinition, StructIndex, Type, TypeIndex,
};
use hollowcast::state::Table;
use hollowcast::tools::TypeStats;
use hollowcast_records::internal::describe::fields::type_text;

use super::answers::{FieldSchema, SchemaAnswer, TypeSchema};
use super::prepared::Prepared;

/// The sizes of a dataset's fields. Measuring reads all records, so it happens in the background and only if somebody looks at the schema.
#[derive(Default)]
pub(super) struct Sizes {
    last: Mutex<Option<(ContentHash, Arc<Vec<TypeStats>>)>>,
    is_measuring: AtomicBool,
}

impl Sizes {
    /// Returns the last sizes, and measures those of `state` for the next call if they are of another version.
    fn of(self: &Arc<Self>, state: &Arc<State>, content: ContentHash) -> Arc<Vec<TypeStats>> {
        let last = self.last.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let is_current = last.as_ref().is_some_and(|(measured, _)| *measured == content);
        if !is_current && !self.is_measuring.swap(true, Ordering::AcqRel) {
            let (sizes, state) = (Arc::clone(self), Arc::clone(state));
            rayon::spawn(move || {
                // Rayon aborts the process after a panic.
                let _ = tasks::catch_blocking("field sizes", || sizes.measure(&state, content));
                sizes.is_measuring.store(false, Ordering::Release);
            });
        }
        last.map(|(_, stats)| stats).unwrap_or_default()
    }

    fn measure(&self, state: &State, content: ContentHash) {
        match TypeStats::of_state(state) {
            Ok(stats) => {
                let measured = Some((content, Arc::new(stats)));
                *self.last.lock().unwrap_or_else(PoisonError::into_inner) = measured;
            }
            Err(error) => {
                with_version(state.version().0, || {
                    tracing::warn!(%error, "the sizes of version {} cannot be measured", state.version());
                });
            }
        }
    }
}

/// Describes the schema of a version.
pub(super) fn answer(version: &Prepared) -> SchemaAnswer {
    let (state, sizes) = (&version.state, version.sizes.of(&version.state, version.content));
    let schema = state.schema();
    let types = schema.types().iter().zip(0..).map(|(record_type, index)| {
        let sizes = sizes.iter().find(|sizes| sizes.name == record_type.name);
        TypeSchema {
            name: record_type.name.clone(),
            key: schema.key_names(TypeIndex(index)),
            records: state.held(&record_type.name).map_or(0, Table::len),
            bytes_per_record: sizes.map(TypeStats::bytes_per_record),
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
        FieldKind::Slot { value_type, .. } => {
            let is_pointer = matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_));
            (schema.type_name(value_type), is_pointer)
        }
        FieldKind::Group(group) => {
            optional_value(schema, *group).unwrap_or_else(|| ("group".to_owned(), false))
        }
    }
}

fn optional_value(schema: &Schema, group: StructIndex) -> Option<(String, bool)> {
    Some((schema.type_name(schema.optional_value(group)?.value_type()?), true))
}
