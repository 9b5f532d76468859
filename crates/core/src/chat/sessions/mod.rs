//! Sessions: what attached clients asked, what they are owed, what they are shown.
//!
//! A session does not know how its client is attached. Its requests are carried out in order; those that read shared
//! state wait until the session's own writes are on the disk, so that the answer to a later request comes after
//! everything its earlier requests caused (program order).
//!
//! Each file says at its top what it decides. Where to look for what:
//!
//! - a client comes and goes: `lifetime`, `door`, `attach`, `welcome`, `missed`, `tokens`; who is here: `here`
//! - names and passwords: `login`, `brake`, `accounts`, `reset`, `claims`, `guests`
//! - a request on its way: it waits (`asks`), is too long or one too many (`size`, `rate`), is carried out (`requests`,
//!   and `turn` if it is a feature's), reads the disk (`reads`), is answered (`answers`, `refuse`)
//! - what it changes: `write`, unless it comes too late (`overtaken`); it counts before it is on the disk (`coming`),
//!   and what follows after that is in `after`
//! - messages: `send`, `mentions`, `recent` (what is known already), `waits` (until they are safe)
//! - rooms: which one is meant (`names`, `expected`), who may what (`allowed`), `making`, `opening`
//! - what clients are shown: lines (`deliver`, `changes`, `pages`), the people of a room (`crowd`), what is new to an
//!   account (`follow`), long lists (`lists`); lines that they have shown: `shown`
//! - what they have yet to take: `owed`, `queue`; after what it comes: `past`; who is looked at again: `due`
//! - links into the cluster, and changes that stand for good: `cluster`; reading the whole disk again: `verify`

pub(super) mod accounts;
pub(super) mod after;
mod allowed;
mod answers;
mod asks;
mod attach;
mod brake;
mod changes;
pub(super) mod claims;
mod cluster;
mod coming;
mod crowd;
mod deliver;
mod door;
mod due;
mod expected;
mod follow;
mod guests;
mod here;
mod lifetime;
pub(super) mod lists;
mod login;
mod making;
mod mentions;
mod missed;
mod names;
mod opening;
mod overtaken;
mod owed;
mod pages;
mod past;
mod queue;
mod rate;
mod reads;
mod recent;
mod refuse;
mod requests;
pub(crate) mod reset;
mod send;
mod shown;
mod size;
pub(super) mod turn;
#[cfg(test)]
mod tests;
mod tokens;
mod verify;
mod waits;
mod welcome;
mod write;

use std::collections::BTreeMap;
use std::time::Duration;

use crate::config::{Config, Limits};
use crate::store::Loaded;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now, Time};
use crate::types::vector::Vector;

use accounts::Credentials;
use asks::Asks;
use attach::Attaching;
use claims::Claim;
use coming::Coming;
use crowd::Crowds;
use door::Door;
use due::Due;
use expected::Knows;
use follow::Followers;
use here::Here;
use owed::Owed;
pub(crate) use pages::PAGE_BYTES_MAX;
use past::Past;
use queue::Told;
use rate::{Bucket, Rates};
use reads::Reads;
use recent::Newest;
use waits::Waits;

/// One attached client.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Session {
    phase: Phase,
    account: AccountId,
    client: Client,
    /// Whether it asked to be told what its account has.
    follows: bool,
    rooms: BTreeMap<RoomId, View>,
    asks: Asks,
    owed: Owed,
    past: Past,
    /// When it said who it is.
    attached_at: Time,
    /// The name it was told to go by.
    nick: String,
    /// The name it asked for, until it is settled who has that.
    claim: Option<Claim>,
    credentials: Credentials,
}

/// How a client came, and what it takes.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Client {
    /// How it came in.
    door: Door,
    /// How it knows rooms.
    knows: Knows,
    /// Whether it takes direct messages.
    direct: bool,
    /// Whether no person reads along: what it is shown still waits for one.
    unattended: bool,
}

/// How far a session is.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// It has not said who it is.
    New,
    /// It has; what it saw elsewhere is fetched, its name written, its backlog read.
    Attaching(Box<Attaching>),
    /// It is shown what happens.
    Live,
    /// It was told to go; nothing more is taken from it.
    Closing,
}

/// A room a session has open.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct View {
    name: String,
    /// When it was opened: a kick after that closes it.
    since: Hlc,
    /// The newest place shown.
    newest: Key,
}

/// All sessions of a server, and what they share.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Sessions {
    all: BTreeMap<SessionId, Session>,
    here: Here,
    /// Bytes of all requests that wait.
    inbox_bytes: usize,
    told: Told,
    reads: Reads,
    newest: Newest,
    followers: Followers,
    pub(crate) crowds: Crowds,
    acks: Waits,
    coming: Coming,
    rates: Rates,
    due: Due,
}

impl Sessions {
    pub(crate) fn new(config: &Config, loaded: &Loaded, now: Now) -> Self {
        let durable: Vector = loaded.logs.iter().map(|log| (log.log, log.upto)).collect();
        let mids_floor = if durable.is_empty() {
            0
        } else {
            now.wall_ms.saturating_add(config.timing.max_skew_ms).saturating_add(1)
        };
        Self {
            all: BTreeMap::new(),
            here: Here::default(),
            inbox_bytes: 0,
            told: Told::default(),
            reads: Reads::new(),
            newest: Newest::new(&config.limits, durable, mids_floor),
            followers: Followers::default(),
            crowds: Crowds::default(),
            acks: Waits::default(),
            coming: Coming::default(),
            rates: Rates::new(&config.limits),
            due: Due::default(),
        }
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = SessionId> + '_ {
        self.all.keys().copied()
    }

