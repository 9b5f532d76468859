//! The command line.

use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_client::{Cluster, Direct, IdentityAt, Level, Options, OutboxAt, Start, identity};
use chatty_core::event::Rank;
use chatty_core::id::{DeviceId, Mid};
use chatty_core::session::check_room;
use clap::{Parser, Subcommand, ValueEnum};

use crate::{Trouble, out};

/// Talk with people on a chatty cluster. Without a command it is a chat in this terminal.
#[derive(Debug, Parser)]
#[command(name = "chatty", version, max_term_width = 100)]
pub struct Args {
    /// The cluster: its chatty:// URL, or the folder with its `client.toml` [default: .chatty, else the cluster
    /// that `chatty-server up` made, else the last one that you came to by a link or `login`].
    #[arg(long, global = true, value_name = "DIR|URL", env = "CHATTY_CLUSTER")]
    cluster: Option<String>,

    /// The server to connect to first. `history`, `rooms`, `who`, `pins` and `people` ask only this one; `status`
    /// and `verify` ask all.
    #[arg(long, global = true, value_name = "NAME|ADDR")]
    pub server: Option<String>,

    /// Who you are: your account of that name on this computer, or a new one [default: $CHATTY_NICK, else
    /// your login name].
    #[arg(long, global = true)]
    nick: Option<String>,

    /// The file with your account [default: one for each cluster and nick in your state folder].
    #[arg(long, global = true, value_name = "FILE")]
    identity: Option<PathBuf>,

    /// A file that keeps your messages until they are replicated: what a crash cuts short is sent at the next
    /// start. For `send`, `dm` and the chat in the terminal, which keeps one even without this.
    #[arg(long, global = true, value_name = "FILE")]
    state: Option<PathBuf>,

    /// Print JSON, one object on each line (see docs/scripts.md).
    #[arg(long, global = true)]
    pub json: bool,

    /// Talk line by line, for screen readers and simple terminals. Only without a command; through a pipe it is
    /// always so.
    #[arg(long)]
    pub plain: bool,

