//! `ban`, `quiet`, `room`, `let-in`, `hand-over` and `group`: room moderation.

use std::time::Duration;

use chatty_client::sanitize;
use chatty_core::chat::features::account::settings::Switch;
use chatty_core::chat::features::room::policy::{Door, Listing, Writers};
use clap::{Subcommand, ValueEnum};

use crate::Trouble;
use crate::args::{Answers, InRoom, room_name};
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
    /// Set who can join a room, see it listed, and post in it.
    Room {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// Let anyone join the room and read all its earlier messages.
        #[arg(long = "public", alias = "open", conflicts_with = "invited")]
        open: bool,
        /// Let only invited users join. Current members stay; nobody else can see what happens in the room.
        #[arg(long = "private", alias = "invited")]
        invited: bool,
        /// Show the room in the room list. For a private room, only the name is shown.
        #[arg(long, conflicts_with = "hidden")]
        listed: bool,
        /// List the room only for its members and invited users.
        #[arg(long)]
        hidden: bool,
        /// Who can post.
        #[arg(long, value_enum, value_name = "WHO", required_unless_present_any = ["open", "invited", "listed", "hidden"])]
        writers: Option<WritersArg>,
    },
    /// Let a user join a private room.
    #[command(name = "add", alias = "let-in")]
    LetIn(InRoom),
    /// Make another member the room's founder. You remain a moderator.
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

/// See [`Writers`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum WritersArg {
    /// Everyone who can access the room.
    All,
    /// Members.
    Members,
    /// Registered users and moderators.
    Registered,
    /// The founder and moderators.
    #[value(name = "moderators", alias = "ops")]
    Ops,
}

impl WritersArg {
    const fn writers(self) -> (Writers, &'static str) {
        match self {
            Self::All => (Writers::All, "all"),
            Self::Members => (Writers::Members, "members"),
            Self::Registered => (Writers::Registered, "registered"),
            Self::Ops => (Writers::Ops, "ops"),
        }
    }
}

fn parse_duration(text: &str) -> Result<Duration, &'static str> {
    let ms = chatty_view::commands::moderation::parse_duration_ms(text);
    ms.map(Duration::from_millis).ok_or("not a duration; use for example 30m, 2h, 7d or 2w")
}

pub async fn run(run: &CommandContext, order: &ModerationCommand) -> Result<(), Trouble> {
    let (chat, out) = (run.connect(Answers::Anywhere).await?, run.out);
    match order {
        ModerationCommand::Ban { room, whom, reason, time } => {
            let (room, reason) = (&require_room(chat, room).await?, reason.as_deref());
            chat.ban(room, whom, *time, reason.unwrap_or_default()).await?;
            let seconds = Some(time.map_or(0, |time| time.as_secs()));
            let object = DoneObject { reason, seconds, ..done("banned", room, whom) };
            out.print(&object, |_| describe_action("banned", whom, "from", room))?;
        }
        ModerationCommand::Unban(InRoom { room, whom }) => {
            let room = &require_room(chat, room).await?;
            chat.unban(room, whom).await?;
            out.print(&done("unbanned", room, whom), |_| {
                describe_action("", whom, "is no longer banned from", room)
            })?;
        }
        ModerationCommand::Quiet(InRoom { room, whom }) => {
            let room = &require_room(chat, room).await?;
            chat.quiet(room, whom, Switch::On).await?;
            out.print(&done("quiet", room, whom), |_| {
                describe_action("", whom, "is now read-only in", room)
            })?;
        }
        ModerationCommand::Unquiet(InRoom { room, whom }) => {
            let room = &require_room(chat, room).await?;
            chat.quiet(room, whom, Switch::Off).await?;
            out.print(&done("unquiet", room, whom), |_| {
                describe_action("", whom, "can post again in", room)
            })?;
        }
        ModerationCommand::LetIn(InRoom { room, whom }) => {
            let room = &require_room(chat, room).await?;
            chat.let_in(room, whom).await?;
            out.print(&done("let-in", room, whom), |_| {
                describe_action("", whom, "can now join", room)
            })?;
        }
        ModerationCommand::HandOver(InRoom { room, whom }) => {
            let room = &require_room(chat, room).await?;
            chat.make_founder(room, whom).await?;
            out.print(&done("founder", room, whom), |_| {
                describe_action("", whom, "is the founder of", room)
            })?;
        }
        ModerationCommand::Room { room, open, invited, listed, hidden, writers } => {
            let room = &require_room(chat, room).await?;
            let door = either((*open, Door::Open, "open"), (*invited, Door::Invited, "invited"));
            let shown = (*listed, Listing::Listed, "listed");
            let listing = either(shown, (*hidden, Listing::Hidden, "hidden"));
            let writers = writers.map(WritersArg::writers);
            let (first, second) = (door.map(|door| door.0), listing.map(|listing| listing.0));
            chat.set_room(room, first, second, writers.map(|writers| writers.0)).await?;
            let words = (door.map(|door| door.1), listing.map(|listing| listing.1));
            let object = DoneObject {
                kind: "room",
                room: Some(room),
                door: words.0,
                listing: words.1,
                writers: writers.map(|writers| writers.1),
                ..DoneObject::default()
            };
            out.print(&object, |_| {
                let writers = object.writers.map(|who| format!("writable by {who}"));
                let how = [words.0, words.1, writers.as_deref()];
                let how: Vec<&str> = how.into_iter().flatten().collect();
                let opened = match first {
                    Some(Door::Open) => "; everyone can also read its earlier messages",
                    _ => "",
                };
                format!("{} is now {}{opened}", sanitize::one_line(room), how.join(", "))
            })?;
        }
        ModerationCommand::Group { people, name } => {
            let room = &chat.group(name.as_deref(), people).await?;
            let object = DoneObject { kind: "group", room: Some(room), ..DoneObject::default() };
            out.print(&object, |_| format!("the group {} is ready", sanitize::one_line(room)))?;
        }
    }
    Ok(())
}

fn done<'a>(kind: &'static str, room: &'a str, nick: &'a str) -> DoneObject<'a> {
    DoneObject { kind, room: Some(room), nick: Some(nick), ..DoneObject::default() }
}

/// Describes an action taken on a user.
fn describe_action(before: &str, nick: &str, what: &str, room: &str) -> String {
    let text = format!("{before} {} {what} {}", sanitize::one_line(nick), sanitize::one_line(room));
    text.trim_start().to_owned()
}

/// Returns whichever of two flags is set, with its name.
fn either<T>(
    one: (bool, T, &'static str),
    other: (bool, T, &'static str),
) -> Option<(T, &'static str)> {
    [one, other].into_iter().find_map(|(is_set, what, word)| is_set.then_some((what, word)))
}
