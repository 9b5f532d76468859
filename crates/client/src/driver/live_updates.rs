//! [`Driver::receive`], with which the task of a `Chat` waits for whatever its session produces.
//!
//! [`Driver::next`] returns only the client's events, and queues all feature updates until a
//! request collects them. But *live updates*, such as edits and typing, answer no request, and the
//! program needs them in order with the events. So `receive` returns them too. It also reports two
//! changes in the session's state that have no event.

use chatty_protocol::client::{ClientEvent, Output};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::majority::MajorityStatus;
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::typing::Typing;
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::message::MessageUpdate;

use super::Driver;

/// An update that answers no request.
pub(crate) enum LiveUpdate {
    /// A message has changed, for example by an edit, a deletion or a reaction.
    Message(MessageUpdate),
    Typing(Typing),
    /// Updates may have been missed, so the program should read its messages again.
    Stale(MessagesStale),
}

impl LiveUpdate {
    /// Decodes an update. Returns `None` if it is not a live update.
    fn read(update: &RawUpdate) -> Option<Self> {
        MessageUpdate::read(update)
            .map(Self::Message)
            .or_else(|| Typing::read(update).map(Self::Typing))
            .or_else(|| MessagesStale::read(update).map(Self::Stale))
    }
}

/// What [`Driver::receive`] returns.
pub(crate) enum Received {
    Event(ClientEvent),
    Update(LiveUpdate),
    /// The result of `Client::change_level` has changed. That is whether the session's changes,
    /// such as bans, are all replicated, still pending or overdue.
    ChangeLevel,
    /// The session's server is cut off and the client has found no better one, or that has ended.
    Majority(MajorityStatus),
}

impl Driver {
    /// Like [`Self::next`], but returns live updates instead of queuing them. Cancel-safe.
    pub(crate) async fn receive(&mut self) -> Received {
        loop {
            match self.machine.poll_output() {
                Some(Output::Emit(event)) => return Received::Event(event),
                Some(Output::Tell(raw)) => {
                    if let Some(update) = LiveUpdate::read(&raw) {
                        return Received::Update(update);
                    }
                    if let Some(status) = MajorityStatus::read(&raw) {
                        return Received::Majority(status);
                    }
                    // Queue any other update for the request that it answers.
                    self.perform(Output::Tell(raw));
                }
                Some(output) => self.perform(output),
                // The client has no more output, so wait for its next input or timer.
                None => {
                    let level_before = self.machine.change_level();
                    self.advance().await;
                    if self.machine.change_level() != level_before {
                        return Received::ChangeLevel;
                    }
                }
            }
        }
    }
}
