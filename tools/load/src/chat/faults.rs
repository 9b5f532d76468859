//! What users experience when the last server is killed or cut off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, timeout};

use crate::ledger::{Ledger, Message, User, send_steadily, senders};
use crate::speed::warm_up;
use crate::{Args, Workload, history};

/// Messages per second over all users, which every server sustains.
const RATE: f64 = 4.0;
/// How long users keep sending after a partition has healed.
const AFTER_HEALING: Duration = Duration::from_secs(30);
/// The longest wait for outstanding messages, or for a history.
const WAIT_LIMIT: Duration = Duration::from_secs(20);

/// Prints a step, and waits until the caller confirms it with a newline.
async fn request(step: &str) -> Result<Instant> {
    println!("{step}");
    tokio::io::stdin().read_u8().await.context("the caller did not confirm a step")?;
    Ok(Instant::now())
}

/// Everyone sends at once, and then in turn.
async fn talk(senders: &[&User], duration: Duration) {
    senders.iter().for_each(|sender| sender.send());
    send_steadily(senders, RATE, duration).await;
}

/// For each sender and receiver, the time from `start` until a message sent since then arrived.
fn first_deliveries(messages: &[Message], start: Instant) -> BTreeMap<(usize, usize), Duration> {
    let mut first = BTreeMap::new();
    for message in messages.iter().filter(|it| it.sent >= start) {
        for (receiver, at) in &message.deliveries {
            let earliest = first.entry((message.sender, *receiver)).or_insert(Duration::MAX);
            *earliest = (*at - start).min(*earliest);
        }
    }
    first
}

pub async fn run(args: &Args, users: &[Arc<User>], ledger: &Ledger) -> Result<Value> {
    let is_partition = matches!(args.workload, Workload::Partition);
    let senders = senders(args, users);
    warm_up(args, &senders, ledger).await?;
    // The fault begins when some messages have just been acknowledged, and others are in flight.
    let before = ledger.messages().len();
    senders.iter().for_each(|sender| sender.send());
    let has_acknowledged =
        |all: &[Message]| all[before..].iter().any(|it| it.acknowledged.is_some());
    ensure!(ledger.wait(WAIT_LIMIT, has_acknowledged).await, "the servers failed before the fault");
    let start = request(if is_partition { "partition" } else { "kill" }).await?;
    talk(&senders, args.duration()).await;

    let is_affected = |user: usize| users[user].server + 1 == args.servers.len();
    let is_cut = |pair: &(usize, usize)| is_partition && is_affected(pair.0) != is_affected(pair.1);
    let pairs = senders.iter().flat_map(|sender| {
        let others = users.iter().filter(|it| it.room == sender.room && it.index != sender.index);
        others.map(|receiver| (sender.index, receiver.index))
    });
    let first = first_deliveries(&ledger.messages(), start);
    let mut result = json!({
        "talk": slowest(pairs.clone().filter(|pair| !is_cut(pair)).map(|pair| first.get(&pair))),
        "crossed": first.keys().filter(|pair| is_cut(pair)).count(),
    });
    if is_partition {
        let healed = request("heal").await?;
        talk(&senders, AFTER_HEALING).await;
        let first = first_deliveries(&ledger.messages(), healed);
        result["merge"] = slowest(pairs.map(|pair| first.get(&pair))).into();
    }
    // Whatever has not arrived by then is counted below.
    ledger.drain(args, WAIT_LIMIT).await;

    let mut lost = BTreeSet::new();
    let mut doubled = BTreeSet::new();
    let is_running = |user: usize| is_partition || args.servers.len() == 1 || !is_affected(user);
    for reader in users.iter().filter(|it| it.member < args.servers.len() && is_running(it.index)) {
        let stored = timeout(WAIT_LIMIT, history(args, reader)).await.context("no history")??;
        for (id, message) in ledger.messages().iter().enumerate() {
            let is_due =
                message.acknowledged.is_some() && users[message.sender].room == reader.room;
            let copies = stored.iter().filter(|it| **it == id).count();
            lost.extend((is_due && copies == 0).then_some(id));
            doubled.extend((copies > 1).then_some(id));
        }
    }
    let messages = ledger.messages();
    let acknowledged = messages.iter().filter(|it| it.acknowledged.is_some());
    result["sent"] = messages.len().into();
    result["acknowledged"] = acknowledged.clone().count().into();
    result["missed"] =
        acknowledged.filter(|it| it.deliveries.len() + 1 < args.members).count().into();
    result["lost"] = lost.len().into();
    result["doubled"] = doubled.len().into();
    Ok(json!([result]))
}

/// The longest of these times in seconds, unless one is missing.
fn slowest<'a>(mut times: impl Iterator<Item = Option<&'a Duration>>) -> Option<f64> {
    times.try_fold(0.0, |longest, time| Some(time?.as_secs_f64().max(longest)))
}
