//! Adds and removes the cluster's servers while it runs. `docs/internals/membership.md` explains
//! the protocol and why it is safe.
//!
//! The *roster* is the numbered list of the cluster's members, and its voters decide the next one
//! by Paxos. A change of voters takes two rosters. The first *opens* the change by naming the next
//! voters too. Each server then sends its *mark*, which lists the events and files that it holds.
//! Once everything in the marks is on a majority of the next voters, the second roster *closes* the
//! change.
//!
//! This file has the state, [`Membership`], and receives, saves and announces rosters. A roster
//! takes effect as soon as it is known, and is passed on once it is on disk. `Node` calls the
//! methods here and passes its [`Broadcast`], through which they send frames and write to the disk.
//!
//! These terms are used here and in the child modules:
//!
//! - A *disk* is the ID of a member's data directory (a [`ServerId`]), and identifies the member. A
//!   disk is *healthy* if it still has everything that it ever acknowledged.
//! - A *view* is a roster together with its members' current addresses and sites.
//! - An *era* is a series of rosters. When a majority is lost, a *recovery* starts a new era.
//! - A *fixed list* is a list of servers in the configuration. A server that uses one has no
//!   roster, and nothing happens here until `chatty-server adopt` gives it one.
//!
//! The child modules are:
//!
//! - `admission.rs`: which servers may link, and whose rosters are believed
//! - `rivals.rs`: servers of this chat that serve users in another cluster
//! - `requests.rs`: the operator's changes, and when they are refused
//! - `paxos.rs`, `voting.rs`: deciding the next roster
//! - `marks.rs`, `marked_files.rs`: what must be copied before the voters change
//! - `changing.rs`: promoting joining members, and closing or reverting an open change
//! - `model_checking.rs`: the protocol without a clock (needs the `models` feature)

mod admission;
mod changing;
mod marked_files;
mod marks;
#[cfg(feature = "models")]
mod model_checking;
mod paxos;
mod requests;
mod rivals;
mod voting;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{Generation, LinkId, ServerId, ServerName};
use chatty_protocol::types::rng::Rng;
use chatty_protocol::types::roster::{
    ClusterView, Roster, RosterId, SignedRoster, Stage, StoredRoster,
};
use chatty_protocol::types::time::Time;
use chatty_protocol::wire::frame::Frame;

use crate::broadcast::Broadcast;
use crate::config::ServerIdentity;
use crate::io::{Peer, Severity};
use crate::store::{Batch, LoadedState};

pub use admission::Greeting;
use changing::Changing;
pub use marked_files::MarkedFiles;
use marks::Marks;
pub use requests::{Candidate, Progress, RosterChange};
#[doc(hidden)]
pub use rivals::Rival;
use voting::Voting;

/// This server's relation to the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum MemberStatus {
    /// This server is a member. A server in a fixed list is always [`Stage::Full`].
    Member(Stage),
    /// This server is no longer a member, but a majority of the voters may not know that yet.
    Departing,
    /// This server has been removed. It should delete its keys and exit.
    Removed,
    /// A recovery has started a new era without this server. It should exit and keep everything.
    Excluded,
}

/// What this server knows about a linked server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LinkedPeer {
    /// The roster on the peer's disk, or `None` until the peer has sent a roster on this link.
    roster: Option<RosterId>,
    peer: Peer,
    /// Whether the peer's disk is healthy. This comes with each roster, and is `None` until then.
    is_healthy: Option<bool>,
}

/// Where a mark or a Paxos message comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
enum Source {
    ThisServer,
    Peer(LinkId),
}

/// A peer's roster that contradicts this server's: they differ, but neither may replace the other.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Conflict {
    /// The peer's disk.
    disk: ServerId,
    /// The explanation for the operator.
    message: String,
}

