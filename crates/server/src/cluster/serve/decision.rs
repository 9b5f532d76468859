//! Decides what a server that is not a member does next: create the cluster, join it, or wait.
//!
//! The decision depends only on the peers' answers. `setup.rs` collects those and acts on it.

use chatty_core::id::{ServerId, ServerName};
use chatty_core::types::roster::{Member, Stage};
use chatty_services::enrolment::discovery::{
    Answers, MemberState, PeerState, members, newest_member,
};

/// A server that is not a member.
pub(super) struct Candidate<'a> {
    pub(super) address: &'a str,
    /// Whether it is empty, first in the list, and allowed to create a cluster.
    pub(super) may_create: bool,
    /// The disk of its unfinished join.
    pub(super) pending: Option<ServerId>,
    /// How many seconds a majority must have missed a member that it replaces.
    pub(super) replace_after: u64,
}

pub(super) enum Decision<'a> {
    Create,
    Join {
        /// The member to ask for admission.
        through: &'a MemberState,
        /// The member that has this server's address, and has to be removed first.
        replacing: Option<ServerName>,
    },
    /// Wait for this reason. It is logged whenever it changes.
    Wait(String),
}

impl Candidate<'_> {
    pub(super) fn decide<'a>(&self, answers: &'a Answers) -> Decision<'a> {
        let members = members(answers);
        let Some(through) = newest_member(answers) else { return self.without_members(answers) };
        if let Some(other) = members.iter().find(|member| member.authority != through.authority) {
            return Decision::Wait(format!(
                "{} and {} have the same secret, but belong to two clusters; stop the servers of one",
                other.address, through.address
            ));
        }

        let view = &through.view;
        let roster = &through.view.roster;
        let old = roster.members.iter().find(|member| {
            view.address(member) == self.address && Some(member.disk) != self.pending
        });
        let Some(old) = old else { return Decision::Join { through, replacing: None } };
        self.decide_replacement(old, through, &members)
    }

    /// Decides whether to replace `old`, the member that the roster lists at this server's address.
    /// `members` are the peers that answered as members.
    fn decide_replacement<'a>(
        &self,
        old: &Member,
        through: &'a MemberState,
        members: &[&MemberState],
    ) -> Decision<'a> {
        let roster = &through.view.roster;
        let name = &old.name;
        let address = self.address;
        let seconds = self.replace_after;

        if through.view.site(old.disk).is_some() {
            return Decision::Wait(format!(
                "{address} belongs to {name}, whose site may only be away. If its data is lost, \
                 run `chatty-server remove {name}`"
            ));
        }

        let is_running = members.iter().any(|member| {
            member.view.roster.member(old.disk).is_some() && !member.missing.contains_key(&old.disk)
        });
        if is_running {
            return Decision::Wait(format!(
                "{name} is running at {address}; give each server its own CHATTY_ADDRESS"
            ));
        }

        let has_majority = roster
            .has_majority(&roster.voters, |disk| members.iter().any(|member| member.disk == disk));
        if !has_majority {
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
                member.disk == disk && member.missing.get(&old.disk) >= Some(&seconds)
            })
        });
        if old.stage == Stage::Leaving || is_missed_by_majority {
            return Decision::Join { through, replacing: Some(name.clone()) };
        }
        Decision::Wait(format!(
            "{address} belongs to {name}, whose data is not in this folder. This \
             server replaces it once a majority has missed it for {seconds} s"
        ))
    }

    /// Decides when no peer answers as a member. A cluster is only created if every peer proves
    /// that it is empty, because any other may have the cluster's data.
    fn without_members(&self, answers: &Answers) -> Decision<'static> {
        let unknown: Vec<_> = answers
            .iter()
            .filter_map(|(address, answer)| match answer {
                Ok(PeerState::Empty(own)) if own == address => None,
                Ok(_) => {
                    Some(format!("{address}: a server with another CHATTY_ADDRESS answers there"))
                }
                Err(reason) => Some(format!("{address}: {reason}")),
            })
            .collect();

        if self.may_create && unknown.is_empty() {
            return Decision::Create;
        }

        let reason = if self.may_create {
            "no peer answers as a member, and a new cluster needs all of them to answer that they \
             are empty"
        } else {
            "no peer answers as a member. Only the first in CHATTY_PEERS creates a \
             cluster, if it is empty and CHATTY_CREATE is not no"
        };
        Decision::Wait([vec![reason.to_owned()], unknown].concat().join("\n  "))
    }
}
