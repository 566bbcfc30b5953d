//! Downloads the files of a rival in parallel ranges, which are decompressed and written while they arrive.

use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result};
use futures::TryStreamExt;
use object_store::{GetOptions, ObjectStore, ObjectStoreExt};
use rayon::prelude::*;
use tokio::task::JoinSet;
use zstd::stream::{raw, zio};

/// The number of ranges of a download. All are requested at once.
const CONNECTIONS: u64 = 32;
/// The size of the writes of decompressed bytes.
const WRITE_BYTES: usize = 256 << 10;

pub(super) type Client = Arc<dyn ObjectStore>;
/// An entry of the manifest: the name of a file, an offset in it, and the range of its object that belongs there.
type Piece = (String, u64, Range<u64>);

/// Files in a bucket, with a manifest that lists their pieces.
pub(super) struct Download {
    prefix: String,
    is_compressed: bool,
    pub(super) bytes: u64,
}

impl Download {
    /// Stores `files` in the folder that holds the bucket. Each piece is compressed on its own, so that all cores can decompress.
    pub(super) fn store(
        bucket: &Path,
        prefix: String,
        files: &[PathBuf],
        is_compressed: bool,
    ) -> Result<Self> {
        let (folder, mut pieces) = (bucket.join(&prefix), Vec::<Piece>::new());
        fs::create_dir(&folder)?;
        let total = files.iter().map(|file| Ok(file.metadata()?.len())).sum::<Result<u64>>()?;
        let step = total.div_ceil(CONNECTIONS) as usize;
        let encode =
            |plain: &[u8]| if is_compressed { zstd::bulk::compress(plain, 1) } else { Ok(plain.to_vec()) };
        for file in files {
            let name = file.file_name().context("a file has no name")?.to_string_lossy();
            let encoded: Vec<_> = fs::read(file)?.par_chunks(step).map(encode).collect::<io::Result<_>>()?;
            let mut object = File::create(folder.join(&*name))?;
            for (offset, bytes) in (0..).step_by(step).zip(encoded) {
                let start = object.stream_position()?;
                object.write_all(&bytes)?;
                pieces.push((name.to_string(), offset, start..start + bytes.len() as u64));
            }
            // Otherwise the system would write the object during a measurement.
            object.sync_data()?;
        }
        fs::write(folder.join("manifest"), serde_json::to_vec(&pieces)?)?;
        Ok(Self {
            prefix,
            is_compressed,
            bytes: pieces.iter().map(|(.., range)| range.end - range.start).sum(),
        })
    }

    /// Copies the plain files from the folder that holds the bucket to `folder`.
    pub(super) fn copy(&self, bucket: &Path, folder: &Path) -> Result<()> {
        for entry in fs::read_dir(bucket.join(&self.prefix))? {
            let entry = entry?;
            fs::copy(entry.path(), folder.join(entry.file_name()))?;
        }
        Ok(())
    }

    /// Reads the manifest, and then restores all files in `folder`.
    pub(super) async fn fetch(&self, client: &Client, folder: &Path) -> Result<()> {
        let manifest = client.get(&format!("{}/manifest", self.prefix).into()).await?.bytes().await?;
        let mut requests = JoinSet::new();
        for (name, offset, range) in serde_json::from_slice::<Vec<Piece>>(&manifest)? {
            let mut file =
                File::options().write(true).create(true).truncate(false).open(folder.join(&name))?;
            file.seek(SeekFrom::Start(offset))?;
            let (client, object) = (client.clone(), format!("{}/{name}", self.prefix));
            if self.is_compressed {
                let decoder = zio::Writer::new_with_capacity(file, raw::Decoder::new()?, WRITE_BYTES);
                requests.spawn(copy(client, object, range, decoder));
            } else {
                requests.spawn(copy(client, object, range, file));
            }
        }
        requests.join_all().await.into_iter().collect()
    }
}

/// Receives an object of a known size, and discards it.
pub(super) async fn discard(client: &Client, object: &str, bytes: u64) -> Result<()> {
    let ranges = (0..CONNECTIONS).map(|at| at * bytes / CONNECTIONS..(at + 1) * bytes / CONNECTIONS);
    let requests: JoinSet<_> =
        ranges.map(|range| copy(client.clone(), object.to_owned(), range, io::sink())).collect();
    requests.join_all().await.into_iter().collect()
}

async fn copy(client: Client, object: String, range: Range<u64>, mut to: impl Write) -> Result<()> {
    let options = GetOptions { range: Some(range.into()), ..GetOptions::default() };
    let mut body = client.get_opts(&object.into(), options).await?.into_stream();
    while let Some(bytes) = body.try_next().await? {
        to.write_all(&bytes)?;
    }
    Ok(to.flush()?)
}

#[cfg(test)]
mod tests {
    use object_store::local::LocalFileSystem;

    use super::*;

    #[tokio::test]
    async fn plain_and_compressed_files_arrive_unchanged() -> Result<()> {
        let bucket = tempfile::tempdir()?;
        let client: Client = Arc::new(LocalFileSystem::new_with_prefix(&bucket)?);
        // A piece of the large file takes several writes.
        let large = b"0123456789a".repeat(1_000_003);
        let files = ["large", "small"].map(|name| bucket.path().join(name));
        fs::write(&files[0], &large)?;
        fs::write(&files[1], "x")?;
        for is_compressed in [false, true] {
            let download = Download::store(bucket.path(), is_compressed.to_string(), &files, is_compressed)?;
            let host = tempfile::tempdir()?;
            download.fetch(&client, host.path()).await?;
            assert!(fs::read(host.path().join("large"))? == large, "compressed: {is_compressed}");
            assert_eq!(fs::read(host.path().join("small"))?, b"x");
            assert_eq!(download.bytes < large.len() as u64, is_compressed);
        }
        Ok(())
    }
}
