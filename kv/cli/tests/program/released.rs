//! The data folders in `tests/released`, which `record.sh` has made with earlier releases.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Output};

use serde_json::{Value, json};

#[path = "../../../../src/waiting.rs"]
mod waiting;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/released");

/// A process that is killed when it is dropped.
struct Node(Child);

fn program() -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_hollowcast-kv"));
    command.current_dir(RELEASED).env_clear();
    command.envs([("HOLLOWCAST_KV_CLUSTER", "127.0.0.1:7433"), ("HOLLOWCAST_KV_TIMEOUT", "60s")]);
    command
}

impl Node {
    fn start(data: &Path) -> Self {
        let mut serve = program();
        // With an id, a node that finds no data refuses to start.
        serve.args(["serve", "--config", "node.toml", "--node", "1", "--log", "error", "--data"]).arg(data);
        let mut node = Self(serve.spawn().unwrap());
        let answered = waiting::Polling::every_ms(50).until_blocking(|| {
            assert_eq!(node.0.try_wait().unwrap(), None, "the node has ended");
            let output = program().args(["get", "key-1", "--timeout", "1s"]).output().unwrap();
            if output.status.success() { Ok(()) } else { Err(output) }
        });
        answered.expect("the node answers with its first key");
        node
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[track_caller]
fn run(arguments: &[&str]) -> String {
    let Output { status, stdout, stderr } = program().args(arguments).output().unwrap();
    assert!(status.success(), "{arguments:?}: {}", String::from_utf8_lossy(&stderr));
    String::from_utf8(stdout).unwrap()
}

fn parsed(json_lines: &str) -> impl Iterator<Item = Value> {
    json_lines.lines().map(|line| serde_json::from_str(line).unwrap())
}

fn scan(namespace: &str) -> BTreeMap<String, Value> {
    let lines = run(&["scan", "--json", "-n", namespace]);
    parsed(&lines).map(|entry| (entry["key"].as_str().unwrap().to_owned(), entry["value"].clone())).collect()
}

#[test]
fn released_data_folders_open_whole_and_take_further_writes() {
    let input = |name| fs::read_to_string(format!("{RELEASED}/inputs/{name}-1.jsonl")).unwrap();
    let archives = fs::read_dir(RELEASED).unwrap().map(|release| release.unwrap().path().join("kv.tar.gz"));
    let archives: Vec<_> = archives.filter(|archive| archive.exists()).collect();
    assert!(!archives.is_empty());
    for archive in archives {
        println!("{}", archive.display());
        let folder = tempfile::tempdir().unwrap();
        assert!(
            Command::new("tar").arg("-xzf").arg(archive).current_dir(&folder).status().unwrap().success()
        );
        let data = folder.path().join("data");
        let mut texts: BTreeMap<_, _> =
            (1..=10).map(|number| (format!("key-{number}"), json!(format!("value {number}")))).collect();
        let mut products: BTreeMap<_, _> =
            parsed(&input("Product")).map(|product| (product["id"].to_string(), product)).collect();

        let node = Node::start(&data);
        assert_eq!((scan("default"), scan("products")), (texts.clone(), products.clone()));
        assert_eq!(run(&["get", "-n", "files", "sales", "--linearizable"]), input("Sale"));

        let entry = parsed(&run(&["get", "key-2", "--json", "--linearizable"])).next().unwrap();
        run(&["set", "key-2", "new", "--if-revision", entry["revision"].as_str().unwrap()]);
        texts.insert("key-2".to_owned(), json!("new"));
        let product = products.get_mut("1").unwrap();
        product["name"] = json!("new");
        run(&["set", "-n", "products", "1", &product.to_string()]);
        drop(node);

        let _node = Node::start(&data);
        assert_eq!((scan("default"), scan("products")), (texts, products));
    }
}