    pub(crate) fn len(&self) -> usize {
        self.all.len()
    }

    /// Sessions that have an account: not those that only ask for the status.
    pub(crate) const fn attached(&self) -> usize {
        self.here.attached()
    }

    /// Accounts attached: many sessions of one are one.
    pub(crate) fn accounts(&self) -> usize {
        self.here.accounts()
    }

    /// Up to `most` sessions that can go elsewhere and notice nothing: long enough here, waiting for
    /// nothing, of accounts that are not left alone; first those that asked nothing for longest.
    pub(crate) fn movable(
        &self,
        now: Time,
        settled: Duration,
        left_alone: impl Fn(AccountId) -> bool,
        most: usize,
    ) -> Vec<(SessionId, AccountId)> {
        let is_idle = |(id, session): &(&SessionId, &Session)| {
            session.is_live()
                && now.since(session.attached_at) >= settled
                && session.waits_for_nothing(now)
                && !self.acks.has(**id)
                && !left_alone(session.account)
        };
        let mut idle: Vec<(Time, SessionId, AccountId)> = (self.all.iter().filter(is_idle))
            .map(|(id, session)| (session.asks.last, *id, session.account))
            .collect();
        idle.sort_unstable();
        idle.into_iter().take(most).map(|(_, id, account)| (id, account)).collect()
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        let attaching = self.due.blocked.iter().filter_map(|id| match &self.all.get(id)?.phase {
            Phase::Attaching(attaching) => attaching.deadline(),
            _ => None,
        });
        let parts =
            [self.acks.next_deadline(), self.followers.next_deadline(), self.due.next_deadline()];
        attaching.chain(parts.into_iter().flatten()).min()
    }

    /// The account of a session; of one that has none, a number that is nobody's.
    fn account(&self, id: SessionId) -> AccountId {
        self.all.get(&id).map_or(AccountId::new(0), |session| session.account)
    }

    /// Opens a room in a session, or replaces the view of it; tells whether it was not open.
    fn open(&mut self, id: SessionId, room: RoomId, view: View) -> bool {
        let Some(session) = self.all.get_mut(&id) else { return false };
        self.here.open(room, id);
        session.rooms.insert(room, view).is_none()
    }

    /// Where sessions are: their accounts, and the rooms they have open.
    pub(crate) fn places(&self) -> impl Iterator<Item = (AccountId, Option<RoomId>)> + '_ {
        let attached = self.here.all().map(|(account, _)| (account, None));
        let open = self
            .all
            .values()
            .flat_map(|session| session.rooms.keys().map(|room| (session.account, Some(*room))));
        attached.chain(open)
    }

    /// Nothing waits for a session any more.
    fn forget_all(&mut self, id: SessionId) {
        self.here.expecting.remove(&id);
        self.forget_asked(id);
        if let Some(session) = self.all.get_mut(&id) {
            session.phase = Phase::Closing;
            session.owed.forget_held();
        }
    }

    fn close(&mut self, id: SessionId, room: RoomId) -> Option<View> {
        let view = self.all.get_mut(&id)?.rooms.remove(&room)?;
        self.crowds.unwatch(id, room);
        self.here.close(room, id);
        Some(view)
    }

    pub(crate) fn assert_invariants(&self, limits: &Limits) {
        self.assert_asked(limits);
        self.assert_reads();
        for (id, session) in &self.all {
            session.owed.assert_invariants(limits);
            for room in session.rooms.keys() {
                let there = self.here.rooms.get(room).is_some_and(|ids| ids.contains(id));
                assert!(there, "a room knows who has it open");
            }
        }
        let (answers, lines) = self.untaken();
        assert!(answers <= limits.answers_bytes, "answers of all clients over their bound");
        assert!(lines <= limits.lines_bytes as u64, "lines of all clients over their bound");
        self.here.assert_invariants();
        self.acks.assert_invariants();
        self.followers.assert_invariants();
        let follows = self.all.iter().filter(|(_, session)| session.follows);
        assert!(follows.map(|(id, _)| *id).eq(self.following()), "whoever follows is known");
        self.newest.assert_invariants();
        self.crowds.assert_invariants(&self.here.rooms);
        self.rates.brake.assert_invariants();
    }
}

impl Session {
    fn new(rate: Bucket, now: Time) -> Self {
        Self {
            phase: Phase::New,
            account: AccountId::new(0),
            client: Client {
                door: Door::default(),
                knows: Knows::Ids,
                direct: false,
                unattended: false,
            },
            follows: false,
            rooms: BTreeMap::new(),
            asks: Asks::new(rate, now),
            owed: Owed::default(),
            past: Past::default(),
            attached_at: now,
            nick: String::new(),
            claim: None,
            credentials: Credentials::default(),
        }
    }

    /// Whether nothing that it asked or is owed is under way.
    fn waits_for_nothing(&self, now: Time) -> bool {
        self.asks.is_quiet(now) && self.owed.holds_nothing()
    }

    /// Whether it is shown what happens as it happens.
    fn is_live(&self) -> bool {
        self.phase == Phase::Live
    }
}
