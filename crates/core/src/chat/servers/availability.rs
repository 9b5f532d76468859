//! Acts on what the replication layer has decided about this server's fitness: a withdrawn server sends its clients away,
//! and a cut-off one tells them to look for a better server.

use std::time::Duration;

use chatty_protocol::features::majority::MajorityStatus;

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::servers::ephemeral;
use crate::chat::sessions::gateway::replay;
use crate::chat::sessions::restrictions;
use crate::node::Node;
use crate::node::availability::ProgressReport;
use crate::types::id::{AccountId, LinkId, RoomId, ServerName, SessionId};
use crate::types::time::Time;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::{Item, Moving};

/// The number of this [`RawEphemeral`], which has no account or room. Its payload is a [`ProgressReport`].
pub(crate) const PROGRESS_EVENT: u16 = 32;

/// How many sessions are sent away at each check, of which there are four in a second.
const LEAVING_GROUP: usize = 250;
/// The least time between two groups.
const LEAVING_PERIOD: Duration = Duration::from_millis(250);

/// What this server has last told its peers and its clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Announced {
    report: Option<ProgressReport>,
    /// The servers that clients should try, while this one is cut off.
    candidates: Option<Vec<ServerName>>,
    /// The sessions that have yet to be sent away, while this server is withdrawn.
    remaining: Option<Vec<SessionId>>,
    next_group_at: Time,
}

impl Announced {
    /// What a new session needs to be told, if anything.
    pub(crate) fn cut_off_status(&self) -> Option<MajorityStatus> {
        self.candidates.clone().map(|candidates| MajorityStatus::new(false, candidates))
    }
}

/// Checks this server, and announces what has changed.
pub(crate) fn check(chat: &mut Chat, node: &mut Node, now: Time) {
    node.check_availability(now);

    if chat.announced.report != node.progress_report() {
        chat.announced.report = node.progress_report();
        let links: Vec<LinkId> = node.local_links().map(|(link, _)| *link).collect();
        send_report(node, &links);
    }
    announce_majority(chat, node);
    send_clients_away(chat, node, now);
}

/// Sends this server's report to peers of its site.
pub(crate) fn send_report(node: &mut Node, links: &[LinkId]) {
    let Some(report) = node.progress_report().filter(|_| !links.is_empty()) else { return };
    let event = RawEphemeral {
        account: AccountId::new(0),
        room: RoomId::new(0),
        number: PROGRESS_EVENT,
        what: crate::types::to_bytes(&report),
    };
    ephemeral::send(node, links, vec![event]);
}

pub(crate) fn on_report(node: &mut Node, server: &ServerName, event: &RawEphemeral) {
    if let Ok(report) = postcard::from_bytes(&event.what) {
        node.on_progress_report(server, report);
    }
}

/// Keeps a client whose pong waits for the disk, if it would wait as long at any other server. Over QUIC, the acknowledgement of
/// its packets does that, but a browser can't see those.
pub(crate) fn on_ping(chat: &mut Chat, node: &mut Node, session: SessionId) {
    let sessions = &chat.sessions;
    if sessions.is_waiting(session)
        && sessions.knows_majority(session)
        && node.is_slow_like_its_peers()
    {
        let status = chat.announced.cut_off_status();
        let status = status.unwrap_or_else(|| MajorityStatus::new(true, Vec::new()));
        chat.send_update(node, vec![session], &status);
    }
}

fn announce_majority(chat: &mut Chat, node: &mut Node) {
    let is_cut_off = node.is_cut_off() && !bug!(CutOffUnreported);
    let candidates = is_cut_off.then(|| node.majority_candidates());
    if candidates == chat.announced.candidates {
        return;
    }
    chat.announced.candidates.clone_from(&candidates);

    let sessions: Vec<SessionId> =
        chat.sessions.welcomed().filter(|id| chat.sessions.knows_majority(*id)).collect();
    if is_cut_off {
        restrictions::hand_over_before_moving(chat, node, &sessions);
    }
    let status = MajorityStatus::new(!is_cut_off, candidates.unwrap_or_default());
    chat.send_update(node, sessions, &status);
}

/// Moves a withdrawn server's clients in groups, so that the other servers aren't flooded with handshakes.
fn send_clients_away(chat: &mut Chat, node: &mut Node, now: Time) {
    if !node.is_withdrawn() {
        chat.announced.remaining = None;
        return;
    }
    if now < chat.announced.next_group_at {
        return;
    }
    chat.announced.next_group_at = now + LEAVING_PERIOD;

    // No session can attach from now on, so this list is complete.
    let remaining = chat.announced.remaining.get_or_insert_with(|| chat.sessions.ids().collect());
    let group = remaining.split_off(remaining.len().saturating_sub(LEAVING_GROUP));
    for session in &group {
        replay::send_final_cursor(chat, node, *session);
    }
    if !group.is_empty() {
        let servers = node.other_servers();
        chat.deliver_answer(node, group, Item::Leaving(Moving { servers }));
    }
}
