//! *Prompts* are what a graphical front end shows outside the timeline: notices about actions that
//! have failed, and a question that the user must confirm before their draft is submitted.
//!
//! The front end draws [`PromptsState`], and passes on the user's response as a [`PromptAction`].

use serde::{Deserialize, Serialize};

/// It is empty unless the view has [prompts](crate::View::with_prompts).
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PromptsState {
    /// The latest failures, oldest first.
    pub failures: Vec<FailedAction>,
    /// What the user must confirm before the draft is submitted.
    pub question: Option<String>,
    /// Whether a server has yet to confirm an action that a restart would forget.
    pub has_unconfirmed: bool,
    /// Whether there is a draft or an unsent message, which logging out would delete.
    pub has_unsent_text: bool,
}

/// An action that has failed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct FailedAction {
    /// It grows with each failure.
    pub id: u32,
    /// Names the action. It is empty if the reason does.
    // Empty if `reason` already says which action failed.
    pub title: String,
    /// Why it failed.
    pub reason: String,
    /// Whether to offer [`PromptAction::Retry`].
    pub can_retry: bool,
    /// The conversation that has the refused message. Opening it removes this failure.
    pub conversation: Option<super::ConversationId>,
}

/// The user's response to a prompt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PromptAction {
    /// Submits the draft that the question is about.
    Confirm,
    /// Removes the question, and keeps the draft.
    Cancel,
    /// Repeats the failed action with this ID, in its conversation.
    Retry(u32),
    /// Removes the failure with this ID.
    Dismiss(u32),
}
