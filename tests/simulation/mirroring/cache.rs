//! A CDN with two edges, which keep all answers for a while, also that a file is absent.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use hollowcast::internal::store::WebServer;
use hollowcast::internal::store::faulty::FaultyStore;
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, ObjectStore, ObjectStoreExt};
use tokio::time::{Instant, sleep};

use super::judge::{Judge, stored};
use crate::model::choices::Choices;

pub(crate) struct Cache {
    origin: FaultyStore,
    judge: Judge,
    /// By edge and path: the end of an answer's life, and the answer.
    kept: Mutex<(Choices, BTreeMap<(usize, Path), (Instant, Option<Bytes>)>)>,
}

impl Cache {
    pub(crate) fn new(origin: &FaultyStore, judge: &Judge, seed: u64) -> Self {
        let kept = Mutex::new((Choices::new(seed), BTreeMap::new()));
        Self { origin: origin.clone(), judge: judge.clone(), kept }
    }

    fn answer(&self, path: &Path) -> Option<Bytes> {
        let (choices, kept) = &mut *self.kept.lock().unwrap();
        let (key, current) = ((choices.below(2), path.clone()), stored(&self.origin, path));
        if kept.get(&key).is_none_or(|(end, _)| *end <= Instant::now()) {
            let life = Duration::from_secs(*choices.pick(&[1, 1, 5, 20]));
            kept.insert(key.clone(), (Instant::now() + life, current.clone().filter(|_| !choices.chance(3))));
        }
        let answer = kept[&key].1.clone();
        match (&answer, current) {
            (None, Some(_)) => self.judge.count("cache: absent, but stored"),
            (Some(old), Some(new)) if *old != new => self.judge.count("cache: stale tail"),
            _ => {}
        }
        answer
    }
}

#[async_trait]
impl WebServer for Cache {
    async fn get(&self, path: &Path, options: GetOptions) -> object_store::Result<GetResult> {
        sleep(Duration::from_millis(20)).await;
        let edge = InMemory::new();
        if let Some(bytes) = self.answer(path) {
            edge.put(path, bytes.into()).await?;
        }
        edge.get_opts(path, options).await
    }
}

impl fmt::Debug for Cache {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Cache")
    }
}
