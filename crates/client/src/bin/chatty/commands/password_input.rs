//! Reads passwords from a file, from standard input, or from the terminal without echo. They are
//! never taken from arguments, which appear in the process list and the shell history.
//!
//! A command creates one [`PasswordSource`], and takes its passwords from it in order. For example,
//! `chatty password` takes the current password and then the new one. A file or a pipe has one
//! password per line.

use std::io::{self, IsTerminal as _, Read as _};
use std::path::Path;

use chatty_client::chat::accounts::Secret;
use crossterm::event::{Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use crossterm::terminal;

use crate::Trouble;
use crate::commands::line_reader::decode_text;
use crate::output::printer;

/// The most bytes that are read from a file or a pipe. Any further input is ignored.
const INPUT_BYTES_MAX: u64 = 64 * 1024;

/// Supplies a command's passwords in order.
pub enum PasswordSource {
    /// The remaining lines of a file or a pipe, each of which is a password.
    Lines(std::vec::IntoIter<String>),
    /// The user types each password at the terminal.
    Prompt,
}

impl PasswordSource {
    /// Chooses the source: the file at `path` if given, else standard input if that is not a
    /// terminal, and else the prompt. A file or standard input is read immediately.
    ///
    /// # Errors
    /// The input cannot be read.
    pub fn new(path: Option<&Path>) -> Result<Self, Trouble> {
        let mut bytes = Vec::new();
        match path {
            Some(path) => {
                let read_error =
                    |error: io::Error| Trouble::Say(format!("{}: {error}", path.display()));
                let file = std::fs::File::open(path).map_err(read_error)?;
                file.take(INPUT_BYTES_MAX).read_to_end(&mut bytes).map_err(read_error)?;
            }
            None if io::stdin().is_terminal() => return Ok(Self::Prompt),
            None => {
                io::stdin().lock().take(INPUT_BYTES_MAX).read_to_end(&mut bytes)?;
            }
        }

        let lines = decode_lines(&bytes).map_err(|error| {
            let source =
                path.map_or_else(|| "standard input".into(), |path| path.display().to_string());
            Trouble::Say(format!("{source}: {error}"))
        })?;
        Ok(Self::Lines(lines.into_iter()))
    }

    /// Returns the next password. `label` names it in the prompt and in errors.
    ///
    /// # Errors
    /// The password is missing or empty, or the user cancelled the prompt ([`Trouble::Silent`]).
    pub fn next(&mut self, label: &str) -> Result<Secret, Trouble> {
        let password = match self {
            Self::Lines(lines) => lines.next().unwrap_or_default(),
            Self::Prompt => prompt(label)?,
        };
        if password.is_empty() {
            return Err(Trouble::Say(format!("{label} is missing: put each on its own line")));
        }
        Ok(Secret::new(password))
    }

    /// Like [`Self::next`], for a password that the user is setting. At a prompt, they type it
    /// twice.
    ///
    /// # Errors
    /// As for [`Self::next`]. The password may also be too short, or differ from its repetition.
    pub fn next_new(&mut self, label: &str) -> Result<Secret, Trouble> {
        let password = self.next(label)?;
        password.check_new().map_err(Trouble::Say)?;

        if matches!(self, Self::Prompt) {
            let repeated = self.next("repeat it")?;
            if repeated != password {
                return Err(Trouble::Say("the passwords don't match; nothing was changed".into()));
            }
        }
        Ok(password)
    }
}

/// Splits the input into lines. An editor's byte order mark is stripped, or it would become an
/// untypable part of the password.
fn decode_lines(bytes: &[u8]) -> Result<Vec<String>, &'static str> {
    Ok(decode_text(bytes)?.lines().map(str::to_owned).collect())
}

/// Restores the terminal from raw mode when dropped.
struct RawModeGuard;

impl Drop for RawModeGuard {
    fn drop(&mut self) {
        // The terminal may be gone, in which case there is nothing to restore.
        let _ = terminal::disable_raw_mode();
        // End the prompt's line, since the terminal didn't echo the Enter key.
        printer::note("");
    }
}

