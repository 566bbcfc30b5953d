//! Names of the objects of a dataset.

use std::fmt;

use crate::identifiers::{Attempt, Epoch, Sequence, Version};

/// A kind of object. Each kind has a folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectKind {
    /// Entries of the control log.
    Log,
    /// Manifests.
    Manifests,
    /// Snapshots.
    Snapshots,
    /// Deltas.
    Deltas,
    /// Reverse deltas.
    Reverse,
    /// Hints, which may be stale, lost or wrong.
    Hints,
    /// Refused versions, for people.
    Refusals,
    /// Reports of consumers.
    Fleet,
    /// Objects of the test in `ensure_supported`.
    Probe,
    /// Sections that the tasks of a distributed build leave for their driver.
    Staging,
}

impl ObjectKind {
    /// All kinds.
    pub const ALL: [Self; 10] = [
        Self::Log,
        Self::Manifests,
        Self::Snapshots,
        Self::Deltas,
        Self::Reverse,
        Self::Hints,
        Self::Refusals,
        Self::Fleet,
        Self::Probe,
        Self::Staging,
    ];

    /// The kinds that versions consist of.
    pub(crate) const OF_VERSIONS: [Self; 4] = [Self::Manifests, Self::Snapshots, Self::Deltas, Self::Reverse];

    /// The name of the folder.
    #[must_use]
    pub fn folder(self) -> &'static str {
        match self {
            Self::Log => "log",
            Self::Manifests => "manifests",
            Self::Snapshots => "snapshots",
            Self::Deltas => "deltas",
            Self::Reverse => "reverse",
            Self::Hints => "hints",
            Self::Refusals => "refusals",
            Self::Fleet => "fleet",
            Self::Probe => "probe",
            Self::Staging => "staging",
        }
    }
}

/// The name of an object. Prints as its path below the dataset, such as `log/00000000000000000017`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ObjectName {
    /// An entry of the control log.
    LogEntry(Sequence),
    /// The description of a version.
    Manifest {
        /// The version.
        version: Version,
        /// The attempt to publish it.
        attempt: Attempt,
    },
    /// A complete version.
    Snapshot {
        /// The version.
        version: Version,
        /// The attempt to publish it.
        attempt: Attempt,
    },
    /// The changes from a version to the next.
    Delta {
        /// The older version.
        from: Version,
        /// The newer version.
        to: Version,
        /// The attempt to publish it.
        attempt: Attempt,
    },
    /// The changes from a version to the one before.
    ReverseDelta {
        /// The newer version.
        from: Version,
        /// The older version.
        to: Version,
        /// The attempt to publish it.
        attempt: Attempt,
    },
    /// The last announcement.
    AnnouncedHint,
    /// The heartbeat of a producer.
    HeartbeatHint,
    /// A controller's view of the active rollout.
    ControllerHint,
    /// A version that was refused before its publication.
    Refusal {
        /// The time of the refusal, in milliseconds since 1970.
        at_ms: u64,
        /// A random number.
        attempt: Attempt,
    },
    /// The report of the consumer with this random number.
    Report(u64),
    /// An empty object that is written to read the store's clock.
    FleetTime,
    /// An object of the test in `ensure_supported`.
    Probe(Attempt),
    /// The sections that one run of a task has written for one blob.
    Staged {
        /// The version that is being built.
        version: Version,
        /// The epoch of the driver.
        epoch: Epoch,
        /// A random number.
        attempt: Attempt,
    },
}

impl ObjectName {
    /// The kind of object.
    #[must_use]
    pub fn kind(&self) -> ObjectKind {
        match self {
            Self::LogEntry(_) => ObjectKind::Log,
            Self::Manifest { .. } => ObjectKind::Manifests,
            Self::Snapshot { .. } => ObjectKind::Snapshots,
            Self::Delta { .. } => ObjectKind::Deltas,
            Self::ReverseDelta { .. } => ObjectKind::Reverse,
            Self::AnnouncedHint | Self::HeartbeatHint | Self::ControllerHint => ObjectKind::Hints,
            Self::Refusal { .. } => ObjectKind::Refusals,
            Self::Report(_) | Self::FleetTime => ObjectKind::Fleet,
            Self::Probe(_) => ObjectKind::Probe,
            Self::Staged { .. } => ObjectKind::Staging,
        }
    }

