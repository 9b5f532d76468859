//! Verifying and setting passwords, and ending sessions whose password was changed or whose device
//! was revoked.
//!
//! The core does no hashing. It requests the work, and executes the request again with the result,
//! as it does for a disk lookup.

use serde::Serialize;

use super::brake::Brake;
use super::owed::Answer;
use super::reads::Reading;
use super::refuse::{SESSION, refusal};
use super::turn::{Sought, Turn};
use crate::chat::Chat;
use crate::chat::accounts::{ACCOUNT, Access, DEVICES_GONE, Device, PASSWORD};
use crate::chat::features::devices::KEPT as DEVICE;
use crate::chat::features::reset::{self, logout_reason};
use crate::chat::features::{Refusal, feature};
use crate::io::{PasswordDone, PasswordWork};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::event::{Event, Merge};
use crate::types::id::{AccountId, DeviceId, Mid, ReadToken, RoomId, SessionId};
use crate::types::password::normalize;
use crate::types::time::{Now, Time};
use crate::types::token::{AddressHash, Given};
use crate::wire::session::Why;

/// How a session authenticated, if its account has a password.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Credentials {
    pub(super) given: Option<Given>,
    /// The credentials that take effect once the password that it set is on disk.
    renews: Option<Given>,
    /// The result of a request's password check, and the password that the account had at the time.
    pub(super) proved: Option<(Option<Mid>, PasswordDone)>,
}

impl Credentials {
    /// Handles a persisted event. If it sets the session's new password, the pending credentials
    /// take effect.
    fn written(&mut self, event: Mid) {
        if let Some(renewed) = self.renews.take_if(|given| given.password == event) {
            self.given = Some(renewed);
        }
    }
}

/// The state of a request's password check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Proved {
    /// No result yet. Return for now; the request will be executed again.
    Later,
    /// The password is correct.
    Right,
    /// The hash of the new password. The current one, if any, was correct.
    New(String),
}

impl Turn<'_> {
    /// Has a password verified, or a new one hashed.
    ///
    /// # Errors
    /// The password is wrong, or there were too many failed attempts.
    pub(crate) fn prove(&mut self, mut work: PasswordWork) -> Result<Proved, Refusal> {
        let account = self.account();
        let event = self.rooms().password(account).map(|password| password.event);
        let Some(session) = self.chat.sessions.all.get_mut(&self.id) else {
            return Ok(Proved::Later);
        };
        let (from, proved) = (session.client.door.from, session.credentials.proved.take());
        // If another session changed the password in the meantime, check again.
        if let Some((_, done)) = proved.filter(|(under, _)| *under == event) {
            let brake = &mut self.chat.sessions.rates.brake;
            return brake.judge(self.now.time, (account, from), done);
        }
        self.may_change()?;
        if !matches!(work, PasswordWork::Hash(_)) {
            let tried = self.chat.try_password(self.now, (account, from), None);
            let wait =
                |ms: u32| format!("too many wrong passwords; try again in {} s", ms / 1000 + 1);
            tried.map_err(|ms| (Why::Forbidden, wait(ms)))?;
        }
        // Servers that predate resets do not normalise at login, and would reject the password as it was typed.
        if let PasswordWork::Hash(new) | PasswordWork::Change { new, .. } = &mut work
            && self.node.may_use(reset::LINKS).is_ok()
        {
            *new = normalize(new);
        }
        let why = Reading::Password(Box::new(self.whole.clone()), event);
        self.chat.sessions.look_at_password(self.node, self.id, why, work);
        Ok(Proved::Later)
    }

    /// Sets the requester's password. The session continues with a new token for a device of this
    /// name.
    pub(crate) fn set_password(&mut self, hash: String, device: &str) -> Result<(), Refusal> {
        let account = self.account();
        let gone = || (Why::Forbidden, DEVICES_GONE.to_string());
        let id = self.rooms().device_named(account, device).ok_or_else(gone)?;
        let new = || Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let event = self.mid.unwrap_or_else(new);
        let kept = Device { name: device.to_string(), password: event, access: Access::Open };
        self.keep((DEVICE, id.bits()), &kept)?;
        let by = (account, Some(event), self.chat.sessions.seen(self.id));
        let what = (ACCOUNT, RoomId::own(account), PASSWORD);
        let key = self.change_as(by, what, Merge::Last, &(event, hash))?;
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            session.credentials.renews =
                Some(Given { password: event, set_at: key.hlc, device: id });
        }
        self.chat.answer_later(self.node, self.id, Answer::Token);
        Ok(())
    }

    /// The requesting device, if the account has a password.
    pub(crate) fn device(&self) -> Option<DeviceId> {
        Some(self.chat.sessions.all.get(&self.id)?.credentials.given?.device)
    }

    /// The name of the requesting device.
    pub(crate) fn device_name(&self) -> String {
        let kept = self.device().and_then(|id| self.rooms().device(self.account(), id));
        kept.map_or_else(|| "a device".to_string(), |(_, device)| device.name)
    }

    /// Writes a register in the requester's own room, without the client's change ID.
    pub(super) fn keep(
        &mut self,
        (feature, about): (u16, u128),
        value: &impl Serialize,
    ) -> Result<(), Refusal> {
        let (account, seen) = (self.account(), self.chat.sessions.seen(self.id));
        let what = (feature, RoomId::own(account), about);
        self.change_as((account, None, seen), what, Merge::Last, value).map(drop)
    }

    /// Writes a register on behalf of another account, with the requester's change ID. The write is
    /// ordered after the value in `against`.
    pub(crate) fn keep_for(
        &mut self,
        account: AccountId,
        (feature, about): (u16, u128),
        value: &impl Serialize,
        against: RegisterKey,
    ) -> Result<(), Refusal> {
        let seen = self.chat.sessions.seen(self.id);
        let seen = self.chat.stamp_floor(self.node, self.now, seen, against)?;
        let what = (feature, RoomId::own(account), about);
        self.change_as((account, self.mid, seen), what, Merge::Last, value).map(drop)
    }
}

