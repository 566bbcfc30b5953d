//! With the default budget, unused sections stay in proportion to the sections in use.

use super::*;
use crate::identifiers::{DatasetId, Sequence, Version};
use crate::schema::TypeFilter;

const URL: &str = "memory://trims/movies";
const MIB: usize = 1 << 20;

fn default_host() -> Host {
    Host::with_options(StateDirectoryOptions::default())
}

/// Adds 200 small sections that nobody uses, one every second.
fn churn(host: &Host) -> Vec<SectionName> {
    let add = |fill| {
        host.clock.advance(1);
        host.add(&section(16, fill))
    };
    (0..200).map(add).collect()
}

fn reservations(host: &Host) -> Reservations {
    Reservations::of(&host.directory, URL, &TypeFilter::all())
}

/// Records a version with one shard.
fn record(host: &Host, version: u64, [rows, keys]: [SectionName; 2]) {
    let mut state = crate::cache::served::tests::served_state(DatasetId([1; 16]));
    state.types[0].base = vec![ServedShard { rows, keys }];
    (state.manifest.version, state.sequence) = (Version(version), Sequence(version));
    let records = Records { directory: &host.directory, url: URL, dataset: state.dataset };
    records.write(&state, &TypeFilter::all()).unwrap();
}

#[test]
fn small_sections_do_not_pile_up_semantics_24() {
    let host = default_host();
    let names = churn(&host);
    let left = names.iter().filter(|name| host.has(**name)).count();
    assert!((64..=64 + 17).contains(&left), "{left}");
    assert!(names[200 - left..].iter().all(|name| host.has(*name)), "the newest sections are left");
    assert_eq!(host.files("segments").len(), 2 * left);
}

#[test]
fn an_explicit_budget_keeps_unused_sections() {
    let by_number = StateDirectoryOptions { budget_sections: 1000, ..StateDirectoryOptions::default() };
    for host in [Host::with_budget(1_000_000), Host::with_options(by_number)] {
        assert!(churn(&host).iter().all(|name| host.has(*name)));
    }
}

#[test]
fn the_recorded_and_the_previous_version_stay_without_a_process_semantics_24() {
    let host = default_host();
    let [first, second, compacted, third] =
        [1, 2, 3, 4].map(|fill| [24, 32].map(|bytes| host.add(&section(bytes, fill))));
    record(&host, 1, first);
    record(&host, 2, second);
    record(&host, 2, compacted);
    record(&host, 3, third);
    // A compaction of the current version does not make that version the previous one.
    let fourth = [24, 32].map(|bytes| host.add(&section(bytes, 5)));
    record(&host, 3, fourth);
    churn(&host);
    let stays = [first, second, compacted, third, fourth].map(|names| names.map(|name| host.has(name)));
    assert_eq!(stays, [[false; 2], [false; 2], [true; 2], [false; 2], [true; 2]]);
}

#[test]
fn the_version_of_a_dataset_that_was_created_again_is_no_longer_in_use() {
    for (url, stays) in [(URL, false), ("memory://trims/actors", true)] {
        let host = default_host();
        let names = [24, 32].map(|bytes| host.add(&section(bytes, 1)));
        record(&host, 1, names);
        host.directory.note_dataset_at(url, DatasetId([2; 16])).unwrap();
        churn(&host);
        assert_eq!(names.map(|name| host.has(name)), [stays; 2], "{url}");
    }
}

#[test]
fn mapped_and_reserved_sections_stay_with_the_other_form_of_their_rows() {
    let host = default_host();
    let [mapped, plain, packed, also_packed, unpacked, unused] =
        [1, 2, 3, 4, 5, 6].map(|fill| host.add(&section(24, fill)));
    let _segment = host.directory.find(&mapped).unwrap().unwrap();
    let store = SegmentStore::mapped(host.directory.clone());
    store.note_derived(unpacking_recipe(packed), plain);
    store.note_derived(unpacking_recipe(also_packed), unpacked);
    fs::remove_file(host.directory.segment_path(also_packed)).unwrap();
    reservations(&host).write(&Purpose::Producer, [plain, also_packed]);
    churn(&host);
    assert_eq!([mapped, plain, packed, unpacked].map(|name| host.has(name)), [true; 4]);
    assert!(!host.has(unused));
}

#[test]
fn reservations_end_with_their_download_or_after_thirty_days() {
    let host = default_host();
    let names = [1, 2, 3, 4].map(|fill| host.add(&section(24, fill)));
    reservations(&host).write(&Purpose::Producer, [names[0]]);
    reservations(&host).write(&Purpose::Pinned { name: String::new() }, [names[1]]);
    for file in host.files("reserved") {
        let file = fs::File::open(host.directory.path().join("reserved").join(file)).unwrap();
        file.set_modified(SystemTime::now() - Duration::from_hours(31 * 24)).unwrap();
    }
    reservations(&host).write(&Purpose::Snapshot, [names[2]]);
    Reservations::of(&host.directory, URL, &TypeFilter::only(["Actor"]))
        .write(&Purpose::Snapshot, [names[3]]);
    reservations(&host).end_downloads();
    churn(&host);
    assert_eq!(names.map(|name| host.has(name)), [true, false, false, true]);
}

#[test]
fn a_reservation_is_a_list_of_names_whose_damaged_lines_are_ignored() {
    let host = default_host();
    reservations(&host).write(&Purpose::Producer, [SectionName::of(b"")]);
    let path = host.directory.path().join("reserved").join(&host.files("reserved")[0]);
    let line = b"99aa06d3014798d86001c324468d497f-0\n";
    assert_eq!(fs::read(&path).unwrap(), line);
    fs::remove_file(&path).unwrap();
    fs::write(&path, [&b"\xff\0\n"[..], line, b"99aa"].concat()).unwrap();
    assert_eq!(host.directory.reserved_sections().unwrap(), [SectionName::of(b"")]);
}

mod busy {
    use super::*;

    #[test]
    fn unused_sections_take_half_the_bytes_of_those_in_use_or_16_mib_semantics_24() {
        for (used_mib, spare_mib) in [(4_u8, 16), (48, 24)] {
            let host = default_host();
            let map = |fill| add(&host.directory, &section(4 * MIB, fill)).unwrap();
            let _used: Vec<_> = (0..used_mib / 4).map(map).collect();
            for fill in 100..108 {
                host.clock.advance(1);
                drop(map(fill));
            }
            host.clock.advance(60);
            drop(host.directory.create(8).unwrap());
            assert_eq!(host.directory.used_bytes().unwrap() >> 20, u64::from(used_mib) + spare_mib);
        }
    }
}
