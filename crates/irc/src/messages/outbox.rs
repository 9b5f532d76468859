//! The messages that the server has not acknowledged yet.
//!
//! Once the server refuses a message as busy, it also refuses the later ones until that one returns.
//! So when all are answered, the refused ones are sent again in order. The client is not read meanwhile.

use std::collections::VecDeque;
use std::time::Duration;

use chatty_protocol::id::RequestId;
use chatty_protocol::session::{ErrorReason, Refused, Request, Sent};

use crate::client::away_text;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Delivery, Host};
use crate::names;
use crate::numeric::{ERR_CANNOTSENDTOCHAN, RPL_AWAY};
use crate::session::REQUEST_LIMIT;

/// The most messages that a connection has in flight.
const IN_FLIGHT_MAX: usize = 64;
/// The shortest wait before resending, so that most of the messages fit the rate limit by then.
const RETRY_DELAY_MIN: Duration = Duration::from_millis(50);

/// A connection's unacknowledged messages, oldest first.
#[derive(Debug, Default)]
pub(super) struct Outbox {
    messages: VecDeque<Unacknowledged>,
    /// When to resend the refused ones, if there are any.
    retry_at: Option<Duration>,
}

#[derive(Debug)]
struct Unacknowledged {
    id: RequestId,
    request: Request,
    /// The target for replies. A notice has none, because it is never answered.
    target: Option<String>,
    is_refused: bool,
}

impl Outbox {
    pub(super) const fn is_throttled(&self) -> bool {
        self.retry_at.is_some()
    }

    fn position(&self, id: RequestId) -> Option<usize> {
        self.messages.iter().position(|message| message.id == id)
    }

    fn remove(&mut self, index: usize) -> Option<String> {
        let message = self.messages.remove(index);
        if self.messages.is_empty() {
            self.messages = VecDeque::new();
        }
        message?.target
    }
}

/// The reply to a message that the server rejected.
pub(super) fn cannot_send(error: Error, target: &str) -> Error {
    let Error::Rejected(rejection) = error else { return error };
    match rejection.why {
        ErrorReason::NoSuchPerson => Error::no_such_nick(target),
        ErrorReason::NoSuchRoom => Error::no_such_channel(target),
        _ => Error::numeric(ERR_CANNOTSENDTOCHAN, &[target], rejection.reason),
    }
}

impl<H: Host> Connection<H> {
    /// Sends a message without waiting for its acknowledgement.
    pub(super) async fn submit_message(
        &mut self,
        id: RequestId,
        request: Request,
        target: Option<String>,
    ) -> Outcome {
        self.wait_for_outbox(IN_FLIGHT_MAX - 1).await?;
        self.session.is_unsynchronized = true;
        self.host.submit(request.clone()).await;
        let message = Unacknowledged { id, request, target, is_refused: false };
        self.messages.outbox.messages.push_back(message);
        Ok(())
    }

    /// Waits until every message is stored or rejected.
    pub(crate) async fn drain_outbox(&mut self) -> Outcome {
        self.wait_for_outbox(0).await
    }

    /// Waits until at most this many messages are in flight, and none has to be resent.
    async fn wait_for_outbox(&mut self, most: usize) -> Outcome {
        let mut deadline = Duration::MAX;
        let mut fewest = usize::MAX;
        loop {
            let outbox = &mut self.messages.outbox;
            if outbox.messages.len() <= most && !outbox.is_throttled() {
                return Ok(());
            }

            let now = self.host.elapsed();
            if outbox.messages.len() < fewest {
                deadline = now + REQUEST_LIMIT;
                fewest = outbox.messages.len();
            }

            if deadline <= now {
                let reason = "The server is too busy. Your last messages may not have been sent.";
                return Err(Error::Closing(reason.into()));
            }

            let is_answered = outbox.messages.iter().all(|message| message.is_refused);
            let retry_at = outbox.retry_at.filter(|_| is_answered);
            if retry_at.is_some_and(|at| at <= now) {
                outbox.retry_at = None;
                for message in &mut outbox.messages {
                    message.is_refused = false;
                    self.host.submit(message.request.clone()).await;
                }
            } else {
                self.handle_next_item(retry_at.unwrap_or(deadline)).await?;
            }
        }
    }

    pub(super) fn on_sent(&mut self, sent: &Sent, delivery: &Delivery) {
        let outbox = &mut self.messages.outbox;
        let target = outbox.position(sent.request).and_then(|index| outbox.remove(index));
        if let Some(user) = target.and(sent.to).and_then(|account| delivery.user(account))
            && let Some(text) = away_text(user)
        {
            self.client.reply(RPL_AWAY, &[&names::nick(&user.nick)], text);
        }
    }

    /// Handles a refusal if it is about a message, and returns whether it was.
    pub(super) fn on_refused(&mut self, refused: &Refused) -> bool {
        let outbox = &mut self.messages.outbox;
        let Some(index) = outbox.position(refused.request) else { return false };
        let rejection = self.session.rejection(refused);
        if rejection.why == ErrorReason::Busy {
            let delay = Duration::from_millis(rejection.retry_ms.into()).max(RETRY_DELAY_MIN);
            outbox.retry_at.get_or_insert(self.host.elapsed() + delay);
            outbox.messages[index].is_refused = true;
        } else if let Some(target) = outbox.remove(index) {
            // Only an error that closes the connection is returned, and this is none.
            let _ = self
                .client
                .report("PRIVMSG", Err(cannot_send(Error::Rejected(rejection), &target)));
        }
        true
    }
}
