//! Builds the HTTP response that downloads a file or its thumbnail.
//!
//! A file is stored in *parts*: its content is cut into pieces of equal size, and its thumbnail is
//! one more part. The response's body reads one part at a time, so a large file is never in memory
//! as a whole. Reading a part verifies its hash, and fetches it from another server if necessary.
//!
//! The request can ask for a range of bytes, or validate a cached copy. With `?download` in its
//! URL, the browser saves the file even if it could show it.

use std::io;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use chatty_core::types::file::{BINARY_TYPE, FileState, PIECE_BYTES, Part, piece_offset, sniff};
use chatty_core::types::strings::hex;
use chatty_core::wire::transfer::TransferRefusal;
use chatty_runtime::files::Transfer;
use futures_util::stream;
use http_body_util::{BodyExt as _, StreamBody};
use hyper::body::Frame;
use hyper::header::{
    ACCEPT_RANGES, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_RANGE, CONTENT_TYPE,
    ETAG, HeaderName, HeaderValue,
};
use hyper::http::request::Parts;
use hyper::{Method, Response, StatusCode};

use super::headers::{Selection, content_disposition, select};
use super::limit::RequestPermit;
use super::{StreamedResponse, has_flag, invalid, streamed};
use crate::gateway::web::assets::{empty, set_header};
use crate::gateway::web::deadline::Deadline;

/// The size of a piece, for calculations with offsets in a file.
const PIECE_LEN: u64 = piece_offset(1);

/// What is downloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    File,
    Thumbnail,
}

/// A download that may start: its ticket is valid, and it has a permit.
pub(super) struct Download {
    /// The open file, from which the parts are read.
    pub(super) transfer: Transfer,
    pub(super) content: Content,
    /// The permit to hold parts in memory, which limits the number of concurrent downloads.
    pub(super) permit: Arc<RequestPermit>,
    /// When the connection is closed. Each part that is read extends it.
    pub(super) deadline: Deadline,
}

/// A part in memory, which holds on to the download's permit. The connection may still be writing
/// the last part after the response has been dropped, and that memory must count too.
struct BufferedPart {
    bytes: Vec<u8>,
    _permit: Arc<RequestPermit>,
}

impl AsRef<[u8]> for BufferedPart {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Download {
    /// Responds with the whole content, a range of it, or nothing, as the request's headers ask.
    pub(super) async fn respond(
        self,
        request: &Parts,
    ) -> Result<StreamedResponse, TransferRefusal> {
        let file = self.transfer.attachment();
        let (size, hash) = match (self.content, file.thumbnail) {
            (Content::File, _) => (file.size, file.hash),
            (Content::Thumbnail, Some(thumbnail)) => (thumbnail.size.into(), thumbnail.hash),
            (Content::Thumbnail, None) => return Err(invalid("the file has no thumbnail")),
        };

        let tag = format!("\"{}\"", hex::encode(&hash));
        let mut response = match select(&request.headers, &tag, size) {
            Selection::NotModified => streamed(empty(StatusCode::NOT_MODIFIED)),
            Selection::Whole => self.respond_with_range(request, 0..size).await?,
            Selection::Range(range) => {
                let content_range = format!("bytes {}-{}/{size}", range.start, range.end - 1);
                let mut response = self.respond_with_range(request, range).await?;
                *response.status_mut() = StatusCode::PARTIAL_CONTENT;
                insert_header(&mut response, CONTENT_RANGE, content_range);
                response
            }
            Selection::Unsatisfiable => {
                let mut response = streamed(empty(StatusCode::RANGE_NOT_SATISFIABLE));
                insert_header(&mut response, CONTENT_RANGE, format!("bytes */{size}"));
                response
            }
        };
        insert_header(&mut response, ETAG, tag);
        set_header(&mut response, ACCEPT_RANGES, "bytes");

        // The browser keeps a copy but asks before each use, so access is checked every time.
        set_header(&mut response, CACHE_CONTROL, "private, no-cache");
        Ok(response)
    }

