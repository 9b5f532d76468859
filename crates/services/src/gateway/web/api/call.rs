//! An authenticated request: its session, and the lookups that handlers share.

use std::net::IpAddr;
use std::time::Duration;

use chatty_core::chat::features::account::api_tokens::PREFIXES;
use chatty_core::chat::features::durability::ChangeStatus;
use chatty_core::chat::features::room::naming::FindRoom;
use chatty_core::chat::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_core::chat::features::{Feature, Query, Response, Who};
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RequestId, RoomId};
use chatty_core::replica::Replica;
use chatty_core::session::{
    Attach, CLIENT_MINOR, Direct, ErrorReason, Item, Level, Line, Page, Request, RoomInfo, Target,
    Welcome, by_id,
};
use chatty_core::types::message::MessageRef;
use chatty_core::types::vector::Vector;
use chatty_runtime::gateway::local::{LocalSession, Rejection};
use chatty_runtime::system::random;
use hyper::header::AUTHORIZATION;
use hyper::http::request::Parts;
use tokio::time::{Instant, timeout};

use super::error::ApiError;
use super::parameters::{Account, MessageId};
use super::route::PathValues;
use crate::gateway::web::WebGateway;
use crate::gateway::web::deadline::Deadline;

/// How long the core may take for one response.
const RESPONSE_LIMIT: Duration = Duration::from_secs(10);

pub(super) struct Call {
    pub(super) gateway: WebGateway,
    pub(super) head: Parts,
    pub(super) from: IpAddr,
    pub(super) deadline: Deadline,
    pub(super) session: LocalSession,
    pub(super) welcome: Welcome,
    welcomed: Instant,
    path: PathValues,
}

/// A room or a direct conversation that the caller may know of.
pub(super) struct Conversation {
    pub(super) id: RoomId,
    /// The room's name, or `@` and the other user's.
    pub(super) name: String,
    pub(super) target: Target,
}

async fn in_time<T>(response: impl Future<Output = Result<T, Rejection>>) -> Result<T, Rejection> {
    let reason =
        "the server did not respond in time, and a change may still take effect; try again";
    timeout(RESPONSE_LIMIT, response).await.unwrap_or_else(|_| Err(Rejection::unavailable(reason)))
}

fn bearer_token(head: &Parts) -> Result<Vec<u8>, ApiError> {
    let value = head.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    match value.and_then(|value| value.split_once(' ')).map(|(scheme, rest)| (scheme, rest.trim()))
    {
        Some((scheme, token))
            if scheme.eq_ignore_ascii_case("bearer")
                && PREFIXES.iter().any(|prefix| token.starts_with(prefix)) =>
        {
            Ok(token.into())
        }
        _ => Err(ApiError::because(
            ErrorReason::BadToken,
            "send `Authorization: Bearer TOKEN`, with a token from `chatty token create`",
        )),
    }
}

/// Attaches a session with the request's token. With a cursor, it receives the events after that.
pub(super) async fn attach(
    gateway: &WebGateway,
    head: &Parts,
    from: IpAddr,
    cursor: Option<Vector>,
) -> Result<(LocalSession, Welcome), ApiError> {
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: bearer_token(head)?,
        nick: None,
        direct: if cursor.is_some() { Direct::Take } else { Direct::Ignore },
        cursor: cursor.unwrap_or_default(),
        rooms: Vec::new(),
    };
    let attached = async {
        let mut session = LocalSession::open(&gateway.0.sessions, from).await?;
        let welcome = session.attach(attach).await?;
        Ok((session, welcome))
    };
    Ok(in_time(attached).await?)
}

/// Reads from the replica, outside any session.
pub(super) async fn inspect<T: Send + 'static>(
    gateway: &WebGateway,
    read: impl FnOnce(&Replica) -> T + Send + 'static,
) -> Result<T, ApiError> {
    let found = gateway.0.inbox.request(|replica, _| read(replica)).await;
    found.ok_or_else(|| ApiError::unavailable("the server is stopping; try another one"))
}

/// The response among the items that answer a request of type `R`.
pub(super) fn response_to<R: Query>(items: &[Item]) -> Result<R::Response, ApiError> {
    R::response_among(items).ok_or_else(ApiError::unexpected)
}

impl Call {
    pub(super) async fn open(
        gateway: WebGateway,
        head: Parts,
        path: PathValues,
        from: IpAddr,
        deadline: Deadline,
    ) -> Result<Self, ApiError> {
        let (session, welcome) = attach(&gateway, &head, from, None).await?;

        Ok(Self { gateway, head, from, deadline, session, welcome, welcomed: Instant::now(), path })
    }

    pub(super) const fn account(&self) -> AccountId {
        self.welcome.account
    }

    /// The value of a placeholder in the route's path.
    pub(super) fn path_value(&self, name: &str) -> String {
        self.path.get(name).cloned().unwrap_or_default()
    }

    /// The cluster's time, in Unix milliseconds.
    pub(super) fn now_ms(&self) -> u64 {
        self.welcome.clock_ms + u64::try_from(self.welcomed.elapsed().as_millis()).unwrap_or(0)
    }

    /// An ID for a new message or change.
    pub(super) fn new_mid(&self) -> Result<Mid, Rejection> {
        let random =
            random::bits128().map_err(|error| Rejection::unavailable(error.to_string()))?;
        Ok(Mid::at(self.now_ms(), random))
    }

    pub(super) async fn request(
        &mut self,
        request: impl FnOnce(RequestId) -> Request,
    ) -> Result<Vec<Item>, Rejection> {
        in_time(self.session.call(request)).await
    }

