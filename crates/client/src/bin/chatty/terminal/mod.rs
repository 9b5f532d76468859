//! The full-screen terminal interface: it reads input and draws the view's snapshots.
//!
//! It holds only terminal-specific state: the composer's cursor, the scroll position and the quick
//! switcher. Everything else comes from the view on each frame.

/// Builds a `#[non_exhaustive]` struct from a literal. Omitted fields come from `..base`, or from `Default`.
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

mod attention;
mod clear;
mod complete;
mod crowd;
mod draw;
mod editor;
mod foot;
mod ground;
mod head;
mod help;
mod input;
mod jump;
mod keys;
mod lines;
mod links;
mod list;
mod mouse;
mod notify;
mod own;
mod pick;
mod scroll;
mod theme;
mod tty;
mod wrap;

use std::io::{BufWriter, Stdout, Write as _};
use std::time::{Duration, Instant};

use chatty_client::session::{Update, ViewSession};
use chatty_client::{Cluster, Direct};
use chatty_view::{Action, ConversationId, EntryId, HistoryState, Snapshot, Viewport};
use crossterm::event::Event;
use ratatui::backend::CrosstermBackend;
use ratatui::layout::{Position, Rect};
use ratatui::{Terminal, TerminalOptions};
use tokio::sync::mpsc;
use tokio::time::sleep_until;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::out::unacknowledged;
pub use attention::ALONE_AFTER;
use attention::Attention;
use clear::Cleared;
use complete::Completion;
use editor::Editor;
use ground::Listener;
use help::Help;
use jump::Jump;
use keys::Leaving;
use notify::Notifier;
use own::{Boxed, Drawn, Focus, New, Own, Place, Sides, Zone};
use theme::{Links, Theme};
use tty::{Signals, Told, Tty};

/// The timeout of a request.
const PATIENCE: Duration = Duration::from_secs(15);
/// How long to wait for unacknowledged messages when quitting.
const GOODBYE: Duration = Duration::from_secs(3);
/// The minimum interval between frames for updates from the servers. Key presses are drawn
/// immediately.
const FRAME: Duration = Duration::from_millis(25);
/// How often the time-dependent parts are redrawn.
const TICK: Duration = Duration::from_secs(1);
/// How many updates are handled before input is checked again.
const NEWS_AT_ONCE: usize = 256;
/// The output buffer's size. A coloured frame usually fits and is written in one piece, which
/// avoids tearing.
const FRAME_BYTES: usize = 64 * 1024;
/// Synchronized output: a terminal that supports it shows the enclosed frame at once.
const BEGIN_FRAME: &[u8] = b"\x1b[?2026h";
const END_FRAME: &[u8] = b"\x1b[?2026l";
/// How many composer rows to lay out. As many as fit are drawn.
const BOX_ROWS: usize = 8;

/// Runs the interface until the user quits.
pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, PATIENCE)?;
    options.direct = Direct::Take;
    let view = ViewSession::start(cluster, options).await?;
    let mut signals = Signals::new()?;
    let tty = Tty::enter()?;
    let keys = tty::events();
    let theme = Theme::told(|name| std::env::var(name).ok());
    let area = window();
    let options = TerminalOptions { viewport: ratatui::Viewport::Fixed(area) };
    let screen = CrosstermBackend::new(BufWriter::with_capacity(FRAME_BYTES, std::io::stdout()));
    let terminal = Terminal::with_options(screen, options)?;
    if !theme.names.is_empty() && theme.links == Links::Told {
        tell(ground::QUESTION)?;
    }
    let mut session = Session {
        view,
        tty,
        terminal,
        area,
        theme,
        zone: Zone::here(),
        notifier: Notifier::of_terminal(),
        listener: Listener::default(),
        attention: Attention::new(Instant::now()),
        editor: Editor::default(),
        completion: None,
        jump: None,
        help: None,
        sides: Sides::Shown,
        focus: Focus::Box,
        leaving: Leaving::No,
        upto: None,
        cleared: None,
        list_from: None,
        seen: None,
        seeks_new: false,
        knows_new: None,
        drawn: Drawn::default(),
        drawn_at: Instant::now(),
        goes_at: None,
    };
    let ended = session.run(keys, &mut signals).await;
    let Session { view, tty, .. } = session;
    drop(tty);
    let (unanswered, kept) = view.unacknowledged();
    view.close().await;
    match ended? {
        Some(why) => Err(Trouble::Say(why)),
        None if unanswered > 0 => Err(Trouble::Say(unacknowledged(unanswered, kept))),
        None => Ok(()),
    }
}

