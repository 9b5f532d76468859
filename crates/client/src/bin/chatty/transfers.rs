//! `/upload`, `/save` and `/cancel` in the terminal and in plain mode.
//!
//! The view sends the messages and lists the uploads. This module reads and writes the local files and transfers their
//! bytes, in background tasks that it checks several times a second.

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
/// The most files that wait to be sent, and the most downloads at once.
const QUEUED_MAX: usize = 16;
/// What the user can do about a failed upload.
pub const RESUME_HINT: &str = "/upload the file again to continue";

/// The session's transfers. Dropping it stops them.
#[derive(Default)]
pub struct Transfers {
    /// The files whose messages are not sent yet. They are prepared one at a time, which keeps their order.
    queued: VecDeque<QueuedFile>,
    /// The files of the view's uploads, by hash.
    sources: BTreeMap<String, Source>,
    uploads: BTreeMap<UploadId, RunningUpload>,
    downloads: Vec<Download>,
    check_at: Option<Instant>,
    has_warned: bool,
}

struct QueuedFile {
    name: String,
    size: u64,
    to: chatty_view::Destination,
    caption: String,
    /// The file, until a server has checked its size against the limits.
    unchecked: Option<(LocalFile, Metadata)>,
    preparing: Option<Task<Result<Source, String>>>,
}

struct RunningUpload {
    ticket: String,
    task: Task<Result<Uploaded, TransferFailure>>,
}

struct Download {
    name: String,
    size: u64,
    /// The newest upload when it started.
    follows: Option<UploadId>,
    task: Task<io::Result<PathBuf>>,
}

impl Transfers {
    /// Runs a command if it is for this module, and returns whether it was accepted. `/save` prefers the `selected`
    /// file to the latest.
    pub fn run(
        &mut self,
        view: &mut ViewSession,
        command: &MessageCommand,
        selected: Option<FileSummary>,
    ) -> Option<bool> {
        let result = match command {
            MessageCommand::Upload(arguments) => self.upload(view, arguments),
            MessageCommand::Save(path) => self.save(view, selected, path),
            MessageCommand::Cancel => return self.cancel(view).then_some(true),
            _ => return None,
        };
        Some(result.map_err(|problem| view.show_error(problem)).is_ok())
    }

