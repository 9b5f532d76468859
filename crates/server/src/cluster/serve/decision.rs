//! Decides what a server under `chatty-server serve` does next while it is not a member of a
//! cluster: create the cluster, join it, or wait.
//!
//! `setup.rs` asks the server's peers for their state, and acts on the decision. Each peer answers
//! that it is *empty* (it has no data), or that it is a member. A member's answer, a
//! [`MemberState`], has its roster and the other members that it *misses*, which means that it has
//! no link to them.
//!
//! The roster identifies a member by its *disk*, the ID of its data folder. So a server that has
//! lost its data finds its own address in the roster, under another disk. It has to *replace* that
//! old member, and may do so only when it is clear that the old member no longer runs.

use chatty_core::id::{ServerId, ServerName};
use chatty_core::types::roster::{Member, Stage};
use chatty_services::enrolment::discovery::{
    Answers, MemberState, PeerState, members, newest_member,
};

/// This server, while it is not a member.
pub(super) struct Candidate<'a> {
    /// The server's `host:port`.
    pub(super) address: &'a str,
    /// Whether the server is empty, first in `CHATTY_PEERS`, and allowed to create a cluster now.
    pub(super) may_create: bool,
    /// The disk ID with which the server has begun to join, if an earlier attempt is unfinished.
    pub(super) pending_disk: Option<ServerId>,
    /// How long a majority must have missed an old member before this server replaces it.
    pub(super) replace_after_seconds: u64,
}

/// What the server does next.
pub(super) enum Decision<'a> {
    /// Create a new cluster.
    Create,
    /// Join the peers' cluster.
    Join {
        /// The member to ask for admission.
        through: &'a MemberState,
        /// The member that has this server's address, and has to be removed first.
        replacing: Option<ServerName>,
    },
    /// Wait, and ask the peers again. The text says why, and is logged whenever it changes.
    Wait(String),
}

impl Candidate<'_> {
    /// Decides from the peers' latest `answers`, which are keyed by address.
    pub(super) fn decide<'a>(&self, answers: &'a Answers) -> Decision<'a> {
        let members = members(answers);
        // A join goes through the member with the newest roster.
        let Some(through) = newest_member(answers) else {
            return self.decide_without_members(answers);
        };

        // Each cluster has its own certificate authority.
        if let Some(other) = members.iter().find(|member| member.authority != through.authority) {
            return Decision::Wait(format!(
                "{} and {} have the same secret, but belong to two clusters; stop the servers of one",
                other.address, through.address
            ));
        }

        // Look for an old member at this address. An unfinished join may have put this server
        // itself into the roster, and that entry needs no replacing.
        let view = &through.view;
        let roster = &through.view.roster;
        let old = roster.members.iter().find(|member| {
            view.address(member) == self.address && Some(member.disk) != self.pending_disk
        });
        let Some(old) = old else { return Decision::Join { through, replacing: None } };
        self.decide_replacement(old, through, &members)
    }

    /// Decides whether to replace `old`, the member that the roster lists at this server's address.
    /// `members` are the peers that answered as members, and `through` has the newest roster.
    fn decide_replacement<'a>(
        &self,
        old: &Member,
        through: &'a MemberState,
        members: &[&MemberState],
    ) -> Decision<'a> {
        let roster = &through.view.roster;
        let name = &old.name;
        let address = self.address;
        let seconds = self.replace_after_seconds;

        // A server at a remote site can be out of reach for months, so missing it proves nothing.
        let is_at_remote_site = through.view.site(old.disk).is_some();
        if is_at_remote_site {
            return Decision::Wait(format!(
                "{address} belongs to {name}, whose site may only be away. If its data is lost, \
                 run `chatty-server remove {name}`"
            ));
        }

        let is_running = members.iter().any(|member| {
            let knows_old = member.view.roster.member(old.disk).is_some();
            knows_old && !member.missing.contains_key(&old.disk)
        });
        if is_running {
            return Decision::Wait(format!(
                "{name} is running at {address}; give each server its own CHATTY_ADDRESS"
            ));
        }

        let has_majority_answered = roster
            .has_majority(&roster.voters, |disk| members.iter().any(|member| member.disk == disk));
        if !has_majority_answered {
            let lost =
                roster.members.iter().filter(|member| through.missing.contains_key(&member.disk));
            let lost = lost.map(|member| member.name.as_str()).collect::<Vec<_>>().join(",");
            return Decision::Wait(format!(
                "replacing {name} needs a majority of the servers. Start them or, if \
                 their data is lost, run `chatty-server recover --lost {lost}` at {}",
                through.address
            ));
        }

        let is_missed_by_majority = roster.has_majority(&roster.voters, |disk| {
            members.iter().any(|member| {
                let missed_seconds = member.missing.get(&old.disk);
                member.disk == disk && missed_seconds.is_some_and(|missed| *missed >= seconds)
            })
        });
        // A member that is leaving is already being removed, so there is no need to wait.
        if old.stage == Stage::Leaving || is_missed_by_majority {
            return Decision::Join { through, replacing: Some(name.clone()) };
        }
        Decision::Wait(format!(
            "{address} belongs to {name}, whose data is not in this folder. This \
             server replaces it once a majority has missed it for {seconds} s"
        ))
    }

    /// Decides when no peer answers as a member. A cluster is only created if every peer proves
    /// that it is empty, because a peer that doesn't may have an existing cluster's data.
    fn decide_without_members(&self, answers: &Answers) -> Decision<'static> {
        // One line for each peer that has not proved that it is empty.
        let mut problems = Vec::new();
        for (address, answer) in answers {
            match answer {
                Ok(PeerState::Empty(reported_address)) if reported_address == address => {}
                Ok(_) => problems
                    .push(format!("{address}: a server with another CHATTY_ADDRESS answers there")),
                Err(reason) => problems.push(format!("{address}: {reason}")),
            }
        }

        if self.may_create && problems.is_empty() {
            return Decision::Create;
        }

        let reason = if self.may_create {
            "no peer answers as a member, and a new cluster needs all of them to answer that they \
             are empty"
        } else {
            "no peer answers as a member. Only the first in CHATTY_PEERS creates a \
             cluster, if it is empty and CHATTY_CREATE is not no"
        };
        let mut lines = vec![reason.to_owned()];
        lines.extend(problems);
        Decision::Wait(lines.join("\n  "))
    }
}
