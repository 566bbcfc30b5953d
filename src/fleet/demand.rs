//! Which programs read which fields, by the reports of their consumers.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::{Fleet, NamedFields, Surveyed};
use crate::advice::escaped;
use crate::error::internals::ErrorInternals;
use crate::error::{Error, ErrorKind, Result};
use crate::fleet::survey::FleetSurveys;
use crate::identifiers::Version;
use crate::log::{LogEntry, Tail};
use crate::schema::field_types::{field_type, names_type};
use crate::schema::stored_fields::filled_fields;
use crate::schema::{FieldsByType, Schema};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// How long a writer waits for the reports. It goes on without them.
const PATIENCE: Duration = Duration::from_secs(10);
/// The number of fields or programs that a message names.
const NAMES: usize = 10;

/// A named consumer, and the fields that it reads.
#[derive(Clone, Debug)]
pub struct FieldReader {
    /// The name of its program.
    pub program: String,
    /// The version that it should serve.
    pub target: Version,
    /// `None` if it does not say.
    pub named: Option<Arc<NamedFields>>,
    /// Whether its report is overdue.
    pub is_silent: bool,
}

/// The named consumers of a dataset, and the fields that they read.
#[derive(Clone, Debug, Default)]
pub struct Demand {
    /// The consumers, without those that were replaced.
    pub readers: Vec<FieldReader>,
    /// The silent consumers that a deployment has replaced, each with its host.
    pub replaced: Vec<(FieldReader, String)>,
    /// Why the reports could not be read.
    pub failure: Option<String>,
}

/// Why a program refuses a version.
#[derive(Clone, Debug, Default)]
pub struct Lacking {
    /// The types that the version lacks.
    pub types: BTreeSet<String>,
    /// The fields that have another type, as in "Item.price as Int64 instead of Float64".
    pub mistyped: BTreeSet<String>,
    /// The fields that it lacks in the other types.
    pub fields: BTreeSet<String>,
    /// Whether the program would also refuse a version whose schema has them without values.
    pub needs_values: bool,
}

/// Methods of [`Fleet`] that only Hollowcast's own crates use.
pub trait FleetDemand {
    /// Reads which fields the consumers of [`Fleet::survey`] name. It writes nothing.
    async fn demand(&mut self, entry: &LogEntry) -> Result<Demand>;
}

impl FleetDemand for Fleet {
    async fn demand(&mut self, entry: &LogEntry) -> Result<Demand> {
        let mut demand = Demand::default();
        for Surveyed { standing, is_replaced, is_silent, details } in self.survey_by_own_clock(entry).await? {
            let reader = FieldReader {
                program: standing.report.name,
                target: standing.target,
                named: details.named,
                is_silent,
            };
            if is_replaced {
                demand.replaced.push((reader, standing.report.host));
            } else {
                demand.readers.push(reader);
            }
        }
        Ok(demand)
    }
}

impl Demand {
    /// Reads the reports of `dataset`. It never fails, and waits only a few seconds.
    pub async fn read(dataset: &Dataset) -> Self {
        let read = async {
            let mut tail = Tail::new(dataset.clone());
            let Some(entry) = tail.find().await?.map(|found| found.entry.clone()) else {
                return Ok(Self::default());
            };
            Fleet::open(dataset)?.demand(&entry).await
        };
        let read: Result<Self> = tokio::select! {
            biased;
            read = Box::pin(read) => read,
            () = dataset.environment().clock.sleep(PATIENCE) => {
                Err(Error::new(ErrorKind::Unavailable, "the store did not answer in time"))
            }
        };
        read.unwrap_or_else(|error| Self { failure: Some(error.to_string()), ..Self::default() })
    }

    /// Adds the readers of its [lost fields](Error::lost_fields) to a refusal. Other errors stay as they are.
    pub async fn name_in(error: Error, dataset: &Dataset) -> Error {
        let Some(lost) = error.lost_fields() else { return error };
        match Box::pin(Self::read(dataset)).await.describe(lost) {
            Some(readers) => {
                let message = error.message() + format!("; {readers}");
                error.with_message(message)
            }
            None => error,
        }
    }

    /// Returns the fields that each program names. Its consumers can differ during a deployment.
    #[must_use]
    pub fn by_program(&self) -> BTreeMap<&str, FieldsByType> {
        let mut programs = BTreeMap::<_, FieldsByType>::new();
        for FieldReader { program, named, .. } in &self.readers {
            if let Some(named) = named {
                programs.entry(&program[..]).or_default().merge(named.fields.clone());
            }
        }
        programs
    }

