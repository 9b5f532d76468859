//! Reporting a message to those who can act on it. Its author never receives a report, whatever their role.

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::id::AccountId;

/// The first minor version of servers that has reports.
pub const REPORTS_SINCE: u16 = 6;
/// The longest reason.
pub const REASON_BYTES_MAX: usize = 600;
/// The most open reports by one user.
pub const OWN_REPORTS_MAX: usize = 10;
/// The most open reports in a chat.
pub const REPORTS_MAX: usize = 2000;
/// After how many days a report closes by itself.
pub const REPORT_DAYS: u64 = 30;

/// Who receives a report. The owner counts as an administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Recipients {
    /// The room's moderators.
    Moderators,
    /// The administrators, also if they can't read the conversation.
    Administrators,
    /// The moderators of a public room, and the administrators.
    Both,
}

/// Asks who could receive a report about a message.
///
/// - Response: `ReportRecipients` (137), then `Done`.
#[request(210, Reads, response = ReportRecipients)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct GetReportRecipients {
    /// The message.
    pub message: Identity,
}

/// The response to [`GetReportRecipients`].
#[update(137)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportRecipients {
    /// The message.
    pub message: Identity,
    /// The choices, with the default first. Empty if nobody but its author and the requester could receive a report.
    pub choices: Vec<Recipients>,
}

/// Reports someone else's message. The server adds a copy of its text.
///
/// - Response: `Done`.
#[request(211, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportMessage {
    /// The message.
    pub message: Identity,
    /// One of the [choices](ReportRecipients::choices), so that it goes to nobody whom the user was not told of.
    pub recipients: Recipients,
    /// What is wrong with it.
    pub reason: String,
}

/// Lists the open reports that the user has received.
///
/// - Response: `Reports` (138), then `Done`.
#[request(212, Reads, response = Reports, also = ReportReturned)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListReports {}

/// The response to [`ListReports`].
#[update(138)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Reports {
    /// The oldest reports, as many as fit in a page.
    pub reports: Vec<Report>,
}

/// An open report, and what the requester can do about it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct Report {
    /// The message.
    pub message: Identity,
    /// The reported user, with their nickname.
    pub author: (AccountId, String),
    /// The message's text when it was reported.
    pub text: String,
    /// Who reported it.
    pub reporter: (AccountId, String),
    /// Why.
    pub reason: String,
    /// When, in Unix milliseconds.
    pub at_ms: u64,
    /// Where the message is, and the requester's powers there.
    pub context: ReportContext,
}

/// What depends on the user who reads a [`Report`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReportContext {
    /// The room's name, if they can read it. A direct or group conversation has none.
    pub room_name: Option<String>,
    /// Whether they can read the conversation.
    pub can_read: bool,
    /// Whether they can delete the message.
    pub can_delete: bool,
    /// Whether its author is a member whom they can kick.
    pub can_kick: bool,
    /// Whether its author is active and they can suspend them.
    pub can_suspend: bool,
}

/// Closes the reports about a message that the user has received, and erases them.
///
/// - Response: `Done`, also if there are none.
#[request(213, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CloseReports {
    /// The message.
    pub message: Identity,
}

/// Sent to the followers of a report's recipients when it is filed or closed.
#[update(139)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReportsChanged {}

/// Precedes [`Reports`] for each of the user's own reports that nobody else receives any more. It is in their queue until they pass it on or close it.
#[update(145)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportReturned {
    /// The message.
    pub message: Identity,
    /// Whether an administrator could receive it.
    pub can_pass_on: bool,
}

/// Sends the user's open report to the administrators instead. It keeps its copy of the message.
///
/// - Response: `Done`.
#[request(228, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PassOnReport {
    /// The message.
    pub message: Identity,
}
