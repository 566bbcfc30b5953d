//! Reads a dataset that a feed publishes.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::internal::format::Tags;
use hollowcast::internal::wire::StructReader;
use hollowcast::state::Key;
use hollowcast::{Consumer, State};

use crate::{Error, ErrorKind, Position, Result, Token};

const POSITION_TAG: &str = "kv.position";
const FORMER_TAG: &str = "kv.former";
/// The number of former clusters that a version remembers.
const MAX_FORMER: usize = 64;
const LONGEST_WAIT: Duration = Duration::from_secs(60);

/// The writes that a version contains, as its tags state them.
#[derive(Clone, Debug, PartialEq)]
pub struct Origin {
    /// The version contains all writes before this position, and no others.
    pub position: Position,
    /// The clusters that fed the dataset before a restore, the latest first.
    pub former: Vec<u32>,
}

impl Origin {
    /// Returns the origin of a state, or `None` if no feed has published it.
    #[must_use]
    pub fn of(state: &State) -> Option<Self> {
        let position = state.tags().get(POSITION_TAG)?.parse().ok()?;
        let former = state.tags().get(FORMER_TAG).into_iter().flat_map(|ids| ids.split(','));
        Some(Self { position, former: former.filter_map(|id| u32::from_str_radix(id, 16).ok()).collect() })
    }

    /// Returns the tags of the version that follows `parent` and has reached `position`.
    #[must_use]
    pub fn tags_after(parent: &State, position: &Position) -> Tags {
        let clusters =
            Self::of(parent).into_iter().flat_map(|old| [old.position.cluster].into_iter().chain(old.former));
        let former = clusters.filter(|id| *id != position.cluster).take(MAX_FORMER);
        let former: Vec<_> = former.map(|id| format!("{id:08x}")).collect();
        let tags =
            [(POSITION_TAG.to_owned(), position.to_string()), (FORMER_TAG.to_owned(), former.join(","))];
        tags.into_iter().filter(|(_, value)| !value.is_empty()).collect()
    }
}

/// Lets a [`Consumer`] read the caller's own writes.
pub trait WaitFor {
    /// Returns a state that contains a write, as soon as the feed has published it. This needs no bus.
    ///
    /// # Errors
    /// At once `Conflict` if the consumer is pinned before the write, `OtherCluster` for a token from before a restore, and `Invalid` if the
    /// dataset has no feed. `Unavailable` after a minute.
    fn wait_for(&self, token: Token) -> impl Future<Output = Result<Arc<State>>> + Send;
}

impl WaitFor for Consumer {
    async fn wait_for(&self, token: Token) -> Result<Arc<State>> {
        // An unknown cluster may be a restored one, whose first version is still to come.
        let is_decided =
            |origin: Origin| origin.position.contains(token) || origin.former.contains(&token.cluster);
        let decided = self.wait_until(|state| Origin::of(state).is_none_or(is_decided));
        let Ok(state) = tokio::time::timeout(LONGEST_WAIT, decided).await else {
            return Err(Error::unavailable(format!(
                "the write {token} has not arrived within {LONGEST_WAIT:?}; check that `hollowcast-kv feed` publishes its cluster to this dataset"
            )));
        };
        let state = state.map_err(|held| Error::new(ErrorKind::Conflict, held))?;
        let origin = Origin::of(&state).ok_or_else(|| {
            Error::invalid(format!(
                "version {} is not from `hollowcast-kv feed`; check the URL of the dataset",
                state.version()
            ))
        })?;
        token.require_cluster(origin.position.cluster)?;
        Ok(state)
    }
}

/// Looks up the keys of a namespace of text or bytes in the states of a consumer.
///
/// ```no_run
/// use hollowcast_kv_client::{Client, FedNamespace, WaitFor};
///
/// # async fn example(client: Client) -> Result<(), Box<dyn std::error::Error>> {
/// let consumer = hollowcast::Consumer::open("s3://bucket/shop").await?;
/// let flags = FedNamespace::new("flags");
///
/// consumer.wait_for(client.set("flags", "checkout", "on").await?).await?;
/// assert_eq!(flags.text(&consumer.read(), "checkout"), Some("on"));
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct FedNamespace {
    type_name: String,
}

impl FedNamespace {
    /// Prepares lookups in a namespace. A state without the namespace has none of its keys.
    #[must_use]
    pub fn new(namespace: &str) -> Self {
        let letters = namespace.split(['-', '_']).flat_map(|word| {
            word.char_indices().map(|(at, letter)| if at == 0 { letter.to_ascii_uppercase() } else { letter })
        });
        Self { type_name: letters.chain("Entry".chars()).collect() }
    }

    /// The record type with the fields `key` and `value`: `FeatureFlagsEntry` for the namespace `feature-flags`.
    #[must_use]
    pub fn type_name(&self) -> &str {
        &self.type_name
    }

    /// Returns the value of a key in a namespace of text.
    #[must_use]
    pub fn text<'s>(&self, state: &'s State, key: &str) -> Option<&'s str> {
        self.record(state, key.as_bytes())?.text(1).ok()?
    }

    /// Returns the value of a key in a namespace of bytes or text.
    #[must_use]
    pub fn bytes<'s>(&self, state: &'s State, key: &[u8]) -> Option<&'s [u8]> {
        let record = self.record(state, key)?;
        // Text is stored with a zero byte at its end, in the key as in the value.
        let is_text = record.data(0).ok()??.len() > key.len();
        if is_text { record.text_bytes(1).ok()? } else { record.data(1).ok()? }
    }

    fn record<'s>(&self, state: &'s State, key: &[u8]) -> Option<StructReader<'s>> {
        Some(state.table(&self.type_name)?.get_bytes(<Vec<u8> as Key>::bytes(key).as_ref())?.reader())
    }
}
