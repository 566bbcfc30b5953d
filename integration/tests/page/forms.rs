//! Forms keep what a visitor has typed, and addresses lead where people expect.

use hollowcast_integration::with_servers;
use serde_json::json;

use crate::scene::Scene;

#[test]
fn mistakes_can_be_corrected_and_unusual_values_are_shown() {
    with_servers(async {
        let release = |tags: &[&str]| {
            let deep = json!({ "b": { "c": { "d": { "e": "deep" } } } });
            vec![json!({ "id": "a", "x,y": 2, "tags": tags, "a": deep }), json!({ "id": "b", "x,y": 1 })]
        };
        let (_shop, scene) = Scene::of(&[release(&[]), release(&["green"])]).await?;
        let typed = "return [...document.querySelectorAll('form.line input, form.search input')].map(field => field.value)";
        scene.shows("/shop/diff?from=v1&to=2", ".answer", "“v1” is not a version").await?;
        assert_eq!(scene.browser.run(typed).await?, json!(["v1", "2"]));
        scene.check("no-version").await?;
        scene.shows("/shop/Item?q=wrong%3D1&sort=-id", ".answer", "invalid").await?;
        assert_eq!(scene.browser.run(typed).await?, json!(["wrong=1", "-id"]));
        scene.check("no-field").await?;

        scene.shows("/shop/Item/", "h1", "Item").await?;
        for (link, keys) in [("x,y", ["b", "a"]), ("x,y ↑", ["a", "b"])] {
            scene.follow(link).await?;
            assert_eq!(scene.texts("a.key").await?, keys);
        }
        scene.shows("/shop/", "h1", "shop").await?;
        scene.shows("//shop/", "h1", "Not found").await?;

        scene.shows("/shop/diff/1/2", ".new", "green").await?;
        assert_eq!(scene.texts(".place").await?, ["tags[0]"]);
        scene.shows("/shop/Item/a", ".record dl dl dl dl dd", "deep").await?;
        scene.check("deep").await
    });
}

#[test]
fn a_page_behind_the_end_says_so() {
    with_servers(async {
        let release = |count| (0..count).map(|id| json!({ "id": id, "name": "tea" })).collect();
        let (_shop, scene) = Scene::of(&[release(51), release(50)]).await?;
        scene.shows("/shop/Item?q=tea&sort=id&version=1", "a", "Next page").await?;
        let next = scene.link("Next page").await?.unwrap();
        scene.browser.open(&next.replace("version=1", "version=2")).await?;
        scene.has(".blank", "The list ends before this page.").await
    });
}
