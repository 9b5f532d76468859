//! Tells a server that is down from one that only this computer can't reach. A *witness* is a server
//! that has answered, and so has told us which others it is linked to.

use std::collections::{BTreeMap, BTreeSet};

use chatty_client::Cluster;
use chatty_client::query::{FullStatus, Route, short_status};
use chatty_protocol::session::LinkState;
use tokio::time::Instant;

use super::RETRY_TIMEOUT;

/// The servers that have answered, and what they say about the others.
pub(super) struct Witnesses {
    /// The names of the servers that have answered.
    answered: BTreeSet<String>,
    /// The servers to which each witness has a working link, by the witness's address.
    links: BTreeMap<String, BTreeSet<String>>,
    /// The addresses of the witnesses that were asked a second time.
    asked_again: BTreeSet<String>,
    /// By this time the witnesses have noticed a server that died just before the command began.
    settled_at: Instant,
}

impl Witnesses {
    pub(super) fn new(settled_at: Instant) -> Self {
        Self {
            answered: BTreeSet::new(),
            links: BTreeMap::new(),
            asked_again: BTreeSet::new(),
            settled_at,
        }
    }

    /// Records the answer of the server at `address`, in place of any earlier one.
    pub(super) fn learn(&mut self, address: &str, answer: &FullStatus) {
        let working = answer.status.links.iter().filter(|link| link.state == LinkState::Up);
        let linked = working.map(|link| link.server.to_string()).collect();
        self.links.insert(address.to_owned(), linked);
        self.answered.insert(answer.status.server.to_string());
    }

    /// Whether a witness is linked to a server that has not answered.
    pub(super) fn know_of_missing_server(&self) -> bool {
        self.links.values().flatten().any(|name| !self.answered.contains(name))
    }

    /// The address of a witness that is linked to the server `name`, preferably of one that was
    /// asked a second time.
    fn linked_to(&self, name: &str) -> Option<String> {
        let linked = self.links.iter().filter(|(_, linked)| linked.contains(name));
        let addresses = linked.map(|(address, _)| address);
        addresses.max_by_key(|address| self.asked_again.contains(*address)).cloned()
    }

    /// Whether a witness is still linked to the server `name`. Its first answer isn't enough,
    /// because a link to a server that has just died looks fine for a moment.
    pub(super) async fn confirm(&mut self, cluster: &Cluster, name: &str) -> bool {
        while let Some(address) = self.linked_to(name) {
            if !self.asked_again.insert(address.clone()) {
                return true;
            }

            tokio::time::sleep_until(self.settled_at).await;
            if let Ok(answer) = short_status(cluster, Route::Direct(&address), RETRY_TIMEOUT).await
            {
                self.learn(&address, &answer);
            }
        }
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_linked_server_has_a_witness() {
        let mut witnesses = Witnesses::new(Instant::now());
        for (name, other) in [("s1", "s2"), ("s2", "s1")] {
            witnesses.answered.insert(name.into());
            witnesses.links.insert(format!("{name}:1"), [other, "s3"].map(String::from).into());
        }
        witnesses.asked_again.insert("s1:1".into());

        assert_eq!(witnesses.linked_to("s3").as_deref(), Some("s1:1"));
        assert_eq!(witnesses.linked_to("s4"), None);

        assert!(witnesses.know_of_missing_server());
        witnesses.answered.insert("s3".into());
        assert!(!witnesses.know_of_missing_server());
    }
}
