//! Slack's `conversations.invite`, which adds users to a room that the app has created.
//!
//! The core adds one user at a time. So all users are checked before the first is added, and an
//! error after that says who is in the room already.

use chatty_core::chat::features::apps::{AppRoomChange, ChangeAppRoom};
use chatty_core::id::{AccountId, RoomId};
use hyper::StatusCode;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::super::call::Call;
use super::conversations::describe_room;
use super::ids::{self, find_channel, user_id};
use super::{Arguments, Outcome, RETRY_LIMIT, SlackError, pause_after};

/// The most users that one call adds to a room, as in Slack.
const INVITED_MAX: usize = 100;

/// Handles `conversations.invite`. As in Slack, nobody is added unless everyone can be, or the call
/// has `force`. A user who is already in the room is skipped. It is an error if nobody is left.
pub(super) async fn invite(call: &mut Call, arguments: &Arguments) -> Outcome {
    let room = find_channel(call, &arguments.required("channel")?).await?.id;
    let is_forced = arguments.flag("force");
    let until = Instant::now() + RETRY_LIMIT;

    let mut newcomers = Vec::new();
    let mut skipped = Vec::new();
    for id in invited_ids(arguments)? {
        match check_user(call, room, &id, until).await {
            Ok(user) if newcomers.contains(&user) => {}
            Ok(user) => newcomers.push(user),
            Err(error) => {
                let is_permanent = error.0.status == StatusCode::OK;
                let is_skipped =
                    error.0.code == "already_in_channel" || (is_forced && is_permanent);
                if !is_skipped {
                    return Err(error);
                }
                skipped.push((id, error));
            }
        }
    }
    if newcomers.is_empty()
        && let Some((_id, error)) = skipped.pop()
    {
        return Err(error);
    }

    for (added_count, user) in newcomers.iter().enumerate() {
        let request = || ChangeAppRoom::new(room, AppRoomChange::Add(*user));
        if let Err(error) = change(call, request, until).await {
            return Err(after_adding(&newcomers[..added_count], error));
        }
    }

    let mut response = describe_room(call, room).await?;
    if !skipped.is_empty() {
        let errors = skipped
            .into_iter()
            .map(|(id, error)| json!({ "user": id, "ok": false, "error": error.0.code }));
        response["errors"] = errors.collect();
    }
    Ok(response)
}

/// The IDs in the argument `users`. Fails if there are none, or too many.
fn invited_ids(arguments: &Arguments) -> Result<Vec<String>, SlackError> {
    let users = arguments.items("users");
    if !(1..=INVITED_MAX).contains(&users.len()) {
        let code = if users.is_empty() { "no_user" } else { "too_many_users" };
        return Err(SlackError::new(code, format!("name 1 to {INVITED_MAX} users")));
    }
    Ok(users)
}

/// Returns the account that an ID stands for, if the app can add it to the room.
async fn check_user(
    call: &mut Call,
    room: RoomId,
    id: &str,
    until: Instant,
) -> Result<AccountId, SlackError> {
    let user = ids::account(id)?;
    change(call, || ChangeAppRoom::new(room, AppRoomChange::CheckUser(user)), until).await?;
    Ok(user)
}

/// Sends a request, and repeats it while it meets a rate limit, up to the time `until`. Repeating
/// the whole method instead would spend the allowance on the same first users each time.
async fn change(
    call: &mut Call,
    request: impl Fn() -> ChangeAppRoom + Send + Sync,
    until: Instant,
) -> Result<(), SlackError> {
    loop {
        let Err(error) = call.change(request()).await else { return Ok(()) };
        match pause_after(&error, until) {
            Some(pause) if error.status == StatusCode::TOO_MANY_REQUESTS => sleep(pause).await,
            _ => return Err(error.into()),
        }
    }
}

/// The error for a call that has failed after adding these users. It is permanent, because a
/// temporary one would suggest that nothing has happened.
fn after_adding(added: &[AccountId], error: SlackError) -> SlackError {
    if added.is_empty() {
        return error;
    }
    let added: Vec<String> = added.iter().map(|user| user_id(*user)).collect();
    let reason = format!("added {}, but not the next user: {}", added.join(", "), error.0.reason);
    SlackError::new("cant_invite", reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failure_after_some_users_names_them_and_is_not_retried() {
        let limited = || {
            let mut error = SlackError::new("ratelimited", "too fast");
            error.0.status = StatusCode::TOO_MANY_REQUESTS;
            error
        };
        assert_eq!(after_adding(&[], limited()).0.code, "ratelimited");

        let bob = AccountId::new(7);
        let SlackError(error) = after_adding(&[bob], limited());
        assert_eq!((error.status, error.code), (StatusCode::OK, "cant_invite"));
        assert!(error.reason.contains(&user_id(bob)), "{}", error.reason);
    }
}
