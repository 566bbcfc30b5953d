use std::sync::Arc;
use std::time::{Duration, Instant};

use super::super::error::TransferError;
use super::super::{TransferOptions, upload};
use super::scripted::Answer;
use super::{NAME, Sum, ZSTD, dataset, snapshot};
use crate::error::{Classify, ErrorKind};
use crate::format::samples::bytes_of;
use crate::format::{BlobReference, Compression, FinishedBlob};
use crate::progress::Progress;
use crate::store::Dataset;
use crate::store::objects::DatasetObjects;
use crate::waiting::PATIENCE;

/// Small parts, which only the store in memory accepts.
fn options() -> TransferOptions {
    TransferOptions { requests: 3, range_length: 1 << 20 }
}

/// A blob of several parts.
fn large() -> FinishedBlob {
    snapshot(700_000, Compression::Plain)
}

async fn send(
    dataset: &Dataset,
    blob: &FinishedBlob,
    progress: &Arc<dyn Progress>,
) -> Result<BlobReference, TransferError> {
    upload(dataset, &NAME, blob, &options(), progress).await
}

async fn stored(dataset: &Dataset) -> Option<Vec<u8>> {
    dataset.find(&NAME, 100 << 20).await.expect("reads").map(Into::into)
}

/// Producers upload in other tasks.
#[tokio::test]
async fn the_future_of_an_upload_can_be_spawned() {
    let (_, dataset) = dataset();
    let silent: Arc<dyn Progress> = Arc::new(());
    let sending = async move { send(&dataset, &snapshot(10, ZSTD), &silent).await };
    tokio::spawn(sending).await.expect("not lost").expect("uploads");
}

#[tokio::test]
async fn a_small_blob_costs_one_put() {
    let (store, dataset) = dataset();
    let blob = snapshot(1000, ZSTD);
    let (sum, progress) = Sum::shared();
    let reference = send(&dataset, &blob, &progress).await.expect("uploads");
    assert_eq!(reference, blob.reference(NAME.to_string()));
    assert_eq!(stored(&dataset).await, Some(bytes_of(&blob)));
    assert_eq!(store.transfers().uploads, 0);
    assert_eq!(sum.total(), blob.length());
}

#[tokio::test]
async fn a_large_blob_is_stored_in_concurrent_parts() {
    let (store, dataset) = dataset();
    let blob = large();
    let (sum, progress) = Sum::shared();
    send(&dataset, &blob, &progress).await.expect("uploads");
    assert_eq!(stored(&dataset).await, Some(bytes_of(&blob)));
    assert_eq!(store.transfers().uploads, 1);
    assert_eq!(store.transfers().aborted_uploads, 0);
    assert_eq!(store.transfers().most_at_once, options().requests);
    assert_eq!(sum.total(), blob.length());
}

/// Bytes that are sent twice are counted once.
#[tokio::test(start_paused = true)]
async fn failed_parts_are_retried_semantics_20() {
    let (store, dataset) = dataset();
    let blob = large();
    let (sum, progress) = Sum::shared();
    store.answer_some("PART", 2..4, Answer::Fail);
    send(&dataset, &blob, &progress).await.expect("uploads in the end");
    assert_eq!(stored(&dataset).await, Some(bytes_of(&blob)));
    assert_eq!(store.transfers().uploads, store.transfers().aborted_uploads + 1);
    assert!(store.transfers().aborted_uploads > 0);
    assert_eq!(sum.total(), blob.length());
}

#[tokio::test(start_paused = true)]
async fn an_upload_without_success_leaves_nothing_in_the_store() {
    let (store, dataset) = dataset();
    let silent: Arc<dyn Progress> = Arc::new(());
    store.answer("PART", Answer::Fail);
    let error = send(&dataset, &large(), &silent).await.expect_err("fails");
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
    let tries = store.transfers().aborted_uploads;
    assert!(tries > 5, "{tries} tries");
    assert!(error.to_string().contains("movies/snapshots/"), "{error}");
    assert!(error.to_string().contains(&format!("{tries} tries")), "{error}");
    assert_eq!(stored(&dataset).await, None);
}

#[tokio::test]
async fn a_dropped_upload_is_aborted_semantics_20() {
    let (store, dataset) = dataset();
    let (blob, silent): (_, Arc<dyn Progress>) = (large(), Arc::new(()));
    for count in 1..=5 {
        let mut sending = Box::pin(send(&dataset, &blob, &silent));
        let deadline = Instant::now() + PATIENCE;
        while store.transfers().uploads < count {
            assert!(Instant::now() < deadline, "upload {count} does not begin");
            assert!(futures::poll!(&mut sending).is_pending());
        }
        for _ in 0..count {
            assert!(futures::poll!(&mut sending).is_pending());
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        drop(sending);
        for _ in 0..10 {
            tokio::task::yield_now().await;
        }
        assert_eq!(store.transfers().aborted_uploads, count);
    }
    assert_eq!(stored(&dataset).await, None);
}
