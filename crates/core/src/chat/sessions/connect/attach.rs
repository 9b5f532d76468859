//! Attaching and reattaching.
//!
//! An attach goes through stages. The server fetches what the client saw elsewhere (or reports it
//! stale after a timeout), writes the requested name, sends the welcome, and delivers what the
//! client missed. Then the session is live. Requests sent in the meantime wait.

use std::sync::Arc;

use chatty_protocol::features::cause::Cause;

use super::api::has_api_token;
use crate::chat::Chat;
use crate::chat::access::Credential;
use crate::chat::features::cost;
use crate::chat::sessions::auth::nick_claims::{NickClaim, is_room_mention};
use crate::chat::sessions::gateway::{GatewayContext, Progress};
use crate::chat::sessions::request::refuse::{RequestRejection, SESSION, busy, refusal};
use crate::chat::sessions::rooms::legacy_ids::RoomAddressing;
use crate::chat::sessions::{Phase, Session};
use crate::chat::state::ReplicatedState;
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::{Body, Nick};
use crate::types::id::{AccountId, Mid, RequestId, RoomId, SessionId};
use crate::types::time::{Hlc, Now, Time};
use crate::types::token::Token;
use crate::types::vector::Vector;
use crate::wire::session::{
    Attach, Direct, ErrorReason, ROOMS_OPEN_MAX, ServerState, validate_nick, validate_room,
};

/// An attach in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Attaching {
    pub(crate) attach: Attach,
    account_origin: AccountOrigin,
    pub(crate) name: NickIntent,
    /// The events that the client saw elsewhere, which must arrive here first.
    pub(crate) need: Vector,
    pub(crate) stage: Stage,
}

/// Whether the account was created for this attach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum AccountOrigin {
    Created,
    Existing,
}

/// The meaning of the nickname in an attach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum NickIntent {
    /// The client wants this name, if it gives one.
    Wanted,
    /// The client repeats a name that its account has since changed elsewhere.
    Outdated,
}

/// The maximum number of unknown logs in a cursor, from server runs that began while this one was
/// disconnected. Further ones are ignored, and the client receives those messages again.
const UNKNOWN_LOGS_MAX: usize = 1024;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Stage {
    /// Waiting, until this deadline, for the events that the client saw elsewhere.
    Fetching(Time),
    /// Waiting for its name to be durable and confirmed as unique.
    Naming,
    /// Reading what it missed up to a vector. Recent entries from this position on follow.
    Reading(u64, Arc<Vector>),
}

impl Attaching {
    pub(crate) fn deadline(&self) -> Option<Time> {
        match self.stage {
            Stage::Fetching(until) => Some(until),
            Stage::Naming | Stage::Reading(..) => None,
        }
    }
}

/// An admitted client.
pub(super) struct Admitted {
    pub(super) account: AccountId,
    pub(super) credential: Credential,
    /// The timestamp that its events must exceed.
    pub(super) seen: Hlc,
    /// See [`Attaching::need`].
    pub(super) need: Vector,
}

/// Whether a returning client asks for a name that its account no longer wants. It repeats the last name it knew. Its
/// cursor tells whether it has seen the account's newest name, which another device may have taken.
fn has_outdated_nick(state: &ReplicatedState, account: AccountId, attach: &Attach) -> bool {
    let (Some(requested), Some((key, wanted))) = (&attach.nick, state.nick_request(account)) else {
        return false;
    };
    requested != wanted && !attach.cursor.is_empty() && !attach.cursor.covers(key.event())
}

impl Chat {
    /// Handles a session's first request.
    pub(crate) fn attach(&mut self, node: &mut Node, now: Now, id: SessionId, mut attach: Attach) {
        if let Some(session) = self.sessions.all.get_mut(&id) {
            session.client.addressing = RoomAddressing::of(attach.minor);
            session.client.message_updates =
                attach.minor >= crate::wire::session::ANNOTATIONS_SINCE;
            session.client.change_status =
                attach.minor >= crate::wire::session::CHANGE_STATUS_SINCE;
            session.client.majority = attach.minor >= crate::wire::session::MAJORITY_SINCE;
            session.client.text_codes = attach.minor >= crate::wire::session::TEXT_CODES_SINCE;
            session.gateway.take_if(|_| has_api_token(&attach));
        }

        if let Err(rejection) = self.check_admission(node, now, id, &attach) {
            return self.reject_session(node, id, rejection);
        }

        let account_origin =
            if attach.token.is_empty() { AccountOrigin::Created } else { AccountOrigin::Existing };
        match self.admit(node, now, id, &mut attach) {
            Ok(Admitted { account, credential, seen, need }) => {
                let is_api = credential.api_token.is_some();
                attach.token = Vec::new();
                let need = need.without_imports();
                let until = now.time + node.config.timing.attach_wait;
                let Some(session) = self.sessions.all.get_mut(&id) else { return };
                session.account = account;
                session.credentials.current = credential;
                session.client.unattended |= is_api;

                let from = session.client.admission.from;
                session.attached_at = now.time;
                session.causal.seen = seen;
                session.client.direct = attach.direct == Direct::Take;

                let name = NickIntent::Wanted;
                let stage = Stage::Fetching(until);
                session.phase = Phase::Attaching(Box::new(Attaching {
                    attach,
                    account_origin,
                    name,
                    need,
                    stage,
                }));
                self.sessions.index.attach(account, id);
                self.sessions.schedule.blocked.insert(id);

                if !is_api {
                    self.presence.enter(account, None);
                    self.record_address(now, id);
                }

                if credential.login.is_some() && !is_api {
                    self.record_login(now, account, None, from);
                }
                self.advance(node, now, id);
            }
            Err(rejection) => self.reject_session(node, id, rejection),
        }
    }

