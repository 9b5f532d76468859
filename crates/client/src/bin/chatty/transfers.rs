//! Runs `/upload`, `/save` and `/cancel` for the full-screen terminal and for plain mode.
//!
//! The *view* ([`ViewSession`]) holds the chat's state, but doesn't touch local files. This module
//! reads, writes and transfers them in background tasks. The event loop waits for
//! [`Transfers::due`], and then calls [`Transfers::advance`] to poll those tasks.
//!
//! A file that the user uploads goes through these steps:
//!
//! 1. It waits in a queue, while a server checks its size against the limits.
//! 2. It is *prepared*: read and hashed, which gives a [`Source`].
//! 3. The view sends its message, and lists it as an [`Upload`]. A server issues a *ticket*, a
//!    string that grants access to that message's file.
//! 4. A task uploads the bytes with the ticket, and its progress is reported to the view.
//!
//! A download is a single task, of which the view knows nothing.

pub(crate) mod paths;
mod task;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use chatty_client::session::ViewSession;
use chatty_client::transfer::{Source, TransferFailure, Uploaded};
use chatty_protocol::types::strings::hex;
use chatty_view::commands::messages::MessageCommand;
use chatty_view::{
    Action, FileStatus, FileSummary, RequestStatus, Upload, UploadId, UploadReport, Viewport,
};
use tokio::time::{Instant, sleep_until};

use crate::files::{Destination, LocalFile, Metadata, Overwrite};
use paths::UploadArguments;
use task::Task;

/// How often running transfers are checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum number of queued files. The same limit applies separately to running downloads.
const QUEUED_MAX: usize = 16;
/// What the user can do about a failed upload.
pub const RESUME_HINT: &str = "/upload the file again to continue";

/// The session's file transfers. Dropping this value stops them.
#[derive(Default)]
pub struct Transfers {
    /// The files whose messages are not sent yet. Only the first is prepared at any time, so that
    /// the messages keep their order.
    queued: VecDeque<QueuedFile>,
    /// The prepared files of the view's uploads, by their hash in hexadecimal.
    sources: BTreeMap<String, Source>,
    /// Those of the view's uploads that have a task.
    uploads: BTreeMap<UploadId, RunningUpload>,
    /// The running downloads, oldest first.
    downloads: Vec<Download>,
    /// When [`Self::advance`] is due, once [`Self::due`] has scheduled it.
    check_at: Option<Instant>,
    /// Whether the user was warned that quitting stops a transfer. It is reset when none is left.
    has_warned: bool,
}

/// A file from `/upload` whose message is not sent yet.
struct QueuedFile {
    name: String,
    /// The size in bytes.
    size: u64,
    /// The conversation that the message goes to, and what it replies to.
    to: chatty_view::Destination,
    caption: String,
    /// The open file, and whether to keep a photo's metadata. Both move into the `preparing` task
    /// once the size has been checked.
    unchecked: Option<(LocalFile, Metadata)>,
    /// The task that prepares the file. Its error is a message for the user.
    preparing: Option<Task<Result<Source, String>>>,
}

/// The task that sends one file's bytes.
struct RunningUpload {
    /// The ticket with which the task was started.
    ticket: String,
    task: Task<Result<Uploaded, TransferFailure>>,
}

/// A file that `/save` is downloading.
struct Download {
    name: String,
    /// The size in bytes.
    size: u64,
    /// The view's newest upload when the download started. It tells `/cancel` which came last.
    preceding_upload: Option<UploadId>,
    /// The task, which returns the absolute path of the saved file.
    task: Task<io::Result<PathBuf>>,
}

