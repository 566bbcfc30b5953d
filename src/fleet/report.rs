//! The report of a consumer, and its stored form.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;

use super::NamedFields;
use crate::generated::report_capnp::report::Signatures;
use crate::generated::report_capnp::{report, trouble};
use crate::identifiers::{Attempt, DatasetId, Version};
use crate::log::Place;
use crate::schema::FieldsByType;
use crate::small_message::read_message;
use crate::store::ManifestReference;

/// Maximum length of a stored text, in characters.
const TEXT_LENGTH: usize = 512;
/// Maximum length of the named fields, in bytes. With five texts of four bytes a character, a report stays below its limit.
const FIELDS_LENGTH: usize = 5 << 10;

/// The account that a consumer gives of itself. Its texts are single lines; long ones are shortened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The name of the program, which all its instances share.
    pub name: String,
    /// The host. The pod in `HOLLOWCAST_POD` and the [part](Report::part) follow, if the consumer has them: `web-3 (pod shop-x7k2p) (part 3/16)`.
    pub host: String,
    /// The named ring; "" if there is none.
    pub ring: String,
    /// The place of the host in the fleet.
    pub place: Place,
    /// The dataset that the versions belong to.
    pub dataset: Option<DatasetId>,
    /// The served version; [`Version::NONE`] if there is none.
    pub version: Version,
    /// The latest trouble. It ends when the consumer serves a newer version.
    pub trouble: Option<Trouble>,
    /// The error of the last refresh, if that failed.
    pub last_error: Option<String>,
    /// The usual time between two reports.
    pub interval: Duration,
    /// The time since the start of the consumer.
    pub uptime: Duration,
}

/// The fields of a stored report that may be absent. Each is `None` or zero if it is missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Details {
    pub(super) checks_signatures: Option<bool>,
    /// The attempt that created the served version. Numbers repeat after a restore or a promotion, and in copies.
    pub(super) attempt: Option<Attempt>,
    /// The same for the version of the trouble.
    pub(super) trouble_attempt: Option<Attempt>,
    /// The shortest time between two new versions.
    pub(super) pace: Option<Duration>,
    /// The fields that the program reads.
    pub(super) named: Option<Arc<NamedFields>>,
    /// The time since the log last showed the served version as the target.
    pub(super) unconfirmed: Duration,
}

/// The trouble of a consumer with a version.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trouble {
    /// The version.
    pub version: Version,
    /// The kind of trouble.
    pub kind: TroubleKind,
    /// The reason.
    pub message: String,
}

/// The kind of a [`Trouble`]. Prints as `refused`, `died of` or `complained about`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TroubleKind {
    /// The version failed the consumer's test, or does not fit its handles, its indexes or its state directory.
    Refused,
    /// The process kept dying while it loaded the version, or after it showed it.
    Died,
    /// The program called [`Consumer::report_problem`](crate::Consumer::report_problem).
    Complained,
}

impl Report {
    /// Maximum length of a stored report, in bytes. A controller reads those of all consumers.
    pub const LIMIT: u64 = 16 << 10;

    /// Tells whether the consumer serves `version`, and not just one with its number (keeps semantics 35).
    pub(crate) fn serves(&self, details: &Details, version: &ManifestReference) -> bool {
        identifies(self.version, details.attempt, version)
    }

    /// Returns the trouble if it is about `version`, and not just about one with its number.
    pub(crate) fn trouble_with(&self, details: &Details, version: &ManifestReference) -> Option<&Trouble> {
        self.trouble.as_ref().filter(|trouble| identifies(trouble.version, details.trouble_attempt, version))
    }

    pub(super) fn encode(&self, details: &Details) -> Vec<u8> {
        let mut message = Builder::new_default();
        let mut root = message.init_root::<report::Builder<'_>>();
        root.set_name(line(&self.name));
        root.set_host(line(&self.host));
        root.set_ring(line(&self.ring));
        root.set_place(self.place.0);
        root.set_version(self.version.0);
        root.set_interval_ms(self.interval.as_millis() as u64);
        root.set_uptime_ms(self.uptime.as_millis() as u64);
        root.set_signatures(match details.checks_signatures {
            Some(true) => Signatures::Checked,
            Some(false) => Signatures::Unchecked,
            None => Signatures::Unknown,
        });
        root.set_attempt(details.attempt.map_or(0, |attempt| attempt.0));
        root.set_trouble_attempt(details.trouble_attempt.map_or(0, |attempt| attempt.0));
        root.set_pace_ms(details.pace.map_or(0, |pace| pace.as_millis().try_into().unwrap_or(u64::MAX)));
        root.set_unconfirmed_ms(details.unconfirmed.as_millis().try_into().unwrap_or(u64::MAX));
        if let Some(dataset) = self.dataset {
            root.set_dataset(&dataset.0);
        }
        if let Some(error) = &self.last_error {
            root.set_last_error(line(error));
        }
        if let Some(named) = details.named.as_ref().map(|named| named.shortened(FIELDS_LENGTH)) {
            root.set_named_fields(named.fields.to_json());
            root.set_reads_other_fields(named.is_partial);
            if named.needed.has_fields() {
                root.set_needed_fields(named.needed.to_json());
            }
            if !named.present.0.is_empty() {
                root.set_present_fields(named.present.to_json());
            }
        }
        if let Some(trouble) = &self.trouble {
            trouble.encode(root.init_trouble());
        }
        write_message_to_words(&message)
    }

