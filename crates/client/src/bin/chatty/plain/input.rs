//! Reads lines and passwords from the terminal for `chatty --plain`.
//!
//! The event loop calls [`Reader::start`] with a [`Prompt`], which says what to read, and awaits
//! the [`Input`] with [`Reader::next`]. The reader never reads ahead, so that the terminal's echo
//! can be switched off if a password is needed next. If a password was shown all the same,
//! [`erase_echo`] removes it from the screen.

use std::io::{self, BufRead as _, Read as _};

use chatty_client::chat::accounts::Secret;
use tokio::task::JoinHandle;
use unicode_width::UnicodeWidthStr as _;

use crate::commands::password_input::PasswordSource;
use crate::{Trouble, output::printer};

/// The size of the terminal's line buffer, including the newline. The terminal silently drops the
/// rest of a longer line.
const LINE_BYTES_MAX: usize = 4096;

const TOO_LONG: &str = "! Not sent: your terminal cuts lines off at 4095 bytes. \
                        Use `chatty send ROOM -` for longer messages.";
const NOT_UTF8: &str = "! Not sent: the line is not valid UTF-8. Check your terminal's encoding.";

/// What to read next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Prompt {
    /// An ordinary line, which the terminal shows as it is typed.
    Line,
    /// A password, without echo.
    Password,
    /// A new password, without echo. It must be long enough, and is entered twice.
    NewPassword,
    /// A second factor's code, without echo.
    Code,
}

/// What the user entered.
#[derive(Debug, PartialEq, Eq)]
pub enum Input {
    Line(String),
    /// A password or a second factor's code.
    Password(Secret),
    /// The user cancelled the prompt, or the input is unusable. This is the line to print about it.
    Cancelled(String),
    /// The end of the input, as after Ctrl-D.
    End,
}

/// Reads standard input on a background thread.
#[derive(Default)]
pub struct Reader {
    pending: Option<PendingRead>,
}

/// A read in progress.
struct PendingRead {
    prompt: Prompt,
    task: JoinHandle<io::Result<Input>>,
}

impl Reader {
    /// Starts reading, unless a read is already in progress.
    pub fn start(&mut self, prompt: Prompt) {
        if self.pending.is_none() {
            let task = tokio::task::spawn_blocking(move || read(prompt));
            self.pending = Some(PendingRead { prompt, task });
        }
    }

    /// Whether a password or a code is being read.
    pub fn is_reading_password(&self) -> bool {
        self.pending.as_ref().is_some_and(|pending| pending.prompt != Prompt::Line)
    }

    /// Waits for the read in progress, or forever if there is none. Cancel safe.
    pub async fn next(&mut self) -> io::Result<Input> {
        let Some(PendingRead { task, .. }) = &mut self.pending else {
            return std::future::pending().await;
        };
        let joined = task.await;
        self.pending = None;

        // The `?` handles a failure of the task itself. What remains is the result of the read.
        joined?
    }
}

impl Drop for Reader {
    fn drop(&mut self) {
        if self.is_reading_password() {
            // A password is read in raw mode, and its thread may never get to switch that off.
            // This fails only if the terminal is gone.
            let _ = crossterm::terminal::disable_raw_mode();
        }
    }
}

/// Blocks until the user has entered what `prompt` asks for.
fn read(prompt: Prompt) -> io::Result<Input> {
    let password = match prompt {
        Prompt::Line => {
            let mut bytes = Vec::new();
            io::stdin().lock().take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut bytes)?;
            return Ok(decode(&bytes));
        }
        // `Trouble::Silent` becomes a plain "Cancelled." below. Only a new password keeps its
        // error, which may say that it is too short or that the two entries differ.
        Prompt::Password => PasswordSource::Prompt.next("Password").map_err(|_| Trouble::Silent),
        Prompt::Code => PasswordSource::Prompt.next("Code").map_err(|_| Trouble::Silent),
        Prompt::NewPassword => PasswordSource::Prompt.next_new("New password"),
    };
    Ok(match password {
        Ok(password) => Input::Password(password),
        Err(Trouble::Say(reason)) => Input::Cancelled(format!("! {reason}")),
        Err(_) => Input::Cancelled("Cancelled.".to_owned()),
    })
}

/// Interprets the bytes of one line, including its newline.
fn decode(bytes: &[u8]) -> Input {
    if bytes.is_empty() {
        return Input::End;
    }
    // A line that fills the terminal's buffer may have been cut off.
    if bytes.len() >= LINE_BYTES_MAX {
        return Input::Cancelled(TOO_LONG.to_owned());
    }

    match std::str::from_utf8(bytes) {
        Ok(line) => Input::Line(line.trim_end_matches(['\r', '\n']).to_owned()),
        Err(_) => Input::Cancelled(NOT_UTF8.to_owned()),
    }
}

/// Replaces the line that the user has just entered with `(hidden)`, because it contains a password
/// that the terminal has shown. This is the only cursor movement in plain mode, and it is skipped
/// if the terminal can't do it.
pub fn erase_echo(line: &str) -> Result<(), Trouble> {
    let columns = crossterm::terminal::size().map_or(0, |(columns, _)| usize::from(columns));
    if columns == 0 || std::env::var("TERM").is_ok_and(|term| term == "dumb") {
        return Ok(());
    }

    // `ESC [ n F` moves the cursor up n rows, and `ESC [ J` erases to the end of the screen.
    let rows = line.width().div_ceil(columns);
    printer::print(&format!("\x1b[{rows}F\x1b[J(hidden)"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn truncated_and_invalid_lines_are_refused() {
        let line = |length| "x".repeat(length);
        let entered = |length| decode(format!("{}\n", line(length)).as_bytes());
        assert_eq!(entered(4094), Input::Line(line(4094)));
        assert_eq!(entered(4095), Input::Cancelled(TOO_LONG.into()));
        assert_eq!(decode(b"caf\xe9\n"), Input::Cancelled(NOT_UTF8.into()));
        assert_eq!(decode(b""), Input::End);
    }
}
