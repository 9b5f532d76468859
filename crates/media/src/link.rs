//! Carries the media of calls on a *link*, the QUIC connection to another server.
//!
//! Audio travels in QUIC datagrams. A video packet may not fit in a datagram, so video travels on
//! short-lived QUIC streams. These have the lowest priority on the link, and are abandoned when
//! they fall behind.
//!
//! Each link has three parts:
//!
//! - A [`Link`], with which the media thread sends. It watches for late audio and video, and its
//!   [`Pace`] then chooses a [`Throttle`] level, which says what media to leave out.
//! - The task [`write_video`], which writes the video that the `Link` has queued.
//! - The task [`read_media`], which passes what the other server sends to the media thread.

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

/// The maximum number of video packets that wait for [`write_video`].
const VIDEO_PACKETS_MAX: usize = 1024;
/// For how long packets are added to one QUIC stream.
const STREAM_TIME: Duration = Duration::from_millis(250);
/// The QUIC priority of video. All other streams of a link have 0 or more, and are sent first.
const VIDEO_PRIORITY: i32 = -1;
/// A video stream is late once it has waited for two round trips plus this long.
const VIDEO_LATE_AFTER: Duration = Duration::from_secs(1);
/// Audio has a backlog while more than this many bytes of datagrams wait to be sent.
const BACKLOG_BYTES: usize = 1000;
/// Audio is late once every check for this long has found a backlog.
const AUDIO_LATE_AFTER: Duration = Duration::from_millis(400);

/// The sending side of a link, which leaves media out when the link falls behind.
pub(crate) struct Link {
    connection: Connection,
    /// The encoded packets that wait for [`write_video`].
    video_queue: mpsc::Sender<Bytes>,
    /// Set when a video stream is abandoned or `video_queue` is full. [`Self::check`] clears it.
    is_video_late: Arc<AtomicBool>,
    /// Since when audio has had a backlog. `None` if it had none at the last check.
    backlog_since: Option<Instant>,
    /// How many UDP packets of any kind the connection had received at the last check.
    udp_packets_received: u64,
    pace: Pace,
    /// For each room's call, the loudest voices. Only those are sent.
    voices: BTreeMap<RoomId, Voices>,
}

impl Media {
    /// Carries media on a link until the link closes. Call it inside a tokio runtime.
    ///
    /// The link's streams for replication must have been accepted already, because every further
    /// incoming stream is read as video.
    pub fn add_link(&self, id: LinkId, connection: Connection) {
        allow_video_streams(&connection);
        let (video_queue, packets) = mpsc::channel(VIDEO_PACKETS_MAX);
        let is_video_late = Arc::<AtomicBool>::default();
        tokio::spawn(write_video(connection.clone(), packets, is_video_late.clone()));

        let link = Link {
            connection: connection.clone(),
            video_queue,
            is_video_late,
            backlog_since: None,
            udp_packets_received: 0,
            pace: Pace::new(Instant::now()),
            voices: BTreeMap::new(),
        };
        self.send(Input::LinkUp(id, link));

        tokio::spawn(read_media(self.clone(), id, connection));
    }
}

/// Passes the messages that arrive on a link to the media thread, and tells the thread when the
/// link has closed.
async fn read_media(media: Media, id: LinkId, connection: Connection) {
    let deliver = |bytes: &[u8]| {
        if let Some(message) = LinkMessage::decode(bytes) {
            media.send_packet(Incoming::Link(id, message));
        }
    };

    let read_datagrams = async {
        while let Ok(datagram) = connection.read_datagram().await {
            deliver(&datagram);
        }
    };

    let read_video_streams = async {
        while let Ok(stream) = connection.accept_uni().await {
            let mut stream = BufReader::new(stream);
            // A read fails once the sender has finished or abandoned this stream.
            while let Ok(length) = stream.read_u16().await {
                let mut bytes = vec![0; length.into()];
                if stream.read_exact(&mut bytes).await.is_ok() {
                    deliver(&bytes);
                }
            }
        }
    };

    tokio::join!(read_datagrams, read_video_streams);
    media.send(Input::LinkDown(id));
}

