//! The terminal as a full-screen program needs it, and afterwards as it was: also after a panic, a signal,
//! or while the shell has it.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Write as _};
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

use crossterm::event::Event;
use crossterm::terminal;
use nix::libc;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgrp, getsid};
use tokio::signal::unix::{Signal as Stream, SignalKind, signal};
use tokio::sync::mpsc;

use crate::out;

/// Keys, pastes and clicks that wait; more of them wait in the terminal.
const EVENTS_MAX: usize = 256;
/// How soon the thread that reads notices that nobody listens.
const POLL: Duration = Duration::from_millis(100);
/// Panics told after the screen was left.
const PANICS_MAX: usize = 8;
/// Columns and rows of a terminal that tells none: a serial line, `expect`, some containers.
const USUAL: (u16, u16) = (80, 24);

/// In this order: no line breaks of the terminal's own; the second screen; the title put aside; pastes marked; focus told; clicks and the wheel
/// told, but no movements; Shift-Enter and its like told apart (kitty's protocol; a terminal that lacks it
/// ignores this, or prints it, so the screen is cleared last).
const ENTER: &str = "\x1b[?7l\x1b[?1049h\x1b[22;2t\x1b[?2004h\x1b[?1004h\x1b[?1000h\x1b[?1006h\x1b[>5u\x1b[2J\x1b[H";
/// Clicks and the wheel are the terminal's own for a while, and the program's again.
pub const MOUSE_GOES: &str = "\x1b[?1000l";
pub const MOUSE_COMES: &str = "\x1b[?1000h";
/// The reverse, after what drawing may have left: a frame half shown, colours, no cursor, no line breaks.
const LEAVE: &str = "\x1b[?2026l\x1b[0m\x1b[?25h\x1b[?7h\
    \x1b[<u\x1b[?1006l\x1b[?1000l\x1b[?1004l\x1b[?2004l\x1b[23;2t\x1b[2J\x1b[H\x1b[?1049l";

/// Panics that wait until the screen is left; `None`: the screen is the shell's.
static PANICS: Mutex<Option<Vec<String>>> = Mutex::new(None);

/// The full screen. Dropped, it gives the terminal back.
#[derive(Debug)]
pub struct Tty(());

impl Tty {
    /// Takes the terminal.
    ///
    /// # Errors
    /// If there is none.
    pub fn enter() -> io::Result<Self> {
        hold_panics();
        terminal::enable_raw_mode()?;
        // From here on it is given back, also if the rest fails.
        let tty = Self(());
        begin()?;
        Ok(tty)
    }

    /// Gives the terminal to the shell and stops, until the shell's `fg`. Without a shell that could do
    /// that, nothing happens.
    ///
    /// # Errors
    /// If the terminal is gone.
    pub fn suspend(&mut self) -> io::Result<()> {
        // A shell gives each job a group of its own; here the program runs instead of one.
        if getsid(None)? == getpgrp() {
            return Ok(());
        }
        end();
        kill(Pid::from_raw(0), Signal::SIGSTOP)?;
        begin()
    }

    /// Takes the terminal again after [`Told::Resumed`]: the shell had it. Everything is to be drawn anew.
    ///
    /// # Errors
    /// If the terminal is gone.
    pub fn resume(&mut self) -> io::Result<()> {
        end();
        begin()
    }
}

impl Drop for Tty {
    fn drop(&mut self) {
        end();
    }
}

fn begin() -> io::Result<()> {
    *panics() = Some(Vec::new());
    terminal::enable_raw_mode()?;
    write(ENTER)
}

fn end() {
    // The terminal may be gone; then there is nothing to give back.
    let _ = write(LEAVE);
    let _ = terminal::disable_raw_mode();
    let told = panics().take().unwrap_or_default();
    told.iter().flat_map(|panic| panic.lines()).for_each(out::note);
}

fn write(text: &str) -> io::Result<()> {
    let mut to = io::stdout().lock();
    to.write_all(text.as_bytes())?;
    to.flush()
}

fn panics() -> MutexGuard<'static, Option<Vec<String>>> {
    PANICS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Keeps what a panic says until it can be read. A panic in a task ends only the task: the screen stays.
