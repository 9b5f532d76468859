//! The commands about individual users.
//!
//! - `AWAY`, `SETNAME` and `MODE` with a nick change the client's own status and profile.
//! - `ISON`, `USERHOST`, `WHOIS` and `WHOWAS` look up users by their nicks.
//!
//! The gateway keeps no list of users, so each lookup is a request to the server. Other commands
//! share the `find_` methods here.
//!
//! A *nick* is a user's name as escaped for IRC. The field `User::nick` has the unescaped name,
//! which `names::nick` converts.

use chatty_protocol::features::members::away::{AWAY_BYTES_MAX, SetAway};
use chatty_protocol::features::members::lookup::{FindUsers, FoundUser, User};
use chatty_protocol::features::members::profile::{Profile, SetProfile};
use chatty_protocol::features::profiles::profile::GetProfiles;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::mask;

use crate::client::{Client, away_text, user_name};
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::*;

/// The maximum number of nicks in a `USERHOST`.
const USERHOST_NICKS_MAX: usize = 5;

impl<H: Host> Connection<H> {
    /// Looks up users. If the server rejects the query, for example because the client may not see
    /// the room, the result is empty. Only a rejection because the server is busy is an error.
    pub(crate) async fn find_users(&mut self, query: FindUsers) -> Outcome<Vec<FoundUser>> {
        match self.query_all(&query).await {
            Ok(lists) => Ok(lists.into_iter().flat_map(|list| list.users).collect()),
            Err(error) if error.reason().is_some_and(|code| code != ErrorReason::Busy) => {
                Ok(Vec::new())
            }
            Err(error) => Err(error),
        }
    }

    /// Looks up the users who have these nicks, whether or not they are online. Invalid nicks are
    /// skipped.
    pub(crate) async fn find_nicks(&mut self, nicks: &[&str]) -> Outcome<Vec<FoundUser>> {
        let parsed = nicks.iter().copied().filter_map(names::parse_nick).collect();
        self.find_users(FindUsers::Named(parsed)).await
    }

    pub(crate) async fn find_nick(&mut self, nick: &str) -> Outcome<Option<FoundUser>> {
        Ok(self.find_nicks(&[nick]).await?.pop())
    }

    /// Handles `AWAY [reason]`. Without a reason, it marks the user as back.
    pub(super) async fn away(&mut self, line: &Line) -> Outcome {
        let mut reason = line.param(0).replace(char::is_control, "");
        reason.truncate(reason.floor_char_boundary(AWAY_BYTES_MAX));
        let is_back = reason.is_empty();
        self.change(&SetAway { why: (!is_back).then_some(reason) }).await?;
        if is_back {
            self.client.reply(RPL_UNAWAY, &[], "You are no longer marked as being away");
        } else {
            self.client.reply(RPL_NOWAWAY, &[], "You have been marked as being away");
        }
        Ok(())
    }

    /// Handles `SETNAME <real name>`. The client's copy of the profile changes when the server's
    /// update arrives.
    pub(super) async fn setname(&mut self, line: &Line) -> Outcome {
        let profile =
            Profile { real_name: line.param(0).to_owned(), ..self.client.profile.clone() };
        self.change(&SetProfile(profile)).await.map(drop).map_err(|error| match error {
            Error::Rejected(rejection) if rejection.why == ErrorReason::Invalid => {
                Error::fail(&["INVALID_REALNAME"], rejection.reason)
            }
            error => error,
        })
    }

    /// Handles `MODE <nick> [modes]`, which shows or changes the modes of the client's own user.
    /// `B` marks a bot. `i` makes the user invisible to searches by pattern, except for those who
    /// share a room with them.
    pub(super) async fn user_mode(&mut self, line: &Line) -> Outcome {
        let nick = line.param(0);
        if !names::same(nick, &self.client.nick()) {
            // The lookup only decides which of two errors the client gets.
            self.find_nick(nick).await?.ok_or_else(|| Error::no_such_nick(nick))?;
            return Err(Error::numeric(
                ERR_USERSDONTMATCH,
                &[],
                "You can only see and change your own modes",
            ));
        }

        if line.params.len() == 1 {
            let mut letters = String::from("+");
            for (letter, is_on) in user_modes(&self.client.profile) {
                if is_on {
                    letters.push(letter);
                }
            }
            self.client.out.reply(&self.client.numeric(RPL_UMODEIS).param(letters));
            return Ok(());
        }

        self.change_user_modes(line.param(1)).await
    }

    /// Applies changes such as `+B-i` to the client's user, and echoes those that had an effect. An
    /// unknown letter is an error, but the other changes are still made.
    async fn change_user_modes(&mut self, changes: &str) -> Outcome {
        let before = self.client.profile.clone();
        let mut profile = before.clone();
        let mut is_on = true;
        let mut outcome = Ok(());
        for letter in changes.chars() {
            match letter {
                '+' | '-' => is_on = letter == '+',
                'B' => profile.bot = is_on,
                'i' => profile.invisible = is_on,
                _ => {
                    outcome =
                        Err(Error::numeric(ERR_UMODEUNKNOWNFLAG, &[], "The user modes are B and i"))
                }
            }
        }

        if profile != before {
            self.change(&SetProfile(profile.clone())).await?;
            let letters = changed_user_modes(&before, &profile);
            self.client.profile = profile;
            let echo = self.client.own_line("MODE").param(self.client.nick()).param(letters);
            self.client.out.reply(&echo);
        }
        outcome
    }

