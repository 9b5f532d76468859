//! Drives the web app in Chromium. `tests/browser/driver.js` performs user actions and reports the
//! screen as text.

use std::cell::RefCell;
use std::io::{BufRead as _, BufReader, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use crate::cluster::repository;
use crate::wait::{LONG, eventually};

/// `scripts/check` sets this where Chromium cannot be installed.
const NONE: &str = "CHATTY_NO_BROWSER";

/// The name of each IndexedDB database, and everything in it as text.
const STORED: &str = "(async () => {
    const done = (request) => new Promise((resolve, reject) => {
        request.onsuccess = () => resolve(request.result);
        request.onerror = () => reject(request.error);
    });
    const as_text = (_, value) => (value instanceof Uint8Array ? new TextDecoder().decode(value) : value);
    // The lock keeps this from recreating a cache that is being deleted.
    return navigator.locks.request('chatty cache', async () => {
        let all = '';
        for (const { name } of await indexedDB.databases()) {
            const database = await done(indexedDB.open(name));
            for (const store of database.objectStoreNames) {
                const values = await done(database.transaction(store).objectStore(store).getAll());
                all += `${name}: ${JSON.stringify(values, as_text)}\\n`;
            }
            database.close();
        }
        return all;
    });
})()";

/// A browser with a separate profile for each user. Dropping it closes it.
#[derive(Debug)]
pub struct Browser {
    driver: Child,
    answers: RefCell<BufReader<ChildStdout>>,
    /// The processes that are stopped.
    frozen: RefCell<Vec<Pid>>,
}

impl Browser {
    /// Whether a browser can be started. If not, prints that the test was skipped.
    pub fn is_available() -> bool {
        let is_there = std::env::var_os(NONE).is_none();
        if !is_there {
            eprintln!("not tried: there is no Chromium here");
        }
        is_there
    }

    /// Starts a browser. Returns `None` if there is none, which `scripts/check` has already
    /// reported.
    ///
    /// # Panics
    /// If Node is missing, although it is installed wherever Chromium is.
    #[track_caller]
    pub fn start() -> Option<Self> {
        if !Self::is_available() {
            return None;
        }
        let mut driver = Command::new("node")
            .arg(repository().join("tests/browser/driver.js"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("node is there: scripts/check gets it");
        let answers = BufReader::new(driver.stdout.take().expect("a pipe"));
        Some(Self { driver, answers: RefCell::new(answers), frozen: RefCell::default() })
    }

    /// Gives every profile that is opened from now on a phone's size and touch screen.
    #[track_caller]
    pub fn emulate_phones(&self) {
        self.command(&json!(["phones"]));
    }

    /// Opens an address in a new tab of this user's profile.
    #[track_caller]
    pub fn open(&self, who: &str, address: &str) -> Page<'_> {
        Page { browser: self, tab: self.command(&json!(["open", who, address])) }
    }

    /// Turns flight mode on or off for a profile.
    #[track_caller]
    pub fn set_offline(&self, who: &str, is_offline: bool) {
        self.command(&json!(["set_offline", who, is_offline]));
    }

    /// The address of a page that has nothing to do with chatty.
    #[track_caller]
    pub fn other_site(&self) -> String {
        self.command(&json!(["site"])).as_str().expect("an address").to_owned()
    }

    /// Allows notifications in a profile, and gives its pages this subscription instead of a real one. It has an
    /// `endpoint`, and the bytes of `p256dh` and `auth`.
    #[track_caller]
    pub fn allow_push(&self, who: &str, subscription: &Value) {
        self.command(&json!(["allows_push", who, subscription]));
    }

    /// Delivers a decrypted push to a profile's service worker.
    #[track_caller]
    pub fn deliver_push(&self, who: &str, payload: &Value) {
        self.command(&json!(["delivers_push", who, payload.to_string()]));
    }

    /// The `title`, `body` and `renotify` of each notification that a profile's service worker shows.
    #[track_caller]
    pub fn notifications(&self, who: &str) -> Vec<Value> {
        serde_json::from_value(self.command(&json!(["notifications", who]))).expect("a list")
    }

    /// Clicks a profile's notification. Returns the address to open, unless an open tab handles it.
    #[track_caller]
    pub fn click_notification(&self, who: &str) -> Option<String> {
        self.command(&json!(["clicks_notification", who])).as_str().map(str::to_owned)
    }

    /// Freezes all browser processes, as when a laptop is closed.
    #[track_caller]
    pub fn freeze(&self) {
        let ids = self.command(&json!(["processes"]));
        let ids = ids.as_array().into_iter().flatten().filter_map(Value::as_i64);
        let ids = ids.map(|id| Pid::from_raw(i32::try_from(id).expect("a process's number")));
        self.frozen.borrow_mut().extend(ids);
        self.signal(Signal::SIGSTOP);
    }

    /// Resumes the frozen processes.
    pub fn resume(&self) {
        self.signal(Signal::SIGCONT);
        self.frozen.borrow_mut().clear();
    }

    fn signal(&self, signal: Signal) {
        for pid in self.frozen.borrow().iter() {
            // Some processes may have exited.
            let _ = kill(*pid, signal);
        }
    }

    /// Sends a command to the driver and returns its response.
    #[track_caller]
    fn command(&self, action: &Value) -> Value {
        let mut input = self.driver.stdin.as_ref().expect("a pipe");
        writeln!(input, "{action}").expect("the driver reads");
        let mut answer = String::new();
        self.answers.borrow_mut().read_line(&mut answer).expect("text");
        let mut answer: Value = serde_json::from_str(&answer)
            .expect("an answer: what the driver needs is installed by scripts/check");
        assert!(answer["failed"].is_null(), "{action}: {}", answer["failed"]);
        answer["done"].take()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        self.resume();
        // The driver exits when its input closes, and Chromium with it.
        drop(self.driver.stdin.take());
        let _ = self.driver.wait();
    }
}

/// A tab.
#[derive(Debug)]
pub struct Page<'a> {
    browser: &'a Browser,
    tab: Value,
}

