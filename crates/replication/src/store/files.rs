//! What the store knows of files. Their bytes are outside the database.
//!
//! Every message in a timeline that has a file also has a row with its size, from which a server
//! knows at startup which files it should hold and what each account uses.

use chatty_protocol::types::event::Identity;
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::id::EventId;
use chatty_protocol::wire::session::Line;

use super::annotations::AnnotationReader;
use super::register::{Register, RegisterKey};
use super::{StoreReader, is_before_cutoff};

/// The row of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
pub struct FileRow {
    /// The bytes that count towards storage limits.
    pub bytes: u64,
    /// Its message's event.
    pub event: EventId,
}

/// What a disk says about a message's file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileLookup {
    /// The message, as it was sent, and its file.
    Live(Line, Box<Attachment>),
    /// This event deleted the message or made it expire. The bytes must be kept until that event is
    /// replicated, since the message returns if the event is lost.
    Deleted(EventId),
    /// The message has no file, or has not arrived. That is never a reason to delete bytes.
    Unknown,
}

/// Looks up a message's file.
///
/// # Errors
/// A read failed.
pub fn look_up<S: StoreReader>(store: &S, message: &Identity) -> Result<FileLookup, S::Error> {
    let mut annotations = AnnotationReader::new(store);
    if let Some(key) = annotations.deletion(message)? {
        return Ok(FileLookup::Deleted(key.event()));
    }
    if let Some(Register::Floor { ms, key }) = store.register(&RegisterKey::Floor(message.room))?
        && is_before_cutoff(message.mid, ms)
    {
        return Ok(FileLookup::Deleted(key.event()));
    }

    let entry = annotations.find(message)?;
    let file = entry.as_ref().and_then(|entry| entry.event.details().file);
    Ok(entry.zip(file).map_or(FileLookup::Unknown, |(entry, file)| FileLookup::Live(entry, file)))
}
