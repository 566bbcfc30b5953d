//! Sums of the small blocks of a file, by which a part of it is checked without hashing all of it.
//!
//! A sum changes with each flipped bit, and costs less than a hash. It is weaker against other damage, so it does
//! not replace the hash that names the file.

use std::ops::Range;

/// The size of a block. Most rows and values lie within one, and the sums take a 128th of the file.
const BLOCK_BYTES: usize = 512;

/// The sum of each block of a file.
pub(super) struct BlockSums(Vec<u32>);

impl BlockSums {
    /// Adds up `bytes`, which are whole words.
    pub(super) fn of(bytes: &[u8]) -> Self {
        Self(bytes.chunks(BLOCK_BYTES).map(sum_of).collect())
    }

    /// Tells whether the blocks that overlap `range` of `bytes` still have their sums.
    pub(super) fn hold_for(&self, bytes: &[u8], range: Range<usize>) -> bool {
        let blocks = range.start / BLOCK_BYTES..range.end.div_ceil(BLOCK_BYTES);
        let found = bytes[blocks.start * BLOCK_BYTES..].chunks(BLOCK_BYTES).map(sum_of);
        self.0[blocks].iter().zip(found).all(|(sum, found)| *sum == found)
    }
}

fn sum_of(block: &[u8]) -> u32 {
    // Four sums do not wait for each other.
    let (groups, rest) = bytemuck::cast_slice::<u8, u64>(block).as_chunks::<4>();
    let mut sums = [0_u64; 4];
    for &[a, b, c, d] in groups {
        sums = [
            sums[0].wrapping_add(a),
            sums[1].wrapping_add(b),
            sums[2].wrapping_add(c),
            sums[3].wrapping_add(d),
        ];
    }
    let sum = sums.iter().chain(rest).fold(0_u64, |sum, word| sum.wrapping_add(*word));
    (sum as u32).wrapping_add((sum >> 32) as u32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg_attr(miri, ignore = "it has no unsafe code, and is far too slow in Miri")]
    fn each_flipped_bit_is_found_in_its_own_block_only() {
        // Full words make every addition carry, and the last block is short.
        for filler in [0, u64::MAX, 0x8000_0000_8000_0000] {
            let mut words = [filler; 135];
            let sums = BlockSums::of(bytemuck::cast_slice(&words));
            for bit in 0..64 * words.len() {
                words[bit / 64] ^= 1 << (bit % 64);
                let holds = |range| sums.hold_for(bytemuck::cast_slice(&words), range);
                let found = [0..512, 600..601, 1024..1080].map(|range| !holds(range));
                assert_eq!(found, [0, 1, 2].map(|block| block == bit / 4096), "bit {bit}");
                assert_eq!(holds(511..513), bit >= 8192);
                words[bit / 64] ^= 1 << (bit % 64);
            }
        }
    }
}
