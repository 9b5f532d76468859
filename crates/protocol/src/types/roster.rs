//! The roster, which is the numbered list of a cluster's servers, and the types that servers use to
//! agree on it. `docs/internals/membership.md` describes the design.
//!
//! - A [`Roster`] lists the [`Member`]s. A member is identified by its *disk*: the ID of its data
//!   directory. Its *generation* is a number in its certificate, which is higher for later members.
//! - Some members are *voters*. They decide each next roster with Paxos ([`Ballot`], [`Vote`]).
//! - If a majority of the voters is lost for ever, an operator appoints a new roster in a
//!   *recovery*. That starts a new [`Era`], and so does a *restore* from a backup.
//! - A [`ClusterView`] is a roster together with what can change without a vote: the members'
//!   addresses and sites. Servers send it to each other as a [`SignedRoster`], and keep it on disk
//!   in a [`StoredRoster`].
//! - A new server is admitted with a *join link*, which contains a [`JoinTicket`].
//!
//! Rosters and join links are signed with the cluster's [`RosterKey`].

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
/// or a restore starts a new era.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Era {
    /// Orders the eras. A recovery adds one to it. A restore raises it above the number of seconds
    /// since the start of 2020.
    pub counter: u32,
    /// A random number that tells the eras of independent recoveries apart. It is 0 in the first
    /// era.
    pub id: u64,
}

impl Era {
    /// The time from which a restore counts seconds, in Unix milliseconds.
    const START_OF_2020_MS: u64 = 1_577_836_800_000;
    /// Recoveries alone never reach this counter, so a counter from here on proves a restore.
    const RESTORED_COUNTER_MIN: u32 = 1 << 20;

    /// The era that starts when a backup from this era is restored at `now_ms`. `id` must be
    /// random.
    ///
    /// The backup doesn't know which eras came after it, and reusing one of their counters would
    /// split the cluster silently. So the new counter comes from the clock.
    #[must_use]
    pub fn restored(self, now_ms: u64, id: u64) -> Self {
        let since_2020_ms = now_ms.saturating_sub(Self::START_OF_2020_MS);
        let seconds = u32::try_from(since_2020_ms / 1000).unwrap_or(u32::MAX);
        Self { counter: self.counter.max(seconds).saturating_add(1), id }
    }

    /// When the cluster was last restored, in Unix milliseconds. `None` if it never was.
    ///
    /// The time is read back from the counter, so it can be a few seconds late: the restore and
    /// each later recovery have added one.
    pub fn restored_ms(self) -> Option<u64> {
        if self.counter < Self::RESTORED_COUNTER_MIN {
            return None;
        }
        Some(Self::START_OF_2020_MS + u64::from(self.counter) * 1000)
    }

    /// The lowest generation of this era. Each era has its own range of generations, above all
    /// those of earlier eras.
    pub fn first_generation(self) -> Generation {
        u64::from(self.counter) << 32
    }
}

/// Identifies a roster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RosterId {
    /// The roster's era.
    pub era: Era,
    /// The roster's number within its era, from 1. A [provisional](Self::is_provisional) roster has
    /// 0.
    pub number: u64,
}

impl RosterId {
    /// Whether this roster is newer than `other`, and so replaces it. The era counts before the
    /// number.
    pub fn is_after(self, other: Self) -> bool {
        (self.era.counter, self.number) > (other.era.counter, other.number)
    }

    /// Whether the roster is a stand-in that no voters decided. For example, a server at a
    /// [site](super::site) that was restored from a backup has such a roster until the cluster
    /// admits its new disk.
    pub const fn is_provisional(self) -> bool {
        self.number == 0
    }
}

/// Whether a member is joining the cluster, is fully part of it, or is leaving it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Stage {
    /// The server is fetching the cluster's data, and accepts no clients.
    Joining,
    /// The server serves clients.
    Full,
    /// The server is handing over its clients and data to the other members.
    Leaving,
}

/// A server in a roster. It is identified by its disk, so a server that loses its data has to join
/// again.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Member {
    /// The server's name, which a later member may reuse.
    pub name: ServerName,
    /// The generation in the server's certificate.
    pub generation: Generation,
    /// The ID of the server's data directory.
    pub disk: ServerId,
    /// Whether the server is joining, a full member or leaving.
    pub stage: Stage,
    /// The server's `host:port` when it joined. [`ClusterView::address`] gives the current one.
    pub first_address: String,
}

