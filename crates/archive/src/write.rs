//! Writes an export in chatty's own format: a folder with one JSON Lines file of records, and the
//! files that those records refer to.
//!
//! The caller fetches rooms, messages and profiles from a server, and passes them to a [`Writer`].

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs::{self, DirBuilder, File};
use std::io::{self, BufWriter, Seek as _, Write};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use chatty_protocol::event::{Body, Direct, Event, Msg};
use chatty_protocol::features::room::export::RoomOutline;
use chatty_protocol::features::room::export_details::{ExportDetails, ExportedUser};
use chatty_protocol::id::{AccountId, ClusterId};
use chatty_protocol::types::content::{Content, Kind};
use chatty_protocol::types::file::{Attachment, Hash, safe_name, sniff};
use chatty_protocol::types::message::{MessageRef, Reaction};
use chatty_protocol::types::strings::hex;
use serde::Serialize;

use crate::additions::{Additions, ExportedContent, VOTE_EMOJI};
use crate::record::{self, FILES_FOLDER, RECORDS_FILE, Record, RoomKind, Timestamp, VERSION};

/// The name of the records file until the export is complete, so that an incomplete export is never
/// imported.
const PARTIAL_RECORDS: &str = "export.jsonl.partial";
/// The name of the file that is being written.
const PARTIAL_FILE: &str = "file.partial";

/// What every export leaves out.
const ALWAYS_LEFT_OUT: [&str; 4] = [
    "credentials, invitations, apps and webhooks",
    "administrators, moderators, user groups and the end dates of external members",
    "settings, reports and the audit log",
    "scheduled messages, reminders, saved messages and read positions",
];

// Descriptions of what only some exports leave out.
const ALERTS: &str = "alerts' cards, which become text";
const SUSPENSIONS: &str = "who is suspended, so check the list before you send invitations";

/// The error for a page of history that is empty although more follows.
pub const STILL_ERASING: &str =
    "the server is still erasing a room's expired messages; try again in a few minutes";

/// What an export contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize)]
#[non_exhaustive]
pub struct ExportSummary {
    /// Rooms and direct conversations.
    pub rooms: u64,
    /// Messages.
    pub messages: u64,
    /// Messages whose file is in the export.
    pub files: u64,
    /// Messages whose file is missing, and photos and emoji that could not be read.
    pub missing_files: u64,
    /// Reactions that are left out because their user is unknown.
    pub missing_reactions: u64,
}

impl fmt::Display for ExportSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let count = |n: u64, what: &str| format!("{n} {what}{}", if n == 1 { "" } else { "s" });
        let messages = count(self.messages, "message");
        let files = count(self.files, "file");
        write!(f, "{messages} and {files} from {}", count(self.rooms, "conversation"))?;
        for (missing, what) in [(self.missing_files, "file"), (self.missing_reactions, "reaction")]
        {
            if missing > 0 {
                write!(f, "; {} left out", count(missing, what))?;
            }
        }
        Ok(())
    }
}

/// A file that the export needs. It has its final name only once it is complete.
pub struct NewFile {
    partial: PathBuf,
    path: PathBuf,
}

impl NewFile {
    /// Opens the file for writing. Only one can be open at a time, because all new files share a
    /// temporary name.
    ///
    /// # Errors
    /// It can't be created.
    pub fn create(&self) -> io::Result<File> {
        File::create(&self.partial)
    }

    /// Writes the whole file, and adds it to the export.
    ///
    /// # Errors
    /// The write failed.
    pub fn save(self, bytes: &[u8]) -> io::Result<()> {
        let mut file = self.create()?;
        file.write_all(bytes)?;
        self.finish(&file)
    }

    /// Adds the written file to the export.
    ///
    /// # Errors
    /// It can't be synced or renamed.
    pub fn finish(self, file: &File) -> io::Result<()> {
        file.sync_data()?;
        if let Some(folder) = self.path.parent() {
            fs::create_dir_all(folder)?;
        }
        fs::rename(self.partial, self.path)
    }
}

/// Writes an export. Errors don't name its folder.
pub struct Writer {
    folder: PathBuf,
    /// The export's records. It starts with the header, the emoji and the users.
    records: BufWriter<File>,
    /// A temporary file of rooms and messages. It is appended to `records` at the end, because the
    /// users come first and are not all known until then.
    history: BufWriter<File>,
    users: BTreeMap<AccountId, record::User>,
    /// The pinned messages of the last room.
    pins: Vec<MessageRef>,
    /// The users who are external members.
    external: BTreeSet<AccountId>,
    has_left_out_buttons: bool,
    has_left_out_alerts: bool,
    /// Whether the exporting user can't see who is suspended or deactivated.
    lacks_suspensions: bool,
    summary: ExportSummary,
}

