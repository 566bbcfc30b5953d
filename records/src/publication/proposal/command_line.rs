//! Amendments as options of `hollowcast publish`. Only the command line proposes commands.

use hollowcast::advice::{Advice, Term};
use hollowcast::internal::prelude::*;

use super::attempt::Amendment;

/// The flag of `hollowcast publish`, and its value if it takes one.
pub type FlagAndValue = (&'static str, Option<String>);

/// The flags that may be given several times.
pub(super) const REPEATABLE: [&str; 3] = ["--column", "--json-null", "--omit"];

/// The flags that settle the key.
pub(super) const KEY_FLAGS: [&str; 2] = ["--key", "--no-key"];

impl Amendment {
    pub(super) fn option(&self) -> Option<FlagAndValue> {
        let (flag, value) = match self {
            Self::Advised(Advice::ColumnAsText(column)) => ("--column", format!("{column}=Text")),
            Self::Advised(Advice::Duplicates) => ("--duplicates", "first".to_owned()),
            Self::Advised(Advice::Term(Term::Key { columns, .. })) => ("--key", columns.join(",")),
            Self::Advised(Advice::Term(Term::Type(name))) => ("--type", name.clone()),
            Self::Advised(advice) => return advice.option(),
            Self::Names(names) => ("--names", names.join(",")),
        };
        Some((flag, Some(value)))
    }
}
