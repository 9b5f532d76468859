//! One browser's WebRTC connection to a call, built on the str0m library.
//!
//! The browser's offer has these media sections, in this order: the microphone, the screen and the
//! camera that it sends, and then the slots in which it receives voices, a screen and cameras. A
//! slot is a section that carries one stream at a time, and the server chooses which.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

use chatty_net::media::Datagram;
use chatty_protocol::types::call::{
    CAMERA_SLOTS, CallEnd, ConnectionPlan, StreamId, Throttle, Track, VOICE_SLOTS,
};
use str0m::change::SdpOffer;
use str0m::format::Codec;
use str0m::media::{KeyframeRequestKind, Mid, Pt, Rid};
use str0m::net::{Protocol, Receive, TcpType, Transmit};
use str0m::rtp::{Extension, ExtensionValues, RtpPacket, RtpWrite};
use str0m::{Candidate, Event, IceConnectionState, Input, Output, Rtc, RtcConfig, RtcError};

use crate::pace::{Pace, Resends};
use crate::packet::{Packet, without_picture_id};
use crate::redundancy::Redundancy;
use crate::slots::{Numbering, Voices};
use crate::{Addresses, crypto};

/// The tracks of the first media sections. The camera's section also has the small layer.
pub(crate) const SENT_TRACKS: [Track; 3] = [Track::Voice, Track::Screen, Track::LargeCamera];
pub(crate) const SECTIONS: usize = SENT_TRACKS.len() + VOICE_SLOTS + 1 + CAMERA_SLOTS;
/// The index of the first section in which the browser receives video.
const FIRST_VIDEO_SECTION: usize = SENT_TRACKS.len() + VOICE_SLOTS;
/// The simulcast ID of the camera's large layer.
const LARGE_RID: &str = "h";
/// The simulcast ID of the camera's small layer.
const SMALL_RID: &str = "l";
/// The share of video packets whose loss means that the browser's link is too slow.
const LOSS_MAX: f32 = 0.15;
/// How often loss and resends are checked.
const STATISTICS_PERIOD: Duration = Duration::from_millis(400);
/// How many packets of video are kept for sending again.
const RESEND_PACKETS_MAX: usize = 1024;
/// For how long those packets are kept.
const RESEND_AGE_MAX: Duration = Duration::from_secs(3);
/// The share of a slot's bytes that resent packets may take.
const RESEND_SHARE_MAX: f32 = 0.35;
/// What a browser may send per second: several times what a screen and a camera need.
const BYTES_PER_SECOND_MAX: usize = 2 << 20;
/// The largest payload that is forwarded. Browsers stay under 1,200 bytes.
const PAYLOAD_BYTES_MAX: usize = 1400;

/// What a connection has produced.
pub(crate) enum Outcome {
    Transmit(Transmit),
    Packet(Packet),
    KeyframeRequest(StreamId),
}

pub(crate) struct Browser {
    rtc: Rtc,
    addresses: Addresses,
    sections: Vec<Mid>,
    opus: Pt,
    /// The payload type of redundant audio, if the browser has offered it.
    red: Option<Pt>,
    redundancy: [Redundancy; VOICE_SLOTS],
    vp8: Pt,
    pub(crate) plan: ConnectionPlan,
    voices: Voices,
    voice_slots: [Numbering; VOICE_SLOTS],
    /// The slots for the screen and the cameras, each with the stream that it is to show.
    video_slots: [(Numbering, Option<StreamId>); 1 + CAMERA_SLOTS],
    resends: [Resends; 1 + CAMERA_SLOTS],
    pub(crate) pace: Pace,
    pub(crate) reported_throttle: Throttle,
    pub(crate) reported_delay: Option<bool>,
    /// When the current second of the limit [`BYTES_PER_SECOND_MAX`] began.
    second_started_at: Instant,
    bytes_this_second: usize,
    pub(crate) created_at: Instant,
    /// When [`Self::handle_timeout`] is due.
    pub(crate) deadline: Instant,
    pub(crate) is_connected: bool,
    pub(crate) has_failed: bool,
}

