//! Brings a mirror to one tail of its source. The order of the steps keeps it whole, wherever the process is killed or paused.

use std::mem::take;

use bytes::Bytes;

use super::error::Difference;
use super::lack::{Held, compare};
use super::source::{Relation, Source};
use super::versions::{self, Missing};
use super::{LONGEST_SKIP, Mirror, MirrorReport, entries};
use crate::environment::milliseconds;
use crate::error::Result;
use crate::identifiers::{Sequence, Version};
use crate::log::signature::Annex;
use crate::log::{LogEntry, Marker, Role, StoredEntry, TailObject};
use crate::omitted::{self, Omissions};
use crate::retention::stored::StoredPolicy;
use crate::rules;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;

/// The limit of a marker is at least so many entries above the tail. A promotion therefore also skips what the source has appended meanwhile.
pub(super) const MARGIN: u64 = 1_000_000;

/// One try to copy one tail.
pub(super) struct Round<'a> {
    pub(super) mirror: &'a Mirror,
    pub(super) source: &'a Source,
    /// The tail of the mirror.
    pub(super) own: Option<&'a StoredEntry>,
    /// Whether this process has completed a round for `own`. If not, the stores are listed.
    pub(super) is_complete: bool,
    pub(super) relation: Relation,
    /// It was read before the source.
    pub(super) marker: Marker,
}

