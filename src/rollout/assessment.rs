//! A controller's view of a rollout. It is stored as a hint, so that people can see why a rollout waits.

use std::time::{Duration, SystemTime};

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;

use super::Verdict;
use crate::environment::{milliseconds, time_of};
use crate::error::Result;
use crate::fleet::{ASSESSMENT_LIFETIME, ASSESSMENT_LIMIT};
use crate::generated::assessment_capnp::{Answer, assessment, verdict};
use crate::identifiers::Sequence;
use crate::loader::Chain;
use crate::log::{Decision, LogEntry, RolloutState};
use crate::small_message::read_message;
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, ObjectName};

/// An unchanged assessment is stored again after this time, as a sign of life. It costs one small PUT.
const RENEWAL: Duration = Duration::from_secs(10);
/// The maximum length of a stored reason, in characters.
const REASON_LENGTH: usize = 500;

/// A controller's view of a rollout in one ring.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assessment {
    /// The name of the controller.
    pub controller: String,
    /// The time by the controller's clock.
    pub at: SystemTime,
    /// The number of the rollout.
    pub rollout: Sequence,
    /// The stage that it had reached.
    pub reached: usize,
    /// The rest of the ring's wait; `None` if the wait has not begun, because no consumer of the ring serves the version.
    pub remaining: Option<Duration>,
    /// The time since the controller first saw the rollout in this ring.
    pub watched: Duration,
    /// The name and the verdict of each check of the plan.
    pub verdicts: Vec<(String, Verdict)>,
}

/// The rollouts of a dataset, for people.
#[derive(Clone, Debug)]
pub struct Status {
    /// The tail of the log, with the policy, the latest rollout and the targets.
    pub entry: LogEntry,
    /// The view of a controller; `None` if no rollout is active, or if no controller has looked at its current ring lately.
    pub assessment: Option<Assessment>,
}

impl Status {
    /// Reads the log and the last assessment.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist; any error of the store.
    pub async fn read(dataset: &Dataset) -> Result<Self> {
        let entry = Chain::open(dataset).await?.entry().clone();
        let Some(rollout) = entry.active_rollout() else { return Ok(Self { entry, assessment: None }) };
        let stored = dataset.find_unless_too_large(&ObjectName::ControllerHint, ASSESSMENT_LIMIT).await?;
        let assessment = stored
            .and_then(|bytes| Assessment::decode(&bytes))
            .filter(|found| (found.rollout, found.reached) == (rollout.number, rollout.reached))
            .and_then(|found| found.aged(dataset.environment().clock.now()));
        Ok(Self { entry, assessment })
    }
}

impl Assessment {
    /// Returns the decision that the worst verdict demands, and its reason.
    pub(super) fn decision(&self, state: RolloutState) -> Option<(Decision, String)> {
        match self.verdicts.iter().max_by_key(|(_, verdict)| verdict) {
            Some((check, Verdict::Back(why))) => Some((Decision::Back, format!("{check}: {why}"))),
            _ if state == RolloutState::Halted => None,
            Some((check, Verdict::Halt(why))) => Some((Decision::Halt, format!("{check}: {why}"))),
            Some((_, Verdict::Wait(_))) => None,
            _ => self.remaining.filter(Duration::is_zero).map(|_| (Decision::Advance, String::new())),
        }
    }

    /// Whether this assessment is worth storing after `stored`, which is about the same ring.
    pub(super) fn renews(&self, stored: &Self) -> bool {
        self.verdicts != stored.verdicts || self.watched >= stored.watched + RENEWAL
    }

    /// Counts the times on until `now`. Returns `None` if the controller is gone.
    fn aged(self, now: SystemTime) -> Option<Self> {
        let age = now.duration_since(self.at).unwrap_or_default();
        let remaining = self.remaining.map(|remaining| remaining.saturating_sub(age));
        (age <= ASSESSMENT_LIFETIME).then(|| Self { remaining, watched: self.watched + age, ..self })
    }

    pub(super) fn encode(&self, reports_url: &str) -> Vec<u8> {
        let mut message = Builder::new_default();
        let mut root = message.init_root::<assessment::Builder<'_>>();
        root.set_controller(&self.controller);
        root.set_reports_url(reports_url);
        root.set_at_ms(milliseconds(self.at));
        root.set_rollout(self.rollout.0);
        root.set_reached(self.reached as u32);
        root.set_watched_ms(self.watched.as_millis() as u64);
        root.set_is_counting(self.remaining.is_some());
        root.set_remaining_ms(self.remaining.unwrap_or_default().as_millis() as u64);
        let mut verdicts = root.init_verdicts(self.verdicts.len() as u32);
        for (at, (check, verdict)) in (0..).zip(&self.verdicts) {
            write_verdict(verdicts.reborrow().get(at), check, verdict);
        }
        write_message_to_words(&message)
    }

    /// Returns `None` if `bytes` are not valid.
    fn decode(bytes: &[u8]) -> Option<Self> {
        let message = read_message(bytes, ASSESSMENT_LIMIT as usize).ok()?;
        let root = message.get_root::<assessment::Reader<'_>>().ok()?;
        Some(Self {
            controller: root.get_controller().ok()?.to_string().ok()?,
            at: time_of(root.get_at_ms())?,
            rollout: Sequence(root.get_rollout()),
            reached: root.get_reached() as usize,
            remaining: root.get_is_counting().then(|| Duration::from_millis(root.get_remaining_ms())),
            watched: Duration::from_millis(root.get_watched_ms()),
            verdicts: root.get_verdicts().ok()?.iter().map(read_verdict).collect::<Option<_>>()?,
        })
    }
}

fn write_verdict(mut slot: verdict::Builder<'_>, check: &str, verdict: &Verdict) {
    let (answer, reason) = match verdict {
        Verdict::Proceed => (Answer::Proceed, ""),
        Verdict::Wait(reason) => (Answer::Wait, reason.as_str()),
        Verdict::Halt(reason) => (Answer::Halt, reason.as_str()),
        Verdict::Back(reason) => (Answer::Back, reason.as_str()),
    };
    slot.set_check(check);
    slot.set_answer(answer);
    slot.set_reason(reason.chars().take(REASON_LENGTH).collect::<String>());
}

fn read_verdict(slot: verdict::Reader<'_>) -> Option<(String, Verdict)> {
    let reason = slot.get_reason().ok()?.to_string().ok()?;
    let verdict = match slot.get_answer().ok()? {
        Answer::Proceed => Verdict::Proceed,
        Answer::Wait => Verdict::Wait(reason),
        Answer::Halt => Verdict::Halt(reason),
        Answer::Back => Verdict::Back(reason),
    };
    Some((slot.get_check().ok()?.to_string().ok()?, verdict))
}
