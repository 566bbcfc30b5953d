//! The pages of the read service in a real browser.

mod comparisons;
mod forms;
mod outages;
mod scene;
mod site;
mod versions;

use anyhow::{Result, ensure};
use hollowcast::{Operator, Version};
use hollowcast_integration::{Browser, Polling, with_servers};
use site::{RIGHT_TO_LEFT, SCRIPT, Site};

/// Tab and Enter in the standard of `WebDriver`.
const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";

/// All views, and some of the states in which they can be.
const PAGES: [&str; 15] = [
    "/",
    "/airports",
    "/airports?before=3",
    "/airports/Airport",
    "/airports/Airport?q=frankfurt",
    "/airports/Airport?q=country%3DIS%20elevation%3E1000&sort=-elevation",
    "/airports/Airport?q=no%20such%20airport",
    "/airports/Airport/EDDF",
    "/airports/Airport/EDDF?version=1",
    "/airports/diff/1/2",
    "/airports/diff/3/4",
    "/airports/schema",
    "/airports/fleet",
    "/attacks/Attack",
    "/attacks/fleet",
];
/// All views of the generated movies.
const MOVIE_PAGES: &[&str] = &[
    "/",
    "/movies",
    "/movies/Movie",
    "/movies/Movie?q=western",
    "/movies/Movie?q=no%20such%20movie",
    "/movies/Movie/7",
    "/movies/Movie/7?version=1",
    "/movies/diff/2/3",
    "/movies/schema",
];
/// The pages in `docs/images`, with the names of their files.
const PICTURES: [(&str, &str); 4] = [
    ("/airports", "dataset"),
    ("/airports/Airport?q=country%3DIS%20elevation%3E1000&sort=-elevation", "search"),
    ("/airports/Airport/LSZM", "record"),
    ("/airports/diff/1/2", "difference"),
];
/// Shortens the path of the dataset in the commands that a page suggests.
const HIDE_TEMPORARY_FOLDER: &str = r"for (const code of document.querySelectorAll('p > code'))
    code.textContent = code.textContent.replace(/\S+\/data\//, './data/')";
/// Pages of errors, with their status.
const ERRORS: [(&str, u16); 7] = [
    ("/nowhere", 404),
    ("/airports/Nothing", 404),
    ("/airports/Airport/EDDX", 404),
    ("/airports/Airport?version=99", 404),
    ("/airports?before=x", 400),
    ("/airports/Airport?q=elevatoin%3E1000", 400),
    ("/a/b/c/d/e/f", 404),
];

#[test]
fn all_pages_work_on_all_screens_and_for_all_people() {
    with_servers(async {
        let (browser, site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        for (width, is_dark) in [(1280, false), (360, true)] {
            browser.set_screen(width, is_dark).await?;
            for path in PAGES.into_iter().chain(ERRORS.map(|(path, _)| path)) {
                check(&browser, &site, path, width).await?;
            }
            if std::env::var_os("UPDATE_DOCS").is_some() {
                take_pictures(&browser, &site, width).await?;
            }
        }
        for (path, status) in ERRORS {
            assert_eq!(reqwest::get(site.url(path)).await?.status(), status, "{path}");
        }
        Ok(())
    });
}

/// `make test-all SUITES=large-pages` runs this with 5 million records, and shows the times.
#[test]
fn all_views_work_for_many_records() {
    with_servers(async {
        let movies = std::env::var("RECORDS").map_or(Ok(20_000), |count| count.parse())?;
        let (browser, site) = tokio::try_join!(Browser::start(), Site::with_movies(movies))?;
        wait_for_datasets(&browser, &site).await?;
        browser.set_screen(1280, false).await?;
        println!(
            "{movies} movies; milliseconds until the first visit is answered, and until its page is loaded"
        );
        for path in MOVIE_PAGES {
            check(&browser, &site, path, 1280).await?;
            let visit = "const [visit] = performance.getEntriesByType('navigation');
                return [visit.responseStatus, visit.responseEnd, visit.loadEventEnd].map(Math.round)";
            let [status, answered, loaded]: [u32; 3] = serde_json::from_value(browser.run(visit).await?)?;
            assert_eq!(status, 200, "{path}");
            println!("{answered:>6} {loaded:>6}  {path}");
        }
        Ok(())
    });
}

#[test]
fn the_keyboard_leads_from_the_datasets_to_a_record() {
    with_servers(async {
        let (browser, site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        focus(&browser, "airports").await?;
        browser.type_keys(ENTER).await?;
        let is_loaded = "document.readyState === 'complete'";
        browser.wait_until(&format!("return location.pathname === '/airports' && {is_loaded}")).await?;
        browser.type_keys("/").await?;
        // A key is found at once. On a busy machine, a search for words may end at its time limit first.
        browser.type_keys("EDDF").await?;
        browser.type_keys(ENTER).await?;
        browser.wait_until(&format!("return location.search === '?q=EDDF' && {is_loaded}")).await?;
        focus(&browser, "EDDF").await?;
        browser.type_keys(ENTER).await?;
        browser.wait_until("return document.querySelector('h1')?.textContent.includes('Frankfurt')").await
    });
}

#[test]
fn a_filter_is_corrected_and_its_matches_are_sorted() {
    with_servers(async {
        let (browser, site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        browser.open(&site.url("/airports/Airport?q=country%3DIS%20elevatoin%3E1000&sort=icao")).await?;
        for (link, first) in [("elevation", "BIGS"), ("elevation", "BIRL"), ("elevation ↑", "BIND")] {
            browser
                .run(&format!("[...document.links].find(link => link.textContent === '{link}').click()"))
                .await?;
            browser
                .wait_until(&format!("return document.querySelector('tbody a')?.textContent === '{first}'"))
                .await?;
        }
        Ok(())
    });
}

#[test]
fn hostile_records_stay_text() {
    with_servers(async {
        let (browser, site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        for name in [SCRIPT, RIGHT_TO_LEFT, "javascript:alert(1)"] {
            browser.open(&site.url("/attacks/Attack")).await?;
            let find = format!(
                "[...document.querySelectorAll('tbody tr')].find(row => row.textContent.includes({name:?}))"
            );
            browser.run(&format!("{find}.querySelector('a').click()")).await?;
            let is_shown =
                "return !!document.querySelector('.record') && document.querySelector('.record').textContent";
            browser.wait_until(&format!("{is_shown}.includes({name:?})")).await?;
            let found = browser.run("return [document.scripts.length, document.images.length, document.querySelectorAll('[href^=javascript]').length]").await?;
            assert_eq!(found, serde_json::json!([1, 0, 0]), "{name}");
            let size = browser.run("return document.documentElement.outerHTML.length").await?;
            ensure!(size.as_u64() < Some(100_000), "a record of 1 MB makes a page of {size} characters");
            assert_eq!(browser.complaints().await?, [""; 0]);
        }
        Ok(())
    });
}

#[test]
fn a_new_version_is_offered_and_moves_nothing() {
    with_servers(async {
        let (browser, mut site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        browser.open(&site.url("/airports/Airport")).await?;
        browser.run("scrollTo(0, 300)").await?;
        let place = "return [scrollY, document.querySelector('tbody').getBoundingClientRect().top]";
        let before = browser.run(place).await?;
        site.airports.publish_release(4).await?;
        browser
            .wait_until("return document.getElementById('news').textContent.includes('See version 5')")
            .await?;
        assert_eq!(browser.run(place).await?, before);
        browser.run("document.querySelector('#news a').click()").await?;
        browser.wait_until("return document.getElementById('news').textContent === ''").await
    });
}

#[test]
fn findings_are_shown_and_a_search_is_downloaded() {
    with_servers(async {
        let (browser, site) = tokio::try_join!(Browser::start(), Site::start())?;
        wait_for_datasets(&browser, &site).await?;
        browser
            .open(&site.url("/airports/Airport?q=country%3DIS%20elevation%3E1000&sort=-elevation"))
            .await?;
        let download = "const link = [...document.links].find(link => link.textContent.includes('CSV'));
            return fetch(link).then(file => file.text()).then(text => text.trim().split('\\n').slice(1).map(row => row.split(',')[0]))";
        let keys = browser.run(download).await?;
        assert_eq!(keys[0], "BIND");
        assert_eq!(
            keys,
            browser
                .run("return [...document.querySelectorAll('tbody a')].map(key => key.textContent)")
                .await?
        );

        Operator::new(&site.airports.dataset, "operator@desk-7").pin("canary", Version(1), SCRIPT).await?;
        for (path, part, words) in [
            ("/airports", "[data-finding=pinned]", "--ring canary"),
            ("/attacks", "[data-finding=consumer_trouble]", "hollowcast fleet --stuck"),
            ("/airports/Airport/LSZM?history=all", "#served", "Ring canary serves another value"),
        ] {
            let is_shown = async || {
                browser.open(&site.url(path)).await?;
                let text =
                    browser.run(&format!("return document.querySelector('{part}')?.textContent")).await?;
                ensure!(
                    text.as_str().is_some_and(|text| text.contains(words) && text.contains(SCRIPT)),
                    "{path}: {text}"
                );
                Ok::<_, anyhow::Error>(())
            };
            Polling::every_ms(1000).until(is_shown).await?;
            for (width, is_dark) in [(1280, false), (360, true)] {
                browser.set_screen(width, is_dark).await?;
                check(&browser, &site, path, width).await?;
            }
        }
        Ok(())
    });
}

impl Site {
    fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }
}

/// Opens the front page when all datasets are loaded.
async fn wait_for_datasets(browser: &Browser, site: &Site) -> Result<()> {
    Polling::every_ms(100)
        .until(async || reqwest::get(site.url("/readyz")).await?.error_for_status())
        .await?;
    browser.open(&site.url("/")).await?;
    browser.complaints().await.map(drop)
}

/// Opens a page, which must fit the screen, cause no complaint of the browser, and have no obstacle for people.
async fn check(browser: &Browser, site: &Site, path: &str, width: u32) -> Result<()> {
    check_address(browser, &site.url(path), width).await
}

async fn check_address(browser: &Browser, path: &str, width: u32) -> Result<()> {
    browser.open(path).await?;
    let shown = browser.run("return document.documentElement.scrollWidth").await?;
    ensure!(shown.as_u64() <= Some(width.into()), "{path} is {shown} pixels wide on a screen of {width}");
    let mut complaints = browser.complaints().await?;
    // The browser reports the status of the page itself.
    complaints
        .retain(|complaint| !complaint.contains("Failed to load resource") || !complaint.contains(path));
    ensure!(complaints.is_empty(), "{path}: the browser complains: {complaints:#?}");
    let obstacles = browser.obstacles().await?;
    ensure!(obstacles.is_empty(), "{path}, {width} pixels wide: {obstacles:#?}");
    Ok(())
}

/// Writes the screenshots of the documentation.
async fn take_pictures(browser: &Browser, site: &Site, width: u32) -> Result<()> {
    for (path, name) in PICTURES {
        browser.open(&site.url(path)).await?;
        let file = format!("{}/../docs/images/{name}-{width}.png", env!("CARGO_MANIFEST_DIR"));
        browser.run(HIDE_TEMPORARY_FOLDER).await?;
        std::fs::write(file, browser.screenshot().await?)?;
    }
    Ok(())
}

/// Presses Tab until the link called `name` has the focus.
async fn focus(browser: &Browser, name: &str) -> Result<()> {
    for _ in 0..40 {
        browser.type_keys(TAB).await?;
        if browser.run("return document.activeElement.textContent").await? == name {
            return Ok(());
        }
    }
    anyhow::bail!("Tab does not lead to {name}")
}
