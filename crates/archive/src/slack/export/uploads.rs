//! Finds the files and photos that tools such as slackdump add to a Slack export.

use std::collections::BTreeMap;

use crate::read::source::{Source, is_metadata};

/// Paths in the export, by the ID of their file or user.
#[derive(Default)]
pub(super) struct Uploads {
    files: BTreeMap<String, Vec<String>>,
    photos: BTreeMap<String, String>,
}

impl Uploads {
    pub(super) fn new(source: &Source) -> Self {
        let mut uploads = Self::default();
        for path in source.names().filter(|path| !is_metadata(path)) {
            if let [_, user, "__avatars", ..] = path.rsplit('/').collect::<Vec<_>>()[..] {
                uploads.photos.insert(user.to_owned(), path.to_owned());
            } else if let Some(id) = file_id(path) {
                uploads.files.entry(id.to_owned()).or_default().push(path.to_owned());
            }
        }
        uploads
    }

    /// The path of the file with this ID. Tools replace the characters that a disk may not allow in
    /// a name, so `name` and the channel's `folder` only serve to choose among several copies.
    pub(super) fn file(&self, id: &str, name: &str, folder: &str) -> Option<String> {
        // Prefer the right name, then the right folder, then the shortest path.
        let rank = |path: &&String| (!path.ends_with(name), !path.starts_with(folder), path.len());
        self.files.get(id)?.iter().min_by_key(rank).cloned()
    }

    pub(super) fn photo(&self, user: &str) -> Option<String> {
        self.photos.get(user).cloned()
    }
}

/// The ID in a path such as `__uploads/F1/plan.txt` or `general/attachments/F1-plan.txt`.
pub(super) fn file_id(path: &str) -> Option<&str> {
    let mut parts = path.rsplit('/');
    let name = parts.next()?;
    let folder = parts.next()?;

    // A top-level folder is not taken for a file's own, whatever its name.
    let is_nested = parts.next().is_some();
    if is_nested && is_file_id(folder) {
        return Some(folder);
    }
    name.split(['-', '_', '.']).next().filter(|prefix| is_file_id(prefix))
}

fn is_file_id(id: &str) -> bool {
    id.starts_with('F')
        && id.len() > 1
        && id.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}
