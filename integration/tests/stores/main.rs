//! Stores on real servers, and the faults that these tests can cause.

mod garage;
mod host;
mod minio;

use std::time::{Duration, Instant};

use hollowcast::store::conformance::conforms;
use hollowcast_integration::{Azurite, GcsFake, S3Server, Toxic, Toxiproxy, with_servers};
use object_store::path::Path;
use object_store::{ObjectStoreExt, PutPayload};

#[test]
fn s3_conforms() {
    with_servers(async {
        let server = S3Server::start().await?;
        conforms(&server.create_bucket("movies")?.store()?).await;
        Ok(())
    });
}

#[test]
fn azure_blob_storage_conforms() {
    with_servers(async {
        let server = Azurite::start().await?;
        conforms(&server.create_bucket("movies").await?.store()?).await;
        Ok(())
    });
}

#[test]
fn the_fake_of_google_cloud_storage_conforms() {
    with_servers(async {
        let server = GcsFake::start().await?;
        conforms(&server.create_bucket("movies").store()?).await;
        Ok(())
    });
}

#[test]
fn a_killed_s3_server_comes_back_with_its_objects() {
    with_servers(async {
        let mut server = S3Server::start().await?;
        let store = server.create_bucket("movies")?.store()?;
        let path = Path::from("object");
        store.client().put(&path, PutPayload::from_static(b"kept")).await?;
        server.process.kill();
        assert!(tokio::net::TcpStream::connect(server.address()).await.is_err());
        server.process.restart().await?;
        assert_eq!(store.client().get(&path).await?.bytes().await?, "kept");
        Ok(())
    });
}

#[test]
fn a_proxy_delays_answers_or_loses_them_after_the_request_landed() {
    with_servers(async {
        let (server, toxiproxy) = tokio::try_join!(S3Server::start(), Toxiproxy::start())?;
        let proxy = toxiproxy.proxy(server.address()).await?;
        let bucket = server.create_bucket("movies")?;
        let (direct, proxied) = (bucket.store()?, bucket.through(&proxy).store()?);
        let [slow, lost] = ["slow", "lost"].map(Path::from);

        proxy.add(Toxic::latency(Duration::from_millis(300))).await?;
        let begun = Instant::now();
        proxied.client().put(&slow, PutPayload::new()).await?;
        assert!(begun.elapsed() >= Duration::from_millis(300), "took {:?}", begun.elapsed());
        proxy.heal().await?;

        proxy.add(Toxic::silence(Duration::ZERO)).await?;
        let request = proxied.client().put(&lost, PutPayload::new());
        let answer = tokio::time::timeout(Duration::from_secs(1), request).await;
        assert!(!matches!(answer, Ok(Ok(_))), "an answer arrived");
        direct.client().head(&lost).await?;
        proxy.heal().await?;

        proxy.cut().await?;
        assert!(tokio::net::TcpStream::connect(proxy.address()).await.is_err());
        proxy.heal().await?;
        proxied.client().head(&slow).await?;
        Ok(())
    });
}
