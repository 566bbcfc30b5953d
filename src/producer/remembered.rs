//! What the dataset remembers for the next writer of files.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::builder::Settings;
use super::newest::Newest;
use super::unfilled::list_of;
use super::{Producer, Standby};
use crate::error::Result;
use crate::format::{Manifest, Tags};
use crate::identifiers::{DatasetId, Version};
use crate::loader::VersionLoader;
use crate::omitted::{Omissions, copy};
use crate::store::Dataset;
use crate::unfilled::FieldsByType;

/// The losses that were accepted, and the columns that are omitted.
#[derive(Clone, Debug, Default)]
pub struct Remembered {
    /// The version that this belongs to; `None` if nothing was read.
    pub version: Option<Version>,
    /// The fields that it does not fill.
    pub unfilled: FieldsByType,
    /// The columns to leave out.
    pub omissions: Omissions,
    /// Whether they come from their copy, because the newest manifest is lost or lacks them.
    pub is_recovered: bool,
    /// Whether the dataset is signed. The copy is not.
    pub is_signed: bool,
    /// Before the first version: the columns that an earlier dataset at the same URL omitted.
    pub former: FieldsByType,
}

impl Remembered {
    /// Reads what the source of a publication remembers at a version.
    pub async fn read(dataset: &Dataset, manifest: &Manifest) -> Result<Self> {
        Self::at(dataset, (manifest.dataset_id, manifest.version), Some(manifest)).await
    }

    /// Tells whether the omission of `column` was accepted before, so that the loss of its field needs no option.
    #[must_use]
    pub fn has_accepted_omission(&self, type_name: &str, column: &str) -> bool {
        // Whoever can write to the store could otherwise have a trusted producer empty a field.
        !(self.is_recovered && self.is_signed) && self.omissions.columns.contains(type_name, column)
    }

    /// Tells whether some type omits `column`, or did so in an earlier dataset. Such a name is not misspelled.
    #[must_use]
    pub fn knows_column(&self, column: &str) -> bool {
        self.omissions.columns.iter().chain(self.former.iter()).any(|(_, known)| known == column)
    }

    fn with_former(mut self, loader: &VersionLoader) -> Result<Self> {
        if self.version.unwrap_or(Version::NONE).is_none() {
            self.former = former_omissions(loader)?;
        }
        Ok(self)
    }

    pub(super) async fn at(
        dataset: &Dataset,
        (id, version): (DatasetId, Version),
        manifest: Option<&Manifest>,
    ) -> Result<Self> {
        let mut omissions = omissions_of(manifest);
        let reads_copy = omissions.is_blank() && !version.is_none();
        if reads_copy {
            let copy = copy::read(dataset, id).await?;
            omissions = Omissions { nulls: omissions.nulls, spellings: omissions.spellings, ..copy };
        }
        Ok(Self {
            version: Some(version),
            unfilled: list_of(manifest),
            is_recovered: reads_copy && omissions.columns.has_fields(),
            is_signed: dataset.digests().is_some(),
            omissions,
            former: FieldsByType::default(),
        })
    }
}

/// Methods of [`Standby`] that only Hollowcast's own crates use.
pub trait StandbyOmissions {
    /// Reads what the dataset remembers, after [`Standby::newest`] was tried.
    fn remembered(&mut self) -> BoxFuture<'_, Result<Remembered>>;

    /// As [`Producer::set_omissions`].
    fn set_omissions(&mut self, omissions: Option<Omissions>);
}

impl StandbyOmissions for Standby {
    fn remembered(&mut self) -> BoxFuture<'_, Result<Remembered>> {
        async move {
            let Some(tail) = self.log.tail().known() else {
                return Remembered::default().with_former(&self.loader);
            };
            let newest = (tail.entry.dataset, tail.entry.latest_version());
            let manifest = self.loaded.as_ref().and_then(|loaded| loaded.manifest.as_deref());
            Remembered::at(self.log.dataset(), newest, manifest).await?.with_former(&self.loader)
        }
        .boxed()
    }

    fn set_omissions(&mut self, omissions: Option<Omissions>) {
        self.settings.omissions = omissions;
    }
}

impl Producer {
    /// Adds the omissions to the tags of a manifest. Returns whether they fit.
    pub(super) fn list_omissions(&self, tags: &mut Tags) -> bool {
        let passed_on = || omissions_of(self.newest.manifest.as_deref());
        self.settings.omissions.clone().unwrap_or_else(passed_on).write(tags)
    }

    /// Brings the copy and the note in the state directory up to date after a commit. The next version repairs a failure.
    pub(super) async fn copy_omissions(&mut self) {
        let now =
            self.settings.omissions.clone().unwrap_or_else(|| omissions_of(self.newest.manifest.as_deref()));
        // A first version replaces the note of an earlier dataset.
        if let Some(directory) = self.loader.segments().state_directory()
            && (!now.is_blank() || self.version() == Version(1))
            && let Err(error) = directory.note_omissions_at(&self.log.dataset().identity(), &now.columns)
        {
            tracing::debug!(%error, "the state directory has no note of the omitted columns");
        }
        let Some(omissions) = self.settings.omissions.as_ref().filter(|it| !it.is_blank()) else { return };
        if let Err(error) = Box::pin(copy::write(self.log.dataset(), self.entry.dataset, omissions)).await {
            (self.settings.warn)(&format!(
                "the dataset would forget its omitted columns if its newest manifest were lost, because their copy cannot be stored: {error}"
            ));
        }
    }
}

/// Methods of [`Producer`] that only Hollowcast's own crates use.
pub trait ProducerOmissions {
    /// The dataset.
    #[must_use]
    fn dataset(&self) -> &Dataset;

    /// Reads what the dataset remembers at the newest version.
    fn remembered(&mut self) -> BoxFuture<'_, Result<Remembered>>;

    /// Sets the omissions of the next versions. With `None`, they pass those of the newest version on.
    fn set_omissions(&mut self, omissions: Option<Omissions>);
}

impl ProducerOmissions for Producer {
    fn dataset(&self) -> &Dataset {
        self.log.dataset()
    }

    fn remembered(&mut self) -> BoxFuture<'_, Result<Remembered>> {
        async move {
            self.refresh().await?;
            let newest = (self.entry.dataset, self.version());
            let remembered =
                Remembered::at(self.log.dataset(), newest, self.newest.manifest.as_deref()).await?;
            remembered.with_former(&self.loader)
        }
        .boxed()
    }

    fn set_omissions(&mut self, omissions: Option<Omissions>) {
        self.settings.omissions = omissions;
    }
}

impl Settings {
    /// Tells whether the omissions alone justify a version after `newest`.
    pub(super) fn has_new_omissions(&self, newest: &Newest) -> bool {
        let differs = |next: &Omissions| next.needs_version(&omissions_of(newest.manifest.as_deref()));
        newest.reference.is_some() && self.omissions.as_ref().is_some_and(differs)
    }
}

/// Returns the omitted columns that the state directory has noted for the URL of the dataset.
pub(super) fn former_omissions(loader: &VersionLoader) -> Result<FieldsByType> {
    let directory = loader.segments().state_directory();
    let former = directory.map(|directory| directory.omissions_at(&loader.dataset().identity()));
    Ok(former.transpose()?.unwrap_or_default())
}

fn omissions_of(manifest: Option<&Manifest>) -> Omissions {
    manifest.map_or_default(|manifest| Omissions::read(&manifest.tags))
}
