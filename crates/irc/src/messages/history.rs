//! Handles `CHATHISTORY`, with which a client asks for earlier messages. Other modules also use
//! this one to read a [`Page`] of messages, or to find a single message.
//!
//! The command names *points* in a conversation, each as `msgid=ID` or `timestamp=TIME`:
//!
//! ```text
//! CHATHISTORY BEFORE|AFTER|AROUND <channel or nick> <point> <limit>
//! CHATHISTORY LATEST <channel or nick> <point or *> <limit>
//! CHATHISTORY BETWEEN <channel or nick> <point> <point> <limit>
//! CHATHISTORY TARGETS <timestamp> <timestamp> <limit>
//! ```
//!
//! `LATEST` asks for the newest messages after its point. `TARGETS` lists conversations instead of
//! messages. The answer is a *batch*: a group of lines between `BATCH +name` and `BATCH -name`.

use chatty_protocol::features::History;
use chatty_protocol::features::timeline::latest::ReadLatest;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::id::{Origin, RoomId};
use chatty_protocol::session::{self, ErrorReason, Item, PAGE_LINES_MAX};
use chatty_protocol::time::{Hlc, Key};
use chatty_protocol::types::message::MessageRef;

use super::post::Post;
use super::render::Purpose;
use super::{Conversation, msgid};
use crate::capabilities::Cap;
use crate::client::{Client, timestamp};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::session::{Received, Response};

/// The most messages in one response.
pub(crate) const HISTORY_LIMIT: u32 = PAGE_LINES_MAX;

/// A point that a command names, as the stretch of the timeline that it occupies: one message, or
/// all messages of one millisecond. Those messages are after `start`, and not after `end`.
#[derive(Clone, Copy)]
struct Point {
    start: Key,
    end: Key,
}

impl Point {
    /// The point before all messages.
    const FIRST: Self = Self { start: Key::MIN, end: Key::MIN };
    /// The point after all messages.
    const LAST: Self = Self { start: Key::MAX, end: Key::MAX };
}

/// A batch in the client's output that has been opened and not closed yet.
pub(super) struct OpenBatch {
    /// Where the batch begins in the output.
    offset: usize,
    /// The batch's name. `None` if the client doesn't support batches, and gets the bare lines.
    pub(super) name: Option<String>,
}

/// The messages with which the server has answered a request. `None` stands for an empty page.
#[derive(Debug, Default)]
pub(super) struct Page(Option<Received>);

impl Page {
    /// Takes the page from a response, in which it is the last item. If the room doesn't exist, as
    /// for two users who have never written to each other, the page is empty.
    fn from_response(response: Outcome<Response>) -> Outcome<Self> {
        match response {
            Err(error) if error.reason() == Some(ErrorReason::NoSuchRoom) => Ok(Self(None)),
            response => Ok(Self(response?.0.pop())),
        }
    }

    /// The page's messages, oldest first.
    pub(super) fn posts(&self) -> &[Post] {
        self.0.as_ref().map_or(&[], |received| &received.posts)
    }

    /// The page as the server sent it, if it sent one.
    pub(super) fn server_page(&self) -> Option<&session::Page> {
        match &self.0.as_ref()?.item {
            Item::Page(page) => Some(page),
            _ => None,
        }
    }
}

/// Parses a parameter such as `timestamp=2024-05-01T12:00:00.000Z` into Unix milliseconds. A time
/// before 1970 becomes 0.
pub(super) fn parse_timestamp(param: &str) -> Option<u64> {
    let time: jiff::Timestamp = param.strip_prefix("timestamp=")?.parse().ok()?;
    Some(u64::try_from(time.as_millisecond()).unwrap_or(0))
}

/// The position in a timeline just before all messages of the Unix millisecond `ms`.
pub(super) const fn position_at(ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(ms), origin: Origin::new(0), seq: 0 }
}

fn invalid_params(line: &Line, text: &str) -> Error {
    Error::fail(&["INVALID_PARAMS", line.param(0)], text)
}

