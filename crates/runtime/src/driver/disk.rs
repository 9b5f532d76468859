//! The threads that do blocking disk I/O.
//!
//! One thread writes; a commit can take long while the database rotates its journal. Two threads
//! read, and one more searches, so that searches never delay history. A failed write is retried
//! indefinitely, since a full disk may be cleared, and nothing is acknowledged meanwhile. Damage
//! ends the run, and is repaired before the next.

use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender, SyncSender, TrySendError};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use chatty_core::id::{PersistToken, ReadToken};
use chatty_core::io::Input;
use chatty_core::store::scrub::ScrubStep;
use chatty_core::store::{Batch, Query, Reader, Rows, Store, StoreError};

use crate::inbox::{InboxEvent, InboxSender};
use crate::store::guarded;

/// The number of threads that answer queries other than searches.
const READERS: usize = 2;
/// The maximum number of waiting searches.
const SEARCHES_MAX: usize = 64;
/// The first retry delay of a failed write. It doubles each time.
const RETRY_MIN: Duration = Duration::from_millis(100);
/// The maximum retry delay.
const RETRY_MAX: Duration = Duration::from_secs(5);

/// How often to check the free space while idle.
const SPACE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// The shortest time between checks of the free space. A check after each write would compete with
/// the delivery of what was written.
const SPACE_CHECK_GAP: Duration = Duration::from_millis(50);

/// The store releases memory after a [`CALM_INTERVAL`] with fewer events than this.
const CALM_EVENTS: usize = 500;
const CALM_INTERVAL: Duration = Duration::from_secs(5);

type Write = (PersistToken, Arc<Batch>);
type Read = (ReadToken, Query);

/// A handle to the disk threads.
pub struct Disk {
    writes: Sender<Write>,
    reads: Sender<Read>,
    searches: SyncSender<Read>,
    inbox: InboxSender,
    writer: JoinHandle<()>,
}

/// A disk thread is gone.
pub(super) struct ThreadGone;

