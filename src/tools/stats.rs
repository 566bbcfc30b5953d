//! Memory statistics of a state.

use hashbrown::HashSet;
use xxhash_rust::xxh3::xxh3_64;

use crate::format::sections::packed::estimate;
use crate::schema::{FieldKind, Schema, StructIndex};
use crate::state::{Row, State, Table};
use crate::wire::{Child, WireError, data_bits, subtree};

/// Memory statistics of a type.
#[derive(Clone, Debug)]
pub struct TypeStats {
    /// The name of the type.
    pub name: String,
    /// Number of records.
    pub records: u64,
    /// Number of shards of the base.
    pub shards: u64,
    /// Size of the plain rows of the base in bytes.
    pub rows_bytes: u64,
    /// Size of the key index of the base in bytes.
    pub keys_bytes: u64,
    /// Number of sections of the overlay.
    pub overlay_sections: u64,
    /// Size of the overlay in bytes.
    pub overlay_bytes: u64,
    /// Number of changes sections that a start from the state directory applies to the base: deltas, and compacted ones.
    pub applied_steps: u64,
    /// The top-level fields. The fields of a group are counted together.
    pub fields: Vec<FieldStats>,
}

/// Memory statistics of a field.
#[derive(Clone, Debug)]
pub struct FieldStats {
    /// The name in files.
    pub name: String,
    /// Size of the values in bytes. Values that records share are counted once.
    pub bytes: u64,
    /// Number of distinct values, told apart by hashes of 64 bits; `None` for numbers, bools and enums.
    pub distinct: Option<u64>,
}

/// Runs [`TypeStats::of_state`] in bounded memory: the fields of a type each get an equal share of `values`, and a field
/// with more distinct values than that has no count.
///
/// # Errors
/// `Corrupt` for a malformed record.
pub fn stats_within(state: &State, values: usize) -> Result<Vec<TypeStats>, WireError> {
    state.tables().iter().map(|table| TypeStats::of_table(state.schema(), table, values)).collect()
}

impl TypeStats {
    /// Returns the statistics of every type. Reads all records.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record.
    pub fn of_state(state: &State) -> Result<Vec<Self>, WireError> {
        stats_within(state, usize::MAX)
    }

    /// Returns the average size of a record in memory with plain rows, in bytes.
    #[must_use]
    pub fn bytes_per_record(&self) -> f64 {
        (self.rows_bytes + self.keys_bytes + self.overlay_bytes) as f64 / self.records.max(1) as f64
    }

    /// Returns the size of the base as [packed rows](crate::consumer::ConsumerBuilder::packed), in bytes.
    ///
    /// It is exact for shards from a packed snapshot. For the others, it is estimated from samples of a few of them.
    #[must_use]
    pub fn packed_bytes(table: &Table) -> u64 {
        const SAMPLED_SHARDS: usize = 4;
        let shards = table.base.shards().iter().filter(|shard| shard.records.len() > 0);
        let known: u64 = shards.clone().filter_map(|shard| shard.records.published_packed_bytes()).sum();
        let others = shards.filter(|shard| shard.records.published_packed_bytes().is_none());
        let sections = others.map(|shard| shard.records.section());
        let sampled = sections.clone().take(SAMPLED_SHARDS);
        let (plain, packed) = sampled.fold((0, 0), |(plain, packed), section| {
            let bytes = section.name().length;
            (plain + bytes, packed + estimate(section.words()).unwrap_or(bytes))
        });
        let all: u64 = sections.map(|section| section.name().length).sum();
        known + (u128::from(all) * u128::from(packed) / u128::from(plain.max(1))) as u64
    }

