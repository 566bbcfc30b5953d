//! Publishes data frames, with the inference and the checks of `hollowcast publish`.

use std::fmt::Display;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::announce::Bus;
use hollowcast::internal::format::Tags;
use hollowcast::internal::producer::Remembered;
use hollowcast::producer::{CycleOptions, ProducerBuilder, TakeoverPolicy};
use hollowcast::rollout::Staging;
use hollowcast::store::uploads_aborted;
use hollowcast::{Dataset, Producer, Result, Schema, State};
use hollowcast_records::ingest::TextOptions;
use hollowcast_records::internal::Declarations;
use hollowcast_records::internal::describe::notes::{of_holds, of_publication, of_published_parts};
use hollowcast_records::publication::{
    Checks, ColumnType, Content, Input, InputOptions, OptionsError, Publisher, Receipt, Rules, Typed,
};
use pyo3::prelude::*;

use crate::error::Failure;
use crate::fork::note_directory;
use crate::frame::Frame;
use crate::last_run::{clear_refusal, store_refusal};
use crate::location::Location;
use crate::notes::Notes;
use crate::outcome::Outcome;
use crate::threads::{Interrupt, run};
use crate::typed_values::{TypedValue, in_fields, new_column};
use crate::wording::keywords;

/// The longest time after Ctrl-C in which the dataset is released, so that the next producer need not wait.
pub(crate) const RELEASE: Duration = Duration::from_secs(5);

/// Values for record types. A value without a name is for the only type.
pub(crate) type ByType<V> = Vec<(Option<String>, V)>;

/// The options of `hollowcast.publish`.
#[derive(Clone, FromPyObject)]
#[pyo3(from_item_all)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches")]
pub(crate) struct Options {
    /// The type of a frame without one, if the dataset is new.
    first_type: String,
    keys: ByType<Vec<String>>,
    /// The schema that the classes of objects declare.
    declarations: Option<String>,
    no_key: bool,
    mode: String,
    columns: Vec<String>,
    fill: Vec<String>,
    include: Vec<String>,
    references: Vec<String>,
    drop_types: Vec<String>,
    /// The keys to remove, each as the texts of its fields.
    deletes: ByType<Vec<Vec<String>>>,
    deltas: Option<String>,
    parts: Option<u32>,
    packed_snapshots: Option<bool>,
    dry_run: bool,
    hold_back: Option<String>,
    message: String,
    tags: Tags,
    plan: Option<String>,
    min_count: Vec<String>,
    max_shrink: Vec<String>,
    max_change: Vec<String>,
    max_removed: Vec<String>,
    no_dangling: bool,
    require: Vec<String>,
    max_field_change: Vec<String>,
    unique: Vec<String>,
    no_overlap: Vec<String>,
    skip_rules: bool,
    accept_break: bool,
    allow_shrink: bool,
    allow_empty: bool,
    allow_missing: AllowMissing,
    new_type: bool,
    new_column: bool,
    widen: bool,
    take_over: bool,
}

/// The value of `allow_missing`.
#[derive(Clone, FromPyObject)]
enum AllowMissing {
    AnyLacking(bool),
    Fields(Vec<String>),
}

#[pyfunction]
pub(crate) fn publish(
    py: Python<'_>,
    location: Location,
    frames: ByType<Bound<'_, PyAny>>,
    typed_values: &Bound<'_, PyAny>,
    declarations: &Bound<'_, PyAny>,
    mut options: Options,
    notes: &Notes,
) -> Result<Outcome, Failure> {
    note_directory(py, location.state_directory());
    // A connection of DuckDB has one open stream at most, so each is requested just before it is read.
    let frames = frames.into_iter().map(|(name, rows)| Ok((name, Frame::read(&rows.call0()?)?)));
    let frames = frames.collect::<Result<_, Failure>>()?;
    // They are known only after the frames were read.
    let typed: ByType<TypedValue> = typed_values.call0()?.extract()?;
    options.declarations = declarations.call0()?.extract()?;
    hollowcast::internal::workers::use_all_cores();
    run(py, RELEASE, async |interrupt| {
        let outcome = location
            .announcing(async |bus| {
                Box::pin(options.publish(&location, bus, frames, &typed, notes, interrupt)).await
            })
            .await;
        if let (Err(error), false) = (&outcome, options.dry_run) {
            store_refusal(&location, error, notes).await;
        }
        outcome
    })
}

