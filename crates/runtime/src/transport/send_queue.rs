//! The queue of frames for one stream. Frames are encoded once and shared by all their streams.
//!
//! The queue itself is unbounded. The core applies backpressure: it counts each frame's
//! [`EncodedFrame::cost`] until it is reported as sent, and stops or clears the queue at its limit.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::{Bytes, BytesMut};
use chatty_net::FrameWriter;
use tokio::sync::Notify;

/// A write takes frames up to this many bytes. More gains little, and what is taken can no longer
/// be dropped.
const WRITE_BYTES: usize = 64 * 1024;
/// Frames of this many bytes or more are handed over as they are, smaller ones copied together.
const SHARED_BYTES: usize = 1024;
/// The same for a frame that is written alone. A shorter one would hold on to a mostly empty buffer.
const SHARED_ALONE_BYTES: usize = 128;
/// Held frames are written once they add up to this many bytes.
const HOLD_BYTES: usize = 32 * 1024;

/// One or more encoded frames, and their cost for backpressure.
#[derive(Clone, Debug)]
pub struct EncodedFrame {
    pub bytes: Bytes,
    pub(crate) cost: usize,
}

/// What a queue can hold.
pub trait Queued {
    /// About how many bytes are written for it.
    fn size(&self) -> usize;
}

impl Queued for EncodedFrame {
    fn size(&self) -> usize {
        self.bytes.len()
    }
}

/// The frames waiting to be written to one stream.
#[derive(Debug)]
pub struct SendQueue<F = EncodedFrame> {
    state: Mutex<State<F>>,
    wake: Notify,
    ended: Notify,
    abort: Notify,
}

impl<F> Default for SendQueue<F> {
    fn default() -> Self {
        let state = State { frames: VecDeque::new(), bytes: 0, is_ready: false, end: End::Open };
        Self {
            state: state.into(),
            wake: Notify::new(),
            ended: Notify::new(),
            abort: Notify::new(),
        }
    }
}

#[derive(Debug)]
struct State<F> {
    frames: VecDeque<F>,
    /// The bytes of all these frames.
    bytes: usize,
    /// Whether the frames should be written now rather than held for batching.
    is_ready: bool,
    end: End,
}

/// What the caller must do after holding a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// It is the first: call [`SendQueue::release`] when it has waited long enough.
    First,
    /// Nothing.
    Another,
}

#[derive(Debug, PartialEq, Eq)]
enum End {
    Open,
    /// After what is queued, the stream ends.
    Finish,
}

impl<F: Queued> State<F> {
    /// Takes the frames that fit into one write, and at least one.
    fn take(&mut self) -> Vec<F> {
        let mut bytes = 0;
        let count = self.frames.iter().take_while(|frame| {
            let fits = bytes == 0 || bytes + frame.size() <= WRITE_BYTES;
            if fits {
                bytes += frame.size();
            }
            fits
        });
        let count = count.count();
        self.bytes -= bytes;
        self.is_ready = count < self.frames.len();
        if self.is_ready {
            return self.frames.drain(..count).collect();
        }

        // An idle stream keeps no memory from its last burst.
        std::mem::take(&mut self.frames).into()
    }
}

impl<F: Queued> SendQueue<F> {
    /// Adds a frame. After [`Self::finish`] it is dropped.
    pub(crate) fn push(&self, frame: F) {
        let mut state = self.lock();
        if state.end == End::Open {
            state.bytes += frame.size();
            state.frames.push_back(frame);
            state.is_ready = true;
            drop(state);
            self.wake.notify_one();
        }
    }

    /// Adds a frame and holds it for batching, unless enough bytes are queued.
    pub(crate) fn hold(&self, frame: F) -> Hold {
        let mut state = self.lock();
        if state.end == End::Finish {
            return Hold::Another;
        }

        let first = state.frames.is_empty();
        state.bytes += frame.size();
        state.frames.push_back(frame);
        if state.bytes < HOLD_BYTES {
            return if first { Hold::First } else { Hold::Another };
        }

        state.is_ready = true;
        drop(state);
        self.wake.notify_one();
        Hold::Another
    }

