//! Sends conversation updates to the sessions that follow their account (see `follow.rs`).
//!
//! The work is done in batches of limited size. A change only marks a conversation as stale, and
//! its state is read when the update is sent.

use std::time::Duration;

use chatty_protocol::features::timeline::conversations::{
    Conversation, ConversationKind, ConversationsUpdate,
};

use super::TICK;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::conversation_updates;
use crate::chat::history::cache::Reader;
use crate::node::Node;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::{Item, Plain};

/// The maximum number of conversations per batch, across all sessions.
const BATCH_MAX: usize = 1024;
/// The pause between batches, so that requests are handled in between.
const BATCH_PAUSE: Duration = Duration::from_millis(10);
/// The maximum number of conversations per update.
const CONVERSATIONS_PER_UPDATE: usize = 100;
/// The maximum number of bare room IDs per update.
const IDS_PER_UPDATE: usize = 1000;
/// The maximum number of reasons for read-only rooms that are remembered per session.
const EXPLAINED_MAX: usize = 32;

impl Chat {
    /// Sends the next batch if it is due, or if an initial response has stopped waiting for the
    /// disk.
    pub(crate) fn follow_timeout(&mut self, node: &mut Node, now: Now) {
        let followers = &mut self.sessions.followers;
        let has_timed_out = followers.end_waits(now.time);
        if !has_timed_out && followers.flush_at.is_none_or(|at| at > now.time) {
            return;
        }

        if followers.last_flush + TICK <= now.time {
            followers.last_flush = now.time;
            self.distribute_changes(now);
        }
        self.update_followers(node, now);
    }

    /// Marks the changed rooms as stale in the affected sessions.
    fn distribute_changes(&mut self, now: Now) {
        let followers = &mut self.sessions.followers;
        for room in std::mem::take(&mut followers.changed) {
            let ids = followers.in_room.get(&room).cloned().unwrap_or_default();
            for id in ids {
                followers.mark_stale(now.time, id, room);
            }
        }

        for (account, room) in std::mem::take(&mut followers.changed_for) {
            for id in self.sessions.followers_of(account) {
                self.sessions.followers.mark_stale(now.time, id, room);
            }
        }

        for account in std::mem::take(&mut self.sessions.followers.settings_changed) {
            self.recount(now, account);
        }
    }

    /// Updates the due sessions in turn, up to one batch.
    pub(super) fn update_followers(&mut self, node: &mut Node, now: Now) {
        let mut budget = BATCH_MAX;
        let mut backlogged = Vec::new();
        while budget > 0
            && let Some(id) = self.sessions.followers.due.pop_front()
        {
            if self.is_backlogged(node, id) {
                backlogged.push(id);
            } else {
                budget -= self.update_follower(node, now, id, budget);
            }
        }

        self.load_histories(node);
        let followers = &mut self.sessions.followers;
        followers.flush_at = (!followers.due.is_empty()).then(|| now.time + BATCH_PAUSE);

        // Backlogged sessions rejoin the queue only now, so that they wait for the next regular
        // batch instead of causing one after the short pause.
        followers.due.extend(backlogged);
        let is_changed = !followers.changed.is_empty()
            || !followers.changed_for.is_empty()
            || !followers.settings_changed.is_empty();
        if is_changed || !followers.due.is_empty() {
            followers.schedule_flush(now.time);
        }
    }

