//! Notifies the user of a message once, whether the server's alert or the message itself arrives first.

use chatty_protocol::event::Identity;
use chatty_protocol::features::account::notifications::Alert;

use crate::conversations::{Conversations, entry_text};

use crate::messages::link;
use crate::model::{EntryId, Notification};
use crate::reading::Reading;
use crate::session::Session;

/// How many notifications are remembered.
const RECENT_MAX: usize = 256;

/// The latest notifications, each as its message, its round, and for an alert when it last fired.
#[derive(Clone, Debug, Default)]
pub(crate) struct Alerts {
    recent: Vec<(Identity, u8, u64)>,
}

impl Alerts {
    /// The notification for an alert, unless there was one already or the user is looking at the message.
    pub(crate) fn notification(
        &mut self,
        alert: Alert,
        reading: &Reading,
        conversations: &mut Conversations,
        session: &Session,
    ) -> Option<Notification> {
        let Alert { line, room_name, round, .. } = alert;
        let message = line.identity()?;
        let conv = session.conversation_of(&line)?;
        let entry = entry_text::entry(EntryId::default(), &line, None)?;
        let occasion = (message, round, entry.alert.as_ref().map_or(0, |alert| alert.fired_ms));
        if self.recent.contains(&occasion) {
            return None;
        }
        self.recent.push(occasion);
        self.recent.drain(..self.recent.len().saturating_sub(RECENT_MAX));

        let is_urgent = entry.awaits_acknowledgement_by(session.me());
        let mut is_known = reading.is_seen(conv, conversations);
        if let Some(conversation) = conversations.get_mut(&conv) {
            let open = conversation.thread.as_ref().map(|thread| thread.root);
            let is_in_open_thread = open.is_some() && entry.reply.map(|reply| reply.root) == open;
            is_known &=
                is_in_open_thread || !(entry.attention.is_thread_only || reading.is_covered);
            // The conversation list notifies too, for conversations that are not open.
            is_known |= conversation.notified_at == Some(line.key());
            conversation.notified_at = conversation.notified_at.max(Some(line.key()));
        }
        (is_urgent || !is_known).then(|| Notification {
            conversation: conv,
            name: conversations.name_or(room_name, conv, &line, session),
            author: entry.author_label(),
            text: entry.summary(),
            time_ms: entry.time_ms,
            link: Some(link::format(message)),
            is_urgent,
            round,
            account: Some(message.account),
        })
    }
}
