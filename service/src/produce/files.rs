//! Files that are published when they change.
//!
//! Modification times and sizes are compared from time to time. This works on every file system, and for volumes of Kubernetes, which replace links.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use hollowcast::Result;
use hollowcast_records::ingest::{self, Delimiter, Format};
use hollowcast_records::publication::{Typed, TypedPath};
use tokio::time::{Instant, sleep};

use super::configuration::SourceConfiguration;

/// The time between two looks at the files. Files that have not changed for this time are complete.
const LOOK: Duration = Duration::from_secs(2);

/// The number of files that the message of a version names.
const SHOWN_FILES: usize = 5;

/// Files that are published when they change.
pub(super) struct FileSource {
    /// Paths and patterns.
    files: Vec<TypedPath>,
    format: Option<Format>,
    delimiter: Option<Delimiter>,
    /// Publish changes at once, or else only when `due`.
    on_change: bool,
    every: Duration,
    due: Instant,
    /// The last input could not be published.
    is_failing: bool,
    /// The files as they were at the last look.
    seen: Option<Vec<FileState>>,
    /// The files as they were when they were opened.
    taken: Option<Vec<FileState>>,
}

/// A file, and what changes when it is written to. A missing file has no modification time and size.
#[derive(Clone, Debug, PartialEq)]
struct FileState {
    file: TypedPath,
    written: Option<(SystemTime, u64)>,
}

impl FileSource {
    pub(super) fn new(configuration: &SourceConfiguration) -> Self {
        Self {
            files: configuration.files.clone(),
            format: configuration.format,
            delimiter: configuration.delimiter,
            on_change: configuration.on_change,
            every: configuration.every,
            due: Instant::now(),
            is_failing: false,
            seen: None,
            taken: None,
        }
    }

    pub(super) fn begin_turn(&mut self) {
        (self.taken, self.due, self.is_failing) = (None, Instant::now(), false);
    }

    /// Whether changes are published at once.
    pub(super) fn is_watched(&self) -> bool {
        self.on_change
    }

    /// Opens the same files again after `pause`, or earlier if they change.
    pub(super) fn retry_in(&mut self, pause: Duration) {
        (self.due, self.is_failing) = (Instant::now() + pause, true);
    }

    /// Waits until the files have changed and are complete. Returns them with their names.
    pub(super) async fn next(&mut self) -> Result<(Vec<Typed<ingest::Source>>, String)> {
        loop {
            let now = self.look();
            let is_complete = self.seen.as_ref() == Some(&now);
            if is_complete && self.is_due(&now) {
                break;
            }
            self.seen = Some(now);
            sleep(LOOK).await;
        }
        (self.due, self.is_failing) = (Instant::now() + self.every, false);
        let files = self.taken.insert(self.seen.clone().unwrap_or_default());
        let open = |file: &FileState| {
            file.file.try_map(|path| {
                ingest::Source::open(path, self.format).map(|source| source.delimited_by(self.delimiter))
            })
        };
        let sources = files.iter().map(open).collect::<Result<_, _>>()?;
        Ok((sources, names(files)))
    }

    fn is_due(&self, now: &[FileState]) -> bool {
        let has_changed = self.taken.as_deref() != Some(now);
        let is_time = Instant::now() >= self.due;
        has_changed && (self.on_change || is_time) || self.is_failing && is_time
    }

    /// Returns the state of all files, in the order of the configuration and then by name.
    fn look(&self) -> Vec<FileState> {
        let state = |type_name: &Option<String>, path: PathBuf| {
            let metadata = fs::metadata(&path).ok();
            let written = metadata.and_then(|metadata| Some((metadata.modified().ok()?, metadata.len())));
            FileState { file: Typed { type_name: type_name.clone(), value: path }, written }
        };
        let states = |file: &TypedPath| {
            matches(&file.value).into_iter().map(|path| state(&file.type_name, path)).collect::<Vec<_>>()
        };
        self.files.iter().flat_map(states).collect()
    }
}

/// Returns the files that match a path or a pattern. If there are none, the pattern itself, which is reported as a missing file.
fn matches(path: &Path) -> Vec<PathBuf> {
    // As in a shell. Hidden files are mostly those of editors and unfinished copies.
    let options = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let found = path.to_str().and_then(|pattern| glob::glob_with(pattern, options).ok());
    let found: Vec<PathBuf> = found.into_iter().flatten().filter_map(Result::ok).collect();
    if found.is_empty() { vec![path.to_owned()] } else { found }
}

/// Returns the names of the files for people.
fn names(files: &[FileState]) -> String {
    let name =
        |file: &FileState| file.file.value.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let names = files.iter().take(SHOWN_FILES).map(name).collect::<Vec<_>>().join(", ");
    match files.len().saturating_sub(SHOWN_FILES) {
        0 => names,
        more => format!("{names} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;
    use crate::configuration::Configuration;
    use crate::produce::ProducerConfiguration;

    /// The names of the files that are ready within five looks.
    async fn ready(source: &mut FileSource) -> Option<String> {
        timeout(5 * LOOK, source.next()).await.ok().map(|ready| ready.unwrap().1)
    }

    #[tokio::test(start_paused = true)]
    async fn files_are_ready_when_they_have_changed_and_are_complete() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, content: &str| fs::write(folder.path().join(name), content).unwrap();
        let mut configuration = ProducerConfiguration::load(None).unwrap().source;
        configuration.files = vec![folder.path().join("*.csv").into_os_string().into()];
        let mut source = FileSource::new(&configuration);
        write("a.csv", "id\n1\n");
        write("b.txt", "");
        write("._a.csv", "");
        assert_eq!(ready(&mut source).await.as_deref(), Some("a.csv"));
        assert_eq!(ready(&mut source).await, None);

        for rows in 1..4 {
            write("a.csv", &"id\n".repeat(rows));
            assert!(timeout(LOOK / 2, source.next()).await.is_err(), "the file is being written");
            sleep(LOOK / 2).await;
        }
        write("b.csv", "id\n2\n");
        assert_eq!(ready(&mut source).await.as_deref(), Some("a.csv, b.csv"));

        source.retry_in(20 * LOOK);
        assert_eq!(ready(&mut source).await, None, "the pause is not over");
        sleep(20 * LOOK).await;
        assert_eq!(ready(&mut source).await.as_deref(), Some("a.csv, b.csv"));
        source.retry_in(Duration::from_secs(3600));
        fs::remove_file(folder.path().join("b.csv")).unwrap();
        assert_eq!(ready(&mut source).await.as_deref(), Some("a.csv"), "a change ends the pause");
    }
}
