//! Drafts that are stored one by one, so that all tabs of a browser can share them.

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

    /// Keeps both texts, unless one has the other.
    fn joined(self, other: Option<&Self>) -> Self {
        let Some(other) = other.filter(|other| !self.text.contains(&other.text)) else {
            return self;
        };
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
    let differs = |key: &&String| {
        let [one, other] = [one, other].map(|drafts| {
            drafts.get(*key).map(|draft| (&draft.text, draft.reply, draft.is_urgent))
        });
        one != other
    };
    one.keys().chain(other.keys()).filter(differs).cloned().collect()
}

/// Removes the drafts from a view's state.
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

/// A view writes only the drafts that it has changed, so an idle one never brings back an old text.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedDrafts {
    /// What this view last read from storage or wrote to it.
    stored: Drafts,
    /// The records to write. An empty one deletes its key.
    pub(crate) writes: BTreeMap<String, Vec<u8>>,
}

impl SharedDrafts {
    pub(crate) fn save(&mut self, own: Drafts) {
        for key in differences(&self.stored, &own) {
            let record =
                own.get(&key).map(|draft| chatty_protocol::types::to_bytes(&(VERSION, draft)));
            self.writes.insert(key, record.unwrap_or_default());
        }
        self.stored = own;
    }

    /// Takes over what other views have changed. If this one has changed the same draft, both texts stay.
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
            let emptied = own.get(&key).map(|draft| Draft {
                text: String::new(),
                reply: None,
                is_urgent: false,
                ..draft.clone()
            });
            if let Some(draft) = theirs.get(&key).cloned().or(emptied) {
                draft.joined(own.get(&key).filter(|_| unsaved.contains(&key))).show(conversations);
            }
        }
        self.stored = theirs;
    }
}
