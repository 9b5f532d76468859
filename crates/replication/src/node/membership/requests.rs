//! The operator's changes to the roster.
//!
//! A request names a goal. It is repeated until the goal is reached or refused, and each repetition
//! takes the step that is possible then. So there is nothing to resume after a crash.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::{Generation, ServerId, ServerName};
use chatty_protocol::types::roster::{
    Address, ClusterView, Era, JoinTicket, LinkUse, MEMBERS_MAX, Member, Roster, RosterId, Stage,
    VOTERS_MAX,
};
use chatty_protocol::types::site::Site;
use chatty_protocol::types::time::{Now, Time};

use super::changing::{Awaited, set_stage, without};
use super::{Membership, list};
use crate::broadcast::Broadcast;

/// How long after its expiry a join link's uses are remembered, for servers with slow clocks.
const LINK_MEMORY_MS: u64 = 24 * 3_600_000;
/// The maximum number of remembered uses.
const LINK_USES_MAX: usize = 1024;

/// A server that wants to join.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Candidate {
    /// Its name, or `None` for the first free one of s1, s2 and so on.
    pub name: Option<ServerName>,
    /// Its disk.
    pub disk: ServerId,
    /// Its host:port.
    pub addr: String,
    /// Its join link, already verified by [`JoinTicket::open`].
    pub ticket: JoinTicket,
}

/// A goal for the roster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum RosterChange {
    /// The candidate is a member. It promotes itself once it has caught up.
    Add(Candidate),
    /// This disk is not a member.
    Remove(ServerId),
    /// This member has this host:port, which needs no quorum. If the ID is the `client_key` of a disk, the address is the
    /// one for that member's clients.
    SetAddress(ServerId, String),
    /// This member is at this site, and votes accordingly. `None` is the main site.
    SetSite(ServerId, Option<Site>),
    /// The join links of this [`Roster::link_epoch`] are invalid.
    RevokeLinks(u32),
    /// The cluster has this public name.
    SetPublicName(Option<String>),
    /// A new era has begun, and its members have exchanged what they have.
    Recover {
        /// The [`Era::counter`] before the recovery.
        era: u32,
        /// The members that are permanently lost.
        lost: BTreeSet<ServerId>,
    },
}

/// The state of a [`RosterChange`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Progress {
    /// The goal is reached, and on this server's disk.
    Done,
    /// What is happening. Ask again shortly. If the caller gives up, the change may still happen.
    Working(String),
    /// Why it is impossible or unsafe now, and what to do.
    Refused(String),
}

impl RosterChange {
    /// Whether the roster's open change leads to this goal, so that it is too late to refuse it.
    fn is_under_way(&self, roster: &Roster) -> bool {
        match self {
            Self::Remove(disk) => {
                roster.member(*disk).is_some_and(|member| member.stage == Stage::Leaving)
            }
            Self::Recover { .. } | Self::SetSite(..) => true,
            _ => false,
        }
    }

    /// Whether the goal holds in this view.
    fn is_reached(&self, view: &ClusterView) -> bool {
        let roster = &view.roster;
        match self {
            Self::Add(candidate) => roster.member(candidate.disk).is_some(),
            Self::Remove(disk) => roster.member(*disk).is_none(),
            Self::SetAddress(key, addr) => current_address(view, *key) == Some(addr.as_str()),
            Self::SetSite(disk, site) => {
                view.site(*disk) == *site && voters_at(roster, *disk, site.as_ref()).is_none()
            }
            Self::RevokeLinks(epoch) => roster.link_epoch > *epoch,
            Self::SetPublicName(name) => roster.public_name == *name,
            Self::Recover { era, .. } => {
                roster.id.era.counter > *era && roster.next_voters.is_none()
            }
        }
    }
}

impl Membership {
    /// Gives a disk at least this generation when it is added. Every server that has a lower generation and is not a
    /// member then counts as removed. So the roster of the cluster that the disk comes from can't replace this cluster's.
    #[doc(hidden)]
    pub const fn reserve_generation(&mut self, disk: ServerId, generation: Generation) {
        self.generation_min = Some((disk, generation));
    }

