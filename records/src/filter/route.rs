//! Reads the values at a path by offsets.

use hollowcast::internal::prelude::*;
use hollowcast::internal::state::scan::{ColumnField, ColumnValue, Member, Number, Scale};
use hollowcast::internal::wire::{ElementSize, ListReader, Pointer, StructReader, WireError, element_size};
use hollowcast::schema::{DefaultValue, Field, FieldKind, Logical, Schema, Type};

use super::path::Path;

/// A value in a record. Values of the same field compare in their natural order, with null last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Value<'a> {
    /// The rank of a number, bool or enum; 0 for a struct or `Void`.
    Rank(u64),
    /// Text or data.
    Bytes(&'a [u8]),
    /// The field, or a struct or list on its path, is absent.
    Null,
}

/// A compiled path from a struct to values.
#[derive(Clone, Debug)]
pub(super) enum Route {
    /// The path ends at this struct or group.
    End,
    Number(Number),
    /// A number in an unfilled field, which is null if it is the default.
    Unfilled(Number),
    /// Continues if the member is the active one of its union.
    Member(Member, Box<Route>),
    Pointer {
        index: u32,
        default: DefaultValue,
        target: Target,
    },
}

/// The target of a pointer, or an element of a list.
#[derive(Clone, Debug)]
pub(super) enum Target {
    Number(Scale),
    Text,
    Data,
    Struct(Box<Route>),
    List(ElementSize, Box<Target>),
    /// The entry of a map that has this key, in the pointer at `key_index`.
    Entry {
        size: ElementSize,
        key_index: u32,
        key: Box<str>,
        rest: Box<Route>,
    },
}

impl Route {
    pub(super) fn new(path: &Path<'_>) -> Self {
        path.steps.iter().enumerate().rfold(Self::End, |rest, (step, (parent, field))| {
            let route = Self::through(path.schema, field, path.key_at(step), rest);
            let route =
                if path.schema.default_is_null(parent, field) { route.without_default() } else { route };
            match parent.discriminant_offset.zip(field.discriminant) {
                Some((offset, discriminant)) => {
                    Self::Member(Member { offset, discriminant }, Box::new(route))
                }
                None => route,
            }
        })
    }

    fn through(schema: &Schema, field: &Field, key: Option<&str>, rest: Self) -> Self {
        let FieldKind::Slot { offset, value_type, default } = &field.kind else { return rest };
        match Target::new(schema, value_type, key, rest) {
            Target::Number(scale) => {
                let default = if let DefaultValue::Bits(bits) = default { *bits } else { 0 };
                Self::Number(Number::new(*offset, element_size(schema, value_type).bits(), default, scale))
            }
            target => Self::Pointer { index: *offset, default: default.clone(), target },
        }
    }

    fn without_default(self) -> Self {
        match self {
            Self::Number(number) => Self::Unfilled(number),
            Self::Pointer { index, target, .. } => {
                Self::Pointer { index, default: DefaultValue::Zero, target }
            }
            other => other,
        }
    }

    /// Returns the pointer of the struct through which the path leads, if it leaves the struct.
    pub(super) fn pointer(&self) -> Option<u16> {
        match self {
            Self::End | Self::Number(_) | Self::Unfilled(_) => None,
            Self::Member(_, rest) => rest.pointer(),
            Self::Pointer { index, .. } => u16::try_from(*index).ok(),
        }
    }

    /// Returns the field for a column, if the path ends at a number or a text of the record itself.
    pub(super) fn column_field(&self, label: Option<&Logical>) -> Option<ColumnField> {
        let (member, route) = self.within_member();
        let value = match route {
            Self::Number(number) => ColumnValue::Number(*number),
            Self::Pointer { default: DefaultValue::Zero, target: Target::Text, .. } => {
                ColumnValue::Text { pointer: route.pointer()?, label: label.cloned() }
            }
            _ => return None,
        };
        Some(ColumnField { member, value })
    }

    /// Returns the member of a union with which the path begins, if it does, and the rest of the path.
    pub(super) fn within_member(&self) -> (Option<Member>, &Self) {
        match self {
            Self::Member(member, rest) => (Some(*member), rest),
            route => (None, route),
        }
    }

