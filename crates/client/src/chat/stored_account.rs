//! A session's account and the file that stores it.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use chatty_protocol::client::{Client, ClientEvent, Journal};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::check_nick;

use super::account_deletion::{deleted_account, files_of, neighbors};
use super::shared_restrictions::SharedRestrictions;
use super::{ConnectError, Options};
use crate::cluster::Cluster;
use crate::identity::{Found, IdentityAt, IdentityError, IdentityFile, Kept, Minting};
use crate::identity::{nick_in, state_folder_of, supersedes};
use crate::outbox::Owner;

/// How often a newer token is saved.
const SAVE_INTERVAL: Duration = Duration::from_secs(5);

/// The account and its file.
pub(crate) struct Account {
    file: Option<IdentityFile>,
    /// The cluster, used to find the file of another nick. `None` if the user named the file.
    cluster: Option<Cluster>,
    pub(crate) token: Vec<u8>,
    /// The account's ID. `None` before the first attach.
    pub(crate) id: Option<AccountId>,
    /// The name to request.
    pub(crate) requested_nick: Option<String>,
    minting: Option<Minting>,
    restrictions: Option<SharedRestrictions>,
    /// The cluster's state folder, wherever the account's file is.
    state_folder: Option<PathBuf>,
    saved_at: Instant,
    /// See [`Owner`].
    found_by: String,
    /// Copies of the account's file, under names that it has taken since.
    copies: Vec<IdentityFile>,
    /// The outbox that this session has open.
    pub(super) open_outbox: Option<PathBuf>,
    /// The files to remove, once the account is known to be deleted.
    deleted_files: Vec<PathBuf>,
}

impl Account {
    pub(crate) async fn find(cluster: &Cluster, options: &Options) -> Result<Self, ConnectError> {
        let requested = options.nick.clone().or_else(|| {
            let given = std::env::var("CHATTY_NICK").ok()?;
            check_nick(&given).is_ok().then_some(given)
        });
        let name = requested.clone().unwrap_or_else(|| nick_in(cluster));
        let state_folder = state_folder_of(cluster);
        let (file, cluster) = match &options.identity {
            IdentityAt::StateFolder => {
                (Some(IdentityFile::of(cluster, &name)?), Some(cluster.clone()))
            }
            IdentityAt::File(file) => (Some(IdentityFile::new(file.clone())), None),
            IdentityAt::Nowhere => (None, None),
        };

        let found_by = match (&options.identity, &requested) {
            (IdentityAt::File(file), _) => {
                let file = std::path::absolute(file).unwrap_or_else(|_| file.clone());
                format!("file {}", file.display())
            }
            // Every run is a new guest, who is identified only by the name that they request.
            (IdentityAt::Nowhere, None) => String::new(),
            (IdentityAt::StateFolder | IdentityAt::Nowhere, _) => {
                format!("nick {}", name.to_lowercase())
            }
        };

        let saved_at = Instant::now();
        let mut account = Self {
            restrictions: None,
            state_folder,
            file,
            cluster,
            token: Vec::new(),
            id: None,
            requested_nick: Some(name),
            minting: None,
            saved_at,
            found_by,
            copies: Vec::new(),
            open_outbox: None,
            deleted_files: Vec::new(),
        };

        match &account.file {
            // A temporary guest claims no name unless they asked for one.
            None => account.requested_nick = requested,
            Some(file) => match file.find(options.patience).await? {
                Found::None(minting) => account.minting = Some(minting),
                Found::Account(stored) => {
                    account.token = stored.token();
                    account.id = Some(stored.account);
                    account.restrictions = Some(SharedRestrictions::of(
                        stored.account,
                        file.path(),
                        account.state_folder.as_deref(),
                    ));

                    // The account already has a name, which may differ from the nick that it was
                    // found under, because `nick` changes it. A file that the user named implies no
                    // name, so there a nick is a request to rename.
                    account.requested_nick = requested.filter(|_| account.cluster.is_none());
                }
            },
        }
        Ok(account)
    }

    /// Identifies whose messages an outbox holds.
    pub(crate) fn owner(&self) -> Owner {
        Owner { account: self.id, found_by: self.found_by.clone() }
    }

