//! Keeps the account's conversation list and unread counts as the servers report them, and
//! subscribes to the rooms' member lists.
//!
//! To *follow* the account is to subscribe to its conversation list. Each new server first sends
//! the whole list and then the changes. A *listing* is one conversation in such an update. Listings
//! also cause the notifications for conversations that are not open in this session.

use std::collections::{BTreeSet, VecDeque};

use chatty_protocol::client::Ticket;
use chatty_protocol::features::members::member_list::WatchMembers;
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::features::timeline::conversations::{
    Conversation as Listing, ConversationKind, ConversationsUpdate, FollowAccount, LastMessage,
    ReadUpto,
};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::message_style::Manner;
use chatty_protocol::types::summary;

use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::topic::request_topic_event;
use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::model::{ConversationId, EntryKind, author_label};
use crate::offline::cache::LISTED_BY_CACHE;
use crate::output::Output;
use crate::preferences::Preferences;
use crate::reading::Reading;
use crate::requests::RequestPurpose;
use crate::session::{Session, room_of};
use crate::tr;
use crate::translation::{translate, translate_reason};

/// Follows the account, and keeps the conversation list as the current server reports it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Follower {
    following: Following,
    /// The latest request to follow the account.
    request: Ticket,
    /// Conversations whose unread counts the server is still loading, at most
    /// [`CONVERSATIONS_MAX`].
    awaited: BTreeSet<RoomId>,
}

/// Who computes the unread counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Following {
    /// No server has responded yet.
    #[default]
    Requested,
    /// The servers count unread messages.
    Yes,
    /// The servers are too old, so this session counts the messages that it receives.
    No,
}

/// What is new in a listing that may cause a notification.
struct News {
    conv: ConversationId,
    /// Whether its last message is later than any that was listed before.
    is_later: bool,
    has_more_mentions: bool,
}

impl News {
    /// Whether the user's preferences for the conversation ask for a notification. `text` is the
    /// beginning of the last message.
    fn notifies(&self, text: &str, preferences: &Preferences, session: &Session) -> bool {
        if preferences.is_silenced(self.conv, session) {
            // Mentions still notify in a muted room.
            matches!(self.conv, ConversationId::Room(_)) && self.has_more_mentions
        } else if preferences.notifies_all(self.conv, session) {
            self.is_later || self.has_more_mentions
        } else {
            self.has_more_mentions || preferences.has_highlight(text)
        }
    }
}

impl Follower {
    pub(crate) const fn latest_request(&self) -> Ticket {
        self.request
    }

    /// Whether the current server has yet to send the list.
    pub(crate) fn is_waiting(&self) -> bool {
        self.following == Following::Requested
    }

    /// Whether the servers are too old to send a list or count unread messages.
    pub(crate) fn counts_locally(&self) -> bool {
        self.following == Following::No
    }

    /// Asks a new server for the list and the active room's members.
    pub(crate) fn on_attached(
        &mut self,
        active: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        self.list_again(active, session);
        self.watch(active, conversations, session);
    }

    /// Asks for the whole list. Messages that were already known cause no notifications.
    pub(crate) fn list_again(&mut self, active: ConversationId, session: &mut Session) {
        self.following = Following::Requested;
        self.follow_account(active, session);
    }

    /// Follows the account, on behalf of the active or initial conversation.
    pub(crate) fn follow_account(&mut self, active: ConversationId, session: &mut Session) {
        session.request_feature(active, RequestPurpose::Follow, &FollowAccount {});
        self.request = session.last_ticket();
        self.awaited.clear();
    }