impl Transfers {
    /// Runs `/upload`, `/save` or `/cancel`. `/save` saves the `selected` file, or else the latest.
    ///
    /// Returns `Some(true)` if the command was accepted, and `Some(false)` if an error was shown.
    /// `None` means that the view must run the command: it is a different command, or a `/cancel`
    /// that found nothing to cancel here.
    pub fn run(
        &mut self,
        view: &mut ViewSession,
        command: &MessageCommand,
        selected: Option<FileSummary>,
    ) -> Option<bool> {
        let result = match command {
            MessageCommand::Upload(arguments) => self.queue_upload(view, arguments),
            MessageCommand::Save(path) => self.start_download(view, selected, path),
            MessageCommand::Cancel => {
                let has_cancelled = self.cancel_last(view);
                return has_cancelled.then_some(true);
            }
            _ => return None,
        };

        match result {
            Ok(()) => Some(true),
            Err(problem) => {
                view.show_error(problem);
                Some(false)
            }
        }
    }

    /// Runs `/upload`: opens and queues the file, and asks a server to check its size. The error is
    /// a message for the user.
    fn queue_upload(&mut self, view: &mut ViewSession, arguments: &str) -> Result<(), String> {
        let UploadArguments { path, is_original, caption } = UploadArguments::parse(arguments)?;
        if self.queued.len() >= QUEUED_MAX {
            return Err("Too many files are waiting to be sent. Try again in a moment.".into());
        }

        let file = LocalFile::open(&path)?;
        let to = view.take_destination().map_err(|error| format!("Not sent: {error}"))?;
        view.act(Action::CheckUpload(file.size));

        let name = file.name.clone();
        let size = file.size;
        let unchecked = Some((file, Metadata::keep_if(is_original)));
        self.queued.push_back(QueuedFile { name, size, to, caption, unchecked, preparing: None });
        Ok(())
    }

    /// Runs `/save`. If `path` is empty, the file goes to the current folder. The error is a
    /// message for the user.
    fn start_download(
        &mut self,
        view: &ViewSession,
        selected: Option<FileSummary>,
        path: &str,
    ) -> Result<(), String> {
        let file = selected.or_else(|| latest_file(view));
        let file = file.ok_or("No loaded message has a file. Scroll up to it first.")?;
        let name = file.name.clone();
        let size = file.size;
        let wanted_path = paths::whole(path);
        let destination = Destination::create(wanted_path.as_deref(), &name, Overwrite::Never)
            .map_err(|error| format!("Not saved: {error}. Use /save with another path."))?;

        let ticket = match (file.state, file.ticket.clone()) {
            (FileStatus::Stored | FileStatus::Replicated, Some(ticket)) => ticket,
            (FileStatus::Uploading, _) => return Err(format!("{name} is still being uploaded.")),
            (FileStatus::Lost, _) => {
                return Err(format!("{name} is lost. Ask its sender to attach it again."));
            }
            (FileStatus::Incomplete | FileStatus::Unreachable, _) => {
                return Err(format!(
                    "{name} can't be saved, because no running server has all of it."
                ));
            }
            _ => return Err(format!("No server has offered {name} yet. Try again in a moment.")),
        };
        if self.downloads.len() >= QUEUED_MAX {
            return Err("Too many files are being saved. Try again in a moment.".into());
        }

        let servers = view.file_servers();
        let task = Task::spawn(|progress| async move {
            let sink = destination.writer()?;
            let download = servers.download(&ticket, file.attachment(), sink, progress);
            download.await.map_err(io::Error::other)?;
            std::path::absolute(destination.finish().await?)
        });
        let preceding_upload = view.uploads().last().map(|upload| upload.id);
        self.downloads.push(Download { name, size, preceding_upload, task });
        Ok(())
    }

    /// Cancels the last queued file, or else the last download unless an upload is newer. Returns
    /// `false` if it cancelled nothing. The view cancels the uploads that it lists.
    fn cancel_last(&mut self, view: &mut ViewSession) -> bool {
        let newest_upload = view.uploads().last().map(|upload| upload.id);
        if let Some(file) = self.queued.pop_back() {
            view.show_info(format!("Cancelled the upload of {}.", file.name));
            return true;
        }

        // Later uploads have greater IDs, and `None` (no upload) is less than any ID.
        let cancelled =
            self.downloads.pop_if(|download| newest_upload <= download.preceding_upload);
        let Some(download) = cancelled else { return false };
        view.show_info(format!("Cancelled the download of {}.", download.name));
        true
    }

