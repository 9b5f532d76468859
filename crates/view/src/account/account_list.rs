//! Loads the searchable list of accounts that administrators see, page by page.
//!
//! The [`AccountLoader`] sends the requests, and fills in the [`AccountList`] that the front end
//! shows. The server answers each request in two steps: an update with the page, and then a
//! response that ends the request.
//!
//! A server that is too old to search accounts is asked for a *census* instead, which is a plain
//! list of users. The loader then filters the census itself.

use std::collections::BTreeMap;

use chatty_protocol::client::Ticket;
use chatty_protocol::features::admin::account_list::{AccountFilter, AccountPage, ListAccounts};
use chatty_protocol::features::admin::census::GetCensus;
use chatty_protocol::features::admin::external::External;
use chatty_protocol::id::AccountId;

use crate::account::LoadResult;
use crate::model::{AccountList, AccountState, ChatRole, ManagedUser, RequestStatus, UserSummary};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};

/// No further page is loaded once the list has this many accounts. Searching finds the others.
const LISTED_MAX: usize = 5000;

/// The progress of loading the list.
#[derive(Clone, Debug, Default)]
pub(super) struct AccountLoader {
    /// The pending request, or else the one for the next page.
    request: ListAccounts,
    /// The ticket of the latest request, or `None` if there has been none.
    ticket: Option<Ticket>,
    /// The page for the latest request, from its arrival until the response that follows it.
    page: Option<AccountPage>,
    /// The external members on that page: users who see only the rooms that they were added to.
    external: BTreeMap<AccountId, External>,
    /// Whether the latest request is for a census, because the server is too old to search.
    is_census: bool,
    /// The users from all pages of the current search so far.
    loaded: Vec<ManagedUser>,
    /// How many users to load before they replace the shown list. A reload sets this to the list's
    /// length, so that the list doesn't shrink to its first page.
    target_len: usize,
}

impl AccountLoader {
    /// Whether the front end has ever asked for the list.
    pub(super) const fn is_in_use(&self) -> bool {
        self.ticket.is_some()
    }

    /// Starts a search, given the request for its first page. Repeating the previous search loads
    /// as many users as the list already shows.
    pub(super) fn search(
        &mut self,
        request: ListAccounts,
        list: &mut AccountList,
        session: &mut Session,
    ) {
        let is_same_search =
            request.query == self.request.query && request.filter == self.request.filter;
        self.target_len = if is_same_search { list.users.len() } else { 0 };
        self.request = request;
        self.loaded.clear();
        self.request_page(list, session);
    }

    /// Repeats the current search from its first page.
    pub(super) fn reload(&mut self, list: &mut AccountList, session: &mut Session) {
        let first_page = ListAccounts::new(self.request.query.clone(), self.request.filter, None);
        self.search(first_page, list, session);
    }

    /// Requests the next page, unless there is none or a request is pending.
    pub(super) fn load_more(&mut self, list: &mut AccountList, session: &mut Session) {
        if list.has_more && list.status != RequestStatus::Pending {
            self.request_page(list, session);
        }
    }

    /// Sends `self.request`.
    fn request_page(&mut self, list: &mut AccountList, session: &mut Session) {
        list.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &self.request);
        self.ticket = Some(session.last_ticket());
        self.page = None;
        self.is_census = false;
    }

    /// Holds a page until its response arrives. A page for an earlier request is ignored.
    pub(super) fn on_page(&mut self, page: AccountPage, external: BTreeMap<AccountId, External>) {
        if page.request == self.request {
            self.page = Some(page);
            self.external = external;
        }
    }

    /// Handles the end of the request with this ticket, if that is the latest request.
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
                // A census lists the users after the given ID, so 0 starts at the beginning.
                let everyone = GetCensus::People(AccountId::new(0));
                session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &everyone);
                self.ticket = Some(session.last_ticket());
                self.is_census = true;
            }
            LoadResult::Unsupported(reason) | LoadResult::Failed(reason) => {
                list.status = RequestStatus::Failed(reason.clone());
            }
            LoadResult::Done if self.is_census => {
                // `Account::on_update` has already stored the census in `state.users`.
                let users = self.search_census(&state.users);
                *list = AccountList { users, has_more: false, status: RequestStatus::Done };
            }
            LoadResult::Done => self.add_page(list, session),
        }
    }

    /// Adds the page that has arrived, and then requests the next one or shows the list.
    fn add_page(&mut self, list: &mut AccountList, session: &mut Session) {
        let page = self.page.take().unwrap_or_default();

        // Pages are sorted by name, so a user who is renamed between two requests can be on both
        // pages. Keep only the newer entry.
        self.loaded.retain(|user| page.accounts.iter().all(|new| new.account != user.account));
        for info in page.accounts {
            let external = self.external.get(&info.account).copied().map(Into::into);
            self.loaded.push(ManagedUser { external, ..info.into() });
        }

        self.request.after = page.next;
        let has_more = self.request.after.is_some() && self.loaded.len() < LISTED_MAX;
        if has_more && self.loaded.len() < self.target_len {
            self.request_page(list, session);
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
                // A census doesn't identify administrators, so only the owner matches.
                AccountFilter::Administrators => user.role == ChatRole::Owner,
                AccountFilter::Suspended => user.is_suspended,
                _ => true,
            })
            .collect();
        users.sort_by_cached_key(|user| user.nick.to_lowercase());
        users
    }
}
