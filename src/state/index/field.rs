//! A field of an index, resolved in a schema.

use std::net::Ipv4Addr;

use super::IndexValue;
use super::error::Problem;
use super::fold::{UNICODE_VERSION, fold};
use super::key::encode;
use super::words::SEPARATORS;
use crate::schema::legs::{Legs, WORDS};
use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{Field, FieldKind, Logical, Schema, StructIndex, TimeUnit, Type, address};
use crate::wire::KeyBytes;

/// A field of an [`Index`](super::Index).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IndexField {
    name: String,
    /// The name that `--column` takes, with `[]` for the elements of a list.
    pub(super) column: String,
    pub(super) value_type: Type,
    /// The logical type of a text.
    pub(super) label: Option<Logical>,
    /// The unit of a duration. It does not change the keys, but readers convert the searched values to it.
    pub(super) unit: Option<TimeUnit>,
    /// Whether letter case is ignored. Such a field has no label.
    pub(super) is_folded: bool,
    /// Whether each word of a text is a key. Such a field is folded.
    pub(super) has_words: bool,
    /// Whether one of the references that lead to the field's record is in a list.
    is_behind_list: bool,
    pub(super) steps: Vec<Step>,
    /// The pointer of the record that the steps follow, if any.
    pub(super) pointer: Option<u32>,
    /// Describes everything in the schema that decides which values the steps read from the words of a record.
    pub(super) layout: String,
}

/// A step from a record towards a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// Reads the field at this index of a struct or group.
    Field(usize),
    /// Reads each element of a list.
    Elements,
}

impl IndexField {
    /// Finds the field at the dotted `path` in a struct.
    pub(super) fn new(schema: &Schema, structure: StructIndex, path: &str) -> Result<Self, Problem> {
        let (name, layout) = (String::new(), String::new());
        let mut found = Self {
            name,
            column: String::new(),
            value_type: Type::Struct(structure),
            label: None,
            unit: None,
            is_folded: false,
            has_words: false,
            is_behind_list: false,
            steps: Vec::new(),
            pointer: None,
            layout,
        };
        let (mut rest, mut names) = (Some(path), Vec::new());
        while let Type::Struct(parent) = found.value_type {
            let is_optional = schema.optional_value(parent).is_some();
            let step = match rest.map(|rest| schema.step(parent, rest, leads_to_fields)) {
                None | Some(Err(_)) if is_optional => (schema.step(parent, "value", |_| false)?.0, rest),
                Some(step) => step?,
                None => break,
            };
            let field = found.enter(schema, parent, step.0);
            if !is_optional {
                found.column.extend([if names.is_empty() { "" } else { "." }, field.shown_name()]);
                names.push(field.shown_name());
            }
            found
                .column
                .extend(found.steps.iter().rev().take_while(|step| **step == Step::Elements).map(|_| "[]"));
            rest = step.1;
        }
        if rest.is_some() || matches!(found.value_type, Type::Struct(_) | Type::Void) {
            return Err(Problem::NoValue { path: path.to_owned() });
        }
        Ok(Self { name: names.join("."), ..found })
    }

    /// Completes a field that ends a path with what precedes and follows it there.
    pub(super) fn at_end_of(mut self, legs: &Legs<'_>) -> Result<Self, Problem> {
        for (_, leg) in legs.crossed.iter().rev() {
            self.name = format!("{}.{}", leg.name, self.name);
            self.is_behind_list |= leg.is_in_list;
        }
        if legs.has_words {
            self.ignore_case();
            if !self.is_folded {
                return Err(Problem::WordsOfNoText { path: self.name });
            }
            self.has_words = true;
            self.name += WORDS;
            self.layout += &format!(" words {SEPARATORS:?}");
        }
        Ok(self)
    }

