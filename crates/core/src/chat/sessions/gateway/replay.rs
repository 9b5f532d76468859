//! Replays to a gateway session the messages that its device missed while it was away.
//!
//! A gateway's client, such as an IRC client, keeps no cursor (the vector of events that it has
//! seen). So the cluster stores one for each of an account's devices:
//!
//! 1. When a session attaches, [`begin`] loads the cursor, and the session catches up from there
//!    like that of any returning client.
//! 2. From time to time, the gateway asks what has been [`delivered`] to the session. Once the
//!    client confirms that it has received that much, [`save_cursor`] advances the cursor.
//!
//! Every run of a server starts a log, so a cursor would grow for ever. A stored cursor therefore
//! leaves out old logs that it covers completely, and has a *floor* instead: a log that started
//! before the floor counts as covered unless the cursor lists it.

use std::collections::BTreeSet;

use chatty_protocol::features::account::positions::{Cursor, ReplayEnd};
use chatty_protocol::features::account::settings::{Setting, Settings};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::features::account::settings::settings_of;
use crate::chat::history::positions;
use crate::chat::history::positions::PositionKey;
use crate::chat::registers::values::Position;
use crate::chat::sessions::{Session, Sessions};
use crate::node::Node;
use crate::types::id::{AccountId, Log, Origin, SessionId};
use crate::types::time::Now;
use crate::types::vector::Vector;

/// How many of the newest logs are never left out of a stored cursor.
const NAMED_LOGS: usize = 64;

/// What an attaching gateway session catches up on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Replay {
    /// Nothing, because the user has no account or the client fetches history itself.
    Nothing,
    /// The unread direct messages, because its device is new.
    Unread,
    /// Everything after its device's cursor.
    Since(Vector),
}

impl Sessions {
    pub(crate) fn is_gateway(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(Session::is_gateway)
    }

    /// Whether a session is a gateway session that receives live events.
    pub(crate) fn is_live_gateway(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| session.is_gateway() && session.is_live())
    }

    /// An account's gateway sessions that receive live events.
    pub(crate) fn live_gateways_of(&self, account: AccountId) -> Vec<SessionId> {
        self.index.of(account).filter(|id| self.is_live_gateway(*id)).collect()
    }
}

/// Sends a gateway session that has just been welcomed the updates that precede its replay, and
/// returns what the caller has to replay. Returns `None` for any other kind of session.
pub(crate) fn begin(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId) -> Option<Replay> {
    let session = chat.sessions.all.get(&id)?;
    let gateway = session.gateway.as_ref()?;
    let account = session.account;
    let key = PositionKey::cursor(account, &gateway.device);
    let needs_replay = !gateway.fetches_history && !session.is_visitor();

    // The gateway has to know whose messages to hide before the first one arrives.
    let blocked = blocked_users(chat, account);
    if !blocked.settings.is_empty() {
        chat.send_update(node, vec![id], &blocked);
    }
    if !needs_replay {
        return Some(Replay::Nothing);
    }

    // `ReplayEnd` lets the gateway tell replayed messages from live ones.
    let replay_end = ReplayEnd(node.broadcast.durable().without_imports());
    chat.send_update(node, vec![id], &replay_end);

    let Some(cursor) = load_cursor(chat, node, key).filter(|_| !bug!(CursorIgnored)) else {
        // The device is new. Its cursor starts at everything that this server now shows to clients.
        let shown = chat.withheld.shown(node.broadcast.durable());
        save_cursor(chat, node, now, key, &shown);
        return Some(Replay::Unread);
    };

    chat.send_update(node, vec![id], &Cursor(cursor.clone()));
    Some(Replay::Since(cursor))
}

/// Those of an account's settings that block a user. A gateway applies them for its client.
pub(crate) fn blocked_users(chat: &Chat, account: AccountId) -> Settings {
    let mut settings = settings_of(&chat.state, account);
    settings.settings.retain(|setting| matches!(setting, Setting::Ignored(_)));
    settings
}

/// The cursor of everything that a session has been sent. Returns `None` if the session has ended,
/// or if entries were dropped from its full queue and it has not been told of that gap yet.
pub(crate) fn delivered(chat: &mut Chat, node: &Node, id: SessionId) -> Option<Vector> {
    let session = chat.sessions.all.get(&id)?;
    if !session.pending.gapped.is_empty() {
        return None;
    }
    Some(chat.withheld.shown(node.broadcast.durable()).without_imports())
}