/// One server's part in the roster protocol.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Membership {
    me: ServerIdentity,
    rng: Rng,
    /// The newest roster and this server's vote on the next, or `None` with a fixed list.
    state: Option<Arc<StoredRoster>>,
    /// The newest `state` that is on disk.
    saved: Option<Arc<StoredRoster>>,
    /// The roster that was last sent to the peers, or `None` until a roster is on disk.
    announced: Option<SignedRoster>,
    peers: BTreeMap<LinkId, LinkedPeer>,
    /// The members that still use a fixed list, each with the voters of its list.
    unadopted: BTreeMap<ServerId, BTreeSet<ServerName>>,
    /// The members that have stored this server's removal.
    removal_holders: BTreeSet<ServerId>,
    /// The latest contradiction between a peer's roster and ours.
    conflict: Option<Conflict>,
    /// The rivals that were met since the last call of [`Self::take_rivals`].
    rivals: BTreeMap<ServerName, Rival>,
    /// A disk that is about to join, and the lowest generation that its certificate may get. See
    /// [`Self::reserve_generation`].
    reserved_generation: Option<(ServerId, Generation)>,
    /// Whether the links must be reopened once the roster is on disk, because this server has
    /// adopted its first roster or a recovery has made its disk healthy.
    must_relink: bool,
    voting: Voting,
    marks: Marks,
    changing: Changing,
    /// When [`Self::check`] next runs, if anything is waiting for it.
    check_at: Option<Time>,
}

impl Membership {
    /// Creates the state from what was loaded from disk. If that includes a roster, it is applied
    /// to `broadcast`.
    pub fn new(
        me: &ServerIdentity,
        loaded: &LoadedState,
        broadcast: &mut Broadcast,
        now: Time,
    ) -> Self {
        let mut membership = Self {
            me: me.clone(),
            rng: Rng::new(me.origin.bits() as u64),
            state: loaded.roster.clone(),
            saved: loaded.roster.clone(),
            announced: None,
            peers: BTreeMap::new(),
            unadopted: BTreeMap::new(),
            removal_holders: BTreeSet::new(),
            conflict: None,
            rivals: BTreeMap::new(),
            reserved_generation: None,
            must_relink: false,
            voting: Voting::default(),
            marks: Marks::default(),
            changing: Changing::new(now),
            check_at: None,
        };

        if let Some(state) = &loaded.roster {
            membership.resume(broadcast, now, state);
        }
        membership
    }

    /// Makes the roster that was loaded from disk take effect.
    fn resume(&mut self, broadcast: &mut Broadcast, now: Time, state: &Arc<StoredRoster>) {
        broadcast.set_view(&state.view);
        if self.status() == MemberStatus::Member(Stage::Joining) {
            // The data directory may come from an earlier membership, even from another era. So its
            // records of what the peers hold can't be trusted.
            broadcast.forget_peer_disks();
        }

        if self.is_entering_era(state) {
            // The roster is synced before the rest of its batch, so a crash may have kept the
            // roster and lost the reset. Saving the roster again makes `persisted` record the era.
            reset_for_new_era(broadcast);
            broadcast.save_roster(state.clone());
        }

        self.announce(broadcast);
        self.schedule_check(now);
    }

    /// The roster and the vote that are on disk, or `None` with a fixed list.
    pub const fn saved(&self) -> Option<&Arc<StoredRoster>> {
        self.saved.as_ref()
    }

    /// The roster that was last sent to the peers. The `Hello` that opens a link carries it too.
    pub const fn announced(&self) -> Option<&SignedRoster> {
        self.announced.as_ref()
    }

    /// The linked members that have this server's announced roster on disk. A removed server needs
    /// to know who has stored its removal, and may be unable to reach those members itself.
    pub fn roster_holders(&self) -> impl Iterator<Item = ServerId> {
        let announced = self.announced.as_ref().map(|signed| signed.view.roster.id);
        self.peers
            .values()
            .filter(move |linked| linked.roster.is_some() && linked.roster == announced)
            .map(|linked| linked.peer.server)
    }

    /// The newest roster, or `None` with a fixed list. This server counts majorities by it, even if
    /// it is not on disk yet.
    pub fn roster(&self) -> Option<&Arc<Roster>> {
        self.state.as_ref().map(|state| &state.view.roster)
    }

