//! The interface between a [`Driver`](super::Driver) and the state machine that it drives.
//!
//! A state machine does no I/O and reads no clock. The driver passes it what happens on the network
//! and the current time, and then polls it for [`Step`]s: actions for the driver to perform, and
//! events for the program that uses the driver.
//!
//! The basic state machine is the protocol's [`Client`]. An interactive session drives
//! [`chatty_view::View`] instead, which wraps a `Client`.

use chatty_protocol::client::{Client, ClientEvent, Input, Output};
use chatty_protocol::time::Time;

/// The client state machine, or a wrapper around it.
pub trait Machine {
    /// The type of the events that the state machine emits for the program.
    type Told;

    /// Handles an input, such as an item from a server or the end of a connection.
    fn handle(&mut self, now: Time, input: Input);

    /// Fires every timer due at `now`.
    fn handle_timeout(&mut self, now: Time);

    /// When [`Self::handle_timeout`] must be called next, or `None` if no timer is set.
    fn next_deadline(&self) -> Option<Time>;

    /// Takes the next action or event, or returns `None` if there are no more for now.
    fn poll(&mut self) -> Option<Step<Self::Told>>;

    /// Whether the client is in the background and waits for nothing: see [`Client::is_resting`].
    /// The driver then stops sending canaries, the tiny packets by which it detects a dead server.
    fn is_resting(&self) -> bool {
        false
    }
}

/// An output of a state machine. `T` is its [`Machine::Told`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step<T> {
    /// A network or outbox action for the driver.
    Do(Output),
    /// An event for the program.
    Tell(T),
}

// Calls such as `Self::handle` resolve to `Client`'s inherent methods, so they don't recurse.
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
        match self.poll_output()? {
            Output::Emit(event) => Some(Step::Tell(event)),
            action => Some(Step::Do(action)),
        }
    }
}
