//! The requests and updates of apps. An app is an account that a program uses through a
//! Slack-compatible API. It can have slash commands and post buttons.
//!
//! An *interaction* is something that a user does with an app, such as a command or a click. It is
//! delivered over the app's socket, or to its request URL if it has no socket.

use std::collections::BTreeSet;

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use super::app_views::{AppSurfaces, ControlInput};
use crate::text;
use crate::types::button::Button;
use crate::types::event::Identity;
use crate::types::extension::Extensions;
use crate::types::id::{AccountId, Mid, RoomId, ServerName};
use crate::types::layout::Layout;
use crate::types::message::{MessageRef, Reply};
use crate::types::secret::Secret;
use crate::types::translatable::Text;
use crate::wire::session::Target;

/// The first version of the client protocol with apps.
pub const APPS_SINCE: u16 = 6;
/// The most apps in a chat.
pub const APPS_MAX: usize = 200;
/// The most commands of an app.
pub const COMMANDS_MAX: usize = 50;
/// The longest command, without its slash.
pub const COMMAND_BYTES_MAX: usize = 32;
/// The longest request URL.
pub const URL_BYTES_MAX: usize = 1024;
/// The longest cursor or refusal that an app's state holds.
pub const STATE_BYTES_MAX: usize = 5000;
/// For how long a command or a click can reach its app.
pub const INTERACTION_MS: u64 = 3000;
/// What the token for an app's requests starts with.
pub const BOT_TOKEN_PREFIX: &str = "xoxb-";
/// What the token for an app's socket starts with. Both tokens have the same permissions.
pub const APP_TOKEN_PREFIX: &str = "xapp-";

/// How users reach an app.
#[derive(Clone, Debug, Hash, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AppSetup {
    /// Its commands, in lower case and without the slash.
    pub commands: Vec<String>,
    /// Where commands and clicks are sent while it has no socket. It may be empty.
    pub url: String,
    /// Its App Home and its shortcuts. A change without them leaves them as they are. Servers before minor version 7
    /// refuse a request that has them.
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub surfaces: Option<AppSurfaces>,
}

/// Creates an app, for which the requester is responsible.
///
/// - Response: `AppCredentials` (122), then `Done`.
#[request(182, Changes, response = AppCredentials)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateApp {
    /// Its nickname.
    pub name: String,
    /// Its commands and URL.
    pub setup: AppSetup,
}

/// Replaces an app's commands and URL.
///
/// - Response: `Done`.
#[request(183, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangeApp {
    /// The app.
    pub app: AccountId,
    /// Its commands and URL.
    pub setup: AppSetup,
}

/// Ends an app's tokens and signing secret, and makes new ones.
///
/// - Response: `AppCredentials` (122), then `Done`.
#[request(184, Changes, response = AppCredentials)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReplaceAppTokens {
    /// The app.
    pub app: AccountId,
}

/// Deletes an app's account. Its messages stay.
///
/// - Response: `Done`.
#[request(185, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RemoveApp {
    /// The app.
    pub app: AccountId,
}

/// Lists the apps. Only administrators get their details.
///
/// - Response: `AppList` (123), then `Done`.
#[request(186, Reads, response = AppList)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListApps {}

/// Identifies a command or a click and limits its life, so that it never runs late or twice.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Trigger {
    /// The number that the client gave the command or click.
    pub id: u64,
    /// The server that it is sent to. Others refuse it.
    pub server: ServerName,
    /// The cluster's time after which it is dropped.
    pub deadline_ms: u64,
}

/// Sends a command to an app. It is never stored.
///
/// - Response: `Done`, and later `InteractionHandled` (124) if the app has acknowledged it.
#[request(187, Reads, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UseCommand {
    /// Where and until when it can run.
    pub trigger: Trigger,
    /// The app.
    pub app: AccountId,
    /// The conversation.
    pub room: RoomId,
    /// The command, without the slash.
    pub command: String,
    /// What follows it.
    pub text: String,
}

/// Clicks a button. It is never stored.
///
/// - Response: `Done`, and later `InteractionHandled` (124) if the app has acknowledged it.
#[request(188, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ClickButton {
    /// Where and until when it can run.
    pub trigger: Trigger,
    /// What has the button.
    pub source: ButtonSource,
    /// Its position there.
    pub index: u8,
}

