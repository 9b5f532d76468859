//! The queue of frames that wait to be written to one stream, for a client or another server.
//!
//! The event loop adds frames, and the stream's task (the "writer") takes and writes them. A frame
//! is encoded once, and shared by the queues of all its recipients.
//!
//! A frame is either *pushed*, which wakes the writer, or *held*, so that later frames can share
//! its write. Held frames are written when the queue is *released*, when a frame is pushed behind
//! them, or when enough bytes are queued. Frames always leave in the order in which they were
//! added.
//!
//! The queue itself is unbounded. The core applies backpressure: it counts each frame's
//! [`EncodedFrame::cost`] until it is reported as sent, and stops or clears the queue at its limit.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::{Bytes, BytesMut};
use chatty_net::FrameWriter;
use tokio::sync::Notify;

/// The most bytes that one write takes, unless a single frame is larger. Larger writes gain little,
/// and frames that the writer has taken can no longer be dropped.
const WRITE_BYTES: usize = 64 * 1024;
/// The size from which a frame goes to the stream in its shared buffer. Smaller frames are copied
/// together into a new buffer.
const SHARED_BYTES: usize = 1024;
/// Replaces [`SHARED_BYTES`] if a write has only one frame. A frame below this size is still
/// copied, because the stream would otherwise keep its mostly empty buffer alive.
const SHARED_ALONE_BYTES: usize = 128;
/// Held frames are written once they add up to this many bytes.
const HOLD_BYTES: usize = 32 * 1024;

/// One or more encoded frames, and their cost for backpressure.
#[derive(Clone, Debug)]
pub struct EncodedFrame {
    pub bytes: Bytes,
    /// How much these frames count towards the core's limit for the queue.
    pub(crate) cost: usize,
}

/// An entry of a [`SendQueue`]. This file calls every entry a frame, even if it is not encoded.
pub trait Queued {
    /// About how many bytes are written for this entry.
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
    /// Wakes the writer, which waits in [`Self::next`].
    wake_writer: Notify,
    /// Wakes the task that waits in [`Self::finished`].
    on_finish: Notify,
    /// Wakes the task that waits in [`Self::aborted`].
    on_abort: Notify,
}

impl<F> Default for SendQueue<F> {
    fn default() -> Self {
        let state =
            State { frames: VecDeque::new(), bytes: 0, is_ready: false, is_finished: false };
        Self {
            state: state.into(),
            wake_writer: Notify::new(),
            on_finish: Notify::new(),
            on_abort: Notify::new(),
        }
    }
}

/// The part of a [`SendQueue`] that its mutex protects.
#[derive(Debug)]
struct State<F> {
    frames: VecDeque<F>,
    /// The total size of `frames`.
    bytes: usize,
    /// Whether the frames should be written now rather than held for batching.
    is_ready: bool,
    /// Whether the stream ends after these frames. No more are accepted then.
    is_finished: bool,
}

/// What the caller must do after holding a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hold {
    /// The frame is the first that is held. Call [`SendQueue::release`] when it has waited long
    /// enough.
    First,
    /// There is nothing to do. Either an earlier frame's release covers this frame too, or the
    /// frame is not being held.
    Another,
}

impl<F: Queued> State<F> {
    /// Takes the frames that fit into one write. The first frame is taken whatever its size.
    fn take_batch(&mut self) -> Vec<F> {
        let mut count = 0;
        let mut bytes = 0;
        for frame in &self.frames {
            if bytes > 0 && bytes + frame.size() > WRITE_BYTES {
                break;
            }
            count += 1;
            bytes += frame.size();
        }
        self.bytes -= bytes;

        // Frames that did not fit go into the next write, without waiting for a release.
        self.is_ready = count < self.frames.len();
        if self.is_ready {
            return self.frames.drain(..count).collect();
        }

        // Give away the whole allocation, so that an idle stream keeps none from its last burst.
        std::mem::take(&mut self.frames).into()
    }
}

impl<F: Queued> SendQueue<F> {
    /// Adds a frame, and wakes the writer. After [`Self::finish`], the frame is dropped instead.
    pub(crate) fn push(&self, frame: F) {
        let mut state = self.lock();
        if !state.is_finished {
            state.bytes += frame.size();
            state.frames.push_back(frame);
            state.is_ready = true;
            drop(state);
            self.wake_writer.notify_one();
        }
    }

    /// Adds a frame and holds it for batching. If the queue reaches [`HOLD_BYTES`], this wakes the
    /// writer instead. After [`Self::finish`], the frame is dropped.
    pub(crate) fn hold(&self, frame: F) -> Hold {
        let mut state = self.lock();
        if state.is_finished {
            return Hold::Another;
        }

        let is_first = state.frames.is_empty();
        state.bytes += frame.size();
        state.frames.push_back(frame);
        if state.bytes < HOLD_BYTES {
            return if is_first { Hold::First } else { Hold::Another };
        }

        state.is_ready = true;
        drop(state);
        self.wake_writer.notify_one();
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
        self.wake_writer.notify_one();
        true
    }

    /// Drops the frames that the writer has not taken yet.
    pub(crate) fn clear(&self) {
        self.take_all();
    }

    /// Takes all frames without waiting, including held ones.
    pub fn take_all(&self) -> VecDeque<F> {
        let mut state = self.lock();
        state.bytes = 0;
        // If the queue stayed ready, `next` would return an empty batch, which ends the stream.
        state.is_ready = false;
        std::mem::take(&mut state.frames)
    }

