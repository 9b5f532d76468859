//! Fetches the pages that messages link to. It contacts only public addresses, and sends no cookies.
//!
//! - `page.rs`: what a page says about itself

mod page;

use std::collections::VecDeque;
use std::io::Read as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use chatty_core::chat::features::timeline::previews::{PagePreview, PreviewRequest};
use chatty_core::id::AccountId;
use chatty_core::replica::Replica;
use chatty_core::types::text::url_of;
use chatty_runtime::inbox::InboxSender;
use http_body_util::{BodyExt as _, Full};
use hyper::body::Incoming;
use hyper::header::{ACCEPT, CONTENT_TYPE, HOST, LOCATION, USER_AGENT};
use hyper::{Request, Response};
use tokio::sync::Semaphore;
use url::{Position, Url};

use crate::push::addresses;
use crate::system::http_client::{Tls, connect, exchange};

/// How much of a page is read, before and after decompression.
const PAGE_BYTES_MAX: usize = 2 << 20;
/// How long a page may take, with its redirects.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// Nothing after this is needed if a title precedes it.
const HEAD_END: &[u8] = b"</head>";
const REDIRECTS_MAX: usize = 5;
/// The most pages that are fetched at once. Others wait.
const RUNNING_MAX: usize = 8;
/// The most fetches in a [`PERIOD`], of one user and of all. Further links get no preview.
const USER_FETCHES_MAX: usize = 10;
const FETCHES_MAX: usize = 120;
const PERIOD: Duration = Duration::from_mins(1);

pub(crate) struct Previews {
    inbox: InboxSender,
    shared: Arc<(Tls, Semaphore)>,
    /// The fetches of the last period.
    recent: VecDeque<(Instant, AccountId)>,
}

impl Previews {
    pub(crate) fn new(inbox: InboxSender) -> Self {
        Self {
            inbox,
            shared: Arc::new((Tls::default(), Semaphore::new(RUNNING_MAX))),
            recent: VecDeque::new(),
        }
    }

    pub(crate) fn fetch_pending(&mut self, replica: &mut Replica) {
        for request in replica.poll_preview_requests() {
            self.recent.retain(|(at, _)| at.elapsed() < PERIOD);
            let own =
                self.recent.iter().filter(|(_, user)| *user == request.message.account).count();
            if own >= USER_FETCHES_MAX || self.recent.len() >= FETCHES_MAX {
                continue;
            }

            self.recent.push_back((Instant::now(), request.message.account));
            let inbox = self.inbox.clone();
            let shared = self.shared.clone();
            tokio::spawn(async move {
                let _permit = tokio::time::timeout(PERIOD, shared.1.acquire()).await.ok()?;
                let page = fetch(&shared.0, &request)
                    .await
                    .inspect_err(|error| tracing::info!("a link got no preview: {error}"))
                    .ok()?;
                inbox.submit(move |replica, now| replica.on_preview_fetched(now, &request, page));
                Some(())
            });
        }
    }
}