    fn of_table(schema: &Schema, table: &Table, values: usize) -> Result<Self, WireError> {
        let shards = table.base.shards();
        let overlay: Vec<u64> = table.overlay.live_sections().map(|(_, live)| live.section.bytes()).collect();
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        let fields = &schema.structure(schema.record_type(index).structure).fields;
        let mut tallies: Vec<_> = fields.iter().map(|field| FieldTally::new(schema, &field.kind)).collect();
        let most = values / tallies.iter().filter(|tally| tally.seen.hashes.is_some()).count().max(1);
        let mut rows_bytes = 0;
        // A packed table is unpacked one shard at a time.
        for shard in shards {
            shard.records.with_plain(|plain| {
                rows_bytes += plain.section().name().length;
                let rows = || {
                    shard.rows(&table.slots).map(|(slot, _)| plain.row((slot.0 - shard.first_slot) as u32))
                };
                tallies.iter_mut().try_for_each(|tally| tally.add(rows(), most))
            })?;
        }
        tallies.iter_mut().try_for_each(|tally| tally.add(table.overlay_rows().map(|(_, row)| row), most))?;
        let fields =
            fields.iter().zip(tallies).map(|(field, tally)| tally.finish(field.shown_name(), table.len()));
        Ok(Self {
            name: table.name().to_owned(),
            records: table.len(),
            shards: shards.len() as u64,
            rows_bytes,
            keys_bytes: shards.iter().map(|shard| shard.keys_section.name().length).sum(),
            overlay_sections: overlay.len() as u64,
            overlay_bytes: overlay.iter().sum(),
            applied_steps: table.applied.len() as u64,
            fields: fields.collect(),
        })
    }
}

/// Adds up the size of one field.
struct FieldTally {
    slots: Slots,
    seen: Seen,
    /// The size of the pointers so far, and of their values.
    pointed_bytes: u64,
}

impl FieldTally {
    fn new(schema: &Schema, kind: &FieldKind) -> Self {
        let mut slots = Slots::default();
        slots.collect(schema, kind);
        let seen =
            Seen { addresses: HashSet::new(), hashes: (!slots.pointers.is_empty()).then(HashSet::new) };
        Self { slots, seen, pointed_bytes: 0 }
    }

    /// Adds rows that share no section with earlier rows. Stops counting values once there are more than `most`.
    fn add<'r>(&mut self, rows: impl Iterator<Item = Row<'r>>, most: usize) -> Result<(), WireError> {
        for row in rows {
            for pointer in &self.slots.pointers {
                self.pointed_bytes += 8 + self.seen.add(row, *pointer)?;
            }
            self.seen.hashes.take_if(|hashes| hashes.len() > most);
        }
        // The next section may get the memory of this one.
        self.seen.addresses = HashSet::new();
        Ok(())
    }

    fn finish(self, name: &str, records: u64) -> FieldStats {
        let bytes = self.slots.bits.div_ceil(8) * records + self.pointed_bytes;
        let distinct = self.seen.hashes.map(|hashes| hashes.len() as u64);
        FieldStats { name: name.to_owned(), bytes, distinct }
    }
}

/// The values of a field that were counted.
struct Seen {
    /// Records share equal values only within a section, so a value can be stored at several addresses.
    addresses: HashSet<usize>,
    /// `None` if the values are not counted.
    hashes: Option<HashSet<u64>>,
}

impl Seen {
    /// Counts the value at pointer `index` of `row`. Returns its size, or 0 if its bytes have already been counted.
    fn add(&mut self, row: Row<'_>, index: u32) -> Result<u64, WireError> {
        let reader = row.reader();
        if index >= u32::from(reader.pointer_words()) {
            return Ok(0);
        }
        let at = reader.start() + u32::from(reader.data_words()) + index;
        let Child::Subtree(value) = subtree(reader.segment(), at)? else { return Ok(0) };
        let (bytes, kind_and_size): (&[u8], _) =
            (bytemuck::cast_slice(value.words()), value.pointer_from(0, 1));
        // An empty list has the address of the value after it.
        if !bytes.is_empty() && !self.addresses.insert(bytes.as_ptr().addr()) {
            return Ok(0);
        }
        if let Some(hashes) = &mut self.hashes {
            hashes.insert(xxh3_64(bytes).wrapping_add(kind_and_size));
        }
        Ok(bytes.len() as u64)
    }
}

/// The space of a field in its struct.
#[derive(Default)]
struct Slots {
    bits: u64,
    pointers: Vec<u32>,
}

impl Slots {
    fn collect(&mut self, schema: &Schema, kind: &FieldKind) {
        match kind {
            FieldKind::Group(group) => self.collect_group(schema, *group),
            FieldKind::Slot { offset, value_type, .. } => match data_bits(value_type) {
                Some(bits) => self.bits += u64::from(bits),
                None if self.pointers.contains(offset) => {}
                None => self.pointers.push(*offset),
            },
        }
    }

    fn collect_group(&mut self, schema: &Schema, group: StructIndex) {
        let group = schema.structure(group);
        self.bits += if group.discriminant_offset.is_some() { 16 } else { 0 };
        for field in &group.fields {
            self.collect(schema, &field.kind);
        }
    }
}
