//! Deletes an account, and finds the files that it leaves on this computer.
//!
//! [`Chat::delete_account`] only sends the request. The servers then end all sessions of the
//! account. In each of those sessions, `stored_account.rs` uses the other functions here to
//! recognize the deletion and to list the files that it must remove.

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
    /// Permanently deletes this account, or the one named `nick`, which only the cluster's owner
    /// can do. If `messages` is true, its messages and reactions are deleted too.
    ///
    /// All sessions of the account end. If this session is one of them, the account's file,
    /// outbox and drafts are removed before the method returns.
    ///
    /// # Errors
    /// See [`Failure`]. The owner must transfer ownership before deleting their own account.
    pub async fn delete_account(&self, nick: Option<&str>, messages: bool) -> Result<(), Failure> {
        // The session only knows its own account once it is attached.
        self.attached().await.map_err(|error| match error {
            ConnectError::Refused(failure) => failure,
            _ => Failure::TimedOut,
        })?;
        let own_account = self.state().account.ok_or(Failure::Ended)?;

        let account = match nick {
            Some(nick) => self.author_named(nick).await?,
            None => own_account,
        };
        self.request_feature(DeleteAccount::new(account, messages)).await?;

        if account == own_account {
            // Wait for the session to end. An error also means that it has ended.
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
            // The client may have been refused at its first attach, before any server told it its
            // account. So read the account from its token.
            Token::unverified(client.token()).map(|token| token.account)
        }
        _ => None,
    }
}

/// The paths to remove for a deleted account: each of the `candidates` that stores the account,
/// together with its outbox, drafts and shared restrictions. Some of the paths may not exist.
/// `state_folder` is the folder in which this computer stores the cluster's accounts.
pub(super) fn files_of(
    account: AccountId,
    candidates: Vec<IdentityFile>,
    state_folder: Option<&Path>,
) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for file in candidates {
        let stores_account = matches!(file.load(), Ok(Some(stored)) if stored.account == account);
        if !stores_account {
            continue;
        }

        let path = file.path();
        paths.extend(SharedRestrictions::of(account, path, state_folder).into_paths());
        paths.push(path.with_extension("outbox"));
        paths.push(path.with_extension("drafts"));
        paths.push(path.to_owned());
    }
    paths
}

/// All account files in the folder of `file`, including `file` itself and backups. An account that
/// has had several names can be stored in several of them.
pub(super) fn neighbors(file: &IdentityFile) -> Vec<IdentityFile> {
    let Some(folder) = file.path().parent() else { return Vec::new() };
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let paths = entries.flatten().map(|entry| entry.path());
    paths.filter(|path| is_account_file(path)).map(IdentityFile::new).collect()
}

/// Whether a path names an account file (`.id`) or a backup (`.before`, `.before2` and so on). A
/// login makes a backup when it replaces another account's file.
fn is_account_file(path: &Path) -> bool {
    let extension = path.extension().and_then(|extension| extension.to_str());
    extension.is_some_and(|extension| extension == "id" || extension.starts_with("before"))
}
