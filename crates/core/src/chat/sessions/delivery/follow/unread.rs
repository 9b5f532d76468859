//! Describes a user's conversations, with their unread counts, for the updates in `updates.rs`.
//!
//! All of an account's devices share its counts. They are computed from a room's latest messages,
//! which are in the history cache `Chat::tails`, and from the user's read position. A [`Reader`]
//! holds the settings that matter: whom the user ignores, which rooms are muted, and the
//! *highlight words*, which notify the user like a mention.
//!
//! When those settings change, the affected rooms are *recounted*. No message was sent there, so a
//! higher count must not notify the user. The update therefore also lists these rooms in its field
//! `later`, like those whose history loads late.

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

/// The maximum number of logs in a read position that is sent to a client. The newest logs are
/// sent, because they hold the latest messages.
const LOGS_SENT_MAX: usize = 64;

/// How far a user has read in a room, and what remains unread.
struct ReadProgress {
    unread: Unread,
    /// Every message up to this key counts as read.
    since: Key,
    /// The messages that this vector covers have been read too.
    seen: Vector,
}

impl Chat {
    /// Builds a reader from an account's current settings.
    pub(super) fn reader(&self, account: AccountId) -> Arc<Reader> {
        Arc::new(self.tails.reader(account, &settings_of(&self.state, account)))
    }

    /// Applies an account's new settings to its followers, which are the sessions that receive its
    /// conversation list. The rooms whose counts may differ are marked to be sent again.
    pub(super) fn recount(&mut self, now: Now, account: AccountId) {
        let new_reader = self.reader(account);
        for id in self.sessions.followers_of(account) {
            let Some(follower) = self.sessions.followers.all.get_mut(&id) else { continue };
            let old_reader = std::mem::replace(&mut follower.reader, new_reader.clone());
            let rooms: Vec<RoomId> = follower.rooms.iter().copied().collect();
            for room in rooms {
                let may_differ = match self.tails.get(room) {
                    Some(history) => {
                        history.differs(room, &old_reader, &new_reader)
                            || self.has_unsearched_unread(&new_reader, room)
                    }
                    // Without the room's history, there is no way to tell.
                    None => true,
                };
                if may_differ {
                    self.sessions.followers.mark_recount(now.time, id, room);
                }
            }
        }
    }

    /// Whether a room has unread messages that were not searched for one of the user's highlight
    /// words. The cache keeps no texts, so only a reload can search for a new word.
    fn has_unsearched_unread(&self, reader: &Reader, room: RoomId) -> bool {
        let lacks_word = self.tails.get(room).is_some_and(|history| history.lacks_words_of(reader));
        lacks_word
            && self.read_progress(reader, room).is_some_and(|progress| progress.unread.messages > 0)
    }

    /// Whether a room's unread count may be too low, because ignored users wrote some of the cached
    /// messages and older ones may be unread.
    fn needs_longer_history(&self, reader: &Reader, room: RoomId) -> bool {
        reader.ignores_anyone()
            && self.read_progress(reader, room).is_some_and(|progress| progress.unread.is_cut_short)
    }

    /// Asks the cache for the history that a user's counts in a room need. Returns `true` if that
    /// history is cached now, and `false` if it has to be loaded first.
    pub(super) fn request_history(&mut self, reader: &Reader, room: RoomId) -> bool {
        if self.has_unsearched_unread(reader, room) {
            self.tails.invalidate(room);
        }
        if self.needs_longer_history(reader, room) {
            self.tails.read_deeper(room);
        }

        let message_count = self.state.sum(room).messages;
        self.tails.want(room, message_count)
    }

    /// Whether a room belongs in an account's conversation list: the account is a member, or has
    /// direct messages there.
    pub(super) fn has_conversation(&self, account: AccountId, room: RoomId) -> bool {
        // This `is_cut_off` is not about servers. It hides a group conversation once an external
        // member no longer shares a room with someone in it.
        if self.state.is_member(room, account) && !self.state.is_cut_off(room, account) {
            return true;
        }

        let has_messages = self.state.sum(room).messages > 0;
        has_messages && self.state.direct_with(room, account).is_some()
    }

    /// Whether a room can be described to an account. Unless it is a direct conversation, that
    /// needs the room's name, which may reach this server long after a membership.
    pub(super) fn can_describe(&self, account: AccountId, room: RoomId) -> bool {
        self.state.name(room).is_some() || self.state.direct_with(room, account).is_some()
    }

    /// A user's read position and unread counts in a room. `None` if its history is not cached.
    fn read_progress(&self, reader: &Reader, room: RoomId) -> Option<ReadProgress> {
        // Messages from before the user joined are never unread.
        let joined_at = match self.state.membership(room, reader.account) {
            Some((key, Membership::Joined)) => key,
            _ => Key::MIN,
        };
        let read_state = self.marks.read_state(&self.state, (reader.account, room));
        let since = joined_at.max(read_state.since());
        let seen = read_state.to_vector().without_imports();

        let unread = self.tails.get(room)?.unread(reader, room, since, &seen);
        Some(ReadProgress { unread, since, seen })
    }

    /// Describes a conversation to the session `id`. Also returns the user's read position if
    /// unread messages may precede the cached ones, so that the client can find where they start.
    ///
    /// Returns `None` if the room's history is not cached, or its name has not reached this server.
    pub(super) fn describe_conversation(
        &self,
        now_ms: u64,
        id: SessionId,
        reader: &Reader,
        room: RoomId,
    ) -> Option<(Conversation, Option<ReadUpto>)> {
        let history = self.tails.get(room)?;
        let account = reader.account;
        let ReadProgress { unread, since, seen } = self.read_progress(reader, room)?;

        let (kind, mentions) = match self.state.direct_with(room, account) {
            // Every direct message counts as a mention.
            Some(other) => {
                let nick = self.nick_of(other);
                (ConversationKind::Person { account: other, nick }, unread.messages)
            }
            None => {
                let name = self.state.name(room)?.to_string();
                // Activity is the user's list of mentions and threads. If the session shows it,
                // mentions by name are counted there, and the room counts only highlight words.
                let shows_activity =
                    self.activity.is_watching(account, id) && activity::has_begun(self);
                let mentions = if shows_activity { unread.highlights } else { unread.mentions };
                (self.room_for(now_ms, account, room, name), mentions)
            }
        };
        let conversation = Conversation {
            room,
            with: kind,
            unread: unread.messages,
            mentions,
            first_unread: unread.first,
            newest: history.newest().cloned(),
        };

        let read_position = unread.has_more.then(|| {
            // A vector lists its logs by their start time, oldest first.
            let omitted_logs = seen.len().saturating_sub(LOGS_SENT_MAX);
            ReadUpto { room, since, seen: seen.iter().skip(omitted_logs).collect() }
        });
        Some((conversation, read_position))
    }
}
