//! Stores the roster, and this server's vote on the next roster, in the server's data folder.
//!
//! They are outside the database, because a repair discards the database, and no other server could
//! restore a vote. There are two copies, the files `roster.1` and `roster.2`, so that one may be
//! damaged. The first is always replaced first, so it is never older than the second. Each file has
//! a line of JSON, and then a line with the BLAKE3 hash of that JSON as a checksum.

use std::fs;
use std::io::{Error, ErrorKind};
use std::path::{Path, PathBuf};

use chatty_core::types::roster::StoredRoster;

use crate::system::files::{self, FileError, Readable};

/// The paths of both copies in the data folder `data`, in the order in which they are written.
pub fn paths(data: &Path) -> [PathBuf; 2] {
    ["roster.1", "roster.2"].map(|name| data.join(name))
}

/// Reads the newest intact copy, or returns `None` if there are no copies.
///
/// # Errors
/// There are copies, but none can be read.
pub fn read(data: &Path) -> Result<Option<StoredRoster>, FileError> {
    let mut last_error = None;
    for path in paths(data) {
        match fs::read(&path).and_then(|bytes| decode(&bytes)) {
            Ok(state) => return Ok(Some(state)),
            // A missing copy is not an error.
            Err(error)
                if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {}
            Err(error) => {
                let with_context = FileError::new(&path, "reading");
                last_error = Some(with_context(error));
            }
        }
    }

    match last_error {
        Some(error) => Err(error),
        None => Ok(None),
    }
}

/// Durably writes the roster and the vote to both copies. A copy that is up to date is left alone.
///
/// # Errors
/// Any I/O error.
#[doc(hidden)]
pub fn write(data: &Path, state: &StoredRoster) -> Result<(), FileError> {
    // Serializing to JSON fails only for map keys that are not strings, and `state` has none.
    let json = serde_json::to_string(state).unwrap_or_default();
    let text = format!("{json}\n{}\n", blake3::hash(json.as_bytes()));
    for path in paths(data) {
        let is_up_to_date = fs::read(&path).is_ok_and(|stored| stored == text.as_bytes());
        if !is_up_to_date {
            files::write(&path, &text, Readable::ByOwner)?;
        }
    }

    // Sync even if nothing was written. An earlier attempt may have failed after it renamed a new
    // copy into place, but before it synced the folder.
    files::sync_folder(data).map_err(FileError::new(data, "syncing"))
}

/// Decodes the contents of one copy. Fails unless the checksum matches and the JSON parses.
fn decode(bytes: &[u8]) -> Result<StoredRoster, Error> {
    let mut lines = std::str::from_utf8(bytes).unwrap_or_default().lines();
    let json = lines.next().unwrap_or_default();
    let checksum = lines.next();
    let is_intact = checksum == Some(blake3::hash(json.as_bytes()).to_hex().as_str());
    match serde_json::from_str(json) {
        Ok(state) if is_intact => Ok(state),
        _ => {
            let reason =
                "the server list is damaged; add this server again with `chatty-server join`";
            Err(Error::new(ErrorKind::InvalidData, reason))
        }
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::{ServerId, ServerName};
    use chatty_core::types::roster::{Address, ClusterView, Member, Roster, RosterKey, Stage};
    use tempfile::TempDir;

    use super::*;

    /// The state of a cluster with one server, which has moved to `addr`.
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

        // The loop has left the second copy damaged. Now damage the first too.
        damage(&paths(dir.path())[0]);
        assert!(read(dir.path()).unwrap_err().to_string().contains("chatty-server join"));
    }
}
