//! Converts between the types of openraft and our messages.

use openraft::EntryPayload;
use openraft::impls::leader_id_adv::LeaderId;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, TransferLeaderRequest, VoteRequest, VoteResponse,
};

use super::{Commands, Entry, LogId, Membership, SnapshotMeta, StoredMembership, Types, Vote};
use crate::proto::log_entry::Payload;
use crate::proto::{
    self, AppendReply, AppendRequest, EntryId, LogEntry, Members, Progress, TakeOverRequest, VoteReply,
    Voters,
};

impl From<Vote> for proto::Vote {
    fn from(Vote { leader_id, committed }: Vote) -> Self {
        Self { term: leader_id.term, replica: leader_id.node_id, is_committed: committed }
    }
}

impl From<proto::Vote> for Vote {
    fn from(vote: proto::Vote) -> Self {
        Self { leader_id: LeaderId { term: vote.term, node_id: vote.replica }, committed: vote.is_committed }
    }
}

impl From<LogId> for EntryId {
    fn from(LogId { leader_id, index }: LogId) -> Self {
        Self { term: leader_id.term, leader: leader_id.node_id, index }
    }
}

impl From<EntryId> for LogId {
    fn from(EntryId { term, leader, index }: EntryId) -> Self {
        Self { leader_id: LeaderId { term, node_id: leader }, index }
    }
}

impl From<Membership> for Members {
    fn from(membership: Membership) -> Self {
        let voters = membership
            .get_joint_config()
            .iter()
            .map(|set| Voters { replicas: set.iter().copied().collect() });
        Self { voters: voters.collect(), learners: membership.non_write_voter_ids().collect() }
    }
}

impl From<Members> for Membership {
    fn from(members: Members) -> Self {
        let voters = members.voters.into_iter().map(|set| set.replicas.into_iter().collect());
        Self::new_with_defaults(voters.collect(), members.learners)
    }
}

impl From<Entry> for LogEntry {
    fn from(entry: Entry) -> Self {
        let payload = match entry.payload {
            EntryPayload::Blank => None,
            EntryPayload::Normal(command) => Some(Payload::Commands(command.0)),
            EntryPayload::Membership(membership) => Some(Payload::Members(membership.into())),
        };
        Self { id: Some(entry.log_id.into()), payload }
    }
}

impl From<LogEntry> for Entry {
    fn from(entry: LogEntry) -> Self {
        let payload = match entry.payload {
            None => EntryPayload::Blank,
            Some(Payload::Commands(command)) => EntryPayload::Normal(Commands(command)),
            Some(Payload::Members(members)) => EntryPayload::Membership(members.into()),
        };
        Self { log_id: entry.id.unwrap_or_default().into(), payload }
    }
}

impl From<Progress> for SnapshotMeta {
    fn from(progress: Progress) -> Self {
        let members = progress.members.map_or_default(Membership::from);
        Self {
            last_log_id: progress.applied.map(LogId::from),
            last_membership: StoredMembership::new(progress.members_entry.map(LogId::from), members),
        }
    }
}

impl From<AppendEntriesRequest<Types>> for AppendRequest {
    fn from(request: AppendEntriesRequest<Types>) -> Self {
        Self {
            to: None,
            vote: Some(request.vote.into()),
            previous: request.prev_log_id.map(EntryId::from),
            entries: request.entries.into_iter().map(LogEntry::from).collect(),
            committed: request.leader_commit.map(EntryId::from),
        }
    }
}

impl From<AppendRequest> for AppendEntriesRequest<Types> {
    fn from(request: AppendRequest) -> Self {
        Self {
            vote: request.vote.unwrap_or_default().into(),
            prev_log_id: request.previous.map(LogId::from),
            entries: request.entries.into_iter().map(Entry::from).collect(),
            leader_commit: request.committed.map(LogId::from),
        }
    }
}

impl From<AppendResult<Types>> for AppendReply {
    fn from(result: AppendResult<Types>) -> Self {
        match result {
            Ok(_) => Self { is_appended: true, ..Self::default() },
            Err(AppendError::HigherVote(vote)) => Self { higher_vote: Some(vote.into()), ..Self::default() },
            Err(AppendError::Conflict { .. }) => Self::default(),
        }
    }
}

impl From<VoteRequest<Types>> for proto::VoteRequest {
    fn from(request: VoteRequest<Types>) -> Self {
        let (vote, last) = (Some(request.vote.into()), request.last_log_id.map(EntryId::from));
        let transfer_from = request.leadership_transfer_from.map(proto::Vote::from);
        Self { vote, last, transfer_from, ..Self::default() }
    }
}

impl From<proto::VoteRequest> for VoteRequest<Types> {
    fn from(request: proto::VoteRequest) -> Self {
        let (vote, last_log_id) = (request.vote.unwrap_or_default().into(), request.last.map(LogId::from));
        Self { vote, last_log_id, leadership_transfer_from: request.transfer_from.map(Vote::from) }
    }
}

impl From<VoteResponse<Types>> for VoteReply {
    fn from(response: VoteResponse<Types>) -> Self {
        let last = response.last_log_id.map(EntryId::from);
        Self { vote: Some(response.vote.into()), is_granted: response.vote_granted, last }
    }
}

impl From<VoteReply> for VoteResponse<Types> {
    fn from(reply: VoteReply) -> Self {
        Self::new(Vote::from(reply.vote.unwrap_or_default()), reply.last.map(LogId::from), reply.is_granted)
    }
}

impl From<TransferLeaderRequest<Types>> for TakeOverRequest {
    fn from(request: TransferLeaderRequest<Types>) -> Self {
        let last = request.last_log_id().copied().map(EntryId::from);
        Self { to: None, vote: Some((*request.from_leader()).into()), successor: *request.to_node_id(), last }
    }
}

impl From<TakeOverRequest> for TransferLeaderRequest<Types> {
    fn from(request: TakeOverRequest) -> Self {
        Self::new(request.vote.unwrap_or_default().into(), request.successor, request.last.map(LogId::from))
    }
}