    /// Takes the next step towards a goal. `now` is in cluster time.
    pub fn request(
        &mut self,
        broadcast: &mut Broadcast,
        now: Now,
        change: &RosterChange,
    ) -> Progress {
        let Some(state) = self.state.clone() else {
            return Progress::Refused(
                "this cluster has a fixed server list; convert it once with `chatty-server adopt`"
                    .into(),
            );
        };
        if self.saved.as_ref().is_some_and(|saved| change.is_reached(&saved.view)) {
            return Progress::Done;
        }

        let outcome = if change.is_reached(&state.view) {
            Ok("saving the server list".into())
        } else if state.view.roster.member(self.me.server).is_none() {
            Err("this server has been removed; run the command on another one".into())
        } else {
            self.step(broadcast, now, &state.view, change)
        };
        match outcome {
            Ok(activity) => Progress::Working(activity),
            Err(reason) => Progress::Refused(reason),
        }
    }

    /// Takes the step that is possible now. Returns what is happening, or as an error why the change is refused.
    fn step(
        &mut self,
        broadcast: &mut Broadcast,
        now: Now,
        view: &ClusterView,
        change: &RosterChange,
    ) -> Result<String, String> {
        let roster = &*view.roster;
        let next = match (change, &roster.next_voters) {
            // These three steps need no agreement of the voters, so they are possible even while a change is open.
            (RosterChange::SetAddress(key, addr), _) => {
                self.learn(broadcast, now.time, &with_address(view, now, *key, addr)?);
                return Ok("saving the address".into());
            }
            // The site is saved only after the member's vote has changed, because a new site reopens its links.
            (RosterChange::SetSite(disk, site), _)
                if voters_at(roster, *disk, site.as_ref()).is_none() =>
            {
                self.learn(broadcast, now.time, &with_site(view, now, *disk, site.as_ref())?);
                return Ok("saving the site".into());
            }
            (RosterChange::Recover { era, lost }, _) if roster.id.era.counter <= *era => {
                let recovered = self.recovery(broadcast, roster, lost)?;
                self.decided(broadcast, now.time, Arc::new(recovered));
                return Ok("telling the surviving servers".into());
            }

            // Everything else waits until the open change has ended.
            (_, Some(next_voters)) => {
                if !change.is_under_way(roster) {
                    self.check_voters(broadcast, roster)?;
                }
                return Ok(self.describe_open_change(broadcast, now.time, roster, next_voters));
            }
            (RosterChange::Recover { .. }, None) => return Ok("saving the server list".into()),

            // The remaining steps each propose a roster.
            (RosterChange::Add(candidate), None) => {
                with_candidate(view, now, candidate, self.reserved_generation(candidate.disk))?
            }
            (RosterChange::Remove(disk), None) => {
                self.removal(broadcast, now.time, roster, *disk)?
            }
            (RosterChange::SetSite(disk, site), None) => {
                with_vote_changed(roster, *disk, site.as_ref())?
            }
            (RosterChange::RevokeLinks(_), None) => Roster {
                link_epoch: roster.link_epoch.saturating_add(1),
                link_uses: Vec::new(),
                ..roster.clone()
            },
            (RosterChange::SetPublicName(name), None) => {
                Roster { public_name: name.clone(), ..roster.clone() }
            }
        };

        self.check_adopted(&next)?;
        self.check_quorum(broadcast, &next)?;
        self.propose(broadcast, now.time, next);
        Ok("waiting for a majority of the servers to agree".into())
    }

    /// Tells the operator what the open change is waiting for.
    fn describe_open_change(
        &self,
        broadcast: &Broadcast,
        now: Time,
        roster: &Roster,
        next_voters: &BTreeSet<ServerName>,
    ) -> String {
        match self.awaited(broadcast, now, roster, next_voters) {
            Awaited::Marks(names) => format!("waiting for {}", list(&names)),
            Awaited::Events(0) if self.marks.files.count() > 0 => self.marks.files.to_string(),
            Awaited::Events(0) => "finishing the change of voters".into(),
            Awaited::Events(missing) => format!("copying data: {missing} events left"),
        }
    }

    /// The generation that [`Self::reserve_generation`] has set for a disk, or 0.
    fn reserved_generation(&self, disk: ServerId) -> Generation {
        match self.generation_min {
            Some((reserved_for, generation)) if reserved_for == disk => generation,
            _ => 0,
        }
    }

