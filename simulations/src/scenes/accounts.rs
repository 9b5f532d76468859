//! Scenarios on admission by token and by invitation.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::devices::{Devices, DevicesAre, TakeBack};
use chatty_core::chat::features::invite::{InvitationIs, Invite, UseInvitation};
use chatty_core::chat::features::login::{LoggedIn, Login};
use chatty_core::chat::features::owner::Own;
use chatty_core::chat::features::suspend::{Suspend, Term};
use chatty_core::id::{ClusterId, DeviceId, RoomId};
use chatty_core::kit;
use chatty_core::session::Item;
use chatty_core::token::TokenKey;
use chatty_core::types::link::Pass;
use chatty_core::types::secret::Secret;

use super::doors::close;
use super::names::{PASSWORD, register};
use super::stage::Stage;
use super::visitors::{Guest, Visitor};
use super::{Played, Stop};

const HOUR_MS: u64 = 3_600_000;

impl Stage<'_> {
    /// Checks that a server rejects this token.
    fn keeps_out(&mut self, n: usize, token: &[u8], whose: &str) -> Played {
        let who = self.visit(n);
        self.attaches(who, None, token);
        match self.let_in(who)? {
            Ok(_) => Err(self.broken(format!("{whose} got in at {}", self.slot(n)))),
            Err(_) => Ok(()),
        }
    }

    /// Checks that a server that knows of the revocation has ended this session.
    fn is_out(&self, who: Visitor, n: usize, whose: &str) -> Played {
        if self.is_there(who) {
            return Err(self.broken(format!("{whose} stays at {}", self.slot(n))));
        }
        Ok(())
    }

    /// Logs in on a device named "phone" and attaches. Returns the session and its token.
    pub(super) fn logs_in(&mut self, n: usize, name: &str) -> Played<(Visitor, Vec<u8>)> {
        let (who, request, mid) = (self.visit(n), self.request_id(), self.mid());
        let (password, device) = (Secret::new(PASSWORD), "phone".into());
        let login = Login { name: name.into(), password, device };
        self.request(who, kit::asked(request, mid, &login));
        // If the login is refused, no such update arrives, and the scenario is aborted.
        let logged_in = self.told(who, |item| match item {
            Item::Fact(fact) => LoggedIn::read(fact),
            _ => None,
        })?;
        self.attaches(who, None, &logged_in.token);
        self.let_in(who)?.map_err(|_| Stop::Off)?;
        Ok((who, logged_in.token))
    }

    /// The ID of a user's phone. It must be their first request for the device list.
    pub(super) fn phone_of(&mut self, whose: &Guest) -> Played<DeviceId> {
        self.ask_feature(whose.id, &Devices {})?;
        self.told(whose.id, |item| match item {
            Item::Fact(fact) => {
                let devices = DevicesAre::read(fact)?.devices;
                devices.into_iter().find(|device| device.name == "phone").map(|device| device.id)
            }
            _ => None,
        })
    }

    /// Makes a user the cluster's owner by redeeming a link.
    pub(super) fn owns(&mut self, who: &Guest) -> Played {
        let pass = Pass { made_ms: self.wall_ms(), number: self.request_id().0 };
        let secret = pass.seal(&TokenKey::new([1; 32]), ClusterId::new(1));
        self.does(who.id, &Own { secret }).map(drop)
    }

    /// Makes a room private and creates an invitation to it for this many users.
    fn invites(&mut self, host: &Guest, room: RoomId, people: u32) -> Played<UseInvitation> {
        self.does(host.id, &close(room))?;
        let until_ms = self.wall_ms() + HOUR_MS;
        self.does(host.id, &Invite { room: Some(room), until_ms, people })?;
        let secret = self.told(host.id, |item| match item {
            Item::Fact(fact) => InvitationIs::read(fact).map(|invitation| invitation.secret),
            _ => None,
        })?;
        Ok(UseInvitation { secret })
    }
}

