//! Reads compiled schemas, which may come from an untrusted source.
//!
//! The nodes are turned back into a declaration, which passes the same checks as any other. The layout in the nodes is then compared with
//! the computed one, so a schema never has wrong offsets.

use std::collections::{HashMap, HashSet};

use capnp::message::ReaderOptions;
use capnp::schema_capnp::{code_generator_request, node};

use super::Context;
use crate::schema::declaration::{EnumDeclaration, SchemaDeclaration, StructDeclaration, TypeDeclaration};
use crate::schema::error::SchemaError;
use crate::schema::model::Schema;
use crate::schema::{Labels, annotations, limits, names};

/// Number of times that each word of a compiled schema may be read.
const TRAVERSALS: usize = 8;

impl Schema {
    /// Reads the output of `capnp compile -o-`, a `CodeGeneratorRequest` of at most 64 MiB.
    ///
    /// `types` names the structs that are record types: by the dotted name, or by its last part if only one struct has it. Without `types`,
    /// all structs with a `$key` are record types. Everything that no record contains is ignored.
    pub fn from_code_generator_request(bytes: &[u8], types: &[&str]) -> Result<Self, SchemaError> {
        Self::read(bytes, types)?.checked()
    }

    fn read(bytes: &[u8], types: &[&str]) -> Result<ReadSchema, SchemaError> {
        limits::at_most(limits::COMPILED_BYTES, bytes.len(), "bytes", || "the compiled schema".into())?;
        let options = ReaderOptions {
            traversal_limit_in_words: Some(bytes.len() * TRAVERSALS / 8 + limits::DEFAULT_WORDS),
            nesting_limit: 64,
        };
        let mut rest = bytes;
        let message = capnp::serialize::read_message(&mut rest, options).reading("the message")?;
        if !rest.is_empty() {
            let problem = format!("has {} bytes after its message; remove them", rest.len());
            return Err(SchemaError::invalid("the compiled schema", problem));
        }
        let request: code_generator_request::Reader<'_> = message.get_root().reading("the message")?;
        let mut nodes = Nodes::default();
        for node in request.get_nodes().reading("the list of nodes")? {
            nodes.add(node)?;
        }
        let types = if types.is_empty() { nodes.with_key()? } else { nodes.find_all(types)? };
        nodes.schema_of(&types)
    }

    /// Reads the bytes that [`Schema::stored_bytes`] returned. Every error is [`SchemaError::Stored`].
    pub fn from_stored_bytes(bytes: &[u8]) -> Result<Self, SchemaError> {
        // A later release may have written other labels. The values can be read without them.
        match Self::read(bytes, &[]).map(|read| read.schema) {
            // The schema of a dataset without types.
            Err(SchemaError::NoRecordType) => Self::from_declaration(&SchemaDeclaration::default()),
            read => read.map_err(|source| SchemaError::Stored { source: Box::new(source) }),
        }
    }
}

/// A schema without the labels that are unknown or do not fit their fields.
pub(in crate::schema) struct ReadSchema {
    schema: Schema,
    wrong_labels: Vec<SchemaError>,
}

impl ReadSchema {
    /// Fails if a label was left out.
    pub(in crate::schema) fn checked(self) -> Result<Schema, SchemaError> {
        self.wrong_labels.into_iter().next().map_or(Ok(self.schema), Err)
    }
}

/// The nodes of a compiled schema by id.
#[derive(Default)]
pub(in crate::schema) struct Nodes<'a>(HashMap<u64, node::Reader<'a>>);

impl<'a> Nodes<'a> {
    /// Adds a node, whose id must be new.
    pub(in crate::schema) fn add(&mut self, node: node::Reader<'a>) -> Result<(), SchemaError> {
        let id = node.get_id();
        if let Some(other) = self.0.insert(id, node) {
            let problem =
                format!("has the same id as `{}`, {id:#x}; give one of them another id", name_of(other)?);
            return Err(SchemaError::invalid(format!("`{}`", name_of(node)?), problem));
        }
        limits::at_most(limits::NODES * 2, self.0.len(), "nodes", || "the compiled schema".into())
    }

    pub(in crate::schema) fn contains(&self, id: u64) -> bool {
        self.0.contains_key(&id)
    }

