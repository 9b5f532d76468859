//! The client's open rooms and what was delivered in each.
//!
//! A room is *open* while the client receives its timeline entries. This module resolves room
//! names, delivers each entry to the application only once, and marks entries that arrive late.
//!
//! The *cursor* is the client's vector of the events that it has seen. The server regularly sends a
//! *token* that advances the cursor. A newly opened room is unknown to the cursor until the next
//! token, so until then the time of its opening separates new entries from history.

use std::collections::{BTreeMap, BTreeSet};

use crate::features::FeatureUpdate as _;
use crate::features::moderation::removed::{Rejoin, Removed};
use crate::features::timeline::conversations::{ConversationKind, ConversationsUpdate};
use crate::types::event;
use crate::types::id::{AccountId, EventId, RoomId};
use crate::types::strings::name::fold;
use crate::types::time::{Hlc, Key};
use crate::types::vector::Vector;
use crate::wire::session::{
    CloseMode, Line, Mode, Opened, OpenedRoom, RawUpdate, RoomOpened, Target, id_and_name,
};

use super::Client;
use super::dedup::DeliveredSet;
use super::io::ClientEvent;
use super::request::{Answer, ClientRequest, OutgoingRequest};

/// [`Event::kind`](crate::types::event::Event::kind) of a direct message.
pub(super) const KIND_DIRECT: u16 = event::Direct::KIND;
/// The event kind of a name change.
pub(super) const KIND_NICK: u16 = event::Nick::KIND;
/// An entry is late if it is more than this much older than the newest one delivered in its room.
const LATE_MS: u64 = 1000;
/// Until a token covers a room's opening, entries more than this much older than the opening are
/// unrequested history. Two seconds is the maximum clock skew between servers.
const BEFORE_MS: u64 = 2000;
/// The maximum number of closed rooms that are remembered.
const CLOSED_MAX: usize = 256;
/// The maximum number of direct conversations that can be refetched after a gap.
const DIRECTS_MAX: usize = 1024;

/// Whether the cursor applies to a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CursorCoverage {
    /// Not yet, because the room was opened after the newest token.
    Opening,
    /// What the cursor does not cover is new.
    Token,
}

#[derive(Clone, Debug)]
struct Room {
    name: String,
    /// The name that the application used to open it.
    requested_name: String,
    /// When the room was opened.
    since: Hlc,
    mode: Mode,
    cover: CursorCoverage,
    /// The cursor when the room was opened. Events that it covers were delivered only for other
    /// rooms.
    opened_with: Vector,
    seen: DeliveredSet,
    /// The newest entry delivered.
    newest: Option<Key>,
}

impl Room {
    /// Whether an entry predates the opening of the room.
    fn is_before(&self, entry: &Line) -> bool {
        self.cover == CursorCoverage::Opening
            && entry.event.hlc.ms().saturating_add(BEFORE_MS) < self.since.ms()
    }
}

/// The state kept for a closed room.
#[derive(Clone, Debug)]
struct ClosedRoom {
    /// Entries may still be queued for the application, which needs the name for them.
    name: String,
    /// Entries that must not be delivered again if the room is reopened. A message that never left
    /// a dead server is resent by its sender and then has another position.
    seen: DeliveredSet,
}

/// The open and recently closed rooms.
#[derive(Clone, Debug)]
pub(super) struct Rooms {
    open: BTreeMap<RoomId, Room>,
    closed: BTreeMap<RoomId, ClosedRoom>,
    /// Rooms that were closed because the server does not know them, with their names. Until they
    /// are reopened, these names refer to them and not to other rooms that have the same names on
    /// that server.
    unavailable: BTreeMap<RoomId, String>,
    /// Closed rooms that the user cannot simply join again.
    removed: BTreeMap<RoomId, Rejoin>,
    /// The delivered entries that belong to no open room: direct messages and name changes.
    elsewhere: DeliveredSet,
    /// The newest entry delivered in each direct conversation.
    elsewhere_newest: BTreeMap<RoomId, Key>,
    /// The other user of each direct conversation.
    directs: BTreeMap<RoomId, AccountId>,
    /// How many entries each [`DeliveredSet`] remembers.
    remembered: usize,
}

