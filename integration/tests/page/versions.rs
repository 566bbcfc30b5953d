//! Each page is rendered from one version, names it, and tells what keeps consumers from the newest one.

use hollowcast::Version;
use hollowcast_integration::with_servers;
use serde_json::{Value, json};

use crate::scene::{Scene, Shop};

/// Release N has 100 + N records, and N names.
fn releases(count: usize) -> Vec<Vec<Value>> {
    let record =
        |id: usize, names: usize| json!({ "id": format!("k{id:03}"), "name": format!("tea {}", id % names) });
    (1..=count).map(|release| (0..100 + release).map(|id| record(id, release)).collect()).collect()
}

#[test]
fn every_page_names_its_version_and_the_pin() {
    with_servers(async {
        let (shop, scene) = Scene::of(&releases(3)).await?;
        shop.pin("", 2).await?;
        for path in ["/Item/k001", "/Item?q=tea", "/schema", "/fleet", "/Item", ""] {
            scene.shows(&format!("/shop{path}"), "#version", "Version 2 is served here").await?;
            scene.has("#version", "Pinned at version 2 “stocktaking”").await?;
        }
        scene.shows("/shop", ".event", "Pinned at version 2").await?;
        assert!(!scene.texts("main").await?[0].contains('`'));
        scene.check("pinned").await
    });
}

#[test]
fn all_figures_of_a_page_are_of_its_version() {
    with_servers(async {
        let (shop, scene) = Scene::of(&releases(3)).await?;
        let distinct = ".fields tbody td:nth-child(3)";
        scene.shows("/shop/schema", distinct, "103").await?;
        shop.pin("", 2).await?;
        scene.shows("/shop/Item", "#version", "Version 2 is served here").await?;
        // The first sizes that appear must be the right ones.
        scene.shows("/shop/schema", distinct, "10").await?;
        assert_eq!(scene.texts(distinct).await?, ["102", "2"]);
        scene.shows("/shop/Item?version=1", "#version", "viewing version 1").await?;
        scene.has(".tabs", "Item 101").await?;
        scene.shows("/shop?version=3", "#version", "viewing version 3").await?;
        for (part, words) in [(".answer", "Version 3 is"), (".tabs", "Item 103"), (".facts dd", "103")] {
            scene.has(part, words).await?;
        }
        scene.check("other-version").await
    });
}

#[test]
fn a_version_behind_a_pin_was_served_by_nobody() {
    with_servers(async {
        let mut shop = Shop::new(None, &releases(2)).await?;
        shop.publish([1]).await?;
        shop.pin("", 1).await?;
        shop.publish([2]).await?;
        Box::pin(shop.producer.rollback(Version(1))).await?;
        let scene = Scene::serve(&shop.dataset).await?;
        scene
            .shows("/shop/diff/1/2", ".notice", "Version 2 was undone by version 3. Nobody served it.")
            .await?;
        scene.shows("/shop", ".tag", "Undone, never served").await
    });
}

#[test]
fn the_start_page_shows_a_pinned_ring() {
    with_servers(async {
        let (shop, scene) = Scene::of(&releases(2)).await?;
        shop.pin("canary", 1).await?;
        scene.shows("/", ".datasets", "Ring canary pinned at version 1 “stocktaking”").await?;
        assert_eq!(scene.texts(".answer").await?, ["Not all rings of shop follow the newest version."]);
        scene.check("ring").await
    });
}

#[test]
fn the_next_page_and_the_download_stay_on_the_version() {
    with_servers(async {
        let first = releases(1).remove(0);
        let mut shop = Shop::new(None, &[first.clone(), first[..99].to_vec()]).await?;
        shop.publish([1]).await?;
        let scene = Scene::serve(&shop.dataset).await?;
        scene.shows("/shop/Item?q=tea&sort=-id", "a.key", "k100").await?;
        let mut keys = scene.texts("a.key").await?;
        shop.publish([2]).await?;
        scene
            .browser
            .wait_until("return document.getElementById('news').textContent.includes('now 2')")
            .await?;
        let file =
            reqwest::get(scene.link("Download all matches as CSV").await?.unwrap()).await?.text().await?;
        assert_eq!(file.lines().count(), 1 + 101);
        while let Some(next) = scene.link("Next page").await? {
            scene.browser.open(&next).await?;
            keys.extend(scene.texts("a.key").await?);
        }
        assert_eq!(keys, (0..=100).rev().map(|id| format!("k{id:03}")).collect::<Vec<_>>());
        Ok(())
    });
}

#[test]
fn an_open_page_tells_of_a_pin_and_leads_to_a_new_version() {
    with_servers(async {
        let mut shop = Shop::new(None, &releases(3)).await?;
        shop.publish([1]).await?;
        let scene = Scene::serve(&shop.dataset).await?;
        let tells = async |words: &str| {
            let script = format!(
                "refreshHeader(); return document.getElementById('news').textContent.includes('{words}')"
            );
            scene.browser.wait_until(&script).await
        };
        scene.follow("k001").await?;
        shop.publish([2]).await?;
        tells("See version 2").await?;
        scene.follow("See version 2").await?;
        assert_eq!(scene.texts("#version").await?, ["Version 2 is served here."]);

        scene.shows("/shop", ".answer", "Consumers follow the newest version").await?;
        shop.pin("", 2).await?;
        shop.publish([3]).await?;
        tells("Pinned at version 2").await
    });
}

#[test]
fn the_schema_has_the_memory_of_packed_records() {
    with_servers(async {
        let record = |id: u32| json!({ "id": id, "a": id % 2, "b": id % 3, "c": id % 4, "name": "tea" });
        let (_shop, scene) = Scene::of(&[(0..5_000).map(record).collect()]).await?;
        let status: Value = reqwest::get(scene.url("/api/shop")).await?.json().await?;
        let size = status["dataset"]["memory_bytes"].as_f64().unwrap() / 5_000.0;
        scene.shows("/shop/schema", "thead", "Before packing").await?;
        scene.has(".answer", &format!(" {size:.1} bytes per record")).await?;
        scene.check("schema").await
    });
}

#[test]
fn links_lead_to_the_records_of_each_version_and_to_what_a_pin_holds_back() {
    with_servers(async {
        let (shop, scene) = Scene::of(&releases(3)).await?;
        shop.pin("", 2).await?;
        scene.shows("/shop", "#version", "Version 2 is served here").await?;
        let oldest =
            scene.browser.run("return document.querySelector('[aria-label=\"Records of version 1\"]').href");
        scene.browser.open(oldest.await?.as_str().unwrap()).await?;
        scene.has(".answer", "101 records").await?;

        scene.shows("/shop/Item", ".answer", "102 records").await?;
        scene.follow("Compare").await?;
        scene.has("h1", "Version 2 to 3").await?;
        scene.check("held-back").await?;
        scene.follow("k102").await?;
        scene.has(".record", "tea 0").await
    });
}
