//! `WHO`, and its extension WHOX.

use chatty_protocol::features::members::lookup::{FindUsers, FoundUser};
use chatty_protocol::types::mask;

use crate::client::{Client, away_text, user_name};
use crate::connection::Connection;
use crate::error::Outcome;
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::{RPL_ENDOFWHO, RPL_WHOREPLY, RPL_WHOSPCRPL};

/// The fields of WHOX, in the order of the reply, without the real name that ends it.
const FIELDS: &str = "tcuihsnfdlao";
/// The fields of an ordinary reply.
const PLAIN_FIELDS: &str = "cuhsnf";
/// What WHOX shows in place of a hidden address.
const HIDDEN_ADDRESS: &str = "255.255.255.255";

impl<H: Host> Connection<H> {
    pub(super) async fn who(&mut self, line: &Line) -> Outcome {
        let mask = line.param(0);
        let (flags, fields) = line
            .param(1)
            .split_once('%')
            .map_or((line.param(1), None), |parts| (parts.0, Some(parts.1)));

        let found = match self.client.room_reference(mask) {
            // It asks for IRC operators, and there are none.
            _ if flags.contains('o') => Vec::new(),
            Ok(room) => self.find_users(FindUsers::InRoom(room)).await?,
            Err(_) if mask.contains(['*', '?']) => {
                self.find_users(FindUsers::Matching(names::unescape(mask))).await?
            }
            Err(_) => {
                let found = self.find_nick(mask).await?;
                found
                    .map(|found| FoundUser { rooms: Vec::new(), ..found })
                    .into_iter()
                    .collect::<Vec<_>>()
            }
        };

        found.iter().for_each(|found| self.client.show_who(found, fields));
        self.client.reply(RPL_ENDOFWHO, &[mask], "End of WHO list");
        Ok(())
    }
}

impl Client {
    fn show_who(&mut self, found: &FoundUser, request: Option<&str>) {
        let real_name = &found.user.profile.real_name;
        let line = match request.map(|request| request.split_once(',').unwrap_or((request, "0"))) {
            None => {
                let fields = PLAIN_FIELDS.chars().map(|field| self.who_field(found, field, ""));
                self.numeric(RPL_WHOREPLY).params(fields).text(format!("0 {real_name}"))
            }
            Some((requested, token)) => {
                let fields = FIELDS.chars().filter(|field| requested.contains(*field));
                let line = self
                    .numeric(RPL_WHOSPCRPL)
                    .params(fields.map(|field| self.who_field(found, field, token)));
                if requested.contains('r') { line.text(real_name) } else { line }
            }
        };
        self.out.reply(&line);
    }

    fn who_field(&self, FoundUser { user, rooms }: &FoundUser, field: char, token: &str) -> String {
        match field {
            't' => token.into(),
            'c' => rooms.first().map_or_else(|| "*".into(), |(room, _)| names::channel(room)),
            'u' => user_name(user),
            'i' => HIDDEN_ADDRESS.into(),
            'h' => mask::host(user.account),
            's' => self.settings.server_name.clone(),
            'n' => names::nick(&user.nick),
            'f' => {
                let presence = if away_text(user).is_some() { 'G' } else { 'H' };
                let prefix = rooms.first().map_or("", |(_, privileges)| self.prefix(*privileges));
                format!("{presence}{prefix}{}", if user.profile.bot { "B" } else { "" })
            }
            'a' => user.login.as_deref().map_or_else(|| "0".into(), names::nick),
            'o' => "n/a".into(),
            // The distance in hops, and the idle time, which is not shared.
            _ => "0".into(),
        }
    }
}