impl Writer {
    /// Starts an export in a new or empty folder. Only this user can read a new one.
    ///
    /// # Errors
    /// The folder is not empty, or can't be written.
    pub fn create(folder: &Path, cluster: ClusterId) -> io::Result<Self> {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        if fs::read_dir(folder)?.next().is_some() {
            let reason = "the folder is not empty; choose a new one";
            return Err(io::Error::new(io::ErrorKind::DirectoryNotEmpty, reason));
        }

        let mut writer = Self {
            folder: folder.to_owned(),
            records: BufWriter::new(File::create_new(folder.join(PARTIAL_RECORDS))?),
            history: BufWriter::new(tempfile::tempfile_in(folder)?),
            users: BTreeMap::new(),
            pins: Vec::new(),
            external: BTreeSet::new(),
            has_left_out_buttons: false,
            has_left_out_alerts: false,
            lacks_suspensions: false,
            summary: ExportSummary::default(),
        };

        let header = record::Header { version: VERSION, source: crate::source_of(cluster) };
        let additions = Additions {
            left_out: ALWAYS_LEFT_OUT.map(String::from).into(),
            ..Additions::default()
        };
        write(&mut writer.records, &additions, &Record::Export(header))?;
        Ok(writer)
    }

    /// What has been written so far.
    pub const fn summary(&self) -> ExportSummary {
        self.summary
    }

    /// Records that deactivated users may not be marked as such.
    pub const fn leave_out_suspensions(&mut self) {
        self.lacks_suspensions = true;
    }

    /// Tells the user what the export lacks, besides the restrictions of rooms.
    pub fn left_out(&self) -> String {
        let buttons = if self.has_left_out_buttons { "; apps' buttons" } else { "" };
        let alerts = if self.has_left_out_alerts { format!("; {ALERTS}") } else { String::new() };
        let suspensions =
            if self.lacks_suspensions { format!("; {SUSPENSIONS}") } else { String::new() };
        format!("not in the export: {}{buttons}{alerts}{suspensions}", ALWAYS_LEFT_OUT.join("; "))
    }

    /// Writes a conversation, which must precede its messages.
    ///
    /// # Errors
    /// The write failed.
    pub fn room(
        &mut self,
        room: &RoomOutline,
        members: &[(AccountId, String)],
        details: ExportDetails,
    ) -> io::Result<()> {
        let members = self.user_ids(members);
        let name = room.name.clone().filter(|_| !details.is_direct);
        let mut additions = Additions { section: details.section, ..Additions::default() };
        let (has_writers, has_restricted_users) = details.restrictions;
        if has_writers {
            additions.left_out.push("who can post".into());
        }
        if has_restricted_users {
            additions.left_out.push("who is banned or read-only".into());
        }
        self.pins = details.pins;
        self.summary.rooms += 1;

        let kind = if name.is_none() {
            RoomKind::Direct
        } else if room.is_public {
            RoomKind::Public
        } else {
            RoomKind::Private
        };
        let record = record::Room {
            id: room.id.to_string(),
            kind,
            name: name.unwrap_or_default(),
            topic: room.topic.clone(),
            owner: room.founder.map(|founder| founder.to_string()),
            members,
            archived: details.is_archived,
            default: details.is_default,
            favourite_of: details.favourite_of.iter().map(AccountId::to_string).collect(),
        };
        write(&mut self.history, &additions, &Record::Room(record))
    }

    /// Where to write an attachment before its message. `None` if the export already has it.
    pub fn new_file(&self, file: &Attachment) -> Option<NewFile> {
        self.missing(&file_path(file))
    }

    /// Like [`Self::new_file`], for its thumbnail if it has one.
    pub fn new_thumbnail(&self, file: &Attachment) -> Option<NewFile> {
        self.missing(&thumbnail_path(file)?)
    }

    /// A new file at this path in the export, or `None` if the file already exists.
    fn missing(&self, path: &str) -> Option<NewFile> {
        let path = self.folder.join(path);
        if path.exists() {
            return None;
        }
        Some(NewFile { partial: self.folder.join(PARTIAL_FILE), path })
    }

