//! Small files that stand for huge tables.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::{first, reads};

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
    packed.write_all(bytes).unwrap();
    packed.finish().unwrap()
}

mod busy {
    use super::*;

    /// The limit on the length of a row would refuse these files too, but only after 64 MiB, and with another message.
    #[test]
    fn a_row_with_too_many_cells_is_refused_at_the_first_one_too_many() {
        let commas = gzip(&vec![b','; 1 << 20]).repeat(100);
        for (beginning, place) in [("id", "1.csv.gz:1:"), ("id,a\n1,2\n", "1.csv.gz:3:")] {
            let content = [gzip(beginning.as_bytes()), commas.clone()].concat();
            first("1.csv.gz", content, &[]).1.fails(3, &[place, "at most 16384 cells"]);
        }
        let unused = ",".repeat(16_383);
        reads(&format!("id{unused}\n1{unused}\n"), &[], "{'id':1}", &[]);
        first("1.csv", format!("id,{}\n1,\n", "a".repeat(1025)), &[]).1.fails(3, &["at most 1024 bytes"]);
    }

    /// A suggested command is tried on the whole file, so its limit applies to the decompressed bytes.
    #[test]
    fn a_file_that_expands_beyond_the_limit_gets_no_command() {
        for (mebibytes, has_command) in [(1, true), (64, false)] {
            let spaces = gzip(&vec![b' '; 1 << 20]).repeat(mebibytes);
            let sandbox = crate::support::Sandbox::new();
            sandbox.file("1.json.gz", [gzip(br#"[{"id":1},{"id":2}]"#), spaces].concat());
            let path = sandbox.folder().join("1.json.gz");
            let refused = sandbox.run("publish", &[path.to_str().unwrap()]);
            assert_eq!(refused.stderr.contains("the command below"), has_command, "{}", refused.stderr);
        }
    }

    /// Each optional number is a group, whose unused plan was as wide as the record: 640 MB in all.
    #[cfg(target_os = "linux")]
    #[test]
    fn the_widest_table_of_numbers_needs_little_memory() {
        use crate::support::waiting::WithDeadline;

        let sandbox = crate::support::Sandbox::new();
        let names: Vec<_> = (0..8191).map(|at| format!("c{at}")).collect();
        sandbox.file("1.csv", format!("id,{}\nk{}\n", names.join(","), ",7".repeat(names.len())));
        let script = r#"ulimit -v 1000000 && exec "$0" publish "$1" 1.csv --type Row --key id"#;
        let (program, mut shell) = (sandbox.program(), std::process::Command::new("sh"));
        shell
            .args(["-c", script])
            .arg(program.get_program())
            .arg(sandbox.dataset())
            .current_dir(sandbox.folder());
        shell.envs(program.get_envs().filter_map(|(name, value)| Some((name, value?))));
        // Each thread reserves address space, and the machine may have many cores.
        shell.envs([("RAYON_NUM_THREADS", "2"), ("TOKIO_WORKER_THREADS", "2")]);
        crate::support::RunResult::from(shell.run_to_end()).succeeds();
        assert_eq!(sandbox.run("get", &["k"]).json()["c8190"], 7);
    }
}
