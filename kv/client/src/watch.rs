//! Merges the changes of all shards, so that those of a key stay in order also when its slot moves.

use std::collections::BTreeMap;
use std::time::Duration;

use async_stream::try_stream;
use futures::StreamExt;
use futures::stream::{BoxStream, SelectAll};
use tokio::sync::watch;

use crate::client::{kv, shard};
use crate::internal::within;
use crate::proto::{ShardChanges, ShardWatchRequest, WatchRequest};
use crate::{Changes, Client, Error, GroupId, METADATA, Position, Result, Route, Selection};

/// A leader sends a message every second.
const SILENCE: Duration = Duration::from_secs(3);
const PAUSE: Duration = Duration::from_millis(100);

impl Client {
    /// Reports each change after a position once, or each change from the first poll on. The first item has only the position.
    ///
    /// The watch outlasts elections, moves and outages. It ends with [`HistoryGone`](crate::ErrorKind::HistoryGone) if it falls too far behind.
    pub fn watch(
        &self,
        selection: Selection,
        after: Option<Position>,
    ) -> BoxStream<'static, Result<Changes>> {
        match self.0.uses_proxy {
            true => self.clone().watch_proxy(WatchRequest { selection: Some(selection), after }),
            false => self.clone().watch_shards(selection, after),
        }
    }

    fn watch_shards(
        self,
        selection: Selection,
        after: Option<Position>,
    ) -> BoxStream<'static, Result<Changes>> {
        Box::pin(try_stream! {
            let mut position = match after {
                Some(position) => position,
                None => self.scan_shards(None).await?.position,
            };
            yield Changes { position: Some(position.clone()), ..Changes::default() };
            let reported = watch::Sender::new(position.clone());
            let (mut streams, mut behind, mut topologies) = (SelectAll::new(), BTreeMap::new(), self.topologies());
            loop {
                for id in self.topology().shards() {
                    behind.entry(id).or_insert_with(|| {
                        streams.push(self.clone().watch_shard(id, selection.clone(), reported.subscribe()));
                        0
                    });
                }
                let next = tokio::select! {
                    next = streams.next() => next,
                    // All streams may be waiting for a new shard.
                    _ = topologies.changed() => continue,
                };
                let (id, message) = next.expect("a cluster has a shard")?;
                behind.insert(id, message.newest.saturating_sub(message.index));
                if message.index > position.last(id).index {
                    position.shards.insert(id, message.index);
                    reported.send_replace(position.clone());
                    let behind = behind.values().sum();
                    yield Changes { changes: message.changes, position: Some(position.clone()), behind };
                }
            }
        })
    }

    /// Follows one shard. The changes of slots that have arrived wait until those at their former shard are reported.
    fn watch_shard(
        self,
        id: GroupId,
        selection: Selection,
        mut reported: watch::Receiver<Position>,
    ) -> BoxStream<'static, Result<(GroupId, ShardChanges)>> {
        Box::pin(try_stream! {
            loop {
                let after = Some(reported.borrow().last(id));
                let request = &ShardWatchRequest { selection: Some(selection.clone()), after };
                let open = |channel| async move { shard(channel).watch(request.clone()).await };
                let Some(mut messages) = unless_transient(self.call(Route::read(id), open).await).await? else {
                    continue;
                };
                while let Some(Some(message)) = unless_transient(within(SILENCE, messages.message()).await).await? {
                    if message.topology_version > self.topology().version {
                        self.refresh().await;
                    }
                    if let Some(earlier) = message.follows {
                        while self.topology().group(earlier.shard).is_err() {
                            tokio::time::sleep(PAUSE).await;
                            self.refresh().await;
                        }
                        let _ = reported.wait_for(|position| position.contains(earlier)).await;
                    }
                    yield (id, message);
                }
            }
        })
    }

    fn watch_proxy(self, mut request: WatchRequest) -> BoxStream<'static, Result<Changes>> {
        Box::pin(try_stream! {
            loop {
                let sent = &request;
                let open = |channel| async move { kv(channel).watch(sent.clone()).await };
                let Some(mut messages) = unless_transient(self.call(Route::read(METADATA), open).await).await? else {
                    continue;
                };
                while let Some(Some(changes)) = unless_transient(messages.message().await).await? {
                    request.after = changes.position.clone();
                    yield changes;
                }
            }
        })
    }
}

/// Returns `None`, after a pause, for an error that a new stream can overcome.
async fn unless_transient<T>(result: Result<T, impl Into<Error>>) -> Result<Option<T>> {
    match result.map_err(Error::of_read) {
        Err(error) if error.is_transient() => tracing::debug!(%error, "a watch connects again"),
        other => return other.map(Some),
    }
    tokio::time::sleep(PAUSE).await;
    Ok(None)
}
