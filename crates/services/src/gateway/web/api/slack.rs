//! The subset of Slack's Web API and Socket Mode that apps use. An *app* is a program with an
//! account of its own. See `docs/integrate/apps.md`.
//!
//! This file authenticates and dispatches the two kinds of request:
//!
//! - A call of a *method*, such as `/api/chat.postMessage`, carries the app's token.
//! - A request to a *link*, under `/api/link/`, needs no token, because the URL contains it in
//!   encrypted form. Links open sockets, upload files and respond to users.
//!
//! As in chatty's own HTTP API, each method runs in a session of its own inside this server. A
//! [`Call`] holds that session, and a [`Client`] has what is needed to open one.
//!
//! The child modules are:
//!
//! - `arguments`, `error`, `ids`: how a call and its result are written
//! - `chat`, `scheduled`, `streams`, `views`, `users`, `conversations`, `history`, `marks`,
//!   `invite`, `uploads`: the methods
//! - `content`, `link_names`, `objects`: messages from an app, and messages for an app
//! - `socket`, `events`, `directory`: Socket Mode, in which an app receives events over a WebSocket
//! - `interactions`, `actions`, `responses`, `request_url`: a user's commands, clicks and forms,
//!   and the app's responses to them
//! - `acknowledgement`: parsing the first of those responses
//! - `links`, `tickets`: links, and the encrypted IDs with which an app opens and updates dialogs

mod acknowledgement;
mod actions;
mod arguments;
mod chat;
mod content;
mod conversations;
mod directory;
mod error;
mod events;
mod history;
mod ids;
mod interactions;
mod invite;
mod link_names;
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
mod webhook_ids;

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
use super::route::PathValues;
use super::{ApiError, PREFIX};
use crate::gateway::web::assets::set_header;
use crate::gateway::web::deadline::Deadline;
use crate::gateway::web::files::StreamedResponse;
use crate::gateway::web::workers::Share;
use crate::gateway::web::{Exposure, WebGateway, origin};
use arguments::Arguments;
use conversations::Listing;
use error::SlackError;
use links::{Link, Purpose};
use marks::MarkChange;

/// How long this server retries a call that meets a rate limit, or a server that is not ready. It
/// does so because Slack's client for Python doesn't retry.
const RETRY_LIMIT: Duration = Duration::from_secs(5);
/// The shortest pause before a refused request is repeated.
const PAUSE_MIN_MS: u32 = 20;
/// The longest pause before a refused request is repeated.
const PAUSE_MAX_MS: u32 = 1000;
/// How much of a method's name is recorded with a refusal. The caller chooses the name, so it can
/// have any length.
const NOTED_CHARS_MAX: usize = 64;
/// The value of the header `x-oauth-scopes`, which lists a token's permissions in Slack's terms.
/// Without that header, the bot framework Errbot takes the token for that of a classic Slack app.
const SCOPES: &str = "app_mentions:read,assistant:write,channels:history,channels:join,channels:manage,channels:read,chat:write,commands,files:read,files:write,im:history,pins:read,pins:write,reactions:read,reactions:write,usergroups:read,users:read";

/// The JSON object that a method returns, or an error. [`respond`] adds the object's key `ok`.
type Outcome = Result<Value, SlackError>;

/// The app that is calling, and how it has reached this server.
#[derive(Clone)]
struct Client {
    gateway: WebGateway,
    /// The app's token. It is empty until it has been read from the request, and is only checked
    /// when a session is opened.
    token: String,
    /// The scheme and host with which URLs for the app begin, such as `https://chat.example.org`.
    origin: String,
    /// The app's IP address.
    from: IpAddr,
    /// When the HTTP connection is closed, unless a handler extends that time.
    deadline: Deadline,
}

/// Whether a path belongs to the Slack API. chatty's own HTTP API is also under `/api/`, but its
/// first segment is a version such as `v1`, whereas a method's name has a dot.
pub(super) fn has_route(path: &str) -> bool {
    let first_segment =
        path.strip_prefix(PREFIX).and_then(|rest| rest.split('/').next()).unwrap_or_default();
    first_segment.contains('.') || first_segment == links::FOLDER
}

/// How long to wait before a refused request is repeated. Returns `None` if the refusal is
/// permanent, or the pause would last beyond `until`.
fn pause_after(error: &ApiError, until: Instant) -> Option<Duration> {
    let pause = Duration::from_millis(error.retry_ms.clamp(PAUSE_MIN_MS, PAUSE_MAX_MS).into());
    let is_worth_retrying =
        super::error::is_temporary(error.status) && Instant::now() + pause < until;
    is_worth_retrying.then_some(pause)
}

