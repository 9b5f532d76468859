//! Sends changes to followers, a few conversations at a time, each in its then-current state.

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
    pub(crate) fn follow_timeout(&mut self, node: &mut Node, now: Now) {
        let followers = &mut self.sessions.followers;
        let is_late = followers.end_waits(now.time);
        if !is_late && followers.flush_at.is_none_or(|at| at > now.time) {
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
        let mut left = BATCH_MAX;
        let mut behind = Vec::new();
        while left > 0
            && let Some(id) = self.sessions.followers.due.pop_front()
        {
            if self.is_backlogged(node, id) {
                behind.push(id);
            } else {
                left -= self.update_follower(node, now, id, left);
            }
        }

        self.load_histories(node);
        let followers = &mut self.sessions.followers;
        followers.flush_at = (!followers.due.is_empty()).then(|| now.time + BATCH_PAUSE);
        followers.due.extend(behind);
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
        let mut mine = ConversationsUpdate::default();
        let mut looked = 0;
        while looked < max
            && let Some(room) = self.sessions.followers.take_stale(id)
        {
            looked += 1;
            self.add_conversation(now_ms, id, &reader, room, &mut mine);
            if let Some(added) = mine.conversations.last().filter(|last| last.room == room) {
                self.explain_read_only(node, now_ms, id, added);
            }
            if mine.conversations.last().is_some_and(|added| added.room == room) {
                self.send_details(node, id, reader.account, room);
            }
            if mine.conversations.len() + mine.gone.len() >= CONVERSATIONS_PER_UPDATE {
                self.send_update(node, vec![id], &std::mem::take(&mut mine));
            }
        }

        if mine != ConversationsUpdate::default() {
            self.send_update(node, vec![id], &mine);
        }

        if let Some(request) = self.sessions.followers.on_sent(now.time, id) {
            self.send_still_loading(node, id, reader.account);
            self.answer(node, id, Item::Done(Plain { request }));
        }
        looked
    }

    /// Sends what features add to a conversation, unless the session has it.
    fn send_details(&mut self, node: &mut Node, id: SessionId, account: AccountId, room: RoomId) {
        let updates = conversation_updates(self, room, account);
        let follower = self.sessions.followers.all.get_mut(&id);
        let Some(follower) = follower.filter(|_| !updates.is_empty()) else { return };
        let before = follower.details.insert(room, updates.clone()).unwrap_or_default();
        for update in updates.into_iter().filter(|update| !before.contains(update)) {
            self.deliver_answer(node, vec![id], Item::Fact(update));
        }
    }

    /// Sends the code of the reason that a room is read-only, once rather than with each of its updates.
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
        if follower.explained.insert(reason.clone())
            && let Err(denied) =
                self.check_access(now_ms, account, conversation.room, Permission::Say)
            && let Some(code) = self.text_code(id, &denied.to_refusal(name, Permission::Say).1)
        {
            self.deliver_answer(node, vec![id], code);
        }
    }

    /// Lists the conversations that were still loading when the initial response timed out.
    fn send_still_loading(&mut self, node: &mut Node, id: SessionId, account: AccountId) {
        let is_known = |room: &RoomId| self.is_known(account, *room);
        let unread = self.sessions.followers.all.get(&id).map(|follower| &follower.loading);
        let later: Vec<RoomId> = unread.into_iter().flatten().copied().filter(is_known).collect();
        for later in later.chunks(IDS_PER_UPDATE) {
            self.send_update(
                node,
                vec![id],
                &ConversationsUpdate { later: later.to_vec(), ..ConversationsUpdate::default() },
            );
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
        mine: &mut ConversationsUpdate,
    ) {
        let follower = self.sessions.followers.all.get_mut(&id);
        let is_recounted = follower.is_some_and(|follower| follower.recounted.remove(&room));
        if !self.has_conversation(reader.account, room) {
            if self.sessions.followers.leave(id, room) {
                mine.gone.push(room);
            }
            return;
        }

        self.sessions.followers.enter(id, room);
        if is_recounted && self.is_known(reader.account, room) {
            mine.later.push(room);
        }

        if self.can_count(reader, room) {
            if let Some((conversation, read)) = self.conversation(now_ms, id, reader, room) {
                mine.conversations.push(conversation);
                mine.read_upto.extend(read);
            }
        } else if let Some(follower) = self.sessions.followers.all.get_mut(&id) {
            follower.loading.insert(room);
        }
    }
}
