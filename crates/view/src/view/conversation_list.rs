//! The account's conversation list as the servers report it, and the rooms' member lists.

use chatty_core::chat::features::members::member_list::{MembersUpdate, State, WatchMembers};
use chatty_core::chat::features::timeline::conversations::{
    ConversationKind, ConversationsUpdate, FollowAccount,
};
use chatty_core::client::Ticket;
use chatty_core::id::RoomId;

use super::{CONVERSATIONS_MAX, Following, View};
use crate::conversations::state::{Conversation, ConversationStatus, room_of};
use crate::model::ConversationId;
use crate::requests::RequestPurpose;

impl View {
    /// Follows the account, on behalf of the active or initial conversation.
    pub(crate) fn follow_account(&mut self) -> ConversationId {
        let front = self.active.unwrap_or(ConversationId::Room(RoomId::public(&self.landing)));
        self.request_feature(front, RequestPurpose::Follow, &FollowAccount {});
        self.follow = Ticket(self.last_ticket);
        self.awaited.clear();
        front
    }

    /// Applies an update of the account's conversations and unread counts.
    pub(super) fn on_conversations(&mut self, mine: ConversationsUpdate) {
        let last_ticket = Ticket(self.last_ticket);
        let ConversationsUpdate { conversations, gone, read_upto, later } = mine;
        let left = CONVERSATIONS_MAX.saturating_sub(self.awaited.len());
        self.awaited.extend(later.into_iter().take(left));
        for told in conversations {
            if told.newest.is_some() {
                self.opened_groups.remove(&told.room);
            }
            let is_awaited = self.awaited.remove(&told.room);
            let (conv, name) = match &told.with {
                ConversationKind::Room { name, .. } => (ConversationId::Room(told.room), name),
                ConversationKind::Person { account, .. }
                    if told.unread == 0 && self.closed_directs.contains(account) =>
                {
                    continue;
                }
                ConversationKind::Person { account, nick } => {
                    (ConversationId::Person(*account), nick)
                }
            };
            self.on_room_renamed(conv, name);
            let conversation = self.conversation(conv, name);
            conversation.name.clone_from(name);
            conversation.has_its_id = true;
            if let ConversationKind::Room { door, rank, silence, .. } = &told.with {
                (conversation.join_policy, conversation.rank) = (*door, Some(*rank));
                conversation.read_only_reason.clone_from(silence);
            }
            let news = &mut conversation.counts;
            let has_more = told.mentions > news.mentions;
            (news.unread, news.mentions, news.first) =
                (told.unread, told.mentions, told.first_unread);
            let last = told.newest.as_ref().map(|newest| newest.key);
            news.newest = last.or(news.newest);
            conversation.read_upto = read_upto.iter().find(|upto| upto.room == told.room).cloned();
            let is_later = conversation.last < last;
            conversation.last = conversation.last.max(last);
            // It was gone and is listed again, so the user rejoined on another device.
            let was_out = matches!(conversation.status, ConversationStatus::Removed(_));
            let is_back = was_out && conversation.listed_at.is_none();
            if is_back {
                conversation.status = ConversationStatus::Listed;
            }
            let is_known = conversation.listed_at.replace(last_ticket).is_some();
            if is_back && self.active == Some(conv) {
                self.open(conv);
            }
            // For rooms that are not open here, this is the only source of notifications. A room's
            // first update describes earlier messages. The next server resends everything, and only
            // what the previous one did not know is new.
            let is_first = self.following != Following::Yes || is_awaited;
            let is_news = is_known && (is_later || !is_first);
            let Some(newest) = told.newest.filter(|_| is_news) else { continue };
            let calls = match (self.is_silenced(conv), conv) {
                (false, _) if self.notifies_all(conv) => is_later || has_more,
                (false, _) => has_more || self.has_highlight(&newest.text),
                (true, ConversationId::Room(_)) => has_more,
                (true, ConversationId::Person(_)) => false,
            };
            let is_open =
                self.conversations.get(&conv).is_some_and(|c| c.status == ConversationStatus::Open);
            let is_heard = newest.account != self.me() && !self.is_ignored(newest.account);
            if calls && !is_open && told.unread > 0 && is_heard {
                self.notify(conv, newest.key, newest.time_ms, newest.nick, newest.text);
            }
        }
        if !gone.is_empty() {
            let me = self.me();
            self.opened_groups.retain(|room| !gone.contains(room));
            self.awaited.retain(|room| !gone.contains(room));
            self.unlist(|conv, _| gone.contains(&room_of(*conv, me)));
        }
    }

