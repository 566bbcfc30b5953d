use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::super::error::TransferError;
use super::super::{RemoteBlob, Requests, TransferOptions, fetch_manifest, upload_manifest};
use super::scripted::Answer;
use super::sinks::{Failing, MemorySink};
use super::{NAME, Sum, ZSTD, dataset, place, snapshot};
use crate::error::{Classify, ErrorKind};
use crate::format::samples::{self, blob, bytes_of, description, snapshot_sections};
use crate::format::{
    BlobKind, BlobReference, BlobWriter, BlobWriterOptions, Compression, ManifestReference, SectionId,
};
use crate::identifiers::{Attempt, ContentHash, TypeId};
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, RetryOptions};
use crate::waiting::until;

/// Length of the first request.
const FIRST: u64 = 64 << 10;

/// Small requests, so that small blobs need many of them.
fn options() -> TransferOptions {
    TransferOptions { requests: 3, range_length: 20_000 }
}

fn requests() -> Requests {
    Requests::new(&options(), Arc::new(()))
}

async fn fetch_all(
    dataset: &Dataset,
    reference: &BlobReference,
    sink: &Arc<MemorySink>,
) -> Result<Vec<(SectionId, Vec<u8>)>, TransferError> {
    let blob = RemoteBlob::open(dataset, reference, FIRST, &requests()).await?;
    blob.fetch(blob.header().sections(), sink).await
}

async fn refuse(dataset: &Dataset, reference: &BlobReference, kind: ErrorKind, words: &[&str]) {
    let error = fetch_all(dataset, reference, &Arc::default()).await.expect_err("refused");
    assert_eq!(error.kind(), kind, "{error}");
    for word in words {
        assert!(error.to_string().contains(word), "{error} has no {word}");
    }
}

#[tokio::test]
async fn a_small_blob_costs_one_request() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(1000, ZSTD)).await;
    let fetched = fetch_all(&dataset, &reference, &Arc::default()).await.expect("fetches");
    assert_eq!(fetched, snapshot_sections(1000));
    assert_eq!(
        (store.transfers().ranges.len(), store.transfers().ranges.first()),
        (1, Some(&(0..reference.length)))
    );
}

#[tokio::test]
async fn a_large_blob_is_fetched_in_concurrent_ranges() {
    for compression in [Compression::Plain, ZSTD] {
        let (store, dataset) = dataset();
        let blob = snapshot(200_000, compression);
        let reference = place(&dataset, &blob).await;
        let fetched = fetch_all(&dataset, &reference, &Arc::default()).await.expect("fetches");
        assert_eq!(fetched, snapshot_sections(200_000));
        assert!(
            store.transfers().ranges[1..]
                .iter()
                .all(|range| range.end - range.start <= options().range_length)
        );
        assert!(store.transfers().ranges.len() > 12);
        assert_eq!(store.transfers().most_at_once, options().requests);
    }
}

#[tokio::test]
async fn only_the_wanted_sections_are_returned_and_counted() {
    let (_, dataset) = dataset();
    let reference = place(&dataset, &snapshot(50_000, ZSTD)).await;
    let (sum, progress) = Sum::shared();
    let requests = Requests::new(&options(), progress);
    let blob = RemoteBlob::open(&dataset, &reference, FIRST, &requests).await.expect("opens");
    let wanted: Vec<_> = blob.header().sections().iter().rev().step_by(2).copied().collect();
    let sink = Arc::<MemorySink>::default();
    let fetched = blob.fetch(&wanted, &sink).await.expect("fetches");
    let ids: Vec<_> = fetched.iter().map(|(id, _)| *id).collect();
    assert_eq!(ids, wanted.iter().map(|section| section.id).collect::<Vec<_>>());
    assert_eq!(sum.total(), wanted.iter().map(|section| section.stored_length).sum::<u64>());
    assert_eq!(blob.fetch(&[], &sink).await.expect("fetches nothing"), []);
}

#[tokio::test]
async fn sections_of_other_types_are_not_fetched_semantics_22() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(300_000, ZSTD)).await;
    let blob = RemoteBlob::open(&dataset, &reference, FIRST, &requests()).await.expect("opens");
    let wanted: Vec<_> = blob.header().sections_of(TypeId::of("Actor")).copied().collect();
    let first = wanted.iter().map(|section| section.offset).min().expect("sections");
    blob.fetch(&wanted, &Arc::<MemorySink>::default()).await.expect("fetches");
    assert!(
        store.transfers().ranges[1..].iter().all(|range| range.start >= first),
        "{:?}",
        store.transfers().ranges
    );
}