    /// Returns the programs that may read more than they name.
    #[must_use]
    pub fn undeclared(&self) -> BTreeSet<&str> {
        let is_open = |reader: &&FieldReader| reader.named.as_ref().is_none_or(|named| named.is_partial);
        self.readers.iter().filter(is_open).map(|reader| &reader.program[..]).collect()
    }

    /// Says who reads `fields`. Returns `None` if no consumer reports.
    #[must_use]
    pub fn describe(&self, fields: &FieldsByType) -> Option<String> {
        if let Some(failure) = &self.failure {
            return Some(format!("the readers are unknown, because their reports cannot be read: {failure}"));
        }
        let mut sentences = self.uses(fields);
        let undeclared: Vec<_> = self.undeclared().into_iter().map(str::to_owned).collect();
        if !undeclared.is_empty() {
            sentences.push(format!("these programs do not say what they read: {}", some_names(&undeclared)));
        }
        if sentences.is_empty() && !self.readers.is_empty() {
            sentences.push("no named consumer reads that".to_owned());
        }
        (!sentences.is_empty()).then(|| sentences.join("; "))
    }

    /// Returns the fields that the consumers whose target is `version` name, and that are not among its `filled` ones.
    #[must_use]
    pub fn unmet(&self, version: Version, filled: &FieldsByType) -> Vec<String> {
        let readers = self.readers.iter().filter(|reader| reader.target == version).cloned().collect();
        let reached = Self { readers, ..Self::default() };
        let mut missing = FieldsByType::default();
        reached.by_program().into_values().for_each(|named| missing.merge(named.without(filled)));
        reached.uses(&missing)
    }

    /// Returns the programs that will refuse a version with this `schema` and these `unfilled` fields, each with its reasons.
    #[must_use]
    pub fn refusals(&self, schema: &Schema, unfilled: &FieldsByType) -> BTreeMap<&str, Lacking> {
        let (filled, stored) =
            (filled_fields(schema, unfilled), filled_fields(schema, &FieldsByType::default()));
        let mut refusals = BTreeMap::<_, Lacking>::new();
        for FieldReader { program, named, .. } in &self.readers {
            let Some(named) = named else { continue };
            let lacking = refusals.entry(&program[..]).or_default();
            let (absent, unwritten) = (named.present.without(&stored), named.needed.without(&filled));
            let types = named.present.0.keys().chain(named.needed.0.keys());
            let types = types.filter(|name| schema.find_type(name).is_none());
            lacking.types.extend(types.map(|name| escaped(name).into_owned()));
            for (type_name, entry) in absent.iter().chain(unwritten.iter()) {
                let Some(index) = schema.find_type(type_name) else { continue };
                let Some((expected, path)) = NamedFields::split_typed(entry) else {
                    lacking.needs_values |= unwritten.contains(type_name, entry);
                    lacking.fields.insert(escaped(entry).into_owned());
                    continue;
                };
                if let Some((found, label)) = field_type(schema, schema.record_type(index).structure, path)
                    && !names_type(expected, &found, &label)
                {
                    let found = format!("{found} {label}");
                    let misfit = format!("{type_name}.{path} as {} instead of {expected}", found.trim_end());
                    lacking.mistyped.insert(escaped(&misfit).into_owned());
                }
            }
        }
        refusals.retain(|_, it| [&it.types, &it.mistyped, &it.fields].iter().any(|names| !names.is_empty()));
        refusals
    }

    /// Returns a sentence such as "shop reads Item.price" for each program that names one of `fields`.
    fn uses(&self, fields: &FieldsByType) -> Vec<String> {
        let sentences = self.by_program().into_iter().filter_map(|(program, named)| {
            let read = named.iter().filter(|(type_name, field)| fields.contains(type_name, field));
            let read: BTreeSet<_> = read.map(|(_, field)| escaped(field).into_owned()).collect();
            (!read.is_empty()).then(|| format!("{program} reads {}", some_names(&Vec::from_iter(read))))
        });
        sentences.collect()
    }
}

/// Lists the first few of `names`, and counts the others.
#[must_use]
pub fn some_names(names: &[String]) -> String {
    match names.split_at_checked(NAMES) {
        Some((first, others)) if !others.is_empty() => {
            format!("{} and {} more", first.join(", "), others.len())
        }
        _ => names.join(", "),
    }
}
