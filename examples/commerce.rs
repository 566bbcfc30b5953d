//! Keeps one version while newer ones arrive: `cargo run --example commerce`.
//!
//! A shopping cart keeps the state that was current when the customer began to shop. A state never changes, so the
//! customer pays the prices they saw, however many versions are published before the checkout. Keeping a state copies
//! nothing, and its memory is freed when the last cart that has it is dropped.

use std::sync::Arc;

use anyhow::{Context, Result};
use hollowcast::consumer::Memory;
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::state::TypedTable;
use hollowcast::{Consumer, Producer, Schema, State, Store};

use generated::commerce_capnp::{category, price, product, promotion};

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod commerce_capnp;
}

const BOOKS: u16 = 1;
const LAMPS: u16 = 2;
const ATLAS: u32 = 10;
const DESK_LAMP: u32 = 20;

#[tokio::main]
async fn main() -> Result<()> {
    let dataset = Store::memory().dataset("commerce")?;
    let schema = Schema::builder()
        .record::<category::Owned>()
        .record::<product::Owned>()
        .record::<price::Owned>()
        .record::<promotion::Owned>()
        .build()?;
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await?;
    producer.cycle(write_assortment).await?;

    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).start().await?;
    let shop = Shop { products: consumer.table()?, prices: consumer.table()?, promotions: consumer.table()? };

    // `read` borrows the current state for a moment. `state` returns a handle that can be kept.
    let mut early = Cart { state: consumer.state(), products: vec![ATLAS] };

    // The consumer would find the new version by itself. `refresh` fetches it at once.
    producer.incremental(change_prices).await?;
    consumer.refresh().await?;

    early.products.push(DESK_LAMP);
    let late = Cart { state: consumer.state(), products: vec![ATLAS, DESK_LAMP] };
    shop.check_out("the early customer", early)?;
    shop.check_out("the late customer", late)?;
    producer.stop().await;
    Ok(())
}

struct Cart {
    /// All products of the cart are priced from this state.
    state: Arc<State>,
    products: Vec<u32>,
}

/// Handles that are checked against the schema once, and can then read every state.
struct Shop {
    products: TypedTable<product::Owned, u32>,
    prices: TypedTable<price::Owned, u32>,
    promotions: TypedTable<promotion::Owned, u16>,
}

impl Shop {
    fn check_out(&self, customer: &str, cart: Cart) -> Result<()> {
        println!("{customer} pays the prices of version {}", cart.state.version());
        for id in cart.products {
            let (name, cents) = self.offer(&cart.state, id)?;
            println!("  {name}: {}.{:02}", cents / 100, cents % 100);
        }
        Ok(())
    }

    /// Returns the name and the price of a product. All three lookups read one version, so their results fit together.
    fn offer<'s>(&self, state: &'s State, id: u32) -> Result<(&'s str, u32)> {
        let product = self.products.get(state, id).context("the product is missing")?;
        let price = self.prices.get(state, id).context("the price is missing")?;
        let promotion = self.promotions.get(state, product.get_category());
        let percent_off = promotion.map_or(0, promotion::Reader::get_percent_off);
        Ok((product.get_name()?.to_str()?, price.get_cents() * u32::from(100 - percent_off) / 100))
    }
}

fn write_assortment(writer: &Writer) -> hollowcast::Result<()> {
    for (id, name) in [(BOOKS, "books"), (LAMPS, "lamps")] {
        writer.add::<category::Owned>(|mut category| {
            category.set_id(id);
            category.set_name(name);
        })?;
    }
    for (id, name, category, cents) in [(ATLAS, "atlas", BOOKS, 3000), (DESK_LAMP, "desk lamp", LAMPS, 5000)]
    {
        writer.add::<product::Owned>(|mut product| {
            product.set_id(id);
            product.set_name(name);
            product.set_category(category);
        })?;
        writer.add::<price::Owned>(|mut price| {
            price.set_product(id);
            price.set_cents(cents);
        })?;
    }
    Ok(())
}

/// Raises the price of the lamp, and takes 10 % off all books. Consumers see both changes or neither.
fn change_prices(writer: &ChangeWriter) -> hollowcast::Result<()> {
    writer.upsert::<price::Owned>(|mut price| {
        price.set_product(DESK_LAMP);
        price.set_cents(5950);
    })?;
    writer.upsert::<promotion::Owned>(|mut promotion| {
        promotion.set_category(BOOKS);
        promotion.set_percent_off(10);
    })
}
