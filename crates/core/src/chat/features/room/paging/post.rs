//! Turns a paging webhook's reports into messages and edits.
//!
//! A *report* comes from a *sender*, such as Prometheus, and says that one alert is firing or is
//! resolved. A report of the second kind is a *resolution*. The first report of an alert posts a
//! message, and a later change of its state edits that message.
//!
//! Start with `requests.rs`.
//!
//! - `requests.rs`: the handlers, which read the messages that their reports may be about
//! - `reports.rs`: deciding what a report does to those messages
//! - `keyed.rs`: the same for an alert that has only a key
//! - `ids.rs`: deriving a message's ID from its report
//! - `stored.rs`: an alert's message, as it was read from the disk
//! - `template.rs`: whom a new alert pages
//! - `writer.rs`: appending messages and edits
//! - `recent_writes.rs`: noticing that a disk read has missed a write
//! - `budgets.rs`: the rate limits
//! - `stalls.rs`: noticing that requests may have waited while this server didn't run
//! - `persisted.rs`: watching what any server has written
//! - `background.rs`: writing without a request, for `losses.rs`, `overtaken.rs`, `resolutions.rs`
//!   and `revived.rs`
//! - `refusals.rs`: having another server post a loss alert

mod background;
mod budgets;
pub(crate) mod refusals;
mod ids;
mod keyed;
mod losses;
mod overtaken;
mod persisted;
mod recent_writes;
mod reports;
pub(crate) mod requests;
mod resolutions;
mod revived;
pub(crate) mod stalls;
mod stored;
mod template;
pub(crate) mod writer;

use crate::types::time::Time;
use background::Background;
use budgets::Budgets;
use losses::Losses;
use overtaken::OvertakenAlerts;
use recent_writes::RecentWrites;
use refusals::Refusals;
use resolutions::RefusedResolutions;
use revived::RevivedAlerts;
use stalls::Stalls;

/// A server's state for posting alerts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AlertPosts {
    pub(crate) stalls: Stalls,
    recent_writes: RecentWrites,
    budgets: Budgets,
    losses: Losses,
    refusals: Refusals,
    resolutions: RefusedResolutions,
    overtaken: OvertakenAlerts,
    revived: RevivedAlerts,
    background: Background,
}

impl AlertPosts {
    /// The state of a server that starts at `now`.
    pub(crate) fn new(now: Time) -> Self {
        Self {
            stalls: Stalls::new(now),
            recent_writes: RecentWrites::default(),
            budgets: Budgets::default(),
            losses: Losses::default(),
            refusals: Refusals::default(),
            resolutions: RefusedResolutions::default(),
            overtaken: OvertakenAlerts::default(),
            revived: RevivedAlerts::default(),
            background: Background::default(),
        }
    }
}
