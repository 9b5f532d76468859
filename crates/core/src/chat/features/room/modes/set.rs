//! Changing one of a room's modes, which are its settings as IRC presents them.
//!
//! A *mask* is a pattern of the form `nick!user@host` in one of the room's lists, such as its bans.
//! A *voiced* user can post even while the room is moderated.
//!
//! A write that would change nothing is skipped, but usually only if this server has caught up with
//! what the requester has seen. Otherwise, the value here may be outdated.

use chatty_protocol::features::room::policy::{Door, Listing, RoomRules};

use super::{
    HIDDEN_KEY, KEY_BYTES_MAX, MASK_BYTES_MAX, MASKS_MAX, MaskList, RoomMode, SetRoomMode,
    banned_account, settings,
};
use crate::chat::access::Permission;
use crate::chat::features::moderation::ban::lift_ban;
use crate::chat::features::moderation::roles::set_rank;
use crate::chat::features::room::entry::find_as_member;
use crate::chat::features::room::policy;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost, fixed_texts,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::{ROOM_MASKS, ROOM_MODES, Trailing};
use crate::chat::state::account_kinds::Ability;
use crate::chat::state::masks::StoredMask;
use crate::chat::state::modes::Posting;
use crate::chat::state::{masks, modes};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::ErrorReason;

/// The maximum number of masks in a room, and of voiced users in it.
const STORED_MAX: usize = 10_000;

fn authorize_mode(request: &SetRoomMode, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    find_as_member(context, &request.room)?;
    let permission = match request.mode {
        RoomMode::Moderator(..) => Permission::Appoint,
        RoomMode::Mask(MaskList::Bans, ..) => Permission::Ban,
        _ => Permission::SetRoom,
    };
    context.authorize_named(&request.room, permission).map(drop)
}

impl FeatureHandler for SetRoomMode {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::Rule(
            "Can change its moderators, ban or change its settings, by the mode",
            authorize_mode,
        ),
        Audit::One(&[
            AuditAction::RoomAccessChanged,
            AuditAction::ModeratorAdded,
            AuditAction::ModeratorRemoved,
            AuditAction::VoiceGiven,
            AuditAction::VoiceRemoved,
            AuditAction::BanMaskAdded,
            AuditAction::BanMaskRemoved,
            AuditAction::BanLifted,
        ]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let value = match &self.mode {
            RoomMode::Key(Some(text)) => Some(TextField { what: "key", text, max: KEY_BYTES_MAX }),
            RoomMode::Mask(_, text, _) => {
                Some(TextField { what: "mask", text, max: MASK_BYTES_MAX })
            }
            RoomMode::Moderator(nick, _) | RoomMode::Voice(nick, _) => Some(TextField::name(nick)),
            _ => None,
        };
        [TextField::name(&self.room)].into_iter().chain(value).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = context.room(&self.room)?;
        // Letting outsiders post is recorded even though it is the default.
        let is_set = settings(context.state(), room).contains(&self.mode)
            && self.mode != RoomMode::MembersOnly(false);
        if !is_set || !context.is_caught_up() {
            write_mode(self, context, room)?;
        }
        context.done();
        Ok(())
    }

    /// Some modes take several writes. This completes them if a server crashed before the last one.
    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let last_write = |room| match &self.mode {
            RoomMode::Private(_) => Some(registers::join_policy(room).raw()),
            RoomMode::Mask(list, mask, false) => {
                Some(registers::room_mask(room, masks::subkey(*list, &complete(mask))).raw())
            }
            _ => None,
        };
        match context.room(&self.room).ok().and_then(last_write) {
            Some(register) if !context.has_written(&register) => self.execute(context),
            _ => {
                context.done();
                Ok(())
            }
        }
    }
}

