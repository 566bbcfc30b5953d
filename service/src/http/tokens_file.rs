//! The file with named tokens.

use std::collections::{BTreeMap, HashMap};
use std::fs;
use std::path::Path;
use std::sync::Arc;

use glob::Pattern;
use serde::Deserialize;
use sha2::{Digest, Sha256};
use toml::{Spanned, Value};

use super::grant::NamedToken;
use crate::configuration::ConfigurationError;

const EXAMPLE: &str = "NAME = { sha256 = \"…\", read = [\"DATASET\"] }";

/// The tokens of `http.tokens_file` by their SHA-256. The time of a search tells nothing about a token, only about its digest.
pub(crate) struct TokensFile(HashMap<[u8; 32], Arc<NamedToken>>);

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    sha256: String,
    #[serde(default)]
    read: Vec<String>,
    #[serde(default)]
    history: Vec<String>,
}

impl TokensFile {
    /// Reads the file. Errors do not repeat what could be a token.
    pub(crate) fn load(path: &Path) -> Result<Self, ConfigurationError> {
        let text = fs::read_to_string(path).map_err(|error| {
            ConfigurationError::new(path.display(), format_args!("cannot be read: {error}"))
        })?;
        let refuse = |offset: usize, reason: &str| {
            let line = text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1;
            ConfigurationError::new(format_args!("{}, line {line}", path.display()), reason)
        };
        let lines: BTreeMap<Spanned<String>, Value> = toml::from_str(&text).map_err(|error| {
            let reason = format!("{}; each token is a line {EXAMPLE}", error.message());
            refuse(error.span().map_or(0, |span| span.start), &reason)
        })?;
        let mut tokens = HashMap::new();
        for (name, line) in lines {
            let (offset, name) = (name.span().start, name.into_inner());
            let (digest, token) = parse(name.clone(), line).map_err(|reason| refuse(offset, &reason))?;
            if let Some(other) = tokens.insert(digest, Arc::new(token)) {
                let reason = format!("{} and {name} have the same sha256: make a token for each", other.name);
                return Err(refuse(offset, &reason));
            }
        }
        Ok(Self(tokens))
    }

    /// Returns the tokens whose digests the invalid file at `path` has outside of comments. They keep their rights.
    pub(super) fn still_in(&self, path: &Path) -> Self {
        let bytes = fs::read(path).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.lines().filter_map(|line| line.split('#').next());
        let words = lines.flat_map(|line| line.split(|letter: char| !letter.is_ascii_alphanumeric()));
        let known = |digest| Some((digest, Arc::clone(self.0.get(&digest)?)));
        Self(words.filter_map(from_hex).filter_map(known).collect())
    }

    pub(crate) fn count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn find(&self, token: &[u8]) -> Option<Arc<NamedToken>> {
        self.0.get(&sha256(token)).cloned()
    }
}

fn parse(name: String, line: Value) -> Result<([u8; 32], NamedToken), String> {
    if !line.is_table() {
        return Err(format!("expected {EXAMPLE}"));
    }
    let line = Line::deserialize(line).map_err(|error| format!("{}; expected {EXAMPLE}", error.message()))?;
    let digest = from_hex(&line.sha256).ok_or("sha256: expected the 64 digits that sha256sum prints")?;
    // A script with an unset variable makes these.
    if [sha256(b""), sha256(b"\n")].contains(&digest) {
        return Err("sha256 is that of an empty token: make a random one".to_owned());
    }
    Ok((digest, NamedToken { name, read: patterns(&line.read)?, history: patterns(&line.history)? }))
}

fn patterns(texts: &[String]) -> Result<Vec<Pattern>, String> {
    let pattern = |text: &String| {
        let pattern = Pattern::new(text).ok().filter(|_| !text.is_empty() && !text.contains('/'));
        pattern.ok_or_else(|| {
            format!("expected the last part of the URL of a dataset, or a pattern such as \"flags-*\", found {text:?}")
        })
    };
    texts.iter().map(pattern).collect()
}

fn sha256(token: &[u8]) -> [u8; 32] {
    Sha256::digest(token).into()
}

fn from_hex(text: &str) -> Option<[u8; 32]> {
    let digits: Vec<u32> = text.chars().map(|digit| digit.to_digit(16)).collect::<Option<_>>()?;
    let digits: [u32; 64] = digits.try_into().ok()?;
    Some(std::array::from_fn(|at| (digits[2 * at] * 16 + digits[2 * at + 1]) as u8))
}
