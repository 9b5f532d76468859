//! An HTTP client that sends exactly what it is given, so that tests can also send bad requests.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};

use serde_json::Value;

use crate::wait::LONG;

/// Sends a request to an `http://` URL, with the length of its body, and reads the response.
///
/// # Panics
/// If there is no valid response.
#[track_caller]
pub fn http_request(method: &str, url: &str, headers: &[&str], body: &[u8]) -> HttpResponse {
    let length = format!("Content-Length: {}", body.len());
    HttpConnection::send(method, url, &[headers, &[&length]].concat(), body).finish()
}

/// Gets a path from a port of 127.0.0.1, and returns the status and the body.
///
/// # Errors
/// There is no valid response, for example because nothing listens there yet.
pub fn http_get(port: u16, path: &str, headers: &[&str]) -> Result<(u16, String), String> {
    let url = format!("http://127.0.0.1:{port}{path}");
    let response = HttpConnection::try_send("GET", &url, headers, b"")
        .and_then(|mut connection| connection.read_head().and_then(|it| connection.read_body(it)));
    response.map(|it| (it.status, it.text())).map_err(|error| format!("{url}: {error}"))
}

/// A connection on which a request was sent. Its methods panic if the response is invalid.
#[derive(Debug)]
pub struct HttpConnection(BufReader<TcpStream>);

impl HttpConnection {
    /// Sends a request with these header lines, and `Host` unless it is among them.
    #[track_caller]
    pub fn send(method: &str, url: &str, headers: &[&str], body: &[u8]) -> Self {
        Self::try_send(method, url, headers, body).expect("the server reads the request")
    }

    fn try_send(method: &str, url: &str, headers: &[&str], body: &[u8]) -> io::Result<Self> {
        let url = url.trim_start_matches("http://");
        let (host, path) = url.split_once('/').unwrap_or((url, ""));
        let has = |name| headers.iter().any(|header| header.starts_with(name));
        // With HTTP/1.0, the response is not chunked.
        let version = if has("Transfer-Encoding:") { "1.1\r\nConnection: close" } else { "1.0" };
        let mut head = format!("{method} /{path} HTTP/{version}\r\n");
        if !has("Host:") {
            head += &format!("Host: {host}\r\n");
        }
        head.extend(headers.iter().flat_map(|header| [header, "\r\n"]));
        let mut stream = TcpStream::connect(host)?;
        stream.set_read_timeout(Some(LONG))?;
        stream.write_all(&[head.as_bytes(), b"\r\n", body].concat())?;
        Ok(Self(BufReader::new(stream)))
    }

    /// Reads lines up to an empty one. Returns `None` if the connection ends first.
    ///
    /// # Errors
    /// An I/O error occurred.
    pub fn read_block(&mut self) -> io::Result<Option<Vec<String>>> {
        let mut lines = Vec::new();
        for line in (&mut self.0).lines() {
            match line? {
                line if line.is_empty() => return Ok(Some(lines)),
                line => lines.push(line),
            }
        }
        Ok(None)
    }

    /// Reads the response up to its body.
    ///
    /// # Errors
    /// There is no valid response.
    pub fn read_head(&mut self) -> io::Result<HttpResponse> {
        let head = self.read_block()?.unwrap_or_default();
        let status = head.first().and_then(|line| line.split(' ').nth(1)?.parse().ok());
        let status = status.ok_or_else(|| io::Error::other(format!("no response: {head:?}")))?;
        Ok(HttpResponse { status, head, body: Vec::new() })
    }

    /// Adds the body to a response, as far as the server sends it.
    ///
    /// # Errors
    /// An I/O error occurred.
    pub fn read_body(self, mut response: HttpResponse) -> io::Result<HttpResponse> {
        let length = response.header("content-length").and_then(|length| length.parse().ok());
        self.0.take(length.unwrap_or(u64::MAX)).read_to_end(&mut response.body)?;
        Ok(response)
    }

    /// Reads the whole response.
    #[track_caller]
    pub fn finish(mut self) -> HttpResponse {
        self.read_head().and_then(|head| self.read_body(head)).expect("a response")
    }

    /// Stops sending, and reads the response.
    #[track_caller]
    pub fn hang_up(self) -> HttpResponse {
        self.0.get_ref().shutdown(Shutdown::Write).expect("an open connection");
        self.finish()
    }
}

/// A response. Its methods panic if it is not of the kind that they read.
#[derive(Debug)]
pub struct HttpResponse {
    /// The status code.
    pub status: u16,
    /// The status line and the header lines.
    pub head: Vec<String>,
    /// The body.
    pub body: Vec<u8>,
}

impl HttpResponse {
    /// The value of the header with this lowercase name.
    pub fn header(&self, name: &str) -> Option<&str> {
        self.head.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    /// The body as text.
    pub fn text(&self) -> String {
        String::from_utf8_lossy(&self.body).into_owned()
    }

    /// The status and the body.
    pub fn summary(&self) -> String {
        format!("{} {}", self.status, self.text())
    }

    /// The body as JSON.
    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap_or_else(|_| panic!("{}", self.summary()))
    }

    /// The JSON of a success, or null if it has no content.
    #[track_caller]
    pub fn ok(&self) -> Value {
        assert!(matches!(self.status, 200 | 204), "{}", self.summary());
        if self.status == 204 { Value::Null } else { self.json() }
    }

    /// The status and the code of an error, such as `403 forbidden`.
    #[track_caller]
    pub fn refusal(&self) -> String {
        let error = self.json();
        let has_reason = error["reason"].as_str().is_some_and(|reason| !reason.is_empty());
        assert!(self.status >= 400 && has_reason, "{}", self.summary());
        format!("{} {}", self.status, error["code"].as_str().expect("a code"))
    }
}
