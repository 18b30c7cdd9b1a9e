//! Headless Chromium, driven by its remote protocol.
//!
//! Owns: starting Chromium, where there is one, and driving one page of it by its remote protocol.
//! Must not know: what is on a page.
//! Invariants: it ends with the test that started it, and leaves nothing behind; all that the page asked for and complained of
//! is remembered.

use crate::cluster::process::Guard;
use crate::wait;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures_util::{SinkExt, StreamExt};
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

/// Program names in order of preference. Chrome precedes Chromium, which on Ubuntu is a snap with a private `/tmp`.
const PROGRAMS: [&str; 6] =
    ["google-chrome", "google-chrome-stable", "chrome", "chromium", "chromium-browser", "chromium-headless-shell"];

/// The subdirectory for user data.
const DATA: &str = "data";

/// A browser with one page.
pub struct Browser {
    child: Child,
    /// Kills the child processes, which would otherwise write to the profile after it is deleted.
    _guard: Guard,
    _profile: tempfile::TempDir,
    socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    session: Option<String>,
    calls: u64,
    /// Addresses that the page asked for.
    pub asked: Vec<String>,
    /// What the page or the browser complained of.
    pub complaints: Vec<String>,
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

fn start(profile: &Path) -> Option<Child> {
    let chosen = std::env::var("CHROMIUM").ok();
    let programs = chosen.iter().map(String::as_str).chain(PROGRAMS);
    let start = |program: &str| {
        Command::new(program)
            // Whoever runs tests as root has no sandbox; only pages of our own are opened.
            .args(["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run"])
            .args(["--disable-background-networking", "--disable-component-update", "--hide-scrollbars"])
            .args(["--remote-debugging-address=127.0.0.1", "--remote-debugging-port=0"])
            .arg(format!("--user-data-dir={}", profile.join(DATA).display()))
            // A killed Chromium leaves its temporary files behind.
            .env("TMPDIR", profile)
            .arg("about:blank")
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .ok()
    };
    programs.into_iter().find_map(start)
}

impl Browser {
    /// Starts one; `None` where there is no Chromium.
    ///
    /// # Panics
    /// When there is one and it does not work.
    pub async fn open() -> Option<Self> {
        let profile = tempfile::Builder::new().prefix("messenger-browser-").tempdir().expect("a temporary directory");
        let guard = Guard::over(profile.path());
        let child = start(profile.path())?;
        let told = profile.path().join(DATA).join("DevToolsActivePort");
        let address = wait::until("the browser listens", wait::PATIENCE, || {
            let text = std::fs::read_to_string(&told).ok()?;
            let (port, path) = text.trim().split_once('\n')?;
            Some(format!("ws://127.0.0.1:{port}{path}"))
        });
        let (socket, _) = connect_async(address).await.expect("the browser speaks");
        let (asked, complaints) = (Vec::new(), Vec::new());
        let mut browser =
            Self { child, _guard: guard, _profile: profile, socket, session: None, calls: 0, asked, complaints };
        let target = browser.call("Target.createTarget", &json!({"url": "about:blank"})).await;
        let attach = json!({"targetId": target["targetId"], "flatten": true});
        let attached = browser.call("Target.attachToTarget", &attach).await;
        browser.session = attached["sessionId"].as_str().map(str::to_owned);
        for domain in ["Page", "Runtime", "Network", "Log"] {
            browser.call(&format!("{domain}.enable"), &json!({})).await;
        }
        Some(browser)
    }

    /// Calls a method of the protocol and gives its result.
    ///
    /// # Panics
    /// When it fails.
    pub async fn call(&mut self, method: &str, parameters: &Value) -> Value {
        self.calls += 1;
        let mut call = json!({"id": self.calls, "method": method, "params": parameters});
        if let Some(session) = &self.session {
            call["sessionId"] = json!(session);
        }
        self.socket.send(Message::text(call.to_string())).await.expect("the browser is there");
        let answered = async {
            loop {
                let frame = self.socket.next().await.expect("the browser is there").expect("it speaks");
                let said: Value = serde_json::from_str(frame.to_text().unwrap_or_default()).unwrap_or_default();
                if said["id"] == call["id"] {
                    assert!(said["error"].is_null(), "{method}: {said}");
                    return said["result"].clone();
                }
                match said["method"].as_str().unwrap_or_default() {
                    "Network.requestWillBeSent" => {
                        self.asked.push(said["params"]["request"]["url"].as_str().unwrap_or_default().to_owned());
                    }
                    "Runtime.exceptionThrown" => self.complaints.push(said["params"].to_string()),
                    // Others are advice.
                    "Log.entryAdded" if said["params"]["entry"]["level"] == "error" => {
                        self.complaints.push(said["params"].to_string());
                    }
                    _ => {}
                }
            }
        };
        tokio::time::timeout(wait::PATIENCE, answered).await.unwrap_or_else(|_| panic!("{method}: no answer"))
    }

    /// Opens an address.
    pub async fn visit(&mut self, url: &str) {
        self.call("Page.navigate", &json!({"url": url})).await;
    }

    /// What an expression comes to in the page; promises are waited for.
    ///
    /// # Panics
    /// When it throws.
    pub async fn evaluate(&mut self, expression: &str) -> Value {
        let asked = json!({"expression": expression, "awaitPromise": true, "returnByValue": true});
        let result = self.call("Runtime.evaluate", &asked).await;
        assert!(result["exceptionDetails"].is_null(), "{expression}: {result}");
        result["result"]["value"].clone()
    }

    /// Waits until an expression is true in the page.
    ///
    /// # Panics
    /// When it does not become so.
    pub async fn wait(&mut self, expression: &str) {
        let deadline = tokio::time::Instant::now() + wait::PATIENCE;
        // Until the page is there it may have none of what is asked about.
        let asked = format!("(() => {{ try {{ return {expression}; }} catch {{ return false; }} }})()");
        while self.evaluate(&asked).await != json!(true) {
            let page = self.evaluate("document.body?.innerText").await;
            assert!(tokio::time::Instant::now() < deadline, "never: {expression}\n{page}\n{:#?}", self.complaints);
            tokio::time::sleep(wait::PAUSE).await;
        }
    }

    /// Types a text where the focus is, and presses a key.
    pub async fn press(&mut self, text: &str, key: &str) {
        self.call("Input.insertText", &json!({"text": text})).await;
        let code = if key == "Enter" { 13 } else { 0 };
        let text = if key == "Enter" { "\r" } else { "" };
        for kind in ["keyDown", "keyUp"] {
            let event = json!({"type": kind, "key": key, "windowsVirtualKeyCode": code, "text": text});
            self.call("Input.dispatchKeyEvent", &event).await;
        }
    }

    /// Shows the page in a theme and a size.
    pub async fn dress(&mut self, theme: &str, width: u32, height: u32) {
        let features = json!({"features": [{"name": "prefers-color-scheme", "value": theme}]});
        self.call("Emulation.setEmulatedMedia", &features).await;
        let size = json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600});
        self.call("Emulation.setDeviceMetricsOverride", &size).await;
    }

    /// A picture of what is shown, as a PNG.
    ///
    /// # Panics
    /// When it can't be written.
    pub async fn picture(&mut self, path: &Path) {
        let picture = self.call("Page.captureScreenshot", &json!({"format": "png"})).await;
        let bytes = STANDARD.decode(picture["data"].as_str().unwrap_or_default()).expect("it is base64");
        std::fs::write(path, bytes).expect("the place is writable");
    }
}
