//! The command-line arguments of `chatty`.
//!
//! [`Args`] has the global options, and [`Command`] has a variant for each subcommand. Many
//! commands declare their arguments in their own module under `commands`. After those types come
//! the parsers for single values, and the methods that turn the global options into a [`Cluster`]
//! and the [`Options`] of a session. Those methods fail with a [`Trouble`], the error that ends the
//! program.
//!
//! Clap turns the doc comments on the argument types into `--help`, and
//! `docs/reference/commands.md` is generated from them too. Some commands and options were released
//! under other names. Those names remain as hidden aliases, and often as the names in the code.

mod help;

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_client::{Cluster, Direct, IdentityAt, Level, Options, OutboxAt, Start, identity};
use chatty_protocol::event::Rank;
use chatty_protocol::id::{DeviceId, Mid};
use chatty_protocol::session::check_room;
use chatty_protocol::time::Key;
use clap::{Parser, Subcommand, ValueEnum};

use crate::commands::messages::AuthorArg;
use crate::commands::scheduled::When;
use crate::{Trouble, output::printer};

/// The chatty client. Run it without a command to chat in this terminal.
#[derive(Debug, Parser)]
#[command(name = "chatty", version, max_term_width = 100, help_template = help::template())]
#[command(long_version = chatty_net::build_profile::LONG_VERSION)]
pub struct Args {
    /// The cluster's chatty:// URL in quotes, its `client.toml`, or the directory with that file [default: .chatty,
    /// then the cluster created by `chatty-server up`, then the last one you joined by link or `login`].
    #[arg(long, global = true, value_name = "DIR|URL", env = "CHATTY_CLUSTER")]
    pub cluster: Option<String>,

    /// The server to connect to first. `history`, `search`, `activity`, `rooms`, `who`, `pins`, `people` and `audit`
    /// query only this server; `status` and `verify` query all. With a cluster URL, give host:port.
    #[arg(long, global = true, value_name = "NAME|ADDR")]
    pub server: Option<String>,

    /// Your nickname. Selects that account on this computer, or creates one [default: $CHATTY_NICK, then your
    /// login name, then a guest].
    #[arg(long, global = true)]
    pub nick: Option<String>,

    /// Your account file. With it, --nick renames that account [default: one per cluster and nickname, in your state
    /// directory].
    #[arg(long, global = true, value_name = "FILE")]
    pub identity: Option<PathBuf>,

    // The outbox file. The field has the name of the option's alias, `--state`.
    /// A file that stores your messages until they are replicated, so that they are resent after a crash. For
    /// `send`, `dm` and interactive chat, which has an outbox by default.
    #[arg(long = "outbox", alias = "state", global = true, value_name = "FILE")]
    state: Option<PathBuf>,

    /// Print JSON, one object per line (see docs/integrate/scripts.md).
    #[arg(long, global = true)]
    pub json: bool,

    /// Chat line by line instead of full screen, for screen readers and simple terminals.
    #[arg(long)]
    pub plain: bool,

    /// When chatting through a pipe, let /upload and /save use this computer's files.
    #[arg(long)]
    pub allow_files: bool,

    #[command(subcommand)]
    pub command: Option<Command>,
}

