//! Keeps track of what a client has received, and fetches what it missed.
//!
//! IRC has no acknowledgements, but a client that answers a `PING` has read everything before it.
//! The events that were handled before that `PING` are then saved as the cursor of the client's
//! device. The device's next connection is sent the messages after that cursor.
//!
//! A gap is a stretch of a conversation that the server did not deliver, because the client was
//! slow or had been away long. Gaps are filled from the history.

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

/// How often a client that gets messages is asked to confirm them. It bounds both what can repeat and
/// how often cursors are broadcast.
const CONFIRM_EVERY: Duration = Duration::from_secs(30);

/// How long a client that is sent away has to confirm its last messages.
const LAST_CONFIRMATION_LIMIT: Duration = Duration::from_secs(1);

/// What a client has received.
#[derive(Debug, Default)]
pub(crate) struct Replay {
    /// The device whose cursor the client advances. Visitors and clients that fetch history have
    /// none.
    pub(crate) device: Option<String>,
    /// When the client connected, in Unix milliseconds. Older messages are history.
    pub(crate) connected_ms: u64,
    /// The events that the server had then. Their messages are history too, even if a clock that
    /// was ahead gave them a later time.
    pub(super) stored_before: Vector,
    /// The events that were handled, apart from the gaps.
    handled: Vector,
    /// The conversations in which the server dropped messages, and what was handled before.
    gaps: BTreeMap<RoomId, (Gap, Vector)>,
    /// The gap that was just filled. Its messages may also arrive live, and must not repeat.
    fetched: Option<Box<Fetched>>,
    /// Whether anything was shown since the last `PING`.
    has_news: bool,
    /// When the last `PING` was sent.
    pinged_at: Duration,
    /// The cursor to save when the client answers that `PING`.
    unconfirmed: Option<Vector>,
    /// Whether the final cursor is saved, so that nothing more may be shown.
    is_finished: bool,
    /// Whether the server has sent a cursor since the last post, so that `handled` skips nothing.
    is_exact: bool,
    /// Whether the server has sent this client away.
    pub(crate) is_sent_away: bool,
}

/// A conversation whose gap was filled from the history.
#[derive(Debug)]
struct Fetched {
    room: RoomId,
    /// The events that the client has of it now.
    seen: Vector,
}

impl Replay {
    /// Records a live post, and returns whether to show it now.
    pub(super) fn admit(&mut self, post: &Post) -> bool {
        self.has_news |= post.stamp.is_some();
        self.is_exact = false;
        let Some(event) = post.key.map(Key::event) else { return !self.is_finished };
        self.handled.raise(event.log, event.seq);
        let was_fetched = self
            .fetched
            .as_ref()
            .is_some_and(|fetched| fetched.room == post.room && fetched.seen.covers(event));

        // If the conversation has a gap, filling the gap will show the post in its proper order.
        !(self.is_finished || was_fetched || self.gaps.contains_key(&post.room))
    }

    /// Whether a message is from before the client connected.
    pub(super) fn is_history(&self, key: Key) -> bool {
        self.device.is_some()
            && (self.stored_before.covers(key.event()) || key.hlc.ms() < self.connected_ms)
    }

    /// Records that the session has been sent everything up to a cursor.
    pub(super) fn advance(&mut self, cursor: &Vector) {
        self.handled.join(cursor);
        self.is_exact = true;
    }

    pub(super) fn add_gap(&mut self, gap: Gap) {
        let mut seen = self.handled.clone();
        if let Some(fetched) = &self.fetched
            && fetched.room == gap.room
        {
            seen.join(&fetched.seen);
        }

        let (known, _) = self.gaps.entry(gap.room).or_insert((gap, seen));
        known.since = known.since.min(gap.since);
    }

    pub(super) fn has_gaps(&self) -> bool {
        !self.gaps.is_empty()
    }

    /// When to send a `PING` so that the cursor can advance.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let is_due = self.has_news && self.device.is_some() && self.unconfirmed.is_none();
        is_due.then(|| self.pinged_at + CONFIRM_EVERY)
    }

    /// The token of the last `PING`, which its `PONG` repeats.
    fn token(&self) -> String {
        self.pinged_at.as_millis().to_string()
    }
}

impl<H: Host> Connection<H> {
    /// Sends a `PING`, whose answer confirms everything before it.
    pub(crate) async fn send_ping(&mut self) -> Outcome {
        let replay = &self.messages.replay;
        let is_useful =
            replay.device.is_some() && (replay.has_news || replay.unconfirmed.is_some());
        let position = if is_useful { self.position().await? } else { None };

        let replay = &mut self.messages.replay;
        if position.is_some() {
            replay.has_news = false;
        }
        replay.pinged_at = self.host.elapsed();
        replay.unconfirmed = position;
        self.client.out.send(&Message::new("", "PING").text(replay.token()));
        Ok(())
    }

    pub(crate) async fn pong(&mut self, line: &Line) -> Outcome {
        let replay = &mut self.messages.replay;
        let is_answer = line.params.contains(&replay.token());
        let position = replay.unconfirmed.take_if(|_| is_answer);
        self.save_cursor(position).await
    }

    /// Gives a device its first cursor, when a visitor has registered.
    pub(crate) async fn start_cursor(&mut self, device: &str) -> Outcome {
        self.messages.replay.device = (!self.client.fetches_history()).then(|| device.to_owned());
        let position = self.position().await?;
        self.save_cursor(position).await
    }

