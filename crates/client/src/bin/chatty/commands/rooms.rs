//! The subcommands that create, rename and delete a room, and the warning that `send` and `upload`
//! print when they create one.

use std::io::IsTerminal as _;

use chatty_client::{Chat, Target, sanitize};
use chatty_protocol::types::strings::name::fold;
use chatty_view::commands::nearest::nearest;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::{CommandContext, require_room};
use crate::output::json::DoneObject;

pub async fn create(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    chat.make_room(room).await?;
    let object = DoneObject { kind: "made", room: Some(room), ..Default::default() };
    context.out.print(&object, |_| format!("created {}", sanitize::one_line(room)))
}

pub async fn rename(context: &CommandContext, room: &str, new: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let before = &require_room(chat, room).await?;
    chat.rename_room(before, new).await?;

    let object = DoneObject {
        kind: "renamed",
        room: Some(new),
        before: Some(before.as_str()),
        ..Default::default()
    };
    let before = sanitize::one_line(before);
    context.out.print(&object, |_| format!("renamed {before} to {}", sanitize::one_line(new)))
}

pub async fn delete(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;

    // The owner and administrators can also find rooms that are hidden from them.
    let room = &match chat.room_of_cluster(room).await {
        Some(listed) => listed.name,
        None => require_room(chat, room).await?,
    };
    chat.delete_room(room).await?;

    let object = DoneObject { kind: "deleted", room: Some(room), ..Default::default() };
    context.out.print(&object, |_| format!("deleted {}", sanitize::one_line(room)))
}

/// The warning for a user at a terminal who sends to a room that doesn't exist yet, since the name
/// may be a typo. Call this before sending the message.
pub async fn new_room_warning(chat: &Chat, to: &Target) -> Option<String> {
    let Target::Room(room) = to else { return None };
    let has_reader = std::io::stderr().is_terminal();
    if !has_reader || !matches!(chat.find_room(room).await, Ok(None)) {
        return None;
    }

    // Without the list, only the suggestion is lost. The list may already include the new room.
    let rooms = chat.rooms().await.unwrap_or_default();
    let others =
        rooms.iter().map(|room| room.name.as_str()).filter(|name| fold(name) != fold(room));
    let suggestion = match nearest(room, others) {
        Some(similar) => format!(" Did you mean {similar}?"),
        None => String::new(),
    };
    let quoted = shell_quote(room);
    Some(format!("{room} is a new room.{suggestion} To undo: `chatty delete {quoted}`"))
}

/// Quotes a name for a shell.
pub fn shell_quote(name: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | '@');
    if name.chars().all(is_plain) {
        return name.to_owned();
    }
    format!("'{}'", name.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_shell_metacharacters_are_quoted() {
        let typed = ["tea-2", "thé", "a;b", "it's"].map(shell_quote);
        assert_eq!(typed, ["tea-2", "thé", "'a;b'", r"'it'\''s'"]);
    }
}
