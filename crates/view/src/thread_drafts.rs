//! The drafts of threads, for front ends that give a thread a composer of its own.

use chatty_protocol::types::message::{MessageRef, Reply};
use serde::{Deserialize, Serialize};

/// The most drafts in the threads of one conversation. The least recently changed one goes first.
const DRAFTS_MAX: usize = 100;

/// What is in one thread's composer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ThreadDraft {
    pub(crate) text: String,
    /// What it replies to, if not the root.
    pub(crate) reply: Option<Reply>,
    /// Whether the user has been asked to confirm it.
    #[serde(skip)]
    pub(crate) is_confirming: bool,
}

/// A conversation's drafts by their threads' roots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ThreadDrafts(Vec<(MessageRef, ThreadDraft)>);

impl ThreadDrafts {
    pub(crate) fn get(&self, root: MessageRef) -> Option<&ThreadDraft> {
        self.0.iter().find(|(of, _)| *of == root).map(|(_, draft)| draft)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &(MessageRef, ThreadDraft)> {
        self.0.iter()
    }

    pub(crate) fn set(&mut self, root: MessageRef, draft: ThreadDraft) {
        self.0.retain(|(of, _)| *of != root);
        if !draft.text.is_empty() || draft.reply.is_some() {
            self.0.push((root, draft));
        }
        self.0.drain(..self.0.len().saturating_sub(DRAFTS_MAX));
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The drafts whose text passes a test.
    pub(crate) fn filter(&self, test: impl Fn(&str) -> bool) -> Self {
        Self(self.0.iter().filter(|(_, draft)| test(&draft.text)).cloned().collect())
    }
}
