//! A comparison shows what changed, and leaves nothing out without a count and a link.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use hollowcast_integration::{folder_of, with_servers};
use serde_json::{Map, Value, json};

use crate::scene::{Scene, Shop};

/// Returns the old and the new side of each row, and fails if they look the same.
async fn sides(scene: &Scene) -> Result<Vec<(String, String)>> {
    let sides: Vec<_> = scene.texts(".old").await?.into_iter().zip(scene.texts(".new").await?).collect();
    for (old, new) in &sides {
        assert_ne!(old, new);
    }
    Ok(sides)
}

#[test]
fn a_change_is_shown_wherever_it_lies_in_a_list_or_a_text() {
    with_servers(async {
        let (words, word) = ("many words ".repeat(40), "x".repeat(400));
        let release = |end: &str| {
            let list =
                json!([{ "since": 1, "note": words }, { "since": 1, "note": format!("{words}{end}") }]);
            vec![json!({ "id": "a", "list": list, "text": format!("{word}{end}{word}") })]
        };
        let (_shop, scene) = Scene::of(&[release("before"), release("later")]).await?;
        scene.shows("/shop/diff/1/2", ".place", "list[1].note").await?;
        assert_eq!(sides(&scene).await?.len(), 2);
        for path in ["/shop/diff/1/2", "/shop/Item/a?history=all"] {
            scene.shows(path, "del", "before").await?;
            assert_eq!([scene.texts("del").await?, scene.texts("ins").await?], [["before"; 2], ["later"; 2]]);
        }
        scene.check("history").await
    });
}

#[test]
fn every_changed_record_of_two_real_releases_has_different_sides() {
    with_servers(async {
        let folder = folder_of("releases")?.join("browsers");
        let files = [1, 2].map(|release| folder.join(format!("browsers-{release}.json")));
        let mut releases = Vec::new();
        for file in &files {
            let records: Vec<Value> = serde_json::from_slice(&std::fs::read(file)?)?;
            let by_key = records.into_iter().map(|record| (record["id"].to_string(), record));
            releases.push(by_key.collect::<BTreeMap<_, _>>());
        }
        let is_changed =
            |(key, old): &(&String, &Value)| releases[1].get(*key).is_some_and(|new| new != *old);
        let expected: BTreeSet<_> =
            releases[0].iter().filter(is_changed).map(|(key, _)| key.clone()).collect();
        assert!(expected.len() > 100);

        let mut shop = Shop::of_files(None, &files, tempfile::tempdir()?).await?;
        shop.publish(1..=2).await?;
        let scene = Scene::serve(&shop.dataset).await?;
        scene.shows("/shop/diff/1/2", "h2", "Changed").await?;
        scene.check("browsers").await?;
        scene.follow(&format!("All {}", expected.len())).await?;
        let (mut found, mut further) = (BTreeSet::new(), Vec::new());
        let links = async |selector: &str| -> Result<Vec<String>> {
            let script =
                format!("return [...document.querySelectorAll('{selector}')].map(link => link.href)");
            Ok(serde_json::from_value(scene.browser.run(&script).await?)?)
        };
        loop {
            assert!(sides(&scene).await?.len() >= links("a.key").await?.len());
            let keys = "return [...document.querySelectorAll('a.key')].map(link => decodeURIComponent(link.pathname.split('/').pop()))";
            let keys: Vec<Value> = serde_json::from_value(scene.browser.run(keys).await?)?;
            found.extend(keys.iter().map(Value::to_string));
            further.extend(links("[colspan] a").await?);
            let Some(next) = scene.link("Next page").await? else { break };
            scene.browser.open(&next).await?;
        }
        assert_eq!(found, expected);
        while let Some(address) = further.pop() {
            scene.browser.open(&address).await?;
            assert!(!sides(&scene).await?.is_empty(), "{address}");
            further.extend(links("[colspan] a").await?);
        }
        Ok(())
    });
}

