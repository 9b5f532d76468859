//! Interactive `chatty --plain`: a line-by-line front end for screen readers and simple terminals.
//!
//! The *view* (`chatty_view`) holds the chat's state, takes actions and returns snapshots to show.
//! The full-screen interface uses it too, so the commands are the same. Here the terminal does the
//! line editing, and output is append-only: [`Transcript`], [`Changes`] and [`Listings`] each look
//! at a new snapshot, and return lines only for what is new.
//!
//! The view expects a text box, whose content it calls the *draft*. Each entered line is therefore
//! set as the draft and then submitted. The view leaves a draft behind if it needs a password or a
//! confirmation, or if it refuses the line. This file turns those cases into prompts and errors.
//!
//! A *jump* is a `/goto` to an old message, which loads the entries around that message.

mod alert_marks;
mod changes;
mod details;
mod input;
mod listings;
mod transcript;

use std::time::{Duration, Instant};

use chatty_client::sanitize::one_line;
use chatty_client::session::{Update, ViewSession};
use chatty_client::{Cluster, Direct};
use chatty_view::account::user_commands::AccountCommand;
use chatty_view::commands::grammar::{ParsedInput, parse, password_at, split};
use chatty_view::commands::messages::MessageCommand;
use chatty_view::{
    Action, ActiveConversation, Capability, ComposerMode, ConnectionState, EntryId, HistoryState,
    Notification, Snapshot, Viewport, Visibility, commands::confirm,
};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep_until;

use crate::Trouble;
use crate::args::{Answers, Args};
use crate::output::clock::utc_offset_minutes;
use crate::output::printer::{self, Paint, unacknowledged};
use crate::terminal::IDLE_AFTER;
use crate::transfers::Transfers;
use changes::Changes;
use input::{Input, Prompt, Reader};
use listings::Listings;
use transcript::Transcript;

/// How long a request waits for its response.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// How long quitting waits for unacknowledged messages.
const QUIT_TIMEOUT: Duration = Duration::from_secs(3);
/// Updates are collected for this long before they are printed.
const PRINT_DELAY: Duration = Duration::from_millis(50);
/// How often to check timers while nothing happens.
const TICK: Duration = Duration::from_secs(1);
/// The viewport (the part of the timeline that a snapshot contains) for printing. It includes all
/// loaded entries, because a late message can be inserted anywhere in the timeline.
const ALL_ENTRIES: Viewport = Viewport::new(usize::MAX, None);
/// The most notifications kept while a password prompt suspends the output.
const NOTIFICATIONS_MAX: usize = 100;
/// The default argument of `/history`.
const HISTORY_DEFAULT: usize = 20;
/// The largest argument of `/history`.
const HISTORY_MAX: usize = 1000;

/// The view's capabilities that are switched off. `Activity` would move replies out of the
/// transcript, and the other two depend on it.
const EXCLUDED_CAPABILITIES: [Capability; 3] =
    [Capability::Activity, Capability::Plans, Capability::Reports];

const GREETING: &str = "Type /help for commands, /history for earlier messages, or /quit to exit.";

/// Runs the session until the user quits.
pub async fn run(args: &Args, cluster: &Cluster) -> Result<(), Trouble> {
    let mut options = args.options(Answers::Anywhere, REQUEST_TIMEOUT)?;
    // Receive the account's direct messages too.
    options.direct = Direct::Take;
    let mut session = Session {
        view: ViewSession::start_with_all_except(cluster, options, &EXCLUDED_CAPABILITIES).await?,
        reader: Reader::default(),
        transcript: Transcript::new(Paint::of_stdout()),
        changes: Changes::default(),
        listings: Listings::default(),
        transfers: Transfers::default(),
        notifications: Vec::new(),
        early_line: None,
        history: None,
        marked_read: None,
        last_input: Instant::now(),
        is_idle: false,
        quit_deadline: None,
        is_quitting: false,
    };
    session.view.act(Action::SetUtcOffset(utc_offset_minutes()));

    let end_reason = session.run().await;
    let Session { view, reader, .. } = session;
    // This restores the terminal if a password was being read.
    drop(reader);
    let (unacknowledged_count, saved_count) = view.unacknowledged();
    view.close().await;

    match end_reason? {
        Some(reason) => Err(Trouble::Say(reason)),
        None if unacknowledged_count > 0 => {
            Err(Trouble::Say(unacknowledged(unacknowledged_count, saved_count)))
        }
        None => Ok(()),
    }
}

