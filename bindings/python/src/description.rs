//! Describes a schema as JSON, so that Python can match classes with it.

use std::time::Duration;

use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Collection, Field, Schema, StructDefinition, Type, TypeFilter, TypeIndex};
use hollowcast::{ErrorKind, Version};
use pyo3::prelude::*;
use serde_json::{Value, json};

use crate::dicts::value_type;
use crate::error::Result;
use crate::fork::note_directory;
use crate::location::Location;
use crate::threads::run;

/// Returns the JSON that `_stored.py` reads.
pub(crate) fn describe(schema: &Schema) -> String {
    let structs = schema.structs().iter().map(|parent| {
        let fields: Value = parent.fields.iter().map(|field| describe_field(schema, parent, field)).collect();
        json!({ "name": parent.name, "is_group": parent.is_group, "fields": fields })
    });
    let types = (0..).map(TypeIndex).zip(schema.types()).map(|(index, record)| {
        json!({ "name": record.name, "struct": record.structure.0, "key": schema.key_names(index) })
    });
    json!({ "structs": structs.collect::<Value>(), "types": types.collect::<Value>() }).to_string()
}

fn describe_field(schema: &Schema, parent: &StructDefinition, field: &Field) -> Value {
    let (mut innermost, mut lists) = (value_type(schema, field), 0);
    while let Type::List(element) = innermost {
        innermost = *element;
        lists += 1;
    }
    let (scalar, structure) = match innermost {
        Type::Struct(index) => ("Struct".to_owned(), Some(index)),
        Type::Enum(_) => ("Enum".to_owned(), None),
        other => (schema.type_name(&other), None),
    };
    let collection = match (&field.collection, structure) {
        (Some(Collection::Set), _) => "set".to_owned(),
        (Some(Collection::Map { key }), Some(entry)) => format!("map={}", schema.path_name(entry, key)),
        _ => String::new(),
    };
    let stored = json!({
        "scalar": scalar,
        "label": schema.logical(parent, field).map_or_default(ToString::to_string),
        "lists": lists,
        "struct": structure.map(|index| index.0),
        "collection": collection,
        "is_optional": field.value_type().is_none() || field.discriminant.is_some(),
    });
    json!([field.shown_name(), stored])
}

/// Describes the schema that the next version continues, which is empty for a new dataset. Loads no records.
#[pyfunction]
pub(crate) fn newest_schema(py: Python<'_>, location: Location, accept_break: bool) -> Result<String> {
    note_directory(py, location.state_directory());
    run(py, Duration::ZERO, async |_| {
        let (dataset, empty) = (location.dataset()?, describe(&Schema::default()));
        let chain = match Chain::open(&dataset).await {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(empty),
            Ok(chain) if chain.entry().latest_version() == Version::NONE => return Ok(empty),
            chain => chain?,
        };
        let segments = location.memory().open_for(&dataset, dataset.store().state_options()?)?;
        let loader = VersionLoader::new(&dataset, segments).with_types(TypeFilter::only(None::<&str>));
        let newest = match loader.load(&chain, None, None).await {
            Err(error) if accept_break && error.is_loss() => return Ok(empty),
            newest => newest?,
        };
        Ok(describe(newest.state.schema()))
    })
}
