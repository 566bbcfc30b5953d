//! The Python packages for Protobuf that `scripts/servers.sh protobuf` installs.

use std::path::Path;
use std::process::Command;

use anyhow::Result;
use hollowcast_processes::{folder_of, output_of};

/// Prepares a Python that has Google's and Confluent's packages.
pub fn python_with_protobuf() -> Result<Command> {
    let mut python = Command::new("python3");
    python.env("PYTHONPATH", folder_of("protobuf")?);
    Ok(python)
}

/// Runs Google's compiler in a folder.
pub fn protoc(folder: &Path, arguments: &[&str]) -> Result<()> {
    let mut python = python_with_protobuf()?;
    output_of(python.args(["-m", "grpc_tools.protoc", "-I."]).args(arguments).current_dir(folder), b"")
        .map(drop)
}
