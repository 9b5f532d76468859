//! Slack's methods that describe the chat, its users and its user groups. None of them changes
//! anything.
//!
//! Slack calls the whole chat a *team*. A *bot* is an app or a webhook. In Slack, an app has three
//! IDs: as a user, as a bot and as an app. Here all three encode the same account, after the letter
//! `U`, `B` or `A`.
//!
//! Slack's objects have many fields for which chatty has no data. Those get empty or fixed values.

use chatty_archive::slack::reaction_name;
use chatty_core::chat::features::members::user_groups::{ListUserGroups, UserGroup};
use chatty_core::chat::features::profiles::{GetProfiles, PROFILES_MAX, SearchPeople, UserProfile};
use chatty_core::id::AccountId;
use chatty_core::replica::ChatRoles;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::Serialize;
use serde_json::{Value, json};

use super::super::call::Call;
use super::super::lookup::{inspect, inspect_as};
use super::super::parameters::UserPosition;
use super::ids::{self, encode, team_id, user_id};
use super::{Arguments, Client, Outcome, SlackError};

/// What Slack calls a team's domain. It is the same for every chat.
const DOMAIN: &str = "chatty";

/// The chat's name, or the product's if it has none.
async fn team_name(call: &Call) -> Result<String, SlackError> {
    let name = inspect(&call.gateway, |server| server.chat_name()).await?;
    Ok(name.unwrap_or_else(|| "chatty".into()))
}

/// Handles `auth.test`: tells an app who it is.
pub(super) async fn identity(client: &Client, call: &Call) -> Outcome {
    let app = call.account();
    let team = team_name(call).await?;
    Ok(json!({
        "url": format!("{}/", client.origin),
        "team": team,
        "team_id": team_id(call),
        "user": call.welcome.nick,
        "user_id": user_id(app),
        "bot_id": encode('B', app.bits()),
        "app_id": encode('A', app.bits()),
        "is_enterprise_install": false,
    }))
}

/// Handles `team.info`: describes the chat.
pub(super) async fn team(client: &Client, call: &Call, arguments: &Arguments) -> Outcome {
    let is_other_team = arguments.text("team").is_some_and(|id| id != team_id(call))
        || arguments.text("domain").is_some_and(|domain| domain != DOMAIN);
    if is_other_team {
        return Err(SlackError::new("team_not_found", "an app can only ask about its own chat"));
    }

    let name = team_name(call).await?;
    let url = format!("{}/", client.origin);
    Ok(json!({
        "team": {
            "id": team_id(call),
            "name": name,
            "domain": DOMAIN,
            "email_domain": "",
            "url": url,
            "icon": {},
        },
    }))
}

/// Slack's object for a user. A field for which chatty has no data keeps its default.
#[derive(Default, Serialize)]
struct User {
    id: String,
    team_id: String,
    /// The nickname.
    name: String,
    /// The full name, or the nickname if the user has not set a full name.
    real_name: String,
    deleted: bool,
    color: &'static str,
    tz: String,
    tz_label: String,
    /// The time zone's current offset from UTC, in seconds.
    tz_offset: i32,
    profile: Profile,
    /// `None` if the app may not know them.
    #[serde(flatten)]
    roles: Option<Roles>,
    /// Whether the user is an external member, who sees only the rooms that they were added to.
    is_restricted: bool,
    is_ultra_restricted: bool,
    is_bot: bool,
    is_app_user: bool,
    is_email_confirmed: bool,
    /// Always 0, because chatty doesn't record when a profile was changed.
    updated: u64,
    locale: &'static str,
}

/// The fields of a [`User`] that give their roles in the chat.
#[derive(Serialize)]
struct Roles {
    is_admin: bool,
    is_owner: bool,
    is_primary_owner: bool,
}

impl From<ChatRoles> for Roles {
    fn from(roles: ChatRoles) -> Self {
        Self {
            is_admin: roles.can_administer,
            is_owner: roles.is_owner,
            is_primary_owner: roles.is_owner,
        }
    }
}

