//! Reads passwords from a file, from standard input, or from the terminal without echo. They are
//! never taken from arguments, which appear in the process list and the shell history.

use std::io::{self, IsTerminal as _, Read as _};
use std::path::Path;

use chatty_client::chat::accounts::Secret;
use crossterm::event::{Event, KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use crossterm::terminal;

use crate::Trouble;
use crate::commands::line_reader::decode_text;
use crate::output::printer;

/// An upper bound on the size of any command's passwords.
const BYTES_MAX: u64 = 64 * 1024;

/// Supplies a command's passwords in order.
pub enum PasswordSource {
    /// One per line.
    Lines(std::vec::IntoIter<String>),
    /// The user types them.
    Prompt,
}

impl PasswordSource {
    /// Reads from the file if given, else from standard input if it is not a terminal, else
    /// prompts.
    ///
    /// # Errors
    /// The input cannot be read.
    pub fn new(file: Option<&Path>) -> Result<Self, Trouble> {
        let mut bytes = Vec::new();
        match file {
            Some(file) => {
                let describe =
                    |error: io::Error| Trouble::Say(format!("{}: {error}", file.display()));
                let file = std::fs::File::open(file).map_err(describe)?;
                file.take(BYTES_MAX).read_to_end(&mut bytes).map_err(describe)?;
            }
            None if io::stdin().is_terminal() => return Ok(Self::Prompt),
            None => {
                io::stdin().lock().take(BYTES_MAX).read_to_end(&mut bytes)?;
            }
        }

        let lines = lines(&bytes).map_err(|error| {
            let from =
                file.map_or_else(|| "standard input".into(), |file| file.display().to_string());
            Trouble::Say(format!("{from}: {error}"))
        })?;
        Ok(Self::Lines(lines.into_iter()))
    }

    /// Returns the next password.
    ///
    /// # Errors
    /// There is none.
    pub fn next(&mut self, what: &str) -> Result<Secret, Trouble> {
        let password = match self {
            Self::Lines(lines) => lines.next().unwrap_or_default(),
            Self::Prompt => prompt(what)?,
        };
        if password.is_empty() {
            return Err(Trouble::Say(format!("{what} is missing: put each on its own line")));
        }
        Ok(Secret::new(password))
    }

    /// Returns a new password. At a prompt, the user types it twice.
    ///
    /// # Errors
    /// There is none, or it is too short.
    pub fn next_new(&mut self, what: &str) -> Result<Secret, Trouble> {
        let password = self.next(what)?;
        password.check_new().map_err(Trouble::Say)?;
        if matches!(self, Self::Prompt) && self.next("repeat it")? != password {
            return Err(Trouble::Say("the passwords don't match; nothing was changed".into()));
        }
        Ok(password)
    }
}

/// Splits the input into lines. An editor's byte order mark is stripped, or it would become an
/// untypable part of the password.
fn lines(bytes: &[u8]) -> Result<Vec<String>, &'static str> {
    Ok(decode_text(bytes)?.lines().map(str::to_owned).collect())
}

/// Restores the terminal from raw mode when dropped.
struct RawModeGuard;

impl Drop for RawModeGuard {
    fn drop(&mut self) {
        // The terminal may be gone, in which case there is nothing to restore.
        let _ = terminal::disable_raw_mode();
        printer::note("");
    }
}

fn prompt(what: &str) -> Result<String, Trouble> {
    use std::io::Write as _;
    terminal::enable_raw_mode()?;
    let _hidden = RawModeGuard;
    write!(io::stderr(), "{what}: ")?;

    let mut typed = String::new();
    loop {
        let Event::Key(key) = crossterm::event::read()? else { continue };
        match press(&mut typed, key) {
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

fn press(typed: &mut String, key: KeyEvent) -> Typing {
    let control = key.modifiers.contains(KeyModifiers::CONTROL);
    if key.kind == KeyEventKind::Release {
        return Typing::Continue;
    }

    match key.code {
        KeyCode::Enter => return Typing::Done,
        KeyCode::Char('j' | 'm') if control => return Typing::Done,
        KeyCode::Char('c' | 'd' | 'z') if control => return Typing::Cancelled,
        KeyCode::Esc => return Typing::Cancelled,
        KeyCode::Char('u') if control => typed.clear(),
        KeyCode::Char('w') if control => {
            typed.truncate(typed.trim_end().trim_end_matches(|c: char| !c.is_whitespace()).len());
        }
        // Some terminals send Ctrl-H for Backspace.
        KeyCode::Char('h') if control => drop(typed.pop()),
        KeyCode::Backspace => drop(typed.pop()),
        KeyCode::Char(letter) if !control => typed.push(letter),
        _ => {}
    }
    Typing::Continue
}

#[cfg(test)]
mod tests {
    use super::*;

    fn passwords(text: &str) -> PasswordSource {
        PasswordSource::Lines(lines(text.as_bytes()).unwrap().into_iter())
    }

    #[test]
    fn byte_order_mark_is_not_part_of_password() {
        let marked = "\u{feff}correct horse\r\n";
        let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for file in [marked.as_bytes(), &utf16] {
            assert_eq!(lines(file), Ok(vec!["correct horse".to_owned()]));
        }
        assert!(lines(b"caf\xe9 au lait").unwrap_err().contains("UTF-8"));
    }

    #[test]
    fn each_line_is_a_password_including_spaces() {
        let mut two = passwords("old horse \r\n battery staple\n");
        assert_eq!(two.next("the old one").unwrap().reveal(), "old horse ");
        assert_eq!(two.next_new("the new one").unwrap().reveal(), " battery staple");
        let reason = "another is missing: put each on its own line";
        assert!(matches!(two.next("another"), Err(Trouble::Say(message)) if message == reason));
        assert!(passwords("short").next_new("the new one").is_err());
    }

    #[test]
    fn prompt_supports_shell_editing_keys() {
        let mut typed = String::new();
        let mut press = |code, modifiers| press(&mut typed, KeyEvent::new(code, modifiers));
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
        for (key, typing, left) in [
            ('h', Typing::Continue, "correct horse "),
            ('w', Typing::Continue, "correct "),
            ('z', Typing::Cancelled, "correct "),
        ] {
            let key = KeyEvent::new(KeyCode::Char(key), KeyModifiers::CONTROL);
            assert_eq!((press(&mut typed, key), typed.as_str()), (typing, left));
        }
    }
}
