//! The interface between a driver and its state machine.

use chatty_protocol::client::{Client, ClientEvent, Input, Output};
use chatty_protocol::time::Time;

/// The client state machine, or a wrapper around it.
pub trait Machine {
    /// The type of the events for the program.
    type Told;

    /// Handles an input.
    fn handle(&mut self, now: Time, input: Input);

    /// Fires every timer due at `now`.
    fn handle_timeout(&mut self, now: Time);

    /// When [`Self::handle_timeout`] is due.
    fn next_deadline(&self) -> Option<Time>;

    /// Returns the next action or event.
    fn poll(&mut self) -> Option<Step<Self::Told>>;

    /// See [`Client::is_resting`]. The driver then sends no canaries.
    fn is_resting(&self) -> bool {
        false
    }
}

/// An output of a state machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step<T> {
    /// A network or outbox action for the driver.
    Do(Output),
    /// An event for the program.
    Tell(T),
}

impl Machine for Client {
    type Told = ClientEvent;

    fn is_resting(&self) -> bool {
        Self::is_resting(self)
    }

    fn handle(&mut self, now: Time, input: Input) {
        Self::handle(self, now, input);
    }

    fn handle_timeout(&mut self, now: Time) {
        Self::handle_timeout(self, now);
    }

    fn next_deadline(&self) -> Option<Time> {
        Self::next_deadline(self)
    }

    fn poll(&mut self) -> Option<Step<ClientEvent>> {
        Some(match self.poll_output()? {
            Output::Emit(event) => Step::Tell(event),
            output => Step::Do(output),
        })
    }
}
