//! Finds the node that can answer a request, and retries attempts that had no effect.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use backon::{BackoffBuilder, ExponentialBackoff, ExponentialBuilder};
use futures::FutureExt;
use tokio::time::Instant;
use tonic::{Response, Status};

use crate::internal::{group_name, node_of};
use crate::{Channel, Client, Error, ErrorKind, GroupId, Result, Topology};

/// The time after which a read is sent to another replica.
pub(crate) const ATTEMPT: Duration = Duration::from_secs(1);
const FIRST_PAUSE: Duration = Duration::from_millis(5);
const LONGEST_PAUSE: Duration = Duration::from_millis(50);
const REFRESH_INTERVAL: Duration = Duration::from_millis(250);
const ALARM_INTERVAL: Duration = Duration::from_secs(10);

/// The receiver of a request, for [`Client::call`].
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct Route {
    group: GroupId,
    needs_leader: bool,
    /// The time after which the request is repeated elsewhere; `None` if it must not be repeated.
    patience: Option<Duration>,
}

impl Route {
    /// Leads to the leader, for a request that must not take effect twice.
    pub fn write(group: GroupId) -> Self {
        Self { group, needs_leader: true, patience: None }
    }

    /// Leads to the leader, for a request that can be repeated.
    pub fn read(group: GroupId) -> Self {
        Self::write(group).with_patience(ATTEMPT)
    }

    pub(crate) fn any_replica(group: GroupId) -> Self {
        Self { needs_leader: false, ..Self::read(group) }
    }

    /// Waits this long for an answer before the request is repeated.
    pub fn with_patience(self, patience: Duration) -> Self {
        Self { patience: Some(patience), ..self }
    }
}

/// The state that outlasts a request: the addresses to prefer, and the failures of each group.
#[derive(Debug, Default)]
pub(crate) struct Experience {
    /// The address to try first, by group and by whether the leader is needed.
    preferred: HashMap<(GroupId, bool), String>,
    refreshed_at: Option<Instant>,
    /// When failures of a group were last logged, and their number since.
    alarms: HashMap<GroupId, (Option<Instant>, u64)>,
    undelivered: BTreeMap<GroupId, u64>,
}

/// The attempts of one request.
struct Attempts<'c> {
    client: &'c Client,
    began: Instant,
    backoff: ExponentialBackoff,
    /// The failures since the last pause, by address.
    round: BTreeMap<String, Error>,
}

impl Client {
    /// Sends any request of gRPC to a group.
    pub async fn call<T, F>(&self, route: Route, send: impl Fn(Channel) -> F) -> Result<T>
    where
        F: Future<Output = Result<Response<T>, Status>> + Send,
    {
        self.call_by(&|_| Ok(route), send).await
    }

    /// Sends a request whose group depends on the slot map.
    pub(crate) async fn call_by<T, F>(
        &self,
        route: &(dyn Fn(&Topology) -> Result<Route> + Sync),
        send: impl Fn(Channel) -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<Response<T>, Status>> + Send,
    {
        let mut attempts = Attempts {
            client: self,
            began: Instant::now(),
            backoff: ExponentialBuilder::new()
                .with_min_delay(FIRST_PAUSE)
                .with_max_delay(LONGEST_PAUSE)
                .without_max_times()
                .build(),
            round: BTreeMap::new(),
        };
        loop {
            let topology = self.topology();
            let route = route(&topology)?;
            let address = self.preferred(route)?;
            let request = send(self.options().channels.to_member(&address, topology.cluster)?).boxed();
            let error = match within(attempts.patience(route), request).await {
                Ok(response) => return Ok(response.into_inner()),
                Err(error) => error,
            };
            attempts.recover(route, address, error).boxed().await?;
        }
    }

    fn candidates<'t>(&'t self, topology: &'t Topology, group: GroupId) -> Result<Vec<&'t str>> {
        if self.0.uses_proxy {
            return Ok(self.0.seeds.iter().map(String::as_str).collect());
        }
        let nodes =
            topology.group(group)?.members().filter_map(|member| topology.nodes.get(&node_of(member)));
        let mut addresses: Vec<_> = nodes.map(|node| node.address.as_str()).collect();
        addresses.sort_unstable();
        addresses.dedup();
        Ok(addresses)
    }

    /// Returns the address to try. Clients begin at different replicas, which spreads their reads.
    fn preferred(&self, Route { group, needs_leader, .. }: Route) -> Result<String> {
        let topology = self.topology();
        let candidates = self.candidates(&topology, group)?;
        let preferred = &mut self.0.experience.lock().preferred;
        let address = preferred.entry((group, needs_leader)).or_default();
        if !candidates.contains(&address.as_str()) {
            let leader = topology.nodes.get(&topology.group(group)?.leader).map(|node| node.address.as_str());
            let leader = leader.filter(|leader| needs_leader && candidates.contains(leader));
            let any = || candidates[RandomState::new().hash_one(group) as usize % candidates.len()];
            *address = leader.unwrap_or_else(any).to_owned();
        }
        Ok(address.clone())
    }

    fn refresh_in_background(&self) {
        let refreshed_at = &mut self.0.experience.lock().refreshed_at;
        if refreshed_at.is_none_or(|at| at.elapsed() > REFRESH_INTERVAL) {
            *refreshed_at = Some(Instant::now());
            let client = self.clone();
            tokio::spawn(async move { client.refresh().await });
        }
    }

    /// The number of requests that could not be delivered to each group.
    #[must_use]
    pub fn undelivered(&self) -> BTreeMap<GroupId, u64> {
        let counted = self.0.experience.lock().undelivered.clone();
        self.topology().groups.keys().map(|group| (*group, 0)).chain(counted).collect()
    }

    /// Logs the first undelivered request at once, and then their number at intervals.
    fn raise_alarm(&self, group: GroupId, error: &Error) {
        let Experience { alarms, undelivered, .. } = &mut *self.0.experience.lock();
        *undelivered.entry(group).or_default() += 1;
        let (logged_at, requests) = alarms.entry(group).or_default();
        *requests += 1;
        if logged_at.is_none_or(|at| at.elapsed() > ALARM_INTERVAL) {
            tracing::error!(critical = true, group, requests = *requests, "{error}");
            (*logged_at, *requests) = (Some(Instant::now()), 0);
        }
    }
}

impl Attempts<'_> {
    fn time_left(&self) -> Duration {
        self.client.options().timeout.saturating_sub(self.began.elapsed())
    }

