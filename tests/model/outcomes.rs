//! The expected outcome of a cycle, and its comparison with the actual one.

use hollowcast::identifiers::Fingerprint;
use hollowcast::internal::format::Tags;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{CycleKind, CycleOptions, CycleOutcome};
use hollowcast::state::Table;
use hollowcast::{Error, ErrorKind};

use super::chain::Chain;
use super::content::{Content, Counts, KnownVersion};
use super::editions::SchemaForm;
use super::kind::Growth;
use super::value::Value;

/// The expected version.
pub(crate) struct Expected {
    pub(crate) content: Content,
    pub(crate) form: SchemaForm,
    pub(crate) tags: Tags,
    pub(crate) kind: CycleKind,
    pub(crate) is_held_back: bool,
    /// The growths of the version that a rollback restores.
    pub(crate) restored: Option<Vec<Option<Growth>>>,
}

impl Expected {
    /// The version of a full cycle with these options, which publishes `content` with a schema of `form`.
    pub(crate) fn of(content: &Content, form: SchemaForm, options: &CycleOptions) -> Self {
        let (tags, is_held_back) = (options.tags.clone(), options.hold_back.is_some());
        Self { content: content.clone(), form, tags, kind: CycleKind::Full, is_held_back, restored: None }
    }
}

impl Chain {
    /// Random options for a cycle that is a break, or is not.
    pub(crate) fn options(&mut self, is_break: bool) -> CycleOptions {
        CycleOptions {
            tags: self.tags(),
            accept_break: self.choices.chance(if is_break { 80 } else { 10 }),
            hold_back: self.hold_back(),
            ..CycleOptions::default()
        }
    }

    /// Compares the outcome of a cycle with the expected version, and remembers the version.
    pub(crate) fn expect(&mut self, outcome: Result<CycleOutcome, Error>, expected: Expected) {
        let Expected { content, form, tags, kind, is_held_back, restored } = expected;
        let growths = self.growths_of_next(form, restored.as_deref());
        let drops = self.growths_before(form).iter().zip(&growths).any(|(before, after)| before > after);
        let (before, is_break) = (self.baseline(form), self.is_break(form));
        if let Err(error) = &outcome
            && self.is_mixed(error, form)
        {
            assert!(!matches!(kind, CycleKind::Rollback(_)), "{error}");
            self.tally.count("refused a partly populated field");
            return self.check_producer("failing");
        }
        let outcome = outcome.unwrap_or_else(|error| panic!("version {}: {error}", self.newest() + 1));
        // A producer that begins or ceases to fill a field publishes that, even with the same records.
        let unfilled = self.producer().unfilled_fields();
        let has_new_list = !unfilled.iter().eq(self.unfilled.iter());
        self.unfilled = unfilled;
        self.check_unfilled(&content, form);
        assert_eq!(
            matches!(outcome, CycleOutcome::Unchanged(_)),
            !is_break && !drops && !has_new_list && before == content,
            "{outcome:?}"
        );
        let CycleOutcome::Published(publication) = outcome else {
            assert_eq!(outcome.version().0, self.newest());
            self.tally.count("unchanged");
            self.expect_hold_of_rollback(kind, is_held_back);
            return self.check_producer("changing nothing");
        };
        assert_eq!(!publication.dropped_types.is_empty() && !is_break, drops);
        assert_eq!(publication.version.0, self.newest() + 1);
        for (name, records, counts) in &publication.types {
            let number = self.editions.edition(form).shape.find(name);
            let counts = Counts { added: counts.added, removed: counts.removed, changed: counts.changed };
            assert_eq!(*records, content.0[number].len() as u64, "records of {name}");
            assert_eq!(counts, Counts::between(&before.0[number], &content.0[number]), "counts of {name}");
        }
        assert_eq!(publication.bytes.delta.is_none(), is_break || self.versions.is_empty());
        let form = self.form_of_next(form);
        let fingerprint = self.producer().state().fingerprint();
        for other in self.versions.iter().filter(|other| other.form.edition == form.edition) {
            let number = other.number;
            assert_eq!(other.fingerprint == fingerprint, other.content == content, "like version {number}");
        }
        self.tally.count("published");
        if publication.bytes.snapshot.is_some() {
            self.tally.count("published with snapshot");
        }
        if is_break {
            self.tally.count("break published");
        } else if self.versions.last().is_some_and(|version| version.form.growth < form.growth) {
            self.tally.count("grown");
        }
        self.editions.remember(form, &content);
        let (number, reference) = (self.newest() + 1, publication.manifest);
        let type_fingerprints = self.type_fingerprints(form);
        let has_snapshot = publication.bytes.snapshot.is_some();
        self.versions.push(KnownVersion {
            number,
            content,
            form,
            growths,
            is_break,
            is_readable: true,
            has_snapshot,
            tags,
            unfilled: self.unfilled.clone(),
            reference,
            fingerprint,
            type_fingerprints,
        });
        if is_held_back || !matches!(kind, CycleKind::Rollback(_)) {
            self.targets.follow(self.versions.len() - 1, is_held_back, &mut self.tally);
        }
        self.expect_hold_of_rollback(kind, is_held_back);
        self.check_producer("publishing");
    }

