//! Restores a backup as the data of a new server. The server needs a new identity, so that the
//! others count only what it has from now on. Under its old identity they would rely on events that
//! the old disk had and the backup lacks.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;

use chatty_core::id::ClusterId;
use chatty_core::store::{Batch, NameHolder, Store};
use chatty_runtime::files::folder::{self, FileFolder};
use chatty_runtime::store::{FjallStore, roster_file};
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError};

use super::format::FilePart;
use super::format::{Content, Summary, scan, verify};
use super::{BackupError, attachments};
use crate::check::CheckError;
use crate::config::Config;
use crate::data_dir::{self, DataDir};
use crate::identity::credentials;
use crate::init;

/// The name of the database's folder while it is being written.
const UNFINISHED: &str = "db.new";
/// The data folder's identity file.
const IDENTITY: &str = "identity.toml";
/// The high-water mark beside the database.
const HIGH_WATER_MARK: &str = "db.high";

/// Restores a backup into a new server's empty data folder. The server's certificate was either
/// issued for it already, or is issued here by the authority in the cluster's folder. The whole
/// backup is verified before anything is changed.
///
/// # Errors
/// See [`BackupError`]. If writing fails, the next restore starts over.
pub fn restore(
    config: &Config,
    from: &Path,
    cluster_dir: Option<&Path>,
) -> Result<Summary, BackupError> {
    if roster_file::paths(&config.data).iter().any(|file| file.exists()) {
        return Err(BackupError::HasRoster { name: config.name.clone() });
    }

    let summary = verify_file(from)?;
    data_dir::check_free(&config.data).map_err(CheckError::from)?;
    check_empty(&config.data)?;
    if let Some(dir) = cluster_dir {
        issue_identity(config, dir, &summary)?;
    }

    let identity = credentials::load(config).map_err(CheckError::from)?.identity;
    check_cluster(&summary, identity.cluster)?;
    if summary.servers.contains(&identity.server) {
        return Err(BackupError::IdentityNotNew { server: identity.server, slot: identity.slot });
    }

    // An interrupted restore may have left this, for another identity.
    let leftover = config.data.join(IDENTITY);
    files::remove(&leftover).map_err(FileError::new(&leftover, "removing"))?;
    let data = DataDir::open(&config.data, &identity).map_err(CheckError::from)?;
    let opened = fs::File::open(from).map_err(FileError::new(from, "opening"))?;
    let restored = write_database(&config.data, from, opened, &summary, Vec::new());
    drop(data);
    restored
}

/// Has the authority in the cluster's folder `dir` issue a new certificate for this server, and
/// checks that the server's configuration points to that certificate.
fn issue_identity(config: &Config, dir: &Path, summary: &Summary) -> Result<(), BackupError> {
    let cluster = init::cluster_id(dir)?;
    check_cluster(summary, cluster)?;
    check_folder(config, dir, cluster)?;

    let issued = init::reissue(dir, config.name.as_str())?;
    let held = credentials::load(config).map_err(CheckError::from)?;
    if held.identity != issued {
        return Err(BackupError::CertificateElsewhere {
            issued: init::Layout::of(dir).server(&config.name).cert(),
            wanted: config.certificate.clone(),
        });
    }
    Ok(())
}

/// Verifies a backup that is going to be restored, and therefore read again.
fn verify_file(from: &Path) -> Result<Summary, BackupError> {
    let is_unsuitable = match fs::metadata(from) {
        Ok(found) => !found.is_file(),
        // `-` means standard input. For any other path, `verify` reports the error.
        Err(_) => from == Path::new("-"),
    };
    if is_unsuitable {
        return Err(BackupError::NotAFile { file: from.to_owned() });
    }
    verify(from)
}

