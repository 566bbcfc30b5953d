//! Tells a leader whether its followers have room for new values.
//!
//! A follower stores whatever its leader sends, and exits when its disk has no space left. A shard survives that only
//! if the other voters are a majority. So each answer of a follower says whether its disk is full, and the leader
//! refuses new values while it would need such a follower to commit them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use hollowcast_kv_client::ReplicaId;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::Vote;
use crate::proto::AppendReply;

/// What the followers of one replica have told it about their disks.
#[derive(Default)]
pub(crate) struct FollowerDisks(Mutex<Reports>);

#[derive(Default)]
struct Reports {
    /// The leadership under which they were made.
    vote: Option<Vote>,
    followers: BTreeMap<ReplicaId, Report>,
}

#[derive(Default)]
struct Report {
    low_free_bytes: Option<u64>,
    /// The time of the first request since the follower last accepted a request.
    waiting_since: Option<Instant>,
}

/// The reason why too few voters have room.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Shortage {
    /// The voters whose disks are full, with their free bytes. There is at least one.
    pub(crate) full: BTreeMap<ReplicaId, u64>,
    /// The voters that do not answer.
    pub(crate) silent: BTreeSet<ReplicaId>,
}

impl FollowerDisks {
    pub(super) fn note_request(&self, vote: Vote, follower: ReplicaId) {
        let mut reports = self.0.lock();
        if reports.vote != Some(vote) {
            *reports = Reports { vote: Some(vote), followers: BTreeMap::new() };
        }
        reports.followers.entry(follower).or_default().waiting_since.get_or_insert_with(Instant::now);
    }

    pub(super) fn note_reply(&self, follower: ReplicaId, reply: &AppendReply) {
        if let Some(report) = self.0.lock().followers.get_mut(&follower) {
            report.low_free_bytes = reply.low_free_bytes;
            report.waiting_since.take_if(|_| reply.is_appended);
        }
    }

    /// Tells cheaply whether [`FollowerDisks::shortage`] can find anything.
    pub(crate) fn is_any_full(&self) -> bool {
        self.0.lock().followers.values().any(|report| report.low_free_bytes.is_some())
    }

    /// Returns the shortage, if the voters that answer within `patience` are a majority only with full followers.
    pub(crate) fn shortage(&self, voters: &BTreeSet<ReplicaId>, patience: Duration) -> Option<Shortage> {
        let mut shortage = Shortage::default();
        for (follower, report) in self.0.lock().followers.iter().filter(|(id, _)| voters.contains(id)) {
            if report.waiting_since.is_some_and(|since| since.elapsed() > patience) {
                shortage.silent.insert(*follower);
            } else if let Some(bytes) = report.low_free_bytes {
                shortage.full.insert(*follower, bytes);
            }
        }
        let (majority, answering) = (voters.len() / 2 + 1, voters.len() - shortage.silent.len());
        (answering >= majority && answering - shortage.full.len() < majority).then_some(shortage)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATIENCE: Duration = Duration::from_secs(1);

    /// Each letter is a follower of replica 0: it has `r`oom, is `f`ull or is `s`ilent. `F` was full and is silent.
    async fn disks_of(followers: &str) -> FollowerDisks {
        let (disks, vote) = (FollowerDisks::default(), Vote::new(1, 0));
        for (id, letter) in (1..).zip(followers.chars()) {
            let low_free_bytes = "fF".contains(letter).then_some(0);
            disks.note_request(vote, id);
            disks.note_reply(id, &AppendReply { is_appended: true, higher_vote: None, low_free_bytes });
            if "sF".contains(letter) {
                disks.note_request(vote, id);
            }
        }
        tokio::time::advance(2 * PATIENCE).await;
        disks
    }

    #[tokio::test(start_paused = true)]
    async fn values_are_refused_if_a_majority_needs_a_full_follower() {
        let accepting = ["", "r", "rr", "rf", "rs", "rF", "rrf", "rrff", "rrfs"];
        let without_majority = ["ss", "FF", "fsss"];
        let refusing = ["f", "ff", "fs", "fF", "rff", "rfff", "rfss"];
        for followers in accepting.iter().chain(&without_majority).chain(&refusing) {
            let voters = (0..=followers.len() as u64).collect();
            let shortage = disks_of(followers).await.shortage(&voters, PATIENCE);
            assert_eq!(shortage.is_some(), refusing.contains(followers), "{followers}: {shortage:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn learners_and_reports_to_an_earlier_leadership_do_not_count() {
        let disks = disks_of("ffr").await;
        assert_eq!(disks.shortage(&[0, 3].into(), PATIENCE), None);
        let expected = Shortage { full: [(1, 0), (2, 0)].into(), silent: [].into() };
        assert_eq!(disks.shortage(&[0, 1, 2].into(), PATIENCE), Some(expected));
        disks.note_request(Vote::new(2, 0), 3);
        assert!(!disks.is_any_full());
    }
}
