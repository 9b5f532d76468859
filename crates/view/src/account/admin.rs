//! Cluster administration commands: claiming ownership, invitations, listing users and suspending
//! them.

use chatty_protocol::client::ClientRequest;
use chatty_protocol::event::Rank;
use chatty_protocol::features::account::reset::split_link;
use chatty_protocol::features::admin::appoint::Appoint;
use chatty_protocol::features::admin::census::GetCensus;
use chatty_protocol::features::admin::owner::ClaimOwnership;
use chatty_protocol::features::admin::suspend::{Suspend, Term};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Participant;
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::{LinkPurpose, parts};

use crate::account::Account;
use crate::account::claim::{CONFIRMATION, accept};
use crate::account::invitations::new_invitation;
use crate::commands::format::listed;
use crate::commands::grammar::ParsedInput;
use crate::conversations::Conversations;
use crate::model::{ConversationId, EntryKind, Presence, Role, UserSummary};
use crate::requests::RequestPurpose;
use crate::requests::account::ClusterRoomAction;
use crate::session::Session;
use crate::tr;

impl Account {
    /// Redeems the startup link, once a server has accepted this account.
    pub(super) fn open_link(&mut self, conv: ConversationId, session: &mut Session) {
        match self.link.take() {
            Some((LinkPurpose::Own, secret)) => own(conv, secret, session),
            Some((LinkPurpose::Join, secret)) => accept(conv, secret, session),
            None => {}
        }
    }

    /// Executes a command about the cluster.
    pub(crate) fn execute_for_cluster(
        &mut self,
        active: ConversationId,
        input: ParsedInput,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let done = match input {
            ParsedInput::Own(link) => {
                secret_of(&link, LinkPurpose::Own).map(|secret| own(active, secret, session))
            }
            ParsedInput::Accept(word) if word == CONFIRMATION => {
                self.claim.confirm(active, session)
            }
            ParsedInput::Accept(link) => {
                secret_of(&link, LinkPurpose::Join).map(|secret| accept(active, secret, session))
            }
            ParsedInput::Link(people) => {
                let room = match active {
                    ConversationId::Room(room) => Some(room),
                    ConversationId::Person(_) => None,
                };
                invite(active, room, people.as_deref(), session)
            }
            ParsedInput::ClusterLink(people) => invite(active, None, people.as_deref(), session),
            ParsedInput::ClusterRooms => {
                self.scan_cluster_rooms(active, ClusterRoomAction::List, session);
                Ok(())
            }
            ParsedInput::ClusterUsers => {
                let first = GetCensus::People(AccountId::new(0));
                session.request_feature(active, RequestPurpose::ClusterUsers, &first);
                Ok(())
            }
            ParsedInput::Suspend(nick, reason) => {
                let request = ClientRequest::Who { room: format!("@{nick}") };
                session.request(active, RequestPurpose::Suspend(reason), request);
                Ok(())
            }
            _ => Ok(()),
        };
        if let Err(cause) = done {
            conversations.show_note(active, EntryKind::Error, cause, session);
        }
    }

    /// Shows the cluster's users.
    pub(crate) fn show_cluster_users(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let text = describe_users(&self.state.users);
        conversations.show_note(
            conv,
            EntryKind::Info,
            tr!("view-all-users", "Users in the cluster:\n{list}", list = text),
            session,
        );
    }

    pub(crate) fn set_link(&mut self, purpose: LinkPurpose, secret: Secret) {
        self.link = Some((purpose, secret));
    }
}

fn own(conv: ConversationId, secret: Secret, session: &mut Session) {
    let text = tr!(
        "view-you-are-owner",
        "You now own this cluster. /people lists its users, and /link creates an invitation."
    );
    session.request_feature(conv, RequestPurpose::Done(text), &ClaimOwnership { secret });
}

/// Creates an invitation to a room, or to the cluster only.
fn invite(
    active: ConversationId,
    room: Option<RoomId>,
    people: Option<&str>,
    session: &mut Session,
) -> Result<(), String> {
    let people: u32 = people.unwrap_or("1").parse().map_err(|_| {
        tr!("view-link-needs-number", "Enter a number of people, for example /link 4")
    })?;
    session.request_feature(active, RequestPurpose::Links, &new_invitation(room, people, session));
    Ok(())
}

