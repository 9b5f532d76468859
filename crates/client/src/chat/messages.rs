//! The methods of [`Chat`] that join and leave rooms, send messages, and read history.

use std::collections::BTreeSet;

use chatty_protocol::client::{ClientRequest, Failure, MessageState, Ticket};
use chatty_protocol::id::{RoomId, ServerName};
use chatty_protocol::session::{
    CloseMode, Level, Line, MARKS_MAX, Mode, PAGE_LINES_MAX, Page, RoomOpened, Target, check_text,
};
use chatty_protocol::time::Key;
use chatty_protocol::types::message::{Extras, Reply};
use tokio::sync::oneshot;

use super::rooms_and_nicks::check_room_ref;
use super::task::Call;
use super::{Chat, invalid};
use crate::activity::DetailedMessage;
use crate::events::Message;

/// A part of a timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct History {
    /// The messages, oldest first.
    pub messages: Vec<Message>,
    /// Whether this includes everything that any server had on disk a few seconds ago.
    pub complete: bool,
    /// The servers that the answering server cannot reach.
    pub unreachable: Vec<ServerName>,
}

/// Like [`History`], with edits, reactions and replies.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DetailedHistory {
    /// The messages, oldest first.
    pub messages: Vec<DetailedMessage>,
    /// Whether this includes everything that any server had on disk a few seconds ago.
    pub complete: bool,
    /// The servers that the answering server cannot reach.
    pub unreachable: Vec<ServerName>,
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
        let last = last.min(PAGE_LINES_MAX);
        self.query_legacy(ClientRequest::Open { room, last, mode }).await
    }

    /// Stops receiving a room's messages in this session, and stays a member.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn close_room(&self, room: &str) -> Result<(), Failure> {
        check_room_ref(room)?;
        let request = ClientRequest::Close { room: room.to_owned(), mode: CloseMode::Keep };
        self.request(request).await.map(drop)
    }

    /// Leaves a room, which ends the membership.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn leave(&self, room: &str) -> Result<(), Failure> {
        check_room_ref(room)?;
        let request = ClientRequest::Close { room: room.to_owned(), mode: CloseMode::Leave };
        self.request(request).await.map(drop)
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
        self.say_with(to, text, level, Extras::default()).await
    }

    /// Replies to a message in its room or direct conversation. Returns like [`Self::send`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn reply(
        &self,
        parent: &DetailedMessage,
        text: &str,
    ) -> Result<MessageState, Failure> {
        let to = parent.conversation.clone();
        self.say_reply(to, text, Level::Replicated, parent.as_parent()).await
    }

    /// Like [`Self::say`], as a reply: see [`DetailedMessage::as_parent`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn say_reply(
        &self,
        to: Target,
        text: &str,
        level: Level,
        reply: Reply,
    ) -> Result<MessageState, Failure> {
        self.say_with(to, text, level, Extras::new(Some(reply), None)).await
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
        self.enqueue(to, text, level, Extras::default(), None).await
    }

    /// Like [`Self::submit`], as a reply: see [`DetailedMessage::as_parent`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn submit_reply(
        &self,
        to: Target,
        text: &str,
        level: Level,
        reply: Reply,
    ) -> Result<Ticket, Failure> {
        self.enqueue(to, text, level, Extras::new(Some(reply), None), None).await
    }

    /// Like [`Self::submit`], with any extras: see [`Self::say_with`].
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn submit_with(
        &self,
        to: Target,
        text: &str,
        level: Level,
        extras: Extras,
    ) -> Result<Ticket, Failure> {
        self.enqueue(to, text, level, extras, None).await
    }

    /// Like [`Self::say`], for a message that is [urgent](Extras::is_urgent), or a reply that
    /// [stays in its thread](Extras::is_thread_only).
    ///
    /// # Errors
    /// See [`Failure`]. An urgent message to a room must mention a member with `@`.
    pub async fn say_with(
        &self,
        to: Target,
        text: &str,
        level: Level,
        extras: Extras,
    ) -> Result<MessageState, Failure> {
        let (reply, answer) = oneshot::channel();
        self.enqueue(to, text, level, extras, Some(reply)).await?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }

    /// Hands a message to the client's task. `reply` receives the outcome, if the caller waits.
    async fn enqueue(
        &self,
        to: Target,
        text: &str,
        level: Level,
        extras: Extras,
        reply: Option<oneshot::Sender<Result<MessageState, Failure>>>,
    ) -> Result<Ticket, Failure> {
        check_text(text).map_err(invalid)?;

        // The window limits the number of unanswered messages. The permit outlives this call, and
        // is returned when the message is answered.
        let permit = self.window.acquire().await.map_err(|_| Failure::Ended)?;
        permit.forget();

        let ticket = self.ticket();
        let text = text.to_owned();
        let call = Call::Send { ticket, to, text, level, extras, reply };
        self.calls.send(call).await.map_err(|_| Failure::Ended)?;
        Ok(ticket)
    }

    /// The `last` most recent messages of a room or direct conversation, fetched in as many pages
    /// as needed.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn history(&self, of: Target, last: u64) -> Result<History, Failure> {
        let DetailedHistory { messages, complete, unreachable } =
            self.detailed_history(of, last).await?;
        let messages = messages.into_iter().map(|detailed| detailed.message).collect();
        Ok(History { messages, complete, unreachable })
    }

    /// Like [`Self::history`], with edits, reactions and replies.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn detailed_history(
        &self,
        of: Target,
        last: u64,
    ) -> Result<DetailedHistory, Failure> {
        let room = self.name_if_room(&of).await?;
        let read = |before, limit| self.page(of.clone(), before, limit);
        self.read_backwards(room.as_deref(), last, read).await
    }

    /// The room's name, or `None` if the target is a direct conversation.
    pub(super) async fn name_if_room(&self, of: &Target) -> Result<Option<String>, Failure> {
        match of {
            Target::Room(name) => self.room_name(name).await.map(Some),
            Target::Nick(_) | Target::Account(_) => Ok(None),
        }
    }

    /// The messages among these entries. `room` is the room's name.
    pub(super) fn decode(&self, messages: &[Line], room: Option<&str>) -> Vec<DetailedMessage> {
        let me = self.state.borrow().account.unwrap_or_default();
        messages
            .iter()
            .filter_map(|message| DetailedMessage::of(message, false, room, me))
            .collect()
    }

    /// Collects the `last` most recent messages. `read` fetches the page before a position.
    pub(super) async fn read_backwards<F: Future<Output = Result<Page, Failure>>>(
        &self,
        room: Option<&str>,
        last: u64,
        read: impl Fn(Option<Key>, u32) -> F,
    ) -> Result<DetailedHistory, Failure> {
        let mut history = DetailedHistory { messages: vec![], complete: true, unreachable: vec![] };
        let mut before = None;
        let mut remaining = last;
        let mut seen = BTreeSet::new();

        // One page is read even if `last` is zero, to learn `complete` and `unreachable`.
        loop {
            let limit = u32::try_from(remaining).unwrap_or(u32::MAX).min(PAGE_LINES_MAX);
            let page = read(before, limit).await?;
            history.complete &= page.complete;
            for server_name in page.unreachable {
                if !history.unreachable.contains(&server_name) {
                    history.unreachable.push(server_name);
                }
            }

            before = page.lines.first().map(|entry| entry.key());
            for message in self.decode(&page.lines, room).into_iter().rev() {
                // A message may have moved to an earlier position between two pages.
                if remaining > 0 && seen.insert((message.account, message.mid)) {
                    history.messages.push(message);
                    remaining -= 1;
                }
            }

            if remaining == 0 || !page.more || before.is_none() {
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
        self.query_legacy(ClientRequest::History { of, before, limit }).await
    }

    /// Marks messages as shown, so that direct messages are no longer pending. If this client is a
    /// program ([`Self::start_unattended`]), they stay pending for the user. In a room, everything
    /// up to the mark counts as read if a user saw it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn mark(&self, shown: &[(RoomId, Key)]) -> Result<(), Failure> {
        for chunk in shown.chunks(MARKS_MAX) {
            self.request(ClientRequest::Mark { shown: chunk.to_vec() }).await?;
        }
        Ok(())
    }
}
