//! Dispatches the user's keys, clicks and pastes.

use std::time::Instant;

use chatty_protocol::event::Rank;
use chatty_view::commands::grammar::{ParsedInput, parse};
use chatty_view::commands::messages::MessageCommand;
use chatty_view::{
    AccountAction, Action, AttentionAction, ComposerMode, ConversationId, EntryId, Snapshot,
    Visibility,
};
use crossterm::event::{Event, KeyCode, KeyEvent};

use super::activity::{ActivityKey, open_panel};
use super::completion::{CycleDirection, complete};
use super::emoji::EmojiPicker;
use super::keys::{KeyContext, Open, Scroll, UiAction};
use super::search::SearchPanel;
use super::selection::Selected;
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
        let screen = self.snapshot(1);
        let focus = self.focus;
        self.reading.follow(&screen);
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
        let is_in_activity = open_panel(screen).is_some();
        match event {
            Event::Key(key) if is_in_activity && key.is_release() => Vec::new(),
            Event::Key(key) if is_in_activity && let Some(key) = ActivityKey::of(key) => {
                vec![UiAction::Activity(key)]
            }
            Event::Paste(_) if is_in_activity => Vec::new(),
            Event::Key(key) => {
                if let Some(id) = self.focus.entry()
                    && key.is_press()
                    && !self.has_panel()
                {
                    let entry = self.entry(id);
                    let selected = entry.as_ref().map(|entry| Selected { entry, screen });
                    match selected.and_then(|selected| selection::on_key(key, selected, self.focus))
                    {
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
        self.reading.report_again();
    }

    fn execute(&mut self, ui_action: UiAction, screen: &Snapshot) -> Result<(), Trouble> {
        let thread = screen.active.as_ref().and_then(|active| active.thread.as_ref());
        let ui_action = self.leave_or_redirect_to_activity(ui_action, screen);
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
            UiAction::Activity(key) => self.on_activity_key(key, screen),
            UiAction::MarkAsRead => {
                if let Some(active) = &screen.active {
                    self.attend(AttentionAction::MarkConversationRead(active.id));
                }
                self.scroll(Scroll::Newest);
            }
            UiAction::ToggleFollowing if let Some(thread) = thread => {
                self.attend(AttentionAction::SetFollowing(!thread.is_following));
            }
            UiAction::ToggleAlsoSend if let Some(thread) = thread => {
                self.attend(AttentionAction::SetAlsoSendToRoom(!thread.also_sends_to_room));
            }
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
            UiAction::ToggleFollowing | UiAction::ToggleAlsoSend | UiAction::Nothing => {}
        }
        Ok(())
    }

    fn attend(&mut self, action: AttentionAction) {
        self.view.act(Action::Attention(action));
    }

    /// While the Activity pane is open, the wheel and clicks on rows are meant for it, and going elsewhere closes it.
    fn leave_or_redirect_to_activity(&mut self, action: UiAction, screen: &Snapshot) -> UiAction {
        if open_panel(screen).is_none() {
            return action;
        }
        UiAction::Activity(match action {
            UiAction::Scroll(Scroll::Up(_)) => ActivityKey::Up(1),
            UiAction::Scroll(Scroll::Down(_)) => ActivityKey::Down(1),
            UiAction::Switcher(SwitcherKey::Click(at)) => ActivityKey::Click(at),
            UiAction::Act(Action::Open(_) | Action::NextUnread | Action::SetDraft(_))
            | UiAction::Switcher(SwitcherKey::Open)
            | UiAction::Search => {
                self.attend(AttentionAction::CloseActivity);
                return action;
            }
            _ => return action,
        })
    }

    fn on_activity_key(&mut self, key: ActivityKey, screen: &Snapshot) {
        // The pane takes the place of the other panels.
        self.switcher = None;
        self.picker = None;
        self.search.is_open = false;
        self.focus = Focus::Composer;

        for action in self.activity.on_key(key, open_panel(screen)) {
            if matches!(action, AttentionAction::OpenItem(_)) {
                self.selects_jump_target = false;
                self.view.act(Action::CloseThread);
                self.sync_thread();
            }
            self.attend(action);
        }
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
        self.show_command_output();
        Some(is_accepted)
    }

    /// Scrolls to the newest entry, where a command's result appears. Unread messages on the way stay unread.
    fn show_command_output(&mut self) {
        if self.scroll_position.take().is_some()
            && self.snapshot(0).active.is_some_and(|active| active.unread > 0)
        {
            self.reading.pause();
            self.shown_unread = None;
        }
    }

    fn submit_to_view(&mut self, command: &ParsedInput) {
        if matches!(command, ParsedInput::Message(MessageCommand::Goto(_))) {
            self.view.act(Action::CloseThread);
            self.sync_thread();
        }
        let before = self.snapshot(0).active.map(|active| active.id);

        // Without an open thread, this is an ordinary submit.
        self.view.act(Action::SubmitInThread);
        let screen = self.snapshot(1);
        match command {
            ParsedInput::Clear => {
                (self.scroll_position, self.cleared) = (None, Cleared::of(&screen))
            }
            ParsedInput::Nothing => self.scroll(Scroll::Newest),
            ParsedInput::Text(_) | ParsedInput::Marked(..) => {
                self.scroll_position = None;
                self.reading.resume();
            }
            _ if open_panel(&screen).is_some() => {}
            _ if screen.active.map(|active| active.id) != before => self.scroll_position = None,
            _ => self.show_command_output(),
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
            self.show_command_output();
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

        let last = self.completion.take();
        let view = &self.view;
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
