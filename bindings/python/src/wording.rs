//! Advice as keyword arguments of `hollowcast.publish`.

#![deny(clippy::wildcard_enum_match_arm)]
#![expect(clippy::match_same_arms, reason = "the wildcard must not stand for a known variant")]

use hollowcast::advice::{Advice, Term, command_line};

/// Words advice for those who program in Python.
pub(crate) fn keywords(advice: &Advice) -> String {
    match advice {
        Advice::AcceptBreak => "pass accept_break=True".into(),
        Advice::AddKey(name) => format!("publish all records with drop_types={name:?} and `key`"),
        Advice::AllowEmpty => "pass allow_empty=True".into(),
        Advice::AllowMissing(fields) => format!("pass allow_missing={fields:?}"),
        Advice::AllowShrink => "pass allow_shrink=True or a higher max_removed".into(),
        Advice::ChooseType => "pass `type`".into(),
        Advice::ColumnType { column, to } => format!("pass columns={{{column:?}: {to:?}}}"),
        Advice::ColumnAsText(column) => format!("pass columns={{{column:?}: \"Text\"}}"),
        Advice::DropType(name) => format!("pass drop_types={name:?}"),
        Advice::DropTypeOrAcceptBreak(name) => format!(
            "pass drop_types={name:?} to replace this type, or accept_break=True to replace all types"
        ),
        Advice::Duplicates => "drop the others first, as `drop_duplicates` of pandas does".into(),
        Advice::Fill { field, column } => format!("pass fill={{{field:?}: {column:?}}}"),
        Advice::Include(column) => format!("pass include={column:?}"),
        Advice::JsonNull(_) => "replace it with None".into(),
        Advice::MaskHostBits => "convert them with `ipaddress.ip_network(text, strict=False)`".into(),
        Advice::Merge => r#"pass mode="merge" instead of mode="upsert""#.into(),
        Advice::NamePlan => r#"name a plan, such as plan="canary:10m,100%""#.into(),
        Advice::NewColumn => "pass new_column=True".into(),
        Advice::KeepType(_) | Advice::NewType => "pass new_type=True".into(),
        Advice::NoKey => "pass no_key=True".into(),
        Advice::Omit(column) => format!("drop the column {column:?}"),
        Advice::PublishHeldBack => "publish with `hold_back`".into(),
        Advice::PublishWithPlan => "publish with `plan`".into(),
        Advice::Records(_) | Advice::RecordsKey(_) => "pass them as a list".into(),
        Advice::RollBack(version) => format!("call `rollback(url, {version})`"),
        Advice::Schema => "pass `--schema` on the command line".into(),
        Advice::SigningKey => "pass `signing_key`".into(),
        Advice::TrustFile => "pass `trust`".into(),
        Advice::Unpin { ring, version } if ring.is_empty() => format!("call `unpin(url, {version})`"),
        Advice::Unpin { ring, version } => format!("call `unpin(url, {version}, ring={ring:?})`"),
        Advice::UnpinNow => "run `hollowcast unpin --now` on the command line".into(),
        Advice::UnpinWithPlan => "call `unpin` with a version and `plan`".into(),
        Advice::WaitOrTakeOver => "try again later, or pass take_over=True".into(),
        Advice::Widen { column, to } => format!(
            "pass widen=True with all records to make the field {to} (in a first version: columns={{{column:?}: {to:?}}})"
        ),
        Advice::Parts(count) => format!("pass parts={count}"),
        Advice::Term(term) => name(term).unwrap_or_else(|| command_line(advice)),
        // Only the command line adopts and repairs.
        Advice::Adopt | Advice::Repair { .. } => command_line(advice),
        // Python reads no workbooks.
        Advice::AllowZeroFormulas | Advice::KeepHiddenDates => command_line(advice),
        // Python reads no CSV, edits no single fields, and does not show an inferred schema.
        Advice::Delimiter | Advice::ExportAndWiden(_) | Advice::Null | Advice::ShowSchema => {
            command_line(advice)
        }
        Advice::Comment(_)
        | Advice::Escapes
        | Advice::Names
        | Advice::ShortRows
        | Advice::SkipFooter(_)
        | Advice::DecimalComma
        | Advice::Encoding(_)
        | Advice::NoQuotes
        | Advice::InlineComments
        | Advice::QuotedEscapes
        | Advice::Thousands
        | Advice::AllRows
        | Advice::NullWord(_)
        | Advice::Sheet
        | Advice::SkipLines(_) => command_line(advice),
        _ => command_line(advice),
    }
}

/// Returns `None` if the name is that of the command line.
fn name(term: &Term) -> Option<String> {
    Some(match term {
        Term::File => "frame".into(),
        Term::Files => "frames".into(),
        Term::ColumnOption => "`columns`".into(),
        Term::ReferenceOption => "references".into(),
        Term::KeyOption => "`key`".into(),
        Term::Key { type_name, columns } => match type_name {
            Some(name) => format!("key={{{name:?}: {columns:?}}}"),
            None => format!("key={columns:?}"),
        },
        Term::PlanOption => "`plan`".into(),
        Term::Type(name) => format!("type={name:?}"),
        Term::WidenOption => "widen=True".into(),
        Term::DeleteOption => return None,
        _ => return None,
    })
}
