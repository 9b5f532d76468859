//! Handles `MARKREAD`, with which a client asks or says how far the user has read a conversation.
//!
//! A conversation's *read time*, which IRC calls its read marker, is the time up to which the user
//! has read it on any device. The servers store the read times, and a connection keeps a copy in
//! [`ReadMarkers`]. A client that has enabled the capability `draft/read-marker` is also sent a
//! `MARKREAD` line when it joins a channel, and when another device advances a read time.

use std::collections::BTreeMap;

use chatty_protocol::features::Mark;
use chatty_protocol::features::account::positions::{ReadTime, ReadTimeChanged};
use chatty_protocol::id::RoomId;

use super::Conversation;
use super::history::{parse_timestamp, position_at};
use crate::capabilities::Cap;
use crate::client::{Client, timestamp};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Delivery, Host};
use crate::line::{Line, Message};
use crate::names;

/// How many of the messages before a new read time are marked as read. The server then also counts
/// the earlier messages of the same logs as read.
const MARKED_MESSAGES: u32 = 100;
/// How far a message's time can be ahead of the connection's clock, in milliseconds.
const CLOCK_SLACK_MS: u64 = 1000;

/// The time up to which the user has read each conversation, in Unix milliseconds. It is `None`
/// until the times are loaded, which happens only for a client that uses read markers.
#[derive(Debug, Default)]
pub(crate) struct ReadMarkers(Option<BTreeMap<RoomId, u64>>);

impl ReadMarkers {
    const fn is_loaded(&self) -> bool {
        self.0.is_some()
    }

    fn get(&self, room: RoomId) -> Option<u64> {
        self.0.as_ref()?.get(&room).copied()
    }

    /// Moves a room's read time forward to `ms`, and returns whether that changed it.
    fn advance(&mut self, room: RoomId, ms: u64) -> bool {
        let Some(times) = &mut self.0 else { return false };
        if times.get(&room).is_some_and(|known| *known >= ms) {
            return false;
        }
        times.insert(room, ms);
        true
    }

    /// Moves a room's read time back from `ms` to `previous_ms`, unless another device has advanced
    /// it further meanwhile.
    fn undo_advance(&mut self, room: RoomId, ms: u64, previous_ms: Option<u64>) {
        let Some(times) = &mut self.0 else { return };
        if times.get(&room) == Some(&ms) {
            match previous_ms {
                Some(previous_ms) => times.insert(room, previous_ms),
                None => times.remove(&room),
            };
        }
    }
}

impl<H: Host> Connection<H> {
    /// Loads the user's read times from the server, so that each can be shown as the client joins
    /// its channel.
    pub(crate) async fn load_read_markers(&mut self) -> Outcome {
        let times = match self.query(&ReadTime::List).await {
            // The client can do without them.
            Err(Error::Rejected(_)) => Vec::new(),
            response => response?.0,
        };
        self.client.read_markers = ReadMarkers(Some(times.into_iter().collect()));
        Ok(())
    }

    /// Handles `MARKREAD <channel or nick> [timestamp=TIME]`. A time advances the conversation's
    /// read time. With or without one, the reply has the current read time.
    pub(crate) async fn markread(&mut self, line: &Line) -> Outcome {
        let Some(name) = line.params.first() else {
            return Err(Error::fail(&["NEED_MORE_PARAMS"], "Give a channel or a nick"));
        };
        let invalid = || Error::fail(&["INVALID_PARAMS", name], "Give the time as timestamp=TIME");
        let requested_ms = match line.params.get(1) {
            Some(param) => Some(parse_timestamp(param).ok_or_else(invalid)?),
            None => None,
        };

        if !self.client.read_markers.is_loaded() {
            self.load_read_markers().await?;
        }

        let conversation = match self.conversation_or_fail(name, &["INVALID_PARAMS", name]).await {
            // Merely asking about an unknown conversation is no error. It has no read time.
            Err(Error::Fail(..)) if requested_ms.is_none() => {
                self.client.out.reply(&self.client.read_marker_line(name, None));
                return Ok(());
            }
            outcome => outcome?,
        };

        if let Some(ms) = requested_ms {
            // A time in the future would cover messages that have not been written yet.
            let latest_ms = self.client.now_ms + CLOCK_SLACK_MS;
            self.advance_read_time(&conversation, ms.min(latest_ms)).await?;
        }

        let read_ms = self.client.read_markers.get(conversation.room);
        self.client.out.reply(&self.client.read_marker_line(name, read_ms));
        Ok(())
    }

