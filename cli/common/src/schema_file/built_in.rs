//! Runs Cap'n Proto's compiler inside this process, as WebAssembly.

use std::env;
use std::io::{self, Read, Seek};
use std::os::fd::AsFd;
use std::path::Path;
use std::sync::Mutex;

use rustix::stdio::dup2_stderr;

use super::SchemaFileError;

/// Returns what `capnp compile -o-` would print for `text`. `file` is its name in messages.
pub(super) fn compile(file: String, imports: &Path, text: &Path) -> Result<Vec<u8>, SchemaFileError> {
    let mut command = capnpc_embedded::CompileCommand::new();
    command.file(text).import_path(imports);
    let (result, printed) = match with_standard_error(|| command.compile()) {
        Ok(ran) => ran,
        Err(source) => return Err(SchemaFileError::CompilerFailed { file, source }),
    };
    match result {
        Ok(compiled) => {
            // Other threads may have written there.
            if !printed.is_empty() {
                hollowcast_runtime::output::message(printed.trim_end());
            }
            Ok(compiled)
        }
        Err(error) if printed.is_empty() => {
            Err(SchemaFileError::CompilerFailed { file, source: io::Error::other(error) })
        }
        Err(_) => {
            let messages = printed.lines().map(with_usable_path).collect::<Vec<_>>().join("\n");
            Err(SchemaFileError::Refused { file, status: "built-in compiler".to_owned(), messages })
        }
    }
}

/// The compiler's working directory is `/`. This makes the path at the start of a message relative to ours, or else absolute.
fn with_usable_path(message: &str) -> String {
    let absolute = format!("/{message}");
    if !absolute.split_once(':').is_some_and(|(path, _)| Path::new(path).is_file()) {
        return message.to_owned();
    }
    let here = format!("{}/", env::current_dir().unwrap_or_else(|_| "/".into()).display());
    absolute.strip_prefix(&here).unwrap_or(&absolute).to_owned()
}

/// Also returns what the process writes to standard error meanwhile: the compiler has no other way to report the errors of a schema.
fn with_standard_error<T>(work: impl FnOnce() -> T) -> io::Result<(T, String)> {
    static REDIRECTION: Mutex<()> = Mutex::new(());
    let _only_one = REDIRECTION.lock();
    let original = io::stderr().as_fd().try_clone_to_owned()?;
    let mut copy = tempfile::tempfile()?;
    dup2_stderr(&copy)?;
    let result = work();
    dup2_stderr(&original)?;
    let mut printed = Vec::new();
    copy.rewind()?;
    copy.read_to_end(&mut printed)?;
    Ok((result, String::from_utf8_lossy(&printed).into_owned()))
}