/// The message or private reply that a clicked button belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ButtonSource {
    /// A message, with the edit that the user saw.
    Message(Identity, Option<Mid>),
    /// A private reply, as it arrived.
    Private(Box<PrivateReply>),
}

/// Sends an app's message, like `SendMessage`. The request's ID for the change is the message's ID.
///
/// - Response: `Sent`.
#[request(189, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SendAsApp {
    /// The recipient.
    pub to: Target,
    /// The text.
    pub text: String,
    /// What it replies to.
    pub reply: Option<Reply>,
    /// Whether a reply stays in its thread.
    pub is_thread_only: bool,
    /// Its buttons.
    pub buttons: Vec<Button>,
    /// Its blocks.
    #[doc(hidden)]
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
}

impl SendAsApp {
    /// Creates it without blocks.
    pub const fn new(
        to: Target,
        text: String,
        reply: Option<Reply>,
        is_thread_only: bool,
        buttons: Vec<Button>,
    ) -> Self {
        Self { to, text, reply, is_thread_only, buttons, layout: None }
    }
}

/// Replaces the text and the buttons of an app's own message.
///
/// - Response: `Done`.
#[request(190, Changes, follows_messages)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct EditAsApp {
    /// The message.
    pub message: Identity,
    /// The text.
    pub text: String,
    /// Its buttons.
    pub buttons: Vec<Button>,
    /// Its blocks, and whether it continues a streamed answer.
    #[doc(hidden)]
    #[serde(
        deserialize_with = "crate::types::trailing",
        skip_serializing_if = "Extensions::is_empty"
    )]
    pub extensions: Extensions,
}

impl EditAsApp {
    /// Creates it without blocks.
    pub const fn new(message: Identity, text: String, buttons: Vec<Button>) -> Self {
        Self { message, text, buttons, extensions: Extensions::NONE }
    }
}

/// Shows a text of an app to one user, on the devices that are connected. It is never stored.
///
/// - Response: `Done`.
#[request(191, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReplyPrivately {
    /// The user.
    pub user: AccountId,
    /// The conversation.
    pub room: RoomId,
    /// It replaces an earlier reply with this ID.
    pub id: Mid,
    /// The text. If it is empty, the earlier reply is removed.
    pub text: String,
    /// Its buttons.
    pub buttons: Vec<Button>,
}

/// Tells a user that the app has got their command or click.
///
/// - Response: `Done`.
#[request(192, Reads)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AcknowledgeInteraction {
    /// The user.
    pub user: AccountId,
    /// The number of its trigger.
    pub id: u64,
}

/// Records how far an app's socket has got. It is ignored if another socket has taken over since.
///
/// - Response: `Done`.
#[request(193, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SaveAppSocket {
    /// The new state.
    pub socket: AppSocket,
    /// Whether it replaces any other socket.
    pub takes_over: bool,
}

/// The socket that gets an app's events.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AppSocket {
    /// A random number.
    pub id: u64,
    /// Whether it was open when this was saved.
    pub is_open: bool,
    /// The ID of the last event that the app has received.
    pub cursor: String,
    /// How many events were too old to be delivered.
    pub missed: u64,
}

/// Records why an app's request was refused, for administrators.
///
/// - Response: `Done`.
#[request(194, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct NoteAppRefusal {
    /// The method and the error.
    pub text: String,
}

/// An app's secrets. They are never shown again.
#[update(122)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppCredentials {
    /// The app.
    pub app: AccountId,
    /// The address of the Web API.
    pub api_url: String,
    /// The token for its requests.
    pub bot_token: Secret,
    /// The token for its socket.
    pub app_token: Secret,
    /// The key with which requests to its URL are signed.
    pub signing_secret: Secret,
}

/// The apps, by name.
#[update(123)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AppList {
    /// The apps.
    pub apps: Vec<AppInfo>,
    /// The App Homes and shortcuts of those that have any.
    #[serde(deserialize_with = "crate::types::trailing", skip_serializing_if = "Vec::is_empty")]
    pub surfaces: Vec<(AccountId, AppSurfaces)>,
}

