//! The measured programs.

mod file;
mod hash_map;
mod hollow;
mod hollowcast;
mod lmdb;
mod redb;
mod sqlite;

use std::path::Path;

use anyhow::Result;

use self::hollowcast::{Hollowcast, Order};
use crate::program::Program;
use file::FileInBucket;

/// Returns the programs in the order of their columns. `hollow` is the library of Netflix Hollow.
pub(crate) fn all(hollow: Option<&Path>) -> Result<Vec<Box<dyn Program>>> {
    let mut programs: Vec<Box<dyn Program>> =
        vec![Box::new(Hollowcast::new(Order::Hashed)?), Box::new(Hollowcast::new(Order::Sorted)?)];
    if let Some(library) = hollow {
        programs.push(Box::new(hollow::Hollow::start(library)?));
    }
    programs.push(Box::new(FileInBucket::<sqlite::Sqlite>::new()));
    programs.push(Box::new(FileInBucket::<lmdb::Lmdb>::new()));
    programs.push(Box::new(FileInBucket::<redb::Redb>::new()));
    programs.push(Box::new(hash_map::Maps::default()));
    Ok(programs)
}
