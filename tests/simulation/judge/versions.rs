//! Each version has the content that its producer stated, and stays loadable while it is kept.

use hollowcast::internal::format::{Manifest, Tags};
use hollowcast::internal::log::{LogEntry, ManifestReference};
use hollowcast::internal::store::ObjectName;
use hollowcast::internal::unfilled::UNFILLED;
use hollowcast::producer::CycleOptions;
use hollowcast::{State, Version};

use super::Judge;
use crate::model::content::{Content, KnownVersion};
use crate::model::editions::SchemaForm;

/// The version that a cycle is about to publish.
pub(crate) struct Intent {
    pub(crate) form: SchemaForm,
    pub(crate) content: Content,
    pub(crate) options: CycleOptions,
}

/// A tag that tells the programs how to treat a version.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Quality {
    Good,
    /// The producer's validator refuses it.
    Invalid,
    /// Picky consumers refuse it.
    Unacceptable,
    /// Consumers complain about it.
    Harmful,
    /// It is good, and its cycle began after the faults had stopped.
    Last,
}

impl Quality {
    /// The tags of a version. The `label` of its cycle tells it from others with the same number.
    pub(crate) fn tags(self, label: &str) -> Tags {
        Tags::from([("quality".to_owned(), format!("{self:?}")), ("cycle".to_owned(), label.to_owned())])
    }

    pub(crate) fn is_in(self, tags: &Tags) -> bool {
        tags.get("quality") == Some(&format!("{self:?}"))
    }
}

/// A version in the chain.
pub(super) struct Published {
    /// The position from which on the store lacks it, because the dataset was deleted or restored from a backup.
    pub(super) lost_at: Option<usize>,
    pub(super) known: KnownVersion,
    /// Its manifest and its deltas.
    objects: Vec<ObjectName>,
}

impl Judge {
    /// Finds a version of the current dataset.
    pub(crate) fn current(&self, version: Version) -> Option<&KnownVersion> {
        let in_chain = self.versions.iter().filter(|published| published.lost_at.is_none());
        in_chain.map(|published| &published.known).rfind(|known| known.number == version.0)
    }

    /// Finds the version that a state claims to be, by its number and the label of its cycle.
    pub(super) fn published(&self, host: &str, state: &State) -> &Published {
        let is_it = |known: &KnownVersion| known.number == state.version().0 && known.tags == *state.tags();
        let published = self.versions.iter().rfind(|published| is_it(&published.known));
        published
            .unwrap_or_else(|| panic!("{host} shows version {}, which is not in the log", state.version()))
    }

    /// Whether a producer has published since the faults stopped.
    pub(crate) fn has_last_version(&self) -> bool {
        self.versions.last().is_some_and(|newest| Quality::Last.is_in(&newest.known.tags))
    }

    /// Expects that a cycle publishes `intent` or nothing.
    pub(crate) fn intend(&mut self, intent: Intent) {
        self.intents.insert(intent.options.message.clone(), intent);
    }

    /// Compares a state with the plain maps of its version, by a scan and by lookups of all keys.
    pub(crate) fn check_state(&self, host: &str, state: &State) {
        self.editions.check(state, &self.published(host, state).known, host);
    }

    pub(super) fn manifest_of(&self, reference: ManifestReference) -> Manifest {
        self.expect_object(reference.name());
        Manifest::decode(&self.objects[&reference.name()], &reference).unwrap()
    }

    /// Checks the commit that follows the tail, and records its version.
    pub(super) fn committed(&mut self, entry: &LogEntry) {
        let (reference, before) = (entry.latest.unwrap(), self.tail().unwrap());
        let version = reference.version;
        let manifest = self.manifest_of(reference);
        assert!(manifest.parent == before.latest, "R3: version {version} does not build on the newest one");
        let Intent { form, content, options } = &self.intents[&manifest.message];
        assert!(!Quality::Invalid.is_in(&options.tags), "version {version} was refused, but is in the log");
        let moves = entry.targets.iter().any(|target| target.manifest == entry.latest);
        assert!(
            !moves || options.hold_back.is_none(),
            "R8: version {version} is held back, but moves a ring"
        );
        let fingerprint_of =
            |name: &String| manifest.types.iter().find(|of| of.name == *name).unwrap().fingerprint;
        let known = KnownVersion {
            number: version.0,
            content: content.clone(),
            form: *form,
            growths: vec![Some(form.growth); content.0.len()],
            is_break: manifest.is_break(),
            is_readable: true,
            has_snapshot: entry.snapshots.iter().any(|snapshot| snapshot.version == version),
            tags: options.tags.clone(),
            unfilled: UNFILLED.read(&manifest.tags),
            reference,
            fingerprint: manifest.types.iter().map(|summary| summary.fingerprint).sum(),
            type_fingerprints: self.editions.edition(*form).names().iter().map(fingerprint_of).collect(),
        };
        let deltas = manifest.delta.iter().chain(&manifest.reverse_delta);
        let objects =
            deltas.map(|blob| ObjectName::parse(&blob.name).unwrap()).chain([reference.name()]).collect();
        if self.versions.iter().any(|published| published.known.number == version.0) {
            self.trace.count(&entry.writer, "log: number repeated");
        }
        self.versions.push(Published { lost_at: None, known, objects });
        self.took_effect(&manifest.message);
        if manifest.restores.is_some() {
            self.trace.count(&entry.writer, "log: rollback");
        }
    }

    /// Checks that the store has the tail, and for each kept version its objects and a route from a snapshot.
    pub(super) fn check_reachable(&self) {
        let Some(tail) = self.tail() else { return };
        self.expect_object(tail.name());
        tail.snapshots.iter().for_each(|snapshot| self.expect_object(snapshot.name()));
        let is_kept =
            |version: &&Published| version.lost_at.is_none() && version.known.number >= tail.floor.0;
        for Published { known, objects, .. } in self.versions.iter().filter(is_kept) {
            // No kept version is reached through the deltas of the oldest one.
            let is_needed = |name: &&ObjectName| {
                known.number > tail.floor.0 || matches!(name, ObjectName::Manifest { .. })
            };
            objects.iter().filter(is_needed).for_each(|name| self.expect_object(*name));
            if known.is_break || known.number == tail.floor.0 {
                let has_snapshot = tail.snapshots.iter().any(|snapshot| snapshot.version.0 == known.number);
                assert!(has_snapshot, "R6: no route leads to version {}", known.number);
            }
        }
    }

    fn expect_object(&self, name: ObjectName) {
        assert!(self.objects.contains_key(&name), "the log needs the deleted object {name}");
    }
}
