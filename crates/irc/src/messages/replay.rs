//! Keeps track of the messages that a client has received, and fetches those that it missed.
//!
//! An IRC client keeps no cursor, so the servers store one for each of a user's devices. When the
//! device connects again, the server *replays* the messages after that cursor.
//!
//! IRC has no acknowledgements, but a client that answers a `PING` has read everything before it.
//! So the connection notes the current cursor when it sends a `PING`. The client's `PONG`
//! *confirms* that cursor, and the connection then saves it.
//!
//! A *gap* is a stretch of a conversation that the server did not deliver, because the client was
//! slow or had been away for long. The connection *fills* a gap by fetching the conversation's
//! history. A post, such as a message or a reaction, is *live* if the server has sent it unasked.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use chatty_protocol::features::Feature as _;
use chatty_protocol::features::account::positions::{GetCursor, SaveCursor};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{Gap, RawRequest, Request, Target};
use chatty_protocol::time::Key;
use chatty_protocol::types::to_bytes;
use chatty_protocol::vector::Vector;

use super::history::HISTORY_LIMIT;
use super::{Conversation, Post};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::{Line, Message};

/// How often a client that gets messages is asked to confirm them. A shorter period would repeat
/// fewer messages after a lost connection, but the servers would exchange cursors more often.
const CONFIRM_EVERY: Duration = Duration::from_secs(30);

/// How long a client has to confirm its last messages when the server sends it to another server.
const LAST_CONFIRMATION_LIMIT: Duration = Duration::from_secs(1);

/// What a client has been sent, what it has confirmed, and what it lacks.
#[derive(Debug, Default)]
pub(crate) struct Replay {
    /// The name of the device whose cursor the client advances. It is `None` if the client gets no
    /// replay, because it is not logged in or fetches history itself.
    pub(crate) device: Option<String>,
    /// When the client connected, in Unix milliseconds. Older messages are history.
    pub(crate) connected_ms: u64,
    /// The events that the server had when the client connected. Their messages are history too,
    /// even if a clock that was ahead gave them a later time.
    pub(super) stored_before: Vector,
    /// The events that the connection has handled. It can also cover events in gaps, so it is only
    /// saved as a cursor while there are no gaps.
    handled: Vector,
    /// The part of `handled` that the servers have stored as the device's cursor.
    saved: Vector,
    /// Whether the user has been notified that the server did not store a cursor.
    is_rejection_reported: bool,
    /// The gap of each conversation that has one.
    gaps: BTreeMap<RoomId, OpenGap>,
    /// The gap that was just filled, while the items that arrived meanwhile are being handled.
    /// Those can include the same messages, which must not be shown twice.
    just_filled: Option<Box<FilledGap>>,
    /// Whether there are posts that no `PING` has asked the client to confirm yet.
    has_new_posts: bool,
    /// When the last `PING` was sent, as a time since the connection began.
    pinged_at: Duration,
    /// The cursor to save when the client answers that `PING`.
    unconfirmed_cursor: Option<Vector>,
    /// Whether the connection's final cursor has been chosen. Nothing more is shown then, because
    /// the device's next connection would repeat it.
    is_finished: bool,
    /// Whether the server has sent a cursor since the last live post. Only then is `handled` known
    /// to skip nothing, without asking the server.
    is_handled_exact: bool,
    /// Whether the server has told the client to connect to another server.
    pub(crate) is_sent_away: bool,
}

/// A gap that has not been filled yet.
#[derive(Debug)]
struct OpenGap {
    gap: Gap,
    /// The events that were handled before the gap. Filling the gap must not repeat them.
    seen: Vector,
}

/// A gap that has been filled from the history.
#[derive(Debug)]
struct FilledGap {
    room: RoomId,
    /// The events of that conversation that the client has now.
    seen: Vector,
}

