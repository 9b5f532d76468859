//! The full-screen terminal interface: it reads input and draws the view's snapshots.
//!
//! The view (`chatty_view`) holds the chat's state and is shared with the other front ends. This
//! module holds only terminal-specific state: the composer's cursor, the scroll position, the
//! selected message and the open panel. Everything else comes from the view on each frame.

/// Builds a `#[non_exhaustive]` struct from a literal. Omitted fields come from `..base`, or from
/// `Default`.
#[cfg(test)]
macro_rules! fixture {
    ($name:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => {
        fixture!($name { $($field $(: $value)?,)* ..$name::default() })
    };
    ($name:ident { $($field:ident $(: $value:expr)?,)* ..$base:expr }) => {{
        let mut built: $name = $base;
        $(built.$field = fixture!(@value $field $($value)?);)*
        built
    }};
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
}

pub(crate) mod platform;
mod clear;
pub(crate) mod input;
pub(crate) mod widgets;
mod draw;
mod reading;
mod state;
mod theme;
mod thread;
mod wrap;

use std::io::{BufWriter, Stdout, Write as _};
use std::time::{Duration, Instant};

use chatty_client::session::{Update, ViewSession};
use chatty_client::{Cluster, Direct};
use chatty_view::{
    Action, AttentionAction, Capability, ConversationId, EntryId, HistoryState, Snapshot,
};
use crossterm::event::Event;
use ratatui::backend::CrosstermBackend;
use ratatui::layout::{Position, Rect};
use ratatui::{Terminal, TerminalOptions};
use tokio::sync::mpsc;
use tokio::time::sleep_until;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::output::clock::{now_ms, utc_offset_minutes};
use crate::output::printer::unacknowledged;
use crate::transfers::Transfers;
use clear::Cleared;
use input::activity::{ActivityPane, open_panel};
use input::completion::Completion;
use input::editor::Editor;
use input::emoji::EmojiPicker;
use input::keys::QuitPrompt;
use input::search::SearchPanel;
use input::switcher::Switcher;
use platform::background::ResponseFilter;
use platform::focus::FocusTracker;
pub use platform::focus::IDLE_AFTER;
use platform::notifications::Notifier;
use platform::tty::{SignalEvent, Signals, Tty};
use reading::ReadReporter;
use state::{
    ComposerLayout, Focus, FrameLayout, LocalZone, ScrollPosition, Sidebars, UiState,
    UnreadPosition,
};
use theme::{HyperlinkMode, Theme};
use thread::ThreadView;
use widgets::help::Help;

/// The timeout of a request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// How long to wait for unacknowledged messages when quitting.
const QUIT_TIMEOUT: Duration = Duration::from_secs(3);
/// The minimum interval between frames for updates from the servers. Key presses are drawn
/// immediately.
const FRAME_INTERVAL: Duration = Duration::from_millis(25);
/// How often the time-dependent parts are redrawn.
const TICK: Duration = Duration::from_secs(1);
/// How many updates are handled before input is checked again.
const UPDATES_PER_BATCH: usize = 256;
/// The output buffer's size. A coloured frame usually fits and is written in one piece, which
/// avoids tearing.
const FRAME_BYTES: usize = 64 * 1024;
/// Synchronized output: a terminal that supports it shows the enclosed frame at once.
const BEGIN_FRAME: &[u8] = b"\x1b[?2026h";
const END_FRAME: &[u8] = b"\x1b[?2026l";
/// How many composer rows to lay out. As many as fit are drawn.
const COMPOSER_ROWS: usize = 8;

/// Runs the interface until the user quits.
pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, REQUEST_TIMEOUT)?;
    options.direct = Direct::Take;

    // These would raise the count shown for Activity, but no screen here lists their items.
    let excluded = [Capability::Plans, Capability::Reports];
    let mut view = ViewSession::start_with_all_except(cluster, options, &excluded).await?;
    view.rest_while_hidden();
    view.act(Action::SetUtcOffset(utc_offset_minutes()));
    let zone = LocalZone::system();
    let zone_name = zone.0.iana_name().unwrap_or_default().to_owned();
    view.act(Action::Attention(AttentionAction::SetTimeZone(zone_name, zone.offsets(now_ms()))));

    let mut signals = Signals::new()?;
    let tty = Tty::enter()?;
    let keys = platform::tty::events();
    let theme = Theme::from_env(|name| std::env::var(name).ok());
    let area = window();
    let options = TerminalOptions { viewport: ratatui::Viewport::Fixed(area) };
    let screen = CrosstermBackend::new(BufWriter::with_capacity(FRAME_BYTES, std::io::stdout()));
    let terminal = Terminal::with_options(screen, options)?;

    // Ask the terminal for its background colour. The answer arrives among the key presses.
    if !theme.names.is_empty() && theme.links == HyperlinkMode::Osc8 {
        write_raw(platform::background::QUERY)?;
    }

    let mut session = TerminalApp {
        view,
        tty,
        terminal,
        area,
        theme,
        zone,
        notifier: Notifier::of_terminal(),
        response_filter: ResponseFilter::default(),
        focus_tracker: FocusTracker::new(Instant::now()),
        editor: Editor::default(),
        completion: None,
        switcher: None,
        picker: None,
        search: SearchPanel::default(),
        activity: ActivityPane::default(),
        thread: None,
        last_jump: None,
        selects_jump_target: false,
        help: None,
        sidebars: Sidebars::Shown,
        focus: Focus::Composer,
        quit_prompt: QuitPrompt::No,
        scroll_position: None,
        cleared: None,
        list_from: None,
        reading: ReadReporter::default(),
        seeks_unread: false,
        shown_unread: None,
        drawn: FrameLayout::default(),
        drawn_at: Instant::now(),
        quit_deadline: None,
        transfers: Transfers::default(),
        command_target: None,
    };

    let ended = session.run(keys, &mut signals).await;
    let TerminalApp { view, tty, .. } = session;
    drop(tty);

    let (count, saved) = view.unacknowledged();
    view.close().await;
    match ended? {
        Some(reason) => Err(Trouble::Say(reason)),
        None if count > 0 => Err(Trouble::Say(unacknowledged(count, saved))),
        None => Ok(()),
    }
}

