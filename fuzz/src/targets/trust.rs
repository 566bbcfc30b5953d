//! The trust file, for the signed dataset among the golden files.

use std::fs;
use std::path::Path;

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::signing::key_pair;
use toml::{Table, Value};

use super::Target;

const DATASET: &str = "places";

/// Opens the dataset with each input as its trust file.
pub(super) fn start() -> Result<Target> {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/golden/signed-1");
    let right = fs::read_to_string(golden.join("trust.toml"))?.parse::<Table>()?[DATASET].clone();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (file, (private_key, _)) = (tempfile::NamedTempFile::new()?, key_pair([1; 32]));
    Ok(Box::new(move |input| {
        let open = |text: &[u8]| {
            fs::write(file.path(), text)?;
            anyhow::Ok(Dataset::open(golden.join(DATASET))?.with_trust(file.path()))
        };
        if let Err(error) = open(&[input, private_key.as_bytes()].concat())?.checks_signatures() {
            let secret = private_key.lines().nth(1).expect("a key has three lines");
            assert!(!error.to_string().contains(secret), "an error quotes no private key");
        }
        let dataset = open(input)?;
        let is_checked = dataset.checks_signatures()?;
        let stated: Table = str::from_utf8(input)?.parse()?;
        let stated = &stated[DATASET];
        assert_eq!(is_checked, stated.get("unsigned") != Some(&Value::Boolean(true)));
        runtime.block_on(Chain::open(&dataset))?;
        assert!(!is_checked || names(stated, &right), "only the right id and key open the dataset");
        Ok(())
    }))
}

/// Tells whether a table has the id and the key of the `right` one.
fn names(stated: &Value, right: &Value) -> bool {
    let id = |table: &Value| table["id"].as_str().map(str::to_ascii_lowercase);
    let mut keys = stated["publish"].as_table().into_iter().flat_map(Table::values);
    id(stated) == id(right) && keys.any(|key| *key == right["publish"]["importer"])
}
