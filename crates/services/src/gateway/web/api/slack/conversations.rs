//! Slack's `conversations.*` methods that list, describe and change rooms and direct conversations.
//! The methods that read their messages are in `history`, and `conversations.invite` is in `invite`.
//!
//! Slack calls every kind of conversation a *channel*. Its ID begins with `C` for a room, and with
//! `D` for a direct conversation. Slack calls a direct conversation an `im`, and a group
//! conversation, which is a room in chatty, an `mpim`.
//!
//! The methods that change something call `level_after` or `change`, which wait until the change is
//! replicated or overdue. They ignore which of the two it was, because Slack's responses have no
//! field for that.

use chatty_core::chat::features::apps::CreateAppRoom;
use chatty_core::chat::features::{Close, LegacyRequest as _, ListRooms, Open, Topic, Who};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::replica::VisibleRoom;
use chatty_core::session::{CloseMode, ErrorReason, Item, Mode, Target};
use serde::Serialize;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::super::call::{Call, Conversation};
use super::super::lookup::inspect_as;
use super::content::Content;
use super::ids::{self, encode, find_channel, team_id, user_id};
use super::{ApiError, Arguments, Outcome, RETRY_LIMIT, SlackError, pause_after, users};

/// The most entries in one page of a list.
const PAGE_MAX: u32 = 1000;
/// The values that the argument `types` can have.
const TYPES: [&str; 4] = ["public_channel", "private_channel", "mpim", "im"];

/// A conversation in Slack's JSON. A field for which chatty has nothing keeps its default.
#[derive(Default, Serialize)]
struct Channel {
    id: String,
    /// When the room was created, in Unix seconds.
    created: u64,
    /// When the room was created or its topic was last set, in Unix milliseconds as in Slack.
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
    /// `None` for a direct conversation.
    #[serde(flatten)]
    room: Option<Room>,
    /// The other user of a direct conversation.
    #[serde(skip_serializing_if = "Option::is_none")]
    user: Option<String>,
}

/// The fields that a [`Channel`] has only if it is a room.
#[derive(Default, Serialize)]
struct Room {
    name: String,
    name_normalized: String,
    previous_names: Vec<String>,
    creator: String,
    is_general: bool,
    /// Whether the app has joined the room.
    is_member: bool,
    is_pending_ext_shared: bool,
    unlinked: u32,
    num_members: usize,
    shared_team_ids: Vec<String>,
    topic: Description,
    purpose: Description,
}

/// A room's topic or purpose.
#[derive(Default, Serialize)]
struct Description {
    value: String,
    creator: String,
    /// In Unix seconds.
    last_set: u64,
}

impl Channel {
    /// Describes the app's direct conversation with a user.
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

    /// Describes those of the rooms that the app may know of.
    async fn of_rooms(call: &Call, rooms: Vec<RoomId>) -> Result<Vec<Self>, ApiError> {
        let team = team_id(call);
        inspect_as(&call.gateway, call.account(), move |view| {
            let describe = |id| Some(Self::of_room(id, view.room(id)?, &team));
            rooms.into_iter().filter_map(describe).collect()
        })
        .await
    }

    /// Describes one room. `team` is Slack's ID for the cluster.
    fn of_room(id: RoomId, visible: VisibleRoom, team: &str) -> Self {
        let milestones = visible.milestones;
        let room = Room {
            name_normalized: visible.name.clone(),
            name: visible.name,
            creator: milestones.founder.map(user_id).unwrap_or_default(),
            is_member: visible.is_member,
            num_members: visible.member_count,
            shared_team_ids: vec![team.to_owned()],
            topic: Description {
                value: visible.topic,
                creator: String::new(),
                last_set: milestones.topic_ms / 1000,
            },
            ..Room::default()
        };

        Self {
            id: encode('C', id.bits()),
            created: milestones.created_ms / 1000,
            updated: milestones.created_ms.max(milestones.topic_ms),
            is_channel: true,
            is_mpim: id.is_conversation(),
            is_private: visible.is_private,
            is_archived: milestones.is_archived,
            context_team_id: team.to_owned(),
            room: Some(room),
            ..Self::default()
        }
    }

    /// The channel's type, as the argument `types` names it.
    const fn kind(&self) -> &'static str {
        match self {
            Self { is_im: true, .. } => "im",
            Self { is_mpim: true, .. } => "mpim",
            Self { is_private: true, .. } => "private_channel",
            _ => "public_channel",
        }
    }
}

/// The response with one page of `entries`, sorted by ID, under the key `list_key`. The call's
/// `cursor` and `limit` select the page. A cursor is the ID of the previous page's last entry, and
/// an empty one means that no page follows.
pub(super) fn page(list_key: &str, mut entries: Vec<Value>, arguments: &Arguments) -> Value {
    let after = arguments.text("cursor").unwrap_or_default();
    let limit = arguments.limit(PAGE_MAX) as usize;

    entries.retain(|entry| entry_id(entry) > after);
    entries.sort_by_cached_key(entry_id);
    let next_cursor =
        if entries.len() > limit { entry_id(&entries[limit - 1]) } else { String::new() };
    entries.truncate(limit);
    json!({ list_key: entries, "response_metadata": { "next_cursor": next_cursor } })
}

