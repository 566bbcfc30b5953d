//! What JavaScript reads of each record: all fields, some of them, or the value of one.

use std::sync::Arc;

use hollowcast::internal::format::sections::packed::Wanted;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tools::conversion::{Allowance, FieldPlan, PlannedStruct, PlannedValue};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Schema;
use hollowcast::state::Row;
use napi::bindgen_prelude::Null;
use napi::{Env, Unknown};

use crate::Addon;
use crate::description::inner_struct;
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::states::structure_of;
use crate::tape::{CompiledSchema, Tape};
use crate::values::{argument, buffer, create, handle_of, signed, unsigned};

/// The compiled read of one table. It keeps neither the state nor any value in memory.
pub(crate) struct Projection {
    /// The handle of the state, which JavaScript holds for as long as the projection.
    pub(crate) state: usize,
    /// The position of the table in its state.
    pub(crate) table: usize,
    pub(crate) wanted: Wanted,
    compiled: Arc<CompiledSchema>,
    /// The selected fields of the record, or the way to a single field.
    fields: Vec<FieldPlan>,
}

impl Projection {
    /// Writes the selected fields of a record.
    #[inline]
    pub(crate) fn write(&self, tape: &mut Tape<'_>, record: StructReader<'_>) -> Result<()> {
        tape.record(&self.compiled, &self.fields, record)
    }

    /// As [`Projection::write`], from the packed form of a row if it has one.
    pub(crate) fn write_row(&self, tape: &mut Tape<'_>, row: Row<'_>) -> Result<()> {
        row.with_pointers(&self.wanted, |record| self.write(tape, record))
    }

    /// Returns the value at the end of the way. Only a struct or a list needs a tape.
    #[inline(always)]
    pub(crate) fn field<'c>(
        &self,
        addon: &Addon,
        env: &'c Env,
        record: StructReader<'_>,
    ) -> Result<Unknown<'c>> {
        let (mut holder, mut allowance) = (PlannedStruct::record(record)?, Allowance::RECORD);
        for (step, field) in self.fields.iter().enumerate() {
            if !holder.has(field) {
                break;
            }
            match holder.get(field, &mut allowance)? {
                PlannedValue::Struct(_, inner) if step + 1 < self.fields.len() => holder = inner,
                PlannedValue::Struct(..) | PlannedValue::List(_) => {
                    return addon.tapes.send(env, |tape| tape.field(&self.compiled, holder, field));
                }
                value => return single_value(env, &self.compiled.schema, value),
            }
        }
        create(env, Null)
    }
}

/// A handle is a position here. It is used again after JavaScript has released it.
#[derive(Default)]
pub(crate) struct Projections {
    slots: Vec<Option<Projection>>,
    free: Vec<usize>,
}

impl Projections {
    #[inline(always)]
    pub(crate) fn get(&self, handle: usize) -> Result<&Projection> {
        let found = self.slots.get(handle).and_then(Option::as_ref);
        found.ok_or_else(|| Failure::internal("the projection was released"))
    }

    fn add(&mut self, projection: Projection) -> usize {
        let handle = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.slots[handle] = Some(projection);
        handle
    }
}

/// Compiles the fields at some positions of a record. On a path, each position is within the field before.
pub(crate) fn project<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, table, positions, is_path]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (states, held, table) = (addon.states.borrow(), handle_of(state)?, handle_of(table)?);
    let (state, compiled) = (states.state(held)?, states.compiled(held)?);
    let (schema, is_path) = (state.schema(), argument::<bool>(is_path)?);
    let mut parent = structure_of(state, state.tables()[table].name());
    let (mut fields, mut top_level) = (Vec::new(), Vec::new());
    for (step, position) in argument::<Vec<u32>>(positions)?.into_iter().enumerate() {
        let position = position as usize;
        let field = &schema.structure(parent).fields[position];
        fields.push(compiled.plan.fields(parent)[position].clone());
        if step == 0 || !is_path {
            top_level.push(field);
        }
        if is_path && let Some(inner) = inner_struct(schema, field) {
            parent = inner;
        }
    }
    let is_whole = !is_path && fields.len() == schema.structure(parent).fields.len();
    let wanted = if is_whole { Wanted::ALL } else { state.tables()[table].wanted(schema, top_level) };
    let handle =
        addon.projections.borrow_mut().add(Projection { state: held, table, wanted, compiled, fields });
    unsigned(env, handle as u64)
}

pub(crate) fn release<'c>(addon: &Addon, env: &'c Env, [handle, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    let (handle, mut projections) = (handle_of(handle)?, addon.projections.borrow_mut());
    if projections.slots.get_mut(handle).and_then(Option::take).is_some() {
        projections.free.push(handle);
    }
    create(env, ())
}

/// Creates a value that is neither a struct nor a list.
#[inline(always)]
fn single_value<'c>(env: &'c Env, schema: &Schema, value: PlannedValue<'_>) -> Result<Unknown<'c>> {
    match value {
        PlannedValue::Null => create(env, Null),
        PlannedValue::Bool(value) => create(env, value),
        PlannedValue::Signed(number) => signed(env, number),
        PlannedValue::Unsigned(number) => unsigned(env, number),
        PlannedValue::Float(number) => create(env, number),
        PlannedValue::Text(text) => create(env, text.to_str()?),
        PlannedValue::Data(bytes) => buffer(env, bytes),
        PlannedValue::Enum(index, number) => {
            match schema.enumeration(index).enumerants.get(usize::from(number)) {
                Some(name) => create(env, name.as_str()),
                None => create(env, number),
            }
        }
        PlannedValue::Struct(..) | PlannedValue::List(_) => unreachable!("these are sent on a tape"),
    }
}
