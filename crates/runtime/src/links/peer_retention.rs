//! Saves the retention that each of the other servers last announced.
//!
//! A server's *retention* is its configured limit on the age and number of a room's messages. If
//! servers differ, the most lenient limit applies, and a server whose retention is unknown counts
//! as keeping everything. So without this JSON file in the data folder, messages would stop
//! expiring whenever this server restarts while another one is down.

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

/// The file's contents: the retention of each server that has a limit. A server that is not listed
/// keeps everything.
type Limits = BTreeMap<ServerName, Retention>;

/// Loads the file from the folder `data` into the replica. Returns a future for the caller to
/// spawn, which keeps the file up to date until the server stops.
pub fn restore(
    data: &Path,
    replica: &mut Replica,
    inbox: InboxSender,
) -> impl Future<Output = ()> + use<> {
    let (mut file, stored) = StateFile::open::<Limits>(data, FILE);
    // The file is created only once there is something to save. From then on it is kept current.
    let mut is_file_needed = stored.is_some();
    for (server, retention) in stored.unwrap_or_default() {
        replica.set_peer_settings(server, Settings { retention, admits_guests: None });
    }

    async move {
        while let Some(limits) = inbox.request(|replica, _| peer_limits(replica)).await {
            is_file_needed |= !limits.is_empty();
            if is_file_needed {
                file.save(&limits).await;
            }
            tokio::time::sleep(SAVE_INTERVAL).await;
        }
    }
}

/// The limits that the other servers have announced, as far as the replica knows.
fn peer_limits(replica: &Replica) -> Limits {
    replica
        .peer_settings()
        .iter()
        .map(|(server, settings)| (server.clone(), settings.retention))
        .filter(|(_, retention)| !retention.is_for_ever())
        .collect()
}

/// Returns the most lenient retention among `servers`, without needing a running replica. `own` is
/// the retention of this server, `me`. Those of the others come from the file in the folder `data`.
pub fn in_effect(
    data: &Path,
    me: &ServerName,
    own: Retention,
    servers: &[ServerAddr],
) -> Retention {
    let (_, stored) = StateFile::open::<Limits>(data, FILE);
    let limits = stored.unwrap_or_default();

    // The default retention, for a server that is not listed, keeps everything.
    let others = servers.iter().filter(|server| server.name != *me);
    others
        .map(|server| limits.get(&server.name).copied().unwrap_or_default())
        .fold(own, most_lenient)
}