struct TerminalApp {
    view: ViewSession,
    tty: Tty,
    terminal: Terminal<CrosstermBackend<BufWriter<Stdout>>>,
    area: Rect,
    theme: Theme,
    zone: LocalZone,
    notifier: Notifier,
    /// Filters the terminal's responses out of the input.
    response_filter: ResponseFilter,
    focus_tracker: FocusTracker,
    editor: Editor,
    /// The Tab completion in progress.
    completion: Option<Completion>,
    switcher: Option<Switcher>,
    picker: Option<EmojiPicker>,
    search: SearchPanel,
    activity: ActivityPane,
    thread: Option<ThreadView>,
    /// The serial number of the last jump to a message that was scrolled to.
    last_jump: Option<u64>,
    /// Whether the message of the next jump gets selected.
    selects_jump_target: bool,
    help: Option<Help>,
    sidebars: Sidebars,
    focus: Focus,
    quit_prompt: QuitPrompt,
    /// The scroll position. `None` follows the newest entry.
    scroll_position: Option<ScrollPosition>,
    /// What `/clear` hides while the view follows the newest entry.
    cleared: Option<Cleared>,
    /// How far the mouse wheel has scrolled the conversation list. The offset applies only while
    /// the given conversation is active.
    list_from: Option<(ConversationId, usize)>,
    reading: ReadReporter,
    /// Whether to scroll to the first unread entry once it is loaded.
    seeks_unread: bool,
    /// The first unread entry, once it has been on the screen.
    shown_unread: Option<EntryId>,
    /// Where things were placed in the last frame.
    drawn: FrameLayout,
    drawn_at: Instant,
    /// Set when the user quits. Their messages may still be acknowledged until then.
    quit_deadline: Option<Instant>,
    transfers: Transfers,
    /// The message that was selected when the user started to type a command.
    command_target: Option<EntryId>,
}

/// How soon to redraw.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum RedrawUrgency {
    /// Only the time has changed.
    Tick,
    /// With the next batched frame.
    Soon,
    /// Immediately, because the user is waiting.
    Now,
}

