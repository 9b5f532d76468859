//! Builds the part of a snapshot for the panel that lists a room's pinned messages or files.

use chatty_protocol::types::message::MessageRef;

use crate::conversations::state::{Conversation, ConversationStatus};
use crate::model::{ConversationId, MessageStatus, RequestStatus, RoomPanel};
use crate::text::MentionMatcher;
use crate::tr;
use crate::view::View;

impl View {
    pub(super) fn render_panel(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
        names: &MentionMatcher,
    ) -> Option<RoomPanel> {
        let panel = &self.rooms.panel;
        let tab = panel.tab()?;
        if let Some(reason) = self.conversations.removal_reason(conv) {
            return Some(RoomPanel {
                tab,
                status: RequestStatus::Failed(reason),
                ..RoomPanel::default()
            });
        }

        let look_up = |message: &MessageRef| self.referenced(conv, *message);
        let listed: Vec<_> = conversation.in_panel.iter().rev().map(look_up).collect();
        let is_loading = conversation.status != ConversationStatus::Open
            || listed.iter().any(|entry| matches!(entry, Err(MessageStatus::Loading)));
        let status = match panel.status() {
            _ if self.session.is_offline() => RequestStatus::Failed(tr!(
                "rooms-panel-offline",
                "You are offline, so this list may be incomplete."
            )),
            RequestStatus::Idle | RequestStatus::Done if is_loading => RequestStatus::Pending,
            RequestStatus::Idle => RequestStatus::Done,
            status => status.clone(),
        };

        let entries =
            listed.into_iter().flatten().map(|entry| self.render_entry(conv, entry, names));
        Some(RoomPanel { tab, status, entries: entries.collect(), has_more: panel.has_more() })
    }
}
