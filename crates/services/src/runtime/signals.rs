//! Signal handling: SIGTERM and SIGINT stop the server, a second one exits immediately, and SIGHUP
//! reloads the certificate and the log level.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use chatty_runtime::inbox::InboxSender;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::identity::certificate::CertificateReloader;
use crate::logging;
use crate::operator::stop_after_drain;
use crate::runtime::reload::reload_all;

/// Forwards signals to the server. Clones share their state.
#[derive(Clone, Default)]
pub struct Signals(Arc<OnceLock<Server>>);

/// The handles of a running server.
struct Server {
    inbox: InboxSender,
    reloader: CertificateReloader,
    drain_limit: Duration,
}

impl Signals {
    /// Handles signals until the runtime ends. Must be called inside a tokio runtime.
    ///
    /// # Errors
    /// The system error.
    pub fn install() -> io::Result<Self> {
        let stop = [signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?];
        let signals = Self::default();
        tokio::spawn(signals.clone().run(stop, signal(SignalKind::hangup())?));
        Ok(signals)
    }

    /// Forwards signals to this server. Before this call, there is nothing to shut down cleanly.
    pub(crate) fn forward_to(
        &self,
        inbox: InboxSender,
        reloader: CertificateReloader,
        drain_limit: Duration,
    ) {
        // There is one server in a process.
        let _ = self.0.set(Server { inbox, reloader, drain_limit });
    }

    async fn run(self, [mut terminate, mut interrupt]: [Signal; 2], mut hangup: Signal) {
        let mut stopping = false;
        loop {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
                _ = hangup.recv() => {
                    self.reload();
                    continue;
                }
            }
            match self.0.get() {
                Some(server) if !stopping => {
                    stopping = true;
                    tracing::info!("asked to stop");
                    tokio::spawn(stop_after_drain(server.inbox.clone(), server.drain_limit));
                }
                Some(_) => {
                    // What was acknowledged is on disk.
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
                Ok(what) => tracing::info!("reloaded: {what}"),
                Err(error) => tracing::error!("reload failed: {error}"),
            }
        });
    }
}
