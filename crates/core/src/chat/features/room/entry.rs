//! Joining a room that has a key or a limit, and the invitations that get a user past them.
//!
//! An invitation from someone who can admit users, such as a moderator, is stored as an
//! *admission*. Any other member's invitation only notifies the invited user and the room's
//! moderators.

pub use chatty_protocol::features::room::entry::{
    InviteUser, InvitedRooms, JoinRoom, ListInvitedRooms, UserInvited,
};

use super::modes::KEY_BYTES_MAX;
use super::open::Open;
use super::policy::{Door, RoomRelation, RoomRules};
use crate::chat::access::Permission;
use crate::chat::features::account::settings::ignores;
use crate::chat::features::moderation::admit;
use crate::chat::features::room::open::open_with_key;
use crate::chat::features::room::policy::room_details;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::gateway::activity::own_sessions;
use crate::chat::state::modes::privileges;
use crate::chat::{Chat, access};
use crate::node::Node;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Now;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::{ErrorReason, Mode, id_and_name};

/// The number of the ephemeral event for an invitation that admits nobody. Its payload is the
/// invited account.
pub(crate) const INVITATION_EVENT: u16 = 25;
/// The maximum number of rooms in [`InvitedRooms`].
const INVITED_ROOMS_MAX: usize = 200;

/// The equivalent [`Open`] request, which has no key.
fn as_open(join: &JoinRoom, context: &RequestContext<'_>) -> Open {
    let request = context.request;
    let room = join.room.clone();
    Open { request, room, last: join.last, mode: Mode::Join }
}

impl FeatureHandler for JoinRoom {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Permit(Permission::Join), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        // The limit is generous, so that a key that is too long is refused like any wrong key.
        let key = TextField { what: "key", text: &self.key, max: 8 * KEY_BYTES_MAX };
        vec![TextField::name(&self.room), key]
    }

    fn has_long_response(&self) -> bool {
        self.last > 0
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        open_with_key(&as_open(self, context), context, &self.key)
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        as_open(self, context).execute_retry(context)
    }
}

/// Checks a join against the room's key and limit. It passes if the join fails for another reason,
/// whose refusal reveals less.
pub(super) fn check_entry(
    context: &mut RequestContext<'_>,
    room_ref: &str,
    key: &str,
) -> Result<(), Refusal> {
    let Ok(room) = context.authorize_named(room_ref, Permission::Join) else { return Ok(()) };
    access::check_entry(context.state(), context.account(), room, key)
        .map_err(|denied| denied.to_refusal(id_and_name(room_ref).1, Permission::Join))
}

fn authorize_invitation(
    request: &InviteUser,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    // IRC reports an unknown name first.
    context.account_named(&request.nick)?;
    let room = find_as_member(context, &request.room)?;
    if !context.state().is_member(room, context.account()) {
        return Err(not_in(&request.room));
    }

    let is_private = RoomRules::of(context.state(), room).door == Door::Invited;
    if is_private || context.state().is_external(context.account()) {
        context.authorize(room, Permission::LetIn)
    } else {
        Ok(())
    }
}

impl FeatureHandler for InviteUser {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Rule("A member, or a moderator if the room is private", authorize_invitation),
        Audit::One(&[AuditAction::UserAdmitted]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.room), TextField::name(&self.nick)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let invited = context.account_named(&self.nick)?;
        let room = context.room(&self.room)?;
        let by = context.account();
        admit::check_admissible(context, room, invited)?;

        if context.authorize(room, Permission::LetIn).is_ok() {
            admit::require_addable(context, invited)?;
            // Written even if they are already admitted, so that they are notified again.
            admit::write_admission(context, room, invited)?;
        } else {
            let payload = crate::types::to_bytes(&invited);
            context.broadcast(RawEphemeral {
                account: by,
                room,
                number: INVITATION_EVENT,
                what: payload,
            });
            context.announce_invitation(room, invited);
        }
        context.done();
        Ok(())
    }
}

/// Resolves a room for a request that is meant for its members. A private room then refuses
/// outsiders because they are not in it, as they are not trying to join.
pub(super) fn find_as_member(
    context: &mut RequestContext<'_>,
    room_ref: &str,
) -> Result<RoomId, Refusal> {
    context.room(room_ref).map_err(|refusal| match refusal {
        (ErrorReason::ByInvitation, _) => not_in(room_ref),
        refusal => refusal,
    })
}

fn not_in(room_ref: &str) -> Refusal {
    (
        ErrorReason::NotIn,
        text!("not-in-room", "you are not in {name}", name = id_and_name(room_ref).1),
    )
}

/// Announces an invitation that a member made on another server.
pub(crate) fn on_remote(chat: &mut Chat, node: &mut Node, now: Now, event: &RawEphemeral) {
    if let Ok(invited) = postcard::from_bytes(&event.what) {
        let by = (event.account, chat.nick_of(event.account));
        let now_ms = node.clock.client_time_ms(now);
        announce(chat, node, now_ms, event.room, by, invited);
    }
}

/// Tells an invited user that they can join, unless they have blocked the inviter, and tells the
/// room's other moderators. `by` is the inviter's account and nickname.
pub(crate) fn announce(
    chat: &mut Chat,
    node: &mut Node,
    now_ms: u64,
    room: RoomId,
    by: (AccountId, String),
    invited: AccountId,
) {
    // The invitation may be stale and the user banned by now, in which case they must not learn
    // the room's name.
    let can_join = chat.check_access(now_ms, invited, room, Permission::Join).is_ok();
    if !can_join {
        return;
    }
    let Some(name) = chat.state.name(room).map(str::to_owned) else { return };

    let inviter = by.0;
    let is_notified = |account| {
        account != inviter && account != invited && privileges(&chat.state, room, account).moderator
    };
    let mut gateways = chat.gateways_of_members(room, is_notified);
    if !ignores(&chat.state, invited, inviter) {
        gateways.extend(own_sessions(chat, invited));
        let to_you = RoomRelation::Joinable { by: by.1.clone() };
        let details = room_details(&chat.state, room, to_you);
        chat.send_update(node, chat.sessions.followers_of(invited), &details);
    }

    let update = UserInvited { room: name, by, invited: (invited, chat.nick_of(invited)) };
    chat.send_update(node, gateways, &update);
}

impl FeatureHandler for ListInvitedRooms {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT, Needs::Filtered(Permission::Join), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if !context.pay_list(context.state().count()) {
            return Ok(());
        }

        let state = context.state();
        let account = context.account();
        let invited = state.rooms().filter(|(room, _)| {
            admit::is_admitted(state, *room, account)
                && !state.is_member(*room, account)
                && context.authorize(*room, Permission::Join).is_ok()
        });
        let names = invited.take(INVITED_ROOMS_MAX).map(|(_, name)| name.to_owned()).collect();
        context.respond::<Self>(&InvitedRooms(names));
        Ok(())
    }
}
