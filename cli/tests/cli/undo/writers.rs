//! The recipe of `docs/undo.md` with each writer that needs no server.

use super::drill::{self, INCIDENTS, Prices, Writer, good_prices};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

fn csv(prices: &Prices) -> String {
    let rows: String = prices.iter().map(|(id, (name, price))| format!("{id},{name},{price}\n")).collect();
    format!("id,name,price\n{rows}")
}

/// A dataset, and the way in which it is changed.
struct Site<const IS_BY_RECORD: bool> {
    sandbox: Sandbox,
    write: fn(&Sandbox, &Prices, &Prices),
}

impl<const IS_BY_RECORD: bool> Site<IS_BY_RECORD> {
    fn new(write: fn(&Sandbox, &Prices, &Prices)) -> Self {
        let sandbox = Sandbox::new();
        sandbox.publish("prices.csv", &csv(&good_prices()), &["--type=Price", "--key=id"]).succeeds();
        Self { sandbox, write }
    }
}

impl<const IS_BY_RECORD: bool> Writer for Site<IS_BY_RECORD> {
    const IS_BY_RECORD: bool = IS_BY_RECORD;

    fn url(&self) -> String {
        self.sandbox.dataset().display().to_string()
    }

    fn run(&self, arguments: &[&str]) {
        let result = RunResult::from(self.sandbox.program().args(arguments).run_to_end()).succeeds();
        assert!(arguments[0] != "unpin" || !result.stderr.contains("warning"), "{result:?}");
    }

    fn write(&self, prices: &Prices, published: &Prices) {
        (self.write)(&self.sandbox, prices, published);
    }
}

fn nightly() -> Site<false> {
    Site::new(|sandbox, prices, _| drop(sandbox.publish("prices.csv", &csv(prices), &[]).succeeds()))
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn the_recipe_undoes_three_nights_under_a_policy() {
        Box::pin(drill::run(&nightly(), (true, 3))).await;
    }
}

mod slow {
    use super::*;

    #[tokio::test]
    async fn the_recipe_holds_for_publish() {
        for incident in INCIDENTS {
            Box::pin(drill::run(&nightly(), incident)).await;
        }
    }

    #[tokio::test]
    async fn the_recipe_holds_for_set() {
        for incident in INCIDENTS {
            let site = Site::<true>::new(|sandbox, prices, published| {
                for (id, (name, price)) in prices.iter().filter(|(id, record)| published[*id] != **record) {
                    sandbox
                        .run("set", &[&id.to_string(), &format!("name={name}"), &format!("price={price}")])
                        .succeeds();
                }
            });
            Box::pin(drill::run(&site, incident)).await;
        }
    }

    #[cfg(feature = "services")]
    #[tokio::test]
    async fn the_recipe_holds_for_produce() {
        for incident in INCIDENTS {
            let site = Site::<false>::new(|sandbox, prices, _| drop(sandbox.file("prices.csv", csv(prices))));
            let service = crate::undo::beside_produce::start(&site.sandbox, &site.url());
            service.logs("unchanged");
            Box::pin(drill::run(&site, incident)).await;
        }
    }
}
