//! The program alone, or as a single node. Cargo builds it for this test, and the tests of `integration/kv` rely on that.

mod released;

use std::process::Command;
use std::sync::mpsc::channel;
use std::time::Duration;

fn printed(arguments: &[&str]) -> String {
    let (mut program, (sender, ended)) = (Command::new(env!("CARGO_BIN_EXE_hollowcast-kv")), channel());
    program.args(arguments);
    std::thread::spawn(move || sender.send(program.output()));
    let output = ended.recv_timeout(Duration::from_secs(60)).expect("the program ends").unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn the_printed_defaults_are_the_documented_file() {
    assert_eq!(printed(&["serve", "--print-defaults"]), include_str!("../../node.toml"));
}

#[test]
fn the_version_begins_with_the_name_and_the_number() {
    assert!(printed(&["--version"]).starts_with(concat!("hollowcast-kv ", env!("CARGO_PKG_VERSION"))));
}

#[test]
fn every_shell_completes_commands_and_flags() {
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = printed(&["completions", shell]);
        for word in ["hollowcast-kv", "move-slots", "if-revision"] {
            assert!(script.contains(word), "{shell} does not know {word}");
        }
    }
}

#[test]
fn bash_completes_the_flags_of_a_subcommand() {
    let folder = tempfile::tempdir().unwrap();
    let script = folder.path().join("completion");
    std::fs::write(&script, printed(&["completions", "bash"])).unwrap();
    let complete = "source \"$0\"; COMP_WORDS=(hollowcast-kv set --if-r); COMP_CWORD=2
        _hollowcast__kv hollowcast-kv --if-r set; echo \"${COMPREPLY[*]}\"";
    let output = std::process::Command::new("bash").args(["-c", complete]).arg(script).output().unwrap();
    assert_eq!(output.stdout, b"--if-revision\n", "{output:?}");
}

#[test]
fn the_program_and_its_commands_have_manual_pages() {
    let folder = tempfile::tempdir().unwrap();
    printed(&["man", "--out", folder.path().to_str().unwrap()]);
    let page = |name: &str| std::fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(page("hollowcast-kv.1"), printed(&["man"]));
    assert!(page("hollowcast-kv-set.1").contains("if\\-revision"));
    assert!(page("hollowcast-kv.1").contains("HOLLOWCAST_KV_CLUSTER"));
    assert!(page("hollowcast-kv-namespace-create.1").contains(".TH hollowcast-kv-namespace-create 1"));
}
