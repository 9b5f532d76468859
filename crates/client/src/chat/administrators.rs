//! Administrators, and what they can read: the list of accounts and the audit log.

use chatty_protocol::client::Failure;
use chatty_protocol::features::admin::account_list::{
    AccountFilter, AccountInfo, AccountPage, ListAccounts,
};
use chatty_protocol::features::admin::administrators::SetAdministrator;
use chatty_protocol::features::admin::audit::{AuditPage, ReadAuditLog};

use super::Chat;

impl Chat {
    /// Appoints or removes an administrator. Only the owner can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_administrator(
        &self,
        nick: &str,
        is_administrator: bool,
    ) -> Result<(), Failure> {
        let account = self.account_of(nick).await?;
        self.request_feature(SetAdministrator::new(account, is_administrator)).await.map(drop)
    }

    /// Lists the owner and the administrators. Only they can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn administrators(&self) -> Result<Vec<AccountInfo>, Failure> {
        let mut all = Vec::new();
        let mut after = None;
        loop {
            let page = self
                .list_accounts(ListAccounts::new(
                    String::new(),
                    AccountFilter::Administrators,
                    after,
                ))
                .await?;
            all.extend(page.accounts);
            after = page.next;
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    /// Reads a page of the list of accounts. Only the owner and administrators can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn list_accounts(&self, request: ListAccounts) -> Result<AccountPage, Failure> {
        self.query(request).await
    }

    /// Reads a page of the audit log. Only the owner and administrators can do this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn audit_log(&self, request: ReadAuditLog) -> Result<AuditPage, Failure> {
        self.query(request).await
    }
}
