//! Names that are asked for, until it is settled who has them.
//!
//! A claim is written at once. The request waits until all linked servers had their say (`node/settle.rs`), and is then
//! carried out once more. If two people asked at the same time, both servers know both claims by then, and
//! `chat/names.rs` tells both the same. The one who loses is refused, and his account goes back to its former name: he
//! never gets the refused name later.

use std::collections::BTreeMap;

use super::accounts::Proved;
use super::coming::Coming;
use super::turn::Turn;
use super::{Session, Sessions};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::accounts::{ACCOUNT, NAME};
use crate::chat::features::Refusal;
use crate::io::PasswordDone;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, Nick};
use crate::types::id::{AccountId, EventId, RoomId, SessionId};
use crate::types::name::fold;
use crate::types::time::Now;
use crate::wire::session::Why;

/// The most names remembered that are on their way to the disk. Beyond that, those that have arrived there are
/// forgotten.
const CLAIMING_MAX: usize = 4096;

/// Names that clients of this server took a moment ago: by whom, and with which event of the own log.
pub(super) type Claiming = BTreeMap<String, (u64, AccountId)>;

/// A name that a session asked for and has not been told of.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Claim {
    pub(super) name: String,
    /// What asks for it.
    pub(super) event: EventId,
    /// The name that its account asked for before, if that is known.
    pub(super) before: Option<String>,
}

/// Whether it is settled who has a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Taken {
    /// It is, and the request can be answered.
    Now,
    /// Not yet. Return for now: the request is carried out once more.
    Later,
}

fn is_taken(name: &str) -> Refusal {
    (Why::NameTaken, format!("{name:?} is taken; choose another nick"))
}

impl Turn<'_> {
    /// Whether the asker waits for the word that he has that name.
    fn claims(&self, name: &str) -> bool {
        let session = self.chat.sessions.all.get(&self.id);
        session.and_then(|session| session.claim.as_ref()).is_some_and(|claim| claim.name == name)
    }

    /// Refuses a name that somebody else has.
    pub(crate) fn must_be_free(&mut self, name: &str) -> Result<(), Refusal> {
        if self.claims(name) {
            return Ok(()); // that is told by `take_name`
        }
        let account = self.account();
        self.chat.must_be_free(self.node, account, name)
    }

    /// Has the asker go by another name, if nobody else has it.
    pub(crate) fn take_name(&mut self, name: &str) -> Result<Taken, Refusal> {
        let claim = self.chat.sessions.take_claim(self.id);
        if let Some(claim) = claim.filter(|claim| claim.name == name) {
            self.chat.judge_claim(self.node, self.now, self.id, claim)?;
            return Ok(Taken::Now);
        }
        self.must_be_free(name)?;
        let account = self.account();
        let rooms = self.rooms();
        let before = rooms.wanted_nick(account).map(str::to_string);
        let asked = rooms.asked(account).map(|(key, _)| key.event());
        let is_freed = rooms.is_freed(account);
        let is_news = before.as_deref() != Some(name) || is_freed;
        let event = match asked {
            Some(asked) if !is_news && self.is_abreast() => asked,
            _ => {
                let body = Nick { nick: name.to_string(), before: self.nick() };
                self.write(RegisterKey::Nick(account), RoomId::new(0), &Body::Nick(body))?;
                let session = self.chat.sessions.all.get(&self.id);
                let seq = session.map_or(0, |session| session.past.barrier);
                if is_freed {
                    // Otherwise nobody would look whether he stays away again.
                    self.chat.guest_begins(self.node, self.now, account);
                }
                EventId { log: self.node.own_log(), seq }
            }
        };
        Ok(self.wait_for(Claim { name: name.to_string(), event, before }))
    }

    /// The same for somebody who has asked for it already, perhaps at another server: it is not written again.
    pub(crate) fn take_name_again(&mut self, name: &str) -> Result<Taken, Refusal> {
        if self.claims(name) {
            return self.take_name(name);
        }
        let asked = self.rooms().asked(self.account());
        let asked = asked.filter(|(_, asked)| *asked == name).map(|(key, _)| key.event());
        match asked {
            Some(event) => Ok(self.wait_for(Claim { name: name.to_string(), event, before: None })),
            // It was refused, or he took another one since.
            None => self.must_be_free(name).map(|()| Taken::Now),
        }
    }

    /// The request is carried out once more when it is settled who has that name.
    fn wait_for(&mut self, claim: Claim) -> Taken {
        self.chat.claim(self.node, self.now, self.id, claim);
        self.once_more();
        Taken::Later
    }

    /// Gives the asker a name that stays his, even while he goes by another one. Until then, `proved` is remembered.
    pub(crate) fn register_name(&mut self, name: &str, proved: &Proved) -> Result<Taken, Refusal> {
        // A request that is repeated after a fail-over is known by the password, which is written last.
        let mid = self.mid.take();
        let taken = self.take_name(name);
        self.mid = mid;
        let account = self.account();
        if taken? == Taken::Later {
            let event = self.rooms().password(account).map(|password| password.event);
            let done = match proved {
                Proved::New(hash) => PasswordDone::Hashed(hash.clone()),
                Proved::Right | Proved::Later => PasswordDone::Is(0),
            };
            if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
                session.credentials.proved = Some((event, done));
            }
            return Ok(Taken::Later);
        }
        // The answer does not say which name he goes by. If the name was his before, nothing more has to be written.
        self.chat.tell_name(self.node, account);
        // He may go by it with a suffix.
        self.must_be_free(name)?;
        if self.rooms().registered_name(account) != Some(name) || !self.is_abreast() {
            self.keep((ACCOUNT, NAME), &name)?;
        }
        Ok(Taken::Now)
    }
}

