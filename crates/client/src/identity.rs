//! The file that stores an account between runs.
//!
//! Several processes may share the file. It is replaced atomically. While the account is first
//! being created, a lock file admits one process at a time, so two processes that find no account
//! end up with the same one.
//!
//! By default, each cluster has a folder with one `NICK.id` file for each nick. This module also chooses the nick of a
//! user who gives none.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_protocol::id::AccountId;
use chatty_protocol::token::Token;
use chatty_protocol::types::strings::hex;
use serde::{Deserialize, Serialize};

use crate::cluster::Cluster;
use crate::private_files;

/// An upper bound on the size of an account's file.
const ACCOUNT_BYTES_MAX: usize = 4096;
/// How often a process checks whether another one has finished creating the account.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The suffix of the file that reserves disk space until a new account is saved.
const RESERVATION_SUFFIX: &str = "room";
/// The number of random bytes in a device tag. Each is written as two hexadecimal digits.
const DEVICE_TAG_BYTES: usize = 3;
/// How many digits of the authority's fingerprint name a cluster's state folder.
const FOLDER_NAME_DIGITS: usize = 32;

/// Where the account is stored.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub enum IdentityAt {
    /// In the user's state folder, one file for each cluster and nick.
    #[default]
    StateFolder,
    /// In this file.
    File(PathBuf),
    /// Nowhere: a new guest account each time.
    Nowhere,
}

/// The contents of an account's file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// The account's ID.
    pub account: AccountId,
    /// The token, in hexadecimal digits.
    token: String,
}

impl Kept {
    /// Creates a record from an account and its token.
    pub fn new(account: AccountId, token: &[u8]) -> Self {
        Self { account, token: hex::encode(token) }
    }

    /// Parses an account's file. Returns `None` if it is invalid.
    pub fn parse(text: &str) -> Option<Self> {
        let stored: Self = serde_json::from_str(text).ok()?;
        let is_token_valid = hex::decode(&stored.token).is_some();
        is_token_valid.then_some(stored)
    }

    /// The token.
    pub fn token(&self) -> Vec<u8> {
        hex::decode(&self.token).unwrap_or_default()
    }
}

/// Why an account could not be saved or read.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// The file cannot be used.
    #[error("account file {}: {source}", file.display())]
    File {
        /// The file's path.
        file: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file's contents are invalid.
    #[error("{} is not an account file; delete it to start with a new account", file.display())]
    Broken {
        /// The file's path.
        file: PathBuf,
    },
    /// Another process holds the lock.
    #[error(
        "another chatty is creating the account {} and has not reached a server yet; try again once it has",
        file.display()
    )]
    Busy {
        /// The file's path.
        file: PathBuf,
    },
    /// There is no state folder.
    #[error(
        "there is no folder to store the account in: set HOME or XDG_STATE_HOME, or pass --identity FILE"
    )]
    NoHome,
}

/// A file that holds an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdentityFile(PathBuf);

/// The result of looking for an account.
#[derive(Debug)]
pub enum Found {
    /// The stored account.
    Account(Kept),
    /// There is no account, and this process is to create one. Hold the lock until it is saved.
    None(Minting),
}

/// The lock that entitles a process to create the account.
#[derive(Debug)]
pub struct Minting {
    _lock: File,
    /// The file that reserves disk space for the account.
    reserved_file: PathBuf,
}

impl Drop for Minting {
    fn drop(&mut self) {
        // The file is already gone if the account was saved.
        let _ = std::fs::remove_file(&self.reserved_file);
    }
}

impl IdentityFile {
    /// Uses the file at this path.
    pub const fn new(file: PathBuf) -> Self {
        Self(file)
    }

    /// The path of the account file for a nickname and cluster, in the user's state folder.
    ///
    /// # Errors
    /// [`IdentityError::NoHome`].
    pub fn of(cluster: &Cluster, nick: &str) -> Result<Self, IdentityError> {
        let folder = state_folder_of(cluster).ok_or(IdentityError::NoHome)?;
        Ok(Self(find_in(&folder, nick)))
    }

    /// The file's path.
    pub fn path(&self) -> &Path {
        &self.0
    }

    fn error(&self, source: io::Error) -> IdentityError {
        IdentityError::File { file: self.0.clone(), source }
    }

