//! The table of IRC commands, and the code that checks a client's line against it and runs the
//! handler. Each handler is a method of [`Connection`]. Those for messages are in the `messages`
//! module, and the others in this module's children.
//!
//! The *welcome* is the reply that ends IRC's registration, once a client has sent `NICK` and
//! `USER`. Most commands are allowed only after it.
//!
//! To *synchronize* is to wait until the linked servers have delivered the effects of everything
//! that the client has sent. The connection does that before and after each command, so that
//! commands take effect in order. Only the commands that send messages are *pipelined*: they run
//! without that wait.

mod accounts;
mod cap;
mod channels;
mod list;
mod modes;
mod monitor;
mod registration;
mod sasl;
mod server;
mod services;
mod users;
mod who;

pub(crate) use channels::DeferredParts;
pub(crate) use registration::Registration;

use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::numeric::*;

/// When a command is allowed, and whether it is pipelined.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    /// Allowed only before the welcome.
    Registration,
    /// Allowed before and after the welcome.
    Anytime,
    /// Allowed only after the welcome.
    Ordered,
    /// Allowed only after the welcome. This is the only kind that does not synchronize.
    Pipelined,
}

/// A command's entry in the table.
#[derive(Debug)]
struct Command {
    name: &'static str,
    /// The minimum number of parameters. It is 0 for some commands whose handlers report a missing
    /// parameter with an error of their own.
    params_min: usize,
    kind: Kind,
    /// The text that `HELP` shows after the name: the parameters, a colon and the purpose.
    help: &'static str,
}

/// Defines `COMMANDS` and `run_handler`. Each row has a command's name, its minimum number of
/// parameters, its [`Kind`], its handler and its help.
macro_rules! commands {
    ($($name:literal $params:literal $kind:ident => $handler:ident, $help:literal;)*) => {
        const COMMANDS: &[Command] =
            &[$(Command { name: $name, params_min: $params, kind: Kind::$kind, help: $help },)*];

        impl<H: Host> Connection<H> {
            async fn run_handler(&mut self, line: &Line) -> Outcome {
                match line.command.as_str() {
                    // Boxing keeps this future from being as large as the largest handler's.
                    $($name => Box::pin(self.$handler(line)).await,)*
                    // `execute` has already rejected unknown commands.
                    _ => Ok(()),
                }
            }
        }
    };
}
commands! {
    "AUTHENTICATE" 1 Anytime => authenticate, "<data>: logs in with SASL";
    "AWAY" 0 Ordered => away, "[reason]: marks you as away, or as back";
    "BATCH" 1 Pipelined => batch, "+<name> draft/multiline <target>, or -<name>: groups lines into one message";
    "CAP" 1 Anytime => cap, "LS|LIST|REQ|END: negotiates capabilities";
    "CHANSERV" 0 Ordered => chanserv, "<command>: sends a command to ChanServ";
    "CHATHISTORY" 1 Ordered => chathistory, "LATEST|BEFORE|AFTER|AROUND|BETWEEN <target> <positions> <limit>, or TARGETS <times> <limit>: shows history";
    "CS" 0 Ordered => chanserv, "<command>: sends a command to ChanServ";
    "HELP" 0 Ordered => help, "[command]: lists or describes commands";
    "INVITE" 0 Ordered => invite, "[<nick> <channel>]: invites a user, or lists your invitations";
    "ISON" 1 Ordered => ison, "<nick>...: shows which of these users are online";
    "JOIN" 1 Ordered => join, "<channels> [keys]: joins channels, creating them if necessary";
    "KICK" 2 Ordered => kick, "<channel> <nicks> [reason]: removes users from a channel";
    "LIST" 0 Ordered => list, "[channels, patterns, >n or <n]: lists channels";
    "LUSERS" 0 Ordered => lusers, ": counts users, channels and servers";
    "MARKREAD" 0 Ordered => markread, "<target> [timestamp=<time>]: shows or sets how far you have read";
    "MODE" 1 Ordered => mode, "<channel or nick> [modes]: shows or changes modes";
    "MONITOR" 1 Ordered => monitor, "+|-|C|L|S [nicks]: reports when users come and go";
    "MOTD" 0 Ordered => motd, ": shows the greeting again";
    "NAMES" 0 Ordered => names, "<channels>: lists the members of channels";
    "NICK" 0 Anytime => nick, "<nick>: changes your name on all of your devices";
    "NICKSERV" 0 Ordered => nickserv, "<command>: sends a command to NickServ";
    "NOTICE" 0 Pipelined => privmsg, "<targets> <text>: sends a message that bots don't answer";
    "NS" 0 Ordered => nickserv, "<command>: sends a command to NickServ";
    "PART" 1 Ordered => part, "<channels> [reason]: leaves channels on all of your devices";
    "PASS" 1 Registration => pass, "[account:]<password>: logs in while connecting";
    "PING" 0 Anytime => ping, "<token>: is answered once your earlier commands have taken effect";
    "PONG" 0 Anytime => pong, "<token>: answers the server's PING";
    "PRIVMSG" 0 Pipelined => privmsg, "<targets> <text>: sends a message";
    "QUIT" 0 Anytime => quit, "[reason]: disconnects; with an account, you stay in your channels";
    "REDACT" 2 Ordered => redact, "<target> <msgid> [reason]: deletes a message";
    "REGISTER" 3 Anytime => register, "<account or *> * <password>: creates an account";
    "SETNAME" 1 Ordered => setname, "<real name>: changes your real name";
    "TAGMSG" 0 Pipelined => tagmsg, "<targets>: sends only tags, such as a reaction";
    "TIME" 0 Ordered => time, ": shows the server's time";
    "TOPIC" 1 Ordered => topic, "<channel> [topic]: shows or sets a topic";
    "USER" 4 Registration => user, "<user> 0 * <real name>: introduces you while connecting";
    "USERHOST" 1 Ordered => userhost, "<nick>...: shows the host names of up to five users";
    "VERSION" 0 Ordered => version, ": shows the server's version and limits";
    "WHO" 1 Ordered => who, "<channel, nick or pattern> [%fields]: lists users";
    "WHOIS" 0 Ordered => whois, "<nick>: describes a user";
    "WHOWAS" 0 Ordered => whowas, "<nick> [count]: describes who last had a nick";
}

