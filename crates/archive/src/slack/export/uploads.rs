//! Finds the files and photos that tools such as slackdump add to an export.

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

    /// Tools change the characters of a name that a disk may not allow, so the name and the channel's
    /// folder only choose among several copies.
    pub(super) fn file(&self, id: &str, name: &str, folder: &str) -> Option<String> {
        let rank = |path: &&String| (!path.ends_with(name), !path.starts_with(folder), path.len());
        self.files.get(id)?.iter().min_by_key(rank).cloned()
    }

    pub(super) fn photo(&self, user: &str) -> Option<String> {
        self.photos.get(user).cloned()
    }
}

/// The ID in a path such as `__uploads/F1/plan.txt` or `general/attachments/F1-plan.txt`.
pub(super) fn file_id(path: &str) -> Option<&str> {
    let is_id = |id: &&str| {
        id.starts_with('F')
            && id.len() > 1
            && id.bytes().all(|b| b.is_ascii_uppercase() || b.is_ascii_digit())
    };
    let mut parts = path.rsplit('/');
    let name = parts.next()?;
    let folder = parts.next()?;
    let own_folder = parts.next().and(Some(folder)).filter(is_id);
    own_folder.or_else(|| name.split(['-', '_', '.']).next().filter(is_id))
}
