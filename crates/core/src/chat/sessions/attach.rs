//! Attaching and reattaching.
//!
//! An attach goes through stages. The server fetches what the client saw elsewhere (or reports it
//! stale after a timeout), writes the requested name, sends the welcome, and delivers what the
//! client missed. Then the session is live. Requests sent in the meantime wait.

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

/// An attach in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Attaching {
    pub(super) attach: Attach,
    whose: Whose,
    pub(super) name: Name,
    /// The events that the client saw elsewhere, which must arrive here first.
    pub(super) need: Vector,
    pub(super) stage: Stage,
}

/// Whether the account was created for this attach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum Whose {
    Made,
    Known,
}

/// The meaning of the nickname in an attach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Name {
    /// The client wants this name, if it gives one.
    Wanted,
    /// The client repeats a name that its account has since changed elsewhere.
    Old,
}

/// The maximum number of unknown logs in a cursor, from server runs that began while this one was
/// disconnected. Further ones are ignored, and the client receives those messages again.
const UNKNOWN_LOGS_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Stage {
    /// Waiting, until this deadline, for the events that the client saw elsewhere.
    Fetching(Time),
    /// Waiting for its name to be durable and confirmed as unique.
    Naming,
    /// Reading what it missed up to a vector. Recent entries from this position on follow.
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

/// An admitted client.
struct Admitted {
    account: AccountId,
    /// The credentials behind the token, if the account has a password.
    given: Option<Given>,
    /// The timestamp that its events must exceed.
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
    /// Handles a session's first request.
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
        // A suffix can make a room's name longer than users are allowed to type.
        let check =
            |name: &str| check_room(name).or_else(|why| self.rooms.find(name).map(drop).ok_or(why));
        attach.rooms.iter().try_for_each(|r| check(&r.room)).map_err(invalid)?;
        let horizon = now.wall_ms.saturating_add(node.config.timing.max_skew_ms);
        for opened in &mut attach.rooms {
            // The client echoes a timestamp from a clock that may be ahead by up to the maximum
            // skew.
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

    /// Checks that this server accepts clients.
    pub(super) fn check_ready(node: &Node, request: RequestId) -> Result<(), No> {
        let why = match node.state() {
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => return Ok(()),
            ServerState::CatchingUp => "this server is still catching up; connect to another one",
            ServerState::Stopping => "this server is shutting down; connect to another one",
        };
        Err(refusal(request, Why::NotReady, why))
    }

    /// Limits the number of unknown logs in a client's cursor.
    fn bounded(&self, node: &Node, cursor: Vector) -> Vector {
        let mut unknown = 0;
        let mut fits = |log| {
            unknown += usize::from(!node.broadcast.knows(log));
            node.broadcast.knows(log) || unknown <= UNKNOWN_LOGS_MAX
        };
        cursor.iter().filter(|(log, _)| fits(*log)).collect()
    }

    /// Advances an attach as far as currently possible.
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
                // A client that loses the claim is welcomed with its previous name, or with a
                // suffix.
                let _ = self.judge_claim(node, now, id, claim);
                self.advance(node, now, id);
            }
            Stage::Reading(..) => {}
        }
    }

    /// Writes the requested nickname if it differs from the account's.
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
            // Reclaim a released name.
            None => held.clone().filter(|_| is_freed),
        };
        let wanted = wanted.filter(|nick| is_freed || held.as_ref() != Some(nick));
        let is_free =
            wanted.as_ref().is_some_and(|nick| self.must_be_free(node, account, nick).is_ok());
        // An account that has a name keeps it if the new one is taken. One without a name needs
        // one, even with a suffix.
        if let Some(nick) = wanted.filter(|_| is_free || held.is_none()) {
            // When writes are refused, an existing account attaches with its current name.
            if let Err(no) = Self::check_writable(node, SESSION) {
                match whose {
                    Whose::Made => self.turn_away(node, id, no),
                    Whose::Known => self.advance(node, now, id),
                }
                return;
            }
            // Charge as for a nickname change, or reattaching would allow free writes.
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
