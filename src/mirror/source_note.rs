//! Lets readers of a mirror tell a deleted source from a stopped mirror process.
//!
//! In both cases nothing confirms the copy. A running process keeps noting the time at which it finds the source missing.

use std::time::SystemTime;

use super::MirrorReport;
use super::error::MirrorError;
use crate::environment::{milliseconds, time_of};
use crate::error::Result;
use crate::identifiers::ContentHash;
use crate::log::Marker;
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

const NAME: &str = "mirror/source";
const LIMIT_BYTES: u64 = 4096;

/// The content of `mirror/source`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SourceNote {
    /// The hash of the source's URL and endpoint.
    source: String,
    /// When a mirror process last found that the source has no log.
    pub missing_at: Option<SystemTime>,
}

impl SourceNote {
    /// Reads the note of a mirror. Returns `None` if it is missing or damaged.
    pub async fn read(mirror: &Dataset) -> Result<Option<Self>> {
        Ok(mirror.find_at(&mirror.path_of(NAME), LIMIT_BYTES).await?.and_then(|bytes| Self::decode(&bytes)))
    }

    fn encode(&self) -> String {
        let missing = self.missing_at.map_or(0, milliseconds);
        format!("hollowcast source 1\nsource {}\nmissing {missing}\n", self.source)
    }

    fn decode(bytes: &[u8]) -> Option<Self> {
        let text = str::from_utf8(bytes).ok()?.strip_prefix("hollowcast source 1\nsource ")?;
        let (source, missing) = text.strip_suffix('\n')?.split_once("\nmissing ")?;
        let missing_at = time_of(missing.parse().ok()?).filter(|at| *at > SystemTime::UNIX_EPOCH);
        Some(Self { source: source.to_owned(), missing_at })
    }
}

/// Keeps the [`SourceNote`] of one mirror up to date.
pub struct SourceNoteWriter {
    from: Dataset,
    to: Dataset,
    written: Option<SourceNote>,
    confirmed_at: Option<SystemTime>,
}

impl SourceNoteWriter {
    pub(super) fn new(from: &Dataset, to: &Dataset) -> Self {
        Self { from: from.clone(), to: to.clone(), written: None, confirmed_at: None }
    }

    /// Notes the result of a copy. While the source is healthy, only the first call makes requests.
    pub async fn copied(&mut self, result: &Result<MirrorReport>) -> Result<()> {
        let confirmed_at = match result {
            Ok(report) => report.confirmed_at,
            Err(error) if matches!(error.downcast_ref(), Some(MirrorError::Empty(_))) => {
                return self.missing().await;
            }
            Err(_) => return Ok(()),
        };
        // The time stands still if the source is itself a mirror that nothing confirms. Its note is then passed on.
        let has_advanced = self.confirmed_at.replace(confirmed_at).is_some_and(|last| last < confirmed_at);
        let upstream = if has_advanced { None } else { SourceNote::read(&self.from).await? };
        self.write(upstream.and_then(|note| note.missing_at).filter(|at| *at > confirmed_at)).await
    }

    /// Notes that the source has no log now, unless the mirror was copied from another source or was promoted.
    pub async fn missing(&mut self) -> Result<()> {
        if SourceNote::read(&self.to).await?.is_some_and(|note| note.source == self.source())
            && Marker::is_mirror(&self.to).await?
        {
            self.write(Some(self.from.environment().clock.now())).await?;
        }
        Ok(())
    }

    fn source(&self) -> String {
        ContentHash::of(self.from.identity().as_bytes()).to_string()
    }

    async fn write(&mut self, missing_at: Option<SystemTime>) -> Result<()> {
        let note = SourceNote { source: self.source(), missing_at };
        if self.written.as_ref() != Some(&note) {
            self.to.put_mirrored(&self.to.path_of(NAME), note.encode().into()).await?;
            self.written = Some(note);
        }
        Ok(())
    }
}
