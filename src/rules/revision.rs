//! The rules of a dataset after one change, and their stored form.

use std::fmt;
use std::time::SystemTime;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ed25519_dalek::{Signature, Signer, SigningKey};
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};

use super::Seal;
use crate::digest::Digest;
use crate::environment::{milliseconds, time_of};
use crate::identifiers::{DatasetId, Version};
use crate::keys::{PublicKey, Trusted};

/// Begins the signed bytes, so that no signature of something else passes for that of rules.
const FIRST_LINE: &str = "hollowcast rules 1\n";
const ESCAPED: &AsciiSet = &CONTROLS.add(b'%');

/// A check, as on the command line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rule {
    /// The name of the option without its dashes, such as `require`. It has no spaces.
    pub kind: String,
    /// The value of the option, which may be empty.
    pub text: String,
}

impl fmt::Display for Rule {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}{}{}", self.kind, if self.text.is_empty() { "" } else { " " }, self.text)
    }
}

impl From<&str> for Rule {
    /// Reads the printed form.
    fn from(printed: &str) -> Self {
        let (kind, text) = printed.split_once(' ').unwrap_or((printed, ""));
        Self { kind: kind.to_owned(), text: text.to_owned() }
    }
}

/// All rules of a dataset after one change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Revision {
    /// The id of the dataset.
    pub dataset: DatasetId,
    /// Counts the changes, from 1.
    pub number: u64,
    /// The newest version at the time of the change.
    pub after: Version,
    /// The time by the writer's clock, in whole milliseconds.
    pub at: SystemTime,
    /// Who changed the rules.
    pub writer: String,
    /// Why they were changed. May be empty.
    pub message: String,
    /// Empty after all rules were removed.
    pub rules: Vec<Rule>,
}

impl Revision {
    /// Maximum length of a stored revision, in bytes.
    pub const LIMIT: u64 = 256 << 10;

    /// Returns the lines that digest and signature cover.
    fn body(&self) -> String {
        let fields = [
            ("dataset", self.dataset.to_string()),
            ("revision", self.number.to_string()),
            ("after", self.after.0.to_string()),
            ("time", milliseconds(self.at).to_string()),
            ("writer", self.writer.clone()),
            ("message", self.message.clone()),
        ];
        let lines = fields.into_iter().chain(self.rules.iter().map(|rule| ("rule", rule.to_string())));
        let lines = lines.map(|(name, value)| format!("{name} {}\n", utf8_percent_encode(&value, ESCAPED)));
        lines.fold(FIRST_LINE.to_owned(), |body, line| body + &line)
    }
}

/// A revision as it is stored. In a signed dataset, it counts only if a seal or a trusted key vouches for it.
#[derive(Clone, Debug)]
pub struct UnverifiedRevision {
    /// The content.
    pub revision: Revision,
    pub(super) seal: Seal,
    signature: Option<(PublicKey, Signature)>,
}

impl UnverifiedRevision {
    pub(super) fn new(revision: Revision, key: Option<&SigningKey>) -> Self {
        let body = revision.body();
        let seal = Seal { revision: revision.number, digest: Digest::of(body.as_bytes()) };
        let signature = key.map(|key| (PublicKey(key.verifying_key().to_bytes()), key.sign(body.as_bytes())));
        Self { revision, seal, signature }
    }

    /// Returns the stored form.
    #[must_use]
    pub fn encode(&self) -> String {
        let signature = self.signature.map(|(key, signature)| {
            format!("signature {} {}\n", STANDARD.encode(key.0), STANDARD.encode(signature.to_bytes()))
        });
        format!("{}digest {}\n{}", self.revision.body(), self.seal.digest, signature.unwrap_or_default())
    }

    /// Reverses [`UnverifiedRevision::encode`].
    ///
    /// # Errors
    /// The reason why the bytes are refused. Nothing in them is passed over.
    pub fn decode(bytes: &[u8]) -> Result<Self, &'static str> {
        let lines = bytes.strip_prefix(FIRST_LINE.as_bytes());
        let lines = lines.ok_or("they are damaged, or need a later release")?;
        let stored = str::from_utf8(lines).ok().and_then(Self::parse);
        // The comparison covers the digest, and each line that was not understood.
        stored.filter(|stored| stored.encode().as_bytes() == bytes).ok_or("they are damaged")
    }

    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines().peekable();
        let mut next = |name: &str| {
            let value = lines.next_if(|line| line.starts_with(name))?.strip_prefix(name)?;
            Some(percent_decode_str(value).decode_utf8_lossy().into_owned())
        };
        let revision = Revision {
            dataset: DatasetId(u128::from_str_radix(&next("dataset ")?, 16).ok()?.to_be_bytes()),
            number: next("revision ")?.parse().ok()?,
            after: Version(next("after ")?.parse().ok()?),
            at: time_of(next("time ")?.parse().ok()?)?,
            writer: next("writer ")?,
            message: next("message ")?,
            rules: std::iter::from_fn(|| next("rule ")).map(|rule| Rule::from(rule.as_str())).collect(),
        };
        next("digest ")?;
        let signature = next("signature ").and_then(|line| {
            let (key, signature) = line.split_once(' ')?;
            let key = PublicKey(STANDARD.decode(key).ok()?.try_into().ok()?);
            Some((key, Signature::from_slice(&STANDARD.decode(signature).ok()?).ok()?))
        });
        Some(Self { signature, ..Self::new(revision, None) })
    }

    /// Fails with the reason unless a trusted key has signed the revision for the trusted dataset.
    pub(super) fn verify(&self, trusted: &Trusted) -> Result<(), &'static str> {
        let (key, signature) = self.signature.ok_or("they are not signed")?;
        let (_, key) = trusted.find(key).ok_or("the trust file lacks the key that signed them")?;
        let verified = key.verify_strict(self.revision.body().as_bytes(), &signature);
        verified.map_err(|_| "they were altered after they were signed")?;
        (self.revision.dataset == trusted.id).then_some(()).ok_or("they are those of another dataset")
    }
}