impl TerminalApp {
    /// Runs the event loop. Returns the reason if the session ended without the user quitting.
    async fn run(
        &mut self,
        mut keys: mpsc::Receiver<Event>,
        signals: &mut Signals,
    ) -> Result<Option<String>, Trouble> {
        let mut due = RedrawUrgency::Now;
        loop {
            if due == RedrawUrgency::Now {
                self.draw()?;
                due = RedrawUrgency::Tick;
            }

            let wait = if due == RedrawUrgency::Soon { FRAME_INTERVAL } else { TICK };
            let mut wake_at = self.drawn_at + wait;
            if let Some(deadline) = self.quit_deadline {
                if self.view.is_all_sent() || deadline <= Instant::now() {
                    self.view.act(Action::Quit);
                    self.quit_deadline = None;
                } else {
                    wake_at = wake_at.min(deadline);
                }
            }

            let transfers_due = self.transfers.due(&self.view);
            tokio::select! { biased;
                signal = signals.next() => match signal {
                    SignalEvent::Quit => return Ok(None),
                    SignalEvent::Suspend => due = self.suspend()?,
                    SignalEvent::Resumed => due = self.resume()?,
                },
                event = keys.recv() => {
                    let Some(event) = event else { return Ok(None) };
                    due = due.max(self.handle_input(event)?);
                    while let Ok(event) = keys.try_recv() {
                        due = due.max(self.handle_input(event)?);
                    }
                }
                () = transfers_due => {
                    self.transfers.advance(&mut self.view);
                    due = due.max(RedrawUrgency::Soon);
                }
                update = self.view.next() => {
                    for update in take_batch(update, || self.view.next_ready()) {
                        match update {
                            Update::Ended(reason) => return Ok(reason),
                            Update::Notification(mut notification) => {
                                self.view.label_author(&mut notification);
                                self.notify(&notification)?;
                            }
                            Update::Changed => {
                                self.view.offer_password();
                                due = due.max(RedrawUrgency::Soon);
                            }
                            _ => {}
                        }
                    }
                }
                () = sleep_until(wake_at.into()) => {
                    self.view.tick();
                    due = RedrawUrgency::Now;
                }
            }
        }
    }

    fn notify(&mut self, notification: &chatty_view::Notification) -> Result<(), Trouble> {
        let active = self.snapshot(0).active.map(|active| active.id);
        let title = notification_title(notification);

        // Someone who has taken over a duty is paged for messages that left no mark in their
        // sidebar.
        if notification.is_urgent && active != Some(notification.conversation) {
            self.view.show_info(format!("{title}: {}", notification.text));
        }

        let alert = platform::notifications::Alert {
            is_urgent: notification.is_urgent,
            conv: notification.conversation,
            active,
            title: &title,
            text: &notification.text,
        };
        match self.notifier.notify(Instant::now(), &alert) {
            Some(text) => write_raw(&text),
            None => Ok(()),
        }
    }

    fn suspend(&mut self) -> Result<RedrawUrgency, Trouble> {
        self.tty.suspend()?;
        self.resumed()
    }

    fn resume(&mut self) -> Result<RedrawUrgency, Trouble> {
        self.tty.resume()?;
        self.resumed()
    }

    fn resumed(&mut self) -> Result<RedrawUrgency, Trouble> {
        self.notifier.on_resume();
        // Mouse reporting is enabled again.
        self.sidebars = Sidebars::Shown;
        self.force_redraw()?;
        Ok(RedrawUrgency::Now)
    }

    /// Forces a full redraw. `Terminal::clear` would query the cursor's position and fail if the
    /// answer is late.
    fn force_redraw(&mut self) -> Result<(), Trouble> {
        Ok(self.terminal.resize(self.area)?)
    }

    // Drawing.

    fn snapshot(&self, entries: usize) -> Snapshot {
        self.snapshot_at(entries, self.scroll_position.map(|position| position.line))
    }

    fn composer_layout(&self, screen: &Snapshot) -> ComposerLayout {
        let width = draw::composer_width(self.area, screen, self.sidebars);
        let (rows, (column, row)) = self.editor.view(width.into(), COMPOSER_ROWS);
        let narrow = |at: usize| u16::try_from(at).unwrap_or(u16::MAX);
        ComposerLayout { rows, cursor: (narrow(column), narrow(row)) }
    }

