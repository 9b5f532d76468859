//! Handles the Unix signals of a server's process.
//!
//! - SIGTERM and SIGINT stop the server cleanly. If it is already stopping, or has not started yet,
//!   the process exits immediately.
//! - SIGHUP reloads the certificates and the log level.
//!
//! The handlers are installed before the server starts, with [`Signals::install`]. Once the server
//! is running, `Signals::forward_to` connects them to it.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use chatty_runtime::inbox::InboxSender;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::identity::certificate::CertificateReloader;
use crate::logging;
use crate::operator::stop_after_drain;
use crate::runtime::reload::reload_all;

/// The connection between the signal handlers and the server. It is empty until the server has
/// started. Clones share their state.
#[derive(Clone, Default)]
pub struct Signals(Arc<OnceLock<Server>>);

/// What the signal handlers need from a running server.
struct Server {
    inbox: InboxSender,
    reloader: CertificateReloader,
    /// How long the server may *drain* before it stops: move its clients away, and wait until the
    /// other servers have its data. With zero, it stops without draining.
    drain_limit: Duration,
}

impl Signals {
    /// Spawns a task that handles signals until the runtime ends. Must be called inside a tokio
    /// runtime.
    ///
    /// # Errors
    /// A signal handler could not be registered.
    pub fn install() -> io::Result<Self> {
        let terminate = signal(SignalKind::terminate())?;
        let interrupt = signal(SignalKind::interrupt())?;
        let hangup = signal(SignalKind::hangup())?;

        let signals = Self::default();
        tokio::spawn(signals.clone().run(terminate, interrupt, hangup));
        Ok(signals)
    }

    /// Makes all further signals act on a server that has started.
    pub(crate) fn forward_to(
        &self,
        inbox: InboxSender,
        reloader: CertificateReloader,
        drain_limit: Duration,
    ) {
        // `set` fails only on a second call, and a process runs only one server.
        let _ = self.0.set(Server { inbox, reloader, drain_limit });
    }

    async fn run(self, mut terminate: Signal, mut interrupt: Signal, mut hangup: Signal) {
        let mut is_stopping = false;
        loop {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
                _ = hangup.recv() => {
                    self.reload();
                    continue;
                }
            }

            // The signal is SIGTERM or SIGINT.
            match self.0.get() {
                Some(server) if !is_stopping => {
                    is_stopping = true;
                    tracing::info!("asked to stop");
                    tokio::spawn(stop_after_drain(server.inbox.clone(), server.drain_limit));
                }
                Some(_) => {
                    // This is safe, because everything that the server has acknowledged is on disk.
                    tracing::warn!("asked to stop a second time: exiting immediately");
                    logging::flush();
                    std::process::exit(0);
                }
                None => {
                    tracing::info!("asked to stop before it had started");
                    logging::flush();
                    std::process::exit(0);
                }
            }
        }
    }

    /// Reloads in a separate task, so that a slow reload does not delay a stop.
    fn reload(&self) {
        let signals = self.clone();
        tokio::spawn(async move {
            // A server that is still starting reads its files anyway.
            let Some(server) = signals.0.get() else { return };
            match reload_all(&server.reloader).await {
                Ok(report) => tracing::info!("reloaded: {report}"),
                Err(error) => tracing::error!("reload failed: {error}"),
            }
        });
    }
}
