//! The [`Chat`] methods that edit, delete and react to messages, and that announce that the user is
//! typing. [`parse_emoji`] reads the emoji for a reaction.
//!
//! An [`Identity`] here identifies a message, not a user: it holds the message's room, sender and
//! ID. The crate exports it as `MessageId`.

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::annotations::{
    ClearReaction, DeleteMessage, EditMessage, React,
};
use chatty_protocol::features::timeline::typing::StartTyping;
use chatty_protocol::session::{Target, check_text};
use chatty_protocol::types::annotation::check_emoji;

use super::{Chat, invalid};

/// Parses an emoji that is given as itself or as `:name:`, and returns the form that Unicode calls
/// fully qualified. Some emoji can be encoded in several ways, and reactions are only counted
/// together if they have the same form.
///
/// # Errors
/// The text is neither one emoji nor a known name. The error is a message for the user.
pub fn parse_emoji(text: &str) -> Result<String, String> {
    match chatty_view::emoji::lookup(text) {
        Some(emoji) => Ok(emoji.to_owned()),
        // The text looks like an emoji, which may be newer than this program's table of them.
        None if check_emoji(text).is_ok() => Ok(text.to_owned()),
        None if text.starts_with(':') => {
            Err(format!("no emoji is named {text}; try :thumbsup: or paste one"))
        }
        None => Err("expected one emoji, such as 👍, or a name such as :thumbsup:".into()),
    }
}

impl Chat {
    /// Replaces the text of one of this account's messages. The earlier text is hidden, but only
    /// [`Self::delete_message`] erases it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn edit(&self, message: Identity, text: &str) -> Result<(), Failure> {
        check_text(text).map_err(invalid)?;
        self.request_feature(EditMessage::new(message, text.to_owned())).await.map(drop)
    }

    /// Deletes a message with its edits and reactions. Succeeds if it is already deleted.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can delete other users' messages.
    pub async fn delete_message(&self, message: Identity) -> Result<(), Failure> {
        self.request_feature(DeleteMessage::new(message)).await.map(drop)
    }

    /// Reacts to a message with an emoji or `:name:`. Repeating this changes nothing.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn react(&self, message: Identity, emoji: &str) -> Result<(), Failure> {
        let emoji = parse_emoji(emoji).map_err(invalid)?;
        let add = true;
        self.request_feature(React::new(message, emoji, add)).await.map(drop)
    }

    /// Removes this account's reaction with this emoji from a message, if there is one.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn remove_reaction(&self, message: Identity, emoji: &str) -> Result<(), Failure> {
        let emoji = parse_emoji(emoji).map_err(invalid)?;
        let add = false;
        self.request_feature(React::new(message, emoji, add)).await.map(drop)
    }

    /// Removes everyone's reactions with this emoji from a message.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn clear_reaction(&self, message: Identity, emoji: &str) -> Result<(), Failure> {
        let emoji = parse_emoji(emoji).map_err(invalid)?;
        self.request_feature(ClearReaction::new(message, emoji)).await.map(drop)
    }

    /// Shows for five seconds that this account is typing in a room or an existing direct
    /// conversation. To show it for longer, call this every three seconds.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn start_typing(&self, conversation: &Target) -> Result<(), Failure> {
        let room = self.conversation_id(conversation).await?;
        self.request_feature(StartTyping::new(room)).await.map(drop)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emoji_and_names_have_one_form() {
        for heart in ["\u{2764}", "\u{2764}\u{fe0f}", ":heart:", ":Heart:", "heart"] {
            assert_eq!(parse_emoji(heart).unwrap(), "\u{2764}\u{fe0f}", "{heart}");
        }
        assert_eq!(parse_emoji(":+1:").unwrap(), "👍");
        assert_eq!(parse_emoji("👍🏽").unwrap(), "👍🏽");
        for wrong in ["", ":", "::", ":no_such_name:", "👍👍", "👍 "] {
            assert!(parse_emoji(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn servers_accept_every_known_emoji() {
        for emoji in emojis::iter() {
            assert_eq!(check_emoji(emoji.as_str()), Ok(()), "{}", emoji.name());
        }
    }
}