    /// The newest roster, or `None` if it is not on disk yet.
    fn durable_roster(&self) -> Option<Arc<Roster>> {
        let saved = &self.saved.as_ref()?.view.roster;
        self.roster().filter(|roster| roster.id == saved.id).cloned()
    }

    /// Whether the newest roster, addresses and vote are all on disk.
    fn is_state_saved(&self) -> bool {
        self.state == self.saved
    }

    /// The message for the operator, if a peer has sent a roster that contradicts this server's.
    pub fn conflict(&self) -> Option<&str> {
        self.conflict.as_ref().map(|conflict| conflict.message.as_str())
    }

    /// This server's relation to the cluster.
    pub fn status(&self) -> MemberStatus {
        let Some(state) = &self.state else { return MemberStatus::Member(Stage::Full) };
        let roster = &state.view.roster;
        if let Some(member) = roster.member(self.me.server) {
            return MemberStatus::Member(member.stage);
        }

        // The roster lacks this server. It must stay until a majority of the remaining voters have
        // stored that, because they may be unable to decide the removal again without it.
        let is_removal_stored =
            roster.has_majority(&roster.voters, |disk| self.removal_holders.contains(&disk));
        if !self.is_state_saved() {
            MemberStatus::Departing
        } else if roster.id.era != state.member_era {
            // This server was never a member of the roster's era.
            MemberStatus::Excluded
        } else if is_removal_stored || bug!(LeavesAtOnce) {
            MemberStatus::Removed
        } else {
            MemberStatus::Departing
        }
    }

    /// Gives a server with a fixed list its first roster. Does nothing if it has one.
    pub fn adopt(&mut self, broadcast: &mut Broadcast, now: Time, state: StoredRoster) {
        if self.state.is_some() {
            return;
        }

        // A linked server counts as unadopted until it sends a roster.
        let voters: BTreeSet<ServerName> = broadcast.members.voters().cloned().collect();
        self.unadopted =
            self.peers.values().map(|linked| (linked.peer.server, voters.clone())).collect();

        // Peers that already have a roster sent it before this server could verify it. New links
        // make them send it again.
        self.must_relink = true;
        self.apply(broadcast, now, state);
    }

    /// Handles a new link. Call it before [`Broadcast::link_up`], so that the peer gets the roster
    /// before any acknowledgement.
    pub fn link_up(&mut self, broadcast: &mut Broadcast, link: LinkId, peer: &Peer) {
        self.peers.insert(link, LinkedPeer { peer: peer.clone(), is_healthy: None, roster: None });
        if let Some(signed) = &self.announced {
            broadcast.send_control(link, Frame::Roster(signed.clone()));
        }
    }

    /// Handles the loss of a link.
    pub fn link_down(&mut self, link: LinkId) {
        self.peers.remove(&link);
        self.voting.link_down(link);
        self.marks.link_down(link);
    }

    /// Handles a `Roster`, `Mark` or `Vote` frame.
    ///
    /// # Errors
    /// Why the link must be closed.
    pub fn frame(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        link: LinkId,
        frame: Frame,
    ) -> Result<(), String> {
        let Some(peer) = self.peers.get(&link).map(|linked| linked.peer.clone()) else {
            return Ok(());
        };

        match frame {
            Frame::Roster(signed) if self.state.is_some() => {
                self.receive_roster(broadcast, now, &peer, &signed)?;
                let roster = Some(signed.view.roster.id);
                let is_healthy = Some(signed.is_healthy);
                self.peers.insert(link, LinkedPeer { roster, peer, is_healthy });
            }
            Frame::Mark(mark) if self.accepts_mark(mark.roster, peer.server) => {
                self.marks.receive(broadcast, link, peer.server, mark);
            }
            Frame::Vote(message) => self.on_vote(broadcast, now, Source::Peer(link), message),
            _ => {}
        }
        Ok(())
    }

