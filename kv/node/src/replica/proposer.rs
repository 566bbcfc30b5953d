//! Gathers the commands that arrive during a round of replication into the next entry. A round costs far more than a command.

use std::time::Duration;

use hollowcast_kv_client::{Error, ErrorKind, Result, Written};
use openraft::errors::{ClientWriteError, RaftError};
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::DEADLINE;
use crate::panic::catch;
use crate::proto::command::Action;
use crate::raft::{Commands, Raft};
use crate::store::PAGE_BYTES;

/// The longest time for which an entry waits for the one before.
const PATIENCE: Duration = Duration::from_millis(20);

type Answer = oneshot::Sender<Result<Written>>;

pub(super) struct Proposer(mpsc::UnboundedSender<(Commands, Answer)>);

impl Proposer {
    pub(super) fn start(raft: Raft) -> Self {
        let (commands, queue) = mpsc::unbounded_channel();
        tokio::spawn(catch("proposer", gather(raft, queue)));
        Self(commands)
    }

    pub(super) async fn ended(&self) {
        self.0.closed().await;
    }

    pub(super) async fn propose(&self, action: Action) -> Result<Written> {
        let (answer, answered) = oneshot::channel();
        let _ = self.0.send((action.into(), answer));
        answered.await.map_err(|_| unknown("the node has stopped during the write"))?
    }
}

async fn gather(raft: Raft, mut queue: mpsc::UnboundedReceiver<(Commands, Answer)>) {
    while let Some((first, answer)) = queue.recv().await {
        let (mut encoded, mut answers) = (Vec::from(first.0), vec![answer]);
        while encoded.len() < PAGE_BYTES
            && let Ok((next, answer)) = queue.try_recv()
        {
            encoded.extend_from_slice(&next.0);
            answers.push(answer);
        }
        let _ =
            timeout(PATIENCE, tokio::spawn(append(raft.clone(), Commands(encoded.into()), answers))).await;
        // The callers get their answers first, and requests that have arrived reach the queue.
        tokio::task::yield_now().await;
    }
}

async fn append(raft: Raft, commands: Commands, answers: Vec<Answer>) {
    let all = |error| vec![Err(error); answers.len()];
    let outcomes = match timeout(DEADLINE, raft.client_write(commands)).await {
        Ok(Ok(applied)) => applied.data,
        Ok(Err(RaftError::APIError(ClientWriteError::ForwardToLeader(error)))) => {
            all(Error::new(ErrorKind::NotLeader, error))
        }
        Ok(Err(RaftError::APIError(_))) => all(unknown("the leader has changed during the write")),
        Ok(Err(RaftError::Fatal(_))) => all(unknown("the replica has stopped during the write")),
        Err(_) => all(unknown("no majority has confirmed the write")),
    };
    for (answer, outcome) in answers.into_iter().zip(outcomes) {
        let _ = answer.send(outcome);
    }
}

fn unknown(reason: &str) -> Error {
    Error::new(ErrorKind::OutcomeUnknown, reason)
}
