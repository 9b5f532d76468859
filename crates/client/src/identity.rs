//! The file that stores an account between runs.
//!
//! Several processes may share the file. It is replaced atomically. While the account is first
//! being created, a lock file admits one process at a time, so two processes that find no account
//! end up with the same one.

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
        serde_json::from_str(text).ok().filter(|stored: &Self| hex::decode(&stored.token).is_some())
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
        let broken = || IdentityError::Broken { file: self.0.clone() };
        Kept::parse(&text).map(Some).ok_or_else(broken)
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
                return Ok(match self.load()? {
                    Some(stored) => Found::Account(stored),
                    None => {
                        let minting = Minting { _lock: lock, reserved_file: self.beside("room") };
                        self.reserve_space(&minting.reserved_file)?;
                        Found::None(minting)
                    }
                });
            }

            if began.elapsed() >= timeout {
                return Err(IdentityError::Busy { file: self.0.clone() });
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    fn try_lock(&self) -> Result<Option<File>, IdentityError> {
        private_files::lock(&self.beside("lock")).map_err(|error| self.error(error))
    }

    /// Reserves disk space for [`Self::save`]. An account that cannot be saved is lost along with
    /// its name, so none is requested if the disk is full.
    fn reserve_space(&self, room: &Path) -> Result<(), IdentityError> {
        let taken = File::create(room).and_then(|mut file| {
            file.write_all(&[b' '; ACCOUNT_BYTES_MAX])?;
            file.sync_all()
        });
        taken.map_err(|error| self.error(error))
    }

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
        let _ = std::fs::remove_file(self.beside("room"));
        private_files::write(&self.0, format!("{text}\n").as_bytes())
            .map_err(|error| self.error(error))
    }

    /// Copies the account to another nick's file, unless that file exists.
    pub fn copy_to(&self, other: &Self) {
        if let (Ok(Some(stored)), false) = (self.load(), other.0.exists()) {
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
        let others = (2..u32::MAX).map(|nth| Self(self.beside(&format!("before{nth}"))));
        let mut candidates = std::iter::once(self.before()).chain(others);
        candidates
            .find(|candidate| !candidate.stores_other_account(account))
            .unwrap_or_else(|| self.before())
    }

    /// Backs up the stored account, unless it is `next`, which is about to be stored here. A guest
    /// account is lost with its file. Returns the backup's path.
    pub(crate) fn back_up(&self, next: AccountId) -> Result<Option<PathBuf>, IdentityError> {
        let Some(stored) = self.load()?.filter(|stored| stored.account != next) else {
            return Ok(None);
        };
        let before = self.before_for(stored.account);
        before.save(&stored)?;
        Ok(Some(before.0))
    }

    /// Writes this file's token to the neighbouring files that store the same account under other
    /// names.
    pub(crate) fn renew_copies(&self) {
        let (Ok(Some(stored)), Some(folder)) = (self.load(), self.0.parent()) else { return };
        let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
        for file in files.map(|file| Self(file.path())).filter(|file| file != self) {
            let is_stored = file.0.extension().is_some_and(|end| end == "id");
            if is_stored
                && file.load().is_ok_and(|held| held.is_some_and(|h| h.account == stored.account))
            {
                // A copy that can't be written keeps its old token.
                let _ = file.save(&stored);
            }
        }
    }

    /// A short random tag that tells this installation from others with the same hostname. It is made on first use and
    /// stored beside the account. Returns `None` if it cannot be stored.
    pub(crate) fn device_tag(&self) -> Option<String> {
        let file = self.0.with_extension("device");
        let stored = std::fs::read_to_string(&file).ok();
        if let Some(tag) = stored.filter(|tag| tag.len() == 6 && hex::decode(tag).is_some()) {
            return Some(tag);
        }
        let [a, b, c, ..] = crate::chat::seed().ok()?.to_be_bytes();
        let tag = hex::encode(&[a, b, c]);
        private_files::write(&file, tag.as_bytes()).ok().map(|()| tag)
    }

    /// Whether the file exists. It may have been deleted in the meantime.
    pub fn exists(&self) -> bool {
        self.0.exists()
    }

    /// Whether the file stores a different account than this one.
    pub(crate) fn stores_other_account(&self, account: AccountId) -> bool {
        self.load().is_ok_and(|stored| stored.is_some_and(|stored| stored.account != account))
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
    let name = authority.get(..32).unwrap_or(&authority);
    Some(private_files::state_folder()?.join("chatty").join(name))
}

/// The file of a nick in this folder. Nicks that differ only in case share one file with a
/// lowercase name. An existing file with another spelling is still found.
fn find_in(folder: &Path, nick: &str) -> PathBuf {
    let name = file_name(&nick.to_lowercase());
    let file = folder.join(&name);
    let as_spelt = folder.join(file_name(nick));
    if as_spelt.exists() || file.exists() {
        return if as_spelt.exists() { as_spelt } else { file };
    }

    let found = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let same = |other: &String| other.to_lowercase() == name.to_lowercase();
    let mut spelt = found.filter_map(|entry| entry.file_name().into_string().ok()).filter(same);
    spelt.next().map_or(file, |spelt| folder.join(spelt))
}

/// A unique file name for each name. Characters that could escape the folder, and `%` itself, are
/// percent-encoded.
fn file_name(name: &str) -> String {
    let mut file = String::with_capacity(name.len() + 3);
    for (at, c) in name.chars().enumerate() {
        match c {
            '/' | '\0' | '%' => file.push_str(&format!("%{:02X}", u32::from(c))),
            '.' if at == 0 => file.push_str("%2E"),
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
    let has = |nick: &str| IdentityFile::of(cluster, nick).is_ok_and(|file| file.exists());
    let login = nick_of_user().filter(|nick| has(nick) || !has(GUEST));
    login.unwrap_or_else(|| GUEST.into())
}

fn nick_of_environment() -> Option<String> {
    let names = ["CHATTY_NICK", "USER", "LOGNAME"];
    let mut given = names.iter().filter_map(|name| std::env::var(name).ok());
    given.find_map(|name| fit_nick(&name))
}

/// Services, containers and `env -i` have no such variables but still have a login name.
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
    chatty_protocol::session::check_nick(name).ok().map(|()| name.to_owned())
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
