//! The states that JavaScript holds, and lookups in them.

use std::cell::OnceCell;
use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::StructIndex;
use napi::{Env, Unknown};

use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::projections::Projection;
use crate::tape::CompiledSchema;
use crate::threads::drop_in_background;
use crate::values::{argument, create, handle_of, unsigned};
use crate::{Addon, description, keys};

/// A handle is a position here. It is used again after JavaScript has released it.
#[derive(Default)]
pub(crate) struct States(Vec<Option<Held>>);

struct Held {
    state: Arc<State>,
    compiled: OnceCell<Arc<CompiledSchema>>,
}

impl States {
    /// Holds a state until JavaScript releases it, and describes it.
    pub(crate) fn add(&mut self, state: Arc<State>) -> serde_json::Value {
        let handle = self.0.iter().position(Option::is_none).unwrap_or_else(|| {
            self.0.push(None);
            self.0.len() - 1
        });
        let description = description::of_state(&state, handle);
        self.0[handle] = Some(Held { state, compiled: OnceCell::new() });
        description
    }

    pub(crate) fn compiled(&self, handle: usize) -> Result<Arc<CompiledSchema>> {
        let Held { state, compiled } = self.held(handle)?;
        Ok(Arc::clone(compiled.get_or_init(|| Arc::new(CompiledSchema::new(state.schema())))))
    }

    #[inline(always)]
    pub(crate) fn state(&self, handle: usize) -> Result<&Arc<State>> {
        Ok(&self.held(handle)?.state)
    }

    #[inline(always)]
    fn held(&self, handle: usize) -> Result<&Held> {
        self.0.get(handle).and_then(Option::as_ref).ok_or_else(released)
    }
}

#[cold]
fn released() -> Failure {
    Failure::internal("the state was released")
}

/// Returns the struct of the records of a type.
pub(crate) fn structure_of(state: &State, type_name: &str) -> StructIndex {
    let index = state.schema().find_type(type_name).expect("tables and indexes are of types of their schema");
    state.schema().record_type(index).structure
}

pub(crate) fn name_fields<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, table, names, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let names = serde_json::from_str(&argument::<String>(names)?).map_err(Failure::wrong_type)?;
    let state = Arc::clone(addon.states.borrow().state(handle_of(state)?)?);
    state.name_fields(state.tables()[handle_of(table)?].name(), names);
    create(env, ())
}

pub(crate) fn read<'c>(addon: &Addon, env: &'c Env, arguments: Arguments<'c>) -> Result<Unknown<'c>> {
    look_up(addon, env, arguments, |projection, record| {
        addon.tapes.send(env, |tape| projection.write(tape, record))
    })
}

pub(crate) fn read_field<'c>(addon: &Addon, env: &'c Env, arguments: Arguments<'c>) -> Result<Unknown<'c>> {
    look_up(addon, env, arguments, |projection, record| projection.field(addon, env, record))
}

/// Passes the record with a key to `convert`, or returns undefined.
#[inline(always)]
fn look_up<'c>(
    addon: &Addon,
    env: &'c Env,
    [projection, key, ..]: Arguments<'c>,
    convert: impl FnOnce(&Projection, StructReader<'_>) -> Result<Unknown<'c>>,
) -> Result<Unknown<'c>> {
    let (states, projections) = (addon.states.borrow(), addon.projections.borrow());
    let projection = projections.get(handle_of(projection)?)?;
    let state = states.state(projection.state)?;
    let table = &state.tables()[projection.table];
    let found = keys::find(
        addon,
        state.schema(),
        table,
        key,
        #[inline(always)]
        |bytes| table.read_by_key(bytes, &projection.wanted, |record| convert(projection, record)),
    );
    found?.unwrap_or_else(|| create(env, ()))
}

pub(crate) fn has<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, table, key, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let states = addon.states.borrow();
    let state = states.state(handle_of(state)?)?;
    let table = &state.tables()[handle_of(table)?];
    create(env, keys::find(addon, state.schema(), table, key, |bytes| table.get_bytes(bytes))?.is_some())
}

pub(crate) fn part_of<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, table, key, count]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let states = addon.states.borrow();
    let state = states.state(handle_of(state)?)?;
    let table = &state.tables()[handle_of(table)?];
    let part = keys::part_of(state.schema(), table, key, handle_of(count)? as u32)?;
    unsigned(env, part.index().into())
}

pub(crate) fn release<'c>(addon: &Addon, env: &'c Env, [state, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    drop_in_background(addon.states.borrow_mut().0.get_mut(handle_of(state)?).and_then(Option::take));
    create(env, ())
}

pub(crate) fn adjust_memory<'c>(_: &Addon, env: &'c Env, [bytes, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    env.adjust_external_memory(argument(bytes)?)?;
    create(env, ())
}
