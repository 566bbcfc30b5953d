//! Compiled paths from a record to one of its fields.
//!
//! A field can be nested in groups, unions and structs. At run time its path is a list of steps that check a discriminant or follow a pointer.

use crate::schema::{DefaultValue, Field, FieldKind, FieldPath, Schema, StructIndex, Type};

use super::slot::data_bits;
use super::{ListReader, Pointer, StructReader, WireError};

/// A compiled [`FieldPath`] to a field that is neither a struct nor a list.
#[derive(Clone, Debug)]
pub(crate) struct FieldRoute {
    steps: Box<[Step]>,
    slot: SlotReader,
}

#[derive(Clone, Debug)]
enum Step {
    /// Continues if the discriminant at this offset (in units of 16 bits) has this value.
    Arm { discriminant: u32, value: u16 },
    /// Continues in the struct at this pointer.
    Follow { pointer: u32, default: DefaultValue },
}

/// Reads the field itself.
#[derive(Clone, Debug)]
enum SlotReader {
    Bits { offset: u32, width: u32, default: u64 },
    Text { pointer: u32, default: DefaultValue },
    Data { pointer: u32, default: DefaultValue },
}

/// The value of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RouteValue<'a> {
    /// The bits of a number, bool, enum or float with the default applied; 0 for `Void`.
    Bits(u64),
    /// Text without its zero byte, or data.
    Bytes(&'a [u8]),
}

impl FieldRoute {
    /// Compiles `path`, which begins at `structure`.
    pub(crate) fn new(schema: &Schema, structure: StructIndex, path: &FieldPath) -> Self {
        let (mut steps, mut at) = (Vec::new(), structure);
        let (last, parents) = path.0.split_last().expect("a field path has at least one step");
        for index in parents {
            let field = enter(schema, at, *index, &mut steps);
            at = match &field.kind {
                FieldKind::Group(group) => *group,
                FieldKind::Slot { offset, value_type: Type::Struct(inner), default } => {
                    steps.push(Step::Follow { pointer: *offset, default: default.clone() });
                    *inner
                }
                FieldKind::Slot { .. } => unreachable!("a field path passes through groups and structs only"),
            };
        }
        let slot = SlotReader::new(enter(schema, at, *last, &mut steps));
        Self { steps: steps.into(), slot }
    }

    /// Returns offset (in units of the width), width in bits, and default if the field is a number of the record itself.
    pub(crate) fn number(&self) -> Option<(u32, u32, u64)> {
        match (&*self.steps, &self.slot) {
            ([], SlotReader::Bits { offset, width, default }) if *width > 0 => {
                Some((*offset, *width, *default))
            }
            _ => None,
        }
    }

    /// Returns the pointer if the field is a text of the record itself.
    pub(super) fn text(&self) -> Option<u32> {
        match (&*self.steps, &self.slot) {
            ([], SlotReader::Text { pointer, .. }) => Some(*pointer),
            _ => None,
        }
    }

    /// Returns the pointer of the record that leads to the field, unless the field is in its data section.
    pub(crate) fn first_pointer(&self) -> Option<u32> {
        let followed = self.steps.iter().find_map(|step| match step {
            Step::Follow { pointer, .. } => Some(*pointer),
            Step::Arm { .. } => None,
        });
        followed.or(match self.slot {
            SlotReader::Text { pointer, .. } | SlotReader::Data { pointer, .. } => Some(pointer),
            SlotReader::Bits { .. } => None,
        })
    }

    /// Returns the value in `record`, or `None` if it is null: the field or a struct on the path is absent, or a union has another active member.
    #[inline]
    pub(crate) fn read<'a>(&'a self, record: StructReader<'a>) -> Result<Option<RouteValue<'a>>, WireError> {
        let mut at = record;
        for step in &self.steps {
            match step {
                Step::Arm { discriminant, value } if at.u16(*discriminant) == *value => {}
                Step::Arm { .. } => return Ok(None),
                Step::Follow { pointer, default } => {
                    match pointer_or_default(at, *pointer, default)?.structure()? {
                        Some(inner) => at = inner,
                        None => return Ok(None),
                    }
                }
            }
        }
        self.slot.read(at)
    }
}

/// Returns the field at `index` of the struct `at`. Adds a step if the field is a union member.
fn enter<'s>(schema: &'s Schema, at: StructIndex, index: u16, steps: &mut Vec<Step>) -> &'s Field {
    let definition = schema.structure(at);
    let field = &definition.fields[usize::from(index)];
    if let (Some(discriminant), Some(value)) = (definition.discriminant_offset, field.discriminant) {
        steps.push(Step::Arm { discriminant, value });
    }
    field
}

impl SlotReader {
    fn new(field: &Field) -> Self {
        let FieldKind::Slot { offset, value_type, default } = &field.kind else {
            unreachable!("a group has no value of its own")
        };
        match (value_type, data_bits(value_type)) {
            (_, Some(width)) => Self::Bits { offset: *offset, width, default: default.bits() },
            (Type::Text, _) => Self::Text { pointer: *offset, default: default.clone() },
            (Type::Data, _) => Self::Data { pointer: *offset, default: default.clone() },
            (other, _) => unreachable!("a route leads to a single value, not to {other:?}"),
        }
    }

    #[inline]
    fn read<'a>(&'a self, at: StructReader<'a>) -> Result<Option<RouteValue<'a>>, WireError> {
        match self {
            Self::Bits { width: 0, .. } => Ok(Some(RouteValue::Bits(0))),
            Self::Bits { offset, width, default } => {
                Ok(Some(RouteValue::Bits(at.bits(*offset, *width) ^ default)))
            }
            Self::Text { pointer, default } => {
                let text = pointer_or_default(at, *pointer, default)?.list()?;
                Ok(text.map(ListReader::text_bytes).transpose()?.map(RouteValue::Bytes))
            }
            Self::Data { pointer, default } => {
                Ok(pointer_or_default(at, *pointer, default)?.data()?.map(RouteValue::Bytes))
            }
        }
    }
}

/// Follows a pointer, or that of its declared default if it is null.
#[inline]
pub(super) fn pointer_or_default<'a>(
    at: StructReader<'a>,
    index: u32,
    default: &'a DefaultValue,
) -> Result<Pointer<'a>, WireError> {
    match (at.pointer(index)?, default) {
        (Pointer::Null, DefaultValue::Pointer(message)) => Pointer::at(message, 0),
        (found, _) => Ok(found),
    }
}
