//! Reporting a message to moderators or administrators, and handling such reports.
//!
//! Filing takes two steps. [`ReportAction::Prepare`] finds out who could receive the report, and
//! [`ReportAction::File`] sends it to the recipients that the user has chosen. The recipients see
//! the message in their *queue* until one of them closes its reports.
//!
//! A report that no longer has any recipient is *returned*: it appears in the queue of the user who
//! filed it, who may pass it on to the administrators. Actions name a message by its
//! [link](super::TimelineEntry::link).

use serde::{Deserialize, Serialize};

use super::{Author, FileSummary, RequestStatus};

/// The reports that the user has received, and the one that they are writing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ReportsState {
    /// The reported messages, oldest report first.
    pub queue: Vec<ReportedMessage>,
    /// Where the [prepared](ReportAction::Prepare) report can go, with the default first. `None` while that is unknown.
    pub choices: Option<Vec<ReportRecipients>>,
    /// The status of that report.
    pub filing: RequestStatus,
}

/// Who receives a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ReportRecipients {
    /// The room's moderators.
    Moderators,
    /// The administrators, who see this one message also if it is private.
    Administrators,
    /// The moderators of a public room, and the administrators.
    Both,
}

/// A message with open reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ReportedMessage {
    /// Its link.
    pub link: String,
    /// Who sent it.
    pub author: Author,
    /// Its room's name, unless it is in a conversation or a room that the user can't read.
    // "A conversation" here means direct messages or a group conversation.
    pub room: Option<String>,
    /// Its reports.
    pub reports: Vec<ReportSummary>,
    /// Its file, or that of the message that it forwards, if its reports keep one.
    pub file: Option<FileSummary>,
    /// Whether there was such a file, but its reports had no space to keep it.
    pub is_file_left_out: bool,
    /// Whether it is known to be deleted.
    pub is_deleted: bool,
    /// Whether the user can go to it.
    pub can_open: bool,
    /// Whether to offer deleting it.
    pub can_delete: bool,
    /// Whether to offer removing its author from the room.
    pub can_kick: bool,
    /// Whether to offer suspending its author.
    pub can_suspend: bool,
    /// Whether it is the user's own report, which nobody else receives any more.
    pub is_returned: bool,
    /// Whether to offer sending it to the administrators.
    pub can_pass_on: bool,
    /// Why the latest action on it failed.
    pub failure: Option<String>,
}

/// One user's report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct ReportSummary {
    /// Who filed it.
    pub reporter: Author,
    /// When, in Unix milliseconds.
    pub time_ms: u64,
    /// Why.
    pub reason: String,
    /// The message's text at that time, as it was typed.
    pub text: String,
}

/// Something to do with reports. Messages are named by their links.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ReportAction {
    /// Starts a report, by finding out who could receive it.
    Prepare(String),
    /// Sends the prepared report, with this reason.
    File(ReportRecipients, String),
    /// Deletes a reported message.
    Delete(String),
    /// Removes its author from the room.
    Kick(String),
    /// Suspends its author.
    Suspend(String),
    /// Closes its reports.
    Close(String),
    /// Sends a returned report to the administrators.
    PassOn(String),
}
