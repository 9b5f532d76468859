//! A bounded map of alert messages whose space is divided fairly between webhooks.
//!
//! A webhook can use all the space while no other needs it. When the map is full, the webhook that
//! holds the most entries loses one. So a webhook that holds no more than its *share*, which is an
//! equal part of the space, never loses any.

use std::collections::{BTreeMap, BTreeSet};

use crate::bugs::bug;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::Hlc;

/// A webhook's room and account.
pub(super) type Webhook = (RoomId, AccountId);

pub(super) const fn webhook_of(message: Identity) -> Webhook {
    (message.room, message.account)
}

const fn message_of((room, account): Webhook, mid: Mid) -> Identity {
    Identity { room, account, mid }
}

/// How much an entry matters. A webhook loses the entries of an earlier tier first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Tier {
    Resolved,
    /// The alert is firing, but needs no acknowledgement.
    Silent,
    /// The alert no longer pages, but still needs an acknowledgement.
    Lapsed,
    /// The oldest entry of this tier is evicted last, because the fallback's delay and the check
    /// for unacknowledged alerts are timed from it.
    Open,
    /// Evicted only if the webhook holds nothing else, which keeps the map bounded.
    Protected,
}

/// An entry's place in the order of eviction: by tier, and then the oldest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Rank {
    pub(super) tier: Tier,
    pub(super) fired_ms: u64,
    /// The timestamp of the alert's message. It orders the alerts of one request.
    pub(super) posted: Hlc,
}

impl Rank {
    pub(super) fn lowest(tier: Tier) -> Self {
        Self { tier, fired_ms: 0, posted: Hlc::default() }
    }
}

/// A value of a [`FairMap`].
pub(super) trait Ranked {
    fn rank(&self) -> Rank;
}

/// The entries of one webhook.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Holding<V> {
    values: BTreeMap<Mid, V>,
    by_rank: BTreeSet<(Rank, Mid)>,
}

impl<V> Holding<V> {
    const fn new() -> Self {
        Self { values: BTreeMap::new(), by_rank: BTreeSet::new() }
    }

    fn next_to_evict(&self) -> Option<Mid> {
        let mut ascending = self.by_rank.iter();
        let (lowest_rank, lowest) = ascending.next()?;
        match ascending.next() {
            Some((rank, second)) if lowest_rank.tier == Tier::Open && rank.tier == Tier::Open => {
                Some(*second)
            }
            _ => Some(*lowest),
        }
    }
}

/// A map with at most `MAX` entries.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct FairMap<V, const MAX: usize> {
    /// The webhooks that have entries.
    holdings: BTreeMap<Webhook, Holding<V>>,
    /// The same webhooks, ordered by their number of entries.
    by_size: BTreeSet<(usize, Webhook)>,
    len: usize,
}

impl<V, const MAX: usize> Default for FairMap<V, MAX> {
    fn default() -> Self {
        Self { holdings: BTreeMap::new(), by_size: BTreeSet::new(), len: 0 }
    }
}

impl<V: Ranked, const MAX: usize> FairMap<V, MAX> {
    pub(super) const fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(super) const fn is_full(&self) -> bool {
        self.len >= MAX
    }

    /// The number of entries that a webhook holds.
    pub(super) fn held_by(&self, webhook: Webhook) -> usize {
        self.holdings.get(&webhook).map_or(0, |holding| holding.values.len())
    }

    /// The number of entries that a webhook can hold now without losing any.
    pub(super) fn share_of(&self, webhook: Webhook) -> usize {
        let is_newcomer = !self.holdings.contains_key(&webhook);
        let webhook_count = self.holdings.len() + usize::from(is_newcomer);
        (MAX / webhook_count).max(1)
    }

    pub(super) fn get(&self, message: Identity) -> Option<&V> {
        self.holdings.get(&webhook_of(message))?.values.get(&message.mid)
    }

    pub(super) fn contains(&self, message: Identity) -> bool {
        self.get(message).is_some()
    }

    /// The webhooks that have entries.
    pub(super) fn webhooks(&self) -> impl Iterator<Item = Webhook> {
        self.holdings.keys().copied()
    }

    /// A webhook's entries, in the order of their IDs.
    pub(super) fn of_webhook(&self, webhook: Webhook) -> impl Iterator<Item = (Identity, &V)> {
        let values = self.holdings.get(&webhook).into_iter().flat_map(|holding| &holding.values);
        values.map(move |(mid, value)| (message_of(webhook, *mid), value))
    }

    /// A webhook's entries of this tier and the later ones, in the order of their ranks.
    pub(super) fn ranked_from(
        &self,
        webhook: Webhook,
        tier: Tier,
    ) -> impl DoubleEndedIterator<Item = (Identity, &V)> {
        let first = (Rank::lowest(tier), Mid::new(0));
        self.holdings.get(&webhook).into_iter().flat_map(move |holding| {
            holding.by_rank.range(first..).filter_map(move |(_, mid)| {
                Some((message_of(webhook, *mid), holding.values.get(mid)?))
            })
        })
    }

