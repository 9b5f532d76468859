//! Room access control: decides whether a user may do something in a room, and which rooms they see
//! in lists. State that features store about a user, such as a ban, is also read here, so that all
//! access decisions are in one place.
//!
//! A user has an [`AccessLevel`] in each room. One table, shown in `docs/reference/permissions.md`,
//! gives the level that each [`Permission`] requires. That depends on the room's join policy:
//! `Door::Open` makes a room public, and `Door::Invited` private. `check_permission` checks the
//! table, and then further rules, such as the room's write policy ([`Writers`]).
//!
//! Terms used here:
//!
//! - A *removal* is a ban or a kick. An *admission* allows a user to join a private room.
//! - A *role* in a room is moderator or founder. An *administrator* has a cluster-wide role.
//! - *Modes* restrict a room in the style of IRC (`access/modes.rs`). A *key* is the room's
//!   password, and a *mask* is a pattern that matches users. A *voiced* member can post where
//!   otherwise only moderators can. A *quiet* user was made read-only.
//! - An *external member* is an account for which every room is private and hidden.
//! - A *group conversation* is a room for direct messages among several users.
//! - A *bot* is an app or a webhook. Its *responsible user* (`person_behind`) knows its secret, so
//!   the bot inherits their restrictions (`access/apps.rs`).
//!
//! Only the server that receives a request checks it. The others apply the result unchecked: with
//! different knowledge they could decide differently and diverge permanently.
//!
//! A user outside a hidden room gets the same answer as if the room did not exist. Only by trying
//! to create a room of that name do they learn that the name is taken, and nothing more: see
//! `access/denied.rs`.

mod account_state;
mod apps;
mod denied;
pub(crate) mod direct;
mod grants;
mod known_names;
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
pub(crate) use apps::{directory_visibility_at, is_app_kept_out};
pub use chatty_protocol::features::room::flags::archived_reason;
pub(crate) use denied::{
    BanRemaining, Denied, Removal, limited_login, no_such_room, no_such_room_id,
    room_not_replicated,
};
pub(crate) use grants::{Grantor, is_admitted};
pub(crate) use known_names::{is_later_name, known_name};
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
    /// May join this private room, but has not joined yet.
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

/// A row of the permission table, as the documentation shows it.
struct TableRow {
    /// What the permission allows, such as "pin messages".
    action: &'static str,
    /// The lowest access level that has the permission in a public room.
    public: AccessLevel,
    /// The same for a private room.
    private: AccessLevel,
}

/// Declares [`Permission`] and its table. Each row is
/// `Name = "description": PublicLevel, PrivateLevel;`, with the lowest access level that has the
/// permission in a public and in a private room. `Banned` is the lowest level of all, so it means
/// anyone.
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

            /// The lowest access level that has this permission in a room with this join policy.
            const fn least(self, join_policy: Door) -> AccessLevel {
                match (self, join_policy) {
                    $(
                        (Self::$permission, Door::Open) => AccessLevel::$public,
                        (Self::$permission, Door::Invited) => AccessLevel::$private,
                    )+
                }
            }
        }

        /// One row for each permission.
        const TABLE: &[TableRow] = &[$(
            TableRow {
                action: $description,
                public: AccessLevel::$public,
                private: AccessLevel::$private,
            },
        )+];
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

