//! Movies as bytes without pointers or padding, for rivals that store bytes. Fields are read in place.
//!
//! The order is year, title, genres, ratings. A byte with the length precedes each text and the list of genres. Numbers are big-endian.

use hollowcast_measure::generator::{Movie, Rating};
use serde_json::Value;

/// Packs everything but the key.
pub(crate) fn movie(movie: &Movie) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(160);
    bytes.extend(movie.year.to_be_bytes());
    push_text(&mut bytes, &movie.title);
    push_lists(&mut bytes, movie);
    bytes
}

/// Packs the key and then the rest.
pub(crate) fn with_key(record: &Movie) -> Vec<u8> {
    [&record.id.to_be_bytes()[..], &movie(record)].concat()
}

pub(crate) fn push_lists(bytes: &mut Vec<u8>, movie: &Movie) {
    bytes.push(movie.genres.len() as u8);
    movie.genres.iter().for_each(|genre| push_text(bytes, genre));
    movie.ratings.iter().for_each(|rating| push_rating(bytes, rating));
}

fn push_rating(bytes: &mut Vec<u8>, rating: &Rating) {
    bytes.extend(rating.user_id.to_be_bytes());
    bytes.extend(rating.score.to_be_bytes());
    bytes.extend(rating.timestamp.to_be_bytes());
}

pub(crate) fn push_text(bytes: &mut Vec<u8>, text: &str) {
    bytes.push(text.len() as u8);
    bytes.extend(text.as_bytes());
}

/// Packs any value, for `java/HollowReleases.java`: a letter for its kind, then a number, or a length of four bytes and the content.
pub(crate) fn push_json(bytes: &mut Vec<u8>, value: &Value) {
    let mut begin = |kind: u8, number: &[u8]| bytes.extend([kind].iter().chain(number));
    let length = |length: usize| (length as u32).to_be_bytes();
    match value {
        Value::Null => begin(b'n', &[]),
        Value::Bool(value) => begin(b'b', &[u8::from(*value)]),
        Value::Number(number) => match number.as_i64() {
            Some(integer) => begin(b'i', &integer.to_be_bytes()),
            None => begin(b'f', &number.as_f64().unwrap_or_default().to_be_bytes()),
        },
        Value::String(text) => {
            begin(b't', &length(text.len()));
            bytes.extend(text.as_bytes());
        }
        Value::Array(elements) => {
            begin(b'l', &length(elements.len()));
            elements.iter().for_each(|element| push_json(bytes, element));
        }
        Value::Object(members) => {
            begin(b'o', &length(members.len()));
            for (name, member) in members {
                push_json(bytes, &name.as_str().into());
                push_json(bytes, member);
            }
        }
    }
}

pub(crate) fn year(packed: &[u8]) -> u16 {
    u16::from_be_bytes([packed[0], packed[1]])
}

pub(crate) fn title(packed: &[u8]) -> &[u8] {
    &packed[3..][..packed[2].into()]
}
