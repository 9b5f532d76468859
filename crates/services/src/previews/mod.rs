//! Fetches the pages that messages link to. It contacts only public addresses, and sends no cookies.
//!
//! - `page.rs`: what a page says about itself

mod page;

use std::collections::VecDeque;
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

/// How much of a page is read.
const PAGE_BYTES_MAX: usize = 512 * 1024;
/// How long a page may take, with its redirects.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// Nothing after this is needed.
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
            let (inbox, shared) = (self.inbox.clone(), self.shared.clone());
            tokio::spawn(async move {
                let _permit = tokio::time::timeout(PERIOD, shared.1.acquire()).await.ok()?;
                let page = fetch(&shared.0, &request).await?;
                inbox.submit(move |replica, now| replica.on_preview_fetched(now, &request, page));
                Some(())
            });
        }
    }
}

enum Fetched {
    Redirect(String),
    /// With its content type.
    Page(String, Vec<u8>),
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

async fn fetch(tls: &Tls, request: &PreviewRequest) -> Option<PagePreview> {
    let (mut url, deadline) =
        (Url::parse(&url_of(&request.link)).ok()?, tokio::time::Instant::now() + TIME_LIMIT);
    for _ in 0..=REDIRECTS_MAX {
        if !is_allowed(&url, &request.own_addresses) {
            return None;
        }
        match tokio::time::timeout_at(deadline, get(tls, &url)).await.ok()?? {
            Fetched::Redirect(location) => url = url.join(&location).ok()?,
            Fetched::Page(content_type, bytes) => {
                let (link, host) = (request.link.clone(), url.host_str()?.to_owned());
                return tokio::task::spawn_blocking(move || {
                    page::preview(link, &host, &content_type, &bytes)
                })
                .await
                .ok()?;
            }
        }
    }
    None
}

async fn get(tls: &Tls, url: &Url) -> Option<Fetched> {
    let host = url.host_str()?.trim_matches(['[', ']']);
    let resolved = tokio::net::lookup_host((host, url.port_or_known_default()?)).await.ok()?;
    let stream = connect(addresses::allowed(resolved, false)).await.ok()?;
    let request = Request::get(&url[Position::BeforePath..Position::AfterQuery])
        .header(HOST, &url[Position::BeforeHost..Position::AfterPort])
        .header(USER_AGENT, "Mozilla/5.0 (compatible; chatty link preview)")
        .header(ACCEPT, "text/html")
        .body(Full::new(Bytes::new()))
        .ok()?;
    match url.scheme() {
        "https" => exchange(tls.handshake(host, stream).await.ok()?, request, read).await.ok()?,
        _ => exchange(stream, request, read).await.ok()?,
    }
}

async fn read(response: Response<Incoming>) -> Option<Fetched> {
    let (head, mut body) = response.into_parts();
    let header =
        |name| Some(String::from_utf8_lossy(head.headers.get(name)?.as_bytes()).into_owned());
    if head.status.is_redirection() {
        return header(LOCATION).map(Fetched::Redirect);
    }
    let content_type = header(CONTENT_TYPE)
        .filter(|it| head.status.is_success() && it.to_ascii_lowercase().contains("html"))?;
    let mut bytes = Vec::new();
    while bytes.len() < PAGE_BYTES_MAX
        && let Some(Ok(frame)) = body.frame().await
    {
        let start = bytes.len().saturating_sub(HEAD_END.len());
        bytes.extend_from_slice(frame.data_ref().map_or(&[], |data| data));
        if bytes[start..].windows(HEAD_END.len()).any(|it| it.eq_ignore_ascii_case(HEAD_END)) {
            break;
        }
    }
    Some(Fetched::Page(content_type, bytes))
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