/// Creates the database and the attachments of a locked data folder from a verified backup.
/// Attachments that the backup lacks are taken from the backups in `others`.
///
/// # Errors
/// See [`BackupError`].
#[doc(hidden)]
pub fn write_database(
    data: &Path,
    from: &Path,
    opened: fs::File,
    summary: &Summary,
    others: Vec<fs::File>,
) -> Result<Summary, BackupError> {
    let broken = |source| BackupError::Store { data: data.to_owned(), source };
    let mark = data.join(HIGH_WATER_MARK);
    files::remove(&mark).map_err(FileError::new(&mark, "removing"))?;

    // Build the database under a temporary name, so that it appears atomically and last.
    let new = data.join(UNFINISHED);
    files::remove_folder(&new).map_err(FileError::new(&new, "removing"))?;

    let mut store = as_owner_of(&new, || FjallStore::open(&new)).map_err(broken)?;
    let server_names = summary.holders.iter().map(|(server_name, server, generation)| NameHolder {
        slot: server_name.clone(),
        server: *server,
        generation: *generation,
        minor: None,
    });
    let holders = Batch { slots: server_names.collect(), ..Batch::default() };
    store.commit(&holders).map_err(broken)?;

    let folder = FileFolder::in_data_folder(data);
    let write = |part: &FilePart<'_>| {
        attachments::restore(&folder, part).map_err(|error| {
            BackupError::from(FileError::new(&data.join(folder::NAME), "writing")(error))
        })
    };

    let mut missing = BTreeMap::new();
    let mut restored = scan(from, opened, |content| match content {
        Content::Events(entries) => {
            store.commit(&Batch { entries, ..Batch::default() }).map(drop).map_err(broken)
        }
        Content::FilePart(part) => write(&part),
        Content::MissingFile(message, attachment) => {
            missing.insert(message, attachment);
            Ok(())
        }
    })?;

    for other in others {
        if missing.is_empty() {
            break;
        }

        // Ignore the scan's own error. Each part is verified by itself, so a damaged backup still
        // gives what precedes the damage.
        let mut written = Ok(());
        _ = scan(from, other, |content| {
            if let Content::FilePart(part) = content
                && written.is_ok()
                && missing.get(part.message).is_some_and(|wanted| **wanted == *part.attachment)
            {
                written = write(&part);
                if part.is_last() {
                    missing.remove(part.message);
                    restored.files += 1;
                    restored.missing_files -= 1;
                }
            }
            Ok(())
        });
        written?;
    }

    drop(store);
    fs::rename(&new, data_dir::database(data)).map_err(FileError::new(&new, "renaming"))?;
    files::sync_folder(data).map_err(FileError::new(data, "writing"))?;
    Ok(restored)
}

/// Checks everything that [`write_database`] wrote, by taking a backup of it and discarding that.
/// Returns that backup's summary, and the number of messages.
///
/// # Errors
/// See [`BackupError`].
#[doc(hidden)]
pub fn read_back(data: &Path, restored: &Summary) -> Result<(Summary, u64), BackupError> {
    let broken = |source| BackupError::Store { data: data.to_owned(), source };
    let mut store =
        chatty_runtime::store::open_to_read(&data_dir::database(data)).map_err(broken)?;
    let loaded = store.load().map_err(broken)?;
    let messages = loaded.sums.iter().map(|(_, sum)| sum.messages).sum();
    let held = super::DiskSnapshot {
        vector: Arc::new(loaded.logs.iter().map(|log| (log.log, log.upto)).collect()),
        holders: loaded.slots,
    };

    let folder = FileFolder::in_data_folder(data);
    let summary = super::Destination::open(Path::new("/dev/null"))?.save(|to| {
        super::produce(
            &store.reader(),
            &folder,
            restored.source.clone(),
            Default::default(),
            &held,
            |bytes| to.write_all(&bytes).is_ok(),
        );
        Ok(())
    })?;
    Ok((summary, messages))
}

fn check_cluster(summary: &Summary, certificate: ClusterId) -> Result<(), BackupError> {
    let backup = summary.source.cluster;
    if backup == certificate {
        Ok(())
    } else {
        Err(BackupError::OtherCluster { backup, certificate })
    }
}

/// Checks, as far as possible, that this server belongs to the folder's cluster, because one of
/// that cluster's certificates is about to be replaced.
fn check_folder(config: &Config, dir: &Path, cluster: ClusterId) -> Result<(), BackupError> {
    let Ok(pem) = files::read(&config.certificate) else { return Ok(()) };
    let Ok((identity, _)) = credentials::identity_of(&pem) else { return Ok(()) };
    if identity.cluster == cluster {
        return Ok(());
    }

    Err(BackupError::OtherFolder {
        file: config.certificate.clone(),
        of: identity.cluster,
        dir: dir.to_owned(),
        cluster,
    })
}

/// Checks that the folder has no data. Leftovers of an interrupted restore or of a server that
/// never ran are ignored.
fn check_empty(data: &Path) -> Result<(), BackupError> {
    let entries = match fs::read_dir(data) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(FileError::new(data, "reading")(error).into()),
    };

    for entry in entries {
        let name = entry.map_err(FileError::new(data, "reading"))?.file_name();
        let name = name.to_string_lossy();

        // The identity file does not imply data: an interrupted restore leaves only that.
        let harmless = [
            "lock",
            "control.sock",
            "control.sock.new",
            IDENTITY,
            "identity.toml.new",
            HIGH_WATER_MARK,
            UNFINISHED,
            folder::NAME,
            // mkfs creates this on a dedicated volume.
            "lost+found",
        ];

        if !harmless.contains(&name.as_ref()) {
            return Err(BackupError::NotEmpty { data: data.to_owned(), what: name.into_owned() });
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    #[test]
    fn only_a_folder_with_a_database_counts_as_not_empty() {
        let data = TempDir::new().unwrap();
        fs::create_dir(data.path().join("lost+found")).unwrap();
        check_empty(data.path()).unwrap();
        fs::create_dir(data.path().join("db")).unwrap();
        let error = check_empty(data.path()).unwrap_err();
        assert!(error.to_string().contains("is not empty (db)"), "{error}");
    }
}
