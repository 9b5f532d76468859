//! The *index*: a small record of each recent alert message, in any state.
//!
//! It finds an alert's messages by their fingerprint. It also knows the lapsed alerts, and the open
//! ones for whose full entries there is no space.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::features::room::paging::LossCause;

use super::fair_map::{FairMap, Rank, Ranked, Tier, Webhook, webhook_of};
use crate::chat::state::ReplicatedState;
use crate::store::is_before_cutoff;
use crate::types::alert::{AlertContent, PAGES_FOR_MS, State};
use crate::types::event::{Identity, first_eight};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::Key;
use crate::types::to_bytes;
use crate::wire::session::Line;

/// The most messages in the index.
const INDEX_MAX: usize = 32_768;
/// How far back a full read fills the index, and so for how long a lapsed alert counts.
pub(super) const INDEXED_AGE_MAX_MS: u64 = 30 * 24 * 3_600_000;
/// The most resolved messages of one alert in the index. An alert that flaps leaves many.
const RESOLVED_PER_ALERT_MAX: usize = 4;

/// Whether an alert that fired at `fired_ms` has paged for as long as an alert does.
pub(super) const fn has_lapsed(fired_ms: u64, now_ms: u64) -> bool {
    now_ms.saturating_sub(fired_ms) >= PAGES_FOR_MS
}

/// Gives an alert its `usual` tier, unless it is the one that says that others were lost.
pub(super) fn tier_of(fingerprint: u64, usual: Tier) -> Tier {
    if LossCause::of_fingerprint(fingerprint).is_some() { Tier::Protected } else { usual }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Status {
    Open,
    /// The alert is firing and unacknowledged, but its pages have ended.
    Lapsed,
    /// The alert is firing, but it was acknowledged or is older than [`INDEXED_AGE_MAX_MS`].
    Silent,
    /// The alert was resolved at this Unix millisecond, by the sender's clock.
    Resolved(u64),
}

/// What the index knows about one message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct Record {
    pub(super) key: Key,
    fingerprint: u64,
    /// Tells apart the messages of one key that are about different problems.
    labels_hash: u64,
    status: Status,
    pub(super) fired_ms: u64,
    /// When a server last wrote the alert's state, in Unix milliseconds.
    written_ms: u64,
    /// Whether [`Index::take_resolution`] has returned a resolution for this state of the alert.
    is_overtaken: bool,
}

impl Record {
    /// Decodes a message. Returns `None` if it is no alert.
    pub(super) fn decode(line: &Line, now_ms: u64) -> Option<(Self, AlertContent)> {
        let details = line.event.details();
        let content = details.extensions.alert()?;
        let annotations = details.annotations.unwrap_or_default();

        let is_acknowledged = content.state(&annotations.reactions) == State::Acknowledged;
        let status = match content.report.resolved_ms {
            Some(resolved_ms) => Status::Resolved(resolved_ms),
            None if is_acknowledged => Status::Silent,
            None if has_lapsed(content.fired_ms, now_ms) => Status::Lapsed,
            None => Status::Open,
        };

        let key = line.key();
        let record = Self {
            key,
            fingerprint: content.report.fingerprint,
            labels_hash: first_eight(&blake3::hash(&to_bytes(&content.report.labels))),
            status,
            fired_ms: content.fired_ms,
            written_ms: annotations.edit.as_ref().map_or(key.hlc.ms(), |edit| edit.mid.unix_ms()),
            is_overtaken: false,
        };
        Some((record, content))
    }

    pub(super) const fn is_open(&self) -> bool {
        matches!(self.status, Status::Open)
    }

    const fn is_unacknowledged(&self) -> bool {
        matches!(self.status, Status::Open | Status::Lapsed)
    }

    /// Whether this message of an alert makes it needless to acknowledge an `earlier` one.
    const fn settles(&self, earlier: &Self) -> bool {
        let is_settled = match self.status {
            Status::Open | Status::Lapsed => false,
            Status::Silent => true,
            // A resolution that arrives late may be about a previous outage.
            Status::Resolved(resolved_ms) => resolved_ms >= earlier.fired_ms,
        };
        is_settled && self.labels_hash == earlier.labels_hash && self.fired_ms > earlier.fired_ms
    }

    /// The status that this message has reached by its age alone, if that is a new one.
    const fn aged_status(&self, now_ms: u64) -> Option<Status> {
        let is_too_old = now_ms.saturating_sub(self.fired_ms) >= INDEXED_AGE_MAX_MS;
        match self.status {
            Status::Open | Status::Lapsed if is_too_old => Some(Status::Silent),
            Status::Open if has_lapsed(self.fired_ms, now_ms) => Some(Status::Lapsed),
            _ => None,
        }
    }

