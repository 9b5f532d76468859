//! The offline cache: copies of the conversation list, the members, full names and the latest
//! messages, to show while there is no server. It watches the client's events and emits
//! [`CacheWrite`]s, which the front end applies to its storage.
//!
//! The cache is only for display. The client state machine never sees it, so it moves no cursor,
//! and its entries are never marked as read. Nothing is stored before a server has sent the
//! conversation list and the cluster's policy.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use chatty_protocol::client::{Answer, ClientEvent, Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::account::favourites::Favourites;
use chatty_protocol::features::account::push::NotifyAllRooms;
use chatty_protocol::features::account::settings::Settings;
use chatty_protocol::features::admin::chat_name::ChatInfo;
use chatty_protocol::features::admin::external::ExternalStatus;
use chatty_protocol::features::admin::identities::OwnIdentities;
use chatty_protocol::features::admin::offline::OfflinePolicy;
use chatty_protocol::features::members::member_list::MembersUpdate;
use chatty_protocol::features::profiles::ProfileList;
use chatty_protocol::features::timeline::activity::ActivityUpdate;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::compare::ChangedRanges;
use chatty_protocol::features::timeline::conversations::ConversationsUpdate;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{ACTIVITY_SINCE, Code, Line, RawUpdate};
use chatty_protocol::time::Time;
use chatty_protocol::types::message::MessageUpdate;

use crate::attention::items::Items;
use crate::conversations::Conversations;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::follower::Follower;
use crate::model::ConversationId;
use crate::offline::CacheWrite;
use crate::offline::pages::{CachedPage, Pages};
use crate::offline::records::{
    LIST_KEY, List, Listing, NAMES_KEY, Record, RoomDetails, details_key, page_key,
};
use crate::people::profiles::{Profiles, StoredName};
use crate::rooms::described_by;
use crate::session::Session;

/// The `listed_at` of a conversation that was restored from the cache. It precedes every server's
/// list, so the first such list replaces it.
pub(crate) const LISTED_BY_CACHE: Ticket = Ticket(0);

/// How many of the most recent conversations are in the stored list.
const LISTED_MAX: usize = 2000;
/// How many of those conversations also have their messages stored.
const PAGES_MAX: usize = 200;
/// The delay before changes are stored. Removals are stored at once.
const SAVE_DELAY: Duration = Duration::from_secs(1);
/// The updates that are stored with the list.
const STORED_UPDATES: [u16; 6] = [
    NotifyAllRooms::NUMBER,
    Favourites::NUMBER,
    Settings::NUMBER,
    ChatInfo::NUMBER,
    OwnIdentities::NUMBER,
    ExternalStatus::NUMBER,
];

/// What has happened to the cache's content, from the least to the most urgent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Change {
    /// There are more messages or other unread counts, or a server has confirmed the content.
    Addition,
    /// Something has a newer version, such as an edited message.
    Replacement,
    /// Something may have to disappear from storage, such as a deleted message.
    Removal,
}