fn write_mode(
    request: &SetRoomMode,
    context: &mut RequestContext<'_>,
    room: RoomId,
) -> Result<(), Refusal> {
    if matches!(
        request.mode,
        RoomMode::Private(true) | RoomMode::Hidden(true) | RoomMode::Key(Some(_))
    ) {
        policy::require_lasting_role(context, room)?;
    }

    let posting = Posting::of(context.state(), room);
    match &request.mode {
        RoomMode::Private(on) => set_private(context, room, *on),
        RoomMode::Hidden(on) => {
            let listing = if *on { Listing::Hidden } else { Listing::Listed };
            policy::set(context, registers::listing(room), Some(listing))
        }
        RoomMode::Moderated(on) => {
            set_posting(context, room, Posting { moderated: *on, ..posting })
        }
        RoomMode::MembersOnly(on) => {
            set_posting(context, room, Posting { members_only: Some(*on), ..posting })
        }
        RoomMode::TopicLocked(on) => context.change(registers::topic_locked(room), on),
        RoomMode::Key(Some(key)) if key == HIDDEN_KEY || !is_word(key) => {
            let reason = text!(
                "room-key-invalid",
                "a key must be one word without commas, and can't be * or start with a colon"
            );
            Err((ErrorReason::Invalid, reason))
        }
        RoomMode::Key(key) => context.change(registers::room_key(room), key),
        RoomMode::Limit(Some(0)) => Err((
            ErrorReason::Invalid,
            text!("member-limit-zero", "the member limit must be at least 1"),
        )),
        RoomMode::Limit(limit) => context.change(registers::member_limit(room), limit),
        RoomMode::Moderator(nick, on) => {
            let account = member_named(context, room, nick)?;
            set_moderator(context, room, account, *on)
        }
        RoomMode::Voice(nick, on) => {
            let account = member_named(context, room, nick)?;
            set_voice(context, room, account, *on)
        }
        RoomMode::Mask(list, mask, true) => add_mask(context, room, *list, mask),
        RoomMode::Mask(list, mask, false) => remove_mask(context, room, *list, mask),
    }
}

/// Whether a text can be one parameter of a command, or an item of a comma-separated list.
fn is_word(text: &str) -> bool {
    let is_separator = |c: char| c.is_whitespace() || c.is_control() || c == ',';
    !text.is_empty() && !text.starts_with(':') && !text.contains(is_separator)
}

/// Expands a partial mask to the form `nick!user@host`.
fn complete(mask: &str) -> String {
    let [nick, user, host] = masks::split(mask);
    format!("{nick}!{user}@{host}")
}

fn set_private(context: &mut RequestContext<'_>, room: RoomId, on: bool) -> Result<(), Refusal> {
    let join_policy = if on { Door::Invited } else { Door::Open };
    context.describe_as(policy::door_word(join_policy).into());

    // The default listing follows the join policy, so the current one is stored first.
    let listing = RoomRules::of(context.state(), room).listing;
    if !context.state().has(registers::listing(room)) {
        policy::set(context, registers::listing(room), Some(listing))?;
    }

    if on {
        policy::keep_requester_in(context, room)?;
    }
    policy::set(context, registers::join_policy(room), Some(join_policy))
}

fn set_posting(
    context: &mut RequestContext<'_>,
    room: RoomId,
    posting: Posting,
) -> Result<(), Refusal> {
    if posting == Posting::of(context.state(), room) && context.is_caught_up() {
        return Ok(());
    }
    // Older servers know this register, but would enforce only the strictest restriction.
    context.require_feature(ROOM_MODES)?;
    context.change(registers::writers(room), &(posting.writers(), Trailing::of(posting)))
}

fn member_named(
    context: &RequestContext<'_>,
    room: RoomId,
    nick: &str,
) -> Result<AccountId, Refusal> {
    let account = context.account_named(nick)?;
    if !context.state().is_member(room, account) {
        let nick = context.nick_of(account);
        let name = context.name_of(room)?;
        return Err((
            ErrorReason::PersonNotIn,
            text!("user-not-in-room", "{nick} is not in {name}", nick, name),
        ));
    }
    Ok(account)
}

