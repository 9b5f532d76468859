//! `MODE` for channels, and the letters that stand for a room's settings. `users.rs` handles `MODE`
//! for a user.
//!
//! IRC calls a setting a *mode*. `+` switches on the modes whose letters follow, and `-` switches
//! them off. Their parameters come afterwards, in the same order. So `MODE #tea +il-v 10 ann` makes
//! the room private (`i`), limits it to 10 members (`l`), and takes away Ann's voice (`v`), which
//! is the right to post in a moderated room. A *key* (`k`) is a room's password.
//!
//! A *mask* is a `nick!user@host` pattern. A room has three lists of masks: bans (`b`), exceptions
//! from bans (`e`) and invited users (`I`). With a parameter, such a letter adds or removes a mask.
//! Without one, it asks for the list.
//!
//! Each change is a separate request to the server. A change is shown to a client when the server's
//! update about it arrives, even if that client made it.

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

/// The modes that take a parameter both after `+` and after `-`.
const MODES_ALWAYS_WITH_PARAM: &str = "Ibekov";

/// How IRC represents one of a room's lists of masks.
#[derive(Clone, Copy)]
struct ListMode {
    list: MaskList,
    letter: char,
    /// The reply code for each mask in the list.
    entry_numeric: u16,
    /// The reply code that ends the list.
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
    /// Handles `MODE <channel or nick> [modes] [parameters]`. Without modes, it shows the current
    /// ones.
    pub(super) async fn mode(&mut self, line: &Line) -> Outcome {
        let channel = line.param(0);
        if !channel.starts_with('#') {
            return self.user_mode(line).await;
        }

        if line.params.len() == 1 {
            return self.reply_with_modes(channel).await;
        }

        // Collect the changes as they take effect, so that they can be echoed together.
        self.client.own_modes = Some(Vec::new());
        let outcome = self.change_modes(line).await;
        self.client.echo_own_modes();
        outcome
    }

    /// Replies with a channel's current modes, and the time of its creation.
    async fn reply_with_modes(&mut self, channel: &str) -> Outcome {
        let RoomModes { name, created_ms, modes, .. } = self.room_modes(channel).await?;
        let client = &mut self.client;
        let channel = names::channel(&name);
        let current = client.numeric(RPL_CHANNELMODEIS).param(&channel).params(mode_params(&modes));
        client.out.reply(&current);

        let created_seconds = (created_ms / 1000).to_string();
        client.out.reply(&client.numeric(RPL_CREATIONTIME).params([channel, created_seconds]));
        Ok(())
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

            // The limit (`l`) takes a parameter only when it is set.
            let takes_param = MODES_ALWAYS_WITH_PARAM.contains(letter) || (letter == 'l' && is_on);
            let param = if takes_param { params.next().map(String::as_str) } else { None };
            // A key can be removed without naming it.
            let needs_param = takes_param && (is_on || letter != 'k');
            let outcome = match (list_mode(letter), param) {
                (Some(list), None) => self.list_masks(channel, list).await,
                (None, None) if needs_param => Err(need_more_params(line)),
                _ => self.change_mode(channel, is_on, letter, param.unwrap_or_default()).await,
            };

            // Stop at an error that the remaining letters would get too. Report any other error,
            // and go on.
            if let Err(Error::Numeric(
                ERR_NOSUCHCHANNEL | ERR_NOTONCHANNEL | ERR_CHANOPRIVSNEEDED,
                ..,
            )) = outcome
            {
                return outcome;
            }
            self.client.report("MODE", outcome)?;
        }

        // Wait for the changes to be delivered, so that the caller can echo all of them.
        self.synchronize().await
    }

    /// Switches one mode on or off. `param` is empty if the client gave none.
    async fn change_mode(
        &mut self,
        channel: &str,
        is_on: bool,
        letter: char,
        param: &str,
    ) -> Outcome {
        let letter_text = letter.to_string();
        // An error must not repeat a channel's key.
        let shown_param = if letter == 'k' { "*" } else { param };
        let invalid = |reason: &str| {
            Error::numeric(ERR_INVALIDMODEPARAM, &[channel, &letter_text, shown_param], reason)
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
                    return Err(Error::numeric(ERR_UNKNOWNMODE, &[&letter_text], text));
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
                Error::numeric(ERR_BANLISTFULL, &[channel, &letter_text], rejection.reason)
            }
            // `about` picks the IRC error for other rejections. If one concerns a user, then
            // `param` is their nick.
            error => error.about(channel, param),
        })
    }

    /// Replies with the masks in one of a channel's lists, each with who added it and when.
    async fn list_masks(&mut self, channel: &str, list_mode: ListMode) -> Outcome {
        let ListMode { list, entry_numeric, end_numeric, .. } = list_mode;
        let modes = self.room_modes(channel).await?;
        let client = &mut self.client;
        let channel = names::channel(&modes.name);

        for listed in modes.masks.iter().filter(|listed| listed.list == list) {
            let by = names::nick(&listed.by);
            let at_seconds = (listed.at_ms / 1000).to_string();
            let entry =
                client.numeric(entry_numeric).params([&channel, &listed.mask, &by, &at_seconds]);
            client.out.reply(&entry);
        }
        client.reply(end_numeric, &[&channel], "End of list");
        Ok(())
    }

    /// Asks the server for a channel's modes. The response also has the room's exact name, its
    /// creation time, its topic and its masks.
    pub(crate) async fn room_modes(&mut self, channel: &str) -> Outcome<RoomModes> {
        match self.query(&GetRoomModes(self.client.room_reference(channel)?)).await {
            Err(error) if error.reason() == Some(ErrorReason::Invalid) => {
                Err(Error::no_such_channel(channel))
            }
            // The nick for the IRC error is empty, because the request concerns no user.
            response => response.map_err(|error| error.about(channel, "")),
        }
    }
}

