//! Creating, changing and listing user groups. A group's *editors* can change its members without
//! being administrators. `sessions/messages/attention.rs` expands the mentions of groups.

pub use chatty_protocol::features::members::user_groups::*;

use crate::chat::author::Author;
use crate::chat::features::admin::audit::{AuditAction, Draft};
use crate::chat::features::room::paging;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::{self, USER_GROUP};
use crate::chat::state::ReplicatedState;
use crate::chat::state::account_kinds::Ability;
use crate::text;
use crate::types::id::AccountId;
use crate::wire::session::{ErrorReason, validate_nick};

/// The update with each group's name and size. It is `None` if there has never been a group.
pub(crate) fn names(state: &ReplicatedState) -> Option<UserGroupNames> {
    let count = |name: &str| u8::try_from(state.user_group_members(name).len()).unwrap_or(u8::MAX);
    let names = state.user_group_names()?;
    let groups = names.into_iter().map(|name| (name.to_owned(), count(name))).collect();
    Some(UserGroupNames::new(groups))
}

fn authorize_change(
    request: &SetUserGroup,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let group = context.state().user_group(&request.name);
    let is_editor = group.is_some_and(|(_, editors)| editors.contains(&context.account()));
    context.require_rank(ChatRank::Member)?;
    if (is_editor && request.editors.is_none()) || context.chat_rank() >= ChatRank::Administrator {
        return Ok(());
    }

    let reason = text!(
        "user-group-forbidden",
        "only administrators can create a group or choose its editors; an app or an API token must be an editor's"
    );
    Err((ErrorReason::Forbidden, reason))
}

/// The accounts of at most `max` users, without duplicates.
fn resolve(
    context: &RequestContext<'_>,
    users: &[UserRef],
    max: usize,
) -> Result<Vec<AccountId>, Refusal> {
    if users.len() > max {
        return Err((
            ErrorReason::Full,
            text!("limit-user-group", "choose at most {max} people", max),
        ));
    }

    let mut accounts = Vec::new();
    for user in users {
        let account = context.resolve_user(user)?;
        if context.state().is_visitor(account) {
            let reason = text!(
                "user-group-visitor",
                "{nick} must register before they can be in a group",
                nick = context.nick_of(account)
            );
            return Err((ErrorReason::Forbidden, reason));
        }
        if !accounts.contains(&account) {
            accounts.push(account);
        }
    }
    Ok(accounts)
}

/// Checks that a group's name is valid and free, and that the chat has room for another group.
fn check_new_group(context: &mut RequestContext<'_>, name: &str) -> Result<(), Refusal> {
    validate_nick(name).map_err(|error| (ErrorReason::Invalid, error))?;
    if let Err((code, _)) = context.require_nick_free_for(AccountId::new(0), name) {
        let reason = text!(
            "user-group-name-taken",
            "{name:?} is taken; choose another name for the group",
            name
        );
        return Err((code, reason));
    }

    let full = text!(
        "limit-user-groups",
        "this chat has reached the limit of {max} groups; remove one",
        max = GROUPS_MAX
    );
    context.require_capacity(registers::user_group(name), GROUPS_MAX, full)
}

impl FeatureHandler for SetUserGroup {
    const ACCESS: Access<Self> = Access::new(
        Scopes::LASTING,
        Needs::Rule("Administrator, or one of its editors for its members", authorize_change),
        Audit::One(&[AuditAction::UserGroupChanged]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        let users = self.members.iter().chain(&self.editors).flatten();
        users.filter_map(TextField::user).chain([TextField::name(&self.name)]).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let name = self.name.as_str();
        let is_new = context.state().user_group(&self.name).is_none();
        context.require_feature(USER_GROUP)?;

        if is_new {
            check_new_group(context, name)?;
        }

        // A list that the request omits stays as it is, or starts empty in a new group.
        let list = |users: &Option<Vec<UserRef>>, max| match users {
            Some(users) => resolve(context, users, max).map(Some),
            None => Ok(is_new.then(Vec::new)),
        };
        let members = list(&self.members, MEMBERS_MAX)?;
        let editors = list(&self.editors, EDITORS_MAX)?;
        for editor in editors.iter().flatten() {
            if context.state().is_external(*editor) {
                context.require_able(*editor, Ability::HoldRole)?;
            }
        }

        if members.is_some() || editors.is_some() {
            context
                .audit(Draft::new(AuditAction::UserGroupChanged, context.account()).detail(name));
        }
        let register = registers::user_group_members(name);
        let by = Author::without_session(context.account());

        // Only the last write carries the request's ID, by which a retry is recognised.
        match members {
            Some(members) if editors.is_none() => context.change(register, &members)?,
            Some(members) => context.change_as(by, register, &members).map(drop)?,
            None => {}
        }

        if let Some(editors) = editors {
            context.change(registers::user_group(name), &Some((name, editors)))?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for RemoveUserGroup {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::UserGroupRemoved]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let name = self.name.as_str();
        let account = context.account();
        if context.state().user_group(name).is_none() {
            return Err((
                ErrorReason::Unknown,
                text!("no-such-user-group", "no group is named {name:?}", name),
            ));
        }

        paging::check_group_unused(context, name)?;
        context.audit(Draft::new(AuditAction::UserGroupRemoved, account).detail(name));
        paging::forget_fallback(context, name)?;
        context.change_as(
            Author::without_session(account),
            registers::user_group_members(name),
            &Vec::new(),
        )?;
        context.change(registers::user_group(name), &None)?;
        context.done();
        Ok(())
    }
}

impl FeatureHandler for ListUserGroups {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Rank(ChatRank::Member), Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let state = context.state();
        let named = |users: Vec<AccountId>| {
            users
                .into_iter()
                .filter(|user| !state.is_account_deleted(*user))
                .map(|user| (user, context.nick_of(user)))
                .collect()
        };

        let groups = state
            .user_group_names()
            .into_iter()
            .flatten()
            .filter_map(|name| state.user_group(name));
        let groups = groups.map(|(name, editors)| {
            UserGroup::new(name.into(), named(state.user_group_members(name)), named(editors))
        });
        let groups = UserGroups::new(groups.collect());
        context.respond::<Self>(&groups);
        Ok(())
    }
}