/// Writes the queued video packets, each prefixed with its length in two bytes. Opens a new QUIC
/// stream every [`STREAM_TIME`], and sets `is_late` when it abandons a stream.
async fn write_video(
    connection: Connection,
    mut packets: mpsc::Receiver<Bytes>,
    is_late: Arc<AtomicBool>,
) {
    while let Some(first_packet) = packets.recv().await {
        let Ok(mut stream) = connection.open_uni().await else { return };
        // Setting the priority, finishing and resetting fail only if the link has closed.
        let _ = stream.set_priority(VIDEO_PRIORITY);

        // Fill the stream until its time is up, or a write fails or takes too long.
        let finish_at = tokio::time::Instant::now() + STREAM_TIME;
        let late_after = connection.min_rtt() * 2 + VIDEO_LATE_AFTER;
        let mut packet = first_packet;
        loop {
            let length_prefix = (packet.len() as u16).to_be_bytes();
            let framed = [&length_prefix[..], &packet[..]].concat();
            let written = timeout(late_after, stream.write_all(&framed)).await;
            if !matches!(written, Ok(Ok(()))) || tokio::time::Instant::now() >= finish_at {
                break;
            }

            let Ok(Some(next)) = timeout_at(finish_at, packets.recv()).await else { break };
            packet = next;
        }
        let _ = stream.finish();

        // Abandon the stream unless the other server acknowledges all of it in time, which is what
        // `stopped` waits for. The next stream starts meanwhile.
        let is_late = is_late.clone();
        tokio::spawn(async move {
            if timeout(late_after, stream.stopped()).await.is_err() {
                let unused_error_code = 0_u32;
                let _ = stream.reset(unused_error_code.into());
                is_late.store(true, Ordering::Relaxed);
            }
        });
    }
}

impl Link {
    /// How much media this link leaves out at present.
    pub(crate) const fn throttle(&self) -> Throttle {
        self.pace.throttle()
    }

    /// Sends a message as a QUIC datagram. Returns whether the connection has accepted it.
    pub(crate) fn send_datagram(&self, message: &LinkMessage) -> bool {
        self.connection.send_datagram(message.encode()).is_ok()
    }

    /// Sends a packet of the call in `room`, and returns `true`. Returns `false` if the packet is
    /// left out or can't be queued.
    ///
    /// `loudness` is the recent peak of the packet's voice, and is ignored for video.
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
                let slot_count = if throttle == Throttle::OneVoice { 1 } else { VOICE_SLOTS };
                let voices = self.voices.entry(room).or_default();
                // Only the loudest voices are assigned a slot.
                let slot = voices.slot(now, packet.stream, loudness, slot_count);
                slot.is_some() && self.send_datagram(&message)
            }
            _video => {
                let is_queued = self.video_queue.try_send(message.encode()).is_ok();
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
            // The next call starts without a throttle.
            self.pace = Pace::new(now);
        }

        // A link on which nothing has arrived since the last check counts as down, not as slow.
        // Its backlog must not throttle it, because it should carry everything once it is back.
        let udp_packets_received = self.connection.stats().udp_rx.datagrams;
        let is_down = udp_packets_received == self.udp_packets_received;
        self.udp_packets_received = udp_packets_received;
        if is_down {
            self.pace.recover(now);
            return;
        }

        let waiting_bytes =
            DATAGRAM_BUFFER_BYTES.saturating_sub(self.connection.datagram_send_buffer_space());
        if waiting_bytes > BACKLOG_BYTES {
            self.backlog_since.get_or_insert(now);
        } else {
            self.backlog_since = None;
        }

        if self.backlog_since.is_some_and(|since| now >= since + AUDIO_LATE_AFTER) {
            self.pace.on_late_audio(now);
            return;
        }

        let was_video_late = self.is_video_late.swap(false, Ordering::Relaxed);
        if was_video_late {
            self.pace.on_late_video(now);
        } else {
            self.pace.recover(now);
        }
    }
}
