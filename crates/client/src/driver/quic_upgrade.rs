//! Moves a client that fell back to TCP back to QUIC.
//!
//! While the session runs over TCP, a QUIC handshake with the same server is attempted about once a
//! minute. When one succeeds, the driver offers the connection to the state machine
//! (`Input::Better`). Once the session is idle, the state machine hangs up and dials the same
//! server again, and the driver answers that dial with the connection from [`QuicUpgrade::stop`].

use std::pin::Pin;
use std::time::{Duration, Instant};

use super::connection::Quic;
use super::dial::{DialFailure, DialTarget, connect_quic};
use crate::chat::seed;

/// The initial interval between attempts. The interval doubles with each switch to QUIC. So if a
/// network lets QUIC connect but then drops the connection, the client soon stays on TCP.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);
/// The maximum interval between attempts.
const RETRY_INTERVAL_MAX: Duration = Duration::from_hours(1);
/// How long a connection waits for the session to be idle. A server closes an unused connection
/// after ten seconds.
const READY_TIMEOUT: Duration = Duration::from_secs(8);

/// The state of the attempts to return to QUIC.
pub(super) struct QuicUpgrade {
    /// The server to which the client is connected over TCP. `None` while no attempts are being
    /// made.
    target: Option<DialTarget>,
    /// The current interval between attempts, before jitter.
    pub(super) pause: Duration,
    stage: Stage,
}

/// How far the current attempt has come.
enum Stage {
    /// The next attempt starts at this time.
    Waiting(Instant),
    /// The handshake is in progress.
    Connecting(Pin<Box<dyn Future<Output = Result<Quic, DialFailure>> + Send>>),
    /// The handshake has succeeded. The connection is discarded if it is not used in time.
    Ready { quic: Quic, expires_at: Instant },
}

impl Stage {
    /// Schedules the next attempt after 75% to 125% of `pause`. The jitter keeps clients that lost
    /// UDP together from all returning together.
    fn waiting_for(pause: Duration) -> Self {
        let random = seed().unwrap_or_default();
        let thousandths = u32::try_from(random % 1000).unwrap_or_default();
        // This is that many thousandths of half the pause.
        let jitter = pause * thousandths / 2000;
        Self::Waiting(Instant::now() + pause * 3 / 4 + jitter)
    }
}

impl QuicUpgrade {
    pub(super) fn new() -> Self {
        Self { target: None, pause: RETRY_INTERVAL, stage: Stage::Waiting(Instant::now()) }
    }

    /// Starts the attempts, because the client is now connected to this server over TCP.
    pub(super) fn start(&mut self, target: DialTarget) {
        self.target = Some(target);
        self.stage = Stage::waiting_for(self.pause);
    }

    /// Makes attempts until one succeeds. If a connection is ready already, this first waits for it
    /// to expire. Without a target, it waits forever. Cancel-safe.
    pub(super) async fn wait_ready(&mut self) {
        let Some(target) = &self.target else { return std::future::pending().await };
        loop {
            match &mut self.stage {
                Stage::Waiting(at) => {
                    tokio::time::sleep_until((*at).into()).await;
                    let target = target.clone();
                    self.stage =
                        Stage::Connecting(Box::pin(async move { connect_quic(&target).await }));
                }
                Stage::Connecting(handshake) => match handshake.await {
                    Ok(quic) => {
                        let expires_at = Instant::now() + READY_TIMEOUT;
                        self.stage = Stage::Ready { quic, expires_at };
                        return;
                    }
                    Err(_) => self.stage = Stage::waiting_for(self.pause),
                },
                Stage::Ready { expires_at, .. } => {
                    tokio::time::sleep_until((*expires_at).into()).await;
                    self.stage = Stage::waiting_for(self.pause);
                }
            }
        }
    }

    /// Whether a QUIC connection is ready and still open.
    pub(super) fn is_ready(&self) -> bool {
        matches!(&self.stage, Stage::Ready { quic, .. } if quic.connection.close_reason().is_none())
    }

    /// Stops the attempts, because the session is leaving its TCP connection for the server at
    /// `addr`. Returns the QUIC connection if one to that server is ready.
    pub(super) fn stop(&mut self, addr: &str) -> Option<Quic> {
        let target = self.target.take()?;
        let stage = std::mem::replace(&mut self.stage, Stage::Waiting(Instant::now()));
        match stage {
            Stage::Ready { quic, .. } if target.addr == addr => {
                self.pause = (self.pause * 2).min(RETRY_INTERVAL_MAX);
                Some(quic)
            }
            _ => None,
        }
    }
}
