//! The rules on the fate of each message.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Level;
use chatty_core::time::Time;

use super::Findings;
use crate::history::index::{Answer, Cut, HistoryIndex, ObservationKind, SendOutcome, Sent};
use crate::history::{ClientOp, OpKind, Rule, Server, Session, Voters};

pub(super) fn lost(index: &HistoryIndex<'_>, found: &mut Findings) {
    for ((session, ticket), sent) in &index.sent {
        let (Some(best), Some(identity)) = (HistoryIndex::best(sent), sent.identity()) else {
            continue;
        };
        if best.level == Level::Stored && index.is_disk_lost_after(best.server, best.since) {
            continue;
        }

        found.exercise(Rule::Lost);
        let absent = index.absent(&identity);
        let describe = |answer: &Answer| {
            format!(
                "message {ticket} of {} in {} ({}) was acknowledged as {} by {}",
                index.session(*session),
                index.room(sent.room),
                identity.mid,
                level_name(answer.level),
                index.server(answer.server),
            )
        };

        if !absent.is_empty() {
            let what = format!("{} and is not on {}", describe(best), index.servers(absent));
            found.add(Rule::Lost, best.at, what);
        } else if let Some((answer, position)) = index.lost_event(sent) {
            let what = format!(
                "{} at {}, and that event is gone: only its sender's repetition is there, at {position}",
                describe(answer),
                answer.key.unwrap_or(position),
            );
            found.add(Rule::Lost, answer.at, what);
        }
    }
}

pub(super) const fn level_name(level: Level) -> &'static str {
    match level {
        Level::Stored => "stored",
        Level::Replicated => "replicated",
    }
}

pub(super) fn duplicated(index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut reported: BTreeMap<(Session, Identity), Time> = BTreeMap::new();
    for observation in
        index.observations.iter().filter(|observation| observation.kind == ObservationKind::Live)
    {
        found.exercise(Rule::Duplicated);
        let identity = observation.line.identity(observation.room);
        if let Some(before) = reported.insert((observation.session, identity), observation.at) {
            let what = format!(
                "{} was shown {} of {} twice, first {} before",
                index.session(observation.session),
                identity.mid,
                index.room(observation.room),
                millis(observation.at, before),
            );
            found.add(Rule::Duplicated, observation.at, what);
        }
    }

    let mut pages: BTreeSet<(usize, Identity)> = BTreeSet::new();
    for observation in
        index.observations.iter().filter(|observation| observation.kind == ObservationKind::OnPage)
    {
        if !pages.insert((observation.index, observation.line.identity(observation.room))) {
            let session = index.session(observation.session);
            let mid = observation.line.mid;
            let what = format!("{session} read a page with {mid} twice in it");
            found.add(Rule::Duplicated, observation.at, what);
        }
    }

    for (room, timelines) in &index.finals {
        for (server, messages) in timelines {
            let mut there = BTreeSet::new();
            for message in *messages {
                if !there.insert(message.identity(*room)) {
                    let server = index.server(*server);
                    let room = index.room(*room);
                    let what = format!("{} stands twice in {room} on {server}", message.mid);
                    found.add(Rule::Duplicated, end(index), what);
                }
            }
        }
    }
}

fn millis(later: Time, earlier: Time) -> String {
    format!("{} ms", later.since(earlier).as_millis())
}

/// The time of the last operation.
pub(super) fn end(index: &HistoryIndex<'_>) -> Time {
    index.history.ops.last().map(|op| op.at).unwrap_or_default()
}

pub(super) fn dirty_read(index: &HistoryIndex<'_>, found: &mut Findings) {
    // A delivered message must be in the final timelines if its server still has its disk.
    let mut reported = BTreeSet::new();
    for observation in &index.observations {
        let identity = observation.line.identity(observation.room);
        if index.may_be_gone(observation.session, observation.index) || reported.contains(&identity)
        {
            continue;
        }

        found.exercise(Rule::DirtyRead);
        let absent = index.absent(&identity);
        if !absent.is_empty() {
            reported.insert(identity);
            let what = format!(
                "{} was shown {} of {} by {}, and it is not on {}",
                index.session(observation.session),
                identity.mid,
                index.room(observation.room),
                observation.server.map_or("nobody known", |server| index.server(server)),
                index.servers(absent),
            );
            found.add(Rule::DirtyRead, observation.at, what);
        }
    }
}

pub(super) fn overheard(index: &HistoryIndex<'_>, found: &mut Findings) {
    let accounts: BTreeSet<AccountId> = index.accounts.values().copied().collect();
    let mut reported = BTreeSet::new();
    for observation in &index.observations {
        let Some(pair) = index.history.directs.get(&observation.room) else { continue };
        if accounts.iter().any(|account| !pair.contains(account)) {
            found.exercise(Rule::Overheard);
        }

        let identity = observation.line.identity(observation.room);
        let account = index.account(observation.session);
        if !pair.contains(&account) && reported.insert((observation.session, identity)) {
            let what = format!(
                "{} was shown {} of {}, which is between {} and {}",
                index.session(observation.session),
                identity.mid,
                index.room(observation.room),
                pair[0],
                pair[1],
            );
            found.add(Rule::Overheard, observation.at, what);
        }
    }
}

