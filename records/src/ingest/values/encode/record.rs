//! Encodes a document or a row as a record.

use std::collections::HashMap;
use std::sync::OnceLock;

use hollowcast::internal::schema::fields_by_column;
use hollowcast::internal::unfilled::fields_of;
use hollowcast::internal::wire::{RecordBuilder, StructPosition};
use hollowcast::schema::{
    EnumIndex, Field, FieldKind, FieldPath, Logical, RecordType, Schema, StructIndex, Type, TypeIndex,
};

use super::EncodeOptions;
use super::labelled::label_at;
use super::scalar::cell_value;
use super::slot::Slot;
use super::structure::Arms;
use crate::ingest::bytes::{Fault, shown};
use crate::ingest::rows::json_lines::{Document, Value};
use crate::ingest::rows::{Cell, DatePattern, PartitionColumn, Source};

/// The type of the records, with lookup tables for its schema. Shared by all threads.
pub(in super::super) struct Target<'s> {
    schema: &'s Schema,
    pub(super) index: TypeIndex,
    pub(super) record_type: &'s RecordType,
    pub(super) options: EncodeOptions<'s>,
    /// The values of each enum by name, from its first use on. Most enums belong to other types.
    enumerants: Vec<OnceLock<HashMap<String, u16>>>,
    /// Path of each key field, with the names in files.
    pub(super) key: Vec<Vec<&'s str>>,
    /// The partition columns of the current file.
    pub(super) partition: &'s [PartitionColumn],
    /// The top-level fields that the records of the current file may lack, whatever the options say.
    pub(super) optional_fields: &'s [String],
    /// The fields that the objects of the current file must have, each after the name of its struct or group.
    pub(super) needed_members: Vec<&'s (String, String)>,
    /// The fields that cannot be null, but read as null in this version.
    unfilled: Vec<&'s Field>,
    /// The stated spellings of the current file. The address of a label in the schema stands for its field.
    pub(super) patterns: Vec<(&'s Logical, &'s DatePattern)>,
    /// Whether the dates of the current file may be values, which have no spelling, beside texts.
    pub(super) has_typed_dates: bool,
    pub(super) masks_host_bits: bool,
}

/// The field of a column.
#[derive(Debug)]
pub(in super::super) struct Column<'s> {
    name: String,
    /// `None` for a column without a field, whose cells must be empty.
    field: Option<&'s Field>,
    is_key: bool,
    slot: Option<Slot>,
}

impl Column<'_> {
    /// Whether an empty cell is the empty text, unless all parts of the key are empty.
    fn is_text_key(&self) -> bool {
        self.is_key && self.field.and_then(Field::value_type) == Some(&Type::Text)
    }
}

impl<'s> Target<'s> {
    pub(in super::super) fn new(schema: &'s Schema, index: TypeIndex, options: EncodeOptions<'s>) -> Self {
        let record_type = schema.record_type(index);
        Self {
            schema,
            index,
            record_type,
            options,
            partition: &[],
            optional_fields: &[],
            needed_members: Vec::new(),
            unfilled: Vec::new(),
            patterns: Vec::new(),
            has_typed_dates: false,
            masks_host_bits: false,
            enumerants: vec![OnceLock::new(); schema.enums().len()],
            key: record_type.key.iter().map(|path| names_of(schema, record_type.structure, path)).collect(),
        }
    }

    /// Takes what a file says about its records.
    pub(super) fn begin_file(&mut self, source: &'s Source) {
        self.partition = &source.origin.partition;
        self.optional_fields = &source.table().optional_fields;
        self.needed_members = source.table().needed_members.iter().collect();
        let fields = fields_of(self.schema, &self.record_type.name).into_iter();
        let unfilled = fields.filter(|it| !it.can_be_null && source.table().unfilled.contains(&it.name));
        self.unfilled = unfilled.map(|it| it.field).collect();
        self.has_typed_dates = source.is_workbook();
        self.masks_host_bits = source.table().options.mask_host_bits;
        let (schema, structure) = (self.schema, self.record_type.structure);
        // The last pattern of a column counts.
        let patterns = source.table().expected.patterns.iter().rev();
        self.patterns =
            patterns.filter_map(|(column, it)| Some((label_at(schema, structure, column)?, it))).collect();
    }

    pub(in super::super) fn schema(&self) -> &'s Schema {
        self.schema
    }

    /// Tells whether a number, bool or enum takes null, because that is what it will read as.
    pub(super) fn is_unfilled(&self, field: &Field) -> bool {
        self.unfilled.iter().any(|it| std::ptr::eq(*it, field))
    }

    pub(super) fn enumerant(&self, index: EnumIndex, name: &str) -> Option<u64> {
        let names = self.schema.enumeration(index).enumerants.iter().cloned();
        self.enumerants[index.0 as usize]
            .get_or_init(|| names.zip(0..).collect())
            .get(name)
            .map(|value| u64::from(*value))
    }

    /// Finds the fields of these columns. Refuses a file without a key column.
    pub(in super::super) fn columns(&self, names: &[String]) -> Result<Vec<Column<'s>>, Fault> {
        let definition = self.schema.structure(self.record_type.structure);
        let fields = fields_by_column(definition);
        let is_key = |name: &str| self.key.iter().any(|path| path == &[name]);
        let column = |name: &String| Column {
            name: name.clone(),
            field: fields.get(name.as_str()).copied(),
            is_key: is_key(name),
            slot: fields.get(name.as_str()).and_then(|field| Slot::of(self, definition, field)),
        };
        let missing =
            self.key_in_file().find(|path| !names.is_empty() && !names.iter().any(|name| *path == &[name]));
        match missing {
            Some(path) => Err(Fault::value("a column with this name, because it is part of the key", "none")
                .within(&path.join("."))),
            None => Ok(names.iter().map(column).collect()),
        }
    }

    /// Returns the type of the cells of a field.
    pub(super) fn cell_type(&self, field: &'s Field) -> Option<&'s Type> {
        match &field.kind {
            FieldKind::Slot { value_type, .. } => Some(value_type),
            FieldKind::Group(group) => self.cell_type(self.schema().optional_value(*group)?),
        }
    }

    fn refuse_null_key(&self, document: &Document<'_>) -> Result<(), Fault> {
        for path in self.key_in_file() {
            let mut members = document.members();
            let (last, groups) = path.split_last().expect("a key field has a name");
            for (depth, name) in groups.iter().enumerate() {
                match members.into_iter().find(|(known, _)| known == name) {
                    Some((_, Value::Object(inner))) => members = inner,
                    _ => return Err(null_key(&path[..=depth])),
                }
            }
            match members.into_iter().find(|(known, _)| known == last) {
                None | Some((_, Value::Null)) => return Err(null_key(path)),
                Some(_) => {}
            }
        }
        Ok(())
    }
}

