//! `WHO`, which lists users, one in each reply. Its target is a channel, a nick, or a pattern for
//! nicks with `*` and `?`.
//!
//! An ordinary reply has a fixed set of fields. With the extension WHOX, the client chooses the
//! fields by their letters after a `%`, and can add a *token* that each reply repeats. For example,
//! `WHO #tea %tna,42` asks for the token `42`, and each member's nick and account.
//! [`Client::who_field`] explains the letters.

use chatty_protocol::features::members::lookup::{FindUsers, FoundUser};
use chatty_protocol::types::mask;

use crate::client::{Client, away_text, user_name};
use crate::connection::Connection;
use crate::error::Outcome;
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::{RPL_ENDOFWHO, RPL_WHOREPLY, RPL_WHOSPCRPL};

/// The letters of the WHOX fields, in the order in which a reply has them. The real name (`r`) is
/// not among them, because it is the text that ends the reply.
const WHOX_FIELDS: &str = "tcuihsnfdlao";
/// The fields of an ordinary reply, by their WHOX letters.
const PLAIN_FIELDS: &str = "cuhsnf";
/// What WHOX shows in place of a user's IP address, which is never revealed.
const HIDDEN_ADDRESS: &str = "255.255.255.255";

/// What a client has asked for with WHOX.
#[derive(Clone, Copy)]
struct Whox<'a> {
    /// The letters of the requested fields.
    fields: &'a str,
    /// The value of the field `t`, by which the client recognizes the replies.
    token: &'a str,
}

impl<'a> Whox<'a> {
    /// Parses the text after the `%`, which is `FIELDS` or `FIELDS,TOKEN`.
    fn parse(text: &'a str) -> Self {
        let (fields, token) = text.split_once(',').unwrap_or((text, "0"));
        Self { fields, token }
    }
}

impl<H: Host> Connection<H> {
    /// Handles `WHO <target> [flags][%fields[,token]]`.
    pub(super) async fn who(&mut self, line: &Line) -> Outcome {
        let target = line.param(0);
        let options = line.param(1);
        let (flags, whox) = match options.split_once('%') {
            Some((flags, whox)) => (flags, Some(Whox::parse(whox))),
            None => (options, None),
        };

        // The flag `o` asks only for IRC operators, and there are none.
        let users =
            if flags.contains('o') { Vec::new() } else { self.find_who_target(target).await? };

        for found in &users {
            self.client.show_who(found, whox);
        }
        self.client.reply(RPL_ENDOFWHO, &[target], "End of WHO list");
        Ok(())
    }

    /// Finds the users that a channel, a pattern or a nick stands for. For a channel, each user is
    /// listed with that one room. Otherwise they are listed with none.
    async fn find_who_target(&mut self, target: &str) -> Outcome<Vec<FoundUser>> {
        // This succeeds for any valid channel name.
        if let Ok(room) = self.client.room_reference(target) {
            return self.find_users(FindUsers::InRoom(room)).await;
        }
        if target.contains(['*', '?']) {
            return self.find_users(FindUsers::Matching(names::unescape(target))).await;
        }

        match self.find_nick(target).await? {
            Some(found) => Ok(vec![FoundUser { rooms: Vec::new(), ..found }]),
            None => Ok(Vec::new()),
        }
    }
}

impl Client {
    /// Replies with one user, in the ordinary format unless the client has used WHOX.
    fn show_who(&mut self, found: &FoundUser, whox: Option<Whox<'_>>) {
        let real_name = &found.user.profile.real_name;
        let line = match whox {
            None => {
                let no_token = "";
                let values =
                    PLAIN_FIELDS.chars().map(|field| self.who_field(found, field, no_token));
                // The `0` is the number of hops to the user's server.
                self.numeric(RPL_WHOREPLY).params(values).text(format!("0 {real_name}"))
            }
            Some(Whox { fields, token }) => {
                let values = WHOX_FIELDS
                    .chars()
                    .filter(|field| fields.contains(*field))
                    .map(|field| self.who_field(found, field, token));
                let line = self.numeric(RPL_WHOSPCRPL).params(values);
                if fields.contains('r') { line.text(real_name) } else { line }
            }
        };
        self.out.reply(&line);
    }

    /// The value of the field with this WHOX letter, for one user.
    fn who_field(&self, found: &FoundUser, field: char, token: &str) -> String {
        let FoundUser { user, rooms } = found;
        match field {
            't' => token.into(),
            // The channel, or `*` if the target was not a channel.
            'c' => rooms.first().map_or_else(|| "*".into(), |(room, _)| names::channel(room)),
            'u' => user_name(user),
            'i' => HIDDEN_ADDRESS.into(),
            'h' => mask::host(user.account),
            's' => self.settings.server_name.clone(),
            'n' => names::nick(&user.nick),
            // The flags: "gone" or "here", then the sign of any privileges, then `B` for a bot.
            'f' => {
                let presence = if away_text(user).is_some() { 'G' } else { 'H' };
                let prefix = rooms.first().map_or("", |(_, privileges)| self.prefix(*privileges));
                format!("{presence}{prefix}{}", if user.profile.bot { "B" } else { "" })
            }
            // The account, or `0` for a user who is not logged in.
            'a' => user.login.as_deref().map_or_else(|| "0".into(), names::nick),
            // The operator level, which chatty does not have.
            'o' => "n/a".into(),
            // The distance in hops (`d`), and the idle time (`l`), which is not revealed.
            _ => "0".into(),
        }
    }
}
