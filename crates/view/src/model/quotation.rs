//! What a message shows of the page or the message that it links to.

use serde::{Deserialize, Serialize};

use super::{Author, ConversationId, EntryId, TextSpan};

/// What a linked page says about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PagePreviewCard {
    /// Its URL.
    pub url: String,
    /// The site's name.
    pub site: String,
    /// The page's title.
    pub title: String,
    /// Its description, which may be empty.
    pub description: String,
    /// Whether to offer removing the preview.
    pub can_remove: bool,
}

/// The message that another links to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct Quotation {
    /// Its link. Send [`LinkAction::Load`] when this is shown, and every minute from then on.
    pub link: String,
    /// Its author. Absent while it is not loaded or the user can't read it, and so is the rest.
    pub author: Option<Author>,
    /// The name of its room, if the user is in that.
    pub room: Option<String>,
    /// When it was sent, in Unix milliseconds.
    pub time_ms: u64,
    /// Its text.
    pub text: Vec<TextSpan>,
}

/// Something to do with a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum LinkAction {
    /// Reads the message of a quotation.
    Load(String),
    /// Sends this comment and this URL of a message to a conversation.
    Forward(ConversationId, String, String),
    /// Removes the preview from the user's own message.
    RemovePreview(EntryId),
}