/// The record that a join link has admitted one server.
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
    /// The roster's era and number.
    pub id: RosterId,
    /// The servers, in the order in which they joined.
    pub members: Vec<Member>,
    /// The servers that decide the next roster. An event is replicated once a majority of them have
    /// it on disk.
    pub voters: BTreeSet<ServerName>,
    /// While the voters are being changed, those that will vote afterwards. An event then needs a
    /// majority of these too. `None` at all other times.
    pub next_voters: Option<BTreeSet<ServerName>>,
    /// The highest generation that any member has had. A server that is not a member has been
    /// removed if its generation is at most this.
    pub generation: Generation,
    /// One DNS name with the addresses of all servers, if the cluster has one.
    pub public_name: Option<String>,
    /// A counter that is raised to revoke all join links. Only links that carry its current value
    /// are valid.
    pub link_epoch: u32,
    /// The uses of those join links that are still valid or have expired only recently.
    pub link_uses: Vec<LinkUse>,
}

impl Roster {
    /// Creates roster 1, for a new cluster or for one that had a fixed list of servers in
    /// `server.toml` until now. As in such a list, the first members are the voters.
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

    /// The member that an entry of [`ClusterView::addresses`] belongs to, given the entry's key.
    #[doc(hidden)]
    pub fn member_with_key(&self, key: ServerId) -> Option<&Member> {
        // The key is a disk, or was derived from one by `site_key` or `client_key`. Each of these
        // functions is its own inverse.
        let possible_disks = [key, site_key(key), client_key(key)];
        possible_disks.into_iter().find_map(|disk| self.member(disk))
    }

    /// Whether the two rosters conflict, so that neither may replace the other. Either they come
    /// from independent recoveries that reached the same era counter, or they have the same ID but
    /// different contents. Provisional rosters with the same ID may differ.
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

    /// Whether more than half of `voters` have a disk for which `is_counted` returns `true`.
    pub fn has_majority(
        &self,
        voters: &BTreeSet<ServerName>,
        is_counted: impl Fn(ServerId) -> bool,
    ) -> bool {
        let voting_members = self.members.iter().filter(|member| voters.contains(&member.name));
        let count = voting_members.filter(|member| is_counted(member.disk)).count();
        count * 2 > voters.len()
    }
}

/// An entry of [`ClusterView::addresses`], such as a member's new address. Changing an entry needs
/// no vote: of two entries with the same key, the one with the higher version wins.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    /// The cluster time of the change in Unix milliseconds, or more if that is needed to exceed the
    /// previous version.
    pub version: u64,
    /// An address as `host:port`. In the entry for a member's site, this text describes the site
    /// instead.
    pub addr: String,
}

/// The key under which [`ClusterView::addresses`] holds a disk's address for clients: the disk's ID
/// with its low 64 bits flipped. Applied to such a key, this returns the disk. Servers before 0.4.0
/// drop the entry.
#[doc(hidden)]
pub const fn client_key(disk: ServerId) -> ServerId {
    ServerId::new(disk.bits() ^ (u64::MAX as u128))
}

/// A roster with the current addresses and sites of its members.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClusterView {
    /// The roster.
    pub roster: Arc<Roster>,
    /// Up to three entries for each member:
    ///
    /// - under its disk, its address, if that has changed since it joined
    /// - under `client_key(disk)`, a separate address for clients, or an empty text for none
    /// - under `site_key(disk)`, its [site](Self::site)
    pub addresses: BTreeMap<ServerId, Address>,
}

impl ClusterView {
    /// A view in which no address has changed.
    pub fn of(roster: Roster) -> Self {
        Self { roster: Arc::new(roster), addresses: BTreeMap::new() }
    }

    /// A member's current `host:port`.
    pub fn address<'a>(&'a self, member: &'a Member) -> &'a str {
        self.addresses.get(&member.disk).map_or(&member.first_address, |address| &address.addr)
    }

    /// The `host:port` at which clients reach a member. That is [`Self::address`], unless the
    /// member has a separate address for clients.
    pub fn client_address<'a>(&'a self, member: &'a Member) -> &'a str {
        match self.addresses.get(&client_key(member.disk)) {
            Some(for_clients) if !for_clients.addr.is_empty() => &for_clients.addr,
            _ => self.address(member),
        }
    }

    /// Copies whatever is newer in another view: its roster, and each entry of its `addresses`.
    /// Entries of servers that are not in the resulting roster are dropped.
    pub fn merge(&mut self, other: &Self) {
        if other.roster.id.is_after(self.roster.id) {
            self.roster = other.roster.clone();
        }

        for (key, address) in &other.addresses {
            // Entries compare by version, and then by text.
            let is_newer = self.addresses.get(key).is_none_or(|known| known < address);
            if is_newer {
                self.addresses.insert(*key, address.clone());
            }
        }
        self.addresses.retain(|key, _| self.roster.member_with_key(*key).is_some());
    }

