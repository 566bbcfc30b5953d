//! `cargo run -- publish < items.json` publishes the items, and `cargo run` serves them.
use axum::extract::{Path, State};
use axum::{Json, Router, http::StatusCode, routing::get};
use hollowcast::{Consumer, Dataset};

#[derive(serde::Serialize, serde::Deserialize, hollowcast::Record)]
struct Item {
    #[hollowcast(key)]
    sku: String,
    #[hollowcast(index)]
    brand: Option<String>,
    price: rust_decimal::Decimal,
}

type Answer<T> = Result<Json<T>, StatusCode>;
const FAILED: StatusCode = StatusCode::INTERNAL_SERVER_ERROR;

async fn item(items: State<Consumer>, Path(sku): Path<String>) -> Answer<Item> {
    let found = items.read().get(sku).or(Err(FAILED))?;
    found.map(Json).ok_or(StatusCode::NOT_FOUND)
}

async fn brand(items: State<Consumer>, Path(name): Path<String>) -> Answer<Vec<Item>> {
    Ok(Json(items.read().find(Item::BRAND, name).or(Err(FAILED))?))
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let url = "./data/items";
    if std::env::args().any(|argument| argument == "publish") {
        let items: Vec<Item> = serde_json::from_reader(std::io::stdin())?;
        hollowcast_records::publish(url).all(&items).await?;
        return Ok(());
    }
    let builder = Consumer::builder(&Dataset::open(url)?).record::<Item>();
    let app = Router::new()
        .route("/items/{sku}", get(item))
        .route("/brands/{name}", get(brand))
        .route("/readyz", get(async |it: State<Consumer>| Json(it.status())))
        .route("/metrics", get(async |it: State<Consumer>| it.metrics()))
        .with_state(builder.start().await?); // waits for a first version
    let listener = tokio::net::TcpListener::bind("127.0.0.1:3000").await?;
    Ok(axum::serve(listener, app).await?)
}

#[tokio::test]
async fn an_item_is_found_by_its_brand() {
    let teapot = Item { sku: "T-1".into(), brand: Some("Acme".into()), price: 19.into() };
    let items = hollowcast::testing::consumer(&[teapot]).await.unwrap();
    let found = brand(State(items), Path("Acme".into())).await.unwrap();
    assert_eq!(found[0].sku, "T-1");
}