/// Returns the error about a null in a key (keeps semantics 4).
#[cold]
pub(super) fn null_key(path: &[&str]) -> Fault {
    path.iter()
        .rev()
        .fold(Fault::value("a value, because the field is part of the key", "none"), |fault, name| {
            fault.within(name)
        })
}

fn names_of<'s>(schema: &'s Schema, structure: StructIndex, path: &FieldPath) -> Vec<&'s str> {
    let steps = 1..=path.0.len();
    steps.map(|steps| schema.field(structure, &FieldPath(path.0[..steps].to_vec())).shown_name()).collect()
}

/// Encodes records one after another, in reused buffers.
pub(in super::super) struct RecordEncoder<'t> {
    pub(super) target: &'t Target<'t>,
    pub(super) builder: RecordBuilder,
    /// Buffer for decoded base64, and for keys.
    pub(super) data: Vec<u8>,
}

impl<'t> RecordEncoder<'t> {
    pub(in super::super) fn new(target: &'t Target<'_>) -> Self {
        Self { target, builder: RecordBuilder::new(), data: Vec::new() }
    }

    /// Encodes a document. Returns the record as a message that is not canonical; the producer copies it into canonical form.
    pub(in super::super) fn object(&mut self, document: &Document<'_>) -> Result<&[u64], Fault> {
        self.target.refuse_null_key(document)?;
        let structure = self.target.record_type.structure;
        let root = self.root()?;
        self.members(root, structure, document.members())?;
        self.complete(root, document.members().into_iter())?;
        Ok(self.builder.words())
    }

    /// Encodes a row, like [`RecordEncoder::object`].
    pub(in super::super) fn row(
        &mut self,
        columns: &[Column<'t>],
        cells: &[Cell<'_>],
    ) -> Result<&[u64], Fault> {
        let definition = self.target.schema.structure(self.target.record_type.structure);
        let root = self.root()?;
        let (mut arms, mut empty_key_parts) = (Arms::default(), 0);
        for (column, cell) in columns.iter().zip(cells) {
            if let Some(slot) = &column.slot
                && !cell.value().is_empty()
                && slot.write(&mut self.builder, root, cell)
            {
                continue;
            }
            let (cell, within) = (cell.value(), |fault: Fault| fault.within(&column.name));
            if cell.is_empty() {
                empty_key_parts += usize::from(column.is_key);
                if !column.is_text_key() || empty_key_parts == self.target.key.len() {
                    self.empty_cell(column).map_err(within)?;
                    continue;
                }
            }
            let Some(field) = column.field else {
                return Err(within(unknown(&definition.name, shown(cell))));
            };
            if self.json_cell(root, definition, field, cell).map_err(within)? {
                continue;
            }
            let value =
                self.target.cell_type(field).map_or(Value::Text(cell), |known| cell_value(known, cell));
            if field.discriminant.is_some() {
                arms.add(field, value).map_err(within)?;
            } else {
                self.field(root, definition, field, value).map_err(within)?;
            }
        }
        self.set_arm(root, definition, &arms)?;
        self.complete(root, columns.iter().map(|column| (column.name.as_str(), Value::Null)))?;
        Ok(self.builder.words())
    }

    /// Checks that the field of an empty cell may be null. An empty cell of a union member has no meaning.
    fn empty_cell(&self, column: &Column<'_>) -> Result<(), Fault> {
        if column.is_key {
            return Err(null_key(&[]));
        }
        let Some(Field { kind: FieldKind::Slot { value_type, .. }, discriminant: None, .. }) =
            column.field.filter(|field| !self.target.is_unfilled(field))
        else {
            return Ok(());
        };
        match value_type {
            Type::Void | Type::Text | Type::Data | Type::Struct(_) | Type::List(_) => Ok(()),
            number => Err(self.target.misfit(number, Value::Null)),
        }
    }

    pub(super) fn root(&mut self) -> Result<StructPosition, Fault> {
        let definition = self.target.schema.structure(self.target.record_type.structure);
        self.builder.root(definition.data_words, definition.pointer_words).map_err(refused)
    }
}

/// Returns the error about a member without a field.
#[cold]
pub(super) fn unknown(structure: &str, found: impl Into<String>) -> Fault {
    Fault::value(format!("no value, because {structure} has no such field"), found)
}

#[cold]
pub(super) fn refused(error: impl Into<hollowcast::Error>) -> Fault {
    Fault::Refused(error.into())
}
