//! Fetches the pages that messages link to, so that clients can show a preview of each link.
//!
//! The event loop calls [`Previews::fetch_pending`], which asks the replica for the links to fetch
//! and starts a task for each. The task downloads the page, has the module `page` find its title
//! and description, and hands those to the replica. After a failure, the link gets no preview.
//!
//! Any user can post a link, so fetching is restricted. Only public IP addresses are contacted,
//! never this chat itself, and no cookies are sent. Size, time and the rate of fetches are limited.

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

/// How many bytes of a page are read, before and after decompression.
const PAGE_BYTES_MAX: usize = 2 << 20;
/// How long a page may take, with its redirects.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// The tag at which reading stops, if the page's title came before it.
const HEAD_END: &[u8] = b"</head>";
const REDIRECTS_MAX: usize = 5;
/// The most pages that are fetched at once. Others wait.
const RUNNING_MAX: usize = 8;
/// The most fetches for one user in a [`PERIOD`]. Further links get no preview.
const USER_FETCHES_MAX: usize = 10;
/// The most fetches for all users together in a [`PERIOD`].
const FETCHES_MAX: usize = 120;
/// The window of the rate limits. It is also how long a fetch may wait for its turn.
const PERIOD: Duration = Duration::from_mins(1);

/// Starts this server's fetches for link previews, within the rate limits.
pub(crate) struct Previews {
    inbox: InboxSender,
    shared: Arc<Shared>,
    /// The fetches of the last [`PERIOD`].
    recent: VecDeque<RecentFetch>,
}

/// A fetch that counts towards the rate limits.
struct RecentFetch {
    started_at: Instant,
    /// The author of the message that has the link.
    user: AccountId,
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

    /// Starts a task for each link that the replica wants a preview of. Links over the rate limits
    /// are dropped.
    pub(crate) fn fetch_pending(&mut self, replica: &mut Replica) {
        for request in replica.poll_preview_requests() {
            let user = request.message.account;
            self.recent.retain(|fetch| fetch.started_at.elapsed() < PERIOD);
            let user_fetches = self.recent.iter().filter(|fetch| fetch.user == user).count();
            if user_fetches >= USER_FETCHES_MAX || self.recent.len() >= FETCHES_MAX {
                continue;
            }

            self.recent.push_back(RecentFetch { started_at: Instant::now(), user });
            tokio::spawn(fetch_and_report(self.inbox.clone(), self.shared.clone(), request));
        }
    }
}

