//! HTTP/2, which spares a browser a handshake for each file. WebSockets keep connections of their own, so that one to a
//! silent server can be replaced.

use std::convert::Infallible;
use std::sync::Arc;

use hyper::body::Incoming;
use hyper::header::{CONNECTION, HOST};
use hyper::server::conn::http2;
use hyper::service::service_fn;
use hyper::{Request, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::Notify;
use tokio::time::Instant;

use super::assets::plain_text;
use super::deadline::Deadline;
use super::files::{StreamedResponse, streamed};
use super::routes::HEAD_BYTES_MAX;
use super::{Caller, WebGateway};

/// The most requests of one connection at the same time.
const STREAMS_MAX: u32 = 32;
/// The unread bytes of one connection's requests: 40 Mbit/s at 100 ms.
const RECEIVE_BYTES: u32 = 512 << 10;
/// The unsent bytes of one response.
const SEND_BYTES: usize = 64 << 10;

impl WebGateway {
    /// Serves the requests of a connection. The first must arrive before `by`.
    pub(super) async fn serve_http2<S>(&self, stream: S, caller: Caller, by: Instant)
    where
        S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    {
        let deadline = Deadline::after(by.saturating_duration_since(Instant::now()));
        let closing = Arc::new(Notify::new());
        let shared = (self.clone(), deadline.clone(), closing.clone());
        let service = service_fn(move |request| {
            let (gateway, deadline, closing) = shared.clone();
            deadline.renew();
            async move {
                let mut response = gateway.respond_to_stream(request, caller, deadline).await;
                if response.headers_mut().remove(CONNECTION).is_some() {
                    closing.notify_one();
                }
                Ok::<_, Infallible>(response)
            }
        });

        let connection = http2::Builder::new(TokioExecutor::new())
            .max_concurrent_streams(STREAMS_MAX)
            .initial_connection_window_size(RECEIVE_BYTES)
            .initial_stream_window_size(RECEIVE_BYTES / 2)
            .max_send_buf_size(SEND_BYTES)
            .max_header_list_size(HEAD_BYTES_MAX as u32)
            .serve_connection(TokioIo::new(stream), service);

        let served = async move {
            tokio::pin!(connection);
            tokio::select! {
                ended = &mut connection => return ended,
                () = closing.notified() => connection.as_mut().graceful_shutdown(),
            }
            connection.await
        };
        deadline.run(served, self.0.transfers.files().runtime()).await;
    }

    async fn respond_to_stream(
        &self,
        mut request: Request<Incoming>,
        caller: Caller,
        deadline: Deadline,
    ) -> StreamedResponse {
        if let Some(host) =
            request.uri().authority().and_then(|authority| authority.as_str().parse().ok())
        {
            request.headers_mut().insert(HOST, host);
        }

        // A browser may reuse a connection for another name in its certificate. With this status, it opens a new one.
        if request.headers().contains_key("sec-fetch-mode")
            && let Err(reason) = self.site().allowed.host(request.headers(), caller.local)
        {
            return streamed(plain_text(StatusCode::MISDIRECTED_REQUEST, reason));
        }
        self.respond(request, caller, deadline).await
    }
}
