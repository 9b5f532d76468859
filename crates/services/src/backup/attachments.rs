//! Copies attachments into a backup and out of it, one verified part at a time.

use std::io::{self, ErrorKind};

use chatty_core::event::Identity;
use chatty_core::store::files::{FileLookup, look_up};
use chatty_core::types::file::Attachment;
use chatty_runtime::files::folder::{Completeness, FileFolder, VerifiedFile, write_part};
use chatty_runtime::store::FjallReader;

use super::Record;
use super::format::{FilePart, RecordWriter};

/// Adds a message's file, or a record that it is missing. Returns whether the consumer wants more.
///
/// A file that is incomplete or damaged here doesn't fail the backup: there may be no good copy left,
/// and then no backup could ever be taken again.
pub(super) fn back_up<T: FnMut(Vec<u8>) -> bool>(
    reader: &FjallReader,
    folder: &FileFolder,
    message: Identity,
    to: &mut RecordWriter<T>,
) -> Result<bool, String> {
    let lookup = reader.with_view(|view| look_up(view, &message));
    let FileLookup::Live(_, attachment) = lookup.map_err(|error| error.to_string())? else {
        return Ok(true);
    };
    if !to.put(&Record::File { message, attachment: attachment.clone() }) {
        return Ok(false);
    }

    let file = folder.open_verified(&message, &attachment);
    Ok(file.and_then(|file| copy_parts(&file, &attachment, to)).unwrap_or_else(|error| {
        if error.kind() != ErrorKind::NotFound {
            tracing::warn!("the backup lacks the file of message {}: {error}", message.mid);
        }
        to.put(&Record::FileMissing)
    }))
}

fn copy_parts<T: FnMut(Vec<u8>) -> bool>(
    file: &VerifiedFile<'_>,
    attachment: &Attachment,
    to: &mut RecordWriter<T>,
) -> io::Result<bool> {
    for part in attachment.parts() {
        let bytes = file.read(part)?;
        if !(to.put(&Record::FilePart) && to.put_raw(bytes)) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Stores a part. A file is durable after its last one.
pub(super) fn restore(folder: &FileFolder, found: &FilePart<'_>) -> io::Result<()> {
    let FilePart { message, attachment, part, bytes } = *found;
    let file = folder.create(message)?;
    write_part(&file, attachment, part, bytes)?;
    if found.is_last() {
        file.sync_data()?;
        folder.mark(message, Completeness::Whole)?;
    }
    Ok(())
}
