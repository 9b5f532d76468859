//! Pauses accounts that the single sign-on provider has not confirmed for too long. A paused
//! account can't be used until its user logs in at the provider again.
//!
//! Each login at the provider is a *confirmation*, which is valid for `sso.days`. Time alone pauses
//! nobody, or an outage of the provider would lock everybody out. Instead, each server regularly
//! *probes* the provider, and reports the result to [`on_checked`]:
//!
//! - If the provider is reachable, the users could have logged in. The server then records a
//!   *lapse* for each account whose confirmation has run out. The lapse is what pauses the account.
//! - If it is not, the server gives its connected users an *extension* of a day. That overrides a
//!   lapse that another site, which does reach the provider, has recorded meanwhile.
//!
//! The *client settings* are those with which the servers identify themselves to the provider. If
//! the provider rejects them, nobody can log in, so that counts as an outage too.

use std::collections::BTreeSet;

use serde::Serialize;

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
/// An extension is only renewed once an outage has lasted this long. Occasional errors could
/// otherwise keep an account active for ever.
const LONG_OUTAGE_MS: u64 = HOUR_MS / 2;
/// In an outage, a user gets a first extension this long before their confirmation runs out.
const EXTEND_AHEAD_MS: u64 = HOUR_MS;
/// The maximum number of writes after one probe. The other accounts wait for the next probe.
const BATCH_MAX: usize = 1000;

/// How long a login at the provider stays valid.
pub(crate) fn validity_ms(state: &ReplicatedState) -> u64 {
    let setting = state.cluster_setting(SSO_DAYS);
    let days: u64 = setting.as_deref().unwrap_or(SSO_DAYS.default).parse().unwrap_or(1);
    days * 24 * HOUR_MS
}

/// When an account's last confirmation runs out, in Unix milliseconds. Returns `None` if the
/// provider doesn't manage the account.
pub(crate) fn renew_by_ms(state: &ReplicatedState, account: AccountId) -> Option<u64> {
    if !state.is_provider_managed(account) {
        return None;
    }
    Some(state.confirmation(account).at_ms.saturating_add(validity_ms(state)))
}

fn client_settings_hash(state: &ReplicatedState) -> u128 {
    let values = [SSO_ISSUER, SSO_CLIENT_ID, SSO_CLIENT_SECRET]
        .map(|setting| state.cluster_setting(setting));
    hash(&values)
}

/// Whether the last login, at any server, failed because of the current client settings.
pub(crate) fn is_client_rejected(state: &ReplicatedState) -> bool {
    state.get(registers::provider_rejection()).flatten() == Some(client_settings_hash(state))
}

/// Records whether the provider rejected the client settings in a real login. A probe can't always
/// tell, because some providers reject a probe's made-up code before they look at the secret.
pub(crate) fn on_login_tried(chat: &mut Chat, node: &mut Node, now: Now, is_rejected: bool) {
    if is_rejected != is_client_rejected(&chat.state) {
        let rejected_settings = is_rejected.then(|| client_settings_hash(&chat.state));
        let nobody = AccountId::new(0);
        write(chat, node, now, nobody, registers::provider_rejection(), &rejected_settings);
    }
}

/// Acts on the result of a probe. Pauses the overdue accounts if users can log in at the provider,
/// and gives the connected users extensions if they can't.
pub(crate) fn on_checked(chat: &mut Chat, node: &mut Node, now: Now, is_reachable: bool) {
    let can_log_in = is_reachable && !is_client_rejected(&chat.state);
    let now_ms = node.clock.client_time_ms(now);

    // An outage begins with its first failed probe.
    let outage_since_ms = &mut chat.logins.outage_since_ms;
    *outage_since_ms = if can_log_in { None } else { outage_since_ms.or(Some(now_ms)) };
    let outage_ms = outage_since_ms.map_or(0, |since_ms| now_ms.saturating_sub(since_ms));
    if node.state() != ServerState::Ready {
        return;
    }

    if can_log_in {
        pause_overdue(chat, node, now, now_ms);
    } else {
        extend_connected(chat, node, now, now_ms, outage_ms);
    }
}

