//! Fetches and renders the [page of everything unread](crate::unread).

use chatty_protocol::client::{Answer, Ticket};

use super::View;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, TimelineEntry};
use crate::requests::RequestPurpose;
use crate::unread::{Preview, Wanted};

/// The most conversations that are fetched at once.
const FETCHES_MAX: usize = 8;

impl View {
    /// Requests the messages of each preview that is missing or outdated. A preview holds one
    /// conversation's unread messages. Without a server, it is filled from the cache.
    pub(super) fn advance_unread(&mut self) {
        let mut previews = std::mem::take(&mut self.unread.previews);
        let mut fetches = previews.iter().filter(|preview| !preview.tickets.is_empty()).count();
        for preview in previews.iter_mut().filter(|preview| preview.tickets.is_empty()) {
            let conv = preview.conv;
            let Some(conversation) = self.conversations.get(&conv) else { continue };
            let is_muted = self.preferences.is_silenced(conv, &self.session);
            let wanted =
                Wanted::of(conv, conversation, is_muted, &self.attention.items, &self.session);
            if !self.session.can_use_activity() {
                preview
                    .entries
                    .get_or_insert_with(|| self.latest_cached(conv, wanted.latest.into()));
            } else if fetches < FETCHES_MAX && preview.requested.as_ref() != Some(&wanted) {
                for selection in &wanted.selections {
                    self.session.read(conv, RequestPurpose::Unread, selection.clone());
                    preview.tickets.push(self.session.last_ticket());
                }

                if preview.tickets.is_empty() {
                    preview.entries = Some(Vec::new());
                } else {
                    fetches += 1;
                }
                preview.requested = Some(wanted);
            }
        }
        self.unread.previews = previews;
    }

    /// The last `count` cached entries of a conversation, without replies that stay in a thread.
    fn latest_cached(&mut self, conv: ConversationId, count: usize) -> Vec<RawEntry> {
        let (entries, _) = self
            .cached_entries(conv, |line| !line.event.details().attention.is_thread_only)
            .unwrap_or_default();
        let older = entries.len().saturating_sub(count);
        entries.into_iter().skip(older).map(|(_, entry)| entry).collect()
    }

    pub(super) fn on_unread_page(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        answer: Option<Answer>,
    ) {
        let lines = if let Some(Answer::Page(page)) = answer { page.lines } else { Vec::new() };
        let entries = lines.iter().filter_map(|line| {
            self.messages.entry_of(
                conv,
                line,
                &mut self.files.tickets,
                &mut self.conversations,
                &self.session,
            )
        });
        self.unread.on_response(ticket, entries);
    }

    pub(super) fn render_unread(&self) -> Vec<(ConversationId, Vec<TimelineEntry>)> {
        self.unread
            .previews
            .iter()
            .filter_map(|preview| self.render_unread_preview(preview))
            .collect()
    }

    /// Returns `None` until the preview's entries are loaded.
    fn render_unread_preview(
        &self,
        preview: &Preview,
    ) -> Option<(ConversationId, Vec<TimelineEntry>)> {
        let conv = preview.conv;
        let names = self.preferences.highlight_names(conv, &self.conversations, &self.session);

        let mut shown = Vec::new();
        for entry in preview.entries.as_ref()? {
            let Some(message) = entry.message() else { continue };
            let is_hidden = self.preferences.is_ignored(message.author)
                || self.messages.deleted().contains(&self.session.identity(conv, message));
            if !is_hidden {
                shown.push(self.render_entry(conv, entry, &names));
            }
        }
        Some((conv, shown))
    }
}
