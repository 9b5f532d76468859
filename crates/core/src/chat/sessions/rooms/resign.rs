//! A user who leaves a private room gives up their role in it, and a founder passes the room on.

use chatty_protocol::features::room::policy::{Door, RoomRules};

use crate::bugs::bug;
use crate::chat::access::is_removed;
use crate::chat::author::Author;
use crate::chat::features::admin::audit::Draft;
use crate::chat::sessions::request::write::RegisterWrite;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::store::register::RegisterKey;
use crate::types::audit::AuditAction;
use crate::types::event::{Body, Rank, Role};
use crate::types::id::{RequestId, RoomId, SessionId};
use crate::types::time::Now;

/// Writes the role changes that precede a user's leave. Only the leave carries the change ID, so
/// that a retry completes the work of a server that crashed in between.
pub(super) fn before_leave(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    id: SessionId,
    room: RoomId,
) -> Result<(), Refusal> {
    let leaver = chat.sessions.account(id);
    let rank = chat.state.rank(room, leaver);
    if rank == Rank::Member
        || RoomRules::of(&chat.state, room).door == Door::Open
        || bug!(RoleOutlastsLeave)
    {
        return Ok(());
    }

    let set_role = |chat: &mut Chat, node: &mut Node, account, role| {
        let nick = chat.nick_of(leaver);
        let account_nick = chat.nick_of(account);
        let write = RegisterWrite { register: RegisterKey::Role(room, account), room, mid: None };
        chat.write(node, now, id, write, &Body::Role(Role { nick, account, account_nick, role }))
    };

    let now_ms = node.clock.client_time_ms(now);
    if rank == Rank::Founder
        && let Some(heir) =
            chat.state.next_founder(room, |member| is_removed(&chat.state, now_ms, member))
    {
        set_role(chat, node, heir, Rank::Founder)?;
        let author = Author::without_session(leaver);
        chat.write_change(node, now, author, registers::founder(room), &heir)?;
    } else {
        // A leave has one entry in the audit log, which for a founder is the transfer.
        Chat::check_writable(node, RequestId(0))?;
        let record = Draft::new(AuditAction::ModeratorRemoved, leaver).target(leaver).room(room);
        record.write(&chat.state, node, now, None, chat.sessions.seen(id));
    }
    set_role(chat, node, leaver, Rank::Member)
}
