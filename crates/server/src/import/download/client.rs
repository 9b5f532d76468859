//! The HTTP client that downloads the files of a Slack export.
//!
//! [`Client::save`] downloads one file. It has these layers, each of which calls the next:
//!
//! 1. `download_with_retries` repeats the download after a temporary failure.
//! 2. `try_each_token` tries the token in the export's link, and then the operator's token.
//! 3. `follow_redirects` checks each URL's host, and withholds tokens from hosts that need none.
//! 4. `request` makes one HTTP request, and `receive` writes its response to disk.
//!
//! Several downloads run at once on one thread, and share one client. If Slack limits the rate of
//! one, all of them pause. If Slack seems to be down, the remaining files are not tried.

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
/// How often a file's download is repeated after its first attempt.
const RETRIES_MAX: u32 = 4;
/// An *outage* is a download that has used up its retries. After this many outages without a
/// success between them, the remaining files are not tried.
pub(super) const OUTAGES_MAX: u32 = 8;
/// How long to wait for a connection, for a response, or for the next bytes of its body.
const IDLE_LIMIT: Duration = Duration::from_secs(30);
/// The longest pause that is waited out. If Slack's `Retry-After` header asks for more, the
/// downloads fail instead.
const PAUSE_MAX: Duration = Duration::from_mins(15);
/// A longer `Retry-After` is cut to this, so that adding it to the current time can't overflow.
const RETRY_AFTER_MAX: Duration = PAUSE_MAX.saturating_mul(100);
/// The size of the largest file that is downloaded, 2 GiB. Slack's own limit is 1 GB.
const FILE_BYTES_MAX: u64 = 2 * 1024 * 1024 * 1024;
const HTTPS_PORT: u16 = 443;

/// Opens a connection to a host. The import uses [`Tls`], and tests connect to a mock instead.
pub(super) trait Connector {
    type Stream: AsyncRead + AsyncWrite + Unpin;

    async fn open(&self, host: &str) -> io::Result<Self::Stream>;
}

impl Connector for Tls {
    type Stream = TlsStream<TcpStream>;

