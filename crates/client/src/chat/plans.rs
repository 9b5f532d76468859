//! The methods of [`Chat`] that schedule a message for later, and list and cancel such messages.
//!
//! The servers store a scheduled message and send it at its time, so the client need not be running
//! then. The protocol calls scheduled messages *plans*, and also the user's reminders, which
//! are listed and ended here too.

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::plans::{
    AccessEnd, CONFIRMATION_PAUSES_MS, CancelScheduled, ListPlans, ScheduleMessage, Scheduled,
    SetReminder,
};
use chatty_protocol::session::Code;
use chatty_protocol::session::Target;
use chatty_protocol::types::content::Kind;
use chatty_protocol::types::message::Extras;

use super::Chat;
use crate::activity::DetailedMessage;

impl Chat {
    /// Schedules a message for the time `at_ms`, in Unix milliseconds, and returns the message's
    /// ID.
    ///
    /// Of the `extras`, only these are used: the message that it replies to, whether it appears
    /// only in the thread, and whether it is meant as ordinary text.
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
        // The request may be repeated at another server, where someone else has the nickname.
        let to = match to {
            Target::Nick(nick) => Target::Account(self.user_named(&nick).await?.account),
            Target::Room(_) | Target::Account(_) => to,
        };
        let request =
            ScheduleMessage::new(to, text.to_owned(), at_ms, extras.reply, extras.is_thread_only);

        // A text that only looks like another kind of message, such as a poll, needs a mark which
        // says that it is ordinary text.
        let needs_text_mark = matches!(extras.mark_for(text), Some(Kind::Text));
        if !needs_text_mark {
            return Ok(self.query(request).await?.message);
        }

        let response = match self.query(request.clone().marked_as_text()).await {
            // A server of version 0.4.0 can't read the mark, so try again without it.
            Err(Failure::Refused(Code::Invalid | Code::Unknown, _)) => self.query(request).await,
            response => response,
        };
        Ok(response?.message)
    }

    /// Returns a warning if the user's access to the chat ends before `at_ms`, so that a message
    /// scheduled for then would not be sent. The warning says what the user has to do.
    ///
    /// Access ends when the user has to log in at their sign-on provider again, or when an external
    /// member's end date is reached.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn schedule_warning(&self, at_ms: u64) -> Result<Option<String>, Failure> {
        // The server reports the end of access along with the list, which is not needed here.
        let end: Option<AccessEnd> = self.query_extra(ListPlans::default()).await?;
        Ok(end.and_then(|end| end.warning(at_ms)).map(String::from))
    }

    /// Lists the user's scheduled messages that are still waiting or have failed, earliest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn scheduled(&self) -> Result<Vec<Scheduled>, Failure> {
        Ok(self.query(ListPlans::default()).await?.scheduled)
    }

    /// The messages whose reminders are due at `now_ms`, with the latest reminder first.
    ///
    /// # Errors
    /// See [`Failure`].
    #[doc(hidden)]
    pub async fn due_reminders(&self, now_ms: u64) -> Result<Vec<DetailedMessage>, Failure> {
        let reminders = match self.query(ListPlans::default()).await {
            // Servers before 0.4.0 have no reminders, and neither do visitors.
            Err(Failure::Refused(Code::Invalid | Code::Unknown | Code::Forbidden, _)) => Vec::new(),
            response => response?.reminders,
        };

        let own_account = self.state.borrow().account.unwrap_or_default();
        // Only a message that is delivered live can be late.
        let is_late = false;
        let due = reminders.iter().rev().filter(|reminder| reminder.at_ms <= now_ms);
        let messages = due.filter_map(|reminder| {
            DetailedMessage::of(&reminder.line, is_late, reminder.room_name.as_deref(), own_account)
        });
        Ok(messages.collect())
    }

    /// Marks the user's reminder about a message as done.
    ///
    /// # Errors
    /// See [`Failure`].
    #[doc(hidden)]
    pub async fn end_reminder(&self, message: Identity) -> Result<(), Failure> {
        self.request_feature(SetReminder::new(message, None)).await.map(drop)
    }

    /// Cancels a scheduled message. Returns `true` once the cancellation is confirmed, and `false`
    /// if a server that could send the message still doesn't have it after about a second.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn cancel_scheduled(&self, scheduled: &Scheduled) -> Result<bool, Failure> {
        let request = CancelScheduled::new(scheduled.message, scheduled.content.site.clone());

        // Repeating the request is how a client learns whether it has been confirmed since.
        for pause_ms in CONFIRMATION_PAUSES_MS {
            tokio::time::sleep(Duration::from_millis(pause_ms)).await;
            let last_response = self.query_all(request.clone()).await?.pop();
            if last_response.is_some_and(|response| response.is_confirmed) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
