//! Typed namespaces.

use anyhow::Result;
use hollowcast_kv_client::{ErrorKind, WaitFor};
use hollowcast_kv_trials::Cluster;

use super::{Folder, QUICKLY, assert_has};

#[tokio::test]
async fn values_are_checked_and_a_schema_grows_under_a_running_feed() -> Result<()> {
    let cluster = Cluster::start(3, 2).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    let _feed = cluster.feed(&folder.url, QUICKLY).await?;
    let consumer = folder.consumer().await?;
    folder.products(&cluster, "create", "").await?;
    consumer.wait_for(client.set("products", "7", r#"{ "name": "Tea" }"#).await?).await?;
    for (key, value, reason) in [
        ("007", "{}", "field id: expected an integer"),
        ("7", r#"{"id":8}"#, "id must agree with the key"),
        ("7", r#"{"name":3}"#, "field name: expected a string, found 3"),
        ("7", r#"{"price":3}"#, "Product has no such field"),
        ("7", r#"{"name""#, "byte 8: expected"),
    ] {
        let error = client.set("products", key, value).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert_has(error, reason);
    }
    assert_eq!(cluster.contents("products").await?["7"], r#"{ "name": "Tea" }"#);
    assert_has(cluster.refusal(&["get", "-n", "products", "007"]).await?, "field id: expected an integer");
    assert_has(cluster.refusal(&["get", "-n", "products", "9"]).await?, "has no key");

    let price = "price @2 :UInt16 = 5;";
    assert_has(folder.products(&cluster, "create", price).await.unwrap_err(), "namespace update");
    folder.products(&cluster, "update", price).await?;
    consumer.wait_for(client.set("products", "8", r#"{"id":8,"price":3}"#).await?).await?;
    let records = folder.run("get", &["7", "8", "--type=Product"]).await?;
    assert_eq!(
        records.lines().collect::<Vec<_>>(),
        [r#"{"id":7,"name":"Tea","price":5}"#, r#"{"id":8,"name":null,"price":3}"#]
    );
    assert_has(folder.products(&cluster, "update", "price @2 :Text;").await.unwrap_err(), "only grows");
    assert_eq!(consumer.wait_for(client.delete("products", "7").await?).await?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn a_schema_is_inferred_and_extended_from_files() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let old = folder.file("old.csv", "shop,day\nBonn,1\n")?;
    let new = folder.file("new.csv", "shop,day,Units sold\n\"Ehl, Tarter\",2,9\n")?;
    cluster.run(&["namespace", "create", "sales", "--like", &old, "--type=Sale", "--key=shop,day"]).await?;
    cluster.run(&["namespace", "update", "sales", "--like", &new]).await?;
    let wide = folder.file("wide.csv", "shop,day,Units sold\nBonn,3,0.5\n")?;
    let refusal = cluster.refusal(&["namespace", "update", "sales", "--like", &wide]).await?;
    assert_has(refusal, "correct the file, or create another namespace with --column 'Units sold'=Float64");
    assert_has(cluster.run(&["namespace", "schema", "sales"]).await?, "unitsSold");
    cluster.run(&["load", &old, &new, "-n", "sales"]).await?;
    let sales = cluster.contents("sales").await?;
    assert_eq!(sales["\"Ehl, Tarter\",2"], r#"{"shop":"Ehl, Tarter","day":2,"Units sold":9}"#);
    assert_eq!(sales.len(), 2);
    Ok(())
}
