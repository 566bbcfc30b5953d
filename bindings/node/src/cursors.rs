//! Scans, searches and changes, whose records JavaScript takes in batches.

use std::collections::HashMap;
use std::ops::Bound;
use std::sync::Arc;

use hollowcast::State;
use hollowcast::dynamic::DynamicStruct;
use hollowcast::schema::{Schema, StructIndex};
use hollowcast::state::{Index, IndexError, Row};

use crate::Addon;
use crate::changes::Changes;
use crate::failure::{Failure, Result};
use crate::keys::Searched;
use crate::node_api::{Arguments, Env, Value};
use crate::records::Copier;
use crate::states::{intervals_at, structure_of};
use crate::threads::drop_in_background;

/// A batch ends after this size, so that large records do not fill the heap.
pub(crate) const BATCH_BYTES: usize = 1 << 20;

type Rows<'s> = Box<dyn Iterator<Item = Row<'s>> + 's>;

self_cell::self_cell!(
    struct Cursor {
        owner: Arc<State>,
        #[not_covariant]
        dependent: Rows,
    }
);

enum Open {
    /// Reads plain rows, which is faster.
    Scan(Cursor, StructIndex),
    Search(Cursor, StructIndex),
    Changes(Changes),
}

/// A handle is never used again, so a cursor can be ended twice.
#[derive(Default)]
pub(crate) struct Cursors {
    open: HashMap<usize, Open>,
    last: usize,
}

impl Cursors {
    fn add<'c>(&mut self, env: Env<'c>, cursor: Cursor, type_name: &str) -> Result<Value<'c>> {
        let structure = structure_of(cursor.borrow_owner(), type_name);
        self.insert(env, Open::Search(cursor, structure))
    }

    fn insert<'c>(&mut self, env: Env<'c>, open: Open) -> Result<Value<'c>> {
        self.last += 1;
        self.open.insert(self.last, open);
        env.unsigned(self.last as u64)
    }

    fn end(&mut self, handle: usize) {
        let release = |state| Arc::into_inner(state).into_iter().for_each(drop_in_background::<State>);
        match self.open.remove(&handle) {
            Some(Open::Scan(cursor, _) | Open::Search(cursor, _)) => release(cursor.into_owner()),
            Some(Open::Changes(changes)) => changes.into_states().into_iter().for_each(release),
            None => (),
        }
    }
}

pub(crate) fn changes<'c>(
    addon: &Addon,
    env: Env<'c>,
    [older, newer, type_name, _]: Arguments<'c>,
) -> Result<Value<'c>> {
    let state = |handle| addon.states.borrow().state(env.handle(handle)?).cloned();
    let changes =
        Changes::find([state(older)?, state(newer)?], env.as_string(type_name).unwrap_or_default())?;
    addon.cursors.borrow_mut().insert(env, Open::Changes(changes))
}

pub(crate) fn scan<'c>(addon: &Addon, env: Env<'c>, [state, table, ..]: Arguments<'c>) -> Result<Value<'c>> {
    let (states, table) = (addon.states.borrow(), env.handle(table)?);
    let state = states.state(env.handle(state)?)?;
    let cursor = Cursor::new(Arc::clone(state), |state| Box::new(state.tables()[table].rows()));
    addon
        .cursors
        .borrow_mut()
        .insert(env, Open::Scan(cursor, structure_of(state, state.tables()[table].name())))
}

pub(crate) fn search<'c>(
    addon: &Addon,
    env: Env<'c>,
    [state, index, how, keys]: Arguments<'c>,
) -> Result<Value<'c>> {
    let key = |at| Searched::new(env, env.element(keys, at)?);
    let how = env.as_string(how).unwrap_or_default();
    let search = match how.trim_end_matches(" reverse") {
        "find" => Search::Equal(key(0)?),
        "startingWith" => Search::StartingWith(key(0)?),
        _ => Search::Range(key(0)?, key(1)?),
    };
    let is_reverse = how.ends_with(" reverse");
    let (states, index) = (addon.states.borrow(), env.handle(index)?);
    let state = states.state(env.handle(state)?)?;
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
        return addon.cursors.borrow_mut().add(env, cursor?, intervals.definition().type_name());
    }
    let cursor = Cursor::try_new(Arc::clone(state), |state| search.rows(&state.indexes()[index], is_reverse));
    let type_name = &state.indexes()[index].definition().type_name;
    addon.cursors.borrow_mut().add(env, cursor.map_err(Failure::of)?, type_name)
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

/// Returns up to `count` records. Null follows the last one, and the cursor has then ended.
pub(crate) fn next<'c>(
    addon: &Addon,
    env: Env<'c>,
    [cursor, count, makers, _]: Arguments<'c>,
) -> Result<Value<'c>> {
    let (handle, count, mut cursors) = (env.handle(cursor)?, env.handle(count)?, addon.cursors.borrow_mut());
    let batch =
        match cursors.open.get_mut(&handle).ok_or_else(|| Failure::internal("the cursor has ended"))? {
            Open::Scan(cursor, structure) => next_rows(env, cursor, count, makers, |copier, schema, row| {
                copier.at(DynamicStruct::new(schema, *structure, row.reader()), *structure, &[])
            }),
            Open::Search(cursor, structure) => {
                next_rows(env, cursor, count, makers, |copier, _, row| copier.row(row, *structure, &[]))
            }
            Open::Changes(changes) => changes.next(env, count, makers),
        };
    if !matches!(batch, Ok((_, true))) {
        cursors.end(handle);
    }
    batch.map(|(records, _)| records)
}

fn next_rows<'c>(
    env: Env<'c>,
    cursor: &mut Cursor,
    count: usize,
    makers: Value<'c>,
    copy: impl Fn(&mut Copier<'c, '_>, &Schema, Row<'_>) -> Result<Value<'c>>,
) -> Result<(Value<'c>, bool)> {
    cursor.with_dependent_mut(|state, rows| {
        let (mut copier, mut records) = (Copier::new(env, state.schema(), makers), Vec::with_capacity(count));
        while records.len() < count && copier.bytes < BATCH_BYTES {
            let Some(row) = rows.next() else {
                records.push(env.null()?);
                return Ok((copier.array(&records)?, false));
            };
            records.push(copy(&mut copier, state.schema(), row)?);
        }
        Ok((copier.array(&records)?, true))
    })
}

pub(crate) fn end<'c>(addon: &Addon, env: Env<'c>, [cursor, ..]: Arguments<'c>) -> Result<Value<'c>> {
    addon.cursors.borrow_mut().end(env.handle(cursor)?);
    env.undefined()
}