/// Slack's object for the profile within a [`User`].
#[derive(Default, Serialize)]
struct Profile {
    title: String,
    phone: String,
    skype: String,
    real_name: String,
    real_name_normalized: String,
    display_name: String,
    display_name_normalized: String,
    first_name: String,
    last_name: String,
    status_text: String,
    status_emoji: String,
    /// When the status expires, in Unix seconds, or 0 if it doesn't expire.
    status_expiration: u64,
    avatar_hash: String,
    image_24: String,
    image_32: String,
    image_48: String,
    image_72: String,
    image_192: String,
    image_512: String,
    team: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    bot_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    api_app_id: Option<String>,
}

impl User {
    /// Converts one of chatty's profiles.
    fn new(call: &Call, user: UserProfile) -> Self {
        Self::in_team(&team_id(call), user)
    }

    /// Like [`Self::new`], without a call. `team` is Slack's ID for the cluster.
    fn in_team(team: &str, user: UserProfile) -> Self {
        let account = user.account;
        let real_name = if user.name.is_empty() { user.nick.clone() } else { user.name };
        let (first_name, last_name) = real_name.split_once(' ').unwrap_or((&real_name, ""));
        let status = user.status.unwrap_or_default();
        let status_emoji = if status.emoji.is_empty() {
            String::new()
        } else {
            format!(":{}:", reaction_name(&status.emoji))
        };
        let zone = TimeZone::get(&user.time_zone).unwrap_or(TimeZone::UTC);

        let profile = Profile {
            title: user.title,
            real_name: real_name.clone(),
            real_name_normalized: real_name.clone(),
            display_name: user.nick.clone(),
            display_name_normalized: user.nick.clone(),
            first_name: first_name.into(),
            last_name: last_name.into(),
            status_emoji,
            status_text: status.text,
            status_expiration: status.expires_ms.unwrap_or(0) / 1000,
            team: team.to_owned(),
            bot_id: account.is_bot().then(|| encode('B', account.bits())),
            api_app_id: account.is_app().then(|| encode('A', account.bits())),
            ..Profile::default()
        };

        Self {
            id: user_id(account),
            team_id: team.to_owned(),
            name: user.nick,
            real_name,
            deleted: user.is_deleted,
            color: "757575",
            tz_offset: zone.to_offset(Timestamp::now()).seconds(),
            tz_label: user.time_zone.clone(),
            tz: user.time_zone,
            profile,
            is_restricted: user.is_external,
            is_bot: account.is_bot(),
            locale: "en-US",
            ..Self::default()
        }
    }
}

/// Slack's object for a user, as an event has it.
pub(super) fn object(team: &str, user: UserProfile, roles: Option<ChatRoles>) -> Value {
    let user = User { roles: roles.map(Roles::from), ..User::in_team(team, user) };
    json!(user)
}

/// Converts profiles, and adds the users' roles.
async fn with_roles(call: &Call, profiles: Vec<UserProfile>) -> Result<Vec<User>, SlackError> {
    let accounts: Vec<AccountId> = profiles.iter().map(|profile| profile.account).collect();
    let all_roles = inspect_as(&call.gateway, call.account(), move |view| {
        accounts.into_iter().map(|account| view.roles(account)).collect::<Vec<_>>()
    })
    .await?;

    let users = profiles
        .into_iter()
        .zip(all_roles)
        .map(|(profile, roles)| User { roles: roles.map(Roles::from), ..User::new(call, profile) });
    Ok(users.collect())
}

/// Looks up an account's profile. For a webhook, this makes up a profile with only its name.
pub(super) async fn find(call: &mut Call, account: AccountId) -> Result<UserProfile, SlackError> {
    let missing = || SlackError::new("user_not_found", "there is no such user");
    if account.is_webhook() {
        let mut profile = UserProfile::default();
        profile.account = account;
        profile.nick =
            inspect_as(&call.gateway, call.account(), move |view| view.webhook_name(account))
                .await?
                .ok_or_else(missing)?;
        return Ok(profile);
    }

    let nicks = Vec::new();
    let mut list = call.query(GetProfiles::new(vec![account], nicks)).await?;
    list.profiles.pop().ok_or_else(missing)
}

/// Looks up the profile of the user whose ID is in the named argument. If the call lacks that
/// argument, returns the calling app's own profile.
async fn user_or_app(
    call: &mut Call,
    arguments: &Arguments,
    argument_name: &str,
) -> Result<UserProfile, SlackError> {
    let account = match arguments.text(argument_name) {
        Some(id) => ids::account(&id)?,
        None => call.account(),
    };
    find(call, account).await
}

