//! The blocks, modals, shortcuts and App Homes of apps, and the rooms that apps create.
//!
//! No server stores a view. The client holds it, and sends it back with the servers' seal when its user acts on it.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use super::apps::Trigger;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::layout::Layout;
use crate::types::message::MessageRef;

/// The first version of the client protocol with views.
pub const VIEWS_SINCE: u16 = 7;
/// The most bytes of an encoded view. It leaves space in a request for the user's input.
pub const VIEW_BYTES_MAX: usize = 36 << 10;
/// The most bytes that a user can enter in one view.
pub const INPUT_BYTES_MAX: usize = 24 << 10;
/// The most modals on top of each other, as in Slack.
pub const MODALS_MAX: usize = 3;
/// For how long after a user's action the app can open a modal.
pub const TRIGGER_MS: u64 = 10_000;
/// The most shortcuts of an app.
pub const SHORTCUTS_MAX: usize = 10;
/// The longest name or callback ID of a shortcut, and the longest status.
pub const LABEL_BYTES_MAX: usize = 255;

/// Where users can start something in an app, besides its commands.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppSurfaces {
    /// Whether it has an App Home.
    pub has_home: bool,
    /// Its shortcuts.
    pub shortcuts: Vec<Shortcut>,
}

/// An item that an app adds to a menu.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS), ts(rename = "AppShortcut"))]
#[non_exhaustive]
pub struct Shortcut {
    /// What the item says.
    pub name: String,
    /// The app's name for it.
    pub callback_id: String,
    /// Whether it is in a message's menu.
    pub is_for_message: bool,
}

/// Blocks that an app shows to one user.
///
/// Show it if it belongs to a private reply that you have, to the App Home that is open, or to your own trigger or modal.
#[update(154)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AppView {
    /// The app.
    pub app: AccountId,
    /// Its nickname.
    pub nick: String,
    /// What it shows.
    pub content: ViewContent,
    /// The servers' signature, which any use of it needs.
    pub seal: u128,
}

/// What a view shows, and where.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ViewContent {
    /// The conversation in which the user must be able to post to use it.
    pub room: RoomId,
    /// Where it is shown.
    pub place: ViewPlace,
    /// It never replaces a view with a greater number.
    pub version: u64,
    /// It only replaces the view with this number, if there is one.
    pub replaces: Option<u64>,
    /// Its blocks.
    pub layout: Layout,
}

/// Where a view is shown.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ViewPlace {
    /// Instead of the text of the private reply with this ID.
    Reply(Mid),
    /// In the App Home.
    Home,
    /// In a dialog.
    Modal(Modal),
}

/// What surrounds a modal's blocks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Modal {
    /// It stays the same in updates.
    pub id: Mid,
    /// The number of the trigger that it answers. `None` in an update.
    pub trigger: Option<u64>,
    /// Whether it goes on top of the open modals, instead of replacing them.
    pub is_pushed: bool,
    /// Its heading.
    pub title: String,
    /// The label of its button for submitting. Without one, it can only be closed.
    pub submit: String,
    /// The label of its button for closing, or empty.
    pub close: String,
    /// Whether the app is told when it is closed.
    pub reports_closing: bool,
    /// Whether closing it also closes those below it.
    pub closes_all: bool,
}

/// Shows a view to a user, on the devices that are connected. It is never stored.
///
/// - Response: `Done`.
#[request(230, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ShowView {
    /// The user.
    pub user: AccountId,
    /// The view.
    pub content: ViewContent,
}

/// Uses a control, or submits or closes a modal. It is never stored.
///
/// - Response: `Done`, and later `InteractionHandled` (124), or `FormAnswered` (155) for a submission.
#[request(231, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UseControl {
    /// Where and until when it can run.
    pub trigger: Trigger,
    /// What has the controls.
    pub source: ControlSource,
    /// What the user did.
    pub gesture: Gesture,
    /// The values of each control, in their order.
    pub values: Vec<Vec<String>>,
    /// The IDs of the modals below this one, from the bottom.
    pub below: Vec<Mid>,
}

/// What has controls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ControlSource {
    /// A message, with the edit that the user saw.
    Message(Identity, Option<Mid>),
    /// A view, as it arrived.
    View(Box<AppView>),
}

/// What a user did with some blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Gesture {
    /// They used the control at this position.
    Control(u16),
    /// They submitted the modal.
    Submit,
    /// They closed the modal.
    Close,
    /// They closed it and all below it.
    CloseAll,
}

/// A [`UseControl`] that a server has checked.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ControlInput {
    /// What has the controls.
    pub origin: ControlOrigin,
    /// Its blocks.
    pub layout: Layout,
    /// What the user did.
    pub gesture: Gesture,
    /// The values of each control.
    pub values: Vec<Vec<String>>,
    /// The IDs of the modals below it.
    pub below: Vec<Mid>,
}

/// Where a [`ControlInput`] comes from.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ControlOrigin {
    /// A message.
    Message(MessageRef),
    /// A view, with its version.
    View(ViewPlace, u64),
}

/// Runs an app's shortcut, or tells it that its App Home was opened. It is never stored.
///
/// - Response: `Done`, and later `InteractionHandled` (124) for a shortcut.
#[request(232, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct UseShortcut {
    /// Where and until when it can run.
    pub trigger: Trigger,
    /// The app.
    pub app: AccountId,
    /// The shortcut's callback ID, or `None` for the App Home.
    pub callback_id: Option<String>,
    /// The message of a message shortcut.
    pub message: Option<Identity>,
}

/// Answers a user's submission of a modal.
///
/// - Response: `Done`.
#[request(233, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AnswerForm {
    /// The user.
    pub user: AccountId,
    /// The number of the submission's trigger.
    pub id: u64,
    /// What happens to the modal.
    pub outcome: FormOutcome,
}

/// An app has answered the submission of a modal.
#[update(155)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct FormAnswered {
    /// The app.
    pub app: AccountId,
    /// The number of the submission's trigger.
    pub id: u64,
    /// What happens to the modal.
    pub outcome: FormOutcome,
}

/// What happens to a submitted modal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum FormOutcome {
    /// It closes.
    Close,
    /// It closes with all below it.
    CloseAll,
    /// It stays, with these errors by block ID.
    Stay(Vec<(String, String)>),
    /// It stays, because the app's answer can't be shown.
    Unreadable,
}

/// Says what an app is doing in a conversation, like typing. It ends with the app's next message, or with an empty text.
///
/// - Response: `Done`.
#[request(234, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetAppStatus {
    /// The conversation.
    pub room: RoomId,
    /// What follows the app's name, such as `is thinking…`.
    pub text: String,
}

/// Creates a room for an app. Its responsible user joins as the founder, and the app as a member.
///
/// - Response: `Done`.
#[request(235, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreateAppRoom {
    /// Its name.
    pub name: String,
    /// Whether only members can read it.
    pub is_private: bool,
}

/// Adds a user to a room that the app has created, or pins a message there.
///
/// - Response: `Done`.
#[request(236, Changes, follows_messages)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ChangeAppRoom {
    /// The room.
    pub room: RoomId,
    /// What to do.
    pub change: AppRoomChange,
}

/// What an app can do in a room that it has created.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum AppRoomChange {
    /// Adds a user.
    Add(AccountId),
    /// Pins a message.
    Pin(MessageRef),
    /// Unpins a message.
    Unpin(MessageRef),
    /// Changes nothing, and is refused if adding this user would be.
    CheckUser(AccountId),
}
