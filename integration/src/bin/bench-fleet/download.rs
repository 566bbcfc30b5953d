//! A plain parallel download of an object to files.

use std::fs::File;
use std::io::Write;
use std::path::PathBuf;
use std::time::Instant;

use anyhow::Result;
use futures::{StreamExt, TryStreamExt, stream};
use hollowcast::Dataset;
use hollowcast::consumer::TransferOptions;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use object_store::{GetOptions, GetRange, ObjectStore};

#[derive(clap::Args)]
pub(super) struct DownloadArguments {
    /// The dataset; its store finds its settings in the environment
    dataset: String,
    /// Name of an object of the dataset
    object: String,
    /// Length of the object
    length: u64,
    /// Folder for the files
    folder: PathBuf,
}

/// Downloads an object with the connections of a consumer, and prints the seconds.
pub(super) async fn run(arguments: &DownloadArguments) -> Result<()> {
    let begun = Instant::now();
    let dataset = Dataset::open(&arguments.dataset)?;
    let object = dataset.path(&ObjectName::parse(&arguments.object).expect("the name of an object"));
    std::fs::create_dir(&arguments.folder)?;
    let TransferOptions { requests, range_length } = TransferOptions::default();
    let ranges = (0..arguments.length).step_by(range_length as usize);
    let ranges = ranges.map(|start| start..(start + range_length).min(arguments.length));
    let client = dataset.store().client();
    let downloads = ranges.map(|range| async {
        let mut file = File::create(arguments.folder.join(range.start.to_string()))?;
        let options = GetOptions { range: Some(GetRange::Bounded(range)), ..GetOptions::default() };
        let mut bytes = client.get_opts(&object, options).await?.into_stream();
        while let Some(chunk) = bytes.try_next().await? {
            file.write_all(&chunk)?;
        }
        Ok::<_, anyhow::Error>(())
    });
    stream::iter(downloads).buffer_unordered(requests).try_collect::<Vec<()>>().await?;
    println!("{}", begun.elapsed().as_secs_f64());
    Ok(())
}