    fn admit(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        attach: &mut Attach,
    ) -> Result<Admitted, RequestRejection> {
        Self::check_ready(node, SESSION)?;
        if self.sessions.len() > node.config.limits.sessions {
            return Err(busy(
                SESSION,
                text!("server-full", "this server has too many clients"),
                1000,
            ));
        }

        if attach.rooms.len() > ROOMS_OPEN_MAX {
            let reason = text!(
                "limit-session-rooms",
                "a session can have at most {max} rooms open",
                max = ROOMS_OPEN_MAX
            );
            return Err(refusal(SESSION, ErrorReason::Invalid, reason));
        }

        let invalid = |reason| refusal(SESSION, ErrorReason::Invalid, reason);
        attach.nick.as_deref().map_or(Ok(()), validate_nick).map_err(invalid)?;

        // A suffix can make a room's name longer than users are allowed to type. The client is not
        // authenticated yet, so the result must not depend on which rooms exist.
        let check = |name: &str| match name.rsplit_once('~') {
            Some((base, _suffix)) if validate_room(base).is_ok() => Ok(()),
            _ => validate_room(name),
        };
        attach.rooms.iter().try_for_each(|r| check(&r.room)).map_err(invalid)?;

        let horizon = now.wall_ms.saturating_add(node.clock.lead_max_ms());
        for opened in &mut attach.rooms {
            // The client echoes a timestamp from a clock that may be ahead by as much as is followed.
            opened.since = opened.since.min(Hlc::at_ms(horizon));
        }

        attach.cursor = self.bounded(node, std::mem::take(&mut attach.cursor));
        if attach.token.is_empty() {
            Self::check_writable(node, SESSION)?;
            let is_external = self.is_external_newcomer(id);
            if self.sessions.all.get(&id).is_some_and(Session::is_gateway) {
                if is_external {
                    return Err(refusal(
                        SESSION,
                        ErrorReason::BadLink,
                        "open this invitation in a browser, or with `chatty accept`",
                    ));
                }

                let nick = attach.nick.as_deref();
                let account = GatewayContext::new(self, node, now).admit_visitor(id, nick)?;
                let seen = Hlc::default();
                let need = Vector::new();
                return Ok(Admitted { account, credential: Credential::default(), seen, need });
            }

            if self.state.accounts() >= node.config.limits.accounts {
                let reason = text!(
                    "limit-accounts",
                    "this cluster has reached its account limit; log in with an existing account"
                );
                return Err(refusal(SESSION, ErrorReason::Full, reason));
            }

            let guests = &mut self.sessions.rates.guests;
            let too_fast = |ms| {
                busy(
                    SESSION,
                    text!("newcomers-busy", "too many new guests are joining at once"),
                    ms,
                )
            };
            guests.take(now.time, 1).map_err(too_fast)?;

            let new_id = if is_external { AccountId::of_external } else { AccountId::of_guest };
            let account = new_id(now.wall_ms, node.rng.bits128());
            let seen = Hlc::default();
            let need = attach.cursor.clone();
            return Ok(Admitted { account, credential: Credential::default(), seen, need });
        }

        if has_api_token(attach) {
            return self.admit_api_client(node, now, attach);
        }

        let config = &node.config;
        let Some(token) = Token::open(&attach.token, &config.token_key, config.me.cluster) else {
            return Err(refusal(SESSION, ErrorReason::BadToken, Cause::ForeignToken.text()));
        };

        let account = token.account;
        let seen = token.hlc;
        let credential = Credential::of_token(&token, &attach.token);
        let now_ms = node.clock.client_time_ms(now);
        let credential = self
            .admit_credential(node, now_ms, account, credential)
            .map_err(|(code, reason)| refusal(SESSION, code, reason))?;
        let mut need = self.bounded(node, token.vector);
        need.join(&attach.cursor);
        Ok(Admitted { account, credential, seen, need })
    }

