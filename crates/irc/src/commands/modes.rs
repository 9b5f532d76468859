//! `MODE` for channels, and the letters that stand for a room's modes.

use chatty_protocol::features::room::modes::{
    GetRoomModes, MaskList, RoomMode, RoomModes, SetRoomMode,
};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::mask::HOST_LETTERS;

use super::need_more_params;
use crate::client::Client;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::{Line, Message};
use crate::names;
use crate::numeric::*;

/// The maximum number of changes with a parameter in one line.
pub(super) const MODES_PER_LINE_MAX: usize = 4;

/// Each list's letter, and the numerics of its entries and of its end.
const LISTS: [(MaskList, char, u16, u16); 3] = [
    (MaskList::Bans, 'b', RPL_BANLIST, RPL_ENDOFBANLIST),
    (MaskList::BanExceptions, 'e', RPL_EXCEPTLIST, RPL_ENDOFEXCEPTLIST),
    (MaskList::Invited, 'I', RPL_INVEXLIST, RPL_ENDOFINVEXLIST),
];

impl<H: Host> Connection<H> {
    pub(super) async fn mode(&mut self, line: &Line) -> Outcome {
        let channel = line.param(0);
        if !channel.starts_with('#') {
            return self.user_mode(line).await;
        }

        if line.params.len() == 1 {
            let RoomModes { name, created_ms, modes, .. } = self.room_modes(channel).await?;
            let client = &mut self.client;
            let channel = names::channel(&name);
            client
                .out
                .reply(&client.numeric(RPL_CHANNELMODEIS).param(&channel).params(format(&modes)));
            client.out.reply(
                &client
                    .numeric(RPL_CREATIONTIME)
                    .params([channel, (created_ms / 1000).to_string()]),
            );
            return Ok(());
        }

        self.client.own_modes = Some(Vec::new());
        let outcome = self.change_modes(line).await;
        let name = self.client.name.clone();
        let login = self.client.login.clone();
        let client = &mut self.client;
        let changes = client.own_modes.take().unwrap_or_default();
        for changes in changes.chunk_by(|one, other| one.0 == other.0) {
            let modes: Vec<_> = changes.iter().map(|(_, mode)| mode.clone()).collect();
            client.show_modes(client.account, &name, login.as_deref(), changes[0].0, &modes);
        }
        outcome
    }

    async fn change_modes(&mut self, line: &Line) -> Outcome {
        let channel = line.param(0);
        let mut params = line.params[2..].iter();
        let mut is_on = true;
        for letter in line.param(1).chars() {
            if let '+' | '-' = letter {
                is_on = letter == '+';
                continue;
            }

            let takes_param = "Ibekov".contains(letter) || (letter == 'l' && is_on);
            let param = if takes_param { params.next().map(String::as_str) } else { None };
            let outcome = match (LISTS.iter().find(|list| list.1 == letter), param) {
                (Some(&(list, _, entry, end)), None) => {
                    self.list_masks(channel, list, entry, end).await
                }
                (_, None) if takes_param && (is_on || letter != 'k') => Err(need_more_params(line)),
                _ => self.change_mode(channel, is_on, letter, param.unwrap_or_default()).await,
            };

            // The other changes would fail in the same way.
            if let Err(Error::Numeric(
                ERR_NOSUCHCHANNEL | ERR_NOTONCHANNEL | ERR_CHANOPRIVSNEEDED,
                ..,
            )) = outcome
            {
                return outcome;
            }
            self.client.report("MODE", outcome)?;
        }
        self.synchronize().await
    }

    async fn change_mode(
        &mut self,
        channel: &str,
        is_on: bool,
        letter: char,
        param: &str,
    ) -> Outcome {
        let name = letter.to_string();
        let invalid = |reason: &str| {
            // A key is not repeated.
            Error::numeric(
                ERR_INVALIDMODEPARAM,
                &[channel, &name, if letter == 'k' { "*" } else { param }],
                reason,
            )
        };

        let mode = match (letter, LISTS.iter().find(|list| list.1 == letter)) {
            (_, Some(list)) => RoomMode::Mask(list.0, complete_mask(param), is_on),
            ('i', _) => RoomMode::Private(is_on),
            ('s', _) => RoomMode::Hidden(is_on),
            ('m', _) => RoomMode::Moderated(is_on),
            ('n', _) => RoomMode::MembersOnly(is_on),
            ('t', _) => RoomMode::TopicLocked(is_on),
            ('k', _) => RoomMode::Key(is_on.then(|| param.to_owned())),
            ('l', _) if !is_on => RoomMode::Limit(None),
            ('l', _) => RoomMode::Limit(Some(
                param.parse().map_err(|_| invalid("The limit must be a positive number"))?,
            )),
            ('o', _) => RoomMode::Moderator(names::unescape(param), is_on),
            ('v', _) => RoomMode::Voice(names::unescape(param), is_on),
            _ => {
                return Err(Error::numeric(
                    ERR_UNKNOWNMODE,
                    &[&name],
                    "is not a channel mode here",
                ));
            }
        };

        let request = SetRoomMode { room: self.client.room_reference(channel)?, mode };
        self.change(&request).await.map(drop).map_err(|error| match error {
            Error::Rejected(rejection) if rejection.why == ErrorReason::Invalid => {
                invalid(&rejection.reason)
            }
            Error::Rejected(rejection) if rejection.why == ErrorReason::Full => {
                Error::numeric(ERR_BANLISTFULL, &[channel, &name], rejection.reason)
            }
            error => error.about(channel, param),
        })
    }

