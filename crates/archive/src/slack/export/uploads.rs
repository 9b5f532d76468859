//! Finds the files and photos that tools such as slackdump add to a Slack export. Slack's own
//! export only links to them.
//!
//! A file is recognized by its Slack ID, such as `F1`, and a photo by its user's ID:
//!
//! ```text
//! __uploads/F1/plan.txt              a file in a folder that is named after its ID
//! general/attachments/F1-plan.txt    a file whose name starts with its ID
//! __avatars/U1/me.png                a user's photo
//! ```

use std::collections::BTreeMap;

use crate::read::source::{Source, is_metadata};

/// An index of the shared files and the photos in an export.
#[derive(Default)]
pub(super) struct Uploads {
    /// The paths of all copies of each file, by the file's ID.
    files: BTreeMap<String, Vec<String>>,
    /// The path of each photo, by its user's ID.
    photos: BTreeMap<String, String>,
}

impl Uploads {
    /// Indexes all paths in the export, apart from metadata such as `.DS_Store`.
    pub(super) fn new(source: &Source) -> Self {
        let mut uploads = Self::default();
        for path in source.names().filter(|path| !is_metadata(path)) {
            let parts: Vec<&str> = path.split('/').collect();
            if let [.., "__avatars", user, _file_name] = parts[..] {
                uploads.photos.insert(user.to_owned(), path.to_owned());
            } else if let Some(id) = file_id(path) {
                uploads.files.entry(id.to_owned()).or_default().push(path.to_owned());
            }
        }
        uploads
    }

    /// The path of the file with this ID, if the export has it.
    ///
    /// The file's `name` and its channel's `folder` only serve to choose among several copies. They
    /// need not match, because tools replace the characters that a disk may not allow in a name.
    pub(super) fn file_path(&self, id: &str, name: &str, folder: &str) -> Option<String> {
        // Prefer the right name, then the right folder, then the shortest path. `false` sorts
        // first.
        let best_copy = self.files.get(id)?.iter().min_by_key(|path| {
            let has_other_name = !path.ends_with(name);
            let is_in_other_folder = !path.starts_with(folder);
            (has_other_name, is_in_other_folder, path.len())
        });
        best_copy.cloned()
    }

    /// The path of the photo of the user with this ID, if the export has it.
    pub(super) fn photo_path(&self, user: &str) -> Option<String> {
        self.photos.get(user).cloned()
    }
}

/// The file ID in a path such as `__uploads/F1/plan.txt` or `general/attachments/F1-plan.txt`.
/// `None` if the path is not that of a shared file.
pub(super) fn file_id(path: &str) -> Option<&str> {
    let mut parts = path.rsplit('/');
    let name = parts.next()?;
    let folder = parts.next()?;

    // Channels have top-level folders, so the name of such a folder never counts as a file's ID.
    let is_nested = parts.next().is_some();
    if is_nested && is_file_id(folder) {
        return Some(folder);
    }
    name.split(['-', '_', '.']).next().filter(|prefix| is_file_id(prefix))
}

/// Whether a text has the form of Slack's file IDs: an `F`, and then capital letters or digits.
fn is_file_id(id: &str) -> bool {
    id.starts_with('F')
        && id.len() > 1
        && id.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}
