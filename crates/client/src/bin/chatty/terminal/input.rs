//! Dispatches the user's keys, clicks and pastes.

use std::time::Instant;

use chatty_core::event::Rank;
use chatty_view::grammar::{Said, parse};
use chatty_view::{AccountAction, Action, ConversationId, Snapshot, Visibility};
use crossterm::event::{Event, KeyCode, KeyEvent};

use super::clear::Cleared;
use super::complete::{Turn, complete};
use super::ground::Heard;
use super::help::{self, Help};
use super::keys::{Do, Open, Scroll, Seen};
use super::own::{Focus, Sides};
use super::{Due, GOODBYE, Session, jump, keys, links, mouse, notify, pick, tell, tty};
use crate::Trouble;

impl Session {
    /// Handles an event from the terminal, usually user input.
    pub(super) fn hear(&mut self, event: Event) -> Result<Due, Trouble> {
        match self.listener.hear(event) {
            Heard::Ground(ground) => {
                self.theme = self.theme.on(ground);
                Ok(Due::Now)
            }
            Heard::Events(events) => {
                let mut due = Due::Tick;
                for event in events {
                    due = due.max(self.on_event(event)?);
                }
                Ok(due)
            }
        }
    }

    fn on_event(&mut self, event: Event) -> Result<Due, Trouble> {
        let focus = self.attention.on_event(Instant::now(), &event);
        self.attend(focus);
        self.seeks_new = false;
        if let Some(help) = &mut self.help {
            match help.on_event(&event) {
                help::Then::Stays => return Ok(Due::Now),
                help::Then::Goes => {
                    self.help = None;
                    return Ok(Due::Now);
                }
                help::Then::Passes => self.help = None,
                help::Then::Aside => {}
            }
        }
        // A user lookup has finished since the last frame and changed the draft, so the user didn't
        // mean to send this text.
        if self.take_draft() && self.jump.is_none() && is_enter(&event) {
            return Ok(Due::Now);
        }
        let screen = self.look(1);
        let does = self.meant(event, &screen);
        if does.is_empty() {
            return Ok(Due::Tick);
        }
        for what in does {
            self.carry_out(what, &screen)?;
        }
        self.take_draft();
        Ok(Due::Now)
    }

    /// Translates an event into actions.
    fn meant(&mut self, event: Event, screen: &Snapshot) -> Vec<Do> {
        let open = match self.sides {
            _ if self.jump.is_some() => Open::Jump,
            Sides::Away => Open::Lines,
            Sides::Shown => Open::Nothing,
        };
        let seen = Seen { list: &screen.conversations, open };
        match event {
            Event::Key(key) => {
                if let Focus::Line(line) = self.focus
                    && key.is_press()
                {
                    let lines = self.look(self.drawn.fits.into()).active.map(|front| front.entries);
                    let picked = pick::on_key(key, &lines.unwrap_or_default(), line);
                    self.focus = picked.as_ref().map_or(Focus::Box, |(focus, _)| *focus);
                    if let Some((_, act)) = picked {
                        return vec![act.map_or(Do::Nothing, Do::Act)];
                    }
                }
                keys::on_key(key, &mut self.editor, seen, &mut self.leaving)
            }
            Event::Paste(text) => keys::on_paste(text, &mut self.editor, seen),
            Event::Mouse(mouse) => mouse::on_mouse(mouse, &self.drawn, &mut self.editor),
            Event::FocusGained | Event::FocusLost | Event::Resize(..) => vec![Do::Nothing],
        }
    }

    /// Applies a change of the terminal's focus.
    pub(super) fn attend(&mut self, focus: Option<notify::Focus>) {
        let Some(focus) = focus else { return };
        self.notifier.on_focus(focus);
        self.view.set_visibility(match focus {
            notify::Focus::Here => Visibility::Visible,
            notify::Focus::Elsewhere => Visibility::Hidden,
        });
        // Report the visible entries to the view again.
        self.seen = None;
    }

