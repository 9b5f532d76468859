//! Coming and coming back.
//!
//! An attach goes through stages: what the client saw elsewhere is fetched (or called stale after
//! a while), the name it asks for is written, it is welcomed, what it missed is read and shown,
//! then it is live. What it asks in the meantime has to wait.

use std::sync::Arc;

use super::Phase;
use super::claims::Claim;
use super::expected::Knows;
use super::refuse::{No, SESSION, busy, refusal};
use crate::chat::Chat;
use crate::chat::features::cost;
use crate::chat::features::reset::logout_reason;
use crate::chat::rooms::Rooms;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::event::{Body, Nick};
use crate::types::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Now, Time};
use crate::types::token::{Given, STRANGE, Token};
use crate::types::vector::Vector;
use crate::wire::session::{
    Attach, Direct, ROOMS_OPEN_MAX, ServerState, Why, check_nick, check_room,
};

/// An attach under way.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Attaching {
    pub(super) attach: Attach,
    whose: Whose,
    pub(super) name: Name,
    /// What must be here first: what the client saw elsewhere.
    pub(super) need: Vector,
    pub(super) stage: Stage,
}

/// Whether the account was made for this attach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Whose {
    Made,
    Known,
}

/// What a client says of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Name {
    /// By which one it wants to go, if it says any.
    Wanted,
    /// The one it had until its account took another one elsewhere.
    Old,
}

/// Logs that a cursor may name although this server has never heard of them: runs of servers that began while it was
/// away. If a cursor names more, the rest is ignored, and the client is shown those lines again.
const UNKNOWN_LOGS_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Stage {
    /// Waiting for what it saw, until then.
    Fetching(Time),
    /// Waiting for its name to be durable, and for the word that nobody else has it.
    Naming,
    /// Reading what it missed up to a vector; lines shown from the place on follow.
    Reading(u64, Arc<Vector>),
}

impl Attaching {
    pub(super) fn deadline(&self) -> Option<Time> {
        match self.stage {
            Stage::Fetching(until) => Some(until),
            Stage::Naming | Stage::Reading(..) => None,
        }
    }
}

/// Who is let in.
struct Admitted {
    account: AccountId,
    /// How he got his token, if his account has a password.
    given: Option<Given>,
    /// Above what his events are stamped.
    seen: Hlc,
    /// See [`Attaching::need`].
    need: Vector,
}

/// Whether a returning client asks for a name that its account no longer wants. It repeats the last name it knew. Its
/// cursor tells whether it has seen the account's newest name, which another device may have taken.
fn says_old_name(rooms: &Rooms, account: AccountId, attach: &Attach) -> bool {
    let (Some(said), Some((key, wanted))) = (&attach.nick, rooms.asked(account)) else {
        return false;
    };
    said != wanted && !attach.cursor.is_empty() && !attach.cursor.covers(key.event())
}

