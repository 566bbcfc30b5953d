//! What the file and the variables of a service say.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use toml::Table;

use super::settings::{self, Setting, insert};
use super::{Configuration, ConfigurationError, datasets};

/// The settings of a file and of the environment, each with its place.
///
/// A program keeps them if another crate owns some of the tables, so that it need not read the file again.
// Without `Debug`, because a value may be a secret.
pub struct GivenSettings {
    defaults: Table,
    /// Later ones prevail.
    settings: Vec<Setting>,
    signing_files: [Option<PathBuf>; 2],
}

impl GivenSettings {
    /// Reads `file` and the variables of this process, and checks that `C` has their keys.
    pub fn read<C: Configuration>(file: Option<&Path>) -> Result<Self, ConfigurationError> {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            // Other variables may have any bytes.
            Some((name.into_string().ok()?, value.into_string().ok()?))
        });
        let text = file.map(|path| {
            fs::read_to_string(path).map_err(|error| {
                ConfigurationError::new(path.display(), format_args!("cannot be read: {error}"))
            })
        });
        let text = text.transpose()?;
        Self::new::<C>(file.zip(text.as_deref()), &variables.collect())
    }

    pub(super) fn new<C: Configuration>(
        file: Option<(&Path, &str)>,
        variables: &BTreeMap<String, String>,
    ) -> Result<Self, ConfigurationError> {
        let defaults: Table = C::DEFAULTS.parse().expect("the documented file is valid TOML");
        let mut settings = match file {
            Some((path, text)) => settings::of_file(path, text, &defaults)?,
            None => Vec::new(),
        };
        settings::refuse_misspelt(C::PREFIX, variables, &defaults)?;
        settings.extend(settings::of_variables(C::PREFIX, variables, &defaults));
        let options = if C::OPENS_DATASETS { datasets::store_options(&settings)? } else { Vec::new() };
        let signing_files = datasets::signing_files(&options);
        settings.extend(options);
        Ok(Self { defaults, settings, signing_files })
    }

    /// Applies the settings to the defaults, and returns the keys for which `T` has fields.
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T, ConfigurationError> {
        let mut merged = self.defaults.clone();
        let mut parsed = T::deserialize(merged.clone()).expect("the documented file has all keys");
        for setting in &self.settings {
            insert(&mut merged, &setting.key, setting.value.clone());
            // The configuration was valid without this setting, so that an error is about it.
            parsed = T::deserialize(merged.clone()).map_err(|error| setting.refusal(error.message()))?;
        }
        // A program may load a configuration and then open a dataset by itself, which must not go unchecked.
        hollowcast::internal::signing::set_configured_defaults(self.signing_files.clone());
        Ok(parsed)
    }
}
