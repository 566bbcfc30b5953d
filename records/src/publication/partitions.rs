//! Decides which partition columns of the files become part of the records.

use std::collections::BTreeSet;

use hollowcast::advice::Message;
use hollowcast::schema::Schema;

use super::types::TypeInput;
use super::{Content, InputOptions};

impl TypeInput {
    /// Applies the words for null, and leaves out the partition columns that cannot get a field: a folder may be called `run=7` by chance.
    pub(super) fn choose_partitions(
        &mut self,
        options: &InputOptions,
        known: Option<&Schema>,
        notice: &dyn Fn(Message),
    ) {
        let is_fixed =
            options.schema.is_some() || options.content != Content::Complete && !options.new_column;
        let record = known.filter(|_| is_fixed).and_then(|known| {
            Some(known.structure(known.record_type(known.find_type(&self.name)?).structure))
        });
        let lacks =
            |name: &str| record.is_some_and(|it| it.fields.iter().all(|field| field.shown_name() != name));
        let mut left_out = BTreeSet::new();
        for source in &mut self.sources {
            source.origin.partition.retain_mut(|column| {
                column.apply_nulls(&options.nulls);
                left_out.extend(lacks(&column.name).then(|| column.name.clone()));
                !left_out.contains(&column.name)
            });
        }
        for name in left_out {
            notice(
                format!("{} has no field for the partition column {name}, so it is left out", self.name)
                    .into(),
            );
        }
    }

    /// Fails if the folders of the files have changed since they were listed.
    pub(super) fn ensure_listed(&self) -> hollowcast::Result<()> {
        self.sources.iter().try_for_each(|source| source.origin.ensure_unchanged())
    }
}
