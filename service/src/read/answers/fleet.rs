//! Answers about rollouts and the fleet.

use std::collections::BTreeMap;

use hollowcast::fleet::{Standing, Stuck, Survey};
use hollowcast::internal::log::LogEntry;
use hollowcast::rollout::{self, ring_label};
use serde::Serialize;
use utoipa::ToSchema;

/// A version on its way through the rings of a plan.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, ToSchema)]
pub struct Rollout {
    /// The number of the log entry that began it.
    pub number: u64,
    /// The version on trial.
    pub version: u64,
    /// The version that the fleet had before.
    pub before: u64,
    /// The plan, such as `canary:10m,10%:20m,100%`.
    pub plan: String,
    /// The last ring that got the version.
    pub ring: String,
    /// Whether it goes on, or how it ended.
    pub state: RolloutState,
    /// The author of the last decision; empty before the first.
    pub by: String,
    /// The reason of that decision; may be empty.
    pub why: String,
}

/// The state of a rollout.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum RolloutState {
    /// Controllers judge the version and advance it.
    Running,
    /// All rings stay where they are.
    Halted,
    /// All rings returned to the version before.
    TakenBack,
    /// The version reached everyone.
    Done,
    /// A pin, a rollback or a release to everyone ended it.
    Cancelled,
}

impl From<&rollout::Rollout> for Rollout {
    fn from(rollout: &rollout::Rollout) -> Self {
        Self {
            number: rollout.number.0,
            version: rollout.version.version.0,
            before: rollout.before.version.0,
            plan: rollout.plan.to_string(),
            ring: ring_label(&rollout.stage().ring).to_owned(),
            state: match rollout.state {
                rollout::RolloutState::Running => RolloutState::Running,
                rollout::RolloutState::Halted => RolloutState::Halted,
                rollout::RolloutState::TakenBack => RolloutState::TakenBack,
                rollout::RolloutState::Done => RolloutState::Done,
                rollout::RolloutState::Cancelled => RolloutState::Cancelled,
            },
            by: rollout.by.clone(),
            why: rollout.why.clone(),
        }
    }
}

/// The named consumers of a dataset, by their last reports.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = Fleet)]
pub(crate) struct Readers {
    /// Number of consumers.
    pub(crate) total: usize,
    /// Number of those that are stuck.
    pub(crate) stuck: usize,
    /// Number of consumers for each version.
    #[schema(value_type = BTreeMap<String, usize>)]
    pub(crate) versions: BTreeMap<u64, usize>,
    /// The consumers, the stuck ones first; may be a part of them.
    pub(crate) consumers: Vec<Reader>,
    /// Whether ages go by the clock of this service, because it may not write to `fleet/` in order to read the store's.
    pub(crate) is_by_own_clock: bool,
    /// Whether the dataset is signed.
    #[schema(required = false)]
    pub(crate) is_signed: bool,
}

/// A named consumer.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = FleetMember)]
pub(crate) struct Reader {
    /// The name of the program.
    pub(crate) name: String,
    /// The host. The pod and the part follow in parentheses, if the consumer has them.
    pub(crate) host: String,
    /// The named ring; may be empty.
    pub(crate) ring: String,
    /// The place of the host in the fleet, from 0 to 100. The ring `10%` contains the places below 10.
    pub(crate) place: f64,
    /// The served version; 0 if there is none.
    pub(crate) version: u64,
    /// The version that it should serve.
    pub(crate) target: u64,
    /// The age of the report.
    pub(crate) age_seconds: u64,
    /// `trouble`, `silent`, `failing` or `behind`; none if it is not stuck.
    pub(crate) stuck: Option<&'static str>,
    /// Its trouble with a version, or the error of its last refresh.
    pub(crate) last_error: Option<String>,
    /// Whether it checks signatures; none if it does not report that.
    pub(crate) checks_signatures: Option<bool>,
}

impl Readers {
    pub(in crate::read) fn of(
        (survey, checks): &(Survey, Vec<Option<bool>>),
        entry: &LogEntry,
        limit: usize,
    ) -> Self {
        Self {
            total: survey.consumers.len(),
            stuck: survey.stuck(),
            versions: survey.versions().into_iter().map(|(version, count)| (version.0, count)).collect(),
            consumers: survey
                .consumers
                .iter()
                .zip(checks)
                .take(limit)
                .map(|(each, checks)| Reader::of(each, *checks))
                .collect(),
            is_signed: !entry.signatures.is_empty(),
            is_by_own_clock: survey.is_by_own_clock,
        }
    }
}

impl Reader {
    fn of(standing @ Standing { report, .. }: &Standing, checks_signatures: Option<bool>) -> Self {
        Self {
            name: report.name.clone(),
            host: report.host.clone(),
            ring: report.ring.clone(),
            place: f64::from(report.place.0) / 100.0,
            version: report.version.0,
            target: standing.target.0,
            age_seconds: standing.age.as_secs(),
            stuck: standing.stuck.map(Stuck::name),
            last_error: standing.last_error(),
            checks_signatures,
        }
    }
}
