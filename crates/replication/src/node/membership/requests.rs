//! Executes the operator's changes to the roster, such as adding or removing a server.
//!
//! A [`RosterChange`] names a goal. The caller passes it to [`Membership::request`] again and
//! again, until the goal is reached or refused. Each call takes the step that is possible then, so
//! there is nothing to resume after a crash. Most steps build the next roster, check that enough
//! voters are available, and propose it to them.
//!
//! - A member is identified by its *disk*, the ID of its data directory. A *newcomer* is a member
//!   in [`Stage::Joining`].
//! - A *view* is a roster together with its members' addresses and sites. Those two are changed
//!   without a vote.
//! - A change of voters is *open* while the roster has `next_voters`. Requests only open such a
//!   change. `changing.rs` closes it once the data is copied, or else reverts it.
//! - A *join link* is the URL from `chatty-server invite` that admits new servers. Any other link
//!   is a connection between two servers.
//! - A *recovery* drops permanently lost servers without a vote. It starts a new *era*, in which
//!   rosters are numbered from 1 again.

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

use super::changing::{Awaited, set_stage, without_newcomer};
use super::{Membership, join_names};
use crate::broadcast::Broadcast;

/// How long after its expiry a join link's uses are remembered, for servers with slow clocks.
const LINK_USE_RETENTION_MS: u64 = 24 * 3_600_000;
/// The maximum number of uses of join links that a roster remembers.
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
    /// A member has this host:port. Setting it needs no quorum.
    ///
    /// The ID is an *address key*. It is the member's disk for the member's main address, and
    /// `client_key(disk)` for a separate address that its clients use.
    SetAddress(ServerId, String),
    /// This member is at this site, and has gained or lost its vote as the site requires. `None` is
    /// the main site.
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
    /// The change is in progress, and the text says what is happening. Ask again shortly. If the
    /// caller gives up, the change may still happen.
    Working(String),
    /// The change is impossible or unsafe now. The text says why, and what to do.
    Refused(String),
}

impl RosterChange {
    /// Whether the roster's open change may be a step towards this goal, so that it is too late to
    /// refuse the request.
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
                view.site(*disk) == *site && !site_changes_voters(roster, *disk, site.as_ref())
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
    /// Makes sure that a disk's certificate gets at least this generation when the disk is added.
    ///
    /// This is for a server that comes from another cluster of the same chat. A server that is not
    /// a member counts as removed if its generation is not above the roster's. So a high generation
    /// makes this cluster ignore the rosters of the servers that the disk has left behind.
    #[doc(hidden)]
    pub const fn reserve_generation(&mut self, disk: ServerId, generation: Generation) {
        self.reserved_generation = Some((disk, generation));
    }

    /// Takes the next step towards a goal, and reports how far it has got. `now` is in cluster
    /// time.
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

