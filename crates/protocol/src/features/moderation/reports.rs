//! Reports, with which a user brings a message to the attention of moderators or administrators.
//!
//! The *reporter* asks who could receive a report with [`GetReportRecipients`], chooses, and sends
//! [`ReportMessage`]. The message's author never receives the report, whatever their role. A report
//! is *open* until a recipient closes it or it expires. A user's *queue* is the open reports that
//! they receive, which [`ListReports`] lists.
//!
//! If nobody receives a report any more, for example because the room's only moderator has left,
//! the report is *returned*: it appears in the reporter's own queue. The reporter can then close
//! it, or *pass it on* to the administrators with [`PassOnReport`].

use chatty_derive::{New, request, update};
use serde::{Deserialize, Serialize};

use crate::types::event::Identity;
use crate::types::file::Attachment;
use crate::types::id::AccountId;

/// The first minor version of servers that has reports.
pub const REPORTS_SINCE: u16 = 6;
/// The maximum length of a report's reason.
pub const REASON_BYTES_MAX: usize = 600;
/// The maximum number of open reports that one user has filed.
pub const OWN_REPORTS_MAX: usize = 10;
/// The maximum number of open reports in a chat.
pub const REPORTS_MAX: usize = 2000;
/// After how many days an open report expires.
pub const REPORT_DAYS: u64 = 30;
/// In the [text](Report::text) of a reported forward, this precedes the original's author and text.
pub const FORWARD_SEPARATOR: &str = "\n\n> ";

/// Who receives a report. The owner counts as an administrator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Recipients {
    /// The room's moderators.
    Moderators,
    /// The administrators, even if they can't read the conversation.
    Administrators,
    /// The moderators of a public room, and the administrators.
    Both,
}

/// Asks who could receive a report about a message.
///
/// If the user then files the report at the same server within 30 minutes, it has the message's
/// text as it is now, even if the message is edited or deleted in between.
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
    /// The recipients from which the user can choose, with the default first. The list is empty if
    /// nobody except the message's author and the requester could receive a report.
    pub choices: Vec<Recipients>,
}

/// Reports someone else's message. The server keeps the message's text and file with the report, and
/// the original of a forward. It refuses a repetition of one of the user's open reports.
///
/// - Response: `Done`.
#[request(211, Changes)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportMessage {
    /// The message.
    pub message: Identity,
    /// Who receives the report. This must be one of the [choices](ReportRecipients::choices), so
    /// that the report reaches nobody whom the reporter didn't expect.
    pub recipients: Recipients,
    /// What is wrong with the message, in the reporter's words.
    pub reason: String,
}

/// Lists the open reports that the user has received.
///
/// - Response: `Reports` (138), then `Done`.
#[request(212, Reads, response = Reports, also = ReportReturned, also = ReportDetails)]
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
    /// The account and the nickname of the message's author.
    pub author: (AccountId, String),
    /// The message's text when it was reported.
    pub text: String,
    /// The account and the nickname of the reporter.
    pub reporter: (AccountId, String),
    /// The reason that the reporter gave.
    pub reason: String,
    /// When the report was filed, in Unix milliseconds.
    pub at_ms: u64,
    /// Where the message is, and what the requester can do about it.
    pub context: ReportContext,
}

/// The part of a [`Report`] that depends on who lists it: what that user can see and do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReportContext {
    /// The room's name. `None` if the user can't read the room, or if it is a direct or group
    /// conversation.
    pub room_name: Option<String>,
    /// Whether the user can read the conversation.
    pub can_read: bool,
    /// Whether the user can delete the message.
    pub can_delete: bool,
    /// Whether the message's author is a member of the room, and the user can kick them.
    pub can_kick: bool,
    /// Whether the author's account is active, and the user can suspend it.
    pub can_suspend: bool,
}

/// Closes all reports about a message that are in the user's queue, and erases their contents.
///
/// - Response: `Done`, also if there are none.
#[request(213, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct CloseReports {
    /// The message.
    pub message: Identity,
}

/// Tells a client to list the reports again. When a report is filed or closed, this is sent to
/// those of its recipients' sessions that follow their account.
#[update(139)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReportsChanged {}

/// Says that nobody else receives one of the user's own reports any more. The report stays in the
/// user's queue until they pass it on or close it. One of these precedes [`Reports`] for each such
/// report.
#[update(145)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportReturned {
    /// The message.
    pub message: Identity,
    /// Whether an administrator could receive the report, so that [`PassOnReport`] would succeed.
    pub can_pass_on: bool,
}

/// Redirects the user's own open report about a message to the administrators. The report keeps its
/// original copy of the message's text.
///
/// - Response: `Done`.
#[request(228, Changes)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct PassOnReport {
    /// The message.
    pub message: Identity,
}

/// Says what else is known about a reported message. One of these precedes [`Reports`] for each
/// message in it that was deleted, or that has a file.
#[update(170)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, New)]
#[non_exhaustive]
pub struct ReportDetails {
    /// The message.
    pub message: Identity,
    /// Whether the message was deleted.
    pub is_deleted: bool,
    /// The file of the message, or of the message that it forwards, with a ticket to download it.
    /// The ticket works for 12 hours, unless the report leaves the user's queue earlier.
    pub file: Option<(Attachment, String)>,
    /// Whether there was such a file, but the reports had no space to keep it.
    pub is_file_left_out: bool,
}
