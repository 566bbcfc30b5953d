//! The fields of a version: their types, whether they are filled, and who reads them.

use std::collections::BTreeSet;
use std::sync::Arc;

use hollowcast::consumer::Memory;
use hollowcast::internal::fleet::Demand;
use hollowcast::internal::loader::{Chain, Loaded, VersionLoader};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::unfilled::{FieldsByType, UNFILLED, fields_of, filled_fields};
use hollowcast::schema::{Logical, Schema, Type, TypeFilter};
use hollowcast::{Dataset, Result, Version};

/// The schema of a version, and its list of unfilled fields.
pub struct VersionFields {
    pub schema: Arc<Schema>,
    pub unfilled: FieldsByType,
}

/// A field, and the programs that name it.
pub struct FieldUse {
    pub type_name: String,
    /// With its struct: `Item.price`.
    pub name: String,
    /// `None` if the version does not tell. A field that the schema lacks is not filled.
    pub is_filled: Option<bool>,
    pub readers: Vec<String>,
}

impl VersionFields {
    pub fn of(loaded: &Loaded) -> Self {
        let unfilled = loaded.manifest.as_ref().map(|manifest| UNFILLED.read(&manifest.tags));
        Self { schema: Arc::clone(loaded.state.schema()), unfilled: unfilled.unwrap_or_default() }
    }

    /// Reads them from the store, without any record.
    pub async fn read(dataset: &Dataset, entry: &LogEntry, version: Version) -> Result<Self> {
        let loader = VersionLoader::open(dataset, &Memory::Heap)?.with_types(TypeFilter::only::<&str>([]));
        let chain = Chain::at(dataset, entry.clone());
        Ok(Self::of(&Box::pin(loader.load(&chain, Some(version), None)).await?))
    }

    /// Returns the fields that are not known to be unfilled.
    pub fn filled(&self) -> FieldsByType {
        filled_fields(&self.schema, &self.unfilled)
    }

    /// Lists the fields of each type in the order of the schema, and then those that only readers know.
    pub fn uses(&self, demand: &Demand) -> Vec<FieldUse> {
        let (filled, programs) = (self.filled(), demand.by_program());
        let mut unknown: BTreeSet<_> = programs.values().flat_map(FieldsByType::iter).collect();
        let field_use = |type_name: &str, name: &str, is_filled| {
            let readers = programs.iter().filter(|(_, named)| named.contains(type_name, name));
            let readers = readers.map(|(program, _)| (*program).to_owned()).collect();
            FieldUse { type_name: type_name.to_owned(), name: name.to_owned(), is_filled, readers }
        };
        let mut uses = Vec::new();
        for type_name in self.schema.types().iter().map(|record_type| &record_type.name) {
            for field in fields_of(&self.schema, type_name) {
                let is_filled = self.unfilled.get(type_name).map(|_| filled.contains(type_name, &field.name));
                uses.push(field_use(type_name, &field.name, is_filled));
            }
        }
        let stored: BTreeSet<_> = uses.iter().map(|field| (&field.type_name[..], &field.name[..])).collect();
        unknown.retain(|field| !stored.contains(field));
        uses.extend(unknown.into_iter().map(|(type_name, name)| field_use(type_name, name, Some(false))));
        uses
    }
}

/// Returns a type as `--column` spells it, with its logical type: `List(decimal(9,2))`.
pub fn type_text(schema: &Schema, value_type: &Type, label: Option<&Logical>) -> String {
    if let Some(label) = label.filter(|label| label.applies_to(schema, value_type)) {
        return label.to_string();
    }
    match value_type {
        Type::List(element) => format!("List({})", type_text(schema, element, label)),
        plain => schema.type_name(plain),
    }
}