    const fn is_resolved(&self) -> bool {
        matches!(self.status, Status::Resolved(_))
    }

    const fn group(&self, webhook: AccountId) -> Group {
        Group { webhook, fingerprint: self.fingerprint, is_resolved: self.is_resolved() }
    }
}

impl Ranked for Record {
    fn rank(&self) -> Rank {
        let usual = match self.status {
            Status::Open => Tier::Open,
            Status::Lapsed => Tier::Lapsed,
            Status::Silent => Tier::Silent,
            Status::Resolved(_) => Tier::Resolved,
        };
        Rank {
            tier: tier_of(self.fingerprint, usual),
            fired_ms: self.fired_ms,
            posted: self.key.hlc,
        }
    }
}

/// The resolved messages of one alert, or its firing ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Group {
    webhook: AccountId,
    fingerprint: u64,
    is_resolved: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Index {
    records: FairMap<Record, INDEX_MAX>,
    /// The same messages by their alert, each with its room.
    by_group: BTreeMap<(Group, Mid), RoomId>,
    /// The webhooks that have had an unacknowledged alert evicted, which only a full read can find.
    incomplete: BTreeSet<Webhook>,
}

impl Index {
    pub(super) fn contains(&self, message: Identity) -> bool {
        self.records.contains(message)
    }

    pub(super) fn is_resolved(&self, message: Identity) -> bool {
        self.records.get(message).is_some_and(Record::is_resolved)
    }

    fn members(&self, group: Group) -> impl DoubleEndedIterator<Item = Identity> {
        let members = self.by_group.range((group, Mid::new(0))..=(group, Mid::new(u128::MAX)));
        members.map(|((group, mid), room)| Identity {
            room: *room,
            account: group.webhook,
            mid: *mid,
        })
    }

    /// The messages of one alert, in any state.
    pub(super) fn find(
        &self,
        webhook: AccountId,
        fingerprint: u64,
    ) -> impl Iterator<Item = Identity> {
        let firing = Group { webhook, fingerprint, is_resolved: false };
        self.members(firing).chain(self.members(Group { is_resolved: true, ..firing }))
    }

    pub(super) fn webhooks(&self) -> impl Iterator<Item = Webhook> {
        self.records.webhooks()
    }

    /// A webhook's open alerts, oldest first. The protected ones follow the others.
    pub(super) fn open_of(
        &self,
        webhook: Webhook,
    ) -> impl DoubleEndedIterator<Item = (Identity, &Record)> {
        self.records.ranked_from(webhook, Tier::Open).filter(|(_, record)| record.is_open())
    }

    /// A webhook's lapsed alerts and then its open ones, each oldest first. The protected ones
    /// follow the others.
    pub(super) fn unacknowledged_of(
        &self,
        webhook: Webhook,
    ) -> impl DoubleEndedIterator<Item = (Identity, &Record)> {
        let ranked = self.records.ranked_from(webhook, Tier::Lapsed);
        ranked.filter(|(_, record)| record.is_unacknowledged())
    }

    /// Whether a webhook has an alert that fired by `fired_by_ms` and still needs an
    /// acknowledgement.
    pub(super) fn has_overdue(&self, webhook: Webhook, fired_by_ms: u64) -> bool {
        // An alert's newest message is the least likely to be settled, so the search starts there.
        self.unacknowledged_of(webhook).rev().any(|(message, record)| {
            record.fired_ms <= fired_by_ms
                && (record.is_open() || !self.is_settled(message.account, record))
        })
    }

    /// Whether a newer message of the same alert, with the same labels, was acknowledged or
    /// resolved. One that is itself unacknowledged doesn't count, or `health` would pass whenever
    /// the daily message is new.
    fn is_settled(&self, webhook: AccountId, record: &Record) -> bool {
        let firing = record.group(webhook);
        let resolved = Group { is_resolved: true, ..firing };
        let others = self.members(resolved).chain(self.members(firing).rev());
        others.filter_map(|other| self.records.get(other)).any(|other| other.settles(record))
    }

    /// Adds or replaces the record of a message.
    pub(super) fn insert(&mut self, message: Identity, mut record: Record) {
        if let Some(old) = self.remove(message) {
            record.is_overtaken |= old.is_overtaken && old.written_ms == record.written_ms;
        }

        let group = record.group(message.account);
        self.by_group.insert((group, message.mid), message.room);
        if let Some((evicted, lost)) = self.records.insert(message, record) {
            self.by_group.remove(&(lost.group(evicted.account), evicted.mid));
            if lost.is_unacknowledged() {
                self.incomplete.insert(webhook_of(evicted));
            }
        }

        if group.is_resolved && self.members(group).count() > RESOLVED_PER_ALERT_MAX {
            let oldest = self
                .members(group)
                .min_by_key(|member| self.records.get(*member).map(|record| record.written_ms));
            if let Some(oldest) = oldest {
                self.remove(oldest);
            }
        }
    }