    /// The roster that starts a member's removal.
    fn removal(
        &self,
        broadcast: &Broadcast,
        now: Time,
        roster: &Roster,
        disk: ServerId,
    ) -> Result<Roster, String> {
        // A newcomer has nothing to hand over, so it is dropped without a change of voters.
        let Some(leaver) = roster.member(disk).filter(|member| member.stage != Stage::Joining)
        else {
            return Ok(without(roster, disk));
        };

        let name = &leaver.name;
        if self.changing.was_reverted(now, disk) {
            return Err(format!(
                "the data could not be copied to a majority of the remaining servers, so {name} \
                 stays; check them with `chatty health`, then try again"
            ));
        }

        let voters = self.voters_without(broadcast, roster, leaver)?;
        let mut next = Roster { next_voters: Some(voters), ..roster.clone() };
        set_stage(&mut next, disk, Stage::Leaving);
        Ok(next)
    }

    /// The voters once a member has left. It fails if there would be none.
    fn voters_without(
        &self,
        broadcast: &Broadcast,
        roster: &Roster,
        leaver: &Member,
    ) -> Result<BTreeSet<ServerName>, String> {
        let name = &leaver.name;
        let mut remaining: Vec<&Member> = roster
            .members
            .iter()
            .filter(|member| member.stage == Stage::Full && member.disk != leaver.disk)
            .collect();
        if remaining.is_empty() {
            return Err(format!("{name} is the only server; add another one first"));
        }

        remaining.retain(|member| roster.is_voter(member.disk) || self.may_vote(member.disk));
        if remaining.is_empty() {
            return Err(format!(
                "{name} is the only voter; first give another server a vote with `chatty-server set-site`"
            ));
        }

        // Voters keep their vote, and a free one goes to a server that is available.
        remaining.sort_by_key(|member| {
            (!roster.is_voter(member.disk), !self.is_available(broadcast, member.disk))
        });
        Ok(remaining.iter().take(VOTERS_MAX).map(|member| member.name.clone()).collect())
    }

    /// The first roster of a new era. It is an open change from the survivors to themselves, so
    /// closing it copies whatever any of them has.
    fn recovery(
        &mut self,
        broadcast: &Broadcast,
        roster: &Roster,
        lost: &BTreeSet<ServerId>,
    ) -> Result<Roster, String> {
        if self.check_voters(broadcast, roster).is_ok() {
            return Err(
                "a majority of the servers is running and healthy, so there is nothing to \
                        recover; take out a lost server with `chatty-server remove`"
                    .into(),
            );
        }

        self.check_lost(roster, lost)?;
        let members = self.survivors(roster, lost);
        let voters = self.voters_after_recovery(&members);

        let era = Era { counter: roster.id.era.counter.saturating_add(1), id: self.rng.bits() };
        let next = Roster {
            id: RosterId { era, number: 1 },
            members,
            next_voters: Some(voters.clone()),
            voters,
            generation: roster.generation.max(era.first_generation()),
            public_name: roster.public_name.clone(),
            // The lost servers may have admitted others with the links that are still valid.
            link_epoch: roster.link_epoch.saturating_add(1),
            link_uses: Vec::new(),
        };
        self.check_adopted(&next)?;
        Ok(next)
    }

    /// Checks that the operator has named exactly the unreachable members as lost. A member at a site without a vote may
    /// be unreachable without being lost.
    fn check_lost(&self, roster: &Roster, lost: &BTreeSet<ServerId>) -> Result<(), String> {
        for Member { name, disk, .. } in &roster.members {
            let is_lost = lost.contains(disk);
            let is_linked = self.is_linked(*disk);
            let may_be_away = !self.may_vote(*disk) && !roster.is_voter(*disk);

            if is_lost && is_linked {
                return Err(format!("{name} is running, so it is not lost"));
            }
            if !is_lost && !is_linked && !may_be_away {
                return Err(format!("{name} is unreachable; start it, or name it as lost"));
            }
        }
        Ok(())
    }

