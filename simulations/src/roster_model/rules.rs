//! The safety rules. They use the disks' real contents and their own arithmetic for majorities.

use chatty_core::id::ServerName;
use chatty_core::types::roster::Roster;

use super::memo::{Known, Shared, fingerprint};
use super::scope::Scope;
use super::server::{Messages, Process, Run, Server, describe_message, messages};

/// A set of servers, with bit `n` for server `n`.
type Servers = u8;

/// A roster, reduced to what the rules need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) struct RosterSummary {
    number: u64,
    fingerprint: u64,
    members: Servers,
    voters: Servers,
    is_open: bool,
}

impl RosterSummary {
    fn of(roster: &Roster) -> Self {
        let servers = |includes: &dyn Fn(&ServerName) -> bool| -> Servers {
            let members = roster.members.iter().filter(|member| includes(&member.name));
            members.map(|member| 1_u8 << member.disk.bits()).sum()
        };
        Self {
            number: roster.id.number,
            fingerprint: fingerprint(roster),
            members: servers(&|_| true),
            voters: servers(&|name| roster.voters.contains(name)),
            is_open: roster.next_voters.is_some(),
        }
    }

    const fn is_majority(self, servers: Servers) -> bool {
        (self.voters & servers).count_ones() * 2 > self.voters.count_ones()
    }
}

/// What the rules and the scheduler need to know about a server state.
pub(super) struct Facts {
    /// The roster by which it counts, while it runs.
    roster: Option<RosterSummary>,
    /// The members of the roster on its disk.
    saved_members: Servers,
    /// The messages that are on its disk, or were until a fault destroyed them.
    stored: Messages,
    /// The messages that it counts as replicated.
    replicated: Messages,
    pub(super) accepts_writes: bool,
    pub(super) must_hand_over: bool,
    pub(super) awaits_repair: bool,
}

impl Facts {
    pub(super) fn of(scope: &Scope, server: &Server) -> Self {
        let run = server.run();
        let saved = server.disk.roster.as_ref();
        Self {
            roster: run.and_then(|run| run.membership.roster()).map(|it| RosterSummary::of(it)),
            saved_members: saved.map_or(0, |it| RosterSummary::of(&it.view.roster).members),
            stored: server.lost | messages(scope, |log| server.disk.upto(log)),
            replicated: messages(scope, |log| {
                run.map_or(0, |it| it.broadcast.replicated_upto(log))
            }),
            accepts_writes: run.is_some_and(Run::accepts_writes),
            must_hand_over: run.is_some_and(Run::must_hand_over),
            awaits_repair: run.and_then(Run::repair_timer).is_some(),
        }
    }
}

/// What any server has ever believed, even if it has crashed since.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct History {
    /// The rosters that have taken effect, in order.
    rosters: Vec<RosterSummary>,
    /// The messages that were counted as replicated.
    replicated: Messages,
    /// The messages that were lost with the disk of a cluster's only voter, which was a majority.
    destroyed: Messages,
}

impl History {
    /// Records what the servers believe now, and checks all rules.
    pub(super) fn observe(&mut self, servers: &[Shared<Known>]) -> Result<(), String> {
        for (n, Known { facts, .. }) in (1..).zip(servers.iter().map(|known| &**known)) {
            self.replicated |= facts.replicated;
            let Some(roster) = facts.roster else { continue };
            match self.rosters.iter().find(|known| known.number == roster.number) {
                None => self.rosters.push(roster),
                Some(known) if *known == roster => {}
                Some(_) => return Err(format!("s{n} has a second roster {}", roster.number)),
            }
        }

        let select = |includes: &dyn Fn(&Facts) -> bool| -> Servers {
            let selected = (1..).zip(servers).filter(|(_, known)| includes(&known.facts));
            selected.map(|(n, _): (u8, _)| 1_u8 << n).sum()
        };

        // While a change is open, the current voters are the old ones.
        let Some(current) = self.rosters.last() else { return Ok(()) };
        for (n, known) in (1..).zip(servers) {
            if current.is_majority(1 << n) {
                self.destroyed |= known.server.lost;
            }
        }

        let mut unchecked = self.replicated & !self.destroyed;
        while unchecked != 0 {
            let bit = unchecked.trailing_zeros() as u8;
            unchecked &= unchecked - 1;
            if !current.is_majority(select(&|facts| facts.stored >> bit & 1 == 1)) {
                return Err(format!(
                    "{} was counted as replicated, but is not on a majority of the voters of \
                     roster {}",
                    describe_message(bit),
                    current.number
                ));
            }
        }

        let exited =
            (1..).zip(servers).filter(|(_, it)| matches!(it.server.process, Process::Exited));
        for n in exited.map(|(n, _): (u8, _)| n) {
            let informed = select(&|facts| facts.saved_members >> n & 1 == 0);
            if !self.rosters.iter().any(|it| it.members >> n & 1 == 0 && it.is_majority(informed)) {
                return Err(format!(
                    "s{n} exited before a majority of the remaining voters had stored its removal"
                ));
            }
        }
        Ok(())
    }

    pub(super) const fn has_decided(&self) -> bool {
        self.rosters.len() > 1
    }

    pub(super) const fn has_replicated(&self) -> bool {
        self.replicated != 0
    }

    /// How many changes of voters were closed.
    pub(super) fn closed(&self) -> usize {
        self.rosters.windows(2).filter(|pair| pair[0].voters != pair[1].voters).count()
    }

    pub(super) fn has_reverted(&self) -> bool {
        self.rosters.windows(2).any(|pair| pair[0].is_open && pair[0].voters == pair[1].voters)
    }
}
