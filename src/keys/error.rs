//! Errors of signed datasets.

use std::path::PathBuf;

use crate::advice::{Advice, Message};
use crate::error::{Classify, ErrorKind};
use crate::identifiers::{DatasetId, Sequence, Version};

/// The reason why a log entry is not trusted, or cannot be signed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum TrustError {
    /// The trust file or the signing key cannot be read.
    #[error("the {what} {} cannot be used: {fault}", file.display())]
    File {
        /// Which of the two it is.
        what: &'static str,
        /// Its path.
        file: PathBuf,
        /// What is wrong.
        fault: String,
    },
    /// The trust file has no table for the dataset.
    #[error(
        "the trust file {} does not list the dataset {dataset}; add a table with its id and keys, or with `unsigned = true`",
        file.display()
    )]
    Unlisted {
        /// The name of the dataset.
        dataset: String,
        /// The trust file.
        file: PathBuf,
    },
    /// The table of the dataset changed between keys and `unsigned = true` while the process ran.
    #[error("the dataset {dataset} changed between signed and unsigned in the trust file {}; restart this process", file.display())]
    Switched {
        /// The name of the dataset.
        dataset: String,
        /// The trust file.
        file: PathBuf,
    },
    /// A writer needs a signing key.
    #[error("{}", Message::of(self))]
    NoSigningKey,
    /// A writer needs a trust file with the keys of the dataset.
    #[error("{}", Message::of(self))]
    NoTrustFile,
    /// A writer without keys has found a signed log.
    #[error("{}", Message::of(self))]
    Signed,
    /// The trust file lacks the public key of this writer.
    #[error(
        "the trust file does not list this writer's key for the dataset {dataset}; add \"{key}\" to `publish` in the trust files of all consumers and writers"
    )]
    OwnKey {
        /// The name of the dataset.
        dataset: String,
        /// The public key.
        key: String,
    },
    /// A writer with a key has found no log, and does not create one.
    #[error("{}", Message::of(self))]
    NoLog,
    /// An entry has no signature.
    #[error("{}", Message::of(self))]
    Unsigned {
        /// The number of the entry.
        entry: Sequence,
    },
    /// An entry is signed with a key that the trust file lacks.
    #[error("{}", Message::of(self))]
    UnknownKey {
        /// The number of the entry.
        entry: Sequence,
        /// The public key.
        key: String,
    },
    /// The signature of an entry does not fit its bytes.
    #[error("{}", Message::of(self))]
    Altered {
        /// The number of the entry.
        entry: Sequence,
    },
    /// An entry belongs to another dataset than the trust file names.
    #[error("{}", Message::of(self))]
    OtherDataset {
        /// The number of the entry.
        entry: Sequence,
        /// The id in the trust file.
        expected: DatasetId,
        /// The id in the entry.
        found: DatasetId,
    },
    /// The log ends below `min_entry`.
    #[error("{}", Message::of(self))]
    TooOld {
        /// The number of the tail.
        entry: Sequence,
        /// The lowest number that the trust file allows.
        min_entry: Sequence,
    },
    /// The log lacks an entry that this host has accepted.
    #[error("{}", Message::of(self))]
    Forked {
        /// The number of the tail.
        entry: Sequence,
        /// The number of the last accepted entry.
        accepted: Sequence,
    },
    /// A version has no digests.
    #[error(
        "version {version} was published before the dataset was signed; only a process without a trust file can read it"
    )]
    BeforeSigning {
        /// The version.
        version: Version,
    },
    /// A dataset cannot be adopted while consumers have different versions.
    #[error(
        "a pin, a hold or a rollout keeps consumers from the newest version; end it before the dataset is signed"
    )]
    Held,
    /// There is no entry to repair from.
    #[error("there is no log entry {entry}; choose one that `hollowcast log URL` still shows")]
    NoEntry {
        /// The number of the entry.
        entry: Sequence,
    },
    /// A repair would use up the numbers of entries.
    #[error(
        "a repair cannot continue above log entry {entry}, whose number is too high; delete log/{:020} from the dataset first",
        entry.0
    )]
    TooHigh {
        /// The number of the entry.
        entry: Sequence,
    },
    /// Another writer appended an entry during an adoption, a repair, or while signing was turned off.
    #[error("another writer has appended log entry {entry} meanwhile; stop that writer, and try again")]
    Overtaken {
        /// The number of the entry.
        entry: Sequence,
    },
}