fn hold_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let usual = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let trace = Backtrace::capture();
            let is_wanted = trace.status() == BacktraceStatus::Captured;
            let trace = if is_wanted { format!("\n{trace}") } else { String::new() };
            if !hold(format!("{panic}{trace}")) {
                usual(panic);
            }
        }));
    });
}

/// Whether the text waits for the end of the full screen. Of many panics the first ones are kept.
fn hold(panic: String) -> bool {
    let mut panics = panics();
    let Some(held) = panics.as_mut() else { return false };
    if held.len() < PANICS_MAX {
        held.push(panic);
    }
    true
}

/// Columns and rows of the terminal.
pub fn size() -> (u16, u16) {
    known(terminal::size().unwrap_or_default())
}

fn known((columns, rows): (u16, u16)) -> (u16, u16) {
    let or = |told, usual| if told == 0 { usual } else { told };
    (or(columns, USUAL.0), or(rows, USUAL.1))
}

/// Reads the terminal in a thread of its own, until nobody listens.
pub fn events() -> mpsc::Receiver<Event> {
    let (to, from) = mpsc::channel(EVENTS_MAX);
    std::thread::spawn(move || {
        while !to.is_closed() {
            let event = match crossterm::event::poll(POLL) {
                Ok(true) => crossterm::event::read(),
                Ok(false) => continue,
                Err(error) => Err(error),
            };
            let Ok(event) = event else { return };
            if to.blocking_send(event).is_err() {
                return;
            }
        }
    });
    from
}

/// What a signal asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Told {
    /// Leave: the terminal is closed, or somebody ended the program.
    End,
    /// [`Tty::suspend`].
    Suspend,
    /// [`Tty::resume`].
    Resumed,
}

/// The signals of a program that has the terminal. While this listens, none ends the program by itself.
#[derive(Debug)]
pub struct Signals {
    interrupt: Stream,
    quit: Stream,
    terminate: Stream,
    hangup: Stream,
    suspend: Stream,
    resumed: Stream,
}

impl Signals {
    /// Begins to listen.
    ///
    /// # Errors
    /// If the system does not allow it.
    pub fn new() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            quit: signal(SignalKind::quit())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: signal(SignalKind::hangup())?,
            suspend: signal(SignalKind::from_raw(libc::SIGTSTP))?,
            resumed: signal(SignalKind::from_raw(libc::SIGCONT))?,
        })
    }

    /// Waits for the next one. Nothing is lost if the wait is given up.
    pub async fn next(&mut self) -> Told {
        tokio::select! {
            _ = self.interrupt.recv() => Told::End,
            _ = self.quit.recv() => Told::End,
            _ = self.terminate.recv() => Told::End,
            _ = self.hangup.recv() => Told::End,
            _ = self.suspend.recv() => Told::Suspend,
            _ = self.resumed.recv() => Told::Resumed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The modes that a text switches, in its order.
    fn switched(text: &str, to: char) -> Vec<&str> {
        let modes = text.split("\x1b[?").skip(1);
        modes.filter_map(|mode| mode.split('\x1b').next()?.strip_suffix(to)).collect()
    }

    #[test]
    fn every_mode_is_taken_back_in_reverse() {
        let mut begun = switched(ENTER, 'h');
        begun.reverse();
        assert_eq!(begun, ["1006", "1000", "1004", "2004", "1049"]);
        assert_eq!(switched(LEAVE, 'l'), [vec!["2026"], begun].concat());
        for (begun, ended) in [("\x1b[>5u", "\x1b[<u"), ("\x1b[22;2t", "\x1b[23;2t")] {
            assert!(ENTER.contains(begun) && LEAVE.contains(ended));
        }
    }

    #[test]
    fn a_terminal_that_tells_no_size_has_80_columns_and_24_rows() {
        assert_eq!(known((0, 0)), (80, 24));
        assert_eq!(known((132, 0)), (132, 24));
        assert_eq!(known((8, 3)), (8, 3), "a small one is small");
    }

    #[test]
    fn a_panic_waits_until_the_full_screen_is_left() {
        assert!(!hold("told at once".to_owned()));
        *panics() = Some(Vec::new());
        assert!((0..=PANICS_MAX).all(|nth| hold(nth.to_string())));
        let held: Vec<String> = (0..PANICS_MAX).map(|nth| nth.to_string()).collect();
        assert_eq!(panics().take(), Some(held));
    }
}
