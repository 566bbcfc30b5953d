//! Gives shards their packed form, once for each host.
//!
//! For a shard that stays plain, the recipe leads to a section without content, so that the next start does not try again.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use rayon::prelude::*;

use super::{Columns, Packed};
use crate::cache::{CacheError, SectionName, SectionWriter, SegmentStore, packing_recipe};
use crate::format::sections::packed::{
    FORMAT, PackError, PackedRows, StaysPlain, Wanted, pack, pack_in_memory,
};
use crate::identifiers::{Fingerprint, TypeId};
use crate::state::records::Records;
use crate::state::rows_fingerprint::of_own_packed_rows;
use crate::state::scan::TableScans;
use crate::state::{Section, State, Table};

const _: () = assert!(FORMAT == 1, "`packing_recipe` names the format");

/// A frame and a null pointer.
const STAYS_PLAIN: [u64; 2] = [1 << 32, 0];
/// Linux can map a file with huge pages if it was written in pieces of this size.
const PIECE_BYTES: usize = 2 << 20;

impl State {
    /// Tells whether each shard is packed, or known to stay plain.
    pub(crate) fn is_packed(&self) -> bool {
        self.unpacked().next().is_none()
    }

    /// Tells whether the bases have records, and none of their shards is packed.
    pub(crate) fn has_only_plain_shards(&self) -> bool {
        !self.tables.iter().any(|table| table.has_packed_rows())
            && self.tables.iter().any(|table| table.base.records() > 0)
    }

    /// Tells whether each table has the base and all steps that it has in `earlier`.
    pub(crate) fn extends(&self, earlier: &Self) -> bool {
        self.tables.iter().all(|table| earlier.held(table.name()).is_some_and(|before| table.extends(before)))
    }

    /// Maps the shards that the host has packed before. All states with these shards then read them.
    pub(crate) fn find_packed(&self, segments: &SegmentStore) -> Result<(), CacheError> {
        self.want_packing();
        let shards: Vec<_> = self.unpacked().collect();
        shards.into_par_iter().try_for_each(|(table, records)| table.find_packed(records, segments).map(drop))
    }

    /// Takes the plain rows out of memory that a restart has hashed, if the host has their packed form.
    pub(crate) fn release_hashed_rows(&self, segments: &SegmentStore) {
        let has_packed_form = |records: &&Records| {
            let packed = || segments.derived_name(packing_recipe(records.section().name()));
            records.packed().is_some()
                || packed().is_some_and(|name| name.length > size_of_val(&STAYS_PLAIN) as u64)
        };
        let shards = self.tables.iter().flat_map(|table| table.base.shards()).map(|shard| &shard.records);
        for records in shards.filter(|records| records.section_if_present().is_some()).filter(has_packed_form)
        {
            records.section().release();
            // The start may still have to read them, for a new index or because the packed file is gone.
            records.read_ahead();
        }
    }

    /// Packs the remaining shards one after the other, until `stopped` returns true. The plain rows of each leave memory at once.
    pub(crate) fn pack(&self, segments: &SegmentStore, stopped: impl Fn() -> bool) -> Result<(), CacheError> {
        self.want_packing();
        for (table, records) in self.unpacked().take_while(|_| !stopped()) {
            // Reading a file that was truncated would end the process. The next version replaces it.
            if !table.find_packed(records, segments)? && records.section().segment().is_intact() {
                table.pack(records, segments)?;
            }
            records.release_if_packed();
        }
        Ok(())
    }

    /// Lets the plain shards stay plain. The next compaction packs their records, if it writes no plain rows.
    pub(crate) fn skip_packing(&self) {
        self.want_packing();
        self.unpacked().for_each(|(_, records)| _ = records.packing.set(None));
    }

    fn want_packing(&self) {
        self.tables.iter().for_each(|table| table.base.wants_packing.store(true, Relaxed));
    }

    fn unpacked(&self) -> impl Iterator<Item = (&Table, &Records)> {
        let shards = self
            .tables
            .iter()
            .flat_map(|table| table.base.shards().iter().map(move |shard| (&**table, &shard.records)));
        shards.filter(|(_, records)| records.len() > 0 && records.packing.get().is_none())
    }
}

impl Table {
    /// Tells whether a compaction would turn plain changes into packed rows. A type that was empty or is new has nothing but changes.
    pub(in crate::state) fn packs_changes(&self) -> bool {
        self.packed_shards().next().is_some()
            || self.base.records() == 0 && self.base.wants_packing.load(Relaxed)
    }

    /// Returns false if the packed section is missing or damaged.
    fn find_packed(&self, records: &Records, segments: &SegmentStore) -> Result<bool, CacheError> {
        let Some(name) = segments.derived_name(packing_recipe(records.section().name())) else {
            return Ok(false);
        };
        let Some(segment) = segments.find(&name)? else { return Ok(false) };
        if segment.words() == &STAYS_PLAIN[1..] {
            records.packing.get_or_init(|| None);
            return Ok(true);
        }
        Ok(self.attach(records, Arc::new(Section::new(name, segment))))
    }

