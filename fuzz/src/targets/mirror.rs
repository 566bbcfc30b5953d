//! The objects that only a mirror has.

use std::sync::Arc;

use anyhow::{Context, Result, bail};
use async_trait::async_trait;
use bytes::Bytes;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::log::TailObject;
use hollowcast::internal::mirror::{Mirror, SourceNote, promote};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::WebServer;
use hollowcast::{Dataset, Store};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, ObjectStore, PutOptions};

use super::labelled;
use crate::reading::{consumer, read};
use crate::sample::SAMPLE;

/// The length of the magic and the hash of a tail object.
const SEAL_BYTES: usize = 24;

#[derive(Debug)]
struct Server(Arc<InMemory>);

#[async_trait]
impl WebServer for Server {
    async fn get(&self, path: &Path, options: GetOptions) -> object_store::Result<GetResult> {
        self.0.get_opts(path, options).await
    }
}

/// Replaces the marker, the source note, or as many bytes of the tail object as the input has, beginning after its hash.
pub(super) fn object(input: &[u8]) -> Result<()> {
    let (label, bytes) = labelled(input)?;
    SAMPLE.run(async |source| {
        let files = Arc::new(InMemory::new());
        let open = |store: Store| -> Result<Dataset> {
            Ok(store.dataset(source.name())?.with_environment(source.environment().clone()))
        };
        let copy = open(Store::new("memory://mirror", Arc::clone(&files) as _))?;
        let web = open(Store::web("http://mirror", Arc::new(Server(Arc::clone(&files)))))?;
        Mirror::new(source, &copy)?.copy().await.expect("the sample is intact");
        let (name, bytes) = match label {
            "marker" => ("mirror/00000000000000000009", Bytes::copy_from_slice(bytes)),
            "source" => ("mirror/source", Bytes::copy_from_slice(bytes)),
            "tail" => (TailObject::NAME, sealed(bytes, &TailObject::find(&copy).await?.context("no tail")?)),
            _ => bail!("no object"),
        };
        let path = Path::from(format!("{}/{name}", source.name()));
        files.put_opts(&path, bytes.into(), PutOptions::default()).await?;

        read(
            &consumer(&copy)
                .start()
                .await
                .expect("none of these objects can stop a consumer that lists")
                .state(),
        )?;
        SourceNote::read(&copy).await?;
        let over_http = async { read(&consumer(&web).start().await?.state()) }.await;
        let copied = Mirror::new(source, &copy)?.copy().await;
        let promoted = promote(&copy, "fuzz", None, &(Arc::new(InProcessBus::new()) as Arc<dyn Bus>)).await;
        over_http.and(copied.and(promoted).map(drop).map_err(Into::into))
    })
}

fn sealed(start: &[u8], intact: &[u8]) -> Bytes {
    let body = [start, intact.get(SEAL_BYTES + start.len()..).unwrap_or_default()].concat();
    [&intact[..8], &ContentHash::of(&body).0, &body].concat().into()
}