impl<H: Host> Connection<H> {
    /// Handles `CHATHISTORY`.
    pub(crate) async fn chathistory(&mut self, line: &Line) -> Outcome {
        let subcommand = line.param(0).to_ascii_uppercase();
        let param_count = match subcommand.as_str() {
            "LATEST" | "BEFORE" | "AFTER" | "AROUND" | "TARGETS" => 4,
            "BETWEEN" => 5,
            _ => return Err(invalid_params(line, "Unknown subcommand")),
        };

        // The limit is the last parameter.
        let Ok(limit @ 1..) = line.param(param_count - 1).parse::<u64>() else {
            return Err(invalid_params(line, "The limit must be a positive number"));
        };
        let limit = u32::try_from(limit).unwrap_or(u32::MAX).min(HISTORY_LIMIT);

        let outcome = match subcommand.as_str() {
            "TARGETS" => self.list_targets(line, limit).await,
            _ => self.show_history(line, &subcommand, limit).await,
        };
        outcome.map_err(|error| match error {
            Error::Rejected(rejection) => {
                Error::fail(&["MESSAGE_ERROR", &subcommand, line.param(1)], rejection.reason)
            }
            error => error,
        })
    }

    /// Handles every subcommand but `TARGETS`.
    async fn show_history(&mut self, line: &Line, subcommand: &str, limit: u32) -> Outcome {
        let name = line.param(1);
        let fail_params = ["INVALID_TARGET", subcommand, name];
        let conversation = self.conversation_or_fail(name, &fail_params).await?;
        let room = conversation.room;

        let first = match (subcommand, line.param(2)) {
            ("LATEST", "*") => Some(Point::FIRST),
            (_, param) => self.find_point(line, room, param).await?,
        };
        let second = match subcommand {
            "BETWEEN" => self.find_point(line, room, line.param(3)).await?,
            _ => Some(Point::LAST),
        };

        // If a point names an unknown message, the batch stays empty.
        let (Some(first), Some(second)) = (first, second) else {
            self.send_history_batch(name, &[], Key::MIN, Key::MAX);
            return Ok(());
        };

        // Only messages strictly between `lower` and `upper` are shown. `BETWEEN` can have its
        // points in reverse order, and then asks for the newest of those messages.
        let is_backwards = second.start < first.start;
        let (lower, upper) = match subcommand {
            "AROUND" => (Key::MIN, Key::MAX),
            "BEFORE" => (Key::MIN, first.start),
            _ if is_backwards => (second.end, first.start),
            _ => (first.end, second.start),
        };

        let pages = if subcommand == "AROUND" {
            let earlier = self.page_before(&conversation, first.start, limit / 2).await?;
            let remaining = limit - u32::try_from(earlier.posts().len()).unwrap_or(0);
            let later = self.page_after(room, first.start, remaining).await?;
            vec![earlier, later]
        } else if is_backwards || matches!(subcommand, "LATEST" | "BEFORE") {
            vec![self.page_before(&conversation, upper, limit).await?]
        } else {
            vec![self.page_after(room, lower, limit).await?]
        };
        self.send_history_batch(name, &pages, lower, upper);
        Ok(())
    }

    /// Answers with a batch of the messages in `pages` that are strictly between `lower` and
    /// `upper`. `name` is the conversation's channel or nick.
    fn send_history_batch(&mut self, name: &str, pages: &[Page], lower: Key, upper: Key) {
        let batch = self.client.open_batch(&["chathistory", name]);
        for post in pages.iter().flat_map(Page::posts) {
            let is_in_range = post.key.is_some_and(|key| lower < key && key < upper);
            if !is_in_range {
                continue;
            }
            let Some(target) = self.target_of(post) else { continue };
            if !self.messages.inbox.hides(post) {
                // The batch as a whole is the reply to the command, and its posts are not.
                post.write(&mut self.client, &target, batch.name.as_deref(), Purpose::Independent);
            }
        }
        self.client.close_batch(batch);
    }

    /// Finds the point that `param` names. Returns `None` if it names an unknown message.
    async fn find_point(
        &mut self,
        line: &Line,
        room: RoomId,
        param: &str,
    ) -> Outcome<Option<Point>> {
        if let Some(ms) = parse_timestamp(param) {
            return Ok(Some(Point { start: position_at(ms), end: position_at(ms + 1) }));
        }

        let id = param.strip_prefix("msgid=");
        let id = id.ok_or_else(|| invalid_params(line, "Give msgid=ID or timestamp=TIME"))?;
        let Some(message) = msgid::parse(id) else { return Ok(None) };
        let Some(entry) = self.find_message(room, message).await? else { return Ok(None) };

        // The sequence number is the least significant part of a key.
        let key = entry.key();
        let just_before = Key { seq: key.seq.saturating_sub(1), ..key };
        Ok(Some(Point { start: just_before, end: key }))
    }