    /// Returns the node with this id, which `place` refers to.
    pub(super) fn get(&self, id: u64, place: &str) -> Result<node::Reader<'a>, SchemaError> {
        let missing = || {
            let problem = format!(
                "needs the node {id:#x}, which is missing; compile all files together with `capnp compile -o-`"
            );
            SchemaError::invalid(place, problem)
        };
        self.0.get(&id).copied().ok_or_else(missing)
    }

    /// Creates the schema whose record types are the structs with the ids `types`.
    pub(in crate::schema) fn schema_of(&self, types: &[u64]) -> Result<ReadSchema, SchemaError> {
        let mut reader = Reader {
            nodes: self,
            seen: HashSet::new(),
            queue: types.to_vec(),
            fields: 0,
            labels: Labels::default(),
            wrong_labels: Vec::new(),
        };
        let mut declaration = SchemaDeclaration::default();
        for id in types {
            declaration.types.push(reader.record_type(*id)?);
        }
        while let Some(id) = reader.queue.pop() {
            if reader.seen.insert(id) {
                reader.declare(id, &mut declaration)?;
            }
        }
        let mut schema = Schema::from_declaration(&declaration)?;
        self.check_layout(&schema)?;
        reader.wrong_labels.extend(schema.take_labels(&reader.labels));
        Ok(ReadSchema { schema, wrong_labels: reader.wrong_labels })
    }

    /// Returns the structs with a `$key`.
    fn with_key(&self) -> Result<Vec<u64>, SchemaError> {
        let mut found = Vec::new();
        for (name, id) in self.structs()? {
            let mut annotations = self.0[&id].get_annotations().reading(name)?.iter();
            if annotations.any(|annotation| annotation.get_id() == annotations::KEY) {
                found.push(id);
            }
        }
        if found.is_empty() { Err(SchemaError::NoRecordType) } else { Ok(found) }
    }

    /// Finds structs by their dotted names or the last parts of these.
    fn find_all(&self, wanted: &[&str]) -> Result<Vec<u64>, SchemaError> {
        let structs = self.structs()?;
        let find = |wanted: &&str| {
            let ids = |part: fn(&str) -> &str| -> Vec<u64> {
                structs.iter().filter(|(name, _)| part(name) == *wanted).map(|(_, id)| *id).collect()
            };
            let full = ids(|name| name);
            let found = if full.is_empty() { ids(names::last_part) } else { full };
            let problem = match found.as_slice() {
                [id] => return Ok(*id),
                [] => "is not a struct of the compiled schema; correct the name",
                _ => "is the name of several structs; use the dotted name of one of them",
            };
            Err(SchemaError::invalid(format!("record type `{wanted}`"), problem))
        };
        wanted.iter().map(find).collect()
    }

    /// Returns the names and ids of all structs, by name.
    fn structs(&self) -> Result<Vec<(&'a str, u64)>, SchemaError> {
        let mut found = Vec::new();
        for (id, node) in &self.0 {
            if let Ok(node::Struct(structure)) = node.which()
                && !structure.get_is_group()
            {
                found.push((name_of(*node)?, *id));
            }
        }
        found.sort_unstable();
        Ok(found)
    }
}

/// Returns the dotted name of a node, without the name of its file before the colon.
pub(super) fn name_of(node: node::Reader<'_>) -> Result<&str, SchemaError> {
    let part = format!("node {:#x}", node.get_id());
    let name = node.get_display_name().reading(&part)?.to_str().reading(&part)?;
    Ok(name.rsplit_once(':').map_or(name, |(_, name)| name))
}

/// Turns nodes back into declarations.
pub(super) struct Reader<'a, 'n> {
    pub(super) nodes: &'n Nodes<'a>,
    /// Ids of the nodes that were read. Each is read once, so groups cannot contain themselves.
    pub(super) seen: HashSet<u64>,
    /// Ids of the structs and enums to read.
    pub(super) queue: Vec<u64>,
    /// Number of fields read.
    pub(super) fields: usize,
    pub(super) labels: Labels,
    pub(super) wrong_labels: Vec<SchemaError>,
}

impl Reader<'_, '_> {
    fn record_type(&self, id: u64) -> Result<TypeDeclaration, SchemaError> {
        let node = self.nodes.get(id, "a record type")?;
        let name = name_of(node)?;
        let place = format!("struct `{name}`");
        let mut key = Vec::new();
        for annotation in node.get_annotations().reading(&place)? {
            if annotation.get_id() == annotations::KEY {
                key = annotations::texts(annotation, &place)?;
            }
        }
        Ok(TypeDeclaration { name: name.into(), key })
    }

    /// Adds the declaration of a struct or enum.
    fn declare(&mut self, id: u64, declaration: &mut SchemaDeclaration) -> Result<(), SchemaError> {
        let node = self.nodes.get(id, "the type of a field")?;
        let name = name_of(node)?;
        let place = format!("`{name}`");
        let unsupported = |problem: &str| Err(SchemaError::invalid(&*place, problem));
        if node.get_is_generic() {
            return unsupported(
                "is generic, which records do not support; write a struct for each type that it holds",
            );
        }
        for annotation in node.get_annotations().reading(&place)? {
            annotations::check_place(annotation, &[annotations::KEY], &place)?;
        }
        match node.which().reading(&place)? {
            node::Struct(structure) if !structure.get_is_group() => {
                let members = self.members(structure, name, 0)?;
                declaration.structs.push(StructDeclaration { id: Some(id), name: name.into(), members });
            }
            node::Enum(enumeration) => {
                let list = enumeration.get_enumerants().reading(&place)?;
                limits::at_most(limits::ENUMERANTS, list.len() as usize, "enumerants", || place.clone())?;
                let mut enumerants = Vec::new();
                for enumerant in list {
                    for annotation in enumerant.get_annotations().reading(&place)? {
                        annotations::check_place(annotation, &[], &place)?;
                    }
                    enumerants.push(enumerant.get_name().reading(&place)?.to_string().reading(&place)?);
                }
                declaration.enums.push(EnumDeclaration { id: Some(id), name: name.into(), enumerants });
            }
            _ => {
                return unsupported(
                    "is the type of a field, but neither a struct nor an enum; compile the schema again",
                );
            }
        }
        Ok(())
    }
}
