//! The account, its conversations and their members.

use std::collections::BTreeSet;

use chatty_core::chat::features::LegacyRequest as _;
use chatty_core::chat::features::{Close, ListRooms, Open, Who};
use chatty_core::session::Level;
use chatty_core::session::{CloseMode, ErrorReason, Item, Mode, RoomInfo, by_id};
use schemars::JsonSchema;
use serde::Serialize;

use super::call::{Call, inspect};
use super::error::ApiError;
use super::input::{Json, NoQuery};

/// The token's account.
#[derive(Serialize, JsonSchema)]
pub(super) struct Me {
    account: String,
    nick: String,
    /// The server that answered.
    server: String,
}

pub(super) async fn me(call: Call, _: NoQuery, (): ()) -> Result<Json<Me>, ApiError> {
    let account = call.account().to_string();
    let server = call.welcome.server.to_string();
    Ok(Json(Me { account, nick: call.welcome.nick, server }))
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Rooms {
    /// The rooms that you can see, by name.
    rooms: Vec<Room>,
}

#[derive(Serialize, JsonSchema)]
struct Room {
    /// Its name.
    room: String,
    topic: String,
    participants: u32,
    messages: u64,
    /// Whether you are a member.
    joined: bool,
}

pub(super) async fn list(mut call: Call, _: NoQuery, (): ()) -> Result<Json<Rooms>, ApiError> {
    let items = call.request(|request| ListRooms { request }.into()).await?;
    let account = call.account();
    let joined = inspect(&call.gateway, move |replica| replica.memberships(account)).await?;
    let joined: BTreeSet<_> = joined.into_iter().collect();
    let rooms = items
        .into_iter()
        .flat_map(|item| if let Item::Rooms(list) = item { list.rooms } else { Vec::new() })
        .map(|RoomInfo { id, name, topic, participants, messages, .. }| Room {
            room: name,
            topic,
            participants,
            messages,
            joined: joined.contains(&id),
        });
    Ok(Json(Rooms { rooms: rooms.collect() }))
}

#[derive(Serialize, JsonSchema)]
pub(super) struct DirectConversations {
    conversations: Vec<DirectConversation>,
}

#[derive(Serialize, JsonSchema)]
struct DirectConversation {
    /// `@` and the other user's name.
    room: String,
    /// The other user's account ID.
    account: String,
}

pub(super) async fn direct_conversations(
    call: Call,
    _: NoQuery,
    (): (),
) -> Result<Json<DirectConversations>, ApiError> {
    let account = call.account();
    let mut users = inspect(&call.gateway, move |replica| replica.correspondents(account)).await?;
    users.sort_by(|a, b| a.1.cmp(&b.1));
    let conversations = users.into_iter().map(|(account, nick)| DirectConversation {
        room: format!("@{nick}"),
        account: account.to_string(),
    });
    Ok(Json(DirectConversations { conversations: conversations.collect() }))
}

/// A reference to the room in the path. It must exist, so that a typo doesn't create a room.
async fn room(call: &mut Call) -> Result<String, ApiError> {
    let room = call.find_room(&call.path_value("room")).await?;
    Ok(by_id(room.id, &room.name))
}

pub(super) async fn join(mut call: Call, _: NoQuery, (): ()) -> Result<Level, ApiError> {
    let room = room(&mut call).await?;
    let mid = call.new_mid()?;
    let items = call
        .request(|request| Open { request, room, last: 0, mode: Mode::Join }.with_mid(request, mid))
        .await?;
    Ok(call.level_after(items).await)
}

pub(super) async fn leave(mut call: Call, _: NoQuery, (): ()) -> Result<Level, ApiError> {
    let room = room(&mut call).await?;
    let mid = call.new_mid()?;
    match call
        .request(|request| Close { request, room, mode: CloseMode::Leave }.with_mid(request, mid))
        .await
    {
        Err(rejection) if rejection.cause != ErrorReason::NotIn => Err(rejection.into()),
        items => Ok(call.level_after(items.unwrap_or_default()).await),
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Members {
    members: Vec<Member>,
}

#[derive(Serialize, JsonSchema)]
struct Member {
    nick: String,
    account: String,
    /// `member`, `op` or `founder`.
    rank: String,
    /// False for a user who is only watching.
    member: bool,
    /// Whether none of the user's clients has the room open.
    away: bool,
}

pub(super) async fn members(mut call: Call, _: NoQuery, (): ()) -> Result<Json<Members>, ApiError> {
    let room = room(&mut call).await?;
    let items = call.request(|request| Who { request, room }.into()).await?;
    let members = items
        .into_iter()
        .flat_map(|item| if let Item::Participants(list) = item { list.people } else { Vec::new() })
        .map(|user| Member {
            nick: user.nick,
            account: user.account.to_string(),
            rank: user.rank.to_string(),
            member: user.member,
            away: user.servers.is_empty(),
        });
    Ok(Json(Members { members: members.collect() }))
}
