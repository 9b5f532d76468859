//! Executes the slash commands that concern the whole cluster.
//!
//! - `/own LINK` makes the user the cluster's owner, and `/accept LINK` accepts an invitation. A
//!   link with which the front end was started is redeemed in the same way.
//! - `/link` creates an invitation.
//! - `/people` and `/people rooms` show the *census*: the server's list of all users or rooms.
//! - `/suspend` suspends a user, and [`set_cluster_role`] changes a user's role.
//!
//! Each command sends a request, whose result is later shown as a note in the conversation `conv`.
//! With the purpose `RequestPurpose::Done(text)`, the note is `text` if the request succeeds.
//!
//! Roles in the cluster reuse the ranks of a room. The founder is the cluster's owner, and a
//! moderator (`Rank::Op`) is a user who may invite others.

use chatty_protocol::client::ClientRequest;
use chatty_protocol::event::Rank;
use chatty_protocol::features::account::reset::split_link as split_reset_link;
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
    /// Redeems the link with which the front end was started, if there is one. Call this once a
    /// server has accepted the account.
    pub(super) fn redeem_startup_link(&mut self, conv: ConversationId, session: &mut Session) {
        match self.startup_link.take() {
            Some((LinkPurpose::Own, secret)) => claim_ownership(conv, secret, session),
            Some((LinkPurpose::Join, secret)) => accept(conv, secret, session),
            None => {}
        }
    }

    /// Executes a command about the cluster, which was typed in `conv`. Other input is ignored.
    pub(crate) fn execute_for_cluster(
        &mut self,
        conv: ConversationId,
        input: ParsedInput,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let started = match input {
            ParsedInput::Own(link) => secret_of(&link, LinkPurpose::Own)
                .map(|secret| claim_ownership(conv, secret, session)),
            // `/accept yes` claims the imported identity that an invitation has offered.
            ParsedInput::Accept(word) if word == CONFIRMATION => self.claim.confirm(conv, session),
            ParsedInput::Accept(link) => {
                secret_of(&link, LinkPurpose::Join).map(|secret| accept(conv, secret, session))
            }
            ParsedInput::Link(user_count) => {
                let room = match conv {
                    ConversationId::Room(room) => Some(room),
                    ConversationId::Person(_) => None,
                };
                create_invitation(conv, room, user_count.as_deref(), session)
            }
            ParsedInput::ClusterLink(user_count) => {
                create_invitation(conv, None, user_count.as_deref(), session)
            }
            ParsedInput::ClusterRooms => {
                self.scan_cluster_rooms(conv, ClusterRoomAction::List, session);
                Ok(())
            }
            ParsedInput::ClusterUsers => {
                // A census lists the users after the given ID, so 0 starts at the beginning.
                let first_page = GetCensus::People(AccountId::new(0));
                session.request_feature(conv, RequestPurpose::ClusterUsers, &first_page);
                Ok(())
            }
            ParsedInput::Suspend(nick, reason) => {
                // `Who` with `@nick` in place of a room looks up that user. The handler of the
                // response then calls `suspend`.
                let request = ClientRequest::Who { room: format!("@{nick}") };
                session.request(conv, RequestPurpose::Suspend(reason), request);
                Ok(())
            }
            _ => Ok(()),
        };
        if let Err(message) = started {
            conversations.show_note(conv, EntryKind::Error, message, session);
        }
    }

    /// Shows the cluster's users, once the census for `/people` has arrived.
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

    /// Remembers the link with which the front end was started, until it can be redeemed.
    pub(crate) fn set_link(&mut self, purpose: LinkPurpose, secret: Secret) {
        self.startup_link = Some((purpose, secret));
    }
}

/// Makes the user the cluster's owner, with the secret of an owner's link.
fn claim_ownership(conv: ConversationId, secret: Secret, session: &mut Session) {
    let text = tr!(
        "view-you-are-owner",
        "You now own this cluster. /people lists its users, and /link creates an invitation."
    );
    session.request_feature(conv, RequestPurpose::Done(text), &ClaimOwnership { secret });
}

