//! The unreplicated restrictions, such as bans, that this account made or its messages rely on.
//!
//! A new server must have each of them before it gets anything else, or it would show a message to the user who was just
//! banned. Most can be resent. The others, and all if either server is too old, keep the client from choosing a server that lacks
//! them. If it has to move to one, the messages that rely on them are held back.

use std::collections::{BTreeMap, BTreeSet};

use super::io::{ClientEvent, Failure};
use super::journal::{Journal, restriction_end_notes, restriction_notes};
use super::outbox::{Destination, RejectedMessage};
use super::request::OutgoingRequest;
use super::rooms::Rooms;
use super::{Client, Phase};
use crate::bugs::bug;
use crate::features::Feature;
use crate::features::durability::{
    Dependents, ResendRestriction, RestrictedRoomNames, UnreplicatedRestriction, WatchChange,
    WatchRestriction,
};
use crate::features::timeline::annotations::EditMessage;
use crate::features::timeline::plans::ScheduleMessage;
use crate::text;
use crate::types::event::Kick;
use crate::types::id::{Mid, Origin, RequestId, RoomId};
use crate::types::strings::name::fold;
use crate::types::time::{Key, Time};
use crate::types::vector::Vector;
use crate::wire::session::{
    CHANGE_STATUS_SINCE, Code, Level, Line, MAJORITY_SINCE, Target, id_and_name,
};

/// The maximum number of restrictions, twice what one server hands out. One more replaces the oldest.
pub(super) const RESTRICTIONS_MAX: usize = 2048;

#[derive(Clone, Debug, Default)]
pub(super) struct Restrictions {
    all: BTreeMap<Key, Restriction>,
    /// Whether the new server has yet to be sent anything but restrictions.
    is_arriving: bool,
    /// The destinations of the new messages that were refused since then. One refusal answers for all restrictions.
    refused_on_arrival: Vec<Destination>,
    /// The restrictions in the journal, with what it says relies on each, and the names of that room.
    journaled: BTreeMap<Key, BTreeSet<(Dependents, Vec<String>)>>,
}

#[derive(Clone, Debug, Default)]
struct Restriction {
    dependents: BTreeSet<Dependents>,
    /// The folded names that led to the rooms among those at the server that handed it over, as far as it has given them.
    room_names: BTreeMap<RoomId, Vec<String>>,
    /// The folded names that lead to those rooms at the current server.
    names_at_server: BTreeMap<RoomId, Vec<String>>,
    sealed: Option<Vec<u8>>,
    state: State,
    /// Whether a new message has failed because the restriction is missing. The user then knows, and later ones are their choice.
    has_asked: bool,
}

/// Whether the current server has a restriction.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Present,
    /// It will have once this request is done.
    Resending(RequestId),
    /// This request asks whether the restriction has been replicated after all.
    Checking(RequestId),
    /// It doesn't, so these stored messages are held back.
    Missing(BTreeSet<Mid>),
}

impl Restriction {
    fn has_dependents(&self) -> bool {
        self.dependents.iter().any(|dependents| *dependents != Dependents::None)
    }

    fn holds_messages_back(&self) -> bool {
        matches!(&self.state, State::Missing(held) if !held.is_empty())
    }

    /// Whether a new message would go to a room that needs it. Its `room` is unknown if that is not open.
    fn is_needed_by(&self, rooms: &Rooms, to: &Target, room: Option<RoomId>) -> bool {
        self.dependents.iter().any(|dependents| match (dependents, room) {
            (Dependents::None, _) => false,
            (Dependents::Room(restricted), Some(room)) => room == *restricted,
            (Dependents::Room(restricted), None) => self.may_lead_to(rooms, to, *restricted),
            (Dependents::All, _) => true,
        })
    }

