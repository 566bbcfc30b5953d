//! Converts between the entries of a namespace and the records of its type.
//!
//! The leader checks a write with the same [`Encoder`] that the feed publishes it with, so the feed can publish all that the leader accepts.

use std::fmt::Display;

use bytes::Bytes;
use hollowcast::internal::wire::{CopyPlans, KeyPlan, RecordBuilder, StructReader};
use hollowcast::schema::{
    Compatibility, DeclaredType, MemberDeclaration, SchemaDeclaration, StructIndex, TypeIndex,
};
use hollowcast::state::Key;
use hollowcast::tools::json::JsonPrinter;
use hollowcast::{Result, Schema};
use hollowcast_kv_client::internal::{listed, quoted};
use hollowcast_kv_client::{Content, FedNamespace, Namespace, Operation};
use hollowcast_records::ingest::{KeyParser, KeyedEncoder};

use crate::invalid;

/// The schema of a namespace has a single type.
pub(crate) const TYPE: TypeIndex = TypeIndex(0);

/// Describes a namespace whose values are records of one type of `schema`.
pub fn typed_namespace(name: &str, schema: &Schema, record_type: &str) -> Result<Namespace> {
    Ok(Namespace {
        name: name.to_owned(),
        content: Content::Records.into(),
        schema: only_type(schema, record_type)?.stored_bytes().into(),
        record_type: record_type.to_owned(),
    })
}

/// A namespace with its compiled record type.
pub struct Mapping {
    pub(crate) namespace: Namespace,
    schema: Schema,
    parser: KeyParser,
    keys: KeyPlan,
    plans: CopyPlans,
    printer: JsonPrinter,
}

impl Mapping {
    /// Compiles the type of a namespace.
    pub fn new(namespace: &Namespace) -> Result<Self> {
        let schema = match namespace.content() {
            Content::Text => entry_schema(&namespace.name, DeclaredType::Text)?,
            Content::Bytes => entry_schema(&namespace.name, DeclaredType::Data)?,
            Content::Records => {
                only_type(&Schema::from_stored_bytes(&namespace.schema)?, &namespace.record_type)?
            }
        };
        let keyless = |_| {
            invalid(format!("{} has no key; name its fields in `$Hollowcast.key`", namespace.record_type))
        };
        Ok(Self {
            namespace: namespace.clone(),
            parser: KeyParser::new(&schema, TYPE).map_err(keyless)?,
            keys: KeyPlan::new(&schema, TYPE),
            plans: CopyPlans::new(&schema),
            printer: JsonPrinter::new(&schema),
            schema,
        })
    }

    /// The schema, which has only the type of this namespace.
    #[must_use]
    pub fn schema(&self) -> &Schema {
        &self.schema
    }

    /// The name of the type in a dataset.
    #[must_use]
    pub fn type_name(&self) -> &str {
        &self.schema.record_type(TYPE).name
    }