impl Rooms {
    pub(super) fn new(remembered: usize) -> Self {
        Self {
            open: BTreeMap::new(),
            closed: BTreeMap::new(),
            unavailable: BTreeMap::new(),
            removed: BTreeMap::new(),
            elsewhere: DeliveredSet::default(),
            elsewhere_newest: BTreeMap::new(),
            directs: BTreeMap::new(),
            remembered,
        }
    }

    pub(super) fn name(&self, room: RoomId) -> Option<&str> {
        self.open.get(&room).map(|room| room.name.as_str())
    }

    /// The name of an open or recently closed room.
    pub(super) fn known_name(&self, room: RoomId) -> Option<&str> {
        self.name(room).or_else(|| self.closed.get(&room).map(|closed| closed.name.as_str()))
    }

    /// Resolves the application's reference to a room and reduces `room_ref` to the name. The
    /// reference may contain the id of a previously known room: see [`named`](super::named).
    pub(super) fn resolve(&self, room_ref: &mut String) -> Option<RoomId> {
        let (by_id, name) = id_and_name(room_ref);
        if by_id.is_none() {
            return self.find_by_name(name);
        }
        *room_ref = name.to_owned();
        by_id
    }

    /// Finds an open or unavailable room by name.
    fn find_by_name(&self, name: &str) -> Option<RoomId> {
        if let Some((id, _)) = self.open.iter().find(|(_, room)| room.name == name) {
            return Some(*id); // the common case
        }

        // A name that differs only in case is a better match than one that only folds to the same.
        let lowercase = name.to_lowercase();
        let folded = fold(name);
        let mut folded_match = None;
        for (id, room) in &self.open {
            if room.name.to_lowercase() == lowercase {
                return Some(*id);
            }
            if folded_match.is_none() && fold(&room.name) == folded {
                folded_match = Some(*id);
            }
        }
        if folded_match.is_some() {
            return folded_match;
        }

        let (id, _) = self.unavailable.iter().find(|(_, name)| fold(name) == folded)?;
        Some(*id)
    }

    /// Records that an open room was closed because the server does not know it.
    pub(super) fn mark_unavailable(&mut self, room: RoomId, name: String) {
        if self.unavailable.len() >= CLOSED_MAX {
            self.unavailable.pop_first();
        }
        self.unavailable.insert(room, name);
    }

    /// Records that a room was reopened or never will be.
    pub(super) fn clear_unavailable(&mut self, room: RoomId) {
        self.unavailable.remove(&room);
    }

    /// Resolves a name to a room, also trying the names that the application used to open rooms.
    pub(super) fn id_of(&self, name: &str) -> RoomId {
        if let Some(id) = self.find_by_name(name) {
            return id;
        }

        let folded = fold(name);
        match self.open.iter().find(|(_, room)| fold(&room.requested_name) == folded) {
            Some((id, _)) => *id,
            None => RoomId::public(name),
        }
    }

    /// Records removals and room renames, so that the next attach uses the new names.
    pub(super) fn on_update(&mut self, update: &RawUpdate) {
        if let Some(Removed { room, rejoin }) = Removed::read(update) {
            if self.removed.len() >= CLOSED_MAX {
                self.removed.pop_first();
            }
            self.removed.insert(room, rejoin);
        }

        for conversation in ConversationsUpdate::read(update).unwrap_or_default().conversations {
            if let ConversationKind::Room { name, .. } = conversation.with
                && let Some(room) = self.open.get_mut(&conversation.room)
            {
                room.name = name;
            }
        }
    }

    /// The open rooms, as listed in an attach.
    pub(super) fn opened(&self) -> Vec<Opened> {
        let opened = |room: &Room| Opened { room: room.name.clone(), since: room.since };
        self.open.values().map(opened).collect()
    }

