//! A machine that was cloned with its memory, so that one run of a server continues twice.

use std::path::Path;
use std::sync::{Mutex, OnceLock};

use chatty_core::event::Event as LogEvent;
use chatty_core::id::Log;
use chatty_core::session::ServerState;
use chatty_core::store::{Query, Reader, Rows};
use chatty_runtime::store::FjallStore;

use super::*;

impl TestCluster {
    /// Returns the configurations of s3 and of its clone, which differs only in its port and data
    /// folder.
    fn clones(&self) -> (Config, Config) {
        let original = config::load(&self.config("s3")).unwrap();
        let mut clone = original.clone();
        // None of the three servers uses this port.
        clone.listen.set_port(self.ports.base() + 3);
        clone.data = original.data.with_file_name("clone");
        std::fs::create_dir(&clone.data).unwrap();
        (original, clone)
    }
}

/// What all servers of this process have logged.
#[derive(Clone, Default)]
struct CapturedLog(Arc<Mutex<Vec<u8>>>);

impl CapturedLog {
    fn gather() -> Self {
        static LINES: OnceLock<CapturedLog> = OnceLock::new();
        let begin = || {
            let log = Self::default();
            let to = log.clone();
            let logger = tracing_subscriber::fmt().with_ansi(false).with_target(false);
            logger.with_writer(move || to.clone()).try_init().expect("the only logger");
            log
        };
        LINES.get_or_init(begin).clone()
    }

    /// Whether a `FORK` error with this text was logged for the run.
    fn fork(&self, origin: Origin, text: &str) -> bool {
        let bytes = self.0.lock().unwrap();
        let log = Log::of(origin).to_string();
        String::from_utf8_lossy(&bytes)
            .lines()
            .any(|line| line.contains("ERROR FORK: ") && line.contains(&log) && line.contains(text))
    }

