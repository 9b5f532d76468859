//! The methods about rooms and direct conversations.

use std::collections::BTreeSet;

use chatty_core::chat::features::apps::{AppRoomChange, ChangeAppRoom, CreateAppRoom};
use chatty_core::chat::features::{Close, LegacyRequest as _, ListRooms, Open, Topic, Who};
use chatty_core::id::AccountId;
use chatty_core::session::{CloseMode, Item, Mode, RoomInfo, Target};
use serde::Serialize;
use serde_json::{Value, json};

use super::super::call::{Call, inspect};
use super::content::Content;
use super::ids::{self, encode, find_channel, team_id, user_id};
use super::{ApiError, Arguments, Outcome, SlackError, users};

const PAGE_MAX: u32 = 1000;
/// The most users that one call adds to a room, as in Slack.
const INVITED_MAX: usize = 100;

/// Slack's conversation. A field for which chatty has nothing keeps its default.
#[derive(Default, Serialize)]
struct Channel {
    id: String,
    created: u64,
    updated: u64,
    is_channel: bool,
    is_group: bool,
    is_im: bool,
    is_mpim: bool,
    is_private: bool,
    is_archived: bool,
    is_shared: bool,
    is_org_shared: bool,
    is_ext_shared: bool,
    context_team_id: String,
    #[serde(flatten)]
    room: Option<Room>,
    /// The other user of a direct conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    user: Option<String>,
}

#[derive(Default, Serialize)]
struct Room {
    name: String,
    name_normalized: String,
    previous_names: Vec<String>,
    creator: String,
    is_general: bool,
    is_member: bool,
    is_pending_ext_shared: bool,
    unlinked: u32,
    num_members: u32,
    shared_team_ids: Vec<String>,
    topic: Description,
    purpose: Description,
}

#[derive(Default, Serialize)]
struct Description {
    value: String,
    creator: String,
    last_set: u64,
}

impl Channel {
    fn direct(call: &Call, user: AccountId) -> Self {
        Self {
            id: encode('D', user.bits()),
            is_im: true,
            is_private: true,
            context_team_id: team_id(call),
            user: Some(user_id(user)),
            ..Self::default()
        }
    }

    async fn rooms(call: &Call, rooms: Vec<RoomInfo>) -> Result<Vec<Self>, ApiError> {
        let app = call.account();
        let team = team_id(call);
        inspect(&call.gateway, move |replica| {
            let joined: BTreeSet<_> = replica.memberships(app).into_iter().collect();
            let object = |info: RoomInfo| {
                let history = replica.room_milestones(info.id);
                let room = Room {
                    name_normalized: info.name.clone(),
                    name: info.name,
                    creator: history.founder.map(user_id).unwrap_or_default(),
                    is_member: joined.contains(&info.id),
                    num_members: info.participants,
                    shared_team_ids: vec![team.clone()],
                    topic: Description {
                        value: info.topic,
                        creator: String::new(),
                        last_set: history.topic_ms / 1000,
                    },
                    ..Room::default()
                };

                Self {
                    id: encode('C', info.id.bits()),
                    created: history.created_ms / 1000,
                    updated: history.created_ms.max(history.topic_ms),
                    is_channel: true,
                    is_mpim: info.id.is_conversation(),
                    is_private: replica.is_private_room(info.id),
                    is_archived: history.is_archived,
                    context_team_id: team.clone(),
                    room: Some(room),
                    ..Self::default()
                }
            };
            rooms.into_iter().map(object).collect()
        })
        .await
    }

    const fn kind(&self) -> &'static str {
        match self {
            Self { is_im: true, .. } => "im",
            Self { is_mpim: true, .. } => "mpim",
            Self { is_private: true, .. } => "private_channel",
            _ => "public_channel",
        }
    }
}

/// A page of a list. Its cursor is the ID of its last entry.
pub(super) fn page(name: &str, mut all: Vec<Value>, arguments: &Arguments) -> Value {
    let id = |entry: &Value| {
        entry.as_str().or_else(|| entry["id"].as_str()).unwrap_or_default().to_owned()
    };
    let after = arguments.text("cursor").unwrap_or_default();
    let limit = arguments.limit(PAGE_MAX) as usize;
    all.retain(|entry| id(entry) > after);
    all.sort_by_cached_key(id);
    let next = if all.len() > limit { id(&all[limit - 1]) } else { String::new() };
    all.truncate(limit);
    json!({ name: all, "response_metadata": { "next_cursor": next } })
}

pub(super) async fn list(call: &mut Call, arguments: &Arguments, is_own: bool) -> Outcome {
    let app = call.account();
    let types = Some(arguments.items("types")).filter(|types| !types.is_empty());
    let types = types.unwrap_or_else(|| vec!["public_channel".into()]);
    let items = call.request(|request| ListRooms { request }.into()).await?;
    let rooms = items
        .into_iter()
        .flat_map(|item| if let Item::Rooms(list) = item { list.rooms } else { Vec::new() });
    let mut all = Channel::rooms(call, rooms.collect()).await?;
    let users = inspect(&call.gateway, move |replica| replica.correspondents(app)).await?;
    all.extend(
        users
            .into_iter()
            .filter(|(user, _)| *user != app)
            .map(|(user, _)| Channel::direct(call, user)),
    );

    all.retain(|channel| {
        types.iter().any(|wanted| wanted == channel.kind())
            && (!is_own || channel.room.as_ref().is_none_or(|room| room.is_member))
            && !(channel.is_archived && arguments.flag("exclude_archived"))
    });
    Ok(page("channels", all.iter().map(|channel| json!(channel)).collect(), arguments))
}

