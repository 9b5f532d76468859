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
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;

/// The number of its ephemeral event, whose payload is the access changes that it depends on, and then any status.
pub(crate) const TYPING_EVENT: u16 = 7;

impl FeatureHandler for StartTyping {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InConversation(Permission::Say, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        announce(context, self.room, None);
        Ok(())
    }
}

/// Shows the requester as typing, or with an app's status, and responds.
pub(crate) fn announce(context: &mut RequestContext<'_>, room: RoomId, status: Option<String>) {
    let account = context.account();
    let in_room = context.state().direct_with(room, account).is_none().then_some(room);
    let mut payload = to_bytes(&context.newest_access_changes(in_room));
    payload.extend(status.iter().flat_map(to_bytes));

    context.broadcast(RawEphemeral { account, room, number: TYPING_EVENT, what: payload });
    context.show_typing(room, status);
    context.done();
}

/// Shows another server's indicator, unless this one may not know yet who was removed.
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, event: &RawEphemeral) {
    let Ok((access, rest)) = postcard::take_from_bytes::<Vec<EventId>>(&event.what) else { return };
    if chat.withheld.has_all(node, &access) {
        show(chat, node, event.room, event.account, postcard::from_bytes(rest).ok());
    }
}

/// Tells the sessions on this server that a user is typing.
pub(crate) fn show(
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
