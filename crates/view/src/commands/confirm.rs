//! Asks for confirmation before a command that can't be undone, or a text that becomes many messages.
//!
//! The question appears in the timeline and the draft stays in the composer, so every front end gets it. Submitting the
//! same draft again confirms; changing it cancels.

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::policy::Door;

use crate::commands::grammar::{ParsedInput, parse};
use crate::commands::messages::{MessageCommand, message_to_delete};
use crate::commands::moderation::{ModerationCommand, RoomSetting};
use crate::composer::Composer;
use crate::conversations::sending::message_count;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::{Conversations, PAGE};
use crate::messages::Messages;
use crate::model::{ConversationId, EntryKind, HistoryState};
use crate::preferences::Preferences;
use crate::requests::account::AccountCommand;
use crate::session::Session;
use crate::tr;

/// The most messages that one text becomes without a question.
const UNCONFIRMED_MESSAGES_MAX: usize = 3;

/// A warning, if the command can't be undone.
pub fn irreversible(command: &ParsedInput) -> Option<String> {
    let effect = match command {
        ParsedInput::Delete(room) => {
            tr!("view-deletes-room", "This deletes {room} and all its messages", room)
        }
        ParsedInput::Message(MessageCommand::Delete { .. }) => {
            tr!("view-deletes-message", "This deletes the message for everyone")
        }
        ParsedInput::Moderation(ModerationCommand::Transfer(nick)) => {
            tr!(
                "view-transfers-room",
                "This makes {nick} the founder of this room instead of you",
                nick
            )
        }
        ParsedInput::Moderation(ModerationCommand::Room(Some(RoomSetting::Join(Door::Open)))) => {
            tr!(
                "view-makes-room-public",
                "This lets everyone read this room, including its earlier messages"
            )
        }
        ParsedInput::Account(AccountCommand::ClusterRole(nick, Rank::Founder)) => {
            tr!("view-transfers-chat", "This transfers ownership of the cluster to {nick}", nick)
        }
        ParsedInput::Account(AccountCommand::Delete(deletion)) => deletion.effect(),
        ParsedInput::Account(AccountCommand::FreeName(nick)) => {
            tr!("view-releases-name", "This lets anyone take the name {nick}", nick)
        }
        _ => return None,
    };
    Some(tr!("view-irreversible", "{effect}. You can't undo it.", effect))
}

/// The warning for the last member of a private room who is about to leave it.
pub fn last_member_warning(room: &str) -> String {
    tr!(
        "view-last-member",
        "You are the last member of {room}. If you leave, nobody can read it or add you again.",
        room
    )
}

/// Whether the user has been asked about this draft already. If not, it records that they are asked now.
pub(crate) fn is_confirmed(
    active: ConversationId,
    composer: &Composer,
    messages: &Messages,
    preferences: &Preferences,
    conversations: &mut Conversations,
    session: &Session,
) -> bool {
    // A message that arrives after the question can change which one the same command deletes.
    let deleted = match parse(composer.draft(conversations)) {
        ParsedInput::Message(MessageCommand::Delete { words }) => {
            message_to_delete(active, &words, messages, preferences, conversations, session)
                .and_then(|entry| entry.message())
        }
        _ => None,
    };
    let Some(conversation) = conversations.get_mut(&active) else { return true };
    let is_same = std::mem::replace(&mut conversation.confirming_deletion, deleted) == deleted;
    std::mem::replace(&mut conversation.is_confirming, true) && is_same
}

pub(crate) fn warning(
    active: ConversationId,
    composer: &Composer,
    messages: &Messages,
    preferences: &Preferences,
    conversations: &Conversations,
    session: &Session,
) -> Option<String> {
    let conversation = |id| conversations.get(&id);
    match parse(composer.draft(conversations)) {
        ParsedInput::Text(text)
        | ParsedInput::Marked(_, text)
        | ParsedInput::In(_, text)
        | ParsedInput::Message(MessageCommand::Reply { text, .. })
        | ParsedInput::Person(_, Some(text)) => {
            let count = message_count(&text).filter(|count| *count > UNCONFIRMED_MESSAGES_MAX)?;
            Some(tr!(
                "view-long-text",
                "This text is {kilobytes} KB and will be sent as {count} messages.",
                kilobytes = text.len() / 1000,
                count
            ))
        }
        // The question does not repeat the text, which would then outlive the message.
        ParsedInput::Message(MessageCommand::Delete { words }) => {
            let author = session.author_of(message_to_delete(
                active,
                &words,
                messages,
                preferences,
                conversations,
                session,
            )?)?;

            let nick = &author.nick;
            Some(match (author.is_me, words.is_empty()) {
                (true, true) => tr!(
                    "view-deletes-own-last",
                    "This deletes your last message for everyone. You can't undo it."
                ),
                (true, false) => tr!(
                    "view-deletes-own-matching",
                    "This deletes your last message with that text for everyone. You can't undo it."
                ),
                (false, true) => tr!(
                    "view-deletes-their-last",
                    "This deletes {nick}'s last message for everyone. You can't undo it.",
                    nick
                ),
                (false, false) => tr!(
                    "view-deletes-their-matching",
                    "This deletes {nick}'s last message with that text for everyone. You can't undo it.",
                    nick
                ),
            })
        }
        ParsedInput::Delete(name)
            if conversation(conversations.room_named(&name)).is_some_and(is_unused) =>
        {
            None
        }
        ParsedInput::Moderation(ModerationCommand::Room(_)) if conversations.is_public(active) => {
            None
        }
        ParsedInput::Leave(name) => {
            let id = name.map_or(active, |name| conversations.named(&name));
            let room = conversation(id).filter(|room| room.join_policy == Door::Invited)?;
            match room.members.total {
                _ if conversations.removal_reason(id).is_some() => None,
                // Only the active room's members are kept up to date.
                _ if id != active => Some(tr!(
                    "view-leaves-private-room",
                    "{name} is private. Unless a member adds you again, you can never read it again.",
                    name = room.name
                )),
                1 => Some(last_member_warning(&room.name)),
                _ => None,
            }
        }
        // These fail outside a room.
        ParsedInput::Moderation(_) if matches!(active, ConversationId::Person(_)) => None,
        command => irreversible(&command),
    }
}

/// Whether a room is known to have no messages and no other members, like one that a typo has just created.
fn is_unused(room: &Conversation) -> bool {
    let is_message =
        |kind| matches!(kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice);
    let messages = room.timeline.window(PAGE as usize, None, |entry| is_message(entry.kind));
    room.status == ConversationStatus::Open
        && room.members.total <= 1
        && messages.lines.is_empty()
        && messages.older == HistoryState::Complete
}
