//! Runs the benchmark as `make rivals` does.

use std::fs;
use std::process::Command;

use anyhow::Result;
use hollowcast_processes::output_of;

#[test]
fn a_part_replaces_only_its_own_table() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let (page, other) = (folder.path().join("page.md"), "<!-- starts -->\nkept\n<!-- end -->\n");
    fs::write(&page, format!("<!-- derived -->\noutdated\n<!-- end -->\n{other}"))?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_hollowcast-rivals"));
    output_of(command.args(["derived", "--records", "1000", "--rounds", "1", "--page"]).arg(&page), b"")?;
    let text = fs::read_to_string(&page)?;
    assert!(text.contains("derived struct") && !text.contains("outdated") && text.ends_with(other), "{text}");
    Ok(())
}
