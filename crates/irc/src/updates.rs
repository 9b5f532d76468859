//! Turns the server's items about users and rooms into IRC lines, such as `JOIN`, `NICK` and
//! `MODE`, and keeps the [`Client`]'s name and channels up to date. It also warns the client when
//! its server is cut off, or a change is not replicated. Chat messages are handled in `messages`
//! instead.
//!
//! A line about the client's *own* user is usually added to the output as a `reply`, because the
//! client's current command may have caused it. Other lines are added with `send`. Some lines are
//! only for clients that have enabled a *capability* ([`Cap`]), which is an optional extension of
//! IRC.

use chatty_protocol::event::{Body, Event};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::durability::{ChangeStatus, STORED_WARNING};
use chatty_protocol::features::majority::{CUT_OFF_NOTICE, MajorityStatus};
use chatty_protocol::features::members::activity::{RoomEntered, UserChange, UserChanged};
use chatty_protocol::features::members::lookup::{Privileges, User};
use chatty_protocol::features::room::entry::UserInvited;
use chatty_protocol::features::room::modes::{ModeChanged, RoomMode};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{ClosedWhy, Item, Level, RawUpdate, RoomClosed};

use crate::capabilities::Cap;
use crate::client::{Client, away_text};
use crate::host::Delivery;
use crate::line::Message;
use crate::names;

/// The notice that the server has a majority again. It is the counterpart of [`CUT_OFF_NOTICE`].
const CONTACT_RESTORED_NOTICE: &str = "Your server is in contact with the others again.";

impl Client {
    /// Handles an item if it is about users or rooms, and returns whether it was.
    pub(crate) fn on_delivery(&mut self, delivery: &Delivery) -> bool {
        match &delivery.item {
            Item::Fact(update) => return self.on_update(update, delivery),
            Item::Event(shown) => self.on_event(&shown.line.event, delivery),
            Item::RoomClosed(closed) => self.on_room_closed(closed),
            Item::Named(named) => self.rename(&named.nick),
            // A token lets a client resume its session, which an IRC client can't do.
            Item::Token(_) => {}
            _ => return false,
        }
        true
    }

    /// Handles a feature's update if it is one that this module knows, and returns whether it was.
    fn on_update(&mut self, update: &RawUpdate, delivery: &Delivery) -> bool {
        let login_of = |account| delivery.user(account).and_then(|user| user.login.as_deref());
        if let Some(changed) = UserChanged::read(update) {
            self.on_user_changed(&changed);
        } else if let Some(entered) = RoomEntered::read(update) {
            self.on_room_entered(&entered);
        } else if let Some(ModeChanged { room, by, mode }) = ModeChanged::read(update) {
            let (account, name) = by;
            match &mut self.own_modes {
                // The client's `MODE` command is running, and will echo its changes together.
                Some(changes) if account == self.account => changes.push((room, mode)),
                _ => self.show_modes(account, &name, login_of(account), room, &[mode]),
            }
        } else if let Some(status) = ChangeStatus::read(update) {
            if status.level == Some(Level::Stored) {
                // The user's change is only on this server's disk, and not replicated yet.
                self.send_server_notice(STORED_WARNING);
            }
        } else if let Some(status) = MajorityStatus::read(update) {
            self.on_majority_status(&status);
        } else if let Some(invitation) = UserInvited::read(update) {
            let (inviter, _) = invitation.by;
            self.on_invited(&invitation, login_of(inviter));
        } else {
            return false;
        }
        true
    }

    /// Notifies the client when its server is cut off, and when that ends.
    fn on_majority_status(&mut self, status: &MajorityStatus) {
        // The status is also sent when only its list of other servers changes.
        let is_cut_off = !status.has_majority;
        if is_cut_off == self.is_cut_off {
            return;
        }

        self.is_cut_off = is_cut_off;
        let text = if is_cut_off { CUT_OFF_NOTICE } else { CONTACT_RESTORED_NOTICE };
        self.send_server_notice(text);
    }

    pub(crate) fn send_server_notice(&mut self, text: &str) {
        self.out.send(&self.server_line("NOTICE").param(self.nick()).text(text));
    }

