//! The terminal and the web app, whose screens are read as a user would read them.

use chatty_tests::{Browser, LONG, Page, TestCluster, TestUser};

use crate::pty::{Window, shows};
use crate::rounds::half_dead::VICTIM;
use crate::rounds::half_dead::ledger::{TEXT_PREFIX, View};
use crate::rounds::half_dead::traffic::Client;

/// A height at which no message of a round scrolls out of the window.
const TERMINAL_ROWS: u16 = 250;
/// Both front ends have this at the start of the message box.
const COMPOSER: &str = "▏";
/// The notes beside a message that is not replicated.
const PENDING_MARKS: [&str; 4] = ["sending", "on one server only", "still saving", "not sent"];

fn read_screen<'a>(rows: impl Iterator<Item = &'a str>) -> View {
    let mut view = View::default();
    for row in rows.filter(|row| !row.contains(COMPOSER)) {
        let Some(text) = row.split_whitespace().find(|word| word.starts_with(TEXT_PREFIX)) else {
            continue;
        };

        view.messages.push(text.into());
        if PENDING_MARKS.iter().any(|mark| row.to_lowercase().contains(mark)) {
            view.pending.insert(text.into());
        }
    }
    view
}

pub struct TerminalUser(Window);

impl TerminalUser {
    pub fn start(user: &TestUser) -> Result<Self, String> {
        // It is their only room, so the terminal opens it.
        let room = user.nick();
        user.ok(&["join", room]);

        let window = Window::with_rows(&user.command(&[]), TERMINAL_ROWS)?;
        let composer = format!("{COMPOSER}Message {room}");
        window
            .wait_for("the room is open", LONG, |screen| shows(screen, &composer).then_some(()))?;
        Ok(Self(window))
    }
}

impl Client for TerminalUser {
    fn send(&mut self, _room: &str, text: &str) -> Result<(), String> {
        self.0.press(&format!("{text}\r"))
    }

    fn look(&mut self) -> Result<View, String> {
        Ok(read_screen(self.0.rows().iter().map(String::as_str)))
    }
}

pub struct WebUser<'a>(Page<'a>);

impl<'a> WebUser<'a> {
    pub fn start(browser: &'a Browser, cluster: &TestCluster, nick: &str) -> Self {
        let page = browser.open(nick, &cluster.web_address(VICTIM));
        page.join_as_guest(nick);
        page.send(&format!("/join {nick}"));
        page.wait_for_text(&format!("{COMPOSER}Message {nick}\n"));
        Self(page)
    }
}

impl Client for WebUser<'_> {
    fn send(&mut self, room: &str, text: &str) -> Result<(), String> {
        // Typing each letter would take long enough to count as a wait.
        self.0.fill(&format!("Message to {room}"), text);
        self.0.press("Enter");
        Ok(())
    }

    fn look(&mut self) -> Result<View, String> {
        Ok(read_screen(self.0.screen().lines()))
    }
}