#[tokio::test]
async fn a_long_header_costs_a_second_request() {
    let (store, dataset) = dataset();
    let mut long = description(BlobKind::Snapshot);
    long.schema = Some(vec![7; 100_000]);
    let writer = BlobWriter::new(&BlobWriterOptions::default()).expect("a writer");
    let finished = writer.finish(&long).expect("finishes");
    let reference = place(&dataset, &finished).await;
    let opened = RemoteBlob::open(&dataset, &reference, FIRST, &requests()).await.expect("opens");
    assert_eq!(**opened.header(), *finished.header());
    assert_eq!(store.transfers().ranges, [0..FIRST, FIRST..finished.header().header_end()]);
}

#[tokio::test]
async fn a_deleted_blob_is_not_found() {
    let (_, dataset) = dataset();
    let reference = snapshot(1000, ZSTD).reference(NAME.to_string());
    refuse(&dataset, &reference, ErrorKind::NotFound, &["movies/snapshots/"]).await;
}

#[tokio::test]
async fn errors_of_damaged_bytes_name_object_and_offset_semantics_19() {
    let (_, dataset) = dataset();
    let blob = blob(BlobKind::Snapshot, ZSTD, &snapshot_sections(100_000));
    let reference = place(&dataset, &blob).await;
    let name = NAME.to_string();
    for section in blob.header().sections() {
        let mut bytes = bytes_of(&blob);
        bytes[(section.offset + section.stored_length / 2) as usize] ^= 1;
        dataset.put(&NAME, bytes).await.expect("puts");
        let offset = format!("at offset {}", section.offset);
        refuse(&dataset, &reference, ErrorKind::Corrupt, &[&name, &offset, &section.id.to_string()]).await;
    }
    let mut bytes = bytes_of(&blob);
    bytes[100] ^= 1;
    dataset.put(&NAME, bytes).await.expect("puts");
    refuse(&dataset, &reference, ErrorKind::Corrupt, &[&name, "the hash of the blob"]).await;
}

#[tokio::test]
async fn a_truncated_blob_is_refused_without_retries() {
    let (store, dataset) = dataset();
    let blob = snapshot(100_000, ZSTD);
    let reference = place(&dataset, &blob).await;
    for length in [0, 63, 500, 65_536, blob.length() - 1] {
        let mut bytes = bytes_of(&blob);
        bytes.truncate(length as usize);
        dataset.put(&NAME, bytes).await.expect("puts");
        refuse(&dataset, &reference, ErrorKind::Corrupt, &["movies/snapshots/", &length.to_string()]).await;
    }
    assert!(store.transfers().ranges.len() < 60, "{} requests", store.transfers().ranges.len());
}

#[tokio::test]
async fn an_invalid_reference_is_refused() {
    let (_, dataset) = dataset();
    let reference = place(&dataset, &snapshot(1000, ZSTD)).await;
    let named = BlobReference { name: "../elsewhere".into(), ..reference.clone() };
    refuse(&dataset, &named, ErrorKind::Corrupt, &["../elsewhere is not the name of a blob"]).await;
    for length in [0, 10, 64, 65] {
        let shorter = BlobReference { length, ..reference.clone() };
        refuse(&dataset, &shorter, ErrorKind::Corrupt, &["snapshots/"]).await;
    }
}

#[tokio::test(start_paused = true)]
async fn failed_requests_are_retried_semantics_20() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(100_000, ZSTD)).await;
    store.answer_some("GET", 0..4, Answer::Fail);
    let fetched = fetch_all(&dataset, &reference, &Arc::default()).await.expect("fetches in the end");
    assert_eq!(fetched, snapshot_sections(100_000));

    store.answer("GET", Answer::Fail);
    refuse(&dataset, &reference, ErrorKind::Unavailable, &["movies/snapshots/", " tries"]).await;
}

