//! The connection from `chatty-server import` to the running server, over its control socket.
//!
//! The command sends one request at a time, and blocks until the server has executed it. If that
//! takes a while, the server first sends [`Response::Waiting`] to say what it is waiting for. The
//! connection shows that to the operator.

use std::io::{self, BufReader};
use std::os::unix::net::UnixStream;

use chatty_services::import::protocol::{Request, Response};
use chatty_services::system::console::print_err;
use indicatif::ProgressBar;

/// An import's connection to the server.
pub(super) struct Connection<'a> {
    stream: BufReader<UnixStream>,
    /// The command's progress bar. It is hidden if standard error is not a terminal.
    pub(super) bar: &'a ProgressBar,
    /// The text of the last [`Response::Waiting`].
    last_wait_reason: String,
}

impl<'a> Connection<'a> {
    pub(super) const fn new(stream: BufReader<UnixStream>, bar: &'a ProgressBar) -> Self {
        Self { stream, bar, last_wait_reason: String::new() }
    }

    /// Sends a request and waits for its final response. [`Response::Failed`] becomes an error.
    pub(super) fn call(&mut self, request: &Request) -> io::Result<Response> {
        let connection_lost =
            |error| io::Error::other(format!("lost the connection to the server: {error}"));
        request.send(&mut self.stream).map_err(connection_lost)?;
        loop {
            match Response::receive(&mut self.stream).map_err(connection_lost)? {
                Response::Failed(reason) => return Err(io::Error::other(reason)),
                Response::Waiting(reason) => self.show_wait(reason),
                response => {
                    // The wait is over, so remove its notice.
                    if !self.bar.message().is_empty() {
                        self.bar.set_message("");
                    }
                    return Ok(response);
                }
            }
        }
    }

    /// Shows what the server is waiting for. Without a visible progress bar, each change of the
    /// reason is printed as a line.
    fn show_wait(&mut self, reason: String) {
        if self.bar.is_hidden() && reason != self.last_wait_reason {
            print_err(format!("waiting for {reason}"));
        }
        self.bar.set_message(format!("(waiting for {reason})"));
        self.last_wait_reason = reason;
    }

    /// Sends a [`Request::File`], and returns whether the server needs the file's contents.
    pub(super) fn offer_file(&mut self, offer: &Request) -> io::Result<bool> {
        let response = self.call(offer)?;
        Ok(matches!(response, Response::Needed(true)))
    }
}

/// The error for a response of another kind than its request should get.
pub(super) fn unexpected() -> io::Error {
    io::Error::other("unexpected response from the server")
}