    /// Shows a new topic or a kick. Joins, departures and renames are shown from [`UserChanged`]
    /// updates instead, which also cover users who have no account.
    fn on_event(&mut self, event: &Event, delivery: &Delivery) {
        let Some(channel) = self.rooms.get(&event.room) else { return };
        let Some(actor) = delivery.user(event.actor) else { return };

        match event.body() {
            Some(Body::Topic(topic)) => {
                let line = self.user_line(actor, "TOPIC").param(channel).text(topic.text);
                self.announce(actor.account, &line);
            }
            Some(Body::Kick(kick)) => {
                // On IRC, the default reason for a kick is the kicker's nick.
                let reason =
                    if kick.reason.is_empty() { names::nick(&actor.nick) } else { kick.reason };
                let kicked = names::nick(&kick.account_nick);
                let line = self.user_line(actor, "KICK").param(channel).param(kicked).text(reason);
                self.announce(actor.account, &line);
                if kick.account == self.account {
                    self.rooms.remove(&event.room);
                }
            }
            _ => {}
        }
    }

    /// Shows the client that it is in a room: its own `JOIN`, the topic and the members.
    fn on_room_entered(&mut self, entered: &RoomEntered) {
        let channel = names::channel(&entered.name);
        if self.rooms.get(&entered.room) != Some(&channel) {
            // A renamed room is shown as leaving the old channel and joining the new one. For a
            // room that is new to the client, no `PART` is sent.
            self.show_own_part(entered.room, &format!("Renamed to {channel}"));
            let join = self.own_line("JOIN").param(&channel);
            self.out.reply(&self.extend_join(join, self.login.as_deref(), &self.profile.real_name));
            if let Some(topic) = &entered.topic {
                self.show_topic(&channel, topic);
            }
            self.show_read_marker(entered.room, &channel);
            self.rooms.insert(entered.room, channel.clone());
        }

        let members = entered.members.iter().map(|(user, privileges)| (user, *privileges));
        self.show_names(&channel, entered.hidden, members);
        // A long member list continues in further updates.
        if !entered.more {
            self.end_names(&channel);
        }
    }

    /// Adds the user's login name and real name to a `JOIN`, if the client has enabled
    /// `extended-join`.
    fn extend_join(&self, join: Message, login: Option<&str>, real_name: &str) -> Message {
        if !self.has(Cap::ExtendedJoin) {
            return join;
        }
        // An empty parameter is written as `*`, which here means that the user is not logged in.
        join.param(login.map(names::nick).unwrap_or_default()).text(real_name)
    }

    /// Shows that the user is no longer in a room, for example because it was deleted. Nothing is
    /// sent if the client has already seen its own `KICK` or `PART`.
    fn on_room_closed(&mut self, closed: &RoomClosed) {
        match &closed.why {
            ClosedWhy::Left => self.show_own_part(closed.room, ""),
            ClosedWhy::Kicked { reason, .. } => {
                if let Some(channel) = self.rooms.remove(&closed.room) {
                    let kick = self.server_line("KICK").param(channel).param(self.nick());
                    self.out.send(&kick.text(reason));
                }
            }
        }
    }

    /// Tells the client that it has left a room, unless it already knows.
    pub(crate) fn show_own_part(&mut self, room: RoomId, reason: &str) {
        if let Some(channel) = self.rooms.remove(&room) {
            self.out.reply(&with_reason(self.own_line("PART").param(channel), reason));
        }
    }

    /// Records the name of the client's own user. If it has changed, the client is sent a `NICK`.
    pub(crate) fn rename(&mut self, name: &str) {
        if name != self.name {
            self.out.reply(&self.own_line("NICK").param(names::nick(name)));
            name.clone_into(&mut self.name);
        }
    }

    /// Shows an invitation to the invited user. A room's moderators are notified of other users'
    /// invitations too, and see them if their client has enabled `invite-notify`.
    fn on_invited(&mut self, invitation: &UserInvited, inviter_login: Option<&str>) {
        let (inviter, inviter_name) = &invitation.by;
        let (invitee, invitee_name) = &invitation.invited;

        let is_observer = self.has(Cap::InviteNotify) && *inviter != self.account;
        if *invitee == self.account || is_observer {
            let line = self.line_from(*inviter, inviter_name, inviter_login, "INVITE");
            let channel = names::channel(&invitation.room);
            self.out.send(&line.param(names::nick(invitee_name)).param(channel));
        }
    }

