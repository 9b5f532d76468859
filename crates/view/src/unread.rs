//! The page of everything unread. It fetches messages without opening their conversations, so they stay unread.

use chatty_protocol::client::Ticket;
use chatty_protocol::features::timeline::activity::ActivityKind;
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::time::Key;

use crate::attention::items::Items;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::RawEntry;
use crate::model::ConversationId;
use crate::session::{Session, room_of};

/// The most conversations whose messages are fetched.
const PREVIEWS_MAX: usize = 100;
/// The most messages of each selection.
const MESSAGES_MAX: u8 = 5;
/// The most threads of one conversation.
const THREADS_MAX: usize = 3;

#[derive(Clone, Debug, Default)]
pub(crate) struct UnreadPage {
    pub(crate) previews: Vec<Preview>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Preview {
    pub(crate) conv: ConversationId,
    /// They stay while newer ones are fetched.
    pub(crate) entries: Option<Vec<RawEntry>>,
    pub(crate) requested: Option<Wanted>,
    pub(crate) tickets: Vec<Ticket>,
    pub(crate) received: Vec<RawEntry>,
}

/// What is unread in a conversation. Its preview is fetched again whenever this changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Wanted {
    pub(crate) selections: Vec<Selection>,
    /// How many of the room's latest messages are shown.
    pub(crate) latest: u8,
    unread: u8,
    newest: Option<Key>,
}

impl Wanted {
    pub(crate) fn of(
        conv: ConversationId,
        conversation: &Conversation,
        is_muted: bool,
        items: &Items,
        session: &Session,
    ) -> Self {
        let counted = if is_muted { 0 } else { conversation.counts.unread };
        let (unread, _) = items.add_to_counts(conv, (counted, 0), session);
        let latest = unread.min(MESSAGES_MAX);
        let items: Vec<_> = items.unread(room_of(conv, session.me())).collect();
        let mentions =
            items.iter().filter(|item| item.kind != ActivityKind::Thread).map(|item| item.message);
        let mentions: Vec<_> = mentions.take(MESSAGES_MAX.into()).collect();
        let threads =
            items.iter().filter(|item| item.kind == ActivityKind::Thread).take(THREADS_MAX);
        let mut selections: Vec<_> = threads
            .map(|item| Selection::Thread {
                root: item.message,
                before: None,
                limit: item.new_replies.clamp(1, MESSAGES_MAX).into(),
            })
            .collect();

        if latest > 0 {
            selections.push(Selection::RoomBefore { key: Key::MAX, limit: latest.into() });
        }
        if !mentions.is_empty() {
            selections.push(Selection::These(mentions));
        }
        let newest = items.iter().map(|item| item.key).max().max(conversation.counts.newest);
        Self { selections, latest, unread, newest }
    }
}

impl UnreadPage {
    pub(crate) fn show(&mut self, wanted: Vec<ConversationId>) {
        let mut before = std::mem::take(&mut self.previews);
        for conv in wanted.into_iter().take(PREVIEWS_MAX) {
            let known = before.extract_if(.., |preview| preview.conv == conv).next();
            self.previews.push(known.unwrap_or_else(|| Preview { conv, ..Preview::default() }));
        }
    }

    pub(crate) fn refresh(&mut self) {
        self.previews.iter_mut().for_each(|preview| preview.requested = None);
    }

    pub(crate) fn on_response(&mut self, ticket: Ticket, entries: impl Iterator<Item = RawEntry>) {
        let Some(preview) =
            self.previews.iter_mut().find(|preview| preview.tickets.contains(&ticket))
        else {
            return;
        };

        preview.tickets.retain(|other| *other != ticket);
        preview.received.extend(entries);
        if preview.tickets.is_empty() {
            preview.received.sort_by_key(|entry| entry.key);
            preview.received.dedup_by_key(|entry| entry.key);
            preview.entries = Some(std::mem::take(&mut preview.received));
        }
    }
}