/// Handles `users.info`.
pub(super) async fn info(call: &mut Call, arguments: &Arguments) -> Outcome {
    let account = ids::account(&arguments.required("user")?)?;
    let user = find(call, account).await?;
    let user = with_roles(call, vec![user]).await?.pop();
    Ok(json!({ "user": user }))
}

/// Handles `users.profile.get`.
pub(super) async fn profile(call: &mut Call, arguments: &Arguments) -> Outcome {
    let user = user_or_app(call, arguments, "user").await?;
    Ok(json!({ "profile": User::new(call, user).profile }))
}

/// Handles `users.getPresence`.
pub(super) async fn presence(call: &mut Call, arguments: &Arguments) -> Outcome {
    let user = user_or_app(call, arguments, "user").await?;
    Ok(json!({ "presence": if user.is_online { "active" } else { "away" } }))
}

/// Handles `bots.info`: describes an app or a webhook.
pub(super) async fn bot(call: &mut Call, arguments: &Arguments) -> Outcome {
    let user = user_or_app(call, arguments, "bot")
        .await
        .map_err(|error| error.renamed("user_not_found", "bot_not_found"))?;
    let User { id, name, deleted, updated, profile, .. } = User::new(call, user);
    let bot_id =
        profile.bot_id.ok_or_else(|| SlackError::new("bot_not_found", "that is a person"))?;

    let icons = json!({ "image_36": "", "image_48": "", "image_72": "" });
    let app_id = profile.api_app_id.unwrap_or_default();
    Ok(json!({
        "bot": {
            "id": bot_id,
            "name": name,
            "deleted": deleted,
            "updated": updated,
            "app_id": app_id,
            "user_id": id,
            "icons": icons,
        },
    }))
}

/// Handles `users.list`: returns one page of the user directory.
pub(super) async fn list(call: &mut Call, arguments: &Arguments) -> Outcome {
    let after = arguments.text("cursor").map(UserPosition::try_from).transpose();
    let after = after.map_err(|_| {
        SlackError::new("invalid_cursor", "use the `next_cursor` of the previous page")
    })?;
    let after = after.map(|UserPosition(position)| position);

    // A search without words lists everyone.
    let words = String::new();
    let search = SearchPeople::new(words, after, arguments.limit(PROFILES_MAX as u32));

    let page = call.query(search).await?;
    let members = with_roles(call, page.profiles).await?;
    let next = page.next.map(|next| UserPosition(next).to_string()).unwrap_or_default();
    Ok(json!({
        "members": members,
        "cache_ts": call.now_ms() / 1000,
        "response_metadata": { "next_cursor": next },
    }))
}

pub(super) async fn all_groups(call: &mut Call) -> Result<Vec<UserGroup>, SlackError> {
    Ok(call.query(ListUserGroups::default()).await?.groups)
}

/// Returns a JSON array with the Slack IDs of a group's members.
fn member_ids(group: &UserGroup) -> Value {
    group.members.iter().map(|(account, _nick)| user_id(*account)).collect()
}

/// Handles `usergroups.list`.
pub(super) async fn groups(call: &mut Call, arguments: &Arguments) -> Outcome {
    let mut objects = Vec::new();
    for group in all_groups(call).await? {
        let mut object = json!({
            "id": ids::group_id(&group.name),
            "team_id": team_id(call),
            "is_usergroup": true,
            "is_subteam": true,
            "name": group.name,
            "handle": group.name,
            "description": "",
            "is_external": false,
            "date_create": 0,
            "date_update": 0,
            "date_delete": 0,
            "auto_type": null,
            "prefs": { "channels": [], "groups": [] },
            "user_count": group.members.len(),
        });
        if arguments.flag("include_users") {
            object["users"] = member_ids(&group);
        }
        objects.push(object);
    }
    Ok(json!({ "usergroups": objects }))
}

/// Handles `usergroups.users.list`.
pub(super) async fn group_members(call: &mut Call, arguments: &Arguments) -> Outcome {
    let id = arguments.required("usergroup")?;

    // A group's ID is a hash of its name, so it can't be decoded, only compared.
    let group = all_groups(call).await?.into_iter().find(|group| ids::group_id(&group.name) == id);
    let group =
        group.ok_or_else(|| SlackError::new("no_such_subteam", "there is no such user group"))?;
    Ok(json!({ "users": member_ids(&group) }))
}
