//! Asks for confirmation before a command that can't be undone, or a text that becomes many messages.
//!
//! The question appears in the timeline and the draft stays in the composer, so every front end gets it. Submitting the
//! same draft again confirms; changing it cancels.

use chatty_core::chat::features::room::policy::Door;
use chatty_core::event::Rank;

use crate::account::user_commands::AccountCommand;
use crate::commands::grammar::{ParsedInput, parse};
use crate::commands::messages::MessageCommand;
use crate::commands::moderation::{ModerationCommand, RoomSetting};
use crate::conversations::sending::message_count;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::messages::composer::Mode;
use crate::model::{ConversationId, EntryKind, HistoryState};
use crate::view::{PAGE, View};

/// The most messages that one text becomes without a question.
const UNCONFIRMED_MESSAGES_MAX: usize = 3;

/// A warning, if the command can't be undone.
pub fn irreversible(command: &ParsedInput) -> Option<String> {
    let effect = match command {
        ParsedInput::Delete(room) => format!("This deletes {room} and all its messages"),
        ParsedInput::Message(MessageCommand::Delete { .. }) => {
            "This deletes the message for everyone".to_owned()
        }
        ParsedInput::Moderation(ModerationCommand::Transfer(nick)) => {
            format!("This makes {nick} the founder of this room instead of you")
        }
        ParsedInput::Moderation(ModerationCommand::Room(Some(RoomSetting::Join(Door::Open)))) => {
            "This lets everyone read this room, including its earlier messages".to_owned()
        }
        ParsedInput::Account(AccountCommand::ClusterRole(nick, Rank::Founder)) => {
            format!("This transfers ownership of the cluster to {nick}")
        }
        ParsedInput::Account(AccountCommand::Delete(deletion)) => deletion.effect(),
        ParsedInput::Account(AccountCommand::FreeName(nick)) => {
            format!("This lets anyone take the name {nick}")
        }
        _ => return None,
    };
    Some(format!("{effect}. You can't undo it."))
}

impl View {
    /// Whether the user has been asked to confirm the draft by submitting it again.
    pub fn is_confirming(&self) -> bool {
        self.active.and_then(|id| self.conversations.get(&id)).is_some_and(|it| it.is_confirming)
    }
}

/// Submits the draft, or asks for confirmation first.
pub(crate) fn submit(view: &mut View) {
    if let Some(active) = view.active
        && view.awaits().is_none()
        && !matches!(view.composer_mode(), Some(Mode::Edit(_)))
        && let Some(warning) = warning(view, active)
        && !is_confirmed(view, active)
    {
        let question =
            format!("{warning} Press Enter again to confirm, or clear the text to cancel.");
        return view.show_note(active, EntryKind::Error, question);
    }
    view.submit_draft();
}

/// Whether the user has been asked about this draft already. If not, it records that they are asked now.
fn is_confirmed(view: &mut View, active: ConversationId) -> bool {
    // A message that arrives after the question can change which one the same command deletes.
    let deleted = match parse(view.draft()) {
        ParsedInput::Message(MessageCommand::Delete { words }) => {
            view.message_to_delete(active, &words).and_then(|entry| entry.message())
        }
        _ => None,
    };
    let Some(conversation) = view.conversations.get_mut(&active) else { return true };
    let is_same = std::mem::replace(&mut conversation.confirming_deletion, deleted) == deleted;
    std::mem::replace(&mut conversation.is_confirming, true) && is_same
}

fn warning(view: &View, active: ConversationId) -> Option<String> {
    let conversation = |id| view.conversations.get(&id);
    match parse(view.draft()) {
        ParsedInput::Text(text)
        | ParsedInput::Marked(_, text)
        | ParsedInput::In(_, text)
        | ParsedInput::Message(MessageCommand::Reply { text, .. })
        | ParsedInput::Person(_, Some(text)) => {
            let count = message_count(&text).filter(|count| *count > UNCONFIRMED_MESSAGES_MAX)?;
            Some(format!(
                "This text is {} KB and will be sent as {count} messages.",
                text.len() / 1000
            ))
        }
        // The question does not repeat the text, which would then outlive the message.
        ParsedInput::Message(MessageCommand::Delete { words }) => {
            let author = view.author_of(view.message_to_delete(active, &words)?)?;
            let whose = if author.is_me { "your".to_owned() } else { format!("{}'s", author.nick) };
            let which = if words.is_empty() { "" } else { " with that text" };
            Some(format!(
                "This deletes {whose} last message{which} for everyone. You can't undo it."
            ))
        }
        ParsedInput::Delete(name)
            if conversation(view.room_named(&name)).is_some_and(is_unused) =>
        {
            None
        }
        ParsedInput::Moderation(ModerationCommand::Room(_)) if view.is_public(active) => None,
        // These fail outside a room.
        ParsedInput::Moderation(_) if matches!(active, ConversationId::Person(_)) => None,
        command => irreversible(&command),
    }
}

/// Whether a room is known to have no messages and no other members, like one that a typo has just created.
fn is_unused(room: &Conversation) -> bool {
    let is_message =
        |kind| matches!(kind, EntryKind::Message | EntryKind::Emote | EntryKind::Notice);
    let messages = room.lines.window(PAGE as usize, None, |entry| is_message(entry.kind));
    room.status == ConversationStatus::Open
        && room.members.total <= 1
        && messages.lines.is_empty()
        && messages.older == HistoryState::Complete
}
