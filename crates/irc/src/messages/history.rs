//! Handles `CHATHISTORY`, with which a client asks for earlier messages. Replay and read markers
//! also use its functions for reading pages of messages.

use std::ops::RangeInclusive;

use chatty_protocol::features::History;
use chatty_protocol::features::timeline::latest::ReadLatest;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::id::{Origin, RoomId};
use chatty_protocol::session::{self, ErrorReason, Item, PAGE_LINES_MAX};
use chatty_protocol::time::{Hlc, Key};
use chatty_protocol::types::message::MessageRef;

use super::post::Post;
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

/// Consecutive messages of a conversation.
#[derive(Debug, Default)]
pub(super) struct Page(Option<Received>);

impl Page {
    /// The page in a response. A conversation that has not begun, or has ended, is empty.
    fn of(response: Outcome<Response>) -> Outcome<Self> {
        match response {
            Err(error) if error.reason() == Some(ErrorReason::NoSuchRoom) => Ok(Self(None)),
            response => Ok(Self(response?.0.pop())),
        }
    }

    /// Its messages, oldest first.
    pub(super) fn posts(&self) -> &[Post] {
        self.0.as_ref().map_or(&[], |received| &received.posts)
    }

    pub(super) fn raw(&self) -> Option<&session::Page> {
        match &self.0.as_ref()?.item {
            Item::Page(page) => Some(page),
            _ => None,
        }
    }
}

/// The Unix milliseconds of a `timestamp=` parameter.
pub(super) fn parse_timestamp(param: &str) -> Option<u64> {
    let time: jiff::Timestamp = param.strip_prefix("timestamp=")?.parse().ok()?;
    Some(u64::try_from(time.as_millisecond()).unwrap_or(0))
}

/// The position before all messages of a Unix millisecond.
pub(super) const fn position_at(ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(ms), origin: Origin::new(0), seq: 0 }
}

fn invalid_params(line: &Line, text: &str) -> Error {
    Error::fail(&["INVALID_PARAMS", line.param(0)], text)
}

impl<H: Host> Connection<H> {
    pub(crate) async fn chathistory(&mut self, line: &Line) -> Outcome {
        let subcommand = line.param(0).to_ascii_uppercase();
        let param_count = match subcommand.as_str() {
            "LATEST" | "BEFORE" | "AFTER" | "AROUND" | "TARGETS" => 4,
            "BETWEEN" => 5,
            _ => return Err(invalid_params(line, "Unknown subcommand")),
        };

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
        let of = self.conversation_or_fail(name, &["INVALID_TARGET", subcommand, name]).await?;
        let first = match (subcommand, line.param(2)) {
            ("LATEST", "*") => Some(Key::MIN..=Key::MIN),
            (_, param) => self.bounds(line, of.room, param).await?,
        };
        let second = match subcommand {
            "BETWEEN" => self.bounds(line, of.room, line.param(3)).await?,
            _ => Some(Key::MAX..=Key::MAX),
        };

        // If a parameter names an unknown message, the batch stays empty.
        let mut pages = Vec::new();
        let mut within = Key::MIN..Key::MAX;
        if let (Some(first), Some(second)) = (first, second) {
            let is_backwards = second.start() < first.start();
            within = match subcommand {
                "AROUND" => within,
                "BEFORE" => Key::MIN..*first.start(),
                _ if is_backwards => *second.end()..*first.start(),
                _ => *first.end()..*second.start(),
            };

            if subcommand == "AROUND" {
                pages.push(self.page_before(&of, *first.start(), limit / 2).await?);
                let rest = limit - u32::try_from(pages[0].posts().len()).unwrap_or(0);
                pages.push(self.page_after(of.room, *first.start(), rest).await?);
            } else if is_backwards || matches!(subcommand, "LATEST" | "BEFORE") {
                pages.push(self.page_before(&of, within.end, limit).await?);
            } else {
                pages.push(self.page_after(of.room, within.start, limit).await?);
            }
        }

        let (start, batch) = self.client.open_batch(&["chathistory", name]);
        let is_within = |key: Key| within.start < key && key < within.end;
        for post in pages.iter().flat_map(Page::posts) {
            if post.key.is_some_and(is_within)
                && let Some(target) = self.target_of(post)
                && !self.messages.inbox.hides(post)
            {
                post.write(&mut self.client, &target, batch.as_deref(), false);
            }
        }
        self.client.close_batch(start, batch);
        Ok(())
    }

