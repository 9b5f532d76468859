//! Scheduled messages.

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::plans::{
    AccessEnd, CONFIRMATION_PAUSES_MS, CancelScheduled, ListPlans, ScheduleMessage, Scheduled,
};
use chatty_protocol::session::Code;
use chatty_protocol::session::Target;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message::Extras;

use super::Chat;

impl Chat {
    /// Has the servers send a message at this Unix millisecond, and returns its ID. Of the extras, only a reply counts.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn schedule(
        &self,
        to: Target,
        text: &str,
        extras: &Extras,
        at_ms: u64,
    ) -> Result<Identity, Failure> {
        let request =
            ScheduleMessage::new(to, text.to_owned(), at_ms, extras.reply, extras.is_thread_only);

        let answer = match extras.mark_for(text) {
            // A server of 0.4.0 can't read the mark.
            Some(Kind::Text) => match self.query(request.clone().marked_as_text()).await {
                Err(Failure::Refused(Code::Invalid | Code::Unknown, _)) => {
                    self.query(request).await
                }
                answer => answer,
            },
            _ => self.query(request).await,
        };
        Ok(answer?.message)
    }

    /// What the user has to do for a message to be sent at this time, if their access ends before it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn schedule_warning(&self, at_ms: u64) -> Result<Option<String>, Failure> {
        let end: Option<AccessEnd> = self.query_extra(ListPlans::default()).await?;
        Ok(end.and_then(|end| end.warning(at_ms)).map(String::from))
    }

    /// The user's messages that wait or have failed, earliest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn scheduled(&self) -> Result<Vec<Scheduled>, Failure> {
        Ok(self.query(ListPlans::default()).await?.scheduled)
    }

    /// Cancels one of them. Returns false if a server that could send it doesn't have the cancellation yet.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn cancel_scheduled(&self, scheduled: &Scheduled) -> Result<bool, Failure> {
        let request = CancelScheduled::new(scheduled.message, scheduled.content.site.clone());
        for pause_ms in CONFIRMATION_PAUSES_MS {
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            let answer = self.query_all(request.clone()).await?.pop();
            if answer.is_some_and(|answer| answer.is_confirmed) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