#[test]
fn long_keys_cover_no_values_and_white_space_is_visible() {
    with_servers(async {
        let release = |names: [&str; 3]| {
            let keys = [String::new(), " ".to_owned(), "long".repeat(30)];
            // Only in a table that scrolls can the key cover anything.
            let note = "wide ".repeat(20);
            keys.iter().zip(names).map(|(id, name)| json!({ "id": id, "name": name, "note": note })).collect()
        };
        let (_shop, scene) =
            Scene::of(&[release(["tea", "a b", "tea"]), release(["", "a  b", "tea "])]).await?;
        let widths = async |selector: &str| -> Result<Vec<f64>> {
            let script = format!(
                "return [...document.querySelectorAll('{selector}')].map(part => part.getBoundingClientRect().width)"
            );
            Ok(serde_json::from_value(scene.browser.run(&script).await?)?)
        };
        scene.check("keys").await?;
        scene.browser.set_screen(390, false).await?;
        assert!(widths("tbody th").await?.iter().all(|width| *width < 195.0));
        assert_eq!(widths("a.key").await?.iter().filter(|width| **width > 8.0).count(), 3);
        scene.shows("/shop/diff/1/2", "ins", "empty").await?;
        assert_eq!(widths("ins").await?.iter().filter(|width| **width > 8.0).count(), 3);
        scene.check("spaces").await
    });
}

#[test]
fn removed_records_are_found_by_their_key_and_listed_to_the_end() {
    with_servers(async {
        let release = |count| (0..count).map(|number| json!({ "id": format!("k{number:04}") })).collect();
        let (_shop, scene) = Scene::of(&[release(2_200), release(1_150)]).await?;
        scene.shows("/shop/Item?q=k2000", ".notice", "Removed in version 2").await?;
        scene.check("removed").await?;
        scene.follow("See its last values").await?;
        scene.has("h2", "Last seen in version 1").await?;

        scene.shows("/shop/diff/1/2", "section", "12 of 1,050 records").await?;
        scene.follow("All 1,050").await?;
        let mut keys = scene.texts("a.key").await?;
        while let Some(next) = scene.link("Next page").await? {
            scene.browser.open(&next).await?;
            keys.extend(scene.texts("a.key").await?);
        }
        assert_eq!(keys, (1_150..2_200).map(|number| format!("k{number:04}")).collect::<Vec<_>>());
        Ok(())
    });
}

#[test]
fn all_changes_and_all_columns_can_be_opened() {
    with_servers(async {
        let release = |value: u32| {
            let mut record: Map<_, _> = (0..24).map(|field| (format!("f{field:02}"), json!(value))).collect();
            record.extend([("id".to_owned(), json!("a")), ("list".to_owned(), json!(vec![value; 100]))]);
            vec![Value::Object(record)]
        };
        let (_shop, scene) = Scene::of(&[release(1), release(2)]).await?;
        scene.has("thead th", "f23").await?;
        for path in ["/shop/diff/1/2", "/shop/Item/a?history=all"] {
            scene.shows(path, "a", "104 more changes").await?;
            scene.follow("104 more changes").await?;
            let mut places = scene.texts(".place").await?;
            scene.follow("24 more changes").await?;
            places.extend(scene.texts(".place").await?);
            assert_eq!((places.len(), places.iter().collect::<BTreeSet<_>>().len()), (124, 124));
        }
        scene.check("changes").await
    });
}

#[test]
fn large_records_end_a_page_early() {
    with_servers(async {
        let release =
            |word: &str| (0..4).map(|id| json!({ "id": id, "text": word.repeat(100_000) })).collect();
        let (_shop, scene) = Scene::of(&[release("old"), release("new")]).await?;
        scene.shows("/shop/diff/1/2?type=Item&kind=changed", "section", "2 of 4 records").await?;
        scene.has(".new", "299,800 more characters").await?;
        scene.follow("Next page").await?;
        assert_eq!(scene.texts("a.key").await?, ["2", "3"]);
        assert_eq!(scene.link("Next page").await?, None);
        Ok(())
    });
}