// The subcommands. `help.rs` decides their order and their headings in `--help`.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Join a room, creating it if it doesn't exist.
    Join {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// How many recent messages to show.
        #[arg(long, value_name = "X", default_value_t = 0)]
        last: u64,
        /// The room's key, if it has one.
        #[arg(long)]
        key: Option<String>,
    },
    /// Leave a room on all your devices.
    Leave {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Create a room, even if another room used to have the name.
    New {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// Make it private from the start, so that it never merges with another room of that name.
        #[arg(long)]
        private: bool,
    },
    /// Rename a room.
    ///
    /// For moderators. The old name still leads to the room.
    Rename {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The new name.
        #[arg(value_name = "NEW", value_parser = room_name)]
        new: String,
    },
    /// Delete a room and all its messages.
    ///
    /// For the room's founder. All servers must be connected to each other.
    Delete {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Change your nickname.
    ///
    /// This fails if the name is taken.
    Nick {
        /// The new name.
        #[arg(value_name = "NEW")]
        new: String,
    },
    /// Reserve your name and set a password, so you can log in anywhere.
    Register {
        /// The name to register [default: your current nickname].
        #[arg(value_name = "NAME")]
        name: Option<String>,
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// Log in to your account on this computer.
    ///
    /// This works at any server, even while others are down. At a terminal, it asks for your second factor, or sets
    /// one up if the owner requires it.
    Login(crate::commands::login::Arguments),
    /// Log in a new device of yours with the code that it shows.
    Approve {
        /// The code. Never approve one that someone sent you.
        code: String,
        /// Don't ask for confirmation. Required without a terminal.
        #[arg(long, short)]
        yes: bool,
    },
    /// Show, set up or remove your second factor.
    SecondFactor {
        #[command(subcommand)]
        command: Option<crate::commands::second_factor::SecondFactorCommand>,
    },
    /// Create a password for IRC or an older client.
    ///
    /// It works without a second factor or single sign-on, until you revoke it or this device, or change your password
    /// or second factor. `chatty devices` lists it. It is printed only once.
    AppPassword {
        /// What the password is for, such as "irssi".
        name: String,
    },
    /// Change your password and log out your other devices.
    ///
    /// Sessions on this device continue. Messages that you have scheduled are not sent. Your invitation links stop working.
    Password {
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// List the devices you are logged in on, or log one out.
    ///
    /// Computers with the same hostname get a tag to tell them apart.
    Devices {
        /// Log out the device with this ID.
        #[arg(long = "revoke", alias = "take-back", value_name = "ID", value_parser = device_id)]
        take_back: Option<DeviceId>,
    },
    /// Create, list, change or remove apps, such as bots that were written for Slack.
    #[command(subcommand)]
    App(crate::commands::apps::AppCommand),
    /// List, set or remove user groups, such as @on-call.
    #[command(subcommand)]
    UserGroup(crate::commands::user_groups::UserGroupCommand),
    /// Create, list or revoke tokens for the HTTP API.
    #[command(subcommand)]
    Token(crate::commands::tokens::TokenCommand),
    /// Delete your account permanently, or as the owner someone else's.
    DeleteAccount(crate::commands::delete_account::Arguments),
    /// Send a message to a room.
    Send {
        /// The room's name, or @NICK for a direct message.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message, or `-` to read it from standard input. Put `--` before a message that starts with a dash.
        #[arg(required_unless_present = "stdin", conflicts_with = "stdin")]
        text: Option<String>,
        /// Send each line of standard input as a message, skipping blank lines.
        #[arg(long)]
        stdin: bool,
        /// How durable a message must be before it is first acknowledged.
        #[arg(long, value_enum, default_value_t = Safety::Replicated)]
        level: Safety,
        /// Have the servers send it later: at a time such as 2030-01-31T09:00:00+01:00, or after 90s, 30m, 2h, 7d or 2w.
        #[arg(long, value_name = "TIME", value_parser = When::parse, conflicts_with_all = ["stdin", "urgent", "level"])]
        at: Option<When>,
        #[command(flatten)]
        extras: ExtrasArgs,
    },
    /// Send a direct message.
    Dm {
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        whom: String,
        /// The message, or `-` to read it from standard input. Put `--` before a message that starts with a dash.
        text: String,
        /// Have the servers send it later: at a time such as 2030-01-31T09:00:00+01:00, or after 90s, 30m, 2h, 7d or 2w.
        #[arg(long, value_name = "TIME", value_parser = When::parse, conflicts_with_all = ["urgent"])]
        at: Option<When>,
        #[command(flatten)]
        extras: ExtrasArgs,
    },
    /// List your scheduled messages, or cancel one.
    Scheduled {
        /// The ID of the message to cancel.
        #[arg(long, value_name = "MID", value_parser = mid)]
        cancel: Option<Mid>,
    },
    // The commands that act on an existing message, such as `edit` and `react`.
    #[command(flatten)]
    Message(crate::commands::messages::MessageCommand),
    /// Send a photo or another file.
    ///
    /// Waits until the file is replicated. Ctrl-C cancels the upload and deletes its message. The location and other
    /// metadata are removed from JPEG, PNG and WebP images, but not from videos or documents.
    Upload(crate::commands::upload::Arguments),
    /// Save a message's file.
    Download(crate::commands::download::Arguments),
    /// Save all messages and files that you can read to a folder.
    ///
    /// The messages are in export.jsonl, one JSON object per line. `chatty-server import chatty` reads the folder.
    Export(crate::commands::export::Arguments),
    /// Find messages in your rooms and direct conversations, newest first.
    ///
    /// It searches everything that you can read.
    Search(crate::commands::search::Options),
    /// List your due reminders, your mentions and the threads that you follow.
    ///
    /// Unread items have a star. Listing them doesn't mark them as read.
    Activity(crate::commands::activity::Options),
    /// Show a user's profile, or change yours.
    ///
    /// An empty value clears a field. Add a photo in the web app.
    Profile(crate::commands::profile::Options),
    /// Follow new messages in rooms, and your direct messages.
    Tail {
        /// The rooms' names.
        #[arg(required = true, value_name = "ROOM", value_parser = room_name)]
        rooms: Vec<String>,
        /// How many recent messages of each room to show first.
        #[arg(long, value_name = "X", default_value_t = 0)]
        last: u64,
        /// Exit after this many seconds without activity.
        #[arg(long, value_name = "SECONDS", value_parser = seconds)]
        until_idle: Option<Duration>,
    },
    // `mut_arg` makes `--author`, which is declared in `AuthorArg`, require `--thread`.
    /// Show recent messages of a room or a direct conversation.
    ///
    /// The oldest comes first.
    #[command(mut_arg("author", |author| author.requires("thread")))]
    History {
        /// The room's name, or @NICK for your direct messages with that user.
        #[arg(value_name = "ROOM|@NICK", value_parser = room_name)]
        room: String,
        /// How many messages to show.
        #[arg(long, value_name = "X", default_value_t = 50)]
        last: u64,
        /// Show only the thread that this message starts or belongs to: its first message and its last replies.
        #[arg(long, value_name = "MID", value_parser = mid)]
        thread: Option<Mid>,
        #[command(flatten)]
        author: AuthorArg,
    },
    /// List the rooms.
    Rooms {
        /// List your group conversations instead, under the names that other commands accept.
        #[arg(long)]
        groups: bool,
    },
    /// List a room's members and the servers they are connected to.
    Who {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Remove a user from a room.
    ///
    /// For moderators. The user can rejoin a public room; use `ban` to prevent that. The founder can't be removed.
    Kick {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        whom: String,
        /// The reason, shown to everyone in the room.
        reason: Option<String>,
    },
    /// Make a user a moderator of a room.
    Op(InRoom),
    /// Make a moderator a regular member again.
    Deop(InRoom),
    // Further moderation commands, such as `ban` and `transfer`.
    #[command(flatten)]
    Order(crate::commands::moderation::ModerationCommand),
    /// Show or set a room's topic.
    Topic {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The new topic ("" clears it).
        text: Option<String>,
    },
    /// Pin a message, so that everyone who joins the room sees it.
    ///
    /// A room can have 25 pins. A pin disappears when its message expires.
    Pin {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message ID: `mid` in the output of `history --json`.
        #[arg(value_name = "MID", value_parser = mid)]
        message: Mid,
        #[command(flatten)]
        author: AuthorArg,
    },
    /// Unpin a message.
    Unpin {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message ID: `mid` in the output of `pins --json`.
        #[arg(value_name = "MID", value_parser = mid)]
        message: Mid,
    },
    /// Show a room's pinned messages.
    Pins {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    // The argument group requires at least one of `--days`, `--messages`, `--forever` and `--default`.
    /// Set how long a room's messages are kept.
    ///
    /// For moderators. Expired messages are hidden within an hour, and erased from running servers' files within a day.
    /// Earlier backups still contain them. Age counts from when a message was sent. A room can retain up to ten
    /// minutes more, so that no message with an idempotency key expires early.
    ///
    /// A limit also erases the messages that the room already has, permanently. At a terminal, it asks first.
    #[command(name = "retention", alias = "keep")]
    #[command(group(clap::ArgGroup::new("limit").required(true).multiple(true).args(["days", "messages", "forever", "default"])))]
    Keep {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// How many days to keep each message.
        #[arg(long)]
        days: Option<u64>,
        /// How many of the newest messages to keep (a few more may stay for a while).
        #[arg(long)]
        messages: Option<u64>,
        /// Keep everything.
        #[arg(long, conflicts_with_all = ["days", "messages"])]
        forever: bool,
        /// Remove the room's own limits, so that the chat's apply.
        #[arg(long, conflicts_with_all = ["days", "messages", "forever"])]
        default: bool,
        /// Don't ask for confirmation.
        #[arg(short, long)]
        yes: bool,
    },
    // Here and in `Accept`, the link `-` means that the command asks for the link.
    /// Become the owner, using the link that `chatty-server` printed.
    Own {
        /// The link. It is safer to omit it and paste it at the prompt: other users of this machine can see arguments.
        #[arg(default_value = "-")]
        link: String,
    },
    /// Create an invitation link.
    Invite {
        /// The room to invite people to, which you must moderate. Without a room, the link invites people to the
        /// cluster; only the owner, administrators and inviters can create those.
        #[arg(value_parser = room_name)]
        room: Option<String>,
        /// Days until the link expires.
        #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..=366))]
        days: u32,
        /// How many people may use it.
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10_000))]
        people: u32,
        /// Newcomers become external members, who see only the rooms that they are added to, and the people in those.
        #[arg(long, requires = "room")]
        external: bool,
    },
    /// Create, list or revoke a room's webhooks.
    ///
    /// A webhook is a URL that lets another program post in the room. It accepts the same requests as Slack's.
    #[command(subcommand)]
    Webhook(crate::commands::webhooks::Action),
    /// See who is on call, acknowledge alerts, or get your pages on your phone.
    #[command(subcommand)]
    Paging(crate::commands::paging::PagingCommand),
    /// List or revoke invitations.
    ///
    /// You see your own invitations and those to rooms that you moderate. The owner sees all.
    Invitations(crate::commands::invitations::Options),
    /// Show the chat's name, or set it as the owner or an administrator.
    ChatName {
        /// The new name, of up to 64 characters, which the web app and invitations show. An empty one removes it.
        name: Option<String>,
    },
    /// Accept an invitation, or set a new password with a reset link.
    Accept {
        /// The link. It is safer to omit it and paste it at the prompt: other users of this machine can see arguments.
        #[arg(default_value = "-")]
        link: String,
        #[command(flatten)]
        from: PasswordFrom,
        /// Give a personal invitation's rooms and messages to this account without asking. Required without a terminal.
        #[arg(long, short)]
        yes: bool,
    },
    /// Create a password reset link for a user.
    ///
    /// The link works once, for a day, and replaces any earlier one. Using it logs out all the user's devices, and tells
    /// them who made it. Their invitation links stop working. Owner only.
    ResetPassword(crate::commands::password_reset::Arguments),
    /// Disconnect a user's account from single sign-on.
    ///
    /// They then need a link from `chatty reset-password` to log in. Owner only.
    Unlink {
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        user: String,
    },
    /// List all accounts.
    ///
    /// For the owner and administrators.
    People {
        /// List all rooms instead, with their numbers of members and moderators.
        #[arg(long)]
        rooms: bool,
    },
    /// List imported users, or hand one's rooms and messages to an account.
    ///
    /// Owner only.
    #[command(subcommand)]
    Identity(crate::commands::identities::IdentityCommand),
    /// Suspend a user from the cluster. Their messages remain.
    ///
    /// For the owner and administrators. It applies on all servers.
    Suspend {
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        whom: String,
        /// The reason, shown to the user.
        reason: Option<String>,
        /// How many days the suspension lasts [default: permanently].
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=36_500))]
        days: Option<u32>,
        /// Lift the suspension.
        #[arg(long = "lift", alias = "end", conflicts_with_all = ["days", "reason"])]
        end: bool,
    },
    /// Free an absent guest's name, so that others can take it.
    ///
    /// Owner only.
    Free {
        /// The guest's name.
        #[arg(value_name = "NICK")]
        whom: String,
    },
    // This command has two forms, `appoint ROOM NICK` and `appoint NICK --as ROLE`, so `first` is
    // either a room or a user.
    /// Appoint a moderator for a room without one, or assign a cluster role.
    ///
    /// Owner only. The room must have no founder or moderator left, and the user must be a member of it.
    Appoint {
        /// The room's name; with --as, the nickname of the user who gets the role.
        #[arg(value_name = "ROOM|NICK", value_parser = room_name)]
        first: String,
        /// The user's nickname.
        #[arg(value_name = "NICK", conflicts_with = "office")]
        whom: Option<String>,
        /// The cluster role to assign.
        #[arg(long = "as", value_name = "ROLE", value_enum)]
        office: Option<Office>,
    },
    /// Add, remove or list administrators.
    ///
    /// Only the owner can add and remove them.
    #[command(subcommand)]
    Admin(crate::commands::administrators::AdminCommand),
    /// Show the audit log, newest first.
    ///
    /// For the owner and administrators.
    Audit(crate::commands::audit::Arguments),
    /// Show the status of every server. Fails if none responds.
    Status {
        /// Fail unless every server is ready, can write, and is connected to all the others.
        #[arg(long)]
        strict: bool,
        /// Leave out the sites that are away.
        #[arg(long)]
        skip_away: bool,
    },
    /// List the problems that need attention, and what to do. Fails if there are any, or if no server responds.
    Health,
    /// Check every server's stored data and compare the servers.
    Verify {
        /// Leave out the sites that are away.
        #[arg(long)]
        skip_away: bool,
    },
    /// Benchmark the cluster. Fails if a message is lost or duplicated.
    Bench(crate::bench::Plan),
}

