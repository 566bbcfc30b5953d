//! Finds the one path by which a folder is known, even while its mount hangs (keeps semantics 24).
//!
//! A state directory records datasets by their paths without symbolic links. To follow links, we have to ask the file
//! system, and a mount that has lost its server may never answer. So another thread follows the links one at a time. If
//! a lookup hangs or fails, the links before it count, and the rest of the path is taken as it is written. That gives
//! the usual path, unless there are links inside the mount.

use std::path::{Component, Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{fs, io, thread};

use crate::workers::Registry;

/// A lookup that takes longer counts as hung.
const PATIENCE: Duration = Duration::from_secs(1);
/// Linux takes more links in one path for a loop.
const MAX_LINKS: usize = 40;
/// With this many, the thread seldom has to wait for its caller.
const QUEUED_LOOKUPS: usize = 32;

/// The paths at which a thread hangs. They are not looked up again until it ends, so that many datasets on one mount
/// cost only one wait and one thread.
static HUNG: Registry<()> = Registry::new();

type ReadLink = fn(&Path) -> io::Result<PathBuf>;

/// A question to the file system.
struct Lookup {
    path: PathBuf,
    /// The path of the folder, if there is no answer.
    fallback: PathBuf,
}

/// The absolute path of a folder, without links as far as it exists and its file system answers.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Resolved {
    pub(super) path: PathBuf,
    pub(super) is_hung: bool,
}

/// Resolves the links in `folder`. Waits for a second at most for each part of the path.
pub(super) fn resolve(folder: &Path) -> io::Result<Resolved> {
    Ok(resolve_with(&std::path::absolute(folder)?, |path| fs::read_link(path)))
}

fn resolve_with(absolute: &Path, read_link: ReadLink) -> Resolved {
    let (sender, lookups) = sync_channel(QUEUED_LOOKUPS);
    // The thread keeps its entry in `HUNG` alive.
    let entry = Arc::new(OnceLock::new());
    let kept = (absolute.to_owned(), Arc::clone(&entry));
    let work = move || {
        let (absolute, _entry) = kept;
        follow_links(&absolute, read_link, |lookup| drop(sender.send(lookup)))
    };
    let Ok(thread) = thread::Builder::new().name("hollowcast-path".to_owned()).spawn(work) else {
        return follow_links(absolute, read_link, drop);
    };
    // The time until a busy host starts the thread does not count.
    let mut running: Option<Lookup> = lookups.recv().ok();
    while let Some(Lookup { path, fallback }) = running {
        running = match lookups.recv_timeout(PATIENCE) {
            Ok(next) => Some(next),
            Err(RecvTimeoutError::Disconnected) => None,
            Err(RecvTimeoutError::Timeout) => {
                entry.get_or_init(|| HUNG.share(&path.to_string_lossy(), ()));
                return Resolved { path: fallback, is_hung: true };
            }
        };
    }
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Resolves a path, and calls `announce` before each step that can hang.
fn follow_links(absolute: &Path, read_link: ReadLink, announce: impl Fn(Lookup)) -> Resolved {
    let may_look_up = |path: &Path, fallback: &Path| {
        announce(Lookup { path: path.to_owned(), fallback: fallback.to_owned() });
        HUNG.get(&path.to_string_lossy()).is_none()
    };
    let (mut resolved, mut rest, mut links) = (PathBuf::new(), absolute.to_owned(), 0);
    while links <= MAX_LINKS {
        let (fallback, mut parts) = (joined(&resolved, &rest), rest.components());
        let Some(part) = parts.next() else { break };
        let (path, after) = (joined(&resolved, part.as_ref()), parts.as_path().to_owned());
        if !may_look_up(&path, &fallback) {
            return Resolved { path: fallback, is_hung: true };
        }
        match read_link(&path).map_err(|error| error.kind()) {
            Ok(target) => (rest, links) = (target.join(after), links + 1),
            // It is not a link.
            Err(io::ErrorKind::InvalidInput) => (resolved, rest) = (path, after),
            Err(io::ErrorKind::NotFound | io::ErrorKind::NotADirectory | io::ErrorKind::PermissionDenied) => {
                break;
            }
            // The mount has lost its server or its process.
            Err(_) => return Resolved { path: fallback, is_hung: false },
        }
    }
    let fallback = joined(&resolved, &rest);
    let is_hung = !may_look_up(&fallback, &fallback);
    // The system has the last word, because it also corrects the case of letters on macOS.
    Resolved { path: if is_hung { fallback } else { canonical(absolute) }, is_hung }
}

/// Appends `rest` to `base`, and applies each `..` without asking the file system.
fn joined(base: &Path, rest: &Path) -> PathBuf {
    let mut path = base.to_owned();
    for part in rest.components() {
        match part {
            Component::CurDir => {}
            Component::ParentDir => _ = path.pop(),
            _ => path.push(part),
        }
    }
    path
}

/// Returns the path without links, as far as it exists.
fn canonical(absolute: &Path) -> PathBuf {
    let exists = absolute.ancestors().find_map(|existing| Some((existing, existing.canonicalize().ok()?)));
    match exists {
        Some((existing, canonical)) => match absolute.strip_prefix(existing) {
            Ok(rest) if rest != Path::new("") => canonical.join(rest),
            _ => canonical,
        },
        None => absolute.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    /// Ways to the folder `mount/sets`.
    const PATHS: [&str; 5] =
        ["mount/sets", "absolute", "links/relative/sets", "chain/sets", "mount/a/../sets/"];

    fn host() -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        fs::create_dir(root.join("links")).unwrap();
        symlink(root.join("mount/sets"), root.join("absolute")).unwrap();
        symlink("../mount", root.join("links/relative")).unwrap();
        symlink("./links/relative", root.join("chain")).unwrap();
        (folder, root)
    }

    #[test]
    fn links_into_a_mount_that_fails_are_followed_semantics_24() {
        let (_folder, root) = host();
        let disconnected: ReadLink = |path| match path.ends_with("mount") {
            true => Err(io::ErrorKind::NotConnected.into()),
            false => fs::read_link(path),
        };
        for path in PATHS {
            assert_eq!(resolve_with(&root.join(path), disconnected).path, root.join("mount/sets"), "{path}");
        }
    }

    /// Otherwise a writer would create the folder of a mount that is missing.
    #[test]
    fn a_link_to_nothing_and_a_loop_stay_as_they_are() {
        let (_folder, root) = host();
        symlink("loop", root.join("loop")).unwrap();
        for path in ["absolute", "loop/sets"].map(|path| root.join(path)) {
            assert_eq!(resolve(&path).unwrap(), Resolved { path, is_hung: false });
        }
    }

    mod busy {
        use super::*;

        #[test]
        fn a_mount_that_hangs_is_asked_once_semantics_24() {
            static LOOKUPS: AtomicU32 = AtomicU32::new(0);
            let (_folder, root) = host();
            let hung: ReadLink = |path| {
                if path.ends_with("mount") {
                    LOOKUPS.fetch_add(1, Ordering::Relaxed);
                    thread::sleep(crate::waiting::PATIENCE);
                }
                fs::read_link(path)
            };
            for path in PATHS.into_iter().rev() {
                let expected = Resolved { path: root.join("mount/sets"), is_hung: true };
                assert_eq!(resolve_with(&root.join(path), hung), expected, "{path}");
            }
            assert_eq!(LOOKUPS.load(Ordering::Relaxed), 1);
        }
    }
}