    /// The path of the account's outbox, if the account is stored in a file.
    pub(crate) fn outbox_path(&self) -> Option<PathBuf> {
        self.file.as_ref().map(|file| file.path().with_extension("outbox"))
    }

    /// The path of the account's drafts, if the account is stored in a file.
    pub(crate) fn drafts_path(&self) -> Option<PathBuf> {
        self.file.as_ref().map(|file| file.path().with_extension("drafts"))
    }

    /// The path of the cache of the servers' TCP listeners, if the account is stored in a file.
    pub(crate) fn listeners_path(&self) -> Option<PathBuf> {
        self.file.as_ref().map(|file| file.path().with_extension("tcp"))
    }

    /// The restrictions that the account's other programs have left since the last call. The client must adopt them before it
    /// sends anything else.
    pub(crate) fn take_new_restrictions(&mut self) -> Option<Journal> {
        self.restrictions.as_mut()?.take_new()
    }

    /// The file in which the account is stored.
    pub(crate) fn file(&self) -> Option<IdentityFile> {
        self.file.clone()
    }

    /// Saves the newest token. If a login replaced another account in this file, returns the file
    /// to which that account was moved.
    pub(crate) fn save(&mut self, client: &Client) -> Result<Option<PathBuf>, IdentityError> {
        self.saved_at = Instant::now();
        self.save_restrictions(client);
        client.account().map_or(Ok(None), |account| self.store_token(account, client.token()))
    }

    /// Shares the client's restrictions with the account's other programs. If that fails, the next save tries again.
    pub(crate) fn save_restrictions(&mut self, client: &Client) {
        if let Some(restrictions) = self.restrictions.as_mut().filter(|_| self.file.is_some()) {
            let _ = restrictions.save(client.carried_restrictions());
        }
    }

    /// A file that was deleted in the meantime stays deleted. A file in which another process has
    /// logged in to a different account is left alone.
    fn store_token(
        &mut self,
        account: AccountId,
        token: &[u8],
    ) -> Result<Option<PathBuf>, IdentityError> {
        let Some(file) = &self.file else { return Ok(None) };
        if token == self.token || (self.minting.is_none() && !file.exists()) {
            return Ok(None);
        }
        if self.id == Some(account) && file.stores_other_account(account) {
            return Ok(None);
        }

        // Another process changed the password or logged in again, so this session's token is about to be rejected.
        if file.load().ok().flatten().is_some_and(|saved| {
            let stored = saved.token();
            stored != self.token && supersedes(&stored, token) && !supersedes(token, &self.token)
        }) {
            return Ok(None);
        }

        let mut aside = None;
        if self.id.is_some_and(|before| before != account) {
            aside = file.back_up(account)?;
            self.copies.clear();
        }

        let saved = Kept::new(account, token);
        file.save(&saved)?;
        let copies = self.copies.iter().filter(|copy| !copy.stores_other_account(account));

        // A copy that can't be written keeps its old token.
        copies.for_each(|copy| drop(copy.save(&saved)));
        if self.id != Some(account) {
            self.restrictions =
                Some(SharedRestrictions::of(account, file.path(), self.state_folder.as_deref()));
        }

        self.id = Some(account);
        self.token = token.to_vec();
        self.minting = None;
        Ok(aside)
    }

    /// Whether it is time to save a newer token.
    pub(crate) fn is_save_due(&self) -> bool {
        self.saved_at.elapsed() >= SAVE_INTERVAL
    }

    /// Stops saving. The account then lasts only as long as this process.
    pub(crate) fn stop_saving(&mut self) {
        self.file = None;
    }

    /// Removes the account's files if this event says that it was deleted.
    pub(crate) fn forget_if_deleted(&mut self, event: &ClientEvent, client: &Client) {
        let Some(account) = deleted_account(event, client) else { return };
        let candidates = match self.file.take() {
            Some(file) if self.cluster.is_some() => neighbors(&file),
            file => file.into_iter().collect(),
        };
        self.deleted_files = files_of(account, candidates, self.state_folder.as_deref());
        self.deleted_files.extend(self.open_outbox.take());
        self.remove_deleted_files();
    }

    /// Call this again after the last write to the outbox and the drafts, which may recreate them.
    pub(crate) fn remove_deleted_files(&self) {
        for file in &self.deleted_files {
            // Most of them don't exist. A token that remains is refused again.
            let _ = std::fs::remove_file(file);
        }
    }

