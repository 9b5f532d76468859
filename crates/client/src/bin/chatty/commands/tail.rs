//! `tail`: follows rooms live.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_client::{Activity, Chat, Direct, Event, Events, MessageChange};
use chatty_protocol::features::majority::CUT_OFF_NOTICE;
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Key;
use chatty_view::connection::CONTACT_RESTORED_NOTICE;
use tokio::time::{Instant, sleep_until};

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::{CommandContext, last_messages, suggest_room};
use crate::commands::signals::StopSignals;
use crate::output::changes::{ChangeObject, StaleObject};
use crate::output::printer::{self, Printer};

/// The timeout for opening rooms, and for reopening them on another server.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum delay before shown direct messages are marked as shown.
const MARK_INTERVAL: Duration = Duration::from_millis(500);

/// Direct messages that were shown and not yet reported.
#[derive(Debug, Default)]
pub struct Marks(Vec<(RoomId, Key)>);

impl Marks {
    pub fn shown(&mut self, room: RoomId, key: Key) {
        self.0.push((room, key));
    }

    /// Reports them in the background. If that fails, they are delivered again on the next attach.
    pub fn report(&mut self, chat: &Chat) {
        if !self.0.is_empty() {
            let chat = chat.clone();
            let shown = std::mem::take(&mut self.0);
            tokio::spawn(async move { chat.mark(&shown).await });
        }
    }

    /// Reports them and waits. Call this before detaching.
    pub async fn finish(mut self, chat: &Chat) {
        // Failure only means that they are shown again.
        let _ = chat.mark(&std::mem::take(&mut self.0)).await;
    }
}

/// Expires when nothing has arrived for long enough.
struct IdleTimer {
    limit: Option<Duration>,
    until: Option<Instant>,
}

impl IdleTimer {
    const fn new(limit: Option<Duration>) -> Self {
        Self { limit, until: None }
    }

    /// Restarts the timer because something arrived.
    fn restart(&mut self) {
        self.until = self.limit.map(|limit| Instant::now() + limit);
    }

    /// Extends the timer while disconnected, when silence means nothing. The wait is still bounded.
    fn without_server(&mut self) {
        self.until = self.limit.map(|limit| Instant::now() + limit.max(TIMEOUT));
    }
}

pub async fn run(
    context: &CommandContext,
    rooms: &[String],
    last: u64,
    until_idle: Option<Duration>,
) -> Result<(), Trouble> {
    for room in rooms {
        chatty_protocol::session::check_room(room).map_err(Trouble::Say)?;
    }

    let mut stop = StopSignals::listen()?;
    let (chat, mut events, open) = tokio::select! {
        begun = open_rooms(context, rooms, last) => begun?,
        () = stop.recv() => return Ok(()),
    };
    let mut tail =
        Tail { out: context.out, open, marks: Marks::default(), idle: IdleTimer::new(until_idle) };
    tail.idle.restart();

    let ended = tail.follow(&chat, &mut events, &mut stop).await;
    if ended.is_ok() {
        tail.marks.finish(&chat).await;
        chat.leave_cluster().await;
    }
    ended
}

/// Attaches, opens the rooms and shows their last messages.
async fn open_rooms(
    context: &CommandContext,
    rooms: &[String],
    last: u64,
) -> Result<(Chat, Events, BTreeMap<RoomId, String>), Trouble> {
    let mut options = context.args.options(Answers::Anywhere, TIMEOUT)?;
    options.direct = Direct::Take;
    let (chat, events) =
        crate::commands::waiting::start_unattended(&context.cluster, options).await?;
    chat.attached().await?;
    let mut open = BTreeMap::new();

    // A room that is named twice, in any case, is opened once.
    let mut named = BTreeSet::new();
    for room in rooms.iter().filter(|room| named.insert(RoomId::public(room))) {
        let opened = chat.watch(room, u32::try_from(last).unwrap_or(u32::MAX)).await?;
        // A room may have several names.
        if open.contains_key(&opened.room.id) {
            continue;
        }

        // Either nobody has posted there yet, which is fine, or the name is misspelled.
        if opened.lines.is_empty()
            && matches!(chat.find_room(room).await, Ok(None))
            && let Some(reason) = suggest_room(&chat, room).await
        {
            printer::print_error(&reason);
        }

        for message in last_messages(&chat, &opened, last).await? {
            context.out.followed(&message)?;
        }
        printer::note_complete(opened.complete, &opened.unreachable);
        open.insert(opened.room.id, opened.room.name);
    }
    Ok((chat, events, open))
}