    /// Checks that this server accepts clients.
    pub(crate) fn check_ready(node: &Node, request: RequestId) -> Result<(), RequestRejection> {
        let reason = match node.reported_state() {
            ServerState::Ready | ServerState::Fenced | ServerState::ReadOnly => return Ok(()),
            ServerState::CatchingUp if node.is_withdrawn() => text!(
                "server-withdrawn",
                "this server can't keep up with the others; connect to another one"
            ),
            ServerState::CatchingUp => text!(
                "server-catching-up",
                "this server is still catching up; connect to another one"
            ),
            ServerState::Stopping => {
                text!("server-stopping", "this server is shutting down; connect to another one")
            }
        };
        Err(refusal(request, ErrorReason::NotReady, reason))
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
    pub(crate) fn advance(&mut self, node: &mut Node, now: Now, id: SessionId) {
        let Some(session) = self.sessions.all.get(&id) else { return };
        let Phase::Attaching(attaching) = &session.phase else { return };
        match &attaching.stage {
            Stage::Fetching(until) => {
                let durable = node.broadcast.durable();
                let here = durable.covers_all(&attaching.need);
                if here || *until <= now.time || node.is_fully_synced() {
                    self.name_session(node, now, id);
                }
            }
            Stage::Naming => {
                let durable = node.broadcast.durable().upto(node.own_log());
                if !session.has_settled(node, durable) {
                    return;
                }

                let Some(claim) = self.sessions.take_claim(id) else {
                    return match GatewayContext::new(self, node, now).introduce(id) {
                        Ok(Progress::Done) => self.welcome(node, now, id),
                        Ok(Progress::Waiting) => {}
                        Err((code, reason)) => {
                            self.reject_session(node, id, refusal(SESSION, code, reason))
                        }
                    };
                };

                // A client that loses the claim is welcomed with its previous name, or with a
                // suffix.
                let _ = self.resolve_claim(node, now, id, claim);
                self.advance(node, now, id);
            }
            Stage::Reading(..) => {}
        }
    }

    /// Writes the requested nickname if it differs from the account's.
    fn name_session(&mut self, node: &mut Node, now: Now, id: SessionId) {
        if let Err(rejection) = self.redeem_presented(node, now, id) {
            return self.reject_session(node, id, rejection);
        }
        let Some(session) = self.sessions.all.get_mut(&id) else { return };
        let Phase::Attaching(attaching) = &mut session.phase else { return };
        let account_origin = attaching.account_origin;
        attaching.stage = Stage::Naming;
        if account_origin == AccountOrigin::Created && session.gateway.is_some() {
            // A visitor's name is not written.
            return self.advance(node, now, id);
        }

        let account = session.account;
        let seen = session.causal.seen;
        let held = self.state.wanted_nick(account).map(str::to_string);
        let is_freed = self.state.is_freed(account);
        if has_outdated_nick(&self.state, account, &attaching.attach) {
            attaching.name = NickIntent::Outdated;
            attaching.attach.nick = None;
        }

        let wanted = match &attaching.attach.nick {
            Some(nick) if held.is_none() && is_room_mention(nick) => Some(format!("{nick}_")),
            Some(nick) => Some(nick.clone()),
            None if held.is_none() => Some(format!("guest-{}", node.rng.below(1_000_000))),
            // Reclaim a released name.
            None => held.clone().filter(|_| is_freed),
        };
        let wanted = wanted.filter(|nick| is_freed || held.as_ref() != Some(nick));
        let is_free =
            wanted.as_ref().is_some_and(|nick| self.require_free_nick(node, account, nick).is_ok());

        // An account that has a name keeps it if the new one is taken. One without a name needs
        // one, even with a suffix.
        if let Some(nick) = wanted.filter(|_| is_free || held.is_none()) {
            // When writes are refused, an existing account attaches with its current name.
            if let Err(rejection) = Self::check_writable(node, SESSION) {
                match account_origin {
                    AccountOrigin::Created => self.reject_session(node, id, rejection),
                    AccountOrigin::Existing => self.advance(node, now, id),
                }
                return;
            }

            // Charge as for a nickname change, or reattaching would allow free writes.
            let paid = account_origin == AccountOrigin::Created
                || self.sessions.pay(now, id, SESSION, cost::WRITE).is_ok();
            let seen = self.min_timestamp(node, now, seen, RegisterKey::Nick(account));
            let Some(seen) = seen.ok().filter(|_| paid) else {
                return self.advance(node, now, id);
            };

            let before = self.state.nick(account).unwrap_or_default();
            let mid = Mid::at(now.wall_ms, node.rng.bits128());
            let body = Body::Nick(Nick { nick: nick.clone(), before });

            // A name is short: it always fits.
            if let Ok(key) = node.append(now, seen, (RoomId::new(0), account, mid), &body) {
                self.sessions.await_own(id, key);
                if is_free {
                    let claim = NickClaim { name: nick, event: key.event(), before: held };
                    self.claim(node, now, id, claim);
                }
            }

            if account_origin == AccountOrigin::Created || is_freed {
                self.start_guest_expiry(node, now, account);
            }
        } else {
            self.record_visit(node, now, account);
        }
        self.advance(node, now, id);
    }
}
