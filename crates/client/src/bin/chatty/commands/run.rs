//! The context shared by all subcommands, and the subcommands that make one request and print the
//! answer.

use std::cell::OnceCell;
use std::io::IsTerminal as _;
use std::time::Duration;

use chatty_client::{
    Chat, Cluster, ConnectError, DetailedMessage, Event, Events, Target, sanitize,
};
use chatty_protocol::event::{Rank, Retention};
use chatty_protocol::features::durability::STORED_WARNING;
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::id::Mid;
use chatty_protocol::session::{Level, RoomOpened};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::summary::labelled_name;
use chatty_view::commands::confirm::last_member_warning;
use chatty_view::commands::nearest::nearest;

use super::delete_account::confirm;
use crate::Trouble;
use crate::args::{Answers, Args};
use crate::commands::messages::{self, AuthorArg};
use crate::commands::send::ACK_TIMEOUT;
use crate::output::json::{DoneObject, ParticipantObject, RoomObject};
use crate::output::printer::{self, Printer, note};

/// How long a command waits for a server, and for its answer.
pub const TIMEOUT: Duration = Duration::from_secs(10);
/// The timeout when `--server` names the only server that may answer.
const PINNED_TIMEOUT: Duration = Duration::from_secs(30);
const DAY_MS: u64 = 86_400_000;

/// The context of a subcommand: its arguments, its cluster and its output.
pub struct CommandContext {
    pub args: Args,
    pub cluster: Cluster,
    pub out: Printer,
    /// The client session, once the subcommand has connected.
    chat: OnceCell<Chat>,
}

impl CommandContext {
    pub fn new(args: Args, cluster: Cluster) -> Self {
        let out = Printer::new(args.json);
        Self { args, cluster, out, chat: OnceCell::new() }
    }

    /// Attaches for the duration of the command. Connection problems are reported on standard
    /// error.
    pub async fn connect(&self, answers: Answers) -> Result<&Chat, Trouble> {
        self.connect_with(answers, None).await
    }

    /// Like [`Self::connect`], optionally presenting the secret of an invitation link.
    pub async fn connect_with(
        &self,
        answers: Answers,
        invitation: Option<Secret>,
    ) -> Result<&Chat, Trouble> {
        let pinned = answers == Answers::ThatServer && self.args.server.is_some();
        let timeout = if pinned { PINNED_TIMEOUT } else { TIMEOUT };
        self.attach(answers, invitation, timeout).await
    }

    /// Like [`Self::connect`], for a transfer, which waits as long for a server as `send` does.
    pub async fn connect_for_transfer(&self) -> Result<&Chat, Trouble> {
        self.attach(Answers::Anywhere, None, ACK_TIMEOUT).await
    }

    async fn attach(
        &self,
        answers: Answers,
        invitation: Option<Secret>,
        timeout: Duration,
    ) -> Result<&Chat, Trouble> {
        let Self { args, cluster, .. } = self;
        let options = args.options(answers, timeout)?;
        let (chat, events) = match invitation {
            Some(secret) => {
                crate::commands::waiting::start_invited(cluster, options, secret).await?
            }
            None => crate::commands::waiting::start(cluster, options).await?,
        };
        tokio::spawn(log_events(events));

        match (chat.attached().await, &args.server) {
            (Ok(()), _) => Ok(self.chat.get_or_init(|| chat)),
            (Err(ConnectError::NoServer(errors)), Some(server))
                if answers == Answers::ThatServer =>
            {
                let seconds = timeout.as_secs();
                Err(Trouble::Say(format!("{server} was not ready within {seconds} s{errors}")))
            }
            (Err(error), _) => Err(error.into()),
        }
    }

    /// Waits for the command's changes to be replicated, and detaches, if it has attached.
    pub async fn end(&self) {
        if let Some(chat) = self.chat.get() {
            if chat.change_level().await == Ok(Level::Stored) {
                note(STORED_WARNING);
            }
            chat.leave_cluster().await;
        }
    }
}

/// Reports a session's problems on standard error.
pub async fn log_events(mut events: Events) {
    while let Some(event) = events.next().await {
        // A taken name also comes back in the answer to `nick`, and is reported there.
        printer::note_event(&event);
        if matches!(event, Event::Ended(_)) {
            return;
        }
    }
}

/// The most recent messages of a room that was just opened. A server limits the entries and bytes
/// per response, so earlier ones are fetched if fewer than `last` came with it.
pub async fn last_messages(
    chat: &Chat,
    opened: &RoomOpened,
    last: u64,
) -> Result<Vec<DetailedMessage>, Trouble> {
    let me = chat.state().account.unwrap_or_default();
    let room = opened.room.name.as_str();
    let read = |entry| DetailedMessage::of(entry, false, Some(room), me);
    let messages: Vec<_> = opened.lines.iter().filter_map(read).collect();
    if messages.is_empty() || messages.len() as u64 >= last {
        return Ok(messages);
    }

    // Leave out the messages that have arrived since the room was opened.
    let newest = messages.last().map(|message| message.key);
    let history = chat.detailed_history(Target::Room(room.to_owned()), last).await?;
    let is_old = |message: &DetailedMessage| newest.is_none_or(|newest| message.key <= newest);
    Ok(history.messages.into_iter().filter(is_old).collect())
}