/// The arguments of a command that acts on a user in a room.
#[derive(Debug, clap::Args)]
pub struct InRoom {
    /// The room's name.
    #[arg(value_parser = room_name)]
    pub room: String,
    /// The user's nickname.
    #[arg(value_name = "NICK")]
    pub whom: String,
}

// `mut_arg` makes `--author`, which is declared in `AuthorArg`, require `--reply-to`.
/// The arguments that make a message a reply, or urgent.
#[derive(Debug, clap::Args)]
#[command(mut_arg("author", |author| author.requires("reply_to")))]
pub struct ExtrasArgs {
    /// Reply to the message with this ID: `mid` in the output of `history --json`.
    #[arg(long, value_name = "MID", value_parser = mid)]
    pub reply_to: Option<Mid>,
    #[command(flatten)]
    pub author: AuthorArg,
    /// Show the reply only in its thread, and not in the room. `history`, `tail`, IRC and older clients still list
    /// it.
    #[arg(long, requires = "reply_to")]
    pub thread_only: bool,
    /// Keep notifying the users that you mention with @, or the recipient of a direct message, until they
    /// acknowledge it. They can do so with `chatty react ROOM MID ✅`.
    #[arg(long)]
    pub urgent: bool,
}

/// Where a command reads passwords from.
#[derive(Debug, clap::Args)]
pub struct PasswordFrom {
    /// A file that contains the password. For `password`, put the current one on the first line and the new one on
    /// the second [default: prompt at the terminal, or read standard input]. Passwords are never arguments, because
    /// other users could see them.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

impl PasswordFrom {
    /// The file given with `--password-file`, if any.
    pub fn file(&self) -> Option<&Path> {
        self.password_file.as_deref()
    }
}

/// A user's role in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Office {
    /// Transfer ownership of the cluster to the user.
    Owner,
    /// Let the user invite people to the cluster.
    Inviter,
    /// Make an inviter a regular member again.
    Member,
}

