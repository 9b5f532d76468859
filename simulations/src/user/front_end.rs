//! How a simulated user drives the client: directly, like a program, or through a view, like a
//! person.

use chatty_core::client::{self, Client};
use chatty_core::time::Time;
use chatty_view::{Config, Input, Output, View};

/// A client, with or without a view.
pub(super) enum FrontEnd {
    /// Only the client state machine, for programs and in first-edition worlds.
    Bare(Client),
    /// A view that owns the client.
    WithView(Box<View>),
}

impl FrontEnd {
    /// `landing` is the room for a user who is in none, and `saved` is the state that an earlier
    /// front end saved.
    pub(super) fn new(
        has_view: bool,
        client: client::Config,
        seed: u64,
        landing: String,
        saved: Vec<u8>,
    ) -> Self {
        if has_view {
            Self::WithView(Box::new(View::new(Config { client, seed, landing, kept: saved })))
        } else {
            Self::Bare(Client::new(client, seed))
        }
    }

    pub(super) fn client(&self) -> &Client {
        match self {
            Self::Bare(client) => client,
            Self::WithView(view) => view.client(),
        }
    }

    /// The client, unless a view owns it.
    pub(super) const fn bare(&mut self) -> Option<&mut Client> {
        match self {
            Self::Bare(client) => Some(client),
            Self::WithView(_) => None,
        }
    }

    pub(super) fn view(&self) -> Option<&View> {
        match self {
            Self::Bare(_) => None,
            Self::WithView(view) => Some(view),
        }
    }

    /// Handles an input from the network or the disk.
    pub(super) fn handle(&mut self, now: Time, input: client::Input) {
        match self {
            Self::Bare(client) => client.handle(now, input),
            Self::WithView(view) => view.handle(now, Input::Net(input)),
        }
    }

    /// Handles an input from the user. Does nothing without a view.
    pub(super) fn act(&mut self, now: Time, input: Input) {
        if let Self::WithView(view) = self {
            view.handle(now, input);
        }
    }

    pub(super) fn handle_timeout(&mut self, now: Time) {
        match self {
            Self::Bare(client) => client.handle_timeout(now),
            Self::WithView(view) => view.handle_timeout(now),
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Time> {
        match self {
            Self::Bare(client) => client.next_deadline(),
            Self::WithView(view) => view.next_deadline(),
        }
    }

    /// Returns the next output.
    pub(super) fn poll_output(&mut self) -> Option<Output> {
        match self {
            Self::Bare(client) => client.poll_output().map(Output::Net),
            Self::WithView(view) => view.poll_output(),
        }
    }
}
