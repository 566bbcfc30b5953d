//! Finds records by the values of their fields.
//!
//! A [`Query`] compiles [`Condition`]s for a schema once: names become offsets, and comparisons of numbers become ranges. It reads a single record if the
//! conditions give the whole key, asks an index of the state if that leaves few records, and otherwise scans the table on the caller's `rayon` pool.
//!
//! A scan of packed rows first asks columns, which it builds on demand, and unpacks only the rows that they leave.
//!
//! ```no_run
//! use hollowcast_records::filter::Query;
//!
//! # fn example(state: &hollowcast::State) -> hollowcast::Result<()> {
//! let airport = state.schema().find_type("Airport").expect("a dataset of airports");
//! let conditions = ["country=IS".parse()?, "elevation>1000".parse()?];
//! let query = Query::new(state, airport, &conditions)?.sort_by(&["-elevation"])?.limit(10);
//! let found = query.find()?;
//! println!("the highest {} of {} airports", found.rows.len(), found.matches);
//! # Ok(())
//! # }
//! ```
//!
//! Texts with a [logical type](hollowcast::schema::Logical) compare by value. The path `prices.DE` leads to the value of the key `DE` in a map.
//! A path continues through a reference, as in `source.maintainer.name`. It has no value if that is null or dangles.
//!
//! A condition holds if any value at its path matches, so an empty list matches none. Null differs from every value, and is neither less nor greater.

pub(crate) mod ambiguity;
mod candidates;
mod comparison;
mod condition;
pub(crate) mod containing;
mod error;
mod following;
mod number;
mod path;
mod query;
mod route;
mod selection;
mod sort;
pub(crate) mod spelling;
mod term;
pub(crate) mod values;

pub use condition::{Condition, Operator, conditions_and_words};
pub(crate) use containing::Ends;
pub use error::FilterError;
pub use query::{Found, Query};
pub use selection::Selection;
