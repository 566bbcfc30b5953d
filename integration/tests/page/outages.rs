//! The page of a current record needs the store only for its history.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::Result;
use axum::http::{StatusCode, Uri};
use hollowcast::internal::mirror::Mirror;
use hollowcast::{Dataset, Store};
use hollowcast_integration::{S3Server, with_servers};
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::scene::{Scene, Shop};

#[derive(Clone, Copy, Debug)]
enum Gate {
    Open,
    /// Answers each request with this status.
    Refusing(u16),
    Silent,
}

/// Stands before a server. A change of its state ends all connections.
async fn gate(server: SocketAddr) -> Result<(SocketAddr, watch::Sender<Gate>)> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let (address, (switch, state)) = (listener.local_addr()?, watch::channel(Gate::Open));
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let mut later = state.clone();
            let now = *later.borrow_and_update();
            tokio::spawn(async move {
                tokio::select! { _ = answer(client, server, now) => {}, _ = later.changed() => {} }
            });
        }
    });
    Ok((address, switch))
}

async fn answer(mut client: TcpStream, server: SocketAddr, gate: Gate) -> std::io::Result<()> {
    match gate {
        Gate::Open => copy_bidirectional(&mut client, &mut TcpStream::connect(server).await?).await.map(drop),
        Gate::Refusing(status) => {
            let body = "<Error><Code>AccessDenied</Code></Error>";
            let head = format!("HTTP/1.1 {status} No\r\nconnection: close\r\ncontent-length: {}", body.len());
            client.read_u8().await?;
            client.write_all(format!("{head}\r\n\r\n{body}").as_bytes()).await?;
            client.read_to_end(&mut Vec::new()).await.map(drop)
        }
        Gate::Silent => std::future::pending().await,
    }
}

async fn shop_in(store: Option<Store>) -> Result<Shop> {
    let releases = ["tea", "coffee"].map(|name| vec![json!({ "id": "a", "name": name })]);
    let mut shop = Shop::new(store, &releases).await?;
    shop.publish(1..=2).await?;
    Ok(shop)
}

async fn values_outlast_outages(dataset: &Dataset, switch: &watch::Sender<Gate>, name: &str) -> Result<()> {
    let scene = Scene::serve(dataset).await?;
    scene.shows("/shop/Item/a?history=all", "del", "tea").await?;
    for outage in [Gate::Silent, Gate::Refusing(503), Gate::Refusing(403)] {
        switch.send(outage)?;
        assert_eq!(reqwest::get(scene.url("/shop/Item/a")).await?.status(), 200, "{outage:?}");
        scene.browser.open(&scene.url("/shop/Item/a")).await?;
        scene.has(".record", "coffee").await?;
        assert_eq!(scene.texts(".story li").await?, [""; 0]);
    }
    scene.shows("/shop/Item/a?history=all", "section", "The history cannot be read").await?;
    scene.has(".record", "coffee").await?;
    scene.check(name).await
}

#[test]
fn a_record_is_shown_while_its_mirror_refuses() {
    with_servers(async {
        let shop = shop_in(None).await?;
        let root = shop.folder.path().join("mirror");
        Mirror::new(&shop.dataset, &Store::open(&root, &[])?.dataset("shop")?)?.copy().await?;
        let file = move |address: Uri| {
            std::future::ready(
                std::fs::read(root.join(&address.path()[1..])).map_err(|_| StatusCode::NOT_FOUND),
            )
        };
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let (address, switch) = gate(listener.local_addr()?).await?;
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(file)).into_future());
        let dataset = Dataset::open_with(format!("http://{address}/shop"), &[])?;
        values_outlast_outages(&dataset, &switch, "mirror-refuses").await
    });
}

#[test]
fn a_record_is_shown_while_s3_refuses_or_is_slow() {
    with_servers(async {
        let s3 = S3Server::start().await?;
        let bucket = s3.create_bucket("data")?;
        let _shop = shop_in(Some(bucket.store()?)).await?;
        let (address, switch) = gate(s3.address()).await?;
        let dataset = bucket.through_address(s3.address(), address).store()?.dataset("shop")?;
        values_outlast_outages(&dataset, &switch, "s3-refuses").await
    });
}