    /// Shows a change to a user, as far as the client's capabilities ask for it.
    fn on_user_changed(&mut self, UserChanged { user, change, is_neighbor }: &UserChanged) {
        self.show_to_monitor(user, change);
        if user.account == self.account {
            return self.on_own_change(user, change);
        }

        // A neighbor shares a room with the client's user. Any other user is only reported because
        // the client watches their nick with `MONITOR`.
        let wants_details = *is_neighbor || self.has(Cap::ExtendedMonitor);
        let line = match change {
            UserChange::Joined(room, privileges) => {
                return self.show_join(user, *room, *privileges);
            }
            UserChange::Left(room, reason) => {
                let Some(channel) = self.rooms.get(room) else { return };
                Some(with_reason(self.user_line(user, "PART").param(channel), reason))
            }
            UserChange::Quit(reason) if *is_neighbor => {
                Some(self.user_line(user, "QUIT").text(reason))
            }
            UserChange::Renamed(old_name) if *is_neighbor => {
                let line = self.line_from(user.account, old_name, user.login.as_deref(), "NICK");
                Some(line.param(names::nick(&user.nick)))
            }
            // A user who is offline stays in their channels, and is shown as away.
            UserChange::Online | UserChange::Offline if *is_neighbor => self.away_line(user),
            UserChange::Away if wants_details => self.away_line(user),
            UserChange::RealName if wants_details => self.real_name_line(user),
            UserChange::Registered if wants_details => self.account_line(user),
            _ => None,
        };
        if let Some(line) = line {
            self.out.send(&line);
        }
    }

    /// Shows that another user has joined a room, followed by their privileges there and by their
    /// away status, if they have any.
    fn show_join(&mut self, user: &User, room: RoomId, privileges: Privileges) {
        let Some(channel) = self.rooms.get(&room) else { return };
        let join = self.user_line(user, "JOIN").param(channel);
        let join = self.extend_join(join, user.login.as_deref(), &user.profile.real_name);
        self.out.send(&join);

        // `true` grants the privilege.
        let mut modes = Vec::new();
        if privileges.moderator {
            modes.push(RoomMode::Moderator(user.nick.clone(), true));
        }
        if privileges.voiced {
            modes.push(RoomMode::Voice(user.nick.clone(), true));
        }
        self.show_server_modes(room, &modes);

        if away_text(user).is_some()
            && let Some(line) = self.away_line(user)
        {
            self.out.send(&line);
        }
    }

    /// Shows a change to the client's own user, which may have been made on another device.
    fn on_own_change(&mut self, user: &User, change: &UserChange) {
        let line = match change {
            UserChange::Renamed(_) => return self.rename(&user.nick),
            UserChange::Left(room, reason) => return self.show_own_part(*room, reason),
            UserChange::RealName => {
                self.profile.real_name.clone_from(&user.profile.real_name);
                self.real_name_line(user)
            }
            UserChange::Registered => self.account_line(user),
            _ => None,
        };
        if let Some(line) = line {
            self.out.reply(&line);
        }
    }

    /// The line that says whether a user is away, if the client has enabled `away-notify`.
    fn away_line(&self, user: &User) -> Option<Message> {
        if !self.has(Cap::AwayNotify) {
            return None;
        }
        Some(with_reason(self.user_line(user, "AWAY"), away_text(user).unwrap_or_default()))
    }

    /// The line with a user's new real name, if the client has enabled `setname`.
    fn real_name_line(&self, user: &User) -> Option<Message> {
        if !self.has(Cap::SetName) {
            return None;
        }
        Some(self.user_line(user, "SETNAME").text(&user.profile.real_name))
    }

    /// The line with a user's login name, if they have one and the client has enabled
    /// `account-notify`.
    fn account_line(&self, user: &User) -> Option<Message> {
        if !self.has(Cap::AccountNotify) {
            return None;
        }
        let login = user.login.as_deref()?;
        Some(self.user_line(user, "ACCOUNT").param(names::nick(login)))
    }
}

/// Adds `reason` as a line's last parameter, unless it is empty.
fn with_reason(line: Message, reason: &str) -> Message {
    if reason.is_empty() { line } else { line.text(reason) }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::host::Settings;

    #[test]
    fn each_loss_of_the_majority_has_one_notice_at_its_start_and_one_at_its_end() {
        let mut client = Client::new(Arc::new(Settings {
            server_name: "s1.test".into(),
            network: "test".into(),
            version: "1",
            allows_guests: true,
            uses_tls: false,
            web_address: None,
        }));

        for has_majority in [true, false, false, true, true, false] {
            let update = MajorityStatus::new(has_majority, vec![]).to_raw();
            let delivery = Delivery::new(Item::Fact(update), |_| unreachable!("it names no user"));
            assert!(client.on_delivery(&delivery));
        }

        let written = String::from_utf8(client.out.take()).unwrap();
        let expected = [CUT_OFF_NOTICE, CONTACT_RESTORED_NOTICE, CUT_OFF_NOTICE];
        let expected = expected.map(|text| format!(":s1.test NOTICE * :{text}\r\n"));
        assert_eq!(written, expected.concat());
    }
}
