//! An interactive session: [`chatty_view::View`] connected to the network and to the account's files.
//!
//! A front end reports what the user does ([`ViewSession::act`]), waits for updates ([`ViewSession::next`]) and draws
//! [`ViewSession::snapshot`]. It needs no chat state of its own.

mod details;

use std::io;
use std::path::PathBuf;
use std::time::Duration;

use chatty_protocol::client::{Answer, ClientEvent, Input, Output};
use chatty_protocol::session::ErrorReason;
use chatty_protocol::time::Time;
use chatty_protocol::types::file::Attachment;
use chatty_view::{
    AccountState, Action, Capability, Destination, EntryId, Notification, Snapshot, Upload, View,
    Viewport, Visibility, view,
};

use crate::chat::accounts::device_name;
use crate::chat::stored_account::Account;
use crate::chat::{ConnectError, Options, Prepared, prepare, seed};
use crate::cluster::Cluster;
use crate::driver::{Driver, Machine, Sockets, Step};
use crate::private_files;
use crate::session::details::Details;
use crate::transfer::FileServers;
use tokio::task::JoinHandle;

/// The room for a user who is in none.
const DEFAULT_ROOM: &str = "lobby";
/// The warning for a user who has another session open.
const NO_OUTBOX: &str =
    "another chatty of yours is running: if this one crashes, its unsent messages are lost";
/// How long to wait for the connection to close.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(200);

/// An event that a front end reacts to.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Update {
    /// The snapshot has changed.
    Changed,
    /// The user was mentioned in a conversation that they are not looking at.
    Notification(Notification),
    /// The session has ended: the reason, or `None` if the user quit.
    Ended(Option<String>),
}

impl Machine for View {
    type Told = view::Output;

    fn is_resting(&self) -> bool {
        self.client().is_resting()
    }

    fn handle(&mut self, now: Time, input: Input) {
        Self::handle(self, now, view::Input::Net(input));
    }

    fn handle_timeout(&mut self, now: Time) {
        Self::handle_timeout(self, now);
    }

    fn next_deadline(&self) -> Option<Time> {
        Self::next_deadline(self)
    }

    fn poll(&mut self) -> Option<Step<view::Output>> {
        Some(match self.poll_output()? {
            // The client's events and updates are for the session. Its other outputs are for the driver.
            view::Output::Net(output @ (Output::Emit(_) | Output::Tell(_))) => {
                Step::Tell(view::Output::Net(output))
            }
            view::Output::Net(output) => Step::Do(output),
            output => Step::Tell(output),
        })
    }
}

/// An interactive session for a front end.
pub struct ViewSession {
    driver: Driver<View>,
    account: Account,
    /// `None` if the account has no file, or once a write has failed.
    drafts: Option<Drafts>,
    /// Whether pending messages are persisted in an outbox file.
    has_outbox: bool,
    has_offered_password: bool,
    is_hidden: bool,
    /// The value of [`View::renewals`] when all copies of the account's file were last updated.
    renewals: u64,
    /// The profiles and quoted messages that were already requested.
    details: Details,
}

/// The drafts file. It is written in the background, so that typing never waits for the disk.
struct Drafts {
    file: PathBuf,
    /// The write in progress.
    writing: Option<JoinHandle<io::Result<()>>>,
    /// The contents to write next. Newer ones replace them.
    next: Option<Vec<u8>>,
}

impl Drafts {
    const fn new(file: PathBuf) -> Self {
        Self { file, writing: None, next: None }
    }

    /// What the last session saved. An unreadable file is treated as empty, because losing drafts is not fatal.
    fn read(&self) -> Vec<u8> {
        std::fs::read(&self.file).unwrap_or_default()
    }

    /// Starts the next write, unless one is in progress.
    fn start_write(&mut self) {
        if self.writing.is_none()
            && let Some(next) = self.next.take()
        {
            let file = self.file.clone();
            let write = move || private_files::write(&file, &next);
            self.writing = Some(tokio::task::spawn_blocking(write));
        }
    }

    /// Waits for the write in progress, and starts the next. Without one, it waits forever. Cancel-safe.
    async fn written(&mut self) -> io::Result<()> {
        let Some(writing) = &mut self.writing else { return std::future::pending().await };
        let written = writing.await;
        self.writing = None;
        self.start_write();
        written.unwrap_or_else(|error| Err(io::Error::other(error)))
    }

