//! The rules on the fate of each message.

use std::collections::{BTreeMap, BTreeSet};

use chatty_core::event::Identity;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Level;
use chatty_core::time::Time;

use super::Findings;
use crate::history::index::{Answer, Cut, HistoryIndex, ObservationKind, SendOutcome, Sent};
use crate::history::{ClientOp, OpKind, Rule, Server, Session, Voters};

pub(super) fn lost(facts: &HistoryIndex<'_>, found: &mut Findings) {
    for ((session, ticket), sent) in &facts.sent {
        let (Some(best), Some(identity)) = (HistoryIndex::best(sent), sent.identity()) else {
            continue;
        };
        if best.level == Level::Stored && facts.is_disk_lost_after(best.server, best.since) {
            continue;
        }
        found.exercise(Rule::Lost);
        let absent = facts.absent(&identity);
        let said = |answer: &Answer| {
            format!(
                "message {ticket} of {} in {} ({}) was acknowledged as {} by {}",
                facts.session(*session),
                facts.room(sent.room),
                identity.mid,
                level_name(answer.level),
                facts.server(answer.server),
            )
        };
        if !absent.is_empty() {
            let what = format!("{} and is not on {}", said(best), facts.servers(absent));
            found.add(Rule::Lost, best.at, what);
        } else if let Some((answer, place)) = facts.lost_event(sent) {
            let what = format!(
                "{} at {}, and that event is gone: only its sender's repetition is there, at {place}",
                said(answer),
                answer.key.unwrap_or(place),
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

pub(super) fn duplicated(facts: &HistoryIndex<'_>, found: &mut Findings) {
    let mut told: BTreeMap<(Session, Identity), Time> = BTreeMap::new();
    for sight in facts.observations.iter().filter(|sight| sight.kind == ObservationKind::Live) {
        found.exercise(Rule::Duplicated);
        let identity = sight.line.identity(sight.room);
        if let Some(before) = told.insert((sight.session, identity), sight.at) {
            let what = format!(
                "{} was shown {} of {} twice, first {} before",
                facts.session(sight.session),
                identity.mid,
                facts.room(sight.room),
                millis(sight.at, before),
            );
            found.add(Rule::Duplicated, sight.at, what);
        }
    }
    let mut pages: BTreeSet<(usize, Identity)> = BTreeSet::new();
    for sight in facts.observations.iter().filter(|sight| sight.kind == ObservationKind::OnPage) {
        if !pages.insert((sight.index, sight.line.identity(sight.room))) {
            let (session, mid) = (facts.session(sight.session), sight.line.mid);
            let what = format!("{session} read a page with {mid} twice in it");
            found.add(Rule::Duplicated, sight.at, what);
        }
    }
    for (room, timelines) in &facts.finals {
        for (server, lines) in timelines {
            let mut there = BTreeSet::new();
            for line in *lines {
                if !there.insert(line.identity(*room)) {
                    let (server, room) = (facts.server(*server), facts.room(*room));
                    let what = format!("{} stands twice in {room} on {server}", line.mid);
                    found.add(Rule::Duplicated, end(facts), what);
                }
            }
        }
    }
}

fn millis(later: Time, earlier: Time) -> String {
    format!("{} ms", later.since(earlier).as_millis())
}

/// The time of the last operation.
pub(super) fn end(facts: &HistoryIndex<'_>) -> Time {
    facts.history.ops.last().map(|op| op.at).unwrap_or_default()
}

pub(super) fn dirty_read(facts: &HistoryIndex<'_>, found: &mut Findings) {
    // A delivered message must be in the final timelines if its server still has its disk.
    let mut reported = BTreeSet::new();
    for sight in &facts.observations {
        let identity = sight.line.identity(sight.room);
        if facts.may_be_gone(sight.session, sight.index) || reported.contains(&identity) {
            continue;
        }
        found.exercise(Rule::DirtyRead);
        let absent = facts.absent(&identity);
        if !absent.is_empty() {
            reported.insert(identity);
            let what = format!(
                "{} was shown {} of {} by {}, and it is not on {}",
                facts.session(sight.session),
                identity.mid,
                facts.room(sight.room),
                sight.server.map_or("nobody known", |server| facts.server(server)),
                facts.servers(absent),
            );
            found.add(Rule::DirtyRead, sight.at, what);
        }
    }
}

pub(super) fn overheard(facts: &HistoryIndex<'_>, found: &mut Findings) {
    let accounts: BTreeSet<AccountId> = facts.accounts.values().copied().collect();
    let mut reported = BTreeSet::new();
    for sight in &facts.observations {
        let Some(pair) = facts.history.directs.get(&sight.room) else { continue };
        if accounts.iter().any(|account| !pair.contains(account)) {
            found.exercise(Rule::Overheard);
        }
        let identity = sight.line.identity(sight.room);
        let account = facts.account(sight.session);
        if !pair.contains(&account) && reported.insert((sight.session, identity)) {
            let what = format!(
                "{} was shown {} of {}, which is between {} and {}",
                facts.session(sight.session),
                identity.mid,
                facts.room(sight.room),
                pair[0],
                pair[1],
            );
            found.add(Rule::Overheard, sight.at, what);
        }
    }
}

pub(super) fn minority_replicated(facts: &HistoryIndex<'_>, found: &mut Findings) {
    for ((session, ticket), sent) in &facts.sent {
        for answer in &sent.answers {
            // The answer to a resent message may name an event from before the partition.
            let is_older = |cut: &Cut| {
                let from_ms = facts.history.began_ms + cut.from.as_micros() / 1000;
                answer.key.is_some_and(|key| key.hlc.ms() < from_ms)
            };
            let alone = |cut: &Cut| {
                !is_older(cut) && is_in_minority(facts, cut, sent, answer.server, answer.at)
            };
            if !facts.cuts.iter().any(alone) {
                continue;
            }
            found.exercise(Rule::MinorityReplicated);
            if answer.level == Level::Replicated {
                let what = format!(
                    "message {ticket} of {} in {}, said and answered during the cut, was called \
                     replicated by {}, whose side has no majority",
                    facts.session(*session),
                    facts.room(sent.room),
                    facts.server(answer.server),
                );
                found.add(Rule::MinorityReplicated, answer.at, what);
            }
        }
    }
}

/// Whether the server could not reach a majority between a message's sending and its answer.
fn is_in_minority(
    facts: &HistoryIndex<'_>,
    cut: &Cut,
    sent: &Sent,
    server: Server,
    answered: Time,
) -> bool {
    let alone = BTreeSet::from([server]);
    let side = cut.sides.iter().find(|side| side.contains(&server)).unwrap_or(&alone);
    let during = cut.from <= sent.at && cut.until.is_none_or(|until| answered < until);
    if facts.history.voters.is_empty() {
        return during && side.len() * 2 <= facts.history.servers.len();
    }
    let had_majority = |voters: &Voters| {
        voters.from <= answered
            && voters.until.is_none_or(|until| sent.at <= until)
            && voters.servers.intersection(side).count() * 2 > voters.servers.len()
    };
    during && !facts.history.voters.iter().any(had_majority)
}

pub(super) fn missed(facts: &HistoryIndex<'_>, found: &mut Findings) {
    let mut first_said: BTreeMap<RoomId, usize> = BTreeMap::new();
    for sent in facts.sent.values() {
        let first = first_said.entry(sent.room).or_insert(sent.index);
        *first = (*first).min(sent.index);
    }
    let mut told: BTreeMap<(Session, RoomId), BTreeSet<Identity>> = BTreeMap::new();
    for sight in facts.observations.iter().filter(|sight| sight.kind == ObservationKind::Live) {
        let identity = sight.line.identity(sight.room);
        told.entry((sight.session, sight.room)).or_default().insert(identity);
    }
    for (session, room) in open_throughout(facts, &first_said) {
        found.exercise(Rule::Missed);
        let told = told.remove(&(session, room)).unwrap_or_default();
        let due = |identity: &&Identity| {
            identity.room == room
                && !facts.history.deleted.contains_key(*identity)
                && !facts.history.may_be_undelivered.contains(&(room, identity.mid))
        };
        let there: BTreeSet<_> = facts.positions.keys().filter(due).copied().collect();
        let mut missing = there.difference(&told);
        if let Some(first) = missing.next() {
            let what = format!(
                "{} had {} open from before its first message and was not shown {} of its {} \
                 messages, among them {}",
                facts.session(session),
                facts.room(room),
                1 + missing.count(),
                there.len(),
                first.mid,
            );
            found.add(Rule::Missed, end(facts), what);
        }
    }
}

/// Sessions that had a room open from before its first message until the end.
fn open_throughout(
    facts: &HistoryIndex<'_>,
    first_said: &BTreeMap<RoomId, usize>,
) -> BTreeSet<(Session, RoomId)> {
    let mut open = BTreeSet::new();
    for (index, op) in facts.history.ops.iter().enumerate() {
        let OpKind::Client(session, did) = &op.what else { continue };
        match did {
            ClientOp::Opened { room, .. }
                if first_said.get(room).is_none_or(|first| index < *first) =>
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

pub(super) fn invented(facts: &HistoryIndex<'_>, found: &mut Findings) {
    let mut answered = BTreeSet::new();
    // How many unanswered messages of each account may exist in each room.
    let mut open: BTreeMap<(AccountId, RoomId), usize> = BTreeMap::new();
    for ((session, _), sent) in &facts.sent {
        answered.extend(sent.identity());
        if sent.answers.is_empty() && sent.fate == SendOutcome::Unknown {
            let account = facts.accounts.get(session).copied().unwrap_or_default();
            *open.entry((account, sent.room)).or_default() += 1;
        }
    }
    for identity in facts.positions.keys() {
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
            facts.room(identity.room),
        );
        found.add(Rule::Invented, end(facts), what);
    }
}