pub async fn join(
    context: &CommandContext,
    room: &str,
    key: Option<&str>,
    last: u64,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let count = u32::try_from(last).unwrap_or(u32::MAX);
    let opened = match key {
        Some(key) => chat.join_with_key(room, key, count).await?,
        None => chat.join(room, count).await?,
    };

    let messages = last_messages(chat, &opened, last).await?;
    context.out.messages(chat, &messages).await?;
    printer::note_complete(opened.complete, &opened.unreachable);
    crate::commands::pins::show_on_join(chat, context.out, room).await?;

    let room = opened.room.name.as_str();
    let topic = opened.room.topic.as_str();
    let object =
        DoneObject { kind: "joined", room: Some(room), topic: Some(topic), ..Default::default() };
    context.out.print(&object, |_| match topic {
        "" => format!("joined {}", sanitize::one_line(room)),
        topic => format!("joined {}: {}", sanitize::one_line(room), sanitize::one_line(topic)),
    })
}

pub async fn leave(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;

    if is_last_member_of_private_room(chat, room).await? {
        let warning = last_member_warning(&sanitize::one_line(room));
        if !std::io::stdin().is_terminal() {
            note(&warning);
        } else if !confirm(warning, "Leave it?").await? {
            return Err(Trouble::Say("you are still a member".into()));
        }
    }

    super::paging::warn_before_leaving(chat, &chat.state().nick, Some(room)).await;
    chat.leave(room).await?;
    let object = DoneObject { kind: "left", room: Some(room), ..Default::default() };
    context.out.print(&object, |_| format!("left {}", sanitize::one_line(room)))
}

async fn is_last_member_of_private_room(chat: &Chat, room: &str) -> Result<bool, Trouble> {
    // A failure counts as no: older servers don't support this request, and a user who is outside
    // the room has nothing to lose.
    let Ok(restrictions) = chat.restrictions(room).await else { return Ok(false) };
    if restrictions.rules.door != Door::Invited {
        return Ok(false);
    }
    Ok(chat.who(room).await?.len() == 1)
}

pub async fn nick(context: &CommandContext, nick: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let named = chat.nick(nick).await?;
    let taken = named.taken.as_deref();
    let object = DoneObject { kind: "nick", nick: Some(&named.nick), taken, ..Default::default() };
    let name = sanitize::one_line(&named.nick);
    context.out.print(&object, |_| match taken {
        None => format!("you are {name}"),
        Some(taken) => {
            format!("the name {} is taken: you are {name}", sanitize::one_line(taken))
        }
    })
}

/// The error message for a missing room, with a suggestion if one has a similar name.
pub async fn no_room_message(chat: &Chat, room: &str) -> String {
    suggest_room(chat, room)
        .await
        .unwrap_or_else(|| format!("there is no room {room}; `chatty rooms` lists the rooms"))
}

/// The error message for a missing room, or `None` if no room has a similar name to suggest.
pub async fn suggest_room(chat: &Chat, room: &str) -> Option<String> {
    // Without the list, only the suggestion is lost.
    let rooms = chat.rooms().await.unwrap_or_default();
    let name = nearest(room, rooms.iter().map(|room| room.name.as_str()))?;
    Some(format!("there is no room {room}; did you mean {name}?"))
}

/// Returns the room's name as its founder spelled it, or fails if it doesn't exist.
pub async fn require_room(chat: &Chat, room: &str) -> Result<String, Trouble> {
    match chat.find_room(room).await? {
        Some(name) => Ok(name),
        None => Err(Trouble::Say(no_room_message(chat, room).await)),
    }
}

/// Parses a room name, or `@nick` for a direct conversation.
pub fn target(room: &str) -> Result<Target, Trouble> {
    match room.strip_prefix('@') {
        Some(nick) => Ok(Target::Nick(nick.to_owned())),
        None => {
            chatty_protocol::session::check_room(room).map_err(Trouble::Say)?;
            Ok(Target::Room(room.to_owned()))
        }
    }
}

pub async fn history(context: &CommandContext, room: &str, last: u64) -> Result<(), Trouble> {
    let conversation = target(room)?;
    let chat = context.connect(Answers::ThatServer).await?;
    let history = chat.detailed_history(conversation.clone(), last).await?;

    // Scripts query rooms that have no messages yet, so this is not a failure.
    if let Target::Room(room) = &conversation
        && history.messages.is_empty()
        && chat.find_room(room).await?.is_none()
    {
        printer::print_error(&no_room_message(chat, room).await);
    }

    context.out.messages(chat, &history.messages).await?;
    printer::note_complete(history.complete, &history.unreachable);
    Ok(())
}

