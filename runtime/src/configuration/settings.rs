//! The settings of a file or of the environment.

use std::collections::BTreeMap;
use std::path::Path;

use hollowcast::internal::error::redact_quoted;
use toml::de::DeTable;
use toml::{Table, Value};

use super::{ConfigurationError, TOKEN_VARIABLE};

/// A value and the place where it was set.
pub(super) struct Setting {
    pub(super) place: String,
    /// The names of its tables, and its own.
    pub(super) key: Vec<String>,
    pub(super) value: Value,
}

impl Setting {
    /// Returns the error that the value is wrong for this reason.
    pub(super) fn refusal(&self, reason: &str) -> ConfigurationError {
        let name = self.key.join(".");
        // Lists and tables may hold a secret in any form.
        let text = match &self.value {
            Value::Array(list)
                if name == "bus" || name.ends_with("url") || list.iter().any(Value::is_table) =>
            {
                format!("{name}: {reason}")
            }
            value => format!("{name} = {value}: {reason}"),
        };
        let values = self.value.as_array().into_iter().flatten().chain([&self.value]);
        ConfigurationError::new(
            &self.place,
            redact_quoted(&text, values.filter_map(Value::as_str).map(str::to_owned)),
        )
    }
}

/// Sets the value of `key`, whose tables exist.
pub(super) fn insert(table: &mut Table, key: &[String], value: Value) {
    let Some((last, tables)) = key.split_last() else { return };
    let inner = tables.iter().try_fold(table, |table, name| table.get_mut(name)?.as_table_mut());
    inner.expect("the tables of a known key exist").insert(last.clone(), value);
}

/// Returns the settings of the file at `path`. All keys must be in `defaults`.
pub(super) fn of_file(path: &Path, text: &str, defaults: &Table) -> Result<Vec<Setting>, ConfigurationError> {
    let path = path.display();
    // The whole error would repeat the line, which may contain a secret.
    let table: Table = text.parse().map_err(|error: toml::de::Error| {
        let line = error.span().map_or(1, |span| line_at(text, span.start));
        ConfigurationError::new(format_args!("{path}, line {line}"), error.message())
    })?;
    let mut settings = Vec::new();
    for (key, value) in leaves(&table) {
        let place = format!("{path}, line {}", line_of(text, &key).unwrap_or(1));
        let name = key.join(".");
        match known(defaults, &key) {
            // An empty table sets nothing.
            Known::Table if value.is_table() => {}
            Known::Table => {
                let reason = format!("{name} is a table: write [{name}] and its keys below");
                return Err(ConfigurationError::new(place, reason));
            }
            Known::No => {
                let reason = format!("unknown key {name}; did you mean {}?", nearest(&key, defaults));
                return Err(ConfigurationError::new(place, reason));
            }
            Known::Value => settings.push(Setting { place, key, value }),
            Known::Text => {
                let value = Value::String(value.as_str().map_or_else(|| value.to_string(), str::to_owned));
                settings.push(Setting { place, key, value });
            }
        }
    }
    Ok(settings)
}

/// Returns the settings of all variables that belong to a key. Others are ignored, because Kubernetes sets some with the same prefix.
pub(super) fn of_variables(
    prefix: &str,
    variables: &BTreeMap<String, String>,
    defaults: &Table,
) -> Vec<Setting> {
    let mut settings = Vec::new();
    for (key, default) in leaves(defaults) {
        let name = variable_of(prefix, &key);
        if !default.is_table() {
            let value = variables.get(&name).map(|text| parse(text, &default));
            settings.extend(value.map(|value| Setting { place: name, key, value }));
            continue;
        }
        for (variable, text) in variables {
            if let Some(last) = variable.strip_prefix(&format!("{name}_")) {
                let key = [key.as_slice(), &[last.to_lowercase()]].concat();
                settings.push(Setting { place: variable.clone(), key, value: Value::String(text.clone()) });
            }
        }
    }
    settings
}

