//! The roster: the versioned list of a cluster's servers. See `docs/internals/membership.md`.
//!
//! Some of the members are *voters*, which decide each new roster with Paxos. A member is
//! identified by its *disk*: the ID of its data directory. This file also has the join links that
//! admit new servers, and the key that signs rosters and links.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::types::id::{Generation, Origin, ServerId, ServerName};
use crate::types::server::ServerAddr;
use crate::types::site::site_key;
use crate::types::to_bytes;

/// The maximum number of servers in a cluster.
pub const MEMBERS_MAX: usize = 64;

/// The maximum number of voters. Further servers replicate without a vote.
pub const VOTERS_MAX: usize = 7;

/// A series of rosters in which each was decided by the voters of the one before. Only a recovery
/// starts a new era.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Era {
    /// Orders the eras. A recovery adds one, and a restore from a backup derives it from the time.
    pub counter: u32,
    /// Random, to tell independent recoveries apart. 0 in the first era.
    pub id: u64,
}

impl Era {
    /// A restore counts seconds from the start of 2020.
    const EPOCH_MS: u64 = 1_577_836_800_000;
    /// Recoveries alone never reach this counter.
    const RESTORED_FROM: u32 = 1 << 20;

    /// The era that a restore from this one starts. A backup doesn't know the later eras, and reusing one would split
    /// the cluster silently.
    #[must_use]
    pub fn restored(self, now_ms: u64, id: u64) -> Self {
        let seconds =
            u32::try_from(now_ms.saturating_sub(Self::EPOCH_MS) / 1000).unwrap_or(u32::MAX);
        Self { counter: self.counter.max(seconds).saturating_add(1), id }
    }

    /// When the cluster was last restored, in Unix milliseconds, or a few seconds later.
    pub fn restored_ms(self) -> Option<u64> {
        if self.counter < Self::RESTORED_FROM {
            return None;
        }
        Some(Self::EPOCH_MS + u64::from(self.counter) * 1000)
    }

    /// Each era has its own range of generations, above all those of earlier eras.
    pub fn first_generation(self) -> Generation {
        u64::from(self.counter) << 32
    }
}

/// Identifies a roster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RosterId {
    /// Its era.
    pub era: Era,
    /// Its number, from 1.
    pub number: u64,
}

impl RosterId {
    /// Whether this roster replaces the other.
    pub fn is_after(self, other: Self) -> bool {
        (self.era.counter, self.number) > (other.era.counter, other.number)
    }

    /// Whether the roster was not decided by voters. A site that was restored from a backup has
    /// such a roster until the cluster admits its new disk.
    pub const fn is_provisional(self) -> bool {
        self.number == 0
    }
}

/// How far a server is in or out of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Stage {
    /// It is fetching the cluster's data, and accepts no clients.
    Joining,
    /// It serves clients.
    Full,
    /// It is handing over its clients and data.
    Leaving,
}

/// A server in a roster. A member is a disk: a server that loses its data has to join again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Member {
    /// Its name, which a later member may reuse.
    pub name: ServerName,
    /// The generation of its certificate.
    pub generation: Generation,
    /// Its disk.
    pub disk: ServerId,
    /// Its stage.
    pub stage: Stage,
    /// Its host:port when it joined. [`ClusterView::address`] gives the current one.
    pub first_address: String,
}

/// One use of a join link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LinkUse {
    /// The link's [`JoinTicket::id`].
    pub id: u64,
    /// When the link expires, in Unix milliseconds.
    pub expires_ms: u64,
}

/// The servers of a cluster, as its voters decided.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Roster {
    /// Its era and number.
    pub id: RosterId,
    /// The servers, in the order in which they joined.
    pub members: Vec<Member>,
    /// The servers that decide the next roster, and whose disks count.
    pub voters: BTreeSet<ServerName>,
    /// The voters after the change that is open, if one is. Their disks count too.
    pub next_voters: Option<BTreeSet<ServerName>>,
    /// The highest generation that any member has had. A server with this or a lower one that is
    /// not a member has been removed.
    pub generation: Generation,
    /// One DNS name for all servers.
    pub public_name: Option<String>,
    /// Only join links of this epoch are valid.
    pub link_epoch: u32,
    /// The uses of join links that expired recently or not yet.
    pub link_uses: Vec<LinkUse>,
}

impl Roster {
    /// Roster 1 of a new or adopted cluster. As in a fixed list, the first members are the voters.
    pub fn first(members: Vec<Member>, public_name: Option<String>) -> Self {
        Self {
            id: RosterId { era: Era::default(), number: 1 },
            voters: members.iter().take(VOTERS_MAX).map(|member| member.name.clone()).collect(),
            next_voters: None,
            generation: members.iter().map(|member| member.generation).max().unwrap_or(0),
            members,
            public_name,
            link_epoch: 0,
            link_uses: Vec::new(),
        }
    }