impl Client {
    /// Shows the changes that the client's own `MODE` command has collected in `own_modes`, and
    /// stops collecting.
    fn echo_own_modes(&mut self) {
        let name = self.name.clone();
        let login = self.login.clone();
        let changes = self.own_modes.take().unwrap_or_default();

        // Changes that the user has made meanwhile on another device are collected too, so there
        // may be several rooms.
        for room_changes in changes.chunk_by(|(room, _), (next_room, _)| room == next_room) {
            let (room, _) = room_changes[0];
            let modes: Vec<_> = room_changes.iter().map(|(_, mode)| mode.clone()).collect();
            self.show_modes(self.account, &name, login.as_deref(), room, &modes);
        }
    }

    /// Shows that a user has changed a room's modes. `account`, `name` and `login` describe that
    /// user.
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

    /// Shows modes as if the server had set them. This is how a client learns the privileges of a
    /// user who has just joined.
    pub(crate) fn show_server_modes(&mut self, room: RoomId, modes: &[RoomMode]) {
        for line in self.mode_lines(&self.server_line("MODE"), room, modes) {
            self.out.send(&line);
        }
    }

    /// Builds the `MODE` lines for changes to a room, each beginning with `start`. There are none
    /// if the client is not in the room.
    fn mode_lines(&self, start: &Message, room: RoomId, modes: &[RoomMode]) -> Vec<Message> {
        let Some(channel) = self.rooms.get(&room) else { return Vec::new() };

        // Modes without parameters all fit in one line.
        let has_params = modes.iter().any(|mode| IrcMode::of(mode).param.is_some());
        let modes_per_line = if has_params { MODES_PER_LINE_MAX } else { usize::MAX };
        modes
            .chunks(modes_per_line)
            .map(|chunk| start.clone().param(channel).params(mode_params(chunk)))
            .collect()
    }
}

/// A [`RoomMode`] as IRC writes it.
struct IrcMode {
    /// Whether its sign is `+` rather than `-`.
    is_on: bool,
    letter: char,
    param: Option<String>,
}

impl IrcMode {
    fn of(mode: &RoomMode) -> Self {
        let (is_on, letter, param) = match mode {
            RoomMode::Private(on) => (*on, 'i', None),
            RoomMode::Hidden(on) => (*on, 's', None),
            RoomMode::Moderated(on) => (*on, 'm', None),
            RoomMode::MembersOnly(on) => (*on, 'n', None),
            RoomMode::TopicLocked(on) => (*on, 't', None),
            // Even `-k` has a parameter, for which `*` is the placeholder.
            RoomMode::Key(key) => {
                (key.is_some(), 'k', Some(key.clone().unwrap_or_else(|| "*".into())))
            }
            RoomMode::Limit(limit) => (limit.is_some(), 'l', limit.map(|limit| limit.to_string())),
            RoomMode::Moderator(name, on) => (*on, 'o', Some(names::nick(name))),
            RoomMode::Voice(name, on) => (*on, 'v', Some(names::nick(name))),
            RoomMode::Mask(list, mask, on) => {
                // `LISTS` has every kind of list, so the fallback is never used.
                let known = LISTS.iter().find(|known| known.list == *list);
                (*on, known.map_or('b', |known| known.letter), Some(mask.clone()))
            }
        };
        Self { is_on, letter, param }
    }
}

/// The parameters of a line that shows these modes: first their letters, and then their own
/// parameters, as in `+il-k 10 *`. Without any modes, there is only a `+`.
fn mode_params(modes: &[RoomMode]) -> Vec<String> {
    let mut letters = String::new();
    let mut params = Vec::new();
    let mut current_sign = None;
    for IrcMode { is_on, letter, param } in modes.iter().map(IrcMode::of) {
        // A sign applies to all letters up to the next sign.
        let sign = if is_on { '+' } else { '-' };
        if current_sign != Some(sign) {
            letters.push(sign);
            current_sign = Some(sign);
        }
        letters.push(letter);
        params.extend(param);
    }

    params.insert(0, if letters.is_empty() { "+".into() } else { letters });
    params
}

/// Fills in the missing parts of a `nick!user@host` mask with `*`.
///
/// Clients build masks from the user name that `WHO` shows, but the server doesn't match masks
/// against that name. So the user name becomes `*` too if the host identifies the user anyway.
fn complete_mask(mask: &str) -> String {
    let (before_host, host) = mask.split_once('@').unwrap_or((mask, "*"));
    let (nick, user) = match before_host.split_once('!') {
        Some(nick_and_user) => nick_and_user,
        // Without a `!`, the part before an `@` is the user name, and a lone word is the nick.
        None if mask.contains('@') => ("*", before_host),
        None => (before_host, "*"),
    };

    // Each user has a host name of their own, with a fixed number of letters.
    let is_whole_host = host.len() == HOST_LETTERS && !host.contains(['*', '?']);
    format!("{nick}!{}@{host}", if is_whole_host { "*" } else { user })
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