    /// Like [`Self::hold`] if `is_held`, and otherwise like [`Self::push`].
    pub(crate) fn add(&self, frame: F, is_held: bool) -> Hold {
        if is_held {
            return self.hold(frame);
        }
        self.push(frame);
        Hold::Another
    }

    /// Releases the held frames for writing. Returns whether there were any.
    pub(crate) fn release(&self) -> bool {
        let mut state = self.lock();
        if state.frames.is_empty() || state.is_ready {
            return false;
        }
        state.is_ready = true;
        drop(state);
        self.wake.notify_one();
        true
    }

    /// Drops what was not taken yet.
    pub(crate) fn clear(&self) {
        self.take_all();
    }

    /// Takes all frames without waiting, including held ones.
    pub fn take_all(&self) -> VecDeque<F> {
        let mut state = self.lock();
        state.bytes = 0;
        // Otherwise the writer would take an empty batch, which means the end.
        state.is_ready = false;
        std::mem::take(&mut state.frames)
    }

    /// Ends the stream after what is queued.
    pub fn finish(&self) {
        self.lock().end = End::Finish;
        self.wake.notify_one();
        self.ended.notify_one();
    }

    /// Waits until [`Self::finish`] was called. For one task.
    pub(crate) async fn finished(&self) {
        self.ended.notified().await;
    }

    /// Drops the queued frames and all later ones.
    pub(crate) fn abort(&self) {
        self.clear();
        self.finish();
        self.abort.notify_one();
    }

    /// Waits until [`Self::cut`] was called. For one task.
    pub(crate) async fn aborted(&self) {
        self.abort.notified().await;
    }

    fn lock(&self) -> MutexGuard<'_, State<F>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The next frames, at least one; none at the end. Cancelling loses nothing.
    pub async fn next(&self) -> Vec<F> {
        loop {
            {
                let mut state = self.lock();
                if state.is_ready || state.end == End::Finish {
                    return state.take();
                }
            }
            self.wake.notified().await;
        }
    }
}

impl SendQueue {
    /// Writes frames until the queue is finished or the stream fails, reporting the cost of each
    /// write to `left`.
    pub(crate) async fn write(&self, to: &mut FrameWriter, left: impl Fn(usize)) {
        loop {
            let frames = self.next().await;
            if frames.is_empty() {
                return;
            }

            let cost = frames.iter().map(|frame| frame.cost).sum::<usize>();
            if to.write_encoded(&mut coalesce(frames)).await.is_err() {
                return;
            }
            left(cost);
        }
    }
}

