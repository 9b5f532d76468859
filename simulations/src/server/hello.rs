//! The handshake between servers whose roster can change, as the real driver performs it. Both sides
//! read the other's hello, even if one of them then refuses the link.

use std::collections::BTreeSet;

use chatty_core::id::ServerName;
use chatty_core::io::Peer;
use chatty_core::node::membership::{Greeting, MemberStatus};

use super::Server;
use crate::world::World;

/// What a server says when a connection begins.
#[derive(Clone, Debug)]
pub(crate) struct Hello {
    pub(crate) peer: Peer,
    greeting: Greeting,
    voters: BTreeSet<ServerName>,
}

impl Server {
    /// This run as its peers see it.
    pub(crate) fn peer(&self) -> Peer {
        Peer {
            slot: self.server_name.clone(),
            generation: self.generation,
            server: self.id,
            origin: self.origin,
            standing: self.disk_health,
            minor: self.minor,
        }
    }

    /// Its relation to the cluster, if it is running.
    pub(crate) fn status(&self) -> Option<MemberStatus> {
        Some(self.replica.as_ref()?.membership().status())
    }

    /// Whether it has the other server in its list, at the address where that server is.
    fn dials(&self, other: &Self) -> bool {
        let mut listed = self.replica.iter().flat_map(|replica| replica.members().others());
        listed.any(|server| server.name == other.server_name && server.addr == other.addr())
            && self.replica.iter().all(|it| it.members().relies_on(&other.server_name))
    }

    /// Whether it sends the other server a hello. With a fixed list, it ignores unknown names.
    fn answers(&self, other: &Self) -> bool {
        self.replica.as_ref().is_some_and(|replica| {
            replica.membership().announced().is_some()
                || replica.members().others().any(|server| server.name == other.server_name)
        })
    }
}

impl World {
    /// Whether one of two servers dials the other, and they get as far as their hellos.
    pub(crate) fn may_connect(&self, a: usize, b: usize) -> bool {
        let a = &self.servers[a];
        let b = &self.servers[b];
        self.swarm.founding.is_none() || (a.dials(b) || b.dials(a)) && a.answers(b) && b.answers(a)
    }

    /// A running server's hello, or `None` in a world without rosters.
    pub(crate) fn hello(&self, n: usize) -> Option<Hello> {
        let replica = self.swarm.founding.and(self.servers[n].replica.as_ref())?;
        let voters: BTreeSet<ServerName> = replica.members().voters().cloned().collect();
        let roster = replica.membership().announced().cloned();
        Some(Hello {
            peer: Peer { standing: replica.broadcast().disk_health(), ..self.servers[n].peer() },
            greeting: roster.map_or_else(
                || Greeting::Fixed(Some(voters.clone())),
                |it| Greeting::Roster(it, replica.membership().roster_holders().collect()),
            ),
            voters,
        })
    }

    /// Gives a server a peer's hello. Returns whether it accepts the link.
    pub(crate) fn greet(&mut self, n: usize, hello: &Hello) -> bool {
        let now = self.now_of(n);
        self.tick_soon(n);
        let Some(replica) = &mut self.servers[n].replica else { return false };
        let voters: BTreeSet<ServerName> = replica.members().voters().cloned().collect();
        (replica.membership().announced().is_some() || voters == hello.voters)
            && replica.greet(now, &hello.peer, &hello.greeting).is_ok()
    }

    /// Ends the process of a server that has learned that it is no longer a member.
    pub(super) fn exit_if_removed(&mut self, n: usize) {
        match self.servers[n].status() {
            None | Some(MemberStatus::Member(_) | MemberStatus::Departing) => {}
            Some(_) if n >= self.swarm.servers => self.kill(n),
            Some(MemberStatus::Removed | MemberStatus::Excluded) => self.take_out(n),
        }
    }
}
