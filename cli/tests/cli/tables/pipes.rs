//! `export --out` writes to pipes and devices.

use std::fs::{self, File};
use std::io::Read;
use std::os::unix::fs::FileTypeExt;
use std::process::Command;

use super::dataset;

#[test]
fn devices_get_the_records() {
    let sandbox = dataset("id,n\n1,2\n");
    for path in ["/dev/stdout", "/dev/fd/1"] {
        let printed = sandbox.run("export", &["--out", path, "--type=Tea", "--format=csv"]).succeeds();
        assert_eq!(printed.stdout, "id,n\n1,2\n");
    }
    assert_eq!(sandbox.run("export", &["--out=/dev/null"]).succeeds().stdout, "");
}

#[test]
fn a_named_pipe_is_not_replaced() {
    let sandbox = dataset("id,n\n1,2\n");
    let path = sandbox.folder().join("pipe.csv");
    assert!(Command::new("mkfifo").arg(&path).status().unwrap().success());
    // While the pipe has a writer, no call of `open` waits.
    let writer = File::options().read(true).write(true).open(&path).unwrap();
    let (mut reader, mut text) = (File::open(&path).unwrap(), String::new());
    sandbox.run("export", &["--out", path.to_str().unwrap(), "--force"]).succeeds();
    drop(writer);
    reader.read_to_string(&mut text).unwrap();
    assert_eq!(text, "id,n\n1,2\n");
    assert!(fs::metadata(&path).unwrap().file_type().is_fifo());
}
