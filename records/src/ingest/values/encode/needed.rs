//! Refuses a record or an object that lacks a member whose field would read as zero.

use hollowcast::internal::wire::{DynamicStruct, DynamicValue};
use hollowcast::schema::{Field, FieldKind, StructIndex, Type};

use super::missing::Given;
use super::record::{Target, refused};
use crate::ingest::bytes::Fault;
use crate::ingest::rows::json_lines::Value;

impl Target<'_> {
    /// Checks an object and all objects within it. In a merge, `stored` is the object that supplies what it lacks.
    pub(super) fn refuse_zeroed<'v>(
        &self,
        structure: StructIndex,
        members: impl Iterator<Item = (&'v str, Value<'v>)>,
        stored: Option<DynamicStruct<'_>>,
    ) -> Result<(), Fault> {
        let definition = self.schema().structure(structure);
        let is_needed = |field: &Field| {
            self.needed_members.iter().any(|(owner, name)| *owner == definition.name && *name == field.name)
        };
        for (field, value) in definition.fields.iter().zip(Given::new(definition, members).values) {
            let result = match value {
                Some(value) => self.refuse_zeroed_field(field, value, stored),
                None if stored.is_none() && is_needed(field) => Err(Fault::value(
                    "a value, because the field cannot be null and has no stored default",
                    "none",
                )),
                None => Ok(()),
            };
            result.map_err(|fault| fault.within(field.shown_name()))?;
        }
        Ok(())
    }

    fn refuse_zeroed_field(
        &self,
        field: &Field,
        value: Value<'_>,
        holder: Option<DynamicStruct<'_>>,
    ) -> Result<(), Fault> {
        let stored = || match holder.map(|holder| holder.value(field)).transpose().map_err(refused)? {
            Some(DynamicValue::Struct(stored)) => Ok::<_, Fault>(Some(stored)),
            _ => Ok(None),
        };
        match (&field.kind, value) {
            (FieldKind::Group(group), _) if let Some(inner) = self.schema().optional_value(*group) => {
                self.refuse_zeroed_field(inner, value, stored()?)
            }
            (
                FieldKind::Group(inner) | FieldKind::Slot { value_type: Type::Struct(inner), .. },
                Value::Object(members),
            ) => self.refuse_zeroed(*inner, members.into_iter(), stored()?),
            (FieldKind::Slot { value_type, .. }, _) => self.refuse_zeroed_value(value_type, value),
            (FieldKind::Group(_), _) => Ok(()),
        }
    }

    /// Checks a list, a map or one of their elements. A merge replaces these as a whole.
    fn refuse_zeroed_value(&self, value_type: &Type, value: Value<'_>) -> Result<(), Fault> {
        match (value_type, value) {
            (Type::Struct(inner), Value::Object(members)) => {
                self.refuse_zeroed(*inner, members.into_iter(), None)
            }
            (Type::List(element), Value::List(elements)) => {
                (0..).zip(elements).try_for_each(|(index, value): (u32, _)| {
                    self.refuse_zeroed_value(element, value).map_err(|fault| fault.within(&index))
                })
            }
            (Type::List(element), Value::Object(members))
                if let Type::Struct(entry) = **element
                    && let [_, field] = &self.schema().structure(entry).fields[..] =>
            {
                members.into_iter().try_for_each(|(key, value)| {
                    self.refuse_zeroed_field(field, value, None).map_err(|fault| fault.within(key))
                })
            }
            _ => Ok(()),
        }
    }
}
