//! Fields that a record lacks: they keep their stored values, or the record is refused (keeps semantics 9).

use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructPosition;
use hollowcast::schema::{Field, FieldKind, StructDefinition, Type};
use hollowcast::state::Table;
use hollowcast::tools::json::JsonPrinter;

use super::record::{RecordEncoder, refused};
use super::structure::find;
use crate::ingest::bytes::{Fault, MissingFields};
use crate::ingest::rows::json_lines::{JsonParser, MAX_LINE, Members, Value};

/// The values that a file gives to the fields of a struct.
struct Given<'s, 'v> {
    definition: &'s StructDefinition,
    /// In the order of the fields.
    values: Vec<Option<Value<'v>>>,
    has_union_member: bool,
}

impl<'s, 'v> Given<'s, 'v> {
    fn new(definition: &'s StructDefinition, members: impl Iterator<Item = (&'v str, Value<'v>)>) -> Self {
        let mut given =
            Self { definition, values: vec![None; definition.fields.len()], has_union_member: false };
        for (cursor, (name, value)) in members.enumerate() {
            if let Some(at) = find(definition, cursor, name) {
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

    fn refuse_missing(&self, optional: &[String], is_merge: bool) -> Result<(), Fault> {
        let missing = (0..self.values.len()).filter(|at| self.lacks(*at));
        let missing = missing.map(|at| self.definition.fields[at].shown_name());
        let missing: Vec<_> =
            missing.filter(|name| optional.iter().all(|field| field != name)).map(str::to_owned).collect();
        if missing.is_empty() {
            return Ok(());
        }
        Err(Fault::Refused(MissingFields { fields: missing, is_merge }.into()))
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
        let given = || Given::new(target.schema().structure(target.record_type.structure), members);
        if let Some(table) = options.merge_into
            && let Some(stored) = self.stored_json(table)?
        {
            let mut parser = JsonParser::default();
            let stored = parser.parse(&stored)?.expect("a printed record is not empty");
            return self.keep(root, &given(), stored.members());
        }
        if options.needs_all_fields {
            given().refuse_missing(target.optional_fields, options.merge_into.is_some())
        } else {
            Ok(())
        }
    }

    /// Prints the record of `table` that has the key of the current one.
    fn stored_json(&self, table: &Table) -> Result<Option<Vec<u8>>, Fault> {
        let (mut key, mut json) = (Vec::new(), Vec::new());
        table.keys().write_bytes(self.builder.reader(), &mut key).map_err(refused)?;
        let Some(row) = table.get_bytes(&key) else { return Ok(None) };
        let printer = self.target.printer.get_or_init(|| JsonPrinter::new(self.target.schema()));
        row.with_whole(|record| printer.print(self.target.record_type.structure, record, &mut json))
            .map_err(refused)?;
        if json.len() > MAX_LINE {
            return Err(invalid(format!(
                "the stored record has more than {MAX_LINE} bytes of JSON: replace it as a whole"
            )));
        }
        Ok(Some(json))
    }

    /// Writes the stored values of the fields that are not given.
    fn keep(
        &mut self,
        position: StructPosition,
        given: &Given<'t, '_>,
        stored: Members<'_>,
    ) -> Result<(), Fault> {
        for (cursor, (name, value)) in stored.into_iter().enumerate() {
            let at = find(given.definition, cursor, name).expect("a printed member has a field");
            let field = &given.definition.fields[at];
            let kept = match (given.values[at], value) {
                (Some(Value::Object(members)), Value::Object(stored)) => {
                    self.keep_within(position, field, members, stored)
                }
                _ if given.lacks(at) => self.field(position, given.definition, field, value),
                _ => Ok(()),
            };
            kept.map_err(|fault| fault.within(name))?;
        }
        Ok(())
    }

    /// Merges `members` into the stored object of a field.
    fn keep_within(
        &mut self,
        position: StructPosition,
        field: &'t Field,
        members: Members<'_>,
        stored: Members<'_>,
    ) -> Result<(), Fault> {
        let schema = self.target.schema();
        let (position, structure) = match field.kind {
            FieldKind::Group(group) => match self.target.optional_value(group) {
                Some(value) => return self.keep_within(position, value, members, stored),
                None => (position, group),
            },
            FieldKind::Slot { offset, value_type: Type::Struct(structure), .. } => {
                // The position of the written struct is no longer known, so it is written again.
                let pointer = self.builder.pointer(position, offset);
                (self.structure(pointer, structure, members)?, structure)
            }
            // A map or a value of JSON is replaced as a whole.
            FieldKind::Slot { .. } => return Ok(()),
        };
        self.keep(position, &Given::new(schema.structure(structure), members.into_iter()), stored)
    }
}

fn invalid(problem: String) -> Fault {
    Fault::Refused(hollowcast::Error::new(hollowcast::ErrorKind::Invalid, problem))
}