    fn carry_out(&mut self, what: Do, screen: &Snapshot) -> Result<(), Trouble> {
        match what {
            Do::Act(Action::Quit) => self.say_goodbye(),
            Do::Act(Action::Submit) if parse(self.view.draft()) == Said::Quit => {
                self.view.act(Action::SetDraft(String::new()));
                self.say_goodbye();
            }
            Do::Act(Action::Submit)
                if let Some(help) = Help::asked(self.view.draft(), rank_in_front(screen)) =>
            {
                self.view.act(Action::SetDraft(String::new()));
                self.help = Some(help);
            }
            Do::Act(Action::Submit) if parse(self.view.draft()) == Said::Clear => {
                self.view.act(Action::Submit);
                self.upto = None;
                self.cleared = Cleared::of(&self.look(1));
            }
            Do::Act(act) => self.view.act(act),
            Do::Complete(turn) => self.complete(turn),
            Do::Help => self.help = Some(Help::commands(rank_in_front(screen))),
            Do::Sides => self.turn_sides(screen)?,
            Do::Jump(key) => {
                if key == jump::JumpKey::Open {
                    self.view.act(Action::Account(AccountAction::LoadDirectory));
                }
                if let Some(act) = jump::on_key(&mut self.jump, key, &screen.conversations) {
                    self.view.act(act);
                }
            }
            Do::Scroll(scroll) => self.scroll(scroll),
            Do::List(scroll) => {
                let now = self.drawn.list_from;
                let from = match scroll {
                    Scroll::Up(rows) => now.saturating_sub(rows),
                    Scroll::Down(rows) => now + rows,
                    _ => now,
                };
                self.list_from = screen.active.as_ref().map(|front| (front.id, from));
            }
            Do::Redraw => self.draw_anew()?,
            Do::Suspend => {
                self.suspend()?;
            }
            Do::Open(link) => {
                if let Err(advice) = links::open(&link) {
                    self.view.show_info(advice.to_owned());
                }
            }
            Do::Pick(line) => {
                let lines = self.look(self.drawn.fits.into()).active.map(|front| front.entries);
                self.focus = pick::clicked(&lines.unwrap_or_default(), line);
            }
            Do::Nothing => {}
        }
        Ok(())
    }

    /// Quits once all messages are sent. Asking again doesn't extend the wait.
    fn say_goodbye(&mut self) {
        self.goes_at.get_or_insert(Instant::now() + GOODBYE);
    }

    /// Loads the active conversation's draft into the composer. Returns whether the text changed.
    pub(super) fn take_draft(&mut self) -> bool {
        let draft = self.view.draft();
        if draft == self.editor.text() {
            return false;
        }
        let before = self.editor.text().to_owned();
        self.editor.set(draft);
        before != self.editor.text()
    }

    fn complete(&mut self, turn: Turn) {
        if self.editor.text().is_empty() {
            let lines = self.look(self.drawn.fits.into()).active.map(|front| front.entries);
            self.focus = pick::first(&lines.unwrap_or_default());
            return;
        }
        let (last, view) = (self.completion.take(), &self.view);
        self.completion = complete(last, turn, &mut self.editor, |before| view.complete(before));
        let text = self.editor.text().to_owned();
        self.view.act(Action::SetDraft(text));
    }

    /// Toggles selection mode, which hides the sidebars and leaves the mouse to the terminal.
    fn turn_sides(&mut self, screen: &Snapshot) -> Result<(), Trouble> {
        match self.sides {
            Sides::Shown => {
                // New messages must not move the text being selected.
                self.upto = self.drawn.rows.last().copied().or(self.upto);
                self.sides = Sides::Away;
                tell(tty::MOUSE_GOES)
            }
            Sides::Away => {
                let is_newest = screen.active.as_ref().is_none_or(|front| front.newer == 0);
                self.upto = self.upto.filter(|place| !is_newest || place.lift > 0);
                self.sides = Sides::Shown;
                tell(tty::MOUSE_COMES)
            }
        }
    }
}

const fn is_enter(event: &Event) -> bool {
    matches!(event, Event::Key(KeyEvent { code: KeyCode::Enter, .. }))
}

/// The user's role in the active room, or `None` if no room is active.
fn rank_in_front(screen: &Snapshot) -> Option<Rank> {
    let front = screen.active.as_ref()?;
    // An older server doesn't report the role, so all commands are offered.
    matches!(front.id, ConversationId::Room(_))
        .then(|| front.role.map_or(Rank::Founder, Rank::from))
}