/// The configuration of a connection: only Opus and VP8, in RTP mode. The extension for orientation
/// is left out, so senders rotate their video themselves.
pub(crate) fn config(has_red: bool) -> RtcConfig {
    let extensions = [
        Extension::AudioLevel,
        Extension::AbsoluteSendTime,
        Extension::TransportSequenceNumber,
        Extension::RtpMid,
        Extension::RtpStreamId,
        Extension::RepairedRtpStreamId,
    ];

    let mut config = RtcConfig::new()
        .set_crypto_provider(crypto::provider())
        .set_rtp_mode(true)
        .clear_extension_map();
    for (id, extension) in (1..).zip(extensions) {
        config = config.set_extension(id, extension);
    }
    config.clear_codecs().enable_opus(true, has_red).enable_vp8(true)
}

pub(crate) fn payload_type(rtc: &Rtc, codec: Codec) -> Option<Pt> {
    rtc.codec_config().find(|params| params.spec().codec == codec).map(|params| params.pt())
}

impl Browser {
    /// Accepts an offer, and returns the connection with its answer.
    pub(crate) fn accept(
        now: Instant,
        addresses: &Addresses,
        offer: &str,
    ) -> Result<(Self, String), CallEnd> {
        let udp = addresses.udp.iter().map(|address| Candidate::host(*address, Protocol::Udp));
        let tcp = addresses.tcp.iter().map(|address| {
            Candidate::builder().tcp().host(*address).tcptype(TcpType::Passive).build()
        });
        let candidates: Vec<_> = udp.chain(tcp).flatten().collect();
        if candidates.is_empty() {
            return Err(CallEnd::NoAddress);
        }

        let sections: Vec<_> = offer
            .lines()
            .filter_map(|line| line.strip_prefix("a=mid:"))
            .map(|mid| mid.trim_end())
            .collect();
        if sections.len() != SECTIONS {
            return Err(CallEnd::BadOffer);
        }

        // Browsers offer redundant audio only in the sections in which they receive, so nothing
        // redundant arrives.
        let has_red = offer.contains(" red/48000");
        let accept = AssertUnwindSafe(|| {
            let mut rtc = config(has_red)
                .set_ice_lite(true)
                .set_stats_interval(Some(STATISTICS_PERIOD))
                .build(now);
            for candidate in candidates {
                _ = rtc.add_local_candidate(candidate);
            }

            let offer = SdpOffer::from_sdp_string(offer)
                .inspect_err(|error| tracing::debug!(%error, "a call's offer is malformed"))
                .ok()?;
            let answer = rtc
                .sdp_api()
                .accept_offer(offer)
                .inspect_err(|error| tracing::debug!(%error, "a call's offer is refused"))
                .ok()?;

            let browser = Self {
                addresses: addresses.clone(),
                sections: sections.iter().map(|mid| Mid::from(*mid)).collect(),
                opus: payload_type(&rtc, Codec::Opus)?,
                red: rtc.codec_config().find(|params| params.spec().codec == Codec::Opus)?.red(),
                redundancy: Default::default(),
                vp8: payload_type(&rtc, Codec::Vp8)?,
                rtc,
                plan: ConnectionPlan::default(),
                voices: Voices::default(),
                voice_slots: Default::default(),
                video_slots: Default::default(),
                resends: Default::default(),
                pace: Pace::new(now),
                reported_throttle: Throttle::None,
                reported_delay: None,
                second_started_at: now,
                bytes_this_second: 0,
                created_at: now,
                deadline: now,
                is_connected: false,
                has_failed: false,
            };
            Some((browser, answer.to_sdp_string()))
        });

        // An offer that makes str0m panic is refused like any other bad offer.
        catch_unwind(accept).ok().flatten().ok_or(CallEnd::BadOffer)
    }

    /// Runs `act` unless the connection has failed. str0m panics on a broken invariant, so a panic
    /// is caught and, like an error, ends only this connection.
    pub(crate) fn guard<T: Default>(
        &mut self,
        act: impl FnOnce(&mut Self) -> Result<T, RtcError>,
    ) -> T {
        if self.has_failed {
            return T::default();
        }

        let error = match catch_unwind(AssertUnwindSafe(|| act(self))) {
            Ok(Ok(value)) => return value,
            Ok(Err(error)) => error.to_string(),
            Err(_) => "a panic".to_owned(),
        };
        tracing::info!("a call's connection has failed: {error}");
        self.has_failed = true;
        T::default()
    }

