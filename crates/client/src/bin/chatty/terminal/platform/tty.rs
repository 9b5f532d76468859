//! Sets the terminal up for full-screen use and restores it afterwards, including after a panic or
//! a signal, and while suspended.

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

use crate::output::printer;

/// The capacity of the input queue. Further input waits in the terminal.
const EVENTS_MAX: usize = 256;
/// How often the reader thread checks whether the receiver is gone.
const POLL: Duration = Duration::from_millis(100);
/// The maximum number of panic messages printed after leaving the screen.
const PANICS_MAX: usize = 8;
/// The size assumed for a terminal that reports none, such as a serial line, `expect` or some
/// containers.
const DEFAULT_SIZE: (u16, u16) = (80, 24);

/// Starts full-screen mode. In order, this sequence:
/// - disables line wrap, enters the alternate screen and saves the title;
/// - enables bracketed paste, focus reporting, and click and wheel reporting without motion;
/// - enables kitty's keyboard protocol, to distinguish keys like Shift-Enter;
/// - clears the screen. This comes last, because a terminal without kitty's protocol may have
///   printed that request as text.
const ENTER: &str = "\x1b[?7l\x1b[?1049h\x1b[22;2t\x1b[?2004h\x1b[?1004h\x1b[?1000h\x1b[?1006h\x1b[>5u\x1b[2J\x1b[H";
/// Disables mouse reporting.
pub const MOUSE_OFF: &str = "\x1b[?1000l";
/// Enables mouse reporting again.
pub const MOUSE_ON: &str = "\x1b[?1000h";
/// Reverses `ENTER`, after resetting what drawing may have left: an open frame, colours, a hidden
/// cursor and disabled line wrap.
const LEAVE: &str = "\x1b[?2026l\x1b[0m\x1b[?25h\x1b[?7h\
    \x1b[<u\x1b[?1006l\x1b[?1000l\x1b[?1004l\x1b[?2004l\x1b[23;2t\x1b[2J\x1b[H\x1b[?1049l";

/// Panic messages held until the screen is left. `None` while not in full-screen mode.
static PANICS: Mutex<Option<Vec<String>>> = Mutex::new(None);

/// A guard for full-screen mode. Dropping it restores the terminal.
#[derive(Debug)]
pub struct Tty(());

impl Tty {
    /// Enters full-screen mode.
    ///
    /// # Errors
    /// There is no terminal.
    pub fn enter() -> io::Result<Self> {
        hold_panics();
        terminal::enable_raw_mode()?;
        // From here on the terminal is restored even if the rest fails.
        let tty = Self(());
        enter_screen()?;
        Ok(tty)
    }

    /// Restores the terminal and stops the process until the shell's `fg`. Does nothing without a
    /// job-control shell.
    ///
    /// # Errors
    /// The terminal is gone.
    pub fn suspend(&mut self) -> io::Result<()> {
        // A shell gives each job its own process group. If the group is the session's own, the
        // program runs in place of a shell, and no `fg` could resume it.
        if getsid(None)? == getpgrp() {
            return Ok(());
        }
        leave_screen();
        // Process ID 0 stands for the whole process group.
        kill(Pid::from_raw(0), Signal::SIGSTOP)?;
        enter_screen()
    }

    /// Re-enters full-screen mode after [`SignalEvent::Resumed`]. The caller must redraw
    /// everything.
    ///
    /// # Errors
    /// The terminal is gone.
    pub fn resume(&mut self) -> io::Result<()> {
        leave_screen();
        enter_screen()
    }
}

impl Drop for Tty {
    fn drop(&mut self) {
        leave_screen();
    }
}

fn enter_screen() -> io::Result<()> {
    *panics() = Some(Vec::new());
    terminal::enable_raw_mode()?;
    write(ENTER)
}

/// Restores the terminal, and prints the panic messages that were held.
fn leave_screen() {
    // The terminal may be gone, in which case there is nothing to restore.
    let _ = write(LEAVE);
    let _ = terminal::disable_raw_mode();
    let messages = panics().take().unwrap_or_default();
    for line in messages.iter().flat_map(|panic| panic.lines()) {
        printer::note(line);
    }
}

