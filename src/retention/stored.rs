//! The object `retention/policy`, by which a dataset remembers what someone has stated about its retention.
//!
//! It is not signed, so it can only make retention keep more than its default.

use std::time::Duration;

use bytes::Bytes;
use serde_json::{Value, json};

use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::DatasetId;
use crate::store::Dataset;

const NAME: &str = "retention/policy";
const LIMIT: u64 = 4096;

/// The stored policy. The default applies where it states nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct StoredPolicy {
    /// See [`RetentionPolicy::versions`](super::RetentionPolicy::versions).
    pub versions: Option<u64>,
    /// See [`RetentionPolicy::max_age`](super::RetentionPolicy::max_age).
    pub max_age: Option<Duration>,
    /// Whether a service has found much to delete with the default, so that services wait until a period is stated.
    pub awaits_period: bool,
}

impl StoredPolicy {
    /// Reads the policy. One that an earlier dataset at this URL has left behind does not count.
    ///
    /// # Errors
    /// `Corrupt` if it is damaged; any error of the store.
    pub async fn read(dataset: &Dataset, id: DatasetId) -> Result<Option<Self>> {
        let found = Self::read_with_owner(dataset).await?;
        Ok(found.filter(|(owner, _)| *owner == id.to_string()).map(|(_, policy)| policy))
    }

    /// Fails like [`StoredPolicy::read`], for a caller that has not read the log.
    pub async fn check(dataset: &Dataset) -> Result<()> {
        Self::read_with_owner(dataset).await.map(drop)
    }

    async fn read_with_owner(dataset: &Dataset) -> Result<Option<(String, Self)>> {
        let found = dataset.find_at(&dataset.path_of(NAME), LIMIT).await.map_err(Error::from);
        let decoded = match found {
            Ok(None) => return Ok(None),
            Ok(Some(bytes)) => decode(&bytes),
            Err(error) if error.is_loss() => None,
            Err(error) => return Err(error),
        };
        let Some(decoded) = decoded else {
            let problem = format!(
                "{dataset}/{NAME} is damaged, so the retention period is unknown and nothing is deleted; state it \
                 again with `hollowcast retain URL --max-age TIME`"
            );
            return Err(Error::new(ErrorKind::Corrupt, problem));
        };
        Ok(Some(decoded))
    }

    pub(super) async fn write(self, dataset: &Dataset, id: DatasetId) -> Result<()> {
        let max_age_ms = self.max_age.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
        let object = json!({
            "dataset": id.to_string(),
            "versions": self.versions,
            "max_age_ms": max_age_ms,
            "awaits_period": self.awaits_period,
        });
        Ok(dataset.put_mirrored(&dataset.path_of(NAME), Bytes::from(object.to_string())).await?)
    }

    /// Gives the mirror `to` the policy of its source, if that has one.
    ///
    /// A policy that cannot be read must not hold versions up. The mirror then keeps its earlier copy, or else awaits a
    /// period, so that a promotion does not delete its history.
    pub(crate) async fn copy(from: &Dataset, to: &Dataset, id: DatasetId) -> Result<()> {
        let own = Self::read(to, id).await.ok().flatten();
        let unknown = own.unwrap_or(Self { awaits_period: true, ..Self::default() });
        match Self::read(from, id).await.unwrap_or(Some(unknown)) {
            Some(policy) if own != Some(policy) => policy.write(to, id).await,
            _ => Ok(()),
        }
    }
}

/// Returns the id of the dataset, and its policy.
fn decode(bytes: &[u8]) -> Option<(String, StoredPolicy)> {
    let object: Value = serde_json::from_slice(bytes).ok()?;
    let number = |name: &str| serde_json::from_value::<Option<u64>>(object.get(name)?.clone()).ok();
    let policy = StoredPolicy {
        versions: number("versions")?,
        max_age: number("max_age_ms")?.map(Duration::from_millis),
        awaits_period: object.get("awaits_period")?.as_bool()?,
    };
    Some((object.get("dataset")?.as_str()?.to_owned(), policy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_form_is_read() {
        let sample = br#"{"awaits_period":false,"dataset":"07","max_age_ms":7776000000,"versions":null}"#;
        let policy = StoredPolicy { max_age: Some(Duration::from_hours(90 * 24)), ..StoredPolicy::default() };
        assert_eq!(decode(sample), Some(("07".to_owned(), policy)));
        assert_eq!(
            decode(br#"{"awaits_period":false,"dataset":"07","max_age_ms":"90d","versions":null}"#),
            None
        );
    }
}
