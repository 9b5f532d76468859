//! The replies in which the server describes itself: the greeting for a new client, and the
//! commands `LUSERS`, `MOTD`, `VERSION`, `TIME`, `HELP` and `PING`.
//!
//! The greeting has the sequence that IRC clients expect: the welcome, the server's version and
//! modes, its features and limits (`RPL_ISUPPORT`), the numbers of users, and the message of the
//! day (MOTD). To a client, the whole cluster looks like one server.

use chatty_protocol::features::members::activity::WATCHED_NICKS_MAX;
use chatty_protocol::features::members::away::AWAY_BYTES_MAX;
use chatty_protocol::features::members::lookup::{CountUsers, UserCounts};
use chatty_protocol::features::members::profile::REAL_NAME_BYTES_MAX;
use chatty_protocol::features::room::modes::{KEY_BYTES_MAX, MASKS_MAX};
use chatty_protocol::session::{NICK_CHARS_MAX, Plain, ROOM_CHARS_MAX, ROOMS_OPEN_MAX, Request};

use super::modes::MODES_PER_LINE_MAX;
use super::{COMMANDS, find_command};
use crate::client::{Client, timestamp};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::messages::{HISTORY_LIMIT, TARGETS_MAX};
use crate::numeric::*;

/// The maximum number of tokens, such as `NICKLEN=32`, in one `RPL_ISUPPORT` line.
const TOKENS_PER_LINE_MAX: usize = 13;
/// The announced maximum length of a topic or a kick reason. That much fits in a line together with
/// a nick and a channel name of usual length.
const TEXT_BYTES: usize = 390;
/// The letters of the user modes: bot and invisible.
const USER_MODES: &str = "Bi";
/// The letters of all channel modes. `modes.rs` explains them.
const CHANNEL_MODES: &str = "Ibeiklmnostv";
/// The letters of the channel modes that take a parameter.
const CHANNEL_MODES_WITH_PARAM: &str = "Ibeklov";

impl<H: Host> Connection<H> {
    /// Sends the greeting, from `RPL_WELCOME` to the end of the message of the day.
    pub(super) async fn greet(&mut self) -> Outcome {
        let counts = self.query(&CountUsers).await;
        let settings = self.client.settings.clone();
        let client = &mut self.client;
        let server_name = &settings.server_name;
        let version = format!("chatty-{}", settings.version);

        let welcome = format!("Welcome to {}, {}", settings.network, client.nick());
        client.reply(RPL_WELCOME, &[], welcome);
        let host = format!("Your host is {server_name}, running version {version}");
        client.reply(RPL_YOURHOST, &[], host);
        client.reply(RPL_CREATED, &[], "Every server of this chat has all of its channels");
        let modes = [USER_MODES, CHANNEL_MODES, CHANNEL_MODES_WITH_PARAM];
        let info = client.numeric(RPL_MYINFO).param(server_name).param(&version).params(modes);
        client.out.reply(&info);
        client.show_isupport();

        match counts {
            Ok(counts) => client.show_counts(&counts),
            Err(Error::Closing(reason)) => return Err(Error::Closing(reason)),
            // The greeting goes on without the counts, for example if the user is rate limited.
            Err(_) => {}
        }
        client.show_motd();
        Ok(())
    }

    /// Handles `LUSERS`, which counts the users, channels and servers.
    pub(super) async fn lusers(&mut self, _: &Line) -> Outcome {
        let counts = self.query(&CountUsers).await?;
        self.client.show_counts(&counts);
        Ok(())
    }

    pub(super) async fn motd(&mut self, _: &Line) -> Outcome {
        self.client.show_motd();
        Ok(())
    }

    pub(super) async fn version(&mut self, _: &Line) -> Outcome {
        let settings = self.client.settings.clone();
        let version = format!("chatty-{}", settings.version);
        self.client.reply(RPL_VERSION, &[&version, &settings.server_name], "");
        self.client.show_isupport();
        Ok(())
    }

    pub(super) async fn time(&mut self, _: &Line) -> Outcome {
        let server_name = self.client.settings.server_name.clone();
        let now_ms = self.client.now_ms;
        self.client.reply(RPL_TIME, &[&server_name], timestamp(now_ms));
        Ok(())
    }

    /// Handles `HELP [command]`, which describes one command or lists them all.
    pub(super) async fn help(&mut self, line: &Line) -> Outcome {
        let client = &mut self.client;
        let subject = line.param(0);
        client.reply(RPL_HELPSTART, &[subject], "Help");

        if subject.is_empty() {
            let names = COMMANDS.iter().map(|command| command.name.to_owned());
            client.reply_list(&client.numeric(RPL_HELPTXT).param("*"), ' ', names);
        } else if let Some(command) = find_command(&subject.to_ascii_uppercase()) {
            // The help of a command without parameters starts with the colon before its purpose.
            let space = if command.help.starts_with(':') { "" } else { " " };
            let text = format!("{}{space}{}", command.name, command.help);
            client.reply(RPL_HELPTXT, &[subject], text);
        } else {
            client.reply(RPL_HELPTXT, &[subject], "There is no such command");
        }
        client.reply(RPL_ENDOFHELP, &[subject], "End of HELP");
        Ok(())
    }

