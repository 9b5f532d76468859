//! Recorded sessions: steps by users and servers that can be replayed against any front end, and
//! the expected screens. Both are text files in `tests/snapshots/`.
//!
//! A recording has one step per line. Blank lines and lines that start with `#` are ignored.
//! ```text
//! bob joins lobby          another user joins a room,
//! bob in lobby: hello      sends a message to a room,
//! bob to ann: psst         or sends a direct message
//! ann opens s1             ann opens the front end on that server, and from then on
//! ann: good evening        types a text and presses Enter,
//! press Alt-1              or presses a key, by its name in `/help keys`
//! see arrival              the screen matches the snapshot with that name
//! kill s1                  a server's process is killed
//! ```
//! The terminal's screens are stored beside `NAME.txt` as `NAME-WORD.txt`. With `CHATTY_SNAPSHOTS=write` in the
//! environment they are written instead of compared.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use crate::cluster::repository;
use crate::wait::{SHORT, eventually};

/// A new snapshot is saved once the screen has been unchanged for this long, since its expected
/// content is not known yet.
const SETTLE_TIME: Duration = Duration::from_millis(2500);

/// One step of a recording. See the module documentation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// A user joins a room.
    Join {
        /// The user's nick.
        who: String,
        /// The room's name.
        room: String,
    },
    /// A user sends a message.
    Send {
        /// The user's nick.
        who: String,
        /// A room, or `@` and a nick.
        to: String,
        /// The text.
        text: String,
    },
    /// The front end is opened for a user.
    Open {
        /// The user's nick.
        who: String,
        /// The server that they start with.
        server: String,
    },
    /// The front end's user types this and presses Enter.
    Type(String),
    /// The front end's user presses this key.
    Press(String),
    /// The front end must show the snapshot with this name.
    Expect(String),
    /// A server is killed.
    Kill(String),
}

impl Step {
    /// Parses a line. Returns `None` if it is not a step.
    fn read(line: &str) -> Option<Self> {
        let owned = str::to_owned;
        if let Some((who, text)) = line.split_once(": ") {
            let text = owned(text);
            return Some(match words(who).as_slice() {
                [_] => Self::Type(text),
                [who, "in", room] => Self::Send { who: owned(who), to: owned(room), text },
                [who, "to", nick] => Self::Send { who: owned(who), to: format!("@{nick}"), text },
                _ => return None,
            });
        }
        Some(match words(line).as_slice() {
            [who, "joins", room] => Self::Join { who: owned(who), room: owned(room) },
            [who, "opens", server] => Self::Open { who: owned(who), server: owned(server) },
            ["press", key] => Self::Press(owned(key)),
            ["see", name] => Self::Expect(owned(name)),
            ["kill", server] => Self::Kill(owned(server)),
            _ => return None,
        })
    }
}

fn words(text: &str) -> Vec<&str> {
    text.split_whitespace().collect()
}

fn recording_path(name: &str) -> PathBuf {
    repository().join("tests/snapshots").join(format!("{name}.txt"))
}

/// Loads the steps of a recording.
///
/// # Panics
/// If it is missing or a line is not a step.
#[track_caller]
pub fn recorded(name: &str) -> Vec<Step> {
    let text = std::fs::read_to_string(recording_path(name)).expect("a recording");
    let lines = text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with('#'));
    let read = |line| Step::read(line).unwrap_or_else(|| panic!("{name}: {line:?} is no step"));
    lines.map(read).collect()
}

/// Waits until the screen matches the named snapshot. See the module documentation.
///
/// # Panics
/// If it never does. The message shows both.
#[track_caller]
pub fn assert_snapshot(name: &str, look: impl Fn() -> String) {
    let file = recording_path(name);
    let look = || normalize(&look());
    if std::env::var_os("CHATTY_SNAPSHOTS").is_some_and(|wish| wish == "write") {
        let mut screen = look();
        let mut since = Instant::now();
        while since.elapsed() < SETTLE_TIME {
            std::thread::sleep(Duration::from_millis(50));
            let now = look();
            if now != screen {
                screen = now;
                since = Instant::now();
            }
        }
        return std::fs::write(file, screen).expect("the repository can be written");
    }
    let expected = std::fs::read_to_string(file).unwrap_or_default();
    eventually(&format!("the screen is as {name}.txt"), SHORT, || {
        let now = look();
        if now == expected {
            return Ok(());
        }
        // The difference comes first, because logs are often cut.
        let same = now.lines().zip(expected.lines()).take_while(|(is, was)| is == was).count();
        let [is, was] = [&now, &expected].map(|text| text.lines().nth(same).unwrap_or("(the end)"));
        Err(format!("line {} is\n{is}\ninstead of\n{was}\nin\n{now}", same + 1))
    });
}

