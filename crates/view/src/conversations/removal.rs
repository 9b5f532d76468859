//! Tells the user why a room was closed for them, and how to get back in if they can.

use chatty_protocol::features::cause::Cause;
use chatty_protocol::features::moderation::removed::Rejoin;
use chatty_protocol::features::room::naming::DELETED_REASON;
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::session::{ClosedWhy, ErrorReason, RoomClosed};

use crate::conversations::Conversations;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::model::{ConversationId, EntryKind};
use crate::session::Session;
use crate::tr;
use crate::translation::translate_reason;

impl Conversations {
    pub(crate) fn on_closed(&mut self, closed: &RoomClosed, session: &Session) {
        let id = ConversationId::Room(closed.room);
        let name = &closed.name;
        let rejoin = session.client().rejoin(closed.room);
        let Some(conversation) = self.listed.get_mut(&id) else { return };
        let is_private = conversation.join_policy == Door::Invited;

        let is_external = session.external.is_some();
        let (cause, advice) = match &closed.why {
            ClosedWhy::Kicked { by, reason }
                if Cause::from_english(reason) == Some(Cause::RoomDeleted) =>
            {
                let cause = if by.is_empty() {
                    tr!("view-room-was-deleted", DELETED_REASON)
                } else {
                    tr!("view-room-deleted-by", "{by} deleted the room", by)
                };

                // Joining never creates a room under the name of a private one.
                let command = if is_private { "/new" } else { "/join" };
                (
                    cause,
                    (!is_external).then(|| {
                        tr!(
                            "view-recreate-hint",
                            "{command} {name} creates a new one.",
                            command,
                            name
                        )
                    }),
                )
            }
            ClosedWhy::Kicked { by, reason } => {
                // A moderator's own words have no code, and stay as they are.
                let fallback = by.is_empty().then_some(ErrorReason::Forbidden);
                let reason = translate_reason(session.client(), reason, fallback);

                let (what, advice) = match rejoin {
                    Rejoin::Banned => {
                        (tr!("view-you-were-banned", "{by} banned you from {name}", by, name), None)
                    }
                    Rejoin::Allowed if !is_private && !is_external => (
                        tr!("view-you-were-removed", "{by} removed you from {name}", by, name),
                        Some(join_again(name)),
                    ),
                    _ => (
                        tr!("view-you-were-removed", "{by} removed you from {name}", by, name),
                        Some(needs_invitation()),
                    ),
                };

                let cause = match (by.is_empty(), reason.is_empty()) {
                    // Nobody removed the user: the server did not open the room.
                    (true, _) => reason,
                    (false, true) => what,
                    (false, false) => format!("{what}: {reason}"),
                };

                // A group conversation has no moderator to ask.
                (cause, advice.filter(|_| !closed.room.is_conversation()))
            }
            ClosedWhy::Left => (
                tr!("view-left-elsewhere", "You left on another device"),
                Some(advice_after_leaving(conversation, session)),
            ),
        };

        let text = advice.map_or_else(
            || tr!("view-closed", "{cause}.", cause),
            |advice| tr!("view-closed-with-advice", "{cause}. {advice}", cause, advice),
        );
        conversation.status = ConversationStatus::Removed(cause);
        self.show_note(id, EntryKind::Error, text, session);
    }
}

/// How a user gets back into a room that they left. Leaving a private room also gives up a role there.
pub(crate) fn advice_after_leaving(conversation: &Conversation, session: &Session) -> String {
    if conversation.join_policy == Door::Invited || session.external.is_some() {
        return needs_invitation();
    }
    join_again(&conversation.name)
}

fn join_again(name: &str) -> String {
    tr!("view-rejoin-hint", "Use /join {name} to rejoin.", name)
}

fn needs_invitation() -> String {
    tr!("view-rejoin-needs-moderator", "To return, ask a moderator to add you.")
}
