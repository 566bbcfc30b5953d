//! Carts keep their states while prices change. All orders are compared with plain lists, and with the store.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::Memory;
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::producer::{ChangeWriter, ChangedRecords, DanglingReferences};
use hollowcast::{Consumer, Dataset, Producer, Result, Schema, State, Store, Version};

use crate::generated::commerce_capnp::{category, price, product, promotion};

/// The category of a product is its id modulo their number.
const CATEGORIES: [&str; 3] = ["books", "lamps", "toys"];

/// The price of each product, and the discount of each category in percent.
#[derive(Clone)]
struct Prices {
    cents: Vec<u32>,
    percent_off: [u8; 3],
}

impl Prices {
    fn write(&self, writer: &ChangeWriter) -> Result<()> {
        for (id, percent_off) in (0..).zip(self.percent_off) {
            writer.upsert::<category::Owned>(|mut category| {
                category.set_id(id);
                category.set_name(CATEGORIES[usize::from(id)]);
            })?;
            match percent_off {
                0 => writer.delete::<promotion::Owned, u16>(id)?,
                _ => writer.upsert::<promotion::Owned>(|mut promotion| {
                    promotion.set_category(id);
                    promotion.set_percent_off(percent_off);
                })?,
            }
        }
        (0..).zip(&self.cents).try_for_each(|(id, cents)| {
            writer.upsert::<product::Owned>(|mut product| {
                product.set_id(id);
                product.set_category((id % 3) as u16);
            })?;
            writer.upsert::<price::Owned>(|mut price| {
                price.set_product(id);
                price.set_cents(*cents);
            })
        })
    }

    fn total(&self, products: &[u32]) -> u32 {
        let cents = |id: usize| self.cents[id] * u32::from(100 - self.percent_off[id % 3]) / 100;
        products.iter().map(|id| cents(*id as usize)).sum()
    }
}

/// Looks up what [`Prices::total`] computes.
fn total(consumer: &Consumer, state: &State, products: &[u32]) -> u32 {
    let categories = consumer.reference::<product::Owned, category::Owned, u16>("category").unwrap();
    let cents = |id: u32| {
        let category =
            consumer.table::<product::Owned, u32>().unwrap().get(state, id).unwrap().get_category();
        assert_eq!(
            categories.follow(state, category).unwrap().get_name().unwrap(),
            CATEGORIES[id as usize % 3]
        );
        let promotion = consumer.table::<promotion::Owned, u16>().unwrap().get(state, category);
        let price = consumer.table::<price::Owned, u32>().unwrap().get(state, id).unwrap();
        price.get_cents() * u32::from(100 - promotion.map_or(0, promotion::Reader::get_percent_off)) / 100
    };
    products.iter().copied().map(cents).sum()
}

#[derive(Debug, PartialEq)]
struct Order {
    products: Vec<u32>,
    /// The version of the cart, and the total in it.
    paid: (Version, u32),
    /// The same for the consumer's version at the checkout.
    current: (Version, u32),
}

async fn merchant(dataset: &Dataset) -> Producer {
    let schema = Schema::builder().record::<category::Owned>().record::<product::Owned>();
    let schema = schema.record::<price::Owned>().record::<promotion::Owned>().build().unwrap();
    let is_plausible = ChangedRecords::new("no price halves", "Price", |change| {
        let cents =
            [change.before(), change.after()].map(|row| Some(row?.typed::<price::Owned>().get_cents()));
        !matches!(cents, [Some(before), Some(after)] if after < before / 2)
    });
    let builder = Producer::builder(dataset, schema).memory(Memory::Heap).validator(is_plausible);
    builder.validator(DanglingReferences::default()).start().await.unwrap()
}

/// Serves 70 visits during each of `changes` cycles. The consumer moves by pins, so timing cannot change an order.
async fn day(seed: u64, products: u32, changes: u64, pause: Duration) -> Vec<Order> {
    let (dataset, random) = (Store::memory().dataset("shop").unwrap(), SeededRandom::new(seed));
    let below = |limit: u32| (random.next_u64() % u64::from(limit)) as u32;
    let mut prices =
        Prices { cents: (0..products).map(|_| 1000 + below(9000)).collect(), percent_off: [0; 3] };
    let mut producer = merchant(&dataset).await;
    let first = producer.incremental(|writer| prices.write(writer)).await.unwrap().version();
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).pinned(first).start().await.unwrap();
    let mut history = BTreeMap::from([(first, prices.clone())]);
    let (mut carts, mut orders) = (BTreeMap::<u32, (Arc<State>, Vec<u32>, u32)>::new(), Vec::new());
    for _ in 0..changes {
        let euros = Prices { cents: prices.cents.iter().map(|cents| cents / 100).collect(), ..prices };
        let refusal = producer.incremental(|writer| euros.write(writer)).await.unwrap_err().to_string();
        assert!(refusal.contains("type Price"), "{refusal}");
        prices.cents.iter_mut().filter(|_| below(5) == 0).for_each(|cents| *cents += below(500));
        prices.percent_off[below(3) as usize] ^= 20;
        let visits = async {
            for _ in 0..70 {
                tokio::time::sleep(pause).await;
                let (customer, product) = (below(20), below(products));
                let (state, mut products, seen) =
                    carts.remove(&customer).unwrap_or_else(|| (consumer.state(), Vec::new(), 0));
                let seen = seen + total(&consumer, &state, &[product]);
                products.push(product);
                if below(4) > 0 {
                    carts.insert(customer, (state, products, seen));
                    continue;
                }
                let [paid, current] = [state, consumer.state()]
                    .map(|state| (state.version(), total(&consumer, &state, &products)));
                assert_eq!(paid.1, seen, "customers pay the prices that they saw");
                orders.push(Order { products, paid, current });
            }
        };
        let (outcome, ()) = tokio::join!(producer.incremental(|writer| prices.write(writer)), visits);
        history.insert(outcome.unwrap().version(), prices.clone());
        consumer.pin(producer.version()).await.unwrap();
    }
    assert_eq!(producer.version(), Version(1 + changes), "refused cycles make no versions");
    let auditor = Consumer::builder(&dataset).memory(Memory::Heap).start().await.unwrap();
    for order in &orders {
        for (version, cents) in [order.paid, order.current] {
            assert_eq!(cents, history[&version].total(&order.products), "{order:?}");
            auditor.pin(version).await.unwrap();
            assert_eq!(cents, total(&auditor, &auditor.read(), &order.products), "{order:?}");
        }
    }
    orders
}

#[tokio::test(flavor = "multi_thread")]
async fn prices_change_before_some_checkouts_and_the_mistake_is_refused() {
    let orders = day(7, 200, 8, Duration::ZERO).await;
    assert!(orders.iter().any(|order| order.paid.1 != order.current.1));
    assert!(orders.iter().any(|order| order.paid == order.current));
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_seed_decides_on_the_orders() {
    let orders = day(7, 200, 3, Duration::ZERO).await;
    assert_eq!(day(7, 200, 3, Duration::from_millis(3)).await, orders);
    assert_ne!(day(8, 200, 3, Duration::ZERO).await, orders);
}

#[tokio::test]
async fn a_day_may_have_no_visits_or_a_single_product() {
    assert_eq!(day(7, 1, 0, Duration::ZERO).await, []);
    assert!(!day(7, 1, 1, Duration::ZERO).await.is_empty());
}
