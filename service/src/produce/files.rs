//! Files that are published when they change.
//!
//! The metadata of the files is compared from time to time. This works on every file system, and for volumes of Kubernetes, which replace links.

use std::time::Duration;

use hollowcast::Result;
use hollowcast_records::ingest::{self, Delimiter, Format};
use hollowcast_records::internal::{FileSearch, Listing};
use hollowcast_records::publication::Typed;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep};

use super::configuration::ProducerConfiguration;

/// The time between two looks at the files. Files that have not changed for this time are complete.
const LOOK: Duration = Duration::from_secs(2);

/// The time between two looks at a bucket in which nothing happens. Each look costs requests.
const BUCKET_LOOK: Duration = Duration::from_secs(30);

/// The number of files that the message of a version names.
const SHOWN_FILES: usize = 5;

/// Files that are published when they change.
pub(super) struct FileSource {
    search: FileSearch,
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

/// The result of a look at the files, with the text of an error.
type Look = Result<Listing, String>;

impl FileSource {
    pub(super) fn new(producer: &ProducerConfiguration) -> Result<Self> {
        let configuration = &producer.source;
        Ok(Self {
            search: producer.file_search()?,
            format: configuration.format,
            delimiter: configuration.delimiter,
            on_change: configuration.on_change,
            every: configuration.every,
            due: Instant::now(),
            is_failing: false,
            seen: None,
            taken: None,
        })
    }

    pub(super) fn begin_turn(&mut self) {
        (self.taken, self.due, self.is_failing) = (None, Instant::now(), false);
    }

    /// Whether changes are published at once.
    pub(super) fn is_watched(&self) -> bool {
        self.on_change
    }

    /// Returns the latest modification time of the files that were opened last.
    pub(super) fn modified_ms(&self) -> Option<i64> {
        self.taken.as_ref()?.as_ref().ok()?.modified_ms()
    }

    /// Opens the same files again after `pause`, or earlier if they change.
    pub(super) fn retry_in(&mut self, pause: Duration) {
        (self.due, self.is_failing) = (Instant::now() + pause, true);
    }

    /// Waits until the files have changed and are complete. Returns them with their names.
    pub(super) async fn next(&mut self) -> Result<(Vec<Typed<ingest::Source>>, String)> {
        let listing = loop {
            let search = self.search.clone();
            let listing = self.unblocked(move || search.list()).await;
            let now = listing.as_ref().cloned().map_err(ToString::to_string);
            let is_complete = self.seen.as_ref() == Some(&now);
            if is_complete && self.is_due(&now) {
                self.taken = Some(now);
                break listing;
            }
            self.seen = Some(now);
            let is_idle = is_complete && !self.is_failing;
            sleep(if is_idle && self.search.has_buckets() { BUCKET_LOOK } else { LOOK }).await;
        };
        (self.due, self.is_failing) = (Instant::now() + self.every, false);
        let (listing, format, delimiter) = (listing?, self.format, self.delimiter);
        let names = names(&listing.names());
        let sources = self.unblocked(move || listing.open(format)).await?;
        let delimited = |source: Typed<ingest::Source>| Typed {
            type_name: source.type_name,
            value: source.value.delimited_by(delimiter),
        };
        Ok((sources.into_iter().map(delimited).collect(), names))
    }

    /// Runs `work` so that a slow bucket does not delay a shutdown, which would wait for a blocking task of the runtime.
    async fn unblocked<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> T {
        if !self.search.has_buckets() {
            return work();
        }
        let (sender, receiver) = oneshot::channel();
        std::thread::spawn(move || _ = sender.send(work()));
        receiver.await.expect("the search does not panic")
    }

    fn is_due(&self, now: &Look) -> bool {
        let has_changed = self.taken.as_ref() != Some(now);
        let is_time = Instant::now() >= self.due;
        has_changed && (self.on_change || is_time) || self.is_failing && is_time
    }
}

/// Returns the names of the files for people.
fn names(files: &[String]) -> String {
    let names = files[..files.len().min(SHOWN_FILES)].join(", ");
    match files.len().saturating_sub(SHOWN_FILES) {
        0 => names,
        more => format!("{names} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::{MetadataExt, symlink};
    use std::time::UNIX_EPOCH;

    use tokio::time::timeout;

    use super::*;
    use crate::configuration::Configuration;
    use crate::waiting::until;

    /// The names of the files that are ready within five looks.
    async fn ready(source: &mut FileSource) -> Option<String> {
        timeout(5 * LOOK, source.next()).await.ok().map(|ready| ready.unwrap().1)
    }

    #[tokio::test(start_paused = true)]
    async fn files_are_ready_when_they_have_changed_and_are_complete() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, content: &str| fs::write(folder.path().join(name), content).unwrap();
        let mut configuration = ProducerConfiguration::load(None).unwrap();
        configuration.source.files = vec![folder.path().join("*.csv").into_os_string().into()];
        let mut source = FileSource::new(&configuration).unwrap();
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
        let mut configuration = ProducerConfiguration::load(None).unwrap();
        configuration.source.files = vec![path("ids.csv").into_os_string().into()];
        let mut source = FileSource::new(&configuration).unwrap();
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
