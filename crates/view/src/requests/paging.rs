//! The data that background requests about paging carry in their
//! [`RequestPurpose`](super::RequestPurpose).

use chatty_protocol::event::Identity;

/// What the view wants to find out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PagingCheck {
    /// The pages for the user, from now on.
    Subscription,
    /// Whether the message of an urgent notification still waits for an acknowledgement.
    Message(Identity),
    /// Whether the page that showed this alert still stands for other open alerts.
    OtherAlerts(Identity),
    /// Whether paging depends on a user who is about to lose a right.
    Dependence(Departure),
}

/// A change that takes rights from a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Departure {
    pub(crate) nick: String,
    /// The name of the room that the change is limited to, or `None` for the whole chat.
    pub(crate) room: Option<String>,
    pub(crate) kind: DepartureKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DepartureKind {
    /// The user leaves, and is no longer paged. Their webhooks go on working.
    Leaving,
    /// The user can no longer post, which pauses their webhooks. They are still paged.
    ReadOnly,
    /// The user is kicked, banned, suspended or deleted, which has both effects.
    Removal,
}