    /// Takes the step that is possible now. Returns what is happening, or as an error why the
    /// change is refused.
    fn step(
        &mut self,
        broadcast: &mut Broadcast,
        now: Now,
        view: &ClusterView,
        change: &RosterChange,
    ) -> Result<String, String> {
        let roster = &*view.roster;
        let next = match (change, &roster.next_voters) {
            // The first three arms need no agreement of the voters, so they apply even while a
            // change is open.
            (RosterChange::SetAddress(key, addr), _) => {
                let update = address_update(view, now, *key, addr)?;
                self.learn(broadcast, now.time, &update);
                return Ok("saving the address".into());
            }
            // If the member must gain or lose its vote, an arm below does that first. The site is
            // saved last, because saving it reopens the member's links.
            (RosterChange::SetSite(disk, site), _)
                if !site_changes_voters(roster, *disk, site.as_ref()) =>
            {
                let update = with_site(view, now, *disk, site.as_ref())?;
                self.learn(broadcast, now.time, &update);
                return Ok("saving the site".into());
            }
            // The new era has not begun yet.
            (RosterChange::Recover { era, lost }, _) if roster.id.era.counter <= *era => {
                let recovered = self.recovery_roster(broadcast, roster, lost)?;
                self.apply_decided(broadcast, now.time, Arc::new(recovered));
                return Ok("telling the surviving servers".into());
            }

            // Everything else waits until the open change has ended.
            (_, Some(next_voters)) => {
                if !change.is_under_way(roster) {
                    self.check_voters(broadcast, roster)?;
                }
                return Ok(self.describe_open_change(broadcast, now.time, roster, next_voters));
            }
            // The new era has begun and its change is closed, so only the write is left.
            (RosterChange::Recover { .. }, None) => return Ok("saving the server list".into()),

            // The remaining steps each propose a roster.
            (RosterChange::Add(candidate), None) => {
                let generation_min = self.generation_min_for(candidate.disk);
                with_candidate(view, now, candidate, generation_min)?
            }
            (RosterChange::Remove(disk), None) => {
                self.removal_roster(broadcast, now.time, roster, *disk)?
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
            Awaited::Marks(names) => format!("waiting for {}", join_names(&names)),
            Awaited::Events(0) if self.marks.files.count() > 0 => self.marks.files.to_string(),
            Awaited::Events(0) => "finishing the change of voters".into(),
            Awaited::Events(missing) => format!("copying data: {missing} events left"),
        }
    }

    /// The generation that [`Self::reserve_generation`] has set for a disk, or 0.
    fn generation_min_for(&self, disk: ServerId) -> Generation {
        match self.reserved_generation {
            Some((reserved_for, generation)) if reserved_for == disk => generation,
            _ => 0,
        }
    }

    /// The roster that starts a member's removal.
    fn removal_roster(
        &self,
        broadcast: &Broadcast,
        now: Time,
        roster: &Roster,
        disk: ServerId,
    ) -> Result<Roster, String> {
        // A newcomer has nothing to hand over, so it is dropped without a change of voters.
        let Some(leaver) = roster.member(disk).filter(|member| member.stage != Stage::Joining)
        else {
            return Ok(without_newcomer(roster, disk));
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

        // The current voters keep their vote, and a free vote goes to an available server if there
        // is one. `false` sorts first, so the order is: voters, other available members, the rest.
        remaining.sort_by_key(|member| {
            let is_non_voter = !roster.is_voter(member.disk);
            let is_unavailable = !self.is_available(broadcast, member.disk);
            (is_non_voter, is_unavailable)
        });
        Ok(remaining.iter().take(VOTERS_MAX).map(|member| member.name.clone()).collect())
    }

    /// The first roster of a new era. It is an open change from the survivors to themselves, so
    /// closing it copies whatever any of them has.
    fn recovery_roster(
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
            // A new epoch revokes all join links, because the lost servers may have admitted others
            // with them.
            link_epoch: roster.link_epoch.saturating_add(1),
            link_uses: Vec::new(),
        };
        self.check_adopted(&next)?;
        Ok(next)
    }

    /// Checks that the operator has named exactly the unreachable members as lost. A member at a
    /// site without a vote may be unreachable without being lost.
    fn check_lost(&self, roster: &Roster, lost: &BTreeSet<ServerId>) -> Result<(), String> {
        for Member { name, disk, .. } in &roster.members {
            let is_lost = lost.contains(disk);
            let is_linked = self.is_linked(*disk);
            let is_at_site_without_vote = !self.may_vote(*disk) && !roster.is_voter(*disk);

            if is_lost && is_linked {
                return Err(format!("{name} is running, so it is not lost"));
            }
            if !is_lost && !is_linked && !is_at_site_without_vote {
                return Err(format!("{name} is unreachable; start it, or name it as lost"));
            }
        }
        Ok(())
    }

    /// The members after a recovery. Those that were leaving become full members again. If only
    /// newcomers are linked, all survivors become full members, since there would be no voter
    /// otherwise.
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

    /// The voters after a recovery, which are linked full members. Those at a site without a vote
    /// are chosen only if there are no others.
    fn voters_after_recovery(&self, survivors: &[Member]) -> BTreeSet<ServerName> {
        let linked_members = survivors
            .iter()
            .filter(|member| member.stage == Stage::Full && self.is_linked(member.disk));
        let has_eligible = linked_members.clone().any(|member| self.may_vote(member.disk));

        linked_members
            .filter(|member| self.may_vote(member.disk) || !has_eligible)
            .take(VOTERS_MAX)
            .map(|member| member.name.clone())
            .collect()
    }

    /// Checks that no linked server that stays in the cluster still has a fixed list of servers in
    /// its configuration instead of a roster. Such a server could no longer link after a change of
    /// voters.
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

    /// Checks that a majority of the voters of the proposed roster `next` is available. If that
    /// roster opens a change, a majority of its next voters must be available too.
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

    /// Checks that a majority of the roster's voters is available: healthy and responding.
    fn check_voters(&self, broadcast: &Broadcast, roster: &Roster) -> Result<(), String> {
        if let Some(missing) = self.describe_missing_majority(broadcast, roster, &roster.voters) {
            return Err(format!(
                "a change needs a majority of the servers, but {missing}; start those, or run \
                 `chatty-server recover` if they are permanently lost"
            ));
        }
        Ok(())
    }

    /// Describes which of these voters are unavailable. Returns `None` if a majority of them is
    /// available.
    fn describe_missing_majority(
        &self,
        broadcast: &Broadcast,
        roster: &Roster,
        voters: &BTreeSet<ServerName>,
    ) -> Option<String> {
        // This is false unless one of these bugs is seeded.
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

/// The address that is stored under an address key (see [`RosterChange::SetAddress`]).
/// Returns `None` if the key belongs to no member.
fn current_address(view: &ClusterView, key: ServerId) -> Option<&str> {
    let member = view.roster.member_with_key(key)?;
    match view.addresses.get(&key) {
        Some(address) => Some(address.addr.as_str()),
        // The member's main address is still the one with which it joined.
        None if member.disk == key => Some(member.first_address.as_str()),
        // The key is for the member's clients, who have no separate address.
        None => Some(""),
    }
}

/// A view that has only one member's new address, for merging into the current view.
fn address_update(
    view: &ClusterView,
    now: Now,
    key: ServerId,
    addr: &str,
) -> Result<ClusterView, String> {
    view.roster.member_with_key(key).ok_or("that server is not a member of this cluster")?;

    // When views merge, the address with the highest version wins. The version is the time of the
    // change, but must exceed the old version even if this clock is behind.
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

/// The roster that opens the change by which a member gains or loses its vote, as its new site
/// requires.
fn with_vote_changed(
    roster: &Roster,
    disk: ServerId,
    site: Option<&Site>,
) -> Result<Roster, String> {
    let voters = changed_voters_for_site(roster, disk, site)
        .filter(|voters| !voters.is_empty())
        .ok_or("that is the only voter; add --voter")?;
    Ok(Roster { next_voters: Some(voters), ..roster.clone() })
}

/// The roster that adds the candidate as a newcomer, and records the use of its join link.
fn with_candidate(
    view: &ClusterView,
    now: Now,
    candidate: &Candidate,
    generation_min: Generation,
) -> Result<Roster, String> {
    let Candidate { name, disk, addr, ticket } = candidate;
    let roster = &*view.roster;
    let mut next = roster.clone();

    // Forget the uses of join links that expired long ago.
    next.link_uses
        .retain(|used| used.expires_ms.saturating_add(LINK_USE_RETENTION_MS) > now.wall_ms);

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

/// Whether a member would gain or lose its vote by moving to this site.
fn site_changes_voters(roster: &Roster, disk: ServerId, site: Option<&Site>) -> bool {
    changed_voters_for_site(roster, disk, site).is_some()
}

/// The voters once a member is at this site, or `None` if they stay the same. A `site` of `None` is
/// the main site.
///
/// Only a full member gains or loses a vote here. A newcomer takes its vote when it promotes
/// itself.
fn changed_voters_for_site(
    roster: &Roster,
    disk: ServerId,
    site: Option<&Site>,
) -> Option<BTreeSet<ServerName>> {
    let name = &roster.member(disk).filter(|member| member.stage == Stage::Full)?.name;
    let mut voters = roster.voters.clone();

    let should_vote = site.is_none_or(|site| site.is_voter);
    if should_vote && voters.len() >= VOTERS_MAX {
        return None;
    }

    let has_changed = if should_vote { voters.insert(name.clone()) } else { voters.remove(name) };
    has_changed.then_some(voters)
}