    /// Applies an update of the account's conversations and unread counts.
    pub(crate) fn on_conversations(
        &mut self,
        list: ConversationsUpdate,
        reading: &Reading,
        preferences: &Preferences,
        outputs: &mut VecDeque<Output>,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let last_ticket = session.last_ticket();
        let ConversationsUpdate { conversations: listed, gone, read_upto, later } = list;
        let capacity = CONVERSATIONS_MAX.saturating_sub(self.awaited.len());
        self.awaited.extend(later.into_iter().take(capacity));

        for listing in listed {
            let news =
                self.apply_listing(&listing, &read_upto, last_ticket, conversations, session);
            let Some(news) = news else { continue };
            let Some(newest) = listing.newest else { continue };

            // For rooms that are not open here, this is the only source of notifications.
            let conv = news.conv;
            let is_open = conversations
                .get(&conv)
                .is_some_and(|conversation| conversation.status == ConversationStatus::Open);
            let is_wanted =
                newest.account != session.me() && !preferences.is_ignored(newest.account);
            if news.notifies(&newest.text, preferences, session)
                && !is_open
                && listing.unread > 0
                && is_wanted
                && !preferences.notifications.is_quiet(session)
            {
                reading.notify(conv, for_display(newest), outputs, conversations);
            }
        }

        if !gone.is_empty() {
            let me = session.me();
            for room in &gone {
                conversations.forget_opened(*room);
            }
            self.awaited.retain(|room| !gone.contains(room));
            conversations.unlist(|conv, _| gone.contains(&room_of(*conv, me)));
        }
    }

