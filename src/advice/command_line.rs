//! Advice as flags of `hollowcast`.

use super::{Advice, Term};

/// Words advice for the command line `hollowcast`. Errors have this wording until they are [given another](crate::Error::worded).
#[must_use]
pub fn command_line(advice: &Advice) -> String {
    match words(advice) {
        Words::Option(flag, None) => format!("pass {flag}"),
        // The value must not look like another flag.
        Words::Option(flag, Some(value)) => {
            format!("pass {flag}{}{}", if value.starts_with('-') { '=' } else { ' ' }, quoted(&value))
        }
        Words::Sentence(text) => text,
    }
}

/// Methods of [`Advice`] that only Hollowcast's own crates use.
pub trait AdviceOption {
    /// Returns the flag of `hollowcast` and its value, if the advice is to pass just that.
    #[must_use]
    fn option(&self) -> Option<(&'static str, Option<String>)>;
}

impl AdviceOption for Advice {
    fn option(&self) -> Option<(&'static str, Option<String>)> {
        match words(self) {
            Words::Option(flag, value) => Some((flag, value)),
            Words::Sentence(_) => None,
        }
    }
}

enum Words {
    Option(&'static str, Option<String>),
    Sentence(String),
}

impl<T: Into<String>> From<T> for Words {
    fn from(sentence: T) -> Self {
        Self::Sentence(sentence.into())
    }
}

fn words(advice: &Advice) -> Words {
    match advice {
        Advice::AcceptBreak => "accept a breaking change (`--accept-break`)".into(),
        Advice::AddKey(name) => format!("publish all records with --drop-type {name} and --key").into(),
        Advice::Adopt => "run `hollowcast sign URL --adopt`".into(),
        Advice::AllowEmpty => "allow empty types (`--allow-empty`)".into(),
        Advice::AllowMissing(fields) => format!("pass{}", allow_missing_flags(fields)).into(),
        Advice::AllowShrink => "pass --allow-shrink or a higher --max-removed".into(),
        Advice::AllRows => Words::Option("--all-rows", None),
        Advice::AllowZeroFormulas => Words::Option("--allow-zero-formulas", None),
        Advice::ChooseType => "pass --type or TYPE=FILE".into(),
        Advice::ColumnType { column, to } => pass("--column", &format!("{column}={to}")),
        Advice::ColumnAsText(column) => format!("pass --column {}", quoted(&format!("{column}=Text"))).into(),
        Advice::Comment(prefix) => pass("--comment", prefix),
        Advice::DecimalComma => Words::Option("--decimal-comma", None),
        Advice::Delimiter => Words::Option("--delimiter", None),
        Advice::DropType(name) => format!("pass --drop-type {name}").into(),
        Advice::DropTypeOrAcceptBreak(name) => {
            format!("pass --drop-type {name} to replace this type, or --accept-break to replace all types").into()
        }
        Advice::Duplicates => "pass --duplicates first or --duplicates last".into(),
        Advice::Encoding(name) => pass("--encoding", name),
        Advice::Escapes => Words::Option("--escapes", None),
        Advice::ExportAndWiden(column) => {
            format!("export the records, and publish them with --column {}=Float64 --widen", quoted(column)).into()
        }
        Advice::Fill { field, column } => pass("--fill", &format!("{field}={column}")),
        Advice::Include(column) => pass("--include", column),
        Advice::InlineComments => Words::Option("--inline-comments", None),
        Advice::JsonNull(word) => pass("--json-null", word),
        Advice::KeepHiddenDates => Words::Option("--keep-hidden-dates", None),
        Advice::KeepType(name) => format!("pass --keep-type={name}, or --drop-type={name} to remove it").into(),
        Advice::MaskHostBits => Words::Option("--mask-host-bits", None),
        Advice::Merge => "pass --merge instead of --upsert".into(),
        Advice::NamePlan => "name a plan, such as `--plan canary:10m,100%`".into(),
        Advice::Names => "name the columns with --names".into(),
        Advice::NewColumn => Words::Option("--new-column", None),
        Advice::NewType => Words::Option("--new-type", None),
        Advice::NoKey => Words::Option("--no-key", None),
        Advice::NoQuotes => Words::Option("--no-quotes", None),
        Advice::Null => "name it with --null".into(),
        Advice::NullWord(word) => pass("--null", word),
        Advice::Omit(column) => pass("--omit", column),
        Advice::Parts(count) => format!("pass --parts {count}").into(),
        Advice::PublishHeldBack => "publish with `--hold-back`".into(),
        Advice::PublishWithPlan => "run `hollowcast publish --plan`".into(),
        Advice::QuotedEscapes => Words::Option("--quoted-escapes", None),
        Advice::Records(path) => pass("--records", path),
        Advice::RecordsKey(field) => pass("--records-key", field),
        Advice::Repair { above } => format!(
            "find the last good entry with `hollowcast log URL`, and repair the log with `hollowcast sign URL --from ENTRY{}`",
            above.map_or_else(String::new, |above| format!(" --above {above}"))
        ).into(),
        Advice::RollBack(version) => format!("run `hollowcast rollback URL {version}`").into(),
        Advice::Schema => Words::Option("--schema", None),
        Advice::Sheet => Words::Option("--sheet", None),
        Advice::ShortRows => Words::Option("--short-rows", None),
        Advice::ShowSchema => "`hollowcast schema` prints it in full".into(),
        Advice::SigningKey => "pass --signing-key or set HOLLOWCAST_SIGNING_KEY".into(),
        Advice::SkipFooter(lines) => pass("--skip-footer", &lines.to_string()),
        Advice::SkipLines(lines) => pass("--skip-lines", &lines.to_string()),
        Advice::Thousands => Words::Option("--thousands", None),
        Advice::TrustFile => "pass --trust or set HOLLOWCAST_TRUST".into(),
        Advice::Unpin { ring, version } => match ring.as_str() {
            "" => format!("run `hollowcast unpin URL {version}`").into(),
            ring => format!("run `hollowcast unpin URL {version} --ring {ring}`").into(),
        },
        Advice::UnpinNow => "run `hollowcast unpin URL VERSION --now`".into(),
        Advice::UnpinWithPlan => "run `hollowcast unpin URL VERSION --plan PLAN`".into(),
        Advice::WaitOrTakeOver => "wait for it (`--wait`), or take over (`--take-over`)".into(),
        Advice::Widen { column, to } => format!(
            "pass --widen with all records to make the field {to} (in a first version: --column {}={to})",
            quoted(column)
        ).into(),
        Advice::Term(term) => name(term).into(),
    }
}

fn pass(flag: &'static str, value: &str) -> Words {
    Words::Option(flag, Some(value.to_owned()))
}

/// Returns the flags that accept the loss of `fields`, each after a space.
pub(crate) fn allow_missing_flags(fields: &[String]) -> String {
    fields.iter().map(|field| format!(" --allow-missing={}", quoted(field))).collect::<Vec<_>>().concat()
}

/// Quotes a value if a shell needs that.
#[must_use]
pub fn quoted(value: &str) -> String {
    match !value.is_empty()
        && value.chars().all(|letter| letter.is_alphanumeric() || "=/._-,:%".contains(letter))
    {
        true => value.to_owned(),
        false => format!("'{}'", value.replace('\'', r"'\''")),
    }
}

fn name(term: &Term) -> String {
    match term {
        Term::File => "file".into(),
        Term::Files => "files".into(),
        Term::ColumnOption => "--column".into(),
        Term::DeleteOption => "--delete".into(),
        Term::WidenOption => "--widen".into(),
        Term::ReferenceOption => "--reference".into(),
        Term::KeyOption => "--key".into(),
        Term::Key { type_name: Some(name), columns } => {
            format!("--key {name}={}", quoted(&columns.join(",")))
        }
        Term::Key { type_name: None, columns } => format!("--key {}", quoted(&columns.join(","))),
        Term::PlanOption => "--plan".into(),
        Term::Type(name) => format!("--type {name}"),
    }
}