    /// Writes everything that remains. An error has either been reported already or is ignored.
    async fn finish(self) {
        if let Some(writing) = self.writing {
            let _ = writing.await;
        }
        if let Some(next) = self.next {
            let _ = private_files::write(&self.file, &next);
        }
    }
}

impl ViewSession {
    /// Starts connecting. Actions wait until a server is reached. Drafts from the last session are restored.
    ///
    /// # Errors
    /// Any [`ConnectError`] except [`ConnectError::NoServer`].
    pub async fn start(cluster: &Cluster, options: Options) -> Result<Self, ConnectError> {
        Self::start_with(cluster, options, |view| view).await
    }

    /// Like [`Self::start`], for a front end that shows Activity, threads and profiles. See [`View::with_activity`]
    /// and [`View::with_profiles`].
    ///
    /// # Errors
    /// As for [`Self::start`].
    pub async fn start_with_activity(
        cluster: &Cluster,
        options: Options,
    ) -> Result<Self, ConnectError> {
        Self::start_with(cluster, options, |view| {
            view.with_activity().with_profiles().with_calls().with_apps()
        })
        .await
    }

    /// Like [`Self::start`], with every capability but these. Call [`Self::load_details`] for what is shown.
    ///
    /// # Errors
    /// As for [`Self::start`].
    pub async fn start_with_all_except(
        cluster: &Cluster,
        options: Options,
        excluded: &[Capability],
    ) -> Result<Self, ConnectError> {
        Self::start_with(cluster, options, |view| view.with_all_except(excluded)).await
    }

    async fn start_with(
        cluster: &Cluster,
        options: Options,
        configure: impl FnOnce(View) -> View,
    ) -> Result<Self, ConnectError> {
        let Prepared { trust, mut account, config, outbox, learned } =
            prepare(cluster, &options).await?;

        let drafts = account.drafts_path().map(Drafts::new);
        let saved_drafts = drafts.as_ref().map(Drafts::read).unwrap_or_default();
        let view = View::new(view::Config {
            client: config,
            seed: seed()?,
            landing: DEFAULT_ROOM.to_owned(),
            kept: saved_drafts,
        });
        let mut view = configure(view).on_device(device_name(account.file().as_ref()));
        if let Some(restrictions) = account.take_new_restrictions() {
            view.adopt_restrictions(Time::default(), &restrictions);
        }

        let has_outbox = outbox.is_some();
        if !has_outbox {
            view.answer(NO_OUTBOX.to_owned());
        }

        let mut driver = Driver::of(view, Sockets::Own, trust)
            .with_listeners(account.listeners_path())
            .with_learned_servers(learned)
            .with_identity(account.file());
        if let Some(outbox) = outbox {
            driver = driver.with_outbox(outbox);
        }

        Ok(Self {
            driver,
            account,
            drafts,
            has_outbox,
            has_offered_password: false,
            is_hidden: false,
            renewals: 0,
            details: Details::default(),
        })
    }

    /// Handles something that the user did.
    pub fn act(&mut self, action: Action) {
        // Restrictions that the account's other programs have left must be adopted before anything else is sent.
        if let Some(restrictions) = self.account.take_new_restrictions() {
            self.driver.with(|view, now| view.adopt_restrictions(now, &restrictions));
        }
        self.driver.with(|view, now| view.handle(now, view::Input::Action(action)));
    }

    /// Loads the authors' profiles and the quoted messages of a snapshot. Returns whether any are on their way.
    pub fn load_details(&mut self, snapshot: &Snapshot, notifications: &[Notification]) -> bool {
        for action in self.details.missing(snapshot, notifications) {
            self.act(action);
        }
        self.driver.machine().is_loading_details()
    }

    /// See [`View::label_author`](chatty_view::View::label_author).
    pub fn label_author(&self, notification: &mut Notification) {
        self.driver.machine().label_author(notification);
    }

    /// Shows a text to the user alone, in the active conversation.
    pub fn show_info(&mut self, text: String) {
        self.driver.with(|view, _| view.answer(text));
    }

    /// Shows an error to the user alone, in the active conversation.
    pub fn show_error(&mut self, text: String) {
        self.driver.with(|view, _| view.trouble(text));
    }

