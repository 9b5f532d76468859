//! The [`Chat`] methods that read particular messages or a thread, and that find the ID or the name
//! of a conversation. A conversation is a room, or the direct messages between two users.
//!
//! A message's ID is its [`Mid`], which the sender generates and which contains the time at which
//! it was made. Nothing stops two senders from using the same ID, so only a [`MessageRef`], which
//! adds the author, names exactly one message of a conversation.

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, SELECTED_MAX, Selection};
use chatty_protocol::id::{AccountId, Mid, Origin, RoomId};
use chatty_protocol::session::{Code, Line, PAGE_LINES_MAX, Page, Target, id_and_name};
use chatty_protocol::time::{Hlc, Key};
use chatty_protocol::types::message::MessageRef;
use chatty_protocol::types::strings::name::fold;

use super::Chat;
use super::messages::DetailedHistory;
use crate::activity::DetailedMessage;

/// The maximum clock skew between servers. A message whose ID is within this time of the present
/// may not have reached the session's server yet.
const SKEW_MAX_MS: u64 = 10_000;
/// How many times a message that may not have arrived yet is looked up again.
const RETRIES: u32 = 5;
/// The pause before each of those retries.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// Most messages reach a server within this time of getting their ID. Messages written offline
/// arrive later.
const SENT_WITHIN_MS: u64 = 60_000;
/// The maximum number of pages that each pass of [`Chat::scan_history`] reads.
const SCAN_PAGES_MAX: usize = 20;

impl Chat {
    /// The ID of a room or a direct conversation.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn conversation_id(&self, conversation: &Target) -> Result<RoomId, Failure> {
        let other_account = match conversation {
            Target::Room(room) => return self.room_id(room).await,
            Target::Nick(nick) => self.person(nick).await?.account,
            Target::Account(account) => *account,
        };

