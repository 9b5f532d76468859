//! An account's rooms and direct conversations, with their unread counts. All devices share one
//! count, derived from one read marker.

pub use chatty_protocol::features::timeline::conversations::{
    Conversation, ConversationKind, ConversationsUpdate, FollowAccount, LastMessage,
    PREVIEW_BYTES_MAX, ReadUpto, UNREAD_COUNT_MAX,
};

use crate::chat::access::Permission;
use crate::chat::features::room::defaults;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for FollowAccount {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if defaults::join_as_newcomer(context) {
            context.rerun_when_durable();
            return Ok(());
        }

        let state = context.state();
        let account = context.account();
        let entries = state.memberships(account).count() + state.directs(account).count();
        if context.pay_list(entries) {
            context.follow();
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::features::FeatureUpdate;
    use crate::types::id::RoomId;
    use crate::types::time::Key;
    use crate::types::vector::Vector;
    use crate::wire::session::RawUpdate;

    #[test]
    fn update_is_compatible_with_older_versions() {
        let room = RoomId::new(1);
        let since = Key::MIN;
        let read_upto = vec![ReadUpto { room, since, seen: Vector::new() }];
        let conversations = vec![];
        let gone = vec![room];
        let later = vec![room];
        let mine = ConversationsUpdate { conversations, gone, read_upto, later };
        let update = mine.to_raw();
        assert_eq!(ConversationsUpdate::read(&update), Some(mine));
        type Before = (Vec<Conversation>, Vec<RoomId>);
        let (before, _) = postcard::take_from_bytes::<Before>(&update.what).unwrap();
        assert_eq!(before, (vec![], vec![room]));
        let payload = postcard::to_allocvec(&before).unwrap();
        let sent = ConversationsUpdate { gone: vec![room], ..ConversationsUpdate::default() };
        assert_eq!(ConversationsUpdate::read(&RawUpdate { what: payload, ..update }), Some(sent));
    }
}
