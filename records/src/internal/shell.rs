//! Makes the values in advice safe to paste into a shell.

use hollowcast::advice::{Advice, Term, command_line};

/// Quotes the columns that [`command_line`] prints as they are.
#[must_use]
pub fn for_shell(advice: &Advice) -> String {
    let mut advice = advice.clone();
    match &mut advice {
        Advice::ColumnAsText(column) => {
            return command_line(&Advice::ColumnType { column: column.clone(), to: "Text".to_owned() });
        }
        Advice::ExportAndWiden(column) | Advice::Widen { column, .. } => *column = quoted(column),
        Advice::Term(Term::Key { columns, .. }) => *columns = vec![quoted(&columns.join(","))],
        _ => {}
    }
    command_line(&advice)
}

/// Quotes a value if a shell needs that.
#[must_use]
pub fn quoted(value: &str) -> String {
    match !value.is_empty()
        && value.chars().all(|letter| letter.is_alphanumeric() || "=/._-,:".contains(letter))
    {
        true => value.to_owned(),
        false => format!("'{}'", value.replace('\'', r"'\''")),
    }
}
