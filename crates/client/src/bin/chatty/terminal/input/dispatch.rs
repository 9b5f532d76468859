//! Dispatches the user's keys, clicks and pastes.

use std::time::Instant;

use chatty_core::event::Rank;
use chatty_view::commands::grammar::{ParsedInput, parse};
use chatty_view::{AccountAction, Action, ConversationId, Snapshot, Visibility};
use crossterm::event::{Event, KeyCode, KeyEvent};

use super::completion::{CycleDirection, complete};
use super::keys::{KeyContext, Open, Scroll, UiAction};
use crate::Trouble;
use crate::terminal::clear::Cleared;
use crate::terminal::platform::background::FilteredInput;
use crate::terminal::state::{Focus, Sidebars};
use crate::terminal::widgets::help::{self, Help};
use crate::terminal::{
    QUIT_TIMEOUT, RedrawUrgency, TerminalApp, input::keys, input::mouse, input::selection,
    input::switcher, platform::browser, platform::notifications, platform::tty, write_raw,
};

impl TerminalApp {
    /// Handles an event from the terminal, usually user input.
    pub(crate) fn handle_input(&mut self, event: Event) -> Result<RedrawUrgency, Trouble> {
        match self.response_filter.filter(event) {
            FilteredInput::Background(ground) => {
                self.theme = self.theme.with_background(ground);
                Ok(RedrawUrgency::Now)
            }
            FilteredInput::Events(events) => {
                let mut due = RedrawUrgency::Tick;
                for event in events {
                    due = due.max(self.on_event(event)?);
                }
                Ok(due)
            }
        }
    }

    fn on_event(&mut self, event: Event) -> Result<RedrawUrgency, Trouble> {
        let focus = self.focus_tracker.on_event(Instant::now(), &event);
        self.set_focus(focus);
        self.seeks_unread = false;
        if let Some(help) = &mut self.help {
            match help.on_event(&event) {
                help::HelpOutcome::Handled => return Ok(RedrawUrgency::Now),
                help::HelpOutcome::Close => {
                    self.help = None;
                    return Ok(RedrawUrgency::Now);
                }
                help::HelpOutcome::CloseAndForward => self.help = None,
                help::HelpOutcome::Forward => {}
            }
        }
        // A user lookup has finished since the last frame and changed the draft, so the user didn't
        // mean to send this text.
        if self.sync_draft() && self.switcher.is_none() && is_enter(&event) {
            return Ok(RedrawUrgency::Now);
        }
        let screen = self.snapshot(1);
        let does = self.translate(event, &screen);
        if does.is_empty() {
            return Ok(RedrawUrgency::Tick);
        }
        for what in does {
            self.execute(what, &screen)?;
        }
        self.sync_draft();
        Ok(RedrawUrgency::Now)
    }

    /// Translates an event into actions.
    fn translate(&mut self, event: Event, screen: &Snapshot) -> Vec<UiAction> {
        let open = match self.sidebars {
            _ if self.switcher.is_some() => Open::Switcher,
            Sidebars::Hidden => Open::SelectionMode,
            Sidebars::Shown => Open::Nothing,
        };
        let seen = KeyContext { list: &screen.conversations, open };
        match event {
            Event::Key(key) => {
                if let Focus::Line(line) = self.focus
                    && key.is_press()
                {
                    let lines = self
                        .snapshot(self.drawn.timeline_rows.into())
                        .active
                        .map(|front| front.entries);
                    let picked = selection::on_key(key, &lines.unwrap_or_default(), line);
                    self.focus = picked.as_ref().map_or(Focus::Composer, |(focus, _)| *focus);
                    if let Some((_, act)) = picked {
                        return vec![act.map_or(UiAction::Nothing, UiAction::Act)];
                    }
                }
                keys::on_key(key, &mut self.editor, seen, &mut self.quit_prompt)
            }
            Event::Paste(text) => keys::on_paste(text, &mut self.editor, seen),
            Event::Mouse(mouse) => mouse::on_mouse(mouse, &self.drawn, &mut self.editor),
            Event::FocusGained | Event::FocusLost | Event::Resize(..) => vec![UiAction::Nothing],
        }
    }

    /// Applies a change of the terminal's focus.
    pub(crate) fn set_focus(&mut self, focus: Option<notifications::WindowFocus>) {
        let Some(focus) = focus else { return };
        self.notifier.on_focus(focus);
        self.view.set_visibility(match focus {
            notifications::WindowFocus::Focused => Visibility::Visible,
            notifications::WindowFocus::Unfocused => Visibility::Hidden,
        });
        // Report the visible entries to the view again.
        self.marked_read = None;
    }

