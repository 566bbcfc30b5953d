//! Advice as keys of the configuration.

#![deny(clippy::wildcard_enum_match_arm)]
#![expect(clippy::match_same_arms, reason = "the wildcard must not stand for a known variant")]

use hollowcast::advice::{Advice, Term, command_line};

/// Words advice for those who configure the producer service.
pub(super) fn settings(advice: &Advice) -> String {
    match advice {
        Advice::AcceptBreak => by_hand("--accept-break"),
        Advice::AddKey(name) => by_hand(&format!("--drop-type {name} and --key")),
        Advice::AllowEmpty => by_hand("--allow-empty"),
        Advice::AllowMissing(fields) => format!("set source.allow_missing = {fields:?}"),
        Advice::AllowShrink => {
            "set checks.allow_shrink = true for one version, or raise checks.max_removed".into()
        }
        Advice::AllRows => "set source.all_rows".into(),
        Advice::AllowZeroFormulas => "set source.allow_zero_formulas".into(),
        Advice::ChooseType => "set source.type, or write TYPE=FILE in source.files".into(),
        Advice::ColumnType { column, to } => format!("add {:?} to source.columns", format!("{column}={to}")),
        Advice::ColumnAsText(column) => format!("add {:?} to source.columns", format!("{column}=Text")),
        Advice::Comment(prefix) => format!("set source.comment = {prefix:?}"),
        Advice::DecimalComma => "set source.decimal_comma".into(),
        Advice::Delimiter => "set source.delimiter".into(),
        Advice::DropType(name) => by_hand(&format!("--drop-type {name}")),
        Advice::DropTypeOrAcceptBreak(name) => by_hand(&format!(
            "--drop-type {name} to replace this type, or with --accept-break to replace all types"
        )),
        Advice::Duplicates => r#"set source.duplicates to "first" or "last""#.into(),
        Advice::Encoding(name) => format!("set source.encoding = {name:?}"),
        Advice::Escapes => "set source.escapes".into(),
        Advice::Fill { field, column } => format!("add {:?} to source.fill", format!("{field}={column}")),
        Advice::Include(column) => format!("add {column:?} to source.include"),
        Advice::InlineComments => "set source.inline_comments".into(),
        Advice::JsonNull(word) => format!("add {word:?} to source.json_nulls"),
        Advice::KeepHiddenDates => "set source.keep_hidden_dates".into(),
        Advice::MaskHostBits => "set source.mask_host_bits".into(),
        Advice::Names => "name the columns in source.names".into(),
        Advice::NamePlan | Advice::PublishWithPlan => "set rollout.plan".into(),
        Advice::KeepType(_) | Advice::NewType => "set source.new_type".into(),
        Advice::NoKey => "set source.no_key".into(),
        Advice::NoQuotes => "set source.no_quotes".into(),
        Advice::Null => "add it to source.nulls".into(),
        Advice::NullWord(word) => format!("add {word:?} to source.nulls"),
        Advice::Omit(column) => format!("add {column:?} to source.omit"),
        Advice::Parts(count) => format!("set parts = {count}"),
        Advice::PublishHeldBack => by_hand("--hold-back"),
        Advice::QuotedEscapes => "set source.quoted_escapes".into(),
        Advice::Records(path) => format!("set source.records = {path:?}"),
        Advice::RecordsKey(field) => format!("set source.records_key = {field:?}"),
        Advice::Schema => by_hand("--schema"),
        Advice::Sheet => "set source.sheet".into(),
        Advice::ShortRows => "set source.short_rows".into(),
        Advice::SkipFooter(lines) => format!("set source.skip_footer = {lines}"),
        Advice::SkipLines(lines) => format!("set source.skip_lines = {lines}"),
        Advice::SigningKey => "set HOLLOWCAST_SIGNING_KEY".into(),
        Advice::Thousands => "set source.thousands".into(),
        Advice::TrustFile => "set HOLLOWCAST_TRUST".into(),
        Advice::WaitOrTakeOver => "wait for it or stop it, and this service takes over".into(),
        Advice::Widen { column, to } => {
            let entry = format!("{column}={to}");
            format!(
                "set source.widen to make the field {to} (in a first version: add {entry:?} to source.columns)"
            )
        }
        Advice::Term(term) => name(term).unwrap_or_else(|| command_line(advice)),
        Advice::Adopt | Advice::Repair { .. } | Advice::ShowSchema => command_line(advice),
        // Only people move consumers.
        Advice::RollBack(_) | Advice::Unpin { .. } | Advice::UnpinNow | Advice::UnpinWithPlan => {
            command_line(advice)
        }
        // The service publishes no changes.
        Advice::ExportAndWiden(_) | Advice::Merge | Advice::NewColumn => command_line(advice),
        _ => command_line(advice),
    }
}

/// Returns `None` if the name is that of the command line.
fn name(term: &Term) -> Option<String> {
    Some(match term {
        Term::ColumnOption => "source.columns".into(),
        Term::ReferenceOption => "source.references".into(),
        Term::KeyOption => "source.key".into(),
        Term::Key { type_name, columns } => {
            let of_type = type_name.as_ref().map_or_default(|name| format!("{name}="));
            format!("source.key = [{:?}]", of_type + &columns.join(","))
        }
        Term::PlanOption => "rollout.plan".into(),
        Term::Type(name) => format!("source.type = {name:?}"),
        Term::DeleteOption | Term::File | Term::Files | Term::WidenOption => return None,
        _ => return None,
    })
}

/// Words options without a setting: they are needed once, and most would let any later source remove all records.
fn by_hand(options: &str) -> String {
    format!("(only if the source is right) run `hollowcast publish --take-over` once with {options}")
}