/// The state of the front end: the view, the input in progress, and what has been printed.
struct Session {
    view: ViewSession,
    reader: Reader,
    /// Produces the lines for new entries and for changes of conversation or connection.
    transcript: Transcript,
    /// Produces the lines for edits, deletions, reactions and uploads.
    changes: Changes,
    /// Produces the lines for `/search`, `/thread` and `/goto`.
    listings: Listings,
    /// The uploads and downloads in progress.
    transfers: Transfers,
    /// Notifications that are not printed yet.
    notifications: Vec<Notification>,
    /// A line entered before the first conversation opened. Reading pauses until it is handled.
    early_line: Option<String>,
    history: Option<HistoryRequest>,
    /// The last entry that was reported to the view as read.
    marked_read: Option<EntryId>,
    last_input: Instant,
    /// Whether the user has entered nothing for so long that new messages stay unread.
    is_idle: bool,
    /// While quitting, when to stop waiting for acknowledgements. It is cleared once the view has
    /// been told to quit.
    quit_deadline: Option<Instant>,
    /// Whether the user has asked to quit. No more input is read then.
    is_quitting: bool,
}

/// A `/history` command that is waiting for older entries. It replaces scrolling, which the view
/// leaves to front ends.
struct HistoryRequest {
    /// How many messages to print.
    count: usize,
    /// The number of loaded messages when the last page was requested. `None` before the first.
    loaded_at_last_request: Option<usize>,
}

impl Session {
    /// Runs the event loop. Returns the reason why the session ended, or `None` if the user or a
    /// signal ended it.
    async fn run(&mut self) -> Result<Option<String>, Trouble> {
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut terminate = signal(SignalKind::terminate())?;
        let mut hangup = signal(SignalKind::hangup())?;
        printer::print(GREETING)?;

        // The next tick prints what is new. An update from the view brings the tick forward.
        let mut next_tick = Instant::now();
        loop {
            if self.early_line.is_none() && !self.is_quitting {
                self.reader.start(self.password_prompt().unwrap_or(Prompt::Line));
            }

            let transfers_due = self.transfers.due(&self.view);
            tokio::select! { biased;
                _ = terminate.recv() => return Ok(None),
                _ = hangup.recv() => return Ok(None),
                _ = interrupt.recv() => self.begin_quit(),
                () = sleep_until(next_tick.into()) => {
                    self.tick()?;
                    next_tick = Instant::now() + TICK;
                }
                input = self.reader.next(), if !self.is_quitting => {
                    self.on_input(input?)?;
                    self.print_news()?;
                }
                () = transfers_due => self.transfers.advance(&mut self.view),
                update = self.view.next() => match update {
                    Update::Ended(reason) => {
                        self.print_news()?;
                        return Ok(reason);
                    }
                    update => {
                        if let Update::Notification(notification) = update {
                            self.queue_notification(notification);
                        }
                        // This suggests `/register` to a guest, at most once.
                        self.view.offer_password();
                        next_tick = next_tick.min(Instant::now() + PRINT_DELAY);
                    }
                },
            }

            // The view answers `Action::Quit` with `Update::Ended`, which ends the loop.
            if let Some(deadline) = self.quit_deadline
                && (self.view.is_all_sent() || deadline <= Instant::now())
            {
                self.quit_deadline = None;
                self.view.act(Action::Quit);
            }
        }
    }

    /// Keeps a notification until it is printed. If there are too many, a page replaces the oldest.
    fn queue_notification(&mut self, notification: Notification) {
        if self.notifications.len() < NOTIFICATIONS_MAX {
            self.notifications.push(notification);
        } else if notification.is_urgent {
            self.notifications.remove(0);
            self.notifications.push(notification);
        }
    }

