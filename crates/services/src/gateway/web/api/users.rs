//! The HTTP API's handlers for users: searching the directory, reading a user's profile or photo,
//! and changing the caller's own.
//!
//! A handler's arguments are the authenticated call, the query and the body, which is `()` if there
//! is none. A handler that changes something returns a [`Level`], which says whether the change is
//! replicated or only stored.
//!
//! The doc comments of the JSON types appear in the OpenAPI description. In those types,
//! `Text<MIN, MAX>` is a string of limited length, and `Number<MIN, MAX>` is a number in a range.

use chatty_core::chat::features::profiles::{
    GetImageTicket, GetProfiles, IMAGE_BYTES_MAX, ImageTicket, NAME_CHARS_MAX, PROFILES_MAX,
    STATUS_CHARS_MAX, SearchPeople, SetPhoto, TITLE_CHARS_MAX, UpdateProfile, UserProfile,
    UserStatus,
};
use chatty_core::session::{ErrorReason, Level, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::call::Call;
use super::error::ApiError;
use super::files::Download;
use super::history::limit;
use super::input::{Json, NoQuery, RequestBody};
use super::parameters::{Number, Text, UserPosition};

/// A user's profile. A text that they haven't set is empty.
#[derive(Serialize, JsonSchema)]
pub(super) struct User {
    account: String,
    nick: String,
    /// Their full name, which is not unique.
    name: String,
    /// Whether the name could be mistaken for someone else's. Show `nick` beside it then.
    ambiguous: bool,
    title: String,
    /// An IANA time zone.
    time_zone: String,
    status: Option<Status>,
    /// An ID that changes with their photo, or null if they have none.
    photo: Option<String>,
    online: bool,
    /// Whether they see only the rooms that they were added to.
    external: bool,
}

#[derive(Serialize, JsonSchema)]
struct Status {
    emoji: String,
    text: String,
    /// When it ends, in Unix milliseconds.
    expires_ms: Option<u64>,
}

impl From<UserProfile> for User {
    fn from(profile: UserProfile) -> Self {
        let status = profile.status.map(|UserStatus { emoji, text, expires_ms, .. }| Status {
            emoji,
            text,
            expires_ms,
        });
        Self {
            account: profile.account.to_string(),
            nick: profile.nick,
            name: profile.name,
            ambiguous: profile.is_name_ambiguous,
            title: profile.title,
            time_zone: profile.time_zone,
            status,
            photo: profile.photo.map(|id| id.to_string()),
            online: profile.is_online,
            external: profile.is_external,
        }
    }
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UsersQuery {
    /// The starts of words in a name, nickname or title. Without it, everyone is listed.
    q: Option<Text<0, NAME_CHARS_MAX>>,
    /// The `next` of the previous page.
    after: Option<UserPosition>,
    /// The maximum number of users, 50 by default.
    limit: Option<Number<1, { PROFILES_MAX as u64 }>>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Users {
    /// By name.
    users: Vec<User>,
    /// The `after` for the next page, or null on the last one.
    next: Option<String>,
}

/// Handles `GET /users`: returns one page of the users who match the query.
pub(super) async fn list(
    mut call: Call,
    query: UsersQuery,
    (): (),
) -> Result<Json<Users>, ApiError> {
    let words = query.q.map(|Text(words)| words).unwrap_or_default();
    let after = query.after.map(|UserPosition(position)| position);
    let page = call.query(SearchPeople::new(words, after, limit(query.limit))).await?;
    let next = page.next.map(|next| UserPosition(next).to_string());
    Ok(Json(Users { users: page.profiles.into_iter().map(User::from).collect(), next }))
}

/// Looks up the profile of the user that `{user}` in the request's path names.
async fn profile_in_path(call: &mut Call) -> Result<UserProfile, ApiError> {
    // Find the account through the direct conversation with the user, whose name starts with `@`.
    let name = format!("@{}", call.path_value("user").trim_start_matches('@'));
    let Target::Account(account) = call.find_conversation(&name).await?.target else {
        return Err(ApiError::unexpected());
    };

    let nicks = Vec::new();
    let mut list = call.query(GetProfiles::new(vec![account], nicks)).await?;
    list.profiles
        .pop()
        .ok_or_else(|| ApiError::because(ErrorReason::NoSuchPerson, "there is no such user"))
}

/// Handles `GET /users/{user}`.
pub(super) async fn get(mut call: Call, _: NoQuery, (): ()) -> Result<Json<User>, ApiError> {
    Ok(Json(profile_in_path(&mut call).await?.into()))
}

/// Handles `GET /users/{user}/photo`.
pub(super) async fn photo(mut call: Call, _: NoQuery, (): ()) -> Result<Download, ApiError> {
    let photo_id = profile_in_path(&mut call).await?.photo;
    let photo_id =
        photo_id.ok_or_else(|| ApiError::not_found("no-such-file", "that user has no photo"))?;

    // Download the photo as a browser would, with a ticket that grants access to images.
    let ImageTicket { ticket, .. } = call.query(GetImageTicket).await?;
    Ok(Download(call.gateway.download_image(&ticket, photo_id, &call.head.headers).await?))
}

/// A missing key keeps its field, and an empty value clears it.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ProfileChange {
    name: Option<Text<0, NAME_CHARS_MAX>>,
    title: Option<Text<0, TITLE_CHARS_MAX>>,
    /// An IANA time zone, such as `Europe/Berlin`.
    time_zone: Option<String>,
    status: Option<NewStatus>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewStatus {
    /// One emoji, such as 🌴.
    #[serde(default)]
    emoji: String,
    text: Option<Text<0, STATUS_CHARS_MAX>>,
    /// When it ends, in Unix milliseconds.
    expires_ms: Option<u64>,
}

/// Handles `PATCH /me/profile`.
pub(super) async fn update(
    mut call: Call,
    _: NoQuery,
    Json(change): Json<ProfileChange>,
) -> Result<Level, ApiError> {
    let mut update = UpdateProfile::default();
    update.name = change.name.map(|Text(name)| name);
    update.title = change.title.map(|Text(title)| title);
    update.time_zone = change.time_zone;
    update.status = change.status.map(|NewStatus { emoji, text, expires_ms }| {
        UserStatus::new(emoji, text.map(|Text(text)| text).unwrap_or_default(), expires_ms)
    });
    call.change(update).await
}

/// Handles `PUT /me/photo`, whose body is the image.
pub(super) async fn set_photo(
    mut call: Call,
    _: NoQuery,
    body: RequestBody,
) -> Result<Level, ApiError> {
    let image = body.read_all(IMAGE_BYTES_MAX).await?;
    call.change(SetPhoto::new(Some(image))).await
}

/// Handles `DELETE /me/photo`.
pub(super) async fn remove_photo(mut call: Call, _: NoQuery, (): ()) -> Result<Level, ApiError> {
    call.change(SetPhoto::new(None)).await
}