impl Page<'_> {
    #[track_caller]
    fn command(&self, action: &str, with: &[&str]) -> Value {
        let mut words = vec![json!(action), self.tab.clone()];
        words.extend(with.iter().map(|word| json!(word)));
        self.browser.command(&Value::Array(words))
    }

    /// Enters a name on the welcome screen and waits for the composer.
    #[track_caller]
    pub fn join_as_guest(&self, name: &str) {
        self.fill("Your name", name);
        self.press("Enter");
        self.wait_for_text("▏");
    }

    /// Logs in with an account and waits for the composer.
    #[track_caller]
    pub fn log_in(&self, name: &str, password: &str) {
        self.click("I have an account");
        self.fill("Nickname", name);
        self.fill("Password", password);
        self.press("Enter");
        self.wait_for_text("▏");
    }

    /// Joins as a newcomer on the screen that an invitation opens.
    #[track_caller]
    pub fn accept_invitation(&self, nick: &str) {
        self.fill("Your name", nick);
        self.click("Join");
        self.wait_for_text("▏");
    }

    /// Types a text.
    #[track_caller]
    pub fn type_text(&self, text: &str) {
        self.command("types", &[text]);
    }

    /// Presses a key by its name in the help: `Alt-A`.
    #[track_caller]
    pub fn press(&self, key: &str) {
        self.command("presses", &[key]);
    }

    /// Types a text and sends it.
    #[track_caller]
    pub fn send(&self, text: &str) {
        self.type_text(text);
        self.command("submits", &[]);
    }

    /// Clicks the button with this label.
    #[track_caller]
    pub fn click(&self, button: &str) {
        self.command("clicks", &[button]);
    }

    /// Clicks on the element that matches a Playwright selector.
    #[track_caller]
    pub fn click_selector(&self, selector: &str) {
        self.command("taps", &[selector]);
    }

    /// Moves the mouse over the element that matches a Playwright selector.
    #[track_caller]
    pub fn hover(&self, selector: &str) {
        self.command("hovers", &[selector]);
    }

    /// Waits until the element that matches a Playwright selector is visible.
    #[track_caller]
    pub fn wait_for_selector(&self, selector: &str) {
        self.command("finds", &[selector]);
    }

    /// The text in the field with that label, once the field is there.
    #[track_caller]
    pub fn value_of(&self, field: &str) -> String {
        self.command("reads", &[field]).as_str().expect("a text").to_owned()
    }

    /// Fills in the field with this label.
    #[track_caller]
    pub fn fill(&self, field: &str, text: &str) {
        self.command("fills", &[field, text]);
    }

    /// Goes to an address. If the browser saves a file instead of showing it, returns the file's
    /// name and size.
    #[track_caller]
    pub fn follow_link(&self, address: &str) -> Option<(String, u64)> {
        serde_json::from_value(self.command("follow_link", &[address])).expect("a name and a size")
    }

    /// Clicks a button that opens the file picker, and chooses a file.
    #[track_caller]
    pub fn choose_file(&self, button: &str, file: &Path) {
        self.command("choose_file", &[button, file.to_str().expect("a readable path")]);
    }

    /// Clicks a button that downloads a file, and returns where it was saved.
    #[track_caller]
    pub fn download(&self, button: &str) -> PathBuf {
        self.command("download", &[button]).as_str().expect("a path").into()
    }

    /// Loads the page again.
    #[track_caller]
    pub fn reload(&self) {
        self.command("reloads", &[]);
    }

    /// Closes the tab.
    #[track_caller]
    pub fn close(self) {
        self.command("closes", &[]);
    }

    /// The page as text: rooms and users with unread counts, the conversation and the member list.
    /// [`snapshot_text`](crate::snapshot_text) gives the same format for a terminal.
    #[track_caller]
    pub fn screen(&self) -> String {
        self.next_screen(None)
    }

    /// The page as text, once it differs from `before`.
    #[track_caller]
    fn next_screen(&self, before: Option<&str>) -> String {
        self.command("look", before.as_slice()).as_str().expect("a text").to_owned()
    }

    /// Waits until something is on the page.
    #[track_caller]
    pub fn wait_for_text(&self, wanted: &str) {
        self.wait_until(&format!("{wanted:?} is shown"), |screen| screen.contains(wanted));
    }

    /// Waits until `fits` accepts the page. It is called again only when the page changes, so it
    /// must depend on nothing else.
    #[track_caller]
    pub fn wait_until(&self, what: &str, fits: impl Fn(&str) -> bool) {
        let mut before: Option<String> = None;
        eventually(what, LONG, || {
            let screen = self.next_screen(before.as_deref());
            if fits(&screen) {
                return Ok(());
            }
            let reason = format!("\n{screen}");
            before = Some(screen);
            Err(reason)
        });
    }

    /// Waits until the browser's databases contain all of `present` and none of `absent`.
    #[track_caller]
    pub fn wait_for_storage(&self, present: &[&str], absent: &[&str]) {
        eventually("the browser stores what it should", LONG, || {
            let stored = self.evaluate(STORED).as_str().expect("a text").to_owned();
            let missing = present.iter().filter(|text| !stored.contains(**text));
            let wrong: Vec<_> =
                missing.chain(absent.iter().filter(|it| stored.contains(**it))).collect();
            if wrong.is_empty() { Ok(()) } else { Err(format!("{wrong:?} in {stored}")) }
        });
    }

    /// Evaluates a JavaScript expression and awaits its value.
    #[track_caller]
    pub fn evaluate(&self, script: &str) -> Value {
        self.command("runs", &[script])
    }

    /// The page's memory use, in bytes.
    #[track_caller]
    pub fn memory_bytes(&self) -> u64 {
        self.command("weighs", &[]).as_u64().expect("a number")
    }
}
