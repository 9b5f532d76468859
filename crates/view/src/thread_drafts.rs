//! The drafts of threads, for front ends that give a thread a composer of its own.
//!
//! Each conversation has one [`ThreadDrafts`], which is saved between runs. A thread is identified
//! by its *root*, the message that starts it.

use chatty_protocol::types::message::{MessageRef, Reply};
use serde::{Deserialize, Serialize};

/// The maximum number of thread drafts in one conversation. Beyond it, the least recently changed
/// draft is dropped.
const DRAFTS_MAX: usize = 100;

/// What is in one thread's composer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ThreadDraft {
    pub(crate) text: String,
    /// What the draft replies to, or `None` if that is the thread's root.
    pub(crate) reply: Option<Reply>,
    /// Whether the user has been asked to confirm the draft by submitting it again.
    #[serde(skip)]
    pub(crate) is_confirming: bool,
}

/// A conversation's thread drafts, each with its thread's root, least recently changed first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ThreadDrafts(Vec<(MessageRef, ThreadDraft)>);

impl ThreadDrafts {
    pub(crate) fn get(&self, root: MessageRef) -> Option<&ThreadDraft> {
        self.0.iter().find(|(thread, _)| *thread == root).map(|(_, draft)| draft)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &(MessageRef, ThreadDraft)> {
        self.0.iter()
    }

    /// Replaces a thread's draft. A draft without text or a reply is removed instead.
    pub(crate) fn set(&mut self, root: MessageRef, draft: ThreadDraft) {
        self.0.retain(|(thread, _)| *thread != root);
        if !draft.text.is_empty() || draft.reply.is_some() {
            self.0.push((root, draft));
        }

        let excess = self.0.len().saturating_sub(DRAFTS_MAX);
        self.0.drain(..excess);
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// A copy with only the drafts for whose text `is_wanted` returns `true`.
    pub(crate) fn filter(&self, is_wanted: impl Fn(&str) -> bool) -> Self {
        Self(self.0.iter().filter(|(_, draft)| is_wanted(&draft.text)).cloned().collect())
    }
}
