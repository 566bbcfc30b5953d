//! The marker of a mirror, which keeps writers out until a promotion, and mirror processes after it.
//!
//! Each change creates the next object in `mirror/`. None is ever deleted, so whoever creates one has known the one before.

use super::error::LogError;
use crate::identifiers::{MAX_NUMBER, Sequence};
use crate::store::web::WebDataset;
use crate::store::{Dataset, StoreError};

const FOLDER: &str = "mirror";
const LIMIT_BYTES: u64 = 4096;

/// What a dataset with a marker is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// A mirror.
    Mirror,
    /// A mirror that has refused its source. It continues only with a log that provably continues its own.
    Refusing,
    /// A former mirror.
    Promoted,
}

const ROLES: [(Role, &str); 3] =
    [(Role::Mirror, "mirror"), (Role::Refusing, "refusing"), (Role::Promoted, "promoted")];

/// One revision of the marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Marker {
    /// The number in the name of the object; 0 if it is not stored yet.
    pub(crate) revision: u64,
    pub(crate) role: Role,
    /// See [`TailObject::generation`](super::TailObject::generation).
    pub(crate) generation: u64,
    /// No mirror process writes an entry with a higher number, and no writer one with another.
    pub(crate) limit: Sequence,
}

impl Marker {
    /// Reads the newest revision. Costs a LIST, and a GET if the dataset has ever been a mirror.
    pub(crate) async fn read(dataset: &Dataset) -> Result<Option<Self>, LogError> {
        let Some((revision, object)) = dataset.list_numbered(FOLDER).await?.pop() else { return Ok(None) };
        let bytes = dataset.find_at(&object.location, LIMIT_BYTES).await?;
        let marker = bytes.and_then(|bytes| Self::decode(revision, &bytes));
        marker
            .map(Some)
            .ok_or_else(|| LogError::Marker { object: format!("{dataset}/{FOLDER}/{revision:020}") })
    }

    /// Tells whether `dataset` is a mirror that has not been promoted. Over HTTP, only mirrors can be read.
    pub(crate) async fn is_mirror(dataset: &Dataset) -> Result<bool, LogError> {
        Ok(dataset.is_web() || Self::read(dataset).await?.is_some_and(|marker| marker.role != Role::Promoted))
    }

    /// Stores `self` as the next revision. Returns `None` if another one was first.
    pub(crate) async fn store(self, dataset: &Dataset) -> Result<Option<Self>, LogError> {
        let next = Self { revision: self.revision.saturating_add(1), ..self };
        let path = dataset.path_of_numbered(FOLDER, next.revision);
        Ok(dataset.create_mirrored(&path, next.encode().into()).await?.then_some(next))
    }

    /// Fails if the store that has this marker ignores the condition of a create.
    pub(crate) async fn ensure_fit(self, dataset: &Dataset) -> Result<(), StoreError> {
        let path = dataset.path_of_numbered(FOLDER, self.revision);
        dataset.ensure_conditional_writes(path, self.encode().into()).await
    }

    /// Fails unless a writer may append an entry after entry `tail`.
    pub(crate) async fn admit_writer(dataset: &Dataset, tail: Sequence) -> Result<(), LogError> {
        dataset.ensure_not_web()?;
        match Self::read(dataset).await? {
            Some(marker) if marker.role != Role::Promoted || tail < marker.limit => {
                Err(LogError::Mirror { dataset: dataset.to_string() })
            }
            _ => Ok(()),
        }
    }

    fn encode(&self) -> String {
        let role = ROLES.iter().find(|(role, _)| *role == self.role).map_or("", |(_, name)| name);
        format!("hollowcast mirror 1\nrole {role}\ngeneration {}\nlimit {}\n", self.generation, self.limit)
    }

    fn decode(revision: u64, bytes: &[u8]) -> Option<Self> {
        let mut values = str::from_utf8(bytes).ok()?.lines().skip(1).map(|line| line.rsplit(' ').next());
        let name = values.next()??;
        let (role, _) = *ROLES.iter().find(|(_, known)| *known == name)?;
        let mut number = || values.next()??.parse::<u64>().ok().filter(|number| *number <= 2 * MAX_NUMBER);
        let marker = Self { revision, role, generation: number()?, limit: Sequence(number()?) };
        (marker.encode().as_bytes() == bytes).then_some(marker)
    }
}
