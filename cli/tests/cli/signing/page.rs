//! Follows docs/security.md while consumers run.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use hollowcast::consumer::{Memory, Wait};
use hollowcast::dynamic::DynamicValue;
use hollowcast::{Consumer, Dataset};
use tokio::runtime::Runtime;

use super::*;
use crate::guide::{follow_in, page};

/// Stands for the two commands of `openssl` on the page, with keys that are prepared in `bin`.
const OPENSSL: &str = r#"#!/bin/sh
case "$1 $2 $3 $4" in
"genpkey -algorithm ed25519 -out") cp "bin/$5" "$5" ;;
"pkey -in $3 -pubout") test -f "$3" && cat "bin/$3.public" ;;
*) exit 1 ;;
esac
"#;

/// Prepares `openssl`, and returns the placeholders of the page with their public keys.
pub(crate) fn prepare_keys(sandbox: &Sandbox) -> [(String, String); 3] {
    fs::create_dir(sandbox.folder().join("bin")).unwrap();
    fs::set_permissions(sandbox.file("bin/openssl", OPENSSL), fs::Permissions::from_mode(0o755)).unwrap();
    [1, 2, 3].map(|number| {
        let (private, public) = key_pair([number; 32]);
        sandbox.file(&format!("bin/importer-{number}.pem"), private);
        let pem = format!("-----BEGIN PUBLIC KEY-----\n{public}\n-----END PUBLIC KEY-----\n");
        sandbox.file(&format!("bin/importer-{number}.pem.public"), pem);
        (format!("<key {number}>"), public)
    })
}

/// Replaces the placeholders in a trust file, as its reader would.
pub(crate) fn fill_in(path: &Path, id: &str, keys: &[(String, String)]) {
    if let Ok(text) = fs::read_to_string(path) {
        let text = keys.iter().fold(text.replace("<id>", id), |text, (name, key)| text.replace(name, key));
        fs::write(path, text).unwrap();
    }
}

/// A consumer that runs until the end, and each price that it has served.
struct Member {
    consumer: Consumer,
    prices: Vec<i64>,
}

impl Member {
    fn start(runtime: &Runtime, dataset: &Dataset, state: &Path) -> Self {
        let builder = Consumer::builder(dataset).memory(Memory::Mapped(Some(state.into()))).wait(Wait::Never);
        Self { consumer: runtime.block_on(builder.start()).unwrap(), prices: Vec::new() }
    }

    /// A refresh may fail, but the lookup must not.
    fn look_up(&mut self, runtime: &Runtime) {
        let _ = runtime.block_on(self.consumer.refresh());
        let state = self.consumer.state();
        let record = state.records("Price").unwrap().get("T-1").unwrap().unwrap();
        // A number that may be null is a group.
        let Ok(Some(DynamicValue::Struct(price))) = record.get("price") else { panic!("there is no price") };
        let Ok(Some(DynamicValue::Int(price))) = price.get("value") else { panic!("the price is null") };
        self.prices.push(price);
        self.prices.dedup();
    }
}

#[test]
fn the_page_leads_through_adoption_rotation_repair_and_revocation_without_a_failed_lookup() {
    let (sandbox, runtime) = (Sandbox::new(), Runtime::new().unwrap());
    let _inside = runtime.enter();
    let (folder, keys) = (sandbox.folder(), prepare_keys(&sandbox));
    let (dataset, trust) = (Dataset::open(folder.join("data/prices")).unwrap(), folder.join("trust.toml"));
    let (mut plain, mut checking, mut id) = (None, None, None);
    follow_in(&sandbox, &page("docs/security.md"), || {
        if folder.join("data/prices").exists() {
            plain
                .get_or_insert_with(|| Member::start(&runtime, &dataset, &folder.join("host")))
                .look_up(&runtime);
        }
        let Ok(table) = fs::read_to_string(&trust) else { return };
        let id = id.get_or_insert_with(|| table.split('"').nth(1).unwrap().to_owned());
        fill_in(&trust, id, &keys);
        fill_in(&folder.join("repair.toml"), id, &keys);
        let start = || Member::start(&runtime, &dataset.clone().with_trust(&trust), &folder.join("host"));
        checking.get_or_insert_with(start).look_up(&runtime);
    });
    // The thief's price is 0.
    let (plain, checking) = (plain.unwrap(), checking.unwrap());
    assert_eq!(checking.prices, [19, 21, 0, 21, 23]);
    assert_eq!(checking.consumer.signed().unwrap().key_name.as_deref(), Some("importer-3"));
    assert_eq!(plain.prices.last(), Some(&23));
    let mut new_host = Member::start(&runtime, &dataset.with_trust(&trust), &folder.join("new host"));
    new_host.look_up(&runtime);
    assert_eq!(new_host.prices, [23]);
}
