//! Requests and updates for paging, which notifies on-call users of a monitoring system's alerts.
//!
//! A *paging webhook* posts each alert as a message in a room. The alert is *open* until a user
//! *acknowledges* it or the monitoring system resolves it. While it is open, it *pages* a user
//! group, which means that it notifies the members. A group can have a *fallback*: another group
//! that is also paged after a delay.
//!
//! A page reaches a user through a browser's push notification, a connected client, or *ntfy*, a
//! service that sends notifications to phones. [`GetPaging`] reports who could be reached now.

use chatty_derive::{Fields, New, request, update};
use serde::{Deserialize, Serialize};

use super::webhooks::CreateWebhook;
use crate::features::account::ntfy::{NtfyDelivery, NtfyStatus};
use crate::features::room::webhooks::CreatedWebhook;
use crate::types::alert::Report;
pub use crate::types::alert::{FALLBACK_MINUTES, Fallback};
use crate::types::id::RoomId;
use crate::types::loss_texts::{self, LossTexts};
use crate::types::secret::Secret;
use crate::types::time::Key;
use crate::types::translatable::Text;

/// The maximum number of alerts in one [`PostAlerts`].
pub const ALERTS_PER_REQUEST_MAX: usize = 64;

/// The first minor version of the protocol that has [`WatchPages`].
pub const WATCH_PAGES_SINCE: u16 = 8;

/// The first minor version of the protocol that has [`AlertsAcknowledged`].
pub const ALERTS_ACKNOWLEDGED_SINCE: u16 = 8;

/// Creates a webhook that pages a user group. Every server must have data format 7.
///
/// - Response: `CreatedWebhook` (41), then `Done`. A retry returns the same URLs.
#[request(
    237,
    Changes,
    response = CreatedWebhook,
    matches = |request, created| request.webhook.describes(created)
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CreatePagingWebhook {
    /// The webhook's room and name.
    pub webhook: CreateWebhook,
    /// The name of the user group to page.
    pub group: String,
}

/// Says that a webhook is a paging webhook. It is sent before the `Done` of a `PostWebhook` without
/// text, which only checks the webhook's secret.
#[update(158)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WebhookPages {}

/// Posts or updates a paging webhook's alerts. The HTTP gateway sends it without an `Attach`,
/// because the secret authorizes it.
///
/// - Response: `Done`. The session's next request waits until the servers that are linked to this
///   one have the alerts.
// It is declared as `Reads` although it writes. An alert's message ID is derived from its report,
// so a retry finds the message that is already there.
#[request(238, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PostAlerts {
    /// The webhook's secret, which is the end of its URL.
    pub secret: Secret,
    /// What the monitoring system reports about each alert, for at most [`ALERTS_PER_REQUEST_MAX`]
    /// alerts.
    pub reports: Vec<Report>,
}

/// Posts or resolves an alert that its sender identifies by a key, without a start time. The HTTP
/// gateway sends it without an `Attach`, because the secret authorizes it.
///
/// - Response: `Done`. The session's next request waits until the servers that are linked to this
///   one have the alert.
// It is declared as `Reads` although it writes, because a retry finds the alert by its key.
#[request(249, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PostKeyedAlert {
    /// The webhook's secret, which is the end of its URL.
    pub secret: Secret,
    /// The alert. Its fingerprint is the hash of its key. Any `resolved_ms` marks it as resolved,
    /// and the server replaces both of its times.
    pub report: Report,
}

/// Says that the HTTP gateway has refused a request to a paging webhook, so that its alerts may be
/// lost. The server posts an alert about that, at most once a day for each webhook and cause.
///
/// - Response: `Done`.
#[request(250, Reads)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportLostAlerts {
    /// The webhook's secret, which is the end of its URL.
    pub secret: Secret,
    /// Why the request was refused.
    pub cause: LossCause,
}

/// Why some alerts of a paging webhook may not be handled like the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum LossCause {
    /// A request was too large.
    TooLarge,
    /// A request, or an alert in it, could not be understood.
    Invalid,
    /// A request's body did not arrive in time.
    TimedOut,
    /// The webhook has exceeded its rate limit. Not every sender retries.
    TooFast,
    /// The webhook has more open alerts than a server holds in memory.
    TooManyOpen,
    /// A firing alert was refused, because it had waited while the server was not running.
    Stalled,
    /// An alert or its resolution was refused, because the server could not write, or was too slow.
    Unwritable,
}

impl LossCause {
    const ALL: [Self; 7] = [
        Self::TooLarge,
        Self::Invalid,
        Self::TimedOut,
        Self::TooFast,
        Self::TooManyOpen,
        Self::Stalled,
        Self::Unwritable,
    ];

    /// The fingerprint of the alerts that report this cause.
    pub const fn fingerprint(self) -> u64 {
        // Stored alerts have these values, so they must not change.
        u64::from_be_bytes(match self {
            Self::TooLarge => *b"loss:big",
            Self::Invalid => *b"loss:bad",
            Self::TimedOut => *b"loss:lag",
            Self::TooFast => *b"loss:rps",
            Self::TooManyOpen => *b"loss:mem",
            Self::Stalled => *b"loss:old",
            Self::Unwritable => *b"loss:srv",
        })
    }