    async fn wait_for_fork(&self, origin: Origin, text: &str) {
        let logged = async {
            while !self.fork(origin, text) {
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        tokio::time::timeout(LIMIT, logged).await.unwrap_or_else(|_| panic!("no FORK: {text}"));
    }
}

impl std::io::Write for CapturedLog {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().unwrap().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

fn run(config: &Config, origin: Origin) -> RunningServer {
    RunningServer::start_as(config.clone(), WEB_FILES, origin, Timing::default(), |store| store)
        .unwrap()
}

/// Attaches to the server with this configuration, retrying until it is ready.
async fn attach(cluster: &TestCluster, config: &Config) -> Client {
    let attached = async {
        loop {
            let mut client = cluster.connect_to(config.listen).await;
            client.attach("ann").await;
            match client.next().await {
                Some(Item::Welcome(_)) => return client,
                _ => tokio::time::sleep(Duration::from_millis(50)).await,
            }
        }
    };
    tokio::time::timeout(LIMIT, attached).await.expect("attached in time")
}

fn mid() -> Mid {
    Mid::at(Clock::start().now().wall_ms, random::bits128().unwrap())
}

/// Sends messages until one is refused.
async fn refused(client: &mut Client) -> Refused {
    for request in 1000..2000 {
        client.post_as("lobby", "once more", mid(), request).await;
        match client.answer_to(request).await {
            Err(refused) if refused.code == Code::Busy => {
                tokio::time::sleep(Duration::from_millis(refused.retry_ms.into())).await;
            }
            Err(refused) => return refused,
            Ok(_) => tokio::time::sleep(Duration::from_millis(20)).await,
        }
    }
    panic!("it takes writes for ever");
}

fn events(data: &Path, origin: Origin) -> Vec<Arc<LogEvent>> {
    let store = FjallStore::open(&data.join("db")).unwrap();
    let query = Query::Events { log: Log::of(origin), from: 1, to: 5000, bytes_max: usize::MAX };
    let Rows::Events(entries) = store.reader().read(&query).unwrap() else { panic!() };
    entries.into_iter().map(|entry| entry.event).collect()
}

/// Clones a running server. A client tries the clone at once, or after it has detected the fork.
async fn check_clone_of_running_server(waits_for_detection: bool) {
    let log = CapturedLog::gather();
    let cluster = create_cluster(3);
    let origin = origin();
    let s1 = cluster.start("s1").await;
    let s2 = cluster.start("s2").await;
    let (config, clone_config) = cluster.clones();
    let original = run(&config, origin);
    let mut ann = attach(&cluster, &config).await;
    ann.post_as("lobby", "of the original", mid(), 1).await;
    ann.answer_to(1).await.unwrap();

    let clone = run(&clone_config, origin);
    if waits_for_detection {
        log.wait_for_fork(origin, "as if the machine had been cloned").await;
    }
    // A guest's account would be an event already.
    let rejected = async {
        loop {
            let mut carl = cluster.connect_to(clone_config.listen).await;
            carl.attach("carl").await;
            let mut answer = carl.next().await;
            while let Some(Item::Fact(_)) = answer {
                answer = carl.next().await;
            }
            match answer {
                Some(Item::Refused(refused))
                    if refused.reason.contains("this server is running twice") =>
                {
                    return refused.code;
                }
                Some(Item::Refused(_)) => tokio::time::sleep(Duration::from_millis(20)).await,
                other => panic!("{other:?}"),
            }
        }
    };
    let code = tokio::time::timeout(LIMIT, rejected).await.expect("found out in time");
    assert_eq!(code, Code::NotReady, "another server is to be tried");
    log.wait_for_fork(origin, "as if the machine had been cloned").await;

    ann.post_as("lobby", "the original goes on", mid(), 2).await;
    ann.answer_to(2).await.unwrap();
    stop(clone).await;
    for server in [original, s1, s2] {
        stop(server).await;
    }
    assert_eq!(events(&clone_config.data, origin), [], "the clone made no event");
    let whole = events(&config.data, origin);
    assert!(whole.len() >= 3);
    for name in ["s1", "s2"] {
        let held = events(&config::load(&cluster.config(name)).unwrap().data, origin);
        assert!(whole.starts_with(&held), "{name} has something else");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn detected_clone_accepts_no_writes_and_the_original_is_unaffected() {
    check_clone_of_running_server(true).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn diverged_clones_stop_writing_and_no_event_changes() {
    let captured = CapturedLog::gather();
    let cluster = create_cluster(3);
    let origin = origin();
    let (config, clone_config) = cluster.clones();
    let original = run(&config, origin);
    let clone = run(&clone_config, origin);
    let mut ann = attach(&cluster, &config).await;
    let mut carl = attach(&cluster, &clone_config).await;
    let a = mid();
    let c = mid();
    ann.post_as("lobby", "of the original", a, 1).await;
    carl.post_as("lobby", "of the clone", c, 1).await;
    for client in [&mut ann, &mut carl] {
        client.find(|item| matches!(item, Item::Sent(_)).then_some(())).await;
    }

    let s1 = cluster.start("s1").await;
    let s2 = cluster.start("s2").await;
    for client in [&mut ann, &mut carl] {
        let refusal = refused(client).await;
        assert!(refusal.reason.contains("this server is running twice"), "{refusal:?}");
        assert_eq!(status(client).await.state, ServerState::ReadOnly);
    }
    captured.wait_for_fork(origin, "as if the machine had been cloned").await;
    // Senders retry on another server, as every client does.
    let mut bob = cluster.attach("s1").await;
    bob.post_as("lobby", "of the original", a, 1).await;
    bob.post_as("lobby", "of the clone", c, 2).await;
    for request in [1, 2] {
        bob.answer_to(request).await.unwrap();
    }

    for server in [original, clone, s1, s2] {
        stop(server).await;
    }
    let both = [events(&config.data, origin), events(&clone_config.data, origin)];
    assert_ne!(both[0], both[1], "they wrote apart");
    for name in ["s1", "s2"] {
        let held = events(&config::load(&cluster.config(name)).unwrap().data, origin);
        assert!(both.iter().any(|log| log.starts_with(&held)), "{name} mixed the two");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn forked_logs_of_equal_length_are_detected_when_servers_link() {
    let log = CapturedLog::gather();
    let cluster = create_cluster(3);
    let origin = origin();
    let (config, clone_config) = cluster.clones();
    let mut held = Vec::new();
    for (name, config) in [("s1", &config), ("s2", &clone_config)] {
        let server = cluster.start(name).await;
        let running = run(config, origin);
        let mut client = attach(&cluster, config).await;
        client.post_as("lobby", name, mid(), 1).await;
        let on_both = |item: Item| match item {
            Item::Sent(sent) => (sent.level == Level::Replicated).then_some(()),
            Item::Replicated(_) => Some(()),
            _ => None,
        };
        client.find(on_both).await;
        stop(running).await;
        stop(server).await;
        held.push(events(&config::load(&cluster.config(name)).unwrap().data, origin));
    }
    assert_eq!(held[0].len(), held[1].len());
    assert_ne!(held[0], held[1]);
    assert!(!log.fork(origin, ""), "nobody has seen both");

    let s1 = cluster.start("s1").await;
    let s2 = cluster.start("s2").await;
    for other in ["s1", "s2"] {
        log.wait_for_fork(origin, &format!("differs from the copy of {other}")).await;
    }
    stop(s1).await;
    stop(s2).await;
}

mod long {
    mod timing {
        use super::super::*;

        /// The clone must detect its original before it accepts clients, a second after it starts.
        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        #[ignore = "long"]
        async fn clone_of_a_running_server_accepts_no_writes_and_the_original_is_unaffected() {
            check_clone_of_running_server(false).await;
        }
    }
}