    /// Whether the current server may take a target for this room.
    fn may_lead_to(&self, rooms: &Rooms, to: &Target, room: RoomId) -> bool {
        let handed_over = self.room_names.get(&room).into_iter().flatten().cloned();
        let known: Vec<String> = handed_over.chain(rooms.known_name(room).map(fold)).collect();
        if known.is_empty() {
            return true;
        }

        let Some(name) = to.room_name() else { return false };
        match self.names_at_server.get(&room) {
            Some(names) => names.contains(&fold(name)),
            // The server is too old or lacks the room. A room's first name still leads to it after a rename.
            None => known.contains(&fold(name)) || RoomId::public(name) == room,
        }
    }

    /// Whether a user may mean a new message for a room that needs it. They may know the room by a name that leads elsewhere
    /// at the current server.
    fn may_be_meant(&self, rooms: &Rooms, to: &Target, room: Option<RoomId>) -> bool {
        let name = to.room_name().filter(|_| room.is_none()).map(fold);
        let is_known_name =
            self.room_names.values().flatten().any(|known| Some(known) == name.as_ref());
        is_known_name || self.is_needed_by(rooms, to, room)
    }

    /// Whether a message that went to an earlier server may rely on it. Its room's first name was valid there too.
    fn may_be_relied_on(&self, rooms: &Rooms, to: &Target, room: Option<RoomId>) -> bool {
        let first_named = to.room_name().filter(|_| room.is_none()).map(RoomId::public);
        first_named.is_some_and(|room| self.dependents.contains(&Dependents::Room(room)))
            || self.may_be_meant(rooms, to, room)
    }

    /// Records that a message was refused, so that the user's next one to that destination is their choice.
    fn note_refusal(&mut self, rooms: &Rooms, to: &Target, room: Option<RoomId>) {
        if self.is_needed_by(rooms, to, room) {
            self.has_asked = true;
            return;
        }

        // The name leads elsewhere now. The user has yet to be asked about the room itself, under its name at this server.
        let Some(refused) = to.room_name().map(fold) else { return };
        for (room, known) in &mut self.room_names {
            known.retain(|name| *name != refused);
            if known.is_empty() {
                known.extend(self.names_at_server.get(room).into_iter().flatten().cloned());
            }
        }
    }

    fn dependent_rooms(&self) -> Vec<RoomId> {
        let rooms = self.dependents.iter().filter_map(|dependents| match dependents {
            Dependents::Room(room) => Some(*room),
            Dependents::None | Dependents::All => None,
        });
        rooms.collect()
    }

    /// The update that would tell another client about it and these dependents.
    fn to_update(&self, key: Key, dependents: Dependents) -> UnreplicatedRestriction {
        let room_names = self.names_of(dependents);
        UnreplicatedRestriction { key, dependents, sealed: self.sealed.clone(), room_names }
    }

    fn names_of(&self, dependents: Dependents) -> Vec<String> {
        match dependents {
            Dependents::Room(room) => self.room_names.get(&room).cloned().unwrap_or_default(),
            Dependents::None | Dependents::All => Vec::new(),
        }
    }

    const fn request(&self) -> Option<RequestId> {
        match self.state {
            State::Resending(request) | State::Checking(request) => Some(request),
            State::Present | State::Missing(_) => None,
        }
    }
}

impl Restrictions {
    /// The restrictions that an earlier run has left in its journal.
    pub(super) fn restore(journal: &Journal) -> Self {
        let mut restrictions = Self::default();
        for restriction in journal.restrictions() {
            restrictions
                .journaled
                .entry(restriction.key)
                .or_default()
                .insert((restriction.dependents, restriction.room_names.clone()));
            restrictions.insert(restriction);
        }
        restrictions
    }

    pub(super) fn clear(&mut self) {
        self.all.clear();
    }

