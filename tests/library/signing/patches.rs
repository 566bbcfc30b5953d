//! A process with keys expands patches only onto sections that digests have verified, and finds expansions only by digests.

use std::fs;
use std::path::Path;

use hollowcast::Version;
use hollowcast::consumer::{Memory, Packing};
use hollowcast::internal::loader::{Chain, Loaded, VersionLoader};
use hollowcast::producer::{CycleOptions, Deltas};

use super::site::{OWNER, Site, consumer, producer, publish, served};
use crate::support::cities::{cities, upsert};
use crate::support::packing::{folder_on_disk, packed};

/// The names of the sections that the notes of a state directory lead to.
fn expansions(directory: &Path) -> Vec<String> {
    let notes = fs::read_dir(directory.join("derived")).unwrap();
    let notes = notes.map(|note| fs::read_to_string(note.unwrap().path()).unwrap());
    notes.map(|note| note.split_whitespace().nth(1).unwrap().to_owned()).collect()
}

/// Unpacked rows would have notes too.
async fn with_plain_snapshots() -> Site {
    Site::with(|builder| builder.packed_snapshots(false)).await
}

#[tokio::test]
async fn a_process_with_keys_has_expansions_of_its_own_that_are_named_by_digests() {
    let site = with_plain_snapshots().await;
    let keyless = consumer(&site.keyless()).memory(site.host("a")).start().await.unwrap();
    let checked = site.start("a").await.unwrap();
    publish(producer(&site.signing(OWNER)).deltas(Deltas::Fields), "three").await.unwrap();
    let (shared, own) = (site.folder.path().join("a"), site.folder.path().join("a/signed"));
    keyless.refresh().await.unwrap();
    assert_eq!((expansions(&shared).len(), expansions(&own).len()), (1, 0));
    checked.refresh().await.unwrap();
    assert_eq!([served(&keyless), served(&checked)], ["three", "three"]);
    let [name] = &expansions(&own)[..] else { panic!("one delta has patches") };
    let bytes = fs::read(own.join(format!("segments/{name}.seg"))).unwrap();
    assert_eq!(*name, format!("{}-{}", &blake3::hash(&bytes).to_hex()[..32], bytes.len()));
    site.verify().await.unwrap();
}

#[tokio::test]
async fn a_process_with_keys_expands_patches_onto_packed_rows_of_its_own() {
    let (site, host) = (with_plain_snapshots().await, folder_on_disk());
    let builder = || consumer(&site.checked()).memory(Memory::Mapped(Some(host.path().into()))).packed(true);
    let checked = packed(builder().start().await.unwrap()).await;
    let [name] = &expansions(&host.path().join("signed"))[..] else { panic!("one shard has rows") };
    let bytes = fs::read(host.path().join(format!("signed/segments/{name}.seg"))).unwrap();
    assert_eq!(*name, format!("{}-{}", &blake3::hash(&bytes).to_hex()[..32], bytes.len()));
    publish(producer(&site.signing(OWNER)).deltas(Deltas::Fields), "three").await.unwrap();
    checked.refresh().await.unwrap();
    let restarted = builder().start().await.unwrap();
    assert_eq!([served(&checked), served(&restarted)], ["three", "three"]);
    assert_eq!(restarted.packing(), Some(Packing::Finished));
}

/// No test can make other records with the same fingerprint. Other sections with the same records stand in for them.
#[tokio::test]
async fn an_equal_fingerprint_does_not_lead_a_process_with_keys_to_an_expansion() {
    let site = with_plain_snapshots().await;
    let mut owner = producer(&site.signing(OWNER)).deltas(Deltas::Fields).start().await.unwrap();
    for (name, snapshot) in [("there", false), ("two", true), ("there", false)] {
        let options = CycleOptions { snapshot, ..CycleOptions::default() };
        owner.incremental_with(options, |writer| upsert(writer, &[(1, name)])).await.unwrap();
    }
    // Versions 3 and 5 have the same patches, and the same fingerprint before.
    for (dataset, folder, notes) in [(site.keyless(), "a", 1), (site.checked(), "a/signed", 2)] {
        let (loader, chain) =
            (VersionLoader::open(&dataset, &site.host("a")).unwrap(), Chain::open(&dataset).await.unwrap());
        for version in [3, 5] {
            let Loaded { state, .. } = loader.load(&chain, Some(Version(version)), None).await.unwrap();
            assert_eq!(cities(&state)[&1], "there");
        }
        assert_eq!(expansions(&site.folder.path().join(folder)).len(), notes, "{folder}");
    }
}
