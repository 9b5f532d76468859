//! The subset of Slack's Web API and Socket Mode that apps use. See `docs/integrate/apps.md`.
//!
//! - `arguments`, `error`, `ids`: how a call and its result are written
//! - `chat`, `scheduled`, `streams`, `views`, `users`, `conversations`, `history`, `marks`, `uploads`: the methods
//! - `content`, `objects`: messages from and for an app
//! - `socket`, `events`: Socket Mode
//! - `interactions`, `actions`, `responses`, `request_url`: what users do with an app, and its answers
//! - `links`, `tickets`: the URLs that stand for a token, and the IDs of triggers and views

mod actions;
mod arguments;
mod chat;
mod content;
mod conversations;
mod error;
mod events;
mod history;
mod ids;
mod interactions;
mod links;
mod marks;
mod objects;
mod request_url;
mod responses;
mod scheduled;
mod socket;
mod streams;
mod tickets;
mod uploads;
mod users;
mod views;

use std::net::IpAddr;
use std::time::Duration;

use chatty_core::chat::features::apps::NoteAppRefusal;
use hyper::header::{AUTHORIZATION, HOST, HeaderName};
use hyper::http::request::Parts;
use hyper::{Request, StatusCode};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::call::Call;
use super::input::RequestBody;
use super::output::json_response;
use super::{ApiError, PREFIX};
use crate::gateway::web::assets::set_header;
use crate::gateway::web::deadline::Deadline;
use crate::gateway::web::files::StreamedResponse;
use crate::gateway::web::{Exposure, WebGateway, origin};
use arguments::Arguments;
use error::SlackError;
use links::{Link, Purpose};

/// Python's client doesn't retry, so a call waits this long for a rate limit or a server that is not ready.
const PATIENCE: Duration = Duration::from_secs(5);
/// Errbot takes a token without this header for one of a classic app.
const SCOPES: &str = "app_mentions:read,assistant:write,channels:history,channels:join,channels:manage,channels:read,chat:write,commands,files:read,files:write,im:history,pins:read,pins:write,reactions:read,reactions:write,usergroups:read,users:read";

type Outcome = Result<Value, SlackError>;

/// Who is calling, and at which address.
#[derive(Clone)]
struct Client {
    gateway: WebGateway,
    token: String,
    /// Such as `https://chat.example.org`.
    origin: String,
    from: IpAddr,
    deadline: Deadline,
}

/// A method's name has a dot, and the routes of the HTTP API have a version.
pub(super) fn has_route(path: &str) -> bool {
    let first =
        path.strip_prefix(PREFIX).and_then(|rest| rest.split('/').next()).unwrap_or_default();
    first.contains('.') || first == links::FOLDER
}

/// How long to wait before a refused request is repeated, if that is worth it.
fn pause_after(error: &ApiError, until: Instant) -> Option<Duration> {
    let pause = Duration::from_millis(error.retry_ms.clamp(20, 1000).into());
    (super::error::is_temporary(error.status) && Instant::now() + pause < until).then_some(pause)
}

impl Client {
    fn head(&self) -> Result<Parts, SlackError> {
        let request =
            Request::builder().header(AUTHORIZATION, format!("Bearer {}", self.token)).body(());
        Ok(request
            .map_err(|_| SlackError::new("invalid_auth", "that is not a token"))?
            .into_parts()
            .0)
    }

    async fn open(&self) -> Result<Call, SlackError> {
        let until = Instant::now() + PATIENCE;
        loop {
            let gateway = self.gateway.clone();
            let deadline = self.deadline.clone();
            match Call::open(gateway, self.head()?, Default::default(), self.from, deadline).await {
                Ok(call) if call.account().is_app() => return Ok(call),
                Ok(_) => {
                    return Err(SlackError::new(
                        "not_allowed_token_type",
                        "use a token from `chatty app create`",
                    ));
                }
                Err(error) => sleep(pause_after(&error, until).ok_or(error)?).await,
            }
        }
    }
}

pub(super) async fn respond(
    gateway: &WebGateway,
    mut head: Parts,
    body: RequestBody,
    (from, exposure): (IpAddr, Exposure),
    deadline: Deadline,
) -> StreamedResponse {
    let is_secure = exposure == Exposure::Encrypted || origin::is_forwarded(&head.headers);
    let host = head.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let origin = format!("{}://{host}", if is_secure { "https" } else { "http" });
    let client = Client { gateway: gateway.clone(), token: String::new(), origin, from, deadline };

    let route = head.uri.path().strip_prefix(PREFIX).unwrap_or_default().to_owned();
    let outcome = match route.split_once('/') {
        Some((links::FOLDER, sealed)) => {
            match Link::open(client, sealed.trim_end_matches('/')).await {
                Ok((client, Purpose::Socket)) => {
                    return socket::upgrade(client, &mut head)
                        .unwrap_or_else(SlackError::into_response);
                }
                Ok((client, Purpose::Upload(id, name))) => {
                    uploads::receive(&client, head, body, id, name).await
                }
                Ok((client, Purpose::Response(place))) => {
                    responses::respond_at_url(&client, &head, body, place).await
                }
                Err(error) => Err(error),
            }
            .map_err(SlackError::with_status)
        }
        _ => call_method(client, &route, &head, body).await,
    };

    let mut response = outcome.map_or_else(SlackError::into_response, |mut value| {
        value["ok"] = true.into();
        json_response(&value)
    });
    set_header(&mut response, HeaderName::from_static("x-oauth-scopes"), SCOPES);
    response
}

