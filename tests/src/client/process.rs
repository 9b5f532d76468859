//! Long-running `chatty` processes, whose output is recorded with timestamps.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;

use super::{key, parse_line, text};
use crate::wait::{LONG, eventually};

/// The part of a key that names the log in which a server accepted the message.
const KEY_LOG: std::ops::Range<usize> = 16..48;

/// What a running client has printed so far.
#[derive(Debug, Default)]
struct Printed {
    lines: Mutex<Vec<(Instant, Value)>>,
    more: Condvar,
}

impl Printed {
    fn push(&self, value: Value) {
        self.lines.lock().expect("no reader panicked").push((Instant::now(), value));
        self.more.notify_all();
    }

    fn all(&self) -> Vec<Value> {
        let lines = self.lines.lock().expect("no reader panicked");
        lines.iter().map(|(_, value)| value.clone()).collect()
    }

    /// Waits for the first object that `wanted` accepts.
    fn find(&self, within: Duration, wanted: impl Fn(&Value) -> bool) -> Option<(Instant, Value)> {
        let until = Instant::now() + within;
        let mut lines = self.lines.lock().expect("no reader panicked");
        let mut looked = 0;
        loop {
            if let Some(found) = lines[looked..].iter().find(|(_, value)| wanted(value)) {
                return Some(found.clone());
            }
            looked = lines.len();
            let left = until.checked_duration_since(Instant::now())?;
            lines = self.more.wait_timeout(lines, left).expect("no reader panicked").0;
        }
    }
}

/// A client process whose output is read as it arrives. Dropping it kills the process.
#[derive(Debug)]
struct Running {
    child: Child,
    printed: Arc<Printed>,
    stderr: Arc<Mutex<String>>,
    readers: Vec<JoinHandle<()>>,
}

impl Running {
    fn start(mut command: Command) -> Self {
        let mut child =
            command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("chatty runs");
        let printed = Arc::new(Printed::default());
        let error_output = Arc::new(Mutex::new(String::new()));
        let out = BufReader::new(child.stdout.take().expect("a pipe"));
        let errors = BufReader::new(child.stderr.take().expect("a pipe"));
        let readers = vec![
            std::thread::spawn({
                let printed = Arc::clone(&printed);
                move || out.lines().map_while(Result::ok).for_each(|l| printed.push(parse_line(&l)))
            }),
            std::thread::spawn({
                let error_output = Arc::clone(&error_output);
                move || {
                    for line in errors.lines().map_while(Result::ok) {
                        let mut error_output = error_output.lock().expect("no reader panicked");
                        error_output.push_str(&line);
                        error_output.push('\n');
                    }
                }
            }),
        ];
        Self { child, printed, stderr: error_output, readers }
    }

    fn stderr(&self) -> String {
        self.stderr.lock().expect("no reader panicked").clone()
    }

    #[track_caller]
    fn find(
        &self,
        what: &str,
        within: Duration,
        wanted: impl Fn(&Value) -> bool,
    ) -> (Instant, Value) {
        self.printed.find(within, wanted).unwrap_or_else(|| {
            let seen = self.printed.all();
            let last = &seen[seen.len().saturating_sub(10)..];
            panic!(
                "not after {within:?}: {what}\n  {} objects, the last: {last:?}\n  standard error: {}",
                seen.len(),
                self.stderr()
            )
        })
    }

