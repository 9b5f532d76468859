//! Catches SIGINT (Ctrl-C) and SIGTERM, so that a command can clean up before it exits.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// A listener for the two signals that stop a command.
pub struct StopSignals {
    interrupt: Signal,
    terminate: Signal,
}

impl StopSignals {
    /// Installs the handlers. From then on, these signals no longer terminate the process.
    pub fn listen() -> std::io::Result<Self> {
        let interrupt = SignalKind::interrupt();
        let terminate = SignalKind::terminate();
        Ok(Self { interrupt: signal(interrupt)?, terminate: signal(terminate)? })
    }

    /// Waits for either signal. Cancel-safe.
    pub async fn recv(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }

    /// Awaits a future, or returns `None` if a signal arrives first.
    pub async fn unless_stopped<T>(&mut self, future: impl Future<Output = T>) -> Option<T> {
        tokio::select! { biased;
            output = future => Some(output),
            () = self.recv() => None,
        }
    }
}
