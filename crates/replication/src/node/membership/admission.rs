//! Decides which servers may link with this one, and whose rosters are believed.
//!
//! A link opens with a `Hello` frame, which carries the peer's roster. [`Membership::greet`] first
//! learns from that roster, and [`Membership::admits`] then checks that the peer is a member. The
//! roster must be signed with this cluster's key. It is ignored if the peer has been removed, and
//! refused if it shows that the cluster has split in two (see `rivals.rs`).
//!
//! Members are identified by their *disk*, the ID of their data directory (`Peer::server`). A peer
//! may also have a *fixed list* of servers in its configuration instead of a roster. It is then
//! admitted only while that list has the same voters as the roster.

use std::collections::BTreeSet;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{ClusterView, Roster, SignedRoster};
use chatty_protocol::types::time::Time;

use super::rivals::{Side, was_removed};
use super::{Conflict, Membership};
use crate::broadcast::Broadcast;
use crate::io::Peer;

/// What a server's `Hello` says about the cluster's members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Greeting {
    /// The server has a fixed list with these voters. They are `None` if its version is too old to
    /// send them.
    Fixed(Option<BTreeSet<ServerName>>),
    /// The server has this roster, and knows that these other members have the same one.
    Roster(SignedRoster, Vec<ServerId>),
}

impl Membership {
    /// Reads a peer's `Hello`. This comes before [`Self::admits`], because a server that was away
    /// may learn of the peer only from the peer's own roster.
    ///
    /// # Errors
    /// The roster is forged or contradicts ours. The peer must not link.
    pub fn greet(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        peer: &Peer,
        greeting: &Greeting,
    ) -> Result<(), String> {
        let Some(roster) = self.roster() else { return Ok(()) };
        match greeting {
            Greeting::Roster(signed, holders) => {
                self.receive_roster(broadcast, now, peer, signed)?;

                // If the peer has stored this server's removal, so have the members that hold the
                // same roster.
                let their_roster = &signed.view.roster;
                let peer_has_our_removal = self.removal_holders.contains(&peer.server);
                if peer_has_our_removal && self.roster() == Some(their_roster) {
                    let members =
                        holders.iter().filter(|disk| their_roster.member(**disk).is_some());
                    self.removal_holders.extend(members);
                }
            }
            Greeting::Fixed(voters) if roster.member(peer.server).is_some() => {
                // Unknown voters become an empty set, which matches no roster in `admits`.
                self.unadopted.insert(peer.server, voters.clone().unwrap_or_default());
            }
            Greeting::Fixed(_) => {}
        }
        Ok(())
    }

    /// Verifies a peer's roster and takes what is newer in it. Also records whether the peer has
    /// stored this server's removal. An error is the reason to close the link.
    pub(super) fn receive_roster(
        &mut self,
        broadcast: &mut Broadcast,
        now: Time,
        peer: &Peer,
        signed: &SignedRoster,
    ) -> Result<(), String> {
        let Some(state) = self.state.clone() else { return Ok(()) };
        if !signed.is_signed(&state.key, peer.server) && !bug!(RosterUnverified) {
            return Err("a roster that this cluster's authority did not sign".into());
        }
        self.check_same_cluster(peer, &state.view, &signed.view)?;

        // A removed server may still have the keys, but its roster is no longer believed.
        if was_removed(&state.view.roster, peer.server, peer.generation) {
            return Ok(());
        }

        self.unadopted.remove(&peer.server);
        self.learn(broadcast, now, &signed.view);

        // A roster lacks this server either after its removal or before it joined. Each new member
        // raises the roster's generation, so only the earlier roster has a lower one than this
        // server.
        let their_roster = &signed.view.roster;
        let peer_has_our_removal = their_roster.member(self.me.server).is_none()
            && their_roster.generation >= self.me.generation;
        let is_peer_member =
            self.roster().is_some_and(|roster| roster.member(peer.server).is_some());
        if peer_has_our_removal && is_peer_member {
            self.removal_holders.insert(peer.server);
        }
        Ok(())
    }

    /// Fails if the peer is in a separate cluster of this chat, and then records it as a rival.
    fn check_same_cluster(
        &mut self,
        peer: &Peer,
        ours: &ClusterView,
        theirs: &ClusterView,
    ) -> Result<(), String> {
        // A roster doesn't say which side has a majority, so both are ranked as having none.
        let has_quorum = false;
        let our_side = Side::new(ours, self.me.server, has_quorum);
        let their_side = Side::new(theirs, peer.server, has_quorum);
        let sides = our_side.zip(their_side);

        // The rosters differ, but neither may replace the other.
        if ours.roster.contradicts(&theirs.roster) && !bug!(ConflictIgnored) {
            let message = describe_contradiction(peer, &ours.roster, &theirs.roster);
            self.conflict = Some(Conflict { disk: peer.server, message: message.clone() });
            if let Some((our_side, their_side)) = sides {
                self.add_rival(our_side, their_side);
            }
            return Err(message);
        }

        // One roster is newer and leaves out the other server, which will not stop because of that.
        if let Some((our_side, their_side)) = sides
            && (our_side.runs_on_despite(their_side) || their_side.runs_on_despite(our_side))
        {
            self.add_rival(our_side, their_side);
            return Err(format!(
                "{} and {} are in separate clusters since a restore or a recovery; see `chatty health`",
                self.me.slot, peer.slot
            ));
        }
        Ok(())
    }

    /// Checks that a peer may link: both servers are members, and they agree on who the voters are.
    /// If this server has a fixed list, the check is left to [`Broadcast::admits`] and the runtime.
    ///
    /// # Errors
    /// The reason, and what the peer's operator should do.
    pub fn admits(&self, peer: &Peer) -> Result<(), String> {
        let Some(roster) = self.roster() else { return Ok(()) };
        let name = &peer.slot;
        let is_member = roster
            .member(peer.server)
            .is_some_and(|member| member.name == *name && member.generation == peer.generation);
        if !is_member {
            return Err(format!(
                "{name} is not a member of this cluster any more. To bring it back, run \
                 `chatty-server join` on its machine."
            ));
        }

        if roster.member(self.me.server).is_none() && self.is_state_saved() {
            // A removed server needs no links, because its `Hello` is enough to pass on the roster.
            return Err(format!("{} has been removed from this cluster", self.me.slot));
        }

        // A server with a fixed list would go on counting majorities among the voters of that list.
        if let Some(listed_voters) = self.unadopted.get(&peer.server)
            && (*listed_voters != roster.voters || roster.next_voters.is_some())
            && !bug!(FixedListTrusted)
        {
            return Err(format!(
                "{name} has a fixed server list, but the cluster has changed. Run `chatty-server \
                 adopt` again. If {name} has lost its data, run `chatty-server join --replace \
                 {name}` on its machine."
            ));
        }
        Ok(())
    }
}

/// Tells the operator why two rosters contradict each other, and what to do.
fn describe_contradiction(peer: &Peer, ours: &Roster, theirs: &Roster) -> String {
    let cause = if ours.id == theirs.id {
        "an old copy of a data folder took part in a change"
    } else {
        "`chatty-server recover` was run on both sides"
    };
    format!(
        "SPLIT CLUSTER: the server list of {} contradicts this server's, because {cause}. Choose \
         one side, and run `chatty-server join` on each server of the other. Their messages are kept.",
        peer.slot
    )
}