    /// Runs the timers, prints what is new, and retries a line that was entered too early.
    fn tick(&mut self) -> Result<(), Trouble> {
        self.view.tick();
        if !self.is_idle && self.last_input.elapsed() >= IDLE_AFTER {
            self.is_idle = true;
            self.view.set_visibility(Visibility::Hidden);
        }

        self.print_news()?;
        if let Some(line) = self.early_line.take() {
            self.on_line(line)?;
            self.print_news()?;
        }
        Ok(())
    }

    /// Stops reading input, and starts to wait for the remaining acknowledgements. During a file
    /// transfer, the first attempt to quit only shows a warning.
    fn begin_quit(&mut self) {
        if self.is_quitting {
            return;
        }

        let is_confirmed = self.transfers.confirm_quit(&mut self.view);
        if is_confirmed {
            self.is_quitting = true;
            self.quit_deadline = Some(Instant::now() + QUIT_TIMEOUT);
        }
    }

    /// The prompt for the password or code that the view is waiting for, if any.
    ///
    /// The view asks for a password by leaving a draft that ends where the password starts, such as
    /// `/login ann` followed by a space. In the commands below, `None` is the missing password or
    /// code.
    fn password_prompt(&self) -> Option<Prompt> {
        let draft = self.view.draft();
        if !draft.ends_with(' ') {
            return None;
        }

        match parse(draft) {
            ParsedInput::Account(AccountCommand::Verify(None)) => Some(Prompt::Code),
            ParsedInput::Register(_, None) => Some(Prompt::NewPassword),
            ParsedInput::Login(_, None) | ParsedInput::Account(AccountCommand::Password(None)) => {
                Some(Prompt::Password)
            }
            _ => None,
        }
    }

    fn on_input(&mut self, input: Input) -> Result<(), Trouble> {
        self.last_input = Instant::now();
        if self.is_idle {
            self.is_idle = false;
            self.view.set_visibility(Visibility::Visible);
            // Report the last entry again, because it stayed unread while the user was idle.
            self.marked_read = None;
        }

        match input {
            // The view asked for a password while this line was already being read. So the line
            // is the password, and the terminal has shown it.
            Input::Line(line) if self.password_prompt().is_some() => {
                input::erase_echo(&line)?;
                self.submit(format!("{}{line}", self.view.draft()))
            }
            Input::Line(line) => {
                // The user may type a password as part of a command, as in `/login ann secret`.
                let has_password = password_at(&line).is_some() && !lacks_password(&parse(&line));
                if has_password {
                    input::erase_echo(&line)?;
                }

                // The line may switch conversations, so finish printing the current one first.
                self.print_news()?;
                self.on_line(line)
            }
            Input::Password(password) if self.password_prompt().is_some() => {
                self.submit(format!("{}{}", self.view.draft(), password.reveal()))
            }
            // The prompt is out of date, so the password must not be submitted as a message.
            Input::Password(_) => printer::print("Cancelled."),
            Input::Cancelled(reason) => {
                // Submitting an empty line clears the draft, and abandons a password change.
                self.submit(String::new())?;
                printer::print(&reason)
            }
            Input::End => {
                self.begin_quit();
                Ok(())
            }
        }
    }

    /// Handles an entered line. It is a command, a message, the new text for `/edit`, or the answer
    /// to a request for confirmation.
    fn on_line(&mut self, line: String) -> Result<(), Trouble> {
        let command = parse(&line);
        if command == ParsedInput::Quit {
            self.begin_quit();
            return Ok(());
        }
        if self.view.snapshot(&Viewport::default()).active.is_none() {
            self.early_line = Some(line);
            return Ok(());
        }

        // Any new line ends a pending jump. The line may switch conversations, and the view would
        // then abandon the jump without an error that the transcript could see.
        self.transcript.is_jumping = false;
        if self.is_editing() {
            return self.finish_edit(line);
        }

        // The view keeps a line as the draft while it asks for confirmation. An empty line or the
        // same line again confirms it, and anything else cancels it.
        let draft = self.view.draft().to_owned();
        let is_draft_irreversible = is_irreversible(&draft);
        let awaits_confirmation = is_draft_irreversible || self.view.is_confirming();
        if awaits_confirmation && line != draft {
            if command == ParsedInput::Nothing {
                return self.submit(draft);
            }
            self.view.act(Action::SetDraft(String::new()));
            printer::print("Cancelled.")?;

            // The line that cancels is handled as usual below, unless it was only an answer. After
            // an irreversible command, any text is an answer. After a message, only "no" is, and
            // other text is the corrected message.
            let is_command = line.starts_with('/');
            let is_no = line.trim().eq_ignore_ascii_case("no");
            if !is_command && (is_draft_irreversible || is_no) {
                return Ok(());
            }
        }

        // The view has no `/history`, so its parser doesn't know the command.
        if let ("/history", argument) = split(line.trim()) {
            return self.request_history(argument);
        }

        match command {
            ParsedInput::Nothing => Ok(()),
            command if lacks_password(&command) => {
                // The trailing space makes `password_prompt` ask for the password.
                self.view.act(Action::SetDraft(format!("{} ", line.trim_end())));
                Ok(())
            }
            ParsedInput::Message(command) => self.on_message_command(&command, line),
            _ => self.submit(line),
        }
    }

