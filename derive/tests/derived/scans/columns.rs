//! When columns are built, what memory they take, and when they are freed.

use std::fs;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::Path;

use hollowcast::internal::prelude::*;
use hollowcast::state::CompactionThresholds;
use hollowcast::{ErrorKind, Record, Result};

use super::{Padded, Random, count, ids_of, matching, padded, query, start_without_plain_rows};
use crate::allocations::bytes_allocated_by;
use crate::{Fixture, waiting};

#[tokio::test]
async fn a_filter_builds_one_column_that_counts_as_resident() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish_packed(&padded((0..1000).map(|id| 5000 + id % 100))).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    assert!(state.get::<Padded<i32>>(7)?.is_some() && state.all::<Padded<i32>>()?.count() == 1000);
    assert_eq!((count(&state, &["id=7", "value>0"]), count(&state, &["note^=is"])), (1, 1000));
    assert_eq!(state.column_bytes(), 0);

    let (memory, resident) = (state.memory_bytes(), state.resident_bytes());
    assert_eq!(count(&state, &["value>=5090"]), 100);
    // A hundred values and null take 7 bits. Some slots are unused.
    let bytes = state.column_bytes();
    assert!((7 * 1000 / 8..8 * 1000 / 8).contains(&bytes), "{bytes}");
    assert_eq!((state.memory_bytes(), state.resident_bytes()), (memory, resident + bytes));
    assert_eq!(matching::<i32>(&state, "value", ..5001)?.len(), 10);
    assert_eq!((state.column_bytes(), state.tables()[0].lacks_plain_rows()), (bytes, true));
    Ok(())
}

#[tokio::test]
#[allow(clippy::many_single_char_names, reason = "the fields are alike")]
async fn the_columns_of_a_shard_take_at_most_a_quarter_of_its_size() -> Result<()> {
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct Numbers {
        #[hollowcast(key)]
        id: u32,
        a: u64,
        b: u64,
        c: u64,
        d: u64,
        e: u64,
        f: u64,
        is_even: bool,
    }
    let mut random = Random(2);
    let make = |id| {
        let mut next = || random.below(1 << 20) as u64;
        Numbers { id, a: next(), b: next(), c: next(), d: next(), e: next(), f: next(), is_even: id % 2 == 0 }
    };
    let (fixture, records) = (Fixture::new(), (0..3000).map(make).collect::<Vec<_>>());
    fixture.publish_packed(&records).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let (state, mut sizes) = (consumer.state(), Vec::new());
    for (at, name) in ["a", "b", "c", "d", "e", "f"].into_iter().enumerate() {
        let expected = records.iter().filter(|it| [it.a, it.b, it.c, it.d, it.e, it.f][at] < 99_999).count();
        assert_eq!(count(&state, &[&format!("{name}<99999")]), expected as u64);
        sizes.push(state.column_bytes());
    }
    let (budget, one) = (state.memory_bytes() / 4, sizes[0]);
    assert!(one > 0 && sizes[5] <= budget && sizes[5] + one > budget && sizes[4] == sizes[5], "{sizes:?}");
    assert_eq!(count(&state, &["is_even=true"]), 1500);
    assert!((sizes[5] + 1..=budget).contains(&state.column_bytes()), "a smaller column still fits");
    Ok(())
}

#[tokio::test]
async fn a_field_that_gets_no_column_is_tried_only_once() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish_packed(&padded((0..2000).map(|id| f64::from(id).sqrt()))).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    let search = || assert_eq!(matching::<f64>(&state, "value", 1..2).unwrap(), [1, 2, 3]);
    // A try collects the values of all records.
    let (first, second) = (bytes_allocated_by(search), bytes_allocated_by(search));
    assert!(first > 8 * 2000 && second < 2 * 2000, "{first}, then {second}");
    assert_eq!(state.column_bytes(), 0);
    Ok(())
}

#[tokio::test]
async fn texts_with_the_same_hash_are_told_apart() -> Result<()> {
    // Among so many texts, about 70 pairs have the same 16 bits.
    let (fixture, names) = (Fixture::new(), (0..3000).map(|id| format!("name {id}")));
    fixture.publish_packed(&padded(names.clone())).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    for (id, name) in (0..300).zip(names) {
        assert_eq!(matching::<String>(&state, "value", &name)?, [id]);
        assert_eq!(count(&state, &[&format!("value={name}")]), 1);
        assert_eq!(count(&state, &[&format!("value!={name}")]), 2999);
    }
    assert!(state.column_bytes() >= 2 * 3000);
    Ok(())
}