fn set_moderator(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    on: bool,
) -> Result<(), Refusal> {
    let is_set = modes::privileges(context.state(), room, account).moderator == on;
    let is_founder = context.state().founder(room) == Some(account);
    if !is_founder {
        if is_set && context.is_caught_up() {
            return Ok(());
        }
        let rank = if on { Rank::Op } else { Rank::Member };
        return set_rank(context, room, account, rank);
    }

    // A founder's role is not a rank. A register records whether they have stepped down.
    if is_set {
        return Ok(());
    }

    if !on && account != context.account() {
        return Err((
            ErrorReason::OpsOnly,
            text!("founder-role-own", "only the founder can give up their own role"),
        ));
    }

    let stepped_down = if on { None } else { Some(account) };
    context.change(registers::stepped_down(room), &stepped_down)
}

/// Makes a founder who has stepped down a moderator again.
pub(crate) fn resume_moderating(
    context: &mut RequestContext<'_>,
    room: RoomId,
) -> Result<(), Refusal> {
    context.change(registers::stepped_down(room), &None)
}

fn set_voice(
    context: &mut RequestContext<'_>,
    room: RoomId,
    account: AccountId,
    on: bool,
) -> Result<(), Refusal> {
    if on {
        context.require_able(account, Ability::HaveVoice)?;
    } else {
        context.require_authority_over(account, Some(room))?;
    }

    if modes::is_voiced(context.state(), room, account) == on && context.is_caught_up() {
        return Ok(());
    }

    let full = text!(
        "limit-voiced-users",
        "this room has reached the limit of {max} voiced users",
        max = STORED_MAX
    );
    context.require_capacity(registers::voiced(room, account), STORED_MAX, full)?;
    context.change(registers::voiced(room, account), &on)
}

fn add_mask(
    context: &mut RequestContext<'_>,
    room: RoomId,
    list: MaskList,
    mask: &str,
) -> Result<(), Refusal> {
    let is_valid = is_word(mask);
    let mask = complete(mask);
    if !is_valid || mask.len() > MASK_BYTES_MAX {
        let reason = text!(
            "mask-invalid",
            "a mask must be one word of at most {max} bytes without commas, such as spam*!*@*",
            max = MASK_BYTES_MAX
        );
        return Err((ErrorReason::Invalid, reason));
    }

    let state = context.state();
    if masks::contains(state, room, list, &mask) {
        if context.is_caught_up() {
            return Ok(());
        }
    } else if masks::listed(state, room).filter(|(_, mask)| mask.list == list).count() >= MASKS_MAX
    {
        let reason = text!(
            "limit-mask-list",
            "this list has reached the limit of {max} masks; remove one first",
            max = MASKS_MAX
        );
        return Err((ErrorReason::Full, reason));
    }
    store_mask(context, room, list, mask, true)
}

/// Removes a mask. If the mask stands for a banned account, this lifts that ban.
fn remove_mask(
    context: &mut RequestContext<'_>,
    room: RoomId,
    list: MaskList,
    mask: &str,
) -> Result<(), Refusal> {
    let mask = complete(mask);
    let banned = banned_account(context.state(), context.clock_ms(), room, list, &mask);
    if let Some(account) = banned {
        lift_ban(context, room, account)?;
    }

    // The requester may have seen the mask on another server.
    let may_be_listed = banned.is_none() && !context.is_caught_up();
    if may_be_listed || masks::contains(context.state(), room, list, &mask) {
        store_mask(context, room, list, mask, false)?;
    }
    Ok(())
}

fn store_mask(
    context: &mut RequestContext<'_>,
    room: RoomId,
    list: MaskList,
    mask: String,
    is_listed: bool,
) -> Result<(), Refusal> {
    let subkey = masks::subkey(list, &mask);
    let full = text!(
        "limit-masks",
        "this room has reached the limit of {max} different masks",
        max = STORED_MAX
    );
    context.require_capacity(registers::room_mask(room, subkey), STORED_MAX, full)?;
    let stored = StoredMask { list, mask, is_listed, by: context.nick() };
    context.change(registers::room_mask(room, subkey), &stored)
}

/// Tells members whether they can post, and closes the room for outsiders who have lost access.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let reason = match context.change.feature {
        ROOM_MASKS => fixed_texts::CLOSED_BY_MASK,
        _ => fixed_texts::CLOSED_NEEDS_KEY,
    };
    context.evict_unauthorized(context.event.room, context.change.nick.clone(), reason);
}
