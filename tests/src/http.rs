//! Plain HTTP requests to loopback.

use std::io::{self, Read as _, Write as _};
use std::net::TcpStream;

use crate::wait::SHORT;

/// Sends a `GET` with these additional header lines to a port of 127.0.0.1, and returns the status
/// and the body.
///
/// # Errors
/// There is no valid response.
pub fn http_get(port: u16, path: &str, headers: &[&str]) -> Result<(u16, String), String> {
    let headers: String = headers.iter().map(|line| format!("{line}\r\n")).collect();
    let exchange = || -> io::Result<String> {
        let mut server = TcpStream::connect(("127.0.0.1", port))?;
        server.set_read_timeout(Some(SHORT))?;
        // With HTTP/1.0, the body is not chunked.
        let request = format!("GET {path} HTTP/1.0\r\nHost: 127.0.0.1:{port}\r\n{headers}\r\n");
        server.write_all(request.as_bytes())?;
        let mut response = String::new();
        server.read_to_string(&mut response)?;
        Ok(response)
    };
    let response = exchange().map_err(|error| format!("port {port}: {error}"))?;
    let status = response.split(' ').nth(1).and_then(|status| status.parse().ok());
    let body = response.split_once("\r\n\r\n").map(|(_, body)| body.to_owned());
    status.zip(body).ok_or(response)
}
