//! Writes an export in chatty's own format: a folder with one JSON Lines file of *records*, and the
//! files that those records refer to. A record describes a user, a room, a message or a custom
//! emoji. Its [`Additions`] are the keys that the format has gained since its first release.
//!
//! The client's and the server's `export` commands fetch the data, and call a [`Writer`] in this
//! order:
//!
//! 1. [`Writer::room`] for each conversation, followed by [`Writer::message`] for its messages. A
//!    message's attachment is saved before the message, through a [`NewFile`].
//! 2. [`Writer::profile`] for each user who has appeared, and [`Writer::emoji`] for each emoji.
//! 3. [`Writer::finish`], which gives the records file its final name.
//!
//! What the format can't hold is *left out*. The records say so, for the import to report, and
//! [`Writer::left_out`] tells the user who exports.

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
/// The name of an attachment, a thumbnail or an image while it is being written.
const PARTIAL_FILE: &str = "file.partial";

/// What every export leaves out.
const ALWAYS_LEFT_OUT: [&str; 4] = [
    "credentials, invitations, apps and webhooks",
    "administrators, moderators, user groups and the end dates of external members",
    "settings, reports and the audit log",
    "scheduled messages, reminders, saved messages and read positions",
];

// Descriptions of what only some exports leave out.
const BUTTONS: &str = "apps' buttons";
const ALERTS: &str = "alerts' cards, which become text";
const SUSPENSIONS: &str = "who is suspended, so check the list before you send invitations";

/// The error text for a caller that can't continue an export, because a server returned an empty
/// page of history although more messages follow.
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
        let counted = |n: u64, noun: &str| format!("{n} {noun}{}", if n == 1 { "" } else { "s" });
        let messages = counted(self.messages, "message");
        let files = counted(self.files, "file");
        let conversations = counted(self.rooms, "conversation");
        write!(f, "{messages} and {files} from {conversations}")?;

        if self.missing_files > 0 {
            write!(f, "; {} left out", counted(self.missing_files, "file"))?;
        }
        if self.missing_reactions > 0 {
            write!(f, "; {} left out", counted(self.missing_reactions, "reaction"))?;
        }
        Ok(())
    }
}

/// A file that the export needs and doesn't have yet. Either call [`Self::save`], or call
/// [`Self::create`], write the bytes and call [`Self::finish`].
pub struct NewFile {
    /// Where the file is while it is being written.
    partial: PathBuf,
    /// Where the file goes once it is complete.
    path: PathBuf,
}

impl NewFile {
    /// Opens the file for writing. Only one can be open at a time, because all new files share a
    /// temporary name.
    ///
    /// # Errors
    /// The file can't be created.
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

    /// Adds the file to the export. `file` is what [`Self::create`] returned, now fully written.
    ///
    /// # Errors
    /// The file can't be synced or renamed.
    pub fn finish(self, file: &File) -> io::Result<()> {
        file.sync_data()?;
        if let Some(folder) = self.path.parent() {
            fs::create_dir_all(folder)?;
        }
        fs::rename(self.partial, self.path)
    }
}

/// Writes one export. Its errors don't name the export's folder, so the caller should add that.
pub struct Writer {
    folder: PathBuf,
    /// The records file. It gets the header, the emoji, the users, and finally `history`.
    records: BufWriter<File>,
    /// A temporary file of rooms and messages. It is appended to `records` at the end, because the
    /// users come first and are not all known until then.
    history: BufWriter<File>,
    /// Everyone whom a room or a message has named so far. They are written at the end.
    users: BTreeMap<AccountId, record::User>,
    /// The pinned messages of the room whose messages are being written.
    pins: Vec<MessageRef>,
    /// The users who are external members.
    external: BTreeSet<AccountId>,
    /// Whether any message had an app's buttons.
    has_left_out_buttons: bool,
    /// Whether any message was an alert from a paging webhook.
    has_left_out_alerts: bool,
    /// Whether the exporting user can't see who is suspended or deactivated.
    lacks_suspensions: bool,
    summary: ExportSummary,
}