    /// The members after a recovery. Those that were leaving stay. If only newcomers are linked, all survivors become
    /// full members, since there would be no voter otherwise.
    fn survivors(&self, roster: &Roster, lost: &BTreeSet<ServerId>) -> Vec<Member> {
        let mut members = roster.members.clone();
        members.retain(|member| !lost.contains(&member.disk));

        let has_established_member = members
            .iter()
            .any(|member| member.stage != Stage::Joining && self.is_linked(member.disk));
        for member in &mut members {
            if member.stage == Stage::Leaving || !has_established_member {
                member.stage = Stage::Full;
            }
        }
        members
    }

    /// The voters after a recovery, which are linked full members. Those at a site without a vote are chosen only if
    /// there are no others.
    fn voters_after_recovery(&self, survivors: &[Member]) -> BTreeSet<ServerName> {
        let present = survivors
            .iter()
            .filter(|member| member.stage == Stage::Full && self.is_linked(member.disk));
        let has_eligible = present.clone().any(|member| self.may_vote(member.disk));

        present
            .filter(|member| self.may_vote(member.disk) || !has_eligible)
            .take(VOTERS_MAX)
            .map(|member| member.name.clone())
            .collect()
    }

    /// Checks that no linked server that stays in the cluster still has a fixed list. The change would cut it off.
    fn check_adopted(&self, next: &Roster) -> Result<(), String> {
        let unadopted = next.members.iter().find(|member| {
            member.stage != Stage::Leaving
                && self.unadopted.contains_key(&member.disk)
                && self.is_linked(member.disk)
        });
        match unadopted {
            Some(Member { name, .. }) => Err(format!(
                "{name} still has a fixed server list; run `chatty-server adopt` again, or remove it"
            )),
            None => Ok(()),
        }
    }

    /// Checks that a majority of the voters is available, and also of the next voters.
    pub(super) fn check_quorum(&self, broadcast: &Broadcast, next: &Roster) -> Result<(), String> {
        self.check_voters(broadcast, next)?;

        if let Some(next_voters) = &next.next_voters
            && let Some(missing) = self.describe_missing_majority(broadcast, next, next_voters)
        {
            return Err(format!(
                "the remaining servers would have no majority, because {missing}; start or remove \
                 those first"
            ));
        }
        Ok(())
    }

    /// Checks that a majority of the roster's voters is available.
    fn check_voters(&self, broadcast: &Broadcast, roster: &Roster) -> Result<(), String> {
        if let Some(missing) = self.describe_missing_majority(broadcast, roster, &roster.voters) {
            return Err(format!(
                "a change needs a majority of the servers, but {missing}; start those, or run \
                 `chatty-server recover` if they are permanently lost"
            ));
        }
        Ok(())
    }

    /// Describes which of these voters are unavailable. Returns `None` if a majority of them is available.
    fn describe_missing_majority(
        &self,
        broadcast: &Broadcast,
        roster: &Roster,
        voters: &BTreeSet<ServerName>,
    ) -> Option<String> {
        let ignores_health = [bug!(UnhealthyVotes), bug!(UnhealthyMarks)].contains(&true);
        let is_available =
            |disk| self.is_available(broadcast, disk) || (ignores_health && self.is_linked(disk));
        if roster.has_majority(voters, is_available) {
            return None;
        }

        let mut problems = Vec::new();
        for Member { name, disk, .. } in &roster.members {
            if !voters.contains(name) || is_available(*disk) {
                continue;
            }
            if self.is_linked(*disk) {
                problems.push(format!("{name} is not responding or its disk has lost data"));
            } else {
                problems.push(format!("{name} is unreachable"));
            }
        }
        Some(problems.join(" and "))
    }
}

/// Checks that no other member has this address.
fn check_address_free(view: &ClusterView, disk: ServerId, addr: &str) -> Result<(), String> {
    let mut others = view.roster.members.iter().filter(|member| member.disk != disk);
    match others.find(|member| view.address(member) == addr) {
        Some(Member { name, .. }) => Err(format!(
            "{addr} is the address of {name}; if that server is gone, run `chatty-server remove \
             {name}` first, and if it has moved, `chatty-server set-address {name} HOST:PORT`"
        )),
        None => Ok(()),
    }
}