    /// Handles `PING <token>`, which is answered by a `PONG` with the same token.
    pub(super) async fn ping(&mut self, line: &Line) -> Outcome {
        let Some(token) = line.params.first() else {
            return Err(Error::numeric(ERR_NOORIGIN, &[], "No origin specified"));
        };
        if self.client.is_welcomed() {
            // Ping the server too. Its response follows everything that is queued for this client,
            // so the `PONG` overtakes no message.
            self.call(|request| Request::Ping(Plain { request })).await?;
        }

        let pong = self.client.server_line("PONG").param(&self.client.settings.server_name);
        self.client.out.reply(&pong.text(token));
        Ok(())
    }
}

impl Client {
    /// Sends `RPL_ISUPPORT`, which lists the server's features and limits.
    fn show_isupport(&mut self) {
        // `CHANMODES` has four groups: lists, and modes that take a parameter always, only when
        // set, and never. In `TARGMAX`, a command without a number takes any number of targets.
        let all_tokens = format!(
            "AWAYLEN={AWAY_BYTES_MAX} BOT=B CASEMAPPING=ascii CHANLIMIT=#:{ROOMS_OPEN_MAX} \
             CHANMODES=Ibe,k,l,imnst CHANNELLEN={channel_chars_max} CHANTYPES=# CHATHISTORY={HISTORY_LIMIT} \
             MSGREFTYPES=msgid,timestamp ELIST=MNU EXCEPTS=e INVEX=I \
             KEYLEN={KEY_BYTES_MAX} KICKLEN={TEXT_BYTES} MAXLIST=b:{MASKS_MAX},e:{MASKS_MAX},I:{MASKS_MAX} \
             MODES={MODES_PER_LINE_MAX} MONITOR={WATCHED_NICKS_MAX} NAMELEN={REAL_NAME_BYTES_MAX} NETWORK={network} \
             NICKLEN={NICK_CHARS_MAX} PREFIX=(ov)@+ SAFELIST \
             TARGMAX=JOIN:,KICK:,NAMES:,NOTICE:{TARGETS_MAX},PART:,PRIVMSG:{TARGETS_MAX},TAGMSG:{TARGETS_MAX},WHOIS:1 \
             TOPICLEN={TEXT_BYTES} UTF8ONLY WHOX",
            // A channel name is a room's name after a `#`.
            channel_chars_max = ROOM_CHARS_MAX + 1,
            network = escape_token_value(&self.settings.network),
        );

        let tokens: Vec<_> = all_tokens.split(' ').collect();
        for chunk in tokens.chunks(TOKENS_PER_LINE_MAX) {
            self.reply(RPL_ISUPPORT, chunk, "are supported by this server");
        }
    }

    /// Sends the numbers of users, channels and servers, in IRC's customary wording.
    fn show_counts(&mut self, counts: &UserCounts) {
        let UserCounts { online, invisible, online_peak, rooms, servers } = *counts;
        let visible = online.saturating_sub(invisible);
        self.reply(
            RPL_LUSERCLIENT,
            &[],
            format!("There are {visible} users and {invisible} invisible on {servers} servers"),
        );
        self.reply(RPL_LUSERCHANNELS, &[&rooms.to_string()], "channels formed");
        let other_servers = servers.saturating_sub(1);
        self.reply(
            RPL_LUSERME,
            &[],
            format!("I have {online} clients and {other_servers} servers"),
        );

        // To a client the cluster is one server, on which all users are local.
        for (numeric, scope) in [(RPL_LOCALUSERS, "local"), (RPL_GLOBALUSERS, "global")] {
            let text = format!("Current {scope} users {online}, max {online_peak}");
            self.reply(numeric, &[&online.to_string(), &online_peak.to_string()], text);
        }
    }

    /// Sends the message of the day. Its advice depends on whether the user is logged in.
    fn show_motd(&mut self) {
        self.reply(RPL_MOTDSTART, &[], format!("- {} -", self.settings.network));
        let advice = match self.login {
            Some(_) => {
                "- You stay in your channels when you disconnect, and get what you missed when you return."
            }
            None => {
                "- To keep your nick and channels, and get what you miss: /msg NickServ REGISTER <password>"
            }
        };

        self.reply(
            RPL_MOTD,
            &[],
            "- Messages are stored, and anyone who can read a channel can read its history.",
        );
        self.reply(RPL_MOTD, &[], advice);
        self.reply(RPL_ENDOFMOTD, &[], "End of MOTD");
    }
}

/// Escapes the value of an `RPL_ISUPPORT` token. Spaces, `=`, `\` and bytes that are not printable
/// ASCII become `\xHH`.
fn escape_token_value(value: &str) -> String {
    let escaped = value.bytes().map(|byte| match byte {
        b'!'..=b'~' if !b"=\\".contains(&byte) => char::from(byte).to_string(),
        byte => format!("\\x{byte:02X}"),
    });
    escaped.collect()
}
