//! Sends an archive's messages in batches, and then their files.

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
use super::state::Pins;
use super::summary::Summary;
use super::threads::Threads;

/// A batch ends at about this size, so that writing it doesn't stall the server's event loop.
const BATCH_BYTES: usize = IMPORT_WINDOW_BYTES / 2;
/// What an event takes besides its text, roughly.
const EVENT_BYTES: usize = 2 * EVENT_OVERHEAD_BYTES;
/// Files are uploaded in groups of about this many, because each group first waits for the disk.
const FILES_PER_GROUP: usize = 32;

/// What the server has said about the rooms.
#[derive(Default)]
pub(super) struct RoomLimits<'a> {
    /// Why the messages of these rooms are not imported.
    pub(super) skipped: HashMap<&'a str, String>,
    /// For each room whose retention limits the number of messages, how many more fit.
    pub(super) capacities: HashMap<RoomId, u64>,
}

/// The step of an import that sends the messages.
pub(super) struct MessageSender<'a, 'run> {
    archive: &'a Archive,
    server: &'run mut Connection<'a>,
    summary: &'run mut Summary<'a>,
    rooms: RoomLimits<'a>,
    /// The files that are still to be uploaded, each with its message, which the server has.
    uploads: Vec<(Identity, CheckedFile)>,
    pins: Pins,
}

impl<'a, 'run> MessageSender<'a, 'run> {
    pub(super) const fn new(
        archive: &'a Archive,
        server: &'run mut Connection<'a>,
        summary: &'run mut Summary<'a>,
        rooms: RoomLimits<'a>,
    ) -> Self {
        Self { archive, server, summary, rooms, uploads: Vec::new(), pins: BTreeMap::new() }
    }

    /// Sends all messages and their files. Returns the messages that are pinned in the archive.
    pub(super) fn send_all(mut self, source: &str) -> io::Result<Pins> {
        let archive = self.archive;
        let mut converter = Converter::new(archive, source);
        let mut threads = Threads::new(archive, source);
        let Response::WebAddress(web_address) = self.server.call(&Request::WebAddress)? else {
            return Err(unexpected());
        };

        let mut links = Links::find(archive, web_address)?;
        let mut batch = Vec::new();
        let mut bytes = 0;
        let mut records = archive.messages();
        while let Some(next) = records.next_with_additions() {
            let (record, additions) = next.map_err(|error| io::Error::other(error.to_string()))?;
            self.server.bar.inc(1);

            // The parts of a message share a batch, so that none is taken for a later addition.
            if bytes >= BATCH_BYTES && record.part_of.is_none() {
                self.send_batch(mem::take(&mut batch))?;
                bytes = 0;
            }

            let mut converted = converter.convert(&record, &additions);
            if let Some(reason) = self.rooms.skipped.get(record.room.as_str()) {
                self.summary.skipped.add(reason, || converted.location);
                continue;
            }

            if let Some(file) = &record.file
                && let Err(error) = converted.attach(archive, file)
            {
                let example = || format!("{}: {error}", converted.location);
                if record.part_of.is_some() {
                    self.summary.skipped.add("its file is missing or damaged", example);
                    continue;
                }
                self.summary.notes.add("file left out: it is missing or damaged", example);
            }

            threads.link(self.server, &record, &mut converted)?;
            links.observe(&record, converted.message.identity);
            links.rewrite(&mut converted.message.text);
            content::mark(&mut converted, additions.content, archive, &links);

            bytes += converted.message.event_count() * EVENT_BYTES + record.text.len();
            if converted.file.is_some() {
                // This ends the batch after about one group of files.
                bytes += BATCH_BYTES / FILES_PER_GROUP;
            }
            batch.push(converted);
        }

        self.send_batch(batch)?;
        self.upload()?;
        Ok(self.pins)
    }

    fn send_batch(&mut self, batch: Vec<Converted>) -> io::Result<()> {
        let messages = batch.iter().map(|converted| converted.message.clone()).collect();
        let Response::Messages(reports) = self.server.call(&Request::Messages(messages))? else {
            return Err(unexpected());
        };
        for (sent, report) in batch.into_iter().zip(reports) {
            self.record(sent, report);
        }

        if self.uploads.len() >= FILES_PER_GROUP { self.upload() } else { Ok(()) }
    }

    /// Counts the server's report on a message, and remembers the message's file and pin for later.
    fn record(&mut self, sent: Converted, report: ImportReport) {
        let Converted { message, location, losses, file, is_pinned } = sent;
        let room = message.identity.room;
        self.summary.count(&report, &location);
        if report.outcome == ImportOutcome::Added {
            for loss in losses {
                self.summary.notes.add(loss, || location.clone());
            }
            match self.rooms.capacities.get_mut(&room) {
                Some(0) => self.summary.over_retention += 1,
                Some(capacity) => *capacity -= 1,
                None => {}
            }
        }

        // The carrier is the message, or the further part of it, to which the file is attached.
        if let Some((carrier, outcome)) = report.file
            && let Some(file) = file
        {
            if self.summary.is_dry_run {
                self.summary.files += u64::from(outcome == ImportOutcome::Added);
            } else if outcome.is_stored() {
                self.uploads.push((carrier, file));
            }
        }

        // A deleted message still counts towards the limit on pins, so that every run pins the same
        // messages.
        if is_pinned && (report.outcome.is_stored() || report.outcome == ImportOutcome::Deleted) {
            self.pins.entry(room).or_default().push((message.identity, location));
        }
    }

    fn upload(&mut self) -> io::Result<()> {
        for (message, file) in mem::take(&mut self.uploads) {
            let offer = Request::File(message, Box::new(file.attachment.clone()));
            if self.server.is_needed(&offer)? {
                let send = |part, bytes| self.server.call(&Request::Part(part, bytes)).map(drop);
                file.upload(self.archive, send)?;
                self.summary.files += 1;
            }
        }
        Ok(())
    }
}
