//! Ends the role of a user who leaves a private room.
//!
//! A moderator becomes an ordinary member before they leave. So does a founder, who first passes
//! the room on to another member, the *heir*, if there is one. In a public room, a role outlasts
//! the membership.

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

/// Writes the role changes that precede the leave of a session's user, if any are needed.
///
/// These writes carry no change ID. Only the leave does, so that a retry completes the work of a
/// server that crashed in between.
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

    // Writes an event in which the leaver gives `account` this role.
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

        // A separate register says who the founder is.
        let author = Author::without_session(leaver);
        chat.write_change(node, now, author, registers::founder(room), &heir)?;
    } else {
        // A leave gets one record in the audit log. A transfer of the room writes its own, so it is
        // needed only here.
        let unused_request_id = RequestId(0);
        Chat::check_writable(node, unused_request_id)?;
        let record = Draft::new(AuditAction::ModeratorRemoved, leaver).target(leaver).room(room);
        let mid = None;
        record.write(&chat.state, node, now, mid, chat.sessions.seen(id));
    }
    set_role(chat, node, leaver, Rank::Member)
}
