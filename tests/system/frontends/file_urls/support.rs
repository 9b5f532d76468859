//! A user who transfers files the way the web app does, and an HTTP client that sends exactly what
//! it is given.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::PathBuf;

use chatty_client::driver::{Driver, Sockets};
use chatty_client::identity::IdentityFile;
use chatty_client::{Cluster, Level, MessageId, MessageRef, Target, Ticket};
use chatty_core::chat::features::timeline::files::{FileTickets, GetFileTickets};
use chatty_core::client::{ClientEvent, Config};
use chatty_core::types::file::{Attachment, PIECE_BYTES, PieceHashes, Thumbnail};
use chatty_core::types::message::Extras;
use chatty_net::Trust;
use chatty_tests::{LONG, TestCluster, TestUser, eventually};
use serde_json::Value;

/// Bytes in which no two pieces are alike.
pub fn content(len: usize) -> Vec<u8> {
    (0..len).map(|at| (at % 251) as u8).collect()
}

/// An account on one device.
pub struct User<'a> {
    cluster: &'a TestCluster,
    program: TestUser,
    identity: PathBuf,
}

impl<'a> User<'a> {
    pub fn new(cluster: &'a TestCluster, nick: &str, device: &str) -> Self {
        let identity = cluster.folder().join(format!("{nick}-{device}.account"));
        Self { cluster, program: cluster.person(nick).on("s1"), identity }
    }

    /// A new user who has joined a room.
    #[track_caller]
    pub fn in_room(cluster: &'a TestCluster, nick: &str, room: &str) -> Self {
        let user = Self::new(cluster, nick, "desk");
        user.ok(&["join", room]);
        user
    }

    /// Runs a `chatty` command.
    #[track_caller]
    pub fn ok(&self, arguments: &[&str]) -> Vec<Value> {
        self.program.ok(&[arguments, &["--identity", self.identity.to_str().unwrap()]].concat())
    }

    /// Starts a session, and runs it until `on_event` returns something.
    fn session<T>(&self, mut on_event: impl FnMut(&mut Driver, ClientEvent) -> Option<T>) -> T {
        let cluster = Cluster::load(&self.cluster.dir()).unwrap();
        let token = IdentityFile::new(self.identity.clone()).load().unwrap().unwrap().token();
        let config = Config { servers: cluster.servers, token, ..Config::default() };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let trust = Trust::pinned(cluster.authority).unwrap();
            let seed = chatty_client::chat::seed().unwrap();
            let mut driver = Driver::new(Sockets::Own, trust, config, seed);
            loop {
                let event = tokio::time::timeout(LONG, driver.next()).await.unwrap();
                let has_failed =
                    matches!(event, ClientEvent::Failed { .. } | ClientEvent::Ended(_));
                assert!(!has_failed, "{event:?}");
                if let Some(result) = on_event(&mut driver, event) {
                    return result;
                }
            }
        })
    }

    /// Sends the message of a file, but not its bytes.
    pub fn announce(&self, room: &str, file: &File) -> MessageId {
        let mut author = None;
        self.session(|driver, event| match event {
            ClientEvent::Attached(attached) if author.is_none() => {
                author = Some(attached.account);
                let text = file.attachment.text_with("");
                let message = (Target::Room(room.into()), text, Level::Replicated);
                let extras = Extras::new(None, Some(file.attachment.clone()));
                driver.with(|client, now| client.send_with(now, Ticket(1), message, extras));
                None
            }
            ClientEvent::Message(sent) if sent.level == Level::Replicated => {
                Some(MessageId { room: sent.room?, account: author?, mid: sent.mid })
            }
            _ => None,
        })
    }

    /// The path at which this user gets a message's file.
    pub fn path_of(&self, message: MessageId) -> String {
        let reference = MessageRef::new(message.account, message.mid);
        self.session(|driver, event| {
            if matches!(event, ClientEvent::Attached(_)) {
                driver.ask(Ticket(1), &GetFileTickets::new(message.room, vec![reference]));
            }
            let tickets = driver.take_told::<FileTickets>().pop()?;
            Some(format!("/files/{}", tickets.files[0].ticket))
        })
    }

    /// Uploads a file to `s1` until it is replicated. Returns its message and this user's path.
    #[track_caller]
    pub fn upload(&self, room: &str, file: &File) -> (MessageId, String) {
        let message = self.announce(room, file);
        let path = self.path_of(message);
        Http::to(self.cluster, "s1").finish_upload(&path, file);
        (message, path)
    }
}

/// A file to upload.
pub struct File {
    pub attachment: Attachment,
    pub bytes: Vec<u8>,
    pub thumbnail: Vec<u8>,
}

impl File {
    pub fn new(name: &str, bytes: impl Into<Vec<u8>>) -> Self {
        let bytes = bytes.into();
        let attachment =
            Attachment::new(name, bytes.len() as u64, &bytes, &PieceHashes::of(&bytes));
        Self { attachment, bytes, thumbnail: Vec::new() }
    }