    /// The positions just before and at the end of the millisecond or message that a parameter
    /// names. Returns `None` for an unknown message.
    async fn bounds(
        &mut self,
        line: &Line,
        room: RoomId,
        param: &str,
    ) -> Outcome<Option<RangeInclusive<Key>>> {
        if let Some(ms) = parse_timestamp(param) {
            return Ok(Some(position_at(ms)..=position_at(ms + 1)));
        }

        let id = param.strip_prefix("msgid=");
        let id = id.ok_or_else(|| invalid_params(line, "Give msgid=ID or timestamp=TIME"))?;
        let Some(message) = msgid::parse(id) else { return Ok(None) };
        let key = self.find_message(room, message).await?.map(|entry| entry.key());
        Ok(key.map(|key| Key { seq: key.seq.saturating_sub(1), ..key }..=key))
    }

    /// Handles `TARGETS`, which lists the conversations whose latest message is between two times.
    async fn list_targets(&mut self, line: &Line, limit: u32) -> Outcome {
        let (Some(from), Some(to)) =
            (parse_timestamp(line.param(1)), parse_timestamp(line.param(2)))
        else {
            return Err(invalid_params(line, "Give two times, each as timestamp=TIME"));
        };

        let page = Page::of(self.request(&ReadLatest).await)?;
        let me = self.client.account;
        let latest = page.posts().iter().filter_map(|post| {
            let (_, ms) = post.stamp?;
            let name = match &post.recipient {
                Some((_, nick)) if post.author.account == me => nick.clone(),
                Some(_) if self.messages.inbox.hides(post) => return None,
                Some(_) => post.author.nick().to_owned(),
                None => self.client.rooms.get(&post.room)?.clone(),
            };
            (from.min(to) < ms && ms < from.max(to)).then_some((name, ms))
        });
        let latest: Vec<_> = latest.collect();

        // If the times are in reverse order, the limit keeps the end of the list.
        let skipped = if to < from { latest.len().saturating_sub(limit as usize) } else { 0 };
        let (start, batch) = self.client.open_batch(&["draft/chathistory-targets"]);
        for (name, ms) in latest.into_iter().skip(skipped).take(limit as usize) {
            let mut entry =
                self.client.server_line("CHATHISTORY").params(["TARGETS", &name, &timestamp(ms)]);
            if let Some(batch) = &batch {
                entry = entry.tag("batch", batch);
            }
            self.client.out.send(&entry);
        }
        self.client.close_batch(start, batch);
        Ok(())
    }

    /// Resolves a channel or a nick, or fails with this code and context.
    pub(super) async fn conversation_or_fail(
        &mut self,
        name: &str,
        failure: &[&str],
    ) -> Outcome<Conversation> {
        self.conversation(name).await.map_err(|error| match error {
            Error::Numeric(..) => {
                Error::fail(failure, "That is neither a user nor one of your channels")
            }
            error => error,
        })
    }

    /// The newest messages before a position.
    pub(super) async fn page_before(
        &mut self,
        of: &Conversation,
        key: Key,
        limit: u32,
    ) -> Outcome<Page> {
        if limit == 0 {
            return Ok(Page::default());
        }
        let of = of.target.clone();
        let before = Some(key);
        Page::of(self.call(|request| History { request, of, before, limit }.into()).await)
    }

    async fn page_after(&mut self, room: RoomId, key: Key, limit: u32) -> Outcome<Page> {
        Page::of(self.request(&ReadMessages::new(room, Selection::After { key, limit })).await)
    }

    /// A message, unless it was deleted or does not exist.
    pub(super) async fn find_message(
        &mut self,
        room: RoomId,
        message: MessageRef,
    ) -> Outcome<Option<session::Line>> {
        let response =
            self.request(&ReadMessages::new(room, Selection::These(vec![message]))).await;
        Ok(Page::of(response)?.raw().and_then(|page| page.lines.first().cloned()))
    }
}

impl Client {
    /// Opens a batch if the client supports batches. Returns its offset in the output and its name.
    pub(super) fn open_batch(&mut self, params: &[&str]) -> (usize, Option<String>) {
        let start = self.out.len();
        let name = self.has(Cap::Batch).then(|| self.out.new_batch());
        if let Some(name) = &name {
            self.out.send(&self.server_line("BATCH").param(format!("+{name}")).params(params));
        }
        (start, name)
    }

    /// Closes a batch, which answers the current command.
    fn close_batch(&mut self, start: usize, name: Option<String>) {
        if let Some(name) = name {
            self.out.send(&self.server_line("BATCH").param(format!("-{name}")));
            self.out.mark_reply(start);
        }
    }
}
