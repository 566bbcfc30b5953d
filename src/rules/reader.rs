//! Finds the revision that writers must obey.

use object_store::ObjectMeta;

use super::{Revision, RulesError, Seal, UnverifiedRevision};
use crate::error::Result;
use crate::store::Dataset;

/// Reads the newest revision. That costs a LIST, and a GET if the revision is a new one.
#[derive(Default)]
pub(crate) struct RuleReader {
    known: Option<(ObjectMeta, UnverifiedRevision)>,
}

impl RuleReader {
    /// Returns the newest revision. Fails if one of `seals`, which must have been read before, names a later or another one.
    pub(crate) async fn newest(
        &mut self,
        dataset: &Dataset,
        seals: &[Seal],
    ) -> Result<Option<(Revision, Seal)>> {
        let listed = dataset.list_rules().await?.pop();
        self.accept(dataset, listed, seals).await
    }

    /// As [`RuleReader::newest`], with the last object of a LIST.
    pub(super) async fn accept(
        &mut self,
        dataset: &Dataset,
        listed: Option<(u64, ObjectMeta)>,
        seals: &[Seal],
    ) -> Result<Option<(Revision, Seal)>> {
        let highest = listed.as_ref().map_or(0, |(number, _)| *number);
        if let Some(seal) = seals.iter().find(|seal| seal.revision > highest) {
            return Err(RulesError::Missing { object: dataset.place_of_rules(seal.revision) }.into());
        }
        let Some((number, listed)) = listed else { return Ok(None) };
        let stored = match self.known.take() {
            Some((known, stored)) if known == listed => stored,
            _ => fetch(dataset, number).await?,
        };
        let object = || dataset.place_of_rules(number);
        if seals.iter().any(|seal| seal.revision == number && *seal != stored.seal) {
            return Err(RulesError::Damaged {
                object: object(),
                reason: "others were stored under this name",
            }
            .into());
        }
        // A seal outlasts the key that has signed the revision.
        if let Some(trusted) = dataset.keys.trusted(dataset.name())?.filter(|_| !seals.contains(&stored.seal))
        {
            stored.verify(&trusted).map_err(|reason| RulesError::Untrusted { object: object(), reason })?;
        }
        let found = (stored.revision.clone(), stored.seal);
        self.known = Some((listed, stored));
        Ok(Some(found))
    }
}

pub(super) async fn fetch(dataset: &Dataset, number: u64) -> Result<UnverifiedRevision> {
    let object = || dataset.place_of_rules(number);
    let damaged = |reason| RulesError::Damaged { object: object(), reason };
    let bytes = dataset.find_rules(number, Revision::LIMIT).await?;
    let bytes = bytes.ok_or_else(|| RulesError::Missing { object: object() })?;
    let stored = UnverifiedRevision::decode(&bytes).map_err(damaged)?;
    match stored.revision.number == number {
        true => Ok(stored),
        false => Err(damaged("they were stored under another name").into()),
    }
}