pub(super) fn minority_replicated(index: &HistoryIndex<'_>, found: &mut Findings) {
    for ((session, ticket), sent) in &index.sent {
        for answer in &sent.answers {
            // The answer to a resent message may name an event from before the partition.
            let is_older = |cut: &Cut| {
                let from_ms = index.history.began_ms + cut.from.as_micros() / 1000;
                answer.key.is_some_and(|key| key.hlc.ms() < from_ms)
            };
            let alone = |cut: &Cut| {
                !is_older(cut) && is_in_minority(index, cut, sent, answer.server, answer.at)
            };
            if !index.cuts.iter().any(alone) {
                continue;
            }

            found.exercise(Rule::MinorityReplicated);
            if answer.level == Level::Replicated {
                let what = format!(
                    "message {ticket} of {} in {}, said and answered during the cut, was called \
                     replicated by {}, whose side has no majority",
                    index.session(*session),
                    index.room(sent.room),
                    index.server(answer.server),
                );
                found.add(Rule::MinorityReplicated, answer.at, what);
            }
        }
    }
}

/// Whether the server could not reach a majority between a message's sending and its answer.
fn is_in_minority(
    index: &HistoryIndex<'_>,
    cut: &Cut,
    sent: &Sent,
    server: Server,
    answered: Time,
) -> bool {
    let alone = BTreeSet::from([server]);
    let side = cut.sides.iter().find(|side| side.contains(&server)).unwrap_or(&alone);
    let during = cut.from <= sent.at && cut.until.is_none_or(|until| answered < until);
    if index.history.voters.is_empty() {
        return during && side.len() * 2 <= index.history.servers.len();
    }

    let had_majority = |voters: &Voters| {
        voters.from <= answered
            && voters.until.is_none_or(|until| sent.at <= until)
            && voters.servers.intersection(side).count() * 2 > voters.servers.len()
    };
    during && !index.history.voters.iter().any(had_majority)
}

pub(super) fn missed(index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut first_sent: BTreeMap<RoomId, usize> = BTreeMap::new();
    for sent in index.sent.values() {
        let first = first_sent.entry(sent.room).or_insert(sent.index);
        *first = (*first).min(sent.index);
    }

    let mut reported: BTreeMap<(Session, RoomId), BTreeSet<Identity>> = BTreeMap::new();
    for observation in
        index.observations.iter().filter(|observation| observation.kind == ObservationKind::Live)
    {
        let identity = observation.line.identity(observation.room);
        reported.entry((observation.session, observation.room)).or_default().insert(identity);
    }

    for (session, room) in open_throughout(index, &first_sent) {
        found.exercise(Rule::Missed);
        let reported = reported.remove(&(session, room)).unwrap_or_default();
        let due = |identity: &&Identity| {
            identity.room == room
                && !index.history.deleted.contains_key(*identity)
                && !index.history.may_be_undelivered.contains(&(room, identity.mid))
        };

        let there: BTreeSet<_> = index.positions.keys().filter(due).copied().collect();
        let mut missing = there.difference(&reported);
        if let Some(first) = missing.next() {
            let what = format!(
                "{} had {} open from before its first message and was not shown {} of its {} \
                 messages, among them {}",
                index.session(session),
                index.room(room),
                1 + missing.count(),
                there.len(),
                first.mid,
            );
            found.add(Rule::Missed, end(index), what);
        }
    }
}

/// Sessions that had a room open from before its first message until the end.
fn open_throughout(
    history_index: &HistoryIndex<'_>,
    first_sent: &BTreeMap<RoomId, usize>,
) -> BTreeSet<(Session, RoomId)> {
    let mut open = BTreeSet::new();
    for (index, op) in history_index.history.ops.iter().enumerate() {
        let OpKind::Client(session, did) = &op.what else { continue };
        match did {
            ClientOp::Opened { room, .. }
                if first_sent.get(room).is_none_or(|first| index < *first) =>
            {
                open.insert((*session, *room));
            }
            // The room was reopened, so only as many older messages as requested come with the
            // answer.
            ClientOp::Opened { room, .. } | ClientOp::Closed(room) => {
                open.remove(&(*session, *room));
            }
            ClientOp::Ended => open.retain(|(other, _)| other != session),
            _ => {}
        }
    }
    open
}

pub(super) fn invented(index: &HistoryIndex<'_>, found: &mut Findings) {
    let mut answered = BTreeSet::new();
    // How many unanswered messages of each account may exist in each room.
    let mut open: BTreeMap<(AccountId, RoomId), usize> = BTreeMap::new();
    for ((session, _), sent) in &index.sent {
        answered.extend(sent.identity());
        if sent.answers.is_empty() && sent.fate == SendOutcome::Unknown {
            let account = index.accounts.get(session).copied().unwrap_or_default();
            *open.entry((account, sent.room)).or_default() += 1;
        }
    }

    for identity in index.positions.keys() {
        found.exercise(Rule::Invented);
        if answered.contains(identity) {
            continue;
        }

        let left = open.entry((identity.account, identity.room)).or_default();
        if *left > 0 {
            *left -= 1;
            continue;
        }

        let what = format!(
            "{} of {} in {} is there, and nobody said it or it was refused",
            identity.mid,
            identity.account,
            index.room(identity.room),
        );
        found.add(Rule::Invented, end(index), what);
    }
}