    fn pack(&self, records: &Records, segments: &SegmentStore) -> Result<(), CacheError> {
        let plain = records.section();
        // The packed form is smaller, so it leaves room for the next deltas.
        segments.state_directory().map_or(Ok(()), |directory| directory.expect_free(plain.name().length))?;
        let recipe = packing_recipe(plain.name());
        records.read_ahead();
        // Wrong values would otherwise get a right hash of their own, and outlast a restart.
        segments.recheck(std::iter::once(&**plain.segment()), Duration::ZERO)?;
        if let Some(section) = store_packed(self.name(), plain.words(), segments)? {
            segments.note_derived(recipe, section.name());
            let is_attached = self.attach(records, Arc::new(section));
            assert!(is_attached, "a section that was just packed has the rows of its shard");
        } else {
            records.packing.get_or_init(|| None);
            segments.store_derived(recipe, bytemuck::cast_slice(&STAYS_PLAIN))?;
        }
        Ok(())
    }

    /// Lets lookups read the shards that were published packed in that form.
    pub(in crate::state) fn attach_published(&self) {
        for records in self.base.shards().iter().map(|shard| &shard.records) {
            if let Some(published) = &records.published {
                let is_attached = self.attach(records, Arc::clone(published.packed_section()));
                assert!(is_attached, "the shard was opened from these packed rows");
            }
        }
    }

    /// Returns false if `section` is no packed form of `records`.
    fn attach(&self, records: &Records, section: Arc<Section>) -> bool {
        let fits = |rows: &PackedRows| rows.len() == records.len() && rows.width() == records.width();
        let Some(rows) = PackedRows::open(Arc::clone(section.segment())).ok().filter(fits) else {
            return false;
        };
        let key = if self.keys.is_keyless() { Wanted::ALL } else { Wanted::only(self.keys.pointers()) };
        records.packing.get_or_init(|| Some(Packed { section, rows, key, columns: Columns::default() }));
        true
    }
}

/// Packs the rows section with the message `plain`, verifies the result, and stores it. The section knows the
/// fingerprint of its records. Returns `None` if the shard stays plain.
pub(in crate::state) fn store_packed(
    type_name: &str,
    plain: &[u64],
    segments: &SegmentStore,
) -> Result<Option<Section>, CacheError> {
    let stored = if segments.state_directory().is_some() {
        pack_to_file(plain, TypeId::of(type_name), segments)?
    } else {
        pack_to_heap(plain, TypeId::of(type_name), segments)?
    };
    match stored {
        Ok(section) => Ok(Some(section)),
        Err(PackError::StaysPlain(reason)) => {
            tracing::info!(%reason, "a shard of type {type_name} stays plain");
            Ok(None)
        }
        Err(PackError::Write(error)) => Err(CacheError::of_section(error)),
    }
}

fn pack_to_file(
    plain: &[u64],
    type_id: TypeId,
    segments: &SegmentStore,
) -> Result<Result<Section, PackError>, CacheError> {
    let mut pieces = Pieces { writer: segments.create(size_of_val(plain) as u64 / 2)?, piece: Vec::new() };
    let head = match pack(plain, &mut pieces) {
        Ok(head) => head,
        Err(error) => return Ok(Err(error)),
    };
    let written = pieces.flush().and_then(|()| pieces.writer.overwrite_start(&head));
    written.map_err(CacheError::of_section)?;
    let (segment, seal) = pieces.writer.finish(None)?.split();
    let name = seal.name().unwrap_or_else(|| SectionName::of(segment.section_bytes()));
    let section = Section::new(name, segment);
    let rows = PackedRows::open(Arc::clone(section.segment())).map_err(|_| StaysPlain::Irregular);
    // A file that fails gets no seal and no note, so nothing finds it, and it is the first to be evicted.
    let verified = rows.and_then(|rows| of_own_packed_rows(&rows, plain, type_id));
    Ok(verified.map_err(PackError::from).map(|fingerprint| {
        seal.seal_if_possible();
        section.with_known_fingerprint(fingerprint)
    }))
}

/// A section on the heap cannot grow, so its size must be known before it is stored.
fn pack_to_heap(
    plain: &[u64],
    type_id: TypeId,
    segments: &SegmentStore,
) -> Result<Result<Section, PackError>, CacheError> {
    let (rows, fingerprint) = match pack_and_verify(plain, type_id) {
        Ok(verified) => verified,
        Err(error) => return Ok(Err(error)),
    };
    let (name, segment) = segments.store(rows.segment().section_bytes())?;
    Ok(Ok(Section::new(name, segment).with_known_fingerprint(fingerprint)))
}

/// Packs the rows section with the message `plain` into memory, and verifies the result. Returns it with the
/// fingerprint of its records.
pub(in crate::state) fn pack_and_verify(
    plain: &[u64],
    type_id: TypeId,
) -> Result<(PackedRows, Fingerprint), PackError> {
    let rows = pack_in_memory(plain)?;
    let fingerprint = of_own_packed_rows(&rows, plain, type_id)?;
    Ok((rows, fingerprint))
}

/// Writes a section in pieces of [`PIECE_BYTES`].
struct Pieces {
    writer: SectionWriter,
    piece: Vec<u8>,
}

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.piece.len() == PIECE_BYTES {
            self.flush()?;
        }
        self.piece.write(&bytes[..bytes.len().min(PIECE_BYTES - self.piece.len())])
    }

    fn flush(&mut self) -> io::Result<()> {
        self.writer.write_all(&self.piece)?;
        self.piece.clear();
        Ok(())
    }
}
