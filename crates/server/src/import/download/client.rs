//! Downloads one file from Slack, with redirects, retries and rate limits.

use std::cell::Cell;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, SystemTime};

use chatty_archive::Download;
use chatty_core::types::file::SNIFF_BYTES;
use chatty_services::system::http_client::{Tls, connect, exchange};
use http_body_util::{BodyExt as _, Full};
use hyper::body::{Body as _, Incoming};
use hyper::header::{
    AUTHORIZATION, CONTENT_DISPOSITION, CONTENT_TYPE, HOST, HeaderName, LOCATION, RETRY_AFTER,
    USER_AGENT,
};
use hyper::{Request, Response};
use openidconnect::url::{Position, Url};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_rustls::client::TlsStream;

use super::hosts::{Host, Token};

const REDIRECTS_MAX: usize = 5;
const RETRIES_MAX: u32 = 4;
/// After this many files in a row have used up their retries, the others are not tried.
pub(super) const OUTAGES_MAX: u32 = 8;
/// How long a connection, a response or its next bytes may take.
const IDLE_LIMIT: Duration = Duration::from_secs(30);
/// A longer `Retry-After` ends all downloads.
const PAUSE_MAX: Duration = Duration::from_mins(15);
/// A longer `Retry-After` is cut to this, so that adding it to the current time can't overflow.
const RETRY_AFTER_MAX: Duration = PAUSE_MAX.saturating_mul(100);
/// Slack's own limit is 1 GB.
const FILE_BYTES_MAX: u64 = 2 << 30;

/// Opens an encrypted connection to a host.
pub(super) trait Connector {
    type Stream: AsyncRead + AsyncWrite + Unpin;

    async fn open(&self, host: &str) -> io::Result<Self::Stream>;
}

impl Connector for Tls {
    type Stream = TlsStream<TcpStream>;

    async fn open(&self, host: &str) -> io::Result<Self::Stream> {
        let stream = connect(lookup_host((host, 443)).await?.collect()).await?;
        self.handshake(host, stream).await
    }
}

/// Why a file was not downloaded.
#[derive(Debug, thiserror::Error)]
pub(super) enum DownloadError {
    #[error("it is not on one of Slack's file hosts")]
    OtherHost,
    #[error("its link would reveal a token to another host")]
    RevealsToken,
    #[error("Slack asks for a login; pass a token that can read it with --slack-token-file")]
    Denied,
    #[error("Slack no longer has it")]
    Gone,
    #[error("Slack redirects too often")]
    Redirects,
    #[error("it is larger than 2 GiB")]
    TooLarge,
    #[error("Slack responds with status {0}")]
    Status(u16),
    #[error("Slack limits the rate of downloads; import again later")]
    RateLimited(Option<Duration>),
    #[error("Slack can't be reached ({0}); import again later")]
    Unreachable(io::Error),
    #[error("the transfer was interrupted; import again")]
    Interrupted,
    #[error("too many other downloads failed; import again later")]
    NotTried,
    #[error(transparent)]
    Disk(#[from] io::Error),
}

/// The result of one request.
enum Hop {
    Saved,
    Redirect(String),
}

/// What concurrent downloads share.
pub(super) struct Client<C> {
    connector: C,
    token: Option<Token>,
    first_retry_delay: Duration,
    /// No request starts before this time.
    paused_until: Cell<Instant>,
    /// How many files in a row have used up their retries.
    outages: Cell<u32>,
}

impl<C: Connector> Client<C> {
    pub(super) fn new(connector: C, token: Option<Token>, first_retry_delay: Duration) -> Self {
        let paused_until = Cell::new(Instant::now());
        let outages = Cell::new(0);
        Self { connector, token, first_retry_delay, paused_until, outages }
    }

    /// Creates `path` with the whole file, or not at all.
    pub(super) async fn save(&self, download: &Download, path: &Path) -> Result<(), DownloadError> {
        let partial = path.with_added_extension("partial");
        let result = self.retry(download, &partial).await;
        match result {
            Ok(()) => fs::rename(partial, path)?,
            // It exists only if a transfer had begun.
            Err(_) => _ = fs::remove_file(partial),
        }
        result
    }

    /// Repeats the download after temporary failures, and doubles the delay each time.
    async fn retry(&self, download: &Download, path: &Path) -> Result<(), DownloadError> {
        use DownloadError::{Interrupted, NotTried, RateLimited, Status, Unreachable};
        if self.outages.get() >= OUTAGES_MAX {
            return Err(NotTried);
        }

        let mut retries = 0;
        loop {
            let delay = self.first_retry_delay * (1 << retries);
            let error = match self.attempt(download, path).await {
                Ok(()) => {
                    self.outages.set(0);
                    return Ok(());
                }
                Err(RateLimited(pause)) => {
                    let pause = pause.unwrap_or(delay);
                    let end = Instant::now() + pause.min(RETRY_AFTER_MAX);
                    self.paused_until.update(|until| until.max(end));
                    if pause > PAUSE_MAX {
                        return Err(RateLimited(Some(pause)));
                    }
                    RateLimited(Some(pause))
                }
                Err(error @ (Interrupted | Unreachable(_) | Status(500..))) => error,
                Err(error) => return Err(error),
            };

            if retries == RETRIES_MAX {
                self.outages.update(|count| count + 1);
                return Err(error);
            }

            retries += 1;
            sleep(delay).await;
        }
    }

