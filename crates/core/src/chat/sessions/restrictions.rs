//! Makes a restriction travel with the messages that rely on it.
//!
//! At a cut-off server, Ann bans Bob from a private room and then writes there. If her client resent only the message to
//! another server, Bob could read it. So until a restriction is replicated, its author's clients get a sealed copy of its
//! event, and so does every client whose message relies on it, or that is in its room when the server is cut off. They
//! present it at their next server first.
//!
//! That server appends the event with its original timestamp. The result is the same as if replication had brought it,
//! so any later decision wins, and it needs no new authorization.

mod kinds;
mod resend;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::is_restricted;
use crate::chat::registers::AUDIT;
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::store::register::{RegisterKey, write_of};
use crate::store::{Batch, Entry, LoadedState};
use crate::types::event::{Change, Event, Kick, Role};
use crate::types::id::{AccountId, Log, Mid, RoomId, SessionId};
use crate::types::time::{Key, Now};
use crate::wire::session::Level;
use chatty_protocol::features::durability::{
    ChangeStatus, Dependents, RESTRICTED_NAMES_MAX, UnreplicatedRestriction,
};
use kinds::RestrictionKind;
use resend::{Contents, WaitingResend};

/// The maximum number of unreplicated restrictions that clients are given.
const RESTRICTIONS_MAX: usize = 1024;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Restrictions {
    /// The restrictions on this disk that are not replicated, by log and sequence number.
    unreplicated: BTreeMap<Log, BTreeMap<u64, Restriction>>,
    waiting: Vec<WaitingResend>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Restriction {
    key: Key,
    /// The register that it writes.
    register: RegisterKey,
    /// Its room, or the cluster's, or that of an account.
    room: RoomId,
    kind: RestrictionKind,
    /// The account that made it, unless that was before the last start.
    author: Option<AccountId>,
    sealed: Option<Vec<u8>>,
    /// The sessions that were given it, and what each was told relies on it.
    holders: BTreeMap<SessionId, BTreeSet<Dependents>>,
}

impl Restriction {
    const fn new(key: Key, register: RegisterKey, room: RoomId, kind: RestrictionKind) -> Self {
        Self { key, register, room, kind, author: None, sealed: None, holders: BTreeMap::new() }
    }

    /// Whether a message in a room that not everyone can read relies on it.
    fn is_relied_on_by(&self, message: &Event) -> bool {
        if self.kind.is_personal {
            return self.room == RoomId::own(message.actor);
        }
        [Dependents::All, Dependents::Room(message.room)].contains(&self.kind.dependents)
    }
}

impl Restrictions {
    /// The state after a start. The events of earlier runs are not in memory, so their restrictions can't be resent.
    pub(crate) fn load(node: &Node, state: &ReplicatedState, loaded: &LoadedState) -> Self {
        let logs = loaded.logs.iter().map(|log| log.log);
        let replicated: BTreeMap<Log, u64> =
            logs.map(|log| (log, node.broadcast.replicated_upto(log))).collect();
        let is_unreplicated =
            |key: &Key| replicated.get(&key.event().log).is_some_and(|upto| *upto < key.seq);

        let mut restrictions = Self::default();
        for (register, value) in &loaded.registers {
            if let Some(key) = value.winner().filter(is_unreplicated)
                && let Some(kind) = RestrictionKind::of(state, register, value)
                && kind.dependents != Dependents::None
                && let RegisterKey::Member(room, _) | RegisterKey::Feature(_, room, _) = register
            {
                restrictions.insert(Restriction::new(key, *register, *room, kind));
            }
        }
        restrictions
    }

    fn insert(&mut self, restriction: Restriction) {
        let key = restriction.key;
        if self.all().count() < RESTRICTIONS_MAX && !key.origin.is_import() {
            self.unreplicated.entry(key.event().log).or_default().insert(key.seq, restriction);
        }
    }

    fn all(&self) -> impl Iterator<Item = &Restriction> {
        self.unreplicated.values().flat_map(BTreeMap::values)
    }

    fn get_mut(&mut self, key: Key) -> Option<&mut Restriction> {
        let of_log = self.unreplicated.get_mut(&key.event().log)?;
        of_log.get_mut(&key.seq).filter(|restriction| restriction.key == key)
    }

    /// Forgets a session that has ended.
    pub(crate) fn forget(&mut self, session: SessionId) {
        self.waiting.retain(|resend| resend.session != session);
        for restriction in self.unreplicated.values_mut().flat_map(BTreeMap::values_mut) {
            restriction.holders.remove(&session);
        }
    }

    pub(crate) fn assert_invariants(&self) {
        assert!(self.all().count() <= RESTRICTIONS_MAX, "restrictions over their bound");
        assert!(self.waiting.len() <= resend::WAITING_MAX, "resends over their bound");
    }
}

/// Records the restrictions in a batch that has been applied, and gives them to the clients that need them.
pub(crate) fn on_persisted(chat: &mut Chat, node: &mut Node, now: Now, batch: &Batch) {
    let mut previous: Option<&Entry> = None;
    for entry in &batch.entries {
        if matches!(entry.event.kind, Change::KIND | Kick::KIND | Role::KIND) {
            record(chat, node, entry, previous);
        }
        if !chat.restrictions.unreplicated.is_empty() && entry.log == node.own_log() {
            hand_over_to_sender(chat, node, &entry.event);
        }
        previous = Some(entry);
    }
    resend::answer_durable(chat, node, now);
}

fn record(chat: &mut Chat, node: &mut Node, entry: &Entry, previous: Option<&Entry>) {
    let Some((register, value)) = write_of(entry.log, &entry.event) else { return };
    let Some(kind) = RestrictionKind::of(&chat.state, &register, &value) else {
        return end_lifted(chat, node, &register);
    };
    let key = entry.event.key(entry.log.origin);
    if node.broadcast.replicated_upto(entry.log) >= key.seq {
        return;
    }

    let sealed = kind.can_be_resent.then(|| {
        // An audit entry directly precedes its action.
        let audit =
            previous.filter(|previous| previous.log == entry.log && is_audit(&previous.event));
        let audit = audit.map(|audit| Event::clone(&audit.event));
        Contents { key, audit, event: Event::clone(&entry.event) }.seal(node)
    });
    let author = Some(entry.event.actor);
    let restriction =
        Restriction { author, sealed, ..Restriction::new(key, register, entry.event.room, kind) };
    chat.restrictions.insert(restriction);

    let sessions: Vec<SessionId> = chat.sessions.index.of(entry.event.actor).collect();
    for session in sessions {
        hand_over(chat, node, session, key, None);
    }
    if node.is_cut_off() {
        let sessions: Vec<SessionId> = chat.sessions.welcomed().collect();
        hand_over_to_members(chat, node, &sessions, &[key]);
    }
}

/// Gives a new session the restrictions that its account has made and that can be resent, as the account's earlier sessions got them.
pub(crate) fn hand_over_to_author(chat: &mut Chat, node: &mut Node, session: SessionId) {
    let author = Some(chat.sessions.account(session));
    let keys: Vec<Key> = chat
        .restrictions
        .all()
        .filter(|restriction| restriction.author == author && restriction.sealed.is_some())
        .map(|restriction| restriction.key)
        .collect();

    for key in keys {
        hand_over(chat, node, session, key, None);
    }
}

/// Gives the clients of a cut-off server the restrictions in their rooms. They are about to move, and their users may have seen
/// a ban and rely on it in their next message.
pub(crate) fn hand_over_before_moving(chat: &mut Chat, node: &mut Node, sessions: &[SessionId]) {
    let keys: Vec<Key> = chat.restrictions.all().map(|restriction| restriction.key).collect();
    hand_over_to_members(chat, node, sessions, &keys);
}

fn hand_over_to_members(chat: &mut Chat, node: &mut Node, sessions: &[SessionId], keys: &[Key]) {
    if bug!(OthersRestrictionStays) {
        return;
    }
    for key in keys {
        let Some(restriction) = chat.restrictions.get_mut(*key) else { continue };
        let room = restriction.room;
        // Anyone can take a suspension or a revocation along. A change that can't be resent would keep them all here.
        let is_for_everyone =
            restriction.kind.dependents == Dependents::All && restriction.sealed.is_some();

        for session in sessions {
            let account = chat.sessions.account(*session);
            if is_for_everyone
                || chat.sessions.has_open(*session, room)
                || chat.state.is_member(room, account)
            {
                hand_over(chat, node, *session, *key, None);
            }
        }
    }
}

fn is_audit(event: &Event) -> bool {
    event.kind == Change::KIND && Change::feature_of(&event.body) == AUDIT
}

/// Gives the sender of a message or an edit the restrictions that it relies on.
fn hand_over_to_sender(chat: &mut Chat, node: &mut Node, event: &Event) {
    let is_resent = event.identity().is_some() || event.annotation().is_some();
    // A room without a name is a direct conversation.
    let is_public =
        chat.state.name(event.room).is_some() && !is_restricted(&chat.state, event.room);
    if !is_resent || is_public || bug!(OthersRestrictionStays) {
        return;
    }

    let in_room = Dependents::Room(event.room);
    let relied_on =
        chat.restrictions.all().filter(|restriction| restriction.is_relied_on_by(event));
    let keys: Vec<Key> = relied_on.map(|restriction| restriction.key).collect();

    let sessions: Vec<SessionId> = chat.sessions.index.of(event.actor).collect();
    for session in sessions {
        keys.iter().for_each(|key| hand_over(chat, node, session, *key, Some(in_room)));
    }
}

/// Tells a session that this server has an unreplicated restriction which the session brought no copy of.
pub(crate) fn confirm(chat: &mut Chat, node: &mut Node, session: SessionId, key: Key) {
    // The client knows which of its messages rely on it.
    hand_over(chat, node, session, key, Some(Dependents::None));
}

/// Gives a session a restriction, unless it is replicated. `dependents` replaces the restriction's own.
fn hand_over(
    chat: &mut Chat,
    node: &mut Node,
    session: SessionId,
    key: Key,
    dependents: Option<Dependents>,
) {
    // Gateways and the HTTP API never resend anything.
    let sessions = &chat.sessions;
    if !sessions.knows_majority(session) || sessions.is_gateway(session) || sessions.is_api(session)
    {
        return;
    }
    let Some(restriction) = chat.restrictions.get_mut(key) else { return };

    let dependents = dependents.unwrap_or(restriction.kind.dependents);
    if restriction.holders.entry(session).or_default().insert(dependents) {
        let mut update = UnreplicatedRestriction::new(key, dependents, restriction.sealed.clone());
        if let Dependents::Room(room) = dependents
            && chat.state.is_member(room, chat.sessions.account(session))
        {
            let names = chat.state.names_leading_to(&BTreeSet::from([room])).into_iter();
            update.room_names = names.map(|(_, name)| name).take(RESTRICTED_NAMES_MAX).collect();
        }
        chat.send_update(node, vec![session], &update);
    }
}

/// Drops the restrictions that have been replicated, and tells their holders.
pub(crate) fn end_replicated(chat: &mut Chat, node: &mut Node) {
    let mut ended = Vec::new();
    chat.restrictions.unreplicated.retain(|log, of_log| {
        let rest = of_log.split_off(&node.broadcast.replicated_upto(*log).saturating_add(1));
        ended.extend(std::mem::replace(of_log, rest).into_values());
        !of_log.is_empty()
    });

    release_holders(chat, node, ended);
}

/// Drops the restrictions in a register that a later write has lifted. If that write were lost, a client would otherwise
/// bring back a ban that its user has undone. The kick that comes with a ban is never lifted, and still travels.
fn end_lifted(chat: &mut Chat, node: &mut Node, register: &RegisterKey) {
    if !matches!(register, RegisterKey::Feature(..)) {
        return;
    }
    let winner = chat.state.winner(register);

    let mut ended = Vec::new();
    chat.restrictions.unreplicated.retain(|_, of_log| {
        let lifted = of_log.extract_if(.., |_, restriction| {
            restriction.register == *register
                && restriction.sealed.is_some()
                && Some(restriction.key) != winner
        });
        ended.extend(lifted.map(|(_, restriction)| restriction));
        !of_log.is_empty()
    });

    release_holders(chat, node, ended);
}

/// Tells clients that they no longer need to carry these restrictions.
fn release_holders(chat: &mut Chat, node: &mut Node, ended: Vec<Restriction>) {
    for Restriction { key, holders, .. } in ended {
        let status = ChangeStatus::new(Mid::default(), key, Some(Level::Replicated));
        chat.send_update(node, holders.into_keys().collect(), &status);
    }
}
