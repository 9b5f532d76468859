//! The requests that read a user's *Activity*, which is their list of the messages that mention
//! them and the threads that they follow.
//!
//! [`WatchActivity`] subscribes to the unread items of that list, [`ListActivity`] returns a page
//! of it, and [`GetThreads`] summarizes given threads. This file declares who may send these
//! requests, and `chat/notifications/activity` does the work.
//!
//! An item is unread until the user has seen it, whatever the room's read marker says: see
//! `flags.rs`.

pub use chatty_protocol::features::timeline::activity::{
    ActivityItem, ActivityPage, ActivityUpdate, GetThreads, ITEMS_MAX, ListActivity, MarkedUnread,
    REPLIERS_NAMED, RoomActivity, ThreadSummaries, ThreadSummary, UnreadItem, WatchActivity,
};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::notifications::activity::requests;

pub use crate::store::activity::{ActivityFilter, ActivityKind};

impl FeatureHandler for WatchActivity {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.watch_activity();
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ListActivity {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        requests::list(context, self);
        Ok(())
    }
}

impl FeatureHandler for GetThreads {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InConversation(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        requests::get_threads(context, self)
    }
}