    /// The restrictions at the current server that messages rely on and that can't be resent. The client moves by choice only
    /// to a server that has them.
    pub(super) fn needed_elsewhere(&self) -> Vector {
        let needed = self.all.iter().filter(|(_, restriction)| {
            restriction.state == State::Present
                && restriction.sealed.is_none()
                && restriction.has_dependents()
                && !bug!(MovesDespiteAccessChange)
        });
        needed.map(|(key, _)| (key.event().log, key.seq)).collect()
    }

    pub(super) fn is_any_missing(&self) -> bool {
        self.all.values().any(|restriction| matches!(restriction.state, State::Missing(_)))
    }

    /// Whether a request can be sent now.
    pub(super) fn allows(&self, request: RequestId) -> bool {
        !self.is_arriving || self.key_of(request).is_some()
    }

    pub(super) const fn is_arriving(&self) -> bool {
        self.is_arriving
    }

    fn key_of(&self, request: RequestId) -> Option<Key> {
        let mut all = self.all.iter();
        all.find(|(_, restriction)| restriction.request() == Some(request)).map(|(key, _)| *key)
    }

    /// Records a restriction that the current server has.
    pub(super) fn insert(&mut self, update: UnreplicatedRestriction) {
        let restriction = self.merge(update);
        if matches!(restriction.state, State::Resending(_) | State::Checking(_)) {
            restriction.state = State::Present;
        }
    }

    pub(super) fn set_names(&mut self, update: &RestrictedRoomNames) {
        let Some(restriction) = self.all.get_mut(&update.key) else { return };

        restriction.names_at_server.clear();
        for (room, name) in &update.names {
            restriction.names_at_server.entry(*room).or_default().push(fold(name));
        }
    }

    /// Adds to what is known about a restriction.
    fn merge(&mut self, update: UnreplicatedRestriction) -> &mut Restriction {
        let UnreplicatedRestriction { key, dependents, sealed, room_names } = update;
        if self.all.len() >= RESTRICTIONS_MAX && !self.all.contains_key(&key) {
            self.all.pop_first();
        }

        let restriction = self.all.entry(key).or_default();
        restriction.dependents.insert(dependents);
        if let Dependents::Room(room) = dependents
            && !room_names.is_empty()
        {
            restriction.room_names.insert(room, room_names.iter().map(|name| fold(name)).collect());
        }

        // A server that has restarted can't seal it again.
        restriction.sealed = sealed.or(restriction.sealed.take());
        restriction
    }
}

impl Client {
    /// Records a change that may be a restriction, if the server is too old to say so.
    pub(super) fn assume_restriction(&mut self, key: Key, dependents: Dependents) {
        let is_old =
            matches!(&self.phase, Phase::Attached(session) if session.minor < MAJORITY_SINCE);
        if is_old && dependents != Dependents::None {
            self.restrictions.insert(UnreplicatedRestriction::new(key, dependents, None));
        }
    }

    /// Records a kick that this client is shown, if the server is too old to hand it over. A ban comes with a kick too.
    pub(super) fn note_kick(&mut self, now: Time, entry: &Line) {
        let Phase::Attached(session) = &self.phase else { return };
        let is_old = (CHANGE_STATUS_SINCE..MAJORITY_SINCE).contains(&session.minor);
        if !is_old || entry.event.kind != Kick::KIND {
            return;
        }

        self.assume_restriction(entry.key(), Dependents::Room(entry.event.room));
        self.ask_first(&WatchChange::new(Mid::default(), entry.key()));
        self.pump(now);
    }

    /// Brings the restrictions to a new server, which runs as `origin` and lacks the events that `stale` counts.
    pub(super) fn resume_restrictions(
        &mut self,
        minor: u16,
        origin: Origin,
        stale: &[(Origin, u64)],
    ) {
        self.restrictions.is_arriving = true;
        self.restrictions.refused_on_arrival.clear();
        if bug!(RestrictionNotResent) {
            self.restrictions.clear();
        }

        let keys: Vec<Key> = self.restrictions.all.keys().copied().collect();
        for key in keys {
            // The server has fetched what the cursor covers, apart from the newest events that it says it lacks.
            let lacked = stale.iter().find(|(log, _)| *log == key.origin).map_or(0, |(_, n)| *n);
            let fetched = self.cursor.upto(key.event().log).saturating_sub(lacked);
            self.bring_restriction(key, minor, key.origin == origin || fetched >= key.seq);
        }
    }

