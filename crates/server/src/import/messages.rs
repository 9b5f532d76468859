//! The step of an import that sends the messages and their files to the server.
//!
//! The records of the archive (the export) are read oldest first. Each is converted, gets its
//! thread, links and kind, and joins a batch. The server responds to a batch with a report on each
//! message. A file is uploaded later, once the server has reported that it has the file's message.
//!
//! A message with a very long text or several files is split into *parts*. Each part is a record of
//! its own, and `part_of` is set in all but the first.

use std::collections::{BTreeMap, HashMap};
use std::{io, mem};

use chatty_archive::Archive;
use chatty_core::chat::imported_messages::ImportReport;
use chatty_core::event::{EVENT_OVERHEAD_BYTES, Identity};
use chatty_core::id::RoomId;
use chatty_core::node::import_log::IMPORT_WINDOW_BYTES;
use chatty_core::store::imports::ImportOutcome;
use chatty_services::import::protocol::{Request, Response};

use super::attachments::CheckedFile;
use super::connection::{Connection, unexpected};
use super::content;
use super::convert::{Converted, Converter};
use super::links::Links;
use super::state::{PinnedMessage, Pins};
use super::summary::Summary;
use super::threads::Threads;

/// A batch ends at about this size, so that writing it doesn't stall the server's event loop.
const BATCH_BYTES: usize = IMPORT_WINDOW_BYTES / 2;
/// An estimate of an event's size, apart from its text.
const EVENT_BYTES_WITHOUT_TEXT: usize = 2 * EVENT_OVERHEAD_BYTES;
/// Files are uploaded in groups of about this many, because before each group, the server waits
/// until the messages are on its disk.
const FILES_PER_GROUP: usize = 32;

/// Which rooms accept no messages or only a limited number, according to the server.
#[derive(Default)]
pub(super) struct RoomLimits<'a> {
    /// The rooms whose messages are not imported, by their IDs in the archive, with the reason.
    pub(super) skipped: HashMap<&'a str, String>,
    /// For each room whose retention limits the number of messages, how many more fit.
    pub(super) capacities: HashMap<RoomId, u64>,
}

/// Sends the messages of one archive. `'a` is the lifetime of the archive, and `'run` is that of
/// the borrows from the import that runs this step.
pub(super) struct MessageSender<'a, 'run> {
    archive: &'a Archive,
    server: &'run mut Connection<'a>,
    summary: &'run mut Summary<'a>,
    rooms: RoomLimits<'a>,
    /// The files that are still to be uploaded, each with the stored message that it belongs to.
    pending_uploads: Vec<(Identity, CheckedFile)>,
    /// The pinned messages so far. A later step of the import pins them.
    pins: Pins,
}

impl<'a, 'run> MessageSender<'a, 'run> {
    pub(super) const fn new(
        archive: &'a Archive,
        server: &'run mut Connection<'a>,
        summary: &'run mut Summary<'a>,
        rooms: RoomLimits<'a>,
    ) -> Self {
        Self { archive, server, summary, rooms, pending_uploads: Vec::new(), pins: BTreeMap::new() }
    }

