//! A user who transfers files the way the web app does.

use std::path::PathBuf;

use chatty_client::driver::{Driver, Sockets};
use chatty_client::identity::IdentityFile;
use chatty_client::{Cluster, Level, MessageId, MessageRef, Target, Ticket};
use chatty_core::chat::features::Feature;
use chatty_core::chat::features::moderation::reports::{ListReports, ReportDetails};
use chatty_core::chat::features::timeline::files::{FileTickets, GetFileTickets};
use chatty_core::client::{ClientEvent, Config};
use chatty_core::types::file::{Attachment, PIECE_BYTES, PieceHashes, Thumbnail};
use chatty_core::types::message::Extras;
use chatty_net::Trust;
use chatty_tests::{HttpConnection, HttpResponse, LONG, TestCluster, TestUser, eventually};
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
        Self { cluster, program: cluster.user(nick).on("s1"), identity }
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

    /// Makes a request for which there is no command.
    pub fn request(&self, request: &impl Feature) {
        self.session(|driver, event| {
            if matches!(event, ClientEvent::Attached(_)) {
                driver.ask(Ticket(1), request);
            }
            matches!(event, ClientEvent::Answered { .. }).then_some(())
        });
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

    /// The path at which this user gets the file that a report in their queue keeps, if one does.
    pub fn reported_path(&self) -> Option<String> {
        let details = self.session(|driver, event| {
            if matches!(event, ClientEvent::Attached(_)) {
                driver.ask(Ticket(1), &ListReports::default());
            }
            let is_answered = matches!(event, ClientEvent::Answered { .. });
            is_answered.then(|| driver.take_told::<ReportDetails>())
        });
        let (_, ticket) = details.into_iter().find_map(|details| details.file)?;
        Some(format!("/files/{ticket}"))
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

    /// Sends a request. `request` is a method and a path.
    #[track_caller]
    pub fn start(&self, request: &str, headers: &[&str], body: &[u8]) -> HttpConnection {
        let (method, path) = request.split_once(' ').unwrap();
        HttpConnection::send(method, &format!("http://{}{path}", self.host), headers, body)
    }

    #[track_caller]
    pub fn request(&self, request: &str, headers: &[&str], body: &[u8]) -> HttpResponse {
        self.start(request, headers, body).finish()
    }

    #[track_caller]
    pub fn get(&self, path: &str, headers: &[&str]) -> HttpResponse {
        self.request(&format!("GET {path}"), headers, b"")
    }

    #[track_caller]
    pub fn put(&self, path: &str, part: &str, bytes: &[u8]) -> HttpResponse {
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

/// Checks the headers that keep a file from running as a page.
#[track_caller]
pub fn assert_sandboxed(response: &HttpResponse) {
    let names = ["content-security-policy", "x-content-type-options", "referrer-policy"];
    let expected = ["sandbox; default-src 'none'", "nosniff", "no-referrer"];
    assert_eq!(names.map(|name| response.header(name)), expected.map(Some));
}