/// Creates an invitation to `room`, or only to the cluster if that is `None`. `typed_count` is how
/// many users it admits, by default one. Returns an error message if that is not a number.
fn create_invitation(
    conv: ConversationId,
    room: Option<RoomId>,
    typed_count: Option<&str>,
    session: &mut Session,
) -> Result<(), String> {
    let user_count: u32 = typed_count.unwrap_or("1").parse().map_err(|_| {
        tr!("view-link-needs-number", "Enter a number of people, for example /link 4")
    })?;
    let request = new_invitation(room, user_count, session);
    session.request_feature(conv, RequestPurpose::Links, &request);
    Ok(())
}

/// Suspends a user until someone lifts the suspension.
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

/// Sets a user's role in the cluster, which is their rank in a special room that stands for it.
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

/// Extracts the secret from a link, or returns an error message if the text is not a link for the
/// `wanted` purpose. A bare secret is accepted too, because the web app passes only that part.
fn secret_of(link: &str, wanted: LinkPurpose) -> Result<Secret, String> {
    match parts(link) {
        Some((_base_url, purpose, secret)) if purpose == wanted => Ok(secret),
        Some((_, LinkPurpose::Own, _)) => {
            Err(tr!("view-link-is-for-owner", "This is an owner's link. Use /own LINK."))
        }
        Some(_) => Err(tr!("view-link-is-invitation", "This is an invitation. Use /accept LINK.")),
        None if split_reset_link(link).is_some() => Err(tr!(
            "view-link-is-reset",
            "This link resets a password. Open it in a browser, or with `chatty accept`."
        )),
        None if link.contains('/') => {
            Err(tr!("view-link-incomplete", "This link is incomplete. Copy all of it."))
        }
        None => Ok(Secret::new(link)),
    }
}

/// Lists users, one on each line. Those who are online come first. Among the online users and among
/// the others, registered users precede guests. Ties are sorted by nickname.
fn describe_users(users: &[UserSummary]) -> String {
    let mut sorted: Vec<&UserSummary> = users.iter().collect();
    sorted.sort_by_cached_key(|user| {
        // `false` sorts before `true`.
        let is_offline = user.presence != Presence::Online;
        let is_guest = !user.is_registered;
        (is_offline, is_guest, user.nick.to_lowercase())
    });
    listed(sorted.iter().map(|user| describe_user(user)), sorted.len())
}

/// Formats a user's line in the list, such as `ann (owner), here`.
fn describe_user(user: &UserSummary) -> String {
    let presence = if user.presence == Presence::Online {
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
    format!("  {}{role}, {presence}{suspended}", user.nick)
}

#[cfg(test)]
mod tests {
    use chatty_protocol::features::admin::census::{Kind, Resident, Seen};

    use super::*;

    #[test]
    fn online_and_registered_users_precede_guests() {
        let user = |nick: &str, kind, seen| {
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
        let guest = Kind::Guest;
        let away = Seen::Unknown;
        let mut users = vec![user("guest", guest, away); 300];
        users.extend([user("cid", Kind::Registered, away), user("bob", guest, Seen::Now)]);
        let text = describe_users(&users);
        assert!(text.starts_with("  bob, here\n  cid, away\n  guest, away\n"), "{text}");
    }

    #[test]
    fn secret_is_extracted_only_from_matching_link() {
        let secret = Secret::of(b"tea");
        let invitation = format!("https://chat.example.org/#join/{}", secret.reveal());
        assert_eq!(secret_of(&invitation, LinkPurpose::Join), Ok(secret.clone()));
        assert_eq!(secret_of(secret.reveal(), LinkPurpose::Join), Ok(secret));
        let wrong_purpose = secret_of(&invitation, LinkPurpose::Own);
        assert_eq!(wrong_purpose, Err("This is an invitation. Use /accept LINK.".into()));
        assert!(secret_of("https://chat.example.org/", LinkPurpose::Join).is_err());
    }
}
