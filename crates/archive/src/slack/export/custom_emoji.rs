//! Custom emoji. Slack exports none, but the output of `slackdump emoji` or of the API's `emoji.list`
//! may be added to an export.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::read::source::{Source, is_metadata};
use crate::read::{Catalog, Error, json};
use crate::record::Emoji;
use crate::slack::files::download_url;
use crate::slack::{emoji, text};

const FOLDERS: [&str; 2] = ["emojis/", "emoji/"];
const INDEXES: [&str; 2] = ["index.json", "emoji.json"];

/// Adds them to the catalog. Returns what stands for each name and alias.
pub(super) fn load(
    source: &Source,
    catalog: &mut Catalog,
) -> Result<BTreeMap<String, String>, Error> {
    for path in source.names().filter(|path| !is_metadata(path)) {
        // A channel may have the same folder.
        if let Some(file) = FOLDERS.iter().find_map(|folder| path.strip_prefix(folder))
            && let Some((name, "png" | "gif" | "jpg" | "jpeg" | "webp")) = file.rsplit_once('.')
            && !name.contains('/')
        {
            path.clone_into(&mut entry(catalog, name).path);
        }
    }

    let mut aliases = Vec::new();
    for file in INDEXES.into_iter().filter(|file| source.contains(file)) {
        let index: Value = json::parse(&source.read(file, json::whole)?).unwrap_or_default();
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

    let mut names: BTreeMap<_, _> =
        catalog.emoji.keys().map(|name| (name.clone(), format!(":{name}:"))).collect();
    for (alias, target) in aliases {
        let shown =
            names.get(&target).cloned().or_else(|| emoji::by_name(&target).map(str::to_owned));
        names.extend(shown.map(|shown| (alias, shown)));
    }
    Ok(names)
}

fn entry<'a>(catalog: &'a mut Catalog, name: &str) -> &'a mut Emoji {
    let new = || Emoji { name: name.to_owned(), ..Emoji::default() };
    catalog.emoji.entry(name.to_owned()).or_insert_with(new)
}