    /// The restrictions that this client carries, for [`Self::adopt_journal`] in another one.
    #[doc(hidden)]
    pub fn carried_restrictions(&self) -> Journal {
        let mut journal = Journal::default();
        for (key, restriction) in &self.restrictions.all {
            for dependents in &restriction.dependents {
                journal.add_restriction(restriction.to_update(*key, *dependents));
            }
        }
        journal
    }

    /// Takes over the restrictions of a client that has ended, along with its messages.
    pub(super) fn adopt_restrictions(&mut self, journal: &Journal) {
        // The server hands a restriction over once, so one that this client holds must not be resent to it.
        let keys = journal.restrictions().map(|restriction| restriction.key);
        let keys: BTreeSet<Key> =
            keys.filter(|key| !self.restrictions.all.contains_key(key)).collect();
        journal.restrictions().for_each(|restriction| _ = self.restrictions.merge(restriction));

        let Phase::Attached(session) = &self.phase else { return };
        let minor = session.minor;
        for key in keys {
            self.restrictions.is_arriving = true;
            self.bring_restriction(key, minor, false);
        }
    }

    /// Makes sure that a server of version `minor` has a restriction, and that it reports when that is replicated.
    fn bring_restriction(&mut self, key: Key, minor: u16, is_present: bool) {
        let Some(restriction) = self.restrictions.all.get(&key).cloned() else { return };
        let rooms = restriction.dependent_rooms();
        let can_watch = minor >= CHANGE_STATUS_SINCE;
        let sealed = restriction.sealed.filter(|_| minor >= MAJORITY_SINCE);

        let state = match (restriction.state, sealed) {
            _ if is_present => State::Present,
            (_, Some(sealed)) => State::Resending(self.ask_first(&ResendRestriction { sealed })),
            (State::Missing(held), None) => {
                self.outbox.hold_back(&held);
                State::Missing(held)
            }
            (_, None) if can_watch => State::Checking(self.watch_restriction(key, &rooms, minor)),
            (_, None) => return self.on_restriction_missing(key),
        };
        if can_watch && matches!(state, State::Present | State::Missing(_)) {
            self.watch_restriction(key, &rooms, minor);
        }
        self.restrictions.all.entry(key).and_modify(|restriction| restriction.state = state);
    }

    /// Asks a server of version `minor` for a restriction's status, and for the names of its rooms if it can give them.
    fn watch_restriction(&mut self, key: Key, rooms: &[RoomId], minor: u16) -> RequestId {
        if minor >= MAJORITY_SINCE {
            self.ask_first(&WatchRestriction::new(key, rooms.to_vec()))
        } else {
            self.ask_first(&WatchChange::new(Mid::default(), key))
        }
    }

    /// Brings the journal's restrictions up to date. After a restart, the client may first reach a server that lacks them,
    /// while its user still relies on them.
    pub(super) fn journal_restrictions(&mut self) {
        let Restrictions { all, journaled, .. } = &mut self.restrictions;

        for (key, _) in journaled.extract_if(.., |key, _| !all.contains_key(key)) {
            self.outbox.add_notes(restriction_end_notes(key));
        }

        for (key, restriction) in all {
            let recorded = journaled.entry(*key).or_default();
            for dependents in &restriction.dependents {
                if recorded.insert((*dependents, restriction.names_of(*dependents))) {
                    let update = restriction.to_update(*key, *dependents);
                    self.outbox.add_notes(restriction_notes(&update));
                }
            }
        }
    }

