//! Takes the rules back after a repair of the log. The key that has signed later ones may be stolen.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::reader::fetch;
use super::{RulesError, Seal, change};
use crate::error::Result;
use crate::log::Tail;
use crate::store::Dataset;

/// Stores the rules that the tail names again, unless they are the newest, or the own key has signed the newest. Returns whether it did.
pub(crate) fn restore<'a>(
    dataset: &'a Dataset,
    writer: &'a str,
    why: &'a str,
) -> BoxFuture<'a, Result<bool>> {
    async move {
        let (entry, seals) = Seal::of_dataset(&mut Tail::new(dataset.clone())).await?;
        let seal = seals.into_iter().max_by_key(|seal| seal.revision);
        let mut rules = Vec::new();
        if let Some(seal) = seal {
            let sealed = fetch(dataset, seal.revision).await?;
            if sealed.seal != seal {
                let (object, reason) =
                    (dataset.place_of_rules(seal.revision), "others were stored under this name");
                return Err(RulesError::Damaged { object, reason }.into());
            }
            rules = sealed.revision.rules;
        }
        let newest = dataset.list_rules().await?.pop().map_or(0, |(number, _)| number);
        if newest <= seal.map_or(0, |seal| seal.revision) {
            return Ok(false);
        }
        let (_, own_key) = dataset.keys.adopting(entry.dataset)?;
        match fetch(dataset, newest).await {
            // The log must name them again, so that they outlast the key.
            Ok(stored) if stored.verify(&own_key).is_ok() => {
                change(dataset, writer, why, &|current| current).await.map(|_| false)
            }
            Err(error) if !error.is_loss() => Err(error),
            _ => Ok(change(dataset, writer, why, &|_| Ok(rules.clone())).await?.is_new),
        }
    }
    .boxed()
}
