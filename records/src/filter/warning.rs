//! Warns of filters that hold for other records than people expect.

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::internal::schema::ApparentType;
use hollowcast::schema::{Logical, RecordType, Type, TypeIndex};
use hollowcast::state::IntervalIndex;

use super::condition::terms;
use super::containing::{Ends, text_of};
use super::path::Path;
use super::route::Route;
use super::spelling::{Context, Misspelling, line_warning};
use super::{Condition, Operator};

/// Returns a warning if a filter seems to join several conditions, or orders times, numbers or addresses in a field of plain text.
#[must_use]
pub fn warning(state: &State, record_type: TypeIndex, filter: &str) -> Option<String> {
    misspelling(state, record_type, filter, Context::Filter)
        .or_else(|| order_warning(state, record_type, filter))
}

fn misspelling(state: &State, record_type: TypeIndex, text: &str, context: Context<'_>) -> Option<String> {
    let schema = &**state.schema();
    Some(Misspelling::find(text, Some((schema, schema.record_type(record_type))), context)?.warning(text))
}

fn order_warning(state: &State, record_type: TypeIndex, filter: &str) -> Option<String> {
    let question =
        Question::new(state, record_type, Some(filter).filter(|filter| filter.contains(['<', '>']))?)?;
    let Condition { field, operator, .. } = &question.condition;
    let is_word = !question.value.bytes().any(|byte| byte.is_ascii_digit());
    if is_word || matches!(operator, Operator::Equal | Operator::NotEqual | Operator::BeginsWith) {
        return None;
    }
    let paths = [question.path(field)?];
    let apparent = question.apparent_type(&paths)?;
    let is_right =
        apparent.is_iso_date() && question.type_of_value().is_some_and(|asked| asked.is_iso_date());
    let problem = question.range_warning(&apparent, &paths.map(|path| path.column()));
    (!is_right).then(|| format!("{}: {problem}", question.condition))
}

/// Returns a warning if a question of `containing` may not mean what it seems to.
#[must_use]
pub fn containing_warning(state: &State, record_type: TypeIndex, text: &str) -> Option<String> {
    if let Some(warning) = misspelling(state, record_type, text, Context::Filter) {
        return Some(warning);
    }
    let question = Question::new(state, record_type, text)?;
    let problem = match question.path(question.condition.compared(state.schema(), question.record)) {
        Some(path) => question.problem_of_prefix(&path),
        None => question.problem_of_range(),
    };
    Some(format!("{text}: {}", problem?))
}

/// Returns the [`warning`] of each filter in a line of filters and words.
#[must_use]
pub fn warnings(state: &State, record_type: TypeIndex, line: &str) -> Vec<String> {
    let of_term = |term| {
        misspelling(state, record_type, term, Context::Search)
            .or_else(|| order_warning(state, record_type, term))
    };
    terms(line).filter_map(of_term).chain(line_warning(line)).collect()
}

/// A filter, or a question of `containing`.
struct Question<'s> {
    state: &'s State,
    record: &'s RecordType,
    condition: Condition,
    value: String,
}

impl<'s> Question<'s> {
    /// Returns `None` if double quotes ask for a comparison of texts. A value with a space may have them only to stay in one piece.
    fn new(state: &'s State, record_type: TypeIndex, text: &str) -> Option<Self> {
        let condition: Condition = text.parse().ok()?;
        let value =
            condition.value.clone().filter(|value| value.contains(' ') || !text.trim_end().ends_with('"'))?;
        Some(Self { state, record: state.schema().record_type(record_type), condition, value })
    }

    fn problem_of_range(&self) -> Option<String> {
        let asked = Ends::of(&self.condition.field)?;
        let paths = [self.path(asked.first)?, self.path(asked.last)?];
        let (first, last) = (paths[0].name(), paths[1].name());
        let difference = |index: &IntervalIndex| {
            let definition = index.definition();
            let [.., start, end] = index.fields() else { return None };
            let known = Ends {
                first: &first,
                last: &last,
                excludes_start: definition.excludes_start() && start.name() == first,
                excludes_end: definition.excludes_end() && end.name() == last,
            };
            asked.warning(known, "an index").filter(|_| definition.type_name() == self.record.name)
        };
        if let Some(apparent) = self.apparent_type(&paths) {
            let columns: Vec<_> = paths.iter().filter(|path| is_plain(path)).map(Path::column).collect();
            Some(self.range_warning(&apparent, &columns))
        } else if let Some(warning) = self.state.interval_indexes().iter().find_map(difference) {
            Some(warning)
        } else if asked.excludes_end {
            None
        } else {
            (paths[1].label() == Some(&Logical::Date) && self.value.contains(':')).then(|| {
                format!(
                    "{last} is a date, so a range ends when that day begins; ask for a day without a time"
                )
            })
        }
    }

    fn problem_of_prefix(&self, path: &Path<'_>) -> Option<String> {
        if path.has_plain_texts() {
            return Some(self.or_quotes(self.type_of_value()?.prefix_warning(&path.column())?));
        }
        matches!(path.text_label()?, Logical::Date | Logical::Timestamp { .. }).then(|| {
            format!(
                "a single field is taken as a prefix of the value; name the first and the last field of a range, \
                 or sort the matches of {}<={} downwards",
                path.name(),
                self.value
            )
        })
    }

    /// Returns the type that the plain texts among some fields seem to have: by a sample of the records, or else by the value.
    fn apparent_type(&self, paths: &[Path<'_>]) -> Option<ApparentType> {
        let routes: Vec<_> = paths.iter().filter(|path| is_plain(path)).map(Route::new).collect();
        let table = self.state.held(&self.record.name).filter(|_| !routes.is_empty())?;
        let texts = table.scan_rows().take(ApparentType::SAMPLED_RECORDS).flat_map(|row| {
            routes.iter().filter_map(move |route| {
                row.with_record(|record| text_of(route.first(record)).map(str::to_owned))
            })
        });
        ApparentType::of(texts).or_else(|| self.type_of_value())
    }

    fn type_of_value(&self) -> Option<ApparentType> {
        ApparentType::of([self.value.clone()])
    }

    fn path(&self, field: &str) -> Option<Path<'s>> {
        Path::find(self.state.schema(), self.record, field).ok()
    }

    /// A key cannot have floats, so it is advised to have decimals.
    fn range_warning(&self, apparent: &ApparentType, columns: &[String]) -> String {
        let mut key =
            self.record.key.iter().map(|field| Path::of_key(self.state.schema(), self.record, field));
        let warning = apparent.range_warning(columns);
        self.or_quotes(match key.any(|path| columns.contains(&path.column())) {
            true => warning.replace("=Float64", "=decimal"),
            false => warning,
        })
    }

    /// Adds the way to turn a warning off.
    fn or_quotes(&self, problem: String) -> String {
        match self.value.contains(' ') {
            true => problem,
            false => format!("{problem}, or write \"{}\" in double quotes to compare strings", self.value),
        }
    }
}

fn is_plain(path: &Path<'_>) -> bool {
    path.value_type() == Type::Text && path.label().is_none()
}