    fn draw(&mut self) -> Result<(), Trouble> {
        let focus = self.focus_tracker.on_time(Instant::now());
        self.set_focus(focus);

        // An update may have changed the draft.
        self.sync_draft();
        self.sync_thread();
        let area = window();
        if self.area != area {
            self.area = area;
            self.terminal.resize(area)?;
        }

        let mut screen = self.scrolled_snapshot(area.height.into());
        if let Some(cleared) = self.cleared.filter(|_| self.scroll_position.is_none()) {
            cleared.hide(&mut screen);
        }
        if let Some(title) = self.notifier.title(&screen.conversations) {
            write_raw(&title)?;
        }

        if let Some(switcher) = &mut self.switcher {
            switcher.update_conversations(&screen.conversations);
            switcher.update_directory(&self.view.account().directory.rooms);
        }

        let switcher = self.switcher.as_ref().map(state::SwitcherView::of);
        let switcher = switcher.or_else(|| self.picker.as_ref().map(EmojiPicker::view));
        let emoji = input::emoji::completions(&self.editor);

        let first_unread = screen.active.as_ref().and_then(|active| active.first_unread);
        let is_all_read = screen.activity.is_some()
            && screen.active.as_ref().is_some_and(|active| active.unread == 0);
        let has_shown_unread =
            is_all_read || (first_unread.is_some() && first_unread == self.shown_unread);

        let active = screen.active.as_ref().map(|active| active.id);
        let list_from = self.list_from.filter(|(conv, _)| Some(*conv) == active);

        let activity = open_panel(&screen).map(|panel| self.activity.sync(panel));
        let ui_state = UiState {
            composer: self.composer_layout(&screen),
            emoji: &emoji,
            switcher: switcher.as_ref(),
            search: self.search.is_open.then_some(&self.search),
            activity,
            focus: self.focus,
            quit_prompt: self.quit_prompt,
            rows_below: self.scroll_position.map_or(0, |position| position.rows_below),
            has_shown_unread,
            has_skipped_unread: self.reading.is_paused(),
            zone: &self.zone,
            sidebars: self.sidebars,
            list_from: list_from.map(|(_, from)| from),
            transfers: self.transfers.status(&self.view),
            help: self.help.as_ref(),
        };

        let mut drawn = FrameLayout::default();
        self.terminal.backend_mut().write_all(BEGIN_FRAME)?;
        self.terminal.draw(|frame| {
            drawn = draw::draw(area, frame.buffer_mut(), &screen, &ui_state, &self.theme);
            if let Some(Position { x, y }) = drawn.cursor {
                frame.set_cursor_position((x, y));
            }
        })?;
        self.terminal.backend_mut().write_all(END_FRAME)?;
        std::io::Write::flush(self.terminal.backend_mut())?;

        self.remember_frame(drawn);
        self.report_visible(&screen);
        Ok(())
    }

    /// Records what the frame that was just drawn shows.
    fn remember_frame(&mut self, drawn: FrameLayout) {
        if let UnreadPosition::Here(entry) = drawn.unread {
            self.shown_unread = Some(entry);
        }
        if let Some(help) = &mut self.help {
            help.at = drawn.help_at;
        }

        self.drawn = drawn;
        self.drawn_at = Instant::now();
    }

    /// Reports the visible entries to the view, and prefetches older ones before the user reaches
    /// them.
    fn report_visible(&mut self, screen: &Snapshot) {
        self.view.load_details(screen, &[]);
        for action in self.reading.report(&self.drawn, screen) {
            self.view.act(action);
        }
        let Some(active) = &screen.active else { return };
        let first = active.entries.first().map(|entry| entry.id);
        let is_first_visible = first.is_some() && first == self.drawn.highest;

        // On a cleared screen, the older entries are already loaded.
        if is_first_visible && active.history != HistoryState::Loaded {
            self.load_older();
        }
    }
}

fn notification_title(notification: &chatty_view::Notification) -> String {
    let sender = match notification.conversation {
        ConversationId::Room(_) => format!("{} in {}", notification.author, notification.name),
        ConversationId::Person(_) => notification.author.clone(),
    };
    if !notification.is_urgent {
        return sender;
    }

    let is_reminder = notification.round > 0;
    if is_reminder {
        format!("Urgent, not acknowledged: {sender}")
    } else {
        format!("Urgent: {sender}")
    }
}

/// The current window's area.
fn window() -> Rect {
    let (columns, rows) = platform::tty::size();
    Rect::new(0, 0, columns, rows)
}

/// Writes control sequences directly to the terminal.
fn write_raw(text: &str) -> Result<(), Trouble> {
    let mut stdout = std::io::stdout().lock();
    stdout.write_all(text.as_bytes())?;
    Ok(stdout.flush()?)
}

/// Returns `first` and the updates that are ready after it, up to [`UPDATES_PER_BATCH`] in all.
fn take_batch<T>(first: T, next_ready: impl FnMut() -> Option<T>) -> Vec<T> {
    let ready = std::iter::from_fn(next_ready);
    std::iter::once(first).chain(ready).take(UPDATES_PER_BATCH).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_batch_leaves_the_next_update_in_the_queue() {
        let mut ready = 1..;
        let batch = take_batch(0, || ready.next());

        assert_eq!(batch, (0..UPDATES_PER_BATCH).collect::<Vec<_>>());
        assert_eq!(ready.next(), Some(UPDATES_PER_BATCH));
    }
}
