//! Finds the stored fields that a producer with declarations no longer writes.

use std::collections::{BTreeSet, HashSet};

use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::{Schema, Type};

use super::Declarations;
use crate::publication::Records;
use crate::publication::losses::Lacking;

impl Declarations {
    /// Tells `records` which types their producer knows, and which fields it does not write.
    pub(in crate::publication) fn describe(&self, records: &mut Records) {
        for input in records.types.iter_mut().filter(|input| !input.sources.is_empty()) {
            let [fields, written] = self.unwritten_and_written(&records.schema, &input.name);
            records.caveats.given.0.insert(input.name.clone(), written);
            input.lacking = Some(Lacking { fields, ..Lacking::default() });
        }
        records.caveats.declared_types =
            Some(self.wanted.tables.iter().map(|table| table.name.clone()).collect());
        records.caveats.can_fill = false;
    }

    /// Returns the fields of a type of `schema`, and of the structs in it, that are not written, and those that are.
    fn unwritten_and_written(&self, schema: &Schema, type_name: &str) -> [BTreeSet<String>; 2] {
        let table = self.wanted.tables.iter().find(|table| table.name == type_name);
        let root = schema.find_type(type_name).map(|index| schema.record_type(index).structure);
        let mut open: Vec<_> = root.zip(table.map(|table| &table.structure)).into_iter().collect();
        let (mut seen, mut unwritten, mut written) = (HashSet::new(), BTreeSet::new(), BTreeSet::new());
        while let Some((index, origin)) = open.pop() {
            let Some(declared) = self.wanted.structs.get(origin).filter(|_| seen.insert((index, origin)))
            else {
                continue;
            };
            for field in StoredField::of_struct(schema, index) {
                let Some(own) = declared.iter().find(|own| own.is_written && own.name == field.path) else {
                    unwritten.insert(field.name);
                    continue;
                };
                if let (Some(inner), Type::Struct(origin)) =
                    (field.inner_struct(), own.value_type.innermost())
                {
                    open.push((inner, origin));
                }
                written.insert(field.name);
            }
        }
        [unwritten, written]
    }
}
