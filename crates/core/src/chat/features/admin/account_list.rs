//! Handles [`ListAccounts`], with which the owner and administrators search all accounts.
//!
//! The response is one page of accounts in the order of their names, each with its role and how it
//! logs in. The accounts come from the user directory, which is an index of each account's names
//! and title. The *provider* is the single sign-on provider.

pub use chatty_protocol::features::admin::account_list::{
    ACCOUNTS_PER_PAGE, AccountFilter, AccountInfo, AccountPage, ChatRole, ListAccounts, LoginMethod,
};
use chatty_protocol::features::admin::account_list::{AccountInfoFields, AccountPageFields};

use super::suspend::active_term;
use crate::chat::features::admin::census::last_seen;
use crate::chat::features::profiles::{DirectoryPosition, SCANNED_PER_ENTRY};
use crate::chat::features::{
    FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::state::ReplicatedState;
use crate::chat::state::profiles::{ProfileField, searchable};
use crate::types::id::AccountId;

/// A user's highest role in the whole chat. External members are announced apart from the list, so
/// here they count as members.
fn chat_role(state: &ReplicatedState, account: AccountId) -> ChatRole {
    match ChatRank::of(state, account) {
        ChatRank::Owner => ChatRole::Owner,
        ChatRank::Administrator => ChatRole::Administrator,
        ChatRank::Inviter => ChatRole::Inviter,
        ChatRank::Member | ChatRank::External => ChatRole::Member,
    }
}

/// How a user logs in. A link to the provider takes precedence over a password.
fn login_method(state: &ReplicatedState, account: AccountId) -> LoginMethod {
    if state.is_linked(account) {
        LoginMethod::Provider
    } else if state.password(account).is_some() {
        LoginMethod::Password
    } else {
        LoginMethod::Guest
    }
}

fn account_info(context: &RequestContext<'_>, account: AccountId) -> AccountInfo {
    let state = context.state();
    AccountInfoFields {
        account,
        nick: context.nick_of(account),
        full_name: state.profile_field(account, ProfileField::Name),
        role: chat_role(state, account),
        is_provider_admin: state.is_provider_admin(account),
        login: login_method(state, account),
        has_second_factor: state.has_second_factor(account),
        is_login_expired: state.is_login_expired(account),
        suspension: active_term(state, context.clock_ms(), account),
        seen: last_seen(context.presence(), account),
    }
    .build()
}

impl FeatureHandler for ListAccounts {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.query)]
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // A search may scan every account. If the server is over its limit for lists, `pay_list`
        // refuses the request itself.
        let cost_in_entries = context.state().accounts() / SCANNED_PER_ENTRY;
        if !context.pay_list(cost_in_entries) {
            return Ok(());
        }

        let page = account_page(self, context);
        let external_members = page.accounts.iter().filter_map(|entry| {
            let terms = context.state().external(entry.account)?;
            Some((entry.account, terms))
        });
        super::external::announce(context, external_members.collect());
        context.answer(page.to_item());
        context.done();
        Ok(())
    }
}

/// Builds the page of accounts that match the request's query and filter.
fn account_page(request: &ListAccounts, context: &RequestContext<'_>) -> AccountPage {
    let state = context.state();
    let query = searchable(request.query.trim().trim_start_matches('@'));
    let passes_filter = |account: AccountId| match request.filter {
        AccountFilter::Administrators => state.can_administer(account),
        AccountFilter::Suspended => active_term(state, context.clock_ms(), account).is_some(),
        _ => true,
    };

    // The directory is sorted by each account's searchable text, so a position in it consists of
    // that text and the account.
    let after = request.after.as_ref().map(|position| (position.key.as_str(), position.account));
    let mut matches = state
        .directory(after)
        .filter(|(text, account)| text.contains(&query) && passes_filter(*account));
    let listed: Vec<_> = matches.by_ref().take(ACCOUNTS_PER_PAGE).collect();
    let has_more = matches.next().is_some();
    let continue_after = if has_more { listed.last() } else { None };

    AccountPageFields {
        request: request.clone(),
        accounts: listed.iter().map(|(_, account)| account_info(context, *account)).collect(),
        next: continue_after
            .map(|(text, account)| DirectoryPosition::new((*text).to_owned(), *account)),
    }
    .build()
}
