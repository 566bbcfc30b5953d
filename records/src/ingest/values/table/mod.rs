//! Gives the cells of a table their columns and their plain spelling.
//!
//! The first pass, [`survey()`], collects evidence on each column. It then chooses the one reading that fits all cells, or refuses the file with the
//! line, the cell and the cause.

mod column;
mod dates;
mod evidence;
mod header;
mod marked_cells;
mod remarks;
mod stray_rows;
mod survey;
mod unique_keys;
mod verdict;

pub(in crate::ingest) use header::Header;
pub(crate) use remarks::Remarks;
pub(in crate::ingest) use stray_rows::explain_row;
pub(crate) use stray_rows::{is_comment, is_sum};
pub(in crate::ingest) use survey::survey;
pub(crate) use unique_keys::fits_key;
