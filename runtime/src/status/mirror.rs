//! Mirrors that do not follow their source.

use hollowcast::internal::log::TailObject;
use hollowcast::internal::mirror::{MirrorRole, MirrorStatus, divergence};
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, Error, ErrorKind, Result};
use hollowcast_records::internal::shell::quoted;
use tokio::time::Instant;

use super::Severity::{Delay, Problem};
use super::{Diagnosis, age, age_text, until};
use crate::cold_start::TRIAL_BYTES;

/// Tells whether a mirror has not been compared with its source lately.
pub fn is_stale(status: &MirrorStatus) -> bool {
    status.confirmed_at.is_some_and(|at| age(at) > TailObject::STALE)
}

impl Diagnosis {
    pub(super) async fn check_mirror(&mut self, dataset: &Dataset) -> Result<()> {
        let status = MirrorStatus::read(dataset, TRIAL_BYTES).await?;
        let Some(status) = status.filter(|status| status.role != MirrorRole::Promoted) else { return Ok(()) };
        self.mirror = Some(confirmation(&status));
        if let Some((kind, text)) = fault(&status) {
            let verb =
                if status.role == MirrorRole::Promoting { "mirror --promote" } else { "check --read-only" };
            self.add(kind, Problem, format!("this mirror {text}"), self.command(verb));
        }
        self.judge_files(dataset, status.obstacle.map_or(Ok(status.is_sampled), Err))
    }

    /// Compares `mirror` with the examined `dataset`, which does not know its mirrors.
    pub async fn compare_mirror(&mut self, dataset: &Dataset, mirror: &Dataset, deadline: Instant) {
        let checked = until(deadline, self.compare(dataset, mirror)).await;
        self.settle("a mirror", checked.map_err(|error| format!("{mirror}: {error}")));
    }

    async fn compare(&mut self, dataset: &Dataset, mirror: &Dataset) -> Result<()> {
        let status = MirrorStatus::read(mirror, TRIAL_BYTES).await?;
        let status =
            status.ok_or_else(|| Error::new(ErrorKind::Invalid, "there is no mirror at this URL"))?;
        let url = quoted(&mirror.to_string());
        let logs = status.entry.as_ref().zip(self.entry.as_ref());
        let divergence = match status.confirmed_at {
            Some(at) if logs.is_some() && status.role == MirrorRole::Mirror => {
                divergence(dataset, mirror, at).await?
            }
            _ => None,
        };
        // The mirror was read later, so it may be ahead.
        let lag =
            logs.filter(|(copy, source)| copy.targets != source.targets && copy.sequence < source.sequence);
        let (kind, severity, text) = match (divergence, fault(&status), &status.obstacle, lag) {
            (Some(text), ..) => {
                let advice = "if this dataset is right, stop the mirror's process, and run `hollowcast mirror FROM TO --accept-replaced`";
                ("mirror_detached", Problem, format!("{text}, and will not catch up; {advice}"))
            }
            (_, Some((kind, text)), ..) => (kind, Problem, text),
            (_, _, Some(error), _) => ("mirror_unreadable", Problem, format!("cannot be loaded: {error}")),
            (.., Some((copy, _))) => (
                "mirror_behind",
                Delay,
                format!("is behind, at version {}; {}", copy.target("").version(), confirmation(&status)),
            ),
            _ => return Ok(()),
        };
        // A copy from this dataset would make a mirror of another source refuse that one.
        let can_copy = divergence.is_none()
            && !mirror.is_web()
            && matches!(status.role, MirrorRole::Mirror | MirrorRole::Refusing);
        let next = if can_copy {
            format!("{} {url}", self.command("mirror"))
        } else {
            format!("hollowcast status {url}")
        };
        self.add(kind, severity, format!("the mirror {mirror} {text}"), next);
        Ok(())
    }
}

fn confirmation(status: &MirrorStatus) -> String {
    status.confirmed_at.map_or_else(
        || "its age is unknown".to_owned(),
        |at| format!("it was last in sync with its source {} ago", age_text(at)),
    )
}

fn fault(status: &MirrorStatus) -> Option<(&'static str, String)> {
    let text = match status.role {
        MirrorRole::Mirror => {
            let text = format!(
                "is stale: {}; check that `hollowcast mirror FROM TO --follow` runs, and that no cache keeps mirror/tail; if it is a restored backup, run `hollowcast mirror URL --promote`",
                confirmation(status)
            );
            return is_stale(status).then_some(("mirror_stale", text));
        }
        MirrorRole::Refusing => "refuses its source; `hollowcast mirror FROM TO` says why",
        MirrorRole::Promoting => "has an unfinished promotion",
        MirrorRole::Promoted => "was promoted, and no longer follows its source",
    };
    Some(("mirror_detached", text.to_owned()))
}
