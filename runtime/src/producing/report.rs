//! The results of cycles in the words of the log.

use hollowcast::Version;
use hollowcast::producer::CycleOutcome;

/// Says what a cycle has published.
#[must_use]
pub fn described(outcome: &CycleOutcome) -> String {
    match outcome {
        CycleOutcome::Unchanged(version) => format!("unchanged, version {version}"),
        CycleOutcome::Published(publication) => {
            let types = publication.types.iter().map(|(name, records, counts)| {
                let (added, removed, changed) = (counts.added, counts.removed, counts.changed);
                format!(", {name}: {records} records ({added} added, {removed} removed, {changed} changed)")
            });
            format!("published version {}{}", publication.version, types.collect::<String>())
        }
    }
}

/// Logs a refusal with all its findings on one line, because collectors of logs and their alerts go by lines.
pub fn log_refusal(text: &str) {
    tracing::error!("refused: {}", text.replace(":\n  ", ": ").replace("\n  ", "; "));
}

/// Says what consumers have after a refusal.
#[must_use]
pub fn kept(newest: Version) -> String {
    match newest {
        Version::NONE => "there is no version".to_owned(),
        version => format!("version {version} stays"),
    }
}
