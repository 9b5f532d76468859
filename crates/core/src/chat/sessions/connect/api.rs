//! Sessions that attach with an API token, as the HTTP API does for each request.
//!
//! Such a session can only read, post and update its user's Activity and profile. It never gets a
//! session token, which would unlock the whole account. It is unattended, and doesn't make its user
//! appear online.
//!
//! An API session that takes direct messages is an *event stream*. It also receives every room of
//! which the account is a member, including those that it joins later.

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
    /// Whether this session attached with an API token.
    pub(crate) const fn is_api(&self) -> bool {
        self.credentials.current.api_token.is_some()
    }
}

impl Sessions {
    /// Whether a session receives messages without requesting them, or may do so once it is
    /// welcomed.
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
        let now_ms = node.clock.client_time_ms(now);
        let credential =
            self.admit_credential(node, now_ms, account, credential).map_err(refused)?;

        let is_stream = attach.direct == Direct::Take;
        if is_stream && self.state.can_only_post(account) {
            return Err(refusal(SESSION, ErrorReason::Forbidden, posting_only()));
        }

        let cost = if is_stream { 2 * cost::READ } else { cost::LOOKUP };
        self.sessions.rates.pay_as(now.time, account, node.config.limits.session_rate, cost)?;

        attach.nick = None;
        attach.rooms = Vec::new();
        let seen = Hlc::default();
        let need = attach.cursor.clone();
        Ok(Admitted { account, credential, seen, need })
    }

    /// Opens all of its account's rooms in a session, if it is an event stream.
    pub(super) fn start_stream(&mut self, now_ms: u64, id: SessionId) {
        let session = self.sessions.all.get(&id);
        let is_stream = session.is_some_and(|session| session.is_api() && session.client.direct);
        if !is_stream {
            return;
        }

        let account = self.sessions.account(id);
        let rooms: Vec<RoomId> = self.state.memberships(account).collect();
        for room in rooms {
            self.stream_room(now_ms, id, room);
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
        let streams: Vec<SessionId> = sessions.taking_direct(account).filter(lacks_room).collect();
        for id in streams {
            self.stream_room(now.wall_ms, id, room);
        }
    }

    /// Opens one of its user's rooms in a session, and returns whether they can watch it.
    pub(crate) fn stream_room(&mut self, now_ms: u64, id: SessionId, room: RoomId) -> bool {
        let account = self.sessions.account(id);
        if self.check_access(now_ms, account, room, Permission::Watch).is_err() {
            return false;
        }

        let name = self.state.name(room).unwrap_or_default().to_owned();
        // Leaving closes the room only in sessions that opened it earlier.
        let since = match self.state.membership(room, account) {
            Some((key, _)) => key.hlc,
            None => Hlc::default(),
        };
        self.enter_room(id, room, OpenRoom { name, since, newest: Key::MIN });
        true
    }
}
