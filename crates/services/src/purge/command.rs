//! `chatty-server purge`: has every linked server purge its files, one after another.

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
use super::steps::list;
use crate::control::Reply;

/// How long a server that has just been linked has to announce its status.
const STATUS_LIMIT: Duration = Duration::from_secs(2);

/// Executes the operator's purge commands. Clones share a lock, so they run one at a time.
#[derive(Clone)]
pub(crate) struct PurgeCommand {
    board: PurgeBoard,
    cluster: ClusterWatch,
    running: Arc<Mutex<()>>,
}

impl PurgeCommand {
    pub(crate) fn new(board: PurgeBoard, cluster: ClusterWatch) -> Self {
        Self { board, cluster, running: Arc::default() }
    }

    /// Purges all linked servers, and sends the operator a line for each. It continues if the
    /// operator disconnects.
    pub(crate) async fn execute(&self, operator: &mut (impl AsyncWrite + Unpin + Send)) -> Outcome {
        let _running = self.running.lock().await;
        let servers: Vec<ServerName> = self.board.servers().into_keys().collect();
        let mut incomplete = BTreeSet::new();
        for step in [Step::Prepare, Step::Purge] {
            for server in &servers {
                let line = match self.request(server, step).await {
                    Ok(Ok(_)) | Err(_) if step == Step::Prepare => continue,
                    Ok(Ok(done)) => done,
                    Ok(Err(error)) | Err(error) => {
                        incomplete.insert(server.clone());
                        error
                    }
                };
                let _ = Reply::Progress(format!("{server}: {line}")).send(operator).await;
            }
        }
        self.board.update(|status| status.request = None);

        let members = self.cluster.borrow().members.clone();
        let others = members.others().map(|server| server.name.clone());
        let unreachable: Vec<ServerName> = others.filter(|name| !servers.contains(name)).collect();
        let skipped = match unreachable.as_slice() {
            [] => String::new(),
            names => format!(
                ". Not reachable, and so not purged: {}. Run this again when all servers are back",
                list(names)
            ),
        };
        if incomplete.is_empty() {
            return Ok(format!("Deleted text is gone from {}{skipped}.", list(&servers)));
        }
        Err(format!(
            "the purge is incomplete on {}{skipped}",
            list(&incomplete.into_iter().collect::<Vec<_>>())
        ))
    }

    /// Has a server execute a step, and waits for the outcome.
    ///
    /// # Errors
    /// The server cannot be asked.
    async fn request(&self, server: &ServerName, step: Step) -> Result<Outcome, String> {
        let id = random::bits64().map_err(|error| error.to_string())?;
        let mut watch = self.board.watch();
        let request = Request { id, server: server.clone(), step };
        self.board.update(|status| status.request = Some(request));

        loop {
            let status = self.board.servers().remove(server);
            match status.ok_or("the link to it was lost; try again when it is back")? {
                Some(mut status) => match status.responses.remove(&self.board.me) {
                    Some(response) if response.id == id => return Ok(response.outcome),
                    _ => watch.changed().await,
                },
                None => timeout(STATUS_LIMIT, watch.changed())
                    .await
                    .map_err(|_| "its version cannot purge; upgrade it, then try again")?,
            }
        }
    }
}
