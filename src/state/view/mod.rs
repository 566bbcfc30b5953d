//! Views: a state as ranges of files in the state directory, for readers in other languages (docs/internals/agent.md).
//!
//! A view mirrors [`Table`]. Rows and perfect hashes are files already; [`Files`] writes what exists only in memory.

mod files;
mod schema;

use bytemuck::cast_slice;

pub(super) use files::Files;
pub(crate) use files::Written;
pub(super) use schema::{label_word, path_word, type_word};

use super::base::Shard;
use super::index::Span;
use super::records::Records;
use super::{State, Table};
use crate::cache::{CacheError, SegmentStore};
use crate::identifiers::ContentHash;
use crate::lines::{ABSENT, word};

/// The feature of views and readers that know tables with a range of the key hashes.
pub(crate) const PARTIAL_TYPES: &str = "partial-types";
/// The feature of views and readers that know the lines `packed`.
pub(crate) const PACKED_ROWS: &str = "packed-rows";
/// A cell of a level has 16 bits for the part, and 0 means an empty cell.
const PARTS_OF_LEVEL: usize = u16::MAX as usize;

impl State {
    /// Returns the lines of a view, without the first and the last. The files that they name stay as long as `written` is not used again.
    pub(crate) fn view(&self, segments: &SegmentStore, written: &mut Written) -> Result<String, CacheError> {
        let mut files = Files::new(segments, written);
        let mut lines: String =
            self.tags.iter().map(|(name, value)| format!("tag {} {}\n", word(name), word(value))).collect();
        if self.filter.part().is_some() {
            lines += &format!("needs {PARTIAL_TYPES}\n");
        }
        lines += &self.tracking_lines();
        let folding = self.folding_line(&mut files);
        let tables = self.tables.iter().map(|table| self.table_lines(table, &mut files));
        let tables = tables.collect::<Result<String, _>>()?;
        // A shard may have been packed while the lines were written.
        if self.tables.iter().any(|table| table.packed_shards().next().is_some()) {
            lines += &format!("needs {PACKED_ROWS}\n");
        }
        Ok([files.finish()?, lines, folding, schema::lines(&self.schema), tables].concat())
    }

    fn table_lines(&self, table: &Table, files: &mut Files<'_>) -> Result<String, CacheError> {
        let at = self.schema.find_type(table.name()).expect("a table has a type");
        let record_type = self.schema.record_type(at);
        let structure = &self.schema.structure(record_type.structure).name;
        let key = schema::key(&self.schema, record_type);
        let mut lines = format!("table {} {structure} {} {}{key}\n", table.name, table.count, table.seed.0);
        lines += &format!("fingerprint {}\n", table.fingerprint);
        if let Some(part) = self.filter.part_of(table.name()) {
            lines += &format!("range {} {}\n", part.index(), part.count());
        }
        for shard in table.base.shards() {
            lines += &shard_line(table, shard, files)?;
        }
        for (_, live) in table.overlay.live_sections() {
            let rows = rows(live.section.records(), files)?;
            lines += &format!("changes {rows} {}\n", bitmap(live.dead.words().collect(), files));
        }
        let parts = Parts::of(table);
        for span in Span::all(table).iter().filter(|span| !span.is_base) {
            for sections in span.numbers().collect::<Vec<_>>().chunks(PARTS_OF_LEVEL) {
                lines += &format!("level {}{}\n", level(table, sections, files), parts.changes(sections));
            }
        }
        for index in self.indexes_with_references().filter(|index| index.table_name() == table.name()) {
            lines += &index.view(&parts, files)?;
        }
        for index in
            self.interval_indexes.iter().filter(|index| index.definition().type_name() == table.name())
        {
            lines += &index.view(&parts, files)?;
        }
        Ok(lines)
    }
}

/// Numbers the parts of a table in the order of their lines: the shards, then the changes sections.
pub(super) struct Parts {
    shards: usize,
    /// The numbers that the overlay has for its live sections, ascending.
    sections: Vec<u32>,
}

impl Parts {
    fn of(table: &Table) -> Self {
        let sections = table.overlay.live_sections().map(|(number, _)| number).collect();
        Self { shards: table.base.shards().len(), sections }
    }

    /// Lists the parts of a span, each after a space.
    pub(super) fn of_span(&self, span: &Span) -> String {
        match span.is_base {
            true => span.numbers().map(|shard| format!(" {shard}")).collect(),
            false => self.changes(&span.numbers().collect::<Vec<_>>()),
        }
    }

    fn changes(&self, sections: &[u32]) -> String {
        let part =
            |number| self.shards + self.sections.binary_search(number).expect("a span has live sections");
        sections.iter().map(|number| format!(" {}", part(number))).collect()
    }
}

fn shard_line(table: &Table, shard: &Shard, files: &mut Files<'_>) -> Result<String, CacheError> {
    let (verb, section, first_row, populated) = match shard.records.packed() {
        Some(packed) => {
            let populated = packed.rows.populated().as_ptr().addr() - packed.section.words().as_ptr().addr();
            ("packed", &packed.section, 0, populated)
        }
        None => (
            "shard",
            shard.records.section(),
            shard.records.rows().first_word(),
            shard.populated.first_byte(),
        ),
    };
    let rows = format!("{} {}", files.in_section(section, 8 * first_row)?, shape(&shard.records));
    let marks = bitmap(table.slots.range(2 * shard.first_slot, 2 * u64::from(shard.records.len())), files);
    let populated = files.in_section(section, populated)?;
    let pilots = files.in_section(&shard.keys_section, shard.keys.pilots().start)?;
    Ok(format!("{verb} {rows} {marks} {populated} {pilots} {}\n", shard.keys.constant()))
}

/// Returns the place of the first row, the number of rows, and their width.
fn rows(records: &Records, files: &mut Files<'_>) -> Result<String, CacheError> {
    let place = files.in_section(records.section(), 8 * records.rows().first_word())?;
    Ok(format!("{place} {}", shape(records)))
}

fn shape(records: &Records) -> String {
    let width = records.width();
    format!("{} {} {}", records.len(), width.data_words, width.pointer_words)
}

fn bitmap(words: Vec<u64>, files: &mut Files<'_>) -> String {
    if words.iter().all(|word| *word == 0) {
        return ABSENT.to_owned();
    }
    files.piece(ContentHash::of(cast_slice(&words)), || words)
}

/// Returns place and number of the cells of a hash table over all rows of some changes sections, dead ones included.
fn level(table: &Table, numbers: &[u32], files: &mut Files<'_>) -> String {
    let sections: Vec<_> = numbers.iter().map(|number| table.overlay.section(*number)).collect();
    let rows: usize = sections.iter().map(|section| section.hashes().len()).sum();
    let length = (rows + rows / 2 + 1).next_power_of_two();
    let names: String =
        sections.iter().map(|section| format!(" {}", section.records().section().name())).collect();
    let place = files.piece(ContentHash::of(format!("level{names}").as_bytes()), || {
        let mut cells = vec![0; length];
        for (part, section) in (1u64..).zip(&sections) {
            for (row, hash) in (0u64..).zip(section.hashes()) {
                let mut at = *hash as usize & (length - 1);
                while cells[at] != 0 {
                    at = (at + 1) & (length - 1);
                }
                cells[at] = hash >> 32 << 48 | part << 32 | row;
            }
        }
        cells
    });
    format!("{place} {length}")
}
