//! The settings of a store, from its options and from environment variables.

use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::str::FromStr;

use crate::store::login::LoginError;

/// A value without surrounding whitespace, and where it comes from.
#[derive(Clone)]
pub(super) struct Setting {
    pub(super) value: String,
    /// The variable or option. Messages name it instead of the value, which may be a secret in the wrong place.
    pub(super) origin: String,
    pub(super) is_option: bool,
}

impl Setting {
    /// Reads an environment variable. An empty one counts as unset, because Compose and CI systems leave them so.
    pub(super) fn variable(name: &str) -> Option<Self> {
        Some(Self::new(name, &std::env::var_os(name)?.to_string_lossy()))
            .filter(|found| !found.value.is_empty())
    }

    pub(super) fn option(name: &str, value: &str) -> Self {
        Self { is_option: true, ..Self::new(format!("the option {name}"), value) }
    }

    pub(super) fn new(origin: impl Into<String>, value: &str) -> Self {
        Self { value: value.trim().to_owned(), origin: origin.into(), is_option: false }
    }

    /// Reads a switch as `object_store` does.
    pub(super) fn is_true(&self) -> bool {
        ["1", "true", "on", "yes", "y"].iter().any(|word| self.value.eq_ignore_ascii_case(word))
    }

    /// The value, if it can be a part of a header or URL. `object_store` panics on others.
    pub(super) fn word(&self) -> Result<&str, LoginError> {
        if self.value.is_empty() {
            return Err(self.error("is empty; give it a value, or omit it"));
        }
        if self.value.starts_with(['"', '\'']) || !self.value.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(self.error("contains quotes, whitespace or non-ASCII characters; remove them"));
        }
        Ok(&self.value)
    }

    /// The value, if it is the URL of a server.
    pub(super) fn endpoint(&self) -> Result<&str, LoginError> {
        match url::Url::parse(self.word()?) {
            Ok(url) if url.password().is_some() || url.query().is_some() => {
                Err(self.error("contains a password or a query; pass credentials separately"))
            }
            Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(&self.value),
            _ => Err(self.error("is not a valid URL; an endpoint begins with http:// or https://")),
        }
    }

    /// Reads the file that the value names.
    #[cfg(any(feature = "s3", feature = "gcs"))]
    pub(super) fn read(&self) -> Result<String, LoginError> {
        let path = std::path::Path::new(&self.value);
        std::fs::read_to_string(path).map(|text| text.trim().to_owned()).map_err(|error| {
            // Any other value may be the content of the file.
            let is_path = path.extension().is_some_and(|end| end == "json" || end == "pem")
                || path.ancestors().any(|part| part.file_name().is_some() && part.exists());
            match is_path {
                true => self.error(&format!("names {}, which cannot be read: {error}", self.value)),
                false => self.error(&format!("must be the path of a readable file: {error}")),
            }
        })
    }

    pub(super) fn error(&self, problem: &str) -> LoginError {
        LoginError::new(format!("{} {problem}", self.origin))
    }
}

/// Settings by their keys in `object_store`.
pub(super) type Settings<K> = HashMap<K, Setting>;

/// The variables that begin with `prefix` and that `object_store` knows. Of two names for one key, the later one in the alphabet wins.
pub(super) fn variables<K: FromStr + Eq + Hash>(prefix: &str) -> Settings<K> {
    let names: BTreeSet<String> =
        std::env::vars_os().filter_map(|(name, _)| name.into_string().ok()).collect();
    let names = names.iter().filter(|name| name.starts_with(prefix));
    names
        .filter_map(|name| Some((name.to_ascii_lowercase().parse().ok()?, Setting::variable(name)?)))
        .collect()
}

/// Removes the variables for `credentials` if an option sets any of them, so that two identities are never mixed.
pub(super) fn keep_one_source<K: Eq + Hash>(settings: &mut Settings<K>, credentials: &[K]) {
    if settings
        .iter()
        .any(|(key, found)| found.is_option && !found.value.is_empty() && credentials.contains(key))
    {
        settings.retain(|key, found| found.is_option || !credentials.contains(key));
    }
}

/// Replaces a value that `error` quotes by the name of its variable or option.
pub(super) fn with_origin<K>(settings: &Settings<K>, error: object_store::Error) -> object_store::Error {
    if LoginError::of(&error).is_some() {
        return error;
    }
    let text = crate::store::Cause::describe(&error);
    let named = settings.values().find_map(|setting| {
        let quoted = [format!("\"{}\"", setting.value), format!(": {}", setting.value)];
        let (before, after) =
            text.split_once(&quoted[0]).or_else(|| Some((text.strip_suffix(&quoted[1])?, "")))?;
        Some(format!("{} the value of {}{after}", before.trim_end(), setting.origin))
    });
    named.map_or(error, |reason| LoginError::new(reason.trim_start()).into())
}
