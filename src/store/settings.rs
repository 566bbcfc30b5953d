//! The settings that a configuration has for its datasets.
//!
//! They travel among the options of the store, because every configuration has these options, and passes them wherever
//! it opens a dataset. A [`Store`](super::Store) keeps the settings for all its datasets.

use std::collections::BTreeMap;

/// Begins the name of an option that is a setting for datasets. The key of the configuration follows: `trust`,
/// `signing_key`, or one of the table `state`, such as `state.budget`.
pub const SETTING_PREFIX: &str = "hollowcast.";

/// The values of the settings by their keys. Each configuration has `trust`, which is empty if it names no trust file.
#[derive(Debug, Default)]
pub(crate) struct DatasetSettings(BTreeMap<String, String>);

impl DatasetSettings {
    /// Separates the settings from the options for the client of the store. The last value of a setting prevails.
    pub(super) fn split<'o>(options: &[(&'o str, &'o str)]) -> (Self, Vec<(&'o str, &'o str)>) {
        let is_known = |key: &&str| matches!(*key, "trust" | "signing_key") || key.starts_with("state.");
        let (mut settings, mut others) = (BTreeMap::new(), Vec::new());
        for &(name, value) in options {
            match name.strip_prefix(SETTING_PREFIX).filter(is_known) {
                None => others.push((name, value)),
                Some("signing_key") if value.is_empty() => {}
                Some(key) => {
                    settings.insert(key.to_owned(), value.to_owned());
                }
            }
        }
        (Self(settings), others)
    }

    /// Returns the trust file and the signing key, or `None` if the store was opened without a configuration.
    pub(super) fn signing_files(&self) -> Option<[Option<&str>; 2]> {
        let files = ["trust", "signing_key"].map(|key| self.0.get(key).map(String::as_str));
        files.iter().any(Option::is_some).then(|| files.map(|file| file.filter(|file| !file.is_empty())))
    }

    /// Tells whether the settings come from a configuration, and not from the code of a program.
    pub(crate) fn is_configured(&self) -> bool {
        self.0.contains_key("trust")
    }

    /// Returns the names and values in the table `state`. An empty value stands for the default.
    pub(crate) fn state(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().filter_map(|(key, value)| Some((key.strip_prefix("state.")?, value.as_str())))
    }
}
