//! Changes the cluster's servers while it runs. `docs/internals/membership.md` explains the protocol and why
//! it is safe.
//!
//! The *roster* is the numbered list of the cluster's members, and its voters decide the next one by Paxos. A change of
//! voters takes two rosters. The first *opens* the change by naming the next voters too. Each server then sends its
//! *mark*, which says what it holds. Once everything in the marks is on a majority of the next voters, the second roster
//! *closes* the change.
//!
//! - `admission.rs`: which servers may link, and whose rosters are believed
//! - `rivals.rs`: servers of this chat that serve users in another cluster
//! - `requests.rs`: the operator's changes, and when they are refused
//! - `paxos.rs`, `voting.rs`: deciding the next roster
//! - `marks.rs`, `marked_files.rs`: what must be copied before the voters change
//! - `changing.rs`: promoting newcomers, and closing or reverting an open change
//! - `model_checking.rs`: the protocol without a clock (needs the `models` feature)
//!
//! A roster takes effect as soon as it is known, and is passed on once it is on disk. A server with a fixed list of
//! servers in its configuration has no roster, and nothing happens here until `chatty-server adopt` gives it one.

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
    /// It is a member. A server in a fixed list is always [`Stage::Full`].
    Member(Stage),
    /// It is no longer a member, but a majority of the voters may not know that yet.
    Departing,
    /// It has been removed. It should delete its keys and exit.
    Removed,
    /// A recovery has started a new era without it. It should exit and keep everything.
    Excluded,
}

/// A linked server.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct LinkedPeer {
    /// The roster on its disk, once it has sent it.
    roster: Option<RosterId>,
    peer: Peer,
    /// Whether its disk is healthy according to its last signed roster, or `None` until it has sent one.
    is_healthy: Option<bool>,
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
    /// What the peers were last told.
    announced: Option<SignedRoster>,
    peers: BTreeMap<LinkId, LinkedPeer>,
    /// The members that still use a fixed list, each with the voters of its list.
    unadopted: BTreeMap<ServerId, BTreeSet<ServerName>>,
    /// The members that have stored this server's removal.
    informed: BTreeSet<ServerId>,
    /// The last server whose roster contradicted ours, and how.
    conflict: Option<(ServerId, String)>,
    /// The rivals that were met since the driver last asked.
    rivals: BTreeMap<ServerName, Rival>,
    /// The lowest generation for a disk that is joining.
    generation_min: Option<(ServerId, Generation)>,
    /// Whether the links must be reopened once the roster is on disk, because this server has adopted its first roster
    /// or a recovery has made its disk healthy.
    must_relink: bool,
    voting: Voting,
    marks: Marks,
    changing: Changing,
    /// When [`Self::check`] next runs, if anything is waiting for it.
    check_at: Option<Time>,
}