    pub(super) fn in_room(&self, room: RoomId) -> impl Iterator<Item = (Identity, &V)> {
        let webhooks = self.webhooks().filter(move |(other_room, _)| *other_room == room);
        webhooks.flat_map(move |webhook| self.of_webhook(webhook))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (Identity, &V)> {
        self.webhooks().flat_map(move |webhook| self.of_webhook(webhook))
    }

    /// Adds or replaces an entry. Returns the entry that was evicted, which may be the new one.
    pub(super) fn insert(&mut self, message: Identity, value: V) -> Option<(Identity, V)> {
        self.remove(message);
        if self.is_full() && bug!(StormDisplacesOthers) {
            return Some((message, value));
        }

        let webhook = webhook_of(message);
        let holding = self.holdings.entry(webhook).or_insert_with(Holding::new);
        self.by_size.remove(&(holding.values.len(), webhook));
        holding.by_rank.insert((value.rank(), message.mid));
        holding.values.insert(message.mid, value);
        self.by_size.insert((holding.values.len(), webhook));
        self.len += 1;

        if self.len > MAX { self.evict() } else { None }
    }

    fn evict(&mut self) -> Option<(Identity, V)> {
        let (_, largest) = *self.by_size.last()?;
        let message = message_of(largest, self.holdings.get(&largest)?.next_to_evict()?);
        Some((message, self.remove(message)?))
    }

    pub(super) fn remove(&mut self, message: Identity) -> Option<V> {
        let webhook = webhook_of(message);
        let holding = self.holdings.get_mut(&webhook)?;
        let value = holding.values.remove(&message.mid)?;
        holding.by_rank.remove(&(value.rank(), message.mid));
        self.len -= 1;

        let size = holding.values.len();
        self.by_size.remove(&(size + 1, webhook));
        if size == 0 {
            self.holdings.remove(&webhook);
        } else {
            self.by_size.insert((size, webhook));
        }
        Some(value)
    }

    /// Removes the highest-ranked entries of every webhook. They divide `limit` equally, but each
    /// gets at least one.
    pub(super) fn take_from_each(&mut self, limit: usize) -> BTreeMap<Identity, V> {
        let quota = (limit / self.holdings.len().max(1)).max(1);
        let mut chosen = Vec::new();
        for webhook in self.webhooks() {
            let highest_first = self.ranked_from(webhook, Tier::Resolved).rev();
            chosen.extend(highest_first.take(quota).map(|(message, _)| message));
        }
        chosen.into_iter().filter_map(|message| Some((message, self.remove(message)?))).collect()
    }

    pub(super) fn assert_invariants(&self) {
        assert!(self.len <= MAX, "a map of alerts exceeds its limit of {MAX}");
        assert_eq!(self.by_size.len(), self.holdings.len(), "each webhook has one size");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::rng::Rng;

    impl Ranked for Rank {
        fn rank(&self) -> Rank {
            *self
        }
    }

    fn message(webhook: u64, number: u64) -> Identity {
        message_of((RoomId::new(1), AccountId::new(webhook.into())), Mid::new(number.into()))
    }

    fn rank(tier: Tier, fired_ms: u64) -> Rank {
        Rank { fired_ms, ..Rank::lowest(tier) }
    }

    /// Inserts entries of these tiers for one webhook, each newer than the one before. Returns the
    /// positions of those that were evicted.
    fn evicted_from_three(tiers: &[Tier]) -> Vec<u64> {
        let mut map = FairMap::<Rank, 3>::default();
        let numbered = (0..).zip(tiers);
        let evicted =
            numbered.filter_map(|(nth, tier)| map.insert(message(1, nth), rank(*tier, nth)));
        evicted.map(|(_, rank)| rank.fired_ms).collect()
    }

    #[test]
    fn webhook_within_its_share_never_loses_an_entry() {
        const MAX: usize = 24;
        const TIERS: [Tier; 4] = [Tier::Resolved, Tier::Silent, Tier::Open, Tier::Protected];

        for seed in 0..20 {
            let mut rng = Rng::new(seed);
            let mut map = FairMap::<Rank, MAX>::default();
            let mut expected = BTreeMap::new();
            let mut evictions = 0;
            for _ in 0..500 {
                // The webhooks with low numbers are the busiest.
                let webhook_count = 1 + rng.below(6);
                let changed = message(rng.below(webhook_count), rng.below(40));
                if rng.below(4) == 0 {
                    assert_eq!(map.remove(changed), expected.remove(&changed), "seed {seed}");
                    continue;
                }

                let value = rank(TIERS[usize::try_from(rng.below(4)).unwrap()], rng.below(100));
                expected.insert(changed, value);
                if let Some((lost, _)) = map.insert(changed, value) {
                    let owners: Vec<_> = expected.keys().copied().map(webhook_of).collect();
                    let held = owners.iter().filter(|owner| **owner == webhook_of(lost)).count();
                    let share = MAX / owners.iter().collect::<BTreeSet<_>>().len();
                    assert!(held > share && expected.len() > MAX, "seed {seed}");
                    expected.remove(&lost);
                    evictions += 1;
                }

                map.assert_invariants();
                let entries = map.iter().map(|(message, value)| (message, *value));
                assert_eq!(entries.collect::<BTreeMap<_, _>>(), expected, "seed {seed}");
            }
            assert!(evictions > 0, "seed {seed}");
        }
    }

    #[test]
    fn oldest_and_newest_open_alerts_stay() {
        assert_eq!(evicted_from_three(&[Tier::Open; 6]), [1, 2, 3]);
    }

    #[test]
    fn resolved_alerts_go_first_and_protected_ones_last() {
        use Tier::{Open, Protected, Resolved, Silent};
        let tiers = [Protected, Silent, Resolved, Open, Open, Protected, Open];
        assert_eq!(evicted_from_three(&tiers), [2, 1, 4, 6]);
    }

    #[test]
    fn every_webhook_is_taken_from() {
        let mut map = FairMap::<Rank, 100>::default();
        for number in 0..50 {
            map.insert(message(1, number), rank(Tier::Open, number));
        }
        map.insert(message(2, 0), rank(Tier::Open, 0));

        let taken: Vec<_> = map.take_from_each(4).into_keys().collect();
        assert_eq!(taken, [message(1, 48), message(1, 49), message(2, 0)]);
        assert_eq!(map.iter().count(), 48);
    }
}
