//! Scans, searches and changes, whose records JavaScript takes in batches.

use std::collections::BTreeMap;
use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use napi::{Env, Unknown};

use crate::changes::Changes;
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::tape::Tape;
use crate::threads::drop_in_background;
use crate::values::{argument, create, handle_of, unsigned};
use crate::{Addon, terms};

pub(crate) type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;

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
    open: BTreeMap<usize, Open>,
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
    [older, newer, type_name, is_deep]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let state = |handle| addon.states.borrow().state(handle_of(handle)?).cloned();
    let changes =
        Changes::find([state(older)?, state(newer)?], &argument::<String>(type_name)?, argument(is_deep)?)?;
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

/// Returns a cursor in the rows that `find` returns.
pub(crate) fn open_search<'c>(
    addon: &Addon,
    env: &'c Env,
    state: Unknown<'_>,
    find: impl FnOnce(&State) -> Result<Rows<'_>>,
) -> Result<Unknown<'c>> {
    let state = Arc::clone(addon.states.borrow().state(handle_of(state)?)?);
    let cursor = Cursor::try_new(state, |state| find(state))?;
    addon.cursors.borrow_mut().insert(env, Open::Search(cursor))
}

pub(crate) fn search<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, type_name, terms, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    open_search(addon, env, state, |state| {
        Ok(Box::new(terms::search(state, &argument::<String>(type_name)?, terms)?.rows()?))
    })
}

pub(crate) fn count<'c>(
    addon: &Addon,
    env: &'c Env,
    [state, type_name, terms, _]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let state = Arc::clone(addon.states.borrow().state(handle_of(state)?)?);
    unsigned(env, terms::search(&state, &argument::<String>(type_name)?, terms)?.count())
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
