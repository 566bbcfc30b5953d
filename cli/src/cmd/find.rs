//! `find` prints the records that match filters.

use anyhow::Result;
use clap::Args;
use hollowcast::Dataset;
use hollowcast::advice::escaped;
use hollowcast::internal::loader::{Loaded, VersionName};
use hollowcast::internal::rules;
use hollowcast::schema::Schema;
use hollowcast::state::Row;
use hollowcast::tools::json::JsonPrinter;
use hollowcast_records::filter::{Condition, FilterError, Query, Selection};
use hollowcast_records::internal::is_connective;
use hollowcast_records::publication::NoOverlap;
use hollowcast_records::record_json;
use rayon::prelude::*;

use crate::arguments::{Common, DatasetUrl};
use crate::exit::{self, Usage};
use crate::output::{json_line, message, print_json, print_to_reader};
use crate::session::{Session, table_of};

/// Number of records that are formatted at a time.
const BATCH: usize = 1 << 14;

/// Print the records that match all filters, as JSON lines
///
/// Records come in the order of their keys. Finding no match is not an error. With --containing, however, the exit
/// status is then 4.
#[derive(Args, Debug)]
#[command(after_help = "Filters:
  country=IS  country!=IS   has this value, or does not
  'elevation>1000'          also < <= >=; without quotes, the shell takes 1000 for a file
  'name^=Kef'               text begins with
  'city~=NEW YORK'          equals this text, case-insensitive
  iata=null  iata!=null     has no value, or has one; 'iata=\"null\"' is text
  released.year=1972        a nested field
  genres=Drama              any element of a list
  brand.name=Acme           a field of the record that a reference leads to

Examples:
  hollowcast find ./data/airports country=IS 'elevation>1000'
  hollowcast find ./data/airports 'city=New York' --count
  hollowcast find ./data/airports --sort -elevation --limit 10 --select icao,name
  hollowcast find ./data/countries --containing first,last=192.0.2.1
  hollowcast find ./data/prices sku=T-1 --containing from,until:exclusive=2026-03-01")]
pub(crate) struct Find {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Filters; without any, all records match
    #[arg(value_name = "FILTER")]
    filters: Vec<String>,
    /// Print the innermost record whose interval contains a value: FIRST,LAST=VALUE for a range, or FIELD=VALUE for a network or a prefix
    ///
    /// A range includes both ends. Add :exclusive to a field to exclude its value, as in from,until:exclusive=VALUE or over:exclusive,upto=VALUE. Filters choose among the records.
    #[arg(long, value_name = "FIELDS=VALUE")]
    containing: Option<String>,
    /// Print all records that contain the value, the innermost first
    #[arg(long, requires = "containing", conflicts_with_all = ["count", "limit"])]
    all: bool,
    /// Print only the number of matches
    #[arg(long, conflicts_with_all = ["select", "sort", "limit"])]
    count: bool,
    /// Print only these fields, separated by commas
    #[arg(long, value_name = "FIELDS", value_delimiter = ',')]
    select: Vec<String>,
    /// Sort by these fields, separated by commas; -FIELD sorts in descending order, and null is always last
    #[arg(long, value_name = "FIELDS", value_delimiter = ',', allow_hyphen_values = true)]
    sort: Vec<String>,
    /// Print only the first N matches
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    /// The type, if the dataset has several
    #[arg(long = "type", value_name = "TYPE")]
    type_name: Option<String>,
    /// The version: a number, `latest`, `previous` or a time [default: the one that consumers get]
    #[arg(long)]
    version: Option<VersionName>,
}

