//! Builds the parts of a snapshot about threads, urgent messages and Activity, which is the panel
//! that lists the user's mentions, threads and saved messages.

use chatty_protocol::types::attention::RoomMention;

use crate::attention::mentions::{retain_highlights, room_names};
use crate::attention::panel::title;
use crate::conversations::state::Conversation;
use crate::conversations::thread::OpenThread;
use crate::conversations::timeline::RawEntry;
use crate::model::{ActivityState, Author, ConversationId, ThreadPreview, TimelineEntry};
use crate::session::room_of;
use crate::text::{MentionMatcher, spans};
use crate::view::View;

impl View {
    pub(in crate::view) fn render_activity(&self) -> Option<ActivityState> {
        if !self.session.has_activity() {
            return None;
        }

        let items = &self.attention.items;
        let unread = items.total()
            + self.plans.count_due(&self.messages, &self.conversations, &self.session)
            + self.reports.count();

        let panel = self.attention.panel.as_ref().map(|panel| {
            let mut shown =
                panel.render(items, self.messages.deleted(), &self.preferences, &self.session);
            for item in &mut shown.items {
                self.rooms.apply_title(item.conversation, &mut item.name, &self.session);
                item.author.is_external = self.people.is_external(item.author.account);
                item.title = title(item);
            }
            shown
        });

        let notifications = self.preferences.notifications.render(&self.session);
        Some(ActivityState { unread, panel, notifications })
    }

    /// Whether the server's counts for a conversation are outdated by what the user is looking at.
    pub(super) fn is_being_read(&self, conv: ConversationId, conversation: &Conversation) -> bool {
        self.reading.is_seen(conv, &self.conversations)
            && (!self.session.has_activity()
                || (self.is_caught_up() && !self.reading.is_covered)
                || conversation.read >= conversation.counts.newest)
    }

    /// The number of the active conversation's messages that are still unread.
    pub(super) fn unread_in_active(&self, conv: ConversationId, conversation: &Conversation) -> u8 {
        let is_read = !self.session.has_activity() || self.is_being_read(conv, conversation);
        let unread = if is_read { 0 } else { conversation.counts.unread };
        let (unread, _mentions) =
            self.attention.items.add_to_counts(conv, (unread, 0), &self.session);
        unread
    }

    pub(super) fn is_following(&self, conv: ConversationId, thread: &OpenThread) -> bool {
        let root = self.session.identity(conv, thread.root);
        let stored = self.attention.summaries.get(root).is_some_and(|summary| summary.is_following);
        self.attention.items.follows_here(root.room, thread.root).unwrap_or(stored)
    }

    /// Adds an entry's thread, its urgency, and whether it is saved.
    pub(super) fn add_attention(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        shown: &mut TimelineEntry,
    ) {
        shown.is_placeholder = entry.stands_for.is_some();
        shown.urgency = self.attention.sites.render(entry, self.session.me());
        if !self.session.has_activity() {
            return;
        }

        let me = self.session.me();
        let items = &self.attention.items;
        let stored = entry.message().or(entry.stands_for);
        let room = match stored {
            Some(message) => self.session.identity(conv, message).room,
            None => room_of(conv, me),
        };

        shown.is_saved = entry.message().is_some_and(|message| items.is_saved(room, message));
        if let Some(root) = entry.started_thread() {
            let summary = self.attention.summaries.get(root.in_room(room));
            let repliers = summary.into_iter().flat_map(|summary| &summary.repliers);
            let repliers = repliers.filter(|(account, _)| !self.preferences.is_ignored(*account));
            shown.thread = Some(ThreadPreview {
                repliers: repliers.map(|(id, nick)| Author::new(*id, nick, *id == me)).collect(),
                last_reply_ms: summary.map_or(0, |summary| summary.last_reply_ms),
                new_replies: items.new_replies(room, root),
            });

            if shown.is_placeholder {
                let counted = summary.map(|summary| summary.replies).filter(|count| *count > 0);
                shown.reply_count = counted.unwrap_or(entry.replies);
            }
        }
        self.adjust_highlights(conv, entry, shown);
    }

    /// Highlights `@channel` where it took effect, and leaves the user's name plain if it needs an
    /// `@`.
    fn adjust_highlights(&self, conv: ConversationId, entry: &RawEntry, shown: &mut TimelineEntry) {
        let requires_at = self.preferences.notifications.requires_at(&self.session);
        let room = self.conversations.get(&conv).filter(|_| entry.attention.room_mention.is_some());
        if room.is_none() && !requires_at {
            return;
        }

        let name = self.session.my_name();
        if let Some(room) = room {
            let words =
                self.preferences.highlight_words().chain(room_names(room).map(|name| name as &str));
            let people = room
                .members
                .people
                .iter()
                .map(|person| person.nick.as_str())
                .chain(shown.groups.iter().flatten().map(String::as_str));
            let names = MentionMatcher::new(name, words, people);
            shown.rich_text = entry.markup.as_ref().and_then(|markup| markup.rich_spans(&names));
            shown.text = match &entry.markup {
                Some(markup) => markup.spans(&names),
                None => spans(&entry.text, &names).into_iter().map(Into::into).collect(),
            };
        }

        let stays = |word: &str| {
            let is_room_mention =
                RoomMention::NAMES.iter().any(|(mention, _)| mention.eq_ignore_ascii_case(word));
            let is_name = !requires_at && (!is_room_mention || name.eq_ignore_ascii_case(word));
            word.starts_with('@') || is_name || self.preferences.has_highlight(word)
        };
        if let Some(rich) = &mut shown.rich_text {
            retain_highlights(rich, &stays);
        }

        let has_highlight = retain_highlights(&mut shown.text, &stays);
        let is_mine = shown.author.as_ref().is_some_and(|author| author.is_me);
        let is_mention_accepted = entry.mentions_me && (!requires_at || shown.groups.is_some());
        shown.mentions_me = !is_mine && (has_highlight || is_mention_accepted);
    }
}
