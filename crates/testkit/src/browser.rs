//! A real browser: Chromium without a window, driven through its pipe for debugging.
#![expect(
    clippy::missing_panics_doc,
    clippy::unwrap_used,
    reason = "these functions are assertions, and fail as tests do"
)]

use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use rustix::process::{Pid, Signal, geteuid, kill_process_group};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::command::run;

const TIMEOUT: Duration = Duration::from_mins(3);

/// The browser resolves no name and calls no service of its own. Its pipe is the descriptors 3 and 4.
const START: &str = "exec chromium --headless --remote-debugging-pipe --no-first-run --disable-gpu \
    --disable-background-networking --disable-component-update --disable-sync --disable-dev-shm-usage \
    --no-proxy-server --host-resolver-rules='MAP * ~NOTFOUND' --window-size=1440,900 \
    \"$@\" 3<&0 4>&1 </dev/null >/dev/null";

/// The browser with one tab. It ends when this is dropped.
#[derive(Debug)]
pub struct Browser {
    process: Child,
    messages: Receiver<Value>,
    /// The events since the page was opened.
    events: Vec<Value>,
    session: Value,
    calls: u64,
    _home: TempDir,
}

impl Browser {
    /// Starts the browser. Without Chromium this is `None`, or a failure if `CI` is set.
    pub fn start() -> Option<Self> {
        crate::assert_may_use("Chromium");
        if run(Command::new("sh").args(["-c", "command -v chromium"])).is_err() {
            crate::skip("needs chromium; run make deps as root");
            return None;
        }
        let home = tempfile::tempdir().unwrap();
        let mut command = Command::new("sh");
        command.args(["-c", START, "sh"]).arg(format!("--user-data-dir={}", home.path().display()));
        if geteuid().is_root() {
            // Chromium has no sandbox for root, and starts only if that is stated.
            command.arg("--no-sandbox");
        }
        command.env("HOME", home.path()).process_group(0);
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let (sender, messages) = mpsc::channel();
        let output = BufReader::new(process.stdout.take().unwrap());
        std::thread::spawn(move || {
            let mut messages = output.split(0).map_while(Result::ok);
            messages.try_for_each(|message| sender.send(serde_json::from_slice(&message).unwrap()))
        });
        let mut browser = Self {
            process,
            messages,
            events: Vec::new(),
            session: Value::Null,
            calls: 0,
            _home: home,
        };
        let tab = browser.call("Target.createTarget", &json!({"url": "about:blank"}));
        let attach = json!({"targetId": tab["targetId"], "flatten": true});
        browser.session = browser.call("Target.attachToTarget", &attach)["sessionId"].take();
        for domain in ["Page", "Runtime", "Log", "Network"] {
            browser.call(&format!("{domain}.enable"), &json!({}));
        }
        Some(browser)
    }

    /// Opens a file, and waits until it is drawn. Returns the seconds that this took in the browser.
    pub fn open(&mut self, file: &Path) -> f64 {
        self.events.clear();
        self.call("Page.navigate", &json!({"url": format!("file://{}", file.display())}));
        while !self.events.iter().any(|event| event["method"] == "Page.loadEventFired") {
            self.events.push(self.messages.recv_timeout(TIMEOUT).unwrap());
        }
        let drawn = "new Promise(done => requestAnimationFrame(() => setTimeout(() => done(performance.now()))))";
        self.evaluate(drawn).as_f64().unwrap() / 1000.0
    }

    /// The value of an expression on the page.
    #[track_caller]
    pub fn evaluate(&mut self, expression: &str) -> Value {
        let request =
            json!({"expression": expression, "returnByValue": true, "awaitPromise": true});
        let mut answer = self.call("Runtime.evaluate", &request);
        assert!(answer["exceptionDetails"].is_null(), "{expression}: {answer}");
        answer["result"]["value"].take()
    }