    fn execute(&mut self, what: UiAction, screen: &Snapshot) -> Result<(), Trouble> {
        match what {
            UiAction::Act(Action::Quit) => self.request_quit(),
            UiAction::Act(Action::Submit) if parse(self.view.draft()) == ParsedInput::Quit => {
                self.view.act(Action::SetDraft(String::new()));
                self.request_quit();
            }
            UiAction::Act(Action::Submit)
                if let Some(help) = Help::for_command(self.view.draft(), active_role(screen)) =>
            {
                self.view.act(Action::SetDraft(String::new()));
                self.help = Some(help);
            }
            UiAction::Act(Action::Submit) if parse(self.view.draft()) == ParsedInput::Clear => {
                self.view.act(Action::Submit);
                self.scroll_position = None;
                self.cleared = Cleared::of(&self.snapshot(1));
            }
            UiAction::Act(act) => self.view.act(act),
            UiAction::Complete(turn) => self.complete(turn),
            UiAction::Help => self.help = Some(Help::commands(active_role(screen))),
            UiAction::ToggleSidebars => self.toggle_sidebars(screen)?,
            UiAction::Switcher(key) => {
                if key == switcher::SwitcherKey::Open {
                    self.view.act(Action::Account(AccountAction::LoadDirectory));
                }
                if let Some(act) = switcher::on_key(&mut self.switcher, key, &screen.conversations)
                {
                    self.view.act(act);
                }
            }
            UiAction::Scroll(scroll) => self.scroll(scroll),
            UiAction::ScrollList(scroll) => {
                let now = self.drawn.list_from;
                let from = match scroll {
                    Scroll::Up(rows) => now.saturating_sub(rows),
                    Scroll::Down(rows) => now + rows,
                    _ => now,
                };
                self.list_from = screen.active.as_ref().map(|front| (front.id, from));
            }
            UiAction::Redraw => self.force_redraw()?,
            UiAction::Suspend => {
                self.suspend()?;
            }
            UiAction::Open(link) => {
                if let Err(advice) = browser::open(&link) {
                    self.view.show_info(advice.to_owned());
                }
            }
            UiAction::SelectEntry(line) => {
                let lines = self
                    .snapshot(self.drawn.timeline_rows.into())
                    .active
                    .map(|front| front.entries);
                self.focus = selection::clicked(&lines.unwrap_or_default(), line);
            }
            UiAction::Nothing => {}
        }
        Ok(())
    }

    /// Quits once all messages are sent. Asking again doesn't extend the wait.
    fn request_quit(&mut self) {
        self.quit_deadline.get_or_insert(Instant::now() + QUIT_TIMEOUT);
    }

    /// Loads the active conversation's draft into the composer. Returns whether the text changed.
    pub(crate) fn sync_draft(&mut self) -> bool {
        let draft = self.view.draft();
        if draft == self.editor.text() {
            return false;
        }
        let before = self.editor.text().to_owned();
        self.editor.set(draft);
        before != self.editor.text()
    }

    fn complete(&mut self, turn: CycleDirection) {
        if self.editor.text().is_empty() {
            let lines =
                self.snapshot(self.drawn.timeline_rows.into()).active.map(|front| front.entries);
            self.focus = selection::last_failed(&lines.unwrap_or_default());
            return;
        }
        let (last, view) = (self.completion.take(), &self.view);
        self.completion = complete(last, turn, &mut self.editor, |before| view.complete(before));
        let text = self.editor.text().to_owned();
        self.view.act(Action::SetDraft(text));
    }

    /// Toggles selection mode, which hides the sidebars and leaves the mouse to the terminal.
    fn toggle_sidebars(&mut self, screen: &Snapshot) -> Result<(), Trouble> {
        match self.sidebars {
            Sidebars::Shown => {
                // New messages must not move the text being selected.
                self.scroll_position = self.drawn.rows.last().copied().or(self.scroll_position);
                self.sidebars = Sidebars::Hidden;
                write_raw(tty::MOUSE_OFF)
            }
            Sidebars::Hidden => {
                let is_newest = screen.active.as_ref().is_none_or(|front| front.newer == 0);
                self.scroll_position =
                    self.scroll_position.filter(|place| !is_newest || place.rows_below > 0);
                self.sidebars = Sidebars::Shown;
                write_raw(tty::MOUSE_ON)
            }
        }
    }
}

const fn is_enter(event: &Event) -> bool {
    matches!(event, Event::Key(KeyEvent { code: KeyCode::Enter, .. }))
}

/// The user's role in the active room, or `None` if no room is active.
fn active_role(screen: &Snapshot) -> Option<Rank> {
    let front = screen.active.as_ref()?;
    // An older server doesn't report the role, so all commands are offered.
    matches!(front.id, ConversationId::Room(_))
        .then(|| front.role.map_or(Rank::Founder, Rank::from))
}