    fn ask_first<F: Feature>(&mut self, feature: &F) -> RequestId {
        let id = self.request_id();
        let request = OutgoingRequest::feature(feature, Mid::default());
        self.requests.insert(id, None, request, None, None);
        id
    }

    /// Goes on with everything else, once it is clear which restrictions the new server has.
    pub(super) fn finish_arriving(&mut self, now: Time, minor: u16) {
        let restrictions = &mut self.restrictions;
        if restrictions.is_arriving && restrictions.all.values().all(|one| one.request().is_none())
        {
            restrictions.is_arriving = false;
            restrictions.refused_on_arrival.clear();
            self.resume_changes(now, minor);
        }
    }

    /// Handles the `Done` of any request.
    pub(super) fn on_restriction_done(&mut self, request: RequestId) {
        let Some(key) = self.restrictions.key_of(request) else { return };
        let Some(restriction) = self.restrictions.all.get(&key) else { return };
        if restriction.state != State::Resending(request) {
            return;
        }

        // The server has handed over its own event for the restriction, unless that is replicated already.
        self.restrictions.all.remove(&key);
    }

    /// Handles the permanent rejection of any request.
    pub(super) fn on_restriction_refused(&mut self, request: RequestId) {
        if let Some(key) = self.restrictions.key_of(request) {
            self.on_restriction_missing(key);
        }
    }

    /// Handles the status of any change.
    pub(super) fn on_restriction_status(&mut self, key: Key, level: Option<Level>) {
        let Some(restriction) = self.restrictions.all.get(&key) else { return };
        match (level, &restriction.state) {
            (Some(Level::Stored), State::Checking(_)) => self.on_restriction_missing(key),
            (Some(Level::Replicated), _) => {
                // A message can rely on several restrictions.
                let held = self.remove_restriction(key);
                let is_still_held = |mid: &Mid| {
                    let mut states = self.restrictions.all.values().map(|other| &other.state);
                    states.any(|state| matches!(state, State::Missing(held) if held.contains(mid)))
                };
                self.outbox.release_held(held.into_iter().filter(|mid| !is_still_held(mid)));
            }
            _ => {}
        }
    }

    /// Lets the user decide about the messages that relied on a restriction which no server has any more.
    pub(super) fn on_restriction_lost(&mut self, key: Key) {
        let Some(restriction) = self.restrictions.all.get_mut(&key) else { return };
        let State::Missing(held) = &mut restriction.state else {
            self.restrictions.all.remove(&key);
            return;
        };
        let held = std::mem::take(held);

        // The user may not be looking, so they are still asked about their next message.
        if restriction.has_asked {
            self.restrictions.all.remove(&key);
        }
        self.fail_dependents(held);
    }

    /// Refuses the first new message that relies on a missing restriction, because its user may think that it is in force.
    pub(super) fn check_restrictions(
        &mut self,
        to: &Target,
        room: Option<RoomId>,
    ) -> Result<(), Failure> {
        let mut must_ask = false;
        self.restrictions.all.retain(|_, restriction| {
            let State::Missing(held) = &restriction.state else { return true };
            let holds_messages = !held.is_empty();
            if !restriction.has_asked && restriction.may_be_meant(&self.rooms, to, room) {
                restriction.note_refusal(&self.rooms, to, room);
                must_ask = true;
            }
            holds_messages || !restriction.has_asked
        });

        if must_ask {
            return Err(Failure::Refused(Code::Conflict, self.held_back_reason()));
        }
        Ok(())
    }

