//! [`Members`] is the list of the cluster's servers, as replication and client sessions see it. It
//! comes from the roster, or from the fixed list in the configuration while there is no roster.
//!
//! The list answers these questions:
//!
//! - Which servers should clients use? Each server has a *stage*: it is joining, a full member, or
//!   leaving. Only full members are offered to clients.
//! - Which servers link with each other? A *site* is a group of servers at one location, and a
//!   server that names no site is at the *main* site. A server outside the main site that is not a
//!   voter *may be away*: other sites neither dial it nor wait for it.
//! - Which servers form a *quorum*? Normally that is a majority of the voters. While the voters
//!   change, there are two sets of them, and a quorum needs a majority of both.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::ServerName;
use chatty_protocol::types::roster::{ClusterView, Stage, VOTERS_MAX};
use chatty_protocol::types::server::ServerAddr;

/// Where a link to another server leads. Sites are ordered by name, with the main site first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LinkKind {
    /// To the same site.
    Local,
    /// To a site that is earlier in that order. This end sends the regular pings, and chooses which
    /// link between the sites carries events.
    Uplink,
    /// To a site that is later in that order. This is the other end of an uplink.
    Downlink,
}

/// The current members of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Members {
    /// This server.
    pub me: ServerName,
    /// All servers, including this one. Every server has them in the same order.
    pub all: Vec<ServerAddr>,
    /// The servers of `all`, at the addresses that clients use.
    for_clients: Vec<ServerAddr>,
    /// The stage of each server in `all`, in the same order.
    stages: Vec<Stage>,
    /// The voters. While they change, these are the old ones.
    voters: Vec<ServerName>,
    /// The voters after the change that is in progress, if there is one.
    next_voters: Option<Vec<ServerName>>,
    /// Maps a server's name to the name of its site, which has the same type. Servers at the main
    /// site have no entry.
    sites: BTreeMap<ServerName, ServerName>,
}

impl Members {
    /// The members of a cluster without a roster. The first [`VOTERS_MAX`] servers of `all` are the
    /// voters, and all servers are full members at the main site.
    pub fn fixed(me: ServerName, all: Vec<ServerAddr>) -> Self {
        let voters = all.iter().take(VOTERS_MAX).map(|server| server.name.clone()).collect();
        Self {
            me,
            stages: vec![Stage::Full; all.len()],
            for_clients: all.clone(),
            all,
            voters,
            next_voters: None,
            sites: BTreeMap::new(),
        }
    }

    /// The members of the roster in `view`, which also has their addresses and sites.
    pub fn of(me: ServerName, view: &ClusterView) -> Self {
        let roster = &view.roster;
        let for_clients = roster.members.iter().map(|member| ServerAddr {
            name: member.name.clone(),
            addr: view.client_address(member).to_owned(),
        });
        let sites = roster.members.iter().filter_map(|member| {
            let site = view.site_name(member.disk)?;
            Some((member.name.clone(), site))
        });
        let to_vec = |voters: &BTreeSet<ServerName>| voters.iter().cloned().collect();

        Self {
            me,
            all: view.servers(),
            for_clients: for_clients.collect(),
            stages: roster.members.iter().map(|member| member.stage).collect(),
            voters: to_vec(&roster.voters),
            next_voters: roster.next_voters.as_ref().map(to_vec),
            sites: sites.collect(),
        }
    }

    /// This server's index in `all`, or 0 if it is not listed.
    pub fn index(&self) -> usize {
        self.all.iter().position(|server| server.name == self.me).unwrap_or(0)
    }

    /// All servers except this one.
    pub fn others(&self) -> impl Iterator<Item = &ServerAddr> {
        self.all.iter().filter(move |server| server.name != self.me)
    }

    /// Every server with its stage.
    pub fn stages(&self) -> impl Iterator<Item = (&ServerAddr, Stage)> {
        self.all.iter().zip(self.stages.iter().copied())
    }

    /// All servers, at the addresses for clients.
    pub fn for_clients(&self) -> &[ServerAddr] {
        &self.for_clients
    }

    /// The servers that this server's clients should use, at the addresses for clients. These are
    /// the full members at this site or, if there are none, all full members.
    pub fn serving(&self) -> impl Iterator<Item = &ServerAddr> {
        let has_local = self.full_members().any(|server| !self.is_remote(&server.name));
        self.full_members().filter(move |server| !has_local || !self.is_remote(&server.name))
    }