struct Session {
    view: ViewSession,
    tty: Tty,
    terminal: Terminal<CrosstermBackend<BufWriter<Stdout>>>,
    area: Rect,
    theme: Theme,
    zone: Zone,
    notifier: Notifier,
    /// Filters the terminal's responses out of the input.
    listener: Listener,
    attention: Attention,
    editor: Editor,
    /// The Tab completion in progress.
    completion: Option<Completion>,
    jump: Option<Jump>,
    help: Option<Help>,
    sides: Sides,
    focus: Focus,
    leaving: Leaving,
    /// The scroll position. `None` follows the newest entry.
    upto: Option<Place>,
    /// What `/clear` hides while the view follows the newest entry.
    cleared: Option<Cleared>,
    /// The wheel's scroll offset in the conversation list, valid while this conversation is active.
    list_from: Option<(ConversationId, usize)>,
    /// The bottom entry that was last reported to the view as read.
    seen: Option<EntryId>,
    /// Whether to scroll to the first unread entry once it is loaded.
    seeks_new: bool,
    /// The first unread entry, once it has been on the screen.
    knows_new: Option<EntryId>,
    drawn: Drawn,
    drawn_at: Instant,
    /// Set when the user quits. Their messages may still be acknowledged until then.
    goes_at: Option<Instant>,
}

/// How soon to redraw.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    /// Only the time has changed.
    Tick,
    /// With the next batched frame.
    Soon,
    /// Immediately, because the user is waiting.
    Now,
}

impl Session {
    /// Runs the event loop. Returns the reason if the session ended without the user quitting.
    async fn run(
        &mut self,
        mut keys: mpsc::Receiver<Event>,
        signals: &mut Signals,
    ) -> Result<Option<String>, Trouble> {
        let mut due = Due::Now;
        loop {
            if due == Due::Now {
                self.draw()?;
                due = Due::Tick;
            }
            let wait = if due == Due::Soon { FRAME } else { TICK };
            let mut at = self.drawn_at + wait;
            if let Some(goes_at) = self.goes_at {
                if self.view.is_all_sent() || goes_at <= Instant::now() {
                    self.view.act(Action::Quit);
                    self.goes_at = None;
                } else {
                    at = at.min(goes_at);
                }
            }
            tokio::select! { biased;
                           told = signals.next() => match told {
                               Told::End => return Ok(None),
                               Told::Suspend => due = self.suspend()?,
                               Told::Resumed => due = self.resume()?,
                           },
                           event = keys.recv() => {
                               let Some(event) = event else { return Ok(None) };
                               due = due.max(self.hear(event)?);
                               while let Ok(event) = keys.try_recv() {
                                   due = due.max(self.hear(event)?);
                               }
                           }
                           news = self.view.next() => {
                               let mut next = Some(news);
                               for _ in 0..NEWS_AT_ONCE {
                                   match next {
                                       Some(Update::Ended(why)) => return Ok(why),
                                       Some(Update::Notification(call)) => self.call(&call)?,
                                       Some(Update::Changed) => {
                                           self.view.offer_password();
                                           due = due.max(Due::Soon);
                                       }
                                       Some(_) => {}
            None => break,
                                   }
                                   next = self.view.next_ready();
                               }
                           }
                           () = sleep_until(at.into()) => {
                               self.view.tick();
                               due = Due::Now;
                           }
                       }
        }
    }

    fn call(&mut self, call: &chatty_view::Notification) -> Result<(), Trouble> {
        let front = self.look(0).active.map(|front| front.id);
        let title = match call.conversation {
            ConversationId::Room(_) => format!("{} in {}", call.author, call.name),
            ConversationId::Person(_) => call.author.clone(),
        };
        let call = notify::Call { conv: call.conversation, front, title: &title, text: &call.text };
        match self.notifier.call(Instant::now(), &call) {
            Some(text) => tell(&text),
            None => Ok(()),
        }
    }

    fn suspend(&mut self) -> Result<Due, Trouble> {
        self.tty.suspend()?;
        self.resumed()
    }

    fn resume(&mut self) -> Result<Due, Trouble> {
        self.tty.resume()?;
        self.resumed()
    }

    fn resumed(&mut self) -> Result<Due, Trouble> {
        self.notifier.on_resume();
        // Mouse reporting is enabled again.
        self.sides = Sides::Shown;
        self.draw_anew()?;
        Ok(Due::Now)
    }