// The protocol expresses a cluster role as a room's rank: the owner is the cluster's founder, and
// an inviter is its moderator.
impl From<Office> for Rank {
    fn from(role: Office) -> Self {
        match role {
            Office::Owner => Self::Founder,
            Office::Inviter => Self::Op,
            Office::Member => Self::Member,
        }
    }
}

/// The command-line form of [`Level`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Safety {
    /// Stored on one server.
    Stored,
    /// Stored on a majority of servers.
    Replicated,
}

impl From<Safety> for Level {
    fn from(safety: Safety) -> Self {
        match safety {
            Safety::Stored => Self::Stored,
            Safety::Replicated => Self::Replicated,
        }
    }
}

/// Parses a room's name, and removes a leading `#`. This never fails: the command that receives an
/// invalid name reports it.
pub fn room_name(text: &str) -> Result<String, Infallible> {
    // An invalid name keeps its `#`, so that `#@bob` doesn't turn into a direct message.
    let without_hash = text.strip_prefix('#').filter(|name| check_room(name).is_ok());
    Ok(without_hash.unwrap_or(text).to_owned())
}

/// Parses a message ID.
pub fn mid(text: &str) -> Result<Mid, &'static str> {
    text.parse().map_err(|_| "not a message ID; see `mid` in `chatty history --json`")
}