    /// Builds a response with the bytes in `range`, and the status 200. If a part can't be read
    /// once the body has started, the connection is closed early.
    async fn respond_with_range(
        self,
        request: &Parts,
        range: Range<u64>,
    ) -> Result<StreamedResponse, TransferRefusal> {
        // The media type is detected from the first bytes, wherever the range starts. Only common
        // image, video and audio formats are detected, and only those may be shown in the browser.
        let head = self.read(self.part_at(0)).await?;
        let media_type = sniff(&head);
        let is_inline = media_type.is_some() && !has_flag(request, "download");
        let disposition = content_disposition(is_inline, &self.transfer.attachment().name);
        let len = range.end - range.start;

        let mut response = if request.method == Method::HEAD || range.is_empty() {
            streamed(empty(StatusCode::OK))
        } else {
            self.check_available(&range).await?;
            let start_part = self.part_at(range.start);
            let start_bytes =
                if start_part == self.part_at(0) { head } else { self.read(start_part).await? };
            self.stream(start_bytes, range)
        };
        set_header(&mut response, CONTENT_TYPE, media_type.unwrap_or(BINARY_TYPE));
        insert_header(&mut response, CONTENT_DISPOSITION, disposition);
        response.headers_mut().insert(CONTENT_LENGTH, len.into());
        Ok(response)
    }

    /// Fails if `range` needs a part that nobody has or is uploading. This is checked before the
    /// body starts, because afterwards the response can't give a reason.
    async fn check_available(&self, range: &Range<u64>) -> Result<(), TransferRefusal> {
        let parts = self.part_at(range.start)..=self.part_at(range.end - 1);
        // The caller reads the range's first part before it responds, so that needs no check.
        if parts.start() == parts.end() {
            return Ok(());
        }

        let status = self.transfer.status().await?;
        let missing_part = status.missing.iter().find(|part| parts.contains(part));
        if status.state == FileState::Incomplete
            && let Some(part) = missing_part
        {
            // Try to read the part, which gives the refusal if it can't be fetched.
            self.read(*part).await?;
        }
        Ok(())
    }

    /// Builds a response whose body is the bytes in `range`. `start_bytes` is the whole part in
    /// which the range starts. The other parts are read as the connection asks for them.
    fn stream(self, start_bytes: Bytes, range: Range<u64>) -> StreamedResponse {
        // Each step yields the bytes of one part, and the state for the next step.
        let state = (self, Some(start_bytes), range);
        let frames = stream::try_unfold(state, |(download, already_read, unsent)| async move {
            if unsent.is_empty() {
                return io::Result::Ok(None);
            }

            let part = match already_read {
                Some(part) => Ok(part),
                None => download.read(download.part_at(unsent.start)).await,
            };
            let mut data = part.map_err(|refusal| io::Error::other(refusal.reason))?;

            // Cut off what lies before and after the range.
            let offset_in_part = (unsent.start % PIECE_LEN) as usize;
            data = data.split_off(offset_in_part);
            data.truncate(usize::try_from(unsent.end - unsent.start).unwrap_or(PIECE_BYTES));

            let next_start = unsent.start + data.len() as u64;
            Ok(Some((Frame::data(data), (download, None, next_start..unsent.end))))
        });
        Response::new(StreamBody::new(frames).boxed_unsync())
    }

    /// Returns the part that holds the byte at this offset of the content.
    fn part_at(&self, offset: u64) -> Part {
        match self.content {
            Content::File => Part::Piece(u32::try_from(offset / PIECE_LEN).unwrap_or(u32::MAX)),
            Content::Thumbnail => Part::Thumbnail,
        }
    }

    /// Reads a part, and gives the connection time to send it.
    async fn read(&self, part: Part) -> Result<Bytes, TransferRefusal> {
        let bytes = self.transfer.read(part).await?;
        self.deadline.extend();
        Ok(Bytes::from_owner(BufferedPart { bytes, _permit: self.permit.clone() }))
    }
}

/// Sets a header whose value is printable ASCII.
fn insert_header(response: &mut StreamedResponse, name: HeaderName, value: String) {
    response.headers_mut().extend(HeaderValue::try_from(value).map(|value| (name, value)));
}
