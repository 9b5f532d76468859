//! Chooses and verifies the backup for `chatty-server recover --from`, which names a file, a folder
//! of backups, or standard input.
//!
//! Other backups in the same folder can supply files that the chosen one lacks. Every restore or
//! replacement of the keys starts a new "history". If a folder has backups of diverging histories,
//! the operator has to choose one.

use std::fs::File;
use std::io::{self, BufReader, IsTerminal as _, Seek as _};
use std::path::{Path, PathBuf};

use chatty_core::types::strings::calendar::utc_minute;
use chatty_runtime::system::files::FileError;
use chatty_services::backup::folder::{FoundBackup, backups_in, histories};
use chatty_services::backup::{self, Summary};
use chatty_services::system::console::print_err;

use super::{Outcome, prompt};

/// How many other backups are searched for missing files.
const OTHERS_MAX: usize = 500;

/// A verified backup. Its files are kept open, because the data is written as the service's user,
/// who may not be able to open them.
pub(super) struct ChosenBackup {
    pub(super) summary: Summary,
    /// Whether it was chosen among the backups of several servers.
    pub(super) is_from_shared_folder: bool,
    path: PathBuf,
    file: File,
    /// The chat's other backups in the same folder.
    neighbours: Vec<FoundBackup>,
    /// The neighbours that are searched for missing files.
    supplements: Vec<File>,
}

impl ChosenBackup {
    /// Reads the backup `from`, or the best intact one if that is a folder. A backup that arrives
    /// as a stream is copied into the folder `scratch`.
    pub(super) fn find(from: &Path, is_for_site: bool, scratch: &Path) -> Outcome<Self> {
        if !from.is_dir() {
            return Self::read(from, scratch);
        }

        let found = candidates(from, is_for_site)?;
        for backup in choose_history(&found)? {
            match Self::read(&backup.file, scratch) {
                Ok(chosen) => {
                    print_err(format!(
                        "Using {}, from {}.",
                        backup.file.display(),
                        utc_minute(backup.taken_ms)
                    ));
                    let is_from_shared_folder =
                        found.iter().any(|other| other.source.slot != backup.source.slot);
                    return Ok(Self { is_from_shared_folder, ..chosen });
                }
                Err(error) => print_err(format!("warning: {error}")),
            }
        }

        let advice =
            if found.is_empty() { "" } else { " of the latest history; name an older file" };
        Err(format!("{} has no intact backup{advice}", from.display()).into())
    }

    fn read(path: &Path, scratch: &Path) -> Outcome<Self> {
        let mut file = open(path, scratch).map_err(FileError::new(path, "reading"))?;
        let summary = backup::verify_from(path, BufReader::new(&file))?;
        file.rewind()?;
        let mut neighbours =
            if path.is_file() { backups_in(&path.with_file_name(".")) } else { Vec::new() };
        neighbours.retain(|other| {
            other.source.cluster == summary.source.cluster
                && other.file.file_name() != path.file_name()
        });

        let needed = if summary.missing_files > 0 { OTHERS_MAX } else { 0 };
        let supplements =
            neighbours.iter().take(needed).flat_map(|other| File::open(&other.file)).collect();
        Ok(Self {
            summary,
            is_from_shared_folder: false,
            path: path.to_owned(),
            file,
            neighbours,
            supplements,
        })
    }

    /// Refuses keys that another backup shows to have been replaced.
    pub(super) fn check_keys_are_current(&self) -> Outcome {
        let Some(setup) = self.summary.setup.as_ref().filter(|setup| setup.keys.is_some()) else {
            return Ok(());
        };

        for other in &self.neighbours {
            let later_recoveries = other.lineage.since(&setup.lineage);
            if let Some(recovery) = later_recoveries.iter().find(|recovery| recovery.has_new_keys) {
                return Err(format!(
                    "the keys in this backup were replaced on {}, as {} shows; use a newer backup, \
                     or restore the main site with --new-keys. If that was only practice, move its \
                     backups away",
                    utc_minute(recovery.at_ms),
                    other.file.file_name().unwrap_or_default().display()
                )
                .into());
            }
        }
        Ok(())
    }

