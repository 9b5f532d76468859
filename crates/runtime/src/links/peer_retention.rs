//! Stores the retention that the other servers last announced, so that messages still expire if this
//! server restarts while one of them is down.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use chatty_core::event::Retention;
use chatty_core::id::ServerName;
use chatty_core::node::settings::{Settings, most_lenient};
use chatty_core::replica::Replica;
use chatty_core::session::ServerAddr;

use crate::inbox::InboxSender;
use crate::system::state_file::StateFile;

const FILE: &str = "peer-retention.json";
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// The servers that limit retention. Any other keeps everything.
type Limits = BTreeMap<ServerName, Retention>;

/// Gives the replica what was stored, and returns the task that keeps the file up to date.
pub fn restore(
    data: &Path,
    replica: &mut Replica,
    inbox: InboxSender,
) -> impl Future<Output = ()> + use<> {
    let (mut file, stored) = StateFile::open::<Limits>(data, FILE);
    let mut is_needed = stored.is_some();
    for (server, retention) in stored.unwrap_or_default() {
        replica.set_peer_settings(server, Settings { retention, admits_guests: None });
    }

    async move {
        while let Some(limits) = inbox.request(|replica, _| limits(replica)).await {
            is_needed |= !limits.is_empty();
            if is_needed {
                file.save(&limits).await;
            }
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }
}

fn limits(replica: &Replica) -> Limits {
    let all = replica
        .peer_settings()
        .iter()
        .map(|(server, settings)| (server.clone(), settings.retention));
    all.filter(|(_, retention)| !retention.is_for_ever()).collect()
}

/// The retention that follows from the files of all these servers. `own` is that of `me`.
pub fn in_effect(
    data: &Path,
    me: &ServerName,
    own: Retention,
    servers: &[ServerAddr],
) -> Retention {
    let limits: Limits = StateFile::open(data, FILE).1.unwrap_or_default();
    let others = servers.iter().filter(|server| server.name != *me);
    others
        .map(|server| limits.get(&server.name).copied().unwrap_or_default())
        .fold(own, most_lenient)
}
