//! Makes up IDs for a Mattermost server, its conversations and its posts, because the export has
//! none. An import uses them to recognize what it already has, so changing how they are made would
//! duplicate the messages of earlier imports.

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::to_bytes;
use serde::Serialize;
use serde_json::Value;

use super::post::Thread;
use super::{name, time};
use crate::read::{CATALOG_MAX, Catalog, MESSAGES_MAX};
use crate::slack::{list, text};

/// The maximum length of the name that an operator gives a server.
const SOURCE_NAME_BYTES_MAX: usize = 200;
/// How many conversations' first posts are tried as the source of an earlier import.
const SOURCES_MAX: usize = 64;
/// The longest list of members that a direct conversation's ID spells out. A longer one is hashed.
const MEMBERS_BYTES_MAX: usize = 200;

fn hash(value: &impl Serialize) -> u64 {
    let hash = blake3::hash(&to_bytes(value));
    u64::from_be_bytes(hash.as_bytes().first_chunk().copied().unwrap_or_default())
}

pub(super) fn channel_id(team: &str, channel: &str) -> String {
    format!("{team}/{channel}")
}

pub(super) fn direct_id(members: &BTreeSet<String>) -> String {
    let names = members.iter().map(String::as_str).collect::<Vec<_>>().join(",");
    let has_separator = members.iter().any(|name| name.contains([',', '/']));
    if names.len() <= MEMBERS_BYTES_MAX && !has_separator {
        format!("direct:{names}")
    } else {
        format!("direct#{}", blake3::hash(&to_bytes(members)))
    }
}

/// A post's time and author, which no edit changes.
fn plain_id(post: &Value) -> String {
    format!("{}-{}", time(post, "create_at").unwrap_or_default(), name(post, "user"))
}

/// A hash of a post's content, which tells apart posts with the same [`plain_id`].
fn content(thread: &Thread<'_>, post: &Value) -> u64 {
    let files: Vec<_> = list(post, "attachments").iter().map(|file| text(file, "path")).collect();
    let cards = post["props"]["attachments"].to_string();
    hash(&(plain_id(thread.root), text(post, "message"), files, cards))
}

/// What the first pass over all posts collects to identify the server and to make [`PostIds`].
#[derive(Default)]
pub(super) struct Survey {
    /// For each post, hashes of its room and [`plain_id`], and of its [`content`].
    posts: Vec<(u64, u64)>,
    /// The time and the author of each conversation's first post.
    first_posts: BTreeMap<String, (u64, String)>,
}

impl Survey {
    pub(super) fn add(&mut self, thread: &Thread<'_>) -> Result<(), String> {
        if self.posts.len() >= MESSAGES_MAX || self.first_posts.len() > CATALOG_MAX {
            return Err("it has too many posts or channels; export it in parts".into());
        }

        for post in thread.posts() {
            let id_hash = hash(&(&thread.room, plain_id(post)));
            self.posts.push((id_hash, content(thread, post)));
        }

        if let Some(ms) = time(thread.root, "create_at") {
            let post = (ms, name(thread.root, "user"));
            if self.first_posts.get(&thread.room).is_none_or(|first| post < *first) {
                self.first_posts.insert(thread.room.clone(), post);
            }
        }
        Ok(())
    }

    /// Sets the catalog's `source`, which identifies the server across imports.
    ///
    /// Unless the operator has `given` a name, it is a hash of the oldest post, usually the notice
    /// that the first user joined. Team, channel and user names won't do, because two servers can
    /// have the same ones. An earlier export may have lacked some channels, so the first posts of
    /// the other conversations become the catalog's `other_sources`.
    pub(super) fn name_source(
        &self,
        given: Option<&str>,
        catalog: &mut Catalog,
    ) -> Result<(), String> {
        let source = |name: &str| format!("mattermost:{name}");
        if let Some(name) = given.map(|name| name.trim().trim_start_matches("mattermost:")) {
            if !(1..=SOURCE_NAME_BYTES_MAX).contains(&name.len()) {
                return Err(format!("--source must have 1 to {SOURCE_NAME_BYTES_MAX} bytes"));
            }
            catalog.source = source(name);
            return Ok(());
        }

        let oldest_first: BTreeSet<_> = self.first_posts.values().collect();
        let posts = oldest_first.into_iter().take(SOURCES_MAX);
        let mut sources = posts.map(|post| source(&format!("{:016x}", hash(post))));
        catalog.source = sources
            .next()
            .ok_or("it has no posts by which to recognize its server; name it with --source")?;
        catalog.other_sources = sources.collect();
        Ok(())
    }

    pub(super) fn into_ids(mut self) -> PostIds {
        self.posts.sort_by_key(|(id, _)| *id);
        let mut numbers = BTreeMap::new();
        let groups = self.posts.chunk_by(|(id, _), (other_id, _)| id == other_id);
        for same_id in groups.filter(|group| group.len() > 1) {
            let mut seen = BTreeSet::new();
            let distinct = same_id.iter().copied().filter(|post| seen.insert(*post));
            // The first post keeps its plain ID, so the numbers start at 2.
            numbers.extend(distinct.skip(1).zip(2..));
        }
        PostIds { numbers }
    }
}

/// Numbers the posts that an author sent to a room in the same millisecond, as bots and imports
/// into Mattermost do. Exports list posts by their hidden IDs, so the order is the same in later
/// ones.
pub(super) struct PostIds {
    /// The posts' numbers, by the hashes in [`Survey::posts`]. The first post of each millisecond
    /// has no number.
    numbers: BTreeMap<(u64, u64), u32>,
}

impl PostIds {
    /// The ID of a post: its [`plain_id`], followed by its number if it has one.
    pub(super) fn of(&self, thread: &Thread<'_>, post: &Value) -> String {
        let id = plain_id(post);
        let key = hash(&(&thread.room, &id));
        let is_shared = self.numbers.range((key, 0)..=(key, u64::MAX)).next().is_some();
        if !is_shared {
            return id;
        }

        match self.numbers.get(&(key, content(thread, post))) {
            Some(number) => format!("{id}/{number}"),
            None => id,
        }
    }
}
