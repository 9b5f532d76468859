//! Decides from its peers' answers what a server that is not a member does next.

use chatty_core::id::{ServerId, ServerName};
use chatty_core::types::roster::Stage;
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
        through: &'a MemberState,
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
        let is_majority = |counts: &dyn Fn(&MemberState) -> bool| {
            roster.has_majority(&roster.voters, |disk| {
                members.iter().any(|member| member.disk == disk && counts(member))
            })
        };

        let name = &old.name;
        let address = self.address;
        let seconds = self.replace_after;
        Decision::Wait(
            if view.site(old.disk).is_none()
                && members.iter().any(|member| {
                    member.view.roster.member(old.disk).is_some()
                        && !member.missing.contains_key(&old.disk)
                })
            {
                format!("{name} is running at {address}; give each server its own CHATTY_ADDRESS")
            } else if view.site(old.disk).is_some() {
                format!(
                    "{address} belongs to {name}, whose site may only be away. If its data is lost, run \
                     `chatty-server remove {name}`"
                )
            } else if !is_majority(&|_| true) {
                let lost = roster
                    .members
                    .iter()
                    .filter(|member| through.missing.contains_key(&member.disk));
                let lost = lost.map(|member| member.name.as_str()).collect::<Vec<_>>().join(",");
                format!(
                    "replacing {name} needs a majority of the servers. Start them or, if \
                     their data is lost, run `chatty-server recover --lost {lost}` at {}",
                    through.address
                )
            } else if old.stage == Stage::Leaving
                || is_majority(&|member| member.missing.get(&old.disk) >= Some(&seconds))
            {
                return Decision::Join { through, replacing: Some(name.clone()) };
            } else {
                format!(
                    "{address} belongs to {name}, whose data is not in this folder. This \
                     server replaces it once a majority has missed it for {seconds} s"
                )
            },
        )
    }

    /// A peer that does not prove that it is empty may have the cluster's data.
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

        let reason = match self.may_create {
            true if unknown.is_empty() => return Decision::Create,
            true => {
                "no peer answers as a member, and a new cluster needs all of them to answer that they are empty"
            }
            false => {
                "no peer answers as a member. Only the first in CHATTY_PEERS creates a \
                 cluster, if it is empty and CHATTY_CREATE is not no"
            }
        };
        Decision::Wait([vec![reason.to_owned()], unknown].concat().join("\n  "))
    }
}