    /// Writes a message as a server sends it, and ignores other events. A server names only the
    /// first users of each reaction, so the others are looked for among `candidates`.
    ///
    /// # Errors
    /// The write failed.
    pub fn message(&mut self, event: &Event, candidates: &[(AccountId, String)]) -> io::Result<()> {
        let Some(Body::Msg(Msg { nick, text }) | Body::Direct(Direct { nick, text, .. })) =
            event.body()
        else {
            return Ok(());
        };

        let details = event.details();
        let annotations = details.annotations.clone().unwrap_or_default();
        let notes = annotations.notes;

        // A poll's votes are also written as reactions, for programs that don't know polls.
        let votes = VOTE_EMOJI.into_iter().zip(&notes.votes);
        let mut reactions: Vec<_> =
            votes.map(|(emoji, voters)| self.reaction(emoji, voters, candidates)).collect();
        let content = exported_content(event, &text, &reactions, notes.is_closed);

        reactions.retain(|vote| !vote.users.is_empty());
        for reaction in &annotations.reactions {
            reactions.push(self.reaction(&reaction.emoji, reaction, candidates));
        }

        let mut additions =
            Additions { content, preview: notes.preview.map(|page| *page), ..Additions::default() };
        if !details.buttons.is_empty() {
            self.has_left_out_buttons = true;
            additions.left_out.push("apps' buttons".into());
        }

        if event.is_alert() {
            self.has_left_out_alerts = true;
            additions.left_out.push(ALERTS.into());
        }

        let reference = MessageRef::new(event.actor, event.mid);
        let message = record::Message {
            room: event.room.to_string(),
            id: message_id(reference),
            author: self.user_id(event.actor, &nick),
            name: nick,
            time: Timestamp(event.wall_ms),
            text: details.caption(&text).to_owned(),
            edited: annotations.edit.and_then(|edit| edit.edited_ms()).map(Timestamp),
            reply_to: details.reply.map(|reply| message_id(reply.parent)),
            thread: details
                .reply
                .filter(|reply| reply.root != reply.parent)
                .map(|reply| message_id(reply.root)),
            mentions: event.trailing_fields().mentions.iter().map(AccountId::to_string).collect(),
            reactions,
            pinned: self.pins.contains(&reference),
            thread_only: details.attention.is_thread_only,
            urgent_for: self.user_ids(if event.is_alert() {
                &[]
            } else {
                &details.attention.urgent_for
            }),
            file: details.file.map(|file| self.file(&file)),
            ..Default::default()
        };
        self.summary.messages += 1;
        write(&mut self.history, &additions, &Record::Message(message))
    }

    /// Converts a reaction, and looks among `candidates` for the users whom the server didn't name.
    fn reaction(
        &mut self,
        emoji: &str,
        reaction: &Reaction,
        candidates: &[(AccountId, String)],
    ) -> record::Reaction {
        let mut users = reaction.users.clone();
        for candidate in candidates {
            if users.len() == reaction.count() {
                break;
            }
            let account = candidate.0;
            if reaction.includes(account) && users.iter().all(|(named, _)| *named != account) {
                users.push(candidate.clone());
            }
        }
        self.summary.missing_reactions += (reaction.count() - users.len()) as u64;
        record::Reaction { emoji: emoji.into(), users: self.user_ids(&users) }
    }

    /// Describes an attachment, and counts it as saved or as missing.
    fn file(&mut self, file: &Attachment) -> record::File {
        let is_saved = |path: &String| self.folder.join(path).exists();
        let path = Some(file_path(file)).filter(is_saved);
        let thumbnail = thumbnail_path(file).filter(is_saved);
        if path.is_some() {
            self.summary.files += 1;
        } else {
            self.summary.missing_files += 1;
        }

        let (width, height) = file.dimensions.map(|size| (size.width, size.height)).unzip();
        let name = file.name.clone();
        let hash = Some(hex::encode(&file.hash));
        record::File {
            name,
            size: file.size,
            media_type: Some(file.media_type.clone()),
            hash,
            path,
            thumbnail,
            width,
            height,
            ..Default::default()
        }
    }

    fn user_ids(&mut self, users: &[(AccountId, String)]) -> Vec<String> {
        users.iter().map(|(account, name)| self.user_id(*account, name)).collect()
    }

    /// A user's ID, after adding them to the export if this is their first appearance.
    fn user_id(&mut self, account: AccountId, name: &str) -> String {
        let user = self.users.entry(account).or_insert_with(|| record::User {
            id: account.to_string(),
            name: name.into(),
            bot: account.is_bot(),
            ..Default::default()
        });
        user.id.clone()
    }

    /// Everyone who has appeared so far.
    pub fn users(&self) -> Vec<AccountId> {
        self.users.keys().copied().collect()
    }

    /// Adds the profile of one of the [`Self::users`].
    ///
    /// # Errors
    /// The write failed.
    pub fn profile(&mut self, user: ExportedUser, photo: Option<Vec<u8>>) -> io::Result<()> {
        let profile = user.profile;
        if user.is_external {
            self.external.insert(profile.account);
        }

        let photo = if profile.photo.is_some() { self.image(photo)? } else { None };
        if let Some(record) = self.users.get_mut(&profile.account) {
            record.bot |= user.is_bot;
            record.deactivated = user.is_deactivated || profile.is_deleted;
            record.email = user.email;
            record.full_name = profile.name;
            record.title = profile.title;
            record.time_zone = profile.time_zone;
            record.photo = photo;
        }
        Ok(())
    }

