//! Keeps a new user group from taking over the pages of a removed group that had its name.
//!
//! Fallbacks, paging webhooks and alerts all refer to a group by its name. Removing a group clears
//! the fallbacks, and is refused while the group is paged. References can still outlive it, because
//! the other side of a partition may have added them, and because version 0.5.0 left fallbacks
//! behind. So they are checked again when the name is reused.

use crate::chat::author::Author;
use crate::chat::features::room::webhooks::StoredWebhook;
use crate::chat::features::{Refusal, RequestContext};
use crate::chat::registers::{self, USER_GROUP_RECREATED};
use crate::text;
use crate::types::strings::name::fold;
use crate::wire::session::ErrorReason;

/// Checks that no webhook and no open alert still pages a removed group with this name.
pub(crate) fn check_name_unpaged(context: &RequestContext<'_>, name: &str) -> Result<(), Refusal> {
    let folded_name = fold(name);

    let mut webhooks = StoredWebhook::paging(context.state());
    if let Some((webhook, _)) = webhooks.find(|(_, group)| fold(group) == folded_name) {
        let reason = text!(
            "paging-name-in-use",
            "the webhook {id} still pages a removed group of that name; revoke it first",
            id = webhook.id()
        );
        return Err((ErrorReason::Conflict, reason));
    }

    let open_alerts = context.pushes().open_alerts.by_webhook();
    if open_alerts.keys().any(|source| fold(source.group) == folded_name) {
        let reason = text!(
            "paging-alerts-open",
            "open alerts still page that group; acknowledge them first"
        );
        return Err((ErrorReason::Conflict, reason));
    }
    Ok(())
}

/// Removes the fallback of the group with this name, and every fallback that leads to it.
pub(crate) fn forget_fallbacks(
    context: &mut RequestContext<'_>,
    name: &str,
) -> Result<(), Refusal> {
    let state = context.state();
    let folded_name = fold(name);
    // `ReplicatedState::fallback` would hide the fallbacks that lead to a removed group.
    let stored_fallback = |group: &str| state.get(registers::user_group_fallback(group)).flatten();

    let mut outdated = Vec::new();
    if stored_fallback(name).is_some() {
        outdated.push(name.to_owned());
    }
    for group in state.user_group_names().unwrap_or_default() {
        if stored_fallback(group).is_some_and(|fallback| fold(&fallback.group) == folded_name) {
            outdated.push(group.to_owned());
        }
    }

    for group in outdated {
        let author = Author::without_session(context.account());
        context.change_as(author, registers::user_group_fallback(&group), &None)?;
    }
    Ok(())
}

/// Ends the fallbacks of any earlier group with this name. Call this before creating the group.
pub(crate) fn prepare_new_group(
    context: &mut RequestContext<'_>,
    name: &str,
) -> Result<(), Refusal> {
    forget_fallbacks(context, name)?;

    // This also ends the fallbacks that have not reached this server yet. Older servers don't know
    // the register, so it is left out during an upgrade.
    let is_name_reused = context.state().has(registers::user_group(name));
    if is_name_reused && context.require_feature(USER_GROUP_RECREATED).is_ok() {
        let author = Author::without_session(context.account());
        context.change_as(author, registers::user_group_recreated(name), &())?;
    }
    Ok(())
}
