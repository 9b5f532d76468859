//! Receives updates about messages in order with the client's events.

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
    Message(MessageUpdate),
    Typing(Typing),
    Stale(MessagesStale),
}

impl LiveUpdate {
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
    /// The durability of the client's changes is not what it was.
    ChangeLevel,
    /// The client is left with a server that has no majority, or no longer is.
    Majority(MajorityStatus),
}

impl Driver {
    /// Like [`Self::next`], but returns live updates instead of queuing them. Cancel-safe.
    pub(crate) async fn receive(&mut self) -> Received {
        loop {
            match self.machine.poll_output() {
                Some(Output::Emit(event)) => return Received::Event(event),
                Some(Output::Tell(payload)) => {
                    if let Some(update) = LiveUpdate::read(&payload) {
                        return Received::Update(update);
                    }
                    if let Some(status) = MajorityStatus::read(&payload) {
                        return Received::Majority(status);
                    }
                    self.perform(Output::Tell(payload));
                }
                Some(output) => self.perform(output),
                None => {
                    let level = self.machine.change_level();
                    self.advance().await;
                    if self.machine.change_level() != level {
                        return Received::ChangeLevel;
                    }
                }
            }
        }
    }
}
