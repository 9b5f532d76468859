//! Delivery times and throughput. A run fails unless every member receives every message.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use crate::Args;
use crate::ledger::{Ledger, User, send_steadily, senders};

const DRAIN_LIMIT: Duration = Duration::from_secs(120);

async fn drain(args: &Args, ledger: &Ledger) -> Result<()> {
    ensure!(ledger.drain(args, DRAIN_LIMIT).await, "some messages were not delivered");
    Ok(())
}

/// Exchanges unmeasured messages, so that the server has finished with the joins.
pub async fn warm_up(args: &Args, senders: &[&User], ledger: &Ledger) -> Result<()> {
    senders.iter().for_each(|sender| sender.send());
    drain(args, ledger).await?;
    send_steadily(senders, 2.0, Duration::from_secs(1)).await;
    drain(args, ledger).await
}

/// Times the deliveries to members on other servers, or to all members if there is only one.
pub async fn latency(
    args: &Args,
    users: &[Arc<User>],
    ledger: &Ledger,
    rate: f64,
) -> Result<Value> {
    let senders = senders(args, users);
    warm_up(args, &senders, ledger).await?;
    let first = ledger.messages().len();
    send_steadily(&senders, rate, args.duration()).await;
    drain(args, ledger).await?;
    let mut delays = Vec::new();
    for message in &ledger.messages()[first..] {
        for (receiver, at) in &message.deliveries {
            if args.servers.len() == 1 || users[*receiver].server != users[message.sender].server {
                delays.push(*at - message.sent);
            }
        }
    }
    delays.sort_unstable();
    let percentile =
        |percent: usize| delays.get(delays.len() * percent / 100).map(|it| it.as_secs_f64() * 1e3);
    Ok(json!([{"p50": percentile(50), "p99": percentile(99)}]))
}

/// For each window, divides the messages by the time until the last was acknowledged or delivered.
pub async fn throughput(
    args: &Args,
    users: &[Arc<User>],
    ledger: &Ledger,
    windows: &[usize],
) -> Result<Value> {
    let senders = senders(args, users);
    let mut results = Vec::new();
    warm_up(args, &senders, ledger).await?;
    for &window in windows {
        let first = ledger.messages().len();
        let start = Instant::now();
        let sending = join_all(senders.iter().map(|sender| keep_in_flight(sender, window)));
        let _ = timeout(args.duration(), sending).await;
        drain(args, ledger).await?;
        let messages = &ledger.messages()[first..];
        let deliveries = messages.iter().flat_map(|it| &it.deliveries).map(|(_, at)| *at);
        results.push(json!({
            "window": window,
            "sends": rate_since(start, messages.iter().filter_map(|it| it.acknowledged)),
            "deliveries": rate_since(start, deliveries),
        }));
    }
    Ok(results.into())
}

fn rate_since(start: Instant, times: impl Iterator<Item = Instant>) -> f64 {
    let (count, last) = times.fold((0.0, start), |(count, last), at| (count + 1.0, last.max(at)));
    count / (last - start).as_secs_f64()
}

async fn keep_in_flight(sender: &User, window: usize) {
    sender.acknowledgements.forget_permits(usize::MAX);
    sender.acknowledgements.add_permits(window);
    while let Ok(permit) = sender.acknowledgements.acquire().await {
        permit.forget();
        sender.send();
    }
}
