//! The order of precedence among the sources of settings for the state directory.

use super::options::{StateDirectoryOptions, StateSetting};
use crate::error::{Error, ErrorKind, Result};
use crate::identity::variable;
use crate::store::Store;

/// The sources of the settings that a builder leaves open.
pub(crate) struct StateSources<'a> {
    pub(crate) store: &'a Store,
    /// Returns an environment variable, unless it is empty.
    pub(crate) variable: &'a dyn Fn(&str) -> Option<String>,
}

impl StateSources<'_> {
    /// Returns the setting `name` from the first source that has it:
    ///
    /// 1. the defaults of the process, which flags set;
    /// 2. the options with which code has opened the store;
    /// 3. the environment variable;
    /// 4. the configuration file.
    fn setting(&self, name: &str, variable: &str) -> Result<StateSetting> {
        if let Some(setting) = StateSetting::of_process(name) {
            return Ok(setting);
        }
        let option = self.store.settings.state().find(|(key, _)| *key == name);
        let option = option.map(|(_, text)| (format!("state.{name}"), text.to_owned()));
        let variable = (self.variable)(variable).map(|text| (variable.to_owned(), text));
        let first =
            if self.store.settings.is_configured() { variable.or(option) } else { option.or(variable) };
        let (source, text) = first.unwrap_or_default();
        parse(&source, name, &text)
    }

    pub(crate) fn options(&self) -> Result<StateDirectoryOptions> {
        // A misspelled name must not go unnoticed.
        for (name, text) in self.store.settings.state() {
            parse(&format!("state.{name}"), name, text)?;
        }
        let settings = [
            self.setting("budget", "HOLLOWCAST_STATE_BUDGET")?,
            self.setting("directory_mode", "HOLLOWCAST_STATE_DIRECTORY_MODE")?,
            self.setting("file_mode", "HOLLOWCAST_STATE_FILE_MODE")?,
            self.setting("group", "HOLLOWCAST_STATE_GROUP")?,
        ];
        Ok(settings
            .iter()
            .fold(StateDirectoryOptions::default(), |options, setting| setting.applied(options)))
    }

    /// Returns the hard limit, unless the builder has its `own`.
    pub(crate) fn limit(&self, own: Option<u64>) -> Result<Option<u64>> {
        Ok(if own.is_some() { own } else { self.setting("limit", "HOLLOWCAST_STATE_LIMIT")?.value })
    }

    /// Returns `None` if no source chooses the form of rows.
    pub(crate) fn packs_rows(&self) -> Result<Option<bool>> {
        Ok(self.setting("packed", "HOLLOWCAST_PACKED")?.value.map(|value| value == 1))
    }
}

fn parse(source: &str, name: &str, text: &str) -> Result<StateSetting> {
    StateSetting::parse(name, text)
        .map_err(|expected| Error::new(ErrorKind::Invalid, format!("{source} = {text:?}: {expected}")))
}

impl Store {
    /// Returns the sources for the datasets of this store, with the variables of the process.
    pub(crate) fn state_sources(&self) -> StateSources<'_> {
        StateSources { store: self, variable: &variable }
    }
}

/// Methods of [`Store`] that only Hollowcast's own crates use.
pub trait StoreStateSettings {
    /// Returns the options of the state directory for the datasets of this store.
    ///
    /// # Errors
    /// `Invalid` if a setting is wrong.
    fn state_options(&self) -> Result<StateDirectoryOptions>;

    /// Tells whether consumers pack their rows by default.
    fn packs_rows(&self) -> Result<bool>;
}

impl StoreStateSettings for Store {
    fn state_options(&self) -> Result<StateDirectoryOptions> {
        self.state_sources().options()
    }

    fn packs_rows(&self) -> Result<bool> {
        Ok(self.state_sources().packs_rows()? == Some(true))
    }
}
