//! The cluster's servers as replication and sessions see them, whether they come from a fixed list
//! or from a roster.
//!
//! This answers who is at which site, who links with whom, and which servers form a quorum. While
//! the voters change, there are two sets of them, and a quorum needs a majority of both.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::bugs::bug;
use chatty_protocol::types::id::ServerName;
use chatty_protocol::types::roster::{ClusterView, Stage, VOTERS_MAX};
use chatty_protocol::types::server::ServerAddr;

/// Where a link leads. Sites are ordered by name, with the main site first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LinkKind {
    /// To the same site.
    Local,
    /// To an earlier site. This end pings, and chooses the link that carries events.
    Uplink,
    /// The other end of an uplink.
    Downlink,
}

/// The current members of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Members {
    /// This server.
    pub me: ServerName,
    /// All servers, in the same order everywhere.
    pub all: Vec<ServerAddr>,
    /// The servers of `all`, at the addresses that clients use.
    for_clients: Vec<ServerAddr>,
    /// The stage of each of `all`.
    stages: Vec<Stage>,
    voters: Vec<ServerName>,
    /// The voters after the change that is in progress, if there is one.
    next_voters: Option<Vec<ServerName>>,
    /// The site of each server that is not at the main one.
    sites: BTreeMap<ServerName, ServerName>,
}

impl Members {
    /// Roster 0: a fixed list, of which the first [`VOTERS_MAX`] are the voters.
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

    /// The members of a roster.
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

    /// This server's index in the list.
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

    /// The servers that this one's clients should use: those that are neither joining nor leaving.
    /// If any of them is at this site, the ones at other sites are left out.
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

    /// Whether a server is at another site than this one.
    pub fn is_remote(&self, name: &ServerName) -> bool {
        self.site(name) != self.site(&self.me)
    }

    /// Whether a server is outside the main site and has no vote, so that its absence is normal.
    pub fn may_be_away(&self, name: &ServerName) -> bool {
        self.site(name).is_some() && !self.counts(name)
    }

    /// Whether this server dials the named one, and waits for it in operations that need all
    /// servers.
    pub fn relies_on(&self, name: &ServerName) -> bool {
        !self.is_remote(name) || !self.may_be_away(name)
    }

    /// Whether this server and the named one should be linked. Sites without a vote reach each
    /// other through the voters.
    pub fn links_with(&self, name: &ServerName) -> bool {
        self.relies_on(name) || !self.may_be_away(&self.me)
    }

    /// What kind of link this server has to the named one.
    pub fn link_kind(&self, name: &ServerName) -> LinkKind {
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

    /// Whether the server is a voter, or becomes one in the change that is in progress.
    pub fn counts(&self, name: &ServerName) -> bool {
        self.voter_sets().any(|voters| voters.contains(name))
    }

    /// The size of a majority of [`Self::voters`].
    pub const fn majority(&self) -> usize {
        self.voters.len() / 2 + 1
    }

    /// The highest value that a quorum has reached: a majority of the voters and, during a change,
    /// also a majority of the next voters.
    pub fn reached_by_quorum(&self, value: impl Fn(&ServerName) -> u64) -> u64 {
        self.voter_sets().map(|voters| reached_by_majority(voters, &value)).min().unwrap_or(0)
    }

    /// Whether the servers that `includes` accepts are a quorum. At most one side of a partition
    /// is.
    pub fn is_quorum(&self, includes: impl Fn(&ServerName) -> bool) -> bool {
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
