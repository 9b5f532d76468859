//! Deleting an account, and the files that this computer has of it.

use std::path::{Path, PathBuf};

use chatty_protocol::client::{Client, ClientEvent, Failure};
use chatty_protocol::features::account::delete::DeleteAccount;
use chatty_protocol::features::cause::Cause;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Code;
use chatty_protocol::token::Token;

use super::shared_restrictions::SharedRestrictions;
use super::{Chat, ConnectError};
use crate::identity::IdentityFile;

impl Chat {
    /// Permanently deletes this account, or the one named `nick`, which only the cluster's owner can
    /// do. With `messages`, its messages and reactions are deleted too.
    ///
    /// All sessions of the account end. If this is one of them, the account's file, outbox and
    /// drafts are removed before this returns.
    ///
    /// # Errors
    /// See [`Failure`]. The owner must transfer ownership before deleting their own account.
    pub async fn delete_account(&self, nick: Option<&str>, messages: bool) -> Result<(), Failure> {
        self.attached().await.map_err(|error| match error {
            ConnectError::Refused(failure) => failure,
            _ => Failure::TimedOut,
        })?;
        let own = self.state().account.ok_or(Failure::Ended)?;
        let account = match nick {
            Some(nick) => self.author_named(nick).await?,
            None => own,
        };
        self.request_feature(DeleteAccount::new(account, messages)).await?;

        if account == own {
            // An error means that the session has ended.
            let _ = self.state.clone().wait_for(|state| state.ended.is_some()).await;
        }
        Ok(())
    }
}

/// The client's account, if this event ends its session because the account was deleted.
pub(super) fn deleted_account(event: &ClientEvent, client: &Client) -> Option<AccountId> {
    match event {
        ClientEvent::Ended(Some(Failure::Refused(Code::BadToken, reason)))
            if client.cause_of(reason).is_some_and(Cause::is_account_deletion) =>
        {
            // No server may have welcomed this client, so only the token names the account.
            Token::unverified(client.token()).map(|token| token.account)
        }
        _ => None,
    }
}

/// Those of these files that store the account, with the files beside them.
pub(super) fn files_of(
    account: AccountId,
    candidates: Vec<IdentityFile>,
    state_folder: Option<&Path>,
) -> Vec<PathBuf> {
    let stores =
        |file: &IdentityFile| matches!(file.load(), Ok(Some(stored)) if stored.account == account);
    let with_data = |file: IdentityFile| {
        let path = file.path();
        let mut paths = SharedRestrictions::of(account, path, state_folder).into_paths();
        paths.extend([
            path.with_extension("outbox"),
            path.with_extension("drafts"),
            path.to_owned(),
        ]);
        paths
    };
    candidates.into_iter().filter(stores).flat_map(with_data).collect()
}

/// The account files in the same state folder, including those that a login has replaced.
pub(super) fn neighbors(file: &IdentityFile) -> Vec<IdentityFile> {
    let folder = file.path().parent().and_then(|folder| std::fs::read_dir(folder).ok());
    let is_account = |path: &PathBuf| {
        let extension = path.extension().and_then(|extension| extension.to_str());
        extension.is_some_and(|extension| extension == "id" || extension.starts_with("before"))
    };
    let paths = folder.into_iter().flatten().flatten().map(|entry| entry.path());
    paths.filter(is_account).map(IdentityFile::new).collect()
}
