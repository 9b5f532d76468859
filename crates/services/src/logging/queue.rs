//! A bounded queue between the threads that log and the one *writer thread*, so that a stalled
//! reader of the log never blocks the server.
//!
//! The writer thread takes all queued entries at once, and writes them without holding the lock.
//! Lines that don't fit into the queue are dropped, and an [`Entry::Dropped`] in their place counts
//! them.

use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The most bytes that wait in the queue. The writer thread can hold as many again.
const QUEUE_BYTES_MAX: usize = 1024 * 1024;

/// What the writer thread is given.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Entry {
    /// A line for standard error, with its line ending.
    Stderr(Vec<u8>),
    /// A line for standard output, with its line ending.
    Stdout(Vec<u8>),
    /// This many lines were dropped at this point.
    Dropped(u64),
}

/// A handle to the queue. Clones share one queue.
#[derive(Clone, Default)]
pub(super) struct Queue(Arc<Shared>);

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    /// Wakes the writer thread when an entry is added, and [`Queue::flush`] when the writer thread
    /// has finished its entries.
    changed: Condvar,
}

#[derive(Default)]
struct State {
    entries: Vec<Entry>,
    /// The total length of the lines in `entries`.
    bytes: usize,
    /// Whether the writer thread has taken entries that it has not finished writing.
    is_writing: bool,
}

impl Queue {
    /// Starts the writer thread, which calls `write` for each entry until the process ends.
    pub(super) fn start(mut write: impl FnMut(Entry) + Send + 'static) -> io::Result<Self> {
        let queue = Self::default();
        let writers_queue = queue.clone();
        std::thread::Builder::new().name("log".into()).spawn(move || {
            loop {
                for entry in writers_queue.next_batch() {
                    write(entry);
                }
            }
        })?;
        Ok(queue)
    }

    /// Adds an entry, or counts it as dropped if the queue is full. Never waits for the writer.
    pub(super) fn push(&self, entry: Entry) {
        let bytes = match &entry {
            Entry::Stderr(line) | Entry::Stdout(line) => line.len(),
            Entry::Dropped(_) => 0,
        };

        let mut state = self.lock();
        // After one line was dropped, all are dropped until the writer empties the queue.
        if let Some(Entry::Dropped(count)) = state.entries.last_mut() {
            *count += 1;
        } else if state.bytes + bytes > QUEUE_BYTES_MAX {
            state.entries.push(Entry::Dropped(1));
        } else {
            state.bytes += bytes;
            state.entries.push(entry);
        }
        drop(state);
        self.0.changed.notify_all();
    }

    /// Waits until everything is written, but no longer than `limit`.
    pub(super) fn flush(&self, limit: Duration) {
        let is_pending = |state: &mut State| state.is_writing || !state.entries.is_empty();
        // The result is the lock, which is not needed any more.
        drop(self.0.changed.wait_timeout_while(self.lock(), limit, is_pending));
    }

    /// Marks the previous batch as written, waits until there are entries, and takes them all. Only
    /// the writer thread calls this.
    fn next_batch(&self) -> Vec<Entry> {
        let mut state = self.lock();
        state.is_writing = false;
        self.0.changed.notify_all();

        let woken = self.0.changed.wait_while(state, |state| state.entries.is_empty());
        let mut state = woken.unwrap_or_else(PoisonError::into_inner);
        state.is_writing = true;
        state.bytes = 0;
        std::mem::take(&mut state.entries)
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    const LINE_BYTES: usize = 1024;
    const WAIT: Duration = Duration::from_secs(20);

    /// A line of `LINE_BYTES` bytes: the number, padded with spaces.
    fn line(number: usize) -> Entry {
        Entry::Stderr(format!("{number:LINE_BYTES$}").into_bytes())
    }

    #[test]
    fn a_stalled_writer_blocks_nobody_and_the_dropped_lines_are_counted_in_their_place() {
        let (written, read) = mpsc::channel();

        // The writer stalls after its first entry, until `resume` is dropped.
        let (resume, stall) = mpsc::channel::<()>();
        let queue = Queue::start(move |entry| {
            written.send(entry).unwrap();
            let _ = stall.recv();
        })
        .unwrap();
        queue.push(line(0));
        assert_eq!(read.recv_timeout(WAIT), Ok(line(0)));

        // Fill the queue, and push seven lines too many. The first flush has to time out.
        let fitting = QUEUE_BYTES_MAX / LINE_BYTES;
        (1..=fitting + 7).for_each(|number| queue.push(line(number)));
        queue.flush(Duration::from_millis(1));
        drop(resume);
        queue.flush(WAIT);
        queue.push(line(0));
        queue.flush(WAIT);

        let expected = (1..=fitting).map(line).chain([Entry::Dropped(7), line(0)]);
        assert!(read.try_iter().eq(expected));
    }
}