    /// Applies the rooms of a `Welcome`. Returns requests that first close the rooms that the
    /// server opened unexpectedly, then reopen the missing ones. This server's clock reads
    /// `clock_ms`, and the last one's was `ahead_ms` ahead of it.
    pub(super) fn welcome(
        &mut self,
        rooms: &[OpenedRoom],
        clock_ms: u64,
        ahead_ms: u64,
    ) -> Vec<(RoomId, ClientRequest)> {
        for opened in rooms {
            let Some(room) = self.open.get_mut(&opened.id) else { continue };

            // If a fast clock has dated the opening, the entries since then would pass for history.
            let was_ahead = room.since.ms() > clock_ms.saturating_add(BEFORE_MS);
            let corrected = Hlc::at_ms(room.since.ms().saturating_sub(ahead_ms));
            room.since = if was_ahead { opened.since.min(corrected) } else { opened.since };
            room.name.clone_from(&opened.name);
        }

        let mut requests = Vec::new();
        for unexpected in rooms.iter().filter(|room| !self.open.contains_key(&room.id)) {
            let close =
                ClientRequest::Close { room: unexpected.name.clone(), mode: CloseMode::Keep };
            requests.push((unexpected.id, close));
        }

        let welcomed: BTreeSet<RoomId> = rooms.iter().map(|room| room.id).collect();
        for (id, missing) in self.open.iter().filter(|(id, _)| !welcomed.contains(id)) {
            let open =
                ClientRequest::Open { room: missing.name.clone(), last: 0, mode: missing.mode };
            requests.push((*id, open));
        }
        requests
    }

    /// Records that a token covers everything delivered before it.
    pub(super) fn covered(&mut self) {
        for room in self.open.values_mut() {
            room.cover = CursorCoverage::Token;
        }
    }

    /// Closes a room, and returns whether it was open.
    pub(super) fn close(&mut self, room: RoomId) -> bool {
        let Some(Room { name, seen, .. }) = self.open.remove(&room) else { return false };
        if self.closed.len() >= CLOSED_MAX {
            self.closed.pop_first();
        }
        self.closed.insert(room, ClosedRoom { name, seen });
        true
    }

    /// Drops a room once its close request is answered. The request used the name if the id was
    /// unknown then.
    pub(super) fn done(&mut self, legacy_request: &ClientRequest, room: Option<RoomId>) {
        if let ClientRequest::Close { room: name, mode: CloseMode::Leave | CloseMode::Keep } =
            legacy_request
        {
            self.close(room.unwrap_or_else(|| self.id_of(name)));
        }
    }

    /// Remembers the other user of a direct conversation, for [`Self::target`].
    pub(super) fn note_direct(&mut self, room: RoomId, other: AccountId) {
        if self.directs.len() >= DIRECTS_MAX && !self.directs.contains_key(&room) {
            self.directs.pop_first();
        }
        self.directs.insert(room, other);
    }

    /// The conversation to refetch after a gap.
    pub(super) fn target(&self, room: RoomId) -> Option<Target> {
        match self.open.get(&room) {
            Some(open) => Some(Target::Room(open.name.clone())),
            None => self.directs.get(&room).copied().map(Target::Account),
        }
    }

    /// Whether the client has the entry or does not need it.
    pub(super) fn has(&self, entry: &Line, cursor: &Vector) -> bool {
        let covered = cursor.covers(entry.key().event());
        match self.open.get(&entry.event.room) {
            // Before the first token the cursor knows nothing of this room.
            Some(room) if room.cover == CursorCoverage::Opening => room.is_before(entry),
            _ => covered,
        }
    }

    /// Whether `cursor` shows that an entry was delivered since its room was opened. This works
    /// even after the entry's id has been forgotten.
    pub(super) fn was_delivered(&self, room: RoomId, event: EventId, cursor: &Vector) -> bool {
        let before = self.open.get(&room).is_some_and(|room| room.opened_with.covers(event));
        cursor.covers(event) && !before
    }

    /// Records an entry and returns the event to deliver, if it is new. A timestamp beyond
    /// `horizon_ms` comes from a wrong clock, and makes no other entry late.
    pub(super) fn deliver(
        &mut self,
        entry: Line,
        horizon_ms: u64,
        cursor: &Vector,
    ) -> Option<ClientEvent> {
        let key = entry.key();
        let Some(room) = self.open.get_mut(&entry.event.room) else {
            if matches!(entry.event.kind, KIND_DIRECT | KIND_NICK) {
                return self.deliver_outside_rooms(entry, horizon_ms, cursor);
            }
            // The entry was in flight when its room was closed.
            return None;
        };

        if room.is_before(&entry) {
            return None;
        }
        let is_new = room.seen.insert(&entry, self.remembered, cursor);
        if !is_new {
            return None;
        }

        // A clock that is far ahead would make all other entries late, as would one that was
        // trusted until it was corrected.
        room.newest.take_if(|newest| newest.hlc.ms() > horizon_ms);
        let late = is_late(room.newest, key);
        if key.hlc.ms() <= horizon_ms && room.newest.is_none_or(|newest| newest < key) {
            room.newest = Some(key);
        }
        Some(ClientEvent::Line { line: entry, late })
    }

