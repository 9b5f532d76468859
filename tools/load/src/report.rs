//! The result: one JSON object.

use crate::stats::Shared;
use crate::system::{self, Cpu};
use crate::{Args, Client, Workload};
use hdrhistogram::Histogram;
use serde_json::{Value, json};
use std::sync::Mutex;
use std::sync::atomic::Ordering::SeqCst;

/// What was sampled along the way.
pub struct Base {
    pub connect_s: f64,
    pub rss_before: Vec<u64>,
    pub rss_connected: Vec<u64>,
    pub cpu: (Cpu, Cpu),
    pub start_ns: u64,
}

fn round(v: f64) -> f64 {
    (v * 1000.0).round() / 1000.0
}

fn percentiles(h: &Mutex<Histogram<u64>>) -> Value {
    let h = h.lock().unwrap();
    let us = |v: u64| round(v as f64 / 1000.0);
    json!({"count": h.len(), "p50": us(h.value_at_quantile(0.5)), "p90": us(h.value_at_quantile(0.9)),
        "p99": us(h.value_at_quantile(0.99)), "max": us(h.max())})
}

pub fn line(args: &Args, clients: &[Client], sh: &Shared, b: &Base) -> Value {
    let sum = |v: &[u64]| v.iter().sum::<u64>();
    let mut o = json!({
        "label": args.label, "workload": format!("{:?}", args.workload).to_lowercase(),
        "protocol": format!("{:?}", args.protocol).to_lowercase(), "servers": args.servers.len(),
        "clients": clients.len(), "rooms": args.rooms, "members": args.members,
        "connect_s": round(b.connect_s), "disconnects": sh.disconnects.load(SeqCst),
        "rss_kib_before": b.rss_before, "rss_kib_connected": b.rss_connected,
        "rss_kib_after": system::rss(&args.pids, "VmRSS"), "rss_kib_peak": system::rss(&args.pids, "VmHWM"),
        "rss_bytes_per_connection": (sum(&b.rss_connected).saturating_sub(sum(&b.rss_before)) * 1024) / clients.len() as u64,
    });
    // A killed server takes its CPU time with it: the figure would be wrong.
    let servers = (args.workload != Workload::Kill).then_some(b.cpu.1.servers - b.cpu.0.servers);
    let cpu = (servers, b.cpu.1.own - b.cpu.0.own);
    if args.workload == Workload::Idle {
        add(
            &mut o,
            json!({"idle_s": args.seconds, "server_cpu_s": cpu.0.map(round), "load_cpu_s": round(cpu.1)}),
        );
    } else {
        traffic(args, clients, sh, b, cpu, &mut o);
    }
    add(&mut o, json!({"notes": *sh.notes.lock().unwrap()}));
    o
}

fn add(to: &mut Value, more: Value) {
    if let (Value::Object(a), Value::Object(b)) = (to, more) {
        a.extend(b);
    }
}