    /// Handles a packet if it belongs to this connection, and returns whether it does.
    pub(crate) fn receive(
        &mut self,
        now: Instant,
        protocol: Protocol,
        datagram: &Datagram,
        out: &mut Vec<Outcome>,
    ) -> bool {
        // Behind port forwarding, the packet has arrived at another address than the one that the
        // browser was given.
        let advertised =
            if protocol == Protocol::Udp { &self.addresses.udp } else { &self.addresses.tcp };
        let from = datagram.from;
        let exact =
            advertised.iter().find(|to| Some(to.ip()) == datagram.to.map(|ip| ip.to_canonical()));
        let of_family = || advertised.iter().find(|to| to.is_ipv4() == from.is_ipv4());
        let Some(&to) = exact.or_else(of_family).or(advertised.first()) else { return false };

        // A stranger's packet must not end the connection.
        let accept = AssertUnwindSafe(|| {
            Receive::new(protocol, from, to, &datagram.bytes)
                .ok()
                .map(|packet| Input::Receive(now, packet))
                .filter(|input| self.rtc.accepts(input))
        });
        let Ok(Some(input)) = catch_unwind(accept) else { return false };
        self.guard(|browser| {
            browser.rtc.handle_input(input)?;
            browser.drain(now, out)
        });
        true
    }

    pub(crate) fn handle_timeout(&mut self, now: Instant, out: &mut Vec<Outcome>) {
        self.guard(|browser| {
            browser.rtc.handle_input(Input::Timeout(now))?;
            browser.drain(now, out)
        });
    }

    /// Collects everything that str0m has produced, until it asks to wait.
    fn drain(&mut self, now: Instant, out: &mut Vec<Outcome>) -> Result<(), RtcError> {
        loop {
            match self.rtc.poll_output()? {
                Output::Timeout(at) => {
                    self.deadline = at;
                    self.has_failed |= !self.rtc.is_alive();
                    return Ok(());
                }
                Output::Transmit(transmit) => out.push(Outcome::Transmit(transmit)),
                Output::Event(event) => out.extend(self.on_event(now, event)),
            }
        }
    }

    fn on_event(&mut self, now: Instant, event: Event) -> Option<Outcome> {
        match event {
            Event::Connected => {
                self.is_connected = true;
                let mut api = self.rtc.direct_api();
                for mid in self.sections.iter().skip(FIRST_VIDEO_SECTION) {
                    if let Some(stream) = api.stream_tx_by_mid(*mid, None) {
                        stream.set_rtx_cache(
                            RESEND_PACKETS_MAX,
                            RESEND_AGE_MAX,
                            Some(RESEND_SHARE_MAX),
                        );
                    }
                }
            }
            Event::IceConnectionStateChange(IceConnectionState::Disconnected) => {
                self.has_failed |= self.is_connected
            }
            Event::RtpPacket(packet) => return self.admit(now, packet).map(Outcome::Packet),
            Event::KeyframeRequest(request) => {
                let (numbering, _) = self.video_slots.get(self.video_slot(request.mid)?)?;
                return numbering.stream().map(Outcome::KeyframeRequest);
            }
            Event::MediaEgressStats(stats) => {
                let slot = self.video_slot(stats.mid)?;
                let (numbering, _) = self.video_slots.get(slot)?;
                // The statistics of an empty slot are ignored.
                numbering.stream()?;
                if stats.loss > Some(LOSS_MAX) {
                    self.pace.on_reported_loss(now);
                }
                if self.resends[slot].are_many(stats.packets, numbering.count()) {
                    self.pace.on_many_resends(now);
                }
            }
            _ => {}
        }
        None
    }

    fn video_slot(&self, mid: Mid) -> Option<usize> {
        self.sections.iter().skip(FIRST_VIDEO_SECTION).position(|section| *section == mid)
    }