    /// Advances a read time to `ms`, here and on the server, unless it is that late already.
    async fn advance_read_time(&mut self, conversation: &Conversation, ms: u64) -> Outcome {
        let previous_ms = self.client.read_markers.get(conversation.room);
        let has_advanced = self.client.read_markers.advance(conversation.room, ms);
        if !has_advanced {
            return Ok(());
        }

        let outcome = self.store_read_time(conversation, ms).await;
        if outcome.is_err() {
            // Without this, the client's retry would be confirmed without being stored.
            self.client.read_markers.undo_advance(conversation.room, ms, previous_ms);
        }
        outcome
    }

    /// Has the server store that the user has read a conversation up to a time.
    async fn store_read_time(&mut self, conversation: &Conversation, ms: u64) -> Outcome {
        let room = conversation.room;
        self.change(&ReadTime::Advance(room, ms)).await?;

        // Unread counts and push notifications go by messages, not by time. So for a user who is
        // logged in, also mark the messages up to and including that millisecond as read.
        if self.client.login.is_some() {
            let page = self.page_before(conversation, position_at(ms + 1), MARKED_MESSAGES).await?;
            let shown = page.posts().iter().filter_map(|post| Some((room, post.key?))).collect();
            self.call_change(|request| Mark { request, shown }).await?;
        }
        Ok(())
    }
}

impl Client {
    /// Whether the read times must be loaded now, because the client has enabled the capability
    /// after its session began.
    pub(super) fn lacks_read_markers(&self) -> bool {
        self.has(Cap::ReadMarker) && !self.read_markers.is_loaded() && self.is_welcomed()
    }

    fn read_marker_line(&self, target: &str, ms: Option<u64>) -> Message {
        let time = ms.map(|ms| format!("timestamp={}", timestamp(ms)));
        // An empty parameter is written as `*`, which here means that there is no read time.
        self.server_line("MARKREAD").param(target).param(time.unwrap_or_default())
    }

    /// Shows the read time of a channel that the client has just joined.
    pub(crate) fn show_read_marker(&mut self, room: RoomId, channel: &str) {
        if self.has(Cap::ReadMarker) {
            self.out.reply(&self.read_marker_line(channel, self.read_markers.get(room)));
        }
    }

    /// Records a read time that the server reports, and shows it if it is later than the known one.
    pub(super) fn on_read_time_changed(&mut self, changed: &ReadTimeChanged, delivery: &Delivery) {
        // A direct conversation has no channel, and goes by the other user's nick.
        let peer = changed.peer.and_then(|account| delivery.user(account));
        let peer_nick = peer.map(|user| names::nick(&user.nick));

        let has_advanced = self.read_markers.advance(changed.room, changed.time_ms);
        if has_advanced
            && self.has(Cap::ReadMarker)
            && let Some(target) = self.rooms.get(&changed.room).or(peer_nick.as_ref())
        {
            self.out.send(&self.read_marker_line(target, Some(changed.time_ms)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refused_read_time_can_be_retried_and_hides_no_later_one() {
        let room = RoomId::public("tea");
        let mut markers = ReadMarkers(Some(BTreeMap::new()));

        assert!(markers.advance(room, 5));
        markers.undo_advance(room, 5, None);
        assert!(markers.advance(room, 5), "a retry must advance the time again, to be stored");

        assert!(markers.advance(room, 9));
        markers.undo_advance(room, 5, None);
        assert_eq!(markers.get(room), Some(9));
    }
}
