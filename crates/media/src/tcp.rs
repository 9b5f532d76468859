//! ICE over TCP (RFC 6544), for networks that block UDP. Each packet follows its length.

use std::net::SocketAddr;

use chatty_net::endpoint::canonical;
use chatty_net::media::Datagram;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::{Incoming, Input, Media};

/// The most packets that wait to be written. Further ones are dropped.
const WAITING_MAX: usize = 256;
const PACKET_BYTES_MAX: u16 = 2000;

pub(crate) type Writer = mpsc::Sender<Vec<u8>>;

impl Media {
    /// The first byte of such a connection, which starts neither HTTP nor TLS.
    pub const TCP_FIRST_BYTE: u8 = 0;

    /// Serves a connection until it closes, or no call uses it.
    pub async fn serve_tcp(&self, mut stream: TcpStream, from: SocketAddr) {
        let from = canonical(from);
        let (writer, mut packets) = mpsc::channel(WAITING_MAX);
        self.send(Input::TcpOpened(from, writer));

        let (reader, mut writer) = stream.split();
        let mut reader = BufReader::new(reader);
        let read = async {
            while let Ok(length @ ..=PACKET_BYTES_MAX) = reader.read_u16().await {
                let mut bytes = vec![0; length.into()];
                if reader.read_exact(&mut bytes).await.is_ok() {
                    self.offer(Incoming::Tcp(Datagram { from, to: None, bytes }));
                }
            }
        };

        let write = async {
            while let Some(packet) = packets.recv().await
                && writer
                    .write_all(&[&(packet.len() as u16).to_be_bytes()[..], &packet].concat())
                    .await
                    .is_ok()
            {}
        };
        tokio::select! {
            () = read => {}
            () = write => {}
        }
    }
}