    /// The member with this disk.
    pub fn member(&self, disk: ServerId) -> Option<&Member> {
        self.members.iter().find(|member| member.disk == disk)
    }

    /// The member that a key of [`ClusterView::addresses`] is about.
    #[doc(hidden)]
    pub fn member_with_key(&self, key: ServerId) -> Option<&Member> {
        [key, site_key(key), client_key(key)].into_iter().find_map(|disk| self.member(disk))
    }

    /// Whether neither roster may replace the other, although they differ.
    pub fn contradicts(&self, other: &Self) -> bool {
        let era = self.id.era;
        let other_era = other.id.era;
        let has_rival_era = era.counter == other_era.counter && era != other_era;
        if has_rival_era {
            return true;
        }
        self.id == other.id && self != other && !self.id.is_provisional()
    }

    /// The member with this name.
    pub fn named(&self, name: &ServerName) -> Option<&Member> {
        self.members.iter().find(|member| member.name == *name)
    }

    /// Whether the disk belongs to one of [`Self::voters`].
    pub fn is_voter(&self, disk: ServerId) -> bool {
        self.member(disk).is_some_and(|member| self.voters.contains(&member.name))
    }

    /// Whether `counts` is true for the disks of more than half of `voters`.
    pub fn has_majority(
        &self,
        voters: &BTreeSet<ServerName>,
        counts: impl Fn(ServerId) -> bool,
    ) -> bool {
        let counted = |member: &&Member| voters.contains(&member.name) && counts(member.disk);
        self.members.iter().filter(counted).count() * 2 > voters.len()
    }
}

/// A corrected address. It needs no vote: the highest version wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    /// At least the cluster time of the correction, in Unix milliseconds.
    pub version: u64,
    /// host:port.
    pub addr: String,
}

/// The key under which [`ClusterView::addresses`] holds a disk's address for clients. Applied to
/// such a key, this returns the disk. Servers before 0.4.0 drop the entry.
#[doc(hidden)]
pub const fn client_key(disk: ServerId) -> ServerId {
    ServerId::new(disk.bits() ^ u64::MAX as u128)
}

/// A roster with the current addresses of its members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterView {
    /// The roster.
    pub roster: Arc<Roster>,
    /// The addresses that changed after their members joined, and the members' [sites](Self::site).
    pub addresses: BTreeMap<ServerId, Address>,
}

impl ClusterView {
    /// A view in which no address has changed.
    pub fn of(roster: Roster) -> Self {
        Self { roster: Arc::new(roster), addresses: BTreeMap::new() }
    }

    /// A member's host:port.
    pub fn address<'a>(&'a self, member: &'a Member) -> &'a str {
        self.addresses.get(&member.disk).map_or(&member.first_address, |address| &address.addr)
    }

    /// Where clients reach a member: its own address, unless it has another one for them.
    pub fn client_address<'a>(&'a self, member: &'a Member) -> &'a str {
        match self.addresses.get(&client_key(member.disk)) {
            Some(for_clients) if !for_clients.addr.is_empty() => &for_clients.addr,
            _ => self.address(member),
        }
    }

    /// Takes whatever is newer in another view: its roster, and each address.
    pub fn merge(&mut self, other: &Self) {
        if other.roster.id.is_after(self.roster.id) {
            self.roster = other.roster.clone();
        }

        for (key, address) in &other.addresses {
            if self.addresses.get(key) < Some(address) {
                self.addresses.insert(*key, address.clone());
            }
        }
        self.addresses.retain(|key, _| self.roster.member_with_key(*key).is_some());
    }

    /// The names and addresses of all members.
    pub fn servers(&self) -> Vec<ServerAddr> {
        let server = |member: &Member| ServerAddr {
            name: member.name.clone(),
            addr: self.address(member).to_owned(),
        };
        self.roster.members.iter().map(server).collect()
    }
}

/// Signs rosters and join links. It is derived from the authority's key, which every member has,
/// so a MAC proves as much as a public-key signature would.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RosterKey([u8; 32]);

impl RosterKey {
    /// Derives the key from the authority's private key in DER.
    pub fn derive(authority_key: &[u8]) -> Self {
        Self(blake3::derive_key("chatty 4 roster", authority_key))
    }

    /// Signs a value. The result is a `blake3::Hash`, because those compare in constant time.
    fn mac(&self, purpose: &str, value: &impl Serialize) -> blake3::Hash {
        blake3::keyed_hash(&self.0, &to_bytes(&(purpose, value)))
    }
}