/// Refuses a variable whose name is nearly that of a key of several words. Shorter names are near those of other programs.
pub(super) fn refuse_misspelt(
    prefix: &str,
    variables: &BTreeMap<String, String>,
    defaults: &Table,
) -> Result<(), ConfigurationError> {
    let keys = leaves(defaults).into_iter().map(|(key, _)| key).filter(|key| key.join("_").contains('_'));
    let known: Vec<_> =
        keys.map(|key| variable_of(prefix, &key)).chain([TOKEN_VARIABLE.to_owned()]).collect();
    for name in variables.keys().filter(|name| !known.contains(name)) {
        if let Some(meant) = known.iter().find(|known| strsim::levenshtein(name, known) <= 2) {
            return Err(ConfigurationError::new(
                name,
                format_args!("unknown variable; did you mean {meant}?"),
            ));
        }
    }
    Ok(())
}

fn variable_of(prefix: &str, key: &[String]) -> String {
    format!("{prefix}_{}", key.join("_").to_uppercase())
}

/// Returns all values with their keys. An empty table is a value.
fn leaves(table: &Table) -> Vec<(Vec<String>, Value)> {
    let mut found = Vec::new();
    for (name, value) in table {
        match value {
            Value::Table(inner) if !inner.is_empty() => {
                let below = leaves(inner).into_iter();
                found.extend(below.map(|(key, value)| ([vec![name.clone()], key].concat(), value)));
            }
            _ => found.push((vec![name.clone()], value.clone())),
        }
    }
    found
}

/// The meaning of a key according to the defaults.
enum Known {
    /// It does not exist.
    No,
    Table,
    Value,
    /// It is in a table that is empty by default. Such a table accepts all keys, and its values are text.
    Text,
}

fn known(defaults: &Table, key: &[String]) -> Known {
    match key {
        [] => Known::Table,
        [_] if defaults.is_empty() => Known::Text,
        [name, rest @ ..] => match defaults.get(name) {
            Some(Value::Table(inner)) => known(inner, rest),
            Some(_) if rest.is_empty() => Known::Value,
            _ => Known::No,
        },
    }
}

/// Returns the known key that is most similar to `key`. A key in the wrong table is similar too.
fn nearest(key: &[String], defaults: &Table) -> String {
    let similarity = |known: &Vec<String>| {
        let whole = strsim::jaro_winkler(&key.join("."), &known.join("."));
        let last = strsim::jaro_winkler(&key[key.len() - 1], &known[known.len() - 1]);
        whole.max(last)
    };
    let known = leaves(defaults).into_iter().map(|(key, _)| key);
    known.max_by(|a, b| similarity(a).total_cmp(&similarity(b))).unwrap_or_default().join(".")
}

/// Returns the number of the line that sets `key`.
fn line_of(text: &str, key: &[String]) -> Option<usize> {
    let document = DeTable::parse(text).ok()?;
    let mut table = document.get_ref();
    let mut line = None;
    for name in key {
        let (found, value) = table.iter().find(|(found, _)| found.get_ref() == name)?;
        line = Some(line_at(text, found.span().start));
        match value.get_ref().as_table() {
            Some(inner) => table = inner,
            None => break,
        }
    }
    line
}

fn line_at(text: &str, offset: usize) -> usize {
    text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1
}

/// Reads the text of a variable as a value of the same kind as `default`.
fn parse(text: &str, default: &Value) -> Value {
    let as_text = || Value::String(text.to_owned());
    match default {
        Value::String(_) => as_text(),
        Value::Array(_) => {
            let elements = text.split(',').map(str::trim).filter(|element| !element.is_empty());
            elements.map(|element| Value::String(element.to_owned())).collect::<Vec<_>>().into()
        }
        // The error of a wrong kind names the text.
        _ => text.parse().unwrap_or_else(|_| as_text()),
    }
}