impl Client {
    /// This app's share of the workers. The token must have been verified, or a stranger could get
    /// any number of shares.
    fn share(&self) -> Share {
        self.gateway.0.workers.share(&self.token)
    }

    /// Makes up the head of an HTTP request that carries this client's token. The code that opens
    /// sessions reads the token from such a head.
    fn head(&self) -> Result<Parts, SlackError> {
        let request =
            Request::builder().header(AUTHORIZATION, format!("Bearer {}", self.token)).body(());
        let request =
            request.map_err(|_| SlackError::new("invalid_auth", "that is not a token"))?;
        let (head, ()) = request.into_parts();
        Ok(head)
    }

    /// Opens a session with this client's token, which must be an app's. A temporary refusal is
    /// retried for up to [`RETRY_LIMIT`].
    async fn open(&self) -> Result<Call, SlackError> {
        let until = Instant::now() + RETRY_LIMIT;
        loop {
            let gateway = self.gateway.clone();
            let deadline = self.deadline.clone();
            let no_path_values = PathValues::new();
            match Call::open(gateway, self.head()?, no_path_values, self.from, deadline).await {
                Ok(call) if call.account().is_app() => return Ok(call),
                Ok(_) => {
                    return Err(SlackError::new(
                        "not_allowed_token_type",
                        "use a token from `chatty app create`",
                    ));
                }
                Err(error) => {
                    let Some(pause) = pause_after(&error, until) else { return Err(error.into()) };
                    sleep(pause).await;
                }
            }
        }
    }
}

/// Answers a request whose path [`has_route`] has accepted. `from` is the caller's address, and
/// `exposure` says whether the connection is encrypted.
pub(super) async fn respond(
    gateway: &WebGateway,
    mut head: Parts,
    body: RequestBody,
    (from, exposure): (IpAddr, Exposure),
    deadline: Deadline,
) -> StreamedResponse {
    // The token is filled in later, from the link or from the method's header or arguments.
    let origin = request_origin(&head, exposure);
    let client = Client { gateway: gateway.clone(), token: String::new(), origin, from, deadline };

    let route = head.uri.path().strip_prefix(PREFIX).unwrap_or_default().to_owned();
    let outcome = match route.split_once('/') {
        Some((links::FOLDER, sealed)) => {
            let outcome = match Link::open(client, sealed.trim_end_matches('/')).await {
                // The response to a WebSocket handshake is not JSON.
                Ok((client, Purpose::Socket)) => {
                    return socket::upgrade(client, &mut head)
                        .unwrap_or_else(SlackError::into_response);
                }
                Ok((client, Purpose::Upload(id, name))) => {
                    uploads::receive(&client, head, body, id, name).await
                }
                Ok((client, Purpose::Response(target))) => {
                    responses::respond_at_url(&client, &head, body, target).await
                }
                Err(error) => Err(error),
            };
            // Those who use a link look only at the HTTP status, so an error must not have 200.
            outcome.map_err(SlackError::with_status)
        }
        _ => call_method(client, &route, &head, body).await,
    };

    let mut response = match outcome {
        Ok(mut value) => {
            value["ok"] = true.into();
            json_response(&value)
        }
        Err(error) => error.into_response(),
    };
    set_header(&mut response, HeaderName::from_static("x-oauth-scopes"), SCOPES);
    response
}

/// The scheme and host at which the caller has reached this server.
fn request_origin(head: &Parts, exposure: Exposure) -> String {
    // A request that a proxy has forwarded is assumed to have reached the proxy over TLS.
    let is_secure = exposure == Exposure::Encrypted || origin::is_forwarded(&head.headers);
    let scheme = if is_secure { "https" } else { "http" };
    let host = head.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    format!("{scheme}://{host}")
}

/// The token in the `Authorization` header, whatever its scheme.
fn header_token(head: &Parts) -> Option<String> {
    let header = head.headers.get(AUTHORIZATION)?.to_str().ok()?;
    let (_scheme, token) = header.split_once(' ')?;
    Some(token.trim().to_owned())
}

