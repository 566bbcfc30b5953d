//! Schemas of generated code, which contains the compiled nodes with their annotations.

use capnp::introspect::{Introspect, Type, TypeVariant};
use capnp::schema::{EnumSchema, StructSchema};

use super::error::SchemaError;
use super::model::Schema;
use super::nodes::{Context, Nodes};

impl Schema {
    /// Returns the schema with the generated struct `T` as its only record type. `T` is the `Owned` of the struct.
    ///
    /// ```
    /// # use hollowcast::schema::{Schema, SchemaError};
    /// # fn example<T: capnp::introspect::Introspect>() -> Result<(), SchemaError> {
    /// let schema = Schema::of::<T>()?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn of<T: Introspect>() -> Result<Self, SchemaError> {
        Self::builder().record::<T>().build()
    }

    /// Starts a schema with several record types from generated code.
    #[must_use]
    pub fn builder() -> SchemaBuilder {
        SchemaBuilder::default()
    }
}

/// Returns the node id of the generated struct `T`; `None` for any other type.
pub(crate) fn node_id_of<T: Introspect>() -> Option<u64> {
    match T::introspect().which() {
        TypeVariant::Struct(structure) => Some(StructSchema::from(structure).get_proto().get_id()),
        _ => None,
    }
}

/// Builds a schema from generated code.
#[derive(Clone, Debug, Default)]
pub struct SchemaBuilder {
    records: Vec<Type>,
}

impl SchemaBuilder {
    /// Adds the generated struct `T` as a record type. `T` is the `Owned` of the struct. A struct without `$key` is a keyless type.
    #[must_use]
    pub fn record<T: Introspect>(mut self) -> Self {
        self.records.push(T::introspect());
        self
    }

    /// Reads and checks the schema of the record types and of all structs and enums that they contain.
    pub fn build(self) -> Result<Schema, SchemaError> {
        let mut types = Vec::new();
        for record in &self.records {
            let TypeVariant::Struct(structure) = record.which() else {
                let problem = "is not a struct; pass the `Owned` of a generated struct";
                return Err(SchemaError::invalid("the record type", problem));
            };
            types.push(StructSchema::from(structure).get_proto().get_id());
        }
        nodes_of(self.records)?.schema_of(&types)?.checked()
    }
}

/// Collects the nodes of the types and of all structs and enums that they contain.
fn nodes_of(mut queue: Vec<Type>) -> Result<Nodes<'static>, SchemaError> {
    let mut nodes = Nodes::default();
    while let Some(next) = queue.pop() {
        match next.which() {
            TypeVariant::Struct(structure) => {
                let structure = StructSchema::from(structure);
                let node = structure.get_proto();
                if !nodes.contains(node.get_id()) {
                    nodes.add(node)?;
                    let fields = structure.get_fields().reading("generated code")?;
                    queue.extend(fields.iter().map(|field| field.get_type()));
                }
            }
            TypeVariant::Enum(enumeration) => {
                let node = EnumSchema::from(enumeration).get_proto();
                if !nodes.contains(node.get_id()) {
                    nodes.add(node)?;
                }
            }
            TypeVariant::List(element) => queue.push(element),
            // Other types have no node. `nodes::members` refuses the ones that records cannot have.
            _ => {}
        }
    }
    Ok(nodes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::testdata::films_capnp::{actor, award, movie, shelf};
    use crate::schema::testing::compiler;

    fn films() -> Schema {
        let builder = Schema::builder().record::<movie::Owned>().record::<actor::Owned>();
        builder.record::<award::Owned>().build().unwrap()
    }

    #[test]
    fn generated_code_has_the_schema_of_its_text() {
        let schema = films();
        let types: Vec<_> = schema.types().iter().map(|record_type| record_type.name.as_str()).collect();
        assert_eq!(types, ["Actor", "Award", "Movie"], "types follow the types that they reference");
        let movie = schema.find_type("Movie").unwrap();
        assert_eq!(schema.key_names(movie), ["id", "release_info.country"]);
        let lead = schema.field_path(movie, "lead").unwrap();
        let lead = schema.field(schema.record_type(movie).structure, &lead);
        assert_eq!(lead.references.as_deref(), Some("Actor"));
        let award = schema.find_type("Award").unwrap();
        assert!(schema.record_type(award).key.is_empty(), "a struct without `$key` is a keyless type");

        let compiled = include_bytes!("testdata/films.bin");
        let read = Schema::from_code_generator_request(compiled, &["Movie", "Actor", "Award"]).unwrap();
        assert_eq!(read, schema);
        assert_eq!(read.stored_bytes(), schema.stored_bytes());
    }

    #[test]
    #[ignore = "needs capnp"]
    fn the_printed_text_compiles_to_the_same_schema_with_capnp() {
        let schema = films();
        let read = Schema::from_code_generator_request(&compiler::compile(&schema.to_text()), &[]).unwrap();
        assert_eq!(read, schema);
        assert_eq!(read.to_text(), schema.to_text());
        assert_eq!(Schema::from_stored_bytes(&schema.stored_bytes()).unwrap(), schema);
    }

    #[test]
    fn a_record_type_may_reference_a_type_that_is_not_in_the_schema() {
        let schema = Schema::of::<movie::Owned>().unwrap();
        assert_eq!(schema.types().len(), 1);
        let structs = schema.structs().iter().filter(|definition| !definition.is_group);
        assert_eq!(structs.count(), 3, "Movie, its Rating and its Title");
    }

    #[test]
    fn other_types_than_plain_structs_are_refused() {
        let refusal = Schema::of::<shelf::Owned>().unwrap_err().to_string();
        assert!(refusal.starts_with("`Box` is generic, which records do not support"), "{refusal}");
        let refusal = Schema::of::<capnp::text::Owned>().unwrap_err().to_string();
        assert!(refusal.contains("the record type is not a struct"), "{refusal}");
        let twice = Schema::builder().record::<actor::Owned>().record::<actor::Owned>().build();
        assert!(twice.unwrap_err().to_string().contains("has the name `Actor` twice"));
    }
}
