//! What is remembered about a pending request.

pub(crate) mod account;
pub(crate) mod messages;

use chatty_protocol::time::Key;

use crate::requests::account::{AccountCommand, ClusterRoomAction, NewRoom, Refresh};
use crate::requests::messages::MessageRequest;
use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::plans::ScheduleMessage;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Code;

/// Why a request was sent, which determines how its response is handled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequestPurpose {
    /// For its effect only. Only a failure is shown.
    Nothing,
    /// For its effect, with this confirmation shown on success.
    Done(String),
    /// Like `Done`, for a change that invalidates the account's older tokens.
    Renewed(String),
    /// To follow the account's conversations.
    Follow,
    /// To open a room.
    Open,
    /// To load the entries before this key, or the newest.
    Page(Option<Key>),
    /// To look up a user and open their conversation, sending this text first.
    Person(Option<String>),
    /// To look up a user to ignore or unignore.
    Ignore(chatty_protocol::features::account::settings::Switch),
    /// To look up the current names of ignored users.
    Ignored(IgnoreListLookup),
    /// To accept the invitation with this secret.
    Accept(chatty_protocol::types::secret::Secret),
    /// To look up a user to suspend for this reason.
    Suspend(String),
    /// To look up the user or the devices that this command needs.
    AccountLookup(AccountCommand),
    /// To list the cluster's rooms after the first `behind`, for this action.
    ClusterRooms { action: ClusterRoomAction, behind: usize },
    /// To change the nickname.
    Nick,
    /// To leave a room, or to delete it.
    Leave,
    /// To learn whether a room being joined already existed.
    RoomExists,
    /// To create a room with this name and open it.
    Created(String),
    /// To learn whether the room with this name exists, and then join it with this key.
    JoinWithKey(String, String),
    /// To change a restriction, and then show them all.
    Restricted,
    /// To show the room's restrictions.
    Restrictions,
    /// To create a room from a form.
    CreateRoom(NewRoom),
    /// To load the room directory.
    Directory,
    /// To load it with the archived rooms, which older servers refuse.
    FullDirectory,
    /// To rename a room to this name.
    Renamed(String),
    /// To show a room's participants.
    Who,
    /// To show the room list.
    Rooms,
    /// To show the topic.
    Topic,
    /// To load the event that set the current topic.
    TopicAuthor,
    /// To show this room's topic with its author.
    TopicLine { room: String, topic: String },
    /// To show the servers' status.
    Status,
    /// To show the pinned messages.
    Pins,
    /// To create a group and open it.
    Group,
    /// To show a new invitation link.
    Links,
    /// To show the list of invitations.
    Invitations,
    /// To show the password reset link for the user of this name.
    ResetLink(String),
    /// To show the cluster's users.
    ClusterUsers,
    /// To perform an account action, and then reload this data.
    AccountRequest(Refresh),
    /// To load or mark something in the background. Nobody waits for it, so a failure is not shown.
    Background,
    /// To learn whether the user owns the cluster.
    Owner,
    /// To load a page of accounts or of the audit log.
    AdminList,
    /// To get the push key, or to subscribe.
    Push,
    /// To read or change messages.
    Messages(MessageRequest),
    /// For Activity, threads or urgent messages.
    Attention(AttentionRequest),
    /// For profiles, the directory or custom emoji.
    People(PeopleRequest),
    /// The offer of a media connection, with its number.
    Call(u32),
    /// A command or a click, with its number.
    Interaction(u64),
    /// About reminders or scheduled messages.
    Plan(PlanRequest),
    /// About reports.
    Report(ReportRequest),
    /// To load unread messages for their page.
    Unread,
    /// To read the message of a quotation.
    Quotation(Identity),
    /// A change to a user group.
    ChangeUserGroup,
    /// A change to the setup of paging, or a test page.
    Paging,
    /// Its effect arrives as an update, so only a failure is shown.
    Quiet,
    /// A change to an app.
    ChangeApp,
    /// To organise rooms, or for the panel of pins and files.
    Organise(RoomRequest),
}

impl RequestPurpose {
    /// What the user has written, if only this request has it.
    pub(crate) fn unsaved_text(&self) -> Option<&str> {
        match self {
            Self::Plan(PlanRequest::Schedule(text)) => Some(text),
            Self::Plan(PlanRequest::Cancel(Some(next))) => Some(&next.text),
            _ => None,
        }
    }

    /// Whether it is what the user asked for, and is not repeated once it has failed.
    pub(crate) const fn is_single_attempt(&self) -> bool {
        match self {
            Self::Attention(request) => matches!(request, AttentionRequest::Preferences),
            Self::Follow
            | Self::Open
            | Self::Page(_)
            | Self::Person(_)
            | Self::RoomExists
            | Self::TopicAuthor
            | Self::Background
            | Self::Owner
            | Self::Messages(_)
            | Self::Plan(PlanRequest::List)
            | Self::Report(ReportRequest::List) => false,
            _ => true,
        }
    }
}

/// Why a request about reports was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReportRequest {
    List,
    Prepare(Identity),
    File(Identity),
    Delete(Identity),
    /// To kick, suspend or close.
    Handle(Identity),
}

/// Why a request about plans was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PlanRequest {
    List,

    /// To schedule this text, which becomes a draft if that fails.
    Schedule(String),
    /// To schedule a new version of a message, and then cancel the one with this link.
    Replace(String),
    /// To cancel a message whose new version is scheduled.
    CancelReplaced,
    /// To cancel a message. Another may then be sent at once.
    Cancel(Option<Box<ScheduleMessage>>),
}

/// Whether the same request may succeed soon.
pub(crate) fn is_temporary(failure: &Failure) -> bool {
    matches!(failure, Failure::TimedOut | Failure::Refused(Code::Busy, _))
}

/// Why a request was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AttentionRequest {
    /// To subscribe to the unread items.
    Watch,
    /// To change flags.
    Flags,
    /// To load a page of the panel.
    Panel,
    /// To describe threads.
    Summaries,
    /// To load the page that starts at the first unread message.
    FirstUnread,
    /// To learn which sites lack a message.
    MissingSites,
    /// To change the notification preferences.
    Preferences,
}

/// Why a request about people was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PeopleRequest {
    /// To load a batch of profiles.
    Profiles,
    /// To show this user's profile in the timeline.
    Whois(AccountId),
    /// To load a page of the directory.
    Search,
    /// To load the custom emoji or the image ticket.
    Images,
    /// To make a change.
    Change,
}

/// Why a request about rooms was sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RoomRequest {
    /// For a form, which shows the status.
    Form,
    /// To add the user with this nickname to a room, and show the result in the conversation.
    Add(RoomId, String),
    /// To change a favourite.
    Favourite,
    /// To load the panel.
    Panel,
}

/// The list of ignored users, while their current names are being looked up.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IgnoreListLookup {
    /// The accounts still to look up.
    pub(crate) left: Vec<AccountId>,
    pub(crate) names: Vec<String>,
    /// How many more are ignored than are listed.
    pub(crate) more: usize,
}