/// The address under a key, which is a disk or its `client_key`. An address for clients is empty until it is set.
/// Returns `None` if the key belongs to no member.
fn current_address(view: &ClusterView, key: ServerId) -> Option<&str> {
    let member = view.roster.member_with_key(key)?;
    match view.addresses.get(&key) {
        Some(address) => Some(address.addr.as_str()),
        None if member.disk == key => Some(member.first_address.as_str()),
        None => Some(""),
    }
}

/// A view that has only one member's new address, for merging into the current view.
fn with_address(
    view: &ClusterView,
    now: Now,
    key: ServerId,
    addr: &str,
) -> Result<ClusterView, String> {
    view.roster.member_with_key(key).ok_or("that server is not a member of this cluster")?;

    // The highest version wins, so the new one must exceed the old one even if this clock is behind it.
    let version_min = view.addresses.get(&key).map_or(0, |old| old.version.saturating_add(1));
    let address = Address { version: version_min.max(now.wall_ms), addr: addr.to_owned() };
    Ok(ClusterView { roster: view.roster.clone(), addresses: BTreeMap::from([(key, address)]) })
}

/// The view with a member at another site.
fn with_site(
    view: &ClusterView,
    now: Now,
    disk: ServerId,
    site: Option<&Site>,
) -> Result<ClusterView, String> {
    view.roster.member(disk).ok_or("that server is not a member of this cluster")?;
    let mut next = view.clone();
    next.set_site(disk, site, now.wall_ms);
    Ok(next)
}

/// The roster that opens the change by which a member gains or loses its vote, as its new site requires.
fn with_vote_changed(
    roster: &Roster,
    disk: ServerId,
    site: Option<&Site>,
) -> Result<Roster, String> {
    let voters = voters_at(roster, disk, site)
        .filter(|voters| !voters.is_empty())
        .ok_or("that is the only voter; add --voter")?;
    Ok(Roster { next_voters: Some(voters), ..roster.clone() })
}

/// The roster with a new member.
fn with_candidate(
    view: &ClusterView,
    now: Now,
    candidate: &Candidate,
    generation_min: Generation,
) -> Result<Roster, String> {
    let Candidate { name, disk, addr, ticket } = candidate;
    let roster = &*view.roster;
    let mut next = roster.clone();
    next.link_uses.retain(|used| used.expires_ms.saturating_add(LINK_MEMORY_MS) > now.wall_ms);

    ticket.check(roster, now.wall_ms)?;
    if roster.members.len() >= MEMBERS_MAX {
        return Err(format!("a cluster has at most {MEMBERS_MAX} servers; remove one first"));
    }
    if next.link_uses.len() >= LINK_USES_MAX {
        return Err("too many servers joined today; run `chatty-server invite --revoke`".into());
    }
    check_address_free(view, *disk, addr)?;

    let name = name.clone().or_else(|| first_free_name(roster));
    let name = name.ok_or("there is no free name; choose one with --name")?;
    if roster.named(&name).is_some() {
        return Err(format!(
            "there is already a server called {name}; choose another name, or take its place with \
             `chatty-server join --replace {name}`"
        ));
    }

    next.generation = roster.generation.saturating_add(1).max(generation_min);
    next.link_uses.push(LinkUse { id: ticket.id, expires_ms: ticket.expires_ms });
    next.members.push(Member {
        name,
        generation: next.generation,
        disk: *disk,
        stage: Stage::Joining,
        first_address: addr.clone(),
    });
    Ok(next)
}

/// The first of s1, s2 and so on that no member has.
fn first_free_name(roster: &Roster) -> Option<ServerName> {
    (1..=MEMBERS_MAX)
        .filter_map(|number| ServerName::new(format!("s{number}")).ok())
        .find(|name| roster.named(name).is_none())
}

/// The voters once a member is at this site, or `None` if they stay the same. They do for a newcomer, which takes its
/// vote when it promotes itself.
fn voters_at(roster: &Roster, disk: ServerId, site: Option<&Site>) -> Option<BTreeSet<ServerName>> {
    let name = &roster.member(disk).filter(|member| member.stage == Stage::Full)?.name;
    let mut voters = roster.voters.clone();

    let should_vote = site.is_none_or(|site| site.is_voter);
    let has_changed = if should_vote {
        voters.len() < VOTERS_MAX && voters.insert(name.clone())
    } else {
        voters.remove(name)
    };
    has_changed.then_some(voters)
}
