//! Released items that the programs do not use. A configuration takes its table `[state]` to its datasets by itself.

use std::collections::BTreeMap;

use hollowcast::cache::StateSetting;
use hollowcast::store::SETTING_PREFIX;
use serde::Deserialize;
use toml::Table;

use super::datasets::state_text;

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
pub struct StateConfiguration(Vec<(String, String)>);

impl StateConfiguration {
    /// Applies the settings to all state directories that this process opens, unless a flag has set them before.
    ///
    /// They then prevail over those of every configuration. The datasets of this configuration need no such call.
    pub fn apply(&self) {
        for (name, text) in &self.0 {
            StateSetting::parse(name, text).expect("the setting was checked").make_default();
        }
    }

    /// Adds the settings to the options of a store that lacks them.
    #[doc(hidden)]
    pub fn add_to(self, store: &mut BTreeMap<String, String>) {
        for (name, text) in self.0 {
            store.entry(format!("{SETTING_PREFIX}state.{name}")).or_insert(text);
        }
    }
}

impl TryFrom<Table> for StateConfiguration {
    type Error = &'static str;

    fn try_from(table: Table) -> Result<Self, Self::Error> {
        let texts = table.iter().map(|(name, value)| Ok((name.clone(), state_text(name, value)?)));
        texts.collect::<Result<_, _>>().map(Self)
    }
}