    /// Ends the stream after what is queued.
    pub fn finish(&self) {
        self.lock().is_finished = true;
        self.wake_writer.notify_one();
        self.on_finish.notify_one();
    }

    /// Waits until [`Self::finish`] has been called. Only one task may wait.
    pub(crate) async fn finished(&self) {
        self.on_finish.notified().await;
    }

    /// Drops the queued frames and all later ones.
    pub(crate) fn abort(&self) {
        self.clear();
        self.finish();
        self.on_abort.notify_one();
    }

    /// Waits until [`Self::abort`] has been called. Only one task may wait.
    pub(crate) async fn aborted(&self) {
        self.on_abort.notified().await;
    }

    fn lock(&self) -> MutexGuard<'_, State<F>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for the frames of the next write, and takes them. An empty batch means that the stream
    /// has ended. Cancelling this future loses no frames.
    pub async fn next(&self) -> Vec<F> {
        loop {
            {
                let mut state = self.lock();
                if state.is_ready || state.is_finished {
                    return state.take_batch();
                }
            }
            self.wake_writer.notified().await;
        }
    }
}

impl SendQueue {
    /// Writes frames until the queue is finished or the stream fails. After each write, `on_sent`
    /// gets the total cost of its frames.
    pub(crate) async fn write(&self, stream: &mut FrameWriter, on_sent: impl Fn(usize)) {
        loop {
            let frames = self.next().await;
            if frames.is_empty() {
                return;
            }

            let cost = frames.iter().map(|frame| frame.cost).sum::<usize>();
            if stream.write_encoded(&mut coalesce(frames)).await.is_err() {
                return;
            }
            on_sent(cost);
        }
    }
}

/// Returns the buffers for one write, in order. Each run of small frames is copied into one buffer,
/// and each large frame keeps its own.
fn coalesce(frames: Vec<EncodedFrame>) -> Vec<Bytes> {
    if matches!(&frames[..], [only] if only.bytes.len() >= SHARED_ALONE_BYTES) {
        return frames.into_iter().map(|frame| frame.bytes).collect();
    }

    let lengths = frames.iter().map(|frame| frame.bytes.len());
    let small_bytes = lengths.filter(|length| *length < SHARED_BYTES).sum();
    let mut buffers = Vec::new();
    // All runs share this one allocation: `split` takes a run out, and leaves the spare capacity.
    let mut small_run = BytesMut::with_capacity(small_bytes);
    for EncodedFrame { bytes, .. } in frames {
        if bytes.len() < SHARED_BYTES {
            small_run.extend_from_slice(&bytes);
            continue;
        }
        if !small_run.is_empty() {
            buffers.push(small_run.split().freeze());
        }
        buffers.push(bytes);
    }

    if !small_run.is_empty() {
        buffers.push(small_run.freeze());
    }
    buffers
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
        let buffers = coalesce(frames.to_vec());
        assert_eq!(buffers.iter().map(Bytes::len).collect::<Vec<_>>(), [3, SHARED_BYTES, 7]);
        assert_eq!(buffers[1].as_ptr(), frames[2].bytes.as_ptr());
    }

    const NOTHING: [usize; 0] = [];

    /// Takes the frames that a writer would take now, and returns their lengths.
    fn take_ready(queue: &SendQueue) -> Vec<usize> {
        let mut state = queue.lock();
        if !state.is_ready {
            return Vec::new();
        }
        state.take_batch().iter().map(|frame| frame.bytes.len()).collect()
    }

    #[test]
    fn held_frames_are_written_in_order_on_release_size_or_push() {
        let queue = <SendQueue>::default();
        assert_eq!(queue.hold(frame(1)), Hold::First);
        assert_eq!(queue.hold(frame(2)), Hold::Another);
        assert_eq!(take_ready(&queue), NOTHING);
        queue.release();
        assert_eq!(take_ready(&queue), [1, 2]);

        assert_eq!(
            queue.hold(frame(3)),
            Hold::First,
            "the frames that were held earlier have been taken"
        );
        assert_eq!(take_ready(&queue), NOTHING);
        queue.push(frame(4));
        assert_eq!(take_ready(&queue), [3, 4]);

        assert_eq!(queue.hold(frame(5)), Hold::First);
        queue.hold(frame(HOLD_BYTES - 6));
        assert_eq!(take_ready(&queue), NOTHING);
        queue.hold(frame(1));
        assert_eq!(take_ready(&queue), [5, HOLD_BYTES - 6, 1]);

        queue.hold(frame(WRITE_BYTES - 1));
        queue.hold(frame(2));
        assert_eq!(take_ready(&queue), [WRITE_BYTES - 1]);
        assert_eq!(take_ready(&queue), [2], "a frame that did not fit needs no release");
        assert_eq!(queue.hold(frame(6)), Hold::First);
    }

    #[test]
    fn late_release_does_not_affect_later_frames() {
        let queue = <SendQueue>::default();
        queue.hold(frame(1));
        queue.push(frame(2));
        assert_eq!(take_ready(&queue), [1, 2]);
        queue.release();
        assert_eq!(queue.hold(frame(3)), Hold::First);
        assert_eq!(take_ready(&queue), NOTHING);
        queue.clear();
        queue.release();
        assert_eq!(take_ready(&queue), NOTHING);
        assert_eq!(queue.hold(frame(4)), Hold::First, "a cleared frame no longer counts as held");
    }
}
