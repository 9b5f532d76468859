//! Loads the audit log, page by page.

use chatty_protocol::client::Ticket;
use chatty_protocol::features::admin::audit::{AuditPage, ReadAuditLog};

use crate::account::LoadResult;
use crate::model::{AuditItem, AuditLog, RequestStatus};
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session};
use crate::tr;

/// The most entries that are stored. Loading older ones then drops the newest.
const ENTRIES_MAX: usize = 2000;
/// How many pages without a match are skipped before the user has to ask for more.
const EMPTY_PAGES_MAX: usize = 10;

#[derive(Clone, Debug, Default)]
pub(super) struct AuditLoader {
    /// The pending request, or else the one for the next page.
    request: ReadAuditLog,
    /// The latest request's ticket, and its page once that has arrived.
    ticket: Option<Ticket>,
    page: Option<AuditPage>,
    empty_pages: usize,
}

impl AuditLoader {
    pub(super) fn load(
        &mut self,
        request: ReadAuditLog,
        log: &mut AuditLog,
        session: &mut Session,
    ) {
        *self = Self { request, ..Self::default() };
        *log = AuditLog::default();
        self.send(log, session);
    }

    pub(super) fn load_older(&mut self, log: &mut AuditLog, session: &mut Session) {
        if log.has_more && log.status != RequestStatus::Pending {
            self.empty_pages = 0;
            self.send(log, session);
        }
    }

    fn send(&mut self, log: &mut AuditLog, session: &mut Session) {
        log.status = RequestStatus::Pending;
        session.request_feature(NO_CONVERSATION, RequestPurpose::AdminList, &self.request);
        self.ticket = Some(session.last_ticket());
    }

    pub(super) fn on_page(&mut self, page: AuditPage) {
        if page.request == self.request {
            self.page = Some(page);
        }
    }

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

    fn add_page(&mut self, log: &mut AuditLog, session: &mut Session) {
        let page = self.page.take().unwrap_or_default();
        self.request.before = page.next;
        log.has_more = page.next.is_some();
        log.is_partial |= !page.is_complete;
        if log.has_more && page.entries.is_empty() && self.empty_pages < EMPTY_PAGES_MAX {
            self.empty_pages += 1;
            return self.send(log, session);
        }

        log.entries
            .extend(page.entries.into_iter().map(|entry| AuditItem::new(entry, session.me())));
        log.entries.drain(..log.entries.len().saturating_sub(ENTRIES_MAX));
        log.status = RequestStatus::Done;
    }
}
