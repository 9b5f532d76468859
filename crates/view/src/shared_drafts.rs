//! Shares drafts between the tabs of a browser. Each tab runs its own view, so every draft is
//! stored as a separate record, and a view merges in the records that other views have changed.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::message::{MessageRef, Reply};
use serde::{Deserialize, Serialize};

use crate::conversations::Conversations;
use crate::conversations::state::join_drafts;
use crate::model::ConversationId;
use crate::saved_state::{SavedConversationId, SavedState};
use crate::thread_drafts::ThreadDraft;

/// The first byte of a record.
const VERSION: u8 = 1;

/// The stored draft of a conversation or a thread.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Draft {
    conversation: SavedConversationId,
    name: String,
    /// Whether the room's ID came from a server, and is not a guess.
    has_its_id: bool,
    thread: Option<MessageRef>,
    text: String,
    reply: Option<Reply>,
    is_urgent: bool,
}

/// Drafts by their keys in storage.
pub(crate) type Drafts = BTreeMap<String, Draft>;

impl Draft {
    fn key(&self) -> String {
        let conversation = match self.conversation {
            SavedConversationId::Room(room) => room.to_string(),
            SavedConversationId::Person(account) => account.to_string(),
        };
        match self.thread {
            Some(root) => format!("{conversation} {} {}", root.author, root.mid),
            None => conversation,
        }
    }

    /// Combines two versions of a draft. It keeps both texts, unless one contains the other.
    fn joined(self, other: Option<&Self>) -> Self {
        let Some(other) = other else { return self };
        if self.text.contains(&other.text) {
            return self;
        }
        if other.text.contains(&self.text) {
            return other.clone();
        }

        Self {
            text: join_drafts(self.text, other.text.clone()),
            reply: self.reply.or(other.reply),
            is_urgent: self.is_urgent || other.is_urgent,
            ..self
        }
    }

    /// A blank draft for the same conversation or thread.
    fn emptied(&self) -> Self {
        Self { text: String::new(), reply: None, is_urgent: false, ..self.clone() }
    }

    /// Puts the draft in the composer of its conversation or thread.
    fn show(self, conversations: &mut Conversations) {
        let conversation = conversations.get_or_insert(self.conversation.into(), &self.name);
        conversation.has_its_id |= self.has_its_id;
        match self.thread {
            Some(root) => conversation.thread_drafts.set(
                root,
                ThreadDraft { text: self.text, reply: self.reply, is_confirming: false },
            ),
            None => {
                conversation.set_lasting_draft(self.text, self.reply);
                conversation.is_draft_urgent = self.is_urgent;
            }
        }
        conversations.mark_changed(true);
    }
}

/// The keys whose drafts differ.
fn differences(one: &Drafts, other: &Drafts) -> BTreeSet<String> {
    let differs = |key: &&String| content(one, key) != content(other, key);
    one.keys().chain(other.keys()).filter(differs).cloned().collect()
}

/// The parts of a draft that the user can change: its text, what it replies to, and its urgency.
fn content<'a>(drafts: &'a Drafts, key: &str) -> Option<(&'a str, Option<Reply>, bool)> {
    let draft = drafts.get(key)?;
    Some((draft.text.as_str(), draft.reply, draft.is_urgent))
}

/// Moves the drafts out of a view's saved state.
pub(crate) fn take_drafts(saved: &mut SavedState) -> Drafts {
    let empty = |conv: ConversationId, name: String| Draft {
        conversation: conv.into(),
        name,
        has_its_id: matches!(conv, ConversationId::Room(room) if saved.names.rooms.contains(&room)),
        thread: None,
        text: String::new(),
        reply: None,
        is_urgent: false,
    };

    let mut drafts = Drafts::new();
    let urgent = std::mem::take(&mut saved.urgent);
    for (conv, name, text) in saved.drafts.drain(..) {
        let draft = Draft { text, is_urgent: urgent.contains(&conv.into()), ..empty(conv, name) };
        drafts.insert(draft.key(), draft);
    }

    for replies in saved.replies.drain(..) {
        let main = empty(replies.conversation.into(), replies.name);
        for (root, ThreadDraft { text, reply, .. }) in replies.threads.iter().cloned() {
            let draft = Draft { thread: Some(root), text, reply, ..main.clone() };
            drafts.insert(draft.key(), draft);
        }
        if replies.reply.is_some() {
            drafts.entry(main.key()).or_insert(main).reply = replies.reply;
        }
    }
    drafts
}

/// Adds the drafts that another view has left to this one's own.
pub(crate) fn adopt(left: Drafts, own: &Drafts, conversations: &mut Conversations) {
    for (key, draft) in left {
        draft.joined(own.get(&key)).show(conversations);
    }
}

/// What a view knows of the stored drafts. It writes only the drafts that it has changed, so an
/// idle one never brings back an old text.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedDrafts {
    /// What this view last read from storage or wrote to it.
    stored: Drafts,
    /// The records to write. An empty one deletes its key.
    pub(crate) writes: BTreeMap<String, Vec<u8>>,
}

impl SharedDrafts {
    /// Queues a write for each of this view's drafts that was added, changed or removed.
    pub(crate) fn save(&mut self, own: Drafts) {
        for key in differences(&self.stored, &own) {
            let record =
                own.get(&key).map(|draft| chatty_protocol::types::to_bytes(&(VERSION, draft)));
            self.writes.insert(key, record.unwrap_or_default());
        }
        self.stored = own;
    }

    /// Takes over what other views have changed. If this one has changed the same draft, both texts
    /// stay.
    pub(crate) fn merge(
        &mut self,
        records: &[Vec<u8>],
        own: &Drafts,
        conversations: &mut Conversations,
    ) {
        let decoded = records.iter().filter_map(|record| {
            postcard::from_bytes::<Draft>(record.strip_prefix(&[VERSION])?).ok()
        });
        let theirs = Drafts::from_iter(decoded.map(|draft| (draft.key(), draft)));

        let unsaved = differences(&self.stored, own);
        for key in differences(&self.stored, &theirs) {
            // If another view has deleted the draft, a blank one takes its place.
            let emptied = own.get(&key).map(Draft::emptied);
            let Some(draft) = theirs.get(&key).cloned().or(emptied) else { continue };

            let changed_here = own.get(&key).filter(|_| unsaved.contains(&key));
            draft.joined(changed_here).show(conversations);
        }
        self.stored = theirs;
    }
}
