//! Cluster administration commands: claiming ownership, invitations, listing users and suspending
//! them.

use chatty_core::chat::features::account::reset::split_link;
use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::admin::census::GetCensus;
use chatty_core::chat::features::admin::owner::ClaimOwnership;
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::invite::UseInvitation;
use chatty_core::client::Ask;
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::Participant;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::{LinkPurpose, parts};
use chatty_core::types::sort;

use crate::account::cluster_rooms::ClusterRoomAction;
use crate::commands::format::listed;
use crate::commands::grammar::ParsedInput;
use crate::model::{ConversationId, EntryKind, Presence, Role, UserSummary};
use crate::requests::RequestPurpose;
use crate::view::View;

impl View {
    /// Starts from a link. It is presented to the server while there is no account, and redeemed
    /// once there is one.
    #[must_use]
    pub fn by_link(mut self, purpose: LinkPurpose, secret: Secret) -> Self {
        self.client = self.client.invited(secret.clone());
        self.link = Some((purpose, secret));
        self
    }

    /// Redeems the startup link, once a server has accepted this account.
    pub(crate) fn open_link(&mut self, conv: ConversationId) {
        match self.link.take() {
            Some((LinkPurpose::Own, secret)) => self.own(conv, secret),
            Some((LinkPurpose::Join, secret)) => self.accept(conv, secret),
            None => {}
        }
    }

    fn own(&mut self, conv: ConversationId, secret: Secret) {
        let text =
            "You now own this cluster. /people lists its users, and /link creates an invitation.";
        self.request_feature(conv, RequestPurpose::Done(text.into()), &ClaimOwnership { secret });
    }

    fn accept(&mut self, conv: ConversationId, secret: Secret) {
        self.request_feature(conv, RequestPurpose::Accept, &UseInvitation { secret });
    }

    /// Executes a command about the cluster.
    pub(crate) fn execute_for_cluster(&mut self, front: ConversationId, said: ParsedInput) {
        let done = match said {
            ParsedInput::Own(link) => {
                secret_of(&link, LinkPurpose::Own).map(|secret| self.own(front, secret))
            }
            ParsedInput::Accept(link) => {
                secret_of(&link, LinkPurpose::Join).map(|secret| self.accept(front, secret))
            }
            ParsedInput::Link(people) => {
                let room = match front {
                    ConversationId::Room(room) => Some(room),
                    ConversationId::Person(_) => None,
                };
                self.invite(front, room, people.as_deref())
            }
            ParsedInput::ClusterLink(people) => self.invite(front, None, people.as_deref()),
            ParsedInput::ClusterRooms => {
                self.scan_cluster_rooms(front, ClusterRoomAction::List);
                Ok(())
            }
            ParsedInput::ClusterUsers => {
                let first = GetCensus::People(AccountId::new(0));
                self.request_feature(front, RequestPurpose::ClusterUsers, &first);
                Ok(())
            }
            ParsedInput::Suspend(nick, reason) => {
                let ask = Ask::Who { room: format!("@{nick}") };
                self.request(front, RequestPurpose::Suspend(reason), ask);
                Ok(())
            }
            _ => Ok(()),
        };
        if let Err(why) = done {
            self.show_note(front, EntryKind::Error, why.into());
        }
    }

