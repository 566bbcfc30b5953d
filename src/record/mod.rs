//! Your own structs as records, with `#[derive(hollowcast::Record)]`.
//!
//! ```
//! #[derive(Debug, PartialEq, hollowcast::Record)]
//! struct Item {
//!     #[hollowcast(key)]
//!     sku: String,
//!     #[hollowcast(index)]
//!     brand: Option<String>,
//! }
//!
//! # #[tokio::main]
//! # async fn main() -> hollowcast::Result<()> {
//! let items = [Item { sku: "T-1".into(), brand: Some("Acme".into()) }];
//! let consumer = hollowcast::testing::consumer(&items).await?;
//! let state = consumer.read();
//! assert_eq!(state.get::<Item>("T-1")?.as_ref(), items.first());
//! assert_eq!(state.find(Item::BRAND, "Acme")?, items);
//! # Ok(())
//! # }
//! ```
//!
//! A field that cannot have its attribute is a compile error:
//!
//! ```compile_fail,E0080
//! #[derive(hollowcast::Record)]
//! struct Item {
//!     #[hollowcast(key)]
//!     weight: f64,
//! }
//! ```
//!
//! Only the derive implements these traits. Their hidden items may change in any release.

#![expect(clippy::unnecessary_box_returns, reason = "a boxed error keeps the result of each field small")]

// A type describes itself by a `Shape`. `binder` matches that with a schema by name, once for each schema, and
// `extension` asks for what the schema lacks. The resulting `Plan` has the offsets by which a `Source` reads and a
// `Target` writes.

mod binder;
mod condition;
mod coverage;
mod extension;
mod filter;
mod flattened;
mod plan;
mod pointers;
mod scalar;
mod shape;
mod source;
mod tagged;
mod target;
mod types;

use std::marker::PhantomData;

pub use condition::FieldCondition;
pub(crate) use coverage::Coverage;
pub(crate) use filter::FieldFilter;
pub(crate) use plan::Node;
use private::{Description, Mapped, Scalars, Shape, Source, Target, Uses};

use crate::wire::RecordBuilder;

/// What the code of the derive uses.
pub(crate) mod private {
    pub use super::condition::{Amount, Asked, RangeEnd};
    pub use super::extension::continued;
    pub use super::plan::Plan;
    pub use super::scalar::{Scalar, Scalars};
    pub use super::shape::{Compound, Description, IndexDescription, Member, Shape, Tagging, Uses};
    pub use super::source::{Source, Sources};
    pub use super::target::{Target, Targets};
    pub use super::types::converted::{json, text};
    pub use crate::wire::RecordBuilder;

    /// The box keeps the results of a lookup small.
    pub type Mapped<T = ()> = Result<T, Box<crate::wire::mapping::MappingError>>;

    /// Reads a struct from words that it outlives.
    pub type FromWords<T> = for<'w> fn(&'w Plan, crate::wire::StructReader<'w>) -> Mapped<T>;
}

/// A type that a field of a record, a key or a searched value can have.
#[diagnostic::on_unimplemented(
    message = "a record cannot store `{Self}`",
    note = "derive `hollowcast::Record` for it, or mark the field `#[hollowcast(text)]` or `#[hollowcast(json)]`",
    note = "to leave the field out of the dataset, mark it `#[hollowcast(skip)]`",
    note = "for a type of chrono, time, uuid, rust_decimal, ipnet or serde_json, enable that feature of hollowcast"
)]
pub trait Value {
    #[doc(hidden)]
    const USES: Uses = Uses::NONE;

    #[doc(hidden)]
    const IS_BYTE: bool = false;

    #[doc(hidden)]
    fn shape() -> Shape;

    #[doc(hidden)]
    fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped;

    /// Appends the values that stand for this one in a search.
    #[doc(hidden)]
    fn searched<'v>(&'v self, _values: &mut Scalars<'v>) -> Mapped {
        Err(scalar::expected("a single value or a tuple to search for", std::any::type_name::<Self>()))
    }

    /// Tells whether an index has the same entries for this value as for a stored null.
    #[doc(hidden)]
    fn is_indexed_as_null(&self) -> bool {
        false
    }

    /// Returns the value of an integer, for the fast path of lookups.
    #[doc(hidden)]
    #[inline(always)]
    fn integer_key(&self) -> Option<i128> {
        None
    }

    /// Returns the value of a string, for the fast path of lookups.
    #[doc(hidden)]
    #[inline(always)]
    fn text_key(&self) -> Option<&str> {
        None
    }

    /// Returns the elements of a list if they are bytes.
    #[doc(hidden)]
    #[inline(always)]
    fn list_as_bytes(_list: &[Self]) -> Option<&[u8]>
    where
        Self: Sized,
    {
        None
    }
}

/// A [`Value`] that can be read from a state that lives for `'s`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be read from a record",
    note = "derive `hollowcast::Record` for it; of all references, only `&str` and `&[u8]` can be read"
)]
pub trait Readable<'s>: Value + Sized {
    #[doc(hidden)]
    fn read(from: Source<'s>) -> Mapped<Self>;

    #[doc(hidden)]
    fn read_list(from: Source<'s>) -> Mapped<Vec<Self>> {
        from.elements(Self::read)
    }
}

/// A struct with named fields that stands for a record type.
#[diagnostic::on_unimplemented(note = "derive `hollowcast::Record` for a struct with named fields")]
pub trait Record: Value {
    /// The same type without borrows.
    #[doc(hidden)]
    type Static: 'static;

    #[doc(hidden)]
    const DESCRIPTION: Description;

    /// Whether the struct borrows nothing from a state, so that it can be read from a packed row.
    #[doc(hidden)]
    const OWNS_FIELDS: bool = false;

    /// Reads a record and drops it.
    #[doc(hidden)]
    fn check_record(from: Source<'_>) -> Mapped;
}

/// A [`Record`] that declares its key, so that it can be published.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no key, so it cannot be published",
    note = "derive `hollowcast::Record`, and mark one or more fields `#[hollowcast(key)]`"
)]
pub trait Keyed: Record {}

/// Names an index of `T`. The derive makes a constant for each, such as `Item::BRAND`.
#[derive(Debug)]
pub struct IndexOf<T>(pub(crate) usize, PhantomData<fn() -> T>);

impl<T> IndexOf<T> {
    #[doc(hidden)]
    #[must_use]
    pub const fn new(position: usize) -> Self {
        Self(position, PhantomData)
    }
}

impl<T> Clone for IndexOf<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for IndexOf<T> {}
