//! The right that each request needs.
//!
//! The topology, the status and the health are open to each name in `[access]`. Other names do not pass the `Gate`.

use std::sync::Arc;

use hollowcast_kv_client::proto::{
    ChangeReplicaRequest, CreateShardRequest, DrainRequest, Feed, GetRequest, MoveSlotsRequest,
    ShardScanRequest, ShardWatchRequest, TransferLeaderRequest, WatchRequest,
};
use hollowcast_kv_client::{Batch, Namespace, Result, Selection};
use tonic::{Request, Status};

use crate::access::{ALL, Caller, Right};

/// Returns the message of a request if its caller has the right.
pub(super) fn permitted<M: Guarded>(request: Request<M>) -> Result<M> {
    request.get_ref().permit(caller(&request))?;
    Ok(request.into_inner())
}

/// Guards a whole service.
pub(super) fn peers_only(request: Request<()>) -> Result<Request<()>, Status> {
    caller(&request).require_peer()?;
    Ok(request)
}

pub(super) fn caller<M>(request: &Request<M>) -> &Caller {
    request.extensions().get::<Arc<Caller>>().expect("each connection has a caller")
}

/// A message that needs a right: by default, the one to administer the cluster.
pub(super) trait Guarded {
    fn permit(&self, caller: &Caller) -> Result<()> {
        caller.require(Right::Administer, ALL)
    }
}

impl Guarded for ChangeReplicaRequest {}
impl Guarded for CreateShardRequest {}
impl Guarded for DrainRequest {}
impl Guarded for MoveSlotsRequest {}
impl Guarded for TransferLeaderRequest {}

impl Guarded for Namespace {
    fn permit(&self, caller: &Caller) -> Result<()> {
        caller.require(Right::Administer, &self.name)
    }
}

impl Guarded for Feed {
    fn permit(&self, caller: &Caller) -> Result<()> {
        self.namespaces.iter().try_for_each(|namespace| caller.require(Right::Feed, namespace))
    }
}

impl Guarded for Batch {
    fn permit(&self, caller: &Caller) -> Result<()> {
        self.operations.iter().try_for_each(|operation| caller.require(Right::Write, &operation.namespace))
    }
}

impl Guarded for GetRequest {
    fn permit(&self, caller: &Caller) -> Result<()> {
        caller.require(Right::Read, &self.namespace)
    }
}

impl Guarded for Selection {
    fn permit(&self, caller: &Caller) -> Result<()> {
        match &self.namespaces[..] {
            [] => caller.require(Right::Read, ALL),
            some => some.iter().try_for_each(|namespace| caller.require(Right::Read, namespace)),
        }
    }
}

impl Guarded for WatchRequest {
    fn permit(&self, caller: &Caller) -> Result<()> {
        self.selection.clone().unwrap_or_default().permit(caller)
    }
}

impl Guarded for ShardWatchRequest {
    fn permit(&self, caller: &Caller) -> Result<()> {
        self.selection.clone().unwrap_or_default().permit(caller)
    }
}

impl Guarded for ShardScanRequest {
    fn permit(&self, caller: &Caller) -> Result<()> {
        let is_only_position = self.selection.is_none() && self.slots.is_empty();
        if is_only_position { Ok(()) } else { self.selection.clone().unwrap_or_default().permit(caller) }
    }
}