fn write(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(text.as_bytes())?;
    stdout.flush()
}

fn panics() -> MutexGuard<'static, Option<Vec<String>>> {
    PANICS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Installs a panic hook that holds messages back until full-screen mode ends. A panic in a task
/// ends only that task, so the program goes on drawing and would overwrite the message.
fn hold_panics() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let previous_hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let trace = Backtrace::capture();
            let is_captured = trace.status() == BacktraceStatus::Captured;
            let trace = if is_captured { format!("\n{trace}") } else { String::new() };
            if !hold(format!("{panic}{trace}")) {
                previous_hook(panic);
            }
        }));
    });
}

/// Holds the text if full-screen mode is active, and returns whether it is. Only the first few
/// panics are kept.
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
    let (columns, rows) = terminal::size().unwrap_or_default();
    size_or_default(columns, rows)
}

fn size_or_default(columns: u16, rows: u16) -> (u16, u16) {
    let (default_columns, default_rows) = DEFAULT_SIZE;
    let columns = if columns == 0 { default_columns } else { columns };
    let rows = if rows == 0 { default_rows } else { rows };
    (columns, rows)
}

/// Reads terminal events on a separate thread until the receiver is dropped.
pub fn events() -> mpsc::Receiver<Event> {
    let (sender, receiver) = mpsc::channel(EVENTS_MAX);
    std::thread::spawn(move || {
        while !sender.is_closed() {
            let event = match crossterm::event::poll(POLL) {
                Ok(true) => crossterm::event::read(),
                Ok(false) => continue,
                Err(error) => Err(error),
            };
            let Ok(event) = event else { return };
            if sender.blocking_send(event).is_err() {
                return;
            }
        }
    });
    receiver
}

/// What a signal asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SignalEvent {
    /// Quit, because the terminal was closed or the program was told to terminate.
    Quit,
    /// The program should stop: call [`Tty::suspend`].
    Suspend,
    /// The program has been continued: call [`Tty::resume`].
    Resumed,
}

/// The signal handlers of the full-screen program. While they exist, these signals don't terminate
/// the process.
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
    /// Installs the handlers.
    ///
    /// # Errors
    /// The system refuses.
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

    /// Waits for the next signal. Cancel-safe.
    pub async fn next(&mut self) -> SignalEvent {
        tokio::select! {
            _ = self.interrupt.recv() => SignalEvent::Quit,
            _ = self.quit.recv() => SignalEvent::Quit,
            _ = self.terminate.recv() => SignalEvent::Quit,
            _ = self.hangup.recv() => SignalEvent::Quit,
            _ = self.suspend.recv() => SignalEvent::Suspend,
            _ = self.resumed.recv() => SignalEvent::Resumed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The modes that a sequence sets or resets, in order.
    fn switched(text: &str, to: char) -> Vec<&str> {
        let modes = text.split("\x1b[?").skip(1);
        modes.filter_map(|mode| mode.split('\x1b').next()?.strip_suffix(to)).collect()
    }

    #[test]
    fn every_mode_is_reset_in_reverse_order() {
        let mut begun = switched(ENTER, 'h');
        begun.reverse();
        assert_eq!(begun, ["1006", "1000", "1004", "2004", "1049"]);
        assert_eq!(switched(LEAVE, 'l'), [vec!["2026"], begun].concat());
        for (begun, ended) in [("\x1b[>5u", "\x1b[<u"), ("\x1b[22;2t", "\x1b[23;2t")] {
            assert!(ENTER.contains(begun) && LEAVE.contains(ended));
        }
    }

    #[test]
    fn missing_size_defaults_to_80_by_24() {
        assert_eq!(size_or_default(0, 0), (80, 24));
        assert_eq!(size_or_default(132, 0), (132, 24));
        assert_eq!(size_or_default(8, 3), (8, 3), "a small one is small");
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
