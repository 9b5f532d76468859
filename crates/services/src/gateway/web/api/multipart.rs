//! Reads an uploaded file: the whole body, or the file in a `multipart/form-data` body (RFC 7578).

use std::time::Duration;

use bytes::{Buf as _, Bytes, BytesMut};
use hyper::HeaderMap;
use hyper::header::CONTENT_TYPE;
use tokio::time::Instant;

use super::error::ApiError;
use super::input::RequestBody;

/// How long an upload may send nothing.
const STALL_LIMIT: Duration = Duration::from_secs(30);
/// The maximum size of what precedes the file in a form.
const HEAD_BYTES_MAX: usize = 8 << 10;

pub(super) struct FileBody {
    body: RequestBody,
    buffer: BytesMut,
    /// What ends the file, in a form.
    delimiter: Option<String>,
    has_ended: bool,
    /// The name that the form gives the file.
    pub(super) name: Option<String>,
}

fn malformed() -> ApiError {
    ApiError::invalid(
        "a form must have exactly one part, which is a file; put `name` and `caption` in the query",
    )
}

fn find(bytes: &[u8], wanted: &str) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted.as_bytes())
}

/// The value of a header's parameter, which is given with its `=`.
fn parameter<'a>(header: &'a str, name: &str) -> Option<&'a str> {
    let rest = &header[header.to_ascii_lowercase().find(name)? + name.len()..];
    match rest.strip_prefix('"') {
        Some(quoted) => quoted.split('"').next(),
        None => rest.split([';', ' ', '\r']).next(),
    }
}

impl FileBody {
    /// Reads up to the file's first byte.
    pub(super) async fn open(headers: &HeaderMap, body: RequestBody) -> Result<Self, ApiError> {
        let mut this =
            Self { body, buffer: BytesMut::new(), delimiter: None, has_ended: false, name: None };
        let media_type =
            headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        if !media_type.to_ascii_lowercase().starts_with("multipart/form-data") {
            return Ok(this);
        }

        this.delimiter =
            Some(format!("\r\n--{}", parameter(media_type, "boundary=").ok_or_else(malformed)?));
        this.fill(HEAD_BYTES_MAX).await?;
        let head = this.buffer.split_to(find(&this.buffer, "\r\n\r\n").ok_or_else(malformed)?);
        this.buffer.advance("\r\n\r\n".len());
        this.name = Some(
            parameter(&String::from_utf8_lossy(&head), "filename=")
                .ok_or_else(malformed)?
                .to_owned(),
        );
        Ok(this)
    }

    async fn fill(&mut self, length: usize) -> Result<(), ApiError> {
        while self.buffer.len() < length && !self.has_ended {
            match self.body.next(Instant::now() + STALL_LIMIT).await? {
                Some(data) => self.buffer.extend_from_slice(&data),
                None => self.has_ended = true,
            }
        }
        Ok(())
    }

    /// The next `length` bytes of the file or its rest, and whether the file ends with them.
    pub(super) async fn next(&mut self, length: usize) -> Result<(Bytes, bool), ApiError> {
        let lookahead = self.delimiter.as_ref().map_or(1, |delimiter| delimiter.len() + "--".len());
        self.fill(length + lookahead).await?;
        let end = match &self.delimiter {
            None => Some(self.buffer.len()).filter(|end| *end <= length),
            Some(delimiter) => match find(&self.buffer, delimiter).filter(|end| *end <= length) {
                Some(end) if self.buffer[end + delimiter.len()..].starts_with(b"--") => Some(end),
                None if self.buffer.len() > length => None,
                _ => return Err(malformed()),
            },
        };
        Ok((self.buffer.split_to(end.unwrap_or(length)).freeze(), end.is_some()))
    }
}