    #[command(subcommand)]
    pub command: Option<Command>,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Become a member of a room. If there is none of that name, it is made.
    Join {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// How many of its last messages to show.
        #[arg(long, value_name = "X", default_value_t = 0)]
        last: u64,
    },
    /// Leave a room for good, on all your devices.
    Leave {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Make a room, even if its name was once that of another one.
    New {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Give a room another name; it is still found by the old one. For ops.
    Rename {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The new name.
        #[arg(value_name = "NEW", value_parser = room_name)]
        new: String,
    },
    /// Delete a room with all that was said in it. For its founder, while all servers are linked.
    Delete {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Go by another name.
    Nick {
        /// The new name.
        #[arg(value_name = "NEW")]
        new: String,
    },
    /// Give your account a name that stays yours, and a password to log in with on any computer.
    Register {
        /// The name [default: the one you go by].
        #[arg(value_name = "NAME")]
        name: Option<String>,
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// Log in to your account on this computer.
    Login {
        /// The name that you registered.
        #[arg(value_name = "NAME")]
        name: String,
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// Set a new password. All your other devices have to log in again.
    Password {
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// List the devices on which you are logged in.
    Devices {
        /// Log out one that you lost, by its id in the list.
        #[arg(long, value_name = "ID", value_parser = device)]
        take_back: Option<DeviceId>,
    },
    /// Say something in a room.
    Send {
        /// The room's name, or @ and somebody's nick.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message; `-` stands for all of standard input. Put `--` before a text that begins with a dash.
        #[arg(required_unless_present = "stdin", conflicts_with = "stdin")]
        text: Option<String>,
        /// Send each line of standard input as a message; blank ones are skipped.
        #[arg(long)]
        stdin: bool,
        /// How safe a message must be before its first receipt.
        #[arg(long, value_enum, default_value_t = Safety::Replicated)]
        level: Safety,
    },
    /// Say something to one person.
    Dm {
        /// The person's nick.
        #[arg(value_name = "NICK")]
        whom: String,
        /// The message; `-` stands for all of standard input. Put `--` before a text that begins with a dash.
        text: String,
    },
    /// Show what happens in rooms from now on, and your direct messages.
    Tail {
        /// The rooms' names.
        #[arg(required = true, value_name = "ROOM", value_parser = room_name)]
        rooms: Vec<String>,
        /// How many of the last messages of each room to show first.
        #[arg(long, value_name = "X", default_value_t = 0)]
        last: u64,
        /// End after this many seconds without anything to show.
        #[arg(long, value_name = "SECONDS", value_parser = seconds)]
        until_idle: Option<Duration>,
    },
    /// Show the last messages of a room, or of a conversation (@NICK).
    History {
        /// The room's name, or @ and the nick of somebody you talk with.
        #[arg(value_name = "ROOM|@NICK", value_parser = room_name)]
        room: String,
        /// How many messages to show.
        #[arg(long, value_name = "X", default_value_t = 50)]
        last: u64,
    },
    /// List the rooms.
    Rooms,
    /// List who is in a room, and at which servers.
    Who {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Put somebody out of a room until he joins again. For ops.
    Kick {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The person's nick.
        #[arg(value_name = "NICK")]
        whom: String,
        /// Why; everybody in the room is told.
        reason: Option<String>,
    },
    /// Make somebody an op, who looks after the room. For ops.
    Op(InRoom),
    /// Make an op an ordinary member again. For ops.
    Deop(InRoom),
    #[command(flatten)]
    Order(crate::moderation::Order),
    /// Show a room's topic, or set it.
    Topic {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The new topic ("" clears it).
        text: Option<String>,
    },
    /// Pin a message of a room: everybody who joins is shown it. For ops.
    Pin {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message: its `mid`, as `history --json` shows it.
        #[arg(value_name = "MID", value_parser = mid)]
        message: Mid,
    },
    /// Take a pinned message down. For ops.
    Unpin {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// The message: its `mid`, as `pins --json` shows it.
        #[arg(value_name = "MID", value_parser = mid)]
        message: Mid,
    },
    /// Show the pinned messages of a room.
    Pins {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
    },
    /// Set how long a room's messages are kept; older ones can no longer be read. For ops.
    ///
    /// This is not secure erasure: their text can stay in the servers' database files and in backups.
    Keep {
        /// The room's name.
        #[arg(value_parser = room_name)]
        room: String,
        /// For how many days to keep a message.
        #[arg(long)]
        days: Option<u64>,
        /// How many of the newest messages to keep (a few more may stay for a while).
        #[arg(long)]
        messages: Option<u64>,
        /// Keep everything.
        #[arg(long, conflicts_with_all = ["days", "messages"], required_unless_present_any = ["days", "messages"])]
        forever: bool,
    },
    /// Become the owner of the cluster, by the link that `chatty-server` printed.
    Own {
        /// The link. Better leave it out, and paste it when you are asked: others on this machine can see arguments.
        #[arg(default_value = "-")]
        link: String,
    },
    /// Make a link that lets people in.
    Invite {
        /// The room that it leads to: you have to be an op there. Without a room it leads into the cluster: only its
        /// owner and inviters can make such a link.
        #[arg(value_parser = room_name)]
        room: Option<String>,
        /// For how many days it is good.
        #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(u32).range(1..=366))]
        days: u32,
        /// How many people may use it.
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..=10_000))]
        people: u32,
    },
    /// List or revoke invitations: your own, and those to rooms that you moderate. The owner sees all.
    Invitations(crate::invitations::Options),
    /// Show the chat's name, or set it if you are the owner.
    ChatName {
        /// The new name, which the web app and invitations show. An empty one removes it.
        name: Option<String>,
    },
    /// Open a link: join with an invitation, or set a new password with a reset link.
    Accept {
        /// The link. Better leave it out, and paste it when you are asked: others on this machine can see arguments.
        #[arg(default_value = "-")]
        link: String,
        #[command(flatten)]
        from: PasswordFrom,
    },
    /// Make a link with which a user sets a new password. For the cluster's owner.
    ///
    /// The link works once, for a day, and replaces any earlier one. Using it logs out all the user's devices, and tells
    /// them who made it.
    ResetPassword {
        /// The user's nick.
        #[arg(value_name = "NICK")]
        whom: String,
    },
    /// List everybody who has an account. For the cluster's owner.
    People {
        /// List all rooms instead, and how many members and ops each has.
        #[arg(long)]
        rooms: bool,
    },
    /// Shut somebody out of the cluster; what he said stays. For the cluster's owner.
    Suspend {
        /// The person's nick.
        #[arg(value_name = "NICK")]
        whom: String,
        /// Why; he is told.
        reason: Option<String>,
        /// For how many days [default: for good].
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=36_500))]
        days: Option<u32>,
        /// Let him in again.
        #[arg(long, conflicts_with_all = ["days", "reason"])]
        end: bool,
    },
    /// Let others take the name of a guest who is gone. For the cluster's owner.
    Free {
        /// The guest's name.
        #[arg(value_name = "NICK")]
        whom: String,
    },
    /// Make somebody an op of a room that has none left, or give him an office in the cluster. For its owner.
    Appoint {
        /// The room's name; with --as, the nick of who gets the office.
        #[arg(value_name = "ROOM|NICK", value_parser = room_name)]
        first: String,
        /// The person's nick.
        #[arg(value_name = "NICK", conflicts_with = "office")]
        whom: Option<String>,
        /// The office.
        #[arg(long = "as", value_enum)]
        office: Option<Office>,
    },
    /// Show every server of the cluster. Fails if none answers.
    Status {
        /// Fail unless every server is ready and linked to all others.
        #[arg(long)]
        strict: bool,
    },
    /// Have every server check its whole disk, and compare what they show.
    Verify,
    /// Measure how fast the cluster is. Fails if a message is lost or repeated.
    Bench(crate::bench::Plan),
}

/// Somebody in a room.
#[derive(Debug, clap::Args)]
pub struct InRoom {
    /// The room's name.
    #[arg(value_parser = room_name)]
    pub room: String,
    /// The person's nick.
    #[arg(value_name = "NICK")]
    pub whom: String,
}

/// Where a command gets its passwords.
#[derive(Debug, clap::Args)]
pub struct PasswordFrom {
    /// A file with the password; for `password` with the present one in the first line, and the new one in the
    /// second [default: you are asked at the terminal, or it is read from standard input]. It cannot be an
    /// argument, which others could see.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
}

impl PasswordFrom {
    pub fn file(&self) -> Option<&Path> {
        self.password_file.as_deref()
    }
}

/// What somebody is for the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Office {
    /// The owner of the cluster, in your place.
    Owner,
    /// Somebody who may invite people to the cluster.
    Inviter,
    /// No office: an inviter becomes like everybody else.
    Member,
}

