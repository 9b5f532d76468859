//! Carries the media of calls on the link to another server.
//!
//! Audio travels in QUIC datagrams. Video packets don't fit in one, so they travel on short-lived
//! streams that yield to everything else, and are abandoned when they fall behind.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use chatty_net::media::{DATAGRAM_BUFFER_BYTES, allow_video_streams};
use chatty_protocol::id::{LinkId, RoomId};
use chatty_protocol::types::call::{Throttle, Track, VOICE_SLOTS};
use quinn::Connection;
use tokio::io::{AsyncReadExt as _, BufReader};
use tokio::sync::mpsc;
use tokio::time::{timeout, timeout_at};

use crate::pace::Pace;
use crate::packet::{LinkMessage, Packet};
use crate::slots::Voices;
use crate::{Incoming, Input, Media};

/// The most video packets that wait for a link's writer.
const VIDEO_PACKETS_MAX: usize = 1024;
/// For how long packets are added to one stream.
const STREAM_TIME: Duration = Duration::from_millis(250);
/// A stream is late once it has waited for two round trips plus this long.
const VIDEO_LATE: Duration = Duration::from_secs(1);
/// Audio is late once this many bytes of it have been waiting at every check for [`AUDIO_LATE`].
const BACKLOG_BYTES: usize = 1000;
const AUDIO_LATE: Duration = Duration::from_millis(400);

/// The sending side of a link, which leaves media out when the link falls behind.
pub(crate) struct Link {
    connection: Connection,
    /// The queue of [`write_video`].
    video: mpsc::Sender<Bytes>,
    is_video_late: Arc<AtomicBool>,
    /// Since when more than [`BACKLOG_BYTES`] of audio have been waiting.
    backlog_since: Option<Instant>,
    /// How many datagrams had arrived at the last check.
    arrived: u64,
    pace: Pace,
    voices: BTreeMap<RoomId, Voices>,
}

impl Media {
    /// Carries media on a link until it closes. Call it inside a tokio runtime, after the link has
    /// its own streams.
    pub fn add_link(&self, id: LinkId, connection: Connection) {
        allow_video_streams(&connection);
        let (video, packets) = mpsc::channel(VIDEO_PACKETS_MAX);
        let is_video_late = Arc::<AtomicBool>::default();
        tokio::spawn(write_video(connection.clone(), packets, is_video_late.clone()));

        let pace = Pace::new(Instant::now());
        let voices = BTreeMap::new();
        let link = Link {
            connection: connection.clone(),
            video,
            is_video_late,
            backlog_since: None,
            arrived: 0,
            pace,
            voices,
        };
        self.send(Input::LinkUp(id, link));

        let media = self.clone();
        tokio::spawn(async move {
            let receive = |bytes: &[u8]| {
                if let Some(message) = LinkMessage::decode(bytes) {
                    media.offer(Incoming::Link(id, message));
                }
            };
            let datagrams = async {
                while let Ok(datagram) = connection.read_datagram().await {
                    receive(&datagram);
                }
            };

            let streams = async {
                while let Ok(stream) = connection.accept_uni().await {
                    let mut stream = BufReader::new(stream);
                    while let Ok(length) = stream.read_u16().await {
                        let mut bytes = vec![0; length.into()];
                        if stream.read_exact(&mut bytes).await.is_ok() {
                            receive(&bytes);
                        }
                    }
                }
            };
            tokio::join!(datagrams, streams);
            media.send(Input::LinkDown(id));
        });
    }
}

/// Writes video packets, each after its length in two bytes, and opens a new stream every
/// [`STREAM_TIME`]. Sets `is_late` when it abandons a stream.
async fn write_video(
    connection: Connection,
    mut packets: mpsc::Receiver<Bytes>,
    is_late: Arc<AtomicBool>,
) {
    while let Some(first) = packets.recv().await {
        let Ok(mut stream) = connection.open_uni().await else { return };
        // Setting the priority, finishing and resetting fail only if the link has closed.
        let _ = stream.set_priority(-1);

        let end = tokio::time::Instant::now() + STREAM_TIME;
        let limit = connection.min_rtt() * 2 + VIDEO_LATE;
        let mut next = Some(first);
        while let Some(bytes) = next.take() {
            let framed = [&(bytes.len() as u16).to_be_bytes()[..], &bytes].concat();
            let is_written = matches!(timeout(limit, stream.write_all(&framed)).await, Ok(Ok(())));
            if is_written && tokio::time::Instant::now() < end {
                next = timeout_at(end, packets.recv()).await.ok().flatten();
            }
        }

        // Abandon the stream unless the peer acknowledges it in time.
        let _ = stream.finish();
        let is_late = is_late.clone();
        tokio::spawn(async move {
            if timeout(limit, stream.stopped()).await.is_err() {
                let _ = stream.reset(0_u32.into());
                is_late.store(true, Ordering::Relaxed);
            }
        });
    }
}

impl Link {
    pub(crate) const fn throttle(&self) -> Throttle {
        self.pace.throttle()
    }

    pub(crate) fn send_datagram(&self, message: &LinkMessage) -> bool {
        self.connection.send_datagram(message.encode()).is_ok()
    }

    /// Sends a packet unless it is left out, and returns whether it did.
    pub(crate) fn forward(
        &mut self,
        now: Instant,
        room: RoomId,
        packet: &Packet,
        loudness: u8,
    ) -> bool {
        let throttle = self.throttle();
        let message = LinkMessage::Packet(packet.clone());
        match packet.stream.track() {
            track if !throttle.allows(track) => false,
            Track::Voice => {
                let count = if throttle == Throttle::OneVoice { 1 } else { VOICE_SLOTS };
                let voices = self.voices.entry(room).or_default();
                let has_slot = voices.slot(now, packet.stream, loudness, count).is_some();
                has_slot && self.send_datagram(&message)
            }
            _ => {
                let is_queued = self.video.try_send(message.encode()).is_ok();
                if !is_queued {
                    self.is_video_late.store(true, Ordering::Relaxed);
                }
                is_queued
            }
        }
    }

    /// Checks whether the link keeps up, and adjusts what is left out. `rooms` are the rooms whose
    /// calls the link carries.
    pub(crate) fn check(&mut self, now: Instant, rooms: &[RoomId]) {
        self.voices.retain(|room, _| rooms.contains(room));
        if rooms.is_empty() {
            self.pace = Pace::new(now);
        }

        // A link that is down is not slow. It must carry everything again as soon as it is back.
        let arrived = self.connection.stats().udp_rx.datagrams;
        let is_down = arrived == self.arrived;
        self.arrived = arrived;
        if is_down {
            self.pace.recover(now);
            return;
        }

        let backlog =
            DATAGRAM_BUFFER_BYTES.saturating_sub(self.connection.datagram_send_buffer_space());
        if backlog > BACKLOG_BYTES {
            self.backlog_since.get_or_insert(now);
        } else {
            self.backlog_since = None;
        }

        if self.backlog_since.is_some_and(|since| now >= since + AUDIO_LATE) {
            self.pace.on_late_audio(now);
        } else if self.is_video_late.swap(false, Ordering::Relaxed) {
            self.pace.on_late_video(now);
        } else {
            self.pace.recover(now);
        }
    }
}
