//! The third layer: the types of the columns, and the records. It uses the layers of rows and bytes.

#[cfg(feature = "columnar")]
pub(super) mod columnar;
pub(crate) mod encode;
pub(super) mod json_nulls;
pub(super) mod keys;
pub(super) mod long_numbers;
pub(crate) mod observe;
#[cfg(feature = "parquet")]
pub(super) mod parquet;
pub(super) mod table;