    /// Schedules the next [`Self::advance`], and returns a future that completes when that is due.
    /// While nothing is being transferred, the future never completes.
    pub fn due(&mut self, view: &ViewSession) -> impl Future<Output = ()> + use<> {
        // A task may remain for an upload that the view no longer lists. `advance` must stop it.
        let is_busy = !self.uploads.is_empty() || self.status(view).is_some();
        let deadline = if is_busy {
            // The event loop calls this in every iteration, which must not postpone the check.
            Some(*self.check_at.get_or_insert_with(|| Instant::now() + CHECK_INTERVAL))
        } else {
            self.has_warned = false;
            None
        };

        async move {
            match deadline {
                Some(deadline) => sleep_until(deadline).await,
                None => std::future::pending().await,
            }
        }
    }

    /// Starts and stops tasks, and reports their progress and results to the view.
    pub fn advance(&mut self, view: &mut ViewSession) {
        self.check_at = None;
        self.advance_queue(view);

        let listed = view.uploads();
        self.sources.retain(|hash, _| listed.iter().any(|upload| upload.hash == *hash));

        // `advance_upload` puts back the tasks that continue. The others, whose uploads have failed
        // or are no longer listed, stop when `previous_tasks` is dropped.
        let mut previous_tasks = std::mem::take(&mut self.uploads);
        for upload in listed.iter().filter(|upload| upload.error.is_none()) {
            let previous = previous_tasks.remove(&upload.id);
            if let Some(report) = self.advance_upload(view, upload, previous) {
                view.act(Action::ReportUpload(upload.id, report));
            }
        }

        self.finish_downloads(view);
    }

    /// Removes the downloads that have ended, and shows their results.
    fn finish_downloads(&mut self, view: &mut ViewSession) {
        self.downloads.retain_mut(|download| {
            let Some(result) = download.task.result() else { return true };
            match result {
                Ok(path) => view.show_info(format!("Saved {}", path.display())),
                Err(error) => view.show_error(format!("{} was not saved: {error}", download.name)),
            }
            false
        });
    }

    /// Moves the first queued file on. Once the file is prepared, this sends its message.
    fn advance_queue(&mut self, view: &mut ViewSession) {
        let Some(first) = self.queued.front_mut() else { return };
        // The default viewport leaves the timeline's entries out of the snapshot.
        let size_checks = view.snapshot(&Viewport::default()).upload_checks;
        let size_check = size_checks.into_iter().find(|check| check.size == first.size);
        let Some(result) = first.advance(size_check.map(|check| check.status)) else { return };

        let Some(file) = self.queued.pop_front() else { return };
        match result {
            Ok(source) => {
                view.send_file(file.to, source.attachment().clone(), &file.caption);
                self.sources.insert(hex::encode(&source.attachment().hash), source);
            }
            Err(problem) => view.show_error(problem),
        }
    }

    /// Polls the task of one upload, and stores it in `self.uploads` if it is still running. A new
    /// task is started if there is no `previous` task, or if the ticket has changed.
    ///
    /// Returns what to report to the view, or `None` if nothing has changed.
    fn advance_upload(
        &mut self,
        view: &ViewSession,
        upload: &Upload,
        previous: Option<RunningUpload>,
    ) -> Option<UploadReport> {
        let ticket = upload.ticket.clone()?;
        let Some(source) = self.sources.get(&upload.hash) else {
            // The outbox has restored the message of an earlier process, but not its file.
            return Some(UploadReport::Failed("chatty was restarted".into()));
        };

        let reusable = previous.filter(|previous| previous.ticket == ticket);
        let mut running = reusable.unwrap_or_else(|| RunningUpload::start(view, source, ticket));

        match running.task.result() {
            Some(Ok(_)) => Some(UploadReport::Replicated),
            Some(Err(failure)) => Some(UploadReport::Failed(failure.to_string())),
            None => {
                let bytes = running.task.bytes();
                self.uploads.insert(upload.id, running);
                (bytes != upload.sent_bytes).then_some(UploadReport::Progress(bytes))
            }
        }
    }

