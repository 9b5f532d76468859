//! One slow or failed disk out of three does not affect the clients of the other servers.

use std::sync::{Condvar, Mutex as StdMutex};

use chatty_core::session::{Plain, Sent};
use chatty_core::store::{Batch, Committed, LoadedState};
use chatty_runtime::store::FjallStore;

use super::*;

/// A disk whose writes take as long as the test says, or fail.
pub(super) struct SlowStore {
    pub(super) inner: FjallStore,
    pub(super) disk: Arc<DiskControl>,
}

#[derive(Default)]
pub(super) struct DiskControl {
    state: StdMutex<State>,
    changed: Condvar,
}

#[derive(Default)]
pub(super) struct State {
    pub(super) held: bool,
    /// Added to every write.
    delay: Duration,
    /// Whether a write is blocked.
    waiting: bool,
    /// Whether all writes fail.
    dead: bool,
    /// The number of completed writes.
    done: u64,
}

impl DiskControl {
    pub(super) fn set(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock().unwrap());
        self.changed.notify_all();
    }

    fn get<T>(&self, read: impl FnOnce(&State) -> T) -> T {
        read(&self.state.lock().unwrap())
    }
}

impl Store for SlowStore {
    type Reader = <FjallStore as Store>::Reader;

    fn load(&mut self) -> Result<LoadedState, StoreError> {
        self.inner.load()
    }

    fn commit(&mut self, batch: &Batch) -> Result<Committed, StoreError> {
        let mut state = self.disk.state.lock().unwrap();
        state.waiting = state.held;
        while state.held {
            state = self.disk.changed.wait(state).unwrap();
        }
        state.waiting = false;
        let delay = state.delay;
        let dead = state.dead;
        drop(state);
        if dead {
            return Err(StoreError::Unusable("no write is confirmed".into()));
        }
        // This simulates the slow disk; it does not wait for anything.
        std::thread::sleep(delay);
        let done = self.inner.commit(batch);
        self.disk.set(|state| state.done += 1);
        done
    }

    fn reader(&self) -> Self::Reader {
        self.inner.reader()
    }
}

/// Starts three servers, the third on a slow disk.
async fn start(cluster: &TestCluster, disk: &Arc<DiskControl>) -> Vec<RunningServer> {
    let mut servers = vec![cluster.start("s1").await, cluster.start("s2").await];
    let slow = |inner| SlowStore { inner, disk: disk.clone() };
    let config = config::load(&cluster.config("s3")).unwrap();
    servers.push(
        RunningServer::start_as(config, WEB_FILES, origin(), cluster.timing.clone(), slow).unwrap(),
    );
    servers
}