    /// Like [`Self::deliver`], for a direct message or a name change.
    fn deliver_outside_rooms(
        &mut self,
        entry: Line,
        horizon_ms: u64,
        cursor: &Vector,
    ) -> Option<ClientEvent> {
        if !self.elsewhere.insert(&entry, self.remembered, cursor) {
            return None;
        }
        if entry.event.kind != KIND_DIRECT {
            return Some(ClientEvent::Line { line: entry, late: false });
        }

        let room = entry.event.room;
        let key = entry.key();
        let newest = self.elsewhere_newest.get(&room).copied();
        let newest = newest.filter(|newest| newest.hlc.ms() <= horizon_ms);
        let late = is_late(newest, key);

        if key.hlc.ms() <= horizon_ms && newest.is_none_or(|newest| newest < key) {
            if self.elsewhere_newest.len() >= DIRECTS_MAX && newest.is_none() {
                self.elsewhere_newest.pop_first();
            }
            self.elsewhere_newest.insert(room, key);
        }
        Some(ClientEvent::Direct { line: entry, late })
    }

    /// Records that the server has opened a room. The entries in its response count as delivered.
    fn opened_now(&mut self, opened: &RoomOpened, mode: Mode, cursor: &Vector) {
        self.clear_unavailable(opened.room.id);
        self.removed.remove(&opened.room.id);

        let closed = &mut self.closed;
        let room = self.open.entry(opened.room.id).or_insert_with(|| Room {
            name: opened.room.name.clone(),
            requested_name: String::new(),
            since: opened.room.since,
            mode,
            cover: CursorCoverage::Opening,
            opened_with: cursor.clone(),
            seen: closed.remove(&opened.room.id).map(|closed| closed.seen).unwrap_or_default(),
            newest: None,
        });

        room.name.clone_from(&opened.room.name);
        room.since = opened.room.since;
        room.mode = mode;

        for entry in &opened.lines {
            room.seen.insert(entry, self.remembered, cursor);
            room.newest = room.newest.max(Some(entry.key()));
        }
    }
}

fn is_late(newest: Option<Key>, key: Key) -> bool {
    newest.is_some_and(|newest| key.hlc.ms().saturating_add(LATE_MS) < newest.hlc.ms())
}

impl Client {
    /// Whether the user could join a room again at the time when it was closed for them.
    pub fn rejoin(&self, room: RoomId) -> Rejoin {
        self.rooms.removed.get(&room).copied().unwrap_or_default()
    }

    pub(super) fn on_room_opened(&mut self, opened: RoomOpened) {
        let room = self.requests.room_of(opened.request);
        let is_open = room.is_some_and(|room| self.rooms.name(room).is_some());
        let taken = self.requests.take(opened.request);

        // An internal request has no ticket. It may only reopen a room that the application has
        // open.
        let wanted = taken.filter(|(ticket, _)| ticket.is_some() || is_open);
        let Some((ticket, outgoing)) = wanted else {
            return self.close_abandoned_room(opened.room);
        };

        let (mode, requested) = match outgoing {
            OutgoingRequest::Query(ClientRequest::Open { mode, room, .. })
            | OutgoingRequest::Change(ClientRequest::Open { mode, room, .. }, _) => (mode, room),
            // A feature request can open a room too, for example by accepting an invitation.
            OutgoingRequest::Feature { .. } => (Mode::Join, String::new()),
            _ => (Mode::Watch, String::new()),
        };

        self.rooms.opened_now(&opened, mode, &self.base);
        if let Some(room) = self.rooms.open.get_mut(&opened.room.id) {
            room.requested_name = requested;
        }
        if let Some(ticket) = ticket {
            self.emit(ClientEvent::Answered { ticket, answer: Answer::Opened(opened) });
        }
    }

