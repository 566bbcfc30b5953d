//! Finds the sheet that the options name for a type.

use std::sync::Arc;

use hollowcast::advice::{Advice, Message};

use super::book::Tab;
use super::refused;
use crate::ingest::bytes::{InputError, shown};
use crate::ingest::rows::Source;

/// The type of a file, and all types of its version.
#[derive(Clone, Debug, Default)]
pub(in crate::ingest) struct TypeNames {
    pub(in crate::ingest) own: String,
    pub(in crate::ingest) all: Arc<[String]>,
}

/// Returns the sheets that may be meant.
pub(super) fn candidates<'t>(source: &Source, tabs: &'t [Tab]) -> Result<Vec<&'t Tab>, InputError> {
    // Excel ignores the letter case of these names.
    let find = |name: &str| tabs.iter().find(|tab| tab.name.to_lowercase() == name.to_lowercase());
    let (settings, mut own, mut general) = (source.table(), Vec::new(), Vec::new());
    for choice in settings.options.sheet.iter().map(String::as_str) {
        let is_type = |name: &str| settings.types.all.iter().any(|known| known == name);
        match choice.split_once('=').filter(|(name, _)| is_type(name) && find(choice).is_none()) {
            Some((name, sheet)) if name == settings.types.own => own.push(sheet),
            Some(_) => {}
            None => general.push(choice),
        }
    }
    let chosen = if own.is_empty() { general } else { own };
    let found = chosen.iter().map(|name| {
        find(name).ok_or_else(|| {
            let names = tabs.iter().map(|tab| shown(&tab.name)).collect::<Vec<_>>().join(", ");
            let error = refused(source, format!("it has no sheet {}, only {names}", shown(name)));
            error.advising(Message::from(Advice::Sheet) + " with one of these names")
        })
    });
    let mut found = found.collect::<Result<Vec<_>, _>>()?;
    found.dedup_by(|first, second| first.name == second.name);
    match found[..] {
        [] => Ok(tabs.iter().filter(|tab| tab.is_visible).collect()),
        [_] => Ok(found),
        [first, second, ..] => {
            let (first, second) = (shown(&first.name), shown(&second.name));
            let error = refused(source, format!("both {first} and {second} are named as its sheet"));
            Err(error.advising("name one sheet for each type, as TYPE=NAME".into()))
        }
    }
}