impl Disk {
    /// Starts the threads. `searcher` answers searches.
    pub fn start<S: Store + Send + 'static>(
        store: S,
        searcher: impl Reader,
        sender: &InboxSender,
    ) -> std::io::Result<Self> {
        let (reads, to_read) = mpsc::channel();
        let to_read = Arc::new(Mutex::new(to_read));
        let writing = Arc::new(Mutex::new(()));

        for _ in 0..READERS {
            let reader = store.reader();
            let to_read = to_read.clone();
            let sender = sender.clone();
            let writing = writing.clone();
            let run = move || run_reader(&reader, &to_read, &writing, &sender);
            thread::Builder::new().name("disk-read".into()).spawn(run)?;
        }

        let (searches, to_search) = mpsc::sync_channel(SEARCHES_MAX);
        let inbox = sender.clone();
        let search_writing = writing.clone();
        let run = move || run_reader(&searcher, &Mutex::new(to_search), &search_writing, &inbox);
        thread::Builder::new().name("search".into()).spawn(run)?;

        let (writes, to_write) = mpsc::channel();
        let inbox = sender.clone();
        let sender = sender.clone();
        let run = move || run_writer(store, &to_write, &writing, &sender);
        let writer = thread::Builder::new().name("disk-write".into()).spawn(run)?;

        Ok(Self { writes, reads, searches, inbox, writer })
    }

    /// Queues a batch. `Persisted` follows once it is durable.
    pub(super) fn write(&self, token: PersistToken, batch: Arc<Batch>) -> Result<(), ThreadGone> {
        self.writes.send((token, batch)).map_err(|_| ThreadGone)
    }

    /// Queues a query. `ReadDone` follows, with [`Rows::Busy`] if too many searches are waiting.
    pub(super) fn read(&self, token: ReadToken, query: Query) -> Result<(), ThreadGone> {
        if !matches!(query, Query::Search(_)) {
            return self.reads.send((token, query)).map_err(|_| ThreadGone);
        }

        match self.searches.try_send((token, query)) {
            Ok(()) => {}
            Err(TrySendError::Full(_)) => {
                self.inbox.send(InboxEvent::Input(Input::ReadDone(token, Rows::Busy)));
            }
            Err(TrySendError::Disconnected(_)) => return Err(ThreadGone),
        }
        Ok(())
    }

    /// Finishes the submitted writes, stops the threads and closes the database.
    pub(super) fn stop(self) {
        let Self { writes, reads, searches, writer, .. } = self;
        drop((writes, reads, searches));
        // This fails only if the thread panicked, which was already reported.
        let _ = writer.join();
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The loop of a reader thread. `writing` is held from the start of a write until it is reported.
fn run_reader(
    reader: &impl Reader,
    jobs: &Mutex<Receiver<Read>>,
    writing: &Mutex<()>,
    inbox: &InboxSender,
) {
    loop {
        let job = lock(jobs).recv();
        let Ok((token, query)) = job else { return };
        let rows = guarded("reading", || reader.read(&query)).unwrap_or_else(|error| {
            if let StoreError::Corrupt(reason) = &error {
                inbox.send(InboxEvent::Damaged(reason.clone()));
            } else {
                tracing::error!(%error, "reading failed");
            }
            Rows::Failed(error.to_string())
        });

        if let Rows::Scrubbed(ScrubStep { mismatch: Some(_), .. }) = &rows {
            // A write becomes visible before its commit returns, sometimes long before. If this
            // result were reported first, the new messages would be mistaken for damage.
            drop(lock(writing));
        }
        inbox.send(InboxEvent::Input(Input::ReadDone(token, rows)));
    }
}

/// Tells the driver when the disk runs out of space, and when it has space again.
struct FreeSpace {
    /// Whether the disk had free space at the last report.
    has_space: bool,
}

impl FreeSpace {
    fn check(&mut self, store: &impl Store, inbox: &InboxSender) {
        let space = store.check_space();
        if space.is_ok() != self.has_space {
            self.has_space = space.is_ok();
            inbox.send(InboxEvent::Input(Input::DiskSpace(space)));
        }
    }
}

/// The loop of the writer thread. Between writes, it also watches the free space and releases the
/// store's memory.
fn run_writer(
    mut store: impl Store,
    jobs: &Receiver<Write>,
    writing: &Mutex<()>,
    inbox: &InboxSender,
) {
    let mut free_space = FreeSpace { has_space: true };
    let mut next_space_check = Instant::now();
    let mut interval_start = Instant::now();
    let mut interval_events = 0;
    loop {
        if interval_start.elapsed() >= CALM_INTERVAL {
            if interval_events < CALM_EVENTS {
                store.release_memory();
            }
            interval_start = Instant::now();
            interval_events = 0;
        }

        if Instant::now() >= next_space_check {
            free_space.check(&store, inbox);
            next_space_check = Instant::now() + SPACE_CHECK_GAP;
        }

        let (token, batch) = match jobs.recv_timeout(SPACE_CHECK_INTERVAL) {
            Ok(job) => job,
            Err(RecvTimeoutError::Timeout) => continue,
            Err(RecvTimeoutError::Disconnected) => return,
        };
        interval_events += batch.entries.len();

        // Retry I/O errors until the batch is written. The same error is not reported twice in a
        // row.
        let mut last_error = String::new();
        let mut wait = RETRY_MIN;
        loop {
            let writing_guard = lock(writing);
            match guarded("writing", || store.commit(&batch)) {
                Ok(done) => {
                    inbox.send(InboxEvent::Input(Input::Persisted(token, done)));
                    break;
                }
                Err(StoreError::Io(reason)) => {
                    drop(writing_guard);
                    if reason != last_error {
                        last_error.clone_from(&reason);
                        inbox.send(InboxEvent::Input(Input::PersistFailed(token, reason)));
                    }
                    free_space.check(&store, inbox);
                    thread::sleep(wait);
                    wait = (wait * 2).min(RETRY_MAX);
                }
                Err(StoreError::Corrupt(reason)) => {
                    drop(store);
                    inbox.send(InboxEvent::WriterEnded(reason));
                    return;
                }
                Err(unusable @ StoreError::Unusable(_)) => {
                    inbox.send(InboxEvent::Fatal(unusable.to_string()));
                    return;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::RoomId;
    use chatty_core::store::scrub::{ChecksumMismatch, RoomPosition, ScrubPosition};
    use chatty_core::store::search::SearchQuery;
    use chatty_core::store::{Committed, LoadedState};
    use chatty_core::time::Key;

    use super::*;
    use crate::inbox::{Inbox, inbox};

    /// A store that signals when a write starts, and finishes it on command.
    struct Slow(Sender<()>, Receiver<()>);

    /// A reader that reports a checksum mismatch for every room.
    #[derive(Clone)]
    struct Miscounting;

    impl Store for Slow {
        type Reader = Miscounting;

        fn load(&mut self) -> Result<LoadedState, StoreError> {
            Ok(LoadedState::default())
        }

        fn commit(&mut self, _: &Batch) -> Result<Committed, StoreError> {
            let _ = self.0.send(());
            let _ = self.1.recv();
            Ok(Committed::default())
        }

        fn reader(&self) -> Miscounting {
            Miscounting
        }
    }

    impl Reader for Miscounting {
        fn read(&self, query: &Query) -> Result<Rows, StoreError> {
            let Query::Scrub { .. } = query else { return Ok(Rows::Events(Vec::new())) };
            let miscount =
                ChecksumMismatch { room: RoomId::new(1), last: Key::MIN, why: String::new() };
            Ok(Rows::Scrubbed(ScrubStep { mismatch: Some(miscount), ..ScrubStep::default() }))
        }
    }

    async fn next(inbox: &mut Inbox) -> String {
        match inbox.next().await.0 {
            InboxEvent::Input(Input::Persisted(..)) => "written".into(),
            InboxEvent::Input(Input::ReadDone(token, _)) => format!("read {}", token.0),
            _ => "something else".into(),
        }
    }

    #[tokio::test]
    async fn miscount_is_reported_after_the_write_in_progress() {
        let (begun, begins) = mpsc::channel();
        let (end, ends) = mpsc::channel();
        let (sender, mut inbox) = inbox();
        let disk = Disk::start(Slow(begun, ends), Miscounting, &sender).unwrap();
        assert!(disk.write(PersistToken(1), Arc::default()).is_ok());
        begins.recv().unwrap();

        let at = ScrubPosition::Room(RoomPosition::start_of(RoomId::new(1)));
        let scrub = Query::Scrub { at, within: Arc::default(), rooms: Arc::default() };
        assert!(disk.read(ReadToken(0), scrub).is_ok());
        // Other reads do not wait for the write.
        for nth in 1..100 {
            assert!(disk.read(ReadToken(nth), Query::Lines(Vec::new())).is_ok());
            assert_eq!(next(&mut inbox).await, format!("read {nth}"));
        }
        end.send(()).unwrap();

        assert_eq!([next(&mut inbox).await, next(&mut inbox).await], ["written", "read 0"]);
        disk.stop();
    }

    /// A reader that signals when a read starts, and finishes it on command.
    #[derive(Clone)]
    struct SlowReader(Sender<()>, Arc<Mutex<Receiver<()>>>);

    impl Reader for SlowReader {
        fn read(&self, _: &Query) -> Result<Rows, StoreError> {
            let _ = self.0.send(());
            let _ = lock(&self.1).recv();
            Ok(Rows::Events(Vec::new()))
        }
    }

    #[tokio::test]
    async fn waiting_searches_are_bounded_and_delay_no_other_read() {
        let (begun, begins) = mpsc::channel();
        let (_end, ends) = mpsc::channel();
        let store = Slow(begun.clone(), mpsc::channel().1);
        let (sender, mut inbox) = inbox();
        let disk = Disk::start(store, SlowReader(begun, Arc::new(ends.into())), &sender).unwrap();
        let search = Query::Search(Arc::new(SearchQuery {
            pattern: Default::default(),
            rooms: Default::default(),
            authors: Vec::new(),
            author_name: None,
            keys: Key::MIN..Key::MAX,
            limit: 1,
            within: Arc::default(),
            lost: Default::default(),
        }));
        assert!(disk.read(ReadToken(0), search.clone()).is_ok());
        begins.recv().unwrap();
        let last = SEARCHES_MAX as u64 + 1;
        assert!((1..=last).all(|nth| disk.read(ReadToken(nth), search.clone()).is_ok()));
        assert!(disk.read(ReadToken(100), Query::Lines(Vec::new())).is_ok());

        let refused = inbox.next().await.0;
        assert!(
            matches!(refused, InboxEvent::Input(Input::ReadDone(token, Rows::Busy)) if token.0 == last)
        );
        assert_eq!(next(&mut inbox).await, "read 100");
    }
}