    /// Runs a command about messages or files. `line` is the command as it was typed.
    fn on_message_command(
        &mut self,
        command: &MessageCommand,
        line: String,
    ) -> Result<(), Trouble> {
        // `Transfers` runs commands such as `/upload` and `/save`. It returns `None` for others.
        let selected_file = None;
        let transfer_result = self.transfers.run(&mut self.view, command, selected_file);
        if let Some(is_accepted) = transfer_result {
            if let Some(status) = self.transfers.status(&self.view)
                && is_accepted
            {
                printer::print(&one_line(&status))?;
            }
            return Ok(());
        }

        self.prepare_for(command);
        self.submit(line)?;
        if self.is_editing() {
            printer::print(&format!("Editing: {}", one_line(self.view.draft())))?;
            printer::print("Type the new text, or press Enter to cancel.")?;
        }
        Ok(())
    }

    /// Prepares to print what a command is about to load.
    fn prepare_for(&mut self, command: &MessageCommand) {
        match command {
            // `/search` alone loads more results. Those that are loaded now are printed already.
            MessageCommand::Search(query) if query.is_empty() => {
                let search = self.view.snapshot(&Viewport::default()).with_member_names().search;
                if let Some(search) = search.filter(|search| search.has_more) {
                    self.listings.expect_results(search.hits.len());
                }
            }
            MessageCommand::Search(_) => self.listings.expect_results(0),
            // `/goto` alone returns to the newest messages, which is not a jump.
            MessageCommand::Goto(target) => self.transcript.is_jumping = !target.is_empty(),
            _ => {}
        }
    }

    /// Whether `/edit` is waiting for the new text.
    fn is_editing(&self) -> bool {
        let active = self.view.snapshot(&Viewport::default()).active;
        matches!(active.and_then(|active| active.composer_mode), Some(ComposerMode::Edit(_)))
    }

    /// Submits the new text for `/edit`. An empty text cancels the edit.
    fn finish_edit(&mut self, text: String) -> Result<(), Trouble> {
        if text.trim().is_empty() {
            printer::print("Cancelled.")?;
        } else {
            self.view.act(Action::SetDraft(text));
            self.view.act(Action::Submit);
        }

        // This also ends an edit that the view refused.
        self.view.act(Action::CancelComposerMode);
        Ok(())
    }

    /// Submits a line to the view, prints the result, and deals with a draft that the view leaves
    /// behind.
    fn submit(&mut self, line: String) -> Result<(), Trouble> {
        self.view.act(Action::SetDraft(line.clone()));
        // Without an open thread, this is an ordinary submit.
        self.view.act(Action::SubmitInThread);
        self.print_news()?;

        // Nothing is left to do if the view took the line, or if it wants a password next.
        let is_still_draft = !line.is_empty() && self.view.draft() == line;
        if !is_still_draft || self.password_prompt().is_some() {
            return Ok(());
        }
        if self.view.is_confirming() {
            return printer::print("To cancel, type no.");
        }

        // The view keeps a refused line for editing, which is not possible here.
        self.view.act(Action::SetDraft(String::new()));
        match self.view.snapshot(&Viewport::default()).active {
            // The view still holds earlier lines back for a user lookup or a login.
            Some(active) if active.is_draft_pending => {
                printer::print("! Not sent: too many lines are waiting for the server.")
            }
            _ => Ok(()),
        }
    }

