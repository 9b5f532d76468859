//! Loads the administrators' list of accounts, page by page.
//!
//! A server that is too old to search accounts is asked for a *census* instead, which is a plain
//! list of users. The census is then filtered here.

use std::collections::BTreeMap;

use chatty_protocol::client::Ticket;
use chatty_protocol::features::admin::account_list::{
    AccountFilter, AccountInfo, AccountPage, ListAccounts,
};
use chatty_protocol::features::admin::census::GetCensus;
use chatty_protocol::features::admin::external::External;
use chatty_protocol::id::AccountId;

use crate::account::LoadResult;
use crate::model::{AccountList, AccountState, ChatRole, ManagedUser, RequestStatus, UserSummary};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};

/// The most accounts that are listed. Searching finds the others.
const LISTED_MAX: usize = 5000;

/// The progress of loading the list.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountLoader {
    /// The pending request, or else the one for the next page.
    request: ListAccounts,
    /// The latest request's ticket.
    ticket: Option<Ticket>,
    /// That request's page, from its arrival until the response that follows it.
    page: Option<AccountPage>,
    /// The external members on that page.
    external: BTreeMap<AccountId, External>,
    /// Whether that request is a census, because the server is too old to search.
    is_census: bool,
    /// The users from all pages of the current search so far.
    loaded: Vec<ManagedUser>,
    /// How many users to load before they replace the list, so that a reload doesn't shorten it.
    wanted: usize,
}

impl AccountLoader {
    pub(super) const fn is_in_use(&self) -> bool {
        self.ticket.is_some()
    }

    /// Starts a search. Repeating the previous one loads as many users as the list already shows.
    pub(super) fn search(
        &mut self,
        request: ListAccounts,
        list: &mut AccountList,
        session: &mut Session,
    ) {
        let is_same = request.query == self.request.query && request.filter == self.request.filter;
        self.wanted = if is_same { list.users.len() } else { 0 };
        self.request = request;
        self.loaded.clear();
        self.send(list, session);
    }

    pub(super) fn reload(&mut self, list: &mut AccountList, session: &mut Session) {
        let first = ListAccounts::new(self.request.query.clone(), self.request.filter, None);
        self.search(first, list, session);
    }

    pub(super) fn load_more(&mut self, list: &mut AccountList, session: &mut Session) {
        if list.has_more && list.status != RequestStatus::Pending {
            self.send(list, session);
        }
    }

    fn send(&mut self, list: &mut AccountList, session: &mut Session) {
        list.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &self.request);
        self.ticket = Some(session.last_ticket());
        self.page = None;
        self.is_census = false;
    }

    pub(super) fn on_page(&mut self, page: AccountPage, external: BTreeMap<AccountId, External>) {
        if page.request == self.request {
            self.page = Some(page);
            self.external = external;
        }
    }

    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        result: &LoadResult,
        state: &mut AccountState,
        session: &mut Session,
    ) {
        if self.ticket != Some(ticket) {
            return;
        }

        let list = &mut state.accounts;
        match result {
            LoadResult::Unsupported(_) if !self.is_census => {
                let everyone = GetCensus::People(AccountId::new(0));
                session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &everyone);
                self.ticket = Some(session.last_ticket());
                self.is_census = true;
            }
            LoadResult::Unsupported(reason) | LoadResult::Failed(reason) => {
                list.status = RequestStatus::Failed(reason.clone());
            }
            LoadResult::Done if self.is_census => {
                let users = self.search_census(&state.users);
                *list = AccountList { users, has_more: false, status: RequestStatus::Done };
            }
            LoadResult::Done => self.add_page(list, session),
        }
    }

    /// Adds the page that has arrived, and then requests the next one or shows the list.
    fn add_page(&mut self, list: &mut AccountList, session: &mut Session) {
        let page = self.page.take().unwrap_or_default();
        // A user who is renamed between two pages can be on both.
        self.loaded.retain(|user| page.accounts.iter().all(|new| new.account != user.account));
        let with_external = |info: AccountInfo| ManagedUser {
            external: self.external.get(&info.account).copied().map(Into::into),
            ..info.into()
        };
        self.loaded.extend(page.accounts.into_iter().map(with_external));
        self.request.after = page.next;

        let has_more = self.request.after.is_some() && self.loaded.len() < LISTED_MAX;
        if has_more && self.loaded.len() < self.wanted {
            self.send(list, session);
        } else {
            *list =
                AccountList { users: self.loaded.clone(), has_more, status: RequestStatus::Done };
        }
    }

    /// Applies the request's query and filter to a census, and sorts the result by nickname.
    fn search_census(&self, everyone: &[UserSummary]) -> Vec<ManagedUser> {
        let query = self.request.query.trim().trim_start_matches('@').to_lowercase();
        let mut users: Vec<ManagedUser> = everyone
            .iter()
            .filter(|user| user.nick.to_lowercase().contains(&query))
            .map(ManagedUser::from)
            .filter(|user| match self.request.filter {
                AccountFilter::Administrators => user.role == ChatRole::Owner,
                AccountFilter::Suspended => user.is_suspended,
                _ => true,
            })
            .collect();
        users.sort_by_cached_key(|user| user.nick.to_lowercase());
        users
    }
}