/// Once a server knows that an account has a password, it rejects the account's guest tokens. Once
/// it knows that a device was revoked, it rejects that device's tokens, even if it was cut off at
/// the time.
pub(super) fn a_device_is_taken_back(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let ann = stage.guest(a)?;
    stage.does(ann.id, &register(&ann.nick))?;
    stage.all_know(&[a, b])?;
    stage.keeps_out(b, &ann.token, "a guest's token of before the password")?;
    let (phone, token) = stage.logs_in(b, &ann.nick)?;
    stage.all_know(&[a, b])?;
    let device = stage.phone_of(&ann)?;
    stage.cut_off(b);
    let taken_back = stage.does(ann.id, &TakeBack { device })?;
    stage.pause(300)?;
    stage.mend();
    stage.hears(b, taken_back)?;
    stage.is_out(phone, b, "a device that was taken back")?;
    stage.keeps_out(b, &token, "a device that was taken back")
}

/// A phone is lost, and its owner logs in on a new one with the same name, at a server that doesn't
/// know of the revocation. That must not readmit the lost phone.
pub(super) fn a_lost_device_is_named_again(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let ann = stage.guest(a)?;
    stage.does(ann.id, &register(&ann.nick))?;
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    let (_, lost) = stage.logs_in(a, &ann.nick)?;
    let device = stage.phone_of(&ann)?;
    stage.does(ann.id, &TakeBack { device })?;
    stage.logs_in(b, &ann.nick)?;
    stage.mend();
    stage.all_know(&[a, b])?;
    stage.keeps_out(a, &lost, "a lost phone")?;
    stage.keeps_out(b, &lost, "a lost phone")
}

/// Once a server knows that an account is suspended, it ends the account's sessions and refuses new
/// ones.
pub(super) fn somebody_is_suspended(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let (owner, guest) = (stage.guest(a)?, stage.guest(b)?);
    stage.all_know(&[a, b])?;
    stage.owns(&owner)?;
    let (account, term, reason) = (guest.account, Term::ForGood, "spam".into());
    let suspended = stage.does(owner.id, &Suspend { account, term, reason })?;
    stage.hears(b, suspended)?;
    stage.is_out(guest.id, b, "somebody who is suspended")?;
    stage.keeps_out(b, &guest.token, "somebody who is suspended")
}

/// A single-use invitation admits one user, or one on each side of a partition.
pub(super) fn an_invitation_is_used(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [host, first, second] = [stage.guest(a)?, stage.guest(a)?, stage.guest(b)?];
    let (room, _) = stage.makes_room(&host)?;
    let asked = stage.invites(&host, room, 1)?;
    stage.all_know(&[a, b])?;
    let is_cut = stage.rng.one_in(2);
    if is_cut {
        stage.cut_off(b);
    }
    let used = stage.does(first.id, &asked)?;
    if !is_cut {
        stage.hears(b, used)?;
    }
    let answer = stage.ask_feature(second.id, &asked)?;
    match (is_cut, answer) {
        (false, Item::Refused(_)) => Ok(()),
        (false, _) => Err(stage.broken("an invitation for one let in two".into())),
        (true, Item::RoomOpened(_)) => {
            stage.mend();
            stage.all_know(&[a, b])?;
            stage.are_in([a, b], room, [&first, &second])
        }
        (true, _) => Err(Stop::Off),
    }
}

/// Uses on both sides of a partition add up after it heals.
pub(super) fn an_invitation_is_used_up(stage: &mut Stage<'_>) -> Played {
    let [a, b] = stage.servers()?;
    let [host, first] = [stage.guest(a)?, stage.guest(a)?];
    let [second, late] = [stage.guest(b)?, stage.guest(b)?];
    let (room, _) = stage.makes_room(&host)?;
    let asked = stage.invites(&host, room, 2)?;
    stage.all_know(&[a, b])?;
    stage.cut_off(b);
    stage.does(first.id, &asked)?;
    stage.does(second.id, &asked)?;
    stage.mend();
    stage.all_know(&[a, b])?;
    stage.are_in([a, b], room, [&first, &second])?;
    match stage.ask_feature(late.id, &asked)? {
        Item::Refused(_) => Ok(()),
        _ => Err(stage.broken("an invitation for two let in three".into())),
    }
}

impl Stage<'_> {
    /// Checks that these servers consider these users members of a room.
    fn are_in(&self, servers: [usize; 2], room: RoomId, people: [&Guest; 2]) -> Played {
        for n in servers {
            let rooms = self.rooms(n)?;
            if let Some(out) = people.iter().find(|guest| !rooms.is_member(room, guest.account)) {
                let what = format!("{} was let in, and is not there by {}", out.nick, self.slot(n));
                return Err(self.broken(what));
            }
        }
        Ok(())
    }
}
