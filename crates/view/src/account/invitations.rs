//! Creating, listing and revoking invitations, and the chat's name.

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
/// An invitation that is created here is valid for a week.
const VALID_MS: u64 = 7 * 24 * HOUR_MS;

/// Reads what follows `/invitations`. Nothing asks for the list.
fn parse(arguments: &str) -> Result<Option<RevokeInvitations>, String> {
    match arguments.split_once(char::is_whitespace) {
        None if arguments.is_empty() => Ok(None),
        Some(("revoke" | "--revoke", which)) => {
            RevokeInvitations::parse(which).map(Some).map_err(|error| translate(&error))
        }
        _ => Err(tr!(
            "view-invitations-usage",
            "Type /invitations for the list, then /invitations revoke ID. A link or \"all\" works too."
        )),
    }
}

/// Stores an update about invitations. Returns whether it was one.
pub(crate) fn store(state: &mut AccountState, update: &RawUpdate) -> bool {
    if let Some(created) = CreatedInvitation::read(update) {
        state.links = created.links;
        state.invitation_secret = created.secret;
        state.created_invitation = created.info.as_ref().map(Into::into);
    } else if let Some(piece) = ListInvitations::response_in(update) {
        if piece.is_first {
            state.listed.clear();
        }
        state.listed.extend(piece.invitations);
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
        let all = &self.state.listed;
        let now_ms = session.clock_ms();
        let text = if all.is_empty() {
            tr!("view-no-invitations", "You have no active invitations.")
        } else {
            let lines = listed(all.iter().map(|info| line(info, now_ms)), all.len());
            tr!(
                "view-invitations",
                "Active invitations (/invitations revoke ID revokes one):\n{list}",
                list = lines
            )
        };
        conversations.show_note(conv, EntryKind::Info, text, session);
    }

    /// Runs `/chatname`.
    pub(crate) fn run_chat_name(
        &self,
        conv: ConversationId,
        new: Option<String>,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if let Some(name) = new {
            let done = RequestPurpose::Done(tr!(
                "view-chat-renamed",
                "This chat is now called {name}.",
                name
            ));
            session.request_feature(conv, done, &SetChatName { name });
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

/// When an invitation that is created now expires.
pub(super) fn expiry_ms(session: &Session) -> u64 {
    session.clock_ms().saturating_add(VALID_MS)
}

/// The request for a new invitation to a room, or only to the chat.
pub(super) fn new_invitation(room: Option<RoomId>, people: u32, session: &Session) -> Invite {
    Invite { room, until_ms: expiry_ms(session), people }
}

/// Runs `/invitations`.
pub(crate) fn run_invitations(
    conv: ConversationId,
    arguments: &str,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    match parse(arguments) {
        Ok(None) => session.request_feature(conv, RequestPurpose::Invitations, &ListInvitations {}),
        Ok(Some(which)) => {
            session.request_feature(
                conv,
                RequestPurpose::Done(translate(&which.confirmation_text())),
                &which,
            );
        }
        Err(reason) => conversations.show_note(conv, EntryKind::Error, reason, session),
    }
}

fn line(info: &InvitationInfo, now_ms: u64) -> String {
    let left = match info.expires_ms.saturating_sub(now_ms).div_ceil(HOUR_MS) {
        0 | 1 => tr!("view-expiry-soon", "under an hour"),
        hours @ 2..48 => tr!("view-expiry-hours", "{count} hours", count = hours),
        hours => tr!("view-expiry-days", "{count} days", count = hours.div_ceil(24)),
    };
    let summary = translate(&info.to_text());
    format!(
        "  {}  {}",
        info.id,
        tr!("view-invitation-line", "{summary}, expires in {left}", summary, left)
    )
}
