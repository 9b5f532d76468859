//! Room access control: one permission table, shown in `docs/reference/permissions.md`, and one function that
//! checks it.
//!
//! What a user can do depends on their [`AccessLevel`] and the room's join policy ([`Door`]), which makes it public or
//! private. Posting also depends on the room's write policy ([`Writers`]). Modes, such as a key or a ban mask, restrict
//! a room further: see `access/modes.rs`.
//!
//! Only the server that receives a request checks it. The others apply the result unchecked: with different knowledge
//! they could decide differently and diverge permanently.
//!
//! State that features store about a user, such as a ban, is also read here, so that all access
//! decisions are in one place.
//!
//! A user outside a hidden room gets the same answer as if the room did not exist. Only by trying
//! to create a room of that name do they learn that the name is taken, and nothing more: see
//! `access/denied.rs`.

mod account_state;
mod denied;
mod grants;
mod modes;
pub(crate) mod reports;
mod scope;

use chatty_protocol::features::room::modes::MaskList;
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, Writers};

use super::state::bans::StoredBan;
use super::state::modes::{Posting, has_stepped_down, is_voiced, key, restricts_readers};
use super::state::ownership::owner;
use super::state::rules::is_archived;
use super::state::{Refusal, ReplicatedState, masks, members};
use crate::bugs::bug;
use crate::chat::registers::EXTERNAL;
use crate::store::register::Membership;
use crate::types::event::Rank;
use crate::types::id::{AccountId, RoomId};
pub(crate) use account_state::{Inactivity, check_active, factor_required, is_removed, suspension};
pub use chatty_protocol::features::room::flags::archived_reason;
pub(crate) use denied::{
    BanRemaining, Denied, Removal, limited_login, no_such_room, no_such_room_id,
    room_not_replicated,
};
pub(crate) use grants::{Grantor, is_admitted};
pub(crate) use modes::{check_entry, is_banned_by_mask};
pub(crate) use scope::{Credential, Scope};

/// A user's relationship to a room, from least to most privileged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum AccessLevel {
    /// Banned, and cannot rejoin yet.
    Banned,
    /// Kicked, and has not rejoined.
    Kicked,
    /// Has no relationship to the room.
    Outside,
    /// Admitted, but has not joined yet.
    Admitted,
    /// Has joined the room.
    Member,
    /// Moderates the room.
    Op,
    /// Owns the room or the cluster.
    Founder,
}

impl AccessLevel {
    /// Describes the users at this level or above.
    const fn description(self) -> &'static str {
        match self {
            Self::Banned => "anyone",
            Self::Kicked => "anyone who is not banned",
            Self::Outside => "anyone who was not removed",
            Self::Admitted => "invited users",
            Self::Member => "members",
            Self::Op => "moderators",
            Self::Founder => "the founder",
        }
    }
}