/// Waits for a turn, fetches a link, and hands its preview to the replica.
async fn fetch_and_report(inbox: InboxSender, shared: Arc<Shared>, request: PreviewRequest) {
    let Ok(_permit) = tokio::time::timeout(PERIOD, shared.running.acquire()).await else { return };

    let fetched = fetch(&shared.tls, &request).await;
    match fetched {
        Ok(page) => {
            inbox.submit(move |replica, now| replica.on_preview_fetched(now, &request, page));
        }
        Err(error) => tracing::info!("a link got no preview: {error}"),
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

/// A response to one request that is not a failure.
enum Fetched {
    /// A redirect, with its `Location` header, which may be a relative URL.
    Redirect(String),
    /// An HTML page. `bytes` is the start of its body, still compressed if `is_gzip` is set.
    Page { content_type: String, is_gzip: bool, bytes: Vec<u8> },
}

/// Whether a URL uses HTTP or HTTPS, has no credentials, and does not point to this chat.
fn is_allowed(url: &Url, own_addresses: &[String]) -> bool {
    // `example.org.` is the same host as `example.org`.
    let host = url.host_str().unwrap_or_default().trim_end_matches('.');

    matches!(url.scheme(), "http" | "https")
        && url.username().is_empty()
        && url.password().is_none()
        && !own_addresses.iter().any(|own| has_host(own, host))
}

/// Whether `address`, which is a URL or a bare host name, names `host`.
fn has_host(address: &str, host: &str) -> bool {
    let url = Url::parse(address).ok();
    let address_host = url.as_ref().and_then(Url::host_str).unwrap_or(address);
    address_host.eq_ignore_ascii_case(host)
}

/// Fetches a link and parses its page. The target of every redirect is checked like the link.
async fn fetch(tls: &Tls, request: &PreviewRequest) -> Result<PagePreview, FetchError> {
    let mut next_url = Url::parse(&url_of(&request.link));
    let deadline = tokio::time::Instant::now() + TIME_LIMIT;
    for _ in 0..=REDIRECTS_MAX {
        let url = match next_url {
            Ok(url) if is_allowed(&url, &request.own_addresses) => url,
            _ => return Err(FetchError::NotAllowed),
        };

        let Ok(fetched) = tokio::time::timeout_at(deadline, get(tls, &url)).await else {
            return Err(FetchError::Timeout);
        };
        match fetched? {
            Fetched::Redirect(location) => next_url = url.join(&location),
            Fetched::Page { content_type, is_gzip, bytes } => {
                let link = request.link.clone();
                let parsing = tokio::task::spawn_blocking(move || {
                    let bytes = if is_gzip { decompress(&bytes) } else { bytes };
                    page::preview(link, url.host_str()?, &content_type, &bytes)
                });

                // A panic of the parser counts like a page without a title.
                let preview = parsing.await.ok().flatten();
                return preview.ok_or(FetchError::NoTitle);
            }
        }
    }
    Err(FetchError::Redirects)
}

/// Decompresses a gzip stream, up to the size limit.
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

/// Sends one GET request to a public address of the URL's host, and reads the response.
async fn get(tls: &Tls, url: &Url) -> Result<Fetched, FetchError> {
    // In a URL, an IPv6 address has brackets around it.
    let host = url.host_str().ok_or(FetchError::NotAllowed)?.trim_matches(['[', ']']);
    let port = url.port_or_known_default().ok_or(FetchError::NotAllowed)?;
    let resolved = tokio::net::lookup_host((host, port)).await?;

    // The filter lets a host have a private address if the operator has listed it. There is no such
    // list for previews.
    let is_listed = false;
    let allowed = addresses::allowed(resolved, is_listed);
    if allowed.is_empty() {
        return Err(FetchError::NotAllowed);
    }

    let stream = connect(allowed).await?;
    let path_and_query = &url[Position::BeforePath..Position::AfterQuery];
    let host_and_port = &url[Position::BeforeHost..Position::AfterPort];
    let request = Request::get(path_and_query)
        .header(HOST, host_and_port)
        .header(USER_AGENT, "Mozilla/5.0 (compatible; chatty link preview)")
        .header(ACCEPT, "text/html")
        .body(Full::new(Bytes::new()))
        .or(Err(FetchError::NotAllowed))?;

    // `exchange` sends the request, and returns the result of `read_response` unless HTTP fails.
    match url.scheme() {
        "https" => exchange(tls.handshake(host, stream).await?, request, read_response).await?,
        _ => exchange(stream, request, read_response).await?,
    }
}

/// Reads a redirect or an HTML page. Any other response is an error.
async fn read_response(response: Response<Incoming>) -> Result<Fetched, FetchError> {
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
        .filter(|value| value.to_ascii_lowercase().contains("html"))
        .ok_or(FetchError::NotHtml)?;
    let is_gzip = header(hyper::header::CONTENT_ENCODING)
        .is_some_and(|coding| coding.to_ascii_lowercase().contains("gzip"));

    let bytes = read_page(body, is_gzip).await;
    Ok(Fetched::Page { content_type, is_gzip, bytes })
}

/// Reads a page up to the size limit. An uncompressed page is read only to the end of its `head`
/// element, if that has a title. If the transfer fails, this returns what has arrived.
async fn read_page(mut body: Incoming, is_gzip: bool) -> Vec<u8> {
    let mut has_title = false;
    let mut bytes = Vec::new();
    while bytes.len() < PAGE_BYTES_MAX
        && let Some(Ok(frame)) = body.frame().await
    {
        // Search the new frame and the end of the previous one, because a tag can span two frames.
        let search_start = bytes.len().saturating_sub(HEAD_END.len());
        if let Some(data) = frame.data_ref() {
            bytes.extend_from_slice(data);
        }
        let tail = &bytes[search_start..];

        if let Some(head_end) = find_tag(tail, HEAD_END)
            && !is_gzip
            && (has_title || contains_title(&tail[..head_end]))
        {
            break;
        }
        has_title |= contains_title(tail);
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
