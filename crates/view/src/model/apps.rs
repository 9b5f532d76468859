//! Apps: their buttons and commands, and what administrators do with them.

use chatty_protocol::features::app_views::Gesture;
use chatty_protocol::id::{AccountId, Mid};
use serde::{Deserialize, Serialize};

use super::{
    AppForm, AppHome, AppLauncher, AppPart, AppSurface, ConversationId, EntryId, RequestStatus,
    TextSpan,
};

/// What an app's entry has besides its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppEntry {
    /// Whether only this user sees it. It is not stored.
    pub is_private: bool,
    /// Its buttons, each with the action for a click.
    pub buttons: Vec<AppButton>,
    /// The blocks to draw instead of the entry's text and buttons, if the view has [forms](crate::View::with_forms).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "ts", ts(optional))]
    pub parts: Option<Vec<AppPart>>,
    /// What their controls act on. A webhook's have nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "ts", ts(optional))]
    pub surface: Option<AppSurface>,
    /// Otherwise: the text to show instead of the entry's, which has each control in its row.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "ts", ts(optional))]
    pub text: Option<Vec<TextSpan>>,
}

/// A button of an app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppButton {
    /// What it says.
    pub label: String,
    /// Whether it is the expected choice.
    pub is_primary: bool,
    /// Whether it is shown as a warning.
    pub is_dangerous: bool,
    /// What the user must confirm first.
    pub question: Option<String>,
    /// What to do for a click.
    pub click: Click,
}

/// Names a button as the user saw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
pub struct Click {
    pub(crate) entry: EntryId,
    pub(crate) index: u8,
    #[cfg_attr(feature = "ts", ts(type = "string | null"))]
    pub(crate) edit: Option<Mid>,
}

/// The chat's apps.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppsState {
    /// The apps, once an administrator has [asked for them](AppAction::Load).
    pub apps: Option<Vec<AppSummary>>,
    /// The status of the latest change.
    pub status: RequestStatus,
    /// The variables of the app that has just got tokens, on a line each.
    pub environment: Option<String>,
    /// The name of the app to which the draft would be sent.
    pub draft_recipient: Option<String>,
    /// The open modals, from the bottom.
    pub forms: Vec<AppForm>,
    /// The open App Home.
    pub home: Option<AppHome>,
    /// The apps that have an App Home or shortcuts.
    pub launchers: Vec<AppLauncher>,
    /// The name and the status of each app that is working in the active conversation.
    pub statuses: Vec<(String, String)>,
}

/// An app, for administrators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppSummary {
    /// Its account.
    #[cfg_attr(feature = "ts", ts(type = "string"))]
    pub account: AccountId,
    /// Its nickname.
    pub name: String,
    /// Its commands, with their slashes and separated by spaces.
    pub commands: String,
    /// Its request URL, if it is the user's own.
    pub url: String,
    /// The name of its responsible user.
    pub responsible: String,
    /// Whether that is this user.
    pub is_own: bool,
    /// Whether it is paused.
    pub is_paused: bool,
    /// Whether it has a socket.
    pub is_connected: bool,
    /// How many events were too old to be delivered.
    pub missed: u64,
    /// When it was last refused, and why.
    pub refusal: Option<(u64, String)>,
    /// Why it can only post.
    #[cfg_attr(feature = "ts", ts(optional = nullable))]
    pub limitation: Option<String>,
}

/// Something to do with an app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AppAction {
    /// Clicks a button. If it has a question, that is shown, and a second click confirms it.
    Click(Click),
    /// Clicks a button whose question the user has confirmed.
    ClickConfirmed(Click),
    /// Uses a control, or submits or closes a modal, with the values of all its controls.
    Use(AppSurface, Gesture, Vec<Vec<String>>),
    /// Runs an app's shortcut with this callback ID, on a message or by itself.
    Shortcut(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId, String, Option<EntryId>),
    /// Opens an App Home.
    OpenHome(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId),
    /// Closes it.
    CloseHome,
    /// Loads the commands and shortcuts again.
    Refresh,
    /// Removes a private reply.
    Dismiss(EntryId),
    /// Loads the list.
    Load,
    /// Creates an app with this name, these commands and this request URL.
    Create(String, String, String),
    /// Gives an app these commands and this request URL.
    Change(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId, String, String),
    /// Adds an app to a room.
    AddTo(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId, ConversationId),
    /// Replaces an app's tokens.
    ReplaceTokens(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId),
    /// Removes an app.
    Remove(#[cfg_attr(feature = "ts", ts(type = "string"))] AccountId),
    /// Forgets the tokens and the status.
    Close,
}
