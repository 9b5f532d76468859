//! Finds the attachments, photos and emoji images that an export's records refer to.
//!
//! Slack's exports often have only a URL for a file. The import can download such files to a folder
//! called the *download cache*, and they then count as part of the export. The [`Source`], which
//! lists the export's files, lists them under [`CACHE_PREFIX`].
//!
//! A file that is in neither the export nor the cache is *missing*. If it has a URL, it is added to
//! [`Catalog::downloads`].

use std::collections::BTreeMap;

use super::Catalog;
use super::source::{CACHE_PREFIX, Source};
use crate::record::Message;

/// A file that the export only links to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Download {
    /// The file's URL, which may contain a token.
    pub url: String,
    /// What to call the file in a report.
    pub name: String,
    /// The file's size in bytes, if the export says.
    pub size: Option<u64>,
}

/// A file that is in the export or in the download cache.
struct FoundFile {
    /// The path by which the [`Source`] lists the file.
    path: String,
    size: u64,
}

/// The name that the download of a URL has in the cache. The URL's query is ignored, because each
/// export has another token there.
pub(super) fn cache_name(url: &str) -> String {
    let without_query = url.split('?').next().unwrap_or_default();
    blake3::hash(without_query.as_bytes()).to_hex().to_string()
}

/// Looks for a file at `path` in the export, and then for the download of `url` in the cache.
fn find(source: &Source, path: Option<&str>, url: Option<&str>) -> Option<FoundFile> {
    if let Some(path) = path
        && let Some(size) = source.size(path)
    {
        return Some(FoundFile { path: path.to_owned(), size });
    }

    let cache_path = format!("{CACHE_PREFIX}{}", cache_name(url?));
    let size = source.size(&cache_path)?;
    Some(FoundFile { path: cache_path, size })
}

/// Gives each of [`Message::files`] its path and size, or no path if it is missing.
/// [`Message::file`] is left as it is: only chatty's own format sets it, with a path and a size.
pub(super) fn locate_attachments(source: &Source, message: &mut Message) {
    // The report lists the files that nothing refers to, so mark those that this message names.
    for file in message.file.iter().chain(&message.files) {
        for path in file.path.iter().chain(&file.thumbnail) {
            source.mark_used(path);
        }
    }

    for file in &mut message.files {
        match find(source, file.path.as_deref(), file.url.as_deref()) {
            Some(found) => {
                file.path = Some(found.path);
                file.size = found.size;
            }
            None => file.path = None,
        }
    }
}

/// Adds a missing file to `downloads`, if it has a URL.
pub(super) fn add_download(
    downloads: &mut BTreeMap<String, Download>,
    url: Option<&str>,
    name: &str,
    size: Option<u64>,
) {
    if let Some(url) = url {
        downloads.insert(cache_name(url), Download { url: url.into(), name: name.into(), size });
    }
}

/// Sets the paths of the catalog's photos and custom emoji. Those that are missing are removed,
/// reported in the catalog's notes, and added to its downloads.
pub(super) fn locate_images(source: &Source, catalog: &mut Catalog) {
    let Catalog { users, emoji, downloads, notes, .. } = catalog;

    for user in users.values_mut().filter(|user| user.photo.is_some() || user.photo_url.is_some()) {
        let url = user.photo_url.as_deref();
        user.photo = find(source, user.photo.as_deref(), url).map(|found| found.path);
        if user.photo.is_none() {
            notes.add("photo left out, because the export lacks it", || user.name.clone());
            add_download(downloads, url, &format!("the photo of {}", user.name), None);
        }
    }

    emoji.retain(|name, emoji| {
        let Some(found) = find(source, Some(&emoji.path), emoji.url.as_deref()) else {
            notes.add("custom emoji left out, because the export lacks its image", || name.clone());
            add_download(downloads, emoji.url.as_deref(), &format!(":{name}:"), None);
            return false;
        };
        emoji.path = found.path;
        true
    });
}