    /// Whether a mark is for the current roster, and comes from a disk whose mark is needed.
    fn accepts_mark(&self, mark_roster: RosterId, disk: ServerId) -> bool {
        let Some(roster) = self.roster() else { return false };
        roster.id == mark_roster && self.needs_mark(roster, disk)
    }

    /// Handles a completed write. Call it before any event in the batch is acknowledged, so that
    /// the peers get the roster first. Returns the links that must be closed, with the reasons.
    pub fn persisted(&mut self, broadcast: &mut Broadcast, batch: &Batch) -> Vec<(LinkId, String)> {
        let Some(state) = &batch.roster else { return Vec::new() };
        self.saved = Some(state.clone());
        if !bug!(RosterAfterHaves) {
            self.announce(broadcast);
        }

        // If the batch has a roster of a new era, then the effects of `reset_for_new_era` are on
        // disk too. The era can now be recorded as entered.
        let era = state.view.roster.id.era;
        if let Some(newest) = self.state.clone()
            && newest.view.roster.id.era == era
            && self.is_entering_era(&newest)
        {
            self.store(broadcast, StoredRoster { member_era: era, ..StoredRoster::clone(&newest) });
        }

        let closes_all = self.must_relink && self.is_state_saved();
        if closes_all {
            self.must_relink = false;
        }
        self.links_to_close(closes_all)
    }

    /// The links whose servers are no longer admitted, with the reasons. With `closes_all`, all
    /// other links are included too.
    fn links_to_close(&self, closes_all: bool) -> Vec<(LinkId, String)> {
        let mut closing = Vec::new();
        for (link, linked) in &self.peers {
            if let Err(reason) = self.admits(&linked.peer) {
                closing.push((*link, reason));
            } else if closes_all {
                closing.push((*link, "reconnecting with a new roster".to_owned()));
            }
        }
        closing
    }

    /// Ends a tick: sends this server's mark and its votes, and proposes the next roster if that is
    /// due. Call it before [`Broadcast::flush`].
    pub fn flush(&mut self, broadcast: &mut Broadcast, now: Time) {
        let Some(announced) = &self.announced else { return };
        if announced.is_healthy != broadcast.is_healthy() {
            self.announce(broadcast);
        }

        self.send_marks(broadcast);
        if self.check_at.is_some_and(|at| at <= now) {
            if bug!(RosterAfterHaves) {
                self.announce(broadcast);
            }
            self.check(broadcast, now);
        }
        self.send_responses(broadcast, now);
    }

    /// When [`Self::flush`] must be called next, or `None` if no timer is running.
    pub fn next_deadline(&self) -> Option<Time> {
        if self.announced.is_some() { self.check_at } else { None }
    }

    /// Sends the saved roster to all peers if it or the disk's health has changed.
    fn announce(&mut self, broadcast: &mut Broadcast) {
        let Some(saved) = &self.saved else { return };
        let view = saved.view.clone();
        let is_healthy = broadcast.is_healthy();
        let signed = SignedRoster::new(&saved.key, self.me.server, view, is_healthy);
        if self.announced.as_ref() == Some(&signed) {
            return;
        }

        for link in self.peers.keys() {
            broadcast.send_control(*link, Frame::Roster(signed.clone()));
        }
        self.announced = Some(signed);
    }

    /// Applies a roster that this server decided, as the Paxos proposer or by a recovery.
    fn apply_decided(&mut self, broadcast: &mut Broadcast, now: Time, roster: Arc<Roster>) {
        self.learn(broadcast, now, &ClusterView { roster, addresses: BTreeMap::new() });
        self.changing.record_own_decision();
    }

    /// Takes whatever is newer in another view: its roster, and each address.
    fn learn(&mut self, broadcast: &mut Broadcast, now: Time, other: &ClusterView) {
        let Some(old) = self.state.clone() else { return };
        let state = old.merged(other);

        if state != *old {
            self.apply(broadcast, now, state);
        }
    }

