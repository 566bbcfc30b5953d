//! Items that releases have offered and that this crate no longer uses. Each is re-exported at its old path.

#[cfg(feature = "columnar")]
pub(crate) mod meaning;