    /// Returns an encoder for any number of entries.
    pub(crate) fn encoder(&self) -> Encoder<'_> {
        let json = KeyedEncoder::new(&self.schema, TYPE, &self.parser);
        Encoder { mapping: self, json, builder: RecordBuilder::new(), message: Vec::new() }
    }

    /// Returns the operation that sets the entry of a record.
    pub fn operation(&self, record: StructReader<'_>) -> Result<Operation> {
        let copy = |bytes: Option<&[u8]>| Bytes::copy_from_slice(bytes.unwrap_or_default());
        let (key, value) = match self.namespace.content() {
            Content::Text => (copy(record.text_bytes(0)?), copy(record.text_bytes(1)?)),
            Content::Bytes => (copy(record.data(0)?), copy(record.data(1)?)),
            Content::Records => {
                let mut json = Vec::with_capacity(256);
                self.printer.print(self.structure(), record, &mut json)?;
                (self.key_text(record)?.into(), json.into())
            }
        };
        Ok(Operation { namespace: self.namespace.name.clone(), key, value: Some(value), expect: None })
    }

    /// Returns the JSON of a typed entry with all its fields. The stored value may leave out those of the key.
    pub fn whole_record(&self, key: &[u8], value: &[u8]) -> Result<Bytes> {
        let mut encoder = self.encoder();
        let record = StructReader::root(encoder.record(key, value)?)?;
        Ok(self.operation(record)?.value.unwrap_or_default())
    }

    /// Returns the key bytes of the record of a key. Other spellings are refused, because two keys must not become one record.
    pub fn key_bytes(&self, key: &[u8]) -> Result<Vec<u8>> {
        if self.namespace.content() == Content::Bytes {
            return Ok(<Vec<u8> as Key>::bytes(key).as_ref().to_vec());
        }
        let text = self.text("the key", key, key)?;
        let bytes = self.parser.parse(text)?;
        let spelling = self.parser.text(&bytes);
        if spelling != text {
            return Err(invalid(format!("key {}: each key has one spelling; write {spelling}", quoted(key))));
        }
        Ok(bytes)
    }

    /// Writes the canonical message of a record, which checks its limits, sets and maps as a producer does.
    pub(crate) fn canonical(&self, record: StructReader<'_>, message: &mut Vec<u64>) -> Result<()> {
        message.clear();
        Ok(self.plans.copy(self.structure(), record, message)?)
    }

    /// Returns the union of `schema` and the type of this namespace.
    pub(crate) fn added_to(&self, schema: Schema) -> Result<Schema> {
        let reason = match schema.compatibility(&self.schema) {
            Compatibility::Extends(union) if schema.find_type(self.type_name()).is_none() => {
                return Ok(union);
            }
            Compatibility::Break(reasons) => reasons.join("; "),
            _ => format!("another namespace has the type {}", self.type_name()),
        };
        Err(invalid(format!(
            "namespace {} does not fit into one dataset with the others: {reason}; choose another name for the type",
            self.namespace.name
        )))
    }

    fn key_text(&self, record: StructReader<'_>) -> Result<String> {
        let mut bytes = Vec::new();
        self.keys.write_bytes(record, &mut bytes)?;
        Ok(self.parser.text(&bytes).into_owned())
    }

    fn text<'b>(&self, part: &str, key: &[u8], bytes: &'b [u8]) -> Result<&'b str> {
        str::from_utf8(bytes).map_err(|error| {
            let (key, name) = (quoted(key), &self.namespace.name);
            invalid(format!(
                "{part} {key} is not UTF-8 ({error}), as namespace {name} requires; use a namespace of bytes"
            ))
        })
    }

    fn structure(&self) -> StructIndex {
        self.schema.record_type(TYPE).structure
    }
}

/// Converts entries to records, in reused buffers.
pub(crate) struct Encoder<'m> {
    pub(crate) mapping: &'m Mapping,
    json: KeyedEncoder<'m>,
    builder: RecordBuilder,
    message: Vec<u64>,
}

impl Encoder<'_> {
    /// Returns the record of an entry, as a message of one segment.
    pub(crate) fn record(&mut self, key: &[u8], value: &[u8]) -> Result<&[u64]> {
        let (mapping, content) = (self.mapping, self.mapping.namespace.content());
        if content == Content::Records {
            return self.typed(key, value);
        }
        let root = self.builder.root(0, 2)?;
        for (field, part, bytes) in [(0, "the key", key), (1, "the value of", value)] {
            let pointer = self.builder.pointer(root, field);
            match content {
                Content::Text => self.builder.set_text(pointer, mapping.text(part, key, bytes)?)?,
                _ => self.builder.set_data(pointer, bytes)?,
            }
        }
        Ok(self.builder.words())
    }

    fn typed(&mut self, key: &[u8], value: &[u8]) -> Result<&[u64]> {
        let refuse = |reason: &dyn Display| invalid(format!("the value of {}: {reason}", quoted(key)));
        let key_bytes = self.mapping.key_bytes(key)?;
        let record = self.json.encode(&key_bytes, value).map_err(|fault| refuse(&fault))?;
        if !self.mapping.keys.matches(record, &key_bytes) {
            let found = self.mapping.key_text(record).map_err(|error| refuse(&error))?;
            let (fields, found) = (listed(self.mapping.schema.key_names(TYPE)), quoted(found.as_bytes()));
            return Err(refuse(&format_args!("{fields} must agree with the key, found {found}")));
        }
        self.mapping.canonical(record, &mut self.message).map_err(|error| refuse(&error))?;
        Ok(&self.message)
    }
}

fn entry_schema(namespace: &str, content: DeclaredType) -> Result<Schema> {
    let fields = vec![
        MemberDeclaration::field("key", 0, content.clone()),
        MemberDeclaration::field("value", 1, content),
    ];
    let mut declaration = SchemaDeclaration::default();
    declaration.add_type(FedNamespace::new(namespace).type_name(), &["key"], fields);
    Ok(Schema::from_declaration(&declaration)?)
}

fn only_type(schema: &Schema, name: &str) -> Result<Schema> {
    let others: Vec<_> =
        schema.types().iter().map(|each| each.name.clone()).filter(|each| each != name).collect();
    match schema.find_type(name) {
        Some(_) => Ok(schema.without_types(&others)?),
        None => Err(invalid(format!("the schema has no type {name:?}; choose one of {}", listed(others)))),
    }
}