    fn expect_hold_of_rollback(&mut self, kind: CycleKind, is_held_back: bool) {
        if let CycleKind::Rollback(version) = kind {
            let restored =
                self.versions.iter().position(|known| known.number == version.0).expect("it is known");
            self.targets.roll_back(restored, self.versions.len() - 1, is_held_back);
        }
    }

    /// Whether a cycle was refused because only some records would have a field. That takes two different growths.
    fn is_mixed(&self, error: &Error, form: SchemaForm) -> bool {
        let is_older = self.versions.iter().any(|version| version.form.growth > form.growth);
        error.to_string().contains("all records must have them or none")
            && (is_older || self.unfilled.has_fields())
    }

    /// Checks that no record has a value in an unfilled field that cannot be null (semantics 38).
    fn check_unfilled(&self, content: &Content, form: SchemaForm) {
        fn has_weight(value: &Value) -> bool {
            match value {
                Value::List(elements) => elements.iter().any(has_weight),
                Value::Struct(members) => members.get(2).is_some_and(|weight| *weight != Value::Int(0)),
                _ => false,
            }
        }
        let names = self.unfilled.names();
        for (shape, records) in self.editions.edition(form).shape.types.iter().zip(&content.0) {
            for record in records.values() {
                for (field, value) in shape.fields.iter().zip(&record.0[shape.key.fields().len()..]) {
                    let name = format!("{}.{}", shape.name, field.name);
                    let is_unfilled = field.absent() != Value::Null && names.contains(&name[..]);
                    assert!(
                        !is_unfilled || *value == field.absent(),
                        "{name} is unfilled, but has {value:?}"
                    );
                    assert!(!names.contains("Part.weight") || !has_weight(value), "{name} has a weight");
                }
            }
        }
    }

    /// The fingerprints of all types in the producer's state.
    fn type_fingerprints(&mut self, form: SchemaForm) -> Vec<Fingerprint> {
        let (names, state) = (self.editions.edition(form).names(), self.producer().state());
        let tables = names.iter().map(|name| state.table(name));
        tables.map(|table| table.map_or(Fingerprint::default(), Table::fingerprint)).collect()
    }

    pub(crate) fn expect_break_refusal(&mut self, outcome: Result<CycleOutcome, Error>, message: &str) {
        self.expect_refusal(outcome, message);
        self.tally.count("break refused");
    }

    pub(crate) fn expect_refusal(&mut self, outcome: Result<CycleOutcome, Error>, message: &str) {
        let error = outcome.expect_err(message);
        assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
        assert!(error.to_string().contains(message), "{error}");
        self.check_producer("failing");
        self.tally.count("refused");
    }

    fn tags(&mut self) -> Tags {
        let mut tags = Tags::new();
        if self.choices.chance(50) {
            tags.insert("step".to_owned(), self.choices.below(5).to_string());
        }
        tags
    }
}
