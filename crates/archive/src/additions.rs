//! The JSON keys that chatty's export format has gained since the types in [`crate::record`] were
//! released. A released type can't get new public fields, so these keys have a struct of their own.
//!
//! A line of an export is one JSON object with the keys of both a record and its [`Additions`]. In
//! this line, `external` is an addition:
//!
//! ```text
//! {"type":"user","id":"u1","name":"ann","external":true}
//! ```
//!
//! `docs/operate/export.md` documents all the keys.

use chatty_protocol::types::note::PagePreview;
use chatty_protocol::types::poll::OPTIONS_MAX;
use serde::{Deserialize, Serialize};

use crate::record::Message;

/// The emoji for each option of a poll. A vote is also exported as a reaction with its option's
/// emoji, for programs that don't support polls.
pub(crate) const VOTE_EMOJI: [&str; OPTIONS_MAX] =
    ["1️⃣", "2️⃣", "3️⃣", "4️⃣", "5️⃣", "6️⃣", "7️⃣", "8️⃣", "9️⃣", "🔟"];

/// The newer keys of one line. Except for `left_out`, each applies to only one type of record.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Additions {
    /// Whether a user is an external member.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub external: bool,
    /// The name of the section that a room is listed in. Empty if it has none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub section: String,
    /// The kind of a message, such as a poll, with its details. Ordinary text needs none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub content: Option<ExportedContent>,
    /// The preview of a web page that a message links to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preview: Option<PagePreview>,
    /// Descriptions of what the export has left out of this record, such as "who can post". The
    /// import reports them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
}

/// The kind of an exported message, with the details that its [`Message::text`] lacks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum ExportedContent {
    Poll {
        /// For each option, the IDs of the users who chose it.
        #[serde(default)]
        votes: Vec<Vec<String>>,
        /// Whether voting has ended.
        #[serde(default)]
        closed: bool,
    },
    Forward {
        /// The ID of the original message's room.
        room: String,
        /// The ID of the original message.
        message: String,
    },
    Call,
    /// Ordinary text. An unknown kind, which a later version may write, is read as text too.
    #[serde(other)]
    Text,
}

impl Additions {
    /// For each option of a poll, the IDs of the users who chose it. Empty for other records.
    pub fn votes(&self) -> &[Vec<String>] {
        match &self.content {
            Some(ExportedContent::Poll { votes, .. }) => votes,
            _ => &[],
        }
    }

    /// Removes the reactions that only repeat a poll's votes. See [`VOTE_EMOJI`].
    pub(crate) fn remove_vote_reactions(&self, message: &mut Message) {
        for (emoji, voters) in VOTE_EMOJI.iter().zip(self.votes()) {
            let vote_reaction = message
                .reactions
                .iter()
                .position(|reaction| reaction.emoji == *emoji && reaction.users == *voters);
            if let Some(index) = vote_reaction {
                message.reactions.remove(index);
            }
        }
    }
}