    /// Saves the cursor of a client that quits, so that nothing repeats.
    pub(crate) async fn finish_cursor(&mut self) -> Outcome {
        let position = self.position().await?;
        self.messages.replay.is_finished = position.is_some();
        self.flush().await?;
        self.save_cursor(position).await
    }

    /// Lets a client that is sent away confirm its last messages, so that its next server doesn't
    /// repeat them.
    pub(crate) async fn confirm_before_leaving(&mut self) -> Outcome {
        let replay = &mut self.messages.replay;
        if !replay.is_sent_away || !replay.is_exact || replay.has_gaps() {
            return Ok(());
        }
        let cursor = replay.handled.clone();
        replay.is_finished = true;
        replay.pinged_at = self.host.elapsed();

        let token = replay.token();
        self.client.out.send(&Message::new("", "PING").text(&token));
        self.flush().await?;
        let is_confirmed = self.send_until_pong(&token, LAST_CONFIRMATION_LIMIT).await?;

        // Don't wait for a response. The server saves the cursor at once, but its response may wait
        // for a disk that hangs.
        if is_confirmed && let Some(device) = self.messages.replay.device.clone() {
            let request = self.next_request();
            let what = to_bytes(&SaveCursor { device, cursor });
            let save =
                RawRequest { request, mid: self.next_mid(), number: SaveCursor::NUMBER, what };
            self.host.submit(Request::Feature(save)).await;
        }
        Ok(())
    }

    /// The position up to which everything is in the client's output, if it has a cursor and the
    /// server can tell.
    async fn position(&mut self) -> Outcome<Option<Vector>> {
        if self.messages.replay.device.is_none() {
            return Ok(None);
        }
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

    async fn save_cursor(&mut self, position: Option<Vector>) -> Outcome {
        let (Some(device), Some(cursor)) = (self.messages.replay.device.clone(), position) else {
            return Ok(());
        };
        match self.change(&SaveCursor { device, cursor }).await {
            // An older cursor only makes more messages repeat.
            Ok(_) | Err(Error::Rejected(_)) => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Fetches and shows the messages of every known gap.
    pub(super) async fn fill_gaps(&mut self) -> Outcome {
        // Gaps that appear meanwhile wait, so that a slow client's commands still run.
        for room in self.messages.replay.gaps.keys().copied().collect::<Vec<_>>() {
            let Some((gap, seen)) = self.messages.replay.gaps.remove(&room) else { continue };
            self.session.held = Some(VecDeque::new());
            let seen = self.fill_gap(gap, seen).await?;
            self.messages.replay.fetched = Some(Box::new(Fetched { room, seen }));
            self.release_deliveries()?;
            self.messages.replay.fetched = None;
        }
        Ok(())
    }

    /// Shows the newest messages of a gap, and returns `seen` with those messages added.
    async fn fill_gap(&mut self, gap: Gap, seen: Vector) -> Outcome<Vector> {
        let channel = self.client.rooms.get(&gap.room).cloned();
        let target = match (gap.with, &channel) {
            (Some(account), _) => Target::Account(account),
            (None, Some(channel)) => Target::Room(self.client.room_reference(channel)?),
            (None, None) => return Ok(seen),
        };
        let of = Conversation { room: gap.room, target };
        let page = match self.page_before(&of, Key::MAX, HISTORY_LIMIT).await {
            Err(Error::Rejected(rejection)) => {
                self.note(channel, &format!("Some messages were skipped: {}", rejection.reason));
                return Ok(seen);
            }
            page => page?,
        };

        let is_missed = |key: Key| gap.since <= key && !seen.covers(key.event());
        if let Some(first) = page.posts().first()
            && first.key.is_some_and(is_missed)
            && page.raw().is_some_and(|page| page.more)
        {
            let text = skipped_notice(first, page.posts().len(), self.client.account);
            self.note(channel, &text);
        }

        let mut shown = seen.clone();
        for post in page.posts() {
            let Some(key) = post.key.filter(|key| is_missed(*key)) else { continue };
            shown.raise(key.event().log, key.seq);
            self.messages.replay.has_news = true;
            self.show_post(post);
        }
        Ok(shown)
    }

    /// Sends a notice from the server, in a channel if there is one.
    fn note(&mut self, channel: Option<String>, text: &str) {
        let target = channel.unwrap_or_else(|| self.client.nick());
        self.client.out.send(&self.client.server_line("NOTICE").param(target).text(text));
    }
}

/// The notice for a gap of which only the last `count` messages are shown, starting with `first`.
fn skipped_notice(first: &Post, count: usize, own_account: AccountId) -> String {
    let peer = match &first.recipient {
        Some((_, nick)) if first.author.account == own_account => format!(" with {nick}"),
        Some(_) => format!(" with {}", first.author.nick()),
        None => String::new(),
    };
    format!(
        "Only the last {count} messages of this conversation{peer} follow. Earlier ones were \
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
        let stored_before = [(key(2, 0).event().log, 2)].into_iter().collect();
        let device = Some("bot".into());
        let replay = Replay { device, connected_ms: 1000, stored_before, ..Replay::default() };
        let keys = [key(1, 1000), key(2, 5000), key(3, 999), key(3, 1000)];
        assert_eq!(keys.map(|key| replay.is_history(key)), [true, true, true, false]);
    }
}