    /// Adds or updates one conversation. Returns `None` if the listing must cause no notification.
    fn apply_listing(
        &mut self,
        listing: &Listing,
        read_upto: &[ReadUpto],
        last_ticket: Ticket,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> Option<News> {
        if listing.newest.is_some() {
            conversations.forget_opened(listing.room);
        }

        let is_awaited = self.awaited.remove(&listing.room);
        let (conv, name) = match &listing.with {
            ConversationKind::Room { name, .. } => (ConversationId::Room(listing.room), name),
            ConversationKind::Person { account, nick } => (ConversationId::Person(*account), nick),
        };
        if listing.unread == 0 && conversations.closed().contains(&conv) {
            return None;
        }

        conversations.on_room_renamed(conv, name, session);
        let conversation = conversations.get_or_insert(conv, name);
        conversation.name.clone_from(name);
        conversation.has_its_id = true;

        let has_more_mentions = listing.mentions > conversation.counts.mentions;
        let last_before = conversation.last;
        copy_listing(listing, read_upto, conversation, session);
        let is_later = last_before < conversation.last;

        // It was gone and is listed again, so the user rejoined on another device.
        let was_removed = matches!(conversation.status, ConversationStatus::Removed(_));
        let is_back = was_removed && conversation.listed_at.is_none();
        if is_back {
            conversation.status = ConversationStatus::Listed;
        }

        let was_listed_by_server = conversation.listed_at > Some(LISTED_BY_CACHE);
        conversation.listed_at = Some(last_ticket);
        if is_back && conversations.active_id() == Some(conv) {
            conversations.open(conv, session);
        }

        // A room's first update describes earlier messages. The next server resends everything, and
        // only what the previous one did not know is new.
        let is_first = self.following != Following::Yes || is_awaited;
        let has_changed = was_listed_by_server && (is_later || !is_first);
        // A group conversation is listed by its first message, and again after it was closed.
        let has_appeared = listing.room.is_conversation() && !is_first;
        if has_appeared || has_changed {
            Some(News { conv, is_later, has_more_mentions })
        } else {
            None
        }
    }

    /// Records whether the servers or this session count unread messages.
    pub(crate) fn on_response(
        &mut self,
        following: Following,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.following = following;
        // Requests are resent after a failover, and old responses may arrive first. Only the newest
        // counts.
        let is_requested_again =
            session.pending().any(|(_, purpose)| *purpose == RequestPurpose::Follow);
        if following == Following::Yes && !is_requested_again {
            self.unlist_stale(conversations, session);
            self.unlock_unlisted(conversations, session);
        }
    }

    /// After a complete list, removes the conversations that only an earlier server reported. Those
    /// still loading keep their known counts, and open rooms stay even if this server does not list
    /// them.
    fn unlist_stale(&self, conversations: &mut Conversations, session: &Session) {
        let follow = self.request;
        let me = session.me();
        let awaited = self.awaited.clone();
        conversations.unlist(|conv, conversation| {
            let is_open = matches!(conv, ConversationId::Room(_))
                && conversation.status == ConversationStatus::Open;
            let stays = is_open || awaited.contains(&room_of(*conv, me));
            !stays && conversation.listed_at.is_some_and(|listed_at| listed_at < follow)
        });
    }

    /// Stops showing an open room as private if only an earlier server said so. The room may have
    /// been lost with that server's disk, and the next message would create a public one of the
    /// same name.
    fn unlock_unlisted(&self, conversations: &mut Conversations, session: &Session) {
        let mut unlocked = Vec::new();
        for (conv, conversation) in conversations.iter_mut() {
            let ConversationId::Room(room) = *conv else { continue };
            let is_unlisted =
                conversation.listed_at.is_some_and(|listed_at| listed_at < self.request)
                    && !self.awaited.contains(&room);

            // A message never creates a group conversation.
            if is_unlisted && conversation.join_policy == Door::Invited && !room.is_conversation() {
                conversation.join_policy = Door::Open;
                if let Some(rules) = &mut conversation.rules {
                    rules.door = Door::Open;
                }
                unlocked.push((*conv, conversation.name.clone()));
            }
        }

        for (conv, name) in unlocked {
            let text = tr!(
                "view-room-not-private-here",
                "This server doesn't know {name} as a private room. Anyone may be able to read what you send there now.",
                name
            );
            conversations.show_note(conv, EntryKind::Error, text, session);
        }
    }

    /// Whether a server has sent all unread counts.
    pub(crate) fn knows_all_unread(&self) -> bool {
        self.following != Following::Requested && self.awaited.is_empty()
    }

    /// Whether a server has sent this conversation's unread count.
    pub(crate) fn knows_unread(&self, room: RoomId) -> bool {
        self.following != Following::Requested && !self.awaited.contains(&room)
    }

    /// Subscribes to a room's member list, once per server. If the room was open before, also
    /// requests its topic, because after a long outage only messages are refetched.
    pub(crate) fn watch(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let ConversationId::Room(room) = conv else { return };
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        if conversation.status != ConversationStatus::Open || conversation.watched == self.request {
            return;
        }

        let was_watched = conversation.watched != Ticket::default();
        conversation.watched = self.request;
        session.request_feature(conv, RequestPurpose::Background, &WatchMembers { room });
        if was_watched {
            request_topic_event(conv, session);
        }
    }
}

/// Copies the user's rights, the unread counts and the read position into a conversation.
fn copy_listing(
    listing: &Listing,
    read_upto: &[ReadUpto],
    conversation: &mut Conversation,
    session: &Session,
) {
    if let ConversationKind::Room { door: join_policy, rank, silence: read_only_reason, .. } =
        &listing.with
    {
        conversation.join_policy = *join_policy;
        conversation.rank = Some(*rank);
        conversation.read_only_reason =
            translate_reason(session.client(), read_only_reason, Some(ErrorReason::CannotWrite));
    }

    let last = listing.newest.as_ref().map(|newest| newest.key);
    let counts = &mut conversation.counts;
    counts.unread = listing.unread;
    counts.mentions = listing.mentions;
    counts.first = listing.first_unread;
    counts.newest = last.or(counts.newest);

    conversation.read_upto = read_upto.iter().find(|upto| upto.room == listing.room).cloned();
    conversation.last = conversation.last.max(last);
}

/// Gives a message the nickname and the plain, translated text that a notification shows.
fn for_display(message: LastMessage) -> LastMessage {
    let nick = author_label(message.account, &message.nick);
    let (_, body) = Manner::of(&message.text);
    let text = translate(&summary::from_english(&summary::plain(body)));
    LastMessage { nick, text, ..message }
}