/// The ID of a list's entry, which is either a bare ID or an object with an `id`.
fn entry_id(entry: &Value) -> String {
    entry.as_str().or_else(|| entry["id"].as_str()).unwrap_or_default().to_owned()
}

/// Which rooms a list of channels includes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Listing {
    /// All rooms that the app can see, for `conversations.list`.
    Visible,
    /// Only the rooms of the app, or of the user in the argument `user`, for `users.conversations`.
    Joined,
}

/// Lists a page of the channels that have one of the types in the argument `types`.
pub(super) async fn list(call: &mut Call, arguments: &Arguments, listing: Listing) -> Outcome {
    check_cursor(arguments)?;
    let mut types = arguments.items("types");
    if types.is_empty() {
        types.push("public_channel".into());
    }
    if !types.iter().all(|wanted| TYPES.contains(&wanted.as_str())) {
        return Err(SlackError::new("invalid_types", format!("choose from {}", TYPES.join(", "))));
    }

    let member = match (listing, arguments.text("user")) {
        (Listing::Visible, _) => None,
        (Listing::Joined, None) => Some(call.account()),
        (Listing::Joined, Some(id)) => Some(users::find(call, ids::account(&id)?).await?.account),
    };

    let mut channels = visible_channels(call, member).await?;
    channels.retain(|channel| {
        let has_wanted_type = types.iter().any(|wanted| wanted == channel.kind());
        let is_excluded = channel.is_archived && arguments.flag("exclude_archived");
        has_wanted_type && !is_excluded
    });
    Ok(page("channels", channels.iter().map(|channel| json!(channel)).collect(), arguments))
}

