//! The macro behind `#[derive(hollowcast::Record)]`. Use it through the feature `derive` of `hollowcast`.