    /// See [`View::take_destination`].
    ///
    /// # Errors
    /// Why the user can't send a message now.
    pub fn take_destination(&mut self) -> Result<Destination, String> {
        // `Driver::with` returns nothing, so the closure overwrites this placeholder.
        let mut destination = Err(String::new());
        self.driver.with(|view, _| destination = view.take_destination());
        destination
    }

    /// See [`View::send_file`].
    pub fn send_file(&mut self, to: Destination, file: Attachment, caption: &str) {
        self.driver.with(|view, now| view.send_file(now, to, file, caption));
    }

    /// The user's unfinished uploads, oldest first.
    pub fn uploads(&self) -> Vec<Upload> {
        self.driver.machine().uploads()
    }

    /// Suggests `/register` to a guest who has sent a message or owns the chat, once per session. Call it after each
    /// update.
    pub fn offer_password(&mut self) {
        let view = self.driver.machine();
        if self.has_offered_password || !view.should_offer_password() {
            return;
        }

        // A name with a `~` suffix cannot be registered.
        let nick = view.client().called();
        let name = if nick.contains('~') { "NAME" } else { nick };
        let text =
            format!("To keep your account if you lose this computer: /register {name} PASSWORD");
        self.has_offered_password = true;
        self.show_info(text);
    }

    /// Reports whether the user can see the front end.
    pub fn set_visibility(&mut self, visibility: Visibility) {
        self.driver.with(|view, now| view.handle(now, view::Input::Visibility(visibility)));
        self.is_hidden = visibility == Visibility::Hidden;
        self.update_background();
    }

    /// Saves traffic while the front end is hidden, at the price of noticing a failed server only after half a
    /// minute. Call it before the first [`Self::next`].
    pub fn rest_while_hidden(&mut self) {
        self.driver.allow_background();
    }

    /// Puts the view in the background while the front end is hidden, if the current connection allows it.
    fn update_background(&mut self) {
        let is_background = self.is_hidden && self.driver.can_rest();
        self.driver.with(|view, now| view.set_background(now, is_background));
    }

    /// Everything that a front end draws.
    pub fn snapshot(&self, viewport: &Viewport) -> Snapshot {
        self.driver.machine().snapshot(viewport)
    }

    /// The results of [`Action::Account`] requests.
    pub fn account(&self) -> &AccountState {
        self.driver.machine().account()
    }

    /// The servers for uploading and downloading files, with the tickets that the view provides.
    pub fn file_servers(&self) -> FileServers {
        self.driver.file_servers(self.driver.machine().client())
    }

    /// The composer's text.
    pub fn draft(&self) -> &str {
        self.driver.machine().draft()
    }

    /// Advances the clock, so that the times in the next snapshot are current.
    pub fn tick(&mut self) {
        self.driver.with(View::handle_timeout);
    }

