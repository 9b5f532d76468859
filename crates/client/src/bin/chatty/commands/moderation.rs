//! The commands that control who can join a room and post in it: `ban`, `unban`, `quiet`,
//! `unquiet`, `add`, `transfer`, `room` and `group`. `room_settings.rs` implements `room`.
//!
//! Most of them look up the room, make one request, and print a confirmation. `ban` and `quiet`
//! first warn if the room's alerts depend on the user (see `paging.rs`).
//!
//! `add` and `transfer` were released as `let-in` and `hand-over`. Those names remain as aliases,
//! and as the names in the code.

use std::time::Duration;

use chatty_client::sanitize;
use chatty_protocol::features::account::settings::Switch;
use clap::Subcommand;

use crate::Trouble;
use crate::args::{Answers, InRoom, room_name};
use crate::commands::room_settings::{self, RoomArgs};
use crate::commands::run::{CommandContext, require_room};
use crate::output::json::DoneObject;

#[derive(Debug, Subcommand)]
pub enum ModerationCommand {
    /// Remove a user from a room and prevent them from rejoining.
    Ban {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        whom: String,
        /// The reason, shown to everyone in the room.
        reason: Option<String>,
        /// How long the ban lasts, such as 30m, 2h, 7d or 2w [default: permanently].
        #[arg(long = "for", value_name = "TIME", value_parser = parse_duration)]
        time: Option<Duration>,
    },
    /// Lift a ban.
    Unban(InRoom),
    /// Make a room read-only for a user.
    Quiet(InRoom),
    /// Let a user post in a room again.
    Unquiet(InRoom),
    /// Show a room's settings, or set who can join it, see it listed, and post in it.
    Room(Box<RoomArgs>),
    /// Let a user join a private room.
    #[command(name = "add", alias = "let-in")]
    LetIn(InRoom),
    /// Make another member the room's founder. You remain a moderator.
    ///
    /// Founder only.
    #[command(name = "transfer", alias = "hand-over")]
    HandOver(InRoom),
    /// Create a private room with the given users.
    Group {
        /// The nicknames of the other members.
        #[arg(required = true, value_name = "NICK")]
        people: Vec<String>,
        /// The room's name [default: the members' names].
        #[arg(long, value_name = "ROOM", value_parser = room_name)]
        name: Option<String>,
    },
}

/// Parses a duration on the command line, such as `30m` or `7d`.
pub(super) fn parse_duration(text: &str) -> Result<Duration, &'static str> {
    let ms = chatty_view::commands::moderation::parse_duration_ms(text);
    ms.map(Duration::from_millis).ok_or("not a duration; use for example 30m, 2h, 7d or 2w")
}

/// Runs a moderation command.
pub async fn run(context: &CommandContext, command: &ModerationCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let out = context.out;
    match command {
        ModerationCommand::Ban { room, whom: nick, reason, time: duration } => {
            let room = &require_room(chat, room).await?;
            let reason = reason.as_deref();
            super::paging::warn_before_removing(chat, nick, Some(room)).await;
            chat.ban(room, nick, *duration, reason.unwrap_or_default()).await?;

            // In the JSON, 0 seconds means a permanent ban.
            let seconds = Some(duration.map_or(0, |duration| duration.as_secs()));
            let object = DoneObject { reason, seconds, ..done_object("banned", room, nick) };
            out.print(&object, |_| {
                format!("banned {} from {}", sanitize::one_line(nick), sanitize::one_line(room))
            })?;
        }
        ModerationCommand::Unban(InRoom { room, whom: nick }) => {
            let room = &require_room(chat, room).await?;
            chat.unban(room, nick).await?;
            out.print(&done_object("unbanned", room, nick), |_| {
                sentence(nick, "is no longer banned from", room)
            })?;
        }
        ModerationCommand::Quiet(InRoom { room, whom: nick }) => {
            let room = &require_room(chat, room).await?;
            super::paging::warn_before_pausing(chat, nick, Some(room)).await;
            chat.quiet(room, nick, Switch::On).await?;
            out.print(&done_object("quiet", room, nick), |_| {
                sentence(nick, "is now read-only in", room)
            })?;
        }
        ModerationCommand::Unquiet(InRoom { room, whom: nick }) => {
            let room = &require_room(chat, room).await?;
            chat.quiet(room, nick, Switch::Off).await?;
            out.print(&done_object("unquiet", room, nick), |_| {
                sentence(nick, "can post again in", room)
            })?;
        }
        ModerationCommand::LetIn(InRoom { room, whom: nick }) => {
            let room = &require_room(chat, room).await?;
            chat.let_in(room, nick).await?;
            out.print(&done_object("let-in", room, nick), |_| {
                sentence(nick, "can now join", room)
            })?;
        }
        ModerationCommand::HandOver(InRoom { room, whom: nick }) => {
            let room = &require_room(chat, room).await?;
            chat.make_founder(room, nick).await?;
            out.print(&done_object("founder", room, nick), |_| {
                sentence(nick, "is the founder of", room)
            })?;
        }
        ModerationCommand::Room(args) => room_settings::run(chat, out, args).await?,
        ModerationCommand::Group { people, name } => {
            let room = &chat.group(name.as_deref(), people).await?;
            let object = DoneObject { kind: "group", room: Some(room), ..DoneObject::default() };
            out.print(&object, |_| format!("the group {} is ready", sanitize::one_line(room)))?;
        }
    }
    Ok(())
}

/// The JSON that confirms an action on a user in a room. `kind` becomes its `type`.
fn done_object<'a>(kind: &'static str, room: &'a str, nick: &'a str) -> DoneObject<'a> {
    DoneObject { kind, room: Some(room), nick: Some(nick), ..DoneObject::default() }
}

/// Puts a phrase between a nickname and a room's name, as in "bob can now join lobby".
fn sentence(nick: &str, phrase: &str, room: &str) -> String {
    let text = format!("{} {phrase} {}", sanitize::one_line(nick), sanitize::one_line(room));
    // The nickname is as the user typed it, so it may start with whitespace.
    text.trim_start().to_owned()
}
