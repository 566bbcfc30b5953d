//! A place in the topics, and its tags.

use std::fmt;
use std::time::SystemTime;

use hollowcast::internal::format::Tags;

use super::setup::Topic;

pub(super) const CLUSTER_TAG: &str = "kafka.cluster";
const CAUGHT_UP_TAG: &str = "kafka.caught_up_at";
/// Followed by `TYPE.TOPIC.NUMBER`.
const OFFSETS_TAG: &str = "kafka.offsets.";
/// As many offsets of 15 digits as a tag holds.
const PARTITIONS_PER_TAG: usize = 256;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) cluster: String,
    /// For each topic and partition, the offset of the next message.
    pub(super) offsets: Vec<Vec<i64>>,
    /// All messages from before this time are before the position.
    pub(super) caught_up: SystemTime,
}

impl Position {
    /// Reads the tags of a version. Returns `None` unless it has just these topics.
    pub(super) fn of(tags: &Tags, topics: &[Topic]) -> Option<Self> {
        let position = Self {
            cluster: tags.get(CLUSTER_TAG)?.clone(),
            offsets: topics.iter().map(|topic| offsets_of(tags, topic)).collect::<Option<_>>()?,
            caught_up: caught_up_of(tags)?,
        };
        let own = position.tags(topics);
        tags.keys().all(|name| !name.starts_with(OFFSETS_TAG) || own.contains_key(name)).then_some(position)
    }

    pub(super) fn tags(&self, topics: &[Topic]) -> Tags {
        let caught_up = humantime::format_rfc3339_millis(self.caught_up).to_string();
        let mut tags =
            Tags::from([(CLUSTER_TAG.into(), self.cluster.clone()), (CAUGHT_UP_TAG.into(), caught_up)]);
        for (topic, offsets) in topics.iter().zip(&self.offsets) {
            for (number, part) in offsets.chunks(PARTITIONS_PER_TAG).enumerate() {
                tags.insert(
                    tag(topic, number),
                    part.iter().map(i64::to_string).collect::<Vec<_>>().join(","),
                );
            }
        }
        tags
    }

    /// Yields topic, partition and distance for the partitions that both positions have.
    pub(super) fn distances<'p>(&'p self, to: &'p Self) -> impl Iterator<Item = (usize, usize, i64)> + 'p {
        self.offsets.iter().zip(&to.offsets).enumerate().flat_map(|(topic, (own, other))| {
            own.iter()
                .zip(other)
                .enumerate()
                .map(move |(partition, (own, other))| (topic, partition, other - own))
        })
    }
}

pub(super) fn offsets_of(tags: &Tags, topic: &Topic) -> Option<Vec<i64>> {
    let parts = (0..).map_while(|number| tags.get(&tag(topic, number)));
    let offsets = parts.flat_map(|part| part.split(',')).map(|offset| offset.parse().ok());
    offsets.collect::<Option<Vec<i64>>>().filter(|offsets| !offsets.is_empty())
}

pub(super) fn caught_up_of(tags: &Tags) -> Option<SystemTime> {
    humantime::parse_rfc3339(tags.get(CAUGHT_UP_TAG)?).ok()
}

fn tag(topic: &Topic, number: usize) -> String {
    format!("{OFFSETS_TAG}{}.{}.{number}", topic.type_name, topic.name)
}

impl fmt::Display for Position {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let offsets = || self.offsets.iter().flatten();
        write!(out, "{} offsets in {} partitions", offsets().sum::<i64>(), offsets().count())
    }
}

#[cfg(test)]
mod tests {
    use hollowcast::internal::format::MAX_TEXT_LENGTH;
    use hollowcast::schema::infer::InferenceOptions;

    use super::*;

    #[test]
    fn tags_hold_many_partitions_and_fit_only_their_own_topics() {
        let topic = |type_name: &str, name: &str| Topic {
            name: name.into(),
            type_name: type_name.into(),
            key: Vec::new(),
            options: InferenceOptions::default(),
            labels: Vec::new(),
            labels_of_columns: Vec::new(),
        };
        let topics = [topic("A", "a"), topic("B", "a.0")];
        let offsets = vec![(0..600).map(|partition| 999_999_999_999_999 - partition).collect(), vec![7]];
        let position = Position { cluster: "c".into(), offsets, caught_up: SystemTime::UNIX_EPOCH };
        let tags = position.tags(&topics);
        assert!(tags.values().all(|value| value.len() <= MAX_TEXT_LENGTH));
        assert_eq!(Position::of(&tags, &topics), Some(position));
        assert_eq!(Position::of(&tags, &topics[..1]), None);
        assert_eq!(Position::of(&tags, &[topic("A", "a"), topic("B", "b")]), None);
    }
}
