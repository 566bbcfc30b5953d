//! Gives the columns of a table distinct names.

use std::collections::{HashMap, HashSet};

use hollowcast::schema::limits::NAME_BYTES;

use super::{Cell, Expected, without_apostrophe};
use crate::ingest::bytes::{Fault, shown};

/// The name of a column.
pub(in crate::ingest) struct Name {
    pub(in crate::ingest) text: String,
    /// Whether it ends with a number, because an earlier column has the name that the file gives it.
    pub(in crate::ingest) is_numbered: bool,
}

/// Returns the names in the cells of a header. The second `unit` becomes `unit_2`.
///
/// A name that resembles an expected one becomes that, unless another cell has it exactly.
pub(in crate::ingest) fn names_of(cells: &[&Cell<'_>], expected: &Expected) -> Result<Vec<Name>, Fault> {
    if let Some(long) = cells.iter().find(|cell| cell.text.len() > NAME_BYTES) {
        return Err(Fault::value(format!("a column name of at most {NAME_BYTES} bytes"), shown(&long.text)));
    }
    let mut taken: HashSet<String> = cells.iter().map(|cell| cell.text.to_string()).collect();
    let (mut names, mut earlier) = (Vec::<Name>::new(), HashMap::<&str, (usize, u32)>::new());
    for Cell { text, .. } in cells {
        if let Some((first, number)) = earlier.get_mut(&**text) {
            let text = loop {
                *number += 1;
                let numbered = format!("{}_{number}", names[*first].text);
                if taken.insert(numbered.clone()) {
                    break numbered;
                }
            };
            names.push(Name { text, is_numbered: true });
            continue;
        }
        earlier.insert(text, (names.len(), 1));
        let exported = without_apostrophe(text).filter(|name| expected.has(name));
        let other = exported.or_else(|| expected.similar(text)).filter(|_| !expected.has(text));
        let text = other.filter(|other| taken.insert((*other).to_owned())).unwrap_or(text).to_owned();
        names.push(Name { text, is_numbered: false });
    }
    Ok(names)
}
