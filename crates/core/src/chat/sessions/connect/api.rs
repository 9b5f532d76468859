//! Sessions that attach with an API token, as the HTTP API does for each request.
//!
//! Such an *API session* can only read, post and update its user's Activity and profile. It never
//! gets a session token, which would unlock the whole account. It doesn't make its user appear
//! online, and it is *unattended*: what it receives still counts as unread.
//!
//! An API session whose attach asks for direct messages is an *event stream*. The server also opens
//! every room of which the account is a member in that session, including those that it joins
//! later.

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

/// What opening an event stream costs in the account's rate limit.
const STREAM_COST: u64 = 2 * cost::READ;

/// Whether an attach presents an API token, which is recognized by its fixed prefix. A session
/// token starts with the cluster's random ID instead.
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
    /// Whether a session receives messages without requesting them, because it takes direct
    /// messages or has a room open. A session that is not welcomed yet counts too, as it may be
    /// about to.
    pub(crate) fn is_listening(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(|session| {
            session.client.direct || !session.rooms.is_empty() || !session.is_welcomed()
        })
    }

    /// An account's event streams that don't have a room open.
    pub(crate) fn streams_without(
        &self,
        account: AccountId,
        room: RoomId,
    ) -> impl Iterator<Item = SessionId> + '_ {
        self.taking_direct(account).filter(move |id| {
            self.all.get(id).is_some_and(|session| {
                session.is_api() && session.is_welcomed() && !session.rooms.contains_key(&room)
            })
        })
    }

    /// The rooms that an event stream has open. Returns `None` for any other session.
    #[cfg(any(test, feature = "kit"))]
    pub(crate) fn streamed_rooms(&self, id: SessionId) -> Option<Vec<RoomId>> {
        let session = self.all.get(&id)?;
        let is_stream = session.is_api() && session.client.direct && session.gateway.is_none();
        (is_stream && session.is_live() && session.is_welcomed())
            .then(|| session.rooms.keys().copied().collect())
    }

    /// Whether a session attached with an API token.
    pub(crate) fn is_api(&self, id: SessionId) -> bool {
        self.all.get(&id).is_some_and(Session::is_api)
    }
}

impl Chat {
    /// Authenticates an attach that presents an API token, and charges it to the account's rate
    /// limit. Removes the nickname and the rooms from `attach`, so that they are ignored.
    pub(super) fn admit_api_client(
        &mut self,
        node: &Node,
        now: Now,
        attach: &mut Attach,
    ) -> Result<Admitted, RequestRejection> {
        let Some((account, token_id)) = api_tokens::open(&node.config.token_key, &attach.token)
        else {
            let reason = "that is not an API token of this cluster; check that it is complete";
            return Err(refusal(SESSION, ErrorReason::BadToken, reason));
        };

        // `check` finds the login that created the token. Its error can be ignored here, because
        // `admit_credential` checks the token again and refuses it.
        let login = api_tokens::check(&self.state, account, token_id).unwrap_or_default();
        let presented = Credential { login, api_token: Some(token_id), ..Credential::default() };
        let now_ms = node.clock.client_time_ms(now);
        let credential = self
            .admit_credential(node, now_ms, account, presented)
            .map_err(|(code, reason)| refusal(SESSION, code, reason))?;

        let is_stream = attach.direct == Direct::Take;
        if is_stream && self.state.can_only_post(account) {
            return Err(refusal(SESSION, ErrorReason::Forbidden, posting_only()));
        }

        let cost = if is_stream { STREAM_COST } else { cost::LOOKUP };
        self.sessions.rates.pay_as(now.time, account, node.config.limits.session_rate, cost)?;

        attach.nick = None;
        attach.rooms = Vec::new();

        // Unlike a session token, an API token doesn't record what its client has seen. Only the
        // cursor says so.
        Ok(Admitted { account, credential, seen: Hlc::default(), need: attach.cursor.clone() })
    }

    /// If a session is an event stream, opens all of its account's rooms in it.
    pub(super) fn start_stream(&mut self, now: Now, now_ms: u64, id: SessionId) {
        let session = self.sessions.all.get(&id);
        let is_stream = session.is_some_and(|session| session.is_api() && session.client.direct);
        if !is_stream {
            return;
        }

        let account = self.sessions.account(id);
        let rooms: Vec<RoomId> = self.state.memberships(account).collect();
        for room in rooms {
            self.stream_room_or_wait(now, now_ms, id, room);
        }
    }

    /// Opens a room in an account's event streams, if the account has become a member.
    pub(crate) fn extend_streams(&mut self, now: Now, account: AccountId, room: RoomId) {
        if !self.state.is_member(room, account) {
            return;
        }

        let streams: Vec<SessionId> = self.sessions.streams_without(account, room).collect();
        for id in streams {
            self.stream_room(now.wall_ms, id, room);
        }
    }

    /// Opens a room in a session without a request from its client. Returns `false`, and opens
    /// nothing, if the session's user may not watch the room.
    pub(crate) fn stream_room(&mut self, now_ms: u64, id: SessionId, room: RoomId) -> bool {
        let account = self.sessions.account(id);
        if self.check_access(now_ms, account, room, Permission::Watch).is_err() {
            return false;
        }

        let name = self.state.name(room).unwrap_or_default().to_owned();
        // The room counts as open since the user joined it. A leave closes the room only in
        // sessions that opened it earlier, so any leave after that join closes it here.
        let since = match self.state.membership(room, account) {
            Some((key, _)) => key.hlc,
            None => Hlc::default(),
        };
        self.enter_room(id, room, OpenRoom { name, since, newest: Key::MIN });
        true
    }
}
