//! The commands `new`, `rename` and `delete`, which create, rename and delete a room.
//!
//! Sending to a room that doesn't exist also creates it. `send` and `upload` then print
//! [`new_room_warning`], because the name may be a typo.

use std::io::IsTerminal as _;

use chatty_client::{Chat, Target, sanitize};
use chatty_protocol::types::strings::name::fold;
use chatty_view::commands::nearest::nearest;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::{CommandContext, require_room};
use crate::output::json::DoneObject;
use crate::output::printer;

/// Runs `new`, which creates a room.
pub async fn create(context: &CommandContext, room: &str, is_private: bool) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;

    // A server doesn't refuse a founder who creates their room again, because that may be a retry.
    // The lookup also finds a room by a former name, which is free to take.
    let found = chat.find_room(room).await;
    let is_existing = matches!(&found, Ok(Some(current)) if fold(current) == fold(room));

    let room = &if is_private {
        // The room gets a suffix if another one has taken the name at the same moment.
        chat.group(Some(room), &[]).await?
    } else {
        chat.make_room(room).await?;
        room.to_owned()
    };

    let object = DoneObject { kind: "made", room: Some(room.as_str()), ..Default::default() };
    if is_existing {
        printer::note(&format!("{room} already exists, so nothing was created"));
        return context.out.print_json(&object);
    }
    context.out.print(&object, |_| format!("created {}", sanitize::one_line(room)))
}

/// Gives a room a new name.
pub async fn rename(context: &CommandContext, room: &str, new_name: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let old_name = &require_room(chat, room).await?;
    chat.rename_room(old_name, new_name).await?;

    let object = DoneObject {
        kind: "renamed",
        room: Some(new_name),
        before: Some(old_name.as_str()),
        ..Default::default()
    };
    context.out.print(&object, |_| {
        format!("renamed {} to {}", sanitize::one_line(old_name), sanitize::one_line(new_name))
    })
}

/// Deletes a room and all its messages.
pub async fn delete(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;

    // `room_of_cluster` searches all rooms, including those that are hidden from the user. It works
    // only for the owner and administrators, so anyone else gets the ordinary lookup.
    let room = &match chat.room_of_cluster(room).await {
        Some(listed) => listed.name,
        None => require_room(chat, room).await?,
    };
    chat.delete_room(room).await?;

    let object = DoneObject { kind: "deleted", room: Some(room), ..Default::default() };
    context.out.print(&object, |_| format!("deleted {}", sanitize::one_line(room)))
}

/// Returns a warning if sending to `to` would create a room, and standard error is a terminal. Call
/// this before sending the message.
pub async fn new_room_warning(chat: &Chat, to: &Target) -> Option<String> {
    let Target::Room(room) = to else { return None };
    if !std::io::stderr().is_terminal() {
        return None;
    }
    // A failed lookup gives no warning.
    let is_missing = matches!(chat.find_room(room).await, Ok(None));
    if !is_missing {
        return None;
    }

    // Suggest a room with a similar name. If listing the rooms fails, only the suggestion is lost.
    // The list may already include the new room, so skip its name. `fold` ignores case.
    let rooms = chat.rooms().await.unwrap_or_default();
    let names = rooms.iter().map(|listed| listed.name.as_str());
    let others = names.filter(|name| fold(name) != fold(room));
    let suggestion = match nearest(room, others) {
        Some(similar) => format!(" Did you mean {similar}?"),
        None => String::new(),
    };
    let quoted = shell_quote(room);
    Some(format!("{room} is a new room.{suggestion} To undo: `chatty delete {quoted}`"))
}

/// Quotes a name, if necessary, so that the user can paste it into a shell command.
pub fn shell_quote(name: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | '@');
    if name.chars().all(is_plain) {
        return name.to_owned();
    }
    // A single quote can't be escaped inside single quotes. Close them, add `\'`, and reopen them.
    format!("'{}'", name.replace('\'', r"'\''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_shell_metacharacters_are_quoted() {
        let quoted = ["tea-2", "thé", "a;b", "it's"].map(shell_quote);
        assert_eq!(quoted, ["tea-2", "thé", "'a;b'", r"'it'\''s'"]);
    }
}
