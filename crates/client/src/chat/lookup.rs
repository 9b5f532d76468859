//! The [`Chat`] methods that read particular messages: by reference, by ID and by thread.
//!
//! A message's ID is its [`Mid`], which its sender generates and which contains the time.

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

/// The maximum clock skew between servers. A younger message may not have reached this server yet.
const SKEW_MAX_MS: u64 = 10_000;
/// How many times a message that may not have arrived yet is looked up again.
const RETRIES: u32 = 5;
/// The pause before each of those retries.
const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// Most messages reach a server within this time of getting their ID. Messages written offline
/// arrive later.
const SENT_WITHIN_MS: u64 = 60_000;
/// The maximum number of pages to scan for a message.
const PAGES_MAX: usize = 20;

impl Chat {
    /// The ID of a room or a direct conversation.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn conversation_id(&self, conversation: &Target) -> Result<RoomId, Failure> {
        let other = match conversation {
            Target::Room(room) => return self.room_id(room).await,
            Target::Nick(nick) => self.person(nick).await?.account,
            Target::Account(account) => *account,
        };

        // A direct conversation's ID is made from both accounts, so wait until ours is known.
        let mut state = self.state.clone();
        let known = state.wait_for(|state| state.account.is_some() || state.ended.is_some());
        let known = tokio::time::timeout(self.patience, known).await;
        let me = known.map_err(|_| Failure::TimedOut)?.ok().and_then(|state| state.account);
        Ok(RoomId::direct(me.ok_or(Failure::Ended)?, other))
    }

    /// The name of a direct conversation, as in [`Message::room`](crate::Message::room). `None` if
    /// it has no messages.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn direct_name(&self, conversation: RoomId) -> Result<Option<String>, Failure> {
        let page = self.select(conversation, Selection::After { key: Key::MIN, limit: 1 }).await?;
        let first = self.decode(&page.lines, None).pop();
        Ok(first.filter(|first| first.to.is_some()).map(|first| first.message.room))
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
        let (room, name) = self.locate(conversation).await?;
        let mut messages = Vec::new();
        for wanted in wanted.chunks(SELECTED_MAX) {
            let page = self.select(room, Selection::These(wanted.to_vec())).await?;
            messages.extend(self.decode(&page.lines, name.as_deref()));
        }
        messages.sort_by_key(|message| message.key);
        Ok(messages)
    }

    /// The message with this ID. Senders choose IDs, so several authors can share one. `author`, a
    /// name or an account ID, selects among them.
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
        let (room, name) = self.locate(conversation).await?;
        let mut retries = 0;
        loop {
            let messages = match self.select(room, Selection::WithId(mid)).await {
                Err(Failure::Refused(Code::Unknown, _)) => self.scan(conversation, mid).await?,
                page => page?.lines,
            };
            let found = self.decode(&messages, name.as_deref());
            if let Some(message) = self.choose(found, author).await? {
                return Ok(message);
            }

            // Only a recent message can still be on its way to this server.
            let now_ms = self.clock_ms().await.unwrap_or(u64::MAX);
            if retries == RETRIES || now_ms.abs_diff(mid.unix_ms()) > SKEW_MAX_MS {
                break;
            }
            retries += 1;
            tokio::time::sleep(RETRY_INTERVAL).await;
        }

        Err(message_not_found(conversation, mid, author))
    }

    /// A thread: its first message, unless that was deleted, and its `last` most recent replies.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn thread(
        &self,
        conversation: &Target,
        root: MessageRef,
        last: u64,
    ) -> Result<DetailedHistory, Failure> {
        let (room, name) = self.locate(conversation).await?;
        let read = |before, limit| self.select(room, Selection::Thread { root, before, limit });
        let mut thread = self.read_backwards(name.as_deref(), last, read).await?;
        let first = self.select(room, Selection::These(vec![root])).await?;
        thread.messages.splice(..0, self.decode(&first.lines, name.as_deref()));
        Ok(thread)
    }

    /// Picks one of the messages that share an ID, considering only `author`'s if one is given. It
    /// is an error if several remain.
    async fn choose(
        &self,
        mut messages: Vec<DetailedMessage>,
        author: Option<&str>,
    ) -> Result<Option<DetailedMessage>, Failure> {
        if let Some(author) = author {
            let account = match author.parse::<AccountId>() {
                Ok(account) => Some(account),
                Err(_) => self.holder_of(author).await?,
            };
            // A message shows its author's name at the time, which another user may have now.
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

    /// The account that has this name now.
    async fn holder_of(&self, nick: &str) -> Result<Option<AccountId>, Failure> {
        match self.person(nick).await {
            Ok(person) => Ok(Some(person.account)),
            Err(Failure::Refused(Code::Unknown | Code::Invalid, _)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// A conversation's ID, and its name if it is a room.
    async fn locate(&self, conversation: &Target) -> Result<(RoomId, Option<String>), Failure> {
        tokio::try_join!(self.conversation_id(conversation), self.name_if_room(conversation))
    }

    pub(super) async fn select(&self, room: RoomId, selection: Selection) -> Result<Page, Failure> {
        self.query(ReadMessages::new(room, selection)).await
    }

    /// Finds messages by ID by paging backwards through the history, for an older server that
    /// can't select them.
    async fn scan(&self, conversation: &Target, mid: Mid) -> Result<Vec<Line>, Failure> {
        let key = |ms| Key { hlc: Hlc::at_ms(ms), origin: Origin::new(0), seq: 0 };
        let soon = key(mid.unix_ms().saturating_add(SENT_WITHIN_MS));
        let oldest = key(mid.unix_ms().saturating_sub(SKEW_MAX_MS));

        // First search around the time in the ID, where most messages are. Then search from the
        // newest message back to there, for one that was written offline.
        for (mut before, until) in [(Some(soon), oldest), (None, soon)] {
            for _ in 0..PAGES_MAX {
                let mut page = self.page(conversation.clone(), before, PAGE_LINES_MAX).await?;
                before = page.lines.first().map(Line::key);
                page.lines.retain(|message| message.event.mid == mid);
                if !page.lines.is_empty() {
                    return Ok(page.lines);
                }
                if !page.more || before.is_none_or(|before| before < until) {
                    break;
                }
            }
        }
        Ok(Vec::new())
    }
}

fn message_not_found(conversation: &Target, mid: Mid, author: Option<&str>) -> Failure {
    let location = match conversation {
        Target::Room(room) => id_and_name(room).1.to_owned(),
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
