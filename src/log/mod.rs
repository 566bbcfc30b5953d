//! The control log of a dataset: who owns the dataset, which version is the newest, and which versions consumers use (keeps semantics 10).
//!
//! The log is a sequence of objects `log/1`, `log/2`, …. Each is created once and never changed. An entry ([`LogEntry`]) contains the complete
//! control state, so only the last entry counts, the *tail*. A version exists, and is released, as soon as the entry that names its manifest has
//! been created.
//!
//! [`Log::append`] is the only function that writes to `log/`, except in a mirror, which it refuses. It applies an [`Operation`] to the tail:
//!
//! ```text
//!   find the tail (R5) ◄────────────────────────────┐
//!          │                                        │
//!          ▼                                        │
//!   Operation::apply ──► refused, or no change      │ no: apply the operation again
//!          │ next entry (R1)                        │
//!          ▼                                        │
//!   create log/<tail + 1>, again if necessary (R2)  │
//!          │                                        │
//!          ▼                                        │
//!   does the new tail contain the entry (R4)? ──────┘
//!          │ yes
//!          ▼
//!        done
//! ```
//!
//! A producer first claims the dataset ([`Claim`]), which fences the previous owner, and then commits versions ([`Commit`]). Safety depends only on
//! the store's *create if absent* and LIST. Clocks and heartbeats ([`liveness`]) only avoid unnecessary takeovers.
//!
//! | rule | summary | kept by |
//! |---|---|---|
//! | R1 | A writer decides from the tail alone and creates the next entry with the complete state. | [`Log::append`] |
//! | R2 | After an unclear reply, a writer looks for its entry and sends the same one again if it is absent. | [`Log::append`] |
//! | R3 | A producer appends only in its own epoch and commits only on top of its own parent. | [`Claim`], [`Commit`] |
//! | R4 | A create counts only after a LIST. | [`Log::append`] |
//! | R5 | The tail is the entry with the highest number in a LIST. | [`Tail`] |
//! | R6 | Versions are deleted only below a floor that the log names. | [`RaiseFloor`], [`crate::retention`] |
//! | R7 | Objects of a failed attempt are deleted only when it can no longer be committed. | [`crate::retention`] |
//! | R8 | A ring follows the newest version unless a person or a rollout holds it. People come first. | [`Pin`], [`Unpin`], [`Commit`] |
//! | R9 | A consumer follows only the tail, and only forward in the log. | [`position`] |
//! | R10 | Hints only say "look at the log", and which objects may be needed next. | [`Tail`], [`crate::announce`] |
//! | R11 | A decision counts only for the rollout and the ring that it was made on. | [`Decide`] |
//! | R12 | With keys, the tail counts only if a trusted key signed it and it continues the last accepted entry. | [`Tail`] |
//! | R13 | A writer signs only on top of a tail that it has accepted. | [`Log::append`] |

mod announcer;
mod append;
mod entries;
pub(crate) mod entry;
mod error;
mod guard;
pub(crate) mod idle;
pub(crate) mod liveness;
mod lookback;
mod marker;
mod operations;
mod ownership;
mod plan;
pub(crate) mod position;
mod publish_outcome;
pub(crate) mod refusal;
mod renewal;
mod ring;
mod seal;
mod search;
pub(crate) mod signature;
mod tail;
mod tail_object;
#[cfg(test)]
mod tests;

pub(crate) use announcer::Announcer;
pub use append::Log;
pub(crate) use append::ensure_fit;
pub use entries::last_entries;
pub(crate) use entries::{newest_between, newest_first, newest_numbers, numbers_after, read_newest};
pub use entry::{
    EntryKind, Hold, HoldReason, LogEntry, ManifestReference, Rollout, RolloutState, SnapshotReference,
    StoredEntry, Target,
};
pub use error::{LogError, RolloutError};
pub use guard::Signed;
pub use lookback::Lookback;
pub(crate) use marker::{Marker, Role};
pub use operations::{
    AddSnapshot, Claim, Commit, Decide, Decision, HoldHistory, Operation, Pin, Release, RollbackHold,
    SetPolicy, StartRollout, Suspect, Unpin,
};
pub(crate) use operations::{RaiseFloor, WithBase};
pub(crate) use ownership::Ownership;
pub use plan::{Plan, Stage, Staging};
pub use publish_outcome::{FailureCause, PublishFailure, PublishOutcome};
pub use refusal::Refusal;
pub(crate) use renewal::Renewal;
pub use ring::{Place, check_ring_name, parse_ring, ring_label};
pub(crate) use seal::Seal;
pub(crate) use search::LogSearch;
pub(crate) use tail::Reached;
pub use tail::Tail;
pub use tail_object::TailObject;