/// Authenticates the caller, runs a method, and records the method's error for the administrators.
/// A call that meets a rate limit is repeated for up to [`RETRY_LIMIT`].
async fn call_method(mut client: Client, method: &str, head: &Parts, body: RequestBody) -> Outcome {
    // This is the only method that needs no token.
    if method == "api.test" {
        return Ok(json!({}));
    }

    // The token may be in the body, so until that is parsed, the caller is known only by address.
    let share = client.gateway.0.workers.share(&client.from.to_string());
    let (arguments, _memory) = match Arguments::read(head, body, &share).await {
        Ok((arguments, memory)) => (Ok(arguments), Some(memory)),
        Err(error) => (Err(error), None),
    };
    let token = header_token(head).or_else(|| arguments.as_ref().ok()?.text("token"));
    let Some(token) = token else {
        // The token may be among arguments that could not be read, so their error comes first.
        let error =
            arguments.err().unwrap_or_else(|| SlackError::new("not_authed", "send a token"));
        return Err(error);
    };
    client.token = token;

    // The session is opened even if the arguments are malformed, because recording their error
    // needs it.
    let mut call = client.open().await?;
    let share = client.share();
    let until = Instant::now() + RETRY_LIMIT;
    let outcome = match arguments {
        Err(error) => Err(error),
        Ok(arguments) => loop {
            let handler = Box::pin(dispatch(&client, &mut call, method, &arguments));
            let attempt = share.drive(handler).await;
            match attempt {
                // Only a rate limit is safe to retry: it is certain to have changed nothing.
                Err(SlackError(error)) if error.status == StatusCode::TOO_MANY_REQUESTS => {
                    let Some(pause) = pause_after(&error, until) else {
                        break Err(SlackError(error));
                    };
                    sleep(pause).await;
                }
                outcome => break outcome,
            }
        },
    };
    note_refusal(&mut call, method, outcome).await
}

/// Records the error or warning of an outcome, if it has one, and returns the outcome unchanged.
/// `operation` is the method's name, or says what else the app did.
///
/// Programs such as Alertmanager hide errors, so administrators get to see each app's last one.
async fn note_refusal(call: &mut Call, operation: &str, outcome: Outcome) -> Outcome {
    // Only the code is recorded, because the reason might name a private room.
    let code = match &outcome {
        Err(SlackError(error)) => Some(error.code),
        Ok(response) => response["warning"].as_str(),
    };
    if let Some(code) = code {
        let operation: String = operation.chars().take(NOTED_CHARS_MAX).collect();
        let note = format!("{operation}: {code}");
        let noted = call.feature(NoteAppRefusal::new(note.clone())).await;

        // The rate limit that has refused a call can also refuse the note about it.
        if let Err(rejection) = noted
            && let Some(pause) = pause_after(&rejection.into(), Instant::now() + RETRY_LIMIT)
        {
            sleep(pause).await;
            _ = call.feature(NoteAppRefusal::new(note)).await;
        }
    }
    outcome
}

/// Runs the method with this name once.
async fn dispatch(
    client: &Client,
    call: &mut Call,
    method: &str,
    arguments: &Arguments,
) -> Outcome {
    match method {
        "auth.test" => users::identity(client, call).await,
        "team.info" => users::team(client, call, arguments).await,
        "apps.connections.open" => {
            let url = Link::make(client, Purpose::Socket).await?;
            // This turns `http://` into `ws://`, and `https://` into `wss://`.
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
        // The flag says whether this is the stream's last piece.
        "chat.appendStream" => streams::append(call, arguments, false).await,
        "chat.stopStream" => streams::append(call, arguments, true).await,
        "assistant.threads.setStatus" => streams::set_status(call, arguments).await,
        // The flag says whether the dialog goes on top of those that are open.
        "views.open" => views::open(call, arguments, false).await,
        "views.push" => views::open(call, arguments, true).await,
        "views.update" => views::update(call, arguments).await,
        "views.publish" => views::publish(call, arguments).await,
        "reactions.add" => marks::react(call, arguments, MarkChange::Add).await,
        "reactions.remove" => marks::react(call, arguments, MarkChange::Remove).await,
        "reactions.get" => marks::get_reactions(client, call, arguments).await,
        "pins.add" => marks::pin(call, arguments, MarkChange::Add).await,
        "pins.remove" => marks::pin(call, arguments, MarkChange::Remove).await,
        "pins.list" => marks::list_pins(client, call, arguments).await,
        "users.info" => users::info(call, arguments).await,
        "users.list" => users::list(call, arguments).await,
        "users.profile.get" => users::profile(call, arguments).await,
        "users.getPresence" => users::presence(call, arguments).await,
        "bots.info" => users::bot(call, arguments).await,
        "usergroups.list" => users::groups(call, arguments).await,
        "usergroups.users.list" => users::group_members(call, arguments).await,
        "users.conversations" => conversations::list(call, arguments, Listing::Joined).await,
        "conversations.list" => conversations::list(call, arguments, Listing::Visible).await,
        "conversations.info" => conversations::info(call, &arguments.required("channel")?).await,
        "conversations.members" => conversations::members(call, arguments).await,
        "conversations.open" => conversations::open(call, arguments).await,
        "conversations.join" => conversations::join(call, arguments).await,
        "conversations.leave" => conversations::leave(call, arguments).await,
        "conversations.create" => conversations::create(call, arguments).await,
        "conversations.invite" => invite::invite(call, arguments).await,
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
