//! Annotations: the log events that edit, delete or react to a message.
//!
//! An annotation is a [`Change`] that writes no register. Its effect is stored with its message, on
//! disk only, and is erased with it. It names the message's identity, never its position, and may
//! arrive before the message.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::types::event::{Change, Event, Identity, Merge};
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::message::{
    Annotations, MessageAction, MessageRef, MessageUpdate, SECOND_UPDATE, UPDATE, UpdateCause,
};
use crate::types::note::MessageNote;
use crate::types::time::Key;

/// The feature number of annotations.
pub const ANNOTATION: u16 = 23;
/// The feature number of the registers that delete an account with its messages and reactions. They
/// are in the cluster's room, about the account, and the first write wins.
pub const ERASED_ACCOUNT: u16 = 25;

/// The maximum length of a reaction in bytes. The longest emoji has 35.
pub const EMOJI_BYTES_MAX: usize = 48;

/// The value of an annotation's change, which is about the message's ID.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Annotation {
    /// The message's sender.
    pub author: AccountId,
    /// In a direct conversation, the user other than the actor. The conversation then still exists
    /// when all its messages are erased.
    pub peer: Option<AccountId>,
    /// The access changes that a server must know before it shows this, as for a message.
    pub access: Vec<EventId>,
    /// What it does.
    pub kind: AnnotationKind,
}

/// What an annotation does. The order of the variants is stored on disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AnnotationKind {
    /// Replaces the text. The edit with the greatest ID wins, whenever it was accepted.
    Edit {
        /// The new text.
        text: String,
        /// Random bytes, as in a message.
        salt: [u8; 16],
    },
    /// Deletes the message permanently.
    Tombstone {
        /// The root of the message's thread, if it is a reply.
        root: Option<MessageRef>,
    },
    /// Adds or removes a reaction. For each user and emoji, the greatest ID wins.
    Reaction {
        /// The emoji.
        emoji: String,
        /// Whether it is added.
        added: bool,
    },
}

impl Annotation {
    /// The change that stores it.
    pub fn to_change(&self, nick: String, message: Mid) -> Change {
        let value = crate::types::to_bytes(self);
        Change { nick, feature: ANNOTATION, about: message.bits(), merge: Merge::Last, value }
    }
}

impl Event {
    /// Decodes an annotation event into the annotated message, the actor's name and the annotation.
    pub fn annotation(&self) -> Option<(Identity, String, Annotation)> {
        if self.kind != Change::KIND || Change::feature_of(&self.body) != ANNOTATION {
            return None;
        }
        let change = self.change()?;
        let annotation: Annotation = postcard::from_bytes(&change.value).ok()?;
        let message = MessageRef::new(annotation.author, Mid::new(change.about));
        Some((message.in_room(self.room), change.nick, annotation))
    }

    /// The updates that an annotation or a reply with this key causes. They have no annotations yet.
    #[doc(hidden)]
    pub fn updates(&self, key: Key) -> Vec<Arc<Self>> {
        let Some((message, nick, Annotation { access, kind, .. })) = self.annotation() else {
            let Some(reply) = self.details().reply else { return Vec::new() };
            return vec![self.root_update(reply.root, self.trailing_fields().access, key)];
        };

        let (action, root) = match kind {
            AnnotationKind::Edit { .. } => (Some(MessageAction::Edited), None),
            AnnotationKind::Tombstone { root } => (Some(MessageAction::Deleted), root),
            // Notes, such as votes, are stored as reactions but not reported as such.
            AnnotationKind::Reaction { emoji, .. } if MessageNote::is_name(&emoji) => (None, None),
            AnnotationKind::Reaction { emoji, added } => {
                (Some(MessageAction::Reacted { emoji, added }), None)
            }
        };

        let root_update = root.map(|root| self.root_update(root, access.clone(), key));

        let account = self.actor;
        let mid = self.mid;
        let time_ms = self.wall_ms;
        let cause = action.map(|action| UpdateCause { account, nick, mid, time_ms, action });
        let update = MessageUpdate { message, annotations: Annotations::default(), cause, access };
        root_update.into_iter().chain([update.to_event(UPDATE, key)]).collect()
    }

