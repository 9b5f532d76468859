//! A gateway session's attach, synchronization and end.

use chatty_protocol::features::account::gateway::StartGateway;
use chatty_protocol::features::members::profile::Profile;

use super::activity::channels_of;
use super::{GATEWAYS_FROM, GatewayContext, Gateways};
use crate::chat::access;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::{Phase, Session};
use crate::chat::state::Refusal;
use crate::io::Output;
use crate::types::id::{RoomId, SessionId};
use crate::types::strings::name::fold;
use crate::wire::session::ErrorReason;

/// What a gateway session has in addition to any other.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct GatewaySession {
    /// See [`StartGateway::device`].
    pub(crate) device: String,
    /// See [`StartGateway::fetches_history`].
    pub(crate) fetches_history: bool,
    /// The user's profile, until the attach publishes it.
    profile: Option<Profile>,
    /// The folded names that it watches.
    watched: Vec<String>,
    /// Whether it waits for the linked servers.
    pub(super) is_waiting: bool,
    /// Whether it has made no request since it last waited for them.
    pub(crate) is_synchronized: bool,
    has_quit: bool,
    /// The rooms that its visitor joins once they have their name.
    pub(super) rooms_to_rejoin: Vec<RoomId>,
}

/// How far an operation that involves the linked servers has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// It is complete.
    Done,
    /// The session waits for them. Call the operation again when it resumes.
    Waiting,
}

impl Session {
    pub(crate) const fn is_gateway(&self) -> bool {
        self.gateway.is_some()
    }

    /// Whether its user has no account, and therefore gets no token.
    pub(crate) const fn is_visitor(&self) -> bool {
        self.account.is_of_visitor() && self.credentials.current.login.is_none()
    }

    /// Whether it waits for the linked servers.
    pub(crate) fn is_synchronizing(&self) -> bool {
        self.gateway.as_ref().is_some_and(|gateway| gateway.is_waiting)
    }
}

fn not_a_gateway() -> Refusal {
    (ErrorReason::Invalid, "only a gateway session can do that; start one before attaching".into())
}

impl GatewayContext<'_> {
    pub(super) fn session(&mut self, id: SessionId) -> Option<&mut GatewaySession> {
        self.chat.sessions.all.get_mut(&id)?.gateway.as_deref_mut()
    }

    /// Makes the user of an attaching session known on the linked servers. Any other kind of
    /// session is done at once.
    pub(crate) fn introduce(&mut self, id: SessionId) -> Result<Progress, Refusal> {
        let Some(session) = self.chat.sessions.all.get(&id).filter(|session| session.is_gateway())
        else {
            return Ok(Progress::Done);
        };
        let Phase::Attaching(attaching) = &session.phase else { return Ok(Progress::Done) };
        let account = session.account;
        let is_visitor = session.is_visitor();
        let nick = attaching.attach.nick.clone().unwrap_or_default();

        if let Some(profile) = self.session(id).and_then(|gateway| gateway.profile.take()) {
            self.set_profile(account, profile);
            if is_visitor {
                self.add_visitor(id);
            }
        } else if self.session(id).is_some_and(|gateway| gateway.is_synchronized) {
            return Ok(Progress::Done);
        }

        if is_visitor && self.name_visitor(id, &nick)? == Progress::Waiting {
            return Ok(Progress::Waiting);
        }

        self.update_online(account);
        self.rejoin_rooms(id)?;
        Ok(self.synchronize(id))
    }

    /// Opens all of the user's rooms in a session that has just been welcomed, if it is a gateway.
    pub(crate) fn welcomed(&mut self, id: SessionId) {
        if self.session(id).is_some() {
            self.chat.gateways.sessions.insert(id);
            let account = self.chat.sessions.account(id);
            for room in channels_of(&self.chat.state, account).collect::<Vec<_>>() {
                self.enter_room(id, room);
            }
        }
    }

    /// Waits for the linked servers, unless the session has made no request since it last did.
    fn synchronize(&mut self, id: SessionId) -> Progress {
        let Some(gateway) = self.session(id) else { return Progress::Done };
        match std::mem::replace(&mut gateway.is_synchronized, true) {
            true => Progress::Done,
            false => self.await_peers(id),
        }
    }
}

impl Gateways {
    /// Forgets a session that is ending. If its user is a visitor, they are gone.
    pub(crate) fn forget(&mut self, id: SessionId, session: &Session) {
        let Some(gateway) = &session.gateway else { return };
        self.sessions.remove(&id);
        for name in &gateway.watched {
            self.watchers.remove(&(name.clone(), id));
        }
        self.homes.disconnect(id, session.account, session.causal.barrier);
    }
}

impl RequestContext<'_> {
    pub(crate) fn start_gateway(&mut self, start: &StartGateway) -> Result<(), Refusal> {
        self.node
            .require_version(GATEWAYS_FROM)
            .map_err(|error| (ErrorReason::Forbidden, error))?;

        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            session.gateway = Some(Box::new(GatewaySession {
                device: start.device.clone(),
                fetches_history: start.fetches_history,
                profile: Some(start.profile.clone()),
                watched: Vec::new(),
                is_waiting: false,
                is_synchronized: false,
                has_quit: false,
                rooms_to_rejoin: Vec::new(),
            }));
        }
        self.done();
        Ok(())
    }

    /// The requester's session, which must be a gateway session.
    pub(crate) fn require_gateway(&mut self) -> Result<&mut GatewaySession, Refusal> {
        let session = self.chat.sessions.all.get_mut(&self.id);
        session.and_then(|session| session.gateway.as_deref_mut()).ok_or_else(not_a_gateway)
    }

    /// Responds once the linked servers have delivered the effects of the earlier requests.
    pub(crate) fn synchronize(&mut self) -> Result<(), Refusal> {
        self.require_gateway()?;
        let id = self.id;
        match self.gateway().synchronize(id) {
            Progress::Done => self.done(),
            Progress::Waiting => self.rerun_when_durable(),
        }
        Ok(())
    }

    /// Takes the requester offline, and closes the session once the linked servers know.
    pub(crate) fn quit(&mut self, reason: &str) -> Result<(), Refusal> {
        let id = self.id;
        let account = self.account();
        if !self.require_gateway()?.has_quit {
            // An account's presence is not ordered with the logs, so its messages must arrive first.
            if self.gateway().synchronize(id) == Progress::Waiting {
                self.rerun_when_durable();
                return Ok(());
            }
            self.require_gateway()?.has_quit = true;

            // All of the user's rooms see the reason.
            let state = self.state();
            let is_silenced =
                state.memberships(account).any(|room| access::is_silenced(state, room, account));
            self.gateway().quit_visitor(account, if is_silenced { "" } else { reason });
            self.chat.withdraw_presence(id, None);
            if self.gateway().await_peers(id) == Progress::Waiting {
                self.rerun_when_durable();
                return Ok(());
            }
        }

        self.gateway().announce_presence();
        self.done();
        self.chat.end_session(id, None);
        self.node.emit(Output::CloseSession(id));
        Ok(())
    }

    /// Replaces the names that the requester's session watches.
    pub(crate) fn watch_nicks(&mut self, nicks: &[String]) -> Result<(), Refusal> {
        let names: Vec<_> = nicks.iter().map(|nick| fold(nick)).collect();
        let before = std::mem::replace(&mut self.require_gateway()?.watched, names.clone());
        let watchers = &mut self.chat.gateways.watchers;
        for name in before {
            watchers.remove(&(name, self.id));
        }
        watchers.extend(names.into_iter().map(|name| (name, self.id)));
        Ok(())
    }
}
