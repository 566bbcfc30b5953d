//! The last step of a rival's publication, which Hollowcast's own times include.

use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use memmap2::Mmap;
use rayon::prelude::*;

/// Pieces of this size compress as well as a whole file.
const PIECE_BYTES: usize = 4 << 20;

/// Compresses `files` on all cores, writes them to the folder `store`, and returns their bytes there.
pub(crate) fn upload(files: &[PathBuf], store: &Path) -> Result<u64> {
    let mut bytes = 0;
    for file in files {
        // SAFETY: the file is in a private folder, and its writer has finished.
        let plain = unsafe { Mmap::map(&File::open(file)?)? };
        let mut object = File::create(store.join(file.file_name().context("a file has no name")?))?;
        // Few pieces at a time, so that their memory is used again.
        for batch in plain.chunks(2 * rayon::current_num_threads() * PIECE_BYTES) {
            let pieces = batch.par_chunks(PIECE_BYTES).map(|piece| zstd::bulk::compress(piece, 1));
            for piece in pieces.collect::<Vec<_>>() {
                object.write_all(&piece?)?;
            }
        }
        object.sync_data()?;
        bytes += object.metadata()?.len();
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn an_upload_decompresses_to_its_file() -> Result<()> {
        let (folder, store) = (tempfile::tempdir()?, tempfile::tempdir()?);
        let (file, content) = (folder.path().join("movies"), b"0123456789a".repeat(1_000_003));
        std::fs::write(&file, &content)?;
        let bytes = upload(&[file], store.path())?;
        let object = std::fs::read(store.path().join("movies"))?;
        assert!(zstd::decode_all(&object[..])? == content);
        assert_eq!(bytes, object.len() as u64);
        Ok(())
    }
}
