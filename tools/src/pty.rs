//! Runs the real `chatty` in a pseudo-terminal, sends it keys and parses its screen.
//!
//! A letter counts as drawn when the screen shows the text that ends with it. Until then it waits
//! in a queue, so typing can continue while the screen is stalled and each letter gets its own
//! latency.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{Read as _, Write as _};
use std::num::NonZeroU16;
use std::os::fd::OwnedFd;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use chatty_tests::wrap_command;
use nix::pty::{Winsize, openpty};

/// A window large enough for the room list, the messages and the member list.
const ROWS: u16 = 40;
const COLUMNS: u16 = 120;

/// A pseudo-terminal running `chatty`. Dropping it ends the program.
pub struct Window {
    child: Child,
    keys: File,
    seen: Arc<SharedScreen>,
}

/// The state shared between the reading thread and the typing thread.
struct SharedScreen {
    state: Mutex<State>,
    changed: Condvar,
}

struct State {
    terminal: vt100::Parser,
    /// The text that each pending letter will produce, and when it was pressed.
    waiting: VecDeque<(String, Instant)>,
    /// The latencies of drawn letters.
    took: Vec<Duration>,
    is_over: bool,
}

impl State {
    /// Processes the program's output.
    fn draw(&mut self, at: Instant, bytes: &[u8]) {
        self.terminal.process(bytes);
        while let Some((text, pressed)) = self.waiting.front()
            && shows(self.terminal.screen(), text)
        {
            self.took.push(at.saturating_duration_since(*pressed));
            self.waiting.pop_front();
        }
    }
}

/// Whether any row contains the text.
pub fn shows(screen: &vt100::Screen, text: &str) -> bool {
    screen.rows(0, COLUMNS).any(|row| row.contains(text))
}

impl SharedScreen {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Window {
    /// Runs a command of `chatty` in a new window.
    pub fn open(client: &Command) -> Result<Self, String> {
        Self::with_rows(client, ROWS)
    }

    /// The same, in a window of this height.
    pub fn with_rows(client: &Command, rows: u16) -> Result<Self, String> {
        let failed = |what: &str, reason: &dyn std::fmt::Display| format!("{what}: {reason}");
        let size = Winsize { ws_row: rows, ws_col: COLUMNS, ws_xpixel: 0, ws_ypixel: 0 };
        let pty = openpty(&size, None).map_err(|reason| failed("no pseudo-terminal", &reason))?;
        // Unlike the originals, the copies are not inherited by child processes.
        let copy =
            |of: &OwnedFd| of.try_clone().map_err(|reason| failed("a pseudo-terminal", &reason));
        let keys = copy(&pty.master)?;
        let drawn = copy(&pty.master)?;
        let input = copy(&pty.slave)?;
        let output = copy(&pty.slave)?;
        let errors = copy(&pty.slave)?;
        drop(pty);

        // The program must get the size of its own terminal, not of the one that runs this.
        // `setsid` execs the program, so the process is chatty's.
        let mut command = Command::new("setsid");
        command.arg("--ctty");
        let mut command = wrap_command(command, client);
        command
            .env("TERM", "xterm-256color")
            .stdin(Stdio::from(input))
            .stdout(Stdio::from(output))
            .stderr(Stdio::from(errors));
        let child = command.spawn().map_err(|reason| failed("setsid (util-linux)", &reason))?;
        // This closes our copy of the program's end of the terminal, so reading ends when the
        // program does.
        drop(command);

        let size = |count| NonZeroU16::new(count).unwrap_or(NonZeroU16::MIN);
        let state = State {
            terminal: vt100::Parser::new(size(rows), size(COLUMNS), 0),
            waiting: VecDeque::new(),
            took: Vec::new(),
            is_over: false,
        };
        let seen = Arc::new(SharedScreen { state: Mutex::new(state), changed: Condvar::new() });
        std::thread::spawn({
            let seen = Arc::clone(&seen);
            let mut drawn = File::from(drawn);
            move || {
                let mut bytes = vec![0; 64 * 1024];
                // An error says that the program is gone.
                while let Ok(count @ 1..) = drawn.read(&mut bytes) {
                    let at = Instant::now();
                    seen.state().draw(at, &bytes[..count]);
                    seen.changed.notify_all();
                }
                seen.state().is_over = true;
                seen.changed.notify_all();
            }
        });
        Ok(Self { child, keys: File::from(keys), seen })
    }

    /// Presses keys.
    pub fn press(&mut self, keys: &str) -> Result<(), String> {
        self.keys
            .write_all(keys.as_bytes())
            .map_err(|reason| format!("chatty reads no keys: {reason}"))
    }

    /// Presses the last letter of a text and measures the time until the text is on the screen.
    pub fn press_last_of(&mut self, text: &str) -> Result<(), String> {
        let letter = text.chars().next_back().map(String::from).unwrap_or_default();
        self.seen.state().waiting.push_back((text.to_owned(), Instant::now()));
        self.press(&letter)
    }

    /// Waits until all letters are drawn, and returns their latencies since the last call.
    pub fn times(&self, within: Duration) -> Result<Vec<Duration>, String> {
        self.wait("all letters are drawn", within, |state| {
            state.waiting.is_empty().then(|| std::mem::take(&mut state.took))
        })
    }

    /// The rows that are on the screen now.
    pub fn rows(&self) -> Vec<String> {
        self.seen.state().terminal.screen().rows(0, COLUMNS).collect()
    }

    /// Waits for something on the screen.
    pub fn wait_for<T>(
        &self,
        what: &str,
        within: Duration,
        find: impl Fn(&vt100::Screen) -> Option<T>,
    ) -> Result<T, String> {
        self.wait(what, within, |state| find(state.terminal.screen()))
    }

    fn wait<T>(
        &self,
        what: &str,
        within: Duration,
        mut find: impl FnMut(&mut State) -> Option<T>,
    ) -> Result<T, String> {
        let until = Instant::now() + within;
        let mut state = self.seen.state();
        loop {
            if let Some(found) = find(&mut state) {
                return Ok(found);
            }

            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() || state.is_over {
                let screen = state.terminal.screen().contents();
                return Err(format!("not within {within:?}: {what}; on the screen:\n{screen}"));
            }
            let waited = self.seen.changed.wait_timeout(state, left);
            state = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    /// The program's current and peak memory, in MiB.
    pub fn memory(&self) -> Result<(f64, f64), String> {
        let file = format!("/proc/{}/status", self.child.id());
        let status =
            std::fs::read_to_string(&file).map_err(|reason| format!("{file}: {reason}"))?;
        let field = |name: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name))?;
            let kib: f64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
            Some(kib / 1024.0)
        };
        field("VmRSS:").zip(field("VmHWM:")).ok_or_else(|| format!("{file} tells no memory"))
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letter_counts_as_drawn_when_its_text_appears() {
        let mut command = Command::new("sh");
        command.args(["-c", "stty raw -echo; printf ready; head -c 2; sleep 60"]);
        let mut window = Window::open(&command).unwrap();
        let ready = |screen: &vt100::Screen| shows(screen, "ready").then_some(());
        window.wait_for("the program is ready", Duration::from_secs(10), ready).unwrap();
        window.press_last_of("readya").unwrap();
        window.press_last_of("readyab").unwrap();
        assert_eq!(window.times(Duration::from_secs(10)).unwrap().len(), 2);
        assert!(window.memory().unwrap().0 > 0.0);
    }
}
