//! Advice of the library as commands and flags of `hollowcast-kv`.

#![deny(clippy::wildcard_enum_match_arm)]
#![expect(clippy::match_same_arms, reason = "the wildcard must not stand for a known variant")]

use hollowcast::advice::{Advice, command_line};
use hollowcast::internal::advice::quoted;

/// Words advice about the schema of a namespace, whose fields never change.
pub(crate) fn namespaces(advice: &Advice) -> String {
    match advice {
        Advice::DropType(_) | Advice::DropTypeOrAcceptBreak(_) => "create another namespace".into(),
        Advice::ShowSchema => "`hollowcast-kv namespace schema` prints it in full".into(),
        Advice::SigningKey => "set HOLLOWCAST_SIGNING_KEY".into(),
        Advice::TrustFile => "set HOLLOWCAST_TRUST".into(),
        Advice::Widen { column, to } => {
            format!("create another namespace with --column {}={to}", quoted(column))
        }
        // `namespace` has the same flags.
        Advice::AllowZeroFormulas
        | Advice::ColumnAsText(_)
        | Advice::ColumnType { .. }
        | Advice::AllRows
        | Advice::Comment(_)
        | Advice::DecimalComma
        | Advice::Delimiter
        | Advice::Duplicates
        | Advice::Encoding(_)
        | Advice::Escapes
        | Advice::InlineComments
        | Advice::JsonNull(_)
        | Advice::KeepHiddenDates
        | Advice::MaskHostBits
        | Advice::Names
        | Advice::NoQuotes
        | Advice::Null
        | Advice::NullWord(_)
        | Advice::Omit(_)
        | Advice::QuotedEscapes
        | Advice::Records(_)
        | Advice::RecordsKey(_)
        | Advice::Schema
        | Advice::Sheet
        | Advice::ShortRows
        | Advice::SkipFooter(_)
        | Advice::SkipLines(_)
        | Advice::Term(_)
        | Advice::Thousands => command_line(advice),
        // These concern only the publication of a version.
        Advice::AcceptBreak
        | Advice::AddKey(_)
        | Advice::Adopt
        | Advice::AllowEmpty
        | Advice::AllowMissing(_)
        | Advice::AllowShrink
        | Advice::ChooseType
        | Advice::ExportAndWiden(_)
        | Advice::Fill { .. }
        | Advice::Include(_)
        | Advice::KeepType(_)
        | Advice::Merge
        | Advice::NamePlan
        | Advice::NewColumn
        | Advice::NewType
        | Advice::NoKey
        | Advice::Parts(_)
        | Advice::PublishHeldBack
        | Advice::PublishWithPlan
        | Advice::Repair { .. }
        | Advice::RollBack(_)
        | Advice::Unpin { .. }
        | Advice::UnpinNow
        | Advice::UnpinWithPlan
        | Advice::WaitOrTakeOver => command_line(advice),
        _ => command_line(advice),
    }
}