    /// The servers that are neither joining nor leaving, at the addresses for clients.
    fn full_members(&self) -> impl Iterator<Item = &ServerAddr> {
        let with_stages = self.for_clients.iter().zip(&self.stages);
        with_stages.filter(|(_, stage)| **stage == Stage::Full).map(|(server, _)| server)
    }

    /// Whether any server is outside the main site.
    pub fn has_sites(&self) -> bool {
        !self.sites.is_empty()
    }

    /// A server's site, or `None` for the main one.
    pub fn site(&self, name: &ServerName) -> Option<&ServerName> {
        self.sites.get(name)
    }

    /// Whether the named server is at a different site from this server.
    pub fn is_remote(&self, name: &ServerName) -> bool {
        self.site(name) != self.site(&self.me)
    }

    /// Whether a server is outside the main site and has no vote, so that its absence is normal.
    pub fn may_be_away(&self, name: &ServerName) -> bool {
        self.site(name).is_some() && !self.counts(name)
    }

    /// Whether this server dials the named one, and waits for it in operations that need all
    /// servers. That holds for all servers except those at other sites that may be away.
    pub fn relies_on(&self, name: &ServerName) -> bool {
        !self.is_remote(name) || !self.may_be_away(name)
    }

    /// Whether this server and the named one should be linked, whichever of them dials. Only two
    /// servers at different sites that both may be away are not. They reach each other through the
    /// voters.
    pub fn links_with(&self, name: &ServerName) -> bool {
        self.relies_on(name) || !self.may_be_away(&self.me)
    }

    /// What kind of link this server has to the named one.
    pub fn link_kind(&self, name: &ServerName) -> LinkKind {
        // The main site is `None`, which sorts before every name.
        match self.site(&self.me).cmp(&self.site(name)) {
            Ordering::Equal => LinkKind::Local,
            Ordering::Greater => LinkKind::Uplink,
            Ordering::Less => LinkKind::Downlink,
        }
    }

    /// The servers whose disks and clocks count towards a quorum. While the voters change, these
    /// are the old ones.
    pub fn voters(&self) -> impl Iterator<Item = &ServerName> {
        self.voters.iter()
    }

    /// Whether a server counts towards a quorum: it is a voter, or becomes one in the change that
    /// is in progress.
    pub fn counts(&self, name: &ServerName) -> bool {
        self.voter_sets().any(|voters| voters.contains(name))
    }

    /// The size of a majority of [`Self::voters`].
    pub const fn majority(&self) -> usize {
        self.voters.len() / 2 + 1
    }

    /// The highest value that a quorum has reached, where `value` gives each server's value. For
    /// example, if three voters hold 9, 7 and 2 events of a log, a quorum has reached 7.
    ///
    /// While the voters change, this is the lower of the results for the old and the next voters.
    pub fn reached_by_quorum(&self, value: impl Fn(&ServerName) -> u64) -> u64 {
        self.voter_sets().map(|voters| reached_by_majority(voters, &value)).min().unwrap_or(0)
    }

    /// Whether the servers for which `includes` is true form a quorum. At most one side of a
    /// network partition does.
    pub fn is_quorum(&self, includes: impl Fn(&ServerName) -> bool) -> bool {
        // Included servers have the value 1, and the others 0.
        self.reached_by_quorum(|name| u64::from(includes(name))) > 0
    }

    /// The voters and, during a change, the next voters.
    fn voter_sets(&self) -> impl Iterator<Item = &Vec<ServerName>> {
        let next = if bug!(OldMajorityOnly) { None } else { self.next_voters.as_ref() };
        let old = if next.is_some() && bug!(NextMajorityOnly) { None } else { Some(&self.voters) };
        old.into_iter().chain(next)
    }
}

/// The highest value that more than half of the voters have reached.
pub(crate) fn reached_by_majority<'a>(
    voters: impl IntoIterator<Item = &'a ServerName>,
    value: impl Fn(&ServerName) -> u64,
) -> u64 {
    let mut values: Vec<u64> = voters.into_iter().map(value).collect();

    // In descending order, the middle value and those before it are a majority.
    values.sort_unstable_by(|a, b| b.cmp(a));
    values.get(values.len() / 2).copied().unwrap_or(0)
}
