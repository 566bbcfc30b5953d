//! A derived struct as the guard of a consumer.

use std::any::TypeId;

use rayon::prelude::*;

use super::{ConsumerBuilder, ConsumerBuilderInternals, Objection};
use crate::record::Record;
use crate::record::private::{Description, Mapped, Source};
use crate::schema::Logical;
use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::state::dynamic::DynamicRows;
use crate::state::packed::PackedRow;
use crate::state::{IndexDefinition, NameListener, State};

impl ConsumerBuilder {
    /// Builds the indexes of the derived struct `T`, and refuses each version with a record that `T` cannot read.
    ///
    /// This is a test of [`accept`](Self::accept), so it also protects the start. It reads all records at the start
    /// and after a snapshot or a change of the schema, and otherwise only the changed ones.
    ///
    /// If all declared structs own their fields, the rows stay [packed](Self::packed) in memory.
    #[must_use]
    pub fn record<T: Record>(mut self) -> Self {
        let own = T::DESCRIPTION;
        for index in own.indexes {
            let define = match (index.is_sorted, index.is_unique) {
                (true, _) => IndexDefinition::sorted,
                (_, true) => IndexDefinition::unique,
                _ => IndexDefinition::hash,
            };
            let declared = (define(index.name, own.name, own.names(index.fields)), index.ignores_case);
            if !self.indexes.indexes.contains(&declared) {
                self.indexes.indexes.push(declared);
            }
        }
        self.reads = self.reads.with_struct(T::OWNS_FIELDS);
        let id = TypeId::of::<T::Static>();
        self.field_watch.name_record(id, own);
        for (path, need) in (own.fields)().needs(&mut Vec::new()) {
            self = self.needs(own.name, path, need);
        }
        self.guard(Guard { id, own, check_record: T::check_record })
    }

    fn guard(self, guard: Guard) -> Self {
        self.accept(move |old, new| guard.check(old, new))
    }
}

struct Guard {
    id: TypeId,
    own: Description,
    check_record: fn(Source<'_>) -> Mapped,
}

impl Guard {
    fn check(&self, old: Option<&State>, new: &State) -> Result<(), Objection> {
        let (binding, name) = (new.binding_of(self.id, &self.own)?, self.own.name);
        let (plan, table) = (&binding.plan, &new.tables()[binding.table]);
        for field in self.own.indexes.iter().filter(|index| index.is_sorted).flat_map(|index| index.fields) {
            // The texts of the other logical types are in the order of their values.
            if let Some(
                label @ (Logical::AnyDecimal | Logical::Timestamp { .. } | Logical::Ip | Logical::Network),
            ) = &plan.leaf(*field).lacking_label
            {
                let field = self.own.names(&[*field])[0];
                return Err(format!(
                    "field {name}.{field}: the dataset stores plain text, which does not sort by value; publish the \
                     column with the logical type {label}, or all records with `replace_type`"
                )
                .into());
            }
        }
        let checked = old.filter(|old| old.schema().reads_like(new.schema())).and_then(|old| old.held(name));
        if checked.is_some_and(|checked| checked.fingerprint() == table.fingerprint()) {
            return Ok(());
        }
        table.par_rows_unlike(checked).try_for_each(|row| {
            let checked =
                row.with_pointers(&binding.wanted, |record| (self.check_record)(plan.source(record)));
            let Err(error) = checked else {
                return Ok(());
            };
            let key = new.held_records(name)?.with_key(row, |key| format!("record {:?}: ", key.to_string()));
            Err(format!("{}{}", key.unwrap_or_default(), error.within(name)).into())
        })
    }
}
