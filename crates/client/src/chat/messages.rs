//! Joining and leaving rooms, sending messages, and reading history.

use std::collections::BTreeSet;

use chatty_core::client::{Answer, Ask, Failure, MessageState, Ticket};
use chatty_core::id::{RoomId, Slot};
use chatty_core::session::{
    CloseMode, Level, MARKS_MAX, Mode, PAGE_LINES_MAX, Page, RoomOpened, Target, check_text,
};
use chatty_core::time::Key;
use tokio::sync::oneshot;

use super::rooms_and_nicks::check_room_ref;
use super::task::Call;
use super::{Chat, invalid, unexpected_answer};
use crate::events::Message;

/// A part of a timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// Oldest first.
    pub messages: Vec<Message>,
    /// Whether this includes everything that any server had on disk a few seconds ago.
    pub complete: bool,
    /// The servers that the answering server cannot reach.
    pub unreachable: Vec<Slot>,
}

impl Chat {
    /// Joins a room as a member, and returns its `last` most recent entries.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn join(&self, room: &str, last: u32) -> Result<RoomOpened, Failure> {
        self.open(room, last, Mode::Join).await
    }

    /// Watches a room for the duration of this session.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn watch(&self, room: &str, last: u32) -> Result<RoomOpened, Failure> {
        self.open(room, last, Mode::Watch).await
    }

    async fn open(&self, room: &str, last: u32, mode: Mode) -> Result<RoomOpened, Failure> {
        check_room_ref(room)?;
        let room = room.to_owned();
        match self.ask(Ask::Open { room, last: last.min(PAGE_LINES_MAX), mode }).await? {
            Answer::Opened(opened) => Ok(opened),
            _ => Err(unexpected_answer()),
        }
    }

    /// Leaves a room, which ends the membership.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn leave(&self, room: &str) -> Result<(), Failure> {
        check_room_ref(room)?;
        self.ask(Ask::Close { room: room.to_owned(), mode: CloseMode::Leave }).await.map(drop)
    }

    /// Sends a message to a room. Returns once it is replicated, or once it is stored if
    /// replication is slow.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn send(&self, room: &str, text: &str) -> Result<MessageState, Failure> {
        check_room_ref(room)?;
        self.say(Target::Room(room.to_owned()), text, Level::Replicated).await
    }

    /// Sends a direct message. Returns like [`Self::send`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn dm(&self, nick: &str, text: &str) -> Result<MessageState, Failure> {
        self.say(Target::Nick(nick.to_owned()), text, Level::Replicated).await
    }

    /// Sends a message. Returns once it has reached `level`, or once it is stored if that is slow.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn say(&self, to: Target, text: &str, level: Level) -> Result<MessageState, Failure> {
        let (reply, answer) = oneshot::channel();
        self.enqueue(to, text, level, Some(reply)).await?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Sends a message without waiting for the response, which arrives as [`Event::State`] or
    /// [`Event::Failed`] with the returned ticket. Waits while 256 messages are unacknowledged, or
    /// 4096 with an outbox.
    ///
    /// [`Event::State`]: crate::view::Event::State
    /// [`Event::Failed`]: crate::view::Event::Failed
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn submit(&self, to: Target, text: &str, level: Level) -> Result<Ticket, Failure> {
        self.enqueue(to, text, level, None).await
    }

    async fn enqueue(
        &self,
        to: Target,
        text: &str,
        level: Level,
        reply: Option<oneshot::Sender<Result<MessageState, Failure>>>,
    ) -> Result<Ticket, Failure> {
        check_text(text).map_err(invalid)?;
        // The permit is returned when the message is answered.
        self.window.acquire().await.map_err(|_| Failure::Ended)?.forget();
        let (ticket, text) = (self.ticket(), text.to_owned());
        let call = Call::Send { ticket, to, text, level, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        Ok(ticket)
    }

    /// The `last` most recent messages of a room or direct conversation, fetched in as many pages
    /// as needed.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn history(&self, of: Target, last: u64) -> Result<History, Failure> {
        let mut history = History { messages: Vec::new(), complete: true, unreachable: vec![] };
        let (mut before, mut left, mut first) = (None, last, true);
        let mut seen = BTreeSet::new();
        let room = match &of {
            Target::Room(name) => Some(self.room_name(name).await?),
            Target::Nick(_) | Target::Account(_) => None,
        };
        while left > 0 || first {
            let limit = u32::try_from(left).unwrap_or(u32::MAX).min(PAGE_LINES_MAX);
            let page = self.page(of.clone(), before, limit).await?;
            first = false;
            history.complete &= page.complete;
            for slot in page.unreachable {
                if !history.unreachable.contains(&slot) {
                    history.unreachable.push(slot);
                }
            }
            before = page.lines.first().map(|line| line.key());
            let me = self.state.borrow().account.unwrap_or_default();
            for line in page.lines.iter().rev() {
                // A message may have moved to an earlier position between two pages.
                if left > 0
                    && let Some(message) = Message::of(line, false, room.as_deref(), me)
                    && seen.insert((message.account, message.mid))
                {
                    history.messages.push(message);
                    left -= 1;
                }
            }
            if !page.more || before.is_none() {
                break;
            }
        }
        history.messages.reverse();
        Ok(history)
    }

    /// Fetches one page of a timeline.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn page(&self, of: Target, before: Option<Key>, limit: u32) -> Result<Page, Failure> {
        match self.ask(Ask::History { of, before, limit }).await? {
            Answer::Page(page) => Ok(page),
            _ => Err(unexpected_answer()),
        }
    }

    /// Marks messages as shown. Direct messages are then no longer pending, or pending only for the
    /// user if this is a program ([`Self::start_unattended`]). In a room, everything up to the mark
    /// counts as read if a user saw it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark(&self, shown: &[(RoomId, Key)]) -> Result<(), Failure> {
        for shown in shown.chunks(MARKS_MAX) {
            self.ask(Ask::Mark { shown: shown.to_vec() }).await?;
        }
        Ok(())
    }
}
