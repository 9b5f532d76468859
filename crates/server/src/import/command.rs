//! The command's side of an import: reads the archive and sends it to the server.

use std::collections::HashMap;
use std::io::{self, BufReader};
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::Duration;

use chatty_archive::record::{self, RoomKind};
use chatty_archive::{Archive, Error, Format, Limits};
use chatty_core::chat::room_import::{ImportedRoom, ImportedRoomKind, ImportedUser, RoomOutcome};
use chatty_core::event::EVENT_OVERHEAD_BYTES;
use chatty_core::id::RoomId;
use chatty_core::node::import_log::IMPORT_WINDOW_BYTES;
use chatty_core::store::imports::ImportOutcome;
use clap::{Args, ValueEnum};
use indicatif::{ProgressBar, ProgressStyle};

use super::attachments::CheckedFile;
use super::convert::{Converted, Converter};
use super::protocol::{Request, Response, VERSION};
use super::summary::Summary;
use crate::config::{self, Config};
use crate::control;
use crate::identity::credentials;
use crate::system::console::{print_err, print_out};

/// A batch ends at about this size, so that writing it doesn't stall the server's event loop.
const BATCH_BYTES: usize = IMPORT_WINDOW_BYTES / 8;
/// What an event takes besides its text, roughly.
const EVENT_BYTES: usize = 2 * EVENT_OVERHEAD_BYTES;
const REDRAW_INTERVAL: Duration = Duration::from_millis(200);

/// The arguments of `import`.
#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// The export's format.
    format: Source,
    /// The export: a ZIP file, a folder, or for chatty also a .jsonl file.
    path: PathBuf,
    /// Print the summary without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Print the summary as JSON.
    #[arg(long)]
    json: bool,
    /// Refuse a ZIP file that expands to more than this [default: 20GB].
    #[arg(long, value_name = "SIZE", value_parser = config::parse_size)]
    max_expanded: Option<u64>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Source {
    /// A Slack workspace export.
    Slack,
    /// What `chatty export` or `chatty-server export` wrote.
    Chatty,
}

/// Imports an archive through the running server of this configuration, and prints the summary.
pub(crate) fn run(args: &ImportArgs, config: &Config) -> Result<(), Box<dyn std::error::Error>> {
    let bar = ProgressBar::new_spinner().with_message("Reading the export");
    bar.enable_steady_tick(REDRAW_INTERVAL);
    let summary = import(args, config, &bar);
    bar.finish_and_clear();
    Ok(print_out(summary?)?)
}

fn import(
    args: &ImportArgs,
    config: &Config,
    bar: &ProgressBar,
) -> Result<String, Box<dyn std::error::Error>> {
    let format = match args.format {
        Source::Slack => Format::Slack,
        Source::Chatty => Format::Chatty,
    };
    let mut limits = Limits::default();
    limits.expanded_bytes = args.max_expanded.unwrap_or(limits.expanded_bytes);
    let archive = Archive::open(&args.path, format, limits).map_err(|error| match error {
        Error::TooLarge { .. } => format!("{error}, with --max-expanded"),
        _ => error.to_string(),
    })?;
    bar.set_style(ProgressStyle::with_template("{bar:30} {human_pos}/{human_len} messages {msg}")?);
    bar.set_length(archive.catalog().messages);
    let stream = control::import(config)?;
    if archive.catalog().source
        == chatty_archive::source_of(credentials::load(config)?.identity.cluster)
    {
        let reason = "this export was made from this cluster, so importing it would copy its rooms and bring \
                      back deleted messages; import it into a new cluster, or restore a backup instead";
        return Err(reason.into());
    }
    let mut run = ImportRun {
        archive: &archive,
        server: Connection { stream, bar, awaited: String::new() },
        is_dry_run: args.dry_run,
        summary: Summary::new(archive.catalog(), args.dry_run),
        skipped_rooms: HashMap::new(),
        capacities: HashMap::new(),
    };
    run.execute().map_err(|cause| match args.dry_run {
        true => cause.to_string(),
        false => {
            format!("{cause}\nThe import is incomplete. Run the same command again to resume it.")
        }
    })?;
    Ok(if args.json { run.summary.to_json().to_string() } else { run.summary.to_string() })
}

/// The connection to the server.
struct Connection<'a> {
    stream: BufReader<UnixStream>,
    bar: &'a ProgressBar,
    /// What the server last said that it waits for.
    awaited: String,
}

impl Connection<'_> {
    fn call(&mut self, request: &Request) -> io::Result<Response> {
        let lost = |error| io::Error::other(format!("lost the connection to the server: {error}"));
        request.send(&mut self.stream).map_err(lost)?;
        loop {
            match Response::receive(&mut self.stream).map_err(lost)? {
                Response::Failed(reason) => return Err(io::Error::other(reason)),
                Response::Waiting(what) => {
                    if self.bar.is_hidden() && what != self.awaited {
                        print_err(format!("waiting for {what}"));
                    }
                    self.bar.set_message(format!("(waiting for {what})"));
                    self.awaited = what;
                }
                response => {
                    if !self.bar.message().is_empty() {
                        self.bar.set_message("");
                    }
                    return Ok(response);
                }
            }
        }
    }

    fn is_needed(&mut self, request: &Request) -> io::Result<bool> {
        Ok(matches!(self.call(request)?, Response::Needed(true)))
    }
}

fn unexpected() -> io::Error {
    io::Error::other("unexpected response from the server")
}

struct ImportRun<'a> {
    archive: &'a Archive,
    server: Connection<'a>,
    is_dry_run: bool,
    summary: Summary<'a>,
    /// Why the messages of these rooms are not imported.
    skipped_rooms: HashMap<&'a str, String>,
    /// How many more messages the rooms retain that limit their number.
    capacities: HashMap<RoomId, u64>,
}