impl Writer {
    /// Starts an export in a new or empty folder. A new folder gets permissions that let only its
    /// owner read it.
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
        write_record(&mut writer.records, &additions, &Record::Export(header))?;
        Ok(writer)
    }

    /// What has been written so far.
    pub const fn summary(&self) -> ExportSummary {
        self.summary
    }

    /// Records that the caller can't find out who is suspended or deactivated, so that the export
    /// doesn't mark those users.
    pub const fn leave_out_suspensions(&mut self) {
        self.lacks_suspensions = true;
    }

    /// A sentence for the user about what the export lacks. It doesn't cover who can post in a room
    /// or is banned from it, for which there is [`ExportDetails::warning`].
    pub fn left_out(&self) -> String {
        let mut descriptions = ALWAYS_LEFT_OUT.to_vec();
        if self.has_left_out_buttons {
            descriptions.push(BUTTONS);
        }
        if self.has_left_out_alerts {
            descriptions.push(ALERTS);
        }
        if self.lacks_suspensions {
            descriptions.push(SUSPENSIONS);
        }
        format!("not in the export: {}", descriptions.join("; "))
    }

    /// Writes a room or a direct conversation. Call this before writing its messages. `members` has
    /// each member's account and name.
    ///
    /// # Errors
    /// The write failed.
    pub fn room(
        &mut self,
        room: &RoomOutline,
        members: &[(AccountId, String)],
        details: ExportDetails,
    ) -> io::Result<()> {
        let members = self.add_users(members);
        // An unnamed group is exported as a direct conversation, which has no name.
        let name = room.name.clone().filter(|_| !details.is_direct);

        let mut additions = Additions { section: details.section, ..Additions::default() };
        let (limits_who_can_post, has_restricted_users) = details.restrictions;
        if limits_who_can_post {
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
        write_record(&mut self.history, &additions, &Record::Room(record))
    }

    /// The file in which to save an attachment, before its message is written. `None` if the export
    /// already has the attachment.
    pub fn new_file(&self, file: &Attachment) -> Option<NewFile> {
        self.new_file_at(&file_path(file))
    }

    /// Like [`Self::new_file`], for the attachment's thumbnail. Also `None` if there is none.
    pub fn new_thumbnail(&self, file: &Attachment) -> Option<NewFile> {
        self.new_file_at(&thumbnail_path(file)?)
    }

    /// A new file at this path in the export, or `None` if the file already exists.
    fn new_file_at(&self, path: &str) -> Option<NewFile> {
        let path = self.folder.join(path);
        if path.exists() {
            return None;
        }
        Some(NewFile { partial: self.folder.join(PARTIAL_FILE), path })
    }

    /// Writes a message, given as the event that a server sent. Any other event is ignored.
    ///
    /// A server names only the first users of each reaction, and sends short hashes of the others.
    /// Those are looked for among `candidates`: the accounts and names of users who may have
    /// reacted.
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
        // A message's "notes" are the state of its poll, and its link preview.
        let notes = annotations.notes;

        // The voters of each of a poll's options become a reaction with the option's number.
        let options = VOTE_EMOJI.into_iter().zip(&notes.votes);
        let votes: Vec<_> =
            options.map(|(emoji, voters)| self.reaction(emoji, voters, candidates)).collect();
        let content = exported_content(event, &text, &votes, notes.is_closed);

        // The votes are also written among the reactions, for programs that don't know polls.
        let mut reactions = votes;
        reactions.retain(|vote| !vote.users.is_empty());
        for reaction in &annotations.reactions {
            reactions.push(self.reaction(&reaction.emoji, reaction, candidates));
        }

        let mut additions =
            Additions { content, preview: notes.preview.map(|page| *page), ..Additions::default() };
        if !details.buttons.is_empty() {
            self.has_left_out_buttons = true;
            additions.left_out.push(BUTTONS.into());
        }

        if event.is_alert() {
            self.has_left_out_alerts = true;
            additions.left_out.push(ALERTS.into());
        }

        // An alert is exported as ordinary text, which is urgent for nobody.
        let urgent_for: &[(AccountId, String)] =
            if event.is_alert() { &[] } else { &details.attention.urgent_for };
        // A thread's first message is named only if the reply answers another one.
        let nested_reply = details.reply.filter(|reply| reply.root != reply.parent);

        let reference = MessageRef::new(event.actor, event.mid);
        let message = record::Message {
            room: event.room.to_string(),
            id: message_id(reference),
            author: self.add_user(event.actor, &nick),
            name: nick,
            time: Timestamp(event.wall_ms),
            text: details.caption(&text).to_owned(),
            edited: annotations.edit.and_then(|edit| edit.edited_ms()).map(Timestamp),
            reply_to: details.reply.map(|reply| message_id(reply.parent)),
            thread: nested_reply.map(|reply| message_id(reply.root)),
            mentions: event.trailing_fields().mentions.iter().map(AccountId::to_string).collect(),
            reactions,
            pinned: self.pins.contains(&reference),
            thread_only: details.attention.is_thread_only,
            urgent_for: self.add_users(urgent_for),
            file: details.file.map(|file| self.record_file(&file)),
            ..Default::default()
        };
        self.summary.messages += 1;
        write_record(&mut self.history, &additions, &Record::Message(message))
    }

    /// Converts a reaction, and looks among `candidates` for the users whom the server didn't name.
    /// Those who are not found there are counted as missing.
    fn reaction(
        &mut self,
        emoji: &str,
        reaction: &Reaction,
        candidates: &[(AccountId, String)],
    ) -> record::Reaction {
        let mut users = reaction.users.clone();
        for (account, name) in candidates {
            if users.len() == reaction.count() {
                break;
            }
            if reaction.includes(*account) && !users.iter().any(|(found, _)| found == account) {
                users.push((*account, name.clone()));
            }
        }
        self.summary.missing_reactions += (reaction.count() - users.len()) as u64;
        record::Reaction { emoji: emoji.into(), users: self.add_users(&users) }
    }

    /// Makes the record of an attachment, and counts the attachment as saved or as missing.
    fn record_file(&mut self, file: &Attachment) -> record::File {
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

    /// Calls [`Self::add_user`] for each account and name, and returns the IDs.
    fn add_users(&mut self, users: &[(AccountId, String)]) -> Vec<String> {
        users.iter().map(|(account, name)| self.add_user(*account, name)).collect()
    }

    /// Adds a user to the export if this is their first appearance. Returns their ID in the export.
    fn add_user(&mut self, account: AccountId, name: &str) -> String {
        let user = self.users.entry(account).or_insert_with(|| record::User {
            id: account.to_string(),
            name: name.into(),
            bot: account.is_bot(),
            ..Default::default()
        });
        user.id.clone()
    }

    /// Everyone whom the rooms and messages have named so far.
    pub fn users(&self) -> Vec<AccountId> {
        self.users.keys().copied().collect()
    }

    /// Adds the profile of one of the [`Self::users`]. `photo` has the bytes of their photo. If the
    /// profile has a photo but `photo` is `None`, it is counted as missing.
    ///
    /// # Errors
    /// The write failed.
    pub fn profile(&mut self, user: ExportedUser, photo: Option<Vec<u8>>) -> io::Result<()> {
        let profile = user.profile;
        if user.is_external {
            self.external.insert(profile.account);
        }

        let photo = if profile.photo.is_some() { self.save_image(photo)? } else { None };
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

    /// Writes a custom emoji with the bytes of its image. Without an image, the emoji is only
    /// counted as missing.
    ///
    /// # Errors
    /// The write failed.
    pub fn emoji(&mut self, name: String, image: Option<Vec<u8>>) -> io::Result<()> {
        let Some(path) = self.save_image(image)? else { return Ok(()) };
        let emoji = record::Emoji { name, path, ..Default::default() };
        write_record(&mut self.records, &Additions::default(), &Record::Emoji(emoji))
    }

    /// Saves a photo or an emoji's image, and returns its path in the export. If `image` is `None`,
    /// counts it as missing and returns `None`.
    fn save_image(&mut self, image: Option<Vec<u8>>) -> io::Result<Option<String>> {
        let Some(image) = image else {
            self.summary.missing_files += 1;
            return Ok(None);
        };

        // `sniff` recognizes a media type, such as `image/png`, from the bytes.
        let extension =
            sniff(&image).and_then(|media_type| media_type.strip_prefix("image/")).unwrap_or("bin");
        let hash = short_hash(blake3::hash(&image).as_bytes());
        let path = format!("{FILES_FOLDER}/images/{hash}.{extension}");
        if let Some(new_file) = self.new_file_at(&path) {
            new_file.save(&image)?;
        }
        Ok(Some(path))
    }

    /// Completes the export: writes the users, appends the rooms and messages, and gives the
    /// records file its final name.
    ///
    /// # Errors
    /// The write failed.
    pub fn finish(mut self) -> io::Result<ExportSummary> {
        for (account, user) in self.users {
            let external = self.external.contains(&account);
            let mut additions = Additions { external, ..Additions::default() };
            // Only the first user's record says that suspensions are left out.
            if self.lacks_suspensions {
                self.lacks_suspensions = false;
                additions.left_out.push(SUSPENSIONS.to_owned());
            }
            write_record(&mut self.records, &additions, &Record::User(user))?;
        }

        let mut history = self.history.into_inner()?;
        history.rewind()?;
        io::copy(&mut history, &mut self.records)?;
        self.records.into_inner()?.sync_data()?;

        // The partial file exists only if the last file could not be completed.
        let _ = fs::remove_file(self.folder.join(PARTIAL_FILE));
        fs::rename(self.folder.join(PARTIAL_RECORDS), self.folder.join(RECORDS_FILE))?;
        // Syncing the folder makes the rename durable.
        File::open(&self.folder)?.sync_all()?;
        Ok(self.summary)
    }
}

/// The kind of a message as the export records it, or `None` for ordinary text. `votes`, which has
/// the voters of each option, and `is_closed` matter only for a poll.
fn exported_content(
    event: &Event,
    text: &str,
    votes: &[record::Reaction],
    is_closed: bool,
) -> Option<ExportedContent> {
    match Content::new(event.message_kind(), text) {
        // Ordinary text needs a kind only if it looks like something else, such as a poll. Only
        // then does `mark_for` return `Some`.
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
        // An alert's text already says what happened, and its state. The alert is exported as
        // ordinary text, so that importing it doesn't page anyone again.
        Content::Alert { .. } => None,
    }
}

/// Writes one line of the export: a record, with its additions as further keys.
fn write_record(to: &mut impl Write, additions: &Additions, record: &Record) -> io::Result<()> {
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

/// The first half of a hash, in hexadecimal. Half still can't be forged, and keeps paths short
/// enough for Windows.
fn short_hash(hash: &Hash) -> String {
    hex::encode(&hash[..16])
}

/// Where an attachment is saved, relative to the export's folder.
fn file_path(file: &Attachment) -> String {
    format!("{FILES_FOLDER}/{}/{}", short_hash(&file.hash), safe_name(&file.name))
}

/// Where an attachment's thumbnail is saved. `None` if the attachment has no thumbnail.
fn thumbnail_path(file: &Attachment) -> Option<String> {
    Some(format!("{FILES_FOLDER}/thumbnails/{}", short_hash(&file.thumbnail?.hash)))
}
