//! A participant without a browser, who sends numbered packets as a voice and counts those of others.

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, UdpSocket};
use std::time::{Duration, Instant};

use chatty_protocol::types::call::VOICE_SLOTS;
use str0m::change::{SdpAnswer, SdpPendingOffer};
use str0m::format::Codec;
use str0m::media::{Direction, MediaKind, Mid};
use str0m::net::{Protocol, Receive};
use str0m::rtp::{ExtensionValues, RtpWrite};
use str0m::{Candidate, Event, Input, Output, Rtc};

use crate::browser::{SECTIONS, SENT_TRACKS, config, payload_type};

const PACKET_TIME: Duration = Duration::from_millis(20);
/// As much as Opus needs at 32 kbit/s.
const PAYLOAD_BYTES: usize = 80;

/// What has arrived of one voice.
#[derive(Clone, Copy, Debug)]
pub struct Heard {
    /// The number of packets.
    pub packets: u32,
    /// The sender's numbers of the first and the last of them.
    pub span: (u32, u32),
    /// When the last arrived.
    pub at: Instant,
    /// The longest time between two.
    pub longest_gap: Duration,
}

/// See the module's documentation.
pub struct Participant {
    rtc: Rtc,
    socket: UdpSocket,
    pending: Option<SdpPendingOffer>,
    microphone: Mid,
    name: u8,
    sent: u32,
    send_at: Option<Instant>,
    /// The level of its voice in decibels, up to 0.
    pub level: i8,
    /// By the name of each sender.
    pub heard: BTreeMap<u8, Heard>,
}

impl Participant {
    /// Creates one on loopback, and returns it with its offer.
    ///
    /// # Errors
    /// There is no free port.
    pub fn new(name: u8) -> io::Result<(Self, String)> {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        socket.set_nonblocking(true)?;
        let mut rtc = config(false).build(Instant::now());
        rtc.add_local_candidate(
            Candidate::host(socket.local_addr()?, Protocol::Udp).map_err(io::Error::other)?,
        );
        let mut change = rtc.sdp_api();
        let microphone = change.add_media(MediaKind::Audio, Direction::SendOnly, None, None, None);

        for at in 1..SECTIONS {
            let is_voice = (SENT_TRACKS.len()..SENT_TRACKS.len() + VOICE_SLOTS).contains(&at);
            let direction =
                if at < SENT_TRACKS.len() { Direction::SendOnly } else { Direction::RecvOnly };
            change.add_media(
                if is_voice { MediaKind::Audio } else { MediaKind::Video },
                direction,
                None,
                None,
                None,
            );
        }

        let (offer, pending) = change.apply().ok_or(io::ErrorKind::InvalidData)?;
        let pending = Some(pending);
        let heard = BTreeMap::new();
        Ok((
            Self {
                rtc,
                socket,
                pending,
                microphone,
                name,
                sent: 0,
                send_at: None,
                level: -20,
                heard,
            },
            offer.to_sdp_string(),
        ))
    }

    /// Applies the server's answer.
    ///
    /// # Errors
    /// It is not valid.
    pub fn accept(&mut self, answer: &str) -> io::Result<()> {
        let answer = SdpAnswer::from_sdp_string(answer).map_err(io::Error::other)?;
        let pending = self.pending.take().ok_or(io::ErrorKind::AlreadyExists)?;
        self.rtc.sdp_api().accept_answer(pending, answer).map_err(io::Error::other)
    }

    /// Its socket, for sending what no browser would.
    pub const fn socket(&self) -> &UdpSocket {
        &self.socket
    }

    /// Sends and receives what is due. Call it every few milliseconds.
    ///
    /// # Errors
    /// The connection has failed.
    pub fn poll(&mut self) -> io::Result<()> {
        let now = Instant::now();
        let mut buffer = [0; 2000];
        while let Ok((length, from)) = self.socket.recv_from(&mut buffer) {
            if let Ok(packet) =
                Receive::new(Protocol::Udp, from, self.socket.local_addr()?, &buffer[..length])
            {
                self.handle(now, Input::Receive(now, packet))?;
            }
        }

        while let Some(at) = self.send_at.filter(|at| *at <= now) {
            self.sent += 1;
            self.send_at = Some(at + PACKET_TIME);
            let payload = [&self.sent.to_be_bytes()[..], &[self.name; PAYLOAD_BYTES - 4]].concat();
            let opus = payload_type(&self.rtc, Codec::Opus).ok_or(io::ErrorKind::Unsupported)?;
            let level = ExtensionValues {
                audio_level: Some(self.level),
                voice_activity: Some(true),
                ..Default::default()
            };

            let write =
                RtpWrite::new(opus, u64::from(self.sent).into(), self.sent * 960, at, payload)
                    .ext_vals(level);
            self.rtc
                .direct_api()
                .stream_tx_by_mid(self.microphone, None)
                .ok_or(io::ErrorKind::NotFound)?
                .write_rtp(write);
            self.handle(now, Input::Timeout(now))?;
        }

        if self.send_at.is_none() {
            self.handle(now, Input::Timeout(now))?;
        }
        Ok(())
    }

    fn handle(&mut self, now: Instant, input: Input<'_>) -> io::Result<()> {
        self.rtc.handle_input(input).map_err(io::Error::other)?;
        loop {
            match self.rtc.poll_output().map_err(io::Error::other)? {
                Output::Timeout(_) => return Ok(()),
                Output::Transmit(transmit) => {
                    _ = self.socket.send_to(&transmit.contents, transmit.destination)
                }
                Output::Event(Event::Connected) => self.send_at = Some(now),
                Output::Event(Event::RtpPacket(packet)) => {
                    let Some((number, [name, ..])) = packet.payload.split_first_chunk() else {
                        continue;
                    };

                    let number = u32::from_be_bytes(*number);
                    let first = Heard {
                        packets: 0,
                        span: (number, number),
                        at: now,
                        longest_gap: Duration::ZERO,
                    };
                    let heard = self.heard.entry(*name).or_insert(first);
                    heard.packets += 1;
                    heard.span.1 = heard.span.1.max(number);
                    heard.longest_gap = heard.longest_gap.max(now - heard.at);
                    heard.at = now;
                }
                Output::Event(_) => {}
            }
        }
    }
}