    fn upload(&mut self, view: &mut ViewSession, arguments: &str) -> Result<(), String> {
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

    fn save(
        &mut self,
        view: &ViewSession,
        selected: Option<FileSummary>,
        path: &str,
    ) -> Result<(), String> {
        let file = selected.or_else(|| latest_file(view));
        let file = file.ok_or("No loaded message has a file. Scroll up to it first.")?;
        let name = file.name.clone();
        let size = file.size;
        let destination =
            Destination::create(paths::whole(path).as_deref(), &name, Overwrite::Never)
                .map_err(|error| format!("Not saved: {error}. Use /save with another path."))?;

        let ticket = match (file.state, file.ticket.clone()) {
            (FileStatus::Stored | FileStatus::Replicated, Some(ticket)) => ticket,
            (FileStatus::Uploading, _) => return Err(format!("{name} is still being uploaded.")),
            (FileStatus::Incomplete, _) => {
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
        let follows = view.uploads().last().map(|upload| upload.id);
        self.downloads.push(Download { name, size, follows, task });
        Ok(())
    }

    /// Cancels the last transfer, unless that is an upload, which the view cancels.
    fn cancel(&mut self, view: &mut ViewSession) -> bool {
        let last_upload = view.uploads().last().map(|upload| upload.id);
        let text = if let Some(file) = self.queued.pop_back() {
            format!("Cancelled the upload of {}.", file.name)
        } else if let Some(download) =
            self.downloads.pop_if(|download| last_upload <= download.follows)
        {
            format!("Cancelled the download of {}.", download.name)
        } else {
            return false;
        };
        view.show_info(text);
        true
    }

    /// When [`Self::advance`] is due. It is never due while nothing is being transferred.
    pub fn due(&mut self, view: &ViewSession) -> impl Future<Output = ()> + use<> {
        let is_busy = !self.uploads.is_empty() || self.status(view).is_some();
        self.has_warned &= is_busy;
        let at =
            is_busy.then(|| *self.check_at.get_or_insert_with(|| Instant::now() + CHECK_INTERVAL));
        async move {
            match at {
                Some(at) => sleep_until(at).await,
                None => std::future::pending().await,
            }
        }
    }

    /// Starts and stops tasks, and reports their progress and results.
    pub fn advance(&mut self, view: &mut ViewSession) {
        self.check_at = None;
        self.advance_queue(view);
        let listed = view.uploads();
        self.sources.retain(|hash, _| listed.iter().any(|upload| upload.hash == *hash));
        let mut running = std::mem::take(&mut self.uploads);
        for upload in listed.iter().filter(|upload| upload.error.is_none()) {
            if let Some(report) = self.advance_upload(view, upload, running.remove(&upload.id)) {
                view.act(Action::ReportUpload(upload.id, report));
            }
        }

        self.downloads.retain_mut(|download| {
            match download.task.result() {
                None => return true,
                Some(Ok(path)) => view.show_info(format!("Saved {}", path.display())),
                Some(Err(error)) => {
                    view.show_error(format!("{} was not saved: {error}", download.name))
                }
            }
            false
        });
    }

    fn advance_queue(&mut self, view: &mut ViewSession) {
        let Some(next) = self.queued.front_mut() else { return };
        let checks = view.snapshot(&Viewport::default()).upload_checks;
        let check = checks.into_iter().find(|check| check.size == next.size);
        let result = match (check.map(|check| check.status), &mut next.preparing) {
            (_, Some(task)) => task.result(),
            (Some(RequestStatus::Pending), _) => None,
            (Some(RequestStatus::Failed(reason)), _) => {
                Some(Err(format!("can't upload {}: {reason}", next.name)))
            }
            (_, preparing) => {
                let unchecked = next.unchecked.take();
                *preparing =
                    unchecked.map(|(file, metadata)| Task::spawn(|_| file.prepare(metadata)));
                None
            }
        };

        let Some(result) = result else { return };
        match (self.queued.pop_front(), result) {
            (Some(file), Ok(source)) => {
                view.send_file(file.to, source.attachment().clone(), &file.caption);
                self.sources.insert(hex::encode(&source.attachment().hash), source);
            }
            (_, Err(problem)) => view.show_error(problem),
            (None, Ok(_)) => {}
        }
    }

    /// Keeps an upload's task running, with its current ticket. Returns what the view doesn't know yet.
    fn advance_upload(
        &mut self,
        view: &ViewSession,
        upload: &Upload,
        running: Option<RunningUpload>,
    ) -> Option<UploadReport> {
        let ticket = upload.ticket.clone()?;
        let Some(source) = self.sources.get(&upload.hash) else {
            return Some(UploadReport::Failed("chatty was restarted".into()));
        };

        let mut running =
            running.filter(|transfer| transfer.ticket == ticket).unwrap_or_else(|| {
                // Like a message, it waits for the servers for as long as the session lasts.
                let servers = view.file_servers().with_patience(Duration::MAX);
                let source = source.clone();
                let own = ticket.clone();
                let task =
                    Task::spawn(
                        |progress| async move { servers.upload(&own, &source, progress).await },
                    );
                RunningUpload { ticket, task }
            });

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

    /// What is being transferred, such as `Uploading deck.jpg 40%, and 2 more`.
    pub fn status(&self, view: &ViewSession) -> Option<String> {
        let downloads = self.downloads.iter();
        let downloads = downloads.map(|download| {
            format!("Saving {} {}%", download.name, percent(download.task.bytes(), download.size))
        });
        let uploads = view.uploads().into_iter().filter(|upload| upload.error.is_none());
        let uploads = uploads.map(|upload| {
            format!("Uploading {} {}%", upload.name, percent(upload.sent_bytes, upload.size))
        });
        let queued = self.queued.iter().map(|file| format!("Preparing {}", file.name));
        let mut all = downloads.chain(uploads).chain(queued);
        let first = all.next()?;
        Some(match all.count() {
            0 => first,
            more => format!("{first}, and {more} more"),
        })
    }

    /// Whether to quit now. During a transfer, the first attempt only shows a warning.
    pub fn confirm_quit(&mut self, view: &mut ViewSession) -> bool {
        let Some(status) = self.status(view).filter(|_| !self.has_warned) else { return true };
        self.has_warned = true;
        view.show_error(format!("A transfer is not finished: {status}. Quit again to stop it."));
        false
    }
}

/// The last loaded file of the open thread, or else of the active conversation.
fn latest_file(view: &ViewSession) -> Option<FileSummary> {
    let active = view.snapshot(&Viewport::new(usize::MAX, None)).active?;
    let entries = match active.thread {
        Some(thread) => thread.root.into_iter().chain(thread.replies).collect(),
        None => active.entries,
    };
    entries.into_iter().rev().find_map(|entry| entry.file)
}

/// How much of a file has arrived, rounded down.
pub fn percent(bytes: u64, size: u64) -> u64 {
    bytes.saturating_mul(100).checked_div(size).unwrap_or_default()
}
