//! Chromium, for tests of pages.

use std::process::Command;

use anyhow::{Context, ensure};
use base64::prelude::{BASE64_STANDARD, Engine};
use hollowcast_processes::{Polling, Process, Ready, folder_of, free_address};
use serde_json::{Value, json};

/// Chromium without a window. It is driven through `WebDriver`, the standard protocol, and ends when this is dropped.
pub struct Browser {
    /// The address of the session.
    session: String,
    axe: String,
    _driver: Process,
}

impl Browser {
    /// Starts a browser with a fresh profile.
    pub async fn start() -> anyhow::Result<Self> {
        let axe = std::fs::read_to_string(folder_of("axe")?.join("node_modules/axe-core/axe.min.js"))?;
        let address = free_address();
        let mut command = Command::new("chromedriver");
        command.arg(format!("--port={}", address.port()));
        let ready = Ready::Answers(format!("http://{address}/status"));
        let driver = Process::start("chromedriver", tempfile::tempdir()?, command, ready).await?;
        // The pipe ends the browser with its driver.
        let mut arguments = vec![
            "--headless",
            "--remote-debugging-pipe",
            "--disable-gpu",
            "--disable-quic",
            "--hide-scrollbars",
            "--no-first-run",
        ];
        arguments.extend(["--disable-background-networking", "--disable-component-update", "--disable-sync"]);
        // Containers run tests as root, which the sandbox does not support.
        arguments.extend(rustix::process::geteuid().is_root().then_some("--no-sandbox"));
        let profile = format!("--user-data-dir={}", driver.folder().join("profile").display());
        arguments.push(&profile);
        let capabilities = json!({ "capabilities": { "alwaysMatch": {
            "goog:chromeOptions": { "args": arguments },
            "goog:loggingPrefs": { "browser": "ALL" },
        } } });
        let answer = send(&format!("http://{address}/session"), &capabilities).await?;
        let id = answer["sessionId"].as_str().context("the session has no id")?;
        Ok(Self { session: format!("http://{address}/session/{id}"), axe, _driver: driver })
    }

    async fn command(&self, name: &str, parameters: Value) -> anyhow::Result<Value> {
        send(&format!("{}/{name}", self.session), &parameters).await
    }

    /// Sends a command of the `DevTools` protocol.
    async fn devtools(&self, name: &str, parameters: Value) -> anyhow::Result<Value> {
        self.command("goog/cdp/execute", json!({ "cmd": name, "params": parameters })).await
    }

    /// Opens a page and waits until it is loaded.
    pub async fn open(&self, url: &str) -> anyhow::Result<()> {
        self.command("url", json!({ "url": url })).await?;
        Ok(())
    }

    /// Sets the width of the screen in pixels, and whether the system is in dark mode.
    pub async fn set_screen(&self, width: u32, is_dark: bool) -> anyhow::Result<()> {
        let screen = json!({ "width": width, "height": 800, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.devtools("Emulation.setDeviceMetricsOverride", screen).await?;
        let scheme = if is_dark { "dark" } else { "light" };
        let features = json!({ "features": [{ "name": "prefers-color-scheme", "value": scheme }] });
        self.devtools("Emulation.setEmulatedMedia", features).await?;
        Ok(())
    }

    /// Returns a picture of the screen as PNG.
    pub async fn screenshot(&self) -> anyhow::Result<Vec<u8>> {
        let picture = self.devtools("Page.captureScreenshot", json!({})).await?;
        Ok(BASE64_STANDARD.decode(picture["data"].as_str().context("the screenshot has no data")?)?)
    }

    /// Runs a script as the body of a function, and returns its result.
    pub async fn run(&self, script: &str) -> anyhow::Result<Value> {
        self.command("execute/sync", json!({ "script": script, "args": [] })).await
    }

    /// Waits until a script returns `true`.
    pub async fn wait_until(&self, script: &str) -> anyhow::Result<()> {
        let is_true = async || {
            ensure!(self.run(script).await? == true, "still not true: {script}");
            Ok(())
        };
        Polling::every_ms(50).until(is_true).await
    }

    /// Types keys one after the other. Special keys are characters of the `WebDriver` standard, such as `\u{e004}` for Tab.
    pub async fn type_keys(&self, keys: &str) -> anyhow::Result<()> {
        let press =
            |key: char| ["keyDown", "keyUp"].map(|kind| json!({ "type": kind, "value": key.to_string() }));
        let actions: Vec<_> = keys.chars().flat_map(press).collect();
        self.command(
            "actions",
            json!({ "actions": [{ "type": "key", "id": "keyboard", "actions": actions }] }),
        )
        .await?;
        Ok(())
    }

    /// Returns warnings and errors of the console since the last call, such as violations of the content security policy.
    pub async fn complaints(&self) -> anyhow::Result<Vec<String>> {
        let entries = self.command("se/log", json!({ "type": "browser" })).await?;
        let is_complaint = |entry: &&Value| entry["level"] == "SEVERE" || entry["level"] == "WARNING";
        let entries = entries.as_array().context("the log is no list")?;
        Ok(entries.iter().filter(is_complaint).map(|entry| entry["message"].to_string()).collect())
    }

    /// Returns what axe finds on the page: everything that keeps people from using it.
    pub async fn obstacles(&self) -> anyhow::Result<Vec<String>> {
        // A page that reloads itself would lose axe, so its timers are stopped first.
        self.run("if (document.querySelector('[data-again]')) for (let id = setTimeout(() => {}); id > 0; id--) clearTimeout(id);").await?;
        self.run(&self.axe).await?;
        let script = "const done = arguments[arguments.length - 1];
            axe.run().then(found => done(found.violations.flatMap(rule => rule.nodes.map(node => `${rule.id}: ${node.html}: ${node.failureSummary}`))));";
        let found = self.command("execute/async", json!({ "script": script, "args": [] })).await?;
        Ok(serde_json::from_value(found)?)
    }
}

/// Sends a command of `WebDriver` and returns its value.
async fn send(url: &str, parameters: &Value) -> anyhow::Result<Value> {
    let answer = reqwest::Client::new().post(url).json(parameters).send().await?;
    let status = answer.status();
    let mut answer: Value = answer.json().await?;
    ensure!(status.is_success(), "the browser refused {url}: {}", answer["value"]["message"]);
    Ok(answer["value"].take())
}
