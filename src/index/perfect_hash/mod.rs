//! A perfect hash: a function that maps each key of a shard to a slot of its own.
//!
//! A table of hashes would cost an additional cache miss for each lookup. A perfect hash takes only 2.7 bits a key, which stay in the cache. It maps
//! unknown keys to arbitrary slots, so a lookup must compare the key in the slot. It cannot be extended by new keys.
//!
//! # Evaluation
//!
//! A function consists of a constant, a number of slots, and one byte, the *pilot*, for each bucket of about three keys. In Python, where a hash is
//! an integer of 64 bits:
//!
//! ```python
//! M, W = 0x9E3779B97F4A7C15, 2**64 - 1
//! def mix(hash, constant):
//!     x = (hash ^ constant) * M & W
//!     return (x ^ x >> 32) * M & W
//! def slot(hash, constant, slots, pilots):
//!     if slots == 0: return None                               # nothing to find
//!     g = mix(hash, constant)
//!     pilot = pilots[(g >> 32) * len(pilots) >> 32]            # the bucket, from the upper half
//!     turned = (g ^ pilot * M) * M & W                         # g, mixed with the pilot
//!     return (turned >> 32) * slots >> 32
//! ```
//!
//! n keys have n + ⌈n/64⌉ slots, at most 2^25, and ⌈slots/3⌉ pilots. [`PerfectHashRef`] accepts any pilots: wrong ones give wrong slots, never a
//! panic.
//!
//! # Construction
//!
//! [`PerfectHash::build`] groups the keys into buckets and places the largest buckets first. A bucket gets the first of 256 pilots under which the
//! slots of all its keys are free. If there is none, it gets the pilot that displaces the fewest keys, and the displaced buckets are placed again, as
//! in a cuckoo hash table. If too many buckets are displaced, the construction starts again with the next of eight constants. The result depends only
//! on the set of hashes.
//!
//! # Design
//!
//! - *Two multiplications before the bucket.* With one, ascending hashes fill all buckets evenly. Then no small bucket is left for the last slots, and
//!   the construction fails.
//! - *The slot depends on all 64 bits of g.* With 32 bits, two keys of a bucket would have the same slot under every pilot in 1 % of the largest
//!   shards.
//! - *Buckets have the same expected size.* Skewed sizes would save 15 % of the pilots, but cost a multiplication in each lookup.
//!
//! The design follows `PTHash` (Pibiri and Trani, 2021) and `PtrHash` (Groot Koerkamp, 2025).

mod buckets;
mod build;
mod function;
mod placement;
#[cfg(test)]
mod tests;

pub(crate) use build::BuildError;
pub(crate) use function::PerfectHash;
pub use function::PerfectHashRef;