    /// Returns the first value. A damaged one is null.
    pub(super) fn first<'a>(&'a self, at: StructReader<'a>) -> Value<'a> {
        let mut found = Value::Null;
        let read = self.any(at, &mut |value| {
            found = value;
            true
        });
        read.map_or(Value::Null, |_| found)
    }

    /// Passes the values to `test` until it returns `true`. An empty list has no value.
    pub(super) fn any<'a>(
        &'a self,
        at: StructReader<'a>,
        test: &mut impl FnMut(Value<'a>) -> bool,
    ) -> Result<bool, WireError> {
        match self {
            Self::End => Ok(test(Value::Rank(0))),
            Self::Unfilled(number) if number.is_default(at) => Ok(test(Value::Null)),
            Self::Number(number) | Self::Unfilled(number) => Ok(test(Value::Rank(number.rank(at)))),
            Self::Member(member, rest) if member.is_active(at) => rest.any(at, test),
            Self::Member(..) => Ok(test(Value::Null)),
            Self::Pointer { index, default, target } => {
                let pointer = match (at.pointer(*index)?, default) {
                    (Pointer::Null, DefaultValue::Pointer(message)) => Pointer::at(message, 0)?,
                    (found, _) => found,
                };
                target.any(pointer, test)
            }
        }
    }
}

impl Target {
    fn new(schema: &Schema, value_type: &Type, key: Option<&str>, rest: Route) -> Self {
        match value_type {
            Type::Text => Self::Text,
            Type::Data => Self::Data,
            Type::Struct(_) => Self::Struct(Box::new(rest)),
            Type::List(element) => {
                let size = element_size(schema, element);
                if let (Type::Struct(entry), Some(key)) = (&**element, key)
                    && let FieldKind::Slot { offset, .. } = schema.structure(*entry).fields[0].kind
                {
                    return Self::Entry { size, key_index: offset, key: key.into(), rest: Box::new(rest) };
                }
                Self::List(size, Box::new(Self::new(schema, element, key, rest)))
            }
            number => Self::Number(Scale::of(number)),
        }
    }

    #[inline(always)]
    fn any<'a>(
        &'a self,
        pointer: Pointer<'a>,
        test: &mut impl FnMut(Value<'a>) -> bool,
    ) -> Result<bool, WireError> {
        let bytes = match self {
            Self::Text => pointer.list()?.map(ListReader::text_bytes).transpose()?,
            Self::Data => pointer.data()?,
            Self::Struct(rest) => match pointer.structure()? {
                Some(inner) => return rest.any(inner, test),
                None => None,
            },
            Self::List(size, element) => match pointer.list()? {
                Some(list) => return element.any_element(list.expect(*size)?, test),
                None => None,
            },
            Self::Entry { size, key_index, key, rest } => {
                match find_entry(pointer, *size, *key_index, key)? {
                    Some(entry) => return rest.any(entry, test),
                    None => None,
                }
            }
            Self::Number(_) => unreachable!("no pointer leads to a number"),
        };
        Ok(test(bytes.map_or(Value::Null, Value::Bytes)))
    }

    fn any_element<'a>(
        &'a self,
        list: ListReader<'a>,
        test: &mut impl FnMut(Value<'a>) -> bool,
    ) -> Result<bool, WireError> {
        for index in 0..list.len() {
            let holds = match self {
                Self::Number(scale) => test(Value::Rank(scale.rank(list.bits(index)))),
                Self::Struct(rest) => rest.any(list.structure(index)?, test)?,
                _ => self.any(list.pointer(index)?, test)?,
            };
            if holds {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn find_entry<'a>(
    map: Pointer<'a>,
    size: ElementSize,
    key_index: u32,
    key: &str,
) -> Result<Option<StructReader<'a>>, WireError> {
    let Some(entries) = map.list()?.map(|list| list.expect(size)).transpose()? else { return Ok(None) };
    for index in 0..entries.len() {
        let entry = entries.structure(index)?;
        if entry.pointer(key_index)?.list()?.map(ListReader::text_bytes).transpose()? == Some(key.as_bytes())
        {
            return Ok(Some(entry));
        }
    }
    Ok(None)
}
