//! The two plain-text client protocols: IRC and core NATS.

use anyhow::{Context, Result, bail};
use bytes::{Buf, BytesMut};
use memchr::memchr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};

#[derive(Clone, Copy, PartialEq, Debug, clap::ValueEnum)]
pub enum Protocol {
    Irc,
    Nats,
    #[cfg(feature = "jetstream")]
    Jetstream,
}

/// Something that the server sent, as far as the generator cares.
enum Received<'a> {
    Payload(&'a [u8]),
    Ping(&'a [u8]),
    /// IRC: a numeric reply; NATS: 0 for PONG.
    Numeric(u32),
    Error(&'a [u8]),
    Other,
}

/// Cuts the first complete item off `buf`: its meaning and its length.
fn next(protocol: Protocol, buf: &[u8]) -> Option<(Received<'_>, usize)> {
    let eol = memchr(b'\n', buf)?;
    let line = buf[..eol].strip_suffix(b"\r").unwrap_or(&buf[..eol]);
    if protocol == Protocol::Irc {
        return Some((irc_line(line), eol + 1));
    }
    if line.starts_with(b"MSG ") {
        let len = line.rsplit(|c| *c == b' ').next()?;
        let len: usize = std::str::from_utf8(len).ok()?.parse().ok()?;
        let end = eol + 1 + len;
        if buf.len() < end + 2 {
            return None;
        }
        return Some((Received::Payload(&buf[eol + 1..end]), end + 2));
    }
    let received = match line {
        b"PING" => Received::Ping(b""),
        b"PONG" => Received::Numeric(0),
        l if l.starts_with(b"-ERR") => Received::Error(l),
        _ => Received::Other,
    };
    Some((received, eol + 1))
}

fn irc_line(line: &[u8]) -> Received<'_> {
    let mut line = line;
    if line.first() == Some(&b'@') {
        // message tags
        let Some(sp) = memchr(b' ', line) else { return Received::Other };
        line = &line[sp + 1..];
    }
    if line.first() == Some(&b':') {
        let Some(sp) = memchr(b' ', line) else { return Received::Other };
        line = &line[sp + 1..];
    }
    if let Some(rest) = line.strip_prefix(b"PRIVMSG ") {
        let Some(sp) = memchr(b' ', rest) else { return Received::Other };
        let text = &rest[sp + 1..];
        return Received::Payload(text.strip_prefix(b":").unwrap_or(text));
    }
    if let Some(token) = line.strip_prefix(b"PING ") {
        return Received::Ping(token);
    }
    if line.starts_with(b"ERROR") {
        return Received::Error(line);
    }
    match line {
        [a, b, c, b' ', ..] if [a, b, c].iter().all(|d| d.is_ascii_digit()) => {
            let n = |d: &u8| (d - b'0') as u32;
            Received::Numeric(n(a) * 100 + n(b) * 10 + n(c))
        }
        _ => Received::Other,
    }
}

/// Appends the bytes that put `payload` into room `room`.
pub fn encode(protocol: Protocol, room: usize, payload: &[u8], out: &mut Vec<u8>) {
    use std::io::Write;
    let _ = match protocol {
        Protocol::Irc => write!(out, "PRIVMSG #r{room} :"),
        _ => write!(out, "PUB chat.r{room} {}\r\n", payload.len()),
    };
    out.extend_from_slice(payload);
    out.extend_from_slice(b"\r\n");
}

pub struct Reader {
    protocol: Protocol,
    half: OwnedReadHalf,
    buf: BytesMut,
}

impl Reader {
    /// Waits for bytes, then hands every complete payload to `take`. The
    /// answer holds the bytes to send back (replies to pings).
    pub async fn read(&mut self, mut take: impl FnMut(&[u8])) -> Result<Vec<u8>> {
        if self.fill().await? == 0 {
            bail!("closed by the server");
        }
        let mut reply = Vec::new();
        while let Some((received, used)) = next(self.protocol, &self.buf) {
            match received {
                Received::Payload(p) => take(p),
                Received::Ping(token) => reply.extend(pong(self.protocol, token)),
                Received::Error(e) => bail!("{}", String::from_utf8_lossy(e)),
                _ => {}
            }
            self.buf.advance(used);
        }
        Ok(reply)
    }

    async fn fill(&mut self) -> Result<usize> {
        self.buf.reserve(8 << 10);
        Ok(self.half.read_buf(&mut self.buf).await?)
    }

    /// Reads until one of the numerics `want` comes; answers pings.
    async fn until(&mut self, w: &mut OwnedWriteHalf, want: &[u32]) -> Result<u32> {
        loop {
            while let Some((received, used)) = next(self.protocol, &self.buf) {
                let mut found = None;
                match received {
                    Received::Numeric(n) if want.contains(&n) => found = Some(n),
                    Received::Ping(token) => w.write_all(&pong(self.protocol, token)).await?,
                    Received::Error(e) => bail!("{}", String::from_utf8_lossy(e)),
                    _ => {}
                }
                self.buf.advance(used);
                if let Some(n) = found {
                    return Ok(n);
                }
            }
            if self.fill().await? == 0 {
                bail!("closed by the server");
            }
        }
    }
}

fn pong(protocol: Protocol, token: &[u8]) -> Vec<u8> {
    match protocol {
        Protocol::Irc => [b"PONG ", token, b"\r\n"].concat(),
        _ => b"PONG\r\n".to_vec(),
    }
}

/// Connects, registers and joins the room.
pub async fn dial(
    protocol: Protocol,
    addr: &str,
    nick: &str,
    room: usize,
) -> Result<(Reader, OwnedWriteHalf)> {
    let work = async {
        let tcp = TcpStream::connect(addr).await?;
        tcp.set_nodelay(true)?;
        let (half, mut w) = tcp.into_split();
        let mut r = Reader { protocol, half, buf: BytesMut::new() };
        if protocol == Protocol::Nats {
            let hello = "CONNECT {\"verbose\":false,\"pedantic\":false,\"echo\":false,\"lang\":\"load\",\"version\":\"0\"}";
            w.write_all(format!("{hello}\r\nSUB chat.r{room} 1\r\nPING\r\n").as_bytes()).await?;
            r.until(&mut w, &[0]).await?;
            return Ok((r, w));
        }
        let mut nick = nick.to_string();
        w.write_all(format!("NICK {nick}\r\nUSER load 0 * :load\r\n").as_bytes()).await?;
        // 376 and 422 end the greeting; 433 says that the nick is still in use.
        while r.until(&mut w, &[376, 422, 433]).await? == 433 {
            nick.push('_');
            w.write_all(format!("NICK {nick}\r\n").as_bytes()).await?;
        }
        w.write_all(format!("JOIN #r{room}\r\n").as_bytes()).await?;
        match r.until(&mut w, &[366, 403, 405, 437, 471, 473, 474, 475, 477]).await? {
            366 => Ok((r, w)),
            n => bail!("join refused with {n}"),
        }
    };
    tokio::time::timeout(Duration::from_secs(60), work)
        .await
        .map_err(|_| anyhow::anyhow!("no greeting within 60 s"))
        .and_then(|r| r)
        .with_context(|| format!("{nick} at {addr}"))
}
