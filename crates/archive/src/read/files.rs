//! Finds the files that records refer to, in the export or in the download cache.

use std::collections::BTreeMap;

use super::Catalog;
use super::source::{CACHE_PREFIX, Source};
use crate::record::Message;

/// A file that the export only links to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Download {
    /// Its address, which may contain a token.
    pub url: String,
    /// What to call it in a report.
    pub name: String,
    /// Its size in bytes, if the export says.
    pub size: Option<u64>,
}

/// The name of an address's file in the cache. The query is ignored, because each export has
/// another token there.
pub(super) fn cache_name(url: &str) -> String {
    blake3::hash(url.split('?').next().unwrap_or_default().as_bytes()).to_hex().to_string()
}

/// The path and the size of a file.
fn find(source: &Source, path: Option<&str>, url: Option<&str>) -> Option<(String, u64)> {
    let with_size = |path: String| source.size(&path).map(|size| (path, size));
    path.and_then(|path| with_size(path.to_owned()))
        .or_else(|| with_size(format!("{CACHE_PREFIX}{}", cache_name(url?))))
}

/// Gives each of [`Message::files`] its path and size, or no path if it is missing.
pub(super) fn locate(source: &Source, message: &mut Message) {
    for file in message.file.iter().chain(&message.files) {
        file.path.iter().chain(&file.thumbnail).for_each(|path| source.mark_used(path));
    }
    for file in &mut message.files {
        let (path, size) = find(source, file.path.as_deref(), file.url.as_deref()).unzip();
        file.path = path;
        file.size = size.unwrap_or(file.size);
    }
}

/// Lists a missing file, if it has an address.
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
