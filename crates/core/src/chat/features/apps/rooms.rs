//! The rooms that an app creates. An app can't hold a role, so the administrator who is responsible
//! for it becomes their founder.
//!
//! An app records that it has added itself to such a room, which nobody else can write. While that
//! record stands, the app can add people and pin messages there, as far as its responsible user
//! could.

use super::*;
use crate::chat::access::{Permission, removal_of};
use crate::chat::author::Author;
use crate::chat::features::moderation::admit::{check_admissible, not_addable};
use crate::chat::features::room::policy::make_private;
use crate::chat::features::timeline::pins::{Pin, Place};
use crate::chat::features::{FeatureHandler, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::types::message::MessageRef;

impl FeatureHandler for CreateAppRoom {
    const ACCESS: Access<Self> = Access::new(Scopes::BOT, Needs::Nothing, Audit::None);
    const COST: u64 = 4 * cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let app = context.account();
        let (responsible, _) = require(context.state(), app)?;
        let id_of_name = context.room_of(&self.name)?;
        if !context.is_free(id_of_name) {
            let name = &self.name;
            let reason = text!(
                "group-name-unavailable",
                "{name} can't be created; choose another name",
                name
            );
            return Err((ErrorReason::NameTaken, reason));
        }

        context.require_changes_enabled()?;
        // A private room must never merge with another of its name.
        let room = if self.is_private { context.new_group_id() } else { id_of_name };
        context.create_room_for(responsible, room, &self.name)?;
        if self.is_private {
            make_private(context, room)?;
        }

        context.change_as(
            Author::without_session(app),
            registers::added(room, responsible),
            &(),
        )?;
        context.write_join(room, responsible)?;
        context.change(registers::added(room, app), &())?;
        context.write_join(room, app)?;
        context.rerun_when_settled();
        Ok(())
    }
}

fn require_creator(
    request: &ChangeAppRoom,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let room = request.room;
    let app = context.account();
    context.authorize(room, Permission::Say)?;
    let state = context.state();
    let (responsible, _) = require(state, app)?;
    let is_creator =
        state.author(registers::added(room, app)) == Some(app) && state.is_member(room, app);
    if is_creator && context.check_access_of(responsible, room, Permission::LetIn).is_ok() {
        return Ok(());
    }

    let reason = "an app can only do that in a room that it has created, while its responsible user moderates it";
    Err((ErrorReason::Forbidden, reason.into()))
}

/// Checks that an app can add a user to a room, and returns the user's account.
fn check_user(
    context: &mut RequestContext<'_>,
    room: RoomId,
    user: AccountId,
) -> Result<AccountId, Refusal> {
    let user = context.resolve_user(&crate::chat::features::user_ref::UserRef::Account(user))?;
    check_admissible(context, room, user)?;
    let state = context.state();
    let now_ms = context.clock_ms();

    // Unlike a moderator, an app can't undo a kick or let an outsider in.
    let is_kept_out = removal_of(state, now_ms, user, room).is_some()
        || context.access().is_address_banned(now_ms, room, user)
        || state.is_visitor(user)
        || state.is_external(user);
    if is_kept_out || !context.can_add(user) {
        return Err(not_addable(context, user));
    }
    Ok(user)
}

fn add(context: &mut RequestContext<'_>, room: RoomId, user: AccountId) -> Result<(), Refusal> {
    let user = check_user(context, room, user)?;
    if !context.state().is_member(room, user) {
        context.change(registers::added(room, user), &())?;
        context.write_join(room, user)?;
    }
    context.done();
    Ok(())
}

impl FeatureHandler for ChangeAppRoom {
    const ACCESS: Access<Self> = Access::new(
        Scopes::BOT,
        Needs::Rule("Has created the room, which its responsible user moderates", require_creator),
        Audit::None,
    );
    const COST: u64 = 2 * cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = self.room;
        let pin = |message: MessageRef, place| Pin {
            room,
            author: message.author,
            line: message.mid,
            place,
        };

        match self.change {
            AppRoomChange::Add(user) => add(context, room, user),
            AppRoomChange::CheckUser(user) => {
                check_user(context, room, user)?;
                context.done();
                Ok(())
            }
            AppRoomChange::Pin(message) => pin(message, Place::Up).execute(context),
            AppRoomChange::Unpin(message) => pin(message, Place::Down).execute(context),
            _ => Err((ErrorReason::Invalid, "this server can't do that".into())),
        }
    }
}
