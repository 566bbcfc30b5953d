//! The service for clients that cannot route. It is a client itself, except for the reads that the replicas of its node can answer.

use std::sync::{Arc, OnceLock};

use futures::{StreamExt, TryStreamExt, stream};
use hollowcast_kv_client::proto::kv_server::Kv;
use hollowcast_kv_client::proto::{DeleteRequest, GetReply, GetRequest, Page, SetRequest, WatchRequest};
use hollowcast_kv_client::{Batch, Changes, Client, Operation, Result, Selection, Written};
use tonic::{Request, Response};

use super::rights::permitted;
use super::unread::limit_watch;
use super::{Messages, Reply, starting};
use crate::node::Host;

#[derive(Clone, Default)]
pub(super) struct Proxy {
    client: Arc<OnceLock<Client>>,
    /// Stays empty in a process that is only a proxy.
    host: Arc<OnceLock<Arc<Host>>>,
}

impl Proxy {
    pub(super) fn of_node(host: Arc<OnceLock<Arc<Host>>>) -> Self {
        Self { client: Arc::default(), host }
    }

    pub(super) fn open(&self, client: Client) {
        self.client.get_or_init(|| client);
    }

    pub(super) fn client(&self) -> Result<&Client> {
        self.client.get().ok_or_else(starting)
    }
}

#[tonic::async_trait]
impl Kv for Proxy {
    type ScanStream = Messages<Page>;
    type WatchStream = Messages<Changes>;

    async fn get(&self, request: Request<GetRequest>) -> Reply<GetReply> {
        let (client, request) = (self.client()?, permitted(request)?);
        if let Some(host) = self.host.get()
            && let Some(reply) = host.get_without_peers(&request).await
        {
            return Ok(Response::new(reply));
        }
        Ok(Response::new(GetReply { entry: client.read(&request).await? }))
    }

    async fn set(&self, request: Request<SetRequest>) -> Reply<Written> {
        let set = |SetRequest { namespace, key, value, expect }| Operation {
            namespace,
            key,
            value: Some(value),
            expect,
        };
        self.write(request.map(set).map(alone)).await
    }

    async fn delete(&self, request: Request<DeleteRequest>) -> Reply<Written> {
        let delete =
            |DeleteRequest { namespace, key, expect }| Operation { namespace, key, value: None, expect };
        self.write(request.map(delete).map(alone)).await
    }

    async fn write(&self, request: Request<Batch>) -> Reply<Written> {
        Ok(Response::new(self.client()?.write_batch(&permitted(request)?).await?))
    }

    async fn scan(&self, request: Request<Selection>) -> Reply<Self::ScanStream> {
        let scan = self.client()?.scan(permitted(request)?).await?;
        let first = Page { entries: Vec::new(), position: Some(scan.position) };
        let rest = scan.pages.map_ok(|entries| Page { entries, position: None });
        Ok(Response::new(stream::iter([Ok(first)]).chain(rest).err_into().boxed()))
    }

    async fn watch(&self, request: Request<WatchRequest>) -> Reply<Self::WatchStream> {
        let WatchRequest { selection, after } = permitted(request)?;
        let changes = self.client()?.watch(selection.unwrap_or_default(), after);
        Ok(Response::new(limit_watch(changes.err_into().boxed())))
    }
}

fn alone(operation: Operation) -> Batch {
    Batch { operations: vec![operation], keep_existing: false }
}