    /// Applies [`Self::check_restrictions`] to the other requests that publish a text.
    pub(super) fn check_pending_texts(&mut self) {
        if self.restrictions.is_arriving || !self.restrictions.is_any_missing() {
            return;
        }

        let edits = self.requests.of_feature::<EditMessage>().into_iter();
        let edits = edits
            .map(|(request, edit)| (request, Target::Room(String::new()), Some(edit.message.room)));
        let scheduled = self.requests.of_feature::<ScheduleMessage>().into_iter();
        let scheduled = scheduled.map(|(request, message)| match message.to {
            Target::Room(room_ref) => {
                let (room, name) = id_and_name(&room_ref);
                (request, Target::Room(name.to_owned()), room)
            }
            user => (request, user, None),
        });

        let topics = self.requests.topic_changes().into_iter();
        let topics = topics.map(|(request, name, room)| (request, Target::Room(name), room));

        for (request, to, room) in edits.chain(scheduled).chain(topics) {
            let may_be_applied = self.requests.may_be_applied(request);
            if self.check_restrictions(&to, room).is_err()
                && let Some((Some(ticket), _)) = self.requests.take(request)
            {
                let failure =
                    Failure::refused(Code::Conflict, self.held_back_reason(), may_be_applied);
                self.fail(ticket, failure, None);
            }
        }
    }

    /// Returns the messages that were held back for it.
    fn remove_restriction(&mut self, key: Key) -> BTreeSet<Mid> {
        match self.restrictions.all.remove(&key).map(|restriction| restriction.state) {
            Some(State::Missing(held)) => held,
            _ => BTreeSet::new(),
        }
    }

    /// Keeps the messages that rely on a restriction from the current server. The stored ones reach it by replication
    /// together with the restriction, so they only wait. The user decides about the others.
    fn on_restriction_missing(&mut self, key: Key) {
        let Some(mut restriction) = self.restrictions.all.remove(&key) else { return };
        if bug!(DependentMessageResent) {
            return;
        }
        let rooms = &self.rooms;
        let (stored, unanswered) = self
            .outbox
            .stored_and_unanswered(|to, room| restriction.may_be_relied_on(rooms, to, room));
        let drafts =
            self.outbox.remove_drafts(|to, room| restriction.may_be_meant(rooms, to, room));

        // The failure of a message from an earlier run doesn't ask the user, who may not be looking.
        let mut unanswered_tickets =
            unanswered.iter().filter_map(|mid| self.outbox.ticket_of(*mid));
        restriction.has_asked = unanswered_tickets.any(|ticket| !ticket.is_restored());

        let refused = &mut self.restrictions.refused_on_arrival;
        let new_drafts = drafts.iter().filter(|(ticket, _)| !ticket.is_restored());
        refused.extend(new_drafts.map(|(_, destination)| destination.clone()));
        for Destination { to, room } in refused {
            restriction.note_refusal(rooms, to, *room);
        }

        for (ticket, _) in drafts {
            let failure = Failure::Refused(Code::Conflict, self.held_back_reason());
            self.emit(ClientEvent::Failed { ticket, failure });
        }
        self.fail_dependents(unanswered);

        // Several restrictions may be missing. The user is told once.
        let is_news = !stored.is_empty()
            && !self.restrictions.all.values().any(Restriction::holds_messages_back);
        self.outbox.hold_back(&stored);
        if is_news {
            self.notify(text!(
                "messages-held-back",
                "a recent ban or change of access is not in force until your last server is back; the \
                 messages that you sent after it will only be delivered then"
            ));
        }
        if !stored.is_empty() || (restriction.has_dependents() && !restriction.has_asked) {
            restriction.state = State::Missing(stored);
            self.restrictions.all.insert(key, restriction);
        }
    }

    fn fail_dependents(&mut self, messages: BTreeSet<Mid>) {
        for mid in messages {
            let Some(RejectedMessage { ticket, maybe_accepted, .. }) = self.outbox.abandon(mid)
            else {
                continue;
            };
            let failure = Failure::refused(Code::Conflict, self.held_back_reason(), maybe_accepted);
            self.emit(ClientEvent::Failed { ticket, failure });
        }
    }

    fn held_back_reason(&mut self) -> String {
        self.texts.note(text!(
            "message-held-back",
            "a recent ban or change of access is not in force on this server; check who can read this \
             before you send it again"
        ))
    }
}
