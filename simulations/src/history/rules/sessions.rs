//! The session guarantees, which hold across failovers.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::Identity;
use chatty_core::id::{Origin, RoomId};
use chatty_core::time::{Key, Time};

use super::Findings;
use crate::history::display::seconds;
use crate::history::index::{HistoryIndex, Sent};
use crate::history::{ClientOp, Op, OpKind, Rule, SeenMessage, Session};

/// What a session knows of a room.
#[derive(Default)]
struct Known {
    /// The messages that it had acknowledged or received, with the time and any keys that it was
    /// given.
    wrote: BTreeMap<Identity, (BTreeSet<Key>, Time)>,
    saw: BTreeMap<Identity, (BTreeSet<Key>, Time)>,
    /// For each log, the highest of these keys that was not far in the future, and its message.
    highest: BTreeMap<Origin, (Key, Identity)>,
}

impl Known {
    fn raise(&mut self, index: &HistoryIndex<'_>, key: Key, identity: Identity, at: Time) {
        if index.is_ahead(key, at) {
            return;
        }
        let highest = self.highest.entry(key.origin).or_insert((key, identity));
        if highest.0 < key {
            *highest = (key, identity);
        }
    }

    fn saw(&mut self, index: &HistoryIndex<'_>, message: &SeenMessage, room: RoomId, at: Time) {
        let identity = message.identity(room);
        self.saw.entry(identity).or_insert((BTreeSet::new(), at)).0.insert(message.key);
        self.raise(index, message.key, identity, at);
    }
}

/// A page, as recorded by [`ClientOp::Read`].
struct Page<'a> {
    session: Session,
    room: RoomId,
    at: Time,
    requested_at: Time,
    before: Option<Key>,
    lines: &'a [SeenMessage],
    more: bool,
}

/// [`Rule::ReadYourWrites`] or [`Rule::MonotonicReads`]: a page must include what its session knew
/// before the request.
pub(super) fn pages(index: &HistoryIndex<'_>, rule: Rule, found: &mut Findings) {
    let mut known: BTreeMap<(Session, RoomId), Known> = BTreeMap::new();
    let mut stale: BTreeMap<Session, BTreeSet<Origin>> = BTreeMap::new();
    for Op { at, what } in &index.history.ops {
        let OpKind::Client(session, did) = what else { continue };
        match did {
            ClientOp::Attached { stale: lacks, .. } => {
                stale.insert(*session, lacks.clone());
            }
            ClientOp::Read { room, asked: requested_at, before, lines: messages, more, .. } => {
                let known = known.entry((*session, *room)).or_default();
                let session = *session;
                let room = *room;
                let at = *at;
                let requested_at = *requested_at;
                let page = Page {
                    session,
                    room,
                    at,
                    requested_at,
                    before: *before,
                    lines: messages,
                    more: *more,
                };

                let stale = stale.entry(session).or_default();
                missing_on(index, rule, &page, known, stale, found);
                for message in messages {
                    known.saw(index, message, room, at);
                }
            }
            did => learn(index, &mut known, *session, *at, did),
        }
    }
}

fn learn(
    index: &HistoryIndex<'_>,
    known: &mut BTreeMap<(Session, RoomId), Known>,
    session: Session,
    at: Time,
    op: &ClientOp,
) {
    match op {
        ClientOp::Saw { room, line: message, .. } => {
            known.entry((session, *room)).or_default().saw(index, message, *room, at);
        }
        ClientOp::Answered { ticket, key, .. } => {
            let Some(sent) = index.sent.get(&(session, *ticket)) else { return };
            let Some(identity) = sent.identity() else { return };
            let known = known.entry((session, sent.room)).or_default();
            let wrote = known.wrote.entry(identity).or_insert((BTreeSet::new(), at));
            wrote.0.extend(*key);
            if let Some(key) = key {
                known.raise(index, *key, identity, at);
            }
        }
        _ => {}
    }
}