/// None of these names the link, which is part of a message.
#[derive(Debug, thiserror::Error)]
enum FetchError {
    #[error("its address is not allowed")]
    NotAllowed,
    #[error("its site can't be reached ({})", .0.kind())]
    Connection(#[from] std::io::Error),
    #[error("{0}")]
    Http(#[from] hyper::Error),
    #[error("its site responds with {0}")]
    Status(hyper::StatusCode),
    #[error("it is not an HTML page")]
    NotHtml,
    #[error("its page has no title")]
    NoTitle,
    #[error("it redirects too often")]
    Redirects,
    #[error("its site is too slow")]
    Timeout,
}

enum Fetched {
    Redirect(String),
    Page { content_type: String, is_gzip: bool, bytes: Vec<u8> },
}

/// Whether a URL is on the web, has no credentials, and is not of this chat.
fn is_allowed(url: &Url, own_addresses: &[String]) -> bool {
    let host = url.host_str().unwrap_or_default().trim_end_matches('.');
    let is_own = |own: &String| {
        Url::parse(own)
            .ok()
            .as_ref()
            .and_then(Url::host_str)
            .unwrap_or(own)
            .eq_ignore_ascii_case(host)
    };
    matches!(url.scheme(), "http" | "https")
        && url.username().is_empty()
        && url.password().is_none()
        && !own_addresses.iter().any(is_own)
}

async fn fetch(tls: &Tls, request: &PreviewRequest) -> Result<PagePreview, FetchError> {
    let mut next = Url::parse(&url_of(&request.link));
    let deadline = tokio::time::Instant::now() + TIME_LIMIT;
    for _ in 0..=REDIRECTS_MAX {
        let url = next
            .ok()
            .filter(|url| is_allowed(url, &request.own_addresses))
            .ok_or(FetchError::NotAllowed)?;
        match tokio::time::timeout_at(deadline, get(tls, &url))
            .await
            .or(Err(FetchError::Timeout))??
        {
            Fetched::Redirect(location) => next = url.join(&location),
            Fetched::Page { content_type, is_gzip, bytes } => {
                let link = request.link.clone();
                let parse = tokio::task::spawn_blocking(move || {
                    let bytes = if is_gzip { decompress(&bytes) } else { bytes };
                    page::preview(link, url.host_str()?, &content_type, &bytes)
                });
                return parse.await.ok().flatten().ok_or(FetchError::NoTitle);
            }
        }
    }
    Err(FetchError::Redirects)
}

fn decompress(compressed: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    // The limit may have cut the stream, and its start is still of use.
    _ = flate2::read::GzDecoder::new(compressed)
        .take(PAGE_BYTES_MAX as u64)
        .read_to_end(&mut bytes);
    bytes
}

fn contains(bytes: &[u8], tag: &[u8]) -> bool {
    bytes.windows(tag.len()).any(|window| window.eq_ignore_ascii_case(tag))
}

async fn get(tls: &Tls, url: &Url) -> Result<Fetched, FetchError> {
    let host = url.host_str().ok_or(FetchError::NotAllowed)?.trim_matches(['[', ']']);
    let resolved =
        tokio::net::lookup_host((host, url.port_or_known_default().ok_or(FetchError::NotAllowed)?))
            .await?;
    let allowed = addresses::allowed(resolved, false);
    if allowed.is_empty() {
        return Err(FetchError::NotAllowed);
    }

    let stream = connect(allowed).await?;
    let request = Request::get(&url[Position::BeforePath..Position::AfterQuery])
        .header(HOST, &url[Position::BeforeHost..Position::AfterPort])
        .header(USER_AGENT, "Mozilla/5.0 (compatible; chatty link preview)")
        .header(ACCEPT, "text/html")
        .body(Full::new(Bytes::new()))
        .or(Err(FetchError::NotAllowed))?;
    match url.scheme() {
        "https" => exchange(tls.handshake(host, stream).await?, request, read).await?,
        _ => exchange(stream, request, read).await?,
    }
}

async fn read(response: Response<Incoming>) -> Result<Fetched, FetchError> {
    let (head, mut body) = response.into_parts();
    let header =
        |name| Some(String::from_utf8_lossy(head.headers.get(name)?.as_bytes()).into_owned());
    if head.status.is_redirection() {
        return header(LOCATION).map(Fetched::Redirect).ok_or(FetchError::Status(head.status));
    }
    if !head.status.is_success() {
        return Err(FetchError::Status(head.status));
    }

    let content_type = header(CONTENT_TYPE)
        .filter(|kind| kind.to_ascii_lowercase().contains("html"))
        .ok_or(FetchError::NotHtml)?;
    let is_gzip = header(hyper::header::CONTENT_ENCODING)
        .is_some_and(|coding| coding.to_ascii_lowercase().contains("gzip"));

    let mut has_title = false;
    let mut bytes = Vec::new();
    while bytes.len() < PAGE_BYTES_MAX
        && let Some(Ok(frame)) = body.frame().await
    {
        let start = bytes.len().saturating_sub(HEAD_END.len());
        bytes.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
        let added = &bytes[start..];
        if let Some(end) =
            added.windows(HEAD_END.len()).position(|window| window.eq_ignore_ascii_case(HEAD_END))
            && !is_gzip
            && (has_title || contains(&added[..end], b"<title"))
        {
            break;
        }
        has_title |= contains(added, b"<title");
    }
    Ok(Fetched::Page { content_type, is_gzip, bytes })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_addresses_credentials_and_other_schemes_are_not_fetched() {
        let own = ["https://s1.example.org:7400".to_owned(), "chat.example.org".to_owned()];
        let is_allowed = |url| is_allowed(&Url::parse(url).unwrap(), &own);
        assert!(is_allowed("https://example.org/chat.example.org"));
        for url in [
            "http://S1.example.org/",
            "https://chat.example.org./x",
            "https://a:b@example.org/",
            "ftp://example.org/",
        ] {
            assert!(!is_allowed(url), "{url}");
        }
    }
}
