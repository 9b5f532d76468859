//! Moves a client that fell back to TCP back to QUIC.
//!
//! Every minute, a handshake is attempted alongside the session. A successful connection waits for
//! the state machine to adopt it when idle: see `chatty_protocol::client::Input::Better`.

use std::pin::Pin;
use std::time::{Duration, Instant};

use super::connection::Quic;
use super::dial::{DialFailure, DialTarget, connect_quic};
use crate::chat::seed;

/// The interval between attempts. It doubles with each switch, so that a client whose network drops
/// every UDP connection soon stays on TCP.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);
/// The maximum interval between attempts.
const RETRY_INTERVAL_MAX: Duration = Duration::from_hours(1);
/// How long a connection waits for the session to be idle. A server closes an unused connection
/// after ten seconds.
const READY_TIMEOUT: Duration = Duration::from_secs(8);

/// The state of the attempts to return to QUIC.
pub(super) struct QuicUpgrade {
    /// The server to which the client is connected over TCP.
    target: Option<DialTarget>,
    pub(super) pause: Duration,
    stage: Stage,
}

enum Stage {
    /// Waiting until the next attempt.
    Waiting(Instant),
    Trying(Pin<Box<dyn Future<Output = Result<Quic, DialFailure>> + Send>>),
    /// Connected, and kept until then.
    Ready(Quic, Instant),
}

impl Stage {
    /// Waits for `pause` with jitter, so that clients that lost UDP together don't all return
    /// together.
    fn after(pause: Duration) -> Self {
        let part = u32::try_from(seed().unwrap_or_default() % 1000).unwrap_or_default();
        Self::Waiting(Instant::now() + pause * 3 / 4 + pause * part / 2000)
    }
}

impl QuicUpgrade {
    pub(super) fn new() -> Self {
        Self { target: None, pause: RETRY_INTERVAL, stage: Stage::Waiting(Instant::now()) }
    }

    /// Starts the attempts, because the client is now connected to this server over TCP.
    pub(super) fn start(&mut self, target: DialTarget) {
        self.target = Some(target);
        self.stage = Stage::after(self.pause);
    }

    /// Waits until a connection is ready: see [`Self::is_ready`]. Cancel-safe.
    pub(super) async fn wait_ready(&mut self) {
        let Some(target) = &self.target else { return std::future::pending().await };
        loop {
            match &mut self.stage {
                Stage::Waiting(at) => {
                    tokio::time::sleep_until((*at).into()).await;
                    let target = target.clone();
                    self.stage =
                        Stage::Trying(Box::pin(async move { connect_quic(&target).await }));
                }
                Stage::Trying(reaching) => match reaching.await {
                    Ok(quic) => {
                        self.stage = Stage::Ready(quic, Instant::now() + READY_TIMEOUT);
                        return;
                    }
                    Err(_) => self.stage = Stage::after(self.pause),
                },
                Stage::Ready(_, until) => {
                    tokio::time::sleep_until((*until).into()).await;
                    self.stage = Stage::after(self.pause);
                }
            }
        }
    }

    /// Whether a dial to the same server would get a live connection.
    pub(super) fn is_ready(&self) -> bool {
        matches!(&self.stage, Stage::Ready(quic, _) if quic.connection.close_reason().is_none())
    }

    /// Called when the session has ended and `addr` is dialled. Returns the connection to it, if
    /// one is ready.
    pub(super) fn take(&mut self, addr: &str) -> Option<Quic> {
        let target = self.target.take()?;
        let stage = std::mem::replace(&mut self.stage, Stage::Waiting(Instant::now()));
        match stage {
            Stage::Ready(quic, _) if target.addr == addr => {
                self.pause = (self.pause * 2).min(RETRY_INTERVAL_MAX);
                Some(quic)
            }
            _ => None,
        }
    }
}