    /// Handles `ISON <nick>...` ("is on"), which replies with those of the nicks that are online.
    pub(super) async fn ison(&mut self, line: &Line) -> Outcome {
        // The nicks may be separate parameters, or share the last one.
        let nicks: Vec<_> = line.params.iter().flat_map(|param| param.split_whitespace()).collect();
        let found = self.find_nicks(&nicks).await?;
        let online = found
            .iter()
            .filter(|found| found.user.online)
            .map(|found| names::nick(&found.user.nick));
        self.client.reply(RPL_ISON, &[], online.collect::<Vec<_>>().join(" "));
        Ok(())
    }

    /// Handles `USERHOST <nick>...`, which shows each user's user name and host.
    pub(super) async fn userhost(&mut self, line: &Line) -> Outcome {
        let nicks: Vec<_> =
            line.params.iter().take(USERHOST_NICKS_MAX).map(String::as_str).collect();
        let found = self.find_nicks(&nicks).await?;
        let entries: Vec<_> = found.iter().map(|found| userhost_entry(&found.user)).collect();
        self.client.reply(RPL_USERHOST, &[], entries.join(" "));
        Ok(())
    }

    /// Asks the server whether a user is an external member, who has access only to some rooms.
    async fn is_external(&mut self, account: AccountId) -> Outcome<bool> {
        let no_nicks = Vec::new();
        let lists = self.query_all(&GetProfiles::new(vec![account], no_nicks)).await?;
        Ok(lists.into_iter().flat_map(|list| list.profiles).any(|profile| profile.is_external))
    }

    /// Handles `WHOIS [server] <nick>`, which describes a user. Of several nicks, only the first is
    /// used.
    pub(super) async fn whois(&mut self, line: &Line) -> Outcome {
        // A parameter before the nick names the server to ask. It is ignored, because all servers
        // know the same.
        let first_nick = line.params.last().and_then(|nicks| nicks.split(',').next());
        let requested = first_nick.filter(|nick| !nick.is_empty()).ok_or_else(no_nickname)?;

        let Some(FoundUser { user, rooms }) = self.find_nick(requested).await? else {
            // Even a failed `WHOIS` ends with the usual last line.
            self.client.report("WHOIS", Err(Error::no_such_nick(requested)))?;
            self.client.reply(RPL_ENDOFWHOIS, &[requested], "End of WHOIS list");
            return Ok(());
        };
        let is_external = self.is_external(user.account).await?;

        let client = &mut self.client;
        let nick = names::nick(&user.nick);
        let settings = client.settings.clone();
        client.show_user(RPL_WHOISUSER, &user);

        // Each channel has the sign of the user's privileges in it, as in `@#tea`.
        let channels = rooms.iter().map(|(room, privileges)| {
            format!("{}{}", client.prefix(*privileges), names::channel(room))
        });
        let channels: Vec<_> = channels.collect();
        client.reply_list(&client.numeric(RPL_WHOISCHANNELS).param(&nick), ' ', channels);
        client.reply(RPL_WHOISSERVER, &[&nick, &settings.server_name], &settings.network);

        if let Some(login) = &user.login {
            client.reply(RPL_WHOISACCOUNT, &[&nick, &names::nick(login)], "is logged in as");
        }
        if is_external {
            client.reply(RPL_WHOISSPECIAL, &[&nick], "is an external member");
        }
        if user.profile.bot || user.account.is_bot() {
            client.reply(RPL_WHOISBOT, &[&nick], "is a bot");
        }
        if let Some(reason) = away_text(&user) {
            client.reply(RPL_AWAY, &[&nick], reason);
        }
        client.reply(RPL_ENDOFWHOIS, &[&nick], "End of WHOIS list");
        Ok(())
    }

    /// Handles `WHOWAS <nick> [count]`, which describes the users who recently gave up a nick,
    /// newest first.
    pub(super) async fn whowas(&mut self, line: &Line) -> Outcome {
        let nick = line.list(0).next().ok_or_else(no_nickname)?;
        // A count that is missing or not positive means no limit.
        let count = line.param(1).parse().ok().filter(|count| *count > 0).unwrap_or(usize::MAX);
        let found = self.find_users(FindUsers::Former(names::unescape(nick))).await?;
        if found.is_empty() {
            self.client.reply(ERR_WASNOSUCHNICK, &[nick], "There was no such nickname");
        }
        for FoundUser { user, .. } in found.iter().take(count) {
            self.client.show_user(RPL_WHOWASUSER, user);
        }
        self.client.reply(RPL_ENDOFWHOWAS, &[nick], "End of WHOWAS");
        Ok(())
    }
}

impl Client {
    /// Replies with a user's nick, user name, host and real name. `WHOIS` and `WHOWAS` share this
    /// format, in which the `*` is a fixed placeholder.
    fn show_user(&mut self, numeric: u16, user: &User) {
        let nick = names::nick(&user.nick);
        let host = mask::host(user.account);
        self.reply(numeric, &[&nick, &user_name(user), &host, "*"], &user.profile.real_name);
    }
}

/// The letter of each user mode, and whether a profile has it switched on.
fn user_modes(profile: &Profile) -> [(char, bool); 2] {
    [('B', profile.bot), ('i', profile.invisible)]
}

/// The user modes that differ between two profiles, as in `+B-i`.
fn changed_user_modes(before: &Profile, after: &Profile) -> String {
    let mut letters = String::new();
    for (letter, is_on) in user_modes(after) {
        if !user_modes(before).contains(&(letter, is_on)) {
            letters.push(if is_on { '+' } else { '-' });
            letters.push(letter);
        }
    }
    letters
}

/// A user as `nick=+user@host`, with `-` instead of `+` if they are away.
fn userhost_entry(user: &User) -> String {
    let sign = if away_text(user).is_some() { '-' } else { '+' };
    format!("{}={sign}{}@{}", names::nick(&user.nick), user_name(user), mask::host(user.account))
}

fn no_nickname() -> Error {
    Error::numeric(ERR_NONICKNAMEGIVEN, &[], "No nickname given")
}