    /// Converts a packet from the browser for forwarding, if it is within the limits and the plan
    /// allows its track.
    fn admit(&mut self, now: Instant, packet: RtpPacket) -> Option<Packet> {
        if now >= self.second_started_at + Duration::from_secs(1) {
            self.second_started_at = now;
            self.bytes_this_second = 0;
        }

        self.bytes_this_second += packet.payload.len();
        let is_too_much = self.bytes_this_second > BYTES_PER_SECOND_MAX
            || packet.payload.len() > PAYLOAD_BYTES_MAX;
        if is_too_much || self.red == Some(packet.header.payload_type) {
            return None;
        }

        let (mid, rid) = self
            .rtc
            .direct_api()
            .stream_rx(&packet.header.ssrc)
            .map(|stream| (stream.mid(), stream.rid()))?;
        let section = self.sections.iter().position(|section| *section == mid)?;
        let track = match SENT_TRACKS.get(section)? {
            Track::LargeCamera if rid != Some(LARGE_RID.into()) => Track::SmallCamera,
            track => *track,
        };

        // RTP's audio level counts down from the loudest (0) to silence (127), and loudness counts
        // up. For video, `loudness` holds the temporal layer instead.
        let (payload, loudness) = if track == Track::Voice {
            let level = packet.header.ext_vals.audio_level.map_or(127, i8::unsigned_abs);
            (packet.payload, 127_u8.saturating_sub(level))
        } else {
            without_picture_id(&packet.payload)?
        };
        Some(Packet {
            stream: *self.plan.sends.iter().find(|stream| stream.track() == track)?,
            sequence: *packet.seq_no as u32,
            time: packet.header.timestamp,
            marker: packet.header.marker,
            loudness,
            payload,
        })
    }

    pub(crate) fn request_keyframe(&mut self, now: Instant, track: Track) {
        // The track's index in `SENT_TRACKS`, and the simulcast IDs to try in order.
        let (section, rids): (usize, &[Option<Rid>]) = match track {
            Track::Screen => (1, &[None]),
            Track::LargeCamera => (2, &[Some(LARGE_RID.into())]),
            _ => (2, &[Some(SMALL_RID.into()), None]),
        };
        self.deadline = now;

        self.guard(|browser| {
            let mid = browser.sections[section];
            let mut api = browser.rtc.direct_api();
            let request = |rid: &Option<Rid>| {
                api.stream_rx_by_mid(mid, *rid)
                    .map(|stream| stream.request_keyframe(KeyframeRequestKind::Pli))
            };
            Ok(rids.iter().find_map(request))
        });
    }

    /// Chooses each video slot's stream. Returns those that wait for a keyframe.
    pub(crate) fn choose_videos(&mut self, is_flowing: impl Fn(StreamId) -> bool) -> Vec<StreamId> {
        let throttle = self.pace.throttle();
        let mut waiting = Vec::new();
        for (at, (numbering, chosen)) in self.video_slots.iter_mut().enumerate() {
            let wanted = self.plan.videos.get(at).copied().flatten().filter(|_| self.is_connected);
            let possible = wanted.map(|stream| {
                let needs_small_layer = stream.track() == Track::LargeCamera
                    && !(throttle.allows(Track::LargeCamera) && is_flowing(stream));
                if needs_small_layer { stream.with(Track::SmallCamera) } else { stream }
            });
            *chosen = possible.filter(|stream| throttle.allows(stream.track()));

            // If only the layer of a camera changes, the old layer goes on until the switch.
            if numbering.stream().map(StreamId::speaker) != chosen.map(StreamId::speaker) {
                numbering.clear();
            }

            let lacks_layers = numbering.is_thinned() && throttle == Throttle::None;
            if let Some(stream) = *chosen
                && (lacks_layers || numbering.stream() != Some(stream))
            {
                waiting.push(stream);
            }
            if wanted.is_some() && chosen.is_none() {
                self.pace.hurry();
            }
        }
        waiting
    }