    /// Sends all messages and their files. Returns the messages that are pinned in the archive.
    /// `source` is the name of the exported chat, from which IDs are derived.
    pub(super) fn send_all(mut self, source: &str) -> io::Result<Pins> {
        let archive = self.archive;
        let mut converter = Converter::new(archive, source);
        let mut threads = Threads::new(archive, source);
        let Response::WebAddress(web_address) = self.server.call(&Request::WebAddress)? else {
            return Err(unexpected());
        };

        let mut links = Links::find(archive, web_address)?;
        let mut batch = Vec::new();
        let mut batch_bytes = 0;
        let mut records = archive.messages();
        while let Some(next) = records.next_with_additions() {
            let (record, additions) = next.map_err(|error| io::Error::other(error.to_string()))?;
            self.server.bar.inc(1);

            // All parts of a message go into one batch. The server would treat a part in a later
            // batch as an addition to a message of an earlier import.
            let is_first_part = record.part_of.is_none();
            if batch_bytes >= BATCH_BYTES && is_first_part {
                self.send_batch(mem::take(&mut batch))?;
                batch_bytes = 0;
            }

            let mut converted = converter.convert(&record, &additions);
            if let Some(reason) = self.rooms.skipped.get(record.room.as_str()) {
                self.summary.skipped.add(reason, || converted.location);
                continue;
            }

            let attached = match &record.file {
                Some(file) => converted.attach_file(archive, file),
                None => Ok(()),
            };
            if let Err(error) = attached {
                let example = || format!("{}: {error}", converted.location);
                if !is_first_part {
                    // A further part with a file exists only for that file.
                    self.summary.skipped.add("its file is missing or damaged", example);
                    continue;
                }
                self.summary.notes.add("file left out: it is missing or damaged", example);
            }

            threads.resolve(self.server, &record, &mut converted)?;
            links.record_if_target(&record, converted.message.identity);
            links.rewrite(&mut converted.message.text);
            content::set_kind(&mut converted, additions.content, archive, &links);

            batch_bytes +=
                converted.message.event_count() * EVENT_BYTES_WITHOUT_TEXT + record.text.len();
            if converted.file.is_some() {
                // A file counts as a share of the batch, so that a batch has at most about one
                // group of files.
                batch_bytes += BATCH_BYTES / FILES_PER_GROUP;
            }
            batch.push(converted);
        }

        self.send_batch(batch)?;
        self.upload_pending_files()?;
        Ok(self.pins)
    }

    /// Sends a batch and handles the server's reports. Then uploads the pending files, if they make
    /// up a group.
    fn send_batch(&mut self, batch: Vec<Converted>) -> io::Result<()> {
        let messages = batch.iter().map(|converted| converted.message.clone()).collect();
        let Response::Messages(reports) = self.server.call(&Request::Messages(messages))? else {
            return Err(unexpected());
        };
        for (sent, report) in batch.into_iter().zip(reports) {
            self.handle_report(sent, report);
        }

        if self.pending_uploads.len() >= FILES_PER_GROUP {
            self.upload_pending_files()?;
        }
        Ok(())
    }

    /// Counts the server's report on a message, and remembers the message's file and pin for later.
    fn handle_report(&mut self, sent: Converted, report: ImportReport) {
        let Converted { message, location, losses, file, is_pinned } = sent;
        let room = message.identity.room;
        self.summary.count(&report, &location);
        if report.outcome == ImportOutcome::Added {
            for loss in losses {
                self.summary.notes.add(loss, || location.clone());
            }

            // In a full room, retention will delete an old message for each new one.
            match self.rooms.capacities.get_mut(&room) {
                Some(0) => self.summary.over_retention += 1,
                Some(capacity) => *capacity -= 1,
                None => {}
            }
        }

        // The server reports which message carries the file. That is a new part if an earlier
        // import has stored the message without its file.
        if let Some((carrier, file_outcome)) = report.file
            && let Some(file) = file
        {
            if self.summary.is_dry_run {
                self.summary.files += u64::from(file_outcome == ImportOutcome::Added);
            } else if file_outcome.is_stored() {
                self.pending_uploads.push((carrier, file));
            }
        }

        // A deleted message still counts towards the limit on pins, so that every run pins the same
        // messages.
        if is_pinned && (report.outcome.is_stored() || report.outcome == ImportOutcome::Deleted) {
            self.pins
                .entry(room)
                .or_default()
                .push(PinnedMessage { identity: message.identity, location });
        }
    }

    /// Offers each pending file to the server, and uploads those that it needs.
    fn upload_pending_files(&mut self) -> io::Result<()> {
        for (message, file) in mem::take(&mut self.pending_uploads) {
            let offer = Request::File(message, Box::new(file.attachment.clone()));
            let is_needed = self.server.offer_file(&offer)?;
            if is_needed {
                let send_file_part =
                    |file_part, bytes| self.server.call(&Request::Part(file_part, bytes)).map(drop);
                file.upload(self.archive, send_file_part)?;
                self.summary.files += 1;
            }
        }
        Ok(())
    }
}
