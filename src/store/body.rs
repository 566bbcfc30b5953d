//! Reads response bodies into memory.

use std::io::{self, Read, Seek, SeekFrom};

use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::{GetResult, GetResultPayload};

use crate::segment::{map_zeros, short_lived_bytes};

/// Larger bodies are read into mapped memory, which returns to the system when it is dropped. Allocators would keep it.
const OWN_MEMORY_BYTES: u64 = 128 << 10;

/// Reads the complete body of a response.
pub(super) async fn read(found: GetResult) -> object_store::Result<Bytes> {
    let (start, length) = (found.range.start, found.range.end - found.range.start);
    if length < OWN_MEMORY_BYTES {
        return found.bytes().await;
    }
    let length = length as usize;
    let mut memory = map_zeros(short_lived_bytes(length)).map_err(failed)?;
    match found.payload {
        GetResultPayload::File(mut file, _) => {
            let read = tokio::task::spawn_blocking(move || {
                file.seek(SeekFrom::Start(start))?;
                file.read_exact(&mut memory[..length])?;
                Ok::<_, io::Error>(memory)
            });
            Ok(Bytes::from_owner(read.await?.map_err(failed)?).slice(..length))
        }
        GetResultPayload::Stream(mut stream) => {
            let mut filled = 0;
            while let Some(piece) = stream.try_next().await? {
                let room = memory[..length].get_mut(filled..filled + piece.len());
                room.ok_or_else(|| failed(io::ErrorKind::InvalidData.into()))?.copy_from_slice(&piece);
                filled += piece.len();
            }
            Ok(Bytes::from_owner(memory).slice(..filled))
        }
    }
}

/// Returns the body of a response in pieces, as they arrive. The body of a file is one piece.
pub(super) fn pieces(found: GetResult) -> BoxStream<'static, object_store::Result<Bytes>> {
    match found.payload {
        GetResultPayload::File(..) => stream::once(read(found)).boxed(),
        GetResultPayload::Stream(pieces) => pieces,
    }
}

fn failed(source: io::Error) -> object_store::Error {
    object_store::Error::Generic { store: "body", source: source.into() }
}

#[cfg(test)]
mod tests {
    use object_store::memory::InMemory;
    use object_store::path::Path;
    use object_store::{GetOptions, GetRange, ObjectStore, ObjectStoreExt};

    use super::*;

    /// Reads a range that is just large enough to be mapped.
    async fn reads_a_range(store: &dyn ObjectStore) {
        let path = Path::from("object");
        let all: Vec<u8> = (0..OWN_MEMORY_BYTES + 3).map(|at| (at % 251) as u8).collect();
        store.put(&path, all.clone().into()).await.unwrap();
        let range = 2..OWN_MEMORY_BYTES + 2;
        let options = GetOptions { range: Some(GetRange::Bounded(range)), ..GetOptions::default() };
        let found = read(store.get_opts(&path, options).await.unwrap()).await.unwrap();
        assert!(found == all[2..all.len() - 1]);
    }

    #[tokio::test]
    async fn a_large_range_is_read_from_a_file() {
        let folder = tempfile::tempdir().unwrap();
        reads_a_range(&object_store::local::LocalFileSystem::new_with_prefix(folder.path()).unwrap()).await;
    }

    #[tokio::test]
    async fn a_large_range_is_read_from_a_stream() {
        reads_a_range(&InMemory::new()).await;
    }
}
