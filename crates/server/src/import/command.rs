//! `chatty-server import`: reads another chat's export, and sends its users, rooms and messages to
//! the running server. [`ImportRun::execute`] has the order of the steps.
//!
//! - The *archive* is the opened export. Its *catalog* lists the users and rooms, and counts the
//!   messages.
//! - The archive's *source* names the chat that it came from. Imported IDs are derived from the
//!   source, so a repeated import finds what an earlier one has created.
//! - A *closed team* is a Mattermost team that some users can't join. Its public channels were not
//!   open to everyone, so the catalog lists them as private. `--closed-teams` can override that.

use std::collections::HashSet;
use std::path::PathBuf;
use std::time::Duration;
use std::{io, iter, mem};

use chatty_archive::record::{self, RoomKind};
use chatty_archive::{Archive, Error, Format, Limits, Options, Selection, Tally};
use chatty_core::chat::room_import::{ImportedRoom, ImportedRoomKind, RoomOutcome};
use chatty_core::id::RoomId;
use chatty_services::config::{self, Config};
use chatty_services::control;
use chatty_services::identity::credentials;
use chatty_services::import::protocol::{Request, Response, VERSION};
use chatty_services::system::console::print_out;
use clap::{Args, ValueEnum};
use indicatif::{ProgressBar, ProgressStyle};

use super::connection::{Connection, unexpected};
use super::download::{DownloadArgs, Downloader};
use super::messages::{MessageSender, RoomLimits};
use super::state::StateSender;
use super::summary::Summary;
use super::users;

/// How many rooms are looked up in one request.
const ROOMS_PER_REQUEST: usize = 4096;
const REDRAW_INTERVAL: Duration = Duration::from_millis(200);

/// The arguments of `import`.
#[derive(Debug, Args)]
pub(crate) struct ImportArgs {
    /// The export's format.
    format: ExportFormat,
    /// The export: a ZIP file, a folder, or for Mattermost and chatty also a .jsonl file.
    path: PathBuf,
    /// Import only these channels, and no direct messages. Separate names or IDs with commas.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', alias = "channel")]
    channels: Vec<String>,
    /// Leave out these channels.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', alias = "exclude-channel")]
    exclude_channels: Vec<String>,
    /// Leave out direct and group messages.
    #[arg(long)]
    no_direct_messages: bool,
    /// Also correct the texts and reactions that an older version imported from this export. Users' edits and
    /// deletions stay.
    #[arg(long)]
    repair: bool,
    /// A name for the Mattermost server, if you import from several. Use the same one for its later exports.
    #[arg(long, value_name = "NAME")]
    source: Option<String>,
    /// What the public channels of a Mattermost team become if some users can't join that team [default: what an
    /// earlier import made them, or else private].
    #[arg(long, value_name = "KIND")]
    closed_teams: Option<ClosedTeams>,
    /// Print the summary without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Print the summary as JSON.
    #[arg(long)]
    json: bool,
    /// Refuse a ZIP file that expands to more than this [default: 20GB].
    #[arg(long, value_name = "SIZE", value_parser = config::parse_size)]
    max_expanded: Option<u64>,
    #[command(flatten)]
    downloads: DownloadArgs,
}

// The kind of room that a public channel of a closed team becomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ClosedTeams {
    Public,
    Private,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum ExportFormat {
    /// A Slack workspace export.
    Slack,
    /// A Mattermost bulk export.
    Mattermost,
    /// What `chatty export` or `chatty-server export` wrote.
    Chatty,
}

/// Imports an archive through the running server of this configuration, and prints the summary.
pub(crate) fn run(args: &ImportArgs, config: &Config) -> Result<(), Box<dyn std::error::Error>> {
    let bar = ProgressBar::new_spinner();
    bar.enable_steady_tick(REDRAW_INTERVAL);
    let summary = import(args, config, &bar);
    bar.finish_and_clear();
    Ok(print_out(summary?)?)
}

/// Reads the export, and downloads its files if the arguments ask for that. Returns the archive,
/// and a tally of the downloads that failed or that a dry run left out.
fn open_archive(
    args: &ImportArgs,
    config: &Config,
    bar: &ProgressBar,
) -> Result<(Archive, Tally), Box<dyn std::error::Error>> {
    let format = match args.format {
        ExportFormat::Slack => Format::Slack,
        ExportFormat::Mattermost => Format::Mattermost,
        ExportFormat::Chatty => Format::Chatty,
    };
    if args.source.is_some() && format != Format::Mattermost {
        return Err(
            "--source is only for Mattermost, because other exports name their source".into()
        );
    }

    if args.downloads.download_files && format != Format::Slack {
        return Err(
            "--download-files is only for Slack, because other exports contain their files".into(),
        );
    }

    let downloader = Downloader::new(&args.downloads, &args.path)?;
    let mut limits = Limits::default();
    limits.expanded_bytes = args.max_expanded.unwrap_or(limits.expanded_bytes);

    let options = Options {
        limits,
        selection: Selection {
            include: args.channels.clone(),
            exclude: args.exclude_channels.clone(),
            without_direct: args.no_direct_messages,
        },
        source_name: args.source.clone(),
        temporary_folder: Some(config.data.clone()).filter(|folder| folder.is_dir()),
        download_cache: downloader.as_ref().map(|downloader| downloader.folder.clone()),
    };

    let read_archive = || {
        bar.set_message("Reading the export");
        Archive::open_with(&args.path, format, &options).map_err(|error| match error {
            Error::TooLarge { .. } => format!("{error}, with --max-expanded"),
            _ => error.to_string(),
        })
    };

    let archive = read_archive()?;
    let downloads = &archive.catalog().downloads;
    let Some(downloader) = downloader else { return Ok((archive, Tally::default())) };
    if downloads.is_empty() {
        return Ok((archive, Tally::default()));
    }

    if args.dry_run {
        let mut left_out = Tally::default();
        for download in downloads.values() {
            left_out.add("would be downloaded", || download.name.escape_debug().to_string());
        }
        return Ok((archive, left_out));
    }

    let failed = downloader.run(downloads, bar)?;

    // Read the export again, so that the archive includes the downloaded files. Drop the old
    // archive first, because two at once would double the memory.
    drop(archive);
    Ok((read_archive()?, failed))
}

