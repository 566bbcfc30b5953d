//! The users of the operating system, and their files.

use std::io::ErrorKind;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};

/// The files of a Secret belong to root, so the mode 0600 would keep the producer out.
const IN_KUBERNETES: &str = "in Kubernetes, give its volume defaultMode: 0440, and the pod an fsGroup";

/// Returns the name of a user in `/etc/passwd`.
pub(super) fn name_of(uid: u32) -> Option<String> {
    let (users, uid) = (std::fs::read_to_string("/etc/passwd").ok()?, uid.to_string());
    let user = users.lines().find(|line| line.split(':').nth(2) == Some(&uid))?;
    user.split(':').next().map(str::to_owned)
}

/// Returns the name of the user who runs this program.
pub(super) fn own_name() -> Option<String> {
    name_of(rustix::process::geteuid().as_raw()).or_else(|| std::env::var("USER").ok())
}

/// Returns the path of a file below the home directory, if it exists.
pub(super) fn in_home(name: &str) -> Option<PathBuf> {
    Some(std::env::home_dir()?.join(name)).filter(|path| path.exists())
}

/// Reads the file of a parameter.
pub(super) fn read(parameter: &str, path: &Path) -> Result<Vec<u8>> {
    let shown = path.display();
    match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            bail!(
                "the user of the producer may not read the {parameter} {shown}; change its owner or group; {IN_KUBERNETES}"
            )
        }
        read => read.with_context(|| format!("cannot read the {parameter} {shown}")),
    }
}

/// Reads a file with a secret. Its group may read it, because Kubernetes hands secrets to a pod in that way.
pub(super) fn read_private(parameter: &str, path: &Path) -> Result<Vec<u8>> {
    let content = read(parameter, path)?;
    let is_private = path.metadata()?.permissions().mode() & 0o027 == 0;
    ensure!(
        is_private,
        "the {parameter} {} is open to other users; give it the mode 0600; {IN_KUBERNETES}",
        path.display()
    );
    Ok(content)
}
