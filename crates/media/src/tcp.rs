//! Carries a browser's media over TCP (RFC 6544), for networks that block UDP.
//!
//! The browser connects to the web app's port, whose listener recognizes the connection by its
//! first byte and passes it to [`Media::serve_tcp`]. The connection carries the same packets as UDP
//! would, each prefixed with its length in two bytes.

use std::net::SocketAddr;

use chatty_net::endpoint::canonical;
use chatty_net::media::Datagram;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::{Incoming, Input, Media};

/// The maximum number of packets that wait to be written to one connection. Further packets are
/// dropped.
const WAITING_MAX: usize = 256;
/// A connection that announces a longer packet than this is closed.
const PACKET_BYTES_MAX: u16 = 2000;

/// The queue through which the media thread sends packets on a connection. Dropping it closes the
/// connection.
pub(crate) type Writer = mpsc::Sender<Vec<u8>>;

impl Media {
    /// The first byte of a TCP connection that carries media. It is the high byte of the length of
    /// the first packet, which is short. Neither HTTP nor TLS starts with this byte.
    pub const TCP_FIRST_BYTE: u8 = 0;

    /// Passes packets between a browser's TCP connection and the media thread. Returns when the
    /// connection ends, or when the media thread finds that no call uses it.
    pub async fn serve_tcp(&self, mut stream: TcpStream, from: SocketAddr) {
        let from = canonical(from);
        let (writer, mut outgoing) = mpsc::channel(WAITING_MAX);
        self.send(Input::TcpOpened(from, writer));

        let (read_half, mut write_half) = stream.split();
        let mut read_half = BufReader::new(read_half);

        let read_packets = async {
            while let Ok(length) = read_half.read_u16().await
                && length <= PACKET_BYTES_MAX
            {
                let mut bytes = vec![0; length.into()];
                if read_half.read_exact(&mut bytes).await.is_ok() {
                    // Only UDP needs the local address `to`, as the source address of responses.
                    self.send_packet(Incoming::Tcp(Datagram { from, to: None, bytes }));
                }
            }
        };

        let write_packets = async {
            while let Some(packet) = outgoing.recv().await {
                let length_prefix = (packet.len() as u16).to_be_bytes();
                let framed = [&length_prefix[..], &packet[..]].concat();
                if write_half.write_all(&framed).await.is_err() {
                    break;
                }
            }
        };

        // The connection closes as soon as either direction ends.
        tokio::select! {
            () = read_packets => {}
            () = write_packets => {}
        }
    }
}
