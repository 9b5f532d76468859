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

/// How IRC represents one of a room's lists of masks.
#[derive(Clone, Copy)]
struct ListMode {
    list: MaskList,
    letter: char,
    entry_numeric: u16,
    end_numeric: u16,
}

const LISTS: [ListMode; 3] = [
    ListMode {
        list: MaskList::Bans,
        letter: 'b',
        entry_numeric: RPL_BANLIST,
        end_numeric: RPL_ENDOFBANLIST,
    },
    ListMode {
        list: MaskList::BanExceptions,
        letter: 'e',
        entry_numeric: RPL_EXCEPTLIST,
        end_numeric: RPL_ENDOFEXCEPTLIST,
    },
    ListMode {
        list: MaskList::Invited,
        letter: 'I',
        entry_numeric: RPL_INVEXLIST,
        end_numeric: RPL_ENDOFINVEXLIST,
    },
];

/// The list that a mode's letter stands for, if any.
fn list_mode(letter: char) -> Option<ListMode> {
    LISTS.into_iter().find(|known| known.letter == letter)
}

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
            let current = client.numeric(RPL_CHANNELMODEIS).param(&channel).params(format(&modes));
            client.out.reply(&current);

            let created_seconds = (created_ms / 1000).to_string();
            client.out.reply(&client.numeric(RPL_CREATIONTIME).params([channel, created_seconds]));
            return Ok(());
        }

        // Collect the changes as they take effect, so that they can be echoed together.
        self.client.own_modes = Some(Vec::new());
        let outcome = self.change_modes(line).await;
        self.client.echo_own_modes();
        outcome
    }

    /// Handles each letter of a `MODE` command, which either changes a mode or asks for a list.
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
            // A key can be removed without naming it.
            let needs_param = takes_param && (is_on || letter != 'k');
            let outcome = match (list_mode(letter), param) {
                (Some(list), None) => self.list_masks(channel, list).await,
                (None, None) if needs_param => Err(need_more_params(line)),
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
        // An error must not repeat a channel's key.
        let shown_param = if letter == 'k' { "*" } else { param };
        let invalid = |reason: &str| {
            Error::numeric(ERR_INVALIDMODEPARAM, &[channel, &name, shown_param], reason)
        };

        let mode = match letter {
            'i' => RoomMode::Private(is_on),
            's' => RoomMode::Hidden(is_on),
            'm' => RoomMode::Moderated(is_on),
            'n' => RoomMode::MembersOnly(is_on),
            't' => RoomMode::TopicLocked(is_on),
            'k' => RoomMode::Key(is_on.then(|| param.to_owned())),
            'l' if !is_on => RoomMode::Limit(None),
            'l' => match param.parse() {
                Ok(limit) => RoomMode::Limit(Some(limit)),
                Err(_) => return Err(invalid("The limit must be a positive number")),
            },
            'o' => RoomMode::Moderator(names::unescape(param), is_on),
            'v' => RoomMode::Voice(names::unescape(param), is_on),
            _ => {
                let Some(ListMode { list, .. }) = list_mode(letter) else {
                    let text = "is not a channel mode here";
                    return Err(Error::numeric(ERR_UNKNOWNMODE, &[&name], text));
                };
                RoomMode::Mask(list, complete_mask(param), is_on)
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

    async fn list_masks(&mut self, channel: &str, mode: ListMode) -> Outcome {
        let ListMode { list, entry_numeric, end_numeric, .. } = mode;
        let modes = self.room_modes(channel).await?;
        let client = &mut self.client;
        let channel = names::channel(&modes.name);
        for mask in modes.masks.iter().filter(|mask| mask.list == list) {
            let by = names::nick(&mask.by);
            let at = (mask.at_ms / 1000).to_string();
            let entry = client.numeric(entry_numeric).params([&channel, &mask.mask, &by, &at]);
            client.out.reply(&entry);
        }
        client.reply(end_numeric, &[&channel], "End of list");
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
    /// Shows the changes that were collected in `own_modes`, and stops collecting.
    fn echo_own_modes(&mut self) {
        let name = self.name.clone();
        let login = self.login.clone();
        let changes = self.own_modes.take().unwrap_or_default();

        for in_one_room in changes.chunk_by(|(one, _), (other, _)| one == other) {
            let room = in_one_room[0].0;
            let modes: Vec<_> = in_one_room.iter().map(|(_, mode)| mode.clone()).collect();
            self.show_modes(self.account, &name, login.as_deref(), room, &modes);
        }
    }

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

/// Whether a mode is switched on, its letter, and its parameter if it has one.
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
        RoomMode::Mask(list, mask, on) => {
            let known = LISTS.iter().find(|known| known.list == *list);
            (*on, known.map_or('b', |known| known.letter), Some(mask.clone()))
        }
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
/// Clients build masks from the user name that `WHO` shows, but the server doesn't match masks
/// against that name. So the user name is dropped if the host identifies the user anyway.
fn complete_mask(mask: &str) -> String {
    let (rest, host) = mask.split_once('@').unwrap_or((mask, "*"));
    // Without a `!`, the part before an `@` is the user name, and a lone word is the nick.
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