impl Change {
    const fn removal_if(is_removal: bool, otherwise: Self) -> Self {
        if is_removal { Self::Removal } else { otherwise }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Cache {
    pages: Pages,
    /// The latest of each of [`STORED_UPDATES`].
    updates: BTreeMap<u16, RawUpdate>,
    /// The latest update of each kind that describes a room, such as whether it is archived.
    room_updates: BTreeMap<(RoomId, u16), RawUpdate>,
    /// The rooms whose members or topic have changed since they were stored.
    unsaved_rooms: BTreeSet<ConversationId>,
    /// The full names that this run has stored.
    names: Vec<StoredName>,
    /// See [`OfflinePolicy::days`].
    days: u32,
    /// When the next save is due, or `None` if nothing has changed.
    save_at: Option<Time>,
    /// The conversations of the last [`CacheWrite::Retain`], or `None` if the next save must send
    /// one in any case.
    retained: Option<BTreeSet<ConversationId>>,
    /// Whether the current server has sent the list and the policy.
    is_ready: bool,
    /// The writes of the latest input, until the front end takes them.
    writes: VecDeque<CacheWrite>,
}

impl Cache {
    /// Lists the stored conversations. Returns the cache and the stored updates.
    pub(crate) fn restore(
        stored: &[Vec<u8>],
        profiles: &mut Profiles,
        conversations: &mut Conversations,
        session: &mut Session,
    ) -> (Self, Vec<RawUpdate>) {
        let records = stored.iter().filter_map(|bytes| Record::decode(bytes));
        let (mut lists, others): (Vec<_>, Vec<_>) =
            records.partition(|record| matches!(record, Record::List(_)));
        let mut cache = Self::default();
        let Some(Record::List(list)) = lists.pop() else { return (cache, Vec::new()) };
        session.assume_account(list.account);

        for listing in list.conversations {
            let conv = listing.id.clone().into();
            // The stored list can be older than the closing.
            if !conversations.closed().contains(&conv) {
                listing.restore(conversations.get_or_insert(conv, ""));
            }
        }

        for record in others {
            match record {
                Record::Page { conv, lines, has_older, extent } => {
                    let page = CachedPage::stored(lines, has_older, extent);
                    cache.pages.all.insert(conv.into(), page);
                }
                Record::EarlierPage(conv, lines, has_older) => {
                    cache.pages.all.insert(conv.into(), CachedPage::stored(lines, has_older, None));
                }
                Record::Room(conv, details) => {
                    if let Some(conversation) = conversations.get_mut(&conv.into()) {
                        details.restore(conversation);
                    }
                }
                Record::Names(names) => profiles.restore(names),
                Record::List(_) | Record::EarlierNames => {}
            }
        }
        (cache, list.updates)
    }

    /// A conversation's messages, oldest first, and whether it has older ones.
    pub(crate) fn page(&self, conv: ConversationId) -> Option<(&[Line], bool)> {
        self.pages.all.get(&conv).map(|page| (page.lines.as_slice(), page.has_older))
    }

    pub(crate) fn deadline(&self) -> Option<Time> {
        let save_at = if self.is_ready { self.save_at } else { None };
        save_at.into_iter().chain(self.pages.deadline()).min()
    }

    pub(crate) fn poll_write(&mut self) -> Option<CacheWrite> {
        self.writes.pop_front()
    }

    /// Forgets everything, here and in storage.
    pub(crate) fn clear(&mut self) {
        self.pages = Pages::default();
        self.unsaved_rooms = BTreeSet::new();
        self.names = Vec::new();
        self.retained = None;
        self.writes = [CacheWrite::Retain(Vec::new())].into();
    }

    /// Notes that a conversation has changed in a way that no update may report.
    pub(crate) fn mark_outdated(&mut self, conv: ConversationId) {
        self.pages.mark_outdated(conv);
    }

    /// Removes a conversation's messages, here and in storage.
    pub(crate) fn discard(&mut self, conv: ConversationId, session: &Session) {
        self.pages.discard(conv);
        self.on_change(Change::Removal, session);
    }

    /// Schedules a save, unless an earlier one is already scheduled.
    fn on_change(&mut self, change: Change, session: &Session) {
        // A `Retain` must precede every write that drops something from a record.
        if change != Change::Addition {
            self.retained = None;
        }

        let delay = match change {
            Change::Addition | Change::Replacement => SAVE_DELAY,
            Change::Removal => Duration::ZERO,
        };
        let at = session.now() + delay;
        self.save_at = Some(self.save_at.map_or(at, |before| before.min(at)));
    }

    pub(crate) fn on_event(&mut self, event: &ClientEvent, session: &mut Session) {
        let change = match event {
            ClientEvent::Attached(_) => {
                // An older server can't say whether the cluster allows a cache.
                let knows_policy = session.server_minor() >= Some(ACTIVITY_SINCE);
                self.days = if knows_policy { OfflinePolicy::default().days } else { 0 };
                self.updates.clear();
                self.room_updates.clear();
                self.pages.on_attached(session.now());
                Change::Removal
            }
            ClientEvent::Line { line, .. } | ClientEvent::Direct { line, .. } => {
                let Some(conv) = session.conversation_of(line) else { return };
                if line.identity().is_some() {
                    self.pages.on_message(conv, line);
                    Change::Addition
                } else {
                    self.unsaved_rooms.insert(conv);
                    Change::Replacement
                }
            }
            ClientEvent::Answered { answer: Answer::Opened(opened), .. } => {
                return self.pages.on_opened(ConversationId::Room(opened.room.id));
            }
            ClientEvent::Answered { ticket, answer } => {
                return self.on_response(*ticket, Ok(answer), session);
            }
            ClientEvent::Failed { ticket, failure } => {
                return self.on_response(*ticket, Err(failure), session);
            }
            ClientEvent::RoomClosed(_) => Change::Removal,
            // The device was logged out, or the account was suspended or deleted.
            ClientEvent::Ended(Some(Failure::Refused(Code::BadToken | Code::Forbidden, _))) => {
                return self.clear();
            }
            _ => return,
        };
        self.on_change(change, session);
    }

    pub(crate) fn remove_message(
        &mut self,
        conv: ConversationId,
        message: Identity,
        session: &Session,
    ) {
        self.pages.remove_message(conv, message);
        self.on_change(Change::Removal, session);
    }

    fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        session: &mut Session,
    ) {
        if let Some(change) = self.pages.on_response(ticket, response, session) {
            self.on_change(change, session);
        }
    }

    pub(crate) fn on_update(
        &mut self,
        update: &RawUpdate,
        conversations: &Conversations,
        session: &Session,
    ) {
        let change = if STORED_UPDATES.contains(&update.number) {
            self.updates.insert(update.number, update.clone());
            Change::removal_if(update.number == ExternalStatus::NUMBER, Change::Replacement)
        } else if let Some(room) = described_by(update) {
            self.room_updates.insert((room, update.number), update.clone());
            Change::Replacement
        } else if let Some(policy) = OfflinePolicy::read(update) {
            let has_changed = self.days != policy.days;
            self.days = policy.days;
            if has_changed && self.is_ready {
                // Everything is stored again with the new expiry.
                self.clear();
            }
            Change::Removal
        } else if let Some(list) = ConversationsUpdate::read(update) {
            self.room_updates.retain(|(room, _), _| !list.gone.contains(room));
            Change::removal_if(!list.gone.is_empty(), Change::Addition)
        } else if let Some(result) = ChangedRanges::read(update) {
            return self.pages.on_compared(result);
        } else if update.number == ActivityUpdate::NUMBER {
            Change::Addition
        } else if let Some(list) = ProfileList::read(update) {
            let is_deleted = list.profiles.iter().any(|profile| profile.is_deleted);
            Change::removal_if(is_deleted, Change::Replacement)
        } else if let Some(members) = MembersUpdate::read(update) {
            self.unsaved_rooms.insert(ConversationId::Room(members.room));
            Change::Addition
        } else if let Some(changed) = MessageUpdate::read(update) {
            let Some(conv) = conversations.in_room(changed.message.room, session) else { return };
            self.pages.on_update(conv, &changed);
            Change::removal_if(changed.annotations.is_deleted, Change::Replacement)
        } else if let Some(MessagesStale { room, erased, .. }) = MessagesStale::read(update) {
            let affected = match room {
                Some(room) => conversations.in_room(room, session).into_iter().collect::<Vec<_>>(),
                None => self.pages.all.keys().copied().collect(),
            };
            for conv in affected {
                self.pages.mark_outdated(conv);
            }
            if let Some(account) = erased {
                self.pages.erase(account);
            }
            Change::Removal
        } else {
            return;
        };
        self.on_change(change, session);
    }

    /// Stores what has changed and requests the next page, as far as those are due.
    pub(crate) fn advance(
        &mut self,
        items: &Items,
        profiles: &Profiles,
        follower: &Follower,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        self.is_ready = session.client().server().is_some() && !follower.is_waiting();
        if !self.is_ready {
            return self.pages.suspend();
        }
        if self.save_at.take_if(|at| *at <= session.now()).is_some() {
            self.save(items, profiles, conversations, session);
        }
        self.pages.request_next(conversations, session);
    }

    /// Queues the writes for the list and for everything else that has changed.
    fn save(
        &mut self,
        items: &Items,
        profiles: &Profiles,
        conversations: &Conversations,
        session: &Session,
    ) {
        if self.days == 0 {
            return self.clear();
        }

        let listed = most_recent(conversations);
        let shown = listed.iter().filter(|(conv, _)| session.imported.shown_in(**conv).is_none());
        let cached: Vec<_> = shown.take(PAGES_MAX).map(|(conv, _)| **conv).collect();
        self.pages.track(&cached, conversations);

        let names = profiles.stored_names();
        let cached: BTreeSet<_> = cached.into_iter().collect();
        self.retain_records(&cached, &names);

        let mut records = vec![self.list_record(&listed, items, conversations, session)];
        if names != self.names && !names.is_empty() {
            records.push(Record::Names(names.clone()));
        }
        self.names = names;
        self.take_unsaved(&cached, conversations, &mut records);

        self.writes.extend(records.iter().map(|record| CacheWrite::Put {
            key: record.key(),
            bytes: record.encode(),
            days: self.days,
        }));
    }

    /// Has the front end delete all records but the list, the names and those of the `cached`
    /// conversations. Does nothing if the last such write still applies.
    fn retain_records(&mut self, cached: &BTreeSet<ConversationId>, names: &[StoredName]) {
        if self.retained.as_ref() == Some(cached) && names.is_empty() == self.names.is_empty() {
            return;
        }

        let keys = cached.iter().flat_map(|conv| [page_key(*conv), details_key(*conv)]);
        let names_key = if names.is_empty() { None } else { Some(NAMES_KEY.to_owned()) };
        let keys = keys.chain(names_key).chain([LIST_KEY.to_owned()]);
        self.writes.push_back(CacheWrite::Retain(keys.collect()));
        self.retained = Some(cached.clone());
    }

    fn list_record(
        &self,
        listed: &[(&ConversationId, &Conversation)],
        items: &Items,
        conversations: &Conversations,
        session: &Session,
    ) -> Record {
        let mut updates: Vec<RawUpdate> = self.updates.values().cloned().collect();
        for ((room, _), update) in &self.room_updates {
            if conversations.get(&ConversationId::Room(*room)).is_some_and(is_member) {
                updates.push(update.clone());
            }
        }

        let listings = listed
            .iter()
            .map(|(conv, conversation)| Listing::of(**conv, conversation, items, session));
        Record::List(List { account: session.me(), updates, conversations: listings.collect() })
    }

    /// Adds the pages and room details that have changed to `records`, and marks them as saved.
    fn take_unsaved(
        &mut self,
        cached: &BTreeSet<ConversationId>,
        conversations: &Conversations,
        records: &mut Vec<Record>,
    ) {
        for (conv, page) in &mut self.pages.all {
            if std::mem::take(&mut page.is_unsaved) {
                records.push(Record::Page {
                    conv: (*conv).into(),
                    lines: page.lines.clone(),
                    has_older: page.has_older,
                    extent: page.extent,
                });
            }
        }

        for conv in std::mem::take(&mut self.unsaved_rooms) {
            if cached.contains(&conv)
                && let Some(room) = conversations.get(&conv)
            {
                records.push(Record::Room(conv.into(), RoomDetails::of(room)));
            }
        }
    }
}

/// Whether a conversation is in the account's list, and the user was not removed from it.
fn is_member(conversation: &Conversation) -> bool {
    conversation.listed_at.is_some()
        && !matches!(conversation.status, ConversationStatus::Removed(_))
}

/// The conversations for the stored list: the active one, then those with the latest messages.
fn most_recent(conversations: &Conversations) -> Vec<(&ConversationId, &Conversation)> {
    let mut listed: Vec<_> =
        conversations.iter().filter(|(_, conversation)| is_member(conversation)).collect();
    listed.sort_by_key(|(conv, conversation)| {
        let is_active = conversations.active_id() == Some(**conv);
        let last = conversation.last.or(conversation.counts.newest);
        Reverse((is_active, last))
    });
    listed.truncate(LISTED_MAX);
    listed
}