impl Options {
    async fn publish(
        &self,
        location: &Location,
        bus: &Arc<dyn Bus>,
        frames: ByType<Frame>,
        typed: &ByType<TypedValue>,
        notes: &Notes,
        interrupt: &Interrupt,
    ) -> Result<Outcome> {
        let (publisher, options) = (self.publisher(notes)?, self.cycle_options()?);
        let dataset = location.dataset()?;
        let producer = self.producer(&dataset, location)?.bus(bus);
        let draft = publisher.draft_next(producer, |newest, remembered| {
            let with_columns = self.with_columns_for(typed, newest, remembered)?.publisher(notes)?;
            let mut records =
                with_columns.prepare_next(self.input(frames, newest, interrupt)?, newest, remembered)?;
            for (type_name, value) in self.deletes.iter().cloned() {
                records.delete(&Typed { type_name, value })?;
            }
            notes.add(newest.iter().flat_map(|newest| records.absent_keys(newest)));
            Ok(records)
        });
        let mut draft = interrupt.limit(Duration::ZERO, draft).await?;
        if self.dry_run {
            return Outcome::of_dry_run(&interrupt.limit(Duration::ZERO, draft.dry_run(options)).await?);
        }
        let staging = options.staging.clone();
        let receipt = Box::pin(draft.publish_until(options, interrupt.arrives())).await;
        if receipt.is_err() {
            uploads_aborted().await;
        }
        let receipt = receipt?;
        clear_refusal(&dataset, &receipt, notes).await;
        if self.sets_parts() {
            notes.add(of_published_parts(&dataset, &receipt).await);
        }
        Ok(conclude(&receipt, &staging, notes))
    }

    /// Adds the `columns` that give new fields the types of their values, unless the caller has chosen others.
    fn with_columns_for(
        &self,
        typed: &ByType<TypedValue>,
        newest: Option<&State>,
        remembered: &Remembered,
    ) -> Result<Self> {
        let (mut options, schema) = (self.clone(), newest.map(|newest| &**newest.schema()));
        let given: Vec<ColumnType> = parse("columns", &self.columns)?;
        for (name, value) in typed {
            let only = schema.and_then(|schema| schema.types().first()).map(|only| &only.name);
            let name = name.as_ref().or(only).unwrap_or(&self.first_type);
            let stored = schema.filter(|_| !self.drop_types.contains(name));
            let stored = stored.and_then(|schema| Some((schema, schema.find_type(name)?)));
            let is_given = |column: &str| {
                let mut given = given.iter().filter_map(|given| column.strip_prefix(given.within(name)?.0));
                given.any(|rest| rest.starts_with(['=', '.', '[']))
            };
            let is_omitted = |column: &str| {
                let is_included = |given: &String| given == column || *given == format!("{name}={column}");
                remembered.omissions.columns.contains(name, column) && !self.include.iter().any(is_included)
            };
            for value in in_fields(value, &self.text_options().fills_of(name), is_omitted) {
                let column =
                    new_column(stored, &value).map_err(OptionsError)?.filter(|column| !is_given(column));
                options.columns.extend(column.map(|column| format!("{name}={column}")));
            }
        }
        Ok(options)
    }

    /// Tells whether these options can change the number of parts of the dataset.
    pub(crate) fn sets_parts(&self) -> bool {
        self.parts.is_some()
    }

    pub(crate) fn producer(&self, dataset: &Dataset, location: &Location) -> Result<ProducerBuilder> {
        let mut producer = Producer::builder(dataset, Schema::default()).memory(location.memory());
        if let Some(deltas) = &self.deltas {
            producer = producer.deltas(deltas.parse()?);
        }
        if let Some(parts) = self.parts {
            producer = producer.parts(parts);
        }
        if let Some(are_packed) = self.packed_snapshots {
            producer = producer.packed_snapshots(are_packed);
        }
        Ok(producer)
    }

