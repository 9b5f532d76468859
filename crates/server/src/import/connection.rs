//! The connection from `chatty-server import` to the running server, over a Unix socket.

use std::io::{self, BufReader};
use std::os::unix::net::UnixStream;

use chatty_services::import::protocol::{Request, Response};
use chatty_services::system::console::print_err;
use indicatif::ProgressBar;

/// Sends one request at a time, and shows on the progress bar what the server is waiting for.
pub(super) struct Connection<'a> {
    stream: BufReader<UnixStream>,
    pub(super) bar: &'a ProgressBar,
    /// What the server last said that it waits for.
    awaited: String,
}

impl<'a> Connection<'a> {
    pub(super) const fn new(stream: BufReader<UnixStream>, bar: &'a ProgressBar) -> Self {
        Self { stream, bar, awaited: String::new() }
    }

    /// Sends a request and waits for its final response. [`Response::Failed`] becomes an error.
    pub(super) fn call(&mut self, request: &Request) -> io::Result<Response> {
        let lost = |error| io::Error::other(format!("lost the connection to the server: {error}"));
        request.send(&mut self.stream).map_err(lost)?;
        loop {
            match Response::receive(&mut self.stream).map_err(lost)? {
                Response::Failed(reason) => return Err(io::Error::other(reason)),
                Response::Waiting(what) => {
                    if self.bar.is_hidden() && what != self.awaited {
                        print_err(format!("waiting for {what}"));
                    }
                    self.bar.set_message(format!("(waiting for {what})"));
                    self.awaited = what;
                }
                response => {
                    if !self.bar.message().is_empty() {
                        self.bar.set_message("");
                    }
                    return Ok(response);
                }
            }
        }
    }

    /// Sends a request, and returns whether the server needs what the request offers.
    pub(super) fn is_needed(&mut self, request: &Request) -> io::Result<bool> {
        Ok(matches!(self.call(request)?, Response::Needed(true)))
    }
}

pub(super) fn unexpected() -> io::Error {
    io::Error::other("unexpected response from the server")
}
