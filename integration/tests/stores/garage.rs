//! A server that ignores conditional writes.

use futures::TryStreamExt;
use hollowcast_integration::{Garage, with_servers};
use object_store::local::LocalFileSystem;
use object_store::{ObjectMeta, ObjectStore, ObjectStoreExt};

use crate::host::Host;

const IGNORED: &str = "the server ignores the condition If-None-Match";

/// The objects of the dataset, without the announcement and the outcome of `publish`, which decide nothing.
async fn objects(store: &dyn ObjectStore) -> object_store::Result<Vec<ObjectMeta>> {
    let decides = |object: &ObjectMeta| {
        let path = object.location.as_ref();
        std::future::ready(!path.contains("/hints/announced") && !path.ends_with("/hints/publish"))
    };
    store.list(Some(&"airports".into())).try_filter(decides).try_collect().await
}

#[test]
fn each_writer_refuses_a_dataset_that_was_copied_to_garage() {
    with_servers(async {
        let (server, host) = (Garage::start().await?, Host::new()?);
        let bucket = server.create_bucket("copy")?;
        for line in
            ["publish airports 1.csv --type Airport --key icao", "publish airports 2.csv", "pin airports 2"]
        {
            host.run(&bucket, line, 0, "").await?;
        }
        let (folder, store) = (LocalFileSystem::new_with_prefix(&host.0)?, bucket.store()?);
        for ObjectMeta { location, .. } in objects(&folder).await? {
            store.client().put(&location, folder.get(&location).await?.bytes().await?.into()).await?;
        }
        let copied = objects(store.client()).await?;
        for line in [
            "publish URL 1.csv",
            "pin URL 1",
            "unpin URL latest",
            "rollback URL 1",
            "snapshot URL",
            "rules URL --require runways>0",
            "check URL",
        ] {
            host.run(&bucket, line, 3, IGNORED).await?;
            assert_eq!(objects(store.client()).await?, copied, "{line}");
        }
        host.run(&bucket, "get URL EDDB", 0, r#""runways":2"#).await
    });
}

#[test]
fn a_mirror_on_garage_warns_and_keeps_copying() {
    with_servers(async {
        let (server, host) = (Garage::start().await?, Host::new()?);
        let bucket = server.create_bucket("mirror")?;
        host.run(&bucket, "publish URL 1.csv --type Airport --key icao", 3, IGNORED).await?;
        for runways in [1, 2] {
            host.run(&bucket, &format!("publish airports {runways}.csv --type Airport --key icao"), 0, "")
                .await?;
            host.run(&bucket, "mirror airports URL", 0, "can be read, but not promoted").await?;
            host.run(&bucket, "get URL EDDB", 0, &format!(r#""runways":{runways}"#)).await?;
        }
        host.run(&bucket, "mirror --promote URL", 3, IGNORED).await?;
        host.run(&bucket, "mirror URL rescued/airports", 0, "").await?;
        host.run(&bucket, "mirror --promote rescued/airports", 0, "with version 2").await
    });
}
