//! A disk that really fills up. It is a small tmpfs, so the test runs itself again in a mount namespace.

use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use hollowcast_kv_client::Level;
use hollowcast_kv_trials::{Layout, eventually, numbered_key, random_text};
use hollowcast_processes::output_of;

use super::{assert_says, set, value};

/// In the namespace, it names the folder for the mount points.
const DISK: &str = "HOLLOWCAST_TEST_DISK";

fn mount(disk: &Path, options: &str) -> Result<()> {
    output_of(Command::new("mount").args(["-t", "tmpfs", "-o", options, "none"]).arg(disk), b"").map(drop)
}

/// These are the steps of the runbook: enlarge the disk of node 3, and then give node 2 an empty disk.
#[tokio::test]
async fn a_node_that_has_filled_its_disk_is_recovered_by_the_runbook() -> Result<()> {
    let Some(disk) = std::env::var_os(DISK) else { return run_in_namespace() };
    let disk = Path::new(&disk);
    let mut cluster = Layout::new(3, 1).configure("snapshot_entries = 10").start().await?;
    let mut values = Vec::new();
    for node in [3, 2] {
        let disk = disk.join(node.to_string());
        std::fs::create_dir(&disk)?;
        mount(&disk, "size=1g")?;
        cluster.node(node).process.terminate().await?;
        let data = cluster.node(node).data();
        output_of(Command::new("cp").arg("-R").arg("--sparse=always").args([&data, &disk]), b"")?;
        let space = rustix::fs::statvfs(&disk)?;
        let used_bytes = (space.f_blocks - space.f_bfree) * space.f_frsize;
        mount(&disk, &format!("remount,size={}", used_bytes + (4 << 20)))?;
        std::fs::remove_dir_all(&data)?;
        std::os::unix::fs::symlink(disk.join("data"), &data)?;
        cluster.node(node).configure("min_free_bytes = 1_000_000")?;
        cluster.restart(&[node]).await?;

        // The other two nodes have room, so the shard accepts values until the disk has no space left.
        while cluster.node(node).process.exit_status()?.is_none() {
            ensure!(values.len() < 1000, "the disk of node {node} does not fill");
            let text = random_text(100_000);
            set(&cluster, &numbered_key(values.len() as u32), &text).await?;
            values.push(text);
        }
        assert_says(&cluster.node(node).process.log()?, &["Check the disk"]);
        // The last free blocks would be enough for a start.
        _ = std::fs::write(disk.join("rest"), vec![1; 4 << 20]);
        assert_says(&cluster.node(node).refusal().await?, &["No space left", "Enlarge the disk", "empty"]);

        let recovered = if node == 3 {
            mount(&disk, "remount,size=1g")?;
            cluster.restart(&[node]).await?;
            node
        } else {
            cluster.replace(node).await?
        };
        cluster.settle().await?;
        let last = Level::AtLeast(set(&cluster, "last", "").await?);
        for (number, expected) in (0..).zip(&values) {
            let key = numbered_key(number);
            let found = eventually(async || Ok(cluster.get_at(recovered, &key, last).await?)).await?;
            ensure!(value(found) == *expected, "node {recovered} has another value for {key}");
        }
    }
    cluster.require_alive()
}

fn run_in_namespace() -> Result<()> {
    if let Err(error) = output_of(Command::new("unshare").args(["-rm", "true"]), b"") {
        eprintln!("skipped, because it needs `unshare -rm`: {error}");
        return Ok(());
    }
    let (disk, mut test) = (tempfile::tempdir()?, Command::new("unshare"));
    test.arg("-rm").arg(std::env::current_exe()?).arg("node::filled::").env(DISK, disk.path());
    let output = test.output()?;
    let printed = hollowcast_kv_trials::text(&output.stdout);
    ensure!(printed.contains("ok. 1 passed"), "{printed}");
    Ok(())
}
