//! Typing indicators. They are ephemeral: servers pass them on and store nothing, and each client
//! hides one after [`TYPING_LASTS`].

pub use chatty_protocol::features::timeline::typing::{
    StartTyping, TYPING_LASTS, TYPING_REPEAT, Typing,
};

use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::node::Node;
use crate::types::id::{AccountId, EventId, RoomId};
use crate::wire::frame::RawEphemeral;

/// The number of its ephemeral event, whose payload is the access changes that it depends on, and then any status.
pub(crate) const TYPING_EVENT: u16 = 7;

impl FeatureHandler for StartTyping {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InConversation(Permission::Say, |request| request.room),
        Audit::None,
    );

    fn cost(&self) -> u64 {
        cost::READ
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        announce(context, self.room, None);
        Ok(())
    }
}

/// Shows the requester as typing, or with an app's status, and responds.
pub(crate) fn announce(context: &mut RequestContext<'_>, room: RoomId, status: Option<String>) {
    let account = context.account();
    let RequestContext { chat, node, .. } = context;
    let in_room = chat.state.direct_with(room, account).is_none().then_some(room);
    // It does not travel in this server's log, so it must name that log's changes too.
    let access = chat.withheld.newest_changes_except(&chat.state, node, in_room, None);
    let mut payload = crate::types::to_bytes(&access);
    payload.extend(status.iter().flat_map(crate::types::to_bytes));
    chat.ephemeral_outbox.push(RawEphemeral { account, room, number: TYPING_EVENT, what: payload });
    show(chat, node, room, account, status);
    context.done();
}

/// Shows another server's indicator, unless this one may not know yet who was removed.
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, event: &RawEphemeral) {
    let Ok((access, rest)) = postcard::take_from_bytes::<Vec<EventId>>(&event.what) else { return };
    if chat.withheld.has_all(node, &access) {
        show(chat, node, event.room, event.account, postcard::from_bytes(rest).ok());
    }
}

fn show(
    chat: &mut Chat,
    node: &mut Node,
    room: RoomId,
    account: AccountId,
    status: Option<String>,
) {
    let mut sessions: Vec<_> = chat.sessions_in(room).into_iter().collect();
    sessions
        .retain(|id| chat.sessions.takes_typing_of(*id, account) && !chat.is_backlogged(node, *id));
    if !sessions.is_empty() {
        let mut typing = Typing::new(room, account, chat.nick_of(account));
        typing.status = status;
        chat.send_update(node, sessions, &typing);
    }
}