    /// How many files no server had completely when the backup was taken, if it records that.
    pub(super) fn unavailable_files(&self) -> Option<u64> {
        Some(self.summary.setup.as_ref()?.coverage?.unavailable_files)
    }

    /// Writes the database and the files.
    pub(super) fn restore(self, data: &Path) -> Outcome<Summary> {
        let restored =
            backup::write_database(data, &self.path, self.file, &self.summary, self.supplements)?;
        if restored.files > self.summary.files {
            print_err(format!(
                "Files taken from other backups: {}.",
                restored.files - self.summary.files
            ));
        }

        if restored.missing_files > 0 {
            print_err(format!(
                "warning: files that are still missing: {} of {}. They may be unfinished uploads, or in another server's backup.",
                restored.missing_files,
                restored.files + restored.missing_files
            ));
        }
        Ok(restored)
    }
}

/// Lists the folder's backups of a remote site if `is_for_site`, and otherwise of the main site.
fn candidates(folder: &Path, is_for_site: bool) -> Outcome<Vec<FoundBackup>> {
    let name = folder.display();

    // `backups_in` would treat an unreadable folder as empty.
    std::fs::read_dir(folder).map_err(FileError::new(folder, "reading"))?;
    let mut found = backups_in(folder);
    if found.windows(2).any(|pair| pair[0].source.cluster != pair[1].source.cluster) {
        return Err(format!(
            "{name} has backups of several clusters; name one file, such as the newest: {}",
            found[0].file.display()
        )
        .into());
    }

    let has_any = !found.is_empty();
    found.retain(|backup| backup.site.is_some() == is_for_site);
    if found.windows(2).any(|pair| pair[0].site != pair[1].site) {
        return Err(format!("{name} has backups of several sites; name one file").into());
    }

    if has_any && found.is_empty() {
        let what = if is_for_site {
            "a site; leave out --site to restore the main site"
        } else {
            "the main site; add --site to restore a site, or name a file"
        };
        return Err(format!("{name} has no backup of {what}").into());
    }
    Ok(found)
}

/// Returns the backups of one history, the best first. Asks the operator if there are several
/// histories.
fn choose_history(found: &[FoundBackup]) -> Outcome<Vec<&FoundBackup>> {
    let mut histories = histories(found);
    if histories.len() <= 1 {
        return Ok(histories.pop().unwrap_or_default());
    }

    let mut list = "the folder has diverging histories:".to_owned();
    for (number, best) in (1..).zip(histories.iter().filter_map(|history| history.first())) {
        let origin = match best.lineage.history() {
            Some(recovery) => {
                let what = if recovery.has_new_keys { "got new keys" } else { "restored" };
                format!("{what} on {}", utc_minute(recovery.at_ms))
            }
            None => "the original".to_owned(),
        };
        list += &format!(
            "\n  {number}. {origin}, last saved on {}: {}",
            utc_minute(best.taken_ms),
            best.file.display()
        );
    }

    if !io::stdin().is_terminal() {
        return Err(format!("{list}\nName one of these files with --from").into());
    }

    let answer = prompt(&format!("{list}\nType the number of the one to restore:"))?;
    let chosen = (1..).zip(histories).find(|(number, _)| answer.parse() == Ok(*number));
    let (_, history) = chosen.ok_or("that is none of the numbers; nothing was changed")?;
    Ok(history)
}

/// Opens a backup. It is read twice, so a stream is first copied to a nameless file in `scratch`.
fn open(from: &Path, scratch: &Path) -> io::Result<File> {
    let mut stream: Box<dyn io::Read> = if from == Path::new("-") {
        Box::new(io::stdin())
    } else if from.is_file() {
        return File::open(from);
    } else {
        Box::new(File::open(from)?)
    };

    let mut copy = tempfile::tempfile_in(scratch)?;
    if io::copy(&mut stream, &mut copy)? == 0 {
        return Err(io::Error::other("the input is empty; check the program that should write it"));
    }
    copy.rewind()?;
    Ok(copy)
}
