//! The bytes of messages, edits and updates. `docs/reference/protocol.md` describes them.
//!
//! Each format has added its fields where the one before stops reading. From format 7 on, a new field is an extension.

use std::mem::take;

use serde::{Deserialize, Serialize};

use super::{Annotations, Edit, MessageDetails, MessageUpdate, UpdateCause};
use crate::types::annotation::{Annotation, AnnotationKind};
use crate::types::attention::{Attention, GroupMention};
use crate::types::button::Button;
use crate::types::content::Kind;
use crate::types::event::{Body, Direct, Event, Identity, Msg, TrailingFields};
use crate::types::extension::Extensions;
use crate::types::id::{AccountId, EventId};
use crate::types::mentioned::MentionedUsers;
use crate::types::note::Notes;
use crate::types::{to_bytes, trailing};

/// Precedes the tags. No file starts with it, because a file's name is never empty.
const TAGS_START: u8 = 0;
/// Follows the tags. No UTF-8 text contains it.
const TAGS_END: u8 = 0xff;

/// What follows the attention of a message.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct MessageTrailer {
    mentioned: MentionedUsers,
    buttons: Vec<Button>,
    groups: Vec<GroupMention>,
    notes: Option<Notes>,
    #[serde(deserialize_with = "trailing", skip_serializing_if = "Extensions::is_empty")]
    extensions: Extensions,
}

/// What follows the annotation of an edit.
#[doc(hidden)]
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EditTrailer {
    pub mentioned: MentionedUsers,
    pub buttons: Vec<Button>,
    #[serde(deserialize_with = "trailing", skip_serializing_if = "Extensions::is_empty")]
    pub extensions: Extensions,
}

impl EditTrailer {
    /// Its bytes. It leaves out the layout, and then the names, if it would otherwise take `space` bytes or more.
    pub fn encode(mut self, space: usize) -> Vec<u8> {
        if to_bytes(&self).len() >= space {
            self.extensions.remove_layout();
        }
        if to_bytes(&self).len() >= space {
            self.mentioned = MentionedUsers::UNRECORDED;
        }
        if is_default(&self) { Vec::new() } else { to_bytes(&self) }
    }
}

/// What follows an update. All but the notes belong to its edit.
#[derive(Default, PartialEq, Serialize, Deserialize)]
struct UpdateTrailer {
    mentioned: MentionedUsers,
    buttons: Vec<Button>,
    notes: Notes,
    #[serde(deserialize_with = "trailing", skip_serializing_if = "Extensions::is_empty")]
    extensions: Extensions,
}

#[derive(Serialize, Deserialize)]
pub(super) struct EncodedUpdate {
    message: Identity,
    annotations: Annotations,
    cause: Option<UpdateCause>,
    access: Vec<EventId>,
    #[serde(deserialize_with = "trailing", skip_serializing_if = "is_default")]
    trailer: UpdateTrailer,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

impl From<MessageUpdate> for EncodedUpdate {
    fn from(MessageUpdate { message, mut annotations, cause, access }: MessageUpdate) -> Self {
        let mut trailer =
            UpdateTrailer { notes: take(&mut annotations.notes), ..UpdateTrailer::default() };
        if let Some(edit) = &mut annotations.edit {
            trailer.mentioned = take(&mut edit.mentioned);
            trailer.buttons = take(&mut edit.buttons);
            trailer.extensions = take(&mut edit.extensions);
        }
        Self { message, annotations, cause, access, trailer }
    }
}

impl From<EncodedUpdate> for MessageUpdate {
    fn from(encoded: EncodedUpdate) -> Self {
        let EncodedUpdate { message, mut annotations, cause, access, trailer } = encoded;
        if let Some(edit) = &mut annotations.edit {
            edit.mentioned = trailer.mentioned;
            edit.buttons = trailer.buttons;
            edit.extensions = trailer.extensions;
        }
        annotations.notes = trailer.notes;
        Self { message, annotations, cause, access }
    }
}

impl MessageDetails {
    /// The bytes of a whole message: its body, followed by `besides` and these details.
    pub fn encode_after(&self, body: &Body, trailing_fields: &TrailingFields) -> Vec<u8> {
        let TrailingFields { mentions, access, manner } = trailing_fields;
        // Serializing plain data into a vector cannot fail.
        let mut bytes = postcard::to_extend(&(mentions, access, manner, self), body.encode())
            .unwrap_or_default();
        bytes.extend(self.file.iter().flat_map(to_bytes));

        let notes = self.annotations.as_ref().map(|annotations| annotations.notes.clone());
        let trailer = MessageTrailer {
            mentioned: self.mentioned.clone(),
            buttons: self.buttons.clone(),
            groups: self.attention.groups.clone(),
            notes: notes.filter(|notes| !is_default(notes)),
            extensions: self.extensions.clone(),
        };
        let has_trailer = !is_default(&trailer);
        let has_attention = has_trailer || !is_default(&self.attention);
        if has_attention || !self.tags.is_empty() {
            bytes.push(TAGS_START);
            bytes.extend_from_slice(self.tags.as_bytes());
        }
        if has_attention {
            bytes.push(TAGS_END);
            bytes.extend(to_bytes(&self.attention));
        }
        if has_trailer {
            bytes.extend(to_bytes(&trailer));
        }
        bytes
    }