    /// Loads the account, if one is stored.
    ///
    /// # Errors
    /// See [`IdentityError`].
    pub fn load(&self) -> Result<Option<Kept>, IdentityError> {
        let text = match std::fs::read_to_string(&self.0) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(self.error(error)),
        };
        match Kept::parse(&text) {
            Some(stored) => Ok(Some(stored)),
            None => Err(IdentityError::Broken { file: self.0.clone() }),
        }
    }

    /// Returns the account, or the lock to create one. Waits if another process is creating it.
    ///
    /// # Errors
    /// See [`IdentityError`].
    pub async fn find(&self, timeout: Duration) -> Result<Found, IdentityError> {
        let began = Instant::now();
        loop {
            if let Some(stored) = self.load()? {
                return Ok(Found::Account(stored));
            }

            if let Some(lock) = self.try_lock()? {
                // The account may have been created between the check and the lock.
                if let Some(stored) = self.load()? {
                    return Ok(Found::Account(stored));
                }

                let minting =
                    Minting { _lock: lock, reserved_file: self.beside(RESERVATION_SUFFIX) };
                self.reserve_space(&minting.reserved_file)?;
                return Ok(Found::None(minting));
            }

            if began.elapsed() >= timeout {
                return Err(IdentityError::Busy { file: self.0.clone() });
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Takes the lock for creating the account. Returns `None` if another process holds it.
    fn try_lock(&self) -> Result<Option<File>, IdentityError> {
        private_files::lock(&self.beside("lock")).map_err(|error| self.error(error))
    }

    /// Reserves disk space for [`Self::save`]. An account that cannot be saved is lost along with
    /// its name, so the server is not asked for an account if the disk is full.
    fn reserve_space(&self, reserved_file: &Path) -> Result<(), IdentityError> {
        let written = File::create(reserved_file).and_then(|mut file| {
            file.write_all(&[b' '; ACCOUNT_BYTES_MAX])?;
            file.sync_all()
        });
        written.map_err(|error| self.error(error))
    }

    /// This file's path, with a dot and `suffix` appended.
    fn beside(&self, suffix: &str) -> PathBuf {
        private_files::beside(&self.0, suffix)
    }

    /// Saves an account atomically. On failure the previous file remains.
    ///
    /// # Errors
    /// See [`IdentityError`].
    pub fn save(&self, stored: &Kept) -> Result<(), IdentityError> {
        // Serializing plain strings cannot fail.
        let text = serde_json::to_string(stored).unwrap_or_default();
        // The reservation exists only before the first save.
        let _ = std::fs::remove_file(self.beside(RESERVATION_SUFFIX));
        private_files::write(&self.0, format!("{text}\n").as_bytes())
            .map_err(|error| self.error(error))
    }

    /// Copies the account to another nick's file, unless that file exists.
    pub fn copy_to(&self, other: &Self) {
        if let Ok(Some(stored)) = self.load()
            && !other.exists()
        {
            // Failure is ignored: the new nick just starts as a new guest.
            let _ = other.save(&stored);
        }
    }

    /// The backup file to which this account is moved on the first login to another account.
    pub fn before(&self) -> Self {
        Self(self.beside("before"))
    }

    /// The backup file for this account: the first one that holds no other account.
    pub fn before_for(&self, account: AccountId) -> Self {
        let numbered = (2..u32::MAX).map(|nth| Self(self.beside(&format!("before{nth}"))));
        let mut candidates = std::iter::once(self.before()).chain(numbered);
        candidates
            .find(|candidate| !candidate.stores_other_account(account))
            .unwrap_or_else(|| self.before())
    }

    /// Backs up the stored account before `next` replaces it, because a guest account is lost with its file. Returns
    /// the backup's path, or `None` if the file holds no account or already holds `next`.
    pub(crate) fn back_up(&self, next: AccountId) -> Result<Option<PathBuf>, IdentityError> {
        let Some(stored) = self.load()?.filter(|stored| stored.account != next) else {
            return Ok(None);
        };
        let backup = self.before_for(stored.account);
        backup.save(&stored)?;
        Ok(Some(backup.0))
    }

    /// Writes this file's token to the neighbouring files that store the same account under other
    /// names.
    pub(crate) fn renew_copies(&self) {
        let Ok(Some(stored)) = self.load() else { return };
        let Some(folder) = self.0.parent() else { return };

        for entry in readable_entries(folder) {
            let file = Self(entry.path());
            let is_account_file = file.0.extension().is_some_and(|extension| extension == "id");
            if file != *self && is_account_file && file.stores_account(stored.account) {
                // A copy that can't be written keeps its old token.
                let _ = file.save(&stored);
            }
        }
    }

    /// A short random tag that tells this installation from others with the same hostname. It is made on first use and
    /// stored beside the account. Returns `None` if it cannot be stored.
    pub(crate) fn device_tag(&self) -> Option<String> {
        let file = self.0.with_extension("device");
        if let Ok(tag) = std::fs::read_to_string(&file)
            && tag.len() == 2 * DEVICE_TAG_BYTES
            && hex::decode(&tag).is_some()
        {
            return Some(tag);
        }

        let random = crate::chat::seed().ok()?.to_be_bytes();
        let tag = hex::encode(&random[..DEVICE_TAG_BYTES]);
        private_files::write(&file, tag.as_bytes()).ok()?;
        Some(tag)
    }

    /// Whether the file exists. It may have been deleted in the meantime.
    pub fn exists(&self) -> bool {
        self.0.exists()
    }

    fn stores_account(&self, account: AccountId) -> bool {
        matches!(self.load(), Ok(Some(stored)) if stored.account == account)
    }

    /// Whether the file stores a different account than this one.
    pub(crate) fn stores_other_account(&self, account: AccountId) -> bool {
        matches!(self.load(), Ok(Some(stored)) if stored.account != account)
    }
}

/// Whether the token `newer` is for the same account as `older`, from a later login or password.
pub(crate) fn supersedes(newer: &[u8], older: &[u8]) -> bool {
    let tokens = Token::unverified(newer).zip(Token::unverified(older));
    tokens.is_some_and(|(newer, older)| newer.supersedes(&older))
}

/// The folder for the user's accounts in a cluster. `None` if the user has no home.
pub(crate) fn state_folder_of(cluster: &Cluster) -> Option<PathBuf> {
    let authority = cluster.authority.to_string();
    let name = authority.get(..FOLDER_NAME_DIGITS).unwrap_or(&authority);
    Some(private_files::state_folder()?.join("chatty").join(name))
}

/// The file of a nick in this folder. Nicks that differ only in case share one file with a
/// lowercase name. An existing file with another spelling is still found.
fn find_in(folder: &Path, nick: &str) -> PathBuf {
    let exact_file = folder.join(file_name(nick));
    if exact_file.exists() {
        return exact_file;
    }

    let default_name = file_name(&nick.to_lowercase());
    let default_file = folder.join(&default_name);
    if default_file.exists() {
        return default_file;
    }

    let other_spelling = readable_entries(folder)
        .filter_map(|entry| entry.file_name().into_string().ok())
        .find(|name| name.to_lowercase() == default_name.to_lowercase());
    other_spelling.map_or(default_file, |name| folder.join(name))
}

/// The entries of a folder. Errors are skipped, so a missing folder has none.
fn readable_entries(folder: &Path) -> impl Iterator<Item = std::fs::DirEntry> {
    std::fs::read_dir(folder).into_iter().flatten().flatten()
}

/// A unique file name for each name. Characters that could escape the folder, and `%` itself, are
/// percent-encoded.
fn file_name(name: &str) -> String {
    let mut file = String::with_capacity(name.len() + 3);
    for (index, c) in name.chars().enumerate() {
        match c {
            '/' | '\0' | '%' => file.push_str(&format!("%{:02X}", u32::from(c))),
            '.' if index == 0 => file.push_str("%2E"),
            c => file.push(c),
        }
    }
    file + ".id"
}

/// The nick of a user who has no name at all.
const GUEST: &str = "guest";

/// The default nick: [`known_nick`], else `guest`.
pub fn default_nick() -> String {
    known_nick().unwrap_or_else(|| GUEST.into())
}

/// `$CHATTY_NICK`, else the login name, adjusted to be a valid nick. `None` if the user has no name
/// on this system.
pub fn known_nick() -> Option<String> {
    nick_of_environment().or_else(nick_of_user)
}

/// The default nick in this cluster. If no variable names the user and they have an account as
/// `guest`, they keep using it until they have one under their login name.
pub fn nick_in(cluster: &Cluster) -> String {
    if let Some(nick) = nick_of_environment() {
        return nick;
    }

    let has_account = |nick: &str| IdentityFile::of(cluster, nick).is_ok_and(|file| file.exists());
    match nick_of_user() {
        Some(login_name) if has_account(&login_name) || !has_account(GUEST) => login_name,
        _ => GUEST.into(),
    }
}

/// The nick from the first environment variable that yields a valid one.
fn nick_of_environment() -> Option<String> {
    let variables = ["CHATTY_NICK", "USER", "LOGNAME"];
    let mut names = variables.iter().filter_map(|variable| std::env::var(variable).ok());
    names.find_map(|name| fit_nick(&name))
}

/// The nick from the system's user database. Services, containers and `env -i` set no `$USER`, but still have a login
/// name.
fn nick_of_user() -> Option<String> {
    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).ok()??;
    fit_nick(&user.name)
}

/// The closest valid nick, if there is one.
fn fit_nick(name: &str) -> Option<String> {
    let replaced = name.trim().chars().map(|c| match c {
        '~' => '-',
        c if c.is_whitespace() || c.is_control() => '_',
        c => c,
    });
    let name: String = replaced.take(chatty_protocol::session::NICK_CHARS_MAX).collect();
    let name = name.trim_start_matches(['#', '@', '/', '-']);
    chatty_protocol::session::check_nick(name).ok()?;
    Some(name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::PermissionsExt as _;

    fn file(name: &str) -> IdentityFile {
        let folder = std::env::temp_dir().join(format!("chatty-id-{}-{name}", std::process::id()));
        let _ = std::fs::remove_dir_all(&folder);
        IdentityFile::new(folder.join("ann.id"))
    }

    #[tokio::test]
    async fn account_round_trips_and_file_is_private() {
        let file = file("again");
        let timeout = Duration::from_secs(1);
        let Found::None(minting) = file.find(timeout).await.unwrap() else { panic!() };
        let stored = Kept::new(AccountId::new(5), &[0, 1, 254, 255]);
        file.save(&stored).unwrap();
        drop(minting);
        let Found::Account(found) = file.find(timeout).await.unwrap() else { panic!() };
        assert_eq!((&found, found.token()), (&stored, vec![0, 1, 254, 255]));
        assert_eq!(file.path().metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[tokio::test]
    async fn second_process_waits_and_gets_first_account() {
        let file = file("second");
        let Found::None(minting) = file.find(Duration::ZERO).await.unwrap() else { panic!() };
        let busy = file.find(Duration::from_millis(30)).await;
        assert!(matches!(busy, Err(IdentityError::Busy { .. })), "{busy:?}");
        let waiting = tokio::spawn({
            let file = file.clone();
            async move { file.find(Duration::from_secs(60)).await }
        });
        tokio::task::yield_now().await;
        file.save(&Kept::new(AccountId::new(5), b"first")).unwrap();
        drop(minting);
        let Ok(Found::Account(stored)) = waiting.await.unwrap() else { panic!() };
        assert_eq!(stored.account, AccountId::new(5));
    }

    #[test]
    fn a_broken_file_is_named() {
        let file = file("broken");
        std::fs::create_dir_all(file.path().parent().unwrap()).unwrap();
        std::fs::write(file.path(), "{}").unwrap();
        assert!(matches!(file.load(), Err(IdentityError::Broken { .. })));
    }

    #[test]
    fn each_nick_has_a_file_of_its_own_inside_the_folder() {
        let nicks = ["a_b", "a/b", "a%2Fb", "a%b", ".a", "..a", "a", "%2Ea", "..", ".", "_"];
        let folder = Path::new("/nonexistent");
        let files: std::collections::BTreeSet<_> =
            nicks.iter().map(|nick| find_in(folder, nick)).collect();
        assert_eq!(files.len(), nicks.len(), "{files:?}");
        for file in files {
            assert_eq!(file.parent(), Some(folder), "{file:?}");
            assert!(!file.file_name().unwrap().to_str().unwrap().starts_with('.'), "{file:?}");
        }
    }

    #[test]
    fn one_nick_in_two_cases_is_one_account_and_old_files_are_found() {
        let old = file("cases");
        let folder = old.path().parent().unwrap().to_owned();
        assert_eq!(find_in(&folder, "Ann"), folder.join("ann.id"), "none yet");
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("Zoë.id"), "").unwrap();
        for nick in ["Zoë", "zoë", "ZOË"] {
            assert_eq!(find_in(&folder, nick), folder.join("Zoë.id"), "{nick}");
        }
        std::fs::write(folder.join("zoë.id"), "").unwrap();
        assert_eq!(find_in(&folder, "Zoë"), folder.join("Zoë.id"), "as it was found before");
        assert_eq!(find_in(&folder, "ZOË"), folder.join("zoë.id"));
    }

    #[test]
    fn login_names_become_valid_nicks() {
        assert_eq!(fit_nick("ann lee").as_deref(), Some("ann_lee"));
        assert_eq!(fit_nick("-x~y").as_deref(), Some("x-y"));
        assert_eq!(fit_nick("#@"), None);
        assert_eq!(fit_nick(&"x".repeat(80)), Some("x".repeat(32)));
    }
}
