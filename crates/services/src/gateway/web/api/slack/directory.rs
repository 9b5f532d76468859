//! The methods about the chat, its users and its conversations.

use std::collections::BTreeSet;

use chatty_core::chat::features::profiles::{
    GetProfiles, PROFILES_MAX, PeoplePage, ProfileList, SearchPeople, UserProfile,
};
use chatty_core::chat::features::{LegacyRequest as _, ListRooms, Open, Who};
use chatty_core::id::AccountId;
use chatty_core::session::{Item, Mode, RoomInfo, Target};
use serde_json::{Value, json};

use super::super::call::{Call, inspect, updates};
use super::super::parameters::UserPosition;
use super::ids::{self, encode, find_channel, team_id, user_id};
use super::{ApiError, Arguments, Client, Outcome, SlackError};

const PAGE_MAX: u32 = 1000;

pub(super) fn identity(client: &Client, call: &Call) -> Value {
    let app = call.account();
    json!({
        "url": format!("{}/", client.origin), "team": "chatty", "team_id": team_id(call), "user": call.welcome.nick,
        "user_id": user_id(app), "bot_id": encode('B', app.bits()), "is_enterprise_install": false,
    })
}

pub(super) async fn team(client: &Client, call: &Call) -> Outcome {
    let name = inspect(&call.gateway, |replica| replica.chat_name())
        .await?
        .unwrap_or_else(|| "chatty".into());
    Ok(
        json!({ "team": { "id": team_id(call), "name": name, "domain": "chatty", "url": format!("{}/", client.origin) } }),
    )
}

fn user_object(call: &Call, user: UserProfile) -> Value {
    let real_name = if user.name.is_empty() { &user.nick } else { &user.name };
    json!({
        "id": user_id(user.account), "team_id": team_id(call), "name": user.nick, "real_name": real_name,
        "deleted": user.is_deleted, "is_bot": user.account.is_bot(), "tz": user.time_zone,
        "profile": { "display_name": user.nick, "real_name": real_name, "title": user.title },
    })
}

async fn profile(call: &mut Call, id: &str) -> Result<UserProfile, SlackError> {
    let missing = || SlackError::new("user_not_found", "there is no such user");
    let account = ids::decode('U', id).map(AccountId::new).ok_or_else(missing)?;
    let response = call.feature(GetProfiles::new(vec![account], Vec::new())).await?;
    updates(&response).find_map(|mut list: ProfileList| list.profiles.pop()).ok_or_else(missing)
}

pub(super) async fn user(call: &mut Call, arguments: &Arguments) -> Outcome {
    let profile = profile(call, &arguments.required("user")?).await?;
    Ok(json!({ "user": user_object(call, profile) }))
}

fn invalid_cursor<E>(_: E) -> SlackError {
    SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page")
}

pub(super) async fn users(call: &mut Call, arguments: &Arguments) -> Outcome {
    let after =
        arguments.text("cursor").map(UserPosition::try_from).transpose().map_err(invalid_cursor)?;
    let search = SearchPeople::new(
        String::new(),
        after.map(|it| it.0),
        arguments.limit(PROFILES_MAX as u32),
    );
    let page: PeoplePage =
        updates(&call.feature(search).await?).next().ok_or_else(ApiError::unexpected)?;
    let members = Vec::from_iter(page.profiles.into_iter().map(|user| user_object(call, user)));
    let next = page.next.map(|next| UserPosition(next).to_string()).unwrap_or_default();
    Ok(json!({ "members": members, "response_metadata": { "next_cursor": next } }))
}

/// A page of a list. Its cursor is the ID of its last entry.
fn page(name: &str, mut all: Vec<Value>, arguments: &Arguments) -> Value {
    let id = |entry: &Value| {
        entry.as_str().or_else(|| entry["id"].as_str()).unwrap_or_default().to_owned()
    };
    let (after, limit) =
        (arguments.text("cursor").unwrap_or_default(), arguments.limit(PAGE_MAX) as usize);
    all.retain(|entry| id(entry) > after);
    all.sort_by_cached_key(id);
    let next = if all.len() > limit { id(&all[limit - 1]) } else { String::new() };
    all.truncate(limit);
    json!({ name: all, "response_metadata": { "next_cursor": next } })
}

