//! Executes `chatty-server purge`, which removes deleted text from the files of this server and of
//! all linked ones.
//!
//! The command first has each server prepare, which spreads all deletions, and then has each server
//! purge. It asks one server at a time, including this one. Requests and responses travel through
//! the [`PurgeBoard`]: each server announces a status there, which the linked servers can read.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::id::ServerName;
use chatty_runtime::cluster_state::ClusterWatch;
use chatty_runtime::system::random;
use tokio::io::AsyncWrite;
use tokio::sync::Mutex;
use tokio::time::timeout;

use super::protocol::{Outcome, PurgeBoard, Request, Step};
use super::steps::join_names;
use crate::control::Reply;

/// How long a server that has just been linked has to announce its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// Executes the operator's purge commands. Clones share a lock, so they run one at a time.
#[derive(Clone)]
pub(crate) struct PurgeCommand {
    board: PurgeBoard,
    cluster: ClusterWatch,
    /// Locked while a command runs.
    running: Arc<Mutex<()>>,
}

impl PurgeCommand {
    pub(crate) fn new(board: PurgeBoard, cluster: ClusterWatch) -> Self {
        Self { board, cluster, running: Arc::default() }
    }

    /// Purges all linked servers, and sends the operator a progress message for each. Returns the
    /// final reply. The purge continues even if the operator disconnects.
    pub(crate) async fn execute(&self, operator: &mut (impl AsyncWrite + Unpin + Send)) -> Outcome {
        let _running = self.running.lock().await;
        let servers: Vec<ServerName> = self.board.statuses().into_keys().collect();
        let mut incomplete = BTreeSet::new();
        for step in [Step::Prepare, Step::Purge] {
            for server in &servers {
                let message = match (step, self.request(server, step).await) {
                    // A successful preparation needs no message. If the server could not be asked,
                    // the second step tries again and reports the result.
                    (Step::Prepare, Ok(Ok(_)) | Err(_)) => continue,
                    (Step::Purge, Ok(Ok(report))) => report,
                    // The server reports a failure, or could not be asked to purge.
                    (_, Ok(Err(error))) | (Step::Purge, Err(error)) => {
                        incomplete.insert(server.clone());
                        error
                    }
                };
                let _ = Reply::Progress(format!("{server}: {message}")).send(operator).await;
            }
        }
        self.board.update(|status| status.request = None);

        let skipped_note = self.describe_skipped(&servers);
        if incomplete.is_empty() {
            return Ok(format!(
                "Deleted text is gone from {}{skipped_note}.",
                join_names(&servers)
            ));
        }
        let incomplete: Vec<ServerName> = incomplete.into_iter().collect();
        Err(format!("the purge is incomplete on {}{skipped_note}", join_names(&incomplete)))
    }

    /// Returns the end of the final reply, which names the cluster's servers that were not `asked`
    /// because they had no link. It is empty if there are none.
    fn describe_skipped(&self, asked: &[ServerName]) -> String {
        let members = self.cluster.borrow().members.clone();
        let others = members.others().map(|server| server.name.clone());
        let unreachable: Vec<ServerName> = others.filter(|name| !asked.contains(name)).collect();
        match unreachable.as_slice() {
            [] => String::new(),
            names => format!(
                ". Not reachable, and so not purged: {}. Run this again when all servers are back",
                join_names(names)
            ),
        }
    }

    /// Has a server execute a step, and waits for the outcome. A step that the server has tried in
    /// vain gives `Ok(Err(_))`.
    ///
    /// # Errors
    /// The server cannot be asked, for example because the link to it was lost.
    async fn request(&self, server: &ServerName, step: Step) -> Result<Outcome, String> {
        let id = random::bits64().map_err(|error| error.to_string())?;
        let mut watch = self.board.watch();
        let request = Request { id, server: server.clone(), step };
        self.board.update(|status| status.request = Some(request));

        loop {
            // `statuses` returns a copy of the board, so removing from it changes nothing.
            let Some(announced) = self.board.statuses().remove(server) else {
                return Err("the link to it was lost; try again when it is back".into());
            };
            let Some(mut status) = announced else {
                // Either the link is new and the status is on its way, or the server is too old.
                timeout(STATUS_TIMEOUT, watch.changed())
                    .await
                    .map_err(|_| "its version cannot purge; upgrade it, then try again")?;
                continue;
            };

            match status.responses.remove(&self.board.me) {
                Some(response) if response.id == id => return Ok(response.outcome),
                _ => watch.changed().await,
            }
        }
    }
}