/// Runs the import, and returns the summary as text or JSON.
fn import(
    args: &ImportArgs,
    config: &Config,
    bar: &ProgressBar,
) -> Result<String, Box<dyn std::error::Error>> {
    let (archive, not_downloaded) = open_archive(args, config, bar)?;
    bar.set_style(ProgressStyle::with_template("{bar:30} {human_pos}/{human_len} messages {msg}")?);
    bar.set_length(archive.catalog().messages);

    let stream = control::import(config)?;
    let own_source = chatty_archive::source_of(credentials::load(config)?.identity.cluster);
    if archive.catalog().source == own_source {
        let reason = "this export was made from this cluster, so importing it would copy its rooms and bring \
                      back deleted messages; import it into a new cluster, or restore a backup instead";
        return Err(reason.into());
    }

    let mut run = ImportRun {
        archive: &archive,
        server: Connection::new(stream, bar),
        is_dry_run: args.dry_run,
        summary: Summary::new(archive.catalog(), args.dry_run, args.repair),
        is_repair: args.repair,
        closed_teams: args.closed_teams,
        source: &archive.catalog().source,
        room_limits: RoomLimits::default(),
    };

    run.summary.notes.merge(&not_downloaded);
    run.execute().map_err(|cause| match args.dry_run {
        true => cause.to_string(),
        false => {
            format!("{cause}\nThe import is incomplete. Run the same command again to resume it.")
        }
    })?;
    Ok(if args.json { run.summary.to_json().to_string() } else { run.summary.to_string() })
}

/// The state of one import while it is being sent to the server.
struct ImportRun<'a> {
    archive: &'a Archive,
    server: Connection<'a>,
    is_dry_run: bool,
    /// The report for the operator, to which each step adds its results.
    summary: Summary<'a>,
    /// Whether to also correct what an older version imported (`--repair`).
    is_repair: bool,
    /// The value of `--closed-teams`, if it was given.
    closed_teams: Option<ClosedTeams>,
    /// The name from which the IDs of users and rooms are derived. It is the catalog's source,
    /// unless [`Self::choose_source`] finds that an earlier import used another.
    source: &'a str,
    /// What the server has replied about the rooms: which are skipped, and how many messages fit.
    room_limits: RoomLimits<'a>,
}

impl<'a> ImportRun<'a> {
    /// Sends the whole archive to the server, step by step.
    fn execute(&mut self) -> io::Result<()> {
        let archive = self.archive;
        let catalog = self.archive.catalog();
        let source = catalog.source.clone();
        let is_dry_run = self.is_dry_run;
        self.server.call(&Request::Begin { version: VERSION, source, is_dry_run })?;

        // `Options` replaces the source that `Begin` gave with the one that is chosen here.
        let existing_rooms = self.choose_source()?;
        let source = self.source;
        let is_repair = self.is_repair;
        self.summary.source = source;
        self.server.call(&Request::Options { source: source.to_owned(), is_repair })?;

        users::send(archive, &mut self.server, &mut self.summary)?;
        self.send_rooms(&existing_rooms)?;

        let Self { server, summary, room_limits, .. } = self;

        // `Sync` waits until all linked servers have everything that was sent so far.
        server.call(&Request::Sync)?;
        StateSender { server, summary }.set_up_rooms(archive, source)?;
        StateSender { server, summary }.add_emoji(archive)?;

        let pins = MessageSender::new(archive, server, summary, mem::take(room_limits))
            .send_all(source)?;
        server.call(&Request::Sync)?;
        StateSender { server, summary }.pin(pins)?;

        server.call(&Request::Finish)?;
        Ok(())
    }