    async fn open(&self, host: &str) -> io::Result<Self::Stream> {
        let addresses = lookup_host((host, HTTPS_PORT)).await?;
        let stream = connect(addresses.collect()).await?;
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
    /// Slack asks for a pause. The value is its length, if that is known.
    #[error("Slack limits the rate of downloads; import again later")]
    RateLimited(Option<Duration>),
    #[error("Slack can't be reached ({0}); import again later")]
    Unreachable(io::Error),
    #[error("the transfer was interrupted; import again")]
    Interrupted,
    #[error("too many other downloads failed; import again later")]
    NotTried,
    /// The download folder can't be written.
    #[error(transparent)]
    Disk(#[from] io::Error),
}

/// The result of a request that didn't fail.
enum RequestOutcome {
    /// The whole file is on disk.
    Saved,
    /// The file is at this location, which may be relative to the requested URL.
    Redirect(String),
}

/// Downloads files, and holds the state that concurrent downloads share.
pub(super) struct Client<C> {
    connector: C,
    /// The token that the operator has given, if any.
    operator_token: Option<Token>,
    first_retry_delay: Duration,
    /// The end of the pause that Slack has asked for. No request starts before this time.
    paused_until: Cell<Instant>,
    /// How many downloads have used up their retries since the last one that succeeded.
    outages: Cell<u32>,
}

impl<C: Connector> Client<C> {
    pub(super) fn new(
        connector: C,
        operator_token: Option<Token>,
        first_retry_delay: Duration,
    ) -> Self {
        let paused_until = Cell::new(Instant::now());
        let outages = Cell::new(0);
        Self { connector, operator_token, first_retry_delay, paused_until, outages }
    }

    /// Downloads a file to `path`, which is created only when the file is complete.
    pub(super) async fn save(&self, download: &Download, path: &Path) -> Result<(), DownloadError> {
        let partial = path.with_added_extension("partial");
        let result = self.download_with_retries(download, &partial).await;
        match result {
            Ok(()) => fs::rename(partial, path)?,
            // Ignore an error, because the partial file exists only if a transfer had begun.
            Err(_) => _ = fs::remove_file(partial),
        }
        result
    }

    /// Downloads a file to `path`. After a temporary failure it waits and tries again, and the
    /// delay doubles each time.
    async fn download_with_retries(
        &self,
        download: &Download,
        path: &Path,
    ) -> Result<(), DownloadError> {
        use DownloadError::{Interrupted, NotTried, RateLimited, Status, Unreachable};
        if self.outages.get() >= OUTAGES_MAX {
            return Err(NotTried);
        }

        let mut retries = 0;
        loop {
            let delay = self.first_retry_delay * (1 << retries);
            let temporary_error = match self.try_each_token(download, path).await {
                Ok(()) => {
                    self.outages.set(0);
                    return Ok(());
                }
                Err(RateLimited(requested_pause)) => {
                    // Pause all downloads. The next request waits in `wait_for_rate_limit`.
                    let pause = requested_pause.unwrap_or(delay);
                    let pause_end = Instant::now() + pause.min(RETRY_AFTER_MAX);
                    self.paused_until.update(|until| until.max(pause_end));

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
                return Err(temporary_error);
            }

            retries += 1;
            sleep(delay).await;
        }
    }

    /// Makes one attempt at a download. If the link contains a token, that is tried first, because
    /// the operator's token may have no access to private channels.
    async fn try_each_token(&self, download: &Download, path: &Path) -> Result<(), DownloadError> {
        let mut url = Url::parse(&download.url).map_err(|_| DownloadError::OtherHost)?;
        if Token::from_query(&url).is_some() {
            let result = self.follow_redirects(url.clone(), None, download, path).await;
            let is_denied = matches!(result, Err(DownloadError::Denied));
            if !is_denied || self.operator_token.is_none() {
                return result;
            }

            // Remove the link's token, which Slack has rejected.
            url.set_query(None);
        }
        self.follow_redirects(url, self.operator_token.as_ref(), download, path).await
    }

    /// Requests `url`, and follows its redirects. `bearer` is the token for the `Authorization`
    /// header. Only Slack's private file hosts may see a token, whether in that header or in a URL.
    async fn follow_redirects(
        &self,
        mut url: Url,
        bearer: Option<&Token>,
        download: &Download,
        path: &Path,
    ) -> Result<(), DownloadError> {
        let link_token = Token::from_query(&url);
        for redirects in 0..=REDIRECTS_MAX {
            let url_has_token =
                link_token.iter().chain(&self.operator_token).any(|token| token.appears_in(&url));
            let bearer_for_host = match Host::of(&url) {
                Host::Private => bearer,
                Host::Public if url_has_token => return Err(DownloadError::RevealsToken),
                Host::Public => None,
                // Slack has redirected to the workspace's login page.
                Host::Workspace if redirects > 0 => return Err(DownloadError::Denied),
                Host::Workspace | Host::Other => return Err(DownloadError::OtherHost),
            };

            self.wait_for_rate_limit().await?;
            url = match self.request(&url, bearer_for_host, download, path).await? {
                RequestOutcome::Saved => return Ok(()),
                RequestOutcome::Redirect(location) => {
                    url.join(&location).map_err(|_| DownloadError::OtherHost)?
                }
            };
        }
        Err(DownloadError::Redirects)
    }

    /// Waits until the pause is over, or fails if more than [`PAUSE_MAX`] of it remains.
    async fn wait_for_rate_limit(&self) -> Result<(), DownloadError> {
        // Another download may extend the pause during the sleep.
        while let Some(remaining) = self.paused_until.get().checked_duration_since(Instant::now()) {
            if remaining > PAUSE_MAX {
                return Err(DownloadError::RateLimited(Some(remaining)));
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
    ) -> Result<RequestOutcome, DownloadError> {
        let path_and_query = &url[Position::BeforePath..Position::AfterQuery];
        let mut request =
            Request::get(path_and_query).header(HOST, url.authority()).header(USER_AGENT, "chatty");
        if let Some(token) = bearer {
            request = request.header(AUTHORIZATION, token.authorization());
        }
        let request = request.body(Full::default()).map_err(|_| DownloadError::OtherHost)?;

        let stream = match timeout(IDLE_LIMIT, self.connector.open(url.authority())).await {
            Ok(opened) => opened.map_err(DownloadError::Unreachable)?,
            Err(elapsed) => return Err(DownloadError::Unreachable(elapsed.into())),
        };

        // `receive` sets this flag whenever bytes arrive. `stalled` clears it, and completes if it
        // is still clear a whole `IDLE_LIMIT` later.
        let has_progressed = Cell::new(true);
        let stalled = async {
            while has_progressed.get() {
                has_progressed.set(false);
                sleep(IDLE_LIMIT).await;
            }
        };

        let read_response = |response| receive(response, download, path, &has_progressed);
        tokio::select! {
            exchanged = exchange(stream, request, read_response) => {
                // If the connection failed, there is no result from `receive`.
                exchanged.unwrap_or(Err(DownloadError::Interrupted))
            }
            () = stalled => Err(DownloadError::Interrupted),
        }
    }
}

/// Checks a response's status, and writes its body to `path`. Sets `has_progressed` whenever bytes
/// of the body arrive.
async fn receive(
    response: Response<Incoming>,
    download: &Download,
    path: &Path,
    has_progressed: &Cell<bool>,
) -> Result<RequestOutcome, DownloadError> {
    let (head, mut body) = response.into_parts();
    // The text of a header, which is empty if the header is missing.
    let header = |name: HeaderName| {
        String::from_utf8_lossy(head.headers.get(name).map_or(&[], |value| value.as_bytes()))
    };

    match head.status.as_u16() {
        200 => {}
        301..=303 | 307 | 308 => {
            return Ok(RequestOutcome::Redirect(header(LOCATION).into_owned()));
        }
        401 | 403 => return Err(DownloadError::Denied),
        404 | 410 => return Err(DownloadError::Gone),
        // 503 (Service Unavailable) counts as a rate limit only if it says when to try again.
        status @ (429 | 503) if status == 429 || head.headers.contains_key(RETRY_AFTER) => {
            return Err(DownloadError::RateLimited(parse_retry_after(&header(RETRY_AFTER))));
        }
        status => return Err(DownloadError::Status(status)),
    }

    let mut file = File::create(path)?;
    let mut first_bytes = Vec::<u8>::new();
    let mut size = 0_u64;
    loop {
        let announced_rest = body.size_hint().lower();
        if size.saturating_add(announced_rest) > FILE_BYTES_MAX {
            return Err(DownloadError::TooLarge);
        }

        let Some(frame) = body.frame().await else { break };
        let frame = frame.map_err(|_| DownloadError::Interrupted)?;
        // A frame with trailing headers has no data.
        let bytes = frame.into_data().unwrap_or_default();
        has_progressed.set(true);

        first_bytes.extend(bytes.iter().take(SNIFF_BYTES - first_bytes.len()));
        size += bytes.len() as u64;
        file.write_all(&bytes)?;
    }

    // Slack may send its login page with status 200. So HTML is accepted as the shared file only if
    // it has the size that the export states, or is sent as an attachment.
    let is_html = header(CONTENT_TYPE).starts_with("text/html")
        || first_bytes.trim_ascii_start().to_ascii_lowercase().starts_with(b"<!doctype html");
    let is_shared_file =
        Some(size) == download.size || header(CONTENT_DISPOSITION).starts_with("attachment");
    if is_html && !is_shared_file {
        return Err(DownloadError::Denied);
    }

    file.sync_data()?;
    Ok(RequestOutcome::Saved)
}

/// Parses a `Retry-After` header as the time to wait. Slack sends seconds, but HTTP also allows a
/// date. Returns `None` for a date in the past and for any other text.
fn parse_retry_after(value: &str) -> Option<Duration> {
    if let Ok(seconds) = value.parse::<u64>() {
        return Some(Duration::from_secs(seconds));
    }
    let date = httpdate::parse_http_date(value).ok()?;
    date.duration_since(SystemTime::now()).ok()
}
