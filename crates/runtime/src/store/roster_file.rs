//! The roster and this server's vote, in the data folder's files `roster.1` and `roster.2`.
//!
//! They are outside the database, because a repair discards the database, and no other server could
//! restore a vote. Each file is a line of JSON and a line with its checksum. The first is always
//! replaced first, so it is never older than the second.

use std::fs;
use std::io::{Error, ErrorKind};
use std::path::{Path, PathBuf};

use chatty_core::types::roster::StoredRoster;

use crate::system::files::{self, FileError, Readable};

/// The paths of both copies.
pub fn paths(data: &Path) -> [PathBuf; 2] {
    ["roster.1", "roster.2"].map(|name| data.join(name))
}

/// Reads the newest intact copy, or returns `None` if there are no copies.
///
/// # Errors
/// There are copies, but none can be read.
pub fn read(data: &Path) -> Result<Option<StoredRoster>, FileError> {
    let mut failure = None;
    for path in paths(data) {
        match fs::read(&path).and_then(|bytes| decode(&bytes)) {
            Ok(state) => return Ok(Some(state)),
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
            Err(error) => failure = Some(FileError::new(&path, "reading")(error)),
        }
    }
    failure.map_or(Ok(None), Err)
}

/// Makes both copies hold this state durably.
///
/// # Errors
/// Any I/O error.
#[doc(hidden)]
pub fn write(data: &Path, state: &StoredRoster) -> Result<(), FileError> {
    // All its map keys are strings, so this cannot fail.
    let json = serde_json::to_string(state).unwrap_or_default();
    let text = format!("{json}\n{}\n", blake3::hash(json.as_bytes()));
    for path in paths(data) {
        if !fs::read(&path).is_ok_and(|old| old == text.as_bytes()) {
            files::write(&path, &text, Readable::ByOwner)?;
        }
    }

    // An earlier attempt may have failed between renaming a copy and syncing the folder.
    files::sync_folder(data).map_err(FileError::new(data, "syncing"))
}

fn decode(bytes: &[u8]) -> Result<StoredRoster, Error> {
    let mut lines = std::str::from_utf8(bytes).unwrap_or_default().lines();
    let json = lines.next().unwrap_or_default();
    let checksum = lines.next();
    let is_intact = checksum == Some(blake3::hash(json.as_bytes()).to_hex().as_str());
    serde_json::from_str(json).ok().filter(|_| is_intact).ok_or_else(|| {
        let reason = "the server list is damaged; add this server again with `chatty-server join`";
        Error::new(ErrorKind::InvalidData, reason)
    })
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{ServerId, ServerName};
    use chatty_core::types::roster::{Address, ClusterView, Member, Roster, RosterKey, Stage};
    use tempfile::TempDir;

    use super::*;

    /// The state of a cluster of one, which has moved to `addr`.
    fn state(addr: &str) -> StoredRoster {
        let name = ServerName::new("s1").unwrap();
        let disk = ServerId::new(5);
        let first_address = "old:1".into();
        let member = Member { name, generation: 0, disk, stage: Stage::Full, first_address };
        let mut view = ClusterView::of(Roster::first(vec![member], None));
        view.addresses.insert(disk, Address { version: 1, addr: addr.into() });
        StoredRoster::new(RosterKey::derive(b"key"), view)
    }

    #[test]
    fn a_file_from_when_the_format_was_introduced_is_read() {
        let stored =
            decode(include_bytes!("../../../../tests/compatibility/recordings/roster.txt"))
                .unwrap();
        let roster = &stored.view.roster;
        assert_eq!((roster.id.number, roster.link_uses.len()), (6, 1));
        assert_eq!(stored.view.servers()[0].addr, "127.0.0.1:27400");
        assert_eq!(roster.public_name.as_deref(), Some("chat.example.org"));
    }

    #[test]
    fn one_intact_copy_is_enough_and_none_is_an_error() {
        let dir = TempDir::new().unwrap();
        assert_eq!(read(dir.path()).unwrap(), None);
        let damage = |path: &Path| {
            fs::write(path, fs::read_to_string(path).unwrap().replace("new:1", "new:2")).unwrap();
        };
        for damaged in paths(dir.path()) {
            write(dir.path(), &state("new:1")).unwrap();
            damage(&damaged);
            assert_eq!(read(dir.path()).unwrap(), Some(state("new:1")));
        }
        damage(&paths(dir.path())[0]);
        assert!(read(dir.path()).unwrap_err().to_string().contains("chatty-server join"));
    }
}
