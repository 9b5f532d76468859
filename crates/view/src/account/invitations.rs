//! Invitation links, and the commands `/invitations` and `/chatname`.
//!
//! An *invitation* is a secret that admits a limited number of people to the chat, and optionally
//! to a room. It is shared as a link, and has one link for native clients and one for browsers.
//!
//! Invitations are created and listed both by a front end's dialogs and by the commands `/link` and
//! `/invitations`. Either way, [`store`] copies the server's updates into the [`AccountState`]. For
//! a command, the view then calls a `show_…` method, which writes the stored result into the
//! conversation as a note: a timeline entry that only this user sees.
//!
//! `/chatname` shows or sets the name of the whole chat.

use chatty_protocol::features::admin::chat_name::SetChatName;
use chatty_protocol::features::invite::{
    CreatedInvitation, InvitationInfo, Invite, LISTED_MAX, ListInvitations, RevokeInvitations,
};
use chatty_protocol::features::{FeatureUpdate as _, Query as _};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::secret::Secret;

use crate::account::Account;
use crate::commands::format::listed;
use crate::conversations::Conversations;
use crate::model::{AccountState, ConversationId, EntryKind};
use crate::requests::RequestPurpose;
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

const HOUR_MS: u64 = 3_600_000;
/// How long the invitations that this client creates are valid: a week.
const VALIDITY_MS: u64 = 7 * 24 * HOUR_MS;

/// What the user asks for with `/invitations`.
enum InvitationsCommand {
    /// `/invitations` without arguments.
    List,
    /// `/invitations revoke`, followed by an ID, a link or `all`.
    Revoke(RevokeInvitations),
}

/// Parses the arguments of `/invitations`, or returns an error message.
fn parse(arguments: &str) -> Result<InvitationsCommand, String> {
    match arguments.split_once(char::is_whitespace) {
        None if arguments.is_empty() => Ok(InvitationsCommand::List),
        Some(("revoke" | "--revoke", target)) => RevokeInvitations::parse(target)
            .map(InvitationsCommand::Revoke)
            .map_err(|error| translate(&error)),
        _ => Err(tr!(
            "view-invitations-usage",
            "Type /invitations for the list, then /invitations revoke ID. A link or \"all\" works too."
        )),
    }
}

/// Stores an update if it is about invitations. Returns `false` for any other update.
pub(crate) fn store(state: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(created) = CreatedInvitation::read(update) {
        state.links = created.links;
        state.invitation_secret = created.secret;
        state.created_invitation = created.info.as_ref().map(Into::into);
    } else if let Some(chunk) = ListInvitations::response_in(update) {
        // The list arrives in chunks. `state.listed` collects them in the protocol's form, and
        // `state.invitations` is the same list in the form for front ends.
        if chunk.is_first {
            state.listed.clear();
        }
        state.listed.extend(chunk.invitations);
        state.listed.truncate(LISTED_MAX);
        state.invitations = state.listed.iter().map(Into::into).collect();
    } else {
        return false;
    }
    true
}

impl Account {
    /// Shows the links that `/link` created.
    pub(crate) fn show_links(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let links: Vec<&str> = self.state.links.iter().map(Secret::reveal).collect();
        let mut text = tr!(
            "view-invitation-links",
            "Share one of these invitation links. They expire in a week:\n{links}",
            links = links.join("\n")
        );

        if let Some(created) = &self.state.created_invitation {
            if !created.admits_newcomers {
                text.push('\n');
                text += &tr!(
                    "view-invitation-needs-account",
                    "Where guests are not allowed, they need an account already."
                );
            }

            text.push('\n');
            text += &tr!(
                "view-invitation-revoke-hint",
                "To revoke it: /invitations revoke {id}",
                id = created.id.to_string()
            );
        }
        conversations.show_note(conv, EntryKind::Info, text, session);
    }

    /// Shows the list that `/invitations` asked for.
    pub(crate) fn show_invitations(
        &self,
        conv: ConversationId,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let invitations = &self.state.listed;
        let now_ms = session.clock_ms();
        let text = if invitations.is_empty() {
            tr!("view-no-invitations", "You have no active invitations.")
        } else {
            let rows = invitations.iter().map(|info| describe_invitation(info, now_ms));
            tr!(
                "view-invitations",
                "Active invitations (/invitations revoke ID revokes one):\n{list}",
                list = listed(rows, invitations.len())
            )
        };
        conversations.show_note(conv, EntryKind::Info, text, session);
    }

    /// Runs `/chatname`: renames the chat to `new_name`, or shows its name if that is `None`.
    pub(crate) fn run_chat_name(
        &self,
        conv: ConversationId,
        new_name: Option<String>,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if let Some(name) = new_name {
            let show_on_success = RequestPurpose::Done(tr!(
                "view-chat-renamed",
                "This chat is now called {name}.",
                name
            ));
            session.request_feature(conv, show_on_success, &SetChatName { name });
            return;
        }

        let text = match &self.state.chat.name {
            Some(name) => tr!("view-chat-name", "This chat is called {name}.", name),
            None => tr!(
                "view-chat-unnamed",
                "This chat has no name. The owner can set one with /chatname NAME."
            ),
        };
        conversations.show_note(conv, EntryKind::Info, text, session);
    }
}

/// The time, in Unix milliseconds, at which an invitation expires if it is created now.
pub(super) fn expiry_ms(session: &Session) -> u64 {
    session.clock_ms().saturating_add(VALIDITY_MS)
}

/// Builds the request for a new invitation, which `people` users can use. If `room` is `None`, the
/// invitation leads only to the chat.
pub(super) fn new_invitation(room: Option<RoomId>, people: u32, session: &Session) -> Invite {
    Invite { room, until_ms: expiry_ms(session), people }
}

/// Runs `/invitations`, which lists the user's active invitations or revokes some.
pub(crate) fn run_invitations(
    conv: ConversationId,
    arguments: &str,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    match parse(arguments) {
        Ok(InvitationsCommand::List) => {
            // The response leads to `Account::show_invitations`.
            session.request_feature(conv, RequestPurpose::Invitations, &ListInvitations {});
        }
        Ok(InvitationsCommand::Revoke(request)) => {
            let show_on_success = RequestPurpose::Done(translate(&request.confirmation_text()));
            session.request_feature(conv, show_on_success, &request);
        }
        Err(reason) => conversations.show_note(conv, EntryKind::Error, reason, session),
    }
}

/// An invitation's row in the output of `/invitations`: its ID, a summary, and the time left.
fn describe_invitation(info: &InvitationInfo, now_ms: u64) -> String {
    // The hours are rounded up, so 1 means at most an hour.
    let hours_left = info.expires_ms.saturating_sub(now_ms).div_ceil(HOUR_MS);
    let left = match hours_left {
        0 | 1 => tr!("view-expiry-soon", "under an hour"),
        hours @ 2..48 => tr!("view-expiry-hours", "{count} hours", count = hours),
        hours => tr!("view-expiry-days", "{count} days", count = hours.div_ceil(24)),
    };

    let summary = translate(&info.to_text());
    let description = tr!("view-invitation-line", "{summary}, expires in {left}", summary, left);
    format!("  {}  {description}", info.id)
}
