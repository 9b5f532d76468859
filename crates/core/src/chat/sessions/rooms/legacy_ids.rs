//! Room ID translation for first-release clients, which derive a room's ID from its name. If a room
//! was renamed, recreated or spelled differently, their sessions see it under the name that the
//! user typed and the ID derived from that.
//!
//! This is the only place where IDs are translated, both in what such a session receives and in
//! what it requests. It sees each room once: opening a room under a second name closes it under the
//! first.
//!
//! The ID and name under which a session sees a room are called the room's alias.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::chat::Chat;
use crate::chat::sessions::{Session, Sessions};
use crate::io::Output;
use crate::node::Node;
use crate::types::event::Event;
use crate::types::id::{RoomId, SessionId};
use crate::types::time::Key;
use crate::wire::session::{
    ClosedWhy, FEATURES_SINCE, Item, Line, Moved, ROOMS_OPEN_MAX, RoomClosed, Shown,
};

/// The maximum number of aliases per session: one for each open room, and as many again for rooms
/// that it only queried.
const ALIASES_MAX: usize = 2 * ROOMS_OPEN_MAX;

/// How a session identifies rooms.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum RoomAddressing {
    /// By the IDs that the server sends.
    Ids,
    /// By IDs derived from names. The map leads from a room's real ID to the ID and name of its
    /// alias, if it needs one.
    Names(BTreeMap<RoomId, (RoomId, String)>),
}

impl RoomAddressing {
    /// The addressing used by a client of this minor version.
    pub(crate) const fn of(minor: u16) -> Self {
        if minor < FEATURES_SINCE { Self::Names(BTreeMap::new()) } else { Self::Ids }
    }

    fn alias(&self, room: RoomId) -> Option<&(RoomId, String)> {
        match self {
            Self::Ids => None,
            Self::Names(names) => names.get(&room),
        }
    }

    /// The id under which a room is shown.
    fn id(&self, room: RoomId) -> RoomId {
        self.alias(room).map_or(room, |(id, _)| *id)
    }

    fn translate_entry(&self, entry: &mut Line) {
        if let Some((room, _)) = self.alias(entry.event.room) {
            entry.event = Arc::new(Event { room: *room, ..(*entry.event).clone() });
        }
    }

    /// Replaces the room IDs in an item with those that the session expects.
    fn translate(&self, item: &mut Item) {
        if *self == Self::Ids {
            return;
        }
        match item {
            Item::Welcome(welcome) => {
                welcome.rooms.iter_mut().for_each(|room| room.id = self.id(room.id));
                welcome.closed.iter_mut().for_each(|closed| closed.room = self.id(closed.room));
            }
            Item::Sent(sent) => sent.room = self.id(sent.room),
            Item::RoomOpened(opened) => {
                opened.room.id = self.id(opened.room.id);
                opened.lines.iter_mut().for_each(|entry| self.translate_entry(entry));
            }
            Item::RoomClosed(closed) => closed.room = self.id(closed.room),
            Item::Event(Shown { line: entry, .. })
            | Item::Moved(Moved { shown: Shown { line: entry, .. }, .. }) => {
                self.translate_entry(entry);
            }
            Item::Page(page) => page.lines.iter_mut().for_each(|entry| self.translate_entry(entry)),
            Item::Rooms(list) => {
                list.rooms.iter_mut().for_each(|room| room.id = RoomId::public(&room.name));
            }
            Item::Gap(gap) => gap.room = self.id(gap.room),
            Item::Refused(_)
            | Item::Done(_)
            | Item::Replicated(_)
            | Item::Participants(_)
            | Item::Named(_)
            | Item::TopicIs(_)
            | Item::Status(_)
            | Item::Token(_)
            | Item::Leaving(_)
            | Item::Pong(_)
            | Item::Verified(_)
            | Item::Fact(_) => {}
        }
    }
}

impl Session {
    /// Whether its client can decode a [`RawUpdate`](crate::wire::session::RawUpdate), which
    /// first-release clients cannot.
    pub(crate) fn supports_updates(&self) -> bool {
        self.client.addressing == RoomAddressing::Ids
    }

    /// The name that the session sees for a room, if it differs from the room's own.
    pub(crate) fn alias_name(&self, room: RoomId) -> Option<&str> {
        self.client.addressing.alias(room).map(|(_, name)| name.as_str())
    }
}