impl Membership {
    /// Resumes from the disk, and applies its roster to `broadcast`.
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
            informed: BTreeSet::new(),
            conflict: None,
            rivals: BTreeMap::new(),
            generation_min: None,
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
            // The folder may come from an earlier membership, even from another era.
            broadcast.forget_peer_disks();
        }

        if self.is_entering_era(state) {
            // A crash may have come between the roster and the rest of its batch.
            reset_for_new_era(broadcast);
            broadcast.save_roster(state.clone());
        }

        self.announce(broadcast);
        self.schedule_check(now);
    }

    /// The state on disk, or `None` with a fixed list.
    pub const fn saved(&self) -> Option<&Arc<StoredRoster>> {
        self.saved.as_ref()
    }

    /// What this server's `Hello` carries.
    pub const fn announced(&self) -> Option<&SignedRoster> {
        self.announced.as_ref()
    }

    /// The linked members that have this server's announced roster on disk. A removed server needs to know who has
    /// stored its removal, and may be unable to reach those members itself.
    pub fn roster_holders(&self) -> impl Iterator<Item = ServerId> {
        let announced = self.announced.as_ref().map(|signed| signed.view.roster.id);
        self.peers
            .values()
            .filter(move |linked| linked.roster.is_some() && linked.roster == announced)
            .map(|linked| linked.peer.server)
    }

    /// The roster by which this server counts. It may not be on disk yet.
    pub fn roster(&self) -> Option<&Arc<Roster>> {
        self.state.as_ref().map(|state| &state.view.roster)
    }

    /// The newest roster, or `None` if it is not on disk yet.
    fn settled_roster(&self) -> Option<Arc<Roster>> {
        let saved = &self.saved.as_ref()?.view.roster;
        self.roster().filter(|roster| roster.id == saved.id).cloned()
    }

    /// Describes a roster that contradicts this server's, if one was met.
    pub fn conflict(&self) -> Option<&str> {
        self.conflict.as_ref().map(|(_, message)| message.as_str())
    }

    /// This server's relation to the cluster.
    pub fn status(&self) -> MemberStatus {
        let Some(state) = &self.state else { return MemberStatus::Member(Stage::Full) };
        let roster = &state.view.roster;
        if let Some(member) = roster.member(self.me.server) {
            return MemberStatus::Member(member.stage);
        }

        // The remaining voters may be unable to decide the removal again without this server.
        let is_removal_stored =
            roster.has_majority(&roster.voters, |disk| self.informed.contains(&disk));
        if self.state != self.saved {
            MemberStatus::Departing
        } else if roster.id.era != state.member_era {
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

        // Peers that already have a roster sent it before this server could verify it. New links make them send it again.
        self.must_relink = true;
        self.apply(broadcast, now, state);
    }

    /// Handles a new link. Call it before [`Broadcast::link_up`], so that the roster goes first.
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
                self.receive(broadcast, now, &peer, &signed)?;
                let roster = Some(signed.view.roster.id);
                let is_healthy = Some(signed.is_healthy);
                self.peers.insert(link, LinkedPeer { roster, peer, is_healthy });
            }
            Frame::Mark(mark) if self.accepts_mark(mark.roster, peer.server) => {
                self.marks.receive(broadcast, link, peer.server, mark);
            }
            Frame::Vote(message) => self.on_vote(broadcast, now, Some(link), message),
            _ => {}
        }
        Ok(())
    }

    /// Whether a mark is for the current roster, and comes from a disk whose mark is needed.
    fn accepts_mark(&self, marked: RosterId, disk: ServerId) -> bool {
        self.roster().is_some_and(|roster| roster.id == marked && self.needs_mark(roster, disk))
    }

    /// Handles a completed write, before anything in it is announced. Returns the links that must
    /// be closed, with the reasons.
    pub fn persisted(&mut self, broadcast: &mut Broadcast, batch: &Batch) -> Vec<(LinkId, String)> {
        let Some(state) = &batch.roster else { return Vec::new() };
        self.saved = Some(state.clone());
        if !bug!(RosterAfterHaves) {
            self.announce(broadcast);
        }

        // The reset for a new era is on disk with this batch, so the era can now be recorded as entered.
        let era = state.view.roster.id.era;
        if let Some(newest) = self.state.clone()
            && newest.view.roster.id.era == era
            && self.is_entering_era(&newest)
        {
            self.store(broadcast, StoredRoster { member_era: era, ..StoredRoster::clone(&newest) });
        }

        let relink = self.state == self.saved && std::mem::take(&mut self.must_relink);
        self.links_to_close(relink)
    }

    /// The links whose servers are no longer admitted, with the reasons. With `relink`, all other links are included too.
    fn links_to_close(&self, relink: bool) -> Vec<(LinkId, String)> {
        let mut closing = Vec::new();
        for (link, linked) in &self.peers {
            if let Err(reason) = self.admits(&linked.peer) {
                closing.push((*link, reason));
            } else if relink {
                closing.push((*link, "reconnecting with a new roster".to_owned()));
            }
        }
        closing
    }

    /// Ends a tick. Call it before [`Broadcast::flush`].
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

    /// When [`Self::flush`] has something to do.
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

    /// Applies a roster that this server decided, by its ballot or by a recovery.
    fn decided(&mut self, broadcast: &mut Broadcast, now: Time, roster: Arc<Roster>) {
        self.learn(broadcast, now, &ClusterView { roster, addresses: BTreeMap::new() });
        self.changing.lead();
    }

    /// Takes whatever is newer in another view: its roster, and each address.
    fn learn(&mut self, broadcast: &mut Broadcast, now: Time, other: &ClusterView) {
        let Some(old) = self.state.clone() else { return };
        let state = old.merged(other);

        if state != *old {
            self.apply(broadcast, now, state);
        }
    }

    /// Makes a new view take effect.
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
            self.must_relink |= !broadcast.is_healthy();
            reset_for_new_era(broadcast);
        }

        self.unadopted.retain(|disk, _| new.member(*disk).is_some());
        self.informed.retain(|disk| new.member(*disk).is_some());

        // Ballots, marks and timers all belong to one roster.
        self.voting = Voting::default();
        self.marks = Marks::default();
        self.changing.restart(now, old.as_deref(), &new);
        self.schedule_check(now);
        broadcast.log(Severity::Info, describe(&new));
    }

    /// Whether this server is a member of an era for which its database may not have been reset.
    fn is_entering_era(&self, state: &StoredRoster) -> bool {
        let roster = &state.view.roster;
        roster.id.era != state.member_era && roster.member(self.me.server).is_some()
    }

    /// Queues the state for the next write, which syncs it before the rest of its batch.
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
        if broadcast.is_rolled_back(disk) {
            return false;
        }

        let mut links = self.peers.iter().filter(|(_, linked)| linked.peer.server == disk);
        links.any(|(link, linked)| linked.is_healthy == Some(true) && !broadcast.is_suspect(*link))
    }

    /// Whether a member's site allows it to have a vote. It need not have one now.
    fn may_vote(&self, disk: ServerId) -> bool {
        self.state.as_ref().is_none_or(|state| state.view.may_vote(disk))
    }

    /// Whether this disk is this server's own, or that of a linked server.
    pub fn is_linked(&self, disk: ServerId) -> bool {
        disk == self.me.server || self.peers.values().any(|linked| linked.peer.server == disk)
    }
}

/// Forgets all losses of data, because the survivors of a recovery count as healthy with whatever they have.
fn reset_for_new_era(broadcast: &mut Broadcast) {
    broadcast.declare_healthy();
    broadcast.forget_peer_disks();
}

/// Joins names with commas.
fn list<'a>(names: impl IntoIterator<Item = &'a ServerName>) -> String {
    names.into_iter().map(ServerName::as_str).collect::<Vec<_>>().join(", ")
}

/// A roster as a log message.
fn describe(roster: &Roster) -> String {
    let members = roster.members.iter().map(|member| match member.stage {
        Stage::Joining => format!("{} (joining)", member.name),
        Stage::Full => member.name.to_string(),
        Stage::Leaving => format!("{} (leaving)", member.name),
    });
    let members = members.collect::<Vec<_>>().join(", ");

    let voters = list(&roster.voters);
    let next = match &roster.next_voters {
        Some(next_voters) => format!(", changing to {}", list(next_voters)),
        None => String::new(),
    };

    let era = roster.id.era.counter;
    let number = roster.id.number;
    format!("roster {era}.{number}: servers {members}; voters {voters}{next}")
}