/// A snapshot's content, independent of layout: its columns one after another, without keys, times,
/// dates, help and the entry for Activity. The web app reports the same text.
///
/// # Panics
/// If there is no such snapshot.
#[track_caller]
pub fn snapshot_text(name: &str) -> String {
    screen_text(&std::fs::read_to_string(recording_path(name)).expect("a screen"))
}

fn screen_text(screen: &str) -> String {
    let (rows, _help) = screen.trim_end().rsplit_once('\n').unwrap_or_default();
    let mut columns: [String; 3] = Default::default();
    for row in rows.lines() {
        for (nth, part) in row.split('│').take(3).enumerate() {
            let words = words(part);
            let reported = match (nth, words.as_slice()) {
                (_, []) | (0, ["0", "Activity", ..]) | (1, ["a", "day,", ..]) => continue,
                (0, [me, "s?", servers @ ..]) => [&[*me][..], servers].concat(),
                (0, [_key, news @ ..]) => news.to_vec(),
                (1, ["--:--", line @ ..]) => line.to_vec(),
                (1, [.., "new", _]) => vec!["new"],
                (2, [nick, since]) if *since != "you" => vec![*nick],
                (_, words) => words.to_vec(),
            };
            columns[nth] += &(reported.join(" ") + "\n");
        }
    }
    columns.join("\n")
}

/// Removes what varies between runs: times, dates and the server failed over to.
fn normalize(screen: &str) -> String {
    let is_time = |word: &str| {
        let digit = |c: char| if c.is_ascii_digit() { 'n' } else { c };
        word.chars().map(digit).eq("nn:nn".chars())
    };
    let row = |row: &str| {
        let parts: Vec<String> = row.split('│').map(without_day).collect();
        let row = parts.join("│");
        // Split on single spaces, so that all of them are preserved.
        let words = row.split(' ').map(|word| if is_time(word) { "--:--" } else { word });
        let mut row = words.collect::<Vec<_>>().join(" ");
        for server in ["s1", "s2", "s3"] {
            row = row.replace(&format!("{server} ◉"), "s? ◉");
        }
        row.trim_end().to_owned() + "\n"
    };
    screen.lines().map(row).collect()
}

/// Replaces a date such as `Friday, 18 December` with `a day`. Dates are centred, so the
/// surrounding spaces vary too.
fn without_day(part: &str) -> String {
    let Some((before, after)) = part.split_once("day, ") else { return part.to_owned() };
    let (day, month) = after.split_once(' ').unwrap_or_default();
    if day.is_empty() || !day.chars().all(|c| c.is_ascii_digit()) {
        return part.to_owned();
    }
    let before = before.trim_end_matches(char::is_alphabetic);
    let after = month.trim_start_matches(char::is_alphabetic);
    format!(" {} ", words(&format!("{before}a day{after}")).join(" "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_line_is_a_step() {
        let says = |to: &str, text: &str| {
            Some(Step::Send { who: "bob".into(), to: to.into(), text: text.into() })
        };
        assert_eq!(Step::read("bob in lobby: it is: soup"), says("lobby", "it is: soup"));
        assert_eq!(Step::read("bob to ann: psst"), says("@ann", "psst"));
        assert_eq!(Step::read("ann: /join tea"), Some(Step::Type("/join tea".into())));
        assert_eq!(Step::read("press Alt-A"), Some(Step::Press("Alt-A".into())));
        assert_eq!(Step::read("ann falls asleep"), None);
    }

    #[test]
    fn normalize_removes_times_and_dates() {
        let screen = " ann  s2 ◉ ●  │    Friday, 18 December, the beginning   │ here\n  \
                      1 lobby      │ 16:02  bob  at 7:30, or Monday, I think  │ bob";
        let timeless_screen = " ann  s? ◉ ●  │ a day, the beginning │ here\n  \
                               1 lobby      │ --:--  bob  at 7:30, or Monday, I think  │ bob\n";
        assert_eq!(normalize(screen), timeless_screen);
    }

    #[test]
    fn screen_text_flattens_columns() {
        let screen = " ann  s? ◉ ○  │ tea              │ here\n\
                      \u{20}             │ a day, the beginning │ ann  you\n \
                      1 tea        1 │ ─────── new ──   │ away\n \
                      2 bob       @1 │ --:--  bob  Hi.  │ bob   1m\n Ctrl-K jump   │";
        let reported = "ann ◉ ○\ntea 1\nbob @1\n\ntea\nnew\nbob Hi.\n\nhere\nann you\naway\nbob\n";
        assert_eq!(screen_text(screen), reported);
    }
}