impl Chat {
    /// Refuses a name that somebody else has, has asked for a moment ago, or would get by this. For every way to ask:
    /// what is refused here is not written, so that nobody is called by it later.
    pub(super) fn must_be_free(
        &mut self,
        node: &Node,
        account: AccountId,
        name: &str,
    ) -> Result<(), Refusal> {
        let durable = node.broadcast.durable().upto(node.own_log());
        let is_coming = self.sessions.coming.is_claimed(durable, account, name);
        if (is_coming || !self.rooms.is_free_for(account, name)) && !bug!(ClaimedTwice) {
            return Err(is_taken(name));
        }
        // His own name in other letters is asked for anew, and comes behind those who go by it with a suffix.
        let respells = |own: &&str| *own != name && fold(own) == fold(name);
        if let Some(own) = self.rooms.wanted_nick(account).filter(respells)
            && self.rooms.is_awaited(account, name)
        {
            let why = format!(
                "someone else is waiting for your name {own:?} and would get it if you changed \
                 it to {name:?}; register {own:?} first"
            );
            return Err((Why::NameTaken, why));
        }
        Ok(())
    }

    /// A session asks for a name that nobody has, as far as is known here.
    pub(super) fn claim(&mut self, node: &mut Node, now: Now, id: SessionId, claim: Claim) {
        let account = self.sessions.account(id);
        if claim.event.log == node.own_log() {
            self.sessions.coming.claiming.insert(fold(&claim.name), (claim.event.seq, account));
        }
        node.settle(now, claim.event);
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.claim = Some(claim);
        }
    }

    /// It is settled who has a name that a session asked for. If somebody else has it, the session's account goes back
    /// to its former name.
    ///
    /// # Errors
    /// It is somebody else's.
    pub(super) fn judge_claim(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        claim: Claim,
    ) -> Result<(), Refusal> {
        let (account, name) = (self.sessions.account(id), &claim.name);
        // On another device he may have taken another one since.
        let stands = self.rooms.wanted_nick(account) == Some(name.as_str());
        if !stands || self.rooms.is_free_for(account, name) || bug!(ClaimedTwice) {
            return Ok(());
        }
        // Whoever has no other name goes by this one, with a suffix.
        let Some(nick) = claim.before.filter(|before| before != name) else { return Ok(()) };
        let body = Body::Nick(Nick { nick, before: self.nick_of(account) });
        let register = (RegisterKey::Nick(account), None);
        self.write(node, now, id, register, RoomId::new(0), &body)?;
        Err(is_taken(name))
    }
}

impl Coming {
    /// Whether another account asked for a name with an event that is not on the disk yet: that has `durable` events of
    /// the own log.
    fn is_claimed(&mut self, durable: u64, account: AccountId, name: &str) -> bool {
        if self.claiming.len() >= CLAIMING_MAX {
            self.claiming.retain(|_, (seq, _)| *seq > durable);
        }
        let claimed = self.claiming.get(&fold(name));
        claimed.is_some_and(|(seq, other)| *seq > durable && *other != account)
    }
}

impl Sessions {
    pub(super) fn take_claim(&mut self, id: SessionId) -> Option<Claim> {
        self.all.get_mut(&id)?.claim.take()
    }
}

impl Session {
    /// Whether all that it wrote is on the disk, which has this many events of the own log, and the other servers have
    /// heard what they must hear first, such as the name that it asks for.
    pub(super) fn has_settled(&self, node: &Node, durable: u64) -> bool {
        let claimed = self.claim.as_ref().map(|claim| claim.event);
        let mut settling = self.past.settling.into_iter().chain(claimed);
        self.past.barrier <= durable && settling.all(|event| node.is_settled(event))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ANN: AccountId = AccountId::new(1);
    const BOB: AccountId = AccountId::new(2);

    #[test]
    fn a_name_is_claimed_until_that_is_on_the_disk() {
        let mut coming = Coming::default();
        coming.claiming.insert("tea".into(), (5, ANN));
        let claimed = [(4, BOB), (5, BOB), (4, ANN)];
        let claimed = claimed.map(|(durable, by)| coming.is_claimed(durable, by, "Tea"));
        assert_eq!(claimed, [true, false, false]);
    }

    #[test]
    fn at_the_bound_the_claims_that_are_on_the_disk_are_forgotten() {
        let claim = |seq: u64| (format!("name-{seq}"), (seq, ANN));
        let claiming = (1..CLAIMING_MAX as u64).map(claim).collect();
        let mut coming = Coming { claiming, ..Coming::default() };
        coming.is_claimed(7, BOB, "tea");
        assert_eq!(coming.claiming.len(), CLAIMING_MAX - 1);
        coming.claiming.extend([claim(0)]);
        coming.is_claimed(7, BOB, "tea");
        assert_eq!(coming.claiming.len(), CLAIMING_MAX - 8);
    }
}
