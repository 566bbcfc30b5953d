//! The files that a consumer finds when it starts again.

use std::fs;
use std::ops::Range;
use std::path::Path;

use anyhow::{Result, bail};
use hollowcast::consumer::Memory;
use hollowcast::identifiers::ContentHash;
use hollowcast::{Dataset, Version};

use super::labelled;
use crate::reading::{consumer, read, settle};
use crate::sample::SAMPLE;

/// The place in a journal that identifies the program. The journal of another program is ignored.
const PROGRAM: Range<usize> = 24..32;

/// Replaces all files of one kind between two runs of a consumer.
pub(super) fn restart(input: &[u8]) -> Result<()> {
    let (label, bytes) = labelled(input)?;
    let (folder, extension) = match label {
        "consumers" | "current" | "derived" | "origins" => (label, None),
        "seal" | "seg" => ("segments", Some(label.as_ref())),
        _ => bail!("no kind of file"),
    };
    let directory = tempfile::tempdir()?;
    SAMPLE.run(async |dataset| {
        serve(dataset, directory.path(), None).await.expect("the sample is intact");
        for file in fs::read_dir(directory.path().join(folder))? {
            let path = file?.path();
            if path.extension() == extension {
                let content = sealed(folder, &fs::read(&path)?, bytes);
                fs::remove_file(&path)?;
                fs::write(&path, content)?;
            }
        }
        serve(dataset, directory.path(), Some(Version(1))).await
    })
}

async fn serve(dataset: &Dataset, directory: &Path, next: Option<Version>) -> Result<()> {
    let consumer =
        consumer(dataset).name("fuzz").memory(Memory::Mapped(Some(directory.into()))).start().await?;
    if let Some(version) = next {
        read(&consumer.state())?;
        consumer.pin(version).await?;
        read(&consumer.state())?;
    }
    consumer.leave().await;
    drop(consumer);
    settle().await;
    Ok(())
}

/// Adds the hash, recipe or program without which a file would be ignored.
fn sealed(folder: &str, old: &[u8], new: &[u8]) -> Vec<u8> {
    match folder {
        "current" => [&ContentHash::of(new).0, new].concat(),
        "derived" => [old.split_inclusive(|byte| *byte == b' ').next().unwrap_or_default(), new].concat(),
        "consumers" if new.len() >= PROGRAM.end => {
            [&new[..PROGRAM.start], &old[PROGRAM], &new[PROGRAM.end..]].concat()
        }
        _ => new.to_vec(),
    }
}