/// Sends a gateway session its cursor before this server, which has withdrawn, sends it away. The
/// gateway can't ask for the cursor, because responses wait for the disk, which may be hanging.
pub(crate) fn send_final_cursor(chat: &mut Chat, node: &mut Node, id: SessionId) {
    if chat.sessions.is_live_gateway(id)
        && let Some(cursor) = delivered(chat, node, id)
    {
        chat.send_update(node, vec![id], &Cursor(cursor));
    }
}

/// Reads a device's cursor, and restores the logs that [`compact`] left out. Returns `None` if the
/// device has no cursor.
fn load_cursor(chat: &Chat, node: &Node, key: PositionKey) -> Option<Vector> {
    let Position { events: mut cursor, floor, .. } = chat.positions.get(&chat.state, key)?;
    for (log, durable_upto) in node.broadcast.durable().iter() {
        let was_left_out = log.origin < floor && cursor.upto(log) == 0;
        if was_left_out {
            cursor.raise(log, durable_upto);
        }
    }
    Some(cursor)
}

/// Advances a device's cursor to include the events that its client has `confirmed`. Returns
/// `false`, and saves nothing, if the account has too many cursors.
pub(crate) fn save_cursor(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    key: PositionKey,
    confirmed: &Vector,
) -> bool {
    let mut cursor = load_cursor(chat, node, key).unwrap_or_default();
    let durable = node.broadcast.durable().without_imports();

    // A session can't have been sent more than this server has.
    for (log, upto) in durable.iter() {
        cursor.raise(log, upto.min(confirmed.upto(log)));
    }

    let peer_logs = node.links.values().map(|peer| Log::of(peer.origin));
    let running: BTreeSet<Log> = peer_logs.chain([node.own_log()]).collect();
    let (events, floor) = compact(&cursor, &durable, &running);

    // The new cursor must be later than the previous one, even if that came from a clock that is
    // ahead.
    let previous = chat.positions.get(&chat.state, key);
    let earliest_ms = previous.map_or(0, |previous| previous.time_ms + 1);
    let time_ms = node.clock.client_time_ms(now).max(earliest_ms);
    positions::save(chat, node, now, key, Position { time_ms, events, floor })
}

/// Shortens a cursor by leaving out the old logs that have ended and that it covers completely.
/// Returns the shortened cursor and its floor.
///
/// `durable` is what this server has on disk. `running` are the logs that can still grow.
fn compact(cursor: &Vector, durable: &Vector, running: &BTreeSet<Log>) -> (Vector, Origin) {
    // Logs and origins are ordered by their start time. The floor begins at the oldest of the
    // `NAMED_LOGS` newest logs. If there are no older logs, it is the lowest possible origin.
    let old_count = durable.len().saturating_sub(NAMED_LOGS);
    let mut floor = match durable.iter().nth(old_count) {
        Some((oldest_named, _)) if old_count > 0 => oldest_named.origin,
        _ => Origin::default(),
    };

    // A vector can't list a log of which it covers nothing. Below the floor, such a log would count
    // as covered, so the floor is lowered to it.
    let known_logs = durable.iter().map(|(log, _)| log).chain(running.iter().copied());
    for log in known_logs {
        if cursor.upto(log) == 0 {
            floor = floor.min(log.origin);
        }
    }

    let must_be_listed = |(log, upto): &(Log, u64)| {
        log.origin >= floor || running.contains(log) || *upto != durable.upto(*log)
    };
    (cursor.iter().filter(must_be_listed).collect(), floor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_omits_only_old_logs_that_ended_and_are_covered() {
        let log = |n| Log::of(Origin::new(n));
        let durable: Vector = (1..=200).map(|n| (log(n), 5)).collect();

        // A cursor that covers everything, except that it covers log `n` only up to `upto`.
        let behind = |n: u128, upto| -> Vector {
            durable
                .iter()
                .map(|(other, length)| (other, if other == log(n) { upto } else { length }))
                .collect()
        };

        // Logs 137 to 200 are the newest. Log 3 stays because it is running, and log 7 because it
        // is only partly covered.
        let (events, floor) = compact(&behind(7, 4), &durable, &[log(3)].into());
        assert_eq!((events.len(), floor), (NAMED_LOGS + 2, Origin::new(137)));
        assert_eq!([3, 7, 8].map(|n| events.upto(log(n))), [5, 4, 0]);

        // A log of which nothing is covered lowers the floor.
        assert_eq!(compact(&behind(7, 0), &durable, &BTreeSet::new()).1, Origin::new(7));
    }
}
