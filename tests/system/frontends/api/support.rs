//! A client of the API that sends exactly what it is given.

use chatty_tests::{HttpConnection, HttpResponse, LONG, TestCluster, TestUser, eventually};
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
        if cluster.names().len() > 1 {
            // The command skips a server that is slow to answer, as any can be on a busy machine.
            cluster.wait_converged();
        }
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
    pub fn start(&self, request: &str, body: &[u8]) -> HttpConnection {
        let (method, path) = request.split_once(' ').unwrap();
        let length = format!("Content-Length: {}", body.len());
        let mut headers: Vec<&str> = self.headers.iter().map(String::as_str).collect();
        let has = |name| self.headers.iter().any(|header| header.starts_with(name));
        if !has("Content-Length:") && !has("Transfer-Encoding:") {
            headers.push(&length);
        }
        HttpConnection::send(method, &format!("http://{}/api/v1{path}", self.host), &headers, body)
    }

    #[track_caller]
    pub fn request(&self, request: &str, body: &[u8]) -> HttpResponse {
        self.start(request, body).finish()
    }

    #[track_caller]
    pub fn call(&self, request: &str) -> HttpResponse {
        self.request(request, b"")
    }

    #[track_caller]
    pub fn ok(&self, request: &str) -> Value {
        self.call(request).ok()
    }

    #[track_caller]
    pub fn json(&self, request: &str, body: &Value) -> HttpResponse {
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
        let head = connection.read_head().unwrap();
        assert_eq!(
            (head.status, head.header("content-type")),
            (200, Some("text/event-stream; charset=utf-8"))
        );
        let mut events = Events { connection, last_id: String::new(), first: None };
        events.first = events.block().filter(|(name, _)| !name.is_empty());
        events
    }
}

pub struct Events {
    connection: HttpConnection,
    pub last_id: String,
    first: Option<(String, Value)>,
}

impl Events {
    /// The next event, or a keep-alive, which has no name.
    fn block(&mut self) -> Option<(String, Value)> {
        let lines = self.connection.read_block().unwrap()?;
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
