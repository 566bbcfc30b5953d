//! The recipe of `docs/undo.md` for a dataset that follows a table.

#[path = "../../../../cli/tests/cli/undo/drill.rs"]
mod drill;

use drill::{INCIDENTS, Prices, Writer, good_prices};
use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;

use crate::{ITEMS, success};

impl Writer for Site {
    fn url(&self) -> String {
        self.dataset.clone()
    }

    fn run(&self, arguments: &[&str]) {
        success(&mut self.hollowcast(arguments).unwrap()).unwrap();
    }

    fn write(&self, prices: &Prices, published: &Prices) {
        let changed = prices.iter().filter(|(id, record)| published.get(*id) != Some(*record));
        let rows: Vec<_> = changed.map(|(id, (name, price))| format!("({id}, '{name}', {price})")).collect();
        let update = "UPDATE SET name = excluded.name, price = excluded.price";
        self.sql(&format!("INSERT INTO price VALUES {} ON CONFLICT (id) DO {update}", rows.join(", ")))
            .unwrap();
    }
}

#[test]
fn the_recipe_holds_for_a_table() {
    with_servers(async {
        for incident in INCIDENTS {
            let site = Site::new("CREATE TABLE price (id int PRIMARY KEY, name text, price int)").await?;
            site.write(&good_prices(), &Prices::new());
            let _producer = site.follow(&[]).await?;
            Box::pin(drill::run(&site, incident)).await;
        }
        Ok(())
    });
}

#[test]
fn a_new_pin_makes_the_feed_try_again() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let producer = site.follow(&["CHECKS_MAX_REMOVED=1"]).await?;
        site.sql("INSERT INTO items VALUES (4, 0), (5, 0)")?;
        site.published().await?;
        site.sql("DELETE FROM items WHERE stock = 0")?;
        producer.is_unready("too many keys").await?;
        site.run(&["pin", &site.dataset, "1"]);
        producer.is_ready().await?;
        assert_eq!(site.records("Items")?.len(), 3);
        Ok(())
    });
}
