//! Decides which partition columns of the files become part of the records.

use std::collections::BTreeSet;

use hollowcast::advice::Message;
use hollowcast::schema::Schema;

use super::types::TypeInput;
use super::{Content, InputOptions};

impl TypeInput {
    /// Applies the words for null, and leaves out the partition columns that cannot get a field.
    ///
    /// A folder that the user has spelled out counts only if a field, the key or an option has its name.
    pub(super) fn choose_partitions(
        &mut self,
        options: &InputOptions,
        known: Option<&Schema>,
        notice: &dyn Fn(Message),
    ) {
        let record = known.and_then(|known| {
            Some(known.structure(known.record_type(known.find_type(&self.name)?).structure))
        });
        let is_fixed = record.is_some()
            && (options.schema.is_some() || options.content != Content::Complete && !options.new_column);
        let has_field =
            |name: &str| record.is_some_and(|it| it.fields.iter().any(|field| field.shown_name() == name));
        let given =
            options.columns.iter().filter(|given| given.is_for(&self.name)).map(|given| &given.column);
        let asked: BTreeSet<_> = given.chain(&self.key).collect();
        let mut left_out = BTreeSet::new();
        for source in &mut self.sources {
            let mut all = std::mem::take(&mut source.origin.partition);
            all.retain(|column| !source.omits(&column.name));
            let fields = source.fields_for("", &all.iter().map(|it| &it.name[..]).collect::<Vec<_>>());
            for (mut column, fields) in all.into_iter().zip(fields) {
                for field in fields {
                    column.name = field;
                    source.origin.partition.push(column.clone());
                }
            }
            let nulls = source.nulls().to_vec();
            source.origin.partition.retain_mut(|column| {
                column.apply_nulls(&nulls);
                let is_wanted = !column.is_named || asked.contains(&column.name);
                let is_kept = has_field(&column.name) || !is_fixed && is_wanted;
                left_out.extend((!is_kept).then(|| column.name.clone()));
                is_kept
            });
        }
        for name in left_out {
            notice(if is_fixed {
                format!("{} has no field for the partition column {name}, so it is left out", self.name)
                    .into()
            } else {
                Message::new(format!("the folder {name}=… is part of the given path, so it adds no column"))
                    .on_one_line()
            });
        }
    }

    /// Returns a note if some files could not be checked for having been overwritten.
    pub(super) fn note_on_unchecked_parts(&self) -> Option<Message> {
        let mut parts = self.sources.iter().filter(|source| source.origin.is_unchecked_part);
        let first = parts.next()?.name();
        let others = match parts.count() {
            0 => String::new(),
            more => format!(" (and {more} more)"),
        };
        let note = format!(
            "{first}{others}: cannot check whether Databricks has overwritten this part, so it may have old rows; \
             to have that checked, publish the job's whole folder instead of a single file or an archive"
        );
        Some(Message::new(note).on_one_line())
    }

    /// Fails if the folders of the files have changed since they were listed.
    pub(super) fn ensure_listed(&self) -> hollowcast::Result<()> {
        self.sources.iter().try_for_each(|source| source.origin.ensure_unchanged())
    }
}
