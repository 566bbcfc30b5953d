//! Opens datasets for commands.

use std::collections::BTreeSet;

use anyhow::Result;
use futures::FutureExt;
use futures::future::try_join;
use hollowcast::consumer::Memory;
use hollowcast::identity::user_and_host;
use hollowcast::internal::loader::{Chain, Loaded, VersionLoader, VersionName};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Schema, TypeFilter};
use hollowcast::state::Table;
use hollowcast::{Dataset, Error, ErrorKind, Operator, State, Version};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::holds::DEFAULT_RING;
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::{notes, report_reading_ahead};
use crate::exit::{NotFound, Usage};
use crate::output::message;
use crate::progress::bars;
use crate::wording::reword;

/// A dataset that is open for reading.
pub(crate) struct Session {
    /// Loads versions.
    pub loader: VersionLoader,
}

impl Session {
    /// Opens `dataset` for reading.
    pub(crate) fn open(dataset: &Dataset, common: &Common) -> Result<Self> {
        Ok(Self { loader: VersionLoader::open(dataset, &memory(common))?.with_progress(bars()) })
    }

    /// Leaves the rows of packed snapshots packed, for a command that unpacks each record when it reads it.
    #[must_use]
    pub(crate) fn keeping_packed_rows(self) -> Self {
        Self { loader: self.loader.keeping_packed_rows() }
    }

    /// Loads only the type called `name`, or all types for `None`.
    #[must_use]
    pub(crate) fn of_type(self, name: Option<&str>) -> Self {
        if name.is_some() { self.of_types(name) } else { self }
    }

    /// Loads no records, only the schema of a version.
    #[must_use]
    pub(crate) fn without_records(self) -> Self {
        self.of_types(None)
    }

    fn of_types(mut self, names: Option<&str>) -> Self {
        self.loader = self.loader.with_types(TypeFilter::only(names));
        self
    }

    /// Reads the current version chain, with a warning if the dataset is a mirror that has stopped.
    pub(crate) async fn chain(&self) -> Result<Chain> {
        let dataset = self.loader.dataset();
        let (chain, ()) = try_join(Chain::open(dataset), warn_if_stopped(dataset).map(Ok)).await?;
        Ok(chain)
    }

    /// Loads the version `name`, or the newest version for `None`, with a message if consumers are held at another one.
    pub(crate) async fn load_named(&self, name: Option<VersionName>) -> Result<Loaded> {
        let chain = self.chain().await?;
        if name.is_none() {
            report_reading_ahead(chain.entry());
        }
        let version = resolve(&chain, name.unwrap_or(VersionName::Latest)).await?;
        Ok(self.loader.load(&chain, Some(version), None).await?.for_reading())
    }

    /// Loads the version `name`, or for `None` the one that consumers without a ring get (keeps semantics 21).
    pub(crate) async fn load_served(&self, name: Option<VersionName>) -> Result<Loaded> {
        let (chain, version) = self.find_served(name).await?;
        Ok(self.loader.load(&chain, version, None).await?.for_reading())
    }

    /// As [`Session::load_served`], with the types that `choose` finds in the schema of that version.
    pub(crate) async fn load_served_types(
        &self,
        name: Option<VersionName>,
        choose: impl FnOnce(&Schema) -> Vec<String>,
    ) -> Result<Loaded> {
        let (chain, version) = self.find_served(name).await?;
        let loader = |types: Vec<String>| self.loader.clone().with_types(TypeFilter::only(types));
        let types = choose(Box::pin(loader(Vec::new()).load(&chain, version, None)).await?.state.schema());
        Ok(Box::pin(loader(types).load(&chain, version, None)).await?.for_reading())
    }

    async fn find_served(&self, name: Option<VersionName>) -> Result<(Chain, Option<Version>)> {
        let chain = self.chain().await?;
        let version = match name {
            Some(name) => Some(resolve(&chain, name).await?),
            None => served_version(chain.entry())?,
        };
        Ok((chain, version))
    }
}

/// Returns the version that consumers get, with a message, unless it is the newest one.
fn served_version(entry: &LogEntry) -> Result<Option<Version>> {
    let (served, newest) = (entry.target(DEFAULT_RING).version(), entry.latest_version());
    if served == newest {
        return Ok(None);
    }
    notes::of_holds(entry).into_iter().for_each(message);
    let advice = format!("pass --version latest to read version {newest}");
    if served.is_none() {
        return Err(NotFound(format!("no version is released to consumers yet; {advice}")).into());
    }
    message(format_args!("reading version {served}, which consumers get; {advice}"));
    Ok(Some(served))
}