/// Merges small frames into few buffers for one write.
fn coalesce(frames: Vec<EncodedFrame>) -> Vec<Bytes> {
    if matches!(&frames[..], [only] if only.bytes.len() >= SHARED_ALONE_BYTES) {
        return frames.into_iter().map(|frame| frame.bytes).collect();
    }

    let lengths = frames.iter().map(|frame| frame.bytes.len());
    let copied = lengths.filter(|length| *length < SHARED_BYTES).sum();
    let mut pieces = Vec::new();
    let mut small = BytesMut::with_capacity(copied);
    for EncodedFrame { bytes, .. } in frames {
        if bytes.len() < SHARED_BYTES {
            small.extend_from_slice(&bytes);
            continue;
        }
        if !small.is_empty() {
            pieces.push(small.split().freeze());
        }
        pieces.push(bytes);
    }

    if !small.is_empty() {
        pieces.push(small.freeze());
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(length: usize) -> EncodedFrame {
        EncodedFrame { bytes: vec![0; length].into(), cost: length }
    }

    #[tokio::test]
    async fn write_takes_what_fits_and_at_least_one_frame() {
        let queue = <SendQueue>::default();
        for length in [WRITE_BYTES + 1, WRITE_BYTES - 10, 10, 1] {
            queue.push(frame(length));
        }
        queue.finish();
        queue.push(frame(7));
        let mut taken = Vec::new();
        loop {
            let frames = queue.next().await;
            if frames.is_empty() {
                break;
            }
            taken.push(frames.iter().map(|frame| frame.cost).collect::<Vec<_>>());
        }
        assert_eq!(taken, [vec![WRITE_BYTES + 1], vec![WRITE_BYTES - 10, 10], vec![1]]);
    }

    #[tokio::test]
    async fn cleared_frames_are_dropped_and_the_writer_keeps_waiting() {
        let queue = <SendQueue>::default();
        queue.push(frame(5));
        queue.clear();
        let taking =
            async { queue.next().await.iter().map(|frame| frame.cost).collect::<Vec<_>>() };
        let pushing = async { queue.push(frame(6)) };
        // The writer looks first, and finds nothing.
        let (taken, ()) = tokio::join!(biased; taking, pushing);
        assert_eq!(taken, [6]);
    }

    #[tokio::test]
    async fn abort_drops_queued_and_later_frames() {
        let queue = <SendQueue>::default();
        queue.push(frame(5));
        queue.abort();
        queue.push(frame(6));
        assert_eq!(queue.next().await.len(), 0);
        queue.aborted().await;
    }

    #[test]
    fn small_frames_are_merged_and_large_ones_are_not_copied() {
        let frames = [1, 2, SHARED_BYTES, 3, 4].map(frame);
        let pieces = coalesce(frames.to_vec());
        assert_eq!(pieces.iter().map(Bytes::len).collect::<Vec<_>>(), [3, SHARED_BYTES, 7]);
        assert_eq!(pieces[1].as_ptr(), frames[2].bytes.as_ptr());
    }

    const NOTHING: [usize; 0] = [];

    /// What a writer would take now, by length.
    fn ready(queue: &SendQueue) -> Vec<usize> {
        let mut state = queue.lock();
        if !state.is_ready {
            return Vec::new();
        }
        state.take().iter().map(|frame| frame.bytes.len()).collect()
    }

    #[test]
    fn held_frames_are_written_in_order_on_release_size_or_push() {
        let queue = <SendQueue>::default();
        assert_eq!(queue.hold(frame(1)), Hold::First);
        assert_eq!(queue.hold(frame(2)), Hold::Another);
        assert_eq!(ready(&queue), NOTHING);
        queue.release();
        assert_eq!(ready(&queue), [1, 2]);

        assert_eq!(queue.hold(frame(3)), Hold::First, "who waited before is gone");
        assert_eq!(ready(&queue), NOTHING);
        queue.push(frame(4));
        assert_eq!(ready(&queue), [3, 4]);

        assert_eq!(queue.hold(frame(5)), Hold::First);
        queue.hold(frame(HOLD_BYTES - 6));
        assert_eq!(ready(&queue), NOTHING);
        queue.hold(frame(1));
        assert_eq!(ready(&queue), [5, HOLD_BYTES - 6, 1]);

        queue.hold(frame(WRITE_BYTES - 1));
        queue.hold(frame(2));
        assert_eq!(ready(&queue), [WRITE_BYTES - 1]);
        assert_eq!(ready(&queue), [2], "what did not fit goes next, without a ring");
        assert_eq!(queue.hold(frame(6)), Hold::First);
    }

    #[test]
    fn late_release_does_not_affect_later_frames() {
        let queue = <SendQueue>::default();
        queue.hold(frame(1));
        queue.push(frame(2));
        assert_eq!(ready(&queue), [1, 2]);
        queue.release();
        assert_eq!(queue.hold(frame(3)), Hold::First);
        assert_eq!(ready(&queue), NOTHING);
        queue.clear();
        queue.release();
        assert_eq!(ready(&queue), NOTHING);
        assert_eq!(queue.hold(frame(4)), Hold::First, "what is cleared keeps nobody company");
    }
}
