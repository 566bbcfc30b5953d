//! What only the other crates of Hollowcast need. It promises no stable API.

pub mod describe;
pub mod shell;

/// The rules that a dataset stores, as validators.
pub mod stored {
    pub use crate::publication::stored::{
        LimitReview, add_all, refuse_misfits, replaces, rules_of, validator_of,
    };
}

/// The options with which a refused file can be read.
pub mod proposal {
    pub use crate::publication::proposal::{Attempt, FlagAndValue, Proposal};
}

pub use crate::filter::ambiguity::check_search;
pub use crate::filter::containing::address_fields;
pub use crate::filter::spelling::is_connective;
#[cfg(feature = "columnar")]
pub use crate::ingest::encode::BatchEncoder;
pub use crate::ingest::encode::{ObjectEncoder, encode_with_note, number_bits};
pub use crate::ingest::folders::{FileSearch, Listing};
pub use crate::ingest::observe::ObjectObserver;
pub use crate::publication::column::settle_tables;
pub use crate::publication::declarations::Declarations;
pub use crate::publication::declared::Declared;
pub use crate::publication::fed::is_fed_unchecked;
pub use crate::publication::origin::Origin;
