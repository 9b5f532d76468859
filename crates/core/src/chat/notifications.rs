//! Telling users about messages that concern them.
//!
//! Pushes and emails own their state. They borrow a [`Context`], and return the [`Effect`]s that they want on the chat.

pub(crate) mod activity;
mod describe;
pub mod email;
pub mod push;
#[cfg(test)]
mod tests;

use chatty_protocol::features::account::notifications::Alert;

use super::author::Author;
use super::state::ReplicatedState;
use crate::bugs::bug;
use crate::chat::features::account::push::end_subscription;
use crate::chat::features::invite::uses::InvitationUses;
use crate::chat::history::read_markers::ReadMarkers;
use crate::chat::presence::Presence;
use crate::chat::registers::values::SentEmails;
use crate::chat::servers::listeners::Listeners;
use crate::chat::sessions::delivery::withheld::Withheld;
use crate::chat::sessions::request::disk_reads::PendingReads;
use crate::chat::sessions::request::refuse::refusal;
use crate::chat::sessions::rooms::live_access::LiveAccess;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::id::{AccountId, RequestId, SessionId};
use crate::types::push::SubscriptionId;
use crate::types::time::Now;
use crate::types::translatable::Text;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::{ErrorReason, Item, Plain};

/// The parts of the chat that decide whether someone is notified.
pub(crate) struct Context<'a> {
    state: &'a ReplicatedState,
    access: LiveAccess<'a>,
    marks: &'a ReadMarkers,
    activity: &'a activity::Activity,
    presence: &'a Presence,
    invitations: &'a InvitationUses,
    listeners: &'a Listeners,
    /// A disk read can find further messages to withhold.
    withheld: &'a mut Withheld,
    reads: &'a mut PendingReads,
}

/// A chat, split into the subsystems that notify and what they borrow.
pub(crate) struct Notifiers<'a> {
    pub(crate) pushes: &'a mut push::Pushes,
    pub(crate) emails: &'a mut email::Emails,
    pub(crate) context: Context<'a>,
}

impl<'a> Notifiers<'a> {
    pub(crate) const fn of(chat: &'a mut Chat) -> Self {
        let context = Context {
            state: &chat.state,
            access: LiveAccess {
                state: &chat.state,
                uncommitted: &chat.sessions.uncommitted,
                addresses: &chat.addresses,
            },
            marks: &chat.marks,
            activity: &chat.activity,
            presence: &chat.presence,
            invitations: &chat.invitations,
            listeners: &chat.listeners,
            withheld: &mut chat.withheld,
            reads: &mut chat.sessions.reads,
        };
        Self { pushes: &mut chat.pushes, emails: &mut chat.emails, context }
    }
}

/// Something that a notifier wants done.
#[must_use]
pub(crate) enum Effect {
    Alert { sessions: Vec<SessionId>, alert: Alert },
    Respond { session: SessionId, request: RequestId, result: Result<(), Text> },
    Broadcast(RawEphemeral),
    EndSubscription { account: AccountId, subscription: SubscriptionId },
    RecordEmail { account: AccountId, sent: SentEmails },
}

impl Effect {
    pub(crate) fn apply(self, chat: &mut Chat, node: &mut Node, now: Now) {
        match self {
            Self::Alert { mut sessions, alert } => {
                // A slow client loses the alert, not its connection. It still has the item in its Activity.
                sessions.retain(|id| !chat.is_backlogged(node, *id));
                if !sessions.is_empty() {
                    chat.send_update(node, sessions, &alert);
                }
            }
            Self::Respond { session, request, result } => match result {
                Ok(()) => chat.answer(node, session, Item::Done(Plain { request })),
                Err(reason) => {
                    chat.refuse(node, session, refusal(request, ErrorReason::Conflict, reason))
                }
            },
            Self::Broadcast(event) => chat.ephemeral_outbox.push(event),
            Self::EndSubscription { account, subscription } => {
                end_subscription(chat, node, now, account, subscription);
            }
            Self::RecordEmail { account, sent } => {
                if !bug!(EmailUnrecorded) {
                    // If this fails, the next server sends a copy with the same `Message-ID`.
                    let author = Author::without_session(account);
                    _ = chat.write_change(
                        node,
                        now,
                        author,
                        registers::sent_emails(account),
                        &sent,
                    );
                }
                chat.emails.on_recorded(node);
            }
        }
    }
}
