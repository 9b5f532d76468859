//! Makes up IDs for a Mattermost server, its conversations and its posts, because the export has
//! none. An import uses them to recognize what it already has, so changing how they are made would
//! duplicate the messages of earlier imports.
//!
//! ```text
//! mattermost:0f3a…     the server: a hash of its oldest post, or a name from the operator
//! ship/town-square     a channel: its team and its name
//! direct:ann,bob       a direct conversation: its members
//! 1700000060000-ann    a post's plain ID: its time and its author
//! 1700000060000-ann/2  the second post with the same plain ID in a room
//! ```
//!
//! Finding the oldest post and the shared plain IDs takes a pass over all posts, the [`Survey`].

use std::collections::{BTreeMap, BTreeSet};

use chatty_protocol::types::to_bytes;
use serde::Serialize;
use serde_json::Value;

use super::post::Thread;
use super::{lowercase_name, time_ms};
use crate::read::{CATALOG_MAX, Catalog, MESSAGES_MAX};
use crate::slack::{list, text};

/// The maximum length of the name that an operator gives a server.
const SOURCE_NAME_BYTES_MAX: usize = 200;
/// The most IDs that are made for a server: one for now, and those an earlier import may have used.
const SERVER_IDS_MAX: usize = 64;
const SERVER_PREFIX: &str = "mattermost:";
/// The longest list of members that a direct conversation's ID spells out. A longer one is hashed.
const MEMBERS_BYTES_MAX: usize = 200;

fn hash(value: &impl Serialize) -> u64 {
    let hash = blake3::hash(&to_bytes(value));
    u64::from_be_bytes(hash.as_bytes().first_chunk().copied().unwrap_or_default())
}

pub(super) fn channel_id(team: &str, channel: &str) -> String {
    format!("{team}/{channel}")
}

/// The ID of the direct conversation with these usernames as its members.
pub(super) fn direct_id(members: &BTreeSet<String>) -> String {
    let names = members.iter().map(String::as_str).collect::<Vec<_>>().join(",");
    // A name with a comma could be taken for two names, and an ID with a slash for a channel's.
    let has_separator = members.iter().any(|name| name.contains([',', '/']));
    if names.len() <= MEMBERS_BYTES_MAX && !has_separator {
        format!("direct:{names}")
    } else {
        format!("direct#{}", blake3::hash(&to_bytes(members)))
    }
}

/// A post's ID without its number. It consists of the time and the author, which no edit changes.
fn plain_id(post: &Value) -> String {
    format!("{}-{}", time_ms(post, "create_at").unwrap_or_default(), lowercase_name(post, "user"))
}

/// A hash of a post's room and plain ID. Posts with the same hash need numbers to tell them apart.
fn plain_id_hash(thread: &Thread<'_>, plain_id: &str) -> u64 {
    hash(&(&thread.room, plain_id))
}

/// A hash of a post's thread, text, files and cards, which are what an integration attached to it.
fn content_hash(thread: &Thread<'_>, post: &Value) -> u64 {
    let files: Vec<_> = list(post, "attachments").iter().map(|file| text(file, "path")).collect();
    let cards = post["props"]["attachments"].to_string();
    hash(&(plain_id(thread.root), text(post, "message"), files, cards))
}

/// Identifies a post within one export. Two posts with the same key are copies of each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PostKey {
    plain_id_hash: u64,
    content_hash: u64,
}

/// The oldest post of a conversation. The order is oldest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct FirstPost {
    time_ms: u64,
    author: String,
}

impl FirstPost {
    /// The ID of a server whose oldest post this is.
    fn server_id(&self) -> String {
        format!("{SERVER_PREFIX}{:016x}", hash(&(self.time_ms, &self.author)))
    }
}

/// What the first pass over all posts collects to identify the server and to make [`PostIds`].
#[derive(Default)]
pub(super) struct Survey {
    /// Every post, in the order of the export.
    posts: Vec<PostKey>,
    /// The first post of each conversation, by the conversation's ID.
    first_posts: BTreeMap<String, FirstPost>,
}