    /// Describes the unfinished transfers, such as `Uploading deck.jpg 40%, and 2 more`. Returns
    /// `None` if there are none.
    pub fn status(&self, view: &ViewSession) -> Option<String> {
        let downloads = self.downloads.iter().map(|download| {
            format!("Saving {} {}%", download.name, percent(download.task.bytes(), download.size))
        });
        let active_uploads = view.uploads().into_iter().filter(|upload| upload.error.is_none());
        let uploads = active_uploads.map(|upload| {
            format!("Uploading {} {}%", upload.name, percent(upload.sent_bytes, upload.size))
        });
        let queued = self.queued.iter().map(|file| format!("Preparing {}", file.name));

        let mut descriptions = downloads.chain(uploads).chain(queued);
        let first = descriptions.next()?;
        Some(match descriptions.count() {
            0 => first,
            more => format!("{first}, and {more} more"),
        })
    }

    /// Handles an attempt to quit, and returns whether to quit now. During a transfer, the first
    /// attempt only shows a warning.
    pub fn confirm_quit(&mut self, view: &mut ViewSession) -> bool {
        let Some(status) = self.status(view) else { return true };
        if self.has_warned {
            return true;
        }

        self.has_warned = true;
        view.show_error(format!("A transfer is not finished: {status}. Quit again to stop it."));
        false
    }
}

impl QueuedFile {
    /// Starts or polls the file's preparation. `size_check` is the status of the server's check,
    /// if the view still has it.
    ///
    /// Returns `None` while the file is being checked or prepared. After that, returns the prepared
    /// file or an error message for the user.
    fn advance(&mut self, size_check: Option<RequestStatus>) -> Option<Result<Source, String>> {
        if let Some(task) = &mut self.preparing {
            return task.result();
        }

        match size_check {
            Some(RequestStatus::Pending) => None,
            Some(RequestStatus::Failed(reason)) => {
                Some(Err(format!("can't upload {}: {reason}", self.name)))
            }
            // No server has refused the size. Sending the message checks the limits again.
            _ => {
                let (file, metadata) = self.unchecked.take()?;
                self.preparing = Some(Task::spawn(|_progress| file.prepare(metadata)));
                None
            }
        }
    }
}

impl RunningUpload {
    fn start(view: &ViewSession, source: &Source, ticket: String) -> Self {
        // Like a message, an upload waits for the servers for as long as the session lasts.
        let servers = view.file_servers().with_patience(Duration::MAX);
        let source = source.clone();
        let task_ticket = ticket.clone();
        let task =
            Task::spawn(
                |progress| async move { servers.upload(&task_ticket, &source, progress).await },
            );
        Self { ticket, task }
    }
}

/// The last loaded file of the open thread, or else of the active conversation.
fn latest_file(view: &ViewSession) -> Option<FileSummary> {
    let all_loaded_entries = Viewport::new(usize::MAX, None);
    let active = view.snapshot(&all_loaded_entries).active?;
    let entries = match active.thread {
        Some(thread) => thread.root.into_iter().chain(thread.replies).collect(),
        None => active.entries,
    };
    entries.into_iter().rev().find_map(|entry| entry.file)
}

/// `bytes` as a percentage of a file's `size`, rounded down. It is 0 for an empty file.
pub fn percent(bytes: u64, size: u64) -> u64 {
    bytes.saturating_mul(100).checked_div(size).unwrap_or_default()
}
