//! Dispatches the user's keys, clicks and pastes.

use std::time::Instant;

use chatty_core::event::Rank;
use chatty_view::commands::grammar::{ParsedInput, parse};
use chatty_view::commands::messages::MessageCommand;
use chatty_view::{
    AccountAction, Action, ComposerMode, ConversationId, EntryId, Snapshot, Visibility,
};
use crossterm::event::{Event, KeyCode, KeyEvent};

use super::completion::{CycleDirection, complete};
use super::emoji::EmojiPicker;
use super::keys::{KeyContext, Open, Scroll, UiAction};
use super::search::SearchPanel;
use super::switcher::SwitcherKey;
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
        let is_typing = !self.has_panel() && self.focus == Focus::Composer;
        if self.sync_draft() && is_typing && is_enter(&event) {
            return Ok(RedrawUrgency::Now);
        }
        self.sync_thread();
        let (screen, focus) = (self.snapshot(1), self.focus);
        let does = self.translate(event, &screen);
        if does.is_empty() && focus == self.focus {
            return Ok(RedrawUrgency::Tick);
        }
        for what in does {
            self.execute(what, &screen)?;
        }
        self.sync_draft();
        self.command_target.take_if(|_| !self.editor.text().starts_with('/'));
        Ok(RedrawUrgency::Now)
    }

    /// Translates an event into actions.
    fn translate(&mut self, event: Event, screen: &Snapshot) -> Vec<UiAction> {
        let open = match self.sidebars {
            _ if self.has_panel() => Open::Switcher,
            _ if is_editing(screen) => Open::Edit,
            _ if composer_mode(screen).is_some() => Open::Reply,
            Sidebars::Hidden => Open::SelectionMode,
            Sidebars::Shown if self.thread.is_some() => Open::Thread,
            Sidebars::Shown => Open::Nothing,
        };
        let context = KeyContext { list: &screen.conversations, open };
        match event {
            Event::Key(key) => {
                if let Some(id) = self.focus.entry()
                    && key.is_press()
                    && !self.has_panel()
                {
                    let entry = self.entry(id);
                    match entry.and_then(|entry| selection::on_key(key, &entry, self.focus)) {
                        Some(action) => return vec![UiAction::Selection(action)],
                        None => (self.focus, self.command_target) = (Focus::Composer, Some(id)),
                    }
                }
                keys::on_key(key, &mut self.editor, context, &mut self.quit_prompt)
            }
            Event::Paste(text) => {
                if !self.has_panel() {
                    self.focus = Focus::Composer;
                }
                keys::on_paste(text, &mut self.editor, context)
            }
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

    fn execute(&mut self, ui_action: UiAction, screen: &Snapshot) -> Result<(), Trouble> {
        match ui_action {
            UiAction::Act(Action::Quit) => self.request_quit(),
            UiAction::Act(Action::Submit) => self.submit(screen),
            UiAction::Act(Action::OpenMessage(link)) => self.open_message(link),
            UiAction::Act(act) => self.view.act(act),
            UiAction::Complete(direction) => self.complete(direction),
            UiAction::Help => self.help = Some(Help::commands(active_role(screen))),
            UiAction::ToggleSidebars => self.toggle_sidebars(screen)?,
            UiAction::Switcher(key) => self.on_panel_key(key, screen),
            UiAction::Search => self.search.is_open = true,
            UiAction::Scroll(Scroll::Up(_)) if self.search.is_open => {
                self.on_panel_key(SwitcherKey::Up, screen);
            }
            UiAction::Scroll(Scroll::Down(_)) if self.search.is_open => {
                self.on_panel_key(SwitcherKey::Down, screen);
            }
            UiAction::Scroll(_) if self.picker.is_some() => {}
            UiAction::Scroll(scroll) => {
                self.focus = Focus::Composer;
                self.scroll(scroll);
            }
            UiAction::ScrollList(scroll) => {
                let now = self.drawn.list_from;
                let from = match scroll {
                    Scroll::Up(rows) => now.saturating_sub(rows),
                    Scroll::Down(rows) => now + rows,
                    _ => now,
                };
                self.list_from = screen.active.as_ref().map(|active| (active.id, from));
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
            UiAction::SelectEntry(_) | UiAction::Selection(_) if self.has_panel() => {
                self.on_panel_key(SwitcherKey::Close, screen);
            }
            UiAction::SelectEntry(id) => self.toggle_selection(id),
            UiAction::StartSelection => self.start_selection(),
            UiAction::Selection(action) => self.act_on_selection(action)?,
            UiAction::Nothing => {}
        }
        Ok(())
    }

    /// Submits the draft. Commands that concern only the terminal are handled here.
    fn submit(&mut self, screen: &Snapshot) {
        if is_editing(screen) {
            return self.view.act(Action::Submit);
        }
        let help = Help::for_command(self.view.draft(), active_role(screen));
        let command = parse(self.view.draft());
        let transfer = match &command {
            ParsedInput::Message(command) => self.transfer(command, self.command_target),
            _ => None,
        };
        match command {
            // A refused command stays, so that the user can correct it.
            _ if transfer == Some(false) => return,
            _ if transfer == Some(true) => {}
            ParsedInput::Quit => self.request_quit(),
            _ if help.is_some() => self.help = help,
            ParsedInput::Message(MessageCommand::Search(query)) if query.is_empty() => {
                self.search.is_open = true;
            }
            ParsedInput::Message(MessageCommand::Search(query)) => {
                self.search = SearchPanel::for_query(&query);
                self.view.act(Action::Search(query));
            }
            command => return self.submit_to_view(&command),
        }
        self.view.act(Action::SetDraft(String::new()));
    }

    /// See [`Transfers::run`](crate::transfers::Transfers::run).
    pub(crate) fn transfer(
        &mut self,
        command: &MessageCommand,
        selected: Option<EntryId>,
    ) -> Option<bool> {
        let file = selected.and_then(|id| self.entry(id)?.file);
        let is_accepted = self.transfers.run(&mut self.view, command, file)?;
        // The result appears after the newest entry.
        self.scroll_position = None;
        Some(is_accepted)
    }

    fn submit_to_view(&mut self, command: &ParsedInput) {
        if matches!(command, ParsedInput::Message(MessageCommand::Goto(_))) {
            self.view.act(Action::CloseThread);
            self.sync_thread();
        }
        // Without an open thread, this is an ordinary submit.
        self.view.act(Action::SubmitInThread);
        self.scroll_position = None;
        match command {
            ParsedInput::Clear => self.cleared = Cleared::of(&self.snapshot(1)),
            ParsedInput::Nothing => self.scroll(Scroll::Newest),
            _ => {}
        }
    }

    /// Whether the quick switcher, the emoji picker or the search panel receives the keys.
    fn has_panel(&self) -> bool {
        self.switcher.is_some() || self.picker.is_some() || self.search.is_open
    }

    fn on_panel_key(&mut self, key: SwitcherKey, screen: &Snapshot) {
        let action = if self.picker.is_some() {
            let action = EmojiPicker::on_key(&mut self.picker, key);
            if action.is_some() {
                self.focus = Focus::Composer;
            }
            action
        } else if self.search.is_open {
            self.search.on_key(key, screen.search.as_ref())
        } else {
            if key == SwitcherKey::Open {
                self.view.act(Action::Account(AccountAction::LoadDirectory));
            }
            switcher::on_key(&mut self.switcher, key, &screen.conversations)
        };
        match action {
            Some(Action::OpenMessage(link)) => self.open_message(link),
            Some(action) => self.view.act(action),
            None => {}
        }
    }

    /// Quits once all messages are sent. Asking again doesn't extend the wait.
    fn request_quit(&mut self) {
        if self.transfers.confirm_quit(&mut self.view) {
            self.quit_deadline.get_or_insert(Instant::now() + QUIT_TIMEOUT);
        } else {
            self.scroll_position = None;
        }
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

    fn complete(&mut self, direction: CycleDirection) {
        if self.editor.text().is_empty() {
            return self.start_selection();
        }
        let (last, view) = (self.completion.take(), &self.view);
        self.completion =
            complete(last, direction, &mut self.editor, |before| view.complete(before));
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
                let is_newest = screen.active.as_ref().is_none_or(|active| active.newer == 0);
                self.scroll_position =
                    self.scroll_position.filter(|position| !is_newest || position.rows_below > 0);
                self.sidebars = Sidebars::Shown;
                write_raw(tty::MOUSE_ON)
            }
        }
    }
}

const fn is_enter(event: &Event) -> bool {
    matches!(event, Event::Key(KeyEvent { code: KeyCode::Enter, .. }))
}

fn composer_mode(screen: &Snapshot) -> Option<&ComposerMode> {
    screen.active.as_ref()?.composer_mode.as_ref()
}

fn is_editing(screen: &Snapshot) -> bool {
    matches!(composer_mode(screen), Some(ComposerMode::Edit(_)))
}

/// The user's role in the active room, or `None` if no room is active.
fn active_role(screen: &Snapshot) -> Option<Rank> {
    let active = screen.active.as_ref()?;
    // An older server doesn't report the role, so all commands are offered.
    matches!(active.id, ConversationId::Room(_))
        .then(|| active.role.map_or(Rank::Founder, Rank::from))
}