    /// Handles `TARGETS`, which lists the conversations whose latest message is between two times.
    async fn list_targets(&mut self, line: &Line, limit: u32) -> Outcome {
        let (Some(from), Some(to)) =
            (parse_timestamp(line.param(1)), parse_timestamp(line.param(2)))
        else {
            return Err(invalid_params(line, "Give two times, each as timestamp=TIME"));
        };

        // The page has the latest message of each of the user's conversations.
        let page = Page::from_response(self.request(&ReadLatest).await)?;
        let mut conversations = Vec::new();
        for post in page.posts() {
            if let Some(stamp) = post.stamp
                && from.min(to) < stamp.time_ms
                && stamp.time_ms < from.max(to)
                && let Some(name) = self.listed_name(post)
            {
                conversations.push((name, stamp.time_ms));
            }
        }

        // If the times are in reverse order, the limit keeps the end of the list.
        let skipped =
            if to < from { conversations.len().saturating_sub(limit as usize) } else { 0 };
        let batch = self.client.open_batch(&["draft/chathistory-targets"]);
        for (name, ms) in conversations.into_iter().skip(skipped).take(limit as usize) {
            let mut entry =
                self.client.server_line("CHATHISTORY").params(["TARGETS", &name, &timestamp(ms)]);
            if let Some(batch_name) = &batch.name {
                entry = entry.tag("batch", batch_name);
            }
            self.client.out.send(&entry);
        }
        self.client.close_batch(batch);
        Ok(())
    }

    /// The name under which `TARGETS` lists the conversation whose latest message is `post`: the
    /// channel, or the other user's nick. Returns `None` for a channel that the client is not in,
    /// and for a direct message from a blocked user.
    fn listed_name(&self, post: &Post) -> Option<String> {
        let is_own = post.author.account == self.client.account;
        match &post.recipient {
            Some(recipient) if is_own => Some(recipient.nick.clone()),
            Some(_) if self.messages.inbox.hides(post) => None,
            Some(_) => Some(post.author.nick().to_owned()),
            None => self.client.rooms.get(&post.room).cloned(),
        }
    }

    /// Finds the conversation for a channel or a nick. If there is none, the error is a `FAIL` line
    /// with `fail_params`, of which the first is the error code.
    pub(super) async fn conversation_or_fail(
        &mut self,
        name: &str,
        fail_params: &[&str],
    ) -> Outcome<Conversation> {
        self.conversation(name).await.map_err(|error| match error {
            Error::Numeric(..) => {
                Error::fail(fail_params, "That is neither a user nor one of your channels")
            }
            error => error,
        })
    }

    /// Fetches the newest `limit` messages before a position.
    pub(super) async fn page_before(
        &mut self,
        conversation: &Conversation,
        key: Key,
        limit: u32,
    ) -> Outcome<Page> {
        if limit == 0 {
            return Ok(Page::default());
        }
        let of = conversation.target.clone();
        let before = Some(key);
        let response = self.call(|request| History { request, of, before, limit }.into()).await;
        Page::from_response(response)
    }

    /// Fetches the oldest `limit` messages after a position.
    async fn page_after(&mut self, room: RoomId, key: Key, limit: u32) -> Outcome<Page> {
        let response =
            self.request(&ReadMessages::new(room, Selection::After { key, limit })).await;
        Page::from_response(response)
    }

    /// Fetches a message's timeline entry. Returns `None` if the message was deleted or never
    /// existed.
    pub(super) async fn find_message(
        &mut self,
        room: RoomId,
        message: MessageRef,
    ) -> Outcome<Option<session::Line>> {
        let response =
            self.request(&ReadMessages::new(room, Selection::These(vec![message]))).await;
        let page = Page::from_response(response)?;
        Ok(page.server_page().and_then(|page| page.lines.first().cloned()))
    }
}

impl Client {
    /// Opens a batch, if the client supports batches. `params` are its type and that type's
    /// parameters.
    pub(super) fn open_batch(&mut self, params: &[&str]) -> OpenBatch {
        let offset = self.out.len();
        let name = self.has(Cap::Batch).then(|| self.out.new_batch());
        if let Some(name) = &name {
            self.out.send(&self.server_line("BATCH").param(format!("+{name}")).params(params));
        }
        OpenBatch { offset, name }
    }

    /// Closes a batch, and marks all of it as one reply to the current command.
    fn close_batch(&mut self, batch: OpenBatch) {
        if let Some(name) = batch.name {
            self.out.send(&self.server_line("BATCH").param(format!("-{name}")));
            self.out.mark_reply(batch.offset);
        }
    }
}