    /// Forces a full redraw. `Terminal::clear` would query the cursor's position and fail if the
    /// answer is late.
    fn draw_anew(&mut self) -> Result<(), Trouble> {
        Ok(self.terminal.resize(self.area)?)
    }

    // Drawing.

    fn look(&self, lines: usize) -> Snapshot {
        self.view.snapshot(&Viewport::new(lines, self.upto.map(|place| place.line)))
    }

    fn draw(&mut self) -> Result<(), Trouble> {
        let focus = self.attention.on_time(Instant::now());
        self.attend(focus);
        // An update may have changed the draft.
        self.take_draft();
        let area = window();
        if self.area != area {
            self.area = area;
            self.terminal.resize(area)?;
        }
        let mut screen = self.look_on(area.height.into());
        if let Some(cleared) = self.cleared.filter(|_| self.upto.is_none()) {
            cleared.hide(&mut screen);
        }
        let lines =
            screen.active.as_ref().map(|front| front.entries.as_slice()).unwrap_or_default();
        if let Focus::Line(picked) = self.focus
            && lines.iter().all(|line| line.id != picked)
        {
            self.focus = Focus::Box;
        }
        if let Some(title) = self.notifier.title(&screen.conversations) {
            tell(&title)?;
        }
        if let Some(jump) = &mut self.jump {
            jump.learn(&screen.conversations);
            jump.learn_directory(&self.view.account().directory.rooms);
        }
        let jump = self.jump.as_ref().map(own::Jump::of);
        let (width, rows_max) = (draw::box_width(area, &screen, self.sides), BOX_ROWS);
        let (boxed, (column, row)) = self.editor.view(width.into(), rows_max);
        let column_of = |at: usize| u16::try_from(at).unwrap_or(u16::MAX);
        let first_new = screen.active.as_ref().and_then(|front| front.first_unread);
        let front = screen.active.as_ref().map(|front| front.id);
        let list_from = self.list_from.filter(|(conv, _)| Some(*conv) == front);
        let own = Own {
            boxed: Boxed { rows: boxed, cursor: (column_of(column), column_of(row)) },
            jump: jump.as_ref(),
            focus: self.focus,
            leaving: self.leaving,
            lift: self.upto.map_or(0, |place| place.lift),
            knows_new: first_new.is_some() && first_new == self.knows_new,
            zone: &self.zone,
            sides: self.sides,
            list_from: list_from.map(|(_, from)| from),
            help: self.help.as_ref(),
        };
        let mut drawn = Drawn::default();
        self.terminal.backend_mut().write_all(BEGIN_FRAME)?;
        self.terminal.draw(|frame| {
            drawn = draw::draw(area, frame.buffer_mut(), &screen, &own, &self.theme);
            if let Some(Position { x, y }) = drawn.cursor {
                frame.set_cursor_position((x, y));
            }
        })?;
        self.terminal.backend_mut().write_all(END_FRAME)?;
        std::io::Write::flush(self.terminal.backend_mut())?;
        if let New::Here(line) = drawn.new {
            self.knows_new = Some(line);
        }
        if let Some(help) = &mut self.help {
            help.at = drawn.help_at;
        }
        self.drawn = drawn;
        self.drawn_at = Instant::now();
        self.tell_seen(&screen);
        Ok(())
    }

    /// Reports the visible entries to the view, and prefetches older ones before the user reaches
    /// them.
    fn tell_seen(&mut self, screen: &Snapshot) {
        if self.drawn.lowest != self.seen {
            self.seen = self.drawn.lowest;
            if let Some(lowest) = self.drawn.lowest {
                self.view.act(Action::MarkRead(lowest));
            }
        }
        let Some(front) = &screen.active else { return };
        let first = front.entries.first().map(|line| line.id);
        // On a cleared screen, the older entries are already loaded.
        if first.is_some() && first == self.drawn.highest && front.history != HistoryState::Loaded {
            self.view.act(Action::LoadOlder);
        }
    }
}

/// The current window's area.
fn window() -> Rect {
    let (columns, rows) = tty::size();
    Rect::new(0, 0, columns, rows)
}

/// Writes control sequences directly to the terminal.
fn tell(text: &str) -> Result<(), Trouble> {
    let mut to = std::io::stdout().lock();
    to.write_all(text.as_bytes())?;
    Ok(to.flush()?)
}
