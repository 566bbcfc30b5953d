//! The results of the checks.

use std::fmt::Display;

use hollowcast::advice::escaped;
use hollowcast::internal::error::redact;
use serde::Serialize;

use super::Diagnosis;

/// A reason why consumers lack a change.
#[derive(Debug, Serialize)]
pub struct Finding {
    /// A stable name for scripts. `docs/troubleshooting.md` lists them.
    pub kind: &'static str,
    pub severity: Severity,
    pub message: String,
    /// The command to run next, quoted for a shell.
    pub next: String,
}

/// Something worth knowing that holds no version back. It changes neither the verdict nor the exit status.
#[derive(Debug, Serialize)]
pub struct Note {
    /// A stable name for scripts. `docs/troubleshooting.md` lists them.
    pub kind: &'static str,
    pub message: String,
    /// The command to run next, quoted for a shell.
    pub next: String,
}

/// How bad a finding is, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Severity {
    /// Stored data is damaged, missing or not trusted.
    Damage,
    /// A person has to act.
    Problem,
    /// It ends by itself.
    Delay,
}

/// Something that could hide a finding.
#[derive(Debug, Serialize)]
pub struct Unchecked {
    pub what: &'static str,
    pub reason: String,
    /// Whether a request failed. Otherwise, this store cannot tell.
    pub failed: bool,
}

impl Diagnosis {
    pub(super) fn add(
        &mut self,
        kind: &'static str,
        severity: Severity,
        message: impl Display,
        next: String,
    ) {
        self.findings.push(Finding { kind, severity, message: line(message), next });
        self.findings.sort_by_key(|finding| finding.severity);
    }

    pub(super) fn note(&mut self, kind: &'static str, message: impl Display, next: String) {
        self.notes.push(Note { kind, message: line(message), next });
    }

    pub(super) fn skip(&mut self, what: &'static str, reason: impl Display) {
        self.unchecked.push(Unchecked { what, reason: line(reason), failed: false });
    }

    /// Notes the error of a check, if it has failed.
    pub(super) fn settle(&mut self, what: &'static str, checked: Result<(), impl Display>) {
        self.unchecked.extend(checked.err().map(|error| Unchecked {
            what,
            reason: line(error),
            failed: true,
        }));
    }
}

fn line(text: impl Display) -> String {
    escaped(&redact(&text.to_string())).into_owned()
}