pub async fn thread(
    context: &CommandContext,
    room: &str,
    last: u64,
    mid: Mid,
    author: &AuthorArg,
) -> Result<(), Trouble> {
    let conversation = target(room)?;
    let chat = context.connect(Answers::ThatServer).await?;
    let root = messages::find(chat, &conversation, mid, author).await?.thread_root();
    let thread = chat.thread(&conversation, root, last).await?;
    context.out.messages(chat, &thread.messages).await?;
    printer::note_complete(thread.complete, &thread.unreachable);
    Ok(())
}

pub async fn rooms(context: &CommandContext) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    for room in chat.rooms().await? {
        context.out.print(&RoomObject::of(&room), |paint| {
            let name = sanitize::one_line(&room.name);
            let topic = match sanitize::one_line(&room.topic) {
                topic if topic.is_empty() => topic,
                topic => paint.dim(&format!("  {topic}")),
            };
            let people = room.participants;
            let messages = room.messages;
            let person = if people == 1 { "person" } else { "people" };
            let message = if messages == 1 { "message" } else { "messages" };
            format!("{name:<20} {people:>5} {person} {messages:>8} {message}{topic}")
        })?;
    }
    Ok(())
}

pub async fn who(context: &CommandContext, room: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let found = chat.find_room(room).await?;
    let people = chat.who(room).await?;

    // A missing room is not a failure, because a script may be waiting for it to be created.
    if found.is_none() && people.is_empty() {
        printer::print_error(&no_room_message(chat, room).await);
    }

    let room = found.as_deref().unwrap_or(room);
    let external =
        super::profile::external_among(chat, people.iter().map(|person| person.account)).await?;
    for person in people {
        let is_external = external.contains(&person.account);
        context.out.print(&ParticipantObject::of(room, &person, is_external), |paint| {
            let nick =
                sanitize::one_line(&labelled_name(person.account, &person.nick, is_external));
            let servers: Vec<_> = person.servers.iter().map(|server| server.as_str()).collect();
            let location = if servers.is_empty() { "away".to_owned() } else { servers.join(", ") };
            let rank = match (person.rank, person.member) {
                (Rank::Member, false) => "watching".to_owned(),
                (rank, _) => rank.to_string(),
            };
            format!("{nick:<20} {rank:<8} {}", paint.dim(&location))
        })?;
    }
    Ok(())
}

pub async fn kick(
    context: &CommandContext,
    room: &str,
    nick: &str,
    reason: Option<&str>,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    super::paging::warn_before_removing(chat, nick, Some(room)).await;
    chat.kick(room, nick, reason.unwrap_or_default()).await?;

    let object = DoneObject {
        kind: "kicked",
        room: Some(room),
        nick: Some(nick),
        reason,
        ..Default::default()
    };
    context.out.print(&object, |_| {
        format!("kicked {} out of {}", sanitize::one_line(nick), sanitize::one_line(room))
    })
}

pub async fn role(
    context: &CommandContext,
    room: &str,
    nick: &str,
    rank: Rank,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.role(room, nick, rank).await?;

    let object = DoneObject {
        kind: "role",
        room: Some(room),
        nick: Some(nick),
        rank: Some(rank.to_string()),
        ..Default::default()
    };
    context.out.print(&object, |_| {
        let role = if rank == Rank::Op { "a moderator" } else { "a member" };
        format!("{} is now {role} of {}", sanitize::one_line(nick), sanitize::one_line(room))
    })
}

/// Sets a room's retention limits. An omitted limit is removed.
pub async fn keep(
    context: &CommandContext,
    room: &str,
    days: Option<u64>,
    messages: Option<u64>,
) -> Result<(), Trouble> {
    let age_ms = days.unwrap_or(0).saturating_mul(DAY_MS);
    let retention = Retention { age_ms, messages: messages.unwrap_or(0) };
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    chat.keep(room, retention).await?;
    if retention != Retention::default() {
        note(
            "Messages beyond this limit are erased permanently, including those that the room already has.",
        );
    }

    let may_expire_soon = retention.messages > 0 || matches!(days, Some(1..=2));
    if may_expire_soon {
        super::paging::warn_about_retention(chat, room).await;
    }

    let object = DoneObject {
        kind: "keep",
        room: Some(room),
        keep: Some(retention.into()),
        ..Default::default()
    };
    context
        .out
        .print(&object, |_| format!("{room} keeps {}", printer::describe_retention(retention)))
}

pub async fn topic(
    context: &CommandContext,
    room: &str,
    text: Option<&str>,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = &require_room(chat, room).await?;
    let topic = chat.topic(room, text).await?;

    // Find out who set the topic, and when. Servers of the first release don't report this.
    let set_by = match topic.as_str() {
        "" => None,
        topic => chat.topic_set(room, topic).await.unwrap_or_default(),
    };
    let (nick, time) = set_by.map(|(nick, at_ms)| (nick, sanitize::rfc3339(at_ms))).unzip();
    let object = DoneObject {
        kind: "topic",
        room: Some(room),
        topic: Some(&topic),
        nick: nick.as_deref(),
        time,
        ..Default::default()
    };

    context.out.print(&object, |_| match topic.as_str() {
        "" => format!("{} has no topic", sanitize::one_line(room)),
        topic => sanitize::one_line(topic),
    })
}