impl Brake {
    /// Records the result of checking a session's own password, and converts it for the request.
    fn judge(
        &mut self,
        now: Time,
        (account, from): (AccountId, AddressHash),
        done: PasswordDone,
    ) -> Result<Proved, Refusal> {
        match done {
            PasswordDone::Hashed(hash) => {
                self.was_right(account, from);
                Ok(Proved::New(hash))
            }
            PasswordDone::Is(_) => {
                self.was_right(account, from);
                Ok(Proved::Right)
            }
            PasswordDone::Wrong => {
                self.was_wrong(now, account, from);
                Err((Why::WrongPassword, "wrong password".into()))
            }
            PasswordDone::Busy => {
                self.was_not_looked_at(account, from);
                Err((Why::Busy, "the server is busy checking passwords".into()))
            }
            PasswordDone::Failed(why) => Err((Why::NotReady, why)),
        }
    }
}

impl Chat {
    /// Handles the result of password work.
    pub(crate) fn password_done(
        &mut self,
        node: &mut Node,
        now: Now,
        token: ReadToken,
        done: PasswordDone,
    ) {
        let Some((id, reading)) = self.sessions.end_read(token) else { return };
        match reading {
            Reading::Login(login) => self.login_looked_at(node, now, id, &login, done),
            Reading::Password(request, event) => {
                if let Some(session) = self.sessions.all.get_mut(&id) {
                    session.credentials.proved = Some((event, done));
                }
                if let Some(ask) = feature(&request) {
                    self.take_turn(node, now, id, (*request, &*ask), Sought::Unknown);
                }
                // The result is unused if another session already did the same. A registration may
                // still be waiting for its name claim, however.
                if let Some(session) = self.sessions.all.get_mut(&id)
                    && session.claim.is_none()
                {
                    session.credentials.proved = None;
                }
            }
            _ => {}
        }
        self.pump(node, now, id);
    }

    /// Handles a change to an account's password or devices. Sessions that used a replaced password
    /// or a revoked device end.
    pub(super) fn credentials_changed(&mut self, node: &mut Node, event: &Event) {
        let account = event.actor;
        let ids: Vec<SessionId> = self.sessions.here.of(account).collect();
        for id in ids {
            let Some(session) = self.sessions.all.get_mut(&id) else { continue };
            session.credentials.written(event.mid);
            let given = session.credentials.given;
            if let Err(why) = self.rooms.takes(account, given.as_ref()) {
                let why = logout_reason(&self.rooms, account, given.as_ref(), why);
                self.turn_away(node, id, refusal(SESSION, Why::BadToken, why));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::time::Hlc;

    #[test]
    fn new_password_takes_effect_once_persisted() {
        let (password, device) = (Mid::new(2), DeviceId::new(3));
        let new = Given { password, set_at: Hlc::default(), device };
        let mut credentials = Credentials { renews: Some(new), ..Credentials::default() };
        let given = [1, 2].map(|event| {
            credentials.written(Mid::new(event));
            credentials.given
        });
        assert_eq!(given, [None, Some(new)]);
    }
}
