//! The commands for channels and their members: `JOIN`, `PART`, `TOPIC`, `NAMES`, `KICK` and
//! `INVITE`.

use std::time::Duration;

use chatty_protocol::features::members::lookup::{FindUsers, Privileges, User};
use chatty_protocol::features::room::entry::{
    InviteUser, InvitedRooms, JoinRoom, ListInvitedRooms,
};
use chatty_protocol::features::room::leave::LeaveRoom;
use chatty_protocol::features::room::modes::{RoomMode, TopicDetails};
use chatty_protocol::features::{Kick, Topic};
use chatty_protocol::session::{ErrorReason, ROOMS_OPEN_MAX};

use super::need_more_params;
use crate::capabilities::Cap;
use crate::client::Client;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Host, Rejection};
use crate::line::Line;
use crate::names;
use crate::numeric::*;

/// How long a `PART` waits for a `QUIT`.
const PART_DELAY: Duration = Duration::from_millis(300);

/// The `PART`s that a logged-in user has just sent. Some clients leave every channel before they
/// quit, which must not end the user's memberships.
#[derive(Debug, Default)]
pub(crate) struct DeferredParts {
    /// The channels and the reasons.
    waiting: Vec<(String, String)>,
    /// When they take effect, on the clock of [`Host::elapsed`].
    until: Duration,
}

impl DeferredParts {
    pub(crate) fn deadline(&self) -> Option<Duration> {
        (!self.waiting.is_empty()).then_some(self.until)
    }
}

impl<H: Host> Connection<H> {
    pub(super) async fn join(&mut self, line: &Line) -> Outcome {
        // `JOIN 0` means leaving every channel.
        if line.param(0) == "0" {
            let channels =
                self.client.rooms.values().map(|channel| (channel.clone(), String::new()));
            self.parts.waiting.extend(channels);
            return self.apply_parts().await;
        }

        let mut keys = line.param(1).split(',');
        for channel in line.list(0) {
            let outcome = self.join_channel(channel, keys.next().unwrap_or_default()).await;
            self.client.report("JOIN", outcome)?;
        }
        Ok(())
    }

    /// Joins a channel. The client learns of it from the session's update.
    pub(super) async fn join_channel(&mut self, channel: &str, key: &str) -> Outcome {
        if self.client.joined(channel).is_some() {
            return Ok(());
        }

        let invalid = || {
            Error::numeric(ERR_BADCHANMASK, &[channel], "A channel name starts with exactly one #")
        };
        let room = names::parse_channel(channel).ok_or_else(invalid)?;
        match self.change(&JoinRoom { room, key: key.to_owned(), last: 0 }).await {
            Err(Error::Rejected(Rejection { why: cause, reason, .. })) => {
                Err(Error::numeric(join_error_numeric(cause), &[channel], reason))
            }
            outcome => outcome.map(drop),
        }
    }

    pub(super) async fn part(&mut self, line: &Line) -> Outcome {
        let reason = line.param(1).replace(char::is_control, "");
        self.parts.waiting.extend(line.list(0).map(|channel| (channel.to_owned(), reason.clone())));
        self.parts.until = self.host.elapsed() + PART_DELAY;

        let can_wait = self.client.login.is_some() && !self.client.out.is_labeled();
        if can_wait && self.parts.waiting.len() <= ROOMS_OPEN_MAX {
            Ok(())
        } else {
            self.apply_parts().await
        }
    }

    /// Leaves the channels that the client has asked to leave.
    pub(crate) async fn apply_parts(&mut self) -> Outcome {
        if self.parts.waiting.is_empty() {
            return Ok(());
        }
        for (channel, reason) in std::mem::take(&mut self.parts.waiting) {
            let outcome = self.leave(&channel, reason).await;
            self.client.report("PART", outcome)?;
        }
        self.synchronize().await
    }

    async fn leave(&mut self, channel: &str, reason: String) -> Outcome {
        let Some(id) = self.client.joined(channel) else {
            return Err(self.not_joined(channel).await);
        };
        let request = LeaveRoom { room: self.client.room_reference(channel)?, reason };
        self.change(&request).await.map_err(|error| error.about(channel, ""))?;
        self.client.show_own_part(id, &request.reason);
        Ok(())
    }

    /// The error for a channel that the client is not in, which depends on whether it exists.
    async fn not_joined(&mut self, channel: &str) -> Error {
        match self.room_modes(channel).await {
            Ok(_) => Error::numeric(ERR_NOTONCHANNEL, &[channel], "You are not on that channel"),
            Err(error) => error,
        }
    }

    pub(super) async fn topic(&mut self, line: &Line) -> Outcome {
        let channel = line.param(0);
        let Some(text) = line.params.get(1).cloned() else {
            let modes = self.room_modes(channel).await?;
            let channel = names::channel(&modes.name);
            match &modes.topic {
                Some(topic) => self.client.show_topic(&channel, topic),
                None => self.client.reply(RPL_NOTOPIC, &[&channel], "No topic is set"),
            }
            return Ok(());
        };
        if self.client.joined(channel).is_none() {
            return Err(self.not_joined(channel).await);
        }

        let room = self.client.room_reference(channel)?;
        let text = Some(text);
        let response = self.call_change(|request| Topic { request, room, text }).await;
        response.map(drop).map_err(|error| error.about(channel, ""))
    }