    /// Makes the account findable under its new name as well.
    pub(crate) fn renamed(&mut self, nick: &str) {
        if let (Some(file), Some(cluster)) = (&self.file, &self.cluster)
            && !self.id.is_some_and(|id| file.stores_other_account(id))
            && let Ok(other) = IdentityFile::of(cluster, nick)
            && other != *file
            && !other.exists()
        {
            file.copy_to(&other);
            self.copies.push(other);
        }
    }

    /// Writes the newest token to all files that store the account under other names.
    pub(crate) fn renew_copies(&self) {
        if let (Some(file), Some(_)) = (&self.file, &self.cluster) {
            file.renew_copies();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A guest whose account is stored in the first file, with a copy in the second.
    fn guest(id: AccountId, files: [IdentityFile; 2]) -> Account {
        files.iter().for_each(|file| file.save(&Kept::new(id, b"guest")).unwrap());
        let [file, copy] = files;
        Account {
            file: Some(file),
            restrictions: None,
            state_folder: None,
            cluster: None,
            token: b"guest".to_vec(),
            id: Some(id),
            requested_nick: None,
            minting: None,
            saved_at: Instant::now(),
            found_by: String::new(),
            copies: vec![copy],
            open_outbox: None,
            deleted_files: Vec::new(),
        }
    }

    #[test]
    fn running_process_does_not_overwrite_another_login() {
        let folder = std::env::temp_dir().join(format!("chatty-open-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let files = ["me.id", "other.id"].map(|name| IdentityFile::new(folder.join(name)));
        let stored = || files.each_ref().map(|file| file.load().unwrap().unwrap());
        let [id, ann] = [1, 2].map(AccountId::new);
        let mut account = guest(id, files.clone());
        account.store_token(id, b"newer").unwrap();
        let newer = stored();
        files.iter().for_each(|file| file.save(&Kept::new(ann, b"ann")).unwrap());
        account.store_token(id, b"newest").unwrap();
        let after_login = stored();
        std::fs::remove_dir_all(&folder).unwrap();
        assert_eq!(newer, [&b"newer"[..]; 2].map(|token| Kept::new(id, token)));
        assert_eq!(after_login, [&b"ann"[..]; 2].map(|token| Kept::new(ann, token)));
    }

    #[test]
    fn login_preserves_previous_guest_and_its_copies() {
        let folder = std::env::temp_dir().join(format!("chatty-login-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let file = |name: &str| IdentityFile::new(folder.join(name));
        let [id, ann] = [1, 2].map(AccountId::new);
        let mut account = guest(id, ["me.id", "other.id"].map(file));
        let results = [&b"ann"[..], b"later"].map(|token| account.store_token(ann, token).unwrap());
        let stored = ["me.id", "other.id", "me.id.before"].map(|name| file(name).load().unwrap());
        std::fs::remove_dir_all(&folder).unwrap();
        assert_eq!(results, [Some(folder.join("me.id.before")), None]);
        let now = Kept::new(ann, b"later");
        let before = Kept::new(id, b"guest");
        assert_eq!(stored, [Some(now), Some(before.clone()), Some(before)]);
    }

    #[test]
    fn repeated_logins_preserve_every_previous_account() {
        let folder = std::env::temp_dir().join(format!("chatty-again-{}", std::process::id()));
        std::fs::create_dir_all(&folder).unwrap();
        let file = |name: &str| IdentityFile::new(folder.join(name));
        let [id, ann, bob] = [1, 2, 3].map(AccountId::new);
        let mut account = guest(id, ["me.id", "other.id"].map(file));
        let logins = [(ann, b"1"), (bob, b"2"), (ann, b"3"), (bob, b"4")];
        let results =
            logins.map(|(next, token)| account.store_token(next, token).unwrap().unwrap());
        let stored = ["before", "before2", "before3"]
            .map(|name| file(&format!("me.id.{name}")).load().unwrap().unwrap().account);
        std::fs::remove_dir_all(&folder).unwrap();
        let suffixes = ["before", "before2", "before3", "before2"];
        assert_eq!(results, suffixes.map(|name| folder.join(format!("me.id.{name}"))));
        assert_eq!(stored, [id, ann, bob]);
    }
}
