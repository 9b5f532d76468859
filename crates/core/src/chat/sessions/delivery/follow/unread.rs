//! An account's unread counts, computed from each conversation's recent history
//! ([`crate::chat::tails`]) and shared by all its devices.
//!
//! When a user changes whom they ignore or their highlight words, the affected rooms are recounted.
//! No message was sent there, so this must not notify anyone. The update therefore lists these
//! rooms under `later`, like those whose history loads late.

use std::sync::Arc;

use chatty_protocol::features::timeline::conversations::{
    Conversation, ConversationKind, ReadUpto,
};

use crate::chat::Chat;
use crate::chat::features::account::settings::settings_of;
use crate::chat::history::cache::{Reader, Unread};
use crate::chat::notifications::activity;
use crate::store::register::Membership;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::types::vector::Vector;

/// The maximum number of logs in a read position sent to a client. The newest are sent, which hold
/// the latest messages.
const LOGS_SENT_MAX: usize = 64;

impl Chat {
    /// An account with its current settings.
    pub(super) fn reader(&self, account: AccountId) -> Arc<Reader> {
        Arc::new(self.tails.reader(account, &settings_of(&self.state, account)))
    }

    /// Resends the unread counts that an account's new settings affect.
    pub(super) fn recount(&mut self, now: Now, account: AccountId) {
        let reader = self.reader(account);
        for id in self.sessions.followers_of(account) {
            let Some(follower) = self.sessions.followers.all.get_mut(&id) else { continue };
            let before = std::mem::replace(&mut follower.reader, reader.clone());
            let rooms: Vec<RoomId> = follower.rooms.iter().copied().collect();
            for room in rooms {
                // Without the recent history, assume that it differs.
                let differs = self.tails.get(room).is_none_or(|tail| {
                    tail.differs(room, &before, &reader) || self.lacks_words(&reader, room)
                });
                if differs {
                    self.sessions.followers.mark_recount(now.time, id, room);
                }
            }
        }
    }

    /// Whether a room has unread messages that were not searched for one of the user's highlight
    /// words.
    fn lacks_words(&self, reader: &Reader, room: RoomId) -> bool {
        self.tails.get(room).is_some_and(|tail| tail.lacks_words_of(reader))
            && self.unread(reader, room).is_some_and(|(unread, ..)| unread.messages > 0)
    }

    /// Whether a room may have more unread messages than its cached history shows, because ignored
    /// users wrote the cached ones.
    fn is_cut_short(&self, reader: &Reader, room: RoomId) -> bool {
        reader.ignores_anyone()
            && self.unread(reader, room).is_some_and(|(unread, ..)| unread.is_cut_short)
    }

    /// Whether a room's recent history is loaded so that it can be counted. If not, loading starts.
    pub(super) fn can_count(&mut self, reader: &Reader, room: RoomId) -> bool {
        if self.lacks_words(reader, room) {
            self.tails.invalidate(room);
        }
        if self.is_cut_short(reader, room) {
            self.tails.read_deeper(room);
        }
        self.tails.want(room, self.state.sum(room).messages)
    }

    /// Whether an account is a member of a room, or has direct messages in it.
    pub(super) fn has_conversation(&self, account: AccountId, room: RoomId) -> bool {
        let is_direct = || self.state.direct_with(room, account).is_some();
        (self.state.is_member(room, account) && !self.state.is_cut_off(room, account))
            || (self.state.sum(room).messages > 0 && is_direct())
    }

    /// Whether a room can be described to an account. It cannot while its name is unknown here,
    /// which may last a long time.
    pub(super) fn is_known(&self, account: AccountId, room: RoomId) -> bool {
        self.state.name(room).is_some() || self.state.direct_with(room, account).is_some()
    }

    /// A user's unread counts in a room, the key up to which everything is read, and what they have
    /// read beyond it.
    fn unread(&self, reader: &Reader, room: RoomId) -> Option<(Unread, Key, Vector)> {
        let joined = match self.state.membership(room, reader.account) {
            Some((key, Membership::Joined)) => key,
            _ => Key::MIN,
        };
        let read_state = self.marks.read_state(&self.state, (reader.account, room));
        let since = joined.max(read_state.since());
        let seen = read_state.to_vector().without_imports();
        let unread = self.tails.get(room)?.unread(reader, room, since, &seen);
        Some((unread, since, seen))
    }

    /// A conversation's state, with its read position if the count may be incomplete. `None` while
    /// the room's name is unknown here.
    pub(super) fn conversation(
        &self,
        now_ms: u64,
        id: SessionId,
        reader: &Reader,
        room: RoomId,
    ) -> Option<(Conversation, Option<ReadUpto>)> {
        let tail = self.tails.get(room)?;
        let account = reader.account;
        let (unread, since, seen) = self.unread(reader, room)?;
        let (with, mentions) = match self.state.direct_with(room, account) {
            // Every direct message counts as a mention.
            Some(other) => {
                let nick = self.nick_of(other);
                (ConversationKind::Person { account: other, nick }, unread.messages)
            }
            None => {
                let name = self.state.name(room)?.to_string();
                // For a session that watches Activity, mentions by name are counted there instead.
                let has_activity =
                    self.activity.is_watching(account, id) && activity::has_begun(self);
                let mentions = if has_activity { unread.highlights } else { unread.mentions };
                (self.room_for(now_ms, account, room, name), mentions)
            }
        };

        let conversation = Conversation {
            room,
            with,
            unread: unread.messages,
            mentions,
            first_unread: unread.first,
            newest: tail.newest().cloned(),
        };
        let read = unread.has_more.then(|| {
            // Logs are ordered by their start time.
            let older = seen.len().saturating_sub(LOGS_SENT_MAX);
            ReadUpto { room, since, seen: seen.iter().skip(older).collect() }
        });
        Some((conversation, read))
    }
}