impl Replay {
    /// Records a live post, and returns whether to show it now.
    pub(super) fn record_live(&mut self, post: &Post) -> bool {
        // A post without a stamp, such as a typing indicator, is never replayed.
        self.has_new_posts |= post.stamp.is_some();
        self.is_handled_exact = false;

        // Only a stored message has a key, and can be found in the history.
        let Some(event) = post.key.map(Key::event) else { return !self.is_finished };
        self.handled.raise(event.log, event.seq);
        let was_shown = self
            .just_filled
            .as_ref()
            .is_some_and(|filled| filled.room == post.room && filled.seen.covers(event));

        // If the conversation has a gap, filling the gap will show the post in its proper order.
        let has_gap = self.gaps.contains_key(&post.room);
        !(self.is_finished || was_shown || has_gap)
    }

    /// Whether the message at `key` is a replayed one, from before the client connected.
    pub(super) fn is_history(&self, key: Key) -> bool {
        self.device.is_some()
            && (self.stored_before.covers(key.event()) || key.hlc.ms() < self.connected_ms)
    }

    /// Records that the session has been sent everything up to a cursor.
    pub(super) fn advance(&mut self, cursor: &Vector) {
        self.handled.join(cursor);
        self.is_handled_exact = true;
    }

    /// The logs in which `cursor` is ahead of the stored one. The server adds them to that.
    fn unsaved_part(&self, cursor: &Vector) -> Vector {
        cursor.beyond(&self.saved).collect()
    }

    /// Records a gap that the server has reported. If the conversation has a gap already, the two
    /// become one, which starts where the earlier one does.
    pub(super) fn add_gap(&mut self, gap: Gap) {
        let mut seen = self.handled.clone();
        if let Some(filled) = &self.just_filled
            && filled.room == gap.room
        {
            seen.join(&filled.seen);
        }

        let open = self.gaps.entry(gap.room).or_insert(OpenGap { gap, seen });
        open.gap.since = open.gap.since.min(gap.since);
    }

    pub(super) fn has_gaps(&self) -> bool {
        !self.gaps.is_empty()
    }

    /// When to send the next `PING` so that the cursor can advance, as a time since the connection
    /// began. It is `None` if there is nothing to confirm, or a cursor is awaiting its `PONG`.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let needs_ping =
            self.has_new_posts && self.device.is_some() && self.unconfirmed_cursor.is_none();
        needs_ping.then(|| self.pinged_at + CONFIRM_EVERY)
    }

    /// The token of the last `PING`, which its `PONG` repeats.
    fn ping_token(&self) -> String {
        self.pinged_at.as_millis().to_string()
    }
}

impl<H: Host> Connection<H> {
    /// Sends the client a `PING`. If there are posts to confirm, it first notes the cursor that the
    /// `PONG` will confirm.
    pub(crate) async fn send_ping(&mut self) -> Outcome {
        let replay = &self.messages.replay;
        let has_unconfirmed_posts = replay.has_new_posts || replay.unconfirmed_cursor.is_some();
        let needs_cursor = replay.device.is_some() && has_unconfirmed_posts;
        let cursor = if needs_cursor { self.catch_up().await? } else { None };

        let replay = &mut self.messages.replay;
        if cursor.is_some() {
            replay.has_new_posts = false;
        }
        replay.pinged_at = self.host.elapsed();
        replay.unconfirmed_cursor = cursor;
        self.client.out.send(&Message::new("", "PING").text(replay.ping_token()));
        Ok(())
    }

    /// Handles `PONG`. If it answers the last `PING`, the cursor that it confirms is saved.
    pub(crate) async fn pong(&mut self, line: &Line) -> Outcome {
        let replay = &mut self.messages.replay;
        let is_answer = line.params.contains(&replay.ping_token());
        let cursor = replay.unconfirmed_cursor.take_if(|_| is_answer);
        self.save_cursor(cursor).await
    }

