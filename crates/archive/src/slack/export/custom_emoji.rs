//! Finds the custom emoji in a Slack export. Slack itself exports none, but an operator may add the
//! output of `slackdump emoji` or of the API method `emoji.list`.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::read::source::{Source, is_metadata};
use crate::read::{Catalog, Error, json};
use crate::record::Emoji;
use crate::slack::files::download_url;
use crate::slack::{emoji, text};

const FOLDERS: [&str; 2] = ["emojis/", "emoji/"];
const INDEXES: [&str; 2] = ["index.json", "emoji.json"];

/// Adds the custom emoji to the catalog. Returns the text to show for each name and alias: a
/// `:name:`, or a standard emoji.
pub(super) fn load(
    source: &Source,
    catalog: &mut Catalog,
) -> Result<BTreeMap<String, String>, Error> {
    add_images(source, catalog);
    let aliases = read_indexes(source, catalog)?;

    let mut names: BTreeMap<_, _> =
        catalog.emoji.keys().map(|name| (name.clone(), format!(":{name}:"))).collect();
    for (alias, target) in aliases {
        let shown =
            names.get(&target).cloned().or_else(|| emoji::by_name(&target).map(str::to_owned));
        if let Some(shown) = shown {
            names.insert(alias, shown);
        }
    }
    Ok(names)
}

/// Adds an emoji for each image in one of the [`FOLDERS`].
fn add_images(source: &Source, catalog: &mut Catalog) {
    for path in source.names().filter(|path| !is_metadata(path)) {
        // Only images count, because a channel's folder may have the same name.
        if let Some(file) = FOLDERS.iter().find_map(|folder| path.strip_prefix(folder))
            && let Some((name, "png" | "gif" | "jpg" | "jpeg" | "webp")) = file.rsplit_once('.')
            && !name.contains('/')
        {
            path.clone_into(&mut entry(catalog, name).path);
        }
    }
}

/// Adds the emoji that the [`INDEXES`] list. Returns each alias with the name that it stands for.
fn read_indexes(source: &Source, catalog: &mut Catalog) -> Result<Vec<(String, String)>, Error> {
    let mut aliases = Vec::new();
    for file in INDEXES.into_iter().filter(|file| source.contains(file)) {
        let index: Value = json::parse(&source.read(file, json::whole)?).unwrap_or_default();
        // The list may be wrapped in the key `emoji`, unless that is an emoji of that name.
        let wrapped = index["emoji"].as_object().filter(|_| index["emoji"]["name"] != "emoji");
        let Some(index) = wrapped.or(index.as_object()) else {
            catalog.notes.add("malformed list of custom emoji left out", || file.to_owned());
            continue;
        };

        for (name, value) in index {
            let address = value.as_str().unwrap_or(text(value, "url"));
            match address.strip_prefix("alias:").unwrap_or(text(value, "alias_for")) {
                "" => entry(catalog, name).url = download_url(address),
                target => aliases.push((name.clone(), target.to_owned())),
            }
        }
    }

    Ok(aliases)
}

/// The catalog's emoji with this name, which is added if it is new.
fn entry<'a>(catalog: &'a mut Catalog, name: &str) -> &'a mut Emoji {
    let new = || Emoji { name: name.to_owned(), ..Emoji::default() };
    catalog.emoji.entry(name.to_owned()).or_insert_with(new)
}
