//! Decides which servers may link, and whose rosters are believed.

use std::collections::BTreeSet;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{ServerId, ServerName};
use chatty_protocol::types::roster::{ClusterView, Roster, SignedRoster};
use chatty_protocol::types::time::Time;

use super::Membership;
use super::rivals::{Side, was_removed};
use crate::broadcast::Broadcast;
use crate::io::Peer;

/// What a server's `Hello` says about the cluster's members.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Greeting {
    /// It has a fixed list with these voters. The oldest servers don't send them.
    Fixed(Option<BTreeSet<ServerName>>),
    /// It has a roster, and knows that these other members have the same one.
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
                self.receive(broadcast, now, peer, signed)?;

                // If the peer has stored this server's removal, so have the members that hold the same roster.
                let theirs = &signed.view.roster;
                if self.informed.contains(&peer.server) && self.roster() == Some(theirs) {
                    let members = holders.iter().filter(|disk| theirs.member(**disk).is_some());
                    self.informed.extend(members);
                }
            }
            Greeting::Fixed(voters) if roster.member(peer.server).is_some() => {
                self.unadopted.insert(peer.server, voters.clone().unwrap_or_default());
            }
            Greeting::Fixed(_) => {}
        }
        Ok(())
    }

    /// Verifies a peer's roster and takes what is newer in it.
    pub(super) fn receive(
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

        // A roster from before this server joined lacks it too, but has a lower generation.
        let theirs = &signed.view.roster;
        let has_our_removal =
            theirs.member(self.me.server).is_none() && theirs.generation >= self.me.generation;
        if has_our_removal && self.roster().is_some_and(|new| new.member(peer.server).is_some()) {
            self.informed.insert(peer.server);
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
        // A roster doesn't say which side has a majority.
        let has_quorum = false;
        let our_side = Side::new(ours, self.me.server, has_quorum);
        let their_side = Side::new(theirs, peer.server, has_quorum);
        let sides = our_side.zip(their_side);

        if ours.roster.contradicts(&theirs.roster) && !bug!(ConflictIgnored) {
            let message = describe_contradiction(peer, &ours.roster, &theirs.roster);
            self.conflict = Some((peer.server, message.clone()));
            if let Some((our_side, their_side)) = sides {
                self.add_rival(our_side, their_side);
            }
            return Err(message);
        }

        if let Some((our_side, their_side)) = sides
            && (our_side.outlasts(their_side) || their_side.outlasts(our_side))
        {
            self.add_rival(our_side, their_side);
            return Err(format!(
                "{} and {} are in separate clusters since a restore or a recovery; see `chatty health`",
                self.me.slot, peer.slot
            ));
        }
        Ok(())
    }

    /// Checks that a peer is a member that counts replicas as this server does. With a fixed list,
    /// that is left to [`Broadcast::admits`] and the driver.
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

        if roster.member(self.me.server).is_none() && self.state == self.saved {
            // A removed server needs no links, because its `Hello` is enough to pass on the roster.
            return Err(format!("{} has been removed from this cluster", self.me.slot));
        }

        // A server with a fixed list would go on counting by that list.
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

fn describe_contradiction(peer: &Peer, ours: &Roster, theirs: &Roster) -> String {
    let how = if ours.id == theirs.id {
        "an old copy of a data folder took part in a change"
    } else {
        "`chatty-server recover` was run on both sides"
    };
    format!(
        "SPLIT CLUSTER: the server list of {} contradicts this server's, because {how}. Choose \
         one side, and run `chatty-server join` on each server of the other. Their messages are kept.",
        peer.slot
    )
}
