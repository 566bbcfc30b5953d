//! Reads a zip archive like a folder.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

use hollowcast::Result;
use hollowcast::advice::escaped;

use super::error::FolderError;
use super::listing::Listed;
use super::output::name_of;
use super::search::files_in;
use super::tree::{Entry, Tree};
use crate::ingest::bytes::{Archive, Format, MAX_ENTRIES, Member, may_be_packed};
use crate::ingest::rows::{PartitionColumn, Source};
use crate::internal::shell::quoted;

/// The longest path in an archive. It bounds the depth of its folders.
const MAX_PATH_BYTES: usize = 1024;

/// Number of files that a message names.
const SHOWN: usize = 20;

/// Opens a file, or the members that it stands for. `pattern` is the path inside it that the user has given.
pub(super) fn open(
    name: String,
    file: File,
    pattern: Option<&Path>,
    format: Option<Format>,
) -> Result<Vec<Source>> {
    let Some(mut members) = members(&name, &file, pattern)? else {
        return Ok(vec![Source::new(name, file, format)?]);
    };
    let is_text = |(listed, _): &(Listed, Member)| is_documentation(&listed.path);
    let has_data = !members.iter().all(is_text);
    let skipped: Vec<_> = members.extract_if(.., |member| has_data && is_text(member)).collect();
    let paths = |members: &[(Listed, Member)]| listed(members.iter().map(|(it, _)| it.path.as_path()));
    let note =
        (!skipped.is_empty()).then(|| format!("{name}: skipped as documentation: {}", paths(&skipped)));
    let advice = members.get(1).map(|_| {
        format!(
            "the files of {name} are read as one table ({}); to read only one, name it, as in ",
            paths(&members)
        )
    });
    let (file, mut sources, mut failure) = (Arc::new(file), Vec::new(), None);
    for (listed, member) in members {
        match Source::of_member(escaped(&listed.name).to_string(), Arc::clone(&file), member, format) {
            Ok(mut source) => {
                source.origin.partition = PartitionColumn::all_of(&listed.path, &listed.named);
                source.origin.is_unchecked_part |= listed.is_unchecked_part;
                sources.push(source);
            }
            Err(error) => failure = failure.or(Some(error)),
        }
        if failure.is_some() && !sources.is_empty() {
            break;
        }
    }
    if let Some(mut error) = failure {
        if let Some((advice, readable)) = advice.zip(sources.first()) {
            error = error.advising(format!("{advice}{}", quoted(readable.name())).into());
        }
        return Err(error.into());
    }
    if let Some(first) = sources.first_mut() {
        (first.origin.note, first.origin.archive_advice) = (note, advice);
    }
    Ok(sources)
}

/// Returns `None` for a file that is read as a whole: no archive, a workbook, or an archive of one file.
fn members(name: &str, file: &File, pattern: Option<&Path>) -> Result<Option<Vec<(Listed, Member)>>> {
    let refused = |reason: String| FolderError::Archive { name: name.to_owned(), reason };
    let mut signature = [0; 4];
    let is_packed = file.read_exact_at(&mut signature, 0).is_ok() && may_be_packed(name, &signature);
    let mut archive = match (is_packed.then(|| Archive::open(file)), pattern) {
        (Some(archive), Some(_)) => archive.map_err(refused)?,
        (None, Some(_)) => return Err(refused("it has another format".to_owned()).into()),
        (Some(Ok(archive)), None) if archive.files().len() > 1 && !archive.is_document() => archive,
        (_, None) => return Ok(None),
    };
    let entries = entries(&mut archive).map_err(refused)?;
    let all =
        listed(entries.iter().filter(|(_, entry)| **entry != Entry::Folder).map(|(path, _)| path.as_path()));
    let (mut members, mut room) = (Vec::new(), file.metadata().map_err(|it| refused(it.to_string()))?.len());
    for listed in
        files_in(Tree::of_archive(name, entries), Path::new("/").join(pattern.unwrap_or(Path::new(""))))?
    {
        let Entry::Member { index, .. } = listed.entry else {
            return Err(FolderError::NoMember { name: listed.name, all }.into());
        };
        let member = archive.member(index).map_err(refused)?;
        // Files that share their bytes could multiply the size of an archive without bounds.
        room = room.checked_sub(member.bytes).ok_or_else(|| refused("its files overlap".to_owned()))?;
        members.push((listed, member));
    }
    Ok(Some(members))
}

/// Returns the files and folders by their paths, which begin with a slash.
fn entries(archive: &mut Archive<'_>) -> Result<BTreeMap<PathBuf, Entry>, String> {
    let mut entries = BTreeMap::new();
    for (index, written) in archive.files() {
        if written.len() > MAX_PATH_BYTES || entries.len() > 2 * MAX_ENTRIES {
            return Err(format!("it has too many folders, or a path of more than {MAX_PATH_BYTES} bytes"));
        }
        let path = Path::new("/").join(written.replace('\\', "/"));
        let path: PathBuf = path.components().filter(|part| *part != Component::ParentDir).collect();
        let file = Entry::Member { index, is_empty: archive.member(index).is_ok_and(Member::is_empty) };
        let is_free = path
            .ancestors()
            .skip(1)
            .all(|folder| *entries.entry(folder.to_owned()).or_insert(Entry::Folder) == Entry::Folder);
        if !is_free || entries.insert(path, file).is_some() {
            return Err(format!("two of its entries have the path {written:?}"));
        }
    }
    Ok(entries)
}

/// Whether a file is one of the texts that vendors put beside their data. `licenses.csv` is data.
fn is_documentation(path: &Path) -> bool {
    const NAMES: [&str; 9] =
        ["readme", "license", "licence", "copying", "copyright", "notice", "changelog", "eula", "disclaimer"];
    let name = name_of(path).to_lowercase();
    match name.rsplit_once('.').unwrap_or((&name, "txt")) {
        (_, "md" | "rst" | "pdf" | "htm" | "html" | "rtf" | "doc" | "docx") => true,
        (stem, "txt") => {
            stem.contains("readme") || stem.split(['-', '.']).next().is_some_and(|word| NAMES.contains(&word))
        }
        _ => false,
    }
}

fn listed<'p>(mut paths: impl Iterator<Item = &'p Path>) -> String {
    let shown = |path: &Path| escaped(path.to_string_lossy().trim_start_matches('/')).to_string();
    let first = paths.by_ref().take(SHOWN).map(shown).collect::<Vec<_>>().join(", ");
    match paths.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}