fn missing_on(
    index: &HistoryIndex<'_>,
    rule: Rule,
    page: &Page<'_>,
    known: &Known,
    stale: &BTreeSet<Origin>,
    found: &mut Findings,
) {
    let there: BTreeSet<Identity> =
        page.lines.iter().map(|message| message.identity(page.room)).collect();
    let lowest = page.lines.first().filter(|_| page.more).map(|message| message.key);
    if page.more && lowest.is_none() {
        return; // an empty page proves nothing
    }

    let (messages, verb) = match rule {
        Rule::ReadYourWrites => (&known.wrote, "had been answered"),
        _ => (&known.saw, "had seen"),
    };

    // The rule is exercised if the page includes a message that it was required to include.
    let is_due = |(identity, (_, since)): (&Identity, &(_, Time))| {
        *since <= page.requested_at && there.contains(identity)
    };
    if messages.iter().any(is_due) {
        found.exercise(rule);
    }

    let mut missing = Vec::new();
    for (identity, (keys, since)) in messages {
        if there.contains(identity)
            || *since > page.requested_at
            || index.is_deleted(identity, page.at)
        {
            continue;
        }

        // Its final position may be the smaller key of an alias that this server already knew.
        let position = index.positions.get(identity).map(|position| position.key);
        let mut all = keys.iter().copied().chain(position);
        let belongs = |key: Key| {
            lowest.is_none_or(|low| low < key) && page.before.is_none_or(|before| key < before)
        };
        let is_excused = |key: Key| stale.contains(&key.origin);
        let anywhere = all.clone().next().is_some();
        if anywhere && all.clone().all(belongs) && !all.any(is_excused) {
            missing.push((*since, identity.mid));
        }
    }

    if let Some((since, mid)) = missing.iter().max() {
        let what = format!(
            "{} asked at {} for a page of {}, got {} lines{}, and lacks {} messages that it {verb}, \
             the last of them {mid} {} ms before it asked",
            index.session(page.session),
            seconds(page.requested_at),
            index.room(page.room),
            page.lines.len(),
            if page.more { "" } else { " and that there are no older ones" },
            missing.len(),
            page.requested_at.since(*since).as_millis(),
        );
        found.add(rule, page.at, what);
    }
}

pub(super) fn writes_follow_reads(history_index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut known: BTreeMap<(Session, RoomId), Known> = BTreeMap::new();
    for (index, Op { at, what }) in history_index.history.ops.iter().enumerate() {
        let OpKind::Client(session, did) = what else { continue };
        match did {
            ClientOp::Read { room, lines: messages, .. } => {
                let known = known.entry((*session, *room)).or_default();
                for message in messages {
                    known.saw(history_index, message, *room, *at);
                }
            }
            ClientOp::Sent { ticket, room } => {
                let Some(sent) = history_index.sent.get(&(*session, *ticket)) else { continue };
                let Some(known) = known.get(&(*session, *room)) else { continue };
                let stale = stale_meanwhile(history_index, *session, index, sent);
                let counts = |(origin, _): &(&Origin, &(Key, Identity))| !stale.contains(origin);
                let highest = known.highest.iter().filter(counts).map(|(_, highest)| *highest);
                let Some((highest, before)) = highest.max_by_key(|(key, _)| *key) else {
                    continue;
                };

                let position =
                    sent.identity().and_then(|identity| history_index.positions.get(&identity));
                let keys = sent.answers.iter().filter_map(|answer| answer.key);
                let Some(key) = keys.chain(position.map(|position| position.key)).min() else {
                    continue;
                };

                found.exercise(Rule::WritesFollowReads);
                if key <= highest {
                    let what = format!(
                        "{} said message {ticket} in {} when it knew {} at {highest}, and it \
                         stands at {key}",
                        history_index.session(*session),
                        history_index.room(*room),
                        before.mid,
                    );
                    found.add(Rule::WritesFollowReads, *at, what);
                }
            }
            did => learn(history_index, &mut known, *session, *at, did),
        }
    }
}

/// The logs that were stale on any server that may have accepted a message: those reported by the
/// attach before it and by every attach until its last answer.
fn stale_meanwhile(
    history_index: &HistoryIndex<'_>,
    session: Session,
    sent_at: usize,
    sent: &Sent,
) -> BTreeSet<Origin> {
    let until = sent.answers.last().map_or(usize::MAX, |answer| answer.index);
    let mut stale = BTreeSet::new();
    for (index, op) in history_index.history.ops.iter().enumerate().take_while(|(n, _)| *n < until)
    {
        if let OpKind::Client(who, ClientOp::Attached { stale: lacks, .. }) = &op.what
            && *who == session
        {
            if index < sent_at {
                stale.clear();
            }
            stale.extend(lacks.iter().copied());
        }
    }
    stale
}
