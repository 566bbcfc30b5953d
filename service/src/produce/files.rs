//! Files that are published when they change.
//!
//! The metadata of the files is compared from time to time. This works on every file system, and for volumes of Kubernetes, which replace links.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use hollowcast::Result;
use hollowcast_records::ingest::{self, Delimiter, Format};
use hollowcast_records::publication::{Typed, TypedPath};
use tokio::time::{Instant, sleep};

use super::configuration::SourceConfiguration;
use super::pattern::{Unlisted, matches};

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
    seen: Option<Look>,
    /// The files as they were when they were opened.
    taken: Option<Look>,
}

/// The result of a look at the files.
type Look = Result<Vec<FileState>, Unlisted>;

/// A file with its stamp. A missing file has none.
#[derive(Clone, Debug, PartialEq)]
struct FileState {
    file: TypedPath,
    stamp: Option<Stamp>,
}

/// What changes when a file is written to or replaced.
#[derive(Clone, Debug, PartialEq)]
struct Stamp {
    device: u64,
    inode: u64,
    size: u64,
    modified: (i64, i64),
    /// The time of the last change of status. Unlike the modification time, a program cannot set it.
    changed: (i64, i64),
}

impl Stamp {
    fn of(path: &Path) -> Option<Self> {
        let file = fs::metadata(path).ok()?;
        Some(Self {
            device: file.dev(),
            inode: file.ino(),
            size: file.len(),
            modified: (file.mtime(), file.mtime_nsec()),
            changed: (file.ctime(), file.ctime_nsec()),
        })
    }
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
        let look = loop {
            let now = self.look();
            let is_complete = self.seen.as_ref() == Some(&now);
            if is_complete && self.is_due(&now) {
                break now;
            }
            self.seen = Some(now);
            sleep(LOOK).await;
        };
        (self.due, self.is_failing) = (Instant::now() + self.every, false);
        self.taken = Some(look.clone());
        let files = look?;
        let open = |file: &FileState| {
            file.file.try_map(|path| {
                ingest::Source::open(path, self.format).map(|source| source.delimited_by(self.delimiter))
            })
        };
        let sources = files.iter().map(open).collect::<Result<_, _>>()?;
        Ok((sources, names(&files)))
    }

    fn is_due(&self, now: &Look) -> bool {
        let has_changed = self.taken.as_ref() != Some(now);
        let is_time = Instant::now() >= self.due;
        has_changed && (self.on_change || is_time) || self.is_failing && is_time
    }

    /// Returns the state of all files, in the order of the configuration and then by name.
    fn look(&self) -> Look {
        let mut states = Vec::new();
        for file in &self.files {
            for path in matches(&file.value)? {
                let stamp = Stamp::of(&path);
                states.push(FileState {
                    file: Typed { type_name: file.type_name.clone(), value: path },
                    stamp,
                });
            }
        }
        Ok(states)
    }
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
    use std::os::unix::fs::symlink;
    use std::time::UNIX_EPOCH;

    use tokio::time::timeout;

    use super::*;
    use crate::configuration::Configuration;
    use crate::produce::ProducerConfiguration;
    use crate::waiting::until;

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

    #[tokio::test(start_paused = true)]
    async fn a_replaced_file_is_ready_whatever_its_time_and_size() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name);
        let write = |name: &str, content: &str| {
            fs::write(path(name), content).unwrap();
            fs::File::options().write(true).open(path(name)).unwrap().set_modified(UNIX_EPOCH).unwrap();
        };
        for (name, content) in [("a", "id\n1\n"), ("b", "id\n2\n"), ("c", "id\n3\n")] {
            write(name, content);
        }
        symlink("a", path("ids.csv")).unwrap();
        let mut configuration = ProducerConfiguration::load(None).unwrap().source;
        configuration.files = vec![path("ids.csv").into_os_string().into()];
        let mut source = FileSource::new(&configuration);
        assert!(ready(&mut source).await.is_some());

        fs::remove_file(path("ids.csv")).unwrap();
        symlink("b", path("ids.csv")).unwrap();
        assert!(ready(&mut source).await.is_some(), "the link leads to another file");
        fs::rename(path("c"), path("b")).unwrap();
        assert!(ready(&mut source).await.is_some(), "another file has the name");

        // The clock of the file system is coarse, and is not paused.
        let changed = || fs::metadata(path("b")).map(|file| (file.ctime(), file.ctime_nsec())).unwrap();
        let before = changed();
        until(|| {
            write("b", "id\n4\n");
            changed() != before
        })
        .await;
        assert!(ready(&mut source).await.is_some(), "the file is overwritten");
        assert_eq!(ready(&mut source).await, None);
    }
}
