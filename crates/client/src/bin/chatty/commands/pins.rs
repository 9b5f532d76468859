//! `pin`, `unpin` and `pins`: a room's pinned messages, which are shown to everyone who joins.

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

pub async fn pin(
    context: &CommandContext,
    room: &str,
    message: Mid,
    author: &AuthorArg,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.pin_by(room, message, author.get()).await.map_err(lookup_error)?;
    confirm(context, "pinned", room, message)
}

pub async fn unpin(context: &CommandContext, room: &str, message: Mid) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.unpin(room, message).await?;
    confirm(context, "unpinned", room, message)
}

fn confirm(
    context: &CommandContext,
    kind: &'static str,
    room: &str,
    message: Mid,
) -> Result<(), Trouble> {
    let mid = Some(message.to_string());
    let object = DoneObject { kind, room: Some(room), mid, ..Default::default() };
    context.out.print(&object, |_| format!("{kind} in {}", sanitize::one_line(room)))
}

pub async fn list(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let room = &require_room(chat, room).await?;
    context.out.messages(chat, &chat.detailed_pins(room).await?).await
}

/// Shows the pinned messages to a user who has joined. Older servers have no pins. Any other
/// failure is reported but doesn't fail the join.
pub async fn show_on_join(chat: &Chat, out: Printer, room: &str) -> Result<(), Trouble> {
    match chat.detailed_pins(room).await {
        Ok(pins) => pins.iter().try_for_each(|message| out.pinned(message)),
        Err(Failure::Refused(Code::Unknown, _)) => Ok(()),
        Err(failure) => {
            printer::print_error(&format!("could not load the pins of {room}: {failure}"));
            Ok(())
        }
    }
}
