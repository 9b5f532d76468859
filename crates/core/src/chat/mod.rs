//! The chat layer, which interprets events as rooms, users and sessions. It knows nothing of
//! replication: it has [`crate::node`] write events, and is told what has been persisted.

pub mod access;
pub(crate) mod accounts;
pub(crate) mod addresses;
mod aways;
pub(crate) mod balance;
pub mod features;
pub(crate) mod invitations;
mod lately;
mod latest_accounts;
mod listeners;
pub(crate) mod marks;
mod names;
pub mod presence;
mod register_kinds;
pub(crate) mod retention;
pub mod rooms;
pub(crate) mod sessions;
pub(crate) mod tails;
mod withheld;
pub(crate) mod words;

use std::time::Duration;

use crate::config::{Config, Limits};
use crate::node::Node;
use crate::store::{Batch, Committed, Loaded, Outcome, Rows};
use crate::types::id::{ReadToken, SessionId};
use crate::types::time::{Now, Time};
use crate::wire::frame::Word;
use crate::wire::session::{Item, Moving};

use addresses::Addresses;
use aways::Aways;
use balance::Balance;
use invitations::Invitations;
use lately::Lately;
use listeners::Listeners;
use marks::Marks;
use presence::Presence;
use retention::Retaining;
use rooms::Rooms;
use sessions::Sessions;
use tails::Tails;
use withheld::Withheld;

/// A server's state of rooms and users, and its client sessions.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Chat {
    pub(crate) rooms: Rooms,
    pub(crate) presence: Presence,
    pub(crate) aways: Aways,
    pub(crate) lately: Lately,
    pub(crate) sessions: Sessions,
    pub(crate) retaining: Retaining,
    pub(crate) balance: Balance,
    pub(crate) tails: Tails,
    pub(crate) marks: Marks,
    pub(crate) withheld: Withheld,
    pub(crate) addresses: Addresses,
    pub(crate) invitations: Invitations,
    pub(crate) listeners: Listeners,
    /// The cluster's public addresses: its `chatty://…/#…` URL and those of its web apps.
    pub(crate) places: Vec<String>,
    /// Ephemeral events to broadcast at the end of the tick.
    pub(crate) words: Vec<Word>,
}

impl Chat {
    /// Builds the state from what was loaded from disk.
    pub(crate) fn new(config: &Config, loaded: &Loaded, now: Now) -> Self {
        let rooms = Rooms::load(loaded);
        Self {
            invitations: Invitations::of(&rooms),
            rooms,
            presence: Presence::default(),
            aways: Aways::default(),
            lately: Lately::default(),
            sessions: Sessions::new(config, loaded, now),
            retaining: Retaining::new(config.timing.floor_period, now),
            balance: Balance::default(),
            tails: Tails::load(loaded),
            marks: Marks::default(),
            withheld: Withheld::load(loaded),
            addresses: Addresses::default(),
            listeners: Listeners::default(),
            places: Vec::new(),
            words: Vec::new(),
        }
    }

    pub(crate) fn handle_timeout(&mut self, node: &mut Node, now: Now) {
        self.retention_timeout(node, now);
        self.sessions_timeout(node, now);
        self.follow_timeout(node, now);
        self.balance(node, now);
        self.crowds_timeout(node, now);
        self.show_withheld(node, now);
    }

    pub(crate) fn next_deadline(&self, grace: Duration) -> Option<Time> {
        let parts = [
            self.presence.next_deadline(grace),
            self.sessions.next_deadline(),
            self.sessions.crowds.next_deadline(),
            self.retaining.next_deadline(),
            self.marks.next_deadline(),
        ];
        parts.into_iter().flatten().min()
    }

    /// Applies and delivers events that have reached this server's disk.
    pub(crate) fn persisted(
        &mut self,
        node: &mut Node,
        now: Now,
        batch: &Batch,
        committed: &Committed,
    ) {
        self.sessions.verify_written(batch, committed);
        self.withheld.take_in(batch);
        for (room, sum) in &committed.sums {
            self.rooms.set_sum(*room, *sum);
        }
        if let Some(swept) = committed.swept {
            self.on_swept(node, swept);
        }
        if let Some(tidied) = committed.tidied {
            self.on_tidied(node, tidied);
        }
        for (entry, outcome) in batch.entries.iter().zip(&committed.outcomes) {
            let read = self.read_with(&entry.event);
            let applied = self.rooms.apply(entry.log, &entry.event);
            self.on_durable(node, now, entry, *outcome);
            self.follow_event(node, now, entry, *outcome);
            if let Some(read) = read {
                self.keep_read(node, now, read);
            }
            for account in &applied.renamed {
                self.sessions.crowds.account_changed(*account);
            }
            self.feature_changed(node, now, entry);
            for room in applied.called {
                self.changed(now, room);
            }
            self.retaining.moved |= matches!(outcome, Outcome::Moved { .. });
            for account in applied.renamed {
                self.tell_name(node, account);
                self.follow_name(now, account);
            }
        }
        self.withheld.was_taken_in();
        self.show_withheld(node, now);
    }

    /// Handles the result of a disk query.
    pub(crate) fn read_done(&mut self, node: &mut Node, now: Now, token: ReadToken, rows: Rows) {
        if self.retaining.expects(token) {
            self.retention_read(node, now, rows);
        } else if self.tails.expects(token) {
            self.tail_read(node, now, token, rows);
        } else {
            self.on_session_read(node, now, token, rows);
        }
    }

    /// Sends the clients to other servers, flushing their read markers first.
    pub(crate) fn hand_over(&mut self, node: &mut Node) {
        self.marks.write_soon();
        let servers = node.other_servers();
        let sessions: Vec<SessionId> = self.sessions.ids().collect();
        self.deliver_answer(node, sessions, Item::Leaving(Moving { servers }));
    }

    /// The nickname of the cluster's owner.
    pub(crate) fn owner(&self) -> Option<String> {
        self.rooms.owner.and_then(|owner| self.rooms.nick(owner))
    }

    pub(crate) fn assert_invariants(&self, limits: &Limits) {
        self.sessions.assert_invariants(limits);
        self.balance.assert_invariants();
        self.tails.assert_invariants();
        self.marks.assert_invariants();
        self.withheld.assert_invariants();
        self.presence.assert_invariants(self.sessions.places());
        self.aways.assert_invariants();
        self.addresses.assert_invariants();
        self.lately.assert_invariants();
    }
}