    /// The cause that an alert with this fingerprint reports, or `None` for a sender's own alert.
    pub fn of_fingerprint(fingerprint: u64) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.fingerprint() == fingerprint)
    }

    /// The title of the alerts that report this cause.
    #[doc(hidden)]
    pub fn title(self) -> Text {
        self.texts().title
    }

    /// Their description, which says what to do.
    #[doc(hidden)]
    pub fn advice(self) -> Text {
        self.texts().advice
    }

    fn texts(self) -> LossTexts {
        match self {
            Self::TooLarge => loss_texts::too_large(),
            Self::Invalid => loss_texts::invalid(),
            Self::TimedOut => loss_texts::timed_out(),
            Self::TooFast => loss_texts::too_fast(),
            Self::TooManyOpen => loss_texts::too_many_open(),
            Self::Stalled => loss_texts::stalled(),
            Self::Unwritable => loss_texts::unwritable(),
        }
    }
}

/// Acknowledges all open alerts of a room.
///
/// - Response: one or more `AlertsAcknowledged` (172), then `Done`. A server of 0.5.0 sends only
///   `Done`.
// It is declared as `Reads` although it writes, because repeating it changes nothing.
#[request(
    239,
    Reads,
    response = AlertsAcknowledged,
    matches = |request, acknowledged| request.room == acknowledged.room
)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AcknowledgeAlerts {
    /// The room.
    pub room: RoomId,
    /// The position of the newest message that the user has seen. Later alerts stay open.
    pub upto: Key,
}

/// Says how many more alerts an [`AcknowledgeAlerts`] has acknowledged. The counts add up.
#[update(172)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct AlertsAcknowledged {
    /// The room.
    pub room: RoomId,
    /// The number of alerts since the previous update.
    pub count: u32,
}

/// Sets or removes a user group's fallback.
///
/// - Response: `Done`.
#[request(240, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct SetFallback {
    /// The name of the user group.
    pub group: String,
    /// The group's new fallback, or `None` to remove it.
    pub fallback: Option<Fallback>,
}

/// Asks who would be paged now.
///
/// - Response: `PagingStatus` (156), then `Done`. `NtfyDelivery` (171) may precede them.
#[request(241, Reads, response = PagingStatus, also = NtfyDelivery)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GetPaging {}

/// Subscribes to the user's pages for the rest of the session. It is for a client without Activity,
/// because `WatchActivity` includes the pages. With either, the session counts as a way to reach the
/// user while it sends some request, such as `Ping`, within 20 seconds of each page and at least
/// every three minutes.
///
/// - Response: `Done`. Then an `Alert` (74) follows for each page.
#[request(251, Reads)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchPages {}

/// Revokes a paging webhook of any room. It also works if the room is gone, or if the cluster's
/// keys were replaced after the webhook was created.
///
/// - Response: `Done`.
#[request(242, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct RevokePagingWebhook {
    /// The webhook's [`PagingWebhook::id`].
    pub id: String,
}

/// The response to [`GetPaging`].
#[update(156)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PagingStatus {
    /// The paging webhooks that the user manages or is paged by. An administrator gets all of them.
    pub webhooks: Vec<PagingWebhook>,
    /// For each user group that has a fallback: the group's name, and the fallback.
    pub fallbacks: Vec<(String, Fallback)>,
    /// The user's own ntfy subscription.
    pub ntfy: NtfyStatus,
}

/// A paging webhook. A revoked one is listed while it has open alerts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Fields)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct PagingWebhook {
    // The ID that `RevokePagingWebhook` takes.
    /// What to revoke it by.
    pub id: String,
    /// Its name.
    pub name: String,
    /// Its creator's nickname.
    pub creator: String,
    /// Its room's name, if the user can read that.
    pub room: Option<String>,
    /// The group that it pages.
    pub group: String,
    /// That group's fallback.
    pub fallback: Option<Fallback>,
    /// The members of the group. Empty unless the user can read the room.
    pub members: Vec<OnCall>,
    // The members of the fallback group. Like `members`, empty unless the user can read the room.
    /// The same for the fallback group.
    pub fallback_members: Vec<OnCall>,
    /// How many of its alerts are open.
    pub open_alerts: u32,
    /// What is wrong with it.
    pub problem: Option<PagingProblem>,
}

/// A member of a paged group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct OnCall {
    /// Their nickname.
    pub nick: String,
    /// How a page would reach them.
    pub reach: Reach,
}

/// How a page reaches someone, or why it doesn't.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Reach {
    /// By ntfy.
    Ntfy,
    /// By a browser's push notification.
    Push,
    /// Only while their web app or terminal stays connected.
    Session,
    /// They have no subscription, and neither the web app nor the terminal is connected.
    Nothing,
    /// Sending to their subscriptions keeps failing.
    Failing,
    /// They have silenced urgent messages for now, or blocked the webhook.
    Silenced,
    /// They are not a member of the room, or their account is not active.
    NotInRoom,
    /// Their ntfy subscription has ended with its login, or its server is no longer allowed.
    NtfyEnded,
}

impl Reach {
    /// Whether a page would reach the user.
    pub const fn is_reachable(self) -> bool {
        matches!(self, Self::Ntfy | Self::Push | Self::Session)
    }
}

/// What is wrong with a paging webhook.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum PagingProblem {
    /// Nobody in its group or its fallback can be reached.
    NobodyReachable,
    /// Its creator is removed, read-only or suspended.
    Paused,
    /// Its room was deleted or archived.
    RoomGone,
    /// Its group was removed.
    GroupGone,
    /// It is from before the cluster's keys were replaced.
    OldKeys,
    /// It was revoked, but its open alerts go on paging.
    Revoked,
}
