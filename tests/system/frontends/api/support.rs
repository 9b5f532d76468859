//! A client of the API that sends exactly what it is given.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};

use chatty_tests::{LONG, TestCluster, TestUser, eventually};
use serde_json::{Value, json};

/// The messages of a page.
pub fn messages(page: &Value) -> Vec<Value> {
    page["messages"].as_array().unwrap().clone()
}

#[derive(Clone)]
pub struct Api<'a> {
    cluster: &'a TestCluster,
    host: String,
    /// The first one has the token.
    pub headers: Vec<String>,
}

impl<'a> Api<'a> {
    /// Creates a token for a user, and uses it with `s1`.
    #[track_caller]
    pub fn of(cluster: &'a TestCluster, user: &TestUser) -> Self {
        let created = &user.ok(&["token", "create", "test"])[0];
        let header = format!("Authorization: Bearer {}", created["token"].as_str().unwrap());
        Self { cluster, host: String::new(), headers: vec![header] }.on("s1")
    }

    pub fn on(&self, server: &str) -> Self {
        Self { host: self.cluster.web_address(server).replace("http://", ""), ..self.clone() }
    }

    /// With one more header.
    pub fn with(&self, header: &str) -> Self {
        let mut api = self.clone();
        api.headers.push(header.to_owned());
        api
    }

    /// Sends a request. `request` is a method and a path after `/api/v1`.
    #[track_caller]
    pub fn start(&self, request: &str, body: &[u8]) -> Connection {
        let (method, path) = request.split_once(' ').unwrap();
        let has = |name| self.headers.iter().any(|header| header.starts_with(name));
        // With HTTP/1.0, a response is not chunked.
        let version = if has("Transfer-Encoding:") { "1.1\r\nConnection: close" } else { "1.0" };
        let mut head = format!("{method} /api/v1{path} HTTP/{version}\r\n");
        if !has("Host:") {
            head += &format!("Host: {}\r\n", self.host);
        }
        if !has("Content-Length:") && !has("Transfer-Encoding:") {
            head += &format!("Content-Length: {}\r\n", body.len());
        }
        head.extend(self.headers.iter().flat_map(|header| [header.as_str(), "\r\n"]));
        let mut stream = TcpStream::connect(&self.host).unwrap();
        stream.set_read_timeout(Some(LONG)).unwrap();
        stream.write_all(&[head.as_bytes(), b"\r\n", body].concat()).unwrap();
        Connection(BufReader::new(stream))
    }

    #[track_caller]
    pub fn request(&self, request: &str, body: &[u8]) -> Response {
        self.start(request, body).finish()
    }

    #[track_caller]
    pub fn call(&self, request: &str) -> Response {
        self.request(request, b"")
    }

    #[track_caller]
    pub fn ok(&self, request: &str) -> Value {
        self.call(request).ok()
    }

    #[track_caller]
    pub fn json(&self, request: &str, body: &Value) -> Response {
        self.with("Content-Type: application/json").request(request, body.to_string().as_bytes())
    }

    #[track_caller]
    pub fn send(&self, room: &str, text: &str) -> Value {
        self.json(&format!("POST /rooms/{room}/messages"), &json!({"text": text})).ok()
    }

    /// Waits until the index finds this many messages.
    #[track_caller]
    pub fn wait_for_search(&self, query: &str, count: usize) -> Vec<Value> {
        eventually("the search results", LONG, || {
            let found = messages(&self.ok(&format!("GET /search?{query}")));
            if found.len() == count { Ok(found) } else { Err(format!("{found:?}")) }
        })
    }

    /// Opens an event stream.
    #[track_caller]
    pub fn events(&self, last_id: Option<&str>) -> Events {
        self.events_with("", last_id)
    }

    #[track_caller]
    pub fn events_with(&self, query: &str, last_id: Option<&str>) -> Events {
        let api = last_id.map_or(self.clone(), |id| self.with(&format!("Last-Event-ID: {id}")));
        let mut connection = api.start(&format!("GET /events{query}"), b"");
        let head = connection.head();
        assert_eq!((head.status, head.header("content-type")), (200, Some("text/event-stream")));
        let mut events = Events { connection, last_id: String::new(), first: None };
        events.first = events.block().filter(|(name, _)| !name.is_empty());
        events
    }
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    /// The lines up to an empty one, or `None` if the connection ends first.
    fn lines(&mut self) -> Option<Vec<String>> {
        let mut lines = Vec::new();
        for line in (&mut self.0).lines() {
            match line.unwrap() {
                line if line.is_empty() => return Some(lines),
                line => lines.push(line),
            }
        }
        None
    }

    #[track_caller]
    fn head(&mut self) -> Response {
        let headers = self.lines().expect("a response");
        let status = headers[0].split(' ').nth(1).unwrap().parse().unwrap();
        Response { status, headers, body: Vec::new() }
    }

    #[track_caller]
    pub fn finish(mut self) -> Response {
        let mut response = self.head();
        let len = response.header("content-length").map_or(0, |len| len.parse().unwrap());
        response.body.resize(len, 0);
        self.0.read_exact(&mut response.body).unwrap();
        response
    }

    /// Stops sending, and reads the response.
    #[track_caller]
    pub fn hang_up(self) -> Response {
        self.0.get_ref().shutdown(Shutdown::Write).unwrap();
        self.finish()
    }
}

pub struct Response {
    pub status: u16,
    headers: Vec<String>,
    pub body: Vec<u8>,
}

impl Response {
    pub fn header(&self, name: &str) -> Option<&str> {
        self.headers.iter().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    pub fn text(&self) -> String {
        format!("{} {}", self.status, String::from_utf8_lossy(&self.body))
    }

    /// The JSON of a success, or null if it has no content.
    #[track_caller]
    pub fn ok(&self) -> Value {
        assert!(matches!(self.status, 200 | 204), "{}", self.text());
        if self.status == 204 { Value::Null } else { serde_json::from_slice(&self.body).unwrap() }
    }

    /// Its status and its error's code, such as `403 forbidden`.
    #[track_caller]
    pub fn refusal(&self) -> String {
        let error: Value = serde_json::from_slice(&self.body).unwrap_or_default();
        assert!(error["reason"].as_str().is_some_and(|it| !it.is_empty()), "{}", self.text());
        format!("{} {}", self.status, error["code"].as_str().unwrap())
    }
}

pub struct Events {
    connection: Connection,
    pub last_id: String,
    first: Option<(String, Value)>,
}

impl Events {
    /// The next event, or a keep-alive, which has no name.
    fn block(&mut self) -> Option<(String, Value)> {
        let lines = self.connection.lines()?;
        let field = |name| lines.iter().find_map(|line| line.strip_prefix(name));
        self.last_id = field("id: ").unwrap().to_owned();
        let data = field("data: ").map(|data| serde_json::from_str(data).unwrap());
        Some((field("event: ").unwrap_or_default().to_owned(), data.unwrap_or_default()))
    }

    /// The data of the next event, which must have this name.
    #[track_caller]
    pub fn expect(&mut self, name: &str) -> Value {
        let (found, data) = self.next().expect("an event");
        assert_eq!(found, name, "{data}");
        data
    }
}

impl Iterator for Events {
    type Item = (String, Value);

    fn next(&mut self) -> Option<Self::Item> {
        // Keep-alives would otherwise prevent the read timeout.
        for _ in 0..4 {
            let event = self.first.take().or_else(|| self.block())?;
            if !event.0.is_empty() {
                return Some(event);
            }
        }
        panic!("the stream has only keep-alives");
    }
}