    pub(crate) fn publisher(&self, notes: &Notes) -> Result<Publisher> {
        let notes = notes.clone();
        let checks = Checks {
            allow_shrink: self.allow_shrink,
            min_count: parse("min_count", &self.min_count)?,
            max_shrink: parse("max_shrink", &self.max_shrink)?,
            max_change: parse("max_change", &self.max_change)?,
            no_dangling: self.no_dangling,
        };
        let mut rules = Rules::default();
        rules.max_removed = parse("max_removed", &self.max_removed)?;
        rules.require = parse("require", &self.require)?;
        rules.max_field_change = parse("max_field_change", &self.max_field_change)?;
        rules.unique = parse("unique", &self.unique)?;
        rules.no_overlap = parse("no_overlap", &self.no_overlap)?;
        let declarations = self.declarations.as_deref().map(|lines| Declarations::parse("classes", lines));
        Ok(Publisher::new(self.input_options()?)
            .declarations(declarations.transpose()?)
            .warnings(move |note| notes.add([note]))
            .checks(checks)
            .rules(rules)
            .skip_rules(self.skip_rules.then(|| self.message.clone()))
            .references(parse("references", &self.references)?)
            .takeover(takeover(self.take_over))
            .wording(keywords)
            .fed_advice("change the records there, or end the feeding for good: stop the feed, and pass take_over=True"))
    }

    pub(crate) fn cycle_options(&self) -> Result<CycleOptions> {
        Ok(CycleOptions {
            staging: staging(self.plan.as_deref())?,
            hold_back: self.hold_back.clone(),
            accept_break: self.accept_break,
            message: self.message.clone(),
            tags: self.tags.clone(),
            allow_empty: self.allow_empty,
            ..CycleOptions::default()
        })
    }

    pub(crate) fn input(
        &self,
        frames: ByType<Frame>,
        newest: Option<&State>,
        interrupt: &Interrupt,
    ) -> Result<Input> {
        let text = self.text_options();
        let sources = frames.into_iter().map(|(name, frame)| {
            let value = frame.into_source(name.as_deref().unwrap_or("frame"), interrupt)?.with_options(&text);
            Ok(Typed { type_name: name.or_else(|| newest.is_none().then(|| self.first_type.clone())), value })
        });
        Ok(Input { sources: sources.collect::<Result<_>>()?, deletes: Vec::new() })
    }

    fn text_options(&self) -> TextOptions {
        let mut text = TextOptions::default();
        (text.fill, text.include) = (self.fill.clone(), self.include.clone());
        text
    }

    fn input_options(&self) -> Result<InputOptions> {
        let content = match self.mode.as_str() {
            "replace" => Content::Complete,
            "upsert" | "merge" if self.widen => {
                Err(OptionsError("widen needs all records: omit mode".into()))?
            }
            "upsert" => Content::Upserts,
            "merge" => Content::Merges,
            mode => Err(OptionsError(format!("expected the mode replace, upsert or merge, found {mode}")))?,
        };
        let (allow_missing, allow_missing_fields) = match self.allow_missing.clone() {
            AllowMissing::AnyLacking(is_allowed) => (is_allowed, Vec::new()),
            AllowMissing::Fields(fields) => (false, fields),
        };
        Ok(InputOptions {
            content,
            keys: self.keys.iter().cloned().map(|(type_name, value)| Typed { type_name, value }).collect(),
            no_key: self.no_key,
            columns: parse("columns", &self.columns)?,
            drop_types: self.drop_types.clone(),
            new_type: self.new_type,
            new_column: self.new_column,
            widen: self.widen,
            allow_missing,
            allow_missing_fields,
            accept_break: self.accept_break,
            ..InputOptions::default()
        })
    }
}

/// Adds the notes on who gets a version, and returns the result.
pub(crate) fn conclude(receipt: &Receipt, staging: &Staging, notes: &Notes) -> Outcome {
    notes.add(of_holds(&receipt.after));
    notes.add(of_publication(receipt, staging).into_iter().map(|note| note.worded(keywords)));
    Outcome::of_cycle(&receipt.outcome)
}

pub(crate) fn staging(plan: Option<&str>) -> Result<Staging> {
    Ok(plan.map(str::parse).transpose()?.map_or(Staging::ByPolicy, Staging::Plan))
}

pub(crate) fn takeover(take_over: bool) -> TakeoverPolicy {
    if take_over { TakeoverPolicy::TakeOver } else { TakeoverPolicy::Refuse }
}

fn parse<T: FromStr<Err: Display>>(option: &str, texts: &[String]) -> Result<Vec<T>, OptionsError> {
    let parse =
        |text: &String| text.parse().map_err(|error| OptionsError(format!("{option} {text}: {error}")));
    texts.iter().map(parse).collect()
}
