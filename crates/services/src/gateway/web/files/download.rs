//! Streams a file or its thumbnail, one verified part at a time.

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

/// What is downloaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Content {
    File,
    Thumbnail,
}

/// A download that has been authorized and admitted.
pub(super) struct Download {
    pub(super) transfer: Transfer,
    pub(super) content: Content,
    pub(super) permit: Arc<RequestPermit>,
    pub(super) deadline: Deadline,
}

/// A part in memory. The last one outlives its response, while the connection writes it.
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
            Selection::Whole => self.send(request, 0..size).await?,
            Selection::Range(range) => {
                let described = format!("bytes {}-{}/{size}", range.start, range.end - 1);
                let mut response = self.send(request, range).await?;
                *response.status_mut() = StatusCode::PARTIAL_CONTENT;
                insert(&mut response, CONTENT_RANGE, described);
                response
            }
            Selection::Unsatisfiable => {
                let mut response = streamed(empty(StatusCode::RANGE_NOT_SATISFIABLE));
                insert(&mut response, CONTENT_RANGE, format!("bytes */{size}"));
                response
            }
        };
        insert(&mut response, ETAG, tag);
        set_header(&mut response, ACCEPT_RANGES, "bytes");

        // The browser keeps a copy but asks before each use, so access is checked every time.
        set_header(&mut response, CACHE_CONTROL, "private, no-cache");
        Ok(response)
    }

    /// A response with these bytes. If a later part can't be read, the connection is closed early.
    async fn send(
        self,
        request: &Parts,
        range: Range<u64>,
    ) -> Result<StreamedResponse, TransferRefusal> {
        let first = self.read(self.part_at(0)).await?;
        let media_type = sniff(&first);
        let is_inline = media_type.is_some() && !has_flag(request, "download");
        let disposition = content_disposition(is_inline, &self.transfer.attachment().name);
        let len = range.end - range.start;

        let mut response = if request.method == Method::HEAD || range.is_empty() {
            streamed(empty(StatusCode::OK))
        } else {
            self.check_available(&range).await?;
            let part = self.part_at(range.start);
            let first = if part == self.part_at(0) { first } else { self.read(part).await? };
            self.stream(first, range)
        };
        set_header(&mut response, CONTENT_TYPE, media_type.unwrap_or(BINARY_TYPE));
        insert(&mut response, CONTENT_DISPOSITION, disposition);
        response.headers_mut().insert(CONTENT_LENGTH, len.into());
        Ok(response)
    }

    /// Refuses an abandoned upload while the response can still say why.
    async fn check_available(&self, range: &Range<u64>) -> Result<(), TransferRefusal> {
        let parts = self.part_at(range.start)..=self.part_at(range.end - 1);
        if parts.start() == parts.end() {
            return Ok(());
        }

        let status = self.transfer.status().await?;
        match status.missing.iter().find(|part| parts.contains(part)) {
            Some(part) if status.state == FileState::Incomplete => self.read(*part).await.map(drop),
            _ => Ok(()),
        }
    }

    /// `first` is the part in which the range starts.
    fn stream(self, first: Bytes, range: Range<u64>) -> StreamedResponse {
        let frames =
            stream::try_unfold((self, Some(first), range), |(this, first, range)| async move {
                if range.is_empty() {
                    return io::Result::Ok(None);
                }

                let part = match first {
                    Some(part) => Ok(part),
                    None => this.read(this.part_at(range.start)).await,
                };
                let mut data = part.map_err(|refusal| io::Error::other(refusal.reason))?;
                data = data.split_off((range.start % piece_offset(1)) as usize);
                data.truncate(usize::try_from(range.end - range.start).unwrap_or(PIECE_BYTES));
                let rest = range.start + data.len() as u64..range.end;
                Ok(Some((Frame::data(data), (this, None, rest))))
            });
        Response::new(StreamBody::new(frames).boxed_unsync())
    }

    fn part_at(&self, offset: u64) -> Part {
        match self.content {
            Content::File => {
                Part::Piece(u32::try_from(offset / piece_offset(1)).unwrap_or(u32::MAX))
            }
            Content::Thumbnail => Part::Thumbnail,
        }
    }

    async fn read(&self, part: Part) -> Result<Bytes, TransferRefusal> {
        let bytes = self.transfer.read(part).await?;
        self.deadline.extend();
        Ok(Bytes::from_owner(BufferedPart { bytes, _permit: self.permit.clone() }))
    }
}

/// Sets a header whose value is printable ASCII.
fn insert(response: &mut StreamedResponse, name: HeaderName, value: String) {
    response.headers_mut().extend(HeaderValue::try_from(value).map(|value| (name, value)));
}
