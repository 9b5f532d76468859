//! Asks for confirmation before a command that can't be undone, or a text that becomes many
//! messages.
//!
//! The question appears in the timeline and the draft stays in the composer, so every front end
//! gets it. Submitting the same draft again confirms; changing it cancels.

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
use crate::model::{Author, ConversationId, EntryKind, HistoryState};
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

/// Whether the user has been asked about this draft already. If not, records that they are being
/// asked now.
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
    let was_asked = conversation.is_confirming && conversation.confirming_deletion == deleted;
    conversation.is_confirming = true;
    conversation.confirming_deletion = deleted;
    was_asked
}

/// The warning that the user must confirm before the draft is submitted, if it needs one.
pub(crate) fn warning(
    active: ConversationId,
    composer: &Composer,
    messages: &Messages,
    preferences: &Preferences,
    conversations: &Conversations,
    session: &Session,
) -> Option<String> {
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
        ParsedInput::Message(MessageCommand::Delete { words }) => {
            let entry =
                message_to_delete(active, &words, messages, preferences, conversations, session)?;
            let author = session.author_of(entry)?;
            Some(deletion_warning(&author, &words))
        }
        ParsedInput::Delete(name)
            if conversations.get(&conversations.room_named(&name)).is_some_and(is_unused) =>
        {
            None
        }
        ParsedInput::Moderation(ModerationCommand::Room(_)) if conversations.is_public(active) => {
            None
        }
        ParsedInput::Leave(name) => {
            let id = name.map_or(active, |name| conversations.named(&name));
            leave_warning(id, active, conversations)
        }
        // These fail outside a room.
        ParsedInput::Moderation(_) if matches!(active, ConversationId::Person(_)) => None,
        command => irreversible(&command),
    }
}

/// The warning for `/delete-message WORDS`. It does not quote the message, because the quote would
/// outlive the deletion.
fn deletion_warning(author: &Author, words: &str) -> String {
    let nick = &author.nick;
    match (author.is_me, words.is_empty()) {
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
    }
}

/// The warning for leaving the conversation `id`, if it is a private room that may be lost.
fn leave_warning(
    id: ConversationId,
    active: ConversationId,
    conversations: &Conversations,
) -> Option<String> {
    let room = conversations.get(&id)?;
    if room.join_policy != Door::Invited || conversations.removal_reason(id).is_some() {
        return None;
    }

    // Only the active room's members are kept up to date.
    if id != active {
        return Some(tr!(
            "view-leaves-private-room",
            "{name} is private. Unless a member adds you again, you can never read it again.",
            name = room.name
        ));
    }
    (room.members.total == 1).then(|| last_member_warning(&room.name))
}

/// Whether a room is known to have no messages and no other members, like one that a typo has just
/// created.
fn is_unused(room: &Conversation) -> bool {
    let is_message =
        |kind| matches!(kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice);
    let messages = room.timeline.window(PAGE as usize, None, |entry| is_message(entry.kind));
    room.status == ConversationStatus::Open
        && room.members.total <= 1
        && messages.lines.is_empty()
        && messages.older == HistoryState::Complete
}
