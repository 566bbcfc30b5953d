//! Mirrors that do not follow their source.

use std::time::Duration;

use hollowcast::mirror::{MirrorRole, MirrorStatus};
use hollowcast::{Dataset, Error, ErrorKind, Result};
use hollowcast_records::shell::quoted;
use tokio::time::Instant;

use super::Severity::{Delay, Problem};
use super::{Diagnosis, TRIAL_BYTES, age, age_text, until};

/// A running mirror renews its time every 10 s.
const STALE: Duration = Duration::from_secs(60);

/// Tells whether a mirror has not been compared with its source lately.
pub fn is_stale(status: &MirrorStatus) -> bool {
    status.confirmed_at.is_some_and(|at| age(at) > STALE)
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

    /// Compares `mirror` with the examined dataset, which does not know its mirrors.
    pub async fn compare_mirror(&mut self, mirror: &Dataset, deadline: Instant) {
        let checked = until(deadline, self.compare(mirror)).await;
        self.settle("a mirror", checked.map_err(|error| format!("{mirror}: {error}")));
    }

    async fn compare(&mut self, mirror: &Dataset) -> Result<()> {
        let status = MirrorStatus::read(mirror, TRIAL_BYTES).await?;
        let status =
            status.ok_or_else(|| Error::new(ErrorKind::Invalid, "there is no mirror at this URL"))?;
        let url = quoted(&mirror.to_string());
        let next =
            match mirror.is_web() || matches!(status.role, MirrorRole::Promoting | MirrorRole::Promoted) {
                true => format!("hollowcast status {url}"),
                false => format!("{} {url}", self.command("mirror")),
            };
        let lag = status.entry.as_ref().zip(self.entry.as_ref()).and_then(|(copy, source)| {
            // The mirror was read later, so it may be ahead.
            let lacks_change = copy.targets != source.targets && !copy.builds_on(source.nonce);
            lacks_change.then(|| (copy.dataset == source.dataset, copy.target("").version()))
        });
        let (kind, severity, text) = match (fault(&status), lag, &status.obstacle) {
            (Some((kind, text)), ..) => (kind, Problem, text),
            (_, Some((false, _)), _) => ("mirror_detached", Problem, "has another dataset".to_owned()),
            (.., Some(error)) => ("mirror_unreadable", Problem, format!("cannot be loaded: {error}")),
            (_, Some((_, version)), _) => (
                "mirror_behind",
                Delay,
                format!("is behind, at version {version}; {}", confirmation(&status)),
            ),
            _ => return Ok(()),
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
