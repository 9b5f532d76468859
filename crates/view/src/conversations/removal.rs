//! Tells the user why a room was closed for them, and how to get back in if they can.

use chatty_core::chat::features::moderation::removed::Rejoin;
use chatty_core::chat::features::room::naming::DELETED_REASON;
use chatty_core::chat::features::room::policy::Door;
use chatty_core::event::Rank;
use chatty_core::session::{ClosedWhy, RoomClosed};

use crate::conversations::Conversations;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::model::{ConversationId, EntryKind};
use crate::session::Session;

const NEEDS_INVITATION: &str = "To return, ask a moderator to add you.";

impl Conversations {
    pub(crate) fn on_closed(&mut self, closed: &RoomClosed, session: &Session) {
        let (id, name) = (ConversationId::Room(closed.room), &closed.name);
        let rejoin = session.client().rejoin(closed.room);
        let Some(conversation) = self.listed.get_mut(&id) else { return };
        let is_private = conversation.join_policy == Door::Invited;
        let (cause, advice) = match &closed.why {
            ClosedWhy::Kicked { by, reason } if reason == DELETED_REASON => {
                let cause =
                    if by.is_empty() { reason.clone() } else { format!("{by} deleted the room") };
                // Joining never creates a room under the name of a private one.
                let command = if is_private { "/new" } else { "/join" };
                (cause, Some(format!("{command} {name} creates a new one.")))
            }
            ClosedWhy::Kicked { by, reason } => {
                let (what, advice) = match rejoin {
                    Rejoin::Banned => (format!("banned you from {name}"), None),
                    Rejoin::Allowed if !is_private => {
                        (format!("removed you from {name}"), Some(join_again(name)))
                    }
                    _ => (format!("removed you from {name}"), Some(NEEDS_INVITATION.into())),
                };
                let cause = match (by.is_empty(), reason.is_empty()) {
                    // Nobody removed the user: the server did not open the room.
                    (true, _) => reason.clone(),
                    (false, true) => format!("{by} {what}"),
                    (false, false) => format!("{by} {what}: {reason}"),
                };
                (cause, advice)
            }
            ClosedWhy::Left => {
                ("You left on another device".into(), Some(advice_after_leaving(conversation)))
            }
        };
        let text =
            advice.map_or_else(|| format!("{cause}."), |advice| format!("{cause}. {advice}"));
        conversation.status = ConversationStatus::Removed(cause);
        self.show_note(id, EntryKind::Error, text, session);
    }
}

/// How a user gets back into a room that they left. Only moderators can rejoin a private room on their own.
pub(crate) fn advice_after_leaving(conversation: &Conversation) -> String {
    if conversation.join_policy == Door::Invited && conversation.rank < Some(Rank::Op) {
        return NEEDS_INVITATION.into();
    }
    join_again(&conversation.name)
}

fn join_again(name: &str) -> String {
    format!("Use /join {name} to rejoin.")
}