impl Survey {
    /// Adds a post with its replies. An error refuses the whole export.
    pub(super) fn add(&mut self, thread: &Thread<'_>) -> Result<(), String> {
        if self.posts.len() >= MESSAGES_MAX || self.first_posts.len() > CATALOG_MAX {
            return Err("it has too many posts or channels; export it in parts".into());
        }

        for post in thread.posts() {
            self.posts.push(PostKey {
                plain_id_hash: plain_id_hash(thread, &plain_id(post)),
                content_hash: content_hash(thread, post),
            });
        }

        if let Some(sent_ms) = time_ms(thread.root, "create_at") {
            let post = FirstPost { time_ms: sent_ms, author: lowercase_name(thread.root, "user") };
            if self.first_posts.get(&thread.room).is_none_or(|first| post < *first) {
                self.first_posts.insert(thread.room.clone(), post);
            }
        }
        Ok(())
    }

    /// Sets the catalog's `source` to the server's ID, by which later imports recognize the server.
    ///
    /// Unless the operator has given a name, the ID is a hash of the oldest post, usually the
    /// notice that the first user joined. Team, channel and user names won't do, because two
    /// servers can have the same ones. An earlier export may have lacked the channel with that
    /// post, so the IDs from the other conversations' first posts become `other_sources`.
    pub(super) fn identify_server(
        &self,
        given_name: Option<&str>,
        catalog: &mut Catalog,
    ) -> Result<(), String> {
        if let Some(given_name) = given_name {
            // The operator may have copied the whole ID from an earlier import's summary.
            let name = given_name.trim().trim_start_matches(SERVER_PREFIX);
            if !(1..=SOURCE_NAME_BYTES_MAX).contains(&name.len()) {
                return Err(format!("--source must have 1 to {SOURCE_NAME_BYTES_MAX} bytes"));
            }
            catalog.source = format!("{SERVER_PREFIX}{name}");
            return Ok(());
        }

        let oldest_first: BTreeSet<&FirstPost> = self.first_posts.values().collect();
        let mut server_ids =
            oldest_first.into_iter().take(SERVER_IDS_MAX).map(FirstPost::server_id);
        catalog.source = server_ids
            .next()
            .ok_or("it has no posts by which to recognize its server; name it with --source")?;
        catalog.other_sources = server_ids.collect();
        Ok(())
    }

    /// Numbers the posts that share a room and a plain ID, in the order of the export.
    pub(super) fn into_ids(mut self) -> PostIds {
        // The sort is stable, so each group keeps the order of the export.
        self.posts.sort_by_key(|post| post.plain_id_hash);
        let groups = self.posts.chunk_by(|one, other| one.plain_id_hash == other.plain_id_hash);

        let mut numbers = BTreeMap::new();
        for group in groups.filter(|group| group.len() > 1) {
            // A copy of a post gets the same ID as the original, so that the import skips it.
            let mut seen = BTreeSet::new();
            let distinct = group.iter().copied().filter(|post| seen.insert(*post));
            // The first post keeps its plain ID, so the numbers start at 2.
            numbers.extend(distinct.skip(1).zip(2..));
        }
        PostIds { numbers }
    }
}

/// Gives each post its ID.
///
/// Posts share a plain ID if an author sent them to a room in the same millisecond, as bots and
/// imports into Mattermost do. Their numbers are the same in later exports, because Mattermost
/// lists posts in the order of its internal IDs.
pub(super) struct PostIds {
    /// The numbers of the posts that need one. The first post with each plain ID needs none.
    numbers: BTreeMap<PostKey, u32>,
}

impl PostIds {
    /// The ID of a post: its [`plain_id`], followed by its number if it has one.
    pub(super) fn id_of(&self, thread: &Thread<'_>, post: &Value) -> String {
        let id = plain_id(post);
        let id_hash = plain_id_hash(thread, &id);
        let key = |content_hash: u64| PostKey { plain_id_hash: id_hash, content_hash };

        // Hash the content only if some post with this plain ID has a number, which is rare.
        let is_shared = self.numbers.range(key(0)..=key(u64::MAX)).next().is_some();
        if !is_shared {
            return id;
        }

        match self.numbers.get(&key(content_hash(thread, post))) {
            Some(number) => format!("{id}/{number}"),
            None => id,
        }
    }
}