impl Sessions {
    /// Translates the room IDs in a client's entry references to the real ones.
    pub(crate) fn untranslate(&self, id: SessionId, keys: &[(RoomId, Key)]) -> Vec<(RoomId, Key)> {
        let Some(RoomAddressing::Names(names)) =
            self.all.get(&id).map(|session| &session.client.addressing)
        else {
            return keys.to_vec();
        };

        let real_id = |shown: RoomId| {
            let aliased = names.iter().find(|(_, (alias, _))| *alias == shown);
            aliased.map_or(shown, |(real, _)| *real)
        };
        keys.iter().map(|(room, key)| (real_id(*room), *key)).collect()
    }
}

impl Chat {
    /// Whether a first-release client that uses this name for a room needs no translation.
    fn needs_no_alias(&self, room: RoomId, name: &str) -> bool {
        if self.state.all_have_original_names() && name.is_ascii() {
            return true;
        }
        let yields_id = |name: &str| RoomId::public(name) == room;
        yields_id(name) && self.state.name(room).is_none_or(yields_id)
    }

    /// Records that a session uses this name for a room. An open room keeps the name under which it
    /// was opened.
    pub(crate) fn record_alias(&mut self, id: SessionId, room: RoomId, name: &str) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        if session.client.addressing == RoomAddressing::Ids {
            return;
        }

        let needs_no_alias = self.needs_no_alias(room, name);
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let RoomAddressing::Names(names) = &mut session.client.addressing else { return };
        if session.rooms.contains_key(&room) {
            return;
        }

        if names.len() >= ALIASES_MAX {
            names.retain(|room, _| session.rooms.contains_key(room));
        }

        if needs_no_alias {
            names.remove(&room);
        } else {
            names.insert(room, (RoomId::public(name), name.to_owned()));
        }

        if names.is_empty() {
            self.sessions.index.with_aliases.remove(&id);
        } else {
            self.sessions.index.with_aliases.insert(id);
        }
    }

    /// Prepares to open a room under this name: closes the same room under another name, and
    /// another room under this name.
    pub(crate) fn open_under(&mut self, node: &mut Node, id: SessionId, room: RoomId, name: &str) {
        let legacy_id = RoomId::public(name);
        let Some(session) = self.sessions.all.get(&id) else { return };
        if session.client.addressing == RoomAddressing::Ids
            || (self.state.all_have_original_names() && name.is_ascii())
        {
            return;
        }

        let is_other = |open: &&RoomId| {
            let is_same_room = **open == room;
            let has_same_name = session.client.addressing.id(**open) == legacy_id;
            is_same_room != has_same_name
        };
        let others: Vec<RoomId> = session.rooms.keys().filter(is_other).copied().collect();
        for other in others {
            let Some(view) = self.leave_room(id, other, None) else { continue };
            if other == room {
                let closed = RoomClosed { room, name: view.name, why: ClosedWhy::Left };
                self.deliver_answer(node, vec![id], Item::RoomClosed(closed));
            }
        }
        self.record_alias(id, room, name);
    }

    /// Sends an item to sessions, translating room IDs for those that need it.
    pub(crate) fn output_translated(
        &self,
        node: &mut Node,
        ids: Vec<SessionId>,
        item: Item,
        cost: usize,
    ) {
        // A list of rooms needs translating even without aliases, because it contains rooms that
        // the requester never named.
        let is_list = matches!(item, Item::Rooms(_));
        if self.sessions.index.with_aliases.is_empty() && !is_list {
            node.emit(Output::Deliver { sessions: ids, item: Arc::new(item), cost });
            return;
        }

        let (translated, unchanged): (Vec<SessionId>, Vec<SessionId>) = ids
            .into_iter()
            .partition(|id| is_list || self.sessions.index.with_aliases.contains(id));
        for id in translated {
            let mut item = item.clone();
            if let Some(session) = self.sessions.all.get(&id) {
                session.client.addressing.translate(&mut item);
            }
            node.emit(Output::Deliver { sessions: vec![id], item: Arc::new(item), cost });
        }

        if !unchanged.is_empty() {
            node.emit(Output::Deliver { sessions: unchanged, item: Arc::new(item), cost });
        }
    }
}