impl fmt::Debug for RosterKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RosterKey(..)")
    }
}

/// What a server says about the roster on its disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SignedRoster {
    /// The roster and the addresses.
    pub view: ClusterView,
    /// Whether the sender's disk is healthy, so that it may vote.
    pub is_healthy: bool,
    signature: [u8; 32],
}

impl SignedRoster {
    /// The signature names the sender, so that no other server can replay it.
    pub fn new(key: &RosterKey, sender: ServerId, view: ClusterView, is_healthy: bool) -> Self {
        let signature = key.mac("roster", &(sender, &view, is_healthy)).into();
        Self { view, is_healthy, signature }
    }

    /// Whether `sender` signed it with this key.
    pub fn is_signed(&self, key: &RosterKey, sender: ServerId) -> bool {
        key.mac("roster", &(sender, &self.view, self.is_healthy)) == self.signature
    }
}

/// The content of a join link. It is signed, so any server accepts it without having seen it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct JoinTicket {
    /// Random.
    pub id: u64,
    /// The [`Roster::link_epoch`] when it was made.
    pub epoch: u32,
    /// When it expires in cluster time, in Unix milliseconds.
    pub expires_ms: u64,
    /// How many servers it admits.
    pub places: u8,
}

impl JoinTicket {
    /// Checks that the link still admits a server at this cluster time.
    ///
    /// # Errors
    /// The link was revoked, has expired or is used up. The error says how to get a new one.
    pub fn check(&self, roster: &Roster, now_ms: u64) -> Result<(), String> {
        let uses = roster.link_uses.iter().filter(|used| used.id == self.id).count();
        let reason = if self.epoch != roster.link_epoch {
            "was revoked"
        } else if self.expires_ms <= now_ms {
            "has expired"
        } else if uses >= usize::from(self.places) && !bug!(JoinLinkReused) {
            "has been used"
        } else {
            return Ok(());
        };
        Err(format!("this join link {reason}; get a new one with `chatty-server invite`"))
    }

    /// The secret part of the link.
    pub fn seal(&self, key: &RosterKey) -> Vec<u8> {
        to_bytes(&(self, key.mac("join", self).as_bytes()))
    }

    /// The inverse of [`Self::seal`], or `None` if the secret was not made with this key.
    pub fn open(key: &RosterKey, secret: &[u8]) -> Option<Self> {
        let (ticket, mac): (Self, [u8; 32]) = postcard::from_bytes(secret).ok()?;
        (key.mac("join", &ticket) == mac).then_some(ticket)
    }
}

/// A Paxos ballot. It names one run of a server, so a restarted server never reuses a ballot.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Ballot {
    /// Raised for every attempt.
    pub round: u64,
    /// The run that proposes.
    pub proposer: Origin,
}

/// A voter's Paxos state for the next roster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Vote {
    /// Lower ballots are rejected.
    pub promised: Ballot,
    /// The last proposal that was accepted.
    pub accepted: Option<(Ballot, Arc<Roster>)>,
}

/// What a member stores outside its database, because a repair discards the database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredRoster {
    /// The cluster's key for rosters.
    pub key: RosterKey,
    /// The newest roster that this server knows.
    pub view: ClusterView,
    /// The last era that this server entered as a member. It follows the roster's era once the
    /// database has been reset for that era.
    pub member_era: Era,
    /// Its vote on the next roster.
    pub vote: Vote,
}

impl StoredRoster {
    /// The state of a server that has just become a member.
    pub fn new(key: RosterKey, view: ClusterView) -> Self {
        Self { key, member_era: view.roster.id.era, view, vote: Vote::default() }
    }

    /// This state with whatever is newer in another view.
    #[must_use]
    pub fn merged(&self, other: &ClusterView) -> Self {
        let mut state = self.clone();
        if other.roster.id.is_after(self.view.roster.id) {
            // The vote was on the successor of the old roster, so it no longer applies.
            state.vote = Vote::default();
        }
        state.view.merge(other);
        state
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restore_outranks_the_eras_that_its_backup_does_not_know() {
        let backup = Era::default();
        let now_ms = 1_800_000_000_000;
        let first = backup.restored(now_ms, 1);
        let recovered = Era { counter: first.counter + 1, id: 2 };
        assert!(
            backup.restored(now_ms + 60_000, 3).first_generation()
                > recovered.first_generation() + 1000
        );
        assert_eq!([backup, first].map(Era::restored_ms), [None, Some(now_ms + 1000)]);
    }
}
