//! Pauses accounts that the single sign-on provider has not confirmed for too long.
//!
//! Each login at the provider is a *confirmation*, which is valid for some days. Time alone pauses
//! nobody: a server has to record a *lapse*. Only a server that reaches the provider does so,
//! because only then could the user have logged in. A server that doesn't reach it gives its
//! connected users an *extension* instead, which overrides a lapse that another site recorded
//! meanwhile.

use std::collections::BTreeSet;

use serde::Serialize;

use super::accounts::Resolution;
use super::{ProviderIdentity, hash};
use crate::bugs::bug;
use crate::chat::author::Author;
use crate::chat::features::CommitContext;
use crate::chat::features::admin::audit::Draft;
use crate::chat::registers::{PROVIDER_LINK, TypedKey};
use crate::chat::state::ReplicatedState;
use crate::chat::state::logins::Lapse;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::node::setting_table::{SSO_CLIENT_ID, SSO_CLIENT_SECRET, SSO_DAYS, SSO_ISSUER};
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RequestId};
use crate::types::time::Now;
use crate::wire::session::ServerState;

const HOUR_MS: u64 = 3_600_000;
/// The length of an extension. It is renewed when half of it is left.
const EXTENSION_MS: u64 = 24 * HOUR_MS;
/// An extension is only renewed in an outage this long, so that occasional errors keep nobody in.
const OUTAGE_MS: u64 = HOUR_MS / 2;
/// The maximum number of writes for each check. The rest wait for the next one.
const BATCH_MAX: usize = 1000;

/// How long a login at the provider stays valid.
pub(crate) fn validity_ms(state: &ReplicatedState) -> u64 {
    let days = state.cluster_setting(SSO_DAYS);
    days.as_deref().unwrap_or(SSO_DAYS.default).parse::<u64>().unwrap_or(1) * 24 * HOUR_MS
}

/// When an account's last login at the provider runs out, if the provider manages the account.
pub(crate) fn renew_by_ms(state: &ReplicatedState, account: AccountId) -> Option<u64> {
    let due_ms = || state.confirmation(account).at_ms.saturating_add(validity_ms(state));
    state.is_provider_managed(account).then(due_ms)
}

/// A hash of the settings with which servers identify themselves to the provider.
fn client_settings(state: &ReplicatedState) -> u128 {
    hash(
        &[SSO_ISSUER, SSO_CLIENT_ID, SSO_CLIENT_SECRET]
            .map(|setting| state.cluster_setting(setting)),
    )
}

/// Whether the last login, at any server, failed because of the current client settings.
pub(crate) fn is_client_rejected(state: &ReplicatedState) -> bool {
    state.get(registers::provider_rejection()).flatten() == Some(client_settings(state))
}

/// Records whether the provider rejected the client settings in a real login. A probe can't always
/// tell, because some providers reject a probe's made-up code before they look at the secret.
pub(crate) fn on_login_tried(chat: &mut Chat, node: &mut Node, now: Now, is_rejected: bool) {
    if is_rejected != is_client_rejected(&chat.state) {
        let value = is_rejected.then(|| client_settings(&chat.state));
        write(chat, node, now, AccountId::new(0), registers::provider_rejection(), &value);
    }
}

/// Acts on the result of a request to the provider. Pauses the overdue accounts if the provider is
/// reachable, and extends the connected users if it is not.
pub(crate) fn on_checked(chat: &mut Chat, node: &mut Node, now: Now, is_reachable: bool) {
    let is_reachable = is_reachable && !is_client_rejected(&chat.state);
    let now_ms = node.clock.client_time_ms(now);

    let outage_since_ms = &mut chat.logins.outage_since_ms;
    *outage_since_ms = if is_reachable { None } else { outage_since_ms.or(Some(now_ms)) };
    let is_long_outage =
        outage_since_ms.is_some_and(|since_ms| now_ms.saturating_sub(since_ms) >= OUTAGE_MS);
    if node.state() != ServerState::Ready {
        return;
    }

    let state = &chat.state;
    let is_due = |account: &AccountId| {
        let Some(due_ms) = renew_by_ms(state, *account) else { return false };
        let extended_ms = state.extended_until_ms(*account);
        let needs_write = if is_reachable {
            due_ms.max(extended_ms) <= now_ms
        } else if extended_ms > due_ms {
            // The account already has an extension, which may need renewing.
            is_long_outage && extended_ms < now_ms + EXTENSION_MS / 2
        } else {
            due_ms < now_ms + HOUR_MS
        };
        needs_write && !state.is_login_expired(*account)
    };
    let candidates = accounts_to_check(chat, is_reachable);
    let due_accounts: Vec<_> = candidates.into_iter().filter(is_due).take(BATCH_MAX).collect();

    let lapse = Lapse {
        confirmed_by_ms: now_ms.saturating_sub(validity_ms(state)),
        extended_to_ms: now_ms,
    };
    for account in due_accounts {
        if is_reachable {
            write(chat, node, now, account, registers::lapse(account), &lapse);
        } else {
            let until_ms = now_ms + EXTENSION_MS;
            write(chat, node, now, account, registers::extension(account), &until_ms);
        }
    }
}

/// The accounts that may need a lapse if the provider is reachable, or else an extension.
fn accounts_to_check(chat: &Chat, is_reachable: bool) -> BTreeSet<AccountId> {
    let Chat { state, sessions, .. } = chat;
    let connected = sessions.index.all().filter(|(_, id)| is_reachable || !sessions.is_api(*id));

    // This includes accounts whose registers were lost, for example in a restore.
    let mut accounts: BTreeSet<AccountId> = connected.map(|(account, _)| account).collect();
    if is_reachable {
        accounts.extend(state.features_everywhere(PROVIDER_LINK).map(|(.., account)| account));
    }
    accounts
}

/// Pauses the account of a user whom the provider has authenticated, but who is no longer admitted.
pub(crate) fn on_denied(chat: &mut Chat, node: &mut Node, now: Now, identity: &ProviderIdentity) {
    let account = Resolution::of(&chat.state, identity.subject).account;
    if chat.state.link(account).is_none() || chat.state.is_refused_by_provider(account) {
        return;
    }

    let confirmed_by_ms = chat.state.confirmation(account).at_ms;
    // The owner, and an account with a password, keep their access.
    if chat.state.is_provider_managed(account)
        && Chat::check_writable(node, RequestId(0)).is_ok()
        && !bug!(RefusalUnaudited)
    {
        let draft = Draft::new(AuditAction::ProviderRefused, account).target(account);
        draft.write(&chat.state, node, now, None, Default::default());
    }

    let lapse = Lapse::refusal(confirmed_by_ms);
    write(chat, node, now, account, registers::lapse(account), &lapse);
}

fn write<V: Serialize>(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    account: AccountId,
    register: TypedKey<V>,
    value: &V,
) {
    // After a failure, a later check writes what is due.
    let _ = chat.write_change(node, now, Author::without_session(account), register, value);
}

/// Ends the sessions of a paused account.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.event.actor;
    context.review_sessions(account);
    // The user may have become an administrator, or ceased to be one.
    context.changed_everywhere(account);
    context.review_open_rooms(account);
}