    async fn list_masks(&mut self, channel: &str, list: MaskList, entry: u16, end: u16) -> Outcome {
        let modes = self.room_modes(channel).await?;
        let client = &mut self.client;
        let channel = names::channel(&modes.name);
        for mask in modes.masks.iter().filter(|mask| mask.list == list) {
            let by = names::nick(&mask.by);
            let at = (mask.at_ms / 1000).to_string();
            client.out.reply(&client.numeric(entry).params([&channel, &mask.mask, &by, &at]));
        }
        client.reply(end, &[&channel], "End of list");
        Ok(())
    }

    /// Asks for a channel's modes and topic.
    pub(crate) async fn room_modes(&mut self, channel: &str) -> Outcome<RoomModes> {
        match self.query(&GetRoomModes(self.client.room_reference(channel)?)).await {
            Err(error) if error.reason() == Some(ErrorReason::Invalid) => {
                Err(Error::no_such_channel(channel))
            }
            response => response.map_err(|error| error.about(channel, "")),
        }
    }
}

impl Client {
    /// Shows a user's changes to a room.
    pub(crate) fn show_modes(
        &mut self,
        account: AccountId,
        name: &str,
        login: Option<&str>,
        room: RoomId,
        modes: &[RoomMode],
    ) {
        for line in self.mode_lines(&self.line_from(account, name, login, "MODE"), room, modes) {
            self.announce(account, &line);
        }
    }

    /// Shows the privileges that a user has on joining.
    pub(crate) fn show_server_modes(&mut self, room: RoomId, modes: &[RoomMode]) {
        for line in self.mode_lines(&self.server_line("MODE"), room, modes) {
            self.out.send(&line);
        }
    }

    fn mode_lines(&self, start: &Message, room: RoomId, modes: &[RoomMode]) -> Vec<Message> {
        let Some(channel) = self.rooms.get(&room) else { return Vec::new() };
        let has_params = modes.iter().any(|mode| letter(mode).2.is_some());
        let lines = modes.chunks(if has_params { MODES_PER_LINE_MAX } else { usize::MAX });
        lines.map(|modes| start.clone().param(channel).params(format(modes))).collect()
    }
}

/// A mode's sign, letter and parameter.
fn letter(mode: &RoomMode) -> (bool, char, Option<String>) {
    match mode {
        RoomMode::Private(on) => (*on, 'i', None),
        RoomMode::Hidden(on) => (*on, 's', None),
        RoomMode::Moderated(on) => (*on, 'm', None),
        RoomMode::MembersOnly(on) => (*on, 'n', None),
        RoomMode::TopicLocked(on) => (*on, 't', None),
        RoomMode::Key(key) => (key.is_some(), 'k', Some(key.clone().unwrap_or_else(|| "*".into()))),
        RoomMode::Limit(limit) => (limit.is_some(), 'l', limit.map(|limit| limit.to_string())),
        RoomMode::Moderator(name, on) => (*on, 'o', Some(names::nick(name))),
        RoomMode::Voice(name, on) => (*on, 'v', Some(names::nick(name))),
        RoomMode::Mask(list, mask, on) => (
            *on,
            LISTS.iter().find(|known| known.0 == *list).map_or('b', |known| known.1),
            Some(mask.clone()),
        ),
    }
}

/// Formats modes as their letters followed by their parameters, as in `+il-k 10 *`.
fn format(modes: &[RoomMode]) -> Vec<String> {
    let mut letters = String::new();
    let mut params = Vec::new();
    let mut sign = None;
    for (is_on, letter, param) in modes.iter().map(letter) {
        if sign.replace(is_on) != Some(is_on) {
            letters.push(if is_on { '+' } else { '-' });
        }
        letters.push(letter);
        params.extend(param);
    }
    params.insert(0, if letters.is_empty() { "+".into() } else { letters });
    params
}

/// Fills in the missing parts of a `nick!user@host` mask.
///
/// Clients build masks from the user name that `WHO` shows, which masks don't match. It is dropped if
/// the host identifies the user anyway.
fn complete_mask(mask: &str) -> String {
    let (rest, host) = mask.split_once('@').unwrap_or((mask, "*"));
    let bare = if mask.contains('@') { ("*", rest) } else { (rest, "*") };
    let (nick, user) = rest.split_once('!').unwrap_or(bare);
    let is_exact = host.len() == HOST_LETTERS && !host.contains(['*', '?']);
    format!("{nick}!{}@{host}", if is_exact { "*" } else { user })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn partial_masks_are_completed() {
        let masks = ["ann", "ann!x", "x@y*", "*!*ann@abcdefghij", "*!ann@*"].map(complete_mask);
        assert_eq!(masks, ["ann!*@*", "ann!x@*", "*!x@y*", "*!*@abcdefghij", "*!ann@*"]);
    }
}
