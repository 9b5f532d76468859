//! What needs the user's attention: unread [`items`], the Activity [`panel`], [`threads`], [`urgent`] messages and
//! [`alerts`].
//!
//! It is active only while [`Session::has_activity`](crate::session::Session::has_activity).

pub(crate) mod alerts;
pub(crate) mod flags;
pub(crate) mod items;
pub(crate) mod mentions;
pub(crate) mod panel;
pub(crate) mod screen;
pub(crate) mod threads;
mod throttle;
pub(crate) mod urgent;

use chatty_protocol::time::Time;

use crate::attention::alerts::Alerts;
use crate::attention::items::Items;
use crate::attention::mentions::RoomMentionRules;
use crate::attention::panel::Panel;
use crate::attention::screen::Screen;
use crate::attention::threads::Summaries;
use crate::attention::urgent::SiteChecks;

/// The state of all its parts, for one account.
#[derive(Clone, Debug, Default)]
pub(crate) struct Attention {
    pub(crate) items: Items,
    pub(crate) panel: Option<Panel>,
    pub(crate) screen: Screen,
    pub(crate) summaries: Summaries,
    pub(crate) sites: SiteChecks,
    pub(crate) alerts: Alerts,
    pub(crate) rules: RoomMentionRules,
    /// Whether the action that is being performed comes from the thread's message box.
    pub(crate) is_in_thread: bool,
    /// Whether the user was at the end of the active conversation when the front end was hidden.
    pub(crate) was_caught_up: bool,
    /// Whether the choice of the first conversation waits for the unread items.
    pub(crate) defers_start: bool,
}

impl Attention {
    pub(crate) fn deadline(&self) -> Option<Time> {
        let panel = self.panel.as_ref().and_then(Panel::deadline);
        let all =
            [self.items.flags.deadline(), panel, self.summaries.deadline(), self.sites.deadline()];
        all.into_iter().flatten().min()
    }
}