struct Tail {
    out: Printer,
    /// The names of the open rooms.
    open: BTreeMap<RoomId, String>,
    marks: Marks,
    idle: IdleTimer,
}

impl Tail {
    async fn follow(
        &mut self,
        chat: &Chat,
        events: &mut Events,
        stop: &mut StopSignals,
    ) -> Result<(), Trouble> {
        let mut mark = tokio::time::interval(MARK_INTERVAL);
        let mut was_cut_off = false;
        loop {
            let until = self.idle.until;
            tokio::select! { biased;
                Some(is_cut_off) = chat.cut_off_changed(was_cut_off) => {
                    was_cut_off = is_cut_off;
                    printer::note(if is_cut_off { CUT_OFF_NOTICE } else { CONTACT_RESTORED_NOTICE });
                }
                activity = events.next_activity() => match activity {
                    Some(activity) => self.show(chat, activity).await?,
                    None => return Ok(()),
                },
                () = stop.recv() => return Ok(()),
                _ = mark.tick() => self.marks.report(chat),
                () = sleep_until(until.unwrap_or_else(Instant::now)), if until.is_some() => {
                    return match chat.state().server {
                        Some(_) => Ok(()),
                        None => {
                            let errors = chat.troubles();
                            Err(Trouble::Say(format!("no server of the cluster answers{errors}")))
                        }
                    };
                }
            }
        }
    }

    async fn show(&mut self, chat: &Chat, activity: Activity) -> Result<(), Trouble> {
        match activity {
            Activity::Message(message) => {
                self.out.followed(&message)?;
                if message.to.is_some() {
                    self.marks.shown(message.room_id, message.key);
                }
            }
            Activity::Changed(MessageChange { room, update, .. }) if update.cause.is_some() => {
                let id = update.message.room;
                let room = match room {
                    Some(room) => Some(room),
                    None => chat.direct_name(id).await.unwrap_or_default(),
                };
                let room = room.unwrap_or_else(|| id.to_string());
                if let Some(change) = ChangeObject::of(&room, &update) {
                    self.out.print(&change, |paint| paint.dim(&change.line()))?;
                }
            }
            Activity::Stale(stale) => {
                let room = stale.room.and_then(|room| self.open.get(&room));
                let stale = StaleObject::of(room.map(String::as_str), &stale);
                printer::note(stale.line());
                return self.out.print_json(&stale);
            }
            Activity::Event(event) => return self.show_event(chat, event),
            _ => return Ok(()),
        }
        self.idle.restart();
        Ok(())
    }

    fn show_event(&mut self, chat: &Chat, event: Event) -> Result<(), Trouble> {
        match &event {
            Event::Happened(room_event) => {
                self.out.room_event(room_event, chat.is_ban(room_event))?
            }
            Event::RoomClosed(closed) => {
                let rejoin = chat.rejoin(closed);
                self.out.closed(closed, rejoin)?;
                self.open.remove(&closed.room);
                if self.open.is_empty() {
                    return Err(Trouble::Say(printer::closed_line(closed, rejoin)));
                }
            }
            Event::Lost { .. } => {
                printer::note_event(&event);
                self.idle.without_server();
                return Ok(());
            }
            Event::Ended(None) => return Ok(()),
            Event::Ended(Some(failure)) => return Err(Trouble::Say(failure.to_string())),
            Event::Attached(_) => printer::note_event(&event),
            _ => {
                printer::note_event(&event);
                return Ok(());
            }
        }
        self.idle.restart();
        Ok(())
    }
}