impl Chat {
    /// The first request.
    pub(super) fn attach(&mut self, node: &mut Node, now: Now, id: SessionId, mut attach: Attach) {
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.client.knows = Knows::of(attach.minor);
        }
        if let Err(no) = self.check_door(node, now, id, &attach) {
            return self.turn_away(node, id, no);
        }
        let whose = if attach.token.is_empty() { Whose::Made } else { Whose::Known };
        match self.admit(node, now, &mut attach) {
            Ok(Admitted { account, given, seen, need }) => {
                if let Some(no) = self.suspended(node.clock.told_ms(now), account) {
                    return self.turn_away(node, id, no);
                }
                attach.token = Vec::new();
                let until = now.time + node.config.timing.attach_wait;
                let Some(session) = self.sessions.all.get_mut(&id) else { return };
                (session.account, session.credentials.given) = (account, given);
                let from = session.client.door.from;
                session.attached_at = now.time;
                session.past.seen = seen;
                session.client.direct = attach.direct == Direct::Take;
                let (name, stage) = (Name::Wanted, Stage::Fetching(until));
                session.phase =
                    Phase::Attaching(Box::new(Attaching { attach, whose, name, need, stage }));
                self.sessions.here.attach(account, id);
                self.sessions.due.blocked.insert(id);
                self.presence.enter(account, None);
                if given.is_some() {
                    self.got_in(now, account, None, from);
                }
                self.note_address(now, id);
                self.advance(node, now, id);
            }
            Err(no) => self.turn_away(node, id, no),
        }
    }

    fn admit(&mut self, node: &mut Node, now: Now, attach: &mut Attach) -> Result<Admitted, No> {
        Self::check_ready(node, SESSION)?;
        if self.sessions.len() > node.config.limits.sessions {
            return Err(busy(SESSION, "this server has too many clients", 1000));
        }
        if attach.rooms.len() > ROOMS_OPEN_MAX {
            let why = format!("a session can have at most {ROOMS_OPEN_MAX} rooms open");
            return Err(refusal(SESSION, Why::Invalid, why));
        }
        let invalid = |why| refusal(SESSION, Why::Invalid, why);
        attach.nick.as_deref().map_or(Ok(()), check_nick).map_err(invalid)?;
        // The suffix of a room's name may make it longer than people may type.
        let check =
            |name: &str| check_room(name).or_else(|why| self.rooms.find(name).map(drop).ok_or(why));
        attach.rooms.iter().try_for_each(|r| check(&r.room)).map_err(invalid)?;
        let horizon = now.wall_ms.saturating_add(node.config.timing.max_skew_ms);
        for opened in &mut attach.rooms {
            // A client repeats what it was told, by a clock that may be as far ahead as clocks may be.
            opened.since = opened.since.min(Hlc::at_ms(horizon));
        }
        attach.cursor = self.bounded(node, std::mem::take(&mut attach.cursor));
        if attach.token.is_empty() {
            Self::check_writable(node, SESSION)?;
            if self.rooms.accounts() >= node.config.limits.accounts {
                let why =
                    "this cluster has reached its account limit; log in with an existing account";
                return Err(refusal(SESSION, Why::Full, why));
            }
            let guests = &mut self.sessions.rates.guests;
            let too_fast = |ms| busy(SESSION, "too many new guests are joining at once", ms);
            guests.take(now.time, 1).map_err(too_fast)?;
            let account = AccountId::of_guest(now.wall_ms, node.rng.bits128());
            let (seen, need) = (Hlc::default(), attach.cursor.clone());
            return Ok(Admitted { account, given: None, seen, need });
        }
        let config = &node.config;
        let Some(token) = Token::open(&attach.token, &config.token_key, config.me.cluster) else {
            return Err(refusal(SESSION, Why::BadToken, STRANGE));
        };
        let Token { account, given, hlc: seen, .. } = token;
        let taken = self.rooms.takes(account, given.as_ref());
        let reason = |why| logout_reason(&self.rooms, account, given.as_ref(), why);
        taken.map_err(|why| refusal(SESSION, Why::BadToken, reason(why)))?;
        let mut need = self.bounded(node, token.vector);
        need.join(&attach.cursor);
        Ok(Admitted { account, given, seen, need })
    }

    /// Whether this server takes clients.
    pub(super) fn check_ready(node: &Node, request: RequestId) -> Result<(), No> {
        let why = match node.state() {
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => return Ok(()),
            ServerState::CatchingUp => "this server is still catching up; connect to another one",
            ServerState::Stopping => "this server is shutting down; connect to another one",
        };
        Err(refusal(request, Why::NotReady, why))
    }

    /// What a client says it has seen, without most of what nobody here has heard of.
    fn bounded(&self, node: &Node, cursor: Vector) -> Vector {
        let mut unknown = 0;
        let mut fits = |log| {
            unknown += usize::from(!node.broadcast.knows(log));
            node.broadcast.knows(log) || unknown <= UNKNOWN_LOGS_MAX
        };
        cursor.iter().filter(|(log, _)| fits(*log)).collect()
    }

    /// Takes an attach as far as it goes now.
    pub(super) fn advance(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let Phase::Attaching(attaching) = &session.phase else { return };
        match &attaching.stage {
            Stage::Fetching(until) => {
                let durable = node.broadcast.durable();
                let here = durable.covers_all(&attaching.need);
                if here || *until <= now.time || node.has_all_there_is() {
                    self.name_session(node, now, id);
                }
            }
            Stage::Naming => {
                let durable = node.broadcast.durable().upto(node.own_log());
                if !session.has_settled(node, durable) {
                    return;
                }
                let Some(claim) = self.sessions.take_claim(id) else {
                    return self.welcome(node, now, id);
                };
                // Whoever lost it is welcomed by the name that he had before, or with a suffix.
                let _ = self.judge_claim(node, now, id, claim);
                self.advance(node, now, id);
            }
            Stage::Reading(..) => {}
        }
    }

    /// Writes the name it asks for, if it is another than the account's.
    fn name_session(&mut self, node: &mut Node, now: Now, id: SessionId) {
        if let Err(no) = self.use_shown(node, now, id) {
            return self.turn_away(node, id, no);
        }
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let Phase::Attaching(attaching) = &mut session.phase else { return };
        let whose = attaching.whose;
        attaching.stage = Stage::Naming;
        let (account, seen) = (session.account, session.past.seen);
        let held = self.rooms.wanted_nick(account).map(str::to_string);
        let is_freed = self.rooms.is_freed(account);
        if says_old_name(&self.rooms, account, &attaching.attach) {
            (attaching.name, attaching.attach.nick) = (Name::Old, None);
        }
        let wanted = match &attaching.attach.nick {
            Some(nick) => Some(nick.clone()),
            None if held.is_none() => Some(format!("guest-{}", node.rng.below(1_000_000))),
            // A name that was freed is claimed anew.
            None => held.clone().filter(|_| is_freed),
        };
        let wanted = wanted.filter(|nick| is_freed || held.as_ref() != Some(nick));
        let is_free =
            wanted.as_ref().is_some_and(|nick| self.must_be_free(node, account, nick).is_ok());
        // Somebody with a name keeps it if the other one is taken. Somebody without one needs one, even with a suffix.
        if let Some(nick) = wanted.filter(|_| is_free || held.is_none()) {
            // An account that is known comes in by the name it has when nothing can be written.
            if let Err(no) = Self::check_writable(node, SESSION) {
                match whose {
                    Whose::Made => self.turn_away(node, id, no),
                    Whose::Known => self.advance(node, now, id),
                }
                return;
            }
            // This costs as much as asking for a name. Otherwise one could write for nothing by attaching again.
            let paid =
                whose == Whose::Made || self.sessions.pay(now, id, SESSION, cost::WRITE).is_ok();
            let seen = self.stamp_floor(node, now, seen, RegisterKey::Nick(account));
            let Some(seen) = seen.ok().filter(|_| paid) else {
                return self.advance(node, now, id);
            };
            let before = self.rooms.nick(account).unwrap_or_default();
            let mid = Mid::at(now.wall_ms, node.rng.bits128());
            let body = Body::Nick(Nick { nick: nick.clone(), before });
            // A name is short: it always fits.
            if let Ok(key) = node.append(now, seen, (RoomId::new(0), account, mid), &body) {
                self.sessions.await_own(id, key);
                if is_free {
                    let claim = Claim { name: nick, event: key.event(), before: held };
                    self.claim(node, now, id, claim);
                }
            }
            if whose == Whose::Made || is_freed {
                self.guest_begins(node, now, account);
            }
        } else {
            self.was_here(node, now, account);
        }
        self.advance(node, now, id);
    }
}