    /// Executes `/history`. The messages are printed once [`Self::load_history`] has loaded them.
    fn request_history(&mut self, argument: &str) -> Result<(), Trouble> {
        let count = if argument.is_empty() { Some(HISTORY_DEFAULT) } else { argument.parse().ok() };
        match count.filter(|count| (1..=HISTORY_MAX).contains(count)) {
            Some(count) => {
                self.history = Some(HistoryRequest { count, loaded_at_last_request: None })
            }
            None => {
                printer::print(&format!("! Usage: /history [N], with N from 1 to {HISTORY_MAX}."))?
            }
        }
        Ok(())
    }

    /// Requests another page if `/history` needs one. Returns whether a page is on its way.
    fn load_history(&mut self, snapshot: &Snapshot) -> bool {
        let Some(request) = &mut self.history else { return false };
        let Some(active) = &snapshot.active else { return false };

        // Entries without an author are made by this client, such as the output of commands.
        let loaded = active.entries.iter().filter(|entry| entry.author.is_some()).count();
        if loaded >= request.count || snapshot.connection != ConnectionState::Connected {
            return false;
        }

        // A page that added nothing is not requested again.
        if active.history == HistoryState::Unloaded
            && request.loaded_at_last_request != Some(loaded)
        {
            request.loaded_at_last_request = Some(loaded);
            self.view.act(Action::LoadOlder);
            return true;
        }
        active.history == HistoryState::Loading
    }

    /// Prints what is new in the view, and marks it as read. Printing is put off while the user
    /// types a password, and while data for the output is still loading.
    fn print_news(&mut self) -> Result<(), Trouble> {
        if self.reader.is_reading_password() {
            return Ok(());
        }

        // `with_member_names` names each group conversation after its members.
        let snapshot = self.view.snapshot(&ALL_ENTRIES).with_member_names();

        // A printed line can't be corrected, so wait for everything that belongs in it. The
        // details are the authors' profiles and the quoted messages.
        let is_loading_history = self.load_history(&snapshot);
        if is_loading_history {
            return Ok(());
        }
        let is_loading_details = self.view.load_details(&snapshot, &self.notifications);
        if is_loading_details {
            return Ok(());
        }

        let history_count = self.history.take().map(|request| request.count);
        let mut notifications = std::mem::take(&mut self.notifications);
        for notification in &mut notifications {
            self.view.label_author(notification);
        }

        let mut lines = self.transcript.update(&snapshot, &notifications, history_count);
        let entries = snapshot.active.as_ref().map(|active| active.entries.as_slice());
        let is_deleted = |link: &str| self.view.is_deleted(link);
        lines.extend(self.changes.update(entries.unwrap_or_default(), is_deleted, Instant::now()));
        lines.extend(self.listings.update(&snapshot, Paint::of_stdout()));
        for line in lines {
            printer::print(&line)?;
        }

        if let Some(active) = &snapshot.active {
            self.mark_read(active);
        }
        Ok(())
    }

    /// Reports the conversation's last entry as read, unless that has been done already.
    fn mark_read(&mut self, active: &ActiveConversation) {
        // The view loads the next page whenever the last loaded entry is reported. After a jump,
        // that would go on page after page up to the newest. `focus` is the target of a jump.
        let is_in_past =
            self.transcript.is_jumping || (active.has_unloaded_newer && active.focus.is_some());
        if is_in_past {
            return;
        }

        let Some(last) = active.entries.last() else { return };
        if self.marked_read != Some(last.id) {
            self.marked_read = Some(last.id);
            self.view.act(Action::MarkRead(last.id));
        }
    }
}

/// Whether this is `/login NAME` or `/register NAME` without the password.
const fn lacks_password(command: &ParsedInput) -> bool {
    matches!(command, ParsedInput::Login(_, None) | ParsedInput::Register(_, None))
}

/// Whether a draft is a command that can't be undone, for which the view asks for confirmation.
fn is_irreversible(draft: &str) -> bool {
    confirm::irreversible(&parse(draft)).is_some()
}