impl<'a> ImportRun<'a> {
    fn execute(&mut self) -> io::Result<()> {
        let catalog = self.archive.catalog();
        let (source, is_dry_run) = (catalog.source.clone(), self.is_dry_run);
        self.server.call(&Request::Begin { version: VERSION, source, is_dry_run })?;
        for user in catalog.users.values() {
            let is_new = self.server.is_needed(&Request::User(convert_user(user)))?;
            self.summary.new_users += u64::from(is_new);
        }
        let mut rooms = Vec::from_iter(catalog.rooms.values());
        rooms.sort_by_key(|room| convert_kind(room.kind));
        rooms.into_iter().try_for_each(|room| self.send_room(room))?;
        self.server.call(&Request::Sync)?;
        self.send_messages()?;
        self.server.call(&Request::Finish).map(drop)
    }

    fn send_room(&mut self, room: &'a record::Room) -> io::Result<()> {
        let catalog = self.archive.catalog();
        let mut new =
            ImportedRoom::new(room.id.clone(), convert_kind(room.kind), room.name.clone());
        (new.topic, new.owner) = (room.topic.clone(), room.owner.clone());
        let members = room.members.iter().filter_map(|id| catalog.users.get(id));
        new.members = members.map(convert_user).collect();
        let Response::Room { outcome, capacity } = self.server.call(&Request::Room(new))? else {
            return Err(unexpected());
        };
        if let RoomOutcome::Skipped(reason) = &outcome {
            self.skipped_rooms.insert(&room.id, reason.clone());
        }
        self.capacities
            .extend(capacity.map(|it| (RoomId::imported(&catalog.source, &room.id), it)));
        self.summary.rooms.push((room, outcome));
        Ok(())
    }

    fn send_messages(&mut self) -> io::Result<()> {
        let archive = self.archive;
        let mut converter = Converter::new(archive);
        let (mut batch, mut bytes) = (Vec::new(), 0);
        for record in archive.messages() {
            let record = record.map_err(|error| io::Error::other(error.to_string()))?;
            self.server.bar.inc(1);
            let converted = converter.convert(&record);
            if let Some(reason) = self.skipped_rooms.get(record.room.as_str()) {
                self.summary.skipped.add(reason, || converted.location);
            } else if let Some(file @ record::File { path: Some(path), .. }) = &record.file {
                self.send_batch(std::mem::take(&mut batch))?;
                self.send_with_file(converted, file, path)?;
            } else {
                bytes += converted.message.event_count() * EVENT_BYTES + record.text.len();
                batch.push(converted);
            }
            if bytes >= BATCH_BYTES {
                self.send_batch(std::mem::take(&mut batch))?;
                bytes = 0;
            }
        }
        self.send_batch(batch).map(drop)
    }

    /// Returns the outcome of the last message.
    fn send_batch(&mut self, batch: Vec<Converted>) -> io::Result<Option<ImportOutcome>> {
        if batch.is_empty() {
            return Ok(None);
        }
        let split =
            |it: Converted| ((it.message.identity.room, it.location, it.losses), it.message);
        let (details, messages): (Vec<_>, Vec<_>) = batch.into_iter().map(split).unzip();
        let Response::Messages(mut outcomes) = self.server.call(&Request::Messages(messages))?
        else {
            return Err(unexpected());
        };
        for ((room, location, losses), outcome) in details.into_iter().zip(&outcomes) {
            self.summary.count(outcome, &location);
            if *outcome != ImportOutcome::Added {
                continue;
            }
            losses.into_iter().for_each(|loss| self.summary.notes.add(loss, || location.clone()));
            match self.capacities.get_mut(&room) {
                Some(0) => self.summary.over_retention += 1,
                Some(capacity) => *capacity -= 1,
                None => {}
            }
        }
        Ok(outcomes.pop())
    }

    /// A message whose file is damaged or too large is skipped, so that a later run can add both.
    fn send_with_file(
        &mut self,
        mut converted: Converted,
        record: &record::File,
        path: &str,
    ) -> io::Result<()> {
        let file = match CheckedFile::read(self.archive, record, path) {
            Ok(file) => file,
            Err(error) => {
                let example = || format!("{}: {error}", converted.location);
                self.summary.skipped.add("its file is missing or damaged", example);
                return Ok(());
            }
        };
        if record.thumbnail.is_some() && file.attachment.thumbnail.is_none() {
            converted.losses.push("a thumbnail is missing or too large, so it is left out");
        }
        let (identity, attachment) =
            (converted.message.identity, Box::new(file.attachment.clone()));
        converted.message.extras.file = Some(attachment.clone());
        let outcome = self.send_batch(vec![converted])?;
        if self.is_dry_run {
            self.summary.files += u64::from(outcome == Some(ImportOutcome::Added));
        } else if matches!(outcome, Some(ImportOutcome::Added | ImportOutcome::Present))
            && self.server.is_needed(&Request::File(identity, attachment))?
        {
            let send = |part, bytes| self.server.call(&Request::Part(part, bytes)).map(drop);
            file.upload(self.archive, send)?;
            self.summary.files += 1;
        }
        Ok(())
    }
}

fn convert_user(user: &record::User) -> ImportedUser {
    ImportedUser::new(user.id.clone(), user.name.clone(), user.bot)
}

const fn convert_kind(kind: RoomKind) -> ImportedRoomKind {
    match kind {
        RoomKind::Public => ImportedRoomKind::Public,
        RoomKind::Private => ImportedRoomKind::Private,
        RoomKind::Direct => ImportedRoomKind::Direct,
    }
}