    /// Gives a device its first cursor, when a user who was not logged in has registered an
    /// account.
    pub(crate) async fn start_cursor(&mut self, device: &str) -> Outcome {
        self.messages.replay.device = (!self.client.fetches_history()).then(|| device.to_owned());
        let cursor = self.catch_up().await?;
        self.save_cursor(cursor).await
    }

    /// Writes the remaining output to a client that quits, and saves its final cursor, so that its
    /// next connection repeats nothing.
    pub(crate) async fn finish_cursor(&mut self) -> Outcome {
        let cursor = self.catch_up().await?;
        self.messages.replay.is_finished = cursor.is_some();
        self.flush().await?;
        self.save_cursor(cursor).await
    }

    /// If the server has sent the client away, lets the client confirm its last messages, so that
    /// its next server doesn't repeat them.
    pub(crate) async fn confirm_before_leaving(&mut self) -> Outcome {
        let replay = &mut self.messages.replay;
        if !replay.is_sent_away || !replay.is_handled_exact || replay.has_gaps() {
            return Ok(());
        }
        let cursor = replay.unsaved_part(&replay.handled);
        replay.is_finished = true;
        replay.pinged_at = self.host.elapsed();

        let token = replay.ping_token();
        self.client.out.send(&Message::new("", "PING").text(&token));
        self.flush().await?;
        let is_confirmed =
            self.forward_messages_until(Some(&token), LAST_CONFIRMATION_LIMIT).await?;

        // Don't wait for a response. The server saves the cursor at once, but its response may wait
        // for a disk that hangs.
        if is_confirmed && let Some(device) = self.messages.replay.device.clone() {
            let request = self.next_request();
            let payload = to_bytes(&SaveCursor { device, cursor });
            let save = RawRequest {
                request,
                mid: self.next_mid(),
                number: SaveCursor::NUMBER,
                what: payload,
            };
            self.host.submit(Request::Feature(save)).await;
        }
        Ok(())
    }

    /// Asks the server what the session has been sent, and fills the gaps. Returns the cursor up to
    /// which everything is then in the client's output. Returns `None` if the client has no device,
    /// or if new gaps have appeared.
    async fn catch_up(&mut self) -> Outcome<Option<Vector>> {
        if self.messages.replay.device.is_none() {
            return Ok(None);
        }

        // The response reaches `Replay::advance` like any other update. If the server rejects the
        // request, `handled` stays as it is.
        if let Err(Error::Closing(reason)) = self.request(&GetCursor).await {
            return Err(Error::Closing(reason));
        }

        self.fill_gaps().await?;
        let replay = &self.messages.replay;
        if replay.has_gaps() {
            return Ok(None);
        }
        Ok(Some(replay.handled.clone()))
    }