    pub(super) fn remove(&mut self, message: Identity) -> Option<Record> {
        let record = self.records.remove(message)?;
        self.by_group.remove(&(record.group(message.account), message.mid));
        Some(record)
    }

    /// Records that an alert was acknowledged.
    pub(super) fn silence(&mut self, message: Identity) {
        if let Some(record) = self.records.get(message).copied().filter(Record::is_unacknowledged) {
            self.insert(message, Record { status: Status::Silent, ..record });
        }
    }

    /// The messages that may be overtaken because of this one's state. If it is resolved, those are
    /// its alert's firing messages. Otherwise it is the message itself, if another one is resolved.
    pub(super) fn maybe_overtaken(&self, message: Identity) -> Vec<Identity> {
        let Some(record) = self.records.get(message) else { return Vec::new() };
        let group = record.group(message.account);
        let mut opposites = self.members(Group { is_resolved: !group.is_resolved, ..group });
        if group.is_resolved {
            opposites.collect()
        } else {
            opposites.next().map(|_| message).into_iter().collect()
        }
    }

    /// If another message has resolved an open alert that started at `started_ms`, returns the time
    /// of that resolution, but only once. Only the messages for which `is_current` holds count.
    pub(super) fn take_resolution(
        &mut self,
        message: Identity,
        started_ms: u64,
        skew_ms: u64,
        is_current: impl Fn(Identity) -> bool,
    ) -> Option<u64> {
        let open = *self.records.get(message)?;
        if !open.is_open() || open.is_overtaken || !is_current(message) {
            return None;
        }

        // The two were written by different servers, so a smaller gap says nothing of their order.
        let later_than_ms = open.written_ms.saturating_add(skew_ms);
        let resolved_ms = self
            .members(Group { is_resolved: true, ..open.group(message.account) })
            .filter(|other| is_current(*other))
            .filter_map(|other| self.records.get(other))
            .filter(|other| other.written_ms > later_than_ms)
            .filter_map(|other| match other.status {
                Status::Resolved(resolved_ms) if started_ms < resolved_ms => Some(resolved_ms),
                _ => None,
            })
            .max()?;

        self.insert(message, Record { is_overtaken: true, ..open });
        Some(resolved_ms)
    }

    /// The webhooks that may have unacknowledged alerts which the index lacks.
    pub(super) fn incomplete(&self) -> impl Iterator<Item = Webhook> {
        self.incomplete.iter().copied()
    }

    /// Whether one of the incomplete webhooks has space again for half of its share.
    pub(super) fn can_take_more(&self) -> bool {
        self.incomplete().any(|webhook| {
            let half = self.records.share_of(webhook) / 2;
            self.unacknowledged_of(webhook).nth(half).is_none()
        })
    }

    /// Call this before a full read, which finds again which webhooks are incomplete.
    pub(super) fn forget_incomplete(&mut self) {
        self.incomplete.clear();
    }

    /// Updates the alerts that have lapsed or become too old, and drops the messages that are gone.
    pub(super) fn expire(&mut self, state: &ReplicatedState, now_ms: u64) {
        let mut gone = Vec::new();
        let mut aged = Vec::new();
        for webhook @ (room, account) in self.records.webhooks() {
            let is_erased = state.is_account_erased(account);
            let cutoff_ms = state.cutoff_ms(room);
            let by_id = self.records.of_webhook(webhook).map(|(message, _)| message);
            gone.extend(
                by_id.take_while(|message| is_erased || is_before_cutoff(message.mid, cutoff_ms)),
            );

            // Each tier is ordered by age, but the protected one mixes all statuses.
            for tier in [Tier::Lapsed, Tier::Open, Tier::Protected] {
                for (message, record) in self.records.ranked_from(webhook, tier) {
                    if let Some(status) = record.aged_status(now_ms) {
                        aged.push((message, Record { status, ..*record }));
                    } else if tier != Tier::Protected {
                        break;
                    }
                }
            }
        }

        for (message, record) in aged {
            self.insert(message, record);
        }
        for message in gone {
            self.remove(message);
        }
    }

