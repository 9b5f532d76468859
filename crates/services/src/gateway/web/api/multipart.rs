//! Reads an uploaded file from a request's body, piece by piece, for the HTTP API's uploads.
//!
//! The file is either the whole body, or the only part of a *form*, which is a
//! `multipart/form-data` body (RFC 7578). A form with the boundary `XYZ` looks like this:
//!
//! ```text
//! --XYZ
//! Content-Disposition: form-data; name="file"; filename="notes.txt"
//!
//! (the file's bytes)
//! --XYZ--
//! ```

use std::time::Duration;

use bytes::{Buf as _, Bytes, BytesMut};
use hyper::HeaderMap;
use hyper::header::CONTENT_TYPE;
use tokio::time::Instant;

use super::error::ApiError;
use super::input::RequestBody;

/// How long an upload may send nothing.
const STALL_LIMIT: Duration = Duration::from_secs(30);
/// How many bytes of a form are awaited before looking for the end of the headers in them.
const HEAD_BYTES_MAX: usize = 8 << 10;
/// The empty line between the headers of a form's part and the file.
const HEAD_END: &str = "\r\n\r\n";
/// What follows the delimiter after a form's last part.
const FORM_END: &str = "--";

/// A reader of the file in a request's body.
pub(super) struct FileBody {
    body: RequestBody,
    /// The bytes that were read from `body`, but not returned yet.
    buffer: BytesMut,
    /// What follows the file in a form: a line break, `--` and the boundary. `None` if the body is
    /// not a form.
    delimiter: Option<String>,
    /// Whether `body` has been read to its end.
    has_ended: bool,
    /// The name that the form gives the file.
    pub(super) name: Option<String>,
}

/// Consecutive bytes of the file.
pub(super) struct Piece {
    pub(super) bytes: Bytes,
    /// Whether the file ends with these bytes.
    pub(super) is_last: bool,
}

fn malformed() -> ApiError {
    ApiError::invalid(
        "a form must have exactly one part, which is a file; put `name` and `caption` in the query",
    )
}

/// Returns the index at which `wanted` first occurs in `bytes`.
fn find(bytes: &[u8], wanted: &str) -> Option<usize> {
    bytes.windows(wanted.len()).position(|window| window == wanted.as_bytes())
}

/// Returns the value of a header's parameter, without any quotes. `name` must be in lower case and
/// end with `=`, as in `boundary=`.
fn parameter<'a>(header: &'a str, name: &str) -> Option<&'a str> {
    let name_start = header.to_ascii_lowercase().find(name)?;
    let rest = &header[name_start + name.len()..];
    match rest.strip_prefix('"') {
        Some(quoted) => quoted.split('"').next(),
        None => rest.split([';', ' ', '\r']).next(),
    }
}

impl FileBody {
    /// Starts reading a body. In a form, this reads the file's name and skips to its first byte.
    pub(super) async fn open(headers: &HeaderMap, body: RequestBody) -> Result<Self, ApiError> {
        let mut this =
            Self { body, buffer: BytesMut::new(), delimiter: None, has_ended: false, name: None };
        let media_type =
            headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        if !media_type.to_ascii_lowercase().starts_with("multipart/form-data") {
            return Ok(this);
        }

        let boundary = parameter(media_type, "boundary=").ok_or_else(malformed)?;
        this.delimiter = Some(format!("\r\n--{boundary}"));

        // Take everything before the file out of the buffer.
        this.fill(HEAD_BYTES_MAX).await?;
        let head_length = find(&this.buffer, HEAD_END).ok_or_else(malformed)?;
        let head = this.buffer.split_to(head_length);
        this.buffer.advance(HEAD_END.len());

        let head_text = String::from_utf8_lossy(&head);
        let name = parameter(&head_text, "filename=").ok_or_else(malformed)?;
        this.name = Some(name.to_owned());
        Ok(this)
    }

    /// Reads until the buffer has at least `length` bytes, or the body has ended.
    async fn fill(&mut self, length: usize) -> Result<(), ApiError> {
        while self.buffer.len() < length && !self.has_ended {
            match self.body.next(Instant::now() + STALL_LIMIT).await? {
                Some(data) => self.buffer.extend_from_slice(&data),
                None => self.has_ended = true,
            }
        }
        Ok(())
    }

    /// Returns the next `length` bytes of the file. Only the last piece can be shorter.
    pub(super) async fn next_piece(&mut self, length: usize) -> Result<Piece, ApiError> {
        // Read far enough beyond the piece to see whether the file ends with it.
        let lookahead = match &self.delimiter {
            Some(delimiter) => delimiter.len() + FORM_END.len(),
            None => 1,
        };
        self.fill(length + lookahead).await?;

        let file_end = self.file_end_within(length)?;
        let bytes = self.buffer.split_to(file_end.unwrap_or(length)).freeze();
        Ok(Piece { bytes, is_last: file_end.is_some() })
    }

    /// Returns the index in the filled buffer at which the file ends, or `None` if the file has
    /// more than `length` bytes left.
    fn file_end_within(&self, length: usize) -> Result<Option<usize>, ApiError> {
        let buffered = self.buffer.len();
        let Some(delimiter) = &self.delimiter else {
            return Ok((buffered <= length).then_some(buffered));
        };

        match find(&self.buffer, delimiter) {
            Some(end) if end <= length => {
                let after_delimiter = &self.buffer[end + delimiter.len()..];
                let is_last_part = after_delimiter.starts_with(FORM_END.as_bytes());
                if is_last_part { Ok(Some(end)) } else { Err(malformed()) }
            }
            _ if buffered > length => Ok(None),
            // The body has ended without a delimiter.
            _ => Err(malformed()),
        }
    }
}