pub(super) async fn info(call: &mut Call, channel: &str) -> Outcome {
    let conversation = find_channel(call, channel).await?;
    if let Target::Account(user) = conversation.target {
        return Ok(json!({ "channel": Channel::direct(call, user) }));
    }
    let room = call.find_room(&conversation.name).await?;
    Ok(json!({ "channel": Channel::rooms(call, vec![room]).await?.pop() }))
}

pub(super) async fn members(call: &mut Call, arguments: &Arguments) -> Outcome {
    let members = match find_channel(call, &arguments.required("channel")?).await?.target {
        Target::Account(user) => vec![call.account(), user],
        target => {
            let room = target.room_name().unwrap_or_default().to_owned();
            let items = call.request(|request| Who { request, room }.into()).await?;
            let users = items.into_iter().flat_map(|item| {
                if let Item::Participants(list) = item { list.people } else { Vec::new() }
            });
            users.filter(|user| user.member).map(|user| user.account).collect()
        }
    };
    Ok(page("members", members.into_iter().map(|user| user_id(user).into()).collect(), arguments))
}

pub(super) async fn open(call: &mut Call, arguments: &Arguments) -> Outcome {
    match &arguments.items("users")[..] {
        [] => info(call, &arguments.required("channel")?).await,
        [user] => {
            let user = users::find(call, ids::account(user)?).await?.account;
            Ok(json!({ "channel": Channel::direct(call, user) }))
        }
        _ => Err(SlackError::new("too_many_users", "an app can open a conversation with one user")),
    }
}

/// The room in the argument `channel`, as requests refer to it.
async fn room(call: &mut Call, arguments: &Arguments) -> Result<String, SlackError> {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let room = conversation.target.room_name().map(str::to_owned);
    room.ok_or_else(|| {
        SlackError::new("method_not_supported_for_channel_type", "that is not a room")
    })
}

pub(super) async fn join(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room(call, arguments).await?;
    let mid = call.new_mid()?;
    let items = call
        .request(|request| Open { request, room, last: 0, mode: Mode::Join }.with_mid(request, mid))
        .await?;
    call.level_after(items).await;
    info(call, &arguments.required("channel")?).await
}

pub(super) async fn leave(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room(call, arguments).await?;
    let mid = call.new_mid()?;
    let items = call
        .request(|request| Close { request, room, mode: CloseMode::Leave }.with_mid(request, mid))
        .await?;
    call.level_after(items).await;
    Ok(json!({}))
}

pub(super) async fn set_topic(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room(call, arguments).await?;
    let text = match arguments.text("topic") {
        Some(topic) => Content::of(call, &json!({ "text": topic })).await?.text,
        None => String::new(),
    };
    let mid = call.new_mid()?;
    let set = call
        .request(|request| Topic { request, room, text: Some(text) }.with_mid(request, mid))
        .await;
    call.level_after(
        set.map_err(|error| SlackError::from(error).renamed("invalid_arguments", "too_long"))?,
    )
    .await;
    info(call, &arguments.required("channel")?).await
}

pub(super) async fn create(call: &mut Call, arguments: &Arguments) -> Outcome {
    let name = arguments.required("name")?;
    let created = call.change(CreateAppRoom::new(name.clone(), arguments.flag("is_private"))).await;
    created
        .map_err(|error| SlackError::from(error).renamed("invalid_arguments", "invalid_name"))?;
    let room = call.find_room(&name).await?;
    Ok(json!({ "channel": Channel::rooms(call, vec![room]).await?.pop() }))
}

pub(super) async fn invite(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.required("channel")?;
    let room = find_channel(call, &channel).await?.id;
    let users = arguments
        .items("users")
        .iter()
        .map(|user| ids::account(user))
        .collect::<Result<Vec<_>, _>>()?;
    if !(1..=INVITED_MAX).contains(&users.len()) {
        let code = if users.is_empty() { "no_user" } else { "too_many_users" };
        return Err(SlackError::new(code, format!("name 1 to {INVITED_MAX} users")));
    }

    // As in Slack, nobody is added unless everyone can be. Those who are in the room already don't keep the others out.
    let mut newcomers = Vec::new();
    let mut already_in = None;
    for user in users {
        let check = ChangeAppRoom::new(room, AppRoomChange::CheckUser(user));
        match call.change(check).await.map_err(SlackError::from) {
            Ok(_) => newcomers.push(user),
            Err(error) if error.0.code == "already_in_channel" => already_in = Some(error),
            Err(error) => return Err(error),
        }
    }

    if let Some(error) = already_in.filter(|_| newcomers.is_empty()) {
        return Err(error);
    }

    for user in newcomers {
        call.change(ChangeAppRoom::new(room, AppRoomChange::Add(user))).await?;
    }
    info(call, &channel).await
}