    /// See [`View::below`].
    pub fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        self.driver.machine().below(from, by)
    }

    /// See [`View::is_deleted`].
    pub fn is_deleted(&self, link: &str) -> bool {
        self.driver.machine().is_deleted(link)
    }

    /// See [`View::is_confirming`].
    pub fn is_confirming(&self) -> bool {
        self.driver.machine().is_confirming()
    }

    /// Completions for the word before the cursor.
    pub fn complete(&self, before: &str) -> Vec<String> {
        self.driver.machine().complete(before)
    }

    /// The number of unacknowledged messages, and the number that are not yet known to be replicated.
    pub fn outstanding(&self) -> (usize, usize) {
        self.driver.machine().client().outstanding()
    }

    /// Whether every message is acknowledged, including those that waited for a user lookup.
    pub fn is_all_sent(&self) -> bool {
        let (unacknowledged, _) = self.outstanding();
        unacknowledged == 0 && !self.driver.machine().has_more_to_say()
    }

    /// The number of unacknowledged messages, also after the session has ended, and how many of them the next session
    /// will send.
    pub fn unacknowledged(&self) -> (usize, usize) {
        let view = self.driver.machine();
        let (pending, _) = self.outstanding();
        let submitted = pending + view.cut_short();

        // A text whose recipient was still being looked up never reached the outbox.
        let total = submitted + view.unsaid();
        let saved = if self.has_outbox { submitted } else { 0 };
        (total, saved)
    }

    /// Waits for the next update. Cancel-safe.
    pub async fn next(&mut self) -> Update {
        self.update_background();
        loop {
            let drafts_written = async {
                match &mut self.drafts {
                    Some(drafts) => drafts.written().await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                output = self.driver.next() => {
                    if let Some(update) = self.handle_output(output) {
                        return update;
                    }
                }
                result = drafts_written => {
                    if let Err(error) = result {
                        self.disable_drafts(&error);
                    }
                }
            }
        }
    }

    /// The next update, if one is ready.
    pub fn next_ready(&mut self) -> Option<Update> {
        loop {
            let output = self.driver.next_ready()?;
            if let Some(update) = self.handle_output(output) {
                return Some(update);
            }
        }
    }

    /// Handles an output of the view. Returns the update for the front end, if it causes one.
    fn handle_output(&mut self, output: view::Output) -> Option<Update> {
        let update = match output {
            view::Output::Changed => Update::Changed,
            view::Output::Notify(notification) => Update::Notification(notification),
            view::Output::Keep(saved) => {
                self.save_drafts(saved);
                return None;
            }
            view::Output::Net(Output::Emit(event)) => return self.handle_event(event),
            view::Output::Net(_) => return None,
        };

        self.account.save_restrictions(self.driver.machine().client());
        if self.account.is_save_due() {
            self.save();
        }
        Some(update)
    }

    /// Keeps the account's file up to date during the session. Returns an update only when the session ends.
    fn handle_event(&mut self, event: ClientEvent) -> Option<Update> {
        self.account.forget_if_deleted(&event, self.driver.machine().client());

        // A new password or name invalidates the account's older tokens, wherever they are stored.
        let renewals = self.driver.machine().renewals();
        if renewals != self.renewals {
            self.renewals = renewals;
            self.save();
            self.account.renew_copies();
        }

        match event {
            ClientEvent::Attached(_) => self.save(),
            ClientEvent::Named { nick, taken: None } => self.account.renamed(&nick),
            ClientEvent::Answered { answer: Answer::Named(named), .. } if named.taken.is_none() => {
                self.account.renamed(&named.nick);
            }
            ClientEvent::Unkept(_) => self.has_outbox = false,
            ClientEvent::Ended(reason) => {
                self.save();
                let advice = self.advice_after_end();
                return Some(Update::Ended(reason.map(|reason| format!("{reason}{advice}"))));
            }
            _ => {}
        }
        None
    }

    /// What to append to the reason why the session ended. It is empty unless a new login lets unsent messages go out.
    fn advice_after_end(&self) -> &'static str {
        let needs_login = matches!(
            self.driver.machine().client().end_reason(),
            Some(ErrorReason::LoginExpired | ErrorReason::SecondFactorRequired)
        );
        if needs_login && self.has_outbox {
            ". Then start chatty again; any unsent messages are saved"
        } else {
            ""
        }
    }

    fn save_drafts(&mut self, saved: Vec<u8>) {
        if let Some(drafts) = &mut self.drafts {
            drafts.next = Some(saved);
            drafts.start_write();
        }
    }

    /// Stops saving drafts and reports that once. The session continues.
    fn disable_drafts(&mut self, error: &io::Error) {
        let Some(Drafts { file, .. }) = self.drafts.take() else { return };
        let text = format!("drafts can't be saved: {}: {error}", file.display());
        self.show_error(text);
    }

    /// Saves the account's newest token. Tells the user if that fails, or moves another account to a backup file.
    fn save(&mut self) {
        match self.account.save(self.driver.machine().client()) {
            Ok(None) => {}
            Ok(Some(file)) => {
                let file = file.display();
                self.show_info(format!("the account previously stored here was moved to {file}"));
            }
            Err(error) => {
                // Report the error only once.
                self.account.stop_saving();
                self.show_error(error.to_string());
            }
        }
    }

    /// Saves the drafts, and waits briefly for the last request to be sent.
    pub async fn close(mut self) {
        self.driver.with(|view, _| view.keep());
        // The drafts arrive as one of the view's outputs.
        while self.next_ready().is_some() {}
        if let Some(drafts) = self.drafts {
            drafts.finish().await;
        }

        self.driver.settle(CLOSE_TIMEOUT).await;
        // The last writes to the drafts and the outbox may have recreated a deleted account's files.
        self.account.remove_deleted_files();
    }
}
