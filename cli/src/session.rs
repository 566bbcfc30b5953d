//! Opens datasets for commands.

use std::collections::BTreeSet;

use anyhow::Result;
use hollowcast::consumer::Memory;
use hollowcast::identity::user_and_host;
use hollowcast::loader::{Chain, Loaded, VersionLoader};
use hollowcast::schema::TypeFilter;
use hollowcast::state::Table;
use hollowcast::{Dataset, Operator, State, Version};

use crate::arguments::Common;
use crate::describe::report_reading_ahead;
use crate::exit::{NotFound, Usage};
use crate::progress::bars;

/// A dataset that is open for reading.
pub struct Session {
    /// Loads versions.
    pub loader: VersionLoader,
}

impl Session {
    /// Opens `dataset` for reading.
    pub fn open(dataset: &Dataset, common: &Common) -> Result<Self> {
        Ok(Self { loader: VersionLoader::open(dataset, &memory(common))?.with_progress(bars()) })
    }

    /// Loads only the type called `name`, or all types for `None`.
    #[must_use]
    pub fn of_type(self, name: Option<&str>) -> Self {
        if name.is_some() { self.of_types(name) } else { self }
    }

    /// Loads no records, only the schema of a version.
    #[must_use]
    pub fn without_records(self) -> Self {
        self.of_types(None)
    }

    fn of_types(mut self, names: Option<&str>) -> Self {
        self.loader = self.loader.with_types(TypeFilter::only(names));
        self
    }

    /// Reads the current version chain.
    pub async fn chain(&self) -> Result<Chain> {
        Ok(Chain::open(self.loader.dataset()).await?)
    }

    /// Loads `version`, or the newest version for `None`, with a message if consumers are held at another one.
    pub async fn load(&self, version: Option<u64>) -> Result<Loaded> {
        let chain = self.chain().await?;
        if version.is_none() {
            report_reading_ahead(chain.entry());
        }
        Ok(self.loader.load(&chain, version.map(Version), None).await?)
    }
}

/// Returns the table of the type called `name`; for `None`, the dataset must have only one type.
pub fn table_of<'s>(state: &'s State, name: Option<&str>) -> Result<&'s Table> {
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
pub fn no_type(name: &str, states: &[&State]) -> NotFound {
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
pub fn operator(dataset: &Dataset) -> Operator {
    Operator::new(dataset, user_and_host())
}

/// Returns the memory for loaded versions.
#[must_use]
pub fn memory(common: &Common) -> Memory {
    Memory::Mapped(common.state_dir.clone())
}