/// Renders the permission table and the write policies as Markdown, for
/// `docs/reference/permissions.md`.
pub fn tables() -> String {
    let mut lines = vec![
        "| who can … | in a public room | in a private room |".to_owned(),
        "|---|---|---|".to_owned(),
    ];
    for TableRow { action, public, private } in TABLE {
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

/// Checks that a room exists and that a user has a permission in it. `now_ms` is the time in Unix
/// milliseconds, which decides whether a ban has expired.
///
/// # Errors
/// The reason for the denial, worded for the user.
pub fn authorize(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Refusal> {
    // Only a room that exists has a name.
    state.name(room).ok_or_else(no_such_room_id)?;
    check_permission(state, now_ms, account, room, None, permission).map_err(|denied| {
        denied.to_refusal_by_id(known_name(state, now_ms, account, room), permission)
    })
}

/// Checks that a user has a permission in a room. `uncommitted_removal` is a ban or kick of that
/// user that is not on disk yet, and so is not in `state`.
pub(crate) fn check_permission(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
    room: RoomId,
    uncommitted_removal: Option<Removal>,
    permission: Permission,
) -> Result<(), Denied> {
    check_shared_room(state, account, room, permission)?;
    if apps::is_masked_in_private(state, room, account) {
        return Err(Denied::MaskBanned);
    }

    let rules = rules_for(state, room, account);
    // An uncommitted ban overrides what is on disk. An uncommitted kick doesn't, because the disk
    // may hold a ban.
    let removal = match uncommitted_removal {
        Some(removal) if removal.ban.is_some() => Some(removal),
        kick_or_none => removal_of(state, now_ms, account, room).or(kick_or_none),
    };

    // Check the table. The level is computed lazily, because it takes several lookups and most
    // requests do not need it: a user who was not removed is at least `Outside`.
    let level = || access_level(state, account, room, rules.door, removal.as_ref());
    let required = permission.least(rules.door);
    let any_level_suffices = removal.is_none() && required <= AccessLevel::Outside;
    if !any_level_suffices && level() < required && !bug!(AccessUnasked) {
        if is_allowed_despite_level(state, account, room, permission) {
            return Ok(());
        }
        return Err(denial_reason(state, account, room, rules, level(), required, removal));
    }

    // An administrator has the level `Op` without a role in the room, which a few permissions need.
    if !role_suffices(state, room, account, permission) && level() == AccessLevel::Op {
        return Err(Denied::BelowLevel(required));
    }

    // A founder can step down from moderating. Of a moderator's permissions, they then keep only
    // that to appoint moderators, including themselves. For modes and the write policy, they count
    // as a member.
    let is_moderating = required == AccessLevel::Op && permission != Permission::Appoint;
    if is_moderating && has_stepped_down(state, room, account) {
        return Err(Denied::SteppedDown);
    }
    let acting_level =
        || if has_stepped_down(state, room, account) { AccessLevel::Member } else { level() };

    modes::check(state, account, room, permission, acting_level)?;
    if permission != Permission::Find && apps::inherits_mask_ban(state, room, account) {
        return Err(Denied::MaskBanned);
    }

    check_not_read_only(state, account, room, permission)?;

    // The write policy does not apply to reactions, so users can react where only moderators post.
    if permission.is_posting() && permission != Permission::React {
        check_write_policy(state, account, room, rules.writers, acting_level)?;
    }
    Ok(())
}

/// Keeps an external member out of a conversation if they no longer share a room with one of its
/// other members. `Denied::CutOff` names this case, and has nothing to do with cut-off servers.
fn check_shared_room(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Denied> {
    let is_denied = match permission {
        Permission::Find => false,
        // `lacks_shared_room` is the same as `is_cut_off`, except that it also covers an imported
        // conversation between two people. Such a conversation stays readable, but accepts no
        // posts.
        Permission::Say => state.lacks_shared_room(room, account),
        _ => state.is_cut_off(room, account),
    };
    if is_denied { Err(Denied::CutOff) } else { Ok(()) }
}

/// The exceptions to the permission table: whether a user has a permission although their access
/// level is too low.
fn is_allowed_despite_level(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    permission: Permission,
) -> bool {
    match permission {
        // A banned user may later become the room's founder, and must then be able to lift the
        // ban. Nor can a room's moderators keep an administrator out.
        Permission::Ban => is_founder(state, room, account) || administers(state, room, account),
        // The cluster's owner, who sees every room in their room list, can delete one that has no
        // members, or only external ones. None of those can delete it, so it would otherwise hold
        // its name forever.
        Permission::Delete => {
            owner(state) == Some(account)
                && state.members(room).all(|member| state.is_external(member))
                && !room.is_conversation()
        }
        _ => false,
    }
}

/// Denies writing if the room is archived, or if moderators have made the user or a bot's
/// responsible user read-only.
fn check_not_read_only(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    permission: Permission,
) -> Result<(), Denied> {
    let is_writing =
        permission.is_posting() || matches!(permission, Permission::Pin | Permission::AddMember);
    if is_writing && is_archived(state, room) && !bug!(ArchivedWrites) {
        return Err(Denied::Archived);
    }
    if permission == Permission::AddMember && is_silenced(state, room, account) {
        return Err(Denied::Quiet);
    }
    if !permission.is_posting() {
        return Ok(());
    }

    // The user may have become the founder since they were made read-only.
    let is_quiet = members::is_quiet(state, room, account) && !is_founder(state, room, account);
    if (is_quiet || apps::inherits_silence(state, room, account)) && !bug!(QuietWrites) {
        return Err(Denied::Quiet);
    }
    Ok(())
}

/// Checks that a room's write policy lets a user post. `level` computes their access level when it
/// is needed.
fn check_write_policy(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    writers: Writers,
    level: impl Fn() -> AccessLevel,
) -> Result<(), Denied> {
    let may_post = match writers {
        Writers::All => true,
        Writers::Members => level() >= AccessLevel::Member,
        Writers::Registered => {
            // `Writers` names only one requirement, but the room's `Posting` modes can require
            // membership in addition to registration.
            if level() < AccessLevel::Member && Posting::of(state, room).members_only == Some(true)
            {
                return Err(Denied::Writers(Writers::Members));
            }
            level() >= AccessLevel::Op || state.has_registered(account)
        }
        Writers::Ops => {
            level() >= AccessLevel::Op
                || (state.is_member(room, account) && is_voiced(state, room, account))
        }
    };
    if may_post { Ok(()) } else { Err(Denied::Writers(writers)) }
}

/// Checks the few permissions that need a role in the room itself. Returns `false` if `permission`
/// is one of them and the user lacks that role, and `true` otherwise.
///
/// This keeps administrators from changing retention. Nor can they give themselves a room role that
/// allows it, which would outlast their time as an administrator. Sessions use the same check to
/// limit the cluster's owner when they are logged in with an app password.
pub(crate) fn role_suffices(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
    permission: Permission,
) -> bool {
    match permission {
        Permission::Keep | Permission::Appoint => has_room_role(state, room, account, Rank::Op),
        Permission::HandOver | Permission::Delete => {
            has_room_role(state, room, account, Rank::Founder)
        }
        _ => true,
    }
}

/// A room's rules as they apply to a user. For an external member, every room is private and
/// hidden.
fn rules_for(state: &ReplicatedState, room: RoomId, account: AccountId) -> RoomRules {
    let rules = RoomRules::of(state, room);
    if state.is_external(account) {
        RoomRules { door: Door::Invited, listing: Listing::Hidden, ..rules }
    } else {
        rules
    }
}

/// Whether a user's roles count in a room. In a public room they always do, and in a private room
/// only while the user is a member.
fn roles_apply(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.is_member(room, account) || RoomRules::of(state, room).door == Door::Open
}

/// Whether a user has this role or a higher one in the room itself, and not only as the cluster's
/// owner or an administrator.
pub(crate) fn has_room_role(
    state: &ReplicatedState,
    room: RoomId,
    account: AccountId,
    rank: Rank,
) -> bool {
    state.rank(room, account) >= rank && roles_apply(state, room, account)
}

/// Whether a user moderates a room: through a role in it, as an administrator or as the cluster's
/// owner. In a private room, they must also be a member. Bans and kicks are not looked up.
pub(crate) fn moderates(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    role_level(state, room, account) >= AccessLevel::Op && roles_apply(state, room, account)
}

/// Whether moderators have barred this user in particular from posting in a room: the user is
/// quiet, or matches a ban mask. Moderators and voiced users are exempt from masks, and those who
/// own the room from both.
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
            // A ban without an expiry stores 0.
            0 => BanRemaining::Permanent,
            until_ms => BanRemaining::Ms(until_ms.saturating_sub(now_ms)),
        };
        let moderator = state.nick(ban.by).unwrap_or_else(|| "a moderator".into());
        return Some(Removal { by: moderator, reason: ban.reason, ban: Some(remaining) });
    }
    if let Some((_, Membership::Kicked { by, reason })) = state.membership(room, account) {
        return Some(Removal { by: by.clone(), reason: reason.clone(), ban: None });
    }

    apps::inherited_removal(state, now_ms, account, room)
}

/// Whether a user owns a room, and so cannot be kicked or made read-only. That holds for the room's
/// founder and also for the cluster's owner. In a private room, they must be a member.
pub(crate) fn is_founder(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    let join_policy = RoomRules::of(state, room).door;
    access_level(state, account, room, join_policy, None) == AccessLevel::Founder
}

/// Whether a user moderates a room as an administrator. Administrators moderate only the rooms that
/// [`is_public`] accepts.
fn administers(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    state.is_administrator(account) && is_public(state, room)
}

/// A member's effective [`Rank`] in a room. Unlike the stored rank, it reflects being an
/// administrator or the cluster's owner.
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

/// Whether a user was admitted to a room, or matches one of its invitation masks. Those masks don't
/// admit external members.
fn is_invited(state: &ReplicatedState, room: RoomId, account: AccountId) -> bool {
    is_admitted(state, room, account)
        || (masks::is_matched(state, room, MaskList::Invited, account)
            && !state.is_external(account))
}

/// A user's access level in a room. `removal` is the ban or kick in force against them.
fn access_level(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    join_policy: Door,
    removal: Option<&Removal>,
) -> AccessLevel {
    let is_private = join_policy == Door::Invited;
    let is_invited_to_private_room = || is_private && is_invited(state, room, account);
    match removal {
        Some(Removal { ban: Some(_), .. }) => return AccessLevel::Banned,
        // Any other removal is a kick, after which an invitation lets the user join again.
        Some(_) if is_invited_to_private_room() => return AccessLevel::Admitted,
        Some(_) => return AccessLevel::Kicked,
        None => {}
    }

    // In a private room, no role counts without membership.
    let is_member = state.is_member(room, account);
    let is_exempt_by_bug = bug!(RoleWithoutMembership) && state.founder(room) == Some(account);
    if is_private && !is_member && !is_exempt_by_bug {
        // A user can found a room without joining it, such as by sending a message to a new name.
        let can_join = is_invited_to_private_room() || state.is_unjoined_founder(room, account);
        return if can_join { AccessLevel::Admitted } else { AccessLevel::Outside };
    }
    role_level(state, room, account)
}

/// The access level that a user's roles give them, regardless of removals and of the room's join
/// policy.
fn role_level(state: &ReplicatedState, room: RoomId, account: AccountId) -> AccessLevel {
    // In a group conversation, all members are equal, and not even the cluster's owner has a role.
    if room.is_conversation() {
        if !state.is_member(room, account) {
            return AccessLevel::Outside;
        }
        if !bug!(ConversationHasModerators) {
            return AccessLevel::Member;
        }
    }

    if owner(state) == Some(account) {
        return AccessLevel::Founder;
    }
    match state.rank(room, account) {
        Rank::Founder => AccessLevel::Founder,
        Rank::Op => AccessLevel::Op,
        // `Rank::Member` only means that the user has no role. They need not have joined.
        Rank::Member if administers(state, room, account) => AccessLevel::Op,
        Rank::Member if state.is_member(room, account) => AccessLevel::Member,
        Rank::Member => AccessLevel::Outside,
    }
}

/// Explains why a user's level is too low, without revealing more of the room than they may know.
fn denial_reason(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
    rules: RoomRules,
    level: AccessLevel,
    required: AccessLevel,
    removal: Option<Removal>,
) -> Denied {
    // A user who was never in a private room learns no more than a stranger does, even if banned
    // from it.
    let knows_room = rules.door == Door::Open || state.membership(room, account).is_some();
    match (level, removal) {
        (AccessLevel::Banned | AccessLevel::Kicked, Some(removal)) if knows_room => {
            Denied::Removal(removal, rules.door)
        }
        (AccessLevel::Admitted, _) => Denied::Unjoined,
        // All members of a group conversation are equals, so nobody has a higher level.
        (AccessLevel::Member, _) if room.is_conversation() => Denied::Equals,
        (AccessLevel::Member | AccessLevel::Op | AccessLevel::Founder, _) => {
            Denied::BelowLevel(required)
        }
        // The user is an outsider. They learn the required level of a public room, that a listed
        // private room needs an invitation, and nothing about a hidden private room, unless they
        // believe that they have joined or created it.
        _ if rules.door == Door::Open => Denied::BelowLevel(required),
        _ if state.has_void_entry(room, account) => Denied::VoidJoin,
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

/// How much of a room a user sees in the room directory. For an account that may be an app, use
/// [`directory_visibility_at`].
pub(crate) fn directory_visibility(
    state: &ReplicatedState,
    account: AccountId,
    room: RoomId,
) -> DirectoryVisibility {
    let RoomRules { door: join_policy, listing, .. } = rules_for(state, room, account);
    match (join_policy, listing) {
        // The details are shown to everyone if anyone can read the room. Otherwise they are shown
        // to its members, and to the founder of a public room.
        (Door::Open, Listing::Listed) if key(state, room).is_none() => DirectoryVisibility::All,
        _ if state.is_member(room, account) => DirectoryVisibility::All,
        (Door::Open, _) if state.founder(room) == Some(account) => DirectoryVisibility::All,

        // Others see the name if the room is listed, or if they founded it or were admitted to it.
        _ if state.is_unjoined_founder(room, account) => DirectoryVisibility::Name,
        (_, Listing::Listed) => DirectoryVisibility::Name,
        (Door::Invited, Listing::Hidden) if is_admitted(state, room, account) => {
            DirectoryVisibility::Name
        }
        (_, Listing::Hidden) => DirectoryVisibility::Nothing,
    }
}

/// Whether a room is public in the strictest sense: anyone can join it, it is listed, and it has no
/// key. Everyone can then see its name and activity in lists.
pub(crate) fn is_public(state: &ReplicatedState, room: RoomId) -> bool {
    let RoomRules { door: join_policy, listing, .. } = RoomRules::of(state, room);
    (join_policy, listing) == (Door::Open, Listing::Listed) && key(state, room).is_none()
}

/// Whether some users may be barred from reading a room: it is private, it has a key or ban masks,
/// or the cluster may have external members.
pub(crate) fn is_restricted(state: &ReplicatedState, room: RoomId) -> bool {
    RoomRules::of(state, room).door == Door::Invited
        || restricts_readers(state, room)
        || may_have_external_members(state)
}

/// Whether any account has an `EXTERNAL` register. It remains when an external member becomes a
/// full one, so there may be none left.
fn may_have_external_members(state: &ReplicatedState) -> bool {
    // Cluster-wide registers are stored under the pseudo-room `RoomId::cluster()`.
    state.features(EXTERNAL, RoomId::cluster()).next().is_some()
}

/// Refuses a room name that a user has typed if it is ambiguous: it resolves to the room `found`,
/// but the user may mean a private room of theirs instead.
pub(crate) fn check_unambiguous(
    state: &ReplicatedState,
    account: AccountId,
    name: &str,
    found: RoomId,
) -> Result<(), Refusal> {
    // The refusal only suggests names, so it does no harm that every ban counts as unexpired.
    let now_ms = 0;
    let may_see = |room| {
        directory_visibility(state, account, room) != DirectoryVisibility::Nothing
            && known_name(state, now_ms, account, room) == state.name(room)
    };
    state.check_unambiguous(account, name, found, may_see)
}

#[cfg(test)]
mod tests;