    /// Removes conversations that the account no longer has. One that is active or has a draft or
    /// an outgoing message stays, with no unread messages.
    fn unlist(&mut self, is_gone: impl Fn(&ConversationId, &Conversation) -> bool) {
        let all = self.conversations.iter().filter(|(conv, c)| is_gone(conv, c));
        let gone: Vec<ConversationId> = all.map(|(conv, _)| *conv).collect();
        for conv in gone {
            let is_used = self.is_used(conv);
            let Some(conversation) = self.conversations.get_mut(&conv) else { continue };
            if is_used {
                conversation.counts.clear();
                conversation.listed_at = None;
            } else {
                self.conversations.remove(&conv);
            }
        }
    }

    /// Whether a conversation is active, or has a draft or an outgoing message.
    pub(super) fn is_used(&self, conv: ConversationId) -> bool {
        let has_draft = self.conversations.get(&conv).is_some_and(|c| !c.draft.is_empty());
        has_draft || self.active == Some(conv) || self.saying.values().any(|of| *of == conv)
    }

    /// Records whether the servers or this session count unread messages.
    pub(crate) fn on_followed(&mut self, following: Following) {
        self.following = following;
        // Requests are resent after a failover, and old responses may arrive first. Only the newest
        // counts.
        let is_asked_again =
            self.requests.values().any(|(_, asked)| *asked == RequestPurpose::Follow);
        if following == Following::Yes && !is_asked_again {
            self.unlist_stale();
        }
        self.open_initial();
    }

    /// After a complete list, removes the conversations that only an earlier server reported. Those
    /// still loading keep their known counts, and open rooms stay even if this server does not list
    /// them.
    fn unlist_stale(&mut self) {
        let (follow, me, awaited) = (self.follow, self.me(), self.awaited.clone());
        self.unlist(|conv, c| {
            let is_open =
                matches!(conv, ConversationId::Room(_)) && c.status == ConversationStatus::Open;
            let is_there = is_open || awaited.contains(&room_of(*conv, me));
            !is_there && c.listed_at.is_some_and(|told| told < follow)
        });
    }

    /// Whether a server has sent all unread counts.
    pub(super) fn knows_all_unread(&self) -> bool {
        self.following != Following::Requested && self.awaited.is_empty()
    }

    /// Clears the away status if another device ended it, so that it is not sent to the next
    /// server.
    pub(super) fn sync_own_away(&mut self, people: &MembersUpdate) {
        let me = self.me();
        match people.people.iter().find(|person| person.account == me).map(|me| &me.state) {
            Some(State::Away { .. }) => self.is_seen_away = true,
            Some(State::Here) if self.is_seen_away => {
                (self.away, self.is_seen_away) = (None, false);
            }
            _ => {}
        }
    }

    /// Subscribes to a room's member list, once per server. If the room was open before, also
    /// requests its topic, because after a long outage only messages are refetched.
    pub(crate) fn watch(&mut self, conv: ConversationId) {
        let (ConversationId::Room(room), Some(conversation)) =
            (conv, self.conversations.get_mut(&conv))
        else {
            return;
        };
        if conversation.status == ConversationStatus::Open && conversation.watched != self.follow {
            let before = std::mem::replace(&mut conversation.watched, self.follow);
            self.request_feature(conv, RequestPurpose::Background, &WatchMembers { room });
            if before != Ticket::default() {
                self.request_topic_event(conv);
            }
        }
    }
}