    pub(super) async fn names(&mut self, line: &Line) -> Outcome {
        for channel in line.list(0) {
            match self.channel_members(channel).await {
                Ok(()) | Err(Error::Numeric(..)) => {}
                Err(error) => return Err(error),
            }
        }
        self.client.end_names(line.param(0));
        Ok(())
    }

    async fn channel_members(&mut self, channel: &str) -> Outcome {
        let modes = self.room_modes(channel).await?;
        let room = self.client.room_reference(channel)?;
        let found = self.find_users(FindUsers::InRoom(room)).await?;

        let members =
            found.iter().filter_map(|member| Some((&member.user, member.rooms.first()?.1)));
        let is_hidden = modes.modes.contains(&RoomMode::Hidden(true));
        self.client.show_names(&names::channel(&modes.name), is_hidden, members);
        Ok(())
    }

    pub(super) async fn kick(&mut self, line: &Line) -> Outcome {
        // A single channel applies to all nicks. Several channels pair up with the nicks in order.
        let channels: Vec<_> = line.list(0).collect();
        for (nick, channel) in line.list(1).zip(channels.iter().cycle()) {
            let outcome = self.kick_user(channel, nick, line.param(2)).await;
            self.client.report("KICK", outcome)?;
        }
        Ok(())
    }

    async fn kick_user(&mut self, channel: &str, nick: &str, reason: &str) -> Outcome {
        let room = self.client.room_reference(channel)?;
        let name = names::unescape(nick);
        let reason = reason.replace(char::is_control, "");
        let response = self.call_change(|request| Kick { request, room, nick: name, reason }).await;
        response.map(drop).map_err(|error| error.about(channel, nick))
    }

    pub(super) async fn invite(&mut self, line: &Line) -> Outcome {
        match &line.params[..] {
            [] => {
                let InvitedRooms(rooms) = self.query(&ListInvitedRooms).await?;
                for room in rooms {
                    let entry = self.client.numeric(RPL_INVITELIST).param(names::channel(&room));
                    self.client.out.reply(&entry);
                }
                self.client.reply(RPL_ENDOFINVITELIST, &[], "End of INVITE list");
            }
            [_] => return Err(need_more_params(line)),
            [nick, channel, ..] => {
                let request = InviteUser {
                    room: self.client.room_reference(channel)?,
                    nick: names::unescape(nick),
                };
                self.change(&request).await.map_err(|error| error.about(channel, nick))?;
                self.client.out.reply(&self.client.numeric(RPL_INVITING).params([nick, channel]));
            }
        }
        Ok(())
    }
}

/// The numeric that tells a client why it can't join a channel.
fn join_error_numeric(cause: ErrorReason) -> u16 {
    match cause {
        ErrorReason::Invalid => ERR_BADCHANMASK,
        ErrorReason::ByInvitation | ErrorReason::Kicked => ERR_INVITEONLYCHAN,
        ErrorReason::Banned | ErrorReason::AddressBanned => ERR_BANNEDFROMCHAN,
        ErrorReason::WrongKey => ERR_BADCHANNELKEY,
        ErrorReason::RoomFull => ERR_CHANNELISFULL,
        ErrorReason::Full => ERR_TOOMANYCHANNELS,
        _ => ERR_NOSUCHCHANNEL,
    }
}

impl Client {
    pub(crate) fn show_topic(&mut self, channel: &str, topic: &TopicDetails) {
        self.reply(RPL_TOPIC, &[channel], &topic.text);

        let by = match &topic.by {
            Some(name) => names::nick(name),
            None => self.settings.server_name.clone(),
        };
        let at_seconds = (topic.at_ms / 1000).to_string();
        let line = self.numeric(RPL_TOPICWHOTIME).params([channel, &by, &at_seconds]);
        self.out.reply(&line);
    }

    pub(crate) fn show_names<'a>(
        &mut self,
        channel: &str,
        is_hidden: bool,
        members: impl Iterator<Item = (&'a User, Privileges)>,
    ) {
        let entries: Vec<_> = members
            .map(|(user, privileges)| {
                let name = if self.has(Cap::UserhostInNames) {
                    names::source(&user.nick, user.account)
                } else {
                    names::nick(&user.nick)
                };
                format!("{}{name}", self.prefix(privileges))
            })
            .collect();

        // IRC marks a secret channel with `@`, and a public one with `=`.
        let visibility = if is_hidden { "@" } else { "=" };
        let start = self.numeric(RPL_NAMREPLY).params([visibility, channel]);
        self.reply_list(&start, ' ', entries);
    }

    pub(crate) fn end_names(&mut self, channel: &str) {
        self.reply(RPL_ENDOFNAMES, &[channel], "End of NAMES list");
    }
}
