//! Finds the attachments, photos and emoji images that an export's records refer to. Each is in the
//! export itself or in the download cache, a folder of the files that the export only links to.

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

/// The name of an address's file in the cache. The query is ignored, because each export has
/// another token there.
pub(super) fn cache_name(url: &str) -> String {
    let without_query = url.split('?').next().unwrap_or_default();
    blake3::hash(without_query.as_bytes()).to_hex().to_string()
}

/// Looks for a file at `path` in the export, and then for the download of `url` in the cache.
/// Returns the path and the size of what it finds.
fn find(source: &Source, path: Option<&str>, url: Option<&str>) -> Option<(String, u64)> {
    if let Some(path) = path
        && let Some(size) = source.size(path)
    {
        return Some((path.to_owned(), size));
    }

    let cached = format!("{CACHE_PREFIX}{}", cache_name(url?));
    let size = source.size(&cached)?;
    Some((cached, size))
}

/// Gives each of [`Message::files`] its path and size, or no path if it is missing.
pub(super) fn locate(source: &Source, message: &mut Message) {
    for file in message.file.iter().chain(&message.files) {
        for path in file.path.iter().chain(&file.thumbnail) {
            source.mark_used(path);
        }
    }

    for file in &mut message.files {
        let (path, size) = find(source, file.path.as_deref(), file.url.as_deref()).unzip();
        file.path = path;
        file.size = size.unwrap_or(file.size);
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

/// Finds the photos and the custom emoji, and removes those that are missing.
pub(super) fn locate_images(source: &Source, catalog: &mut Catalog) {
    let Catalog { users, emoji, downloads, notes, .. } = catalog;
    for user in users.values_mut().filter(|user| user.photo.is_some() || user.photo_url.is_some()) {
        let url = user.photo_url.as_deref();
        user.photo = find(source, user.photo.as_deref(), url).map(|(path, _)| path);
        if user.photo.is_none() {
            notes.add("photo left out, because the export lacks it", || user.name.clone());
            add_download(downloads, url, &format!("the photo of {}", user.name), None);
        }
    }

    emoji.retain(|name, emoji| {
        let Some((path, _)) = find(source, Some(&emoji.path), emoji.url.as_deref()) else {
            notes.add("custom emoji left out, because the export lacks its image", || name.clone());
            add_download(downloads, emoji.url.as_deref(), &format!(":{name}:"), None);
            return false;
        };
        emoji.path = path;
        true
    });
}
