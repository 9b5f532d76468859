//! The user interface that an app describes, in the form in which a front end draws it.
//!
//! An *app* is an outside program that takes part in the chat. The terms follow Slack's Block Kit:
//!
//! - A *block* is one row of a layout, such as a heading or a text. Blocks are grouped into
//!   *parts*.
//! - A *control* is a button, a menu or an input field in a block.
//! - A *modal* is an app's dialog, also called a *form*. Open modals form a stack.
//! - An *App Home* is an app's own page. Modals and App Homes are both *views*, and an app updates
//!   a view by sending a new *version* of it.
//! - A *surface* is a place that shows blocks: a timeline entry, a modal or an App Home.
//! - A *shortcut* is an item that an app adds to a menu.
//!
//! When the user operates a control, the front end sends [`AppAction::Use`](super::AppAction::Use)
//! with the [`AppSurface`] that it drew and the control's `index`.

use chatty_protocol::features::app_views::Shortcut;
use chatty_protocol::id::Mid;
use chatty_protocol::types::layout::{Choice, ControlKind};
use serde::{Deserialize, Serialize};

use super::{Author, EntryId, TextSpan};

/// Blocks that belong together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppPart {
    /// The colour of the bar beside them, as `#rrggbb`.
    pub bar: Option<String>,
    /// The blocks.
    pub blocks: Vec<AppBlock>,
}

/// One of an app's blocks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AppBlock {
    /// A heading.
    Header(String),
    /// A row.
    // A text, optionally with short texts in two columns and with a control at its side.
    Section {
        /// Its text.
        text: Vec<TextSpan>,
        /// Texts in two columns.
        fields: Vec<Vec<TextSpan>>,
        /// The control beside them.
        accessory: Option<AppControl>,
    },
    /// Small print.
    Context(Vec<TextSpan>),
    /// A line.
    // A horizontal rule.
    Divider,
    /// A row of controls.
    Actions(Vec<AppControl>),
    /// A field of a form.
    Input {
        /// What stands above it.
        label: String,
        /// What stands below it.
        hint: String,
        /// The field.
        control: AppControl,
    },
    /// A block of this type, which can't be shown.
    // The string is the name of the block's type.
    Unsupported(String),
}

/// A button, a menu or a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppControl {
    /// Its position among the controls.
    // Controls are numbered from 0 through all parts of the layout.
    pub index: u16,
    /// The same in each version of a view that has this control.
    // Identifies the control when the app updates the view. Unlike `index`, it doesn't change if
    // other controls are added or removed.
    pub key: String,
    /// What it is.
    pub kind: ControlKind,
    /// A button's text, or else a placeholder.
    pub label: String,
    /// Its options, or the names of its initial users or rooms.
    pub choices: Vec<Choice>,
    /// Its values at first.
    pub initial: Vec<String>,
    /// The least number or length, or empty.
    // `min` and `max` limit a number, a text's length or how many options are chosen, depending on
    // `kind`.
    pub min: String,
    /// The greatest number, length or count, or empty.
    pub max: String,
    /// Whether it is the expected choice.
    // A front end emphasizes a primary button.
    pub is_primary: bool,
    /// Whether it is shown as a warning.
    pub is_dangerous: bool,
    /// What the user must confirm first, or empty.
    pub question: String,
    /// The label of the button that confirms it, or empty.
    // This and `decline_label` are for the dialog that shows `question`.
    pub accept_label: String,
    /// The label of the other button, or empty.
    pub decline_label: String,
    /// The address that it opens, or empty.
    pub url: String,
    /// Whether its form needs a value in it.
    pub is_required: bool,
    /// Whether the app is to be told of each use.
    pub is_reported: bool,
    /// What the app has said is wrong with its value.
    pub error: Option<String>,
}

/// Names some blocks as the user saw them.
// Identifies a surface and the version of it that was on screen, because the app may have changed
// the surface since.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AppSurface {
    /// Those of an entry, after this edit.
    // The `Mid` is the ID of the message's latest edit, or `None` if it has none.
    Entry(EntryId, #[cfg_attr(feature = "ts", ts(type = "string | null"))] Option<Mid>),
    /// Those of the top modal, in this version.
    Form(u64),
    /// Those of the open App Home, in this version.
    Home(u64),
}

/// An app's modal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppForm {
    /// It stays the same in updates.
    // The modal's ID, which is the same in all its versions.
    pub id: String,
    /// What to act on.
    // The front end passes this back in `AppAction::Use`.
    pub surface: AppSurface,
    /// The app.
    pub app: Author,
    /// Its heading.
    pub title: String,
    /// The label of its button for submitting, or empty if it has none.
    pub submit: String,
    /// The label of its button for closing, or empty for the usual one.
    pub close: String,
    /// Its blocks.
    pub parts: Vec<AppPart>,
    /// Whether it waits for the answer to a submission.
    pub is_submitting: bool,
    /// Why the last step has failed.
    pub error: Option<String>,
}

/// The App Home that is open.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppHome {
    /// The app.
    pub app: Author,
    /// What to act on.
    // The front end passes this back in `AppAction::Use`.
    pub surface: AppSurface,
    /// Its blocks, once the app has published some.
    pub parts: Option<Vec<AppPart>>,
    /// Why the last step has failed.
    pub error: Option<String>,
}

/// What an app adds to menus.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AppLauncher {
    /// The app.
    pub app: Author,
    /// Whether it has an App Home.
    pub has_home: bool,
    /// Its shortcuts.
    pub shortcuts: Vec<Shortcut>,
}