/// Sends a message and waits until it is replicated.
pub(super) async fn post_replicated(client: &mut Client, text: &str) -> Sent {
    client.post("lobby", text).await;
    client
        .find(|item| match item {
            Item::Sent(sent) if sent.level == Level::Replicated => Some(sent),
            Item::Sent(sent) => panic!("only {sent:?}"),
            Item::Refused(refused) => panic!("{refused:?}"),
            _ => None,
        })
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn while_the_fsync_of_one_server_hangs_the_clients_of_the_others_are_served() {
    let cluster = create_cluster(3).with_long_timeouts();
    let disk = Arc::new(DiskControl::default());
    let servers = start(&cluster, &disk).await;
    let mut ann = cluster.attach_linked("s1").await;
    let mut bob = cluster.attach_linked("s2").await;
    let mut carl = cluster.attach_linked("s3").await;
    let mut dave = cluster.attach_linked("s3").await;
    for client in [&mut ann, &mut bob, &mut carl, &mut dave] {
        client.open("lobby").await;
        client.find(|item| matches!(item, Item::RoomOpened(_)).then_some(())).await;
    }
    post_replicated(&mut ann, "before").await;
    for client in [&mut bob, &mut carl, &mut dave] {
        assert_eq!(client.find(text_of).await, "before");
    }

    disk.set(|state| state.held = true);
    let mut message = Vec::new();
    for n in 0..100 {
        for (client, name) in [(&mut ann, "ann"), (&mut bob, "bob")] {
            let text = format!("{n} of {name}");
            assert_eq!(
                post_replicated(client, &text).await.replicas,
                2,
                "s3 has nothing of it on its disk"
            );
            message.push(text);
        }
    }
    let in_time = async {
        while !disk.get(|state| state.waiting) {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(LIMIT, in_time).await.expect("a write of s3 hangs");
    // A message sent on the slow server reaches the others, whose disks store it much sooner.
    carl.post("lobby", "slowly").await;
    let is_slow_message = |item| text_of(item).filter(|text| text == "slowly");
    bob.find(is_slow_message).await;
    // The slow server's disk has none of these messages, so its clients see nothing. The response
    // to Dave's request would follow any message that they were shown.
    let request = RequestId(77);
    dave.request(Request::Ping(Plain { request })).await;
    dave.find(|item| match item {
        Item::Pong(pong) => (pong.request == request).then_some(()),
        item @ Item::Event(_) => panic!("shown before it is on the disk: {item:?}"),
        _ => None,
    })
    .await;
    assert!(disk.get(|state| state.held && state.waiting), "the fsync of s3 hung all the time");

    disk.set(|state| state.held = false);
    let mut shown = Vec::new();
    let sent = carl
        .find(|item| match item {
            Item::Sent(sent) => Some(sent),
            item => {
                shown.extend(text_of(item));
                None
            }
        })
        .await;
    assert_eq!(sent.level, Level::Replicated);
    assert_eq!(
        shown.iter().filter(|text| *text != "slowly").collect::<Vec<_>>(),
        message.iter().collect::<Vec<_>>()
    );
    for server in servers {
        stop(server).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn server_with_a_failed_disk_exits_with_the_reason() {
    let cluster = create_cluster(3).with_long_timeouts();
    let disk = Arc::new(DiskControl::default());
    let mut servers = start(&cluster, &disk).await;
    let mut ann = cluster.attach_linked("s1").await;
    let mut carl = cluster.attach_linked("s3").await;
    post_replicated(&mut carl, "before").await;

    disk.set(|state| state.dead = true);
    post_replicated(&mut ann, "the others go on").await;
    let s3 = servers.pop().unwrap();
    let ended = tokio::time::timeout(LIMIT, s3.finish()).await.expect("it ends");
    assert_eq!(ended.unwrap_err().to_string(), "stopped: no write is confirmed");
    for server in servers {
        stop(server).await;
    }
}

mod long {
    mod timing {
        use super::super::*;

        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        #[ignore = "long"]
        async fn an_fsync_of_500_ms_on_one_server_does_not_slow_the_clients_of_the_others() {
            let cluster = create_cluster(3);
            let disk = Arc::new(DiskControl::default());
            let servers = start(&cluster, &disk).await;
            let mut ann = cluster.attach("s1").await;
            let mut carl = cluster.attach("s3").await;
            post_replicated(&mut ann, "before").await;

            disk.set(|state| (state.delay, state.done) = (Duration::from_millis(500), 0));
            let sends = 50;
            for n in 0..sends {
                post_replicated(&mut ann, &format!("text {n}")).await;
            }
            // The sends were sequential, so if each had waited for that disk, it would have as many writes.
            let writes = disk.get(|state| state.done);
            assert!(
                writes < sends / 2,
                "{sends} sends in the time of {writes} writes of the slow disk"
            );

            for n in 0..3 {
                assert!(post_replicated(&mut carl, &format!("slowly {n}")).await.replicas >= 2);
            }
            assert!(disk.get(|state| state.done) >= 3, "each waited for it");
            disk.set(|state| state.delay = Duration::ZERO);
            for server in servers {
                stop(server).await;
            }
        }
    }
}