        // A direct conversation's ID is made from both accounts, so wait until ours is known.
        let mut state = self.state.clone();
        let known_or_ended =
            state.wait_for(|state| state.account.is_some() || state.ended.is_some());
        let waited = tokio::time::timeout(self.patience, known_or_ended).await;
        let own_account = match waited {
            Ok(Ok(state)) => state.account.ok_or(Failure::Ended)?,
            Ok(Err(_task_is_gone)) => return Err(Failure::Ended),
            Err(_timed_out) => return Err(Failure::TimedOut),
        };
        Ok(RoomId::direct(own_account, other_account))
    }

    /// The name of a direct conversation, which is `@` and the other user's name. It is read from
    /// the first message, so it is `None` if there are no messages. It is also `None` for a room.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn direct_name(&self, conversation: RoomId) -> Result<Option<String>, Failure> {
        let oldest_message = Selection::After { key: Key::MIN, limit: 1 };
        let page = self.read_selection(conversation, oldest_message).await?;
        let Some(first) = self.decode(&page.lines, None).pop() else { return Ok(None) };

        let is_direct = first.to.is_some();
        Ok(is_direct.then_some(first.message.room))
    }

    /// The current state of these messages, oldest first. Deleted and expired ones are left out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn messages(
        &self,
        conversation: &Target,
        wanted: &[MessageRef],
    ) -> Result<Vec<DetailedMessage>, Failure> {
        let (room, room_name) = self.id_and_room_name(conversation).await?;
        let mut messages = Vec::new();
        for batch in wanted.chunks(SELECTED_MAX) {
            let page = self.read_selection(room, Selection::These(batch.to_vec())).await?;
            messages.extend(self.decode(&page.lines, room_name.as_deref()));
        }
        messages.sort_by_key(|message| message.key);
        Ok(messages)
    }

    /// Finds the message with this ID. If the ID is recent, this waits briefly for the message to
    /// arrive. Senders choose IDs, so several authors can share one. `author`, a name or an account
    /// ID, selects among them.
    ///
    /// # Errors
    /// [`Code::Unknown`] if there is no such message, and [`Code::Conflict`] if there are several.
    /// See also [`Failure`].
    pub async fn find_message(
        &self,
        conversation: &Target,
        mid: Mid,
        author: Option<&str>,
    ) -> Result<DetailedMessage, Failure> {
        let (room, room_name) = self.id_and_room_name(conversation).await?;
        let mut retries = 0;
        loop {
            let entries = match self.read_selection(room, Selection::WithId(mid)).await {
                // An older server doesn't know this request.
                Err(Failure::Refused(Code::Unknown, _)) => {
                    self.scan_history(conversation, mid).await?
                }
                page => page?.lines,
            };
            let candidates = self.decode(&entries, room_name.as_deref());
            if let Some(message) = self.choose_by_author(candidates, author).await? {
                return Ok(message);
            }

            // Only a recent message can still be on its way to this server. If the servers' clock
            // is unknown, `u64::MAX` makes the message count as old.
            let now_ms = self.clock_ms().await.unwrap_or(u64::MAX);
            let is_recent = now_ms.abs_diff(mid.unix_ms()) <= SKEW_MAX_MS;
            if retries == RETRIES || !is_recent {
                break;
            }
            retries += 1;
            tokio::time::sleep(RETRY_INTERVAL).await;
        }

        Err(message_not_found(conversation, mid, author))
    }

    /// Fetches a thread: its first message (`root`), unless that was deleted, followed by its
    /// newest replies. `last` is the maximum number of replies.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn thread(
        &self,
        conversation: &Target,
        root: MessageRef,
        last: u64,
    ) -> Result<DetailedHistory, Failure> {
        let (room, room_name) = self.id_and_room_name(conversation).await?;
        let read_replies =
            |before, limit| self.read_selection(room, Selection::Thread { root, before, limit });
        let mut thread = self.read_backwards(room_name.as_deref(), last, read_replies).await?;

        // Insert the root before the replies. The page is empty if the root was deleted.
        let root_page = self.read_selection(room, Selection::These(vec![root])).await?;
        thread.messages.splice(..0, self.decode(&root_page.lines, room_name.as_deref()));
        Ok(thread)
    }

    /// Picks the one message among `messages`, which share an ID. If `author` is given, only that
    /// author's messages count. Returns `None` if none remains, and an error if several do.
    async fn choose_by_author(
        &self,
        mut messages: Vec<DetailedMessage>,
        author: Option<&str>,
    ) -> Result<Option<DetailedMessage>, Failure> {
        if let Some(author) = author {
            let account = match author.parse::<AccountId>() {
                Ok(account) => Some(account),
                Err(_) => self.holder_of(author).await?,
            };
            // A name matches the user who has it now, and also any author who had it when they sent
            // the message. `fold` makes the comparison ignore case.
            messages.retain(|message| {
                Some(message.account) == account || fold(&message.nick) == fold(author)
            });
        }

        // With no message or just one, there is no conflict.
        let [first, _, ..] = messages.as_slice() else { return Ok(messages.pop()) };
        let authors =
            messages.iter().map(|message| format!("{} ({})", message.nick, message.account));
        let authors = authors.collect::<Vec<_>>().join(", ");
        let reason = format!("several authors have a message {}: {authors}", first.mid);
        Err(Failure::Refused(Code::Conflict, reason))
    }

    /// The account that has this name now, or `None` if nobody has it.
    async fn holder_of(&self, nick: &str) -> Result<Option<AccountId>, Failure> {
        match self.person(nick).await {
            Ok(person) => Ok(Some(person.account)),
            Err(Failure::Refused(Code::Unknown | Code::Invalid, _)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Looks up a conversation's ID, and its name if it is a room.
    async fn id_and_room_name(
        &self,
        conversation: &Target,
    ) -> Result<(RoomId, Option<String>), Failure> {
        tokio::try_join!(self.conversation_id(conversation), self.name_if_room(conversation))
    }

    /// Fetches the selected messages of a conversation, as one page.
    pub(super) async fn read_selection(
        &self,
        room: RoomId,
        selection: Selection,
    ) -> Result<Page, Failure> {
        self.query(ReadMessages::new(room, selection)).await
    }

    /// Finds the timeline entries with this ID by paging backwards through the history. This is for
    /// an older server, which can't select them.
    async fn scan_history(&self, conversation: &Target, mid: Mid) -> Result<Vec<Line>, Failure> {
        // The first position in a timeline at a given time.
        let position_at = |ms| Key { hlc: Hlc::at_ms(ms), origin: Origin::new(0), seq: 0 };
        let latest_expected = position_at(mid.unix_ms().saturating_add(SENT_WITHIN_MS));
        let earliest_possible = position_at(mid.unix_ms().saturating_sub(SKEW_MAX_MS));

        // Each pass goes from a start (`None` is the newest entry) back to a stop. The first covers
        // the time around the ID, where most messages are. The second covers everything later, for
        // a message that was written offline.
        let passes = [(Some(latest_expected), earliest_possible), (None, latest_expected)];
        for (start, stop) in passes {
            let mut before = start;
            for _ in 0..SCAN_PAGES_MAX {
                let mut page = self.page(conversation.clone(), before, PAGE_LINES_MAX).await?;
                // The next page ends before this page's oldest entry.
                before = page.lines.first().map(Line::key);

                page.lines.retain(|entry| entry.event.mid == mid);
                if !page.lines.is_empty() {
                    return Ok(page.lines);
                }
                if !page.more || before.is_none_or(|oldest_read| oldest_read < stop) {
                    break;
                }
            }
        }
        Ok(Vec::new())
    }
}

/// The error that [`Chat::find_message`] returns if there is no such message.
fn message_not_found(conversation: &Target, mid: Mid, author: Option<&str>) -> Failure {
    let location = match conversation {
        Target::Room(room) => {
            // The caller may have given the room's ID together with its name.
            let (_, name) = id_and_name(room);
            name.to_owned()
        }
        Target::Nick(nick) => format!("@{nick}"),
        Target::Account(_) => "the conversation".to_owned(),
    };
    let by = author.map(|author| format!(" by {author}")).unwrap_or_default();
    let reason = format!(
        "{location} has no message {mid}{by}; it may have been deleted. `history --json` shows \
         each message's mid"
    );
    Failure::Refused(Code::Unknown, reason)
}
