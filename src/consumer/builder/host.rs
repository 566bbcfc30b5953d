//! The name of a host for which none is configured (keeps semantics 31).

use std::sync::LazyLock;

use crate::cache::StateDirectory;
use crate::identity::random_host;

/// The name for the consumers of this process that cannot keep one in a state directory.
static OF_PROCESS: LazyLock<String> = LazyLock::new(random_host);

/// Returns the name that the `system` gives, or a random name if a whole fleet may share the system's name, as on Cloud
/// Run. All those hosts would otherwise have the same place in a rollout.
pub(super) fn default_host(system: String, directory: Option<&StateDirectory>) -> String {
    if !matches!(system.as_str(), "" | "(none)" | "localhost" | "localhost.localdomain") {
        return system;
    }
    match directory.map(|directory| directory.keep_host_name(&OF_PROCESS)) {
        Some(Ok(name)) => name,
        Some(Err(error)) => {
            tracing::warn!(
                %error,
                "cannot keep the random name of this host, so a restart changes its place in rollouts; \
                 set HOLLOWCAST_HOST"
            );
            OF_PROCESS.clone()
        }
        None => OF_PROCESS.clone(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;
    use std::fs;

    use super::*;
    use crate::cache::StateDirectoryOptions;
    use crate::environment::Environment;
    use crate::fleet::Place;

    fn open() -> (tempfile::TempDir, StateDirectory) {
        let folder = tempfile::tempdir().unwrap();
        let options = StateDirectoryOptions::default();
        let directory = StateDirectory::open(folder.path(), options, Environment::system()).unwrap();
        (folder, directory)
    }

    #[test]
    fn a_host_without_a_name_of_its_own_keeps_a_random_name_semantics_31() {
        let (folder, directory) = open();
        assert_eq!(default_host("web-1".to_owned(), Some(&directory)), "web-1");
        assert!(!folder.path().join("host").exists());

        fs::write(folder.path().join("host"), "localhost-00000000000000ab\n").unwrap();
        for system in ["", "(none)", "localhost", "localhost.localdomain"] {
            for directory in [&directory, &directory.twin()] {
                assert_eq!(default_host(system.to_owned(), Some(directory)), "localhost-00000000000000ab");
            }
            assert_eq!(default_host(system.to_owned(), None), *OF_PROCESS);
        }
    }

    #[test]
    fn a_damaged_name_is_replaced() {
        for damaged in [&b""[..], b"localhost-0000", b"\xff\n", b"localhost\n"] {
            let (folder, directory) = open();
            fs::write(folder.path().join("host"), damaged).unwrap();
            let name = random_host();
            assert_eq!(directory.keep_host_name(&name).unwrap(), name);
            assert_eq!(directory.keep_host_name(&random_host()).unwrap(), name);
        }
    }

    #[test]
    fn processes_that_start_at_once_agree_on_the_name() {
        let (_folder, directory) = open();
        let names: HashSet<_> = std::thread::scope(|scope| {
            let start = || scope.spawn(|| directory.keep_host_name(&random_host()).unwrap());
            std::array::from_fn::<_, 8, _>(|_| start()).map(|thread| thread.join().unwrap()).into()
        });
        assert_eq!(names.len(), 1, "{names:?}");
    }

    /// The bounds are more than seven standard deviations from the mean.
    #[test]
    fn a_quarter_of_the_random_names_is_in_a_share_of_25_percent_semantics_31() {
        let canaries = (0..4000).filter(|_| Place::of("prices", &random_host()) < Place(2500)).count();
        assert!((800..1200).contains(&canaries), "{canaries}");
    }
}
