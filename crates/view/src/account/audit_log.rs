//! Loads the audit log for the owner and administrators, page by page from the newest entry.
//!
//! The [`AuditLoader`] sends the requests, and fills in the [`AuditLog`] that the front end shows.
//! The server answers each request in two steps: an update with the page, and then a response that
//! ends the request.
//!
//! A request can filter by category and by user. A page on which nothing matches is empty, even if
//! older entries do match, so the loader skips a few empty pages by itself.

use chatty_protocol::client::Ticket;
use chatty_protocol::features::admin::audit::{AuditPage, ReadAuditLog};

use crate::account::LoadResult;
use crate::model::{AuditItem, AuditLog, RequestStatus};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;

/// The most entries that are stored. Loading older ones then drops the newest.
const ENTRIES_MAX: usize = 2000;
/// How many empty pages are skipped before the user has to ask for more.
const EMPTY_PAGES_MAX: usize = 10;

/// The progress of loading the audit log.
#[derive(Clone, Debug, Default)]
pub(super) struct AuditLoader {
    /// The pending request, or else the one for the next page.
    request: ReadAuditLog,
    /// The ticket of the latest request, or `None` if there has been none.
    ticket: Option<Ticket>,
    /// The page for the latest request, from its arrival until the response that follows it.
    page: Option<AuditPage>,
    /// How many empty pages have been skipped since the user last asked for entries.
    skipped_pages: usize,
}

impl AuditLoader {
    /// Empties the log and starts again, given the request for the newest page.
    pub(super) fn load(
        &mut self,
        request: ReadAuditLog,
        log: &mut AuditLog,
        session: &mut Session,
    ) {
        *self = Self { request, ..Self::default() };
        *log = AuditLog::default();
        self.request_page(log, session);
    }

    /// Requests the next older page, unless there is none or a request is pending.
    pub(super) fn load_older(&mut self, log: &mut AuditLog, session: &mut Session) {
        if log.has_more && log.status != RequestStatus::Pending {
            self.skipped_pages = 0;
            self.request_page(log, session);
        }
    }

    /// Sends `self.request`.
    fn request_page(&mut self, log: &mut AuditLog, session: &mut Session) {
        log.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &self.request);
        self.ticket = Some(session.last_ticket());
    }

    /// Holds a page until its response arrives. A page for an earlier request is ignored.
    pub(super) fn on_page(&mut self, page: AuditPage) {
        if page.request == self.request {
            self.page = Some(page);
        }
    }

    /// Handles the end of the request with this ticket, if that is the latest request.
    pub(super) fn on_response(
        &mut self,
        ticket: Ticket,
        result: &LoadResult,
        log: &mut AuditLog,
        session: &mut Session,
    ) {
        if self.ticket != Some(ticket) {
            return;
        }
        match result {
            LoadResult::Done => self.add_page(log, session),
            LoadResult::Failed(reason) => log.status = RequestStatus::Failed(reason.clone()),
            LoadResult::Unsupported(_) => {
                log.status = RequestStatus::Failed(tr!(
                    "admin-audit-unsupported",
                    "The audit log starts once the servers are upgraded."
                ));
            }
        }
    }

    /// Adds the page that has arrived to the log, or skips to the next page if it is empty.
    fn add_page(&mut self, log: &mut AuditLog, session: &mut Session) {
        let page = self.page.take().unwrap_or_default();
        self.request.before = page.next;
        log.has_more = page.next.is_some();
        // An incomplete page may lack the entries of servers that could not be reached.
        log.is_partial |= !page.is_complete;

        if log.has_more && page.entries.is_empty() && self.skipped_pages < EMPTY_PAGES_MAX {
            self.skipped_pages += 1;
            return self.request_page(log, session);
        }

        let items = page.entries.into_iter().map(|entry| AuditItem::new(entry, session.me()));
        log.entries.extend(items);

        // The entries are sorted newest first, so this drops the newest.
        let excess = log.entries.len().saturating_sub(ENTRIES_MAX);
        log.entries.drain(..excess);
        log.status = RequestStatus::Done;
    }
}
