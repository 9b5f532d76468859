//! Scenarios on adding people to rooms, and on archiving.

use chatty_core::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use chatty_core::chat::features::room::add::AddMember;
use chatty_core::chat::features::room::archive::SetArchived;
use chatty_core::chat::features::user_ref::UserRef;
use chatty_core::kit::feature_request;
use chatty_core::session::{Item, Mode};

use super::ScenarioResult;
use super::context::ScenarioContext;
use super::room_access::{SHOWN_WITHIN, ban, make_private};

/// A user whom a cut-off server adds to a private room after their ban sees nothing that was sent since, and is out.
pub(super) fn a_ban_meets_an_addition(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.perform(host.id, &make_private(room))?;
    context.wait_for_sync(&[a, b])?;
    let other_device = context.reconnect(&host, b)?;
    context.cut_off(b);
    let out = context.perform(host.id, &ban(room, &guest))?;
    context.perform(other_device, &AddMember::new(room, UserRef::Account(guest.account)))?;

    let opened = context.open_room(guest.id, &name, Mode::Watch)?;
    context.require("the added user can open the room", matches!(opened, Item::RoomOpened(_)))?;
    context.send_secret(host.id, &name)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    context.advance(SHOWN_WITHIN)?;
    for n in [a, b] {
        let is_in = context.state(n)?.is_member(room, guest.account);
        context.require("the banned user is out", !is_in)?;
    }
    context.expect_secret_withheld(&guest, out)
}

/// An added user leaves. Neither a retry at another server brings them back, nor a new request after they block.
pub(super) fn an_added_user_leaves(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    let add = AddMember::new(room, UserRef::Account(guest.account));
    let mid = context.mid();
    context.call(host.id, |request| feature_request(request, mid, &add))?;
    context.wait_for_sync(&[a, b])?;
    context.leave_room(guest.id, &name)?;

    let moved = context.reconnect(&host, b)?;
    context.call(moved, |request| feature_request(request, mid, &add))?;
    context.perform(
        guest.id,
        &ChangeSetting { what: Setting::Ignored(host.account), to: Switch::On },
    )?;
    context.wait_for_sync(&[a, b])?;
    context.request_feature(host.id, &add)?;
    let is_in = context.state(a)?.is_member(room, guest.account);
    context.require("the user who left stays out", !is_in)
}

/// A message that a cut-off server accepts for an archived room is delivered, and later ones are refused.
pub(super) fn a_room_is_archived_across_a_cut(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let host = context.guest(a)?;
    let guest = context.guest(b)?;
    let (room, name) = context.create_room(&host)?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);
    context.perform(host.id, &SetArchived::new(room, true))?;

    let mid = context.mid();
    context.send_to_room(guest.id, &name, "in time", mid)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    context.advance(SHOWN_WITHIN)?;
    let is_kept = context.has_received(host.id, "in time");
    context.require("the accepted message is kept", is_kept)?;
    let mid = context.mid();
    let response = context.send_to_room(guest.id, &name, "too late", mid)?;
    context.require("an archived room refuses messages", matches!(response, Item::Refused(_)))
}
