//! Fields that a record lacks: they keep their stored values, or the record is refused (keeps semantics 9).

use hollowcast::internal::prelude::*;
use hollowcast::internal::schema::{cannot_be_null, needs_value};
use hollowcast::internal::wire::{DynamicStruct, DynamicValue, StructPosition};
use hollowcast::schema::{Field, FieldKind, StructDefinition, Type};
use hollowcast::state::{Row, Table};

use super::record::{RecordEncoder, Target, refused};
use super::structure::find;
use crate::ingest::bytes::{Fault, MissingFields};
use crate::ingest::rows::json_lines::{Members, Value};

/// A stored struct or group, and the copy of its struct in the builder.
type Stored<'s> = (DynamicStruct<'s>, StructPosition);

/// The values that a file gives to the fields of a struct.
pub(super) struct Given<'s, 'v> {
    definition: &'s StructDefinition,
    /// In the order of the fields.
    pub(super) values: Vec<Option<Value<'v>>>,
    has_union_member: bool,
}

impl<'s, 'v> Given<'s, 'v> {
    pub(super) fn new(
        definition: &'s StructDefinition,
        members: impl Iterator<Item = (&'v str, Value<'v>)>,
    ) -> Self {
        let mut given =
            Self { definition, values: vec![None; definition.fields.len()], has_union_member: false };
        let mut cursor = 0;
        for (name, value) in members {
            if let Some(at) = find(definition, cursor, name) {
                cursor = at + 1;
                given.values[at] = Some(value);
                given.has_union_member |= definition.fields[at].discriminant.is_some();
            }
        }
        given
    }

    /// Whether the value of a field is unknown. A member of a union stands for all of them.
    fn lacks(&self, at: usize) -> bool {
        let field = &self.definition.fields[at];
        match field.discriminant {
            Some(_) => !self.has_union_member,
            None => self.values[at].is_none() && field.value_type() != Some(&Type::Void),
        }
    }

    fn refuse_missing(&self, target: &Target<'_>) -> Result<(), Fault> {
        let missing =
            (0..self.values.len()).filter(|at| self.lacks(*at)).map(|at| &self.definition.fields[at]);
        let missing =
            missing.filter(|field| target.optional_fields.iter().all(|it| it != field.shown_name()));
        let (mut fields, mut required) = (Vec::new(), Vec::new());
        for field in missing {
            fields.push(field.shown_name().to_owned());
            if cannot_be_null(field) || needs_value(target.schema(), field) {
                required.push(field.shown_name().to_owned());
            }
        }
        if fields.is_empty() {
            return Ok(());
        }
        let is_merge = target.options.merge_into.is_some();
        Err(Fault::Refused(MissingFields { fields, required, is_merge }.into()))
    }
}

impl<'t> RecordEncoder<'t> {
    /// Completes the record to which `members` were written, with its partition columns and as the options say.
    #[inline]
    pub(super) fn complete<'v>(
        &mut self,
        root: StructPosition,
        members: impl Iterator<Item = (&'v str, Value<'v>)> + Clone,
    ) -> Result<(), Fault>
    where
        't: 'v,
    {
        let (target, options) = (self.target, self.target.options);
        for column in target.partition {
            if members.clone().all(|(name, _)| name != column.name) {
                self.partition_column(root, column).map_err(|fault| fault.within(&column.name))?;
            }
        }
        let partition =
            target.partition.iter().map(|column| -> (&'v str, Value<'v>) { (&column.name, Value::Null) });
        let members = partition.chain(members);
        let structure = target.record_type.structure;
        let given = || Given::new(target.schema().structure(structure), members.clone());
        let refuse_zeroed = |stored: Option<DynamicStruct<'_>>| match target.needed_members[..] {
            [] => Ok(()),
            _ => target.refuse_zeroed(structure, members.clone(), stored),
        };
        if let Some(table) = options.merge_into
            && let Some(row) = self.stored_row(table)?
        {
            return row.with_whole(|record| {
                let stored =
                    DynamicStruct::new(target.schema(), structure, record.undamaged().map_err(refused)?);
                refuse_zeroed(Some(stored))?;
                self.merge(root, &given(), stored)
            });
        }
        if options.needs_all_fields {
            given().refuse_missing(target)?;
        }
        refuse_zeroed(None)
    }

    /// Finds the record of `table` that has the key of the current one.
    fn stored_row<'r>(&mut self, table: &'r Table) -> Result<Option<Row<'r>>, Fault> {
        self.data.clear();
        table.keys().write_bytes(self.builder.reader(), &mut self.data).map_err(refused)?;
        Ok(table.get_bytes(&self.data))
    }

    /// Gives a struct the stored values of the fields that are not given.
    fn merge(
        &mut self,
        position: StructPosition,
        given: &Given<'t, '_>,
        stored: DynamicStruct<'_>,
    ) -> Result<(), Fault> {
        let copy = self.builder.add_copy(stored.reader()).map_err(refused)?;
        self.keep(position, given, (stored, copy))
    }

    /// Runs [`RecordEncoder::merge`] for a struct or group that the builder has a copy of.
    fn keep(
        &mut self,
        position: StructPosition,
        given: &Given<'t, '_>,
        (stored, copy): Stored<'_>,
    ) -> Result<(), Fault> {
        for (at, field) in
            given.definition.fields.iter().enumerate().filter(|(_, field)| stored.is_set(field))
        {
            match given.values[at] {
                Some(Value::Object(members)) => self
                    .keep_within(position, field, members, (stored, copy))
                    .map_err(|fault| fault.within(field.shown_name()))?,
                _ if given.lacks(at) => {
                    self.builder.copy_field(self.target.schema(), (given.definition, field), copy, position);
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Merges `members` into the stored object of a field.
    fn keep_within(
        &mut self,
        position: StructPosition,
        field: &'t Field,
        members: Members<'_>,
        (holder, copy): Stored<'_>,
    ) -> Result<(), Fault> {
        // A map or a value of JSON is replaced as a whole.
        let DynamicValue::Struct(stored) = holder.value(field).map_err(refused)? else { return Ok(()) };
        let schema = self.target.schema();
        let given = |structure| Given::new(schema.structure(structure), members.into_iter());
        match field.kind {
            FieldKind::Group(group) => match self.target.schema().optional_value(group) {
                Some(value) => self.keep_within(position, value, members, (stored, copy)),
                None => self.keep(position, &given(group), (stored, copy)),
            },
            FieldKind::Slot { offset, value_type: Type::Struct(structure), .. } => {
                // The position of the written struct is no longer known, so it is written again.
                let pointer = self.builder.pointer(position, offset);
                let position = self.structure(pointer, structure, members)?;
                match self.builder.copied_struct(copy, offset) {
                    Some(copy) => self.keep(position, &given(structure), (stored, copy)),
                    // The stored value is the field's default.
                    None => self.merge(position, &given(structure), stored),
                }
            }
            FieldKind::Slot { .. } => Ok(()),
        }
    }
}
