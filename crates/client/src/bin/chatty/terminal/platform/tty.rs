//! Connects the full-screen interface's event loop to the terminal.
//!
//! - [`Tty`] switches the terminal to full-screen mode, and restores it when the program is
//!   suspended or ends.
//! - [`events`] delivers the user's input, and [`size`] measures the window.
//! - [`Signals`] turns Unix signals into events, so that the program can restore the terminal
//!   before it stops.
//!
//! A panic in a task ends only that task, so the program would go on drawing and overwrite the
//! panic's message. Such messages are therefore held back until full-screen mode ends.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Write as _};
use std::sync::{Mutex, MutexGuard, Once, PoisonError};
use std::time::Duration;

use crossterm::event::Event;
use crossterm::terminal;
use nix::libc;
use nix::sys::signal::{Signal, kill};
use nix::unistd::{Pid, getpgrp, getsid};
use tokio::signal::unix::{Signal as SignalStream, SignalKind, signal};
use tokio::sync::mpsc;

use crate::output::printer;

/// The capacity of the input queue. Further input waits in the terminal.
const EVENTS_MAX: usize = 256;
/// How often the reader thread checks whether the receiver is gone.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum number of panic messages printed after leaving the screen.
const PANICS_MAX: usize = 8;
/// The columns and rows assumed for a terminal that reports no size, such as a serial line,
/// `expect` or some containers.
const DEFAULT_SIZE: (u16, u16) = (80, 24);

/// The escape sequences that start full-screen mode.
const ENTER: &str = concat!(
    "\x1b[?7l",    // Disable line wrap.
    "\x1b[?1049h", // Switch to the alternate screen.
    "\x1b[22;2t",  // Save the window's title.
    "\x1b[?2004h", // Enable bracketed paste.
    "\x1b[?1004h", // Report focus changes.
    "\x1b[?1000h", // Report clicks and the wheel, but not motion.
    "\x1b[?1006h", // Use the SGR encoding for those reports.
    "\x1b[>5u",    // Enable kitty's keyboard protocol, to distinguish keys like Shift-Enter.
    // Clear the screen last, because a terminal without kitty's protocol may have printed that
    // request as text.
    "\x1b[2J\x1b[H",
);
/// Disables mouse reporting, so that the user can select text in the terminal.
pub const MOUSE_OFF: &str = "\x1b[?1000l";
/// Enables mouse reporting again.
pub const MOUSE_ON: &str = "\x1b[?1000h";
/// The escape sequences that reset what drawing may have left behind, and then undo `ENTER`.
const LEAVE: &str = concat!(
    "\x1b[?2026l",   // End an unfinished frame of synchronized output.
    "\x1b[0m",       // Reset the colours.
    "\x1b[?25h",     // Show the cursor.
    "\x1b[?7h",      // Enable line wrap.
    "\x1b[<u",       // Disable kitty's keyboard protocol.
    "\x1b[?1006l",   // Disable the SGR encoding of mouse reports.
    "\x1b[?1000l",   // Stop reporting the mouse.
    "\x1b[?1004l",   // Stop reporting focus changes.
    "\x1b[?2004l",   // Disable bracketed paste.
    "\x1b[23;2t",    // Restore the window's title.
    "\x1b[2J\x1b[H", // Clear the screen.
    "\x1b[?1049l",   // Switch back to the normal screen.
);

/// The panic messages to print when full-screen mode ends. `None` outside full-screen mode.
static HELD_PANICS: Mutex<Option<Vec<String>>> = Mutex::new(None);

/// A guard for full-screen mode. Dropping it restores the terminal.
#[derive(Debug)]
pub struct Tty(());

impl Tty {
    /// Enters full-screen mode.
    ///
    /// # Errors
    /// There is no terminal.
    pub fn enter() -> io::Result<Self> {
        install_panic_hook();
        // Fail here if there is no terminal, before there is anything to restore.
        terminal::enable_raw_mode()?;

        // Dropping this guard restores the terminal if the next step fails.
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
        let own_session = getsid(None)?;
        if own_session == getpgrp() {
            return Ok(());
        }

        leave_screen();
        // `kill` returns only once the shell has continued the process.
        let own_process_group = Pid::from_raw(0);
        kill(own_process_group, Signal::SIGSTOP)?;
        enter_screen()
    }

    /// Re-enters full-screen mode after [`SignalEvent::Resumed`]. The caller must redraw
    /// everything.
    ///
    /// # Errors
    /// The terminal is gone.
    pub fn resume(&mut self) -> io::Result<()> {
        // The shell may have reset some modes while the program was stopped, so start afresh.
        leave_screen();
        enter_screen()
    }
}

