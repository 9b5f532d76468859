//! An IRC client as simple as most: it resends nothing, and shows every line that it receives.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};

use chatty_tests::{IrcLine, LONG, TestCluster, until};

use crate::rounds::half_dead::ledger::View;
use crate::rounds::half_dead::traffic::Client;

const PASSWORD: &str = "correct horse";
/// The reply that ends a channel's list of names, and so a join.
const END_OF_NAMES: &str = "366";

pub struct IrcUser {
    nick: String,
    /// The servers, starting with the one to connect to next.
    servers: Vec<SocketAddr>,
    connection: Option<Connection>,
    /// What the user has typed while the client was not in the room.
    unsent: Vec<String>,
    received: Vec<String>,
}

struct Connection {
    stream: TcpStream,
    /// The start of a line whose end has not arrived.
    partial: String,
    is_in_room: bool,
}

impl Connection {
    /// A failure is ignored, because the next read reports it.
    fn write(&mut self, line: &str) {
        let _ = self.stream.write_all(format!("{line}\r\n").as_bytes());
    }

    /// The lines that have arrived, or `None` once the connection has ended and all are read.
    fn read(&mut self) -> Option<Vec<IrcLine>> {
        let mut bytes = vec![0; 1 << 16];
        match self.stream.read(&mut bytes) {
            Ok(count @ 1..) => self.partial += &String::from_utf8_lossy(&bytes[..count]),
            Err(error) if error.kind() == ErrorKind::WouldBlock => {}
            Ok(0) | Err(_) => return None,
        }

        let end = self.partial.rfind('\n').map_or(0, |newline| newline + 1);
        let whole: String = self.partial.drain(..end).collect();
        Some(whole.lines().map(IrcLine::parse).collect())
    }
}

impl IrcUser {
    pub fn start(cluster: &TestCluster, nick: &str) -> Result<Self, String> {
        // Only an account gets the messages that it has missed.
        let account = cluster.user(nick);
        let registered = account.run_with_input(&["register"], PASSWORD.as_bytes());
        if !registered.status.success() {
            return Err(format!("{nick} cannot register: {registered:?}"));
        }
        account.ok(&["join", nick]);

        let servers = cluster.names().iter().map(|name| cluster.irc_address(name)).collect();
        let mut user = Self {
            nick: nick.into(),
            servers,
            connection: None,
            unsent: Vec::new(),
            received: Vec::new(),
        };
        until(&format!("{nick} is in their room"), LONG, || {
            user.poll()?;
            let is_in_room = user.connection.as_ref().is_some_and(|open| open.is_in_room);
            if is_in_room { Ok(()) } else { Err("they are not".into()) }
        })?;
        Ok(user)
    }

    fn connect(&mut self) -> Result<Connection, String> {
        let address = self.servers[0];
        self.servers.rotate_left(1);

        let failed = |error: std::io::Error| format!("IRC at {address}: {error}");
        let stream = TcpStream::connect(address).map_err(failed)?;
        stream.set_nodelay(true).map_err(failed)?;
        stream.set_nonblocking(true).map_err(failed)?;

        let nick = &self.nick;
        let mut connection = Connection { stream, partial: String::new(), is_in_room: false };
        connection.write(&format!("PASS :{nick}:{PASSWORD}"));
        connection.write(&format!("NICK {nick}"));
        connection.write(&format!("USER {nick} 0 * :{nick}"));
        Ok(connection)
    }

    fn poll(&mut self) -> Result<(), String> {
        let mut connection = match self.connection.take() {
            Some(connection) => connection,
            None => self.connect()?,
        };
        let Some(lines) = connection.read() else { return Ok(()) };

        for line in lines {
            match line.command.as_str() {
                "PING" => connection.write(&format!("PONG :{}", line.text())),
                "PRIVMSG" => self.received.push(line.text().into()),
                END_OF_NAMES => connection.is_in_room = true,
                "ERROR" => return Ok(()),
                _ => {}
            }
        }

        if connection.is_in_room {
            for text in self.unsent.drain(..) {
                connection.write(&format!("PRIVMSG #{} :{text}", self.nick));
            }
        }
        self.connection = Some(connection);
        Ok(())
    }
}

impl Client for IrcUser {
    fn send(&mut self, _room: &str, text: &str) -> Result<(), String> {
        self.unsent.push(text.into());
        self.poll()
    }

    fn look(&mut self) -> Result<View, String> {
        self.poll()?;
        Ok(View { messages: self.received.clone(), ..View::default() })
    }
}