    /// Adds the steps into field `at` of `parent`, and into its elements.
    fn enter<'s>(&mut self, schema: &'s Schema, parent: StructIndex, at: usize) -> &'s Field {
        let field = &schema.structure(parent).fields[at];
        self.steps.push(Step::Field(at));
        self.layout += &layout_of(schema, parent, field);
        self.value_type = match &field.kind {
            FieldKind::Group(group) => Type::Struct(*group),
            FieldKind::Slot { offset, value_type, .. } => {
                if matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_)) {
                    self.pointer.get_or_insert(*offset);
                }
                value_type.clone()
            }
        };
        while let Type::List(element) = &self.value_type {
            self.steps.push(Step::Elements);
            self.value_type = Type::clone(element);
        }
        let label = schema.logical(schema.structure(parent), field);
        self.label = label.filter(|_| self.value_type == Type::Text).cloned();
        self.unit = if let Some(Logical::Duration(unit)) = label { Some(*unit) } else { None };
        self.layout.extend(self.label.iter().map(|label| format!(" {label}")));
        field
    }

    /// Returns the dotted name in files and output. The `value` of an optional group is left out.
    ///
    /// It is the whole path, with the references that it follows and a final `:words`.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Returns the type of the values; for a list, that of its elements.
    #[must_use]
    pub fn value_type(&self) -> &Type {
        &self.value_type
    }

    /// Tells whether the path leads through a list or to words, so that a record can have several values.
    #[must_use]
    pub fn is_in_list(&self) -> bool {
        self.is_repeated() || self.is_behind_list
    }

    /// Tells whether the record that has the field can have several values in it.
    pub(super) fn is_repeated(&self) -> bool {
        self.has_words || self.steps.contains(&Step::Elements)
    }

    /// Ignores letter case if the field holds plain texts.
    pub(super) fn ignore_case(&mut self) {
        if self.value_type == Type::Text
            && !self.is_folded
            && matches!(self.label, None | Some(Logical::Utf8))
        {
            (self.label, self.is_folded) = (None, true);
            self.layout += &format!(" folded {UNICODE_VERSION:?}");
        }
    }

    pub(super) fn has_addresses(&self) -> bool {
        matches!(self.label, Some(Logical::Ip | Logical::Network))
    }

    /// Tells whether other bytes stand for a text in keys.
    pub(super) fn rewrites_texts(&self) -> bool {
        self.label.is_some() || self.is_folded
    }

    /// Passes a value of a record to `put`, encoded. `is_last` tells whether it ends the key.
    #[inline]
    pub(super) fn encode_stored(&self, value: IndexValue<'_>, is_last: bool, put: &mut impl FnMut(&[u8])) {
        match (&self.label, value.bytes()) {
            (Some(label), Some(text)) => encode(IndexValue::Data(&label.sort_key(text)), is_last, put),
            (None, Some(_)) if self.is_folded => {
                encode(IndexValue::Data(self.search_key(value).unwrap_or_default().as_ref()), is_last, put);
            }
            _ => encode(value, is_last, put),
        }
    }

    /// Returns the bytes that stand for a searched text in keys, if the field rewrites texts.
    pub(super) fn search_key(&self, value: IndexValue<'_>) -> Option<KeyBytes> {
        let mut key = KeyBytes::default();
        if let Some(number) = self.numbered_address(value) {
            key.push(&address::key(number));
            return Some(key);
        }
        let text = str::from_utf8(value.bytes().filter(|_| self.rewrites_texts())?).ok()?;
        match &self.label {
            Some(label) => key.push(&label.sort_key(label.searched(text).unwrap_or(text.into()).as_bytes())),
            None => fold(text, |bytes| key.push(bytes)),
        }
        Some(key)
    }

    /// Returns the address that an integer stands for in a field of addresses.
    #[inline]
    pub(super) fn numbered_address(&self, value: IndexValue<'_>) -> Option<u128> {
        let (Some(Logical::Ip), IndexValue::Int(number @ 0..)) = (&self.label, value) else { return None };
        Some(
            u32::try_from(number)
                .map_or(number as u128, |bits| address::of(Ipv4Addr::from_bits(bits).into())),
        )
    }

    /// Converts a value, or the beginning of one, to the type of this field.
    pub(super) fn convert<'v>(
        &self,
        schema: &Schema,
        value: IndexValue<'v>,
        is_prefix: bool,
    ) -> Result<IndexValue<'v>, Problem> {
        use IndexValue::{Bool, Data, Float, Int, Null, Text};
        if let (Some(label), Text(text)) = (&self.label, value)
            && (!is_prefix || self.has_addresses())
        {
            label.searched(text).map_err(|source| Problem::Logical { field: self.name.clone(), source })?;
        }
        let converted = match (&self.value_type, value) {
            (Type::Text, Int(_)) => self.numbered_address(value).and(Some(value)),
            (Type::Bool, Text(text)) => text.parse().ok().map(Bool),
            (Type::Float32, Text(text)) => text.parse::<f32>().ok().map(Into::into),
            (Type::Float32, Float(number)) => Some((number as f32).into()),
            (Type::Float32, Int(number)) => Some((number as f32).into()),
            (Type::Float64, Text(text)) => text.parse().ok().map(Float),
            (Type::Float64, Int(number)) => Some(Float(number as f64)),
            (Type::Enum(index), Text(text)) => {
                let named = schema.enumeration(*index).enumerants.iter().position(|name| name == text);
                named.map(|number| number as i128).or_else(|| text.parse().ok()).map(Int)
            }
            (_, Null)
            | (Type::Bool, Bool(_))
            | (Type::Float64, Float(_))
            | (Type::Text, Text(_))
            | (Type::Data, Data(_)) => Some(value),
            (Type::Bool | Type::Text | Type::Data, _) | (_, Bool(_) | Float(_) | Data(_)) => None,
            (_, Text(text)) => text.parse().ok().map(Int),
            (_, Int(number)) => Some(Int(number)),
        };
        converted.ok_or_else(|| Problem::Value {
            field: self.name.clone(),
            expected: schema.type_name(&self.value_type),
            found: format!("{value:?}"),
        })
    }
}

/// Tells whether a field is a group, a struct or a list of structs.
fn leads_to_fields(field: &Field) -> bool {
    field.innermost_struct().is_some()
}

/// Describes how a field is read from the words of its struct or group.
pub(super) fn layout_of(schema: &Schema, parent: StructIndex, field: &Field) -> String {
    let parent = schema.structure(parent);
    let mut layout = format!(" {:?}", field.discriminant.zip(parent.discriminant_offset));
    if schema.default_is_null(parent, field) {
        layout += " unfilled";
    }
    if let FieldKind::Slot { offset, value_type, default } = &field.kind {
        layout += &format!(" {offset} {} {default:?}", schema.type_name(value_type));
    }
    layout
}