impl Find {
    /// Prints the matches, or their number.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let conditions = self.filters.iter().map(|text| condition(text)).collect::<Result<Vec<_>>>()?;
        let dataset = self.dataset.open(common)?;
        let loaded = self.load(Session::open(&dataset, common)?.keeping_packed_rows(), &conditions).await?;
        let (state, schema) = (&loaded.state, loaded.state.schema());
        let name = table_of(state, self.type_name.as_deref())?.name();
        let index = schema.find_type(name).expect("a table is of a type of its schema");
        let query = Query::new(state, index, &conditions)?;
        let query =
            self.containing.as_deref().into_iter().try_fold(query, Query::containing)?.sort_by(&self.sort)?;
        let selection =
            (!self.select.is_empty()).then(|| Selection::new(schema, index, &self.select)).transpose()?;
        let periods = self.periods(&dataset).await;
        self.check_by_rules(&periods, name, None)?;
        if self.count {
            print_json(&query.limit(0).find()?.matches)?;
        } else {
            let usual = if self.containing.is_some() && !self.all { 1 } else { usize::MAX };
            let found = query.limit(self.limit.unwrap_or(usual)).find()?;
            if let Some(question) = self.containing.as_ref().filter(|_| found.matches == 0) {
                message(format_args!("not found: {}", escaped(question)));
                return Ok(exit::NOT_FOUND);
            }
            if usual == 1 && self.limit.is_none() && found.matches > 1 {
                self.check_by_rules(&periods, name, Some(&conditions))?;
            }
            print_rows(schema, name, &found.rows, selection.as_ref())?;
        }
        Ok(exit::DONE)
    }

    /// Loads the type, and those to which the conditions follow references.
    async fn load(&self, session: Session, conditions: &[Condition]) -> Result<Loaded> {
        let has_paths = conditions.iter().any(|condition| condition.field.contains('.'));
        let Some(name) = self.type_name.as_ref().filter(|_| has_paths) else {
            return session.of_type(self.type_name.as_deref()).load_served(self.version).await;
        };
        let types = |schema: &Schema| {
            let reached = schema.find_type(name).map(|index| Query::types_reached(schema, index, conditions));
            reached.into_iter().flatten().chain([name.clone()]).collect()
        };
        session.load_served_types(self.version, types).await
    }

    /// Reads the stored rules on periods, if the question is for a range. They need not be readable.
    async fn periods(&self, dataset: &Dataset) -> Vec<NoOverlap> {
        if !self.containing.as_ref().is_some_and(|question| question.contains(',')) {
            return Vec::new();
        }
        let Ok(Some(revision)) = rules::read(dataset).await else { return Vec::new() };
        let periods = revision.rules.iter().filter(|rule| rule.kind == "no-overlap");
        periods.filter_map(|rule| rule.text.parse().ok()).collect()
    }

    /// Refuses a question that reads the periods otherwise than their rule.
    fn check_by_rules(
        &self,
        periods: &[NoOverlap],
        type_name: &str,
        filters: Option<&[Condition]>,
    ) -> Result<()> {
        let Some(question) = &self.containing else { return Ok(()) };
        let other_way = if filters.is_some() { ", or pass --all" } else { "" };
        match periods.iter().find_map(|rule| rule.conflict(type_name, question, filters)) {
            Some(conflict) => Err(Usage(format!("{}: {conflict}{other_way}", escaped(question))).into()),
            None => Ok(()),
        }
    }
}

/// Reads a filter. The shell removes an unquoted `>` together with the value.
fn condition(text: &str) -> Result<Condition> {
    text.parse().map_err(|error| match error {
        FilterError::NoOperator { .. } if is_connective(text) => Usage(format!(
            "{text}: filters have no AND, OR or NOT; pass each condition separately, and all must hold: country=IS 'elevation>1000'"
        ))
        .into(),
        FilterError::NoOperator { .. } => Usage(format!(
            "{error}; if you typed > without quotes, the shell has made an empty file of the value: write '{text}>1000'"
        ))
        .into(),
        error => error.into(),
    })
}

fn print_rows(schema: &Schema, name: &str, rows: &[Row<'_>], selection: Option<&Selection>) -> Result<()> {
    let printer = JsonPrinter::new(schema);
    let line = |row: &Row<'_>| {
        let record = record_json(schema, &printer, name, *row)?;
        json_line(&selection.map(|selection| selection.apply(&record)).unwrap_or(record))
    };
    for batch in rows.chunks(BATCH) {
        if !print_to_reader(&batch.par_iter().map(line).collect::<Result<Vec<_>>>()?.concat())? {
            break;
        }
    }
    Ok(())
}
