//! Reads one index alone. Unlike a search, this finds a record once for each key that matches.

use std::ops::Bound::Included;

use hollowcast::State;
use hollowcast::state::{Index, IndexValue, IntervalIndex, Row};
use napi::bindgen_prelude::{Array, JsObjectValue};
use napi::{Env, Unknown};

use crate::Addon;
use crate::cursors::{Rows, open_search};
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::keys::Searched;
use crate::terms::bounds;
use crate::values::{argument, create, handle_of};

pub(crate) fn first<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, index, key, projection]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (searched, states) = (Searched::new(key)?, addon.states.borrow());
    let state = states.state(handle_of(state)?)?;
    let (projections, position) = (addon.projections.borrow(), handle_of(index)?);
    let found = if let Some(index) = intervals_at(state, position) {
        let (equal, point) = searched.point(index)?;
        index.get_for(&equal, point)
    } else {
        state.indexes()[position].get(&searched.values())
    };
    let Some(row) = found.map_err(Failure::of)? else { return create(env, ()) };
    let projection = projections.get(handle_of(projection)?)?;
    addon.tapes.send(env, |tape| projection.write_row(tape, row))
}

pub(crate) fn find<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, index, key, is_reverse]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (searched, position, is_reverse) =
        (Searched::new(key)?, handle_of(index)?, argument::<bool>(is_reverse)?);
    open_search(addon, env, state, |state| {
        if !is_reverse && let Some(intervals) = intervals_at(state, position) {
            let (equal, point) = searched.point(intervals)?;
            // The iterator of the library cannot outlive the value.
            let rows: Vec<_> = intervals.find_for(&equal, point).map_err(Failure::of)?.collect();
            return Ok(Box::new(rows.into_iter()));
        }
        let (index, key) = (ordered_at(state, position)?, searched.values());
        let rows = match key.last() {
            _ if !is_reverse => index.find(&key).map(|rows| Box::new(rows) as Rows<'_>),
            // Only ranges and prefixes have a direction. Other values than these are no prefix, but NaN is no bound.
            Some(IndexValue::Text(_) | IndexValue::Data(_)) => {
                index.range(Included(&key[..]), Included(&key[..])).map(|rows| directed(rows, true))
            }
            _ => index.starting_with(&key).map(|rows| directed(rows, true)),
        };
        rows.map_err(Failure::of)
    })
}

pub(crate) fn starting_with<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, index, key, is_reverse]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let searched = Searched::new(key)?;
    open_search(addon, env, state, |state| {
        let rows = ordered_at(state, handle_of(index)?)?.starting_with(&searched.values());
        Ok(directed(rows.map_err(Failure::of)?, argument(is_reverse)?))
    })
}

pub(crate) fn range<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, index, ends, is_reverse]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let ends = argument::<Array<'_>>(ends)?;
    let (from, to) = (Searched::new(ends.get_element(0)?)?, Searched::new(ends.get_element(1)?)?);
    let (from, to) = (from.values(), to.values());
    let (from, to) = bounds(&from, &to);
    open_search(addon, env, state, |state| {
        let rows = ordered_at(state, handle_of(index)?)?.range(from, to);
        Ok(directed(rows.map_err(Failure::of)?, argument(is_reverse)?))
    })
}

/// Returns the index at a position if it is one of intervals. Their positions follow those of the others.
fn intervals_at(state: &State, position: usize) -> Option<&IntervalIndex> {
    state.interval_indexes().get(position.checked_sub(state.indexes().len())?)
}

fn ordered_at(state: &State, position: usize) -> Result<&Index> {
    let Some(intervals) = intervals_at(state, position) else { return Ok(&state.indexes()[position]) };
    let name = intervals.definition().name();
    Err(Failure::new("INVALID", format!("index {name}: it has intervals; call get or find")))
}

fn directed<'s>(rows: impl DoubleEndedIterator<Item = Row<'s>> + 's, is_reverse: bool) -> Rows<'s> {
    if is_reverse { Box::new(rows.rev()) } else { Box::new(rows) }
}
