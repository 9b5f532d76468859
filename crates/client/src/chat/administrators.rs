//! The [`Chat`] methods that appoint and list administrators, and that read what only they and the
//! cluster's owner may see: the list of accounts and the audit log.

use chatty_protocol::client::Failure;
use chatty_protocol::features::admin::account_list::{
    AccountFilter, AccountInfo, AccountPage, ListAccounts,
};
use chatty_protocol::features::admin::administrators::SetAdministrator;
use chatty_protocol::features::admin::audit::{AuditPage, ReadAuditLog};

use super::Chat;

impl Chat {
    /// Makes a user an administrator, or takes that role away if `is_administrator` is false. Only
    /// the cluster's owner can do this.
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
        let mut administrators = Vec::new();
        let mut after = None;
        loop {
            // An empty search text matches every account.
            let search_text = String::new();
            let request = ListAccounts::new(search_text, AccountFilter::Administrators, after);
            let page = self.list_accounts(request).await?;
            administrators.extend(page.accounts);

            after = page.next;
            if after.is_none() {
                return Ok(administrators);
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
