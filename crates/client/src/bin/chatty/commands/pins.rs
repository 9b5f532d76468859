//! The commands for a room's pinned messages: `pin`, `unpin`, and `pins`, which lists them. `join`
//! and `accept` also print the pins, with [`show_on_join`].

use chatty_client::{Chat, sanitize};
use chatty_protocol::client::Failure;
use chatty_protocol::id::Mid;
use chatty_protocol::session::Code;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::messages::{AuthorArg, lookup_error};
use crate::commands::run::{CommandContext, require_room};
use crate::output::json::DoneObject;
use crate::output::printer::{self, Printer};

/// Pins the message with the ID `mid`. If several authors have used that ID, `author` selects one.
pub async fn pin(
    context: &CommandContext,
    room: &str,
    mid: Mid,
    author: &AuthorArg,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.pin_by(room, mid, author.get()).await.map_err(lookup_error)?;
    print_confirmation(context, "pinned", room, mid)
}

/// Unpins the message with the ID `mid`.
pub async fn unpin(context: &CommandContext, room: &str, mid: Mid) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.unpin(room, mid).await?;
    print_confirmation(context, "unpinned", room, mid)
}

/// Prints that a message was pinned or unpinned. `kind` is both the `type` in the JSON and the
/// first word of the text.
fn print_confirmation(
    context: &CommandContext,
    kind: &'static str,
    room: &str,
    mid: Mid,
) -> Result<(), Trouble> {
    let mid = Some(mid.to_string());
    let object = DoneObject { kind, room: Some(room), mid, ..Default::default() };
    context.out.print(&object, |_| format!("{kind} in {}", sanitize::one_line(room)))
}

/// Prints a room's pinned messages.
pub async fn list(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let room = &require_room(chat, room).await?;
    let pins = chat.detailed_pins(room).await?;
    context.out.messages(chat, &pins).await
}

/// Prints a room's pinned messages for a user who has just joined it. A failure to fetch them is
/// reported, but doesn't fail the command.
pub async fn show_on_join(chat: &Chat, out: Printer, room: &str) -> Result<(), Trouble> {
    match chat.detailed_pins(room).await {
        Ok(pins) => out.pinned(chat, &pins).await,
        // An older server doesn't know the request, and has no pins.
        Err(Failure::Refused(Code::Unknown, _)) => Ok(()),
        Err(failure) => {
            printer::print_error(&format!("could not load the pins of {room}: {failure}"));
            Ok(())
        }
    }
}
