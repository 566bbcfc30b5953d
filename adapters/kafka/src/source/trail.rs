//! What a version has seen of a topic, so that a replay does not undo its deletions.
//!
//! Kafka compacts by bytes and partition. If a key has changed either, its old message outlives the tombstone. No list of deleted keys is
//! needed to recognise such a message: the newest version has seen it, and lacks its key. That conclusion is wrong only if the message was
//! skipped, or if the topic was created anew. A trail rules out both, in a bounded space.

use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

use hollowcast::internal::format::{MAX_TAGS, Tags};
use serde::{Deserialize, Serialize};

use super::long_tag;
use super::message::Message;
use super::position::{caught_up_of, offsets_of};
use super::setup::Topic;

/// Followed by a number. These tags are the pieces of a JSON object, which has the trail of each type.
pub(super) const TRAIL_TAG: &str = "kafka.trail.";
/// The tags that the feed adds.
const RESERVED_TAGS: usize = 4;
const MAX_LANDMARKS: usize = 8;
/// A partition gets another landmark when its offset has grown by this factor.
const LANDMARK_GROWTH: i64 = 4;
const MAX_SKIPPED_RANGES: usize = 32;
/// The time by which the last message of a version usually follows its time of catching up.
const USUAL_LEAD: Duration = Duration::from_secs(5);

/// A partition and an offset.
pub(super) type Place = (i32, i64);

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Trail {
    /// For each partition, the offset of the next message. The position has the tags for them.
    #[serde(skip)]
    pub(super) offsets: Vec<i64>,
    /// No message before the offsets is younger.
    newest_ms: i64,
    /// They stay until the next replay, because the feed may meanwhile follow a new topic without noticing.
    landmarks: Vec<Landmark>,
    /// The first and last places of ranges that contain all skipped messages, in their order.
    skipped: Vec<(Place, Place)>,
}

/// The place of a message, its fingerprint, and a time that no message before it in the partition exceeds.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Landmark(Place, u32, i64);

/// The latest of some messages of a topic.
#[derive(Clone, Default)]
pub(super) struct Tips {
    newest_ms: i64,
    /// For each partition, the offset and the fingerprint of the last message with a key.
    last: BTreeMap<i32, (i64, u32)>,
}

impl Tips {
    pub(super) fn note(&mut self, message: &Message) {
        self.newest_ms = self.newest_ms.max(message.timestamp_ms);
        if let Some(fingerprint) = fingerprint(message) {
            self.last.insert(message.partition, (message.offset, fingerprint));
        }
    }
}

fn fingerprint(message: &Message) -> Option<u32> {
    (!message.key.is_empty()).then_some(message.identity as u32 ^ message.timestamp_ms as u32)
}

impl Trail {
    /// Reads the trails of a version. A version without them may have skipped any message if the source `skips`.
    pub(super) fn all_of(tags: &Tags, topics: &[Topic], skips: bool) -> Vec<Self> {
        let mut stated: BTreeMap<String, Self> =
            serde_json::from_str(&long_tag::read(tags, TRAIL_TAG)).unwrap_or_default();
        let of_topic = |topic: &Topic| {
            let offsets = offsets_of(tags, topic)?;
            if let Some(trail) = stated.remove(&topic.type_name) {
                return Some(Self { offsets, ..trail });
            }
            let newest = caught_up_of(tags)?.duration_since(UNIX_EPOCH).ok()? + USUAL_LEAD;
            let read = (0..).zip(&offsets).filter(|(_, next)| skips && **next > 0);
            let skipped = read.map(|(partition, next)| ((partition, 0), (partition, next - 1))).collect();
            let newest_ms = newest.as_millis() as i64;
            Some(Self { offsets, newest_ms, landmarks: Vec::new(), skipped: joined(skipped) })
        };
        topics.iter().map(of_topic).map(Option::unwrap_or_default).collect()
    }

    /// Adds the trails to the tags of a position, if there is room.
    pub(super) fn state_all(trails: &[Self], topics: &[Topic], tags: &mut Tags) {
        let named: BTreeMap<_, _> = topics.iter().map(|topic| &topic.type_name).zip(trails).collect();
        let json = serde_json::to_string(&named).expect("trails can be written to memory");
        let pieces = long_tag::parts(TRAIL_TAG, &json);
        if tags.len() + pieces.len() + RESERVED_TAGS <= MAX_TAGS {
            tags.extend(pieces);
        }
    }

    /// Moves on to `offsets`, past the messages that have these tips.
    pub(super) fn advance(&mut self, offsets: &[i64], tips: &Tips) {
        offsets.clone_into(&mut self.offsets);
        self.newest_ms = self.newest_ms.max(tips.newest_ms);
        // Half of the room is left for later versions.
        let limit = if self.landmarks.is_empty() { MAX_LANDMARKS / 2 } else { MAX_LANDMARKS };
        for (&partition, &(offset, fingerprint)) in &tips.last {
            let is_near =
                |&Landmark((of, at), ..): &Landmark| of == partition && offset / LANDMARK_GROWTH <= at;
            if self.landmarks.len() < limit && !self.landmarks.iter().any(is_near) {
                self.landmarks.push(Landmark((partition, offset), fingerprint, self.newest_ms));
            }
        }
    }

    pub(super) fn skip(&mut self, places: &[Place]) {
        let ranges = self.skipped.iter().copied().chain(places.iter().map(|place| (*place, *place)));
        self.skipped = joined(ranges.collect());
    }

    fn has_passed(&self, message: &Message) -> bool {
        self.offsets.get(message.partition as usize).is_some_and(|next| message.offset < *next)
    }

