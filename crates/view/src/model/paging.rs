//! Alerts, and the settings for paging people about them. This is not about pages of history.
//!
//! An *alert* is a message that a monitoring system posts through a *paging webhook*. It *pages* a
//! user group: it notifies the members repeatedly, until someone acknowledges it or it is resolved.
//! If nobody acknowledges it in time, the group's *fallback* group is paged too. A user can also
//! receive their pages through *ntfy*, a push notification service.
//!
//! A timeline entry shows an alert as an [`AlertCard`]. The settings are in [`PagingState`], and
//! [`PagingAction`]s change them.

pub use chatty_protocol::features::account::ntfy::{NtfyFailure, NtfyStatus};
pub use chatty_protocol::features::room::paging::{
    Fallback, OnCall, PagingProblem, PagingWebhook, Reach,
};
use chatty_protocol::types::secret::Secret;
use serde::{Deserialize, Serialize};

use super::{Author, ConversationId, RequestStatus};

/// An alert of a paging webhook. Its entry's [urgency](super::Urgency) says who has acknowledged it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct AlertCard {
    /// Its state.
    pub state: AlertState,
    /// What is wrong.
    pub title: String,
    /// More about that, in plain text. It may be empty.
    pub description: String,
    /// Each is `name=value`.
    pub labels: Vec<String>,
    /// The web address of where it comes from, or empty.
    pub source: String,
    /// The web address of what to do about it, or empty.
    pub runbook: String,
    /// When it began, in Unix milliseconds.
    pub started_ms: u64,
    /// How long it lasted, if it is resolved and that is known.
    pub lasted_ms: Option<u64>,
    /// The group that it pages.
    pub group: String,
    /// Whom it paged first.
    pub paged: Vec<Author>,
    /// The fallback group, and from which Unix millisecond that is paged.
    pub escalation: Option<(String, u64)>,
    /// Whether the fallback group was paged at once, because nobody else could be reached.
    pub skipped_group: bool,
    /// Whether nobody in its group can be reached now, so that the fallback group doesn't wait.
    pub is_group_unreachable: bool,
    /// Whether nobody could be paged when it fired.
    pub is_unpaged: bool,
    /// When its pages stop, in Unix milliseconds.
    pub pages_until_ms: u64,
    /// Whether it is the newest of several open alerts. Offer [`PagingAction::AcknowledgeAll`] then.
    pub is_last_of_several: bool,
}

/// The state of an alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AlertState {
    /// It pages.
    Firing,
    /// Someone is looking into it.
    Acknowledged,
    /// Its sender says that it is over.
    Resolved,
}

/// How paging is set up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PagingState {
    /// The paging webhooks that concern the user, once they are [loaded](PagingAction::Load).
    pub webhooks: Vec<PagingWebhook>,
    /// The groups that have a fallback, each with it. They are loaded too.
    // Each pair is a group's name and its fallback. `PagingAction::Load` loads these too.
    pub fallbacks: Vec<(String, Fallback)>,
    /// The user's ntfy subscription.
    pub ntfy: NtfyStatus,
    /// Why pages don't get through to it, if they don't.
    pub ntfy_failure: Option<NtfyFailure>,
    /// The status of the latest change or test.
    pub status: RequestStatus,
    /// What has become of the latest urgent notifications, oldest first.
    pub notified: Vec<NotifiedMessage>,
}

/// The message of an urgent [notification](super::Notification), such as a page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct NotifiedMessage {
    /// The message's link, as in the notification.
    pub link: String,
    /// Where it was sent.
    pub conversation: ConversationId,
    /// Whether it still waits for an acknowledgement.
    pub is_waiting: bool,
    /// How many other open alerts its page stands for. If there are none and it no longer waits, remove the notification.
    pub other_alerts: u32,
    /// The text to show instead of the notification's, if the message was edited.
    pub edited_text: Option<String>,
}

/// Something to do with paging.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PagingAction {
    /// Loads the webhooks and the fallbacks, and forgets the status.
    Load,
    /// Sets or removes this group's fallback.
    SetFallback(String, Option<Fallback>),
    /// Revokes the paging webhook with this ID.
    Revoke(String),
    /// Sends the user's pages to an ntfy topic.
    SetNtfy {
        /// The topic's address.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        url: Secret,
        /// The access token, or empty.
        #[cfg_attr(feature = "ts", ts(type = "string"))]
        token: Secret,
        /// Whether ntfy may get the text.
        shows_text: bool,
        /// The user's language.
        language: String,
    },
    /// Stops that.
    RemoveNtfy,
    /// Sends a test page there.
    Test,
    /// Acknowledges all open alerts of the active room.
    AcknowledgeAll,
}