/// Declares [`Permission`] and its table. Each row is `Name = "description": PublicLevel, PrivateLevel;`, with the
/// lowest access level that has the permission in a public and in a private room.
macro_rules! permissions {
    ($($(#[$doc:meta])+ $permission:ident = $description:literal: $public:ident, $private:ident;)+) => {
        /// An action on a room that is subject to access control.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Permission {
            $($(#[$doc])+ $permission,)+
        }

        impl Permission {
            #[cfg(test)]
            pub(crate) const fn description(self) -> &'static str {
                match self { $(Self::$permission => $description,)+ }
            }

            /// The lowest access level that grants this permission.
            const fn least(self, door: Door) -> AccessLevel {
                match (self, door) {
                    $(
                        (Self::$permission, Door::Open) => AccessLevel::$public,
                        (Self::$permission, Door::Invited) => AccessLevel::$private,
                    )+
                }
            }
        }

        /// Each permission's description and required level, for a public and for a private room.
        const TABLE: &[(&str, AccessLevel, AccessLevel)] =
            &[$(($description, AccessLevel::$public, AccessLevel::$private),)+];
    };
}

permissions! {
    /// Learn that the room exists.
    Find = "see that it exists": Banned, Admitted;
    /// Read its history, topic, pins and member list.
    Read = "read the history, topic, pins and member list": Banned, Member;
    /// Become a member.
    Join = "join": Kicked, Admitted;
    /// Open it and receive its events.
    Watch = "receive live updates": Outside, Member;
    /// Download its files.
    Download = "download files": Outside, Member;
    /// Post in it.
    Say = "post": Outside, Member;
    /// React to its messages.
    React = "react to messages": Outside, Member;
    /// Delete other users' messages.
    DeleteMessages = "delete anyone's messages": Op, Op;
    /// Set its topic.
    SetTopic = "set the topic": Outside, Member;
    /// Pin messages.
    Pin = "pin messages": Op, Op;
    /// Kick a user.
    Kick = "kick a user": Op, Op;
    /// Ban a user.
    Ban = "ban a user": Op, Op;
    /// Make a user read-only.
    Quiet = "make a user read-only": Op, Op;
    /// Admit a user.
    LetIn = "invite a user, also past a key or limit": Op, Op;
    /// Make a user a member.
    AddMember = "add people": Member, Op;
    /// Change the room's settings.
    SetRoom = "change who can join, find and post in it": Op, Op;
    /// Rename it.
    Rename = "rename it": Op, Op;
    /// Archive or unarchive it.
    Archive = "archive and unarchive it": Op, Op;
    /// Grant or revoke the moderator role.
    Appoint = "add or remove moderators": Op, Op;
    /// Set the retention policy.
    Keep = "set message retention": Op, Op;
    /// Create, list and revoke its webhooks.
    ManageWebhooks = "manage webhooks": Op, Op;
    /// Transfer ownership of the room.
    HandOver = "transfer it": Founder, Founder;
    /// Delete it.
    Delete = "delete it": Founder, Founder;
}

impl Permission {
    /// Whether the action adds something that the room's readers see.
    const fn is_posting(self) -> bool {
        matches!(self, Self::Say | Self::React | Self::SetTopic)
    }
}

/// The tables of `docs/reference/permissions.md`.
pub fn tables() -> String {
    let mut lines = vec![
        "| who can … | in a public room | in a private room |".to_owned(),
        "|---|---|---|".to_owned(),
    ];
    for (action, public, private) in TABLE {
        lines.push(format!("| {action} | {} | {} |", public.description(), private.description()));
    }

    let write_policies = [
        ("all", "everyone who can post according to the table above"),
        ("members", "members"),
        ("registered", "registered users and moderators"),
        ("ops", "moderators and voiced members"),
    ];
    lines.extend(["", "| `--writers` | who can post |", "|---|---|"].map(String::from));
    for (policy, who) in write_policies {
        lines.push(format!("| `{policy}` | {who} |"));
    }
    lines.join("\n")
}

/// Checks that a user has a permission in an existing room.
///
/// # Errors
/// The reason for the denial.
pub fn authorize(
    state: &ReplicatedState,
    now_ms: u64,
    by: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Refusal> {
    state.name(room).ok_or_else(no_such_room_id)?;
    check_permission(state, now_ms, by, room, None, permission)
        .map_err(|denied| denied.to_refusal_by_id(state, room, permission))
}

/// Checks that a user has a permission in a room. `uncommitted` is a removal of that user that is not on
/// disk yet.
pub(crate) fn check_permission(
    state: &ReplicatedState,
    now_ms: u64,
    by: AccountId,
    room: RoomId,
    uncommitted: Option<Removal>,
    permission: Permission,
) -> Result<(), Denied> {
    check_not_cut_off(state, by, room, permission)?;

    let rules = rules_for(state, room, by);
    // An uncommitted ban overrides what is on disk. An uncommitted kick doesn't, because the disk may hold a ban.
    let removal = match uncommitted {
        Some(removal) if removal.ban.is_some() => Some(removal),
        uncommitted => removal_of(state, now_ms, by, room).or(uncommitted),
    };

    // Computed lazily: it takes several lookups, and most requests do not need it.
    let level = || access_level(state, by, room, rules.door, removal.as_ref());
    let required = permission.least(rules.door);
    let any_level_suffices = removal.is_none() && required <= AccessLevel::Outside;
    if !any_level_suffices && level() < required && !bug!(AccessUnasked) {
        if is_allowed_despite_level(state, by, room, permission) {
            return Ok(());
        }
        return Err(denial_reason(state, by, room, rules, level(), required, removal));
    }

    if !role_suffices(state, room, by, permission) && level() == AccessLevel::Op {
        return Err(Denied::BelowLevel(required));
    }

    // A founder who has stepped down can only appoint moderators, including themselves. In all else they count as a
    // member.
    let is_moderating = required == AccessLevel::Op && permission != Permission::Appoint;
    if is_moderating && has_stepped_down(state, room, by) {
        return Err(Denied::SteppedDown);
    }
    let acting_level =
        || if has_stepped_down(state, room, by) { AccessLevel::Member } else { level() };

    modes::check(state, by, room, permission, acting_level)?;
    if permission != Permission::Find && is_bot_of_mask_banned_user(state, room, by) {
        return Err(Denied::MaskBanned);
    }

    check_not_read_only(state, by, room, permission)?;

    // Users who can't post in an announcement room can still react.
    if permission.is_posting() && permission != Permission::React {
        check_write_policy(state, by, room, rules.writers, acting_level)?;
    }
    Ok(())
}

/// Keeps an external member out of a conversation with someone with whom they no longer share a room.
fn check_not_cut_off(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Denied> {
    let is_cut_off = match permission {
        Permission::Find => false,
        // This is stricter: an imported conversation between two people stays readable, but accepts no posts.
        Permission::Say => state.lacks_shared_room(room, by),
        _ => state.is_cut_off(room, by),
    };
    if is_cut_off { Err(Denied::CutOff) } else { Ok(()) }
}

/// The exceptions to the permission table: whether a user has a permission although their access level is too low.
fn is_allowed_despite_level(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    permission: Permission,
) -> bool {
    match permission {
        // A banned user may later become the room's founder, and must then be able to lift the
        // ban. Nor can a room's moderators keep an administrator out.
        Permission::Ban => is_founder(state, room, by) || administers(state, room, by),
        // An abandoned room would otherwise hold its name forever. The cluster's owner sees it
        // in their room list.
        Permission::Delete => {
            owner(state) == Some(by)
                && state.members(room).next().is_none()
                && !room.is_conversation()
        }
        _ => false,
    }
}

/// Whether an account is a bot, and a ban mask keeps the user who knows its secret out of the room.
fn is_bot_of_mask_banned_user(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let Some(person) = state.person_behind(account) else { return false };
    !state.is_member(room, person) && is_banned_by_mask(state, room, person)
}

/// Denies writing if the room is archived, or if moderators have made the user read-only.
fn check_not_read_only(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Denied> {
    let is_writing =
        permission.is_posting() || matches!(permission, Permission::Pin | Permission::AddMember);
    if is_writing && is_archived(state, room) && !bug!(ArchivedWrites) {
        return Err(Denied::Archived);
    }
    if permission == Permission::AddMember && is_silenced(state, room, by) {
        return Err(Denied::Quiet);
    }
    if !permission.is_posting() {
        return Ok(());
    }

    // The user may have become the founder since they were made read-only.
    let is_quiet = members::is_quiet(state, room, by) && !is_founder(state, room, by);
    // What a bot posts counts as posted by the user who knows its secret.
    let is_person_silenced =
        state.person_behind(by).is_some_and(|person| is_silenced(state, room, person));
    if (is_quiet || is_person_silenced) && !bug!(QuietWrites) {
        return Err(Denied::Quiet);
    }
    Ok(())
}

/// Checks that a room's write policy lets a user post. `level` computes their access level when it is needed.
fn check_write_policy(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    writers: Writers,
    level: impl Fn() -> AccessLevel,
) -> Result<(), Denied> {
    let may_post = match writers {
        Writers::All => true,
        Writers::Members => level() >= AccessLevel::Member,
        Writers::Registered => {
            // A room can require both membership and registration.
            if level() < AccessLevel::Member && Posting::of(state, room).members_only == Some(true)
            {
                return Err(Denied::Writers(Writers::Members));
            }
            level() >= AccessLevel::Op || state.has_registered(by)
        }
        Writers::Ops => {
            level() >= AccessLevel::Op || (state.is_member(room, by) && is_voiced(state, room, by))
        }
    };
    if may_post { Ok(()) } else { Err(Denied::Writers(writers)) }
}

/// Whether a user has the role in the room itself that a few permissions need. It is true for all other permissions.
///
/// Administrators can't change retention. Nor can they give themselves a room role that allows it, which would outlast
/// their own. The same holds for the owner's app password.
pub(crate) fn role_suffices(
    state: &ReplicatedState,
    room: RoomId,
    by: AccountId,
    permission: Permission,
) -> bool {
    match permission {
        Permission::Keep | Permission::Appoint => has_room_role(state, room, by, Rank::Op),
        Permission::HandOver | Permission::Delete => has_room_role(state, room, by, Rank::Founder),
        _ => true,
    }
}

/// A room's rules as they apply to a user. For an external member, every room is private and hidden.
fn rules_for(state: &ReplicatedState, room: RoomId, account: AccountId) -> RoomRules {
    let rules = RoomRules::of(state, room);
    if state.is_external(account) {
        RoomRules { door: Door::Invited, listing: Listing::Hidden, ..rules }
    } else {
        rules
    }
}

/// Whether a user's roles count in a room. In a private room, they count only for members.
fn is_inside(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.is_member(room, account) || RoomRules::of(state, room).door == Door::Open
}

/// Whether a user has this role in the room itself, not only as the cluster's owner or an administrator.
pub(crate) fn has_room_role(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
    rank: Rank,
) -> bool {
    state.rank(room, account) >= rank && is_inside(state, room, account)
}

/// Whether a user moderates a room through any role, unless they were removed from it.
pub(crate) fn moderates(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    role_level(state, room, account) >= AccessLevel::Op && is_inside(state, room, account)
}

/// Whether moderators have barred this user in particular from posting in a room, short of removing
/// them.
pub(crate) fn is_silenced(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let is_masked = masks::is_banned(state, room, account)
        && !moderates(state, room, account)
        && !is_voiced(state, room, account);
    (is_masked || members::is_quiet(state, room, account)) && !is_founder(state, room, account)
}

/// The ban or kick in force against a user, according to this server's disk.
pub(crate) fn removal_of(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
) -> Option<Removal> {
    if let Some(ban) = StoredBan::of(state, room, account).filter(|ban| !ban.is_expired(now_ms)) {
        let remaining = match ban.until_ms {
            0 => BanRemaining::Permanent,
            until_ms => BanRemaining::Ms(until_ms.saturating_sub(now_ms)),
        };
        let by = state.nick(ban.by).unwrap_or_else(|| "a moderator".into());
        return Some(Removal { by, reason: ban.reason, ban: Some(remaining) });
    }
    if let Some((_, Membership::Kicked { by, reason })) = state.membership(room, account) {
        return Some(Removal { by: by.clone(), reason: reason.clone(), ban: None });
    }

    // An app shares the removal of its responsible user, who could otherwise read the room with the app's token.
    if !account.is_app() {
        return None;
    }
    let responsible_user = state.person_behind(account)?;
    let removal = removal_of(state, now_ms, responsible_user, room)?;
    Some(Removal { reason: "this applies to the app's responsible user".into(), ..removal })
}

/// Whether a user owns a room: its founder, or the cluster's owner, as a member if it is private.
/// They cannot be kicked or made read-only.
pub(crate) fn is_founder(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let join_policy = RoomRules::of(state, room).door;
    access_level(state, account, room, join_policy, None) == AccessLevel::Founder
}

/// Whether a user moderates a room as an administrator.
fn administers(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.is_administrator(account) && is_public(state, room)
}

/// The rank that corresponds to a member's effective permissions in a room.
pub(crate) fn rank(
    state: &ReplicatedState,
    room: RoomId,
    member: AccountId,
    join_policy: Door,
) -> Rank {
    match access_level(state, member, room, join_policy, None) {
        AccessLevel::Founder => Rank::Founder,
        AccessLevel::Op => Rank::Op,
        _ => Rank::Member,
    }
}

/// Whether a user was admitted to a room, or matches one of its invitation masks.
fn is_invited(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    is_admitted(state, room, account)
        || (masks::is_matched(state, room, MaskList::Invited, account)
            && !state.is_external(account))
}

/// A user's access level in a room. `removal` is the ban or kick in force against them.
fn access_level(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    join_policy: Door,
    removal: Option<&Removal>,
) -> AccessLevel {
    let is_admitted = || join_policy == Door::Invited && is_invited(state, room, by);
    match removal {
        Some(Removal { ban: Some(_), .. }) => return AccessLevel::Banned,
        Some(_) if is_admitted() => return AccessLevel::Admitted,
        Some(_) => return AccessLevel::Kicked,
        None => {}
    }

    // In a private room, no role counts without membership.
    let is_member = state.is_member(room, by);
    let is_exempt = bug!(RoleWithoutMembership) && state.founder(room) == Some(by);
    if join_policy == Door::Invited && !is_member && !is_exempt {
        let can_join = is_admitted() || state.is_unjoined_founder(room, by);
        return if can_join { AccessLevel::Admitted } else { AccessLevel::Outside };
    }
    role_level(state, room, by)
}

/// The access level that a user's roles give them, regardless of removals and of the room's join policy.
fn role_level(state: &ReplicatedState, room: RoomId, by: AccountId) -> AccessLevel {
    // In a group conversation, all members are equal, and not even the cluster's owner has a role.
    if room.is_conversation() {
        if !state.is_member(room, by) {
            return AccessLevel::Outside;
        }
        if !bug!(ConversationHasModerators) {
            return AccessLevel::Member;
        }
    }

    if owner(state) == Some(by) {
        return AccessLevel::Founder;
    }
    match state.rank(room, by) {
        Rank::Founder => AccessLevel::Founder,
        Rank::Op => AccessLevel::Op,
        Rank::Member if administers(state, room, by) => AccessLevel::Op,
        Rank::Member if state.is_member(room, by) => AccessLevel::Member,
        Rank::Member => AccessLevel::Outside,
    }
}

/// Explains why a user's level is too low, without revealing more of the room than they may know.
fn denial_reason(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
    rules: RoomRules,
    level: AccessLevel,
    required: AccessLevel,
    removal: Option<Removal>,
) -> Denied {
    // A user who was never in a private room learns no more than a stranger does, even if banned
    // from it.
    let knows_room = rules.door == Door::Open || state.membership(room, by).is_some();
    match (level, removal) {
        (AccessLevel::Banned | AccessLevel::Kicked, Some(removal)) if knows_room => {
            Denied::Removal(removal, rules.door)
        }
        (AccessLevel::Admitted, _) => Denied::Unjoined,
        (AccessLevel::Member, _) if room.is_conversation() => Denied::Equals,
        (AccessLevel::Member | AccessLevel::Op | AccessLevel::Founder, _) => {
            Denied::BelowLevel(required)
        }
        _ if rules.door == Door::Open => Denied::BelowLevel(required),
        _ if rules.listing == Listing::Listed => Denied::Uninvited,
        _ => Denied::Unknown,
    }
}

/// How much of a room a user sees in a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DirectoryVisibility {
    /// The room is not listed.
    Nothing,
    /// Only the room's name is shown.
    Name,
    /// The room is listed with its details.
    All,
}

/// How much of a room a user sees in the room directory.
pub(crate) fn directory_visibility(
    state: &ReplicatedState,
    by: AccountId,
    room: RoomId,
) -> DirectoryVisibility {
    let RoomRules { door: join_policy, listing, .. } = rules_for(state, room, by);
    match (join_policy, listing) {
        (Door::Open, Listing::Listed) if key(state, room).is_none() => DirectoryVisibility::All,
        _ if state.is_member(room, by) => DirectoryVisibility::All,
        (Door::Open, _) if state.founder(room) == Some(by) => DirectoryVisibility::All,
        _ if state.is_unjoined_founder(room, by) => DirectoryVisibility::Name,
        (_, Listing::Listed) => DirectoryVisibility::Name,
        (Door::Invited, Listing::Hidden) if is_admitted(state, room, by) => {
            DirectoryVisibility::Name
        }
        (_, Listing::Hidden) => DirectoryVisibility::Nothing,
    }
}

/// Whether everyone can see a room's name and activity in lists.
pub(crate) fn is_public(state: &ReplicatedState, room: RoomId) -> bool {
    let RoomRules { door: join_policy, listing, .. } = RoomRules::of(state, room);
    (join_policy, listing) == (Door::Open, Listing::Listed) && key(state, room).is_none()
}

/// Whether some users are not allowed to read a room: it is private, it has a key or ban masks, or there may be
/// external members.
pub(crate) fn is_restricted(state: &ReplicatedState, room: RoomId) -> bool {
    RoomRules::of(state, room).door == Door::Invited
        || restricts_readers(state, room)
        || state.features(EXTERNAL, RoomId::cluster()).next().is_some()
}

/// Refuses a name that leads to `found` if the user may mean a private room instead.
pub(crate) fn check_unambiguous(
    state: &ReplicatedState,
    account: AccountId,
    name: &str,
    found: RoomId,
) -> Result<(), Refusal> {
    let may_see = |room| directory_visibility(state, account, room) != DirectoryVisibility::Nothing;
    state.check_unambiguous(account, name, found, may_see)
}

#[cfg(test)]
mod tests;