impl Round<'_> {
    /// Returns the new marker and the report, or `None` if somebody else has changed the mirror meanwhile.
    pub(super) async fn run(&self) -> Result<Option<(Marker, MirrorReport)>> {
        let Self { mirror, source, relation, .. } = *self;
        let (to, tail) = (&mirror.to, &source.tail);
        let continued = self.own.filter(|_| relation == Relation::Continues).map(|own| &own.entry);
        let held = continued.filter(|_| self.is_complete);
        let is_changed = self.own.is_none_or(|own| own.bytes != tail.bytes);
        let is_unfinished = held.is_none() && self.is_unfinished().await?;

        let known = continued.map_or(Version::NONE, LogEntry::latest_version);
        let stored = held.map(|own| mirror.background.stored_of(own));
        let objects = stored.as_ref().map_or(Held::Listed, Held::Entry);
        let lack = compare(source, to, objects, known, mirror.accepts_replaced).await?;
        mirror.background.settle(&tail.entry, &lack.needed).await;
        let mut copied = versions::copy(&source.dataset, to, lack.needed, &*mirror.progress).await?;
        let new_log = is_unfinished || relation != Relation::Continues;
        let revisions = match is_changed || held.is_none() {
            true => {
                let seal = Annex::of(&tail.bytes).and_then(|annex| annex.rules());
                rules::missing(&source.dataset, to, seal, new_log).await?
            }
            false => Vec::new(),
        };

        let Some(marker) = self.renew_marker().await? else { return Ok(None) };
        self.write_rules(&revisions, false).await?;
        // Consumers do not need the omitted columns, so a failure must not hold a version up.
        if let Err(error) = self.write_omissions(copied.omissions.as_ref(), held.is_none()).await {
            tracing::warn!(%error, "the list of omitted columns is not copied");
        }
        if mirror.is_policy_due() {
            StoredPolicy::copy(&source.dataset, to, tail.entry.dataset).await?;
        }
        if is_changed && !self.write_tail().await? {
            return Ok(None);
        }
        if is_unfinished || matches!(relation, Relation::Replaced(_)) {
            entries::delete_between(to, Sequence(0), tail.entry.sequence).await?;
        }
        entries::fill_in(source, to, held.map(|own| own.sequence), &mut copied).await?;

        // A promotion that begins after this check finds the new tail, and so needs nothing below its floor.
        let deletes = held.is_none_or(|own| own.floor < tail.entry.floor);
        if deletes && Marker::read(to).await? != Some(marker) {
            return Ok(None);
        }
        if new_log {
            self.write_rules(&revisions, true).await?;
        }
        self.tell_readers(marker.generation, is_changed || held.is_none()).await?;
        let mut deleted = 0;
        if matches!(relation, Relation::Replaced(Difference::OtherDataset { .. })) {
            deleted += versions::delete(to, lack.others).await?;
        }
        if deletes {
            to.remove_stale_files();
            deleted += versions::delete_old(to, &tail.entry).await?;
        }
        let (mut later, mut lacking) = (lack.later, lack.awaited);
        if !mirror.follows {
            copied.add(versions::copy(&source.dataset, to, take(&mut later), &*mirror.progress).await?);
        }
        let is_complete = later.is_empty();
        lacking.extend(later.iter().filter_map(Missing::snapshot));
        // The newest one is the one that new hosts want.
        copied.add(mirror.background.resume([&source.dataset, to], lacking, later.pop()));
        let report = MirrorReport {
            entry: tail.entry.clone(),
            generation: marker.generation,
            confirmed_at: source.confirmed_at,
            is_changed,
            is_complete,
            is_replaced: relation != Relation::Continues,
            objects: copied.objects,
            bytes: copied.bytes,
            deleted,
        };
        Ok(Some((marker, report)))
    }

    /// Tells whether a process has ended while it replaced the log, of which entries and rules may be left.
    async fn is_unfinished(&self) -> Result<bool> {
        let object = TailObject::find(&self.mirror.to).await?.as_ref().and_then(TailObject::decode);
        Ok(object.is_some_and(|object| object.generation < self.marker.generation))
    }

    /// Makes sure that the marker has not changed, and that it allows the new tail.
    async fn renew_marker(&self) -> Result<Option<Marker>> {
        let (to, old, tail) = (&self.mirror.to, self.marker, self.source.tail.entry.sequence);
        let mut new = Marker { role: Role::Mirror, limit: limit_for(tail), ..old };
        // A replaced log may have had absurd numbers, above which no promotion is possible.
        if old.limit.0.saturating_sub(tail.0) < LONGEST_SKIP {
            new.limit = new.limit.max(old.limit);
        }
        if self.relation != Relation::Continues {
            new.generation = generation_after(self.source, old.generation);
        }
        Ok(match new == old {
            true => Marker::read(to).await?.filter(|found| *found == old),
            false => new.store(to).await?,
        })
    }

    /// Adds the revisions, or with `replaces` also overwrites and deletes others. The old tail may need these until it is replaced.
    async fn write_rules(&self, revisions: &[(u64, Option<Bytes>)], replaces: bool) -> Result<()> {
        let to = &self.mirror.to;
        for (number, bytes) in revisions {
            let path = to.path_of_rules(*number);
            match (bytes.clone(), replaces) {
                (Some(bytes), false) => _ = to.create_mirrored(&path, bytes).await?,
                (Some(bytes), true) => to.put_mirrored(&path, bytes).await?,
                (None, true) => to.delete_at(&path).await?,
                (None, false) => {}
            }
        }
        Ok(())
    }

    /// Stores the omitted columns that a copied manifest has `listed`. The first round of a process also reads those of the source.
    async fn write_omissions(&self, listed: Option<&(Version, Omissions)>, is_first: bool) -> Result<()> {
        let (Source { dataset, tail, .. }, to) = (self.source, &self.mirror.to);
        let id = tail.entry.dataset;
        let stored = if is_first { omitted::copy::read(dataset, id).await? } else { Omissions::default() };
        match listed {
            _ if !stored.is_blank() => omitted::copy::write(to, id, &stored).await,
            Some((_, listed)) => omitted::copy::write(to, id, listed).await,
            None => Ok(()),
        }
    }

    /// Returns false if another entry has the number.
    async fn write_tail(&self) -> Result<bool> {
        let (to, tail) = (&self.mirror.to, &self.source.tail);
        match (self.relation, self.own) {
            (Relation::Replaced(_), Some(own)) => {
                entries::replace(to, tail, own.entry.sequence).await.map(|()| true)
            }
            _ => Ok(to.create_mirrored(&to.path(&tail.entry.name()), tail.bytes.clone()).await?),
        }
    }

    async fn tell_readers(&self, generation: u64, announces: bool) -> Result<()> {
        let (to, Source { tail, confirmed_at, .. }) = (&self.mirror.to, self.source);
        let (sequence, entry) = (tail.entry.sequence, tail.bytes.clone());
        let object = TailObject { generation, confirmed_at: *confirmed_at, sequence, entry };
        to.put_mirrored(&to.path_of(TailObject::NAME), object.encode()).await?;
        if announces {
            self.mirror.announcer.tell_copied(tail).await;
        }
        Ok(())
    }
}

/// The marker of a new mirror of `source`.
pub(super) fn first_marker(source: &Source) -> Marker {
    let (generation, limit) = (generation_after(source, 0), limit_for(source.tail.entry.sequence));
    Marker { revision: 0, role: Role::Mirror, generation, limit }
}

fn limit_for(tail: Sequence) -> Sequence {
    Sequence((tail.0 / MARGIN + 2) * MARGIN)
}

/// The time makes it higher than that of a deleted mirror, which consumers may have followed at the same address.
fn generation_after(source: &Source, old: u64) -> u64 {
    let highest = old.max(source.marker.map_or(0, |marker| marker.generation));
    (highest + 1).max(milliseconds(source.dataset.environment().clock.now()))
}
