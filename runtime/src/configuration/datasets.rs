//! Takes the keys `trust` and `signing_key` and the table `[state]` to the datasets of a configuration.
//!
//! They become options in the table `[store]`, which each dataset is opened with. The library takes them from there, and
//! gives them to every consumer, producer and loader of the dataset. So no service can overlook them.

use std::collections::BTreeMap;

use hollowcast::cache::StateSetting;
use hollowcast::store::SETTING_PREFIX;
use serde::Deserialize;
use toml::Value;

use super::ConfigurationError;
use super::settings::Setting;

/// Checks the settings for datasets among `settings`, and returns the options of the store that stand for them.
pub(super) fn store_options(settings: &[Setting]) -> Result<Vec<Setting>, ConfigurationError> {
    let mut last = BTreeMap::new();
    for setting in settings {
        let text = match setting.key.as_slice() {
            [name] if name == "trust" || name == "signing_key" => String::deserialize(setting.value.clone())
                .map_err(|error| setting.refusal(error.message()))?,
            [table, name] if table == "state" => {
                state_text(name, &setting.value).map_err(|reason| setting.refusal(reason))?
            }
            _ => continue,
        };
        last.insert(setting.key.join("."), (&setting.place, text));
    }
    let options = last.into_iter().filter(|(_, (_, text))| !text.is_empty()).map(|(key, (place, text))| {
        let key = vec!["store".to_owned(), format!("{SETTING_PREFIX}{key}")];
        Setting { place: place.clone(), key, value: Value::String(text) }
    });
    Ok(options.collect())
}

/// Checks the value of a key in `[state]`, and returns it as text.
pub(super) fn state_text(name: &str, value: &Value) -> Result<String, &'static str> {
    let text = match value {
        Value::String(text) => text.clone(),
        // Nobody could tell whether the number was written as an octal one.
        _ if name.ends_with("mode") => return Err("expected a mode in quotes, such as \"0750\""),
        number => number.to_string(),
    };
    StateSetting::parse(name, &text).map(|_| text)
}

/// Returns those options of a store that are settings for its datasets.
#[doc(hidden)]
#[must_use]
pub fn dataset_settings(store: &BTreeMap<String, String>) -> BTreeMap<String, String> {
    let settings = store.iter().filter(|(name, _)| name.starts_with(SETTING_PREFIX));
    settings.map(|(name, value)| (name.clone(), value.clone())).collect()
}