    /// The update for the first message of a thread, whose number of replies this event changes.
    fn root_update(&self, root: MessageRef, access: Vec<EventId>, key: Key) -> Arc<Self> {
        let update = MessageUpdate::new(root.in_room(self.room), Annotations::default());
        MessageUpdate { access, ..update }.to_event(SECOND_UPDATE, key)
    }
}

/// Checks that a reaction is one emoji (Unicode Technical Standard #51). It goes by Unicode blocks,
/// so that emoji newer than this program work.
///
/// # Errors
/// The reaction is not one emoji. The error is a sentence for the user.
pub fn check_emoji(emoji: &str) -> Result<(), String> {
    const JOINER: char = '\u{200d}';
    if emoji.len() <= EMOJI_BYTES_MAX && emoji.split(JOINER).all(is_emoji_element) {
        return Ok(());
    }
    Err("a reaction must be one emoji, such as 👍".into())
}

/// Whether this part of an emoji is one picture, keycap or flag, with any modifiers.
fn is_emoji_element(element: &str) -> bool {
    const KEYCAP: char = '\u{20e3}';
    let mut chars = element.chars();
    let Some(first) = chars.next() else { return false };
    let rest: Vec<char> = chars.filter(|c| !is_modifier(*c)).collect();

    match rest.as_slice() {
        [] => is_picture(first),
        [KEYCAP] => matches!(first, '0'..='9' | '#' | '*'),
        [second] => is_flag_letter(first) && is_flag_letter(*second),
        _ => false,
    }
}

/// Whether a character is a regional indicator. Two of them make a country's flag.
const fn is_flag_letter(c: char) -> bool {
    matches!(c, '\u{1f1e6}'..='\u{1f1ff}')
}

/// Whether a character is the emoji variation selector, a skin tone or a tag.
const fn is_modifier(c: char) -> bool {
    matches!(c, '\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}' | '\u{e0020}'..='\u{e007f}')
}

const fn is_picture(c: char) -> bool {
    matches!(c,
        '©' | '®' | '‼' | '⁉' | '™' | 'ℹ' | 'Ⓜ' | '⤴' | '⤵' | '〰' | '〽' | '㊗' | '㊙'
        | '↔'..='↪' | '⌚'..='⏿' | '▪'..='➿' | '⬅'..='⭕' | '\u{1f000}'..='\u{1faff}')
}

/// The maximum length of a custom emoji's name.
pub const EMOJI_NAME_BYTES_MAX: usize = 32;

/// Whether a custom emoji can have this name. It needs a letter, so that a time such as 10:30:00 stays text.
pub fn is_emoji_name(name: &str) -> bool {
    name.len() <= EMOJI_NAME_BYTES_MAX
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
        && name.bytes().any(|byte| byte.is_ascii_lowercase())
}

/// The name in a custom emoji's `:name:`.
pub fn custom_emoji_name(text: &str) -> Option<&str> {
    text.strip_prefix(':')?.strip_suffix(':').filter(|name| is_emoji_name(name))
}

/// Like [`check_emoji`], but also accepts the form of a custom emoji.
///
/// # Errors
/// The reaction is not one emoji. The error is a sentence for the user.
pub fn check_reaction(reaction: &str) -> Result<(), String> {
    if custom_emoji_name(reaction).is_some() { Ok(()) } else { check_emoji(reaction) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reaction_is_one_emoji() {
        for emoji in ["👍", "👍🏽", "❤️", "❤", "🇯🇵", "1️⃣", "👩🏻‍❤️‍💋‍👨🏼", "🏴󠁧󠁢󠁳󠁣󠁴󠁿", "⚓"]
        {
            assert_eq!(check_emoji(emoji), Ok(()), "{emoji}");
        }
        for other in ["", "a", "1", "👍👍", "👍 ", "👍\n", "\u{200d}", "<b>", "\u{202e}👍", "東"]
        {
            assert!(check_emoji(other).is_err(), "{other:?}");
        }
    }
}