/// Returns the number of a version. For a time and for `previous`, a message shows how it was understood.
pub(crate) async fn resolve(chain: &Chain, name: VersionName) -> Result<Version> {
    let version = chain.resolve(name).await?;
    if let VersionName::At(_) = name {
        message(format_args!("version {version} is the newest that was published by {name}"));
        return Ok(version);
    }
    explained(name, version);
    let everyone = chain.entry().target(DEFAULT_RING);
    if name == VersionName::Previous && everyone.is_pinned() && everyone.version() < version {
        warn(&format!(
            "consumers are pinned at version {}, which is older than `previous`",
            everyone.version()
        ));
    }
    Ok(version)
}

/// Returns the `version` that consumers are to get, after a message on how `name` was understood, unless that is obvious.
pub(crate) fn explained(name: VersionName, version: Version) -> Version {
    match name {
        VersionName::At(_) => message(format_args!("consumers had version {version} at {name}")),
        VersionName::Previous => message(format_args!("the previous version is {version}")),
        _ => {}
    }
    version
}

/// Returns an error if a folder without a log has versions, so that a command for a `/*` does not pass it over.
pub(crate) async fn lost_log(folder: &Dataset) -> Option<Error> {
    let problem = format!(
        "{folder} has versions but no log; restore the dataset from a backup, or delete the rest of it"
    );
    match folder.has_manifests().await {
        Ok(has_versions) => has_versions.then(|| Error::new(ErrorKind::Corrupt, problem)),
        Err(error) => Some(error.into()),
    }
}

/// Prints a warning.
pub(crate) fn warn(text: &str) {
    message(format_args!("warning: {text}"));
}

/// Runs [`resolve`] for a command that has not read the log. A number needs no request.
pub(crate) async fn version_of(dataset: &Dataset, name: VersionName) -> Result<Version> {
    match name {
        VersionName::Number(version) => Ok(version),
        _ => resolve(&Box::pin(Chain::open(dataset)).await?, name).await,
    }
}

/// Runs [`version_of`] if there is a name.
pub(crate) async fn optional_version_of(
    dataset: &Dataset,
    name: Option<VersionName>,
) -> Result<Option<Version>> {
    let Some(name) = name else { return Ok(None) };
    version_of(dataset, name).await.map(Some)
}

/// Adds the URL to an error about the second dataset of a command, whose trust file is set by `trust_flag`.
pub(crate) fn with_url(error: anyhow::Error, url: &DatasetUrl, trust_flag: &str) -> anyhow::Error {
    let error = reword(error);
    let advice = match error.downcast_ref().map(Error::kind) {
        Some(ErrorKind::Untrusted) => format!("\n  if it has another trust file, pass {trust_flag}"),
        _ => String::new(),
    };
    let text = format!("{url}: {error}{advice}");
    error.context(text)
}

/// Returns the table of the type called `name`; for `None`, the dataset must have only one type.
pub(crate) fn table_of<'s>(state: &'s State, name: Option<&str>) -> Result<&'s Table> {
    match (name, state.tables()) {
        (Some(name), _) => Ok(state.table(name).ok_or_else(|| no_type(name, &[state]))?),
        (None, [only]) => Ok(only),
        (None, _) => {
            Err(Usage(format!("the dataset has several types ({}): pass --type", type_names(&[state])))
                .into())
        }
    }
}

/// Returns the error that none of `states` has a type called `name`.
#[must_use]
pub(crate) fn no_type(name: &str, states: &[&State]) -> NotFound {
    NotFound(format!("the dataset has no type {name}; it has {}", type_names(states)))
}

/// Lists the types of the states, including types that are not loaded.
fn type_names(states: &[&State]) -> String {
    let types = states.iter().flat_map(|state| state.schema().types());
    let names: BTreeSet<&str> = types.map(|record_type| record_type.name.as_str()).collect();
    names.into_iter().collect::<Vec<_>>().join(", ")
}

/// Creates an operator with the name of user and host.
#[must_use]
pub(crate) fn operator(dataset: &Dataset) -> Operator {
    Operator::new(dataset, user_and_host()).warnings(warn)
}

/// Returns the memory for loaded versions.
#[must_use]
pub(crate) fn memory(common: &Common) -> Memory {
    Memory::Mapped(common.state_dir.clone())
}