    /// Closes a room that the server has opened for an abandoned request, unless another pending
    /// request opens it.
    fn close_abandoned_room(&mut self, room: OpenedRoom) {
        if self.requests.opens(room.id, |name| self.rooms.id_of(name)) {
            return;
        }

        let request = self.request_id();
        let close = ClientRequest::Close { room: room.name, mode: CloseMode::Keep };
        self.requests.submit_internal(request, close, room.id);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::types::event::{Event, Rank};
    use crate::types::id::{Log, Mid, Origin, RequestId};

    const ROOM: RoomId = RoomId::new(1);
    const MS: u64 = 1_700_000_000_000;
    const LATER: u64 = u64::MAX;

    fn timeline_entry(seq: u64, at: u64, room: RoomId, kind: u16) -> Line {
        let event = Event {
            seq,
            hlc: Hlc::at_ms(MS + at),
            wall_ms: MS + at,
            room,
            actor: AccountId::new(1),
            mid: Mid::at(MS + at, seq.into()),
            kind,
            body: Vec::new(),
        };
        Line { origin: Origin::new(1), event: Arc::new(event) }
    }

    fn open(rooms: &mut Rooms, room: RoomId, since: u64) {
        let opened = OpenedRoom {
            id: room,
            name: format!("room {}", room.bits()),
            since: Hlc::at_ms(MS + since),
            topic: String::new(),
        };
        let opened = RoomOpened {
            request: RequestId(1),
            room: opened,
            lines: Vec::new(),
            complete: true,
            unreachable: Vec::new(),
        };
        rooms.opened_now(&opened, Mode::Join, &Vector::new());
    }

    fn deliver(rooms: &mut Rooms, entry: Line) -> Option<&'static str> {
        deliver_within(rooms, entry, LATER)
    }

