//! The table `[state]` of a configuration.

use hollowcast::cache::StateSetting;
use serde::Deserialize;
use toml::{Table, Value};

/// The keys that a service with a state directory has beside those of its struct; see [`Configuration::load_with`](super::Configuration::load_with).
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct Additions {
    /// The state directory.
    pub state: StateConfiguration,
}

/// Budget, modes and group of the state directory.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(try_from = "Table")]
pub struct StateConfiguration(Vec<StateSetting>);

impl StateConfiguration {
    /// Applies the settings to all state directories that this process opens, unless a flag has set them before.
    pub fn apply(&self) {
        self.0.iter().copied().for_each(StateSetting::make_default);
    }
}

impl TryFrom<Table> for StateConfiguration {
    type Error = &'static str;

    fn try_from(table: Table) -> Result<Self, Self::Error> {
        let settings = table.iter().map(|(name, value)| match value {
            Value::String(text) => StateSetting::parse(name, text),
            // Nobody could tell whether the number was written as an octal one.
            _ if name.ends_with("mode") => Err("expected a mode in quotes, such as \"0750\""),
            number => StateSetting::parse(name, &number.to_string()),
        });
        settings.collect::<Result<_, _>>().map(Self)
    }
}