    fn patience(&self, route: Route) -> Duration {
        match route.patience {
            Some(long) if long > ATTEMPT => long,
            // A proxy tries the replicas by itself.
            Some(short) if !self.client.0.uses_proxy => short.min(self.time_left()),
            _ => self.time_left(),
        }
    }

    /// Prepares the next attempt, or returns the error of the request.
    async fn recover(&mut self, route: Route, address: String, error: Error) -> Result<()> {
        let error = if route.patience.is_some() { Error::of_read(error) } else { error };
        let is_unknown = error.kind() == ErrorKind::OutcomeUnknown;
        if !is_unknown && !error.is_transient() {
            return Err(error);
        }
        if error.failure.topology_version > self.client.topology().version
            && let Some(topology) = self.client.topology_of(&address).await
        {
            self.client.learn(topology);
        }
        self.round.insert(address.clone(), error.clone());
        let is_round_over = self.turn_from(route, &address, &error)?;
        if is_unknown {
            let message = format!(
                "the outcome is unknown ({address}: {error}); check the result before you repeat the request"
            );
            return Err(Error::new(ErrorKind::OutcomeUnknown, message));
        }
        // A write in the last moment would only end with an unknown outcome.
        if self.time_left() < self.client.options().timeout / 10 {
            return Err(self.give_up(route.group));
        }
        if is_round_over { self.rest(route.group).await } else { Ok(()) }
    }

    /// Chooses the next address, and tells whether this round has tried all of them.
    fn turn_from(&self, route: Route, failed: &str, error: &Error) -> Result<bool> {
        let topology = self.client.topology();
        let mut candidates = self.client.candidates(&topology, route.group)?;
        let after = candidates.iter().position(|each| *each == failed).map_or(0, |at| at + 1);
        candidates.rotate_left(after);
        let leader = topology.nodes.get(&error.failure.leader).map(|node| node.address.as_str());
        candidates.sort_by_key(|each| (self.round.contains_key(*each), Some(*each) != leader));
        let preferred = &mut self.client.0.experience.lock().preferred;
        preferred.insert((route.group, route.needs_leader), candidates[0].to_owned());
        Ok(self.round.contains_key(candidates[0]))
    }

    async fn rest(&mut self, group: GroupId) -> Result<()> {
        self.client.refresh_in_background();
        if self.has_met(ErrorKind::NoMajority)
            && !self.has_met(ErrorKind::Moved)
            && !self.has_met(ErrorKind::NotLeader)
        {
            return Err(self.give_up(group));
        }
        tokio::time::sleep(self.backoff.next().unwrap_or(LONGEST_PAUSE)).await;
        self.round.clear();
        Ok(())
    }

    fn has_met(&self, kind: ErrorKind) -> bool {
        self.round.values().any(|error| error.kind() == kind)
    }

    fn give_up(&self, group: GroupId) -> Error {
        let (kind, state) = match self.has_met(ErrorKind::NoMajority) {
            true => (ErrorKind::NoMajority, "has no majority"),
            false => (ErrorKind::Unavailable, "is not available"),
        };
        let answers: Vec<_> =
            self.round.iter().map(|(address, error)| format!("{address}: {error}")).collect();
        let (name, answers) = (group_name(group), answers.join("; "));
        let error = Error::new(
            kind,
            format!(
                "{name} {state} ({answers}); `hollowcast-kv status` shows which nodes have to be started"
            ),
        );
        self.client.raise_alarm(group, &error);
        error
    }
}

/// Gives a request of gRPC a deadline.
pub async fn within<T>(patience: Duration, request: impl Future<Output = Result<T, Status>>) -> Result<T> {
    let silence = |_| Error::new(ErrorKind::OutcomeUnknown, format!("no answer within {patience:.1?}"));
    Ok(tokio::time::timeout(patience, request).await.map_err(silence)??)
}