impl TrustError {
    /// Tells in a few words why an entry is refused, if that is the error.
    pub(crate) fn refusal(&self) -> Option<(Sequence, String)> {
        Some(match self {
            Self::Unsigned { entry } => (*entry, "is not signed".to_owned()),
            Self::UnknownKey { entry, key } => {
                (*entry, format!("is signed with {key}, which the trust file does not list"))
            }
            Self::Altered { entry } => (*entry, "does not fit its signature".to_owned()),
            Self::OtherDataset { entry, expected, found } => {
                (*entry, format!("belongs to dataset {found}, but the trust file names {expected}"))
            }
            Self::TooOld { entry, min_entry } => {
                (*entry, format!("is below min_entry = {min_entry} of the trust file"))
            }
            Self::Forked { entry, accepted } => {
                (*entry, format!("does not build on entry {accepted}, which this host has accepted"))
            }
            _ => return None,
        })
    }
}

impl Classify for TrustError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::File { .. }
            | Self::NoSigningKey
            | Self::NoTrustFile
            | Self::Signed
            | Self::OwnKey { .. }
            | Self::TooHigh { .. } => ErrorKind::Invalid,
            Self::NoLog | Self::BeforeSigning { .. } | Self::NoEntry { .. } => ErrorKind::NotFound,
            Self::Held | Self::Overtaken { .. } => ErrorKind::Conflict,
            Self::Unlisted { .. }
            | Self::Switched { .. }
            | Self::Unsigned { .. }
            | Self::UnknownKey { .. }
            | Self::Altered { .. }
            | Self::OtherDataset { .. }
            | Self::TooOld { .. }
            | Self::Forked { .. } => ErrorKind::Untrusted,
        }
    }

    fn advised(&self) -> Option<Message> {
        let facts = |remedy: &str| {
            let (entry, reason) = self.refusal()?;
            Some(Message::new(format!("log entry {entry} {reason}; {remedy}")))
        };
        let repair = |above: Option<&Sequence>| Advice::Repair { above: above.map(|above| above.0) };
        Some(match self {
            Self::NoSigningKey => {
                Message::new("a writer of a signed dataset needs a private key; ") + Advice::SigningKey
            }
            Self::NoTrustFile => {
                Message::new(
                    "a writer signs only on top of entries that it has checked, so it needs a trust file with the keys of the dataset; ",
                ) + Advice::TrustFile
            }
            Self::Signed => {
                Message::new("the dataset is signed, and this writer has no keys for it; ")
                    + Advice::SigningKey
                    + ", and "
                    + Advice::TrustFile
            }
            Self::NoLog => {
                Message::new("the signed dataset has no log; check its path, or ")
                    + Advice::Adopt
                    + " to create it"
            }
            Self::Unsigned { .. } => {
                facts("find out who wrote it, perhaps a writer without the key; then ")? + repair(None)
            }
            Self::UnknownKey { .. } => facts("add the key if it is yours, or else ")? + repair(None),
            Self::Altered { .. } => facts("find out who changed it; then ")? + repair(None),
            Self::OtherDataset { .. } => {
                facts("the dataset was replaced: restore it, or correct the id if that was intended")?
            }
            Self::TooOld { .. } => {
                facts(
                    "if a mirror was promoted, use that dataset; otherwise the end of the log is missing: restore it, or ",
                )? + repair(None)
            }
            Self::Forked { accepted, .. } => {
                facts("entries were deleted or an old log was restored: ")? + repair(Some(accepted))
            }
            _ => return None,
        })
    }
}