pub(crate) fn suspend(
    conv: ConversationId,
    person: &Participant,
    reason: String,
    session: &mut Session,
) {
    let text =
        tr!("view-user-suspended", "Suspended {nick}. Their messages remain.", nick = person.nick);
    let suspend = Suspend { account: person.account, term: Term::ForGood, reason };
    session.request_feature(conv, RequestPurpose::Done(text), &suspend);
}

/// Sets a user's cluster role.
pub(super) fn set_cluster_role(
    conv: ConversationId,
    person: &Participant,
    rank: Rank,
    session: &mut Session,
) {
    let nick = &person.nick;
    let text = match rank {
        Rank::Founder => tr!("view-new-owner", "{nick} now owns the cluster.", nick),
        Rank::Op => {
            tr!("view-inviter-added", "{nick} can now invite people with /link cluster.", nick)
        }
        Rank::Member => {
            tr!("view-inviter-removed", "{nick} can no longer invite people to the cluster.", nick)
        }
    };
    let appoint = Appoint { room: RoomId::cluster(), account: person.account, rank };
    session.request_feature(conv, RequestPurpose::Done(text), &appoint);
}

/// The secret of a link with this purpose. A bare secret is also accepted, because the web app has
/// no more of the link.
fn secret_of(link: &str, wanted: LinkPurpose) -> Result<Secret, String> {
    match parts(link) {
        Some((_, purpose, secret)) if purpose == wanted => Ok(secret),
        Some((_, LinkPurpose::Own, _)) => {
            Err(tr!("view-link-is-for-owner", "This is an owner's link. Use /own LINK."))
        }
        Some(_) => Err(tr!("view-link-is-invitation", "This is an invitation. Use /accept LINK.")),
        None if split_link(link).is_some() => Err(tr!(
            "view-link-is-reset",
            "This link resets a password. Open it in a browser, or with `chatty accept`."
        )),
        None if link.contains('/') => {
            Err(tr!("view-link-incomplete", "This link is incomplete. Copy all of it."))
        }
        None => Ok(Secret::new(link)),
    }
}

/// Lists online users first, then registered ones before all guests, each by name.
fn describe_users(people: &[UserSummary]) -> String {
    let mut people: Vec<&UserSummary> = people.iter().collect();
    people.sort_by_cached_key(|one| {
        (one.presence != Presence::Online, !one.is_registered, one.nick.to_lowercase())
    });
    listed(people.iter().map(|one| describe_user(one)), people.len())
}

fn describe_user(user: &UserSummary) -> String {
    let seen = if user.presence == Presence::Online {
        tr!("view-online", "here")
    } else {
        tr!("view-away", "away")
    };
    let role = match user.role {
        Role::Founder => format!(" ({})", tr!("view-role-owner", "owner")),
        Role::Moderator => format!(" ({})", tr!("view-role-inviter", "inviter")),
        Role::Member => String::new(),
    };

    let suspended = if user.suspended.is_some() {
        format!(", {}", tr!("view-suspended", "suspended"))
    } else {
        String::new()
    };
    format!("  {}{role}, {seen}{suspended}", user.nick)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::features::admin::census::{Kind as Account, Resident, Seen};

    use super::*;

    #[test]
    fn online_and_registered_users_precede_guests() {
        let one = |nick: &str, kind, seen| {
            let account = AccountId::new(1);
            let nick = nick.into();
            let rank = Rank::Member;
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
        let guest = Account::Guest;
        let away = Seen::Unknown;
        let mut all = vec![one("guest", guest, away); 300];
        all.extend([one("cid", Account::Registered, away), one("bob", guest, Seen::Now)]);
        let text = describe_users(&all);
        assert!(text.starts_with("  bob, here\n  cid, away\n  guest, away\n"), "{text}");
    }

    #[test]
    fn secret_is_extracted_only_from_matching_link() {
        let secret = Secret::of(b"tea");
        let page = format!("https://chat.example.org/#join/{}", secret.reveal());
        assert_eq!(secret_of(&page, LinkPurpose::Join), Ok(secret.clone()));
        assert_eq!(secret_of(secret.reveal(), LinkPurpose::Join), Ok(secret));
        let other = secret_of(&page, LinkPurpose::Own);
        assert_eq!(other, Err("This is an invitation. Use /accept LINK.".into()));
        assert!(secret_of("https://chat.example.org/", LinkPurpose::Join).is_err());
    }
}
