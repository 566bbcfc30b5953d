//! Movies as bytes without pointers or padding, for rivals that store bytes. Fields are read in place.
//!
//! The order is year, title, genres, ratings. A byte with the length precedes each text and the list of genres. Numbers are big-endian.

use hollowcast_measure::generator::{Movie, Rating};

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

pub(crate) fn push_rating(bytes: &mut Vec<u8>, rating: &Rating) {
    bytes.extend(rating.user_id.to_be_bytes());
    bytes.extend(rating.score.to_be_bytes());
    bytes.extend(rating.timestamp.to_be_bytes());
}

pub(crate) fn push_text(bytes: &mut Vec<u8>, text: &str) {
    bytes.push(text.len() as u8);
    bytes.extend(text.as_bytes());
}

pub(crate) fn year(packed: &[u8]) -> u16 {
    u16::from_be_bytes([packed[0], packed[1]])
}

pub(crate) fn title(packed: &[u8]) -> &[u8] {
    &packed[3..][..packed[2].into()]
}
