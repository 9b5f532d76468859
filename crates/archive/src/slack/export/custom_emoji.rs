//! Finds the custom emoji in a Slack export. Slack itself exports none, but an operator may add the
//! output of `slackdump emoji` or of the API method `emoji.list`.
//!
//! That output has images such as `emojis/gull.png`, an *index*, or both. An index is a JSON object
//! that gives each name either a download URL, or the emoji that the name is an *alias* of:
//!
//! ```text
//! "gull": "https://…"        or    "gull": {"name": "gull", "url": "https://…"}
//! "seagull": "alias:gull"    or    "seagull": {"alias_for": "gull"}
//! ```

use std::collections::BTreeMap;

use serde_json::Value;

use crate::read::source::{Source, is_metadata};
use crate::read::{Catalog, Error, json};
use crate::record::Emoji;
use crate::slack::files::download_url;
use crate::slack::{emoji, text};

/// The folders that may hold the images.
const FOLDERS: [&str; 2] = ["emojis/", "emoji/"];
/// The files that may hold an index.
const INDEXES: [&str; 2] = ["index.json", "emoji.json"];

/// A second name for an emoji.
struct Alias {
    name: String,
    /// The name of the custom or standard emoji that the alias stands for.
    target: String,
}

/// Adds the custom emoji to the catalog. Returns the text to show for each name and alias: a
/// `:name:`, or a standard emoji.
pub(super) fn load(
    source: &Source,
    catalog: &mut Catalog,
) -> Result<BTreeMap<String, String>, Error> {
    add_images(source, catalog);
    let aliases = read_indexes(source, catalog)?;

    let mut shown_by_name: BTreeMap<_, _> =
        catalog.emoji.keys().map(|name| (name.clone(), format!(":{name}:"))).collect();
    for Alias { name, target } in aliases {
        let custom = shown_by_name.get(&target).cloned();
        let shown = custom.or_else(|| emoji::by_name(&target).map(str::to_owned));
        if let Some(shown) = shown {
            shown_by_name.insert(name, shown);
        }
    }
    Ok(shown_by_name)
}

/// Adds an emoji for each image in one of the [`FOLDERS`].
fn add_images(source: &Source, catalog: &mut Catalog) {
    for path in source.names().filter(|path| !is_metadata(path)) {
        // Only images count, because a channel named `emoji` has its messages in the same folder.
        if let Some(file) = FOLDERS.iter().find_map(|folder| path.strip_prefix(folder))
            && let Some((name, "png" | "gif" | "jpg" | "jpeg" | "webp")) = file.rsplit_once('.')
            && !name.contains('/')
        {
            let record = get_or_add(catalog, name);
            path.clone_into(&mut record.path);
        }
    }
}

/// Adds the emoji that the [`INDEXES`] list, with their download URLs. Returns the aliases.
fn read_indexes(source: &Source, catalog: &mut Catalog) -> Result<Vec<Alias>, Error> {
    let mut aliases = Vec::new();
    for file in INDEXES.into_iter().filter(|file| source.contains(file)) {
        let bytes = source.read(file, json::whole)?;
        // Malformed JSON becomes null, which is reported below.
        let root: Value = json::parse(&bytes).unwrap_or_default();

        // The API wraps the index in the key `emoji`. But in an index that isn't wrapped, that key
        // may describe a custom emoji that is named "emoji".
        let has_emoji_named_emoji = root["emoji"]["name"] == "emoji";
        let wrapped = if has_emoji_named_emoji { None } else { root["emoji"].as_object() };
        let Some(index) = wrapped.or(root.as_object()) else {
            catalog.notes.add("malformed list of custom emoji left out", || file.to_owned());
            continue;
        };

        for (name, value) in index {
            let address = value.as_str().unwrap_or(text(value, "url"));
            let target = address.strip_prefix("alias:").unwrap_or(text(value, "alias_for"));
            if target.is_empty() {
                get_or_add(catalog, name).url = download_url(address);
            } else {
                aliases.push(Alias { name: name.clone(), target: target.to_owned() });
            }
        }
    }

    Ok(aliases)
}

/// The catalog's emoji with this name, which is added if it is new.
fn get_or_add<'a>(catalog: &'a mut Catalog, name: &str) -> &'a mut Emoji {
    let new = || Emoji { name: name.to_owned(), ..Emoji::default() };
    catalog.emoji.entry(name.to_owned()).or_insert_with(new)
}