/// Records a lapse for each account whose confirmation and extension have both run out.
fn pause_overdue(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64) {
    let state = &chat.state;

    // The connected accounts include any whose registers were lost, for example in a restore.
    let mut accounts: BTreeSet<AccountId> =
        chat.sessions.index.all().map(|(account, _)| account).collect();
    accounts.extend(state.features_everywhere(PROVIDER_LINK).map(|(.., account)| account));

    let needs_lapse = |account: &AccountId| {
        let Some(confirmed_until_ms) = renew_by_ms(state, *account) else { return false };
        let valid_until_ms = confirmed_until_ms.max(state.extended_until_ms(*account));
        valid_until_ms <= now_ms && !state.is_login_expired(*account)
    };
    let overdue: Vec<_> = accounts.into_iter().filter(needs_lapse).take(BATCH_MAX).collect();

    // The lapse covers only the confirmations and extensions that have run out by now. A later one
    // that this server has not received yet stays valid.
    let lapse = Lapse {
        confirmed_by_ms: now_ms.saturating_sub(validity_ms(state)),
        extended_to_ms: now_ms,
    };
    for account in overdue {
        write(chat, node, now, account, registers::lapse(account), &lapse);
    }
}

/// Gives an extension to each connected user who needs one, in an outage that has lasted
/// `outage_ms`. A session with an API token doesn't count as connected.
fn extend_connected(chat: &mut Chat, node: &mut Node, now: Now, now_ms: u64, outage_ms: u64) {
    let Chat { state, sessions, .. } = &*chat;
    let user_sessions = sessions.index.all().filter(|(_, session)| !sessions.is_api(*session));
    let accounts: BTreeSet<AccountId> = user_sessions.map(|(account, _)| account).collect();

    let needs_extension = |account: &AccountId| {
        let Some(confirmed_until_ms) = renew_by_ms(state, *account) else { return false };
        let extended_until_ms = state.extended_until_ms(*account);
        let has_extension = extended_until_ms > confirmed_until_ms;
        let is_due = if has_extension {
            outage_ms >= LONG_OUTAGE_MS && extended_until_ms < now_ms + EXTENSION_MS / 2
        } else {
            confirmed_until_ms < now_ms + EXTEND_AHEAD_MS
        };
        is_due && !state.is_login_expired(*account)
    };
    let due: Vec<_> = accounts.into_iter().filter(needs_extension).take(BATCH_MAX).collect();

    for account in due {
        let until_ms = now_ms + EXTENSION_MS;
        write(chat, node, now, account, registers::extension(account), &until_ms);
    }
}

/// Pauses the accounts of a user whom the provider has authenticated, but who is no longer admitted
/// to the chat. A user has several if they signed on to different ones during a partition.
pub(crate) fn on_denied(chat: &mut Chat, node: &mut Node, now: Now, identity: &ProviderIdentity) {
    let state = &chat.state;
    let needs_lapse = |account: &AccountId| {
        state.link(*account).flatten() == Some(identity.subject)
            && !state.is_account_deleted(*account)
            && !state.is_replaced(*account)
            && !state.is_refused_by_provider(*account)
    };
    let linked = state.features_everywhere(PROVIDER_LINK).map(|(.., account)| account);
    let refused: BTreeSet<AccountId> = linked.filter(needs_lapse).collect();

    for account in refused {
        pause_refused(chat, node, now, account);
    }
}

/// Records the provider's refusal of an account. No extension overrides this lapse.
fn pause_refused(chat: &mut Chat, node: &mut Node, now: Now, account: AccountId) {
    let confirmed_by_ms = chat.state.confirmation(account).at_ms;
    // Leave an audit entry only if the lapse will take effect. An account that the provider doesn't
    // manage, such as the owner's, keeps its access. The request ID is a placeholder.
    if chat.state.is_provider_managed(account)
        && Chat::check_writable(node, RequestId(0)).is_ok()
        && !bug!(RefusalUnaudited)
    {
        let draft = Draft::new(AuditAction::ProviderRefused, account).target(account);
        // No client request causes the entry, so it has no change ID and no timestamp to follow.
        draft.write(&chat.state, node, now, None, Default::default());
    }

    let lapse = Lapse::refusal(confirmed_by_ms);
    write(chat, node, now, account, registers::lapse(account), &lapse);
}

/// Writes a register in the name of `account`, and ignores a failure.
fn write<V: Serialize>(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    account: AccountId,
    register: TypedKey<V>,
    value: &V,
) {
    // After a failure, a later probe writes what is due.
    let _ = chat.write_change(node, now, Author::without_session(account), register, value);
}

/// Runs on each server once a confirmation, a lapse or an extension is on its disk. Ends the
/// account's sessions if it is now paused.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let account = context.event.actor;
    context.review_sessions(account);

    // The user may have become an administrator, or ceased to be one. Send them their rooms again,
    // and close those that they could only watch in that role.
    context.changed_everywhere(account);
    context.review_open_rooms(account);
}