impl From<Office> for Rank {
    fn from(office: Office) -> Self {
        match office {
            Office::Owner => Self::Founder,
            Office::Inviter => Self::Op,
            Office::Member => Self::Member,
        }
    }
}

/// See [`Level`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Safety {
    /// On one server's disk.
    Stored,
    /// On a majority of the servers' disks.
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

/// A room's name, which may be written with a leading `#`. Invalid names are reported by the command.
pub fn room_name(text: &str) -> Result<String, Infallible> {
    let bare = text.strip_prefix('#').filter(|name| check_room(name).is_ok());
    Ok(bare.unwrap_or(text).to_owned())
}

fn mid(text: &str) -> Result<Mid, &'static str> {
    text.parse().map_err(|_| "no message has such an id; history --json shows the mid of each")
}

fn device(text: &str) -> Result<DeviceId, &'static str> {
    text.parse().map_err(|_| "no device has such an id; `chatty devices` shows them")
}

pub fn seconds(text: &str) -> Result<Duration, String> {
    let seconds = text.parse::<f64>().ok();
    let seconds = seconds.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    seconds.ok_or_else(|| "no number of seconds; say 30, or 0.5".to_owned())
}

/// Where a command's answers may come from when `--server` is given.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answers {
    /// It begins there and moves when it must.
    Anywhere,
    /// From that server alone, which is waited for.
    ThatServer,
}

impl Args {
    pub fn cluster(&self) -> Result<Cluster, Trouble> {
        let cluster = self.cluster.as_deref().map_or_else(Cluster::usual, Cluster::open)?;
        if let Some(server) = &self.server {
            cluster.address_of(server)?;
        }
        Ok(cluster)
    }

    pub fn options(&self, answers: Answers, patience: Duration) -> Result<Options, Trouble> {
        if let Some(nick) = &self.nick {
            chatty_core::session::check_nick(nick).map_err(Trouble::Usage)?;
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
        if self.nick.is_none() && self.identity.is_none() && identity::known_nick().is_none() {
            out::note(
                "you have no login name here, so you are a guest: say who you are with --nick",
            );
        }
        let outbox = self.outbox()?;
        let nick = self.nick.clone();
        Ok(Options { nick, identity, start, outbox, direct: Direct::Ignore, patience })
    }

    /// Where what is said is kept.
    ///
    /// # Errors
    /// `--state` with a command that says nothing.
    pub fn outbox(&self) -> Result<OutboxAt, Trouble> {
        match (&self.state, &self.command) {
            (Some(file), None | Some(Command::Send { .. } | Command::Dm { .. })) => {
                Ok(OutboxAt::File(file.clone()))
            }
            (Some(_), Some(_)) => {
                let why = "--state is for send, dm and the session in the terminal";
                Err(Trouble::Usage(why.into()))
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
                let alone =
                    clap::Arg::new("room").value_parser(argument.get_value_parser().clone());
                let parsed = clap::Command::new("x").arg(alone).get_matches_from(["x", "#lobby"]);
                let room = parsed.get_one::<String>("room").unwrap();
                assert_eq!(room, "lobby", "{} {}", command.get_name(), argument.get_id());
                checked += 1;
            }
        }
        assert!(checked >= 25, "only {checked} arguments");
        assert_eq!(room_name("#@bob").unwrap(), "#@bob", "it must not become a direct message");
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
        let wrong = Args::try_parse_from(["chatty", "pin", "lobby", "3"]).unwrap_err().to_string();
        assert!(wrong.contains("history --json shows the mid of each"), "{wrong}");
        let right = "01a297fd-1f92-7503-8f4d-156450674e7b";
        assert!(Args::try_parse_from(["chatty", "unpin", "lobby", right]).is_ok());
    }

    #[test]
    fn no_command_takes_a_password_as_an_argument() {
        for line in ["register ann secret", "login ann secret", "password secret"] {
            let line = format!("chatty {line}");
            assert!(Args::try_parse_from(line.split(' ')).is_err(), "{line}");
        }
        let line = "chatty login ann --password-file F";
        let args = Args::try_parse_from(line.split(' ')).unwrap();
        let Some(Command::Login { name, from }) = args.command else { panic!("{line}") };
        assert_eq!((name.as_str(), from.file()), ("ann", Some(Path::new("F"))));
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
