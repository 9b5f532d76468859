//! The account, kept in a file from one run to the next.
//!
//! Several processes may share the file: it is replaced as a whole, and while an account is made
//! for the first time a lock beside it lets one process at a time try, so that two that find none
//! end up with the same one.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use chatty_core::id::AccountId;
use chatty_core::token::Token;
use chatty_core::types::hex;
use serde::{Deserialize, Serialize};

use crate::cluster::Cluster;
use crate::own_files;

/// More than an account's file takes.
const ACCOUNT_BYTES_MAX: usize = 4096;

/// Where the account is kept.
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

/// What the file says.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// Whose.
    pub account: AccountId,
    /// The token, in hexadecimal digits.
    token: String,
}

impl Kept {
    /// What is to be kept.
    pub fn new(account: AccountId, token: &[u8]) -> Self {
        Self { account, token: hex::encode(token) }
    }

    /// From the text of an account's file; `None` if it says something else.
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok().filter(|kept: &Self| hex::decode(&kept.token).is_some())
    }

    /// The token.
    pub fn token(&self) -> Vec<u8> {
        hex::decode(&self.token).unwrap_or_default()
    }
}

/// Why an account could not be kept or read.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    /// The file cannot be used.
    #[error("account file {}: {source}", file.display())]
    File {
        /// Which.
        file: PathBuf,
        /// What the system says.
        source: io::Error,
    },
    /// The file says something else.
    #[error("{} is not an account file; delete it to start with a new account", file.display())]
    Broken {
        /// Which.
        file: PathBuf,
    },
    /// Another process holds the lock.
    #[error(
        "another chatty is creating the account {} and has not reached a server yet; try again once it has",
        file.display()
    )]
    Busy {
        /// Which.
        file: PathBuf,
    },
    /// There is no place for it.
    #[error(
        "there is no folder to store the account in: set HOME or XDG_STATE_HOME, or pass --identity FILE"
    )]
    NoHome,
}

/// A file that holds an account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdentityFile(PathBuf);

/// What was found.
#[derive(Debug)]
pub enum Found {
    /// The account of last time.
    Account(Kept),
    /// None, and it is this process's turn to make one: hold this until it is saved.
    None(Minting),
}

/// The right to make the account.
#[derive(Debug)]
pub struct Minting {
    _lock: File,
    room: PathBuf,
}

impl Drop for Minting {
    fn drop(&mut self) {
        // It is gone once the account is saved.
        let _ = std::fs::remove_file(&self.room);
    }
}

impl IdentityFile {
    /// This file.
    pub const fn new(file: PathBuf) -> Self {
        Self(file)
    }

    /// The file of a nick in a cluster, in the user's state folder.
    ///
    /// # Errors
    /// [`IdentityError::NoHome`].
    pub fn of(cluster: &Cluster, nick: &str) -> Result<Self, IdentityError> {
        let state = own_files::state_folder().ok_or(IdentityError::NoHome)?;
        let authority = cluster.authority.to_string();
        let cluster = authority.get(..32).unwrap_or(&authority);
        Ok(Self(find_in(&state.join("chatty").join(cluster), nick)))
    }

    /// Where it is.
    pub fn path(&self) -> &Path {
        &self.0
    }

    fn error(&self, source: io::Error) -> IdentityError {
        IdentityError::File { file: self.0.clone(), source }
    }

    /// The account, if there is one.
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