    /// Creates an invitation to a room, or to the cluster only.
    fn invite(
        &mut self,
        front: ConversationId,
        room: Option<RoomId>,
        people: Option<&str>,
    ) -> Result<(), &'static str> {
        let people: u32 = people
            .unwrap_or("1")
            .parse()
            .map_err(|_| "Enter a number of people, for example /link 4")?;
        self.request_feature(front, RequestPurpose::Links, &self.new_invitation(room, people));
        Ok(())
    }

    pub(crate) fn suspend(&mut self, conv: ConversationId, person: &Participant, reason: String) {
        let text = format!("Suspended {} on all servers. Their messages remain.", person.nick);
        let suspend = Suspend { account: person.account, term: Term::ForGood, reason };
        self.request_feature(conv, RequestPurpose::Done(text), &suspend);
    }

    /// Sets a user's cluster role.
    pub(crate) fn set_cluster_role(
        &mut self,
        conv: ConversationId,
        person: &Participant,
        rank: Rank,
    ) {
        let nick = &person.nick;
        let text = match rank {
            Rank::Founder => format!("{nick} now owns the cluster."),
            Rank::Op => format!("{nick} can now invite people with /link cluster."),
            Rank::Member => format!("{nick} can no longer invite people to the cluster."),
        };
        let appoint = Appoint { room: RoomId::cluster(), account: person.account, rank };
        self.request_feature(conv, RequestPurpose::Done(text), &appoint);
    }

    /// Shows the cluster's users.
    pub(crate) fn show_cluster_users(&mut self, conv: ConversationId) {
        let text = describe_users(&self.account_state.users);
        self.show_note(conv, EntryKind::Info, format!("Users in the cluster:\n{text}"));
    }
}

/// The secret of a link with this purpose. A bare secret is also accepted, because the web app has
/// no more of the link.
fn secret_of(link: &str, wanted: LinkPurpose) -> Result<Secret, &'static str> {
    match parts(link) {
        Some((_, purpose, secret)) if purpose == wanted => Ok(secret),
        Some((_, LinkPurpose::Own, _)) => Err("This is an owner's link. Use /own LINK."),
        Some(_) => Err("This is an invitation. Use /accept LINK."),
        None if split_link(link).is_some() => {
            Err("This link resets a password. Open it in a browser, or with `chatty accept`.")
        }
        None if link.contains('/') => Err("This link is incomplete. Copy all of it."),
        None => Ok(Secret::new(link)),
    }
}

/// Lists online users first, then registered ones before all guests, each by name.
fn describe_users(people: &[UserSummary]) -> String {
    let mut people: Vec<&UserSummary> = people.iter().collect();
    sort::by_key(&mut people, |one| {
        (one.presence != Presence::Online, !one.is_registered, one.nick.to_lowercase())
    });
    listed(people.iter().map(|one| describe_user(one)), people.len())
}

fn describe_user(resident: &UserSummary) -> String {
    let seen = if resident.presence == Presence::Online { "here" } else { "away" };
    let office = match resident.role {
        Role::Founder => " (owner)",
        Role::Moderator => " (inviter)",
        Role::Member => "",
    };
    let suspended = if resident.suspended.is_some() { ", suspended" } else { "" };
    format!("  {}{office}, {seen}{suspended}", resident.nick)
}

#[cfg(test)]
mod tests {
    use chatty_core::chat::features::admin::census::{Kind as Account, Resident, Seen};

    use super::*;

    #[test]
    fn online_and_registered_users_precede_guests() {
        let one = |nick: &str, kind, seen| {
            let (account, nick, rank) = (AccountId::new(1), nick.into(), Rank::Member);
            UserSummary::from(Resident {
                account,
                nick,
                kind,
                seen,
                rooms: 0,
                rank,
                suspended: None,
            })
        };
        let (guest, away) = (Account::Guest, Seen::Unknown);
        let mut all = vec![one("guest", guest, away); 300];
        all.extend([one("cid", Account::Registered, away), one("bob", guest, Seen::Now)]);
        let told = describe_users(&all);
        assert!(told.starts_with("  bob, here\n  cid, away\n  guest, away\n"), "{told}");
    }

    #[test]
    fn secret_is_extracted_only_from_matching_link() {
        let secret = Secret::of(b"tea");
        let page = format!("https://chat.example.org/#join/{}", secret.reveal());
        assert_eq!(secret_of(&page, LinkPurpose::Join), Ok(secret.clone()));
        assert_eq!(secret_of(secret.reveal(), LinkPurpose::Join), Ok(secret));
        let other = secret_of(&page, LinkPurpose::Own);
        assert_eq!(other, Err("This is an invitation. Use /accept LINK."));
        assert!(secret_of("https://chat.example.org/", LinkPurpose::Join).is_err());
    }
}