/// Fails if the call has a `cursor` that is not the ID of a channel or a user.
fn check_cursor(arguments: &Arguments) -> Result<(), SlackError> {
    let Some(cursor) = arguments.text("cursor") else { return Ok(()) };
    if ['C', 'D', 'U'].into_iter().any(|kind| ids::decode(kind, &cursor).is_some()) {
        return Ok(());
    }
    Err(SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page"))
}

/// The rooms that the app can see, and its direct conversations. With a `member`, it returns only
/// those whose members the app can read, and that have this member.
async fn visible_channels(
    call: &mut Call,
    member: Option<AccountId>,
) -> Result<Vec<Channel>, SlackError> {
    let mut rooms = Vec::new();
    for item in call.request(|request| ListRooms { request }.into()).await? {
        if let Item::Rooms(list) = item {
            rooms.extend(list.rooms.iter().map(|room| room.id));
        }
    }

    let app = call.account();
    let (rooms, users) = inspect_as(&call.gateway, app, move |view| {
        rooms.extend(view.archived_and_group_rooms());
        if let Some(member) = member {
            rooms.retain(|room| view.is_member(*room, member) == Some(true));
        }
        (rooms, view.correspondents())
    })
    .await?;

    let mut channels = Channel::of_rooms(call, rooms).await?;
    for (user, _nick) in users {
        let has_member = member.is_none_or(|member| member == app || member == user);
        // The app's conversation with itself is where its unfinished uploads wait.
        if has_member && user != app {
            channels.push(Channel::direct(call, user));
        }
    }
    Ok(channels)
}

/// Like [`find_channel`], but also fails for the direct conversation with a user who doesn't exist.
async fn find_existing(call: &mut Call, channel: &str) -> Result<Conversation, SlackError> {
    let conversation = find_channel(call, channel).await?;
    if let Target::Account(user) = conversation.target {
        call.find_conversation(&format!("@{user}")).await.map_err(|error| {
            SlackError::from(error).renamed("user_not_found", "channel_not_found")
        })?;
    }
    Ok(conversation)
}

/// `conversations.info`: describes a channel. Several other methods respond with the same.
pub(super) async fn info(call: &mut Call, channel: &str) -> Outcome {
    let conversation = find_existing(call, channel).await?;
    if let Target::Account(user) = conversation.target {
        return Ok(json!({ "channel": Channel::direct(call, user) }));
    }
    describe_room(call, conversation.id).await
}

/// The response that describes a room. It sends no request, so it can't meet a rate limit, which
/// would make a method that has already changed the room run again.
pub(super) async fn describe_room(call: &Call, room: RoomId) -> Outcome {
    let channel = Channel::of_rooms(call, vec![room]).await?.pop();
    let unknown = || SlackError::new("channel_not_found", "there is no such room");
    Ok(json!({ "channel": channel.ok_or_else(unknown)? }))
}

/// `conversations.members`: lists a page of the IDs of a channel's members.
pub(super) async fn members(call: &mut Call, arguments: &Arguments) -> Outcome {
    check_cursor(arguments)?;
    let conversation = find_existing(call, &arguments.required("channel")?).await?;
    let members = match conversation.target {
        Target::Account(user) if user == call.account() => vec![user],
        Target::Account(user) => vec![call.account(), user],
        target => room_members(call, target.room_name().unwrap_or_default().to_owned()).await?,
    };
    Ok(page("members", members.into_iter().map(|user| user_id(user).into()).collect(), arguments))
}

/// A room's members, without the users who only watch it.
pub(super) async fn room_members(
    call: &mut Call,
    room: String,
) -> Result<Vec<AccountId>, SlackError> {
    let mut members = Vec::new();
    for item in call.request(|request| Who { request, room }.into()).await? {
        if let Item::Participants(list) = item {
            members.extend(list.people.iter().filter(|user| user.member).map(|user| user.account));
        }
    }
    Ok(members)
}

/// `conversations.open`: describes the direct conversation with the one user in `users`, or else
/// the channel in `channel`. Nothing is created, because a direct conversation starts with its
/// first message.
pub(super) async fn open(call: &mut Call, arguments: &Arguments) -> Outcome {
    match &arguments.items("users")[..] {
        [] => {
            let channel = arguments.required("channel")?;
            let description = info(call, &channel).await?;
            if let Target::Account(user) = find_channel(call, &channel).await?.target {
                require_can_converse(call, user).await?;
            }
            Ok(description)
        }
        [user] => {
            let profile = users::find(call, ids::account(user)?).await?;
            if profile.is_deleted {
                return Err(SlackError::new("user_disabled", "that user's account was deleted"));
            }

            let user = profile.account;
            require_can_converse(call, user).await?;
            if arguments.flag("prevent_creation") && !has_direct_conversation(call, user).await? {
                let reason = "the app has no conversation with that user yet";
                return Err(SlackError::new("channel_not_found", reason));
            }
            Ok(json!({ "channel": Channel::direct(call, user) }))
        }
        _ => Err(SlackError::new("too_many_users", "an app can open a conversation with one user")),
    }
}

/// Refuses an external member who shares no room with the app, as sending them a message would.
async fn require_can_converse(call: &Call, user: AccountId) -> Result<(), ApiError> {
    let app = call.account();
    if inspect_as(&call.gateway, app, move |view| view.can_converse_with(user)).await? {
        return Ok(());
    }

    let reason = "external members can only exchange messages with the people in their rooms";
    Err(ApiError::because(ErrorReason::Forbidden, reason))
}

/// Whether the app and a user have exchanged a direct message.
async fn has_direct_conversation(call: &Call, user: AccountId) -> Result<bool, ApiError> {
    let app = call.account();
    let room = RoomId::direct(app, user);
    inspect_as(&call.gateway, app, move |view| view.correspondent(room).is_some()).await
}

/// The string by which requests to the core refer to the room in the argument `channel`. Fails for
/// a direct conversation.
async fn room_argument(call: &mut Call, arguments: &Arguments) -> Result<String, SlackError> {
    let conversation = find_channel(call, &arguments.required("channel")?).await?;
    let room = conversation.target.room_name().map(str::to_owned);
    room.ok_or_else(|| {
        SlackError::new("method_not_supported_for_channel_type", "that is not a room")
    })
}

/// `conversations.join`: makes the app a member of a room.
pub(super) async fn join(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room_argument(call, arguments).await?;
    let mid = call.new_mid()?;
    // `last: 0` asks for none of the room's history.
    let items = call
        .request(|request| Open { request, room, last: 0, mode: Mode::Join }.with_mid(request, mid))
        .await?;
    call.level_after(items).await;
    info(call, &arguments.required("channel")?).await
}

/// `conversations.leave`: ends the app's membership of a room.
pub(super) async fn leave(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room_argument(call, arguments).await?;
    let mid = call.new_mid()?;
    let items = call
        .request(|request| Close { request, room, mode: CloseMode::Leave }.with_mid(request, mid))
        .await?;
    call.level_after(items).await;
    Ok(json!({}))
}

/// `conversations.setTopic`: sets a room's topic, or clears it if the call has none.
pub(super) async fn set_topic(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = room_argument(call, arguments).await?;
    let text = match arguments.text("topic") {
        // The topic is in Slack's markup, so it is converted like a message's text.
        Some(topic) => Content::of(call, &json!({ "text": topic })).await?.text,
        None => String::new(),
    };

    let mid = call.new_mid()?;
    let items = call
        .request(|request| Topic { request, room, text: Some(text) }.with_mid(request, mid))
        .await
        .map_err(|error| SlackError::from(error).renamed("invalid_arguments", "too_long"))?;
    call.level_after(items).await;
    info(call, &arguments.required("channel")?).await
}

/// `conversations.create`: creates a room.
pub(super) async fn create(call: &mut Call, arguments: &Arguments) -> Outcome {
    let name = arguments.required("name")?;
    call.change(CreateAppRoom::new(name.clone(), arguments.flag("is_private")))
        .await
        .map_err(|error| SlackError::from(error).renamed("invalid_arguments", "invalid_name"))?;

    // If the whole method ran again after a rate limit, it would find the name taken.
    let until = Instant::now() + RETRY_LIMIT;
    loop {
        match call.find_room(&name).await {
            Ok(room) => return describe_room(call, room.id).await,
            Err(error) => match pause_after(&error, until) {
                Some(pause) => sleep(pause).await,
                None => return Err(error.into()),
            },
        }
    }
}