    /// Sends a session up to `max` conversations, and returns how many it processed.
    fn update_follower(&mut self, node: &mut Node, now: Now, id: SessionId, max: usize) -> usize {
        let Some(follower) = self.sessions.followers.all.get_mut(&id) else { return 0 };
        follower.is_due = false;
        if follower.waits(now.time) {
            return 0;
        }

        let reader = follower.reader.clone();
        let now_ms = node.clock.client_time_ms(now);
        let mut update = ConversationsUpdate::default();
        let mut processed = 0;
        while processed < max
            && let Some(room) = self.sessions.followers.take_stale(id)
        {
            processed += 1;
            self.add_conversation(now_ms, id, &reader, room, &mut update);
            if let Some(added) = update.conversations.last().filter(|last| last.room == room) {
                self.explain_read_only(node, now_ms, id, added);
                self.send_details(node, id, reader.account, room);
            }
            if update.conversations.len() + update.gone.len() >= CONVERSATIONS_PER_UPDATE {
                self.send_update(node, vec![id], &std::mem::take(&mut update));
            }
        }

        if update != ConversationsUpdate::default() {
            self.send_update(node, vec![id], &update);
        }

        if let Some(request) = self.sessions.followers.on_sent(now.time, id) {
            self.send_still_loading(node, id, reader.account);
            self.answer(node, id, Item::Done(Plain { request }));
        }
        processed
    }

    /// Sends the updates that features add to a conversation, except those that the session has.
    fn send_details(&mut self, node: &mut Node, id: SessionId, account: AccountId, room: RoomId) {
        let updates = conversation_updates(self, room, account);
        if updates.is_empty() {
            return;
        }

        let Some(follower) = self.sessions.followers.all.get_mut(&id) else { return };
        let before = follower.details.insert(room, updates.clone()).unwrap_or_default();
        for update in updates.into_iter().filter(|update| !before.contains(update)) {
            self.deliver_answer(node, vec![id], Item::Fact(update));
        }
    }

    /// If a room is read-only, sends the text code of the reason. Each reason's code is sent once,
    /// rather than with every update of the room.
    fn explain_read_only(
        &mut self,
        node: &mut Node,
        now_ms: u64,
        id: SessionId,
        conversation: &Conversation,
    ) {
        let ConversationKind::Room { name, silence: reason, .. } = &conversation.with else {
            return;
        };
        if reason.is_empty() {
            return;
        }
        let Some(follower) = self.sessions.followers.all.get_mut(&id) else { return };
        if follower.explained.len() >= EXPLAINED_MAX {
            follower.explained.clear();
        }

        let account = follower.reader.account;
        let is_new_reason = follower.explained.insert(reason.clone());
        if !is_new_reason {
            return;
        }

        let access = self.check_access(now_ms, account, conversation.room, Permission::Say);
        let Err(denied) = access else { return };
        let (_, text) = denied.to_refusal(name, Permission::Say);
        if let Some(code) = self.text_code(id, &text) {
            self.deliver_answer(node, vec![id], code);
        }
    }

    /// Lists the conversations that were still loading when the initial response timed out.
    fn send_still_loading(&mut self, node: &mut Node, id: SessionId, account: AccountId) {
        let Some(follower) = self.sessions.followers.all.get(&id) else { return };
        let loading = follower.loading.iter().copied();
        let rooms: Vec<RoomId> = loading.filter(|room| self.is_known(account, *room)).collect();
        for chunk in rooms.chunks(IDS_PER_UPDATE) {
            let update =
                ConversationsUpdate { later: chunk.to_vec(), ..ConversationsUpdate::default() };
            self.send_update(node, vec![id], &update);
        }
    }

    /// Adds a conversation's current state or its removal to an update, or defers it if its history
    /// is not loaded.
    fn add_conversation(
        &mut self,
        now_ms: u64,
        id: SessionId,
        reader: &Reader,
        room: RoomId,
        update: &mut ConversationsUpdate,
    ) {
        let follower = self.sessions.followers.all.get_mut(&id);
        let is_recounted = follower.is_some_and(|follower| follower.recounted.remove(&room));
        if !self.has_conversation(reader.account, room) {
            if self.sessions.followers.leave(id, room) {
                update.gone.push(room);
            }
            return;
        }

        self.sessions.followers.enter(id, room);
        if is_recounted && self.is_known(reader.account, room) {
            update.later.push(room);
        }

        if self.can_count(reader, room) {
            if let Some((conversation, read)) = self.conversation(now_ms, id, reader, room) {
                update.conversations.push(conversation);
                update.read_upto.extend(read);
            }
        } else if let Some(follower) = self.sessions.followers.all.get_mut(&id) {
            follower.loading.insert(room);
        }
    }
}