    pub(super) fn assert_invariants(&self) {
        self.records.assert_invariants();
        assert!(self.by_group.len() <= INDEX_MAX, "the index of alerts exceeds its limit");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WEBHOOK: Webhook = (RoomId::new(1), AccountId::new(2));
    const FINGERPRINT: u64 = 7;
    const SKEW_MS: u64 = 2000;

    fn message(number: u64) -> Identity {
        let (room, account) = WEBHOOK;
        Identity { room, account, mid: Mid::new(number.into()) }
    }

    const fn record(status: Status, written_ms: u64) -> Record {
        Record {
            key: Key::MIN,
            fingerprint: FINGERPRINT,
            labels_hash: 0,
            status,
            fired_ms: written_ms,
            written_ms,
            is_overtaken: false,
        }
    }

    /// Message 1 is open and was written at 10 s. Message 2 says that its alert ended at 5 s.
    fn with_resolution_written_at(written_ms: u64) -> Index {
        let mut index = Index::default();
        index.insert(message(1), record(Status::Open, 10_000));
        index.insert(message(2), record(Status::Resolved(5000), written_ms));
        index
    }

    #[test]
    fn flapping_alert_keeps_its_firing_and_its_newest_resolved_messages() {
        let mut index = Index::default();
        index.insert(message(0), record(Status::Silent, 0));
        for number in (1..=10).rev() {
            index.insert(message(number), record(Status::Resolved(number), number));
        }

        let found: Vec<_> = index.find(WEBHOOK.1, FINGERPRINT).collect();
        assert_eq!(found, [0, 7, 8, 9, 10].map(message));
        assert_eq!(index.find(WEBHOOK.1, FINGERPRINT + 1).count(), 0);
    }

    #[test]
    fn later_resolution_overtakes_an_open_alert_once() {
        let mut index = with_resolution_written_at(12_001);
        assert_eq!(index.maybe_overtaken(message(1)), [message(1)]);
        assert_eq!(index.maybe_overtaken(message(2)), [message(1)]);
        assert_eq!(index.take_resolution(message(1), 4999, SKEW_MS, |_| true), Some(5000));

        // A full read inserts the same state again.
        index.insert(message(1), record(Status::Open, 10_000));
        assert_eq!(index.take_resolution(message(1), 4999, SKEW_MS, |_| true), None);
    }

    #[test]
    fn doubtful_resolution_overtakes_nothing() {
        let mut within_skew = with_resolution_written_at(12_000);
        assert_eq!(within_skew.take_resolution(message(1), 4999, SKEW_MS, |_| true), None);

        let mut index = with_resolution_written_at(12_001);
        assert_eq!(index.take_resolution(message(1), 5000, SKEW_MS, |_| true), None);
        for unread in [1, 2].map(message) {
            let taken = index.take_resolution(message(1), 4999, SKEW_MS, |other| other != unread);
            assert_eq!(taken, None);
        }
    }

    #[test]
    fn lapsed_alert_is_overdue_unless_a_newer_message_settles_it() {
        for (other, is_overdue) in [
            (record(Status::Silent, 20_000), false),
            (record(Status::Resolved(15_000), 20_000), false),
            (record(Status::Open, 20_000), true),
            (record(Status::Silent, 5000), true),
            (record(Status::Resolved(5000), 20_000), true),
            (Record { fingerprint: FINGERPRINT + 1, ..record(Status::Silent, 20_000) }, true),
            (Record { labels_hash: 1, ..record(Status::Silent, 20_000) }, true),
        ] {
            let mut index = Index::default();
            index.insert(message(1), record(Status::Lapsed, 10_000));
            index.insert(message(2), other);
            assert_eq!(index.has_overdue(WEBHOOK, 10_000), is_overdue, "{other:?}");
        }
    }

    #[test]
    fn lapsed_alerts_beyond_the_index_are_read_once_the_others_are_acknowledged() {
        let count = u64::try_from(INDEX_MAX).unwrap() + 1;
        let mut index = Index::default();
        for number in 0..count {
            index.insert(message(number), record(Status::Lapsed, number));
        }
        assert_eq!(index.incomplete().collect::<Vec<_>>(), [WEBHOOK]);
        assert!(!index.can_take_more());

        (0..count).for_each(|number| index.silence(message(number)));
        assert!(index.can_take_more());
    }

    #[test]
    fn open_alert_beyond_the_index_replaces_an_acknowledged_one() {
        let count = u64::try_from(INDEX_MAX).unwrap() + 1;
        let mut index = Index::default();
        for number in 0..count {
            index.insert(message(number), record(Status::Open, number));
        }
        assert!(!index.contains(message(1)));
        assert_eq!(index.incomplete().collect::<Vec<_>>(), [WEBHOOK]);
        assert!(!index.can_take_more(), "a lasting storm causes no full reads");

        (0..count).for_each(|number| index.silence(message(number)));
        assert!(index.can_take_more());
        index.forget_incomplete();
        index.insert(message(1), record(Status::Open, 1));
        let open: Vec<_> = index.open_of(WEBHOOK).map(|(message, _)| message).collect();
        assert_eq!((open, index.incomplete().count()), (vec![message(1)], 0));
    }
}
