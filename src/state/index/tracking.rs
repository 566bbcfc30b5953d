//! The references that lead from a tracked type to all types that it can reach, and the walk back along them.

use std::sync::Arc;

use hashbrown::HashSet;

use super::error::Problem;
use super::references::ReferenceKeys;
use super::{Index, IndexError};
use crate::identifiers::ContentHash;
use crate::schema::{Schema, TypeIndex};
use crate::state::packed::PackedRow;
use crate::state::typed::table_index;
use crate::state::{Row, RowError, State, Table};
use crate::wire::ReferencePlan;

/// The declaration of a tracked type.
#[derive(Clone, Debug)]
pub(super) struct TrackedType {
    pub(super) type_name: String,
    /// References that are not followed, as `TYPE.PATH`.
    pub(super) excluded: Vec<String>,
}

/// A tracked type in one state.
#[derive(Debug)]
pub(crate) struct Tracked {
    pub(super) type_name: String,
    /// Names the tracked references and the logical types that they reach, and not their places in a record.
    pub(super) hash: ContentHash,
    /// One for each pair of referring and referenced type.
    pub(super) indexes: Vec<Arc<Index>>,
}

impl TrackedType {
    /// Fails for a name that `state` lacks. Only a start calls this, because tracking adapts to later schemas.
    pub(super) fn check(&self, state: &State) -> Result<(), Problem> {
        table_index(&self.type_name, state)?;
        match self.excluded.iter().find(|name| find_reference(state.schema(), name).is_none()) {
            Some(name) => Err(Problem::NoExcludedReference(name.clone())),
            None => Ok(()),
        }
    }

    /// Returns the keys for each pair of loaded types that this one leads to.
    pub(super) fn references(&self, state: &State) -> Vec<ReferenceKeys> {
        let schema = &**state.schema();
        let is_loaded = |index: TypeIndex| state.held(&schema.record_type(index).name).is_some();
        let excluded: Vec<_> = self.excluded.iter().filter_map(|name| find_reference(schema, name)).collect();
        let mut reached = Vec::from_iter(schema.find_type(&self.type_name).filter(|index| is_loaded(*index)));
        let (mut pairs, mut at) = (Vec::new(), 0);
        while let Some(&source) = reached.get(at) {
            let own = excluded.iter().filter(|(of, _)| *of == source);
            let own: Vec<_> = own.map(|(_, fields)| &fields[..]).collect();
            let all = ReferencePlan::chosen(schema, source, &own, is_loaded);
            let mut targets: Vec<_> = all.held().iter().map(|held| held.target).collect();
            targets.sort_unstable();
            targets.dedup();
            for target in targets {
                let plan = ReferencePlan::chosen(schema, source, &own, |other| other == target);
                pairs.push(ReferenceKeys::new(schema, (source, target), plan, true));
                if !reached.contains(&target) {
                    reached.push(target);
                }
            }
            at += 1;
        }
        pairs
    }
}

/// Finds the reference that `TYPE.PATH` names.
fn find_reference(schema: &Schema, name: &str) -> Option<(TypeIndex, Vec<usize>)> {
    (0..).map(TypeIndex).zip(schema.types()).find_map(|(index, record_type)| {
        let leg = schema.leg(index, name.strip_prefix(&record_type.name)?.strip_prefix('.')?)?;
        (leg.target.is_some() && leg.rest.is_none()).then_some((index, leg.fields))
    })
}

/// Names some references by their fields and the keys of their targets, whose bytes a walk compares across states.
///
/// It also names the logical types in all records that they reach. Another unit changes a value without changing its
/// bytes, and the logical type of a key decides which spellings lead to it.
pub(super) fn hash_of(schema: &Schema, type_name: &str, pairs: &[ReferenceKeys]) -> ContentHash {
    let describe = |keys: &ReferenceKeys| {
        let fields = keys.plan.describe(schema, |_, field, _| field.name.clone());
        let target = schema.record_type(keys.plan.held()[0].target);
        let key = target.key.iter().filter_map(|path| schema.field(target.structure, path).value_type());
        let key: Vec<_> = key.map(|value_type| schema.type_name(value_type)).collect();
        format!("{} {fields} {} {key:?}\n", schema.record_type(keys.source).name, target.name)
    };
    let mut lines: Vec<_> = pairs.iter().map(describe).collect();
    let types =
        schema.find_type(type_name).into_iter().chain(pairs.iter().map(|keys| keys.plan.held()[0].target));
    let mut pending: Vec<_> = types.map(|index| schema.record_type(index).structure).collect();
    let mut seen = HashSet::new();
    while let Some(structure) = pending.pop() {
        let parent = schema.structure(structure);
        if seen.insert(structure) {
            for field in &parent.fields {
                let label = schema.logical(parent, field);
                lines.extend(label.map(|label| format!("{}.{} {label}\n", parent.name, field.name)));
                pending.extend(field.innermost_struct());
            }
        }
    }
    lines.sort_unstable();
    ContentHash::of(lines.concat().as_bytes())
}

impl State {
    /// Returns what this state tracks of a type.
    pub(crate) fn tracked(&self, type_name: &str) -> Result<&Tracked, IndexError> {
        let found = self.references.tracked.iter().find(|tracked| tracked.type_name == type_name);
        found.ok_or_else(|| Problem::NotTracked.of_tracked(type_name))
    }
}

impl Tracked {
    /// Tells whether `other` has the references that this tracks in `state`.
    pub(crate) fn has_same_references(&self, state: &State, other: &State) -> bool {
        other
            .tracked(&self.type_name)
            .map_or_else(|_| other.schema() == state.schema(), |it| it.hash == self.hash)
    }

    /// Returns the names of the referenced types, each once.
    pub(crate) fn targets(&self) -> Vec<&str> {
        let mut names: Vec<_> = self.indexes.iter().map(|index| &index.reference_keys().target[..]).collect();
        names.sort_unstable();
        names.dedup();
        names
    }

    /// Returns the other rows of the tracked type from which references lead to one of the `changed` rows.
    ///
    /// These may come from an older state, because only their keys count.
    pub(crate) fn leading_to<'o, 's: 'o>(
        &'s self,
        mut changed: Vec<(&'o Table, Row<'o>)>,
    ) -> Result<Vec<Row<'s>>, RowError> {
        let mut seen: HashSet<_> = changed.iter().map(|(_, row)| row.identity()).collect();
        let (mut found, mut key) = (Vec::new(), Vec::new());
        while let Some((table, row)) = changed.pop() {
            key.clear();
            for index in self.indexes.iter().filter(|index| index.reference_keys().target == table.name()) {
                if key.is_empty() {
                    table.read_key(row, &mut key)?;
                }
                for referring in index.hashed_rows(&key).filter(|row| seen.insert(row.identity())) {
                    changed.push((&*index.table, referring));
                    if index.table.name() == self.type_name {
                        found.push(referring);
                    }
                }
            }
        }
        Ok(found)
    }
}
