//! Keeps clients' server lists current, and moves the clients of a server that is being removed.
//!
//! Clients learn the servers only when they attach. So when there is a new address, the sessions
//! that don't know it are asked to reconnect, a few at a time. A leaving server finishes that before
//! it refuses attaches, because it may be the only server that a client knows.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::bugs::bug;
use crate::chat::Chat;
use crate::node::membership::MemberStatus;
use crate::node::{Departure, Node};
use crate::types::id::SessionId;
use crate::types::roster::Stage;
use crate::types::server::ServerAddr;
use crate::types::time::Time;
use crate::wire::session::{Item, Moving};

/// The interval between groups of sessions.
const STEP: Duration = Duration::from_millis(100);
/// The size of a group. A full server takes under seven minutes.
const GROUP: usize = 5;
/// The size of a group at a leaving server, which takes ten seconds if it is full.
const LEAVING_GROUP: usize = 200;
/// How long a leaving server goes on accepting the clients that it asked to reconnect.
const RECONNECT_WAIT: Duration = Duration::from_secs(2);
/// How long it then goes on accepting the writes of clients that are moving.
const MOVE_WAIT: Duration = Duration::from_millis(500);

/// The state of the handover.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Handover {
    /// The servers that clients are currently told.
    listed: Vec<ServerAddr>,
    /// The number of members, of which those at other sites are not listed.
    members: usize,
    /// Whether clients were last told of sites.
    pub(crate) has_sites: bool,
    /// The sessions that began before an address was added.
    outdated: BTreeSet<SessionId>,
    /// When the last of them was asked to reconnect.
    requested_at: Option<Time>,
    /// When this leaving server sent its clients away.
    drained_at: Option<Time>,
    step_at: Option<Time>,
}

impl Handover {
    pub(crate) fn new(node: &Node) -> Self {
        Self {
            listed: node.members().serving().cloned().collect(),
            members: node.members().all.len(),
            has_sites: node.members().has_sites(),
            outdated: BTreeSet::new(),
            requested_at: None,
            drained_at: None,
            step_at: None,
        }
    }

    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.step_at
    }
}

/// Takes the next step, if one is due. Called at the end of every tick.
pub(crate) fn advance(chat: &mut Chat, node: &mut Node, now: Time) {
    if !node.members().serving().eq(&chat.handover.listed) {
        let old = std::mem::take(&mut chat.handover.listed);
        chat.handover.listed = node.members().serving().cloned().collect();
        if chat.handover.listed.iter().any(|server| !old.contains(server)) && !bug!(ListsStayOld) {
            chat.handover.outdated = chat.sessions.welcomed().collect();
        }
        chat.servers_changed();
    }

    let members = node.members().all.len();
    if std::mem::replace(&mut chat.handover.members, members) != members && chat.handover.has_sites
    {
        chat.servers_changed();
    }

    let is_leaving =
        !matches!(node.membership.status(), MemberStatus::Member(stage) if stage != Stage::Leaving);
    if !is_leaving && chat.handover.drained_at.take().is_some() {
        node.set_departure(None);
        chat.broadcast_load(node);
    }

    if chat.handover.step_at.is_some_and(|at| now < at) {
        return;
    }

    let is_done = !is_leaving || depart(chat, node, now);
    request_reconnect(chat, node, now, if is_leaving { LEAVING_GROUP } else { GROUP });
    chat.handover.step_at = (!is_done || !chat.handover.outdated.is_empty()).then_some(now + STEP);
}

fn request_reconnect(chat: &mut Chat, node: &mut Node, now: Time, count: usize) {
    let outdated = std::iter::from_fn(|| chat.handover.outdated.pop_first());
    let sessions: Vec<SessionId> =
        outdated.filter(|id| chat.sessions.contains(*id)).take(count).collect();
    if !sessions.is_empty() {
        chat.handover.requested_at = Some(now);
        // With no preference, a client takes any server that it knows.
        chat.deliver_answer(node, sessions, Item::Leaving(Moving { servers: Vec::new() }));
    }
}

/// Advances this server's departure, and returns whether it is complete.
fn depart(chat: &mut Chat, node: &mut Node, now: Time) -> bool {
    let Handover { outdated, requested_at, drained_at, .. } = &mut chat.handover;
    let is_awaiting_clients = requested_at.is_some_and(|at| now.since(at) < RECONNECT_WAIT);
    match *drained_at {
        None if is_awaiting_clients || !outdated.is_empty() => false,
        None => {
            *drained_at = Some(now);
            node.set_departure(Some(Departure::MovingClients));
            chat.broadcast_load(node);
            chat.drain_clients(node);
            false
        }
        Some(at) if now.since(at) < MOVE_WAIT => false,
        Some(_) => {
            node.set_departure(Some(Departure::Closed));
            true
        }
    }
}
