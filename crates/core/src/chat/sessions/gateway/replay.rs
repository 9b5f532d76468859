//! Replays to a gateway session what its device missed.
//!
//! A gateway's client keeps no cursor (the vector of events that it has seen), so the cluster
//! stores one for each device. The session then catches up like that of any returning client.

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

/// How many of the newest logs a stored cursor always names. Every server run starts one.
const NAMED_LOGS: usize = 64;

/// What an attaching gateway session catches up on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Replay {
    /// Nothing, because the user is a visitor or the client fetches history itself.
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

    pub(crate) fn live_gateways_of(&self, account: AccountId) -> Vec<SessionId> {
        self.index.of(account).filter(|id| self.is_live_gateway(*id)).collect()
    }
}

/// Prepares the replay of a session that has just been welcomed, if it is a gateway session.
pub(crate) fn begin(chat: &mut Chat, node: &mut Node, now: Now, id: SessionId) -> Option<Replay> {
    let session = chat.sessions.all.get(&id)?;
    let gateway = session.gateway.as_ref()?;
    let account = session.account;
    let key = PositionKey::cursor(account, &gateway.device);
    let has_cursor = !gateway.fetches_history && !session.is_visitor();

    let blocked = blocked_users(chat, account);
    if !blocked.settings.is_empty() {
        chat.send_update(node, vec![id], &blocked);
    }
    if !has_cursor {
        return Some(Replay::Nothing);
    }

    let stored = ReplayEnd(node.broadcast.durable().without_imports());
    chat.send_update(node, vec![id], &stored);

    let Some(cursor) = load_cursor(chat, node, key).filter(|_| !bug!(CursorIgnored)) else {
        let shown = chat.withheld.shown(node.broadcast.durable());
        save_cursor(chat, node, now, key, &shown);
        return Some(Replay::Unread);
    };

    chat.send_update(node, vec![id], &Cursor(cursor.clone()));
    Some(Replay::Since(cursor))
}

/// The users whom an account has blocked. A gateway applies these settings for its client.
pub(crate) fn blocked_users(chat: &Chat, account: AccountId) -> Settings {
    let mut settings = settings_of(&chat.state, account);
    settings.settings.retain(|setting| matches!(setting, Setting::Ignored(_)));
    settings
}

/// The events that a session has been sent. Returns `None` if entries were dropped, and the session
/// has not been told of the gap yet.
pub(crate) fn delivered(chat: &mut Chat, node: &Node, id: SessionId) -> Option<Vector> {
    let session = chat.sessions.all.get(&id)?;
    if !session.pending.gapped.is_empty() {
        return None;
    }
    Some(chat.withheld.shown(node.broadcast.durable()).without_imports())
}

/// Tells a gateway that is being sent away what it has received. The gateway can't ask for that,
/// because responses wait for the disk.
pub(crate) fn send_final_cursor(chat: &mut Chat, node: &mut Node, id: SessionId) {
    if chat.sessions.is_live_gateway(id)
        && let Some(cursor) = delivered(chat, node, id)
    {
        chat.send_update(node, vec![id], &Cursor(cursor));
    }
}

/// Reads a device's cursor, and restores the logs that [`compact`] left out.
fn load_cursor(chat: &Chat, node: &Node, key: PositionKey) -> Option<Vector> {
    let Position { mut events, floor, .. } = chat.positions.get(&chat.state, key)?;
    for (log, upto) in node.broadcast.durable().iter() {
        if log.origin < floor && events.upto(log) == 0 {
            events.raise(log, upto);
        }
    }
    Some(events)
}

/// Advances a device's cursor. Returns false if the account has too many.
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

    let running = node.links.values().map(|peer| Log::of(peer.origin)).chain([node.own_log()]);
    let (events, floor) = compact(&cursor, &durable, &running.collect());

    let previous = chat.positions.get(&chat.state, key);
    let earliest_ms = previous.map_or(0, |previous| previous.time_ms + 1);
    let time_ms = node.clock.client_time_ms(now).max(earliest_ms);
    positions::save(chat, node, now, key, Position { time_ms, events, floor })
}

/// Shortens a cursor by leaving out the old logs that have ended and that it covers completely.
///
/// Returns the rest, and a floor: a log from before the floor counts as covered unless it is named.
fn compact(cursor: &Vector, durable: &Vector, running: &BTreeSet<Log>) -> (Vector, Origin) {
    let old_count = durable.len().saturating_sub(NAMED_LOGS);
    let floor = match durable.iter().nth(old_count) {
        Some((oldest_named, _)) if old_count > 0 => oldest_named.origin,
        _ => Origin::default(),
    };

    // A log of which nothing is covered can't be named, so the floor must stay below it.
    let logs = durable.iter().map(|(log, _)| log).chain(running.iter().copied());
    let unread = logs.filter(|log| cursor.upto(*log) == 0).map(|log| log.origin);
    let floor = unread.fold(floor, Ord::min);

    let is_needed = |(log, upto): &(Log, u64)| {
        log.origin >= floor || running.contains(log) || *upto != durable.upto(*log)
    };
    (cursor.iter().filter(is_needed).collect(), floor)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursor_omits_only_old_logs_that_ended_and_are_covered() {
        let log = |n| Log::of(Origin::new(n));
        let durable: Vector = (1..=200).map(|n| (log(n), 5)).collect();
        let behind = |n: u128, upto| -> Vector {
            durable
                .iter()
                .map(|(other, all)| (other, if other == log(n) { upto } else { all }))
                .collect()
        };
        let (events, floor) = compact(&behind(7, 4), &durable, &[log(3)].into());
        assert_eq!((events.len(), floor), (NAMED_LOGS + 2, Origin::new(137)));
        assert_eq!([3, 7, 8].map(|n| events.upto(log(n))), [5, 4, 0]);
        assert_eq!(compact(&behind(7, 0), &durable, &BTreeSet::new()).1, Origin::new(7));
    }
}