    /// Reads the tags, and all that follows them.
    fn decode_additions(&mut self, bytes: &[u8]) {
        let mut parts = bytes.splitn(2, |byte| *byte == TAGS_END);
        self.tags.push_str(str::from_utf8(parts.next().unwrap_or_default()).unwrap_or_default());
        let (attention, rest) =
            postcard::take_from_bytes(parts.next().unwrap_or_default()).unwrap_or_default();
        let trailer: MessageTrailer = postcard::from_bytes(rest).unwrap_or_default();
        self.attention = Attention { groups: trailer.groups, ..attention };
        self.mentioned = trailer.mentioned;
        self.buttons = trailer.buttons;
        self.extensions = trailer.extensions;
        if let Some(annotations) = &mut self.annotations {
            annotations.notes = trailer.notes.unwrap_or_default();
        }
    }
}

impl Event {
    /// A message's text and the bytes that follow its body.
    fn text_and_rest(&self) -> Option<(&str, &[u8])> {
        match self.kind {
            Msg::KIND => postcard::take_from_bytes::<(&str, &str)>(&self.body)
                .map(|((_, text), rest)| (text, rest))
                .ok(),
            Direct::KIND => postcard::take_from_bytes::<(&str, AccountId, &str, &str)>(&self.body)
                .map(|((.., text), rest)| (text, rest))
                .ok(),
            _ => None,
        }
    }

    /// A message's text. `None` for other kinds.
    pub fn text(&self) -> Option<&str> {
        self.text_and_rest().map(|(text, _)| text)
    }

    /// The optional trailing fields of a message. Empty for other kinds.
    pub fn trailing_fields(&self) -> TrailingFields {
        self.text_and_rest()
            .map_or_else(TrailingFields::default, |(_, rest)| TrailingFields::decode(rest))
    }

    #[doc(hidden)]
    pub fn besides(&self) -> TrailingFields {
        self.trailing_fields()
    }

    /// What a message replies to, and its current state. Empty for other kinds.
    pub fn details(&self) -> MessageDetails {
        type Trailing = (Vec<AccountId>, Vec<EventId>, u32, MessageDetails);
        let Some((text, rest)) = self.text_and_rest() else { return MessageDetails::default() };
        let ((.., mut details), mut rest) =
            postcard::take_from_bytes::<Trailing>(rest).unwrap_or_default();
        if rest.first().is_some_and(|first| *first != TAGS_START) {
            (details.file, rest) = postcard::take_from_bytes(rest)
                .map_or((None, &[][..]), |(file, rest)| (Some(file), rest));
        }

        if let [TAGS_START, additions @ ..] = rest {
            details.decode_additions(additions);
        }

        let text = details.caption(text);
        if let Some(Annotations { edit: Some(edit), .. }) = &mut details.annotations {
            text.clone_into(&mut edit.text);
            edit.mentioned.clone_from(&details.mentioned);
            edit.buttons.clone_from(&details.buttons);
            edit.extensions = details.extensions.content();
        }
        details
    }

    /// The edit that an annotation stores.
    #[doc(hidden)]
    pub fn edit(&self) -> Option<Edit> {
        let value = self.change()?.value;
        let (annotation, rest) = postcard::take_from_bytes::<Annotation>(&value).ok()?;
        let AnnotationKind::Edit { text, .. } = annotation.kind else { return None };
        let EditTrailer { mentioned, buttons, extensions } =
            postcard::from_bytes(rest).unwrap_or_default();
        let is_automatic = extensions.is_streamed() || extensions.mark() == Some(Kind::Alert);
        let time_ms = if is_automatic { 0 } else { self.wall_ms };
        Some(Edit { mid: self.mid, time_ms, text, mentioned, buttons, extensions })
    }
}