    pub fn with_thumbnail(mut self, thumbnail: &[u8]) -> Self {
        self.attachment.thumbnail = Thumbnail::of(thumbnail);
        Self { thumbnail: thumbnail.to_vec(), ..self }
    }

    /// Makes its message claim this media type.
    pub fn claiming(mut self, media_type: &str) -> Self {
        self.attachment.media_type = media_type.to_owned();
        self
    }

    /// The part with this name.
    pub fn part(&self, name: &str) -> Vec<u8> {
        match name {
            "hashes" => PieceHashes::of(&self.bytes).as_bytes().to_vec(),
            "thumbnail" => self.thumbnail.clone(),
            index => {
                let piece = self.bytes.chunks(PIECE_BYTES).nth(index.parse().unwrap());
                piece.unwrap_or_default().to_vec()
            }
        }
    }
}

/// A server's HTTP listener.
pub struct Http {
    pub host: String,
}

impl Http {
    pub fn to(cluster: &TestCluster, server: &str) -> Self {
        Self { host: cluster.web_address(server).replace("http://", "") }
    }

    pub fn to_all(cluster: &TestCluster) -> Vec<Self> {
        cluster.names().iter().map(|server| Self::to(cluster, server)).collect()
    }

    /// Sends a request, and returns after the response's head. `request` is a method and a path.
    #[track_caller]
    pub fn start(&self, request: &str, headers: &[&str], body: &[u8]) -> Response {
        let mut head = format!("{request} HTTP/1.1\r\nConnection: close\r\n");
        if !headers.iter().any(|header| header.starts_with("Host:")) {
            head += &format!("Host: {}\r\n", self.host);
        }
        head.extend(headers.iter().flat_map(|header| [header, "\r\n"]));
        let mut stream = TcpStream::connect(&self.host).unwrap();
        stream.set_read_timeout(Some(LONG)).unwrap();
        stream.write_all(&[head.as_bytes(), b"\r\n", body].concat()).unwrap();
        let mut rest = BufReader::new(stream);
        let mut lines = (&mut rest).lines().map(Result::unwrap).take_while(|line| !line.is_empty());
        let status = lines.next().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
        let headers = lines.collect();
        Response { status, headers, body: Vec::new(), rest }
    }

    #[track_caller]
    pub fn request(&self, request: &str, headers: &[&str], body: &[u8]) -> Response {
        self.start(request, headers, body).finish()
    }

    #[track_caller]
    pub fn get(&self, path: &str, headers: &[&str]) -> Response {
        self.request(&format!("GET {path}"), headers, b"")
    }

    #[track_caller]
    pub fn put(&self, path: &str, part: &str, bytes: &[u8]) -> Response {
        let length = format!("Content-Length: {}", bytes.len());
        self.request(&format!("PUT {path}/{part}"), &[&length], bytes)
    }

    /// Waits until a file's status fits, and returns it.
    #[track_caller]
    pub fn wait_for_status(&self, path: &str, fits: impl Fn(&Value) -> bool) -> Value {
        eventually("the file's status", LONG, || {
            let response = self.get(&format!("{path}/status?wait"), &[]);
            let status = response.json();
            if response.status == 200 && fits(&status) {
                Ok(status)
            } else {
                Err(status.to_string())
            }
        })
    }

    /// Sends the parts that this server lacks, and waits until the file is replicated.
    #[track_caller]
    pub fn finish_upload(&self, path: &str, file: &File) {
        for part in self.wait_for_status(path, |_| true)["missing"].as_array().unwrap() {
            let part = part.as_str().unwrap();
            let response = self.put(path, part, &file.part(part));
            assert_eq!(response.status, 204, "{part}: {}", response.json());
        }
        self.wait_for_status(path, |status| status["state"] == "replicated");
    }
}

/// An HTTP response.
pub struct Response {
    pub status: u16,
    pub headers: Vec<String>,
    pub body: Vec<u8>,
    rest: BufReader<TcpStream>,
}

impl Response {
    /// Reads the body, as far as the server sends it.
    pub fn finish(mut self) -> Self {
        self.rest.read_to_end(&mut self.body).unwrap();
        self
    }

    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    #[track_caller]
    pub fn json(&self) -> Value {
        serde_json::from_slice(&self.body).expect("JSON")
    }

    /// Its status and its refusal's code, such as `403 forbidden`.
    #[track_caller]
    pub fn refusal(&self) -> String {
        assert!(self.status >= 400, "not refused: {}", self.status);
        let body = self.json();
        assert!(body["reason"].as_str().is_some_and(|reason| !reason.is_empty()), "{body}");
        format!("{} {}", self.status, body["code"].as_str().unwrap())
    }

    /// Checks the headers that keep a file from running as a page.
    #[track_caller]
    pub fn assert_sandboxed(&self) {
        let names = ["content-security-policy", "x-content-type-options", "referrer-policy"];
        let expected = ["sandbox; default-src 'none'", "nosniff", "no-referrer"];
        assert_eq!(names.map(|name| self.header(name)), expected.map(Some));
    }
}
