//! Runs the `console` blocks of `docs/kv.md`, and compares their output.

use std::process::Command;

use anyhow::{Result, ensure};
use hollowcast_kv_client::Client;
use hollowcast_kv_trials::{Launcher, Ready, eventually, free_address, program, tethered, text};
use hollowcast_processes::output_of;

const PAGE: &str = include_str!("../../../../docs/kv.md");
const CLUSTER_OF_PAGE: &str = "5f3a91c2";

fn blocks(fence: &'static str) -> impl Iterator<Item = &'static str> {
    PAGE.split("```").filter_map(move |block| block.strip_prefix(fence))
}

#[tokio::test]
async fn the_first_try_works_as_shown() -> Result<()> {
    let (launcher, address) = (Launcher::new(None)?, free_address());
    let folder = launcher.folder()?;
    let path = format!("{}:{}", program()?.with_file_name("").display(), std::env::var("PATH")?);
    let prepare = |mut shell: Command, line: &str| {
        shell.args(["-c", &format!("cd \"$HOME\"; exec 2>&1; {line}")]);
        shell.env_clear().env("PATH", &path).env("HOME", folder.path());
        shell.envs(["HOLLOWCAST_KV_LISTEN", "HOLLOWCAST_KV_CLUSTER"].map(|name| (name, address.to_string())));
        shell.env("HOLLOWCAST_KV_HTTP_LISTEN", "127.0.0.1:0");
        shell
    };
    let mut servers = Vec::new();
    for step in blocks("console\n").flat_map(|block| block.split("$ ").skip(1)) {
        if let Some(line) = step.strip_suffix(" &\n") {
            let mut server = launcher.prepare(
                "server",
                prepare(tethered("sh".as_ref()), line),
                Ready::Listens(address),
            )?;
            server.restart().await?;
            servers.push(server);
            continue;
        }
        // A person types slowly enough for the servers to start.
        eventually(async || {
            let cluster = Client::connect([address]).await?.topology().cluster;
            let step = step.replace(CLUSTER_OF_PAGE, &format!("{cluster:08x}"));
            let (line, expected) = step.split_once('\n').expect("each line ends");
            let found = String::from_utf8(prepare(Command::new("sh"), line).output()?.stdout)?;
            ensure!(found == expected, "`{line}` printed {found:?} instead of {expected:?}");
            Ok(())
        })
        .await?;
    }
    assert_eq!(servers.len(), 2);
    Ok(())
}

#[test]
fn the_configuration_of_the_page_serves_founders_and_new_nodes() -> Result<()> {
    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, blocks("toml\n").collect::<String>())?;
    for (option, meaning) in [
        ("--node=2", "founds a cluster as node 2"),
        ("--address=10.0.0.1:7400", "founds a cluster as node 1"),
        ("--address=10.0.0.4:7400", "joins"),
    ] {
        let mut check = Command::new(program()?);
        let told =
            text(&output_of(check.args(["serve", "--check", option, "--config"]).arg(file.path()), &[])?);
        assert!(told.contains(meaning), "{told}");
    }
    Ok(())
}

#[test]
fn the_rust_program_of_the_page_is_compiled_as_a_doctest() {
    let documentation = include_str!("../../../../kv/client/src/lib.rs");
    blocks("rust\n").flat_map(str::lines).for_each(|line| assert!(documentation.contains(line), "{line}"));
}