    pub(super) async fn feature(&mut self, feature: impl Feature) -> Result<Vec<Item>, Rejection> {
        self.feature_as(self.new_mid()?, feature).await
    }

    /// Like [`Self::feature`], with the ID of its change or its message.
    pub(super) async fn feature_as(
        &mut self,
        mid: Mid,
        feature: impl Feature,
    ) -> Result<Vec<Item>, Rejection> {
        in_time(self.session.call_feature(mid, &feature)).await
    }

    /// Sends a request, and returns the response that it declares.
    pub(super) async fn query<R: Query>(&mut self, request: R) -> Result<R::Response, ApiError> {
        response_to::<R>(&self.feature(request).await?)
    }

    /// Makes a change, and waits until it is replicated or overdue.
    pub(super) async fn change(&mut self, feature: impl Feature) -> Result<Level, ApiError> {
        let items = self.feature(feature).await?;
        Ok(self.level_after(items).await)
    }

    /// Waits for the level of the change that has these items as its response.
    pub(super) async fn level_after(&mut self, mut items: Vec<Item>) -> Level {
        loop {
            let Some(status) = items.iter().rev().find_map(ChangeStatus::from_item) else {
                return Level::Replicated;
            };
            if let Some(level) = status.level {
                return level;
            }
            let Ok(item) = in_time(self.session.next()).await else { return Level::Stored };
            items.push(item);
        }
    }

    /// Looks up a room. A hidden one gets the same error as a missing one.
    pub(super) async fn find_room(&mut self, name: &str) -> Result<RoomInfo, ApiError> {
        match self.feature(FindRoom { name: name.to_owned() }).await {
            Ok(items) => {
                response_to::<FindRoom>(&items)?.rooms.pop().ok_or_else(ApiError::unexpected)
            }
            Err(Rejection { cause: ErrorReason::NoSuchRoom | ErrorReason::Invalid, .. }) => {
                let reason = "there is no such room, or it is private and you are not a member";
                Err(ApiError::because(ErrorReason::NoSuchRoom, reason))
            }
            Err(rejection) => Err(rejection.into()),
        }
    }

    /// Looks up a room, or a user after an `@`.
    pub(super) async fn find_conversation(&mut self, name: &str) -> Result<Conversation, ApiError> {
        if !name.starts_with('@') {
            let RoomInfo { id, name, .. } = self.find_room(name).await?;
            return Ok(Conversation { id, target: Target::Room(by_id(id, &name)), name });
        }

        let found = self.request(|request| Who { request, room: name.to_owned() }.into()).await;
        let user = match found.map(|mut items| items.pop()) {
            Ok(Some(Item::Participants(mut list))) => list.people.pop(),
            Ok(_) => None,
            Err(Rejection { cause: ErrorReason::Invalid, .. }) => None,
            Err(rejection) => return Err(rejection.into()),
        };
        let user = user
            .ok_or_else(|| ApiError::because(ErrorReason::NoSuchPerson, "there is no such user"))?;
        Ok(Conversation {
            id: RoomId::direct(self.account(), user.account),
            name: format!("@{}", user.nick),
            target: Target::Account(user.account),
        })
    }

    /// The conversation in the path.
    pub(super) async fn conversation(&mut self) -> Result<Conversation, ApiError> {
        self.find_conversation(&self.path_value("room")).await
    }

    /// Reads some of a conversation's messages.
    pub(super) async fn select(
        &mut self,
        conversation: &Conversation,
        selection: Selection,
    ) -> Result<Page, ApiError> {
        response_to::<ReadMessages>(&self.select_items(conversation, selection).await?)
    }

    /// Like [`Self::select`], with the updates that precede the page.
    pub(super) async fn select_items(
        &mut self,
        conversation: &Conversation,
        selection: Selection,
    ) -> Result<Vec<Item>, ApiError> {
        match self.feature(ReadMessages::new(conversation.id, selection)).await {
            // A direct conversation doesn't exist before its first message.
            Err(Rejection { cause: ErrorReason::NoSuchRoom, .. })
                if conversation.target.room_name().is_none() =>
            {
                let empty = Page {
                    request: RequestId(0),
                    lines: Vec::new(),
                    more: false,
                    complete: true,
                    unreachable: Vec::new(),
                };
                Ok(vec![Item::Page(empty)])
            }
            items => Ok(items?),
        }
    }

    pub(super) async fn find_message(
        &mut self,
        conversation: &Conversation,
        MessageId(mid): MessageId,
        author: Option<Account>,
    ) -> Result<(Identity, Line), ApiError> {
        let selection = match author {
            Some(Account(author)) => Selection::These(vec![MessageRef::new(author, mid)]),
            None => Selection::WithId(mid),
        };
        let mut messages = self.select(conversation, selection).await?.lines;
        if messages.len() > 1 {
            let reason = "several messages have this ID; add the account ID of the one's author";
            return Err(ApiError::because(ErrorReason::Conflict, reason));
        }

        let reason = "there is no such message, or it was deleted";
        let found = messages.pop().and_then(|message| Some((message.identity()?, message)));
        found.ok_or_else(|| ApiError::not_found("no-such-message", reason))
    }

    /// The message in the path.
    pub(super) async fn message(
        &mut self,
        author: Option<Account>,
    ) -> Result<(Conversation, Identity, Line), ApiError> {
        let mid = MessageId::try_from(self.path_value("mid")).map_err(ApiError::invalid)?;
        let conversation = self.conversation().await?;
        let (identity, message) = self.find_message(&conversation, mid, author).await?;
        Ok((conversation, identity, message))
    }
}