#[tokio::test]
async fn after_an_answer_that_breaks_off_only_the_rest_is_requested_semantics_20() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(100_000, ZSTD)).await;
    let blob = RemoteBlob::open(&dataset, &reference, FIRST, &requests()).await.expect("opens");
    store.answer_some("GET", 0..1, Answer::BreakOff);
    let fetched = blob.fetch(blob.header().sections(), &Arc::<MemorySink>::default()).await.expect("fetches");
    assert_eq!(fetched, snapshot_sections(100_000));
    let (broken, gets) = (&store.transfers().ranges[1], store.transfers().ranges);
    let half = broken.start + (broken.end - broken.start) / 2;
    assert!(gets.contains(&(half..broken.end)), "{gets:?}");
}

#[tokio::test]
async fn an_error_of_the_store_after_the_header_is_reported_as_such() {
    let (store, dataset) = dataset();
    let dataset = dataset.with_retries(RetryOptions { limit: Duration::ZERO, ..RetryOptions::default() });
    let reference = place(&dataset, &snapshot(100_000, ZSTD)).await;
    let blob = RemoteBlob::open(&dataset, &reference, FIRST, &requests()).await.expect("opens");
    store.answer("GET", Answer::Fail);
    let sink = Arc::<MemorySink>::default();
    let error = blob.fetch(blob.header().sections(), &sink).await.expect_err("fails");
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
    assert!(matches!(error, TransferError::Store(_)), "{error:?}");
}

#[tokio::test]
async fn an_error_of_the_sink_names_the_section() {
    let (_, dataset) = dataset();
    let reference = place(&dataset, &snapshot(100_000, ZSTD)).await;
    for (failing, kind, words) in [
        // Sections are decoded side by side, so one of rows or one of keys may fail first.
        (Failing::Open, ErrorKind::Conflict, " of type "),
        (Failing::Write, ErrorKind::Unavailable, "cannot write the decoded section"),
        (Failing::Close, ErrorKind::Conflict, "cannot store"),
    ] {
        let sink = MemorySink::failing(failing);
        let error = fetch_all(&dataset, &reference, &sink).await.expect_err("fails");
        assert_eq!(error.kind(), kind, "{error}");
        assert!(error.to_string().contains(words) && error.to_string().contains("snapshots/"), "{error}");
    }
}

/// Bytes wait in memory for the sink, which bounds the number of requests.
#[tokio::test]
async fn a_slow_sink_slows_the_requests_down() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(300_000, ZSTD)).await;
    let sink = MemorySink::gated();
    let fetching = tokio::spawn({
        let sink = Arc::clone(&sink);
        async move { fetch_all(&dataset, &reference, &sink).await }
    });
    // The header takes a request, and the sections the maximum number of concurrent ones.
    let expected = 1 + options().requests;
    until(|| store.transfers().ranges.len() >= expected).await;
    tokio::time::sleep(Duration::from_millis(50)).await;
    assert_eq!(store.transfers().ranges.len(), expected);
    sink.open_the_gate();
    assert_eq!(fetching.await.expect("not lost").expect("fetches"), snapshot_sections(300_000));
}

#[tokio::test]
async fn a_dropped_fetch_drops_its_writers_semantics_20() {
    let (store, dataset) = dataset();
    let reference = place(&dataset, &snapshot(300_000, ZSTD)).await;
    let sink = Arc::<MemorySink>::default();
    for patience in 1..40 {
        let mut fetching = Box::pin(fetch_all(&dataset, &reference, &sink));
        for _ in 0..patience {
            assert!(futures::poll!(&mut fetching).is_pending());
            tokio::task::yield_now().await;
        }
    }
    assert!(store.transfers().ranges.len() > 39, "some were dropped after the first request");
    // All decoders end.
    until(|| Arc::strong_count(&sink) == 1 && sink.open.load(Ordering::SeqCst) == 0).await;
}

#[tokio::test]
async fn a_manifest_survives_upload_and_download() {
    let (_, dataset) = dataset();
    let manifest = samples::manifest(9);
    let reference = upload_manifest(&dataset, &manifest).await.expect("uploads");
    assert_eq!(reference.name().to_string(), "manifests/00000000000000000009-feed000000000007");
    assert_eq!(fetch_manifest(&dataset, &reference).await.expect("fetches"), manifest);

    let damaged = ManifestReference { hash: ContentHash([0; 16]), ..reference };
    assert_eq!(
        fetch_manifest(&dataset, &damaged).await.expect_err("another hash").kind(),
        ErrorKind::Corrupt
    );
    let absent = ManifestReference { attempt: Attempt(1), ..reference };
    assert_eq!(fetch_manifest(&dataset, &absent).await.expect_err("absent").kind(), ErrorKind::NotFound);
}
