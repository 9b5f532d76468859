//! Summarizes the acknowledgements on each side of a partition while it lasted.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::session::Level;
use chatty_core::time::Time;
use chatty_simulations::history::{ClientOp, History, OpKind, Quantiles};

use super::table::{Cell, Table};

/// What one side's clients sent during the partition, and the responses that they got before it
/// healed.
#[derive(Default)]
struct SideStats {
    sent: usize,
    replicated: usize,
    stored: usize,
    refused: usize,
    waits: Vec<Duration>,
}

/// A table of each side's acknowledgements during the partition.
pub fn partition_table(history: &History) -> Table {
    let mut table = Table::default();
    let cut = history.ops.iter().find_map(|op| match &op.what {
        OpKind::Cut(sides) => Some((op.at, sides)),
        _ => None,
    });
    let healed = history.ops.iter().find(|op| matches!(op.what, OpKind::Healed));
    let (Some((cut, sides)), Some(healed)) = (cut, healed) else { return table };

    for servers in sides {
        let names: Vec<_> =
            servers.iter().filter_map(|server| history.servers.get(*server)).collect();
        let majority = servers.len() * 2 > history.servers.len();
        let mut all = SideStats::default();
        for (session, name) in history.sessions.iter().enumerate() {
            if names.iter().any(|server| *name == format!("talker-{server}")) {
                all.count(history, session, cut, healed.at);
            }
        }

        let waits = Quantiles::of(all.waits.clone());
        let side = if majority { "majority" } else { "minority" };
        let names = names.into_iter().map(String::as_str).collect::<Vec<_>>().join(" ");
        table.add(vec![
            ("side", Cell::Text(format!("{side} ({names})"))),
            ("said in the cut", Cell::Count(all.sent)),
            ("told replicated", Cell::Count(all.replicated)),
            ("told stored", Cell::Count(all.stored)),
            ("refused", Cell::Count(all.refused)),
            ("not told before the heal", Cell::Count(all.sent - all.waits.len() - all.refused)),
            ("median wait", Cell::Longest(waits.p50)),
            ("longest wait", Cell::Longest(waits.max)),
        ]);
    }
    table
}

impl SideStats {
    fn count(&mut self, history: &History, session: usize, cut: Time, healed: Time) {
        let mut open = BTreeMap::new();
        let mut best = BTreeMap::new();
        for op in history.ops.iter().filter(|op| cut <= op.at && op.at < healed) {
            let OpKind::Client(who, client_op) = &op.what else { continue };
            match client_op {
                _ if *who != session => {}
                ClientOp::Sent { ticket, .. } => {
                    open.insert(*ticket, op.at);
                    self.sent += 1;
                }
                ClientOp::Answered { ticket, level, .. } => {
                    let Some(at) = open.get(ticket) else { continue };
                    if best.insert(*ticket, *level).is_none() {
                        self.waits.push(op.at.since(*at));
                    }
                }
                ClientOp::Refused { ticket, .. } => {
                    self.refused += usize::from(open.contains_key(ticket));
                }
                _ => {}
            }
        }
        self.replicated += best.values().filter(|level| **level == Level::Replicated).count();
        self.stored += best.values().filter(|level| **level == Level::Stored).count();
    }
}