/// Parses a message's key, which is its position in a timeline.
pub fn key(text: &str) -> Result<Key, &'static str> {
    text.parse().map_err(|_| "not a message's key; see `key` in `chatty search --json`")
}

/// Parses a device's ID.
fn device_id(text: &str) -> Result<DeviceId, &'static str> {
    text.parse().map_err(|_| "not a device ID; `chatty devices` lists them")
}

/// Parses a duration in seconds, which may have a fraction.
pub fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse::<f64>().ok();
    let duration = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    duration.ok_or_else(|| "expected a number of seconds, such as 30 or 0.5".to_owned())
}

/// Which servers may respond to a command when `--server` is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answers {
    /// Start at that server, and fail over if necessary.
    Anywhere,
    /// Use only that server, waiting for it if necessary.
    ThatServer,
}

impl Args {
    /// The cluster that `--cluster` names, or else the default one.
    pub fn cluster(&self) -> Result<Cluster, Trouble> {
        let cluster = match (&self.cluster, &self.command) {
            (Some(folder_or_url), _) => Cluster::open(folder_or_url)?,
            // `health` prefers the cluster of a server on this machine to the one last joined.
            (None, Some(Command::Health)) => Cluster::of_this_machine()?,
            (None, _) => Cluster::usual()?,
        };
        Ok(cluster)
    }

