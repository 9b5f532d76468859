//! `ban`, `quiet`, `room`, `let-in`, `hand-over` and `group`: room moderation.

use std::time::Duration;

use chatty_client::safe;
use chatty_core::chat::features::doors::{Door, Listing, Writers};
use chatty_core::chat::features::settings::Switch;
use clap::{Subcommand, ValueEnum};

use crate::Trouble;
use crate::args::{Answers, InRoom, room_name};
use crate::commands::{Run, room_there};
use crate::objects::DoneObject;

#[derive(Debug, Subcommand)]
pub enum Order {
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
        #[arg(long = "for", value_name = "TIME", value_parser = lasts)]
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
        writers: Option<Who>,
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
pub enum Who {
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

impl Who {
    const fn writers(self) -> (Writers, &'static str) {
        match self {
            Self::All => (Writers::All, "all"),
            Self::Members => (Writers::Members, "members"),
            Self::Registered => (Writers::Registered, "registered"),
            Self::Ops => (Writers::Ops, "ops"),
        }
    }
}

fn lasts(text: &str) -> Result<Duration, &'static str> {
    let ms = chatty_view::orders::lasts_ms(text);
    ms.map(Duration::from_millis).ok_or("not a duration; use for example 30m, 2h, 7d or 2w")
}

pub async fn run(run: &Run, order: &Order) -> Result<(), Trouble> {
    let (chat, out) = (run.connect(Answers::Anywhere).await?, run.out);
    match order {
        Order::Ban { room, whom, reason, time } => {
            let (room, reason) = (&room_there(chat, room).await?, reason.as_deref());
            chat.ban(room, whom, *time, reason.unwrap_or_default()).await?;
            let seconds = Some(time.map_or(0, |time| time.as_secs()));
            let object = DoneObject { reason, seconds, ..done("banned", room, whom) };
            out.put(&object, |_| line("banned", whom, "from", room))?;
        }
        Order::Unban(InRoom { room, whom }) => {
            let room = &room_there(chat, room).await?;
            chat.unban(room, whom).await?;
            out.put(&done("unbanned", room, whom), |_| {
                line("", whom, "is no longer banned from", room)
            })?;
        }
        Order::Quiet(InRoom { room, whom }) => {
            let room = &room_there(chat, room).await?;
            chat.quiet(room, whom, Switch::On).await?;
            out.put(&done("quiet", room, whom), |_| line("", whom, "is now read-only in", room))?;
        }
        Order::Unquiet(InRoom { room, whom }) => {
            let room = &room_there(chat, room).await?;
            chat.quiet(room, whom, Switch::Off).await?;
            out.put(&done("unquiet", room, whom), |_| line("", whom, "can post again in", room))?;
        }
        Order::LetIn(InRoom { room, whom }) => {
            let room = &room_there(chat, room).await?;
            chat.let_in(room, whom).await?;
            out.put(&done("let-in", room, whom), |_| line("", whom, "can now join", room))?;
        }
        Order::HandOver(InRoom { room, whom }) => {
            let room = &room_there(chat, room).await?;
            chat.make_founder(room, whom).await?;
            out.put(&done("founder", room, whom), |_| line("", whom, "is the founder of", room))?;
        }
        Order::Room { room, open, invited, listed, hidden, writers } => {
            let room = &room_there(chat, room).await?;
            let door = either((*open, Door::Open, "open"), (*invited, Door::Invited, "invited"));
            let shown = (*listed, Listing::Listed, "listed");
            let listing = either(shown, (*hidden, Listing::Hidden, "hidden"));
            let writers = writers.map(Who::writers);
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
            out.put(&object, |_| {
                let writers = object.writers.map(|who| format!("writable by {who}"));
                let how = [words.0, words.1, writers.as_deref()];
                let how: Vec<&str> = how.into_iter().flatten().collect();
                let opened = match first {
                    Some(Door::Open) => "; everyone can also read its earlier messages",
                    _ => "",
                };
                format!("{} is now {}{opened}", safe::one_line(room), how.join(", "))
            })?;
        }
        Order::Group { people, name } => {
            let room = &chat.group(name.as_deref(), people).await?;
            let object = DoneObject { kind: "group", room: Some(room), ..DoneObject::default() };
            out.put(&object, |_| format!("the group {} is ready", safe::one_line(room)))?;
        }
    }
    Ok(())
}

fn done<'a>(kind: &'static str, room: &'a str, nick: &'a str) -> DoneObject<'a> {
    DoneObject { kind, room: Some(room), nick: Some(nick), ..DoneObject::default() }
}

/// Describes an action taken on a user.
fn line(before: &str, nick: &str, what: &str, room: &str) -> String {
    let text = format!("{before} {} {what} {}", safe::one_line(nick), safe::one_line(room));
    text.trim_start().to_owned()
}

/// Returns whichever of two flags is set, with its name.
fn either<T>(
    one: (bool, T, &'static str),
    other: (bool, T, &'static str),
) -> Option<(T, &'static str)> {
    [one, other].into_iter().find_map(|(is_set, what, word)| is_set.then_some((what, word)))
}
