//! The object `omitted/columns`, which keeps a column private when the tags of the newest manifest do not name it.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde_json::{Value, json};

use super::Omissions;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::DatasetId;
use crate::schema::FieldsByType;
use crate::store::Dataset;

const NAME: &str = "omitted/columns";
/// More than the tags of a manifest can hold.
const LIMIT: u64 = 4 << 20;

/// Reads the copy. One that an earlier dataset at this URL has left behind does not count.
pub(crate) async fn read(dataset: &Dataset, id: DatasetId) -> Result<Omissions> {
    let Some(bytes) = dataset.find_at(&dataset.path_of(NAME), LIMIT).await? else {
        return Ok(Omissions::default());
    };
    let Some((owner, omissions)) = decode(&bytes) else {
        let problem = format!(
            "{dataset}/{NAME} is damaged, so the columns to omit are unknown: restore it, or delete it and omit them again"
        );
        return Err(Error::new(ErrorKind::Corrupt, problem));
    };
    Ok(if owner == id.to_string() { omissions } else { Omissions::default() })
}

/// Stores the copy, unless the store has the same.
pub(crate) async fn write(dataset: &Dataset, id: DatasetId, omissions: &Omissions) -> Result<()> {
    let copy = json!({"dataset": id.to_string(), "columns": omissions.columns.0});
    let (path, bytes) = (dataset.path_of(NAME), Bytes::from(copy.to_string()));
    if !dataset.find_at(&path, LIMIT).await.is_ok_and(|stored| stored.as_ref() == Some(&bytes)) {
        dataset.put_mirrored(&path, bytes).await?;
    }
    Ok(())
}

/// Returns the id of the dataset, and its omissions.
fn decode(bytes: &[u8]) -> Option<(String, Omissions)> {
    let mut members: BTreeMap<String, Value> = serde_json::from_slice(bytes).ok()?;
    let owner = members.get("dataset")?.as_str()?.to_owned();
    let columns = FieldsByType(serde_json::from_value(members.remove("columns")?).ok()?);
    Some((owner, Omissions { columns, ..Omissions::default() }))
}
