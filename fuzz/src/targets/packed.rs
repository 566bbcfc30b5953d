//! Packed rows, and the rows from which they are packed.

use std::sync::Arc;

use anyhow::{Result, bail};
use hollowcast::internal::format::sections::packed::{PackedRows, UnpackedRow, Wanted, pack_to_words};
use hollowcast::internal::format::sections::shard::ShardRows;
use hollowcast::internal::segment::Segment;
use hollowcast::internal::wire::{StructReader, words_behind};

use super::labelled;

/// A few bytes can stand for any number of large rows.
const MOST_SLOTS: u32 = 256;
/// The most words of all rows that are unpacked to a section.
const MOST_WORDS: u64 = 1 << 18;

pub(super) fn section(input: &[u8]) -> Result<()> {
    let (label, bytes) = labelled(input)?;
    let words: Vec<u64> = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
    let choices = [Wanted::ALL, Wanted::only([1, 4])];
    let (mut row, mut copy) = (UnpackedRow::default(), UnpackedRow::default());
    match label {
        "packed" => {
            let packed = open(&words)?;
            compare_with_plain_section(&packed)?;
            for slot in 0..packed.len().min(MOST_SLOTS) {
                packed.prefetch(slot);
                compare_with_tested_row(&packed, slot);
                // A damaged row is also skipped in part.
                let [whole, part] = choices.each_ref().map(|wanted| -> Result<u64> {
                    packed.unpack(slot, wanted, &mut row)?;
                    Ok(words_behind(row.reader())?)
                });
                whole.and(part)?;
            }
        }
        "rows" => {
            let packed = open(&pack_to_words(&words)?[1..]).expect("a written section opens");
            let rows = ShardRows::open(&words)?.rows;
            for slot in 0..rows.len().min(MOST_SLOTS) {
                compare_with_tested_row(&packed, slot);
                for wanted in &choices {
                    packed.unpack(slot, wanted, &mut row).expect("a written row unpacks");
                    copy.copy(rows.row(&words, slot), wanted)?;
                    assert_eq!(row.words(), copy.words());
                }
            }
        }
        _ => bail!("no kind of section"),
    }
    Ok(())
}

/// Unpacks a row as a lookup does, which reads a key halfway. That must change neither the words nor the damage.
fn compare_with_tested_row(packed: &PackedRows, slot: u32) {
    let (mut row, mut expected) = (UnpackedRow::default(), UnpackedRow::default());
    let key = (slot % 6) as u16;
    let is_intact = packed.unpack(slot, &Wanted::only([1, 4, key]), &mut expected).is_ok();
    for passes in [false, true] {
        let test = |record: StructReader<'_>| {
            let _ = record.text_bytes(key.into());
            passes
        };
        let found = packed.unpack_if(slot, &Wanted::only([key]), test, &Wanted::only([1, 4]), &mut row);
        // The damage may lie behind the key.
        if is_intact || passes {
            assert_eq!(found.ok(), is_intact.then_some(passes));
        }
    }
    assert_eq!(row.words(), expected.words());
}

/// Unpacks a small section as a host does. Its numbers must come out the same, or the damage be reported.
fn compare_with_plain_section(packed: &PackedRows) -> Result<()> {
    let (mut row, mut copy) = (UnpackedRow::default(), UnpackedRow::default());
    let mut words = u64::from(packed.len()) * packed.width().words();
    for slot in 0..packed.len() {
        let _ = packed.unpack(slot, &Wanted::ALL, &mut row);
        words += row.words().len() as u64;
        if words > MOST_WORDS || packed.len() > MOST_SLOTS {
            return Ok(());
        }
    }
    let plain = packed.to_plain(0)?;
    let words = &plain.framed[1..];
    let shard = ShardRows::open(words).expect("an unpacked section opens");
    for slot in 0..plain.damaged_slot.unwrap_or(packed.len()) {
        packed.unpack(slot, &Wanted::ALL, &mut row).expect("the damage is reported");
        assert_eq!(shard.populated.get(words, slot), packed.is_populated(slot));
        assert_eq!(shard.rows.row(words, slot).data_section(), row.reader().data_section());
        // A pointer of a damaged row may lead out of its value, and then elsewhere than in the row alone.
        let _ = copy.copy(shard.rows.row(words, slot), &Wanted::ALL);
    }
    Ok(())
}

fn open(message: &[u64]) -> Result<PackedRows> {
    let words = [&[(message.len() as u64) << 32], message].concat();
    Ok(PackedRows::open(Arc::new(Segment::heap(words, 8 + size_of_val(message) as u64)?))?)
}