    /// Writes a custom emoji.
    ///
    /// # Errors
    /// The write failed.
    pub fn emoji(&mut self, name: String, image: Option<Vec<u8>>) -> io::Result<()> {
        let Some(path) = self.image(image)? else { return Ok(()) };
        let emoji = record::Emoji { name, path, ..Default::default() };
        write(&mut self.records, &Additions::default(), &Record::Emoji(emoji))
    }

    /// Saves a photo or an emoji and returns its path, or counts it as missing.
    fn image(&mut self, image: Option<Vec<u8>>) -> io::Result<Option<String>> {
        let Some(image) = image else {
            self.summary.missing_files += 1;
            return Ok(None);
        };

        let extension =
            sniff(&image).and_then(|media_type| media_type.strip_prefix("image/")).unwrap_or("bin");
        let hash = short_hash(blake3::hash(&image).as_bytes());
        let path = format!("{FILES_FOLDER}/images/{hash}.{extension}");
        if let Some(new_file) = self.missing(&path) {
            new_file.save(&image)?;
        }
        Ok(Some(path))
    }

    /// Completes the export.
    ///
    /// # Errors
    /// The write failed.
    pub fn finish(mut self) -> io::Result<ExportSummary> {
        for (account, user) in self.users {
            let external = self.external.contains(&account);
            let mut additions = Additions { external, ..Additions::default() };
            // Only the first user's record carries this note.
            if self.lacks_suspensions {
                self.lacks_suspensions = false;
                additions.left_out.push(SUSPENSIONS.to_owned());
            }
            write(&mut self.records, &additions, &Record::User(user))?;
        }

        let mut history = self.history.into_inner()?;
        history.rewind()?;
        io::copy(&mut history, &mut self.records)?;
        self.records.into_inner()?.sync_data()?;

        // The partial file exists only if the last file could not be completed.
        let _ = fs::remove_file(self.folder.join(PARTIAL_FILE));
        fs::rename(self.folder.join(PARTIAL_RECORDS), self.folder.join(RECORDS_FILE))?;
        File::open(&self.folder)?.sync_all()?;
        Ok(self.summary)
    }
}

/// The kind of a message as the export records it, or `None` for ordinary text. `votes` and
/// `is_closed` matter only for a poll.
fn exported_content(
    event: &Event,
    text: &str,
    votes: &[record::Reaction],
    is_closed: bool,
) -> Option<ExportedContent> {
    match Content::new(event.message_kind(), text) {
        // Text needs a kind only if it would otherwise be taken for another, such as a poll.
        Content::Text(text) => Kind::Text.mark_for(text).map(|_| ExportedContent::Text),
        Content::Poll(_) => Some(ExportedContent::Poll {
            votes: votes.iter().map(|vote| vote.users.clone()).collect(),
            closed: is_closed,
        }),
        Content::Forward { original, .. } => Some(ExportedContent::Forward {
            room: original.room.to_string(),
            message: message_id(original.into()),
        }),
        Content::Call => Some(ExportedContent::Call),
        // An alert's text has its content and its state. It is exported as plain text, so that
        // importing it doesn't page anyone again.
        Content::Alert { .. } => None,
    }
}

/// Writes one line of the export: a record, with its additions as further keys.
fn write(to: &mut impl Write, additions: &Additions, record: &Record) -> io::Result<()> {
    #[derive(Serialize)]
    struct Line<'a> {
        #[serde(flatten)]
        record: &'a Record,
        #[serde(flatten)]
        additions: &'a Additions,
    }
    serde_json::to_writer(&mut *to, &Line { record, additions })?;
    to.write_all(b"\n")
}

/// A message's ID in the export. It includes the author, because two authors may use the same mid.
fn message_id(message: MessageRef) -> String {
    format!("{}/{}", message.author, message.mid)
}

/// Half of a hash still can't be forged, and keeps paths short enough for Windows.
fn short_hash(hash: &Hash) -> String {
    hex::encode(&hash[..16])
}

fn file_path(file: &Attachment) -> String {
    format!("{FILES_FOLDER}/{}/{}", short_hash(&file.hash), safe_name(&file.name))
}

fn thumbnail_path(file: &Attachment) -> Option<String> {
    Some(format!("{FILES_FOLDER}/thumbnails/{}", short_hash(&file.thumbnail?.hash)))
}
