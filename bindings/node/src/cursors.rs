//! Scans, searches and changes, whose records JavaScript takes in batches.

use std::collections::HashMap;
use std::ops::Bound;
use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::state::{Index, IndexError, Row};
use napi::bindgen_prelude::{Array, JsObjectValue};
use napi::{Env, Unknown};

use crate::Addon;
use crate::changes::Changes;
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::keys::Searched;
use crate::states::intervals_at;
use crate::tape::Tape;
use crate::threads::drop_in_background;
use crate::values::{argument, as_a, create, handle_of, unsigned};

type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;

self_cell::self_cell!(
    struct Cursor {
        owner: Arc<State>,
        #[not_covariant]
        dependent: Rows,
    }
);

enum Open {
    /// Reads plain rows if the host has them, which is faster.
    Scan(Cursor),
    Search(Cursor),
    Changes(Changes),
}

/// A handle is never used again, so a cursor can be ended twice.
#[derive(Default)]
pub(crate) struct Cursors {
    open: HashMap<usize, Open>,
    last: usize,
}

impl Cursors {
    fn insert<'c>(&mut self, env: &'c Env, open: Open) -> Result<Unknown<'c>> {
        self.last += 1;
        self.open.insert(self.last, open);
        unsigned(env, self.last as u64)
    }

    fn end(&mut self, handle: usize) {
        let release = |state| Arc::into_inner(state).into_iter().for_each(drop_in_background::<State>);
        match self.open.remove(&handle) {
            Some(Open::Scan(cursor) | Open::Search(cursor)) => release(cursor.into_owner()),
            Some(Open::Changes(changes)) => changes.into_states().into_iter().for_each(release),
            None => (),
        }
    }
}

pub(crate) fn changes<'c>(
    addon: &Addon,
    env: &'c Env,
    [older, newer, type_name, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let state = |handle| addon.states.borrow().state(handle_of(handle)?).cloned();
    let changes = Changes::find([state(older)?, state(newer)?], as_a(type_name).unwrap_or_default())?;
    addon.cursors.borrow_mut().insert(env, Open::Changes(changes))
}

pub(crate) fn scan<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, table, ..]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (states, table) = (addon.states.borrow(), handle_of(table)?);
    let state = states.state(handle_of(state)?)?;
    let cursor = Cursor::new(Arc::clone(state), |state| Box::new(state.tables()[table].rows()));
    addon.cursors.borrow_mut().insert(env, Open::Scan(cursor))
}

pub(crate) fn search<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, index, how, keys]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let key = |at| Searched::new(argument::<Array<'_>>(keys)?.get_element(at)?);
    let how = argument::<String>(how)?;
    let search = match how.trim_end_matches(" reverse") {
        "find" => Search::Equal(key(0)?),
        "startingWith" => Search::StartingWith(key(0)?),
        _ => Search::Range(key(0)?, key(1)?),
    };
    let is_reverse = how.ends_with(" reverse");
    let (states, index) = (addon.states.borrow(), handle_of(index)?);
    let state = states.state(handle_of(state)?)?;
    if let Some(intervals) = intervals_at(state, index) {
        let Search::Equal(key) = search else {
            let name = intervals.definition().name();
            return Err(Failure::new("INVALID", format!("index {name}: it has intervals; call get or find")));
        };
        let cursor = Cursor::try_new(Arc::clone(state), |state| {
            let intervals = intervals_at(state, index).expect("the state is the same");
            let (equal, point) = key.point(intervals)?;
            // The iterator of the library cannot outlive the value.
            let rows: Vec<_> = intervals.find_for(&equal, point).map_err(Failure::of)?.collect();
            Ok::<Rows<'_>, Failure>(Box::new(rows.into_iter()))
        });
        return addon.cursors.borrow_mut().insert(env, Open::Search(cursor?));
    }
    let cursor = Cursor::try_new(Arc::clone(state), |state| search.rows(&state.indexes()[index], is_reverse));
    addon.cursors.borrow_mut().insert(env, Open::Search(cursor.map_err(Failure::of)?))
}

enum Search {
    Equal(Searched),
    StartingWith(Searched),
    /// A bound without values is none.
    Range(Searched, Searched),
}

impl Search {
    fn rows<'s>(&self, index: &'s Index, is_reverse: bool) -> std::result::Result<Rows<'s>, IndexError> {
        Ok(match self {
            Self::Equal(key) => Box::new(index.find(&key.values())?),
            Self::StartingWith(key) => directed(index.starting_with(&key.values())?, is_reverse),
            Self::Range(from, to) => {
                let (from, to) = (from.values(), to.values());
                let from = if from.is_empty() { Bound::Unbounded } else { Bound::Included(&from[..]) };
                let to = if to.is_empty() { Bound::Unbounded } else { Bound::Excluded(&to[..]) };
                directed(index.range(from, to)?, is_reverse)
            }
        })
    }
}

fn directed<'s>(rows: impl DoubleEndedIterator<Item = Row<'s>> + 's, is_reverse: bool) -> Rows<'s> {
    if is_reverse { Box::new(rows.rev()) } else { Box::new(rows) }
}

/// Sends a batch of up to `count` records or changes. The cursor ends after its last batch, or an error.
pub(crate) fn next<'c>(
    addon: &Addon,
    env: &'c Env,
    [cursor, count, projection, older_projection]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let (handle, count, mut cursors) = (handle_of(cursor)?, handle_of(count)?, addon.cursors.borrow_mut());
    let open = cursors.open.get_mut(&handle).ok_or_else(|| Failure::internal("the cursor has ended"))?;
    let projections = addon.projections.borrow();
    let projection_at = |handle| projections.get(handle_of(handle)?);
    let mut has_more = false;
    let batch = addon.tapes.send(env, |tape| {
        has_more = match open {
            Open::Scan(cursor) => cursor.with_dependent_mut(|_, rows| {
                let projection = projection_at(projection)?;
                write_batch(tape, rows, count, |tape, row| {
                    row.with_scanned(&projection.wanted, |record| projection.write(tape, record))
                })
            }),
            Open::Search(cursor) => cursor.with_dependent_mut(|_, rows| {
                let projection = projection_at(projection)?;
                write_batch(tape, rows, count, |tape, row| projection.write_row(tape, row))
            }),
            Open::Changes(changes) => {
                changes.next(tape, count, [older_projection, projection].map(|side| projection_at(side).ok()))
            }
        }?;
        Ok(())
    });
    if !has_more || batch.is_err() {
        cursors.end(handle);
    }
    batch
}

/// Writes up to `count` items, each after a set flag. An unset flag ends them. A last flag and the result
/// tell whether more may follow.
pub(crate) fn write_batch<'c, T>(
    tape: &mut Tape<'c>,
    mut items: impl Iterator<Item = T>,
    count: usize,
    write: impl Fn(&mut Tape<'c>, T) -> Result<()>,
) -> Result<bool> {
    let mut written = 0;
    let has_more = loop {
        if written == count || tape.is_full() {
            break true;
        }
        let Some(item) = items.next() else { break false };
        tape.flag(true);
        write(tape, item)?;
        written += 1;
    };
    tape.flag(false);
    tape.flag(has_more);
    Ok(has_more)
}

pub(crate) fn end<'c>(addon: &Addon, env: &'c Env, [cursor, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    addon.cursors.borrow_mut().end(handle_of(cursor)?);
    create(env, ())
}