fn traffic(
    args: &Args,
    clients: &[Client],
    sh: &Shared,
    b: &Base,
    cpu: (Option<f64>, f64),
    o: &mut Value,
) {
    let killed = (args.workload == Workload::Kill).then_some(args.kill_server);
    let alive = |server: usize| Some(server) != killed;
    let sent_by = |id: usize| sh.senders[id].sent.load(SeqCst);
    let total_sent: u64 = (0..sh.senders.len()).map(sent_by).sum();
    let mut expected = 0;
    let mut arrived = 0;
    let mut missed_by_moved = 0;
    let mut gap_before = 0;
    let mut gap_after = 0;
    let mut history = 0;
    let mut moved = 0;
    let mut back = Vec::new();
    let mut first_back = Vec::new();
    let end = sh.last_send_ns.load(SeqCst);
    let kill = sh.kill_ns.load(SeqCst);
    for c in clients {
        let r = c.recv.lock().unwrap();
        let mut mine = (0, 0);
        for (slot, pair) in r.pairs.iter().enumerate() {
            let s = &sh.senders[c.room * sh.per_room + slot];
            if s.member != c.member && alive(s.server) {
                mine.0 += sent_by(c.room * sh.per_room + slot);
                mine.1 += pair.count;
            }
        }
        if alive(c.home) {
            expected += mine.0;
            arrived += mine.1;
            gap_before = gap_before.max(r.gap_before);
            gap_after = gap_after.max(r.gap_after);
            for (server, last) in r.last_from.iter().enumerate() {
                if alive(server) && *last > 0 {
                    gap_after = gap_after.max(end.saturating_sub(*last));
                }
            }
        } else {
            moved += 1;
            missed_by_moved += mine.0 - mine.1;
            history += r.history;
            if r.rejoin_ns > 0 {
                back.push(r.rejoin_ns.saturating_sub(kill));
            }
            if r.first_after_rejoin > 0 {
                first_back.push(r.first_after_rejoin.saturating_sub(kill));
            }
        }
    }
    let delivered = sh.delivered.load(SeqCst);
    let span = |to: u64| (to.saturating_sub(b.start_ns)).max(1) as f64 / 1e9;
    let last = sh.last_ns.load(SeqCst);
    let per_million = |s: f64| round(s * 1e6 / delivered.max(1) as f64);
    add(
        o,
        json!({
            "senders": sh.senders.len(), "bytes": args.bytes, "window": args.window, "rate": args.rate,
            "sent": total_sent, "seconds_sending": round(span(end)), "seconds_delivering": round(span(last)),
            "sent_per_s": round(total_sent as f64 / span(end)),
            "delivered": delivered, "delivered_per_s": round(delivered as f64 / span(last)),
            "expected": expected, "lost": expected - arrived, "duplicated": sh.dup.load(SeqCst),
            "reordered": sh.reordered.load(SeqCst),
            "latency_us": percentiles(&sh.all), "latency_across_servers_us": percentiles(&sh.cross),
            "send_lag_max_us": round(sh.max_lag_ns.load(SeqCst) as f64 / 1000.0),
            "server_cpu_s": cpu.0.map(round), "server_cpu_s_per_million": cpu.0.map(per_million),
            "load_cpu_s": round(cpu.1), "load_cpu_s_per_million": per_million(cpu.1),
        }),
    );
    #[cfg(feature = "jetstream")]
    if args.protocol == crate::wire::Protocol::Jetstream {
        let acked: u64 = sh.senders.iter().map(|s| s.acked.load(SeqCst)).sum();
        let per_s = round(acked as f64 / span(sh.last_ack_ns.load(SeqCst)));
        add(
            o,
            json!({"acked": acked, "acked_per_s": per_s, "publish_retries": sh.retries.load(SeqCst)}),
        );
    }
    let Some(dead) = killed else { return };
    // Messages of the killed server's clients: did all survivors of the room
    // get them, none, or (which breaks agreement) some?
    let mut by_all = 0;
    let mut by_some = 0;
    let mut by_none = 0;
    for (id, s) in sh.senders.iter().enumerate().filter(|(_, s)| s.server == dead) {
        let room: Vec<_> = clients.iter().filter(|c| c.room == s.room && alive(c.home)).collect();
        for seq in 0..sent_by(id) {
            let has = |c: &&&Client| c.recv.lock().unwrap().pairs[id % sh.per_room].has(seq);
            match room.iter().filter(has).count() {
                0 => by_none += 1,
                n if n == room.len() => by_all += 1,
                _ => by_some += 1,
            }
        }
    }
    let ms = |ns: u64| round(ns as f64 / 1e6);
    let worst = |v: &[u64]| v.iter().max().map(|ns| ms(*ns));
    add(
        o,
        json!({
            "killed_server": dead,
            "survivors": {"expected": expected, "delivered": arrived, "lost": expected - arrived,
                "longest_gap_ms_before_kill": ms(gap_before), "longest_gap_ms_after_kill": ms(gap_after)},
            "killed_servers_senders": {"sent": (0..sh.senders.len()).filter(|i| !alive(sh.senders[*i].server)).map(sent_by).sum::<u64>(),
                "got_by_all_survivors": by_all, "got_by_some": by_some, "got_by_none": by_none},
            "killed_servers_clients": {"count": moved, "rejoined": back.len(), "rejoin_ms_max": worst(&back),
                "first_message_ms_max": worst(&first_back), "missed": missed_by_moved, "history_messages_after_rejoin": history},
        }),
    );
}