impl Drop for Tty {
    fn drop(&mut self) {
        leave_screen();
    }
}

/// Starts holding panic messages back, and switches the terminal to full-screen mode.
fn enter_screen() -> io::Result<()> {
    *held_panics() = Some(Vec::new());
    terminal::enable_raw_mode()?;
    write(ENTER)
}

/// Restores the terminal, and prints the panic messages that were held.
fn leave_screen() {
    // The terminal may be gone, in which case there is nothing to restore.
    let _ = write(LEAVE);
    let _ = terminal::disable_raw_mode();

    let messages = held_panics().take().unwrap_or_default();
    for line in messages.iter().flat_map(|message| message.lines()) {
        // This prints to standard error.
        printer::note(line);
    }
}

fn write(text: &str) -> io::Result<()> {
    let mut stdout = io::stdout().lock();
    stdout.write_all(text.as_bytes())?;
    stdout.flush()
}

fn held_panics() -> MutexGuard<'static, Option<Vec<String>>> {
    HELD_PANICS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Installs a panic hook that holds messages back during full-screen mode, and otherwise leaves
/// them to the previous hook.
fn install_panic_hook() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let previous_hook = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let trace = Backtrace::capture();
            let is_captured = trace.status() == BacktraceStatus::Captured;
            let trace = if is_captured { format!("\n{trace}") } else { String::new() };

            let is_held = try_hold(format!("{panic}{trace}"));
            if !is_held {
                previous_hook(panic);
            }
        }));
    });
}

/// Holds a panic's message back until full-screen mode ends, or drops it if [`PANICS_MAX`] are held
/// already. Returns `false` outside full-screen mode, where the caller must print the message.
fn try_hold(message: String) -> bool {
    let mut panics = held_panics();
    let Some(held) = panics.as_mut() else { return false };
    if held.len() < PANICS_MAX {
        held.push(message);
    }
    true
}

/// Columns and rows of the terminal.
pub fn size() -> (u16, u16) {
    let (columns, rows) = terminal::size().unwrap_or_default();
    size_or_default(columns, rows)
}

/// Returns the columns and rows, with the default in place of a 0.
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
            let event = match crossterm::event::poll(POLL_INTERVAL) {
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
    interrupt: SignalStream,
    quit: SignalStream,
    terminate: SignalStream,
    hangup: SignalStream,
    suspend: SignalStream,
    resumed: SignalStream,
}

impl Signals {
    /// Installs the handlers.
    ///
    /// # Errors
    /// The operating system refuses to install a handler.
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

    /// The number `N` of each `ESC [ ? N suffix` in the text, in order. The suffix `h` sets that
    /// mode, and `l` resets it.
    fn modes(text: &str, suffix: char) -> Vec<&str> {
        let sequences = text.split("\x1b[?").skip(1);
        sequences.filter_map(|rest| rest.split('\x1b').next()?.strip_suffix(suffix)).collect()
    }

    #[test]
    fn every_mode_is_reset_in_reverse_order() {
        let mut set_modes = modes(ENTER, 'h');
        set_modes.reverse();
        assert_eq!(set_modes, ["1006", "1000", "1004", "2004", "1049"]);
        assert_eq!(modes(LEAVE, 'l'), [vec!["2026"], set_modes].concat());

        // The keyboard protocol and the title are not modes of that form.
        for (setup, undo) in [("\x1b[>5u", "\x1b[<u"), ("\x1b[22;2t", "\x1b[23;2t")] {
            assert!(ENTER.contains(setup) && LEAVE.contains(undo));
        }
    }

    #[test]
    fn missing_size_defaults_to_80_by_24() {
        assert_eq!(size_or_default(0, 0), (80, 24));
        assert_eq!(size_or_default(132, 0), (132, 24));
        assert_eq!(size_or_default(8, 3), (8, 3), "a small size is not replaced");
    }

    #[test]
    fn a_panic_waits_until_the_full_screen_is_left() {
        assert!(!try_hold("told at once".to_owned()));

        // Pretend to be in full-screen mode, and panic once more than is held.
        *held_panics() = Some(Vec::new());
        assert!((0..=PANICS_MAX).all(|nth| try_hold(nth.to_string())));
        let held: Vec<String> = (0..PANICS_MAX).map(|nth| nth.to_string()).collect();
        assert_eq!(held_panics().take(), Some(held));
    }
}
