//! Handles room mentions: `@channel`, `@all` and `@everyone`, which notify all members of a room,
//! and `@here`, which notifies those who are online.
//!
//! [`RoomMentionRules`] knows where the user may use them. It offers them as completions, and warns
//! before a draft notifies many people. If a member has one of these names as their nickname, the
//! name mentions that member instead. The functions at the end help to highlight mentions in the
//! timeline.

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::flags::RoomMentionRule;
use chatty_protocol::id::RoomId;
use chatty_protocol::types::attention::RoomMention;

use crate::commands::attention::AttentionCommand;
use crate::commands::grammar::ParsedInput;
use crate::commands::messages::MessageCommand;
use crate::conversations::state::Conversation;
use crate::conversations::{CONVERSATIONS_MAX, Conversations};
use crate::model::{ConversationId, TextSpan};
use crate::tr;

/// In a room with more members than this, the user must confirm a mention of everyone.
const UNCONFIRMED_MEMBERS_MAX: u32 = 20;

/// Who may use room mentions in each room, as reported by the server.
#[derive(Clone, Debug, Default)]
pub(crate) struct RoomMentionRules {
    /// The rooms in which only moderators may use them, up to [`CONVERSATIONS_MAX`].
    restricted: Vec<RoomId>,
}

impl RoomMentionRules {
    pub(crate) fn on_rule(&mut self, rule: RoomMentionRule) {
        self.restricted.retain(|room| *room != rule.room);
        if rule.is_restricted && self.restricted.len() < CONVERSATIONS_MAX {
            self.restricted.push(rule.room);
        }
    }

    /// Whether only moderators may use room mentions in this conversation.
    pub(crate) fn is_restricted(&self, conv: ConversationId) -> bool {
        matches!(conv, ConversationId::Room(room) if self.restricted.contains(&room))
    }

    /// The state of `conv`, if it is a listed room in which the user may use room mentions.
    fn mentionable_room<'a>(
        &self,
        conv: ConversationId,
        conversations: &'a Conversations,
    ) -> Option<&'a Conversation> {
        if !matches!(conv, ConversationId::Room(_)) {
            return None;
        }

        let room = conversations.get(&conv)?;
        let is_moderator = room.rank.is_some_and(|rank| rank >= Rank::Op);
        let is_allowed = is_moderator || !self.is_restricted(conv);
        is_allowed.then_some(room)
    }

    /// The room mentions that complete the last word of `before`, which is the text before the
    /// cursor.
    pub(crate) fn complete(&self, before: &str, conversations: &Conversations) -> Vec<String> {
        let word = before.rsplit(char::is_whitespace).next().unwrap_or_default().to_lowercase();
        if word.is_empty() {
            return Vec::new();
        }

        let active = conversations.active_id();
        let Some(room) = active.and_then(|conv| self.mentionable_room(conv, conversations)) else {
            return Vec::new();
        };

        ["@channel", "@here"]
            .into_iter()
            .filter(|mention| mention.starts_with(&word))
            .filter(|mention| !has_member(room, mention.trim_start_matches('@')))
            .map(str::to_owned)
            .collect()
    }

    /// The warning that the user must confirm before `input` is sent, if its text has a room
    /// mention that may notify many people.
    pub(crate) fn warning(
        &self,
        active: ConversationId,
        input: ParsedInput,
        conversations: &Conversations,
    ) -> Option<String> {
        let (conv, text) = match input {
            ParsedInput::Text(text)
            | ParsedInput::Marked(_, text)
            | ParsedInput::Message(MessageCommand::Reply { text, .. })
            | ParsedInput::Attention(AttentionCommand::Urgent(text)) => (active, text),
            // `/msg #tea TEXT` sends to another room than the active one.
            ParsedInput::In(room_name, text) => (conversations.room_named(&room_name), text),
            _ => return None,
        };

        let room = self.mentionable_room(conv, conversations)?;
        let mention = RoomMention::find(&text, |name| has_member(room, name))?;
        let name = &room.name;

        // Only the active room's members are kept up to date, so any other room may be large.
        if conv != active {
            return Some(tr!("view-notifies-everyone", "This notifies everyone in {name}.", name));
        }

        let members = &room.members;
        if members.total <= UNCONFIRMED_MEMBERS_MAX {
            return None;
        }

        Some(match mention {
            RoomMention::Here => tr!(
                "view-notifies-online",
                "This notifies everyone in {name} who is online: {online} of {total} members.",
                name,
                online = members.online,
                total = members.total
            ),
            _ => tr!(
                "view-notifies-members",
                "This notifies all {count} members of {name}.",
                count = members.total,
                name
            ),
        })
    }
}

fn has_member(room: &Conversation, nick: &str) -> bool {
    room.members.people.iter().any(|member| member.nick.eq_ignore_ascii_case(nick))
}

/// The words that mention the whole room after an `@`, such as `channel`. Any that a member has as
/// their nickname is left out.
pub(crate) fn room_names(room: &Conversation) -> impl Iterator<Item = &'static str> {
    RoomMention::NAMES.into_iter().map(|(name, _)| name).filter(|name| !has_member(room, name))
}

/// Turns each highlighted word for which `stays` returns `false` into plain text, also in nested
/// spans. Returns whether any highlight is left.
pub(crate) fn retain_highlights(spans: &mut Vec<TextSpan>, stays: &dyn Fn(&str) -> bool) -> bool {
    let mut has_highlight = false;
    for mut span in std::mem::take(spans) {
        match &mut span {
            TextSpan::Highlight(word) if stays(word) => has_highlight = true,
            TextSpan::Highlight(word) => span = TextSpan::Text(std::mem::take(word)),
            TextSpan::Bold(inner)
            | TextSpan::Italic(inner)
            | TextSpan::Strikethrough(inner)
            | TextSpan::BlockQuote(inner)
            | TextSpan::LabelledLink { label: inner, .. } => {
                has_highlight |= retain_highlights(inner, stays);
            }
            TextSpan::Table { rows, .. } => {
                for cell in rows.iter_mut().flatten() {
                    has_highlight |= retain_highlights(cell, stays);
                }
            }
            TextSpan::List { items, .. } => {
                for item in items.iter_mut() {
                    has_highlight |= retain_highlights(item, stays);
                }
            }
            _ => {}
        }

        // A removed highlight may leave plain texts side by side, so merge them.
        match (spans.last_mut(), span) {
            (Some(TextSpan::Text(text)), TextSpan::Text(more)) => text.push_str(&more),
            (_, span) => spans.push(span),
        }
    }
    has_highlight
}