    fn deliver_within(rooms: &mut Rooms, entry: Line, horizon: u64) -> Option<&'static str> {
        rooms.deliver(entry, horizon, &Vector::new()).map(|event| match event {
            ClientEvent::Line { late: false, .. } => "line",
            ClientEvent::Line { late: true, .. } => "late line",
            ClientEvent::Direct { late: false, .. } => "direct",
            ClientEvent::Direct { late: true, .. } => "late direct",
            other => panic!("{other:?}"),
        })
    }

    #[test]
    fn direct_messages_are_deduplicated_and_late_per_conversation() {
        let mut rooms = Rooms::new(100);
        let direct = |seq, at| timeline_entry(seq, at, ROOM, KIND_DIRECT);
        assert_eq!(deliver(&mut rooms, direct(1, 5000)), Some("direct"));
        assert_eq!(deliver(&mut rooms, direct(1, 5000)), None);
        assert_eq!(deliver(&mut rooms, direct(2, 4000)), Some("direct"), "a second is not late");
        assert_eq!(deliver(&mut rooms, direct(3, 3999)), Some("late direct"));
        assert_eq!(deliver(&mut rooms, direct(4, 9000)), Some("direct"));
        assert_eq!(deliver(&mut rooms, direct(5, 5000)), Some("late direct"));
        assert_eq!(
            deliver(&mut rooms, timeline_entry(6, 0, RoomId::new(2), KIND_DIRECT)),
            Some("direct")
        );
        // A timestamp beyond the maximum clock skew makes nothing late.
        assert_eq!(deliver_within(&mut rooms, direct(7, 20_000), MS + 19_999), Some("direct"));
        assert_eq!(deliver(&mut rooms, direct(8, 10_000)), Some("direct"));
        assert_eq!(deliver_within(&mut rooms, direct(9, 20_000), MS + 20_000), Some("direct"));
        assert_eq!(deliver(&mut rooms, direct(10, 10_000)), Some("late direct"));
        assert_eq!(deliver(&mut rooms, timeline_entry(11, 0, ROOM, KIND_NICK)), Some("line"));
        assert_eq!(
            deliver(&mut rooms, timeline_entry(12, 0, ROOM, 2)),
            None,
            "a room that is not open"
        );
    }

    #[test]
    fn lateness_is_relative_to_newest_entry_in_room() {
        let mut rooms = Rooms::new(100);
        open(&mut rooms, ROOM, 0);
        assert_eq!(deliver(&mut rooms, timeline_entry(1, 1000, ROOM, 2)), Some("line"));
        assert_eq!(deliver(&mut rooms, timeline_entry(2, 3000, ROOM, 2)), Some("line"));
        assert_eq!(
            deliver(&mut rooms, timeline_entry(3, 2000, ROOM, 2)),
            Some("line"),
            "a second is not late"
        );
        assert_eq!(deliver(&mut rooms, timeline_entry(4, 1999, ROOM, 2)), Some("late line"));
    }

    #[test]
    fn corrected_clock_makes_nothing_late() {
        for (room, kind) in [(ROOM, 2), (RoomId::new(2), KIND_DIRECT)] {
            let mut rooms = Rooms::new(100);
            open(&mut rooms, ROOM, 0);
            let mut is_late = |seq, at, clock| {
                let reported = deliver_within(
                    &mut rooms,
                    timeline_entry(seq, at, room, kind),
                    MS + clock + 2000,
                );
                reported.map(|reported| reported.starts_with("late"))
            };
            assert_eq!(is_late(8, 2000, 0), Some(false));
            assert_eq!(is_late(9, 999, 0), Some(true), "as far ahead as clocks may be it counts");
            assert_eq!(is_late(1, 600_000, 600_000), Some(false));
            assert_eq!(is_late(2, 10_000, 10_000), Some(false), "the clock is right again");
            assert_eq!(is_late(3, 8999, 11_000), Some(true));
        }
    }

    #[test]
    fn conversations_remembered_are_bounded() {
        let mut rooms = Rooms::new(100_000);
        for n in 1..=DIRECTS_MAX as u64 + 5 {
            let room = RoomId::new(n.into());
            deliver(&mut rooms, timeline_entry(n, n, room, KIND_DIRECT));
            deliver(&mut rooms, timeline_entry(100_000 + n, n + 1, room, KIND_DIRECT));
            rooms.note_direct(room, AccountId::new(n.into()));
            rooms.note_direct(room, AccountId::new(n.into()));
        }
        assert_eq!((rooms.elsewhere_newest.len(), rooms.directs.len()), (DIRECTS_MAX, DIRECTS_MAX));
        assert_eq!(rooms.target(RoomId::new(1)), None);
        let last = RoomId::new(DIRECTS_MAX as u128 + 5);
        assert_eq!(rooms.target(last), Some(Target::Account(AccountId::new(last.bits()))));
        // A known conversation evicts nothing.
        rooms.note_direct(last, AccountId::new(7));
        assert_eq!(rooms.directs.len(), DIRECTS_MAX);
        assert_eq!(rooms.target(last), Some(Target::Account(AccountId::new(7))));
    }

    #[test]
    fn what_came_before_a_room_was_opened_is_history() {
        let mut rooms = Rooms::new(100);
        open(&mut rooms, ROOM, 10_000);
        let covered: Vector = [(Log::of(Origin::new(1)), 5)].into_iter().collect();
        let has = |rooms: &Rooms, seq, at| rooms.has(&timeline_entry(seq, at, ROOM, 2), &covered);
        assert_eq!(deliver(&mut rooms, timeline_entry(1, 7999, ROOM, 2)), None);
        assert_eq!(
            deliver(&mut rooms, timeline_entry(2, 8000, ROOM, 2)),
            Some("line"),
            "clocks may differ"
        );
        // Before the first token only the opening time counts. After it, only the cursor does.
        assert_eq!((has(&rooms, 3, 9000), has(&rooms, 9, 7000)), (false, true));
        rooms.covered();
        assert_eq!((has(&rooms, 3, 9000), has(&rooms, 9, 7000)), (true, false));
        assert_eq!(deliver(&mut rooms, timeline_entry(9, 6999, ROOM, 2)), Some("late line"));
    }

    #[test]
    fn reopened_room_does_not_redeliver() {
        let mut rooms = Rooms::new(100);
        open(&mut rooms, ROOM, 1);
        let first = timeline_entry(3, 5, ROOM, 2);
        assert_eq!(deliver(&mut rooms, first.clone()), Some("line"));
        assert!(rooms.close(ROOM));
        open(&mut rooms, ROOM, 8);
        // Its server died, and it was resent to another.
        let event = Event { seq: 7, hlc: Hlc::at_ms(MS + 9), ..(*first.event).clone() };
        let again = Line { origin: Origin::new(2), event: Arc::new(event) };
        assert_eq!(deliver(&mut rooms, again), None);
        assert_eq!(deliver(&mut rooms, timeline_entry(4, 9, ROOM, 2)), Some("line"));
        assert_eq!(rooms.closed.len(), 0);
    }

    #[test]
    fn rooms_missing_from_welcome_are_reopened() {
        let mut rooms = Rooms::new(100);
        open(&mut rooms, ROOM, 1);
        open(&mut rooms, RoomId::new(2), 2);
        let opened = OpenedRoom {
            id: ROOM,
            name: "Lobby".into(),
            since: Hlc::at_ms(MS + 9),
            topic: String::new(),
        };
        let missing = rooms.welcome(&[opened], MS, 0);
        let anew = ClientRequest::Open { room: "room 2".into(), last: 0, mode: Mode::Join };
        assert_eq!(missing, [(RoomId::new(2), anew)]);
        assert_eq!(rooms.name(ROOM), Some("Lobby"));
        assert_eq!(rooms.opened()[0].since, Hlc::at_ms(MS + 9));
    }

    #[test]
    fn room_resolves_by_current_and_requested_name() {
        use crate::features::room::policy::Door;
        use crate::features::timeline::conversations::Conversation;
        let mut rooms = Rooms::new(100);
        open(&mut rooms, ROOM, 1);
        rooms.open.get_mut(&ROOM).unwrap().requested_name = "tea".into();
        assert_eq!(["TEA", "soup"].map(|name| rooms.id_of(name)), [ROOM, RoomId::public("soup")]);
        let join_policy = Door::Open;
        let rank = Rank::Member;
        let silence = String::new();
        let with = ConversationKind::Room { name: "soup".into(), door: join_policy, rank, silence };
        let unread = 0;
        let mentions = 0;
        let first_unread = None;
        let newest = None;
        let update = Conversation { room: ROOM, with, unread, mentions, first_unread, newest };
        rooms.on_update(
            &ConversationsUpdate { conversations: vec![update], ..ConversationsUpdate::default() }
                .to_raw(),
        );
        assert_eq!((rooms.id_of("Soup"), rooms.name(ROOM)), (ROOM, Some("soup")));
    }

    #[test]
    fn names_of_closed_rooms_are_remembered_and_bounded() {
        let mut rooms = Rooms::new(100);
        for n in 1..=CLOSED_MAX as u128 + 1 {
            open(&mut rooms, RoomId::new(n), 1);
            assert!(rooms.close(RoomId::new(n)));
        }
        assert!(!rooms.close(ROOM));
        assert_eq!(rooms.closed.len(), CLOSED_MAX);
        assert_eq!((rooms.known_name(ROOM), rooms.name(RoomId::new(2))), (None, None));
        assert_eq!(rooms.known_name(RoomId::new(2)), Some("room 2"));
        let lobby = RoomId::public("lobby");
        open(&mut rooms, lobby, 1);
        let nick = "bob".to_string();
        let role = ClientRequest::Role { room: "lobby".into(), nick, rank: Rank::Op };
        rooms.done(&role, Some(lobby));
        assert!(rooms.name(lobby).is_some());
        rooms.done(&ClientRequest::Close { room: "lobby".into(), mode: CloseMode::Keep }, None);
        assert!(rooms.name(lobby).is_none());
    }

    #[test]
    fn unavailable_room_keeps_its_name_until_reopened() {
        let mut rooms = Rooms::new(100);
        for n in 0..=CLOSED_MAX as u128 {
            rooms.mark_unavailable(RoomId::new(n), format!("room {n}"));
        }
        let meant = ["room 0", "room 1", "room 2"].map(|name| rooms.id_of(name));
        assert_eq!(meant, [RoomId::public("room 0"), ROOM, RoomId::new(2)], "one too many");
        open(&mut rooms, ROOM, 1);
        assert!(rooms.close(ROOM));
        assert_eq!(rooms.id_of("room 1"), RoomId::public("room 1"));
    }
}
