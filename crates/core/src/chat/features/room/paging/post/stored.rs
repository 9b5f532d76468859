//! An alert's message, as it was read from the disk.

use crate::chat::features::room::webhooks::StoredWebhook;
use crate::types::alert::{AlertContent, Label, Report, acknowledgers};
use crate::types::event::Identity;
use crate::types::id::Mid;
use crate::wire::session::Line;

/// The state of an alert's message.
pub(super) struct StoredAlert {
    pub(super) message: Identity,
    /// The alert's current state, or `None` if the message was deleted.
    pub(super) content: Option<AlertContent>,
    /// The ID of the message's latest edit, if it has any.
    pub(super) latest_edit: Option<Mid>,
    pub(super) is_acknowledged: bool,
}

impl StoredAlert {
    /// Returns `None` if the timeline entry is not about a message.
    pub(super) fn of(line: &Line) -> Option<Self> {
        let details = line.event.details();
        let annotations = details.annotations.unwrap_or_default();
        let is_acknowledged = acknowledgers(&annotations.reactions).next().is_some();
        Some(Self {
            message: line.event.subject()?,
            content: details.extensions.alert(),
            latest_edit: annotations.edit.as_ref().map(|edit| edit.mid),
            is_acknowledged,
        })
    }

    /// The report that the message shows, unless it was deleted.
    pub(super) fn report(&self) -> Option<&Report> {
        self.content.as_ref().map(|content| &content.report)
    }

    pub(super) fn started_ms(&self) -> Option<u64> {
        self.report()?.started_ms
    }

    /// Whether the message is firing, and has these labels.
    pub(super) fn fires_with(&self, labels: &[Label]) -> bool {
        self.report().is_some_and(|shown| !shown.is_resolved() && shown.labels == labels)
    }

    /// The content that marks the message as resolved, and otherwise leaves it as it is. Returns
    /// `None` if it is resolved already, or was deleted.
    pub(super) fn resolved_at(&self, resolved_ms: u64) -> Option<AlertContent> {
        let mut content = self.content.clone().filter(|content| !content.report.is_resolved())?;

        // The start may come from a clock that is ahead.
        let started_ms = content.report.started_ms.unwrap_or(0);
        content.report.resolved_ms = Some(resolved_ms.max(started_ms));
        Some(content)
    }
}

/// The identity of a webhook's message with this ID.
pub(super) const fn message_of(webhook: &StoredWebhook, mid: Mid) -> Identity {
    Identity { room: webhook.room, account: webhook.account, mid }
}
