//! `MARKREAD`: the time up to which the user has read a conversation, on any device.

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

/// How many of the latest messages are reported as displayed. That covers the earlier ones that the
/// same servers accepted.
const MARKED_MESSAGES: u32 = 100;
/// How far a message's time can be ahead of the connection's clock, in milliseconds.
const CLOCK_SLACK_MS: u64 = 1000;

/// The time up to which the user has read each conversation, in Unix milliseconds. It is `None`
/// until the times are loaded, which happens only for a client that uses read markers.
#[derive(Debug, Default)]
pub(crate) struct ReadMarkers(Option<BTreeMap<RoomId, u64>>);

impl ReadMarkers {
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

    /// Returns a room's read time from `ms` to `previous_ms`, unless another device has moved it on.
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
    /// Loads the user's read times, so that joining a channel can show its own.
    pub(crate) async fn load_read_markers(&mut self) -> Outcome {
        let times = match self.query(&ReadTime::List).await {
            // The client can do without them.
            Err(Error::Rejected(_)) => Vec::new(),
            times => times?.0,
        };
        self.client.read_markers = ReadMarkers(Some(times.into_iter().collect()));
        Ok(())
    }

    pub(crate) async fn markread(&mut self, line: &Line) -> Outcome {
        let Some(name) = line.params.first() else {
            return Err(Error::fail(&["NEED_MORE_PARAMS"], "Give a channel or a nick"));
        };
        let invalid = || Error::fail(&["INVALID_PARAMS", name], "Give the time as timestamp=TIME");
        let time = match line.params.get(1) {
            Some(param) => Some(parse_timestamp(param).ok_or_else(invalid)?),
            None => None,
        };

        if self.client.read_markers.0.is_none() {
            self.load_read_markers().await?;
        }

        let of = match self.conversation_or_fail(name, &["INVALID_PARAMS", name]).await {
            Err(Error::Fail(..)) if time.is_none() => {
                self.client.out.reply(&self.client.read_marker_line(name, None));
                return Ok(());
            }
            conversation => conversation?,
        };

        let time = time.map(|ms| ms.min(self.client.now_ms + CLOCK_SLACK_MS));
        let previous_ms = self.client.read_markers.get(of.room);
        if let Some(ms) = time
            && self.client.read_markers.advance(of.room, ms)
            && let Err(error) = self.store_read_time(&of, ms).await
        {
            // Otherwise a retry would be confirmed without being stored.
            self.client.read_markers.undo_advance(of.room, ms, previous_ms);
            return Err(error);
        }

        let time = self.client.read_markers.get(of.room);
        self.client.out.reply(&self.client.read_marker_line(name, time));
        Ok(())
    }

    /// Has the server store that the user has read a conversation up to a time.
    async fn store_read_time(&mut self, of: &Conversation, ms: u64) -> Outcome {
        self.change(&ReadTime::Advance(of.room, ms)).await?;
        if self.client.login.is_some() {
            // Unread counts and push notifications go by messages, not by time.
            let page = self.page_before(of, position_at(ms + 1), MARKED_MESSAGES).await?;
            let shown = page.posts().iter().filter_map(|post| Some((of.room, post.key?))).collect();
            self.call_change(|request| Mark { request, shown }).await?;
        }
        Ok(())
    }
}

impl Client {
    /// Whether it has asked for read markers since its welcome, and they are not loaded yet.
    pub(super) fn lacks_read_markers(&self) -> bool {
        self.has(Cap::ReadMarker) && self.read_markers.0.is_none() && self.is_welcomed()
    }

    fn read_marker_line(&self, target: &str, ms: Option<u64>) -> Message {
        let time = ms.map(|ms| format!("timestamp={}", timestamp(ms)));
        self.server_line("MARKREAD").param(target).param(time.unwrap_or_default())
    }

    /// Shows the read time of a channel that the client has just joined.
    pub(crate) fn show_read_marker(&mut self, room: RoomId, channel: &str) {
        if self.has(Cap::ReadMarker) {
            self.out.reply(&self.read_marker_line(channel, self.read_markers.get(room)));
        }
    }

    pub(super) fn on_read_time_changed(&mut self, changed: &ReadTimeChanged, delivery: &Delivery) {
        let peer =
            changed.peer.and_then(|peer| delivery.user(peer)).map(|user| names::nick(&user.nick));
        if self.read_markers.advance(changed.room, changed.time_ms)
            && self.has(Cap::ReadMarker)
            && let Some(target) = self.rooms.get(&changed.room).or(peer.as_ref())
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
        assert!(markers.advance(room, 5), "the retry is sent to the server");

        assert!(markers.advance(room, 9));
        markers.undo_advance(room, 5, None);
        assert_eq!(markers.get(room), Some(9));
    }
}