    /// Makes the view in `state` take effect, and queues `state` for the next write.
    fn apply(&mut self, broadcast: &mut Broadcast, now: Time, state: StoredRoster) {
        let old = self.roster().cloned();
        let new = state.view.roster.clone();
        broadcast.set_view(&state.view);
        self.store(broadcast, state);

        // If only addresses or sites have changed, the vote and the marks remain valid.
        if old.as_ref().is_some_and(|old| old.id == new.id) {
            return;
        }

        if old.as_ref().is_some_and(|old| old.id.era != new.id.era) {
            if !broadcast.is_healthy() {
                // The reset is about to declare this disk healthy.
                self.must_relink = true;
            }
            reset_for_new_era(broadcast);
        }

        self.unadopted.retain(|disk, _| new.member(*disk).is_some());
        self.removal_holders.retain(|disk| new.member(*disk).is_some());

        // Ballots, marks and timers all belong to one roster.
        self.voting = Voting::default();
        self.marks = Marks::default();
        self.changing.restart(now, old.as_deref(), &new);
        self.schedule_check(now);
        broadcast.log(Severity::Info, describe_roster(&new));
    }

    /// Whether this server is a member of the roster's era, but has not recorded that in
    /// `member_era` yet. Until it has, the effects of [`reset_for_new_era`] may not be on disk.
    fn is_entering_era(&self, state: &StoredRoster) -> bool {
        let roster = &state.view.roster;
        roster.id.era != state.member_era && roster.member(self.me.server).is_some()
    }

    /// Replaces the state, and queues it for the next write, which syncs it before the rest of its
    /// batch.
    fn store(&mut self, broadcast: &mut Broadcast, state: StoredRoster) {
        let state = Arc::new(state);
        broadcast.save_roster(state.clone());
        self.state = Some(state);
    }

    /// Whether a disk is healthy, and is either this server's own or that of a peer that responds.
    fn is_available(&self, broadcast: &Broadcast, disk: ServerId) -> bool {
        if disk == self.me.server {
            return broadcast.is_healthy();
        }

        // A rolled-back disk was found to hold less than it once announced.
        if broadcast.is_rolled_back(disk) {
            return false;
        }

        self.peers.iter().any(|(link, linked)| {
            let is_responding = !broadcast.is_suspect(*link);
            linked.peer.server == disk && linked.is_healthy == Some(true) && is_responding
        })
    }

    /// Whether a member is eligible to be a voter, whether or not it is one now. A member outside
    /// the main site is eligible only if the operator has asked for that.
    fn may_vote(&self, disk: ServerId) -> bool {
        self.state.as_ref().is_none_or(|state| state.view.may_vote(disk))
    }

    /// Whether this disk is this server's own, or that of a linked server.
    pub fn is_linked(&self, disk: ServerId) -> bool {
        disk == self.me.server || self.peers.values().any(|linked| linked.peer.server == disk)
    }
}

/// Forgets all losses of data, because the survivors of a recovery count as healthy with whatever
/// they have.
fn reset_for_new_era(broadcast: &mut Broadcast) {
    broadcast.declare_healthy();
    broadcast.forget_peer_disks();
}

/// Joins names with commas.
fn join_names<'a>(names: impl IntoIterator<Item = &'a ServerName>) -> String {
    names.into_iter().map(ServerName::as_str).collect::<Vec<_>>().join(", ")
}

/// Formats a roster for the server's log.
fn describe_roster(roster: &Roster) -> String {
    let members = roster.members.iter().map(|member| match member.stage {
        Stage::Joining => format!("{} (joining)", member.name),
        Stage::Full => member.name.to_string(),
        Stage::Leaving => format!("{} (leaving)", member.name),
    });
    let members = members.collect::<Vec<_>>().join(", ");

    let voters = join_names(&roster.voters);
    let next = match &roster.next_voters {
        Some(next_voters) => format!(", changing to {}", join_names(next_voters)),
        None => String::new(),
    };

    let era = roster.id.era.counter;
    let number = roster.id.number;
    format!("roster {era}.{number}: servers {members}; voters {voters}{next}")
}
