//! A Matrix user, who long-polls `/sync` and retries sends with the same transaction ID.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use reqwest::Method;
use serde_json::{Value, json};

use crate::Args;
use crate::ledger::{MessageId, Outbox, User, id_of, text_of};

const PASSWORD: &str = "benchmark";
const RETRY_DELAY: Duration = Duration::from_millis(100);

struct Session {
    http: reqwest::Client,
    base: String,
    token: Option<String>,
    retries: bool,
}

fn string(response: &Value, key: &str) -> Result<String> {
    Ok(response[key].as_str().with_context(|| format!("no {key} in {response}"))?.to_owned())
}

fn messages_in(events: &Value) -> impl Iterator<Item = MessageId> {
    events.as_array().into_iter().flatten().filter_map(|it| id_of(it["content"]["body"].as_str()?))
}

impl Session {
    /// Registers or logs in, depending on `path`.
    async fn open(args: &Args, user: &User, path: &str, body: Value) -> Result<Self> {
        let mut session = Self {
            http: reqwest::Client::builder().no_proxy().build()?,
            base: format!("http://{}/_matrix/client/v3", args.servers[user.server]),
            token: None,
            retries: args.expects_faults(),
        };
        let response = session.call(Method::POST, path, Some(body)).await?;
        session.token = Some(string(&response, "access_token")?);
        Ok(session)
    }

    async fn call(&self, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
        loop {
            let mut request = self.http.request(method.clone(), format!("{}/{path}", self.base));
            if let Some(token) = &self.token {
                request = request.bearer_auth(token);
            }
            if let Some(body) = &body {
                request = request.json(body);
            }
            match async { request.send().await?.json::<Value>().await }.await {
                Err(_) if self.retries => tokio::time::sleep(RETRY_DELAY).await,
                Err(error) => return Err(error.into()),
                Ok(response) => {
                    ensure!(response["errcode"].is_null(), "{path}: {response}");
                    return Ok(response);
                }
            }
        }
    }

    /// Returns the room's ID.
    async fn join(&self, user: &User) -> Result<String> {
        let path = format!("join/%23{}:localhost", user.room);
        string(&self.call(Method::POST, &path, Some(json!({}))).await?, "room_id")
    }

    async fn send(&self, user: &User, room: &str, id: MessageId) -> Result<()> {
        let body = json!({"msgtype": "m.text", "body": text_of(id)});
        self.call(Method::PUT, &format!("rooms/{room}/send/m.room.message/{id}"), Some(body))
            .await?;
        user.on_acknowledged(id);
        Ok(())
    }

    async fn receive(&self, user: &User, room: &str) -> Result<()> {
        // It asks for all messages rather than the last ten. An inline filter would be validated
        // with every request.
        let filter = json!({"room": {"timeline": {"limit": 1000}}});
        let path = format!("user/@{}:localhost/filter", user.name);
        let filter = string(&self.call(Method::POST, &path, Some(filter)).await?, "filter_id")?;
        let mut since = String::new();
        loop {
            let path = format!("sync?set_presence=offline&filter={filter}{since}");
            let response = self.call(Method::GET, &path, None).await?;
            let events = &response["rooms"]["join"][room]["timeline"]["events"];
            messages_in(events).for_each(|id| user.on_received(id));
            since = format!("&timeout=30000&since={}", string(&response, "next_batch")?);
        }
    }
}

pub async fn run(args: &Args, user: &User, mut outbox: Outbox) -> Result<()> {
    let account =
        json!({"username": user.name, "password": PASSWORD, "auth": {"type": "m.login.dummy"}});
    let session = Session::open(args, user, "register", account).await?;
    if user.member == 0 {
        let room = json!({"preset": "public_chat", "room_alias_name": user.room});
        session.call(Method::POST, "createRoom", Some(room)).await?;
    }
    let room = session.join(user).await?;
    user.joined.notify_one();
    // Otherwise each join would cost a response to every member.
    user.wait_for_first_message().await;
    let sending = stream::poll_fn(|context| outbox.poll_recv(context))
        .map(Ok)
        .try_for_each_concurrent(None, |id| session.send(user, &room, id));
    tokio::try_join!(sending, session.receive(user, &room)).map(drop)
}

pub async fn history(args: &Args, user: &User) -> Result<Vec<MessageId>> {
    let identifier = json!({"type": "m.id.user", "user": user.name});
    let login = json!({"type": "m.login.password", "identifier": identifier, "password": PASSWORD});
    let session = Session::open(args, user, "login", login).await?;
    let room = session.join(user).await?;
    let mut from = String::new();
    let mut found = Vec::new();
    loop {
        let path = format!("rooms/{room}/messages?dir=b&limit=1000{from}");
        let page = session.call(Method::GET, &path, None).await?;
        found.extend(messages_in(&page["chunk"]));
        let Some(end) = page["end"].as_str() else { return Ok(found) };
        from = format!("&from={end}");
    }
}
