//! Client sessions: request handling, pending responses and message delivery.
//!
//! A session is independent of its client's transport. Its requests are executed in order. Those
//! that read shared state wait until the session's own writes are on disk, so that each response
//! follows all effects of earlier requests (program order).
//!
//! - `connect`: a session's lifecycle, from admission, attach, welcome and catch-up to disconnect,
//!   and its tokens
//! - `auth`: logins, passwords and their throttle, resets, nickname claims and guest expiry
//! - `request`: a request's path through the inbox, size and rate limits, dispatch, disk reads and
//!   writes to its response, and the contexts that features use
//! - `messages`: sending, mentions, deduplication, acknowledgements and marking as shown
//! - `rooms`: resolving room names, authorization, and creating and opening rooms
//! - `delivery`: fan-out, history pages, subscriptions, unread counts, long lists and send queues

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
    /// Whether it follows its account.
    follows: bool,
    rooms: BTreeMap<RoomId, View>,
    asks: Asks,
    owed: Owed,
    past: Past,
    /// When it attached.
    attached_at: Time,
    /// The nickname that it was last sent.
    nick: String,
    /// Its unsettled nickname claim.
    claim: Option<Claim>,
    credentials: Credentials,
}

/// How a client connected, and what it accepts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Client {
    /// Its listener's policy and its address.
    door: Door,
    /// How it identifies rooms.
    knows: Knows,
    /// Whether it receives direct messages.
    direct: bool,
    /// Whether it has no human reader, so that what it receives still counts as unread.
    unattended: bool,
}

/// The stage of a session's lifecycle.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
enum Phase {
    /// It has not attached yet.
    New,
    /// It is attaching: what it saw elsewhere is fetched, its name is written, and its backlog is
    /// read.
    Attaching(Box<Attaching>),
    /// It receives live events.
    Live,
    /// It is being closed, and its requests are ignored.
    Closing,
}

/// A room that a session has open.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct View {
    name: String,
    /// When it was opened. A later kick closes it.
    since: Hlc,
    /// The key of the newest entry delivered.
    newest: Key,
}

/// All sessions of a server, and their shared state.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Sessions {
    all: BTreeMap<SessionId, Session>,
    here: Here,
    /// The total size of all queued requests, in bytes.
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

    /// The number of sessions that have an account, which excludes those that only request the
    /// status.
    pub(crate) const fn attached(&self) -> usize {
        self.here.attached()
    }

    /// The number of distinct attached accounts.
    pub(crate) fn accounts(&self) -> usize {
        self.here.accounts()
    }

    /// Up to `most` sessions that can move to another server unnoticed: attached long enough, idle,
    /// and not exempt. The longest idle come first.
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

    /// A session's account, or an ID that belongs to nobody if it has none.
    fn account(&self, id: SessionId) -> AccountId {
        self.all.get(&id).map_or(AccountId::new(0), |session| session.account)
    }

    /// Opens a room in a session or replaces its state. Returns whether it was newly opened.
    fn open(&mut self, id: SessionId, room: RoomId, view: View) -> bool {
        let Some(session) = self.all.get_mut(&id) else { return false };
        self.here.open(room, id);
        session.rooms.insert(room, view).is_none()
    }

    /// The presence entries of all sessions: their accounts and open rooms.
    pub(crate) fn places(&self) -> impl Iterator<Item = (AccountId, Option<RoomId>)> + '_ {
        let attached = self.here.all().map(|(account, _)| (account, None));
        let open = self
            .all
            .values()
            .flat_map(|session| session.rooms.keys().map(|room| (session.account, Some(*room))));
        attached.chain(open)
    }

    /// Drops a session's pending requests and responses, and marks it as closing.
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

    /// Whether it has no pending requests or responses.
    fn waits_for_nothing(&self, now: Time) -> bool {
        self.asks.is_quiet(now) && self.owed.holds_nothing()
    }

    /// Whether it receives live events.
    fn is_live(&self) -> bool {
        self.phase == Phase::Live
    }
}