impl AppList {
    /// Creates it without App Homes and shortcuts.
    pub const fn new(apps: Vec<AppInfo>) -> Self {
        Self { apps, surfaces: Vec::new() }
    }
}

/// An app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppInfo {
    /// The app.
    pub app: AccountId,
    /// Its nickname.
    pub name: String,
    /// Its commands.
    pub commands: Vec<String>,
    /// What only administrators see.
    pub details: Option<AppDetails>,
}

/// What administrators see of an app.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AppDetails {
    /// The name of the user who created it.
    pub responsible: String,
    /// Whether that is the requester.
    pub is_own: bool,
    /// Its request URL, if it is their own.
    pub url: String,
    /// Whether it is paused, because that user is not active.
    pub is_paused: bool,
    /// Whether it has a socket that this server can reach.
    pub is_connected: bool,
    /// How many events were too old to be delivered.
    pub missed: u64,
    /// When it was last refused, in Unix milliseconds, and why.
    pub refusal: Option<(u64, String)>,
}

/// An app has acknowledged a command or a click.
#[update(124)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct InteractionHandled {
    /// The number of its trigger.
    pub id: u64,
}

/// A text of an app that only this user sees.
///
/// Show it in its conversation, instead of any with the same app and ID.
#[update(125)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PrivateReply {
    /// The app.
    pub app: AccountId,
    /// Its nickname.
    pub nick: String,
    /// The conversation.
    pub room: RoomId,
    /// Its ID.
    pub id: Mid,
    /// The text. If it is empty, remove the earlier one.
    pub text: String,
    /// Its buttons.
    pub buttons: Vec<Button>,
    /// The servers' signature, which a click needs.
    pub seal: u128,
}

/// A command or a click, for an app's event stream.
#[update(126)]
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Interaction {
    /// The number of its trigger.
    pub id: u64,
    /// The cluster's time after which it must be dropped.
    pub deadline_ms: u64,
    /// The socket that is to handle it.
    pub socket: u64,
    /// Who did it.
    pub user: AccountId,
    /// The conversation.
    pub room: RoomId,
    /// What they did.
    pub input: InteractionInput,
}

/// What a user did.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum InteractionInput {
    /// They sent this command, and the text after it.
    Command(String, String),
    /// They clicked a button of a message.
    Click(MessageRef, Button),
    /// They clicked a button of the private reply with this ID.
    PrivateClick(Mid, Button),
    /// They used a control of some blocks, or submitted or closed a form.
    Control(Box<ControlInput>),
    /// They ran the shortcut with this callback ID, on a message or by itself.
    Shortcut(String, Option<MessageRef>),
    /// They opened the App Home.
    HomeOpened,
}

impl AppSetup {
    /// Creates a setup without an App Home or shortcuts.
    pub const fn new(commands: Vec<String>, url: String) -> Self {
        Self { commands, url, surfaces: None }
    }

    /// Reads commands as people type them: with or without slashes, and separated by spaces or commas.
    pub fn parse(commands: &str, url: &str) -> Self {
        let words =
            commands.split(|c: char| c == ',' || c.is_whitespace()).filter(|word| !word.is_empty());
        let commands: BTreeSet<_> =
            words.map(|word| word.trim_start_matches('/').to_lowercase()).collect();
        Self::new(commands.into_iter().collect(), url.trim().to_owned())
    }
}

impl AppCredentials {
    /// The variables that Slack's libraries read, as `NAME=value` on a line each.
    pub fn environment(&self) -> String {
        let [bot, app, signing] =
            [&self.bot_token, &self.app_token, &self.signing_secret].map(Secret::reveal);
        format!(
            "SLACK_API_URL={}\nSLACK_BOT_TOKEN={bot}\nSLACK_APP_TOKEN={app}\nSLACK_SIGNING_SECRET={signing}",
            self.api_url
        )
    }
}

/// The error for an app that may still post, but may no longer read.
pub fn posting_only() -> Text {
    text!(
        "app-can-only-post",
        "this app can only post, because its responsible user was deleted or has to log in again; an administrator can remove it and create it again"
    )
}
