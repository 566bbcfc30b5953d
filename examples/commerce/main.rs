//! A day in an online shop whose prices change while customers buy: `cargo run --release --example commerce -- --seconds 10`.
//!
//! A merchant publishes new prices and promotions during the day. Each cart keeps the state (`Arc<State>`) from which its first product was priced, so
//! customers pay the prices they saw, however many versions are published before the checkout. Keeping a state copies nothing.
//!
//! Once a day, somebody enters prices in euros instead of cents. A validator refuses that version, and the shop never sees it.
//!
//! At the end of the day, every order is recomputed twice: from a plain list of all price changes, and from the versions in the store.

mod assortment;
mod audit;
mod day;
mod history;
mod merchant;
mod report;
mod sales;
mod shop;

use std::time::Duration;

use anyhow::Result;
use clap::Parser;

use hollowcast::consumer::Memory;
use hollowcast::environment::SeededRandom;
use hollowcast::{Consumer, Store};

use assortment::Assortment;
use day::DayClock;
use merchant::Merchant;
use report::Report;
use sales::{Ledger, Sales};

#[path = "../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod commerce_capnp;
}

#[derive(Parser, Clone)]
#[command(about = "A day in an online shop whose prices change while customers buy")]
struct Arguments {
    /// Duration of the day; 0 runs without pauses
    #[arg(long, default_value_t = 10)]
    seconds: u64,
    /// Number of visits; in each, a customer adds a product to the cart or checks out
    #[arg(long, default_value_t = 10_000)]
    events: u32,
    /// Number of customers
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u32).range(1..))]
    customers: u32,
    /// Number of products
    #[arg(long, default_value_t = 10_000, value_parser = clap::value_parser!(u32).range(1..))]
    products: u32,
    /// Number of price changes
    #[arg(long, default_value_t = 48)]
    price_changes: u32,
    /// Seed of all random numbers; equal seeds give equal orders
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

#[tokio::main]
async fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let report = run(&arguments).await?;
    report.print(&arguments);
    Ok(())
}

async fn run(arguments: &Arguments) -> Result<Report> {
    let dataset = Store::memory().dataset("commerce")?;
    let random = SeededRandom::new(arguments.seed);
    let assortment = Assortment::generate(arguments.products, &random);
    let visits = day::generate_visits(arguments, &random);
    let merchant = Box::pin(Merchant::open(&dataset, random, assortment, arguments.price_changes)).await?;

    // A shop follows the newest version in the background. This one moves by pins, so that equal seeds give equal orders.
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).pinned(merchant.version());
    let consumer = Box::pin(consumer.start()).await?;
    let clock = DayClock::start(Duration::from_secs(arguments.seconds));
    let sales = Sales::new(&consumer, visits, clock)?;
    let (ledger, merchant) = Box::pin(trade(sales, merchant, &consumer, arguments.price_changes)).await?;
    let versions = merchant.version();
    let (history, refusal) = Box::pin(merchant.close()).await;
    audit::check_against_history(&ledger, &history)?;
    audit::check_against_store(&ledger, &dataset).await?;
    Ok(Report { ledger, refusal, versions })
}

/// Serves the customers of a day. Prices change at equal intervals and are published in the second half of each, while customers are served.
async fn trade(
    mut sales: Sales<'_>,
    mut merchant: Merchant,
    consumer: &Consumer,
    price_changes: u32,
) -> Result<(Ledger, Merchant)> {
    let time_after = |intervals: f64| intervals / f64::from(price_changes + 1);
    for change in 1..=price_changes {
        sales.serve_until(time_after(f64::from(change) - 0.5)).await?;
        let publishing = tokio::spawn(merchant.change_prices(change));
        sales.serve_until(time_after(f64::from(change))).await?;
        merchant = publishing.await??;
        consumer.pin(merchant.version()).await?;
    }
    sales.serve_until(1.0).await?;
    Ok((sales.close(), merchant))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SMALL: Arguments =
        Arguments { seconds: 0, events: 600, customers: 20, products: 200, price_changes: 8, seed: 7 };

    #[tokio::test(flavor = "multi_thread")]
    async fn only_the_seed_decides_on_the_orders() {
        let first = run(&SMALL).await.unwrap();
        first.print(&SMALL);
        let slower = run(&Arguments { seconds: 1, ..SMALL }).await.unwrap();
        assert_eq!(slower.ledger.orders, first.ledger.orders);
        let other = run(&Arguments { seed: 8, ..SMALL }).await.unwrap();
        assert_ne!(other.ledger.orders, first.ledger.orders);
    }

    #[tokio::test]
    async fn prices_change_before_some_checkouts_and_the_mistake_is_refused() {
        let report = run(&SMALL).await.unwrap();
        assert_eq!(report.versions.0, u64::from(SMALL.price_changes) + 1);
        assert!(report.refusal.unwrap().contains("type Price"));
        let crossed = report.ledger.orders.iter().filter(|order| order.priced_in != order.checked_out_in);
        assert!(crossed.clone().any(|order| order.cents != order.cents_at_checkout));
        assert!(crossed.count() < report.ledger.orders.len());
    }

    #[tokio::test]
    async fn runs_without_visits_and_with_a_single_product() {
        let quiet = Arguments { events: 0, price_changes: 0, products: 1, ..SMALL };
        let report = run(&quiet).await.unwrap();
        report.print(&quiet);
        assert!(report.ledger.orders.is_empty() && report.refusal.is_none());
        let single_change = Arguments { events: 20, price_changes: 1, products: 1, ..SMALL };
        assert!(run(&single_change).await.unwrap().refusal.is_some());
    }
}
