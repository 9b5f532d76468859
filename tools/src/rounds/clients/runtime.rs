//! Async runtimes for clients, on this host's network or in a network namespace.

use std::fs::File;
use std::future::Future;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::sched::{CloneFlags, setns};
use tokio::runtime::{Builder, Runtime};
use tokio::task::JoinHandle;

/// A single-worker runtime whose sockets all belong to one network namespace.
#[derive(Debug)]
pub struct NetRuntime {
    runtime: Runtime,
}

impl NetRuntime {
    /// Creates a runtime in this process's network namespace.
    ///
    /// # Errors
    /// The runtime cannot be built.
    pub fn here() -> Result<Self, String> {
        Self::build(Builder::new_multi_thread().worker_threads(1))
    }

    /// Creates a runtime in a network namespace made by `ip netns`.
    ///
    /// # Errors
    /// The namespace cannot be entered or the runtime cannot be built.
    pub fn in_namespace(name: &str) -> Result<Self, String> {
        let path = Path::new("/run/netns").join(name);
        let file = File::open(&path).map_err(|e| format!("{}: {e}", path.display()))?;
        let refused = Arc::new(AtomicBool::new(false));
        let shared = refused.clone();
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(1).on_thread_start(move || {
            if setns(&file, CloneFlags::CLONE_NEWNET).is_err() {
                shared.store(true, Ordering::Release);
            }
        });

        let runtime = Self::build(&mut builder)?;
        runtime.run(std::future::ready(()))?;
        if refused.load(Ordering::Acquire) {
            return Err(format!("cannot enter the network namespace {name}: needs root"));
        }
        Ok(runtime)
    }

    fn build(builder: &mut Builder) -> Result<Self, String> {
        let runtime = builder.enable_all().build().map_err(|error| error.to_string())?;
        Ok(Self { runtime })
    }

    /// Spawns a task on this runtime.
    pub fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        self.runtime.spawn(task)
    }

    /// Runs a task on this runtime and waits for it.
    ///
    /// # Errors
    /// The task panicked.
    pub fn run<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> Result<T, String> {
        let task = self.spawn(task);
        self.wait(task)
    }

    /// Waits for a spawned task.
    ///
    /// # Errors
    /// The task panicked.
    pub fn wait<T>(&self, task: JoinHandle<T>) -> Result<T, String> {
        self.runtime.block_on(task).map_err(|error| error.to_string())
    }
}