    /// Returns `cluster` once it has the address of the server that `--server` names, if any. If
    /// the name is not known yet, or an earlier session has learned another address for it, this
    /// asks the cluster for its current servers.
    pub async fn with_named_server(&self, mut cluster: Cluster) -> Result<Cluster, Trouble> {
        let Some(server) = &self.server else { return Ok(cluster) };
        if cluster.address_of(server).is_err() {
            cluster = cluster.discover().await;
            // Fail if the name is still unknown.
            cluster.address_of(server)?;
        } else if cluster.learned_servers().iter().any(|learned| learned.name.as_str() == server) {
            cluster = cluster.follow_server(server).await;
        }
        Ok(cluster)
    }

    /// Builds the options of a session from the global arguments. `timeout` limits each call of the
    /// session. Prints a note if the user has no name, and so will appear as a guest.
    pub fn options(&self, answers: Answers, timeout: Duration) -> Result<Options, Trouble> {
        if let Some(nick) = &self.nick {
            chatty_protocol::session::check_nick(nick).map_err(Trouble::Usage)?;
        }

        let start = match (&self.server, answers) {
            (None, _) => Start::Anywhere,
            (Some(server), Answers::Anywhere) => Start::At(server.clone()),
            (Some(server), Answers::ThatServer) => Start::Only(server.clone()),
        };
        let identity = match &self.identity {
            Some(file) => IdentityAt::File(file.clone()),
            None => IdentityAt::StateFolder,
        };

        // `known_nick` is the default nickname: `$CHATTY_NICK`, or else the login name.
        let is_nameless =
            self.nick.is_none() && self.identity.is_none() && identity::known_nick().is_none();
        if is_nameless {
            printer::note(
                "You have no login name here, so you appear as a guest. Choose a name with --nick.",
            );
        }

        let outbox = self.outbox()?;
        let nick = self.nick.clone();
        // With `Direct::Ignore`, the session doesn't receive the account's direct messages.
        Ok(Options { nick, identity, start, outbox, direct: Direct::Ignore, patience: timeout })
    }

