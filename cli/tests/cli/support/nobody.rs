//! Runs the program as a user without permissions.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use super::waiting::WithDeadline;
use super::{Sandbox, hollowcast};

/// The program, run by a user without permissions.
pub(crate) fn as_nobody(sandbox: &Sandbox) -> Command {
    if !rustix::process::geteuid().is_root() {
        return hollowcast();
    }
    // That user may not enter the build folder.
    let program = sandbox.folder().join("hollowcast");
    if !program.exists() {
        // Another process makes the copy, because a file that this process has open for writing cannot be run.
        let copied = Command::new("cp").arg(hollowcast().get_program()).arg(&program).start().status();
        assert!(copied.success());
    }
    let mut command = Command::new(program);
    command.uid(65_534).gid(65_534);
    // That user may not write to the profiles of `make coverage`.
    command.env("LLVM_PROFILE_FILE", "/dev/null");
    command
}

pub(crate) fn allow(path: &Path, mode: u32) {
    fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
}
