//! JetStream: a client with an ordered push consumer per member, and
//! publishing with acknowledgement into a replicated, file-backed stream.

use crate::Plan;
use crate::stats::{Batch, Recv, Shared, now_ns, stamp};
use anyhow::{Context, Result};
use async_nats::jetstream::{self, consumer::DeliverPolicy, consumer::push, stream};
use async_nats::{Client, ConnectOptions, HeaderMap, ServerAddr};
use bytes::Bytes;
use futures_util::StreamExt;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::{Arc, Mutex};
use std::time::Duration;

pub const STREAM: &str = "CHAT";
/// A new cluster occasionally leaves a request for a consumer unanswered.
const SUBSCRIBE_RETRIES: usize = 3;

/// A client on `servers[home]`, which may fall back to the others.
pub async fn connect(servers: &[String], home: usize) -> Result<Client> {
    let mut list: Vec<ServerAddr> = Vec::new();
    for i in 0..servers.len() {
        list.push(servers[(home + i) % servers.len()].parse()?);
    }
    let opts = ConnectOptions::new().retain_servers_order().ignore_discovered_servers();
    Ok(opts.no_echo().connection_timeout(Duration::from_secs(20)).connect(list).await?)
}

pub async fn make_stream(client: &Client, replicas: usize) -> Result<()> {
    let js = jetstream::new(client.clone());
    let _ = js.delete_stream(STREAM).await;
    let config = stream::Config {
        name: STREAM.into(),
        subjects: vec!["chat.>".into()],
        num_replicas: replicas,
        storage: stream::StorageType::File,
        ..Default::default()
    };
    // A new leader refuses until it has heard from its followers.
    for _ in 0..100 {
        if js.create_stream(config.clone()).await.is_ok() {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    js.create_stream(config).await?;
    Ok(())
}

pub async fn drop_stream(client: &Client) {
    let _ = jetstream::new(client.clone()).delete_stream(STREAM).await;
}

/// The member's subscription: an ordered push consumer on its room's subject.
pub async fn subscribe(client: &Client, room: usize) -> Result<push::Ordered> {
    for _ in 0..SUBSCRIBE_RETRIES {
        match try_subscribe(client, room).await {
            Ok(messages) => return Ok(messages),
            Err(error) => eprintln!("retrying a subscription: {error:#}"),
        }
    }
    try_subscribe(client, room).await
}

async fn try_subscribe(client: &Client, room: usize) -> Result<push::Ordered> {
    let js = jetstream::new(client.clone());
    let stream = js.get_stream(STREAM).await.context("get stream")?;
    let consumer = stream
        .create_consumer(push::OrderedConfig {
            deliver_subject: client.new_inbox(),
            filter_subject: format!("chat.r{room}"),
            deliver_policy: DeliverPolicy::New,
            ..Default::default()
        })
        .await
        .context("create consumer")?;
    Ok(consumer.messages().await?)
}

pub async fn receive(messages: push::Ordered, recv: Arc<Mutex<Recv>>, sh: Arc<Shared>) {
    let mut messages = messages.ready_chunks(64);
    let mut batch = Batch::default();
    while let Some(chunk) = messages.next().await {
        let now = now_ns();
        {
            let mut r = recv.lock().unwrap();
            for m in chunk {
                match m {
                    Ok(m) => r.take(&m.payload, now, &sh, &mut batch),
                    Err(e) => sh.note(format!("consumer: {e}")),
                }
            }
        }
        batch.flush(&sh);
    }
    if !sh.finished.load(SeqCst) {
        sh.disconnects.fetch_add(1, SeqCst);
        sh.note("ordered consumer ended".into());
    }
}

pub type Sent = Result<jetstream::context::PublishAckFuture, jetstream::context::PublishError>;

fn context(client: &Client, timeout: Duration) -> jetstream::Context {
    let mut js = jetstream::new(client.clone());
    js.set_timeout(timeout);
    js
}

/// Hands one message to the connection; its acknowledgement is still to come.
pub async fn publish(js: &jetstream::Context, room: usize, msg_id: String, payload: Bytes) -> Sent {
    let mut headers = HeaderMap::new();
    headers.insert("Nats-Msg-Id", msg_id);
    js.publish_with_headers(format!("chat.r{room}"), headers, payload).await
}

/// Waits for the acknowledgement; tries again with the same message id (which
/// the stream uses to drop duplicates) until acknowledged or `deadline` passes.
pub async fn confirm(
    js: jetstream::Context,
    mut sent: Sent,
    id: usize,
    msg_id: String,
    payload: Bytes,
    deadline: u64,
    sh: Arc<Shared>,
) {
    loop {
        let acked = match sent {
            Ok(ack) => ack.await.map(|_| ()),
            Err(e) => Err(e),
        };
        match acked {
            Ok(()) => {
                sh.senders[id].acked.fetch_add(1, SeqCst);
                sh.last_ack_ns.fetch_max(now_ns(), SeqCst);
                return;
            }
            Err(e) if now_ns() > deadline => return sh.note(format!("publish given up: {e}")),
            Err(e) => {
                if sh.retries.fetch_add(1, SeqCst) < 2 {
                    sh.note(format!("publish tried again: {e}"));
                }
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
        sent = publish(&js, sh.senders[id].room, msg_id.clone(), payload.clone()).await;
    }
}

/// A warm-up message: published without waiting for its acknowledgement.
pub async fn warm(client: &Client, id: usize, room: usize, size: usize) -> Result<()> {
    let mut payload = Vec::new();
    stamp(&mut payload, b'W', id, 0, size);
    Ok(client.publish(format!("chat.r{room}"), payload.into()).await?)
}

impl Plan {
    pub(crate) async fn send_jetstream(self, client: Client, id: usize, sh: Arc<Shared>) {
        let s = &sh.senders[id];
        // With a large window, an acknowledgement takes seconds, and a retry would only add load.
        let js = context(&client, Duration::from_secs(if self.interval == 0 { 60 } else { 2 }));
        let mut open = tokio::task::JoinSet::new();
        let mut seq = 0;
        tokio::time::sleep(Duration::from_nanos(self.start.saturating_sub(now_ns()))).await;
        while self.due(seq, &sh).await {
            while open.try_join_next().is_some() {}
            if self.interval == 0 && open.len() as u64 >= self.window {
                open.join_next().await;
                continue;
            }
            let mut payload = Vec::with_capacity(self.size);
            stamp(&mut payload, b'L', id, seq, self.size);
            let payload = Bytes::from(payload);
            let msg_id = format!("{id}-{seq}");
            let sent = publish(&js, s.room, msg_id.clone(), payload.clone()).await;
            seq += 1;
            s.sent.store(seq, SeqCst);
            sh.last_send_ns.fetch_max(now_ns(), SeqCst);
            let deadline = self.end + 10_000_000_000;
            open.spawn(confirm(js.clone(), sent, id, msg_id, payload, deadline, sh.clone()));
        }
        while open.join_next().await.is_some() {}
    }
}
