//! The file `host`: the random name of a host whose system gives it no name of its own.
//!
//! The file is one line with the name. It is written once, so that all processes of the host, and their restarts, have
//! the same place in a rollout.

use std::io::Write;
use std::{fs, io};

use super::{CacheError, StateDirectory, temporary};
use crate::identity::is_random_host;

impl StateDirectory {
    /// Returns the name in the file. If there is none, `proposed` becomes the name.
    pub(crate) fn keep_host_name(&self, proposed: &str) -> Result<String, CacheError> {
        let (path, line) = (self.root().join("host"), format!("{proposed}\n"));
        let read = || {
            let line = String::from_utf8(fs::read(&path)?).unwrap_or_default();
            io::Result::Ok(line.strip_suffix('\n').filter(|name| is_random_host(name)).map(str::to_owned))
        };
        let found = match read() {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let mut file = temporary::create(&self.temporary_folder())?;
                file.write_all(line.as_bytes()).map_err(|source| CacheError::io("write", &path, source))?;
                self.set_access(file.as_file(), &path, self.options().file_mode)?;
                // Of several processes that start at once, the first one names the host.
                let _ = file.persist_noclobber(&path);
                read()
            }
            found => found,
        };
        match found {
            Ok(Some(name)) => Ok(name),
            Err(source) if source.kind() != io::ErrorKind::NotFound => {
                Err(CacheError::io("read", &path, source))
            }
            // A power failure has truncated the file, or the file system cannot create a file only if it is absent.
            _ => self.write_file(&path, line.as_bytes()).map(|()| proposed.to_owned()),
        }
    }
}