    /// Waits until the process ends by itself.
    #[track_caller]
    fn wait_end(&mut self, within: Duration) -> ExitStatus {
        let status = eventually("the client ends", within, || {
            self.child.try_wait().expect("it is our child").ok_or_else(|| "it runs".into())
        });
        for reader in self.readers.drain(..) {
            reader.join().expect("all it printed is JSON");
        }
        status
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A running `chatty tail`.
#[derive(Debug)]
pub struct Tail(Running);

impl Tail {
    pub(super) fn start(command: Command) -> Self {
        Self(Running::start(command))
    }

    /// Sends the client's process a signal.
    #[track_caller]
    pub fn signal(&self, signal: Signal) {
        let pid = i32::try_from(self.0.child.id()).expect("a process id");
        kill(Pid::from_raw(pid), signal).expect("the client's process is there");
    }

    /// The messages shown so far, in the order they were shown.
    pub fn messages(&self) -> Vec<Value> {
        self.0.printed.all().into_iter().filter(|object| object.get("type").is_none()).collect()
    }

    /// When each message was shown, in the order they were shown.
    pub fn times(&self) -> Vec<(Instant, Value)> {
        let lines = self.0.printed.lines.lock().expect("no reader panicked");
        lines.iter().filter(|(_, object)| object.get("type").is_none()).cloned().collect()
    }

    /// The messages shown so far, sorted into timeline order.
    pub fn sorted(&self) -> Vec<Value> {
        let mut messages = self.messages();
        messages.sort_by(|a, b| key(a).cmp(key(b)));
        messages
    }

    /// Asserts that each message of `history` is shown once, with its key. If two servers accepted
    /// a message, the history has the earlier copy, and the other server's may be the one shown.
    #[track_caller]
    pub fn assert_shows_each_once(&self, history: &[Value]) {
        self.wait_for_count(history.len());
        let messages = self.messages();
        assert_eq!(messages.len(), history.len(), "nothing is shown twice");
        let keys: BTreeMap<_, _> = messages.iter().map(|it| (text(it), key(it))).collect();
        for message in history {
            let Some(&shown) = keys.get(text(message)) else { panic!("not shown: {message}") };
            let is_later_copy = shown > key(message) && shown[KEY_LOG] != key(message)[KEY_LOG];
            assert!(shown == key(message) || is_later_copy, "shown at {shown}: {message}");
        }
    }

    /// Waits until a message with this text is shown, and returns when that happened.
    #[track_caller]
    pub fn shows(&self, wanted: &str) -> (Instant, Value) {
        self.0.find(&format!("{wanted:?} is shown"), LONG, |object| text(object) == wanted)
    }

    /// Waits until this many messages are shown.
    #[track_caller]
    pub fn wait_for_count(&self, count: usize) {
        eventually(&format!("{count} messages are shown"), LONG, || {
            let shown = self.messages().len();
            (shown >= count).then_some(()).ok_or_else(|| format!("{shown}; {}", self.0.stderr()))
        });
    }

    /// Waits for an object, message or not.
    #[track_caller]
    pub fn wait_for_object(&self, what: &str, wanted: impl Fn(&Value) -> bool) -> Value {
        self.0.find(what, LONG, wanted).1
    }

    /// Everything printed so far.
    pub fn objects(&self) -> Vec<Value> {
        self.0.printed.all()
    }

    /// Its standard error so far.
    pub fn stderr(&self) -> String {
        self.0.stderr()
    }

    /// Waits until it ends by itself (`--until-idle`).
    #[track_caller]
    pub fn wait_end(&mut self) -> ExitStatus {
        self.0.wait_end(LONG)
    }
}

/// A running `chatty send --stdin`.
#[derive(Debug)]
pub struct StreamSender {
    running: Running,
    input: Option<ChildStdin>,
    texts: Vec<String>,
    sent: Vec<Instant>,
}

impl StreamSender {
    pub(super) fn start(mut command: Command) -> Self {
        let mut running = Running::start({
            command.stdin(Stdio::piped());
            command
        });
        let input = running.child.stdin.take();
        Self { running, input, texts: Vec::new(), sent: Vec::new() }
    }

    /// Sends a line and returns its number, which receipts carry.
    ///
    /// # Panics
    /// If the client has exited.
    #[track_caller]
    pub fn send_line(&mut self, text: &str) -> usize {
        let input = self.input.as_mut().expect("the input is open");
        writeln!(input, "{text}").expect("the client reads");
        self.texts.push(text.into());
        self.sent.push(Instant::now());
        self.texts.len()
    }

    /// Waits until a line is acknowledged, and returns when that happened.
    #[track_caller]
    pub fn acknowledged(&self, line: usize) -> (Instant, Value) {
        self.running.find(&format!("line {line} is acknowledged"), LONG, |receipt| {
            receipt["line"] == line && is_acknowledgement(receipt)
        })
    }

    /// Waits until that line is on a majority of disks.
    #[track_caller]
    pub fn replicated(&self, line: usize) -> (Instant, Value) {
        self.running.find(&format!("line {line} is replicated"), LONG, |receipt| {
            receipt["line"] == line && receipt["level"] == "replicated"
        })
    }

    /// When each text was sent.
    pub fn sent(&self) -> impl Iterator<Item = (&str, Instant)> {
        self.texts.iter().map(String::as_str).zip(self.sent.iter().copied())
    }

    /// The time from sending each acknowledged line to its first receipt.
    pub fn latencies(&self) -> Vec<Duration> {
        let lines = self.running.printed.lines.lock().expect("no reader panicked");
        let mut first = BTreeMap::new();
        for (at, receipt) in lines.iter().filter(|(_, receipt)| is_acknowledgement(receipt)) {
            let line = receipt["line"].as_u64().expect("a receipt names its line");
            first.entry(line).or_insert(*at);
        }
        let sent = (1..).zip(&self.sent);
        sent.filter_map(|(line, sent)| Some(first.get(&line)?.duration_since(*sent))).collect()
    }

    /// Waits until that line is in the outbox's file (`--state`).
    #[track_caller]
    pub fn wait_until_journaled(&self, line: usize) {
        self.running.find(&format!("line {line} is kept"), LONG, |object| {
            object["type"] == "kept"
                && object["upto"].as_u64().is_some_and(|upto| upto >= line as u64)
        });
    }

    /// Everything printed so far.
    pub fn objects(&self) -> Vec<Value> {
        self.running.printed.all()
    }

    /// Kills the client (SIGKILL).
    pub fn kill(&mut self) {
        let _ = self.running.child.kill();
        self.input = None;
        let _ = self.running.wait_end(LONG);
    }

    /// The texts acknowledged so far, each with the best level it reached.
    pub fn acknowledgements(&self) -> BTreeMap<String, String> {
        let mut best = BTreeMap::new();
        let printed = self.running.printed.all();
        for receipt in printed.iter().filter(|r| is_acknowledgement(r) && r["line"].is_u64()) {
            let line = receipt["line"].as_u64().and_then(|line| usize::try_from(line).ok());
            let line = line.expect("a receipt names its line");
            let level = receipt["level"].as_str().unwrap_or_default();
            let known: &mut String = best.entry(self.texts[line - 1].clone()).or_default();
            if known != "replicated" {
                *known = level.into();
            }
        }
        best
    }

    /// The texts acknowledged as replicated so far.
    pub fn replicated_texts(&self) -> Vec<String> {
        let all = self.acknowledgements().into_iter();
        all.filter(|(_, level)| level == "replicated").map(|(text, _)| text).collect()
    }

    /// Closes the input and waits until the client exits.
    #[track_caller]
    pub fn finish(&mut self) -> ExitStatus {
        self.input = None;
        self.running.wait_end(LONG)
    }

    /// Its standard error so far.
    pub fn stderr(&self) -> String {
        self.running.stderr()
    }
}

fn is_acknowledgement(receipt: &Value) -> bool {
    receipt["level"] == "stored" || receipt["level"] == "replicated"
}