/// Shows `label`, and reads one line from the terminal. Raw mode turns off the echo, but also the
/// terminal's own line editing and Ctrl-C, so [`apply_key`] provides those.
fn prompt(label: &str) -> Result<String, Trouble> {
    use std::io::Write as _;
    terminal::enable_raw_mode()?;
    let _raw_mode = RawModeGuard;
    write!(io::stderr(), "{label}: ")?;

    let mut typed = String::new();
    loop {
        let Event::Key(key) = crossterm::event::read()? else { continue };
        match apply_key(&mut typed, key) {
            Typing::Continue => {}
            Typing::Done => return Ok(typed),
            Typing::Cancelled => return Err(Trouble::Silent),
        }
    }
}

/// Whether a password is still being typed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Typing {
    Continue,
    Done,
    Cancelled,
}

/// Applies a key to the password typed so far, with the usual editing keys of a shell.
fn apply_key(typed: &mut String, key: KeyEvent) -> Typing {
    let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    if key.kind == KeyEventKind::Release {
        return Typing::Continue;
    }

    match key.code {
        KeyCode::Enter => return Typing::Done,
        // Ctrl-J is a line feed, and Ctrl-M is a carriage return.
        KeyCode::Char('j' | 'm') if is_ctrl => return Typing::Done,
        KeyCode::Char('c' | 'd' | 'z') if is_ctrl => return Typing::Cancelled,
        KeyCode::Esc => return Typing::Cancelled,
        KeyCode::Char('u') if is_ctrl => typed.clear(),
        KeyCode::Char('w') if is_ctrl => {
            // Erase the last word, and any whitespace after it.
            let kept = typed.trim_end().trim_end_matches(|c: char| !c.is_whitespace());
            let kept_bytes = kept.len();
            typed.truncate(kept_bytes);
        }
        // Some terminals send Ctrl-H for Backspace.
        KeyCode::Char('h') if is_ctrl => {
            typed.pop();
        }
        KeyCode::Backspace => {
            typed.pop();
        }
        KeyCode::Char(letter) if !is_ctrl => typed.push(letter),
        _ => {}
    }
    Typing::Continue
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passwords(text: &str) -> PasswordSource {
        PasswordSource::Lines(decode_lines(text.as_bytes()).unwrap().into_iter())
    }

    #[test]
    fn byte_order_mark_is_not_part_of_password() {
        let marked = "\u{feff}correct horse\r\n";
        let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for file in [marked.as_bytes(), &utf16] {
            assert_eq!(decode_lines(file), Ok(vec!["correct horse".to_owned()]));
        }
        assert!(decode_lines(b"caf\xe9 au lait").unwrap_err().contains("UTF-8"));
    }

    #[test]
    fn each_line_is_a_password_including_spaces() {
        let mut source = passwords("old horse \r\n battery staple\n");
        assert_eq!(source.next("the old one").unwrap().reveal(), "old horse ");
        assert_eq!(source.next_new("the new one").unwrap().reveal(), " battery staple");
        let reason = "another is missing: put each on its own line";
        assert!(matches!(source.next("another"), Err(Trouble::Say(message)) if message == reason));
        assert!(passwords("short").next_new("the new one").is_err());
    }

    #[test]
    fn prompt_supports_shell_editing_keys() {
        let mut typed = String::new();
        let mut press = |code, modifiers| apply_key(&mut typed, KeyEvent::new(code, modifiers));
        for letter in ['x', 'y'] {
            press(KeyCode::Char(letter), KeyModifiers::NONE);
        }
        press(KeyCode::Char('u'), KeyModifiers::CONTROL);
        for code in [KeyCode::Char('A'), KeyCode::Char('b'), KeyCode::Backspace] {
            assert_eq!(press(code, KeyModifiers::SHIFT), Typing::Continue);
        }
        assert_eq!(press(KeyCode::Char('c'), KeyModifiers::CONTROL), Typing::Cancelled);
        assert_eq!(press(KeyCode::Enter, KeyModifiers::NONE), Typing::Done);
        assert_eq!(typed, "A");
    }

    #[test]
    fn ctrl_h_and_ctrl_w_erase_and_ctrl_z_cancels() {
        let mut typed = "correct horse é".to_owned();
        for (letter, typing, remaining) in [
            ('h', Typing::Continue, "correct horse "),
            ('w', Typing::Continue, "correct "),
            ('z', Typing::Cancelled, "correct "),
        ] {
            let key = KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL);
            assert_eq!((apply_key(&mut typed, key), typed.as_str()), (typing, remaining));
        }
    }
}
