//! The keys that records have gained since their types were released. See `docs/operate/export.md`.

use chatty_protocol::types::note::PagePreview;
use chatty_protocol::types::poll::OPTIONS_MAX;
use serde::{Deserialize, Serialize};

use crate::record::Message;

/// A vote is also exported as a reaction with its option's number, for programs that know no polls.
pub(crate) const VOTE_EMOJI: [&str; OPTIONS_MAX] =
    ["1️⃣", "2️⃣", "3️⃣", "4️⃣", "5️⃣", "6️⃣", "7️⃣", "8️⃣", "9️⃣", "🔟"];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Additions {
    /// Whether a user is an external member.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub external: bool,
    /// A room's section.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub section: String,
    /// What a message is, unless it is ordinary text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<ExportedContent>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preview: Option<PagePreview>,
    /// What the export lacks of this record, for the import to report.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
}

/// The export form of each kind of message. Its text is in [`Message::text`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ExportedContent {
    Poll {
        /// For each option, the IDs of the users who chose it.
        #[serde(default)]
        votes: Vec<Vec<String>>,
        #[serde(default)]
        closed: bool,
    },
    /// It has the IDs of the original and its room.
    Forward {
        room: String,
        message: String,
    },
    Call,
    /// It also stands for the kinds of later versions.
    #[serde(other)]
    Text,
}

impl Additions {
    /// For each option of a poll, the IDs of the users who chose it.
    pub fn votes(&self) -> &[Vec<String>] {
        match &self.content {
            Some(ExportedContent::Poll { votes, .. }) => votes,
            _ => &[],
        }
    }

    /// Removes the reactions that only repeat the votes.
    pub(crate) fn remove_vote_reactions(&self, message: &mut Message) {
        for (emoji, users) in VOTE_EMOJI.iter().zip(self.votes()) {
            if let Some(at) = message
                .reactions
                .iter()
                .position(|reaction| reaction.emoji == *emoji && reaction.users == *users)
            {
                message.reactions.remove(at);
            }
        }
    }
}
