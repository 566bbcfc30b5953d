//! Reads the umask of the process.
//!
//! The system call can read it only by changing it, which would affect the files that other threads create meanwhile.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

/// Returns the permissions that new files must not have. If they cannot be found out, files are private.
pub(super) fn umask() -> u32 {
    reported().or_else(observed).unwrap_or(0o077)
}

/// Asks Linux, which needs no writable folder.
fn reported() -> Option<u32> {
    let status = fs::read("/proc/self/status").ok()?;
    let status = String::from_utf8_lossy(&status);
    u32::from_str_radix(status.lines().find_map(|line| line.strip_prefix("Umask:"))?.trim(), 8).ok()
}

fn observed() -> Option<u32> {
    let file = tempfile::Builder::new().permissions(Permissions::from_mode(0o777)).tempfile().ok()?;
    Some(!file.as_file().metadata().ok()?.permissions().mode() & 0o777)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_new_file_shows_the_umask_that_linux_reports() {
        assert_eq!(observed().unwrap(), reported().unwrap());
    }
}