    /// For each kind that versions consist of, a name that sorts before those of all objects which start at `version`.
    pub(crate) fn starts_of(version: Version) -> [Self; 4] {
        let (from, to, attempt) = (version, Version::NONE, Attempt(0));
        [
            Self::Manifest { version, attempt },
            Self::Snapshot { version, attempt },
            Self::Delta { from, to, attempt },
            Self::ReverseDelta { from, to, attempt },
        ]
    }

    /// The name of the file in its folder.
    #[must_use]
    pub fn file(&self) -> String {
        match self {
            Self::LogEntry(sequence) => format!("{:020}", sequence.0),
            Self::Manifest { version, attempt } | Self::Snapshot { version, attempt } => {
                format!("{:020}-{attempt}", version.0)
            }
            Self::Delta { from, to, attempt } | Self::ReverseDelta { from, to, attempt } => {
                format!("{:020}-{:020}-{attempt}", from.0, to.0)
            }
            Self::AnnouncedHint => "announced".to_owned(),
            Self::HeartbeatHint => "heartbeat".to_owned(),
            Self::ControllerHint => "controller".to_owned(),
            Self::Refusal { at_ms, attempt } => format!("{at_ms:020}-{attempt}"),
            Self::Report(consumer) => format!("{consumer:016x}"),
            Self::FleetTime => "time".to_owned(),
            Self::Probe(attempt) => attempt.to_string(),
            Self::Staged { version, epoch, attempt } => {
                format!("{:020}-{:020}-{attempt}", version.0, epoch.0)
            }
        }
    }

    /// Parses the printed form. Returns `None` for objects that are not part of a dataset.
    #[must_use]
    pub fn parse(path: &str) -> Option<Self> {
        let (folder, file) = path.split_once('/')?;
        let kind = ObjectKind::ALL.into_iter().find(|kind| kind.folder() == folder)?;
        let name = match kind {
            ObjectKind::Log => Self::LogEntry(Sequence(parse_number(file)?)),
            ObjectKind::Manifests => {
                let (version, attempt) = parse_version(file)?;
                Self::Manifest { version, attempt }
            }
            ObjectKind::Snapshots => {
                let (version, attempt) = parse_version(file)?;
                Self::Snapshot { version, attempt }
            }
            ObjectKind::Deltas => {
                let (from, to, attempt) = parse_step(file)?;
                Self::Delta { from, to, attempt }
            }
            ObjectKind::Reverse => {
                let (from, to, attempt) = parse_step(file)?;
                Self::ReverseDelta { from, to, attempt }
            }
            ObjectKind::Hints => [Self::AnnouncedHint, Self::HeartbeatHint, Self::ControllerHint]
                .into_iter()
                .find(|is| is.file() == file)?,
            ObjectKind::Refusals => {
                let (at_ms, attempt) = file.split_once('-')?;
                Self::Refusal { at_ms: parse_number(at_ms)?, attempt: parse_attempt(attempt)? }
            }
            ObjectKind::Fleet if file == Self::FleetTime.file() => Self::FleetTime,
            ObjectKind::Fleet => Self::Report(parse_attempt(file)?.0),
            ObjectKind::Probe => Self::Probe(parse_attempt(file)?),
            ObjectKind::Staging => {
                let (version, Version(epoch), attempt) = parse_step(file)?;
                Self::Staged { version, epoch: Epoch(epoch), attempt }
            }
        };
        Some(name)
    }
}

impl fmt::Display for ObjectName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}/{}", self.kind().folder(), self.file())
    }
}