    /// Tells whether the version has taken account of a message.
    pub(super) fn has_seen(&self, message: &Message) -> bool {
        let place = (message.partition, message.offset);
        self.has_passed(message)
            && !self.skipped.iter().any(|(first, last)| (*first..=*last).contains(&place))
    }

    /// Tells whether the version has passed the place of a message in another topic of the same name.
    pub(super) fn is_foreign(&self, message: &Message) -> bool {
        let contradicts = |&Landmark((partition, offset), known, newest_ms): &Landmark| {
            let differs = || message.offset == offset && fingerprint(message).is_some_and(|own| own != known);
            partition == message.partition
                && message.offset <= offset
                && (message.timestamp_ms > newest_ms || differs())
        };
        self.has_passed(message)
            && (message.timestamp_ms > self.newest_ms || self.landmarks.iter().any(contradicts))
    }

    /// Tells whether the trail leads beyond the ends of the partitions.
    pub(super) fn exceeds(&self, ends: &[i64]) -> bool {
        self.offsets.len() > ends.len() || self.offsets.iter().zip(ends).any(|(next, end)| next > end)
    }
}

/// Sorts ranges, and joins those that touch. If too many are left, it also joins the nearest ones.
fn joined(mut ranges: Vec<(Place, Place)>) -> Vec<(Place, Place)> {
    let gap = |end: Place, start: Place| (start.0.saturating_sub(end.0), start.1.saturating_sub(end.1));
    let join = |ranges: &mut Vec<(Place, Place)>, widest| {
        ranges.dedup_by(|next, range| {
            let is_near = gap(range.1, next.0) <= widest;
            range.1 = if is_near { range.1.max(next.1) } else { range.1 };
            is_near
        });
    };
    ranges.sort_unstable();
    join(&mut ranges, (0, 1));
    if ranges.len() > MAX_SKIPPED_RANGES {
        let mut gaps: Vec<_> = ranges.windows(2).map(|pair| gap(pair[0].1, pair[1].0)).collect();
        gaps.sort_unstable();
        join(&mut ranges, gaps[gaps.len() - MAX_SKIPPED_RANGES]);
    }
    ranges
}

#[cfg(test)]
mod tests {
    use hollowcast::schema::infer::InferenceOptions;

    use super::super::key::KeyPart;
    use super::super::message::Body;
    use super::*;

    fn message((partition, offset): Place, timestamp_ms: i64, identity: u128) -> Message {
        let key = vec![KeyPart { name: String::new(), cell: identity.to_string(), is_text: false }];
        let (other_key, kinds, body) = (Vec::new(), [None, None], Body::Deletion);
        Message { topic: 0, partition, offset, timestamp_ms, identity, key, other_key, kinds, body }
    }

    fn pass(trail: &mut Trail, message: &Message) {
        let mut tips = Tips::default();
        tips.note(message);
        trail.advance(&[message.offset + 1], &tips);
    }

    #[test]
    fn a_new_topic_is_recognised_after_the_feed_has_followed_it() {
        let mut trail = Trail::default();
        pass(&mut trail, &message((0, 9), 100, 1));
        (10..100_000).for_each(|offset| pass(&mut trail, &message((0, offset * offset), 900, 2)));
        assert_eq!(trail.landmarks.len(), MAX_LANDMARKS);
        assert!(!trail.is_foreign(&message((0, 9), 100, 1)) && !trail.is_foreign(&message((0, 3), 50, 7)));
        assert!(trail.is_foreign(&message((0, 3), 800, 7)) && trail.is_foreign(&message((0, 9), 100, 7)));
        assert!(!trail.is_foreign(&message((1, 0), 1000, 7)));
    }

    #[test]
    fn many_skipped_messages_take_few_ranges_and_none_counts_as_seen() {
        let mut trail = Trail { offsets: vec![10_000_000; 3], ..Trail::default() };
        let places: Vec<_> = (0..3000).map(|number| (number % 3, i64::from(number * number))).collect();
        places.chunks(7).for_each(|places| trail.skip(places));
        assert!(trail.skipped.len() <= MAX_SKIPPED_RANGES);
        assert!(places.iter().all(|place| !trail.has_seen(&message(*place, 0, 0))));
        assert!(trail.has_seen(&message((1, 9_999_999), 0, 0)));
    }

    /// The tags are a sample of the stored format.
    #[test]
    fn tags_are_read_with_and_without_a_trail() {
        let (name, type_name, options) = ("items".into(), "Item".into(), InferenceOptions::default());
        let topics = [Topic {
            name,
            type_name,
            key: Vec::new(),
            options,
            labels: Vec::new(),
            labels_of_columns: Vec::new(),
        }];
        let older = [("kafka.offsets.Item.items.0", "8"), ("kafka.caught_up_at", "1970-01-01T00:01:00.000Z")];
        let older: Tags = older.into_iter().map(|(name, value)| (name.into(), value.into())).collect();
        let seen = |tags, skips| {
            let trail = Trail::all_of(tags, &topics, skips).remove(0);
            [2, 3, 8].map(|offset| trail.has_seen(&message((0, offset), 0, 0)))
        };
        assert_eq!((seen(&older, false), seen(&older, true)), ([true, true, false], [false; 3]));
        let (mut newer, mut written) = (older.clone(), older.clone());
        let trail = r#"{"Item":{"newest_ms":70,"landmarks":[[[0,7],5,70]],"skipped":[[[0,3],[0,4]]]}}"#;
        newer.insert("kafka.trail.0".into(), trail.into());
        assert_eq!(seen(&newer, true), [true, false, false]);
        Trail::state_all(&Trail::all_of(&newer, &topics, true), &topics, &mut written);
        assert_eq!(written, newer);
    }
}
