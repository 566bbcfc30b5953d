//! Takes the keys `trust` and `signing_key` and the table `[state]` to the datasets of a configuration.
//!
//! They become options in the table `[store]`, which each dataset is opened with. The library takes them from there, and
//! gives them to every consumer, producer and loader of the dataset. So no service can overlook them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use hollowcast::internal::cache::StateSetting;
use hollowcast::internal::store::SETTING_PREFIX;
use serde::Deserialize;
use toml::Value;

use super::ConfigurationError;
use super::settings::Setting;

/// Checks the settings for datasets among `settings`, and returns the options of the store that stand for them.
pub(super) fn store_options(settings: &[Setting]) -> Result<Vec<Setting>, ConfigurationError> {
    // Even an empty `trust` tells the library that the files of another configuration do not apply.
    let mut last = BTreeMap::from([("trust".to_owned(), ("the defaults", String::new()))]);
    for setting in settings {
        let text = match setting.key.as_slice() {
            [name] if name == "trust" || name == "signing_key" => String::deserialize(setting.value.clone())
                .map_err(|error| setting.refusal(error.message()))?,
            [table, name] if table == "state" => {
                state_text(name, &setting.value).map_err(|reason| setting.refusal(reason))?
            }
            _ => continue,
        };
        last.insert(setting.key.join("."), (setting.place.as_str(), text));
    }
    last.retain(|key, (_, text)| key == "trust" || !text.is_empty());
    let options = last.into_iter().map(|(key, (place, text))| {
        let key = vec!["store".to_owned(), format!("{SETTING_PREFIX}{key}")];
        Setting { place: place.to_owned(), key, value: Value::String(text) }
    });
    Ok(options.collect())
}

/// Returns the trust file and the signing key among the options that [`store_options`] has returned.
pub(super) fn signing_files(options: &[Setting]) -> [Option<PathBuf>; 2] {
    ["trust", "signing_key"].map(|key| {
        let option = options.iter().find(|option| option.key[1].strip_prefix(SETTING_PREFIX) == Some(key));
        option?.value.as_str().map(PathBuf::from)
    })
}

/// Checks the value of a key in `[state]`, and returns it as text.
fn state_text(name: &str, value: &Value) -> Result<String, &'static str> {
    let text = match value {
        Value::String(text) => text.clone(),
        // Nobody could tell whether the number was written as an octal one.
        _ if name.ends_with("mode") => return Err("expected a mode in quotes, such as \"0750\""),
        number => number.to_string(),
    };
    StateSetting::parse(name, &text).map(|_| text)
}
