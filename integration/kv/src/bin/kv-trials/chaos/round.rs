//! Clients that compete for a few fresh keys, and record their calls.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use fastrand::Rng;
use futures::future::try_join_all;
use hollowcast_kv_client::{Batch, Client, DEFAULT_NAMESPACE, Entry, Error, ErrorKind, Level, Operation};
use hollowcast_kv_trials::{eventually, text};

use super::history::{Call, History, Outcome};
use super::tally::Tally;

const KEYS: usize = 24;
/// The clients that only read. No failed write drives them from a deposed leader, so they would get its stale values.
const READERS: usize = 3;

pub(super) struct Round<'t> {
    /// The beginning of all keys of this round.
    pub(super) prefix: String,
    /// The keys that the clients compete for.
    pub(super) keys: Vec<String>,
    pub(super) history: RefCell<History>,
    /// Further keys whose only write was acknowledged. Each has itself as its value.
    pub(super) ledger: RefCell<Vec<String>>,
    began: Instant,
    values: Cell<u64>,
    is_over: Cell<bool>,
    tally: &'t Tally,
}

impl<'t> Round<'t> {
    pub(super) fn new(number: u32, tally: &'t Tally) -> Self {
        let prefix = format!("{number}/");
        let keys = (0..KEYS).map(|key| format!("{prefix}{key}")).collect();
        let (history, ledger, values, is_over) = Default::default();
        Self { prefix, keys, history, ledger, began: Instant::now(), values, is_over, tally }
    }

    /// Makes at most `rate` calls a second until the round is over, and then reads each key.
    pub(super) async fn play(&self, clients: &[Client], rate: u32, mut random: Rng) -> Result<()> {
        let beat = Duration::from_secs(clients.len() as u64) / rate;
        let players = clients.iter().enumerate();
        try_join_all(
            players.map(|(number, client)| self.compete(client, number >= READERS, beat, random.fork())),
        )
        .await?;
        for key in &self.keys {
            eventually(async || Ok(self.read(&clients[0], key).await?)).await?;
        }
        Ok(())
    }

    pub(super) fn end(&self) {
        self.is_over.set(true);
    }

    async fn compete(&self, client: &Client, writes: bool, beat: Duration, mut random: Rng) -> Result<()> {
        let mut seen = HashMap::new();
        while !self.is_over.get() {
            // All clients call on the same beat, and mostly for the same key, so that calls overlap at a low rate too.
            let beats = (self.now() / beat.as_nanos()) as u32 + 1;
            tokio::time::sleep_until((self.began + beat * beats).into()).await;
            let key = &self.keys
                [if random.u8(..3) == 0 { random.usize(..KEYS) } else { beats as usize / 4 % KEYS }];
            let mut read = async || self.read(client, key).await.map(|entry| drop(seen.insert(key, entry)));
            let result = match writes.then(|| random.u8(..10)) {
                Some(0) => self.enter_in_ledger(client).await,
                Some(1) => self.write(client, Operation::delete(DEFAULT_NAMESPACE, key), None).await,
                Some(2 | 3) => self.write(client, self.set(key), None).await,
                // The revision may be from before a move.
                Some(4) => self.compare_and_set(client, key, seen.get(key).and_then(Option::as_ref)).await,
                Some(5 | 6) => match read().await {
                    Ok(()) => self.compare_and_set(client, key, seen[key].as_ref()).await,
                    failed => failed,
                },
                _ => read().await,
            };
            if let Err(error) = result {
                ensure!(error.is_transient(), "a call has failed with {:?}: {error}", error.kind());
                self.tally.add("calls: refused", 1);
            }
        }
        Ok(())
    }

    async fn read(&self, client: &Client, key: &str) -> Result<Option<Entry>, Error> {
        let began = self.now();
        let entry = client.get(DEFAULT_NAMESPACE, key, Level::Linearizable).await?;
        let value = value_of(entry.as_ref());
        self.record(
            key,
            Call { outcome: Outcome::Read, value, expected: None, revision: None, began, ended: self.now() },
        );
        Ok(entry)
    }

    async fn compare_and_set(&self, client: &Client, key: &str, seen: Option<&Entry>) -> Result<(), Error> {
        let operation = match seen {
            Some(entry) => self.set(key).if_revision(entry.revision()),
            None => self.set(key).if_absent(),
        };
        self.write(client, operation, Some(value_of(seen))).await
    }

    async fn enter_in_ledger(&self, client: &Client) -> Result<(), Error> {
        let key = format!("{}once/{}", self.prefix, self.fresh_value());
        self.write(client, Operation::set(DEFAULT_NAMESPACE, &key, &key), None).await?;
        if self.history.borrow().0[&key][0].outcome == Outcome::Written {
            self.ledger.borrow_mut().push(key);
        }
        Ok(())
    }

    async fn write(
        &self,
        client: &Client,
        operation: Operation,
        expected: Option<String>,
    ) -> Result<(), Error> {
        let (key, value, began) = (text(&operation.key), text(operation.value()), self.now());
        let batch = Batch { operations: vec![operation], keep_existing: false };
        let (outcome, revision) = match client.write_batch(&batch).await {
            Ok(written) => (Outcome::Written, written.token.filter(|_| written.changed > 0)),
            Err(error) if error.kind() == ErrorKind::Conflict => (Outcome::Conflict, None),
            Err(error) if error.kind() == ErrorKind::OutcomeUnknown => (Outcome::Unknown, None),
            Err(error) => return Err(error),
        };
        self.record(&key, Call { outcome, value, expected, revision, began, ended: self.now() });
        Ok(())
    }

    fn set(&self, key: &str) -> Operation {
        Operation::set(DEFAULT_NAMESPACE, key, self.fresh_value())
    }

    fn fresh_value(&self) -> String {
        self.values.replace(self.values.get() + 1).to_string()
    }

    fn now(&self) -> u128 {
        self.began.elapsed().as_nanos()
    }

    fn record(&self, key: &str, call: Call) {
        self.tally.add(call.kind(), 1);
        self.history.borrow_mut().0.entry(key.to_owned()).or_default().push(call);
    }
}

fn value_of(entry: Option<&Entry>) -> String {
    entry.map_or_default(|entry| text(&entry.value))
}