/// Looks up a command by its name in upper case.
fn find_command(name: &str) -> Option<&'static Command> {
    COMMANDS.iter().find(|command| command.name == name)
}

/// The error for a command that lacks a parameter.
pub(crate) fn need_more_params(line: &Line) -> Error {
    Error::numeric(ERR_NEEDMOREPARAMS, &[&line.command], "Not enough parameters")
}

impl<H: Host> Connection<H> {
    /// Completes the earlier commands that must take effect before `line` is executed.
    ///
    /// # Errors
    /// The connection must close.
    pub(crate) async fn prepare_for(&mut self, line: &Line) -> Outcome {
        // A `PART` is deferred, so that a `QUIT` can cancel it (see `DeferredParts`). Any other
        // command shows that the client is staying.
        if !matches!(line.command.as_str(), "PART" | "QUIT") {
            self.apply_parts().await?;
        }

        let is_pipelined =
            find_command(&line.command).is_some_and(|command| command.kind == Kind::Pipelined);
        if !is_pipelined {
            let outcome = self.synchronize().await;
            self.client.report(&line.command, outcome)?;
        }
        Ok(())
    }

    /// Checks that a line's command is allowed now and has enough parameters, and runs it. The
    /// caller must report any error to the client.
    pub(crate) async fn execute(&mut self, line: &Line) -> Outcome {
        let name = line.command.as_str();
        let is_welcomed = self.client.is_welcomed();
        let Some(command) = find_command(name) else {
            return Err(Error::numeric(ERR_UNKNOWNCOMMAND, &[name], "Unknown command"));
        };

        match command.kind {
            Kind::Registration if is_welcomed => {
                return Err(Error::numeric(
                    ERR_ALREADYREGISTERED,
                    &[],
                    "You are already connected",
                ));
            }
            Kind::Ordered | Kind::Pipelined if !is_welcomed => {
                return Err(Error::numeric(ERR_NOTREGISTERED, &[name], "Send NICK and USER first"));
            }
            _ => {}
        }
        if line.params.len() < command.params_min {
            return Err(need_more_params(line));
        }

        self.run_handler(line).await?;
        if command.kind == Kind::Pipelined { Ok(()) } else { self.synchronize().await }
    }
}
