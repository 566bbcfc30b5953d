//! Lists and compares versions. The results are JSON, with the names that the command line prints.

use std::time::Duration;

use hollowcast::internal::format::Manifest;
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::log::Target;
use hollowcast::internal::prelude::*;
use hollowcast::schema::TypeFilter;
use hollowcast::tools::Difference;
use hollowcast::{Error, ErrorKind, Version};
use hollowcast_records::internal::describe::authors::changes_json;
use hollowcast_records::internal::describe::differences::Differences;
use hollowcast_records::internal::describe::holds::DEFAULT_RING;
use pyo3::prelude::*;
use serde_json::{Map, Value, json};

use crate::error::Result;
use crate::location::Location;
use crate::threads::run;

/// Returns the kept versions, newest first.
#[pyfunction]
pub(crate) fn versions(py: Python<'_>, location: Location) -> Result<String> {
    run(py, Duration::ZERO, async |_| {
        let dataset = location.dataset()?;
        let versions = Chain::despite_retention(&dataset, |chain| async move {
            let (manifests, target) = (chain.manifests().await?, chain.entry().target(DEFAULT_RING));
            Ok(manifests.iter().map(|(_, manifest)| version_json(manifest, target)).collect::<Value>())
        });
        Ok(versions.await?.to_string())
    })
}

fn version_json(manifest: &Manifest, target: &Target) -> Value {
    let records = manifest.types.iter().map(|summary| (summary.name.clone(), summary.records.into()));
    let is_target = target.version() == manifest.version;
    json!({
        "version": manifest.version.0,
        "time": manifest.created_at_ms,
        "writer": manifest.writer,
        "message": manifest.message,
        "tags": manifest.listed_tags(),
        "records": records.collect::<Map<_, _>>(),
        "changes": changes_json(manifest),
        "restores": manifest.restores.map(|version| version.0),
        "target": is_target,
        "pinned": is_target && target.is_pinned(),
    })
}

/// Returns the first `limit` records that differ.
#[pyfunction]
pub(crate) fn diff(
    py: Python<'_>,
    location: Location,
    versions: (Option<u64>, Option<u64>),
    type_name: Option<&str>,
    limit: Option<usize>,
) -> Result<Vec<String>> {
    run(py, Duration::ZERO, async |interrupt| {
        let dataset = location.dataset()?;
        let segments = location.memory().open_for(&dataset, dataset.store().state_options()?)?;
        let mut loader = VersionLoader::new(&dataset, segments).keeping_packed_rows();
        if type_name.is_some() {
            loader = loader.with_types(TypeFilter::only(type_name));
        }
        let chain = Chain::open(&dataset).await?;
        let newer = loader.load(&chain, versions.1.map(Version), None).await?.for_reading();
        let before = newer.state.version().0.checked_sub(1).filter(|before| *before > 0);
        let none =
            || Error::new(ErrorKind::NotFound, "there is no version before the first one to compare it with");
        let older = loader
            .load(&chain, Some(Version(versions.0.or(before).ok_or_else(none)?)), Some(&newer))
            .await?
            .for_reading();
        let types = Difference::between(&older.state, &newer.state)?;
        if let (Some(name), []) = (type_name, &types[..]) {
            return Err(Error::new(ErrorKind::NotFound, format!("neither version has the type {name}")));
        }
        let (differences, mut lines) = (Differences::new(&older.state, &newer.state), Vec::new());
        for of_type in &types {
            for pair in
                differences.by_key(of_type)?.into_iter().take(limit.unwrap_or(usize::MAX) - lines.len())
            {
                interrupt.check()?;
                lines.push(
                    serde_json::to_string(&differences.describe(of_type.name, pair)?)
                        .expect("all names are text"),
                );
            }
        }
        Ok(lines)
    })
}