    /// Has the server store `cursor` for the client's device. Does nothing if either is missing.
    async fn save_cursor(&mut self, cursor: Option<Vector>) -> Outcome {
        let (Some(device), Some(cursor)) = (self.messages.replay.device.clone(), cursor) else {
            return Ok(());
        };

        let unsaved = self.messages.replay.unsaved_part(&cursor);
        match self.change(&SaveCursor { device, cursor: unsaved }).await {
            Ok(_) => self.messages.replay.saved = cursor,
            Err(Error::Rejected(rejection)) => self.on_cursor_rejected(&rejection.reason),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Makes the next `PING` try again to save the cursor. The first time, this also notifies the
    /// user.
    fn on_cursor_rejected(&mut self, reason: &str) {
        let replay = &mut self.messages.replay;
        replay.has_new_posts = true;

        let was_reported = std::mem::replace(&mut replay.is_rejection_reported, true);
        if !was_reported {
            let text = format!("Your next login may repeat some messages: {reason}");
            self.send_gap_notice(None, &text);
        }
    }

    /// Fetches and shows the messages of every known gap.
    pub(super) async fn fill_gaps(&mut self) -> Outcome {
        // Gaps that appear meanwhile are left for the next call, so that a slow client's commands
        // still run.
        let rooms: Vec<RoomId> = self.messages.replay.gaps.keys().copied().collect();
        for room in rooms {
            let Some(OpenGap { gap, seen }) = self.messages.replay.gaps.remove(&room) else {
                continue;
            };

            // Hold back the items that arrive during the fetch, so that they follow its messages.
            self.session.held = Some(VecDeque::new());
            let seen = self.fill_gap(gap, seen).await?;

            self.messages.replay.just_filled = Some(Box::new(FilledGap { room, seen }));
            self.release_deliveries()?;
            self.messages.replay.just_filled = None;
        }
        Ok(())
    }

    /// Shows the newest messages of a gap, and returns `seen` with those messages added.
    async fn fill_gap(&mut self, gap: Gap, seen: Vector) -> Outcome<Vector> {
        let channel = self.client.rooms.get(&gap.room).cloned();
        let target = match (gap.with, &channel) {
            (Some(other_user), _) => Target::Account(other_user),
            (None, Some(channel)) => Target::Room(self.client.room_reference(channel)?),
            // The client is not in the room any more.
            (None, None) => return Ok(seen),
        };

        let conversation = Conversation { room: gap.room, target };
        let page = match self.page_before(&conversation, Key::MAX, HISTORY_LIMIT).await {
            Err(Error::Rejected(rejection)) => {
                let text = format!("Some messages were skipped: {}", rejection.reason);
                self.send_gap_notice(channel, &text);
                return Ok(seen);
            }
            page => page?,
        };

        let is_missed = |key: Key| gap.since <= key && !seen.covers(key.event());

        // If even the page's oldest message was missed and there are older ones, the gap may be
        // longer than the page.
        if let Some(first) = page.posts().first()
            && first.key.is_some_and(is_missed)
            && page.server_page().is_some_and(|page| page.more)
        {
            let text = skipped_notice(first, page.posts().len(), self.client.account);
            self.send_gap_notice(channel, &text);
        }

        let mut shown = seen.clone();
        for post in page.posts() {
            let Some(key) = post.key.filter(|key| is_missed(*key)) else { continue };
            shown.raise(key.event().log, key.seq);
            self.messages.replay.has_new_posts = true;
            self.show_post(post);
        }
        Ok(shown)
    }

    /// Sends a notice from the server to `channel`, or to the client's nick if there is no channel.
    fn send_gap_notice(&mut self, channel: Option<String>, text: &str) {
        let target = channel.unwrap_or_else(|| self.client.nick());
        self.client.out.send(&self.client.server_line("NOTICE").param(target).text(text));
    }
}

/// The notice for a gap of which only the last `count` messages are shown, starting with `first`.
fn skipped_notice(first: &Post, count: usize, own_account: AccountId) -> String {
    // The notice for a direct conversation is not shown in it, so it must name the other user.
    let with_peer = match &first.recipient {
        Some(recipient) if first.author.account == own_account => {
            format!(" with {}", recipient.nick)
        }
        Some(_) => format!(" with {}", first.author.nick()),
        None => String::new(),
    };
    format!(
        "Only the last {count} messages of this conversation{with_peer} follow. Earlier ones were \
         skipped, and are in the history."
    )
}

#[cfg(test)]
mod tests {
    use chatty_protocol::id::Origin;
    use chatty_protocol::time::Hlc;

    use super::*;

    #[test]
    fn message_that_was_stored_before_connecting_is_history_whatever_its_timestamp() {
        let key = |seq, ms| Key { hlc: Hlc::at_ms(ms), origin: Origin::new(1), seq };
        // The server had the log's first two events when the client connected.
        let stored_before = [(key(2, 0).event().log, 2)].into_iter().collect();
        let device = Some("bot".into());
        let replay = Replay { device, connected_ms: 1000, stored_before, ..Replay::default() };
        let keys = [key(1, 1000), key(2, 5000), key(3, 999), key(3, 1000)];
        assert_eq!(keys.map(|key| replay.is_history(key)), [true, true, true, false]);
    }
}