    /// Sets `self.source` to the candidate under which the most rooms already exist, and returns
    /// the IDs of those rooms.
    ///
    /// The exports of Slack and Mattermost don't name their chat. Their source is a guess, and an
    /// earlier import may have guessed another one.
    fn choose_source(&mut self) -> io::Result<HashSet<RoomId>> {
        let catalog = self.archive.catalog();
        let mut best_match = HashSet::new();
        for source in iter::once(&catalog.source).chain(&catalog.other_sources) {
            let existing = self.find_existing_rooms(source)?;
            if existing.len() > best_match.len() {
                self.source = source.as_str();
                best_match = existing;
            }
        }
        Ok(best_match)
    }

    /// Asks the server which of the archive's rooms an earlier import has created under `source`.
    fn find_existing_rooms(&mut self, source: &str) -> io::Result<HashSet<RoomId>> {
        // The earlier import may also have created rooms that this one leaves out.
        let catalog = self.archive.catalog();
        let empty_direct_ids = catalog.empty_direct_rooms.iter().map(|room| &room.id);
        let archive_ids =
            catalog.rooms.keys().chain(&catalog.unselected_rooms).chain(empty_direct_ids);
        let rooms: Vec<_> = archive_ids.map(|id| RoomId::imported(source, id)).collect();

        let mut existing = HashSet::new();
        for chunk in rooms.chunks(ROOMS_PER_REQUEST) {
            match self.server.call(&Request::FindRooms(chunk.to_vec()))? {
                Response::Rooms(found) => existing.extend(found),
                _ => return Err(unexpected()),
            }
        }
        Ok(existing)
    }

    /// Sends the public rooms, then the private ones, and then the direct ones. So public rooms get
    /// the first pick of names. `existing` are the rooms that an earlier import has created.
    fn send_rooms(&mut self, existing: &HashSet<RoomId>) -> io::Result<()> {
        let archive = self.archive;
        let catalog = archive.catalog();
        let mut rooms: Vec<_> = catalog.rooms.values().collect();
        rooms.sort_by_key(|room| convert_kind(room.kind));

        // Direct rooms without messages are not imported. But version 0.2.0 did create them,
        // without marking them as direct. Those that exist are sent, so that they get marked.
        for room in catalog.empty_direct_rooms.iter() {
            if existing.contains(&RoomId::imported(self.source, &room.id)) {
                rooms.push(room);
            }
        }

        for room in rooms {
            self.send_room(room)?;
        }
        Ok(())
    }

    /// Sends one room with its members, and records the server's response.
    fn send_room(&mut self, room: &'a record::Room) -> io::Result<()> {
        let catalog = self.archive.catalog();
        let mut imported =
            ImportedRoom::new(room.id.clone(), convert_kind(room.kind), room.name.clone());
        imported.topic = room.topic.clone();
        imported.owner = room.owner.clone();

        let members = room.members.iter().filter_map(|id| catalog.users.get(id));
        imported.members = members.map(users::without_profile).collect();

        // The catalog lists a closed team's public channel as private.
        let is_in_closed_team = self.archive.is_in_closed_team(&room.id);
        if is_in_closed_team && self.closed_teams == Some(ClosedTeams::Public) {
            imported.kind = ImportedRoomKind::Public;
        }
        let mut response = self.server.call(&Request::Room(imported.clone()))?;

        // If an earlier import made that channel public, the server skips it when it is sent as
        // private. Without `--closed-teams`, the earlier choice stays, so send it again as public.
        let is_skipped =
            matches!(response, Response::Room { outcome: RoomOutcome::Skipped(_), .. });
        if is_in_closed_team && self.closed_teams.is_none() && is_skipped {
            imported.kind = ImportedRoomKind::Public;
            response = self.server.call(&Request::Room(imported.clone()))?;
        }

        let Response::Room { outcome, capacity } = response else { return Err(unexpected()) };
        if is_in_closed_team {
            self.note_closed_team(room, imported.kind, &outcome);
        }
        if let RoomOutcome::Skipped(reason) = &outcome {
            self.room_limits.skipped.insert(&room.id, reason.clone());
        }
        if let Some(capacity) = capacity {
            self.room_limits.capacities.insert(RoomId::imported(self.source, &room.id), capacity);
        }

        self.summary.rooms.push((room, outcome));
        Ok(())
    }

    /// Records in the summary what has become of a closed team's channel that was sent as `kind`.
    fn note_closed_team(
        &mut self,
        room: &'a record::Room,
        kind: ImportedRoomKind,
        outcome: &RoomOutcome,
    ) {
        if kind == ImportedRoomKind::Public {
            self.summary.kept_public.insert(&room.id);
        }

        let note = match (kind, outcome) {
            (ImportedRoomKind::Private, RoomOutcome::Created(_)) => {
                "public channel made private, because its team is closed to some users; see \
                 --closed-teams"
            }
            (ImportedRoomKind::Public, RoomOutcome::Exists(_)) if self.closed_teams.is_none() => {
                "channel stays public, although its team is now closed to some users"
            }
            _ => return,
        };
        self.summary.notes.add(note, || room.name.clone());
    }
}

const fn convert_kind(kind: RoomKind) -> ImportedRoomKind {
    match kind {
        RoomKind::Public => ImportedRoomKind::Public,
        RoomKind::Private => ImportedRoomKind::Private,
        RoomKind::Direct => ImportedRoomKind::Direct,
    }
}