    /// Finds the slot for a voice's packet, and switches the slot to that voice if necessary.
    fn prepare_voice_slot(&mut self, now: Instant, packet: &Packet, loudness: u8) -> Option<usize> {
        let slot = self.voices.slot(now, packet.stream, loudness, VOICE_SLOTS)?;
        let numbering = &mut self.voice_slots[slot];
        if !numbering.continues(packet) {
            numbering.switch(now, packet);
        }
        Some(slot)
    }

    /// Finds the slot for a video packet. A slot switches to a new stream only at a keyframe.
    fn prepare_video_slot(&mut self, now: Instant, packet: &Packet) -> Option<usize> {
        let stream = Some(packet.stream);
        let slot = self
            .video_slots
            .iter()
            .position(|(numbering, chosen)| *chosen == stream || numbering.stream() == stream)?;
        let (numbering, _) = &mut self.video_slots[slot];

        if !numbering.continues(packet) {
            if !packet.starts_keyframe() {
                if numbering.stream() == stream {
                    numbering.clear();
                }
                return None;
            }
            numbering.switch(now, packet);
        }

        let is_screen = packet.stream.track() == Track::Screen;
        numbering.thin(packet, is_screen && self.pace.throttle() > Throttle::None);
        Some(slot)
    }

    /// Sends a packet if it has a slot, and returns whether it was sent. `loudness` is the recent
    /// peak of the packet's voice.
    pub(crate) fn forward(&mut self, now: Instant, packet: &Packet, loudness: u8) -> bool {
        let is_voice = packet.stream.track() == Track::Voice;
        // `section` counts only the sections in which the browser receives.
        let (section, numbering) = if is_voice {
            let Some(slot) = self.prepare_voice_slot(now, packet, loudness) else { return false };
            (slot, &mut self.voice_slots[slot])
        } else {
            let Some(slot) = self.prepare_video_slot(now, packet) else { return false };
            let (numbering, _) = &mut self.video_slots[slot];
            (VOICE_SLOTS + slot, numbering)
        };

        let Some((sequence, time)) = numbering.number(now, packet) else { return false };
        if !self.is_connected {
            return false;
        }

        let (payload_type, payload) = match self.red {
            _ if !is_voice => (self.vp8, packet.payload.clone()),
            Some(red) => {
                (red, self.redundancy[section].wrap(self.opus, sequence, time, &packet.payload))
            }
            None => (self.opus, packet.payload.clone()),
        };
        let write = RtpWrite::new(payload_type, sequence.into(), time, now, payload);
        let level = ExtensionValues {
            audio_level: Some(packet.loudness.cast_signed() - 127),
            voice_activity: Some(true),
            ..ExtensionValues::default()
        };

        let write = if is_voice {
            write.ext_vals(level).csrc(&[packet.stream.speaker()])
        } else {
            write.nackable(true)
        };
        self.deadline = now;
        self.guard(|browser| {
            let mut api = browser.rtc.direct_api();
            let stream = api.stream_tx_by_mid(browser.sections[SENT_TRACKS.len() + section], None);
            Ok(stream.map(|stream| stream.write_rtp(write.marker(packet.marker))).is_some())
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kit::Participant;

    fn accept(offer: &str) -> Result<(Browser, String), CallEnd> {
        let address = vec![([127, 0, 0, 1], 9).into()];
        Browser::accept(Instant::now(), &Addresses { udp: address.clone(), tcp: address }, offer)
    }

    #[test]
    fn panic_ends_only_its_connection() {
        let (_, offer) = Participant::new(1).unwrap();
        let [mut broken, other] = [(); 2].map(|()| accept(&offer).unwrap().0);
        broken.guard::<()>(|_| panic!("an invariant"));
        assert_eq!([broken.has_failed, other.has_failed], [true, false]);
    }

    #[test]
    fn damaged_offer_is_refused() {
        let (_, offer) = Participant::new(1).unwrap();
        for damaged in [
            "",
            &offer[..offer.len() / 2],
            &offer.replace("a=fingerprint", "a=other"),
            &"a=mid:0\r\n".repeat(SECTIONS),
        ] {
            assert_eq!(accept(damaged).err(), Some(CallEnd::BadOffer));
        }
    }
}
