//! Fetches the pages that messages link to, for link previews. The replica says which links to
//! fetch, and gets each page's title and description back. Only public addresses are contacted, and
//! no cookies are sent.
//!
//! - `page`: finds the title and the description in a page's HTML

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
/// Reading stops at this tag, if the page's title came before it.
const HEAD_END: &[u8] = b"</head>";
const REDIRECTS_MAX: usize = 5;
/// The most pages that are fetched at once. Others wait.
const RUNNING_MAX: usize = 8;
/// The most fetches for one user in a [`PERIOD`]. Further links get no preview.
const USER_FETCHES_MAX: usize = 10;
/// The most fetches for all users together in a [`PERIOD`].
const FETCHES_MAX: usize = 120;
const PERIOD: Duration = Duration::from_mins(1);

/// Starts this server's fetches, within the rate limits.
pub(crate) struct Previews {
    inbox: InboxSender,
    shared: Arc<Shared>,
    /// When and for whom each fetch of the last [`PERIOD`] was started.
    recent: VecDeque<(Instant, AccountId)>,
}

/// What the tasks that fetch pages have in common.
struct Shared {
    tls: Tls,
    /// Has one permit for each fetch that may run at once.
    running: Semaphore,
}

impl Previews {
    pub(crate) fn new(inbox: InboxSender) -> Self {
        let shared = Shared { tls: Tls::default(), running: Semaphore::new(RUNNING_MAX) };
        Self { inbox, shared: Arc::new(shared), recent: VecDeque::new() }
    }

    /// Starts a task for each link that the replica wants a preview of.
    pub(crate) fn fetch_pending(&mut self, replica: &mut Replica) {
        for request in replica.poll_preview_requests() {
            self.recent.retain(|(at, _)| at.elapsed() < PERIOD);
            let user_fetches =
                self.recent.iter().filter(|(_, user)| *user == request.message.account).count();
            if user_fetches >= USER_FETCHES_MAX || self.recent.len() >= FETCHES_MAX {
                continue;
            }

            self.recent.push_back((Instant::now(), request.message.account));
            let inbox = self.inbox.clone();
            let shared = self.shared.clone();
            tokio::spawn(async move {
                let _permit = tokio::time::timeout(PERIOD, shared.running.acquire()).await.ok()?;
                let page = fetch(&shared.tls, &request)
                    .await
                    .inspect_err(|error| tracing::info!("a link got no preview: {error}"))
                    .ok()?;
                inbox.submit(move |replica, now| replica.on_preview_fetched(now, &request, page));
                Some(())
            });
        }
    }
}

/// Why a link got no preview. These errors are logged, so they leave out the link: it is part of a
/// user's message.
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

/// The useful response to one request.
enum Fetched {
    Redirect(String),
    Page { content_type: String, is_gzip: bool, bytes: Vec<u8> },
}

/// Whether a URL uses HTTP or HTTPS, has no credentials, and does not point to this chat.
fn is_allowed(url: &Url, own_addresses: &[String]) -> bool {
    let host = url.host_str().unwrap_or_default().trim_end_matches('.');

    matches!(url.scheme(), "http" | "https")
        && url.username().is_empty()
        && url.password().is_none()
        && !own_addresses.iter().any(|own| has_host(own, host))
}

/// Whether `address`, which is a URL or a bare host name, names this host.
fn has_host(address: &str, host: &str) -> bool {
    let url = Url::parse(address).ok();
    let own_host = url.as_ref().and_then(Url::host_str).unwrap_or(address);
    own_host.eq_ignore_ascii_case(host)
}

/// Fetches a link and parses its page. The target of every redirect is checked like the link.
async fn fetch(tls: &Tls, request: &PreviewRequest) -> Result<PagePreview, FetchError> {
    let mut next = Url::parse(&url_of(&request.link));
    let deadline = tokio::time::Instant::now() + TIME_LIMIT;
    for _ in 0..=REDIRECTS_MAX {
        let url = match next {
            Ok(url) if is_allowed(&url, &request.own_addresses) => url,
            _ => return Err(FetchError::NotAllowed),
        };

        let in_time = tokio::time::timeout_at(deadline, get(tls, &url)).await;
        let fetched = in_time.map_err(|_| FetchError::Timeout)?;
        match fetched? {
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
    // Errors are ignored: the size limit may have cut the stream, but its start is still useful.
    _ = flate2::read::GzDecoder::new(compressed)
        .take(PAGE_BYTES_MAX as u64)
        .read_to_end(&mut bytes);
    bytes
}

/// The position of a tag's first occurrence, in any letter case.
fn find_tag(bytes: &[u8], tag: &[u8]) -> Option<usize> {
    bytes.windows(tag.len()).position(|window| window.eq_ignore_ascii_case(tag))
}

fn contains_title(bytes: &[u8]) -> bool {
    find_tag(bytes, b"<title").is_some()
}

/// Sends one request, to a public address of the URL's host.
async fn get(tls: &Tls, url: &Url) -> Result<Fetched, FetchError> {
    let host = url.host_str().ok_or(FetchError::NotAllowed)?.trim_matches(['[', ']']);
    let port = url.port_or_known_default().ok_or(FetchError::NotAllowed)?;
    let resolved = tokio::net::lookup_host((host, port)).await?;

    // Only push services that the operator has listed may have a private address.
    let is_listed = false;
    let allowed = addresses::allowed(resolved, is_listed);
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
    let (head, body) = response.into_parts();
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

    let bytes = read_page(body, is_gzip).await;
    Ok(Fetched::Page { content_type, is_gzip, bytes })
}

/// Reads a page up to the size limit. An uncompressed page is read only to the end of its head, if
/// that has a title.
async fn read_page(mut body: Incoming, is_gzip: bool) -> Vec<u8> {
    let mut has_title = false;
    let mut bytes = Vec::new();
    while bytes.len() < PAGE_BYTES_MAX
        && let Some(Ok(frame)) = body.frame().await
    {
        // The search includes the end of the previous frame, because a tag can span two frames.
        let start = bytes.len().saturating_sub(HEAD_END.len());
        bytes.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
        let added = &bytes[start..];

        if let Some(end) = find_tag(added, HEAD_END)
            && !is_gzip
            && (has_title || contains_title(&added[..end]))
        {
            break;
        }
        has_title |= contains_title(added);
    }
    bytes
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