fn direct_object(user: AccountId) -> Value {
    json!({ "id": encode('D', user.bits()), "is_im": true, "is_channel": false, "is_private": true, "user": user_id(user) })
}

async fn room_objects(call: &Call, rooms: Vec<RoomInfo>) -> Result<Vec<Value>, ApiError> {
    let app = call.account();
    inspect(&call.gateway, move |replica| {
        let joined = BTreeSet::from_iter(replica.memberships(app));
        let object = |room: RoomInfo| {
            json!({
                "id": encode('C', room.id.bits()), "name": room.name, "is_channel": true, "is_im": false,
                "is_mpim": room.id.is_conversation(), "is_private": replica.is_private_room(room.id),
                "is_member": joined.contains(&room.id), "num_members": room.participants,
                "topic": { "value": room.topic }, "purpose": { "value": "" },
            })
        };
        rooms.into_iter().map(object).collect()
    })
    .await
}

pub(super) async fn conversations(call: &mut Call, arguments: &Arguments, is_own: bool) -> Outcome {
    let (app, types) =
        (call.account(), arguments.text("types").unwrap_or_else(|| "public_channel".into()));
    let items = call.request(|request| ListRooms { request }.into()).await?;
    let rooms = items
        .into_iter()
        .flat_map(|item| if let Item::Rooms(list) = item { list.rooms } else { Vec::new() });
    let mut all = room_objects(call, rooms.collect()).await?;
    let users = inspect(&call.gateway, move |replica| replica.correspondents(app)).await?;
    all.extend(
        users.into_iter().filter(|(user, _)| *user != app).map(|(user, _)| direct_object(user)),
    );
    all.retain(|it| {
        let kinds = [("is_im", "im"), ("is_mpim", "mpim"), ("is_private", "private_channel")];
        let kind = kinds
            .into_iter()
            .find(|(key, _)| it[key] == true)
            .map_or("public_channel", |(_, kind)| kind);
        types.split(',').any(|wanted| wanted.trim() == kind)
            && !(is_own && it["is_member"] == false)
    });
    Ok(page("channels", all, arguments))
}

pub(super) async fn conversation(call: &mut Call, channel: &str) -> Outcome {
    let conversation = find_channel(call, channel).await?;
    if let Target::Account(user) = conversation.target {
        return Ok(json!({ "channel": direct_object(user) }));
    }
    let room = call.find_room(&conversation.name).await?;
    Ok(json!({ "channel": room_objects(call, vec![room]).await?.pop() }))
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
    let Some(users) =
        arguments.text("users").or_else(|| arguments.0["users"][0].as_str().map(str::to_owned))
    else {
        return conversation(call, &arguments.required("channel")?).await;
    };
    if users.contains(',') || !arguments.0["users"][1].is_null() {
        return Err(SlackError::new(
            "too_many_users",
            "an app can open a conversation with one user",
        ));
    }
    Ok(json!({ "channel": direct_object(profile(call, &users).await?.account) }))
}

pub(super) async fn join(call: &mut Call, arguments: &Arguments) -> Outcome {
    let channel = arguments.required("channel")?;
    let room = find_channel(call, &channel).await?.target.room_name().map(str::to_owned);
    let room = room.ok_or_else(|| {
        SlackError::new("method_not_supported_for_channel_type", "that is not a room")
    })?;
    let mid = call.new_mid()?;
    let items = call
        .request(|request| Open { request, room, last: 0, mode: Mode::Join }.with_mid(request, mid))
        .await?;
    call.level_after(items).await;
    conversation(call, &channel).await
}
