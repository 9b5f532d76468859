//! Sessions that attach with an API token, as the HTTP API does for each request.
//!
//! Such a session can only read, post and update its user's Activity and profile. It never gets a session token,
//! which would unlock the whole account. It is unattended, and doesn't make its user appear online.
//!
//! One that takes direct messages is an event stream: it also receives every room of which the account
//! is a member, including those that it joins later.

use super::attach::Admitted;
use crate::chat::Chat;
use crate::chat::access::{Credential, Permission};
use crate::chat::features::account::api_tokens;
use crate::chat::features::cost;
use crate::chat::gate::posting_only;
use crate::chat::sessions::request::refuse::{RequestRejection, SESSION, refusal};
use crate::chat::sessions::{OpenRoom, Session, Sessions};
use crate::node::Node;
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::{Hlc, Key, Now};
use crate::wire::session::{Attach, Direct, ErrorReason};

/// Whether an attach presents an API token. A session token starts with the cluster's random ID.
pub(super) fn has_api_token(attach: &Attach) -> bool {
    api_tokens::PREFIXES.iter().any(|prefix| attach.token.starts_with(prefix.as_bytes()))
}

impl Session {
    /// Whether it attached with an API token.
    pub(crate) const fn is_api(&self) -> bool {
        self.credentials.current.api_token.is_some()
    }
}

impl Sessions {
    /// Whether a session receives messages without requesting them, or may do so once it is welcomed.
    pub(crate) fn is_listening(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| {
            session.client.direct || !session.rooms.is_empty() || !session.is_welcomed()
        })
    }

    /// Whether a session attached with an API token.
    pub(crate) fn is_api(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(Session::is_api)
    }
}

impl Chat {
    /// Authenticates an attach that presents an API token, and charges it to the account.
    pub(super) fn admit_api_client(
        &mut self,
        node: &Node,
        now: Now,
        attach: &mut Attach,
    ) -> Result<Admitted, RequestRejection> {
        let refused = |(code, reason)| refusal(SESSION, code, reason);
        let Some((account, id)) = api_tokens::open(&node.config.token_key, &attach.token) else {
            let reason = "that is not an API token of this cluster; check that it is complete";
            return Err(refusal(SESSION, ErrorReason::BadToken, reason));
        };

        // The gate refuses a token that has no login to look up.
        let login = api_tokens::check(&self.state, account, id).unwrap_or_default();
        let credential = Credential { login, api_token: Some(id), ..Credential::default() };
        let credential = self
            .admit_credential(node, node.clock.client_time_ms(now), account, credential)
            .map_err(refused)?;
        if attach.direct == Direct::Take && self.state.can_only_post(account) {
            return Err(refusal(SESSION, ErrorReason::Forbidden, posting_only()));
        }

        let cost = if attach.direct == Direct::Take { 2 * cost::READ } else { cost::LOOKUP };
        self.sessions.rates.pay_as(now.time, account, node.config.limits.session_rate, cost)?;
        attach.nick = None;
        attach.rooms = Vec::new();
        let seen = Hlc::default();
        let need = attach.cursor.clone();
        Ok(Admitted { account, credential, seen, need })
    }

    /// Opens all of its account's rooms in a session, if it is an event stream.
    pub(super) fn start_stream(&mut self, now_ms: u64, id: SessionId) {
        if self
            .sessions
            .all
            .get(&id)
            .is_some_and(|session| session.is_api() && session.client.direct)
        {
            for room in
                self.state.memberships(self.sessions.account(id)).into_iter().collect::<Vec<_>>()
            {
                self.stream_room(now_ms, id, room);
            }
        }
    }

    /// Opens a room in an account's event streams, if the account has become a member.
    pub(crate) fn extend_streams(&mut self, now: Now, account: AccountId, room: RoomId) {
        if !self.state.is_member(room, account) {
            return;
        }

        let sessions = &self.sessions;
        let lacks_room = |id: &SessionId| {
            let session = sessions.all.get(id);
            session.is_some_and(|session| {
                session.is_api() && session.is_welcomed() && !session.rooms.contains_key(&room)
            })
        };
        for id in sessions.taking_direct(account).filter(lacks_room).collect::<Vec<_>>() {
            self.stream_room(now.wall_ms, id, room);
        }
    }

    /// Opens one of its user's rooms in a session, and returns whether they can watch it.
    pub(crate) fn stream_room(&mut self, now_ms: u64, id: SessionId, room: RoomId) -> bool {
        let account = self.sessions.account(id);
        let can_watch = self.check_access(now_ms, account, room, Permission::Watch).is_ok();
        if can_watch {
            let name = self.state.name(room).unwrap_or_default().to_owned();
            // Leaving closes the room only in sessions that opened it earlier.
            let since = self
                .state
                .membership(room, account)
                .map_or_else(Hlc::default, |membership| membership.0.hlc);
            self.enter_room(id, room, OpenRoom { name, since, newest: Key::MIN });
        }
        can_watch
    }
}