    /// Tries the link's own token first, because the operator's may not reach private channels.
    async fn attempt(&self, download: &Download, path: &Path) -> Result<(), DownloadError> {
        let mut url = Url::parse(&download.url).map_err(|_| DownloadError::OtherHost)?;
        if Token::in_link(&url).is_some() {
            match self.follow(url.clone(), None, download, path).await {
                Err(DownloadError::Denied) if self.token.is_some() => url.set_query(None),
                result => return result,
            }
        }
        self.follow(url, self.token.as_ref(), download, path).await
    }

    /// Requests `url` and follows its redirects. Only Slack's private file hosts may see a token.
    async fn follow(
        &self,
        mut url: Url,
        bearer: Option<&Token>,
        download: &Download,
        path: &Path,
    ) -> Result<(), DownloadError> {
        let link_token = Token::in_link(&url);
        for redirects in 0..=REDIRECTS_MAX {
            let has_token = link_token.iter().chain(&self.token).any(|token| token.is_in(&url));
            let bearer = match Host::of(&url) {
                Host::Private => bearer,
                Host::Public if has_token => return Err(DownloadError::RevealsToken),
                Host::Public => None,
                Host::Workspace if redirects > 0 => return Err(DownloadError::Denied),
                Host::Workspace | Host::Other => return Err(DownloadError::OtherHost),
            };
            self.wait_for_rate_limit().await?;
            url = match self.request(&url, bearer, download, path).await? {
                Hop::Saved => return Ok(()),
                Hop::Redirect(target) => url.join(&target).map_err(|_| DownloadError::OtherHost)?,
            };
        }
        Err(DownloadError::Redirects)
    }

    async fn wait_for_rate_limit(&self) -> Result<(), DownloadError> {
        while let Some(left) = self.paused_until.get().checked_duration_since(Instant::now()) {
            if left > PAUSE_MAX {
                return Err(DownloadError::RateLimited(Some(left)));
            }
            sleep_until(self.paused_until.get()).await;
        }
        Ok(())
    }

    /// Makes one request on a new connection, and saves the body unless it is a redirect.
    async fn request(
        &self,
        url: &Url,
        bearer: Option<&Token>,
        download: &Download,
        path: &Path,
    ) -> Result<Hop, DownloadError> {
        let mut request = Request::get(&url[Position::BeforePath..Position::AfterQuery])
            .header(HOST, url.authority())
            .header(USER_AGENT, "chatty");
        if let Some(token) = bearer {
            request = request.header(AUTHORIZATION, token.authorization());
        }

        let request = request.body(Full::default()).map_err(|_| DownloadError::OtherHost)?;
        let stream = timeout(IDLE_LIMIT, self.connector.open(url.authority())).await;
        let stream =
            stream.map_err(io::Error::from).flatten().map_err(DownloadError::Unreachable)?;

        // `stalled` completes once a whole `IDLE_LIMIT` has passed without new bytes.
        let has_progressed = Cell::new(true);
        let stalled = async {
            while has_progressed.replace(false) {
                sleep(IDLE_LIMIT).await;
            }
        };

        let read = |response| receive(response, download, path, &has_progressed);
        tokio::select! {
            hop = exchange(stream, request, read) => hop.unwrap_or(Err(DownloadError::Interrupted)),
            () = stalled => Err(DownloadError::Interrupted),
        }
    }
}

/// Checks a response's status, and writes its body to `path`.
async fn receive(
    response: Response<Incoming>,
    download: &Download,
    path: &Path,
    has_progressed: &Cell<bool>,
) -> Result<Hop, DownloadError> {
    let (head, mut body) = response.into_parts();
    let header = |name: HeaderName| {
        String::from_utf8_lossy(head.headers.get(name).map_or(&[], |value| value.as_bytes()))
    };
    match head.status.as_u16() {
        200 => {}
        301..=303 | 307 | 308 => return Ok(Hop::Redirect(header(LOCATION).into_owned())),
        401 | 403 => return Err(DownloadError::Denied),
        404 | 410 => return Err(DownloadError::Gone),
        status @ (429 | 503) if status == 429 || head.headers.contains_key(RETRY_AFTER) => {
            return Err(DownloadError::RateLimited(parse_retry_after(&header(RETRY_AFTER))));
        }
        status => return Err(DownloadError::Status(status)),
    }

    let mut file = File::create(path)?;
    let mut start = Vec::<u8>::new();
    let mut size = 0_u64;
    loop {
        if size.saturating_add(body.size_hint().lower()) > FILE_BYTES_MAX {
            return Err(DownloadError::TooLarge);
        }
        let Some(frame) = body.frame().await else { break };
        let bytes = frame.map_err(|_| DownloadError::Interrupted)?.into_data().unwrap_or_default();
        has_progressed.set(true);
        start.extend(bytes.iter().take(SNIFF_BYTES - start.len()));
        size += bytes.len() as u64;
        file.write_all(&bytes)?;
    }

    // The login page can come with status 200. A page that a user has shared is told apart by its
    // size, or by being an attachment.
    let is_page = header(CONTENT_TYPE).starts_with("text/html")
        || start.trim_ascii_start().to_ascii_lowercase().starts_with(b"<!doctype html");
    let is_shared_file =
        Some(size) == download.size || header(CONTENT_DISPOSITION).starts_with("attachment");
    if is_page && !is_shared_file {
        return Err(DownloadError::Denied);
    }

    file.sync_data()?;
    Ok(Hop::Saved)
}

/// Slack sends seconds, but HTTP also allows a date.
fn parse_retry_after(value: &str) -> Option<Duration> {
    if let Ok(seconds) = value.parse::<u64>() {
        return Some(Duration::from_secs(seconds));
    }
    let date = httpdate::parse_http_date(value).ok()?;
    date.duration_since(SystemTime::now()).ok()
}
