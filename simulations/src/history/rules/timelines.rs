//! The rules on the final timelines and the order in which sessions saw their messages.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::Identity;
use chatty_core::id::RoomId;
use chatty_core::time::Key;

use super::Findings;
use super::messages::end;
use crate::history::index::{HistoryIndex, Observation, ObservationKind};
use crate::history::{ClientOp, OpKind, Rule, SeenMessage, Server, Session};

pub(super) fn reordered(index: &HistoryIndex<'_>, found: &mut Findings) {
    for (room, timelines) in &index.finals {
        for (server, messages) in timelines {
            if let Some(two) = messages.windows(2).find(|two| two[0].key >= two[1].key) {
                let server = index.server(*server);
                let room = index.room(*room);
                let what = format!(
                    "{room} on {server} does not rise by key: {} at {} stands before {} at {}",
                    two[0].mid, two[0].key, two[1].mid, two[1].key
                );
                found.add(Rule::Reordered, end(index), what);
            }
        }
    }

    let mut keys: BTreeMap<(Session, RoomId, Key), Identity> = BTreeMap::new();
    let mut reported = BTreeSet::new();
    for observation in &index.observations {
        found.exercise(Rule::Reordered);
        let identity = observation.line.identity(observation.room);
        let other = *keys
            .entry((observation.session, observation.room, observation.line.key))
            .or_insert(identity);
        let reason = if other != identity {
            Some(format!("{} stands in the same place", other.mid))
        } else {
            moved(index, observation, &identity)
        };

        if let Some(reason) = reason
            && reported.insert((observation.session, identity))
        {
            let what = format!(
                "{} saw {} of {} at {}: {reason}",
                index.session(observation.session),
                identity.mid,
                index.room(observation.room),
                observation.line.key,
            );
            found.add(Rule::Reordered, observation.at, what);
        }
    }
}

/// Explains why a message's move to its final position is not allowed, if it isn't.
fn moved(
    index: &HistoryIndex<'_>,
    observation: &Observation,
    identity: &Identity,
) -> Option<String> {
    let seen = observation.line.key;
    let position = index.positions.get(identity)?.key;
    // The event may have been lost with the only disk that had it, and then resent.
    let is_gone = index.may_be_gone(observation.session, observation.index);
    if position > seen && !is_gone {
        return Some(format!("in the end it stands after that, at {position}"));
    }

    // A log holds each ID once, so only another log's event can replace it.
    (position < seen && position.origin == seen.origin)
        .then(|| format!("in the end it stands elsewhere in the same log, at {position}"))
}

/// How many milliseconds older than the newest delivered message a message must be to count as
/// late.
const LATE_MS: u64 = 1000;

/// [`Rule::Unmarked`].
pub(super) fn unmarked(history_index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut newest: BTreeMap<(Session, RoomId), Key> = BTreeMap::new();
    let mut opened =
        history_index.history.ops.iter().enumerate().filter_map(|(index, op)| match &op.what {
            OpKind::Client(session, ClientOp::Opened { room, .. }) => {
                Some((index, (*session, *room)))
            }
            _ => None,
        });

    let mut next = opened.next();
    for observation in history_index
        .observations
        .iter()
        .filter(|observation| observation.kind == ObservationKind::Live)
    {
        // Reopening a room resets the comparison.
        while let Some((_, of)) = next.filter(|(index, _)| *index < observation.index) {
            newest.remove(&of);
            next = opened.next();
        }

        let key = observation.line.key;
        let newest = newest.entry((observation.session, observation.room)).or_insert(Key::MIN);
        if key.hlc.ms() + LATE_MS < newest.hlc.ms() {
            found.exercise(Rule::Unmarked);
            if !observation.late {
                let what = format!(
                    "{} was shown {} of {} at {key} as new, {} ms below what it had been shown",
                    history_index.session(observation.session),
                    observation.line.mid,
                    history_index.room(observation.room),
                    newest.hlc.ms() - key.hlc.ms(),
                );
                found.add(Rule::Unmarked, observation.at, what);
            }
        }

        if !history_index.is_ahead(key, observation.at) {
            *newest = (*newest).max(key);
        }
    }
}

pub(super) fn diverged(index: &HistoryIndex<'_>, found: &mut Findings) {
    for (room, timelines) in &index.finals {
        let mut all = timelines.iter();
        let Some(first) = all.next() else { continue };
        if !first.1.is_empty() {
            found.exercise(Rule::Diverged);
        }

        for (server, messages) in all.filter(|(_, messages)| messages != &first.1) {
            let what = difference(index, *room, first.0, first.1, server, messages);
            found.add(Rule::Diverged, end(index), what);
        }
    }

    let mut reported = BTreeSet::new();
    for observation in &index.observations {
        let identity = observation.line.identity(observation.room);
        let Some(position) = index.positions.get(&identity) else { continue };
        let same_event = position.key == observation.line.key;
        if same_event && position.body != observation.line.body && reported.insert(identity) {
            let what = format!(
                "{} was shown {} of {} with another content than it has in the end",
                index.session(observation.session),
                identity.mid,
                index.room(observation.room),
            );
            found.add(Rule::Diverged, observation.at, what);
        }
    }
}

fn difference(
    index: &HistoryIndex<'_>,
    room: RoomId,
    one: &Server,
    first: &[SeenMessage],
    two: &Server,
    second: &[SeenMessage],
) -> String {
    let at = first.iter().zip(second.iter()).take_while(|(a, b)| a == b).count();
    let describe = |message: Option<&SeenMessage>| match message {
        Some(message) => {
            format!("{} at {} (content {:016x})", message.mid, message.key, message.body)
        }
        None => "nothing".into(),
    };

    format!(
        "{}: {} has {} messages, {} has {}; the first difference is line {}: {} and {}",
        index.room(room),
        index.server(*one),
        first.len(),
        index.server(*two),
        second.len(),
        at + 1,
        describe(first.get(at)),
        describe(second.get(at)),
    )
}

pub(super) fn unread(index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut rooms: BTreeSet<RoomId> = index.sent.values().map(|sent| sent.room).collect();
    rooms.extend(index.observations.iter().map(|observation| observation.room));
    rooms.extend(index.finals.keys());

    for room in rooms {
        found.exercise(Rule::Unread);
        let read = index.finals.get(&room);
        let is_read = |server: &Server| read.is_some_and(|read| read.contains_key(server));
        let unread: Vec<_> =
            (0..index.history.servers.len()).filter(|server| !is_read(server)).collect();
        if !unread.is_empty() {
            let servers = index.servers(unread);
            let what = format!("{} was not read from {servers} in the end", index.room(room));
            found.add(Rule::Unread, end(index), what);
        }
    }
}
