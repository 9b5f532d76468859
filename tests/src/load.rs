//! Generates message load at every server while a test disrupts them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::client::StreamSender;
use crate::cluster::TestCluster;

/// Sends 200 distinct messages a second, round-robin across the servers.
#[derive(Debug)]
pub struct Load {
    /// The sender at each server.
    pub flows: Vec<StreamSender>,
    sent: usize,
}

impl Load {
    /// Starts the senders without sending anything yet.
    pub fn start(cluster: &TestCluster, room: &str) -> Self {
        let sender = |s: &String| cluster.user(&format!("sender-{s}")).on(s).sender(room);
        Self { flows: cluster.names().iter().map(sender).collect(), sent: 0 }
    }

    /// Sends at least this many lines, and goes on until `done`.
    #[track_caller]
    pub fn send(&mut self, least: usize, done: impl Fn() -> bool) {
        let began = Instant::now();
        let mut lines = 0;
        while lines < least || !done() {
            let from = self.sent % self.flows.len();
            self.flows[from].send_line(&format!("message {} of sender {from}", self.sent));
            self.sent += 1;
            lines += 1;
            let due = began + Duration::from_millis(5) * u32::try_from(lines).unwrap_or(u32::MAX);
            std::thread::sleep(due.saturating_duration_since(Instant::now()));
        }
    }

    /// Stops the senders and returns what was sent and when.
    ///
    /// # Panics
    /// If a message was not acknowledged.
    #[track_caller]
    pub fn finish(&mut self) -> BTreeMap<String, Instant> {
        let mut sent = BTreeMap::new();
        for sender in &mut self.flows {
            let status = sender.finish();
            assert!(status.success(), "a line was not acknowledged: {}", sender.stderr());
            let receipts = sender.acknowledgements().len();
            assert_eq!(receipts, sender.sent().count(), "each line has its receipt");
            sent.extend(sender.sent().map(|(text, at)| (text.to_owned(), at)));
        }
        sent
    }
}