    /// The account, or the turn to make one; waits for another process that is making it.
    ///
    /// # Errors
    /// See [`IdentityError`].
    pub async fn find(&self, patience: Duration) -> Result<Found, IdentityError> {
        let began = Instant::now();
        loop {
            if let Some(kept) = self.load()? {
                return Ok(Found::Account(kept));
            }
            if let Some(lock) = self.try_lock()? {
                // It may have been made between the look and the lock.
                return Ok(match self.load()? {
                    Some(kept) => Found::Account(kept),
                    None => {
                        let minting = Minting { _lock: lock, room: self.beside("room") };
                        self.take_room(&minting.room)?;
                        Found::None(minting)
                    }
                });
            }
            if began.elapsed() >= patience {
                return Err(IdentityError::Busy { file: self.0.clone() });
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }

    fn try_lock(&self) -> Result<Option<File>, IdentityError> {
        own_files::lock(&self.beside("lock")).map_err(|error| self.error(error))
    }

    /// Writes as much as an account takes, to make room for [`Self::save`]. An account that cannot be kept is lost with
    /// its name, so where the disk is full none is asked for.
    fn take_room(&self, room: &Path) -> Result<(), IdentityError> {
        let taken = File::create(room).and_then(|mut file| {
            file.write_all(&[b' '; ACCOUNT_BYTES_MAX])?;
            file.sync_all()
        });
        taken.map_err(|error| self.error(error))
    }

    fn beside(&self, suffix: &str) -> PathBuf {
        own_files::beside(&self.0, suffix)
    }

    /// Keeps an account: the whole file or, if this fails, the one before.
    ///
    /// # Errors
    /// See [`IdentityError`].
    pub fn save(&self, kept: &Kept) -> Result<(), IdentityError> {
        // Plain strings: JSON has a form for them.
        let text = serde_json::to_string(kept).unwrap_or_default();
        // Only the first time it is there.
        let _ = std::fs::remove_file(self.beside("room"));
        own_files::write(&self.0, format!("{text}\n").as_bytes()).map_err(|error| self.error(error))
    }

    /// The same account under another nick too, unless there is one already.
    pub fn copy_to(&self, other: &Self) {
        if let (Ok(Some(kept)), false) = (self.load(), other.0.exists()) {
            // Without it the new nick begins as a new guest: a pity, not an error.
            let _ = other.save(&kept);
        }
    }

    /// Where the account kept here is moved when somebody logs in as another one for the first time.
    pub fn before(&self) -> Self {
        Self(self.beside("before"))
    }

    /// Where that account is moved at any time: to the first such place that keeps nobody else.
    pub fn before_for(&self, account: AccountId) -> Self {
        let others = (2..u32::MAX).map(|nth| Self(self.beside(&format!("before{nth}"))));
        let mut places = std::iter::once(self.before()).chain(others);
        places.find(|place| !place.keeps_another(account)).unwrap_or_else(|| self.before())
    }

    /// Moves the account that is kept here aside, unless it is `next`, which will be kept here now. Somebody who loses
    /// a guest's file loses the guest. Returns the new file.
    pub(crate) fn put_aside(&self, next: AccountId) -> Result<Option<PathBuf>, IdentityError> {
        let Some(kept) = self.load()?.filter(|kept| kept.account != next) else { return Ok(None) };
        let before = self.before_for(kept.account);
        before.save(&kept)?;
        Ok(Some(before.0))
    }

    /// The same account may be kept beside this file under other names: they get its token.
    pub(crate) fn renew_copies(&self) {
        let (Ok(Some(kept)), Some(folder)) = (self.load(), self.0.parent()) else { return };
        let files = std::fs::read_dir(folder).into_iter().flatten().flatten();
        for file in files.map(|file| Self(file.path())).filter(|file| file != self) {
            let is_kept = file.0.extension().is_some_and(|end| end == "id");
            if is_kept
                && file.load().is_ok_and(|held| held.is_some_and(|h| h.account == kept.account))
            {
                // What cannot be written there is as old as it was.
                let _ = file.save(&kept);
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
        own_files::write(&file, tag.as_bytes()).ok().map(|()| tag)
    }

    /// Whether somebody keeps the account still: it may have been deleted meanwhile.
    pub fn exists(&self) -> bool {
        self.0.exists()
    }

    /// Whether it keeps somebody else than that account.
    pub(crate) fn keeps_another(&self, account: AccountId) -> bool {
        self.load().is_ok_and(|kept| kept.is_some_and(|kept| kept.account != account))
    }
}

/// Whether the token `newer` is for the same account as `older`, from a later login or password.
pub(crate) fn supersedes(newer: &[u8], older: &[u8]) -> bool {
    let tokens = Token::unverified(newer).zip(Token::unverified(older));
    tokens.is_some_and(|(newer, older)| newer.supersedes(&older))
}

/// The file of a nick in that folder. Nicks that differ in the case of letters are one nick and
/// have one file, named in lower case; one that was made under another spelling is found still.
fn find_in(folder: &Path, nick: &str) -> PathBuf {
    let name = file_name(&nick.to_lowercase());
    let (file, as_spelt) = (folder.join(&name), folder.join(file_name(nick)));
    if as_spelt.exists() || file.exists() {
        return if as_spelt.exists() { as_spelt } else { file };
    }
    let found = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let same = |other: &String| other.to_lowercase() == name.to_lowercase();
    let mut spelt = found.filter_map(|entry| entry.file_name().into_string().ok()).filter(same);
    spelt.next().map_or(file, |spelt| folder.join(spelt))
}

/// A file name of its own for each name: whatever would leave the folder, and the mark that says
/// so, stand as their numbers.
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

/// The nick of somebody without any name.
const GUEST: &str = "guest";

/// The nick of a user who gave none: as [`known_nick`], else `guest`.
pub fn default_nick() -> String {
    known_nick().unwrap_or_else(|| GUEST.into())
}

/// `$CHATTY_NICK`, else the login name, made to fit; `None` if this user has no name here.
pub fn known_nick() -> Option<String> {
    nick_of_environment().or_else(nick_of_user)
}

/// The nick of a user who gave none, in that cluster. If no variable names him and he has an account as a guest there,
/// he goes on as that guest until he has one under his login name.
pub(crate) fn nick_in(cluster: &Cluster) -> String {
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

/// Services, containers and `env -i` have no variables, and a login name all the same.
fn nick_of_user() -> Option<String> {
    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).ok()??;
    fit_nick(&user.name)
}

/// The nearest nick that is allowed, if anything of it is.
fn fit_nick(name: &str) -> Option<String> {
    let replaced = name.trim().chars().map(|c| match c {
        '~' => '-',
        c if c.is_whitespace() || c.is_control() => '_',
        c => c,
    });
    let name: String = replaced.take(chatty_core::session::NICK_CHARS_MAX).collect();
    let name = name.trim_start_matches(['#', '@', '/', '-']);
    chatty_core::session::check_nick(name).ok().map(|()| name.to_owned())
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
    async fn an_account_is_found_again_and_nobody_else_reads_it() {
        let file = file("again");
        let patience = Duration::from_secs(1);
        let Found::None(minting) = file.find(patience).await.unwrap() else { panic!() };
        let kept = Kept::new(AccountId::new(5), &[0, 1, 254, 255]);
        file.save(&kept).unwrap();
        drop(minting);
        let Found::Account(found) = file.find(patience).await.unwrap() else { panic!() };
        assert_eq!((&found, found.token()), (&kept, vec![0, 1, 254, 255]));
        assert_eq!(file.path().metadata().unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[tokio::test]
    async fn the_second_to_find_none_waits_and_gets_the_account_of_the_first() {
        let file = file("second");
        let Found::None(minting) = file.find(Duration::ZERO).await.unwrap() else { panic!() };
        let busy = file.find(Duration::from_millis(30)).await;
        assert!(matches!(busy, Err(IdentityError::Busy { .. })), "{busy:?}");
        let waiting = tokio::spawn({
            let file = file.clone();
            async move { file.find(Duration::from_secs(5)).await }
        });
        tokio::task::yield_now().await;
        file.save(&Kept::new(AccountId::new(5), b"first")).unwrap();
        drop(minting);
        let Ok(Found::Account(kept)) = waiting.await.unwrap() else { panic!() };
        assert_eq!(kept.account, AccountId::new(5));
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
    fn login_names_are_made_to_fit() {
        assert_eq!(fit_nick("ann lee").as_deref(), Some("ann_lee"));
        assert_eq!(fit_nick("-x~y").as_deref(), Some("x-y"));
        assert_eq!(fit_nick("#@"), None);
        assert_eq!(fit_nick(&"x".repeat(80)), Some("x".repeat(32)));
    }
}
