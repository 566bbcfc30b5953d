//! References between records (keeps semantics 29).

use std::sync::Arc;

use either::Either;
use rayon::prelude::*;

use super::per_schema::PerSchema;
use super::plain_reads::PlainRead;
use super::typed::{table_index, whole_table_index};
use super::{Row, State, TableMismatch};
use crate::schema::{RecordType, Schema, TypeIndex};
use crate::state::packed::PackedRow;
use crate::wire::{HeldKey, ReferencePlan, WireError};
use crate::workers;

/// Follows a field with `$references` to the records whose keys it holds, and back.
///
/// [`State::reference`] creates a handle, which can be used with later states as well. Handles are cheap to clone. With generated code, use
/// [`TypedReference`](super::TypedReference).
///
/// ```no_run
/// # async fn example() -> hollowcast::Result<()> {
/// # let consumer = hollowcast::Consumer::open("./data/movies").await?;
/// let state = consumer.read();
/// let director = state.reference("Movie", "director")?;
/// if let Some(movie) = state.table("Movie").and_then(|movies| movies.get_bytes(&42u32.to_le_bytes())) {
///     for person in director.follow(&state, movie)? {
///         println!("{}", if person.is_some() { "found" } else { "the reference dangles" });
///     }
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Reference {
    type_name: String,
    path: String,
    plans: PerSchema<Arc<Plan>>,
}

/// A reference under one schema: the positions of both tables, and the plan that reads the keys.
struct Plan {
    source: usize,
    target: usize,
    keys: ReferencePlan,
    /// The position of an index on the field in [`State::indexes`].
    index: Option<usize>,
}

impl State {
    /// Creates a handle for the references in the field `path` of the type `type_name`.
    ///
    /// A path can lead through groups, structs and lists of structs: `cast.person` references one record for each member of the cast.
    /// The path of an optional group stands for the value in the group.
    ///
    /// The referenced type must be loaded whole. If `type_name` is [partial](State::part), the way back finds only the records of the part.
    pub fn reference(&self, type_name: &str, path: &str) -> Result<Reference, TableMismatch> {
        let plans = PerSchema::new(self, Arc::new(Plan::new(self, type_name, path)?));
        Ok(Reference { type_name: type_name.to_owned(), path: path.to_owned(), plans })
    }
}

impl Reference {
    /// Returns the name of the referenced type, or `None` if the schema of `state` has no such reference.
    #[must_use]
    pub fn target<'s>(&self, state: &'s State) -> Option<&'s str> {
        self.with(state, |plan| state.tables()[plan.target].name())
    }

    /// Looks up the records that `row` references, in the order of the field.
    ///
    /// The iterator yields `None` for each dangling reference, and skips null references. `row` can come from another state than `state`.
    pub fn follow<'s>(
        &self,
        state: &'s State,
        row: Row<'_>,
    ) -> Result<impl Iterator<Item = Option<Row<'s>>> + use<'s>, WireError> {
        let follow = |plan: &Plan| {
            let target = &state.tables()[plan.target];
            // A single reference needs no allocation.
            let (mut first, mut others) = (None, Vec::new());
            row.with_record(|record| {
                plan.keys.visit(state.schema(), record, &mut |_, key| {
                    let found = target.get_bytes(key);
                    match first {
                        None => first = Some(found),
                        Some(_) => others.push(found),
                    }
                })
            })?;
            Ok::<_, WireError>((first, others))
        };
        let (first, others) = self.with(state, follow).transpose()?.unwrap_or_default();
        Ok(first.into_iter().chain(others))
    }

    /// Finds the records that reference `key`, in no particular order. See [`Table::get_bytes`](super::Table::get_bytes) for the bytes of a key.
    ///
    /// This uses an [index](super::IndexDefinition) on the field, or on its key fields in key order. Without one, it scans all records of the
    /// referencing type, in parallel, and blocks until the scan has finished.
    pub fn referring<'s>(
        &self,
        state: &'s State,
        key: &[u8],
    ) -> Result<impl Iterator<Item = Row<'s>> + use<'s>, WireError> {
        let look_up = |plan: &Plan| {
            state.indexes().get(plan.index?)?.holding(state.tables()[plan.target].keys().kinds(), key)
        };
        if let Some(rows) = self.with(state, look_up).flatten() {
            return Ok(Either::Left(rows));
        }
        state.report_plain_read(&self.type_name, PlainRead::ReferenceScan);
        let scan = |plan: &Plan| {
            let holds = |row: Row<'s>| {
                let mut found = false;
                let read = plan.keys.visit(state.schema(), row.reader(), &mut |_, held| found |= held == key);
                read.map(|()| found.then_some(row)).transpose()
            };
            let rows = state.tables()[plan.source].par_rows();
            workers::work(|| rows.filter_map(holds).collect::<Result<Vec<_>, _>>())
        };
        Ok(Either::Right(self.with(state, scan).transpose()?.unwrap_or_default().into_iter()))
    }

    /// Checks that the schema of `state` has this reference.
    ///
    /// This fails after a [break](crate#glossary) to an incompatible schema. The other methods then find nothing.
    pub fn check(&self, state: &State) -> Result<(), TableMismatch> {
        Plan::new(state, &self.type_name, &self.path).map(|_| ())
    }

    fn with<R>(&self, state: &State, read: impl FnOnce(&Plan) -> R) -> Option<R> {
        let find = |state: &State| Plan::new(state, &self.type_name, &self.path).ok().map(Arc::new);
        self.plans.with(state, find, |plan| read(plan))
    }
}

impl Plan {
    fn new(state: &State, type_name: &str, path: &str) -> Result<Self, TableMismatch> {
        let schema = state.schema();
        let index = schema
            .find_type(type_name)
            .ok_or_else(|| TableMismatch::NoSuchType { type_name: type_name.to_owned() })?;
        let keys = ReferencePlan::at(schema, index, path).ok_or_else(|| TableMismatch::NoReference {
            type_name: type_name.to_owned(),
            path: path.to_owned(),
            known: known(schema, index),
        })?;
        let target = schema.record_type(keys.held()[0].target);
        let fields = key_fields(schema, path, target);
        let index = state.indexes().iter().position(|index| index.is_on(type_name, &fields));
        Ok(Self {
            source: table_index(type_name, state)?,
            target: whole_table_index(&target.name, state)?,
            keys,
            index,
        })
    }
}

/// Returns the paths of the fields that hold the key of `target` in the reference at `path`.
fn key_fields(schema: &Schema, path: &str, target: &RecordType) -> Vec<String> {
    if target.key.len() == 1 {
        return vec![path.to_owned()];
    }
    target.key.iter().map(|key| format!("{path}.{}", schema.declared_path(target.structure, key))).collect()
}

/// Returns the names of all reference fields of a type.
fn known(schema: &Schema, index: TypeIndex) -> Vec<String> {
    ReferencePlan::all(schema, index).held().iter().map(|held: &HeldKey| held.name.to_string()).collect()
}