async fn call_method(mut client: Client, method: &str, head: &Parts, body: RequestBody) -> Outcome {
    if method == "api.test" {
        return Ok(json!({}));
    }

    let arguments = Arguments::read(head, body).await;
    let header =
        head.headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok()?.split_once(' '));
    let token = header.map(|(_, token)| token.trim().to_owned());
    client.token = match token.or_else(|| arguments.as_ref().ok()?.text("token")) {
        Some(token) => token,
        None => {
            return Err(arguments
                .err()
                .unwrap_or_else(|| SlackError::new("not_authed", "send a token")));
        }
    };

    let mut call = client.open().await?;
    let until = Instant::now() + PATIENCE;
    let outcome = match arguments {
        Err(error) => Err(error),
        Ok(arguments) => loop {
            match dispatch(&client, &mut call, method, &arguments).await {
                // Only this refusal is certain to have changed nothing.
                Err(SlackError(error)) if error.status == StatusCode::TOO_MANY_REQUESTS => {
                    sleep(pause_after(&error, until).ok_or(SlackError(error))?).await;
                }
                outcome => break outcome,
            }
        },
    };
    note_refusal(&mut call, method, outcome).await
}

/// Programs such as Alertmanager hide errors, so administrators get to see the last one.
async fn note_refusal(call: &mut Call, what: &str, outcome: Outcome) -> Outcome {
    // The reason might name a private room.
    let code = match &outcome {
        Err(SlackError(error)) => Some(error.code),
        Ok(response) => response["warning"].as_str(),
    };
    if let Some(code) = code {
        let what: String = what.chars().take(64).collect();
        _ = call.feature(NoteAppRefusal::new(format!("{what}: {code}"))).await;
    }
    outcome
}

async fn dispatch(
    client: &Client,
    call: &mut Call,
    method: &str,
    arguments: &Arguments,
) -> Outcome {
    match method {
        "auth.test" => Ok(users::identity(client, call)),
        "team.info" => users::team(client, call).await,
        "apps.connections.open" => {
            let url = Link::make(client, Purpose::Socket).await?;
            Ok(json!({ "url": url.replacen("http", "ws", 1) }))
        }
        "chat.postMessage" => chat::post_message(call, arguments).await,
        "chat.postEphemeral" => chat::post_ephemeral(call, arguments).await,
        "chat.update" => chat::update(call, arguments).await,
        "chat.delete" => chat::delete(call, arguments).await,
        "chat.getPermalink" => chat::permalink(client, call, arguments).await,
        "chat.scheduleMessage" => scheduled::schedule(call, arguments).await,
        "chat.scheduledMessages.list" => scheduled::list(call, arguments).await,
        "chat.deleteScheduledMessage" => scheduled::cancel(call, arguments).await,
        "chat.startStream" => streams::start(call, arguments).await,
        "chat.appendStream" => streams::append(call, arguments, false).await,
        "chat.stopStream" => streams::append(call, arguments, true).await,
        "assistant.threads.setStatus" => streams::set_status(call, arguments).await,
        "views.open" => views::open(call, arguments, false).await,
        "views.push" => views::open(call, arguments, true).await,
        "views.update" => views::update(call, arguments).await,
        "views.publish" => views::publish(call, arguments).await,
        "reactions.add" => marks::react(call, arguments, true).await,
        "reactions.remove" => marks::react(call, arguments, false).await,
        "reactions.get" => marks::reactions(client, call, arguments).await,
        "pins.add" => marks::pin(call, arguments, true).await,
        "pins.remove" => marks::pin(call, arguments, false).await,
        "pins.list" => marks::pins(client, call, arguments).await,
        "users.info" => users::info(call, arguments).await,
        "users.list" => users::list(call, arguments).await,
        "users.profile.get" => users::profile(call, arguments).await,
        "users.getPresence" => users::presence(call, arguments).await,
        "bots.info" => users::bot(call, arguments).await,
        "usergroups.list" => users::groups(call, arguments).await,
        "usergroups.users.list" => users::group_members(call, arguments).await,
        "users.conversations" => conversations::list(call, arguments, true).await,
        "conversations.list" => conversations::list(call, arguments, false).await,
        "conversations.info" => conversations::info(call, &arguments.required("channel")?).await,
        "conversations.members" => conversations::members(call, arguments).await,
        "conversations.open" => conversations::open(call, arguments).await,
        "conversations.join" => conversations::join(call, arguments).await,
        "conversations.leave" => conversations::leave(call, arguments).await,
        "conversations.create" => conversations::create(call, arguments).await,
        "conversations.invite" => conversations::invite(call, arguments).await,
        "conversations.setTopic" => conversations::set_topic(call, arguments).await,
        "files.info" => uploads::info(client, call, arguments).await,
        "conversations.history" => history::history(client, call, arguments).await,
        "conversations.replies" => history::replies(client, call, arguments).await,
        "files.getUploadURLExternal" => uploads::begin(client, call, arguments).await,
        "files.completeUploadExternal" => uploads::complete(call, arguments).await,
        _ => Err(SlackError::new(
            "unknown_method",
            "chatty doesn't have this method; its manual lists those that it has",
        )),
    }
}