#[tokio::test]
async fn a_sort_builds_a_column_only_if_it_skips_many_matches() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish_packed(&padded((0..5000).map(|id| (id % 5 > 0).then_some(id % 1000)))).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    // With one thread, the second part is scanned after the first.
    let first = |filters: &[&str], field: &str| {
        let found = hollowcast::internal::workers::on_one_thread(|| {
            query(&state, filters).sort_by(&[field]).unwrap().limit(3).find()
        });
        found.map(|found| (ids_of(&found.rows), found.matches))
    };
    assert_eq!(count(&state, &["id<100"]), 100);
    let of_filter = state.column_bytes();
    assert_eq!((first(&["id<100"], "-value")?, state.column_bytes()), ((vec![99, 98, 97], 100), of_filter));
    assert_eq!(first(&[], "-value")?, (vec![999, 1999, 2999], 5000));
    assert_eq!(first(&["id>=2000"], "value")?, (vec![2001, 3001, 4001], 3000));
    assert!(state.column_bytes() > of_filter);
    Ok(())
}

#[tokio::test]
async fn columns_outlast_deltas_and_leave_memory_with_their_base() -> Result<()> {
    let (fixture, mut records) = (Fixture::new(), padded(0..1000));
    fixture.publish_packed(&records).await?;
    let thresholds = CompactionThresholds { base_records: 0, ..CompactionThresholds::default() };
    let (consumer, _folder) =
        start_without_plain_rows(fixture.consumer().compaction(thresholds).kept_states(0)).await?;
    assert_eq!(matching::<i32>(&consumer.read(), "value", 998..)?, [998, 999]);
    let (bytes, owner) = (consumer.read().column_bytes(), consumer.read().column_owners().remove(0));

    records.pop();
    fixture.publish_packed(&records).await?;
    consumer.refresh().await?;
    let held = consumer.state();
    assert!(bytes > 0 && held.column_bytes() == bytes);
    assert_eq!(matching::<i32>(&held, "value", 998..)?, [998]);

    fixture.publish_packed(&records[..700]).await?;
    consumer.refresh().await?;
    waiting::until(|| consumer.read().column_owners()[0] != owner).await;
    assert_eq!((consumer.read().column_bytes(), held.column_bytes()), (0, bytes));
    assert_eq!(matching::<i32>(&consumer.read(), "value", 699..)?, [699]);
    drop(held);
    waiting::until(|| !owner.is_alive()).await;
    Ok(())
}

/// The child of a fork does this with the states that it leaks.
#[tokio::test]
async fn columns_can_be_dropped_while_other_threads_build_and_read_them() -> Result<()> {
    let fixture = Fixture::new();
    fixture.publish_packed(&padded(0..500)).await?;
    let (consumer, _folder) = start_without_plain_rows(fixture.consumer()).await?;
    let state = consumer.state();
    assert_eq!(count(&state, &["value<3"]), 3);
    let (bytes, owner) = (state.column_bytes(), state.column_owners().remove(0));
    let search = || {
        for _ in 0..30 {
            assert_eq!(matching::<i32>(&state, "value", ..3).unwrap(), [0, 1, 2]);
            assert!([0, bytes].contains(&state.column_bytes()), "a field has one column");
            owner.drop_columns();
        }
    };
    std::thread::scope(|threads| (0..3).for_each(|_| _ = threads.spawn(search)));
    assert!(bytes > 0 && state.column_bytes() == 0);
    Ok(())
}

#[tokio::test]
async fn a_damaged_row_is_an_error_and_leaves_no_column() -> Result<()> {
    #[derive(Record)]
    #[hollowcast(name = "Item")]
    struct OnlyNumber {
        value: i32,
    }
    let fixture = Fixture::new();
    fixture.publish_packed(&padded(0..500)).await?;
    let (consumer, folder) = start_without_plain_rows(fixture.consumer()).await?;
    waiting::until(|| !consumer.is_unpacking()).await;
    let state = consumer.state();
    assert_eq!(damage_first_blocks(folder.path()), 1);
    assert_eq!(query(&state, &["value<0"]).limit(0).find().unwrap_err().kind(), ErrorKind::Corrupt);
    assert_eq!(matching::<i32>(&state, "value", ..0).unwrap_err().kind(), ErrorKind::Corrupt);
    assert!(state.all::<OnlyNumber>()?.any(|item| item.is_err()));
    assert!((0..500).any(|id| state.get::<OnlyNumber>(id).is_err()));
    assert_eq!((state.column_bytes(), state.tables()[0].lacks_plain_rows()), (0, true));
    Ok(())
}

/// Lets the first 32 rows of each packed section below `path` begin beyond its end. Returns the number of sections.
fn damage_first_blocks(path: &Path) -> usize {
    if path.is_dir() {
        return fs::read_dir(path).unwrap().map(|entry| damage_first_blocks(&entry.unwrap().path())).sum();
    }
    let bytes = fs::read(path).unwrap_or_default();
    if bytes.get(8..16) != Some(&[0, 0, 0, 0, 4, 0, 0, 0]) {
        return 0;
    }
    let half = |at: usize| u32::from_le_bytes(bytes[4 * at..][..4].try_into().unwrap());
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).unwrap();
    let file = fs::File::options().write(true).open(path).unwrap();
    file.write_all_at(&[0x7F; 4], u64::from(8 * (6 + half(8) + half(9) + half(10)))).unwrap();
    1
}