    /// The names and addresses of all members.
    pub fn servers(&self) -> Vec<ServerAddr> {
        self.roster
            .members
            .iter()
            .map(|member| ServerAddr {
                name: member.name.clone(),
                addr: self.address(member).to_owned(),
            })
            .collect()
    }
}

/// The symmetric key that signs rosters and join links.
///
/// It is derived from the private key of the cluster's certificate authority. Every member has that
/// key, so a MAC proves as much as a public-key signature would.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RosterKey([u8; 32]);

impl RosterKey {
    /// Derives the key from the authority's private key in DER.
    pub fn derive(authority_key: &[u8]) -> Self {
        Self(blake3::derive_key("chatty 4 roster", authority_key))
    }

    /// Signs a value. `purpose` is signed too, so that a signature for one use is invalid for
    /// another. The result is a `blake3::Hash`, because those compare in constant time.
    fn mac(&self, purpose: &str, value: &impl Serialize) -> blake3::Hash {
        blake3::keyed_hash(&self.0, &to_bytes(&(purpose, value)))
    }
}

impl fmt::Debug for RosterKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("RosterKey(..)")
    }
}

/// The signed form in which a server sends its stored [`ClusterView`] to a peer.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SignedRoster {
    /// The roster and the addresses.
    pub view: ClusterView,
    /// Whether the sender's disk is healthy, so that it may vote.
    pub is_healthy: bool,
    signature: [u8; 32],
}

impl SignedRoster {
    /// Signs a view. The signature also covers `sender`, so that no other server can replay it.
    pub fn new(key: &RosterKey, sender: ServerId, view: ClusterView, is_healthy: bool) -> Self {
        let signature = key.mac("roster", &(sender, &view, is_healthy)).into();
        Self { view, is_healthy, signature }
    }

    /// Whether `sender` signed this roster with `key`.
    pub fn is_signed(&self, key: &RosterKey, sender: ServerId) -> bool {
        key.mac("roster", &(sender, &self.view, self.is_healthy)) == self.signature
    }
}

/// The content of a join link. It is signed, so any server accepts it without having seen it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct JoinTicket {
    /// A random number that identifies the link.
    pub id: u64,
    /// The [`Roster::link_epoch`] at the time when the link was made.
    pub epoch: u32,
    /// The cluster time at which the link expires, in Unix milliseconds.
    pub expires_ms: u64,
    /// How many servers the link admits.
    pub places: u8,
}

impl JoinTicket {
    /// Checks that the link still admits a server at the cluster time `now_ms`.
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

    /// Encodes the ticket and its signature. The result is the secret part of the link.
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
    /// The number of the attempt. A proposer raises it each time.
    pub round: u64,
    /// The run of the server that proposes. It orders ballots of the same round.
    pub proposer: Origin,
}

/// A voter's Paxos state for the next roster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Vote {
    /// The highest ballot that the voter has promised to follow. It rejects lower ones.
    pub promised: Ballot,
    /// The last proposed roster that the voter has accepted, with the ballot of that proposal.
    pub accepted: Option<(Ballot, Arc<Roster>)>,
}

/// A member's persistent state about the roster. It is stored outside the database, because a
/// repair discards the database.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct StoredRoster {
    /// The cluster's key for rosters and join links.
    pub key: RosterKey,
    /// The newest roster that this server knows.
    pub view: ClusterView,
    /// The last era that this server entered as a member. When the server learns of a new era, this
    /// lags behind the era in `view` until the server's database has been reset for the new one.
    pub member_era: Era,
    /// This server's vote on the next roster.
    pub vote: Vote,
}

impl StoredRoster {
    /// The state of a server that has just become a member.
    pub fn new(key: RosterKey, view: ClusterView) -> Self {
        Self { key, member_era: view.roster.id.era, view, vote: Vote::default() }
    }

    /// Returns a copy of this state that also has whatever is newer in another view.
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
        let restored = backup.restored(now_ms, 1);
        let recovered = Era { counter: restored.counter + 1, id: 2 };
        // The same backup is restored again a minute later. It knows neither of those two eras.
        assert!(
            backup.restored(now_ms + 60_000, 3).first_generation()
                > recovered.first_generation() + 1000
        );
        assert_eq!([backup, restored].map(Era::restored_ms), [None, Some(now_ms + 1000)]);
    }
}