fn parse_version(file: &str) -> Option<(Version, Attempt)> {
    let (version, attempt) = file.split_once('-')?;
    Some((Version(parse_number(version)?), parse_attempt(attempt)?))
}

fn parse_step(file: &str) -> Option<(Version, Version, Attempt)> {
    let (from, rest) = file.split_once('-')?;
    let (to, attempt) = parse_version(rest)?;
    Some((Version(parse_number(from)?), to, attempt))
}

/// Exactly 20 decimal digits that fit 64 bits.
fn parse_number(text: &str) -> Option<u64> {
    let digits = text.len() == 20 && text.bytes().all(|byte| byte.is_ascii_digit());
    digits.then(|| text.parse().ok()).flatten()
}

/// Exactly 16 lower-case hexadecimal digits.
fn parse_attempt(text: &str) -> Option<Attempt> {
    let digits = text.len() == 16 && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    digits.then(|| u64::from_str_radix(text, 16).ok().map(Attempt)).flatten()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const ATTEMPT: Attempt = Attempt(0xab);

    #[test]
    fn names_follow_the_format() {
        let (from, to) = (Version(1), Version(2));
        for (name, text) in [
            (ObjectName::LogEntry(Sequence(17)), "log/00000000000000000017"),
            (ObjectName::LogEntry(Sequence(u64::MAX)), "log/18446744073709551615"),
            (
                ObjectName::Manifest { version: to, attempt: ATTEMPT },
                "manifests/00000000000000000002-00000000000000ab",
            ),
            (
                ObjectName::Snapshot { version: to, attempt: ATTEMPT },
                "snapshots/00000000000000000002-00000000000000ab",
            ),
            (
                ObjectName::Delta { from, to, attempt: ATTEMPT },
                "deltas/00000000000000000001-00000000000000000002-00000000000000ab",
            ),
            (
                ObjectName::ReverseDelta { from: to, to: from, attempt: ATTEMPT },
                "reverse/00000000000000000002-00000000000000000001-00000000000000ab",
            ),
            (ObjectName::AnnouncedHint, "hints/announced"),
            (ObjectName::HeartbeatHint, "hints/heartbeat"),
            (
                ObjectName::Refusal { at_ms: 1_767_225_600_123, attempt: ATTEMPT },
                "refusals/00000001767225600123-00000000000000ab",
            ),
            (ObjectName::Report(0xab), "fleet/00000000000000ab"),
            (ObjectName::FleetTime, "fleet/time"),
            (ObjectName::Probe(ATTEMPT), "probe/00000000000000ab"),
        ] {
            assert_eq!(name.to_string(), text);
            assert_eq!(ObjectName::parse(text), Some(name));
        }
    }

    #[test]
    fn other_objects_are_not_parsed() {
        for text in [
            "",
            "log",
            "log/",
            "log/17",
            "log/+0000000000000000017",
            "log/00000000000000000017#1",
            "log/00000000000000000017/00000000000000000017",
            "log/18446744073709551616",
            "manifests/00000000000000000002",
            "manifests/00000000000000000002-00000000000000AB",
            "manifests/00000000000000000002-+0000000000000ab",
            "deltas/00000000000000000001-00000000000000ab",
            "hints/other",
            "elsewhere/00000000000000000017",
        ] {
            assert_eq!(ObjectName::parse(text), None, "{text}");
        }
    }

    proptest! {
        #[test]
        fn parsed_names_print_the_same_text(text in "(log|deltas|probe|manifests)/[-0-9a-f#]{0,60}") {
            if let Some(name) = ObjectName::parse(&text) {
                prop_assert_eq!(name.to_string(), text);
            }
        }

        #[test]
        fn names_sort_as_numbers(left: u64, right: u64) {
            let name = |number| ObjectName::LogEntry(Sequence(number)).to_string();
            prop_assert_eq!(left.cmp(&right), name(left).cmp(&name(right)));
        }
    }
}
