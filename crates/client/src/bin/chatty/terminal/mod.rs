//! The full-screen terminal: keys in, the view's screen out.
//!
//! It keeps what only a terminal has: the cursor in the box, how far one has scrolled, and the list to jump
//! from. All else is asked of the view each time it is drawn.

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

/// How long a question waits for its answer.
const PATIENCE: Duration = Duration::from_secs(15);
/// How long to wait, on leaving, for messages that are not acknowledged.
const GOODBYE: Duration = Duration::from_secs(3);
/// What comes from the servers is drawn no sooner after the last drawing. Keys are drawn at once.
const FRAME: Duration = Duration::from_millis(25);
/// How often what only time changes is drawn anew.
const TICK: Duration = Duration::from_secs(1);
/// News taken in before it is looked for keys again.
const NEWS_AT_ONCE: usize = 256;
/// A screen with colours mostly fits in this many bytes. It leaves in one piece, so that nobody sees half of it.
const FRAME_BYTES: usize = 64 * 1024;
/// Around a screen: a terminal that knows this shows it all at once.
const BEGIN_FRAME: &[u8] = b"\x1b[?2026h";
const END_FRAME: &[u8] = b"\x1b[?2026l";
/// Rows of the box that are asked for; the drawing shows as many of them as there is room for.
const BOX_ROWS: usize = 8;

/// Talks with a person at a terminal until he leaves.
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
    /// Takes out of the keys what the terminal answers.
    listener: Listener,
    attention: Attention,
    editor: Editor,
    /// What Tab has put into the box.
    completion: Option<Completion>,
    jump: Option<Jump>,
    help: Option<Help>,
    sides: Sides,
    focus: Focus,
    leaving: Leaving,
    /// From where one looks back; `None`: the newest line is the lowest.
    upto: Option<Place>,
    /// What is hidden while the newest line is the lowest.
    cleared: Option<Cleared>,
    /// What of the list the wheel has brought, as long as this is in front.
    list_from: Option<(ConversationId, usize)>,
    /// The lowest line of which the view was told that it was seen.
    seen: Option<EntryId>,
    /// Whether to go to the first new line, once it is here.
    seeks_new: bool,
    /// That line, once it was on the screen.
    knows_new: Option<EntryId>,
    drawn: Drawn,
    drawn_at: Instant,
    /// The person wants to leave: until then what he said may still be acknowledged.
    goes_at: Option<Instant>,
}

/// How soon something is to be drawn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    /// Nothing has changed but the time.
    Tick,
    /// With all else that comes now.
    Soon,
    /// The person waits for it.
    Now,
}

impl Session {
    /// Goes on until the end: why, if it is not the person's wish.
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
        // The mouse is told again.
        self.sides = Sides::Shown;
        self.draw_anew()?;
        Ok(Due::Now)
    }

    /// Has all of the screen drawn anew. `Terminal::clear` would ask the terminal where its cursor is, and fail
    /// where no answer comes in time.
    fn draw_anew(&mut self) -> Result<(), Trouble> {
        Ok(self.terminal.resize(self.area)?)
    }

    // What is seen.

    fn look(&self, lines: usize) -> Snapshot {
        self.view.snapshot(&Viewport::new(lines, self.upto.map(|place| place.line)))
    }

    fn draw(&mut self) -> Result<(), Trouble> {
        let focus = self.attention.on_time(Instant::now());
        self.attend(focus);
        // News may have changed what stands in the box.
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

    /// Tells the view what was on the screen, and has older lines come before one gets there.
    fn tell_seen(&mut self, screen: &Snapshot) {
        if self.drawn.lowest != self.seen {
            self.seen = self.drawn.lowest;
            if let Some(lowest) = self.drawn.lowest {
                self.view.act(Action::MarkRead(lowest));
            }
        }
        let Some(front) = &screen.active else { return };
        let first = front.entries.first().map(|line| line.id);
        // Of a cleared screen they are here.
        if first.is_some() && first == self.drawn.highest && front.history != HistoryState::Loaded {
            self.view.act(Action::LoadOlder);
        }
    }
}

/// The window that there is.
fn window() -> Rect {
    let (columns, rows) = tty::size();
    Rect::new(0, 0, columns, rows)
}

/// Writes something to the terminal that is not drawn.
fn tell(text: &str) -> Result<(), Trouble> {
    let mut to = std::io::stdout().lock();
    to.write_all(text.as_bytes())?;
    Ok(to.flush()?)
}