    /// Where messages are stored until they are replicated: in the file that `--outbox` names.
    /// Without that option, only interactive chat has an outbox file.
    ///
    /// # Errors
    /// `--outbox` was given with a command that sends no messages.
    pub fn outbox(&self) -> Result<OutboxAt, Trouble> {
        // `state` is the value of `--outbox`. No command means interactive chat.
        match (&self.state, &self.command) {
            (Some(file), None | Some(Command::Send { .. } | Command::Dm { .. })) => {
                Ok(OutboxAt::File(file.clone()))
            }
            (Some(_), Some(_)) => {
                let reason = "--outbox (--state) works only with send, dm and interactive chat";
                Err(Trouble::Usage(reason.into()))
            }
            (None, None) => Ok(OutboxAt::BesideIdentity),
            (None, Some(_)) => Ok(OutboxAt::Nowhere),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory as _;

    #[test]
    fn the_command_line_is_well_formed() {
        Args::command().debug_assert();
    }

    #[test]
    fn released_names_are_hidden_aliases() {
        let parse = |line: &str| {
            let args = Args::try_parse_from(format!("chatty {line}").split(' '));
            format!("{:?}", args.unwrap_or_else(|error| panic!("{line}: {error}")))
        };
        let device = DeviceId::new(7).to_string();
        // In each line, `NAME` stands for the standard name, and then for the released alias.
        for (line, standard, released) in [
            ("devices NAME DEVICE", "--revoke", "--take-back"),
            ("room tea NAME", "--private", "--invited"),
            ("room tea NAME", "--public", "--open"),
            ("room tea --writers NAME", "moderators", "ops"),
            ("suspend bob NAME", "--lift", "--end"),
            ("send tea hi NAME FILE", "--outbox", "--state"),
            ("NAME tea bob", "add", "let-in"),
            ("NAME tea bob", "transfer", "hand-over"),
            ("NAME tea --forever", "retention", "keep"),
        ] {
            let line = line.replace("DEVICE", &device);
            let [with_standard, with_released] =
                [standard, released].map(|name| parse(&line.replace("NAME", name)));
            assert_eq!(with_standard, with_released, "{released}");

            // An option is in its command's help. A command is in the top-level help.
            let command = line.split(' ').next().filter(|word| *word != "NAME");
            let words = ["chatty"].into_iter().chain(command).chain(["--help"]);
            let help = Args::try_parse_from(words).unwrap_err().to_string();
            let shows = |name| help.split([' ', '\n', ':', ',']).any(|word| word == name);
            assert!(shows(standard) && !shows(released), "{standard}, {released}:\n{help}");
        }
    }

    #[test]
    fn options_stand_before_or_after_the_command() {
        for line in [
            "chatty --json --nick ann --server s1 send lobby hi",
            "chatty send lobby hi --json --nick ann --server s1",
            "chatty send --json lobby --nick ann hi --server s1",
        ] {
            let args = Args::try_parse_from(line.split(' ')).unwrap();
            assert!(args.json && args.nick.as_deref() == Some("ann"), "{line}");
            assert!(matches!(args.command, Some(Command::Send { text: Some(_), .. })));
        }
    }

    #[test]
    fn a_nick_to_act_upon_is_not_the_nick_one_goes_by() {
        for line in [
            "nick bob",
            "dm bob hi",
            "kick lobby bob",
            "op lobby bob",
            "deop lobby bob",
            "ban lobby bob --for 2h",
            "let-in lobby bob",
            "group bob cid --name tea",
        ] {
            let line = format!("chatty --nick ann {line}");
            let args = Args::try_parse_from(line.split(' ')).unwrap();
            assert_eq!(args.nick.as_deref(), Some("ann"), "{line}");
        }
    }

    #[test]
    fn an_outbox_is_for_commands_that_say_something() {
        let outbox = |line: &str| {
            Args::try_parse_from(format!("chatty --state F {line}").split_whitespace())
                .unwrap()
                .outbox()
        };
        for line in ["", "send lobby hi", "dm bob hi"] {
            assert!(matches!(outbox(line), Ok(OutboxAt::File(_))), "{line}");
        }
        for line in ["status", "verify", "bench", "rooms", "who lobby", "tail lobby", "join lobby"]
        {
            assert!(matches!(outbox(line), Err(Trouble::Usage(_))), "{line}");
        }
    }

    #[test]
    fn every_room_argument_accepts_a_leading_hash() {
        let mut checked = 0;
        for command in Args::command().get_subcommands() {
            for argument in command.get_arguments() {
                let names = argument.get_value_names().unwrap_or_default();
                let is_room = names.iter().any(|name| name.split('|').any(|name| name == "ROOM"));
                if !is_room || !argument.get_action().takes_values() {
                    continue;
                }

                // Try the argument's parser by itself, in a command without other arguments.
                let room_argument =
                    clap::Arg::new("room").value_parser(argument.get_value_parser().clone());
                let parsed =
                    clap::Command::new("x").arg(room_argument).get_matches_from(["x", "#lobby"]);
                let room = parsed.get_one::<String>("room").unwrap();
                assert_eq!(room, "lobby", "{} {}", command.get_name(), argument.get_id());
                checked += 1;
            }
        }
        assert!(checked >= 25, "only {checked} arguments");
        assert_eq!(
            room_name("#@bob").unwrap(),
            "#@bob",
            "`#@bob` must not become a direct message"
        );
    }

    #[test]
    fn every_argument_says_what_it_is() {
        for command in Args::command().get_subcommands() {
            for argument in command.get_arguments() {
                let name = (command.get_name(), argument.get_id());
                assert!(argument.get_help().is_some(), "{name:?} has no help");
            }
        }
    }

    #[test]
    fn what_is_no_mid_is_told_with_where_they_are() {
        let error = Args::try_parse_from(["chatty", "pin", "lobby", "3"]).unwrap_err().to_string();
        assert!(error.contains("see `mid` in `chatty history --json`"), "{error}");
        let valid_mid = "01a297fd-1f92-7503-8f4d-156450674e7b";
        assert!(Args::try_parse_from(["chatty", "unpin", "lobby", valid_mid]).is_ok());
    }

    #[test]
    fn no_command_takes_a_password_as_an_argument() {
        for line in ["register ann secret", "login ann secret", "password secret"] {
            let line = format!("chatty {line}");
            assert!(Args::try_parse_from(line.split(' ')).is_err(), "{line}");
        }
        let line = "chatty login ann --password-file F";
        let args = Args::try_parse_from(line.split(' ')).unwrap();
        let Some(Command::Login(login)) = args.command else { panic!("{line}") };
        assert_eq!(
            (login.name.as_deref(), login.credentials.password.file()),
            (Some("ann"), Some(Path::new("F")))
        );
    }

    #[test]
    fn a_dash_alone_is_a_text() {
        for line in ["chatty send lobby -", "chatty dm bob -"] {
            let args = Args::try_parse_from(line.split(' ')).unwrap();
            let (Some(Command::Send { text: Some(text), .. }) | Some(Command::Dm { text, .. })) =
                args.command
            else {
                panic!("{line}")
            };
            assert_eq!(text, "-");
        }
    }

    #[test]
    fn a_text_and_stdin_exclude_each_other_and_one_is_needed() {
        for line in ["chatty send lobby", "chatty send lobby hi --stdin", "chatty tail"] {
            assert!(Args::try_parse_from(line.split(' ')).is_err(), "{line}");
        }
    }
}
