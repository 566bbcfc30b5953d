//! The state directory of a host: verified sections as files that all processes of the host map (keeps semantics 19 and 24).
//!
//! A [`StateDirectory`] names sections by their content. A consumer that restarts needs no network, and the processes of a host share one copy on
//! disk and in the page cache.
//!
//! A section is written to `tmp/` and moved to `segments/` when it is complete. When the state that it belongs to has
//! been verified, the section is **sealed**, so that no process has to check its structure and its fingerprint again.
//! [`StateDirectory::find`] returns sealed sections, and [`StateDirectory::find_unsealed`] returns the others for the
//! caller to verify. Both hash the file first, because a seal cannot tell whether the disk has damaged it since.
//!
//! [`SegmentStore`] is the interface for the rest of the library: a state directory, or the heap. [`ServedState`] describes the last served state
//! of a dataset by its sections. A `Spool` keeps temporary records of a producer out of its memory.
//!
//! ```text
//! <state directory>/
//!   segments/<content hash>-<length>.seg    a section
//!            <content hash>-<length>.seal   its seal; the time of modification is the last use of the section
//!   current/<dataset id>.<hash of a URL>    the last state that was served from that URL
//!           <dataset id>-<hash>.<the same>  the same for a ring, a place, some of the types, a fallback, or tools
//!   checks/<section>.<hash of a base>       how far the fingerprint of a base without seals was checked
//!   consumers/<hash>-<number>               the journal of a named consumer, locked by its process
//!   derived/<recipe>                        the name of a section that the host has computed, such as a run of an index, an expansion of patches, or the other form of rows
//!   downloads/<hash>-<hash>.<kind of blob>  the reserved sections of a blob whose download has begun
//!   reserved/<hash>-<hash>.<purpose>        other reserved sections: a previous or pinned version, indexes, or the base of a producer
//!   host                                    the random name of a host whose system calls it `localhost`
//!   origins/<hash of a URL>                 the id of the dataset at that URL
//!   origins/<hash of a URL>.retired         the dataset at that URL was deleted
//!   origins/<hash of a URL>.omitted         the columns that the dataset at that URL omits
//!   origins/<hash of a URL>.purged          the floor up to which its versions were purged
//!   signed/                                 the same folders for processes with keys, with digests as the names of sections
//!          positions/<hash of a URL>        the last log entry that the host has accepted
//!   tmp/                                    files that a process is writing, and its claim if there is a limit; each has a lock
//! ```
//!
//! The directory is a cache: a file that is missing, unreadable or not replaceable costs a fetch, and a full disk an eviction.
//!
//! Other programs must not write to the directory: they could change mapped bytes.

mod check_note;
mod damage;
mod derived;
mod directory;
mod error;
mod eviction;
mod folders;
mod host_name;
mod limit;
mod old_names;
mod open_files;
mod options;
mod origin;
pub(crate) mod precedence;
mod reservation;
mod residence;
mod seal;
mod section;
mod served;
pub(crate) mod signed;
mod slot;
mod space;
mod spool;
mod store;
mod temporary;
mod trim;
mod umask;
mod writer;

pub(crate) use check_note::{CheckFile, CheckProgress};
pub(crate) use damage::{DueFiles, is_damage};
pub(crate) use derived::{packing_recipe, unpacking_recipe};
pub use directory::StateDirectory;
pub use error::CacheError;
pub(crate) use limit::{BLOCK, Charge};
pub(crate) use open_files::{ExpectedFiles, FilePressure, is_at_process_limit, place_for_compaction};
pub(crate) use options::size as parse_size;
pub use options::{StateDirectoryOptions, StateSetting};
pub(crate) use precedence::StateSources;
pub(crate) use reservation::{Purpose, Reservations};
pub(crate) use seal::VERIFIER_VERSION;
pub use section::SectionName;
pub(crate) use served::Records;
pub(crate) use served::{ServedShard, ServedState, ServedStep, ServedType};
pub(crate) use slot::Slot;
pub use space::free_disk_bytes;
pub(crate) use space::{is_shortage, with_room};
pub(crate) use spool::{MappedSpool, Spool, SpoolOffset};
pub use store::{Memory, SegmentStore};
pub(crate) use writer::{PendingSeal, SectionWriter, UnsealedSection};

#[cfg(test)]
pub(crate) mod tests;