    /// The texts of the visible elements that a selector of CSS matches.
    #[track_caller]
    pub fn texts(&mut self, selector: &str) -> Vec<String> {
        let expression = format!(
            "{}.map(element => element.innerText ?? element.textContent)",
            visible(selector)
        );
        serde_json::from_value(self.evaluate(&expression)).unwrap()
    }

    /// Clicks with the mouse on the first visible element of `selector` that contains `text`.
    #[track_caller]
    pub fn click(&mut self, selector: &str, text: &str) {
        let expression = format!(
            "(element => (element.scrollIntoView({{block: 'nearest'}}), element.getBoundingClientRect().toJSON()))\
             ({}.find(element => element.textContent.includes({})))",
            visible(selector),
            json!(text)
        );
        let place = self.evaluate(&expression);
        let middle = |start: &str, end: &str| {
            f64::midpoint(place[start].as_f64().unwrap(), place[end].as_f64().unwrap())
        };
        let point = (middle("left", "right"), middle("top", "bottom"));
        self.drag(point, point);
    }

    /// Presses the mouse button at one point, and releases it at another.
    pub fn drag(&mut self, from: (f64, f64), to: (f64, f64)) {
        for (kind, (x, y), buttons) in
            [("mousePressed", from, 1), ("mouseMoved", to, 1), ("mouseReleased", to, 0)]
        {
            let event = json!({"type": kind, "x": x, "y": y, "button": "left", "buttons": buttons, "clickCount": 1});
            self.call("Input.dispatchMouseEvent", &event);
        }
    }

    /// Presses keys: single characters, or names such as `Enter`.
    pub fn press(&mut self, keys: &[&str]) {
        for key in keys {
            let (text, code) = match *key {
                "Enter" => ("\r", 13),
                "Tab" => ("", 9),
                _ if key.chars().count() == 1 => (*key, 0),
                _ => ("", 0),
            };
            for kind in ["keyDown", "keyUp"] {
                let event =
                    json!({"type": kind, "key": key, "text": text, "windowsVirtualKeyCode": code});
                self.call("Input.dispatchKeyEvent", &event);
            }
        }
    }

    /// Lets pages see that the user prefers `light` or `dark`.
    pub fn prefer(&mut self, scheme: &str) {
        let features = json!({"features": [{"name": "prefers-color-scheme", "value": scheme}]});
        self.call("Emulation.setEmulatedMedia", &features);
    }

    /// What the page did since it was opened, and should not: requests besides that for itself,
    /// messages in the console, exceptions and dialogs.
    pub fn incidents(&mut self) -> Vec<String> {
        self.evaluate("0");
        let of = |method: &'static str| {
            self.events.iter().filter(move |event| event["method"] == method)
        };
        let others = [
            "Runtime.consoleAPICalled",
            "Runtime.exceptionThrown",
            "Log.entryAdded",
            "Page.javascriptDialogOpening",
        ];
        let all = of("Network.requestWillBeSent").skip(1).chain(others.into_iter().flat_map(of));
        all.map(ToString::to_string).collect()
    }

    #[track_caller]
    fn call(&mut self, method: &str, parameters: &Value) -> Value {
        self.calls += 1;
        let mut request = json!({"id": self.calls, "method": method, "params": parameters});
        if !self.session.is_null() {
            request["sessionId"] = self.session.clone();
        }
        self.process.stdin.as_mut().unwrap().write_all(format!("{request}\0").as_bytes()).unwrap();
        loop {
            let message = self.messages.recv_timeout(TIMEOUT);
            assert!(message.is_ok(), "Chromium does not answer {method}");
            let mut message = message.unwrap();
            if message["id"] == self.calls {
                assert!(message["error"].is_null(), "{method}: {message}");
                return message["result"].take();
            }
            self.events.push(message);
        }
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = kill_process_group(Pid::from_child(&self.process), Signal::KILL);
        let _ = self.process.wait();
    }
}

/// An expression for the elements of a selector that take up space.
fn visible(selector: &str) -> String {
    format!(
        "[...document.querySelectorAll({})].filter(element => element.getBoundingClientRect().width > 0)",
        json!(selector)
    )
}
