//! Cap'n Proto words: reading, canonical copying and hashing of records.
//!
//! All functions are pure and work on a slice of words: one segment without a stream frame. Reads do not allocate. Words are not trusted: each pointer
//! is checked when it is followed, and nesting is limited to [`MAX_NESTING`].
//!
//! A **record** has two forms:
//!
//! * A *canonical message* consists of the root pointer, the root struct, and everything it points to in preorder. Gaps, trailing zero words and
//!   trailing null pointers are cut. Equal records have equal words, so records are hashed, compared and published in this form.
//! * A *row* is a struct in a segment. All rows of a segment have the same width. Their pointers lead to canonical subtrees anywhere in the segment,
//!   which rows can share.
//!
//! | from | to | with |
//! |---|---|---|
//! | values, without generated code | words | [`RecordBuilder`] |
//! | any words | canonical message | [`CopyPlans`] |
//! | canonical message | row | `subtree` for each pointer |
//! | row | canonical message | `gather` |
//! | canonical message | record hash | [`record_hash`] |
//! | record | key bytes and key hash | [`KeyPlan`] |
//! | words | fields by offset | [`StructReader`] |
//! | words | fields by name | [`DynamicStruct`] |
//!
//! The encoding is described at <https://capnproto.org/encoding.html>.

#[cfg(target_endian = "big")]
compile_error!("only little-endian targets are supported: records are read in place");

mod arrange;
mod builder;
mod canonical;
pub(crate) mod column_field;
mod copy_error;
mod damaged;
mod dynamic;
mod dynamic_debug;
mod dynamic_value;
mod error;
pub(crate) mod field_values;
mod gather;
mod hash;
mod key;
mod key_bytes;
mod key_text;
mod limits;
mod list;
#[cfg(feature = "serde")]
pub(crate) mod mapping;
mod measure;
pub(crate) mod order;
mod plan;
mod pointer;
pub(crate) mod rank;
mod reader;
pub(crate) mod record_builder;
mod reference;
mod route;
mod slot;
mod subtree;
#[cfg(test)]
pub(crate) mod tests;
mod values;
mod words;

pub use copy_error::{CopyError, CopyProblem};
pub use dynamic::DynamicStruct;
#[cfg(feature = "derive")]
pub(crate) use dynamic::data_value;
pub use dynamic_value::{DynamicList, DynamicValue, EnumValue};
pub use error::WireError;
pub(crate) use gather::touch;
pub use gather::{gather, row_equals, words_behind};
pub use hash::record_hash;
pub(crate) use key::KeyError;
pub use key::{KeyKind, KeyPlan};
pub use key_bytes::KeyBytes;
pub use key_text::key_text;
pub use limits::{MAX_NESTING, MAX_RECORD_BYTES, MAX_VALUE_BYTES};
pub use list::{ElementSize, ListReader};
pub(crate) use measure::without_zeros;
pub use plan::CopyPlans;
pub(crate) use pointer::{
    EMPTY_STRUCT, composite_pointer, composite_tag, list_pointer, moved_pointer, relocated_pointer,
    struct_pointer,
};
pub use reader::{Pointer, StructReader};
pub use record_builder::{ListPosition, PointerPosition, RecordBuilder, RecordBuilderError, StructPosition};
pub(crate) use reference::{HeldKey, ReferencePlan};
pub use slot::element_size;
pub(crate) use slot::{add_pointers, data_bits};
pub(crate) use subtree::subtree_of_root;
pub use subtree::{Child, subtree};
pub(crate) use values::{
    are_equal, has_values_of, prefetch_message, prefetch_rows, prefetch_struct, prefetch_value,
    prefetch_values,
};