    /// Decodes a report. Returns `None` if `bytes` are not valid.
    pub(super) fn decode(bytes: &[u8]) -> Option<(Self, Details)> {
        let message = read_message(bytes, Self::LIMIT as usize).ok()?;
        let root = message.get_root::<report::Reader<'_>>().ok()?;
        let checks_signatures = match root.get_signatures() {
            Ok(Signatures::Checked) => Some(true),
            Ok(Signatures::Unchecked) => Some(false),
            Ok(Signatures::Unknown) | Err(_) => None,
        };
        let report = Self {
            name: text(root.get_name())?,
            host: text(root.get_host())?,
            ring: text(root.get_ring())?,
            place: Place(root.get_place()),
            dataset: DatasetId::from_slice(root.get_dataset().ok()?),
            version: Version(root.get_version()),
            trouble: if root.has_trouble() { Some(Trouble::decode(root.get_trouble().ok()?)?) } else { None },
            last_error: text(root.get_last_error()).filter(|error| !error.is_empty()),
            interval: Duration::from_millis(root.get_interval_ms()),
            uptime: Duration::from_millis(root.get_uptime_ms()),
        };
        let [attempt, trouble_attempt] = [root.get_attempt(), root.get_trouble_attempt()]
            .map(|stored| (stored != 0).then_some(Attempt(stored)));
        let pace = Some(Duration::from_millis(root.get_pace_ms())).filter(|pace| !pace.is_zero());
        let named = fields(root.get_named_fields()).map(|named| {
            Arc::new(NamedFields {
                fields: named,
                is_partial: root.get_reads_other_fields(),
                needed: fields(root.get_needed_fields()).unwrap_or_default(),
                present: fields(root.get_present_fields()).unwrap_or_default(),
            })
        });
        let unconfirmed = Duration::from_millis(root.get_unconfirmed_ms());
        let details = Details { checks_signatures, attempt, trouble_attempt, pace, named, unconfirmed };
        Some((report, details))
    }
}

impl Trouble {
    pub(super) fn encode(&self, mut stored: trouble::Builder<'_>) {
        stored.set_version(self.version.0);
        stored.set_message(line(&self.message));
        stored.set_kind(match self.kind {
            TroubleKind::Refused => trouble::Kind::Refused,
            TroubleKind::Died => trouble::Kind::Died,
            TroubleKind::Complained => trouble::Kind::Complained,
        });
    }

    pub(super) fn decode(stored: trouble::Reader<'_>) -> Option<Self> {
        let kind = match stored.get_kind() {
            Ok(trouble::Kind::Refused) => TroubleKind::Refused,
            Ok(trouble::Kind::Died) => TroubleKind::Died,
            // The trouble of a later release must stop a rollout too.
            Ok(trouble::Kind::Complained) | Err(_) => TroubleKind::Complained,
        };
        Some(Self { version: Version(stored.get_version()), kind, message: text(stored.get_message())? })
    }
}

impl fmt::Display for Trouble {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} version {}: {}", self.kind, self.version, self.message)
    }
}

impl fmt::Display for TroubleKind {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Refused => "refused",
            Self::Died => "died of",
            Self::Complained => "complained about",
        })
    }
}

/// A report without an attempt counts by its number.
fn identifies(number: Version, attempt: Option<Attempt>, version: &ManifestReference) -> bool {
    number == version.version && attempt.is_none_or(|attempt| attempt == version.attempt)
}

fn fields(stored: capnp::Result<capnp::text::Reader<'_>>) -> Option<FieldsByType> {
    FieldsByType::from_json(stored.ok()?.to_str().ok()?)
}

fn text(stored: capnp::Result<capnp::text::Reader<'_>>) -> Option<String> {
    Some(line(stored.ok()?.to_str().ok()?))
}

/// Makes a text fit for a table in a terminal, and for the log.
fn line(text: &str) -> String {
    let mut letters = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    let mut line: String = letters.by_ref().take(TEXT_LENGTH).collect();
    line.extend(letters.next().map(|_| '…'));
    line
}
