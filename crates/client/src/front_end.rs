//! The first released interface for front ends: a wrapper around [`ViewSession`] that uses the frozen types of
//! [`chatty_view::released`]. It gains no features; new front ends use [`ViewSession`] directly.

use chatty_view::{Act, Call, LineId, Look, Screen, Sees};

use crate::chat::{ConnectError, Options};
use crate::cluster::Cluster;
use crate::session::{Update, ViewSession};

/// See [`Update`].
#[derive(Clone, Debug, PartialEq)]
pub enum News {
    /// The screen has changed.
    Changed,
    /// The user was mentioned in a conversation that they are not looking at.
    Call(Call),
    /// The session has ended: the reason, or `None` if the user quit.
    Ended(Option<String>),
}

impl From<Update> for News {
    fn from(update: Update) -> Self {
        match update {
            Update::Changed => Self::Changed,
            Update::Notification(notification) => Self::Call(notification.into()),
            Update::Ended(reason) => Self::Ended(reason),
        }
    }
}

/// A front end's session, with the API of the first release.
pub struct Face(ViewSession);

impl Face {
    /// See [`ViewSession::start`].
    ///
    /// # Errors
    /// Any [`ConnectError`] except [`ConnectError::NoServer`].
    pub async fn start(cluster: &Cluster, options: Options) -> Result<Self, ConnectError> {
        ViewSession::start(cluster, options).await.map(Self)
    }

    /// See [`ViewSession::act`].
    pub fn act(&mut self, act: Act) {
        self.0.act(act.into());
    }

    /// See [`ViewSession::show_info`].
    pub fn answer(&mut self, text: String) {
        self.0.show_info(text);
    }

    /// See [`ViewSession::set_visibility`].
    pub fn sees(&mut self, sees: Sees) {
        self.0.set_visibility(sees.into());
    }

    /// See [`ViewSession::snapshot`].
    pub fn show(&self, look: &Look) -> Screen {
        self.0.snapshot(&(*look).into()).into()
    }

    /// See [`ViewSession::draft`].
    pub fn draft(&self) -> &str {
        self.0.draft()
    }

    /// See [`ViewSession::tick`].
    pub fn tick(&mut self) {
        self.0.tick();
    }

    /// See [`ViewSession::below`].
    pub fn below(&self, from: Option<LineId>, by: usize) -> Option<LineId> {
        self.0.below(from, by)
    }

    /// See [`ViewSession::complete`].
    pub fn complete(&self, before: &str) -> Vec<String> {
        self.0.complete(before)
    }

    /// See [`ViewSession::outstanding`].
    pub fn outstanding(&self) -> (usize, usize) {
        self.0.outstanding()
    }

    /// See [`ViewSession::is_all_sent`].
    pub fn is_all_said(&self) -> bool {
        self.0.is_all_sent()
    }

    /// See [`ViewSession::unacknowledged`].
    pub fn unanswered(&self) -> (usize, usize) {
        self.0.unacknowledged()
    }

    /// See [`ViewSession::next`].
    pub async fn next(&mut self) -> News {
        self.0.next().await.into()
    }

    /// See [`ViewSession::next_ready`].
    pub fn next_ready(&mut self) -> Option<News> {
        self.0.next_ready().map(News::from)
    }

    /// See [`ViewSession::close`].
    pub async fn settle(self) {
        self.0.close().await;
    }
}
