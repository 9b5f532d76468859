//! Mentions of a whole room, with `@channel` or `@here`: who can use them, the warning before they
//! are sent, and their highlighting.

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

/// The rooms in which only moderators can mention everyone, up to [`CONVERSATIONS_MAX`].
#[derive(Clone, Debug, Default)]
pub(crate) struct RoomMentionRules {
    restricted: Vec<RoomId>,
}

impl RoomMentionRules {
    pub(crate) fn on_rule(&mut self, rule: RoomMentionRule) {
        self.restricted.retain(|room| *room != rule.room);
        if rule.is_restricted && self.restricted.len() < CONVERSATIONS_MAX {
            self.restricted.push(rule.room);
        }
    }

    pub(crate) fn is_restricted(&self, conv: ConversationId) -> bool {
        matches!(conv, ConversationId::Room(room) if self.restricted.contains(&room))
    }

    /// The room, if the user can mention everyone in it.
    fn allowing<'a>(
        &self,
        conv: ConversationId,
        conversations: &'a Conversations,
    ) -> Option<&'a Conversation> {
        if !matches!(conv, ConversationId::Room(_)) {
            return None;
        }

        let room = conversations.get(&conv)?;
        let is_allowed = !self.is_restricted(conv) || room.rank >= Some(Rank::Op);
        is_allowed.then_some(room)
    }

    /// The completions of the word before the cursor.
    pub(crate) fn complete(&self, before: &str, conversations: &Conversations) -> Vec<String> {
        let word = before.rsplit(char::is_whitespace).next().unwrap_or_default().to_lowercase();
        let room = conversations.active_id().and_then(|conv| self.allowing(conv, conversations));
        let fits = |name: &&str| {
            !word.is_empty()
                && name.starts_with(&word)
                && room.is_some_and(|room| !has_member(room, &name[1..]))
        };
        ["@channel", "@here"].into_iter().filter(fits).map(str::to_owned).collect()
    }

    /// A warning, if the input notifies many people.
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
            ParsedInput::In(room, text) => (conversations.room_named(&room), text),
            _ => return None,
        };

        let room = self.allowing(conv, conversations)?;
        let mention = RoomMention::find(&text, |name| has_member(room, name))?;
        let name = &room.name;
        let members = &room.members;

        Some(match mention {
            // Only the active room's members are kept up to date.
            _ if conv != active => {
                tr!("view-notifies-everyone", "This notifies everyone in {name}.", name)
            }
            _ if members.total <= UNCONFIRMED_MEMBERS_MAX => return None,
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

/// The names that mention the whole room after `@`, except any that a member has as a nickname.
pub(crate) fn room_names(room: &Conversation) -> impl Iterator<Item = &'static str> {
    RoomMention::NAMES.into_iter().map(|(name, _)| name).filter(|name| !has_member(room, name))
}

/// Turns the highlights for which `stays` is false into plain text. Returns whether any highlights
/// are left.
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

        // Merge adjacent plain texts.
        match (spans.last_mut(), span) {
            (Some(TextSpan::Text(text)), TextSpan::Text(more)) => text.push_str(&more),
            (_, span) => spans.push(span),
        }
    }
    has_highlight
}
