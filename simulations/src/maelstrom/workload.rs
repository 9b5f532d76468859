//! A run of Maelstrom's broadcast workload: its script, and the loop that runs it on in-process
//! nodes in virtual time.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::kit::WALL_MS;
use chatty_core::rng::Rng;
use chatty_core::time::{Now, Time};

use super::clients::Clients;
use super::message::Message;
use super::network::{Latency, Network, Packet, PartitionKind};
use super::node::{Node, NodeOutput, Options};
use super::report::{HealedPartition, Report};

/// How long Maelstrom waits between the last operation and the final reads.
const RECOVERY: Duration = Duration::from_secs(10);
/// How long the final reads may take.
const FINAL_READS_TIMEOUT: Duration = Duration::from_secs(6);

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The number of nodes.
    pub nodes: usize,
    /// Operations per second.
    pub rate: u32,
    /// How long operations are issued.
    pub length: Duration,
    /// The latency between nodes.
    pub latency: Latency,
    /// The message loss, in parts per million.
    pub loss_ppm: u64,
    /// The kinds of partition to inject. Empty for none.
    pub cuts: Vec<PartitionKind>,
    /// The mean duration of a partition, and the mean time between partitions.
    pub interval: Duration,
    /// The nodes' options.
    pub options: Options,
    /// The random seed.
    pub seed: u64,
}

impl Default for Scenario {
    /// The published challenge: 25 nodes, 100 operations per second, 100 ms per hop.
    fn default() -> Self {
        Self {
            nodes: 25,
            rate: 100,
            length: Duration::from_secs(20),
            latency: Latency::Constant(Duration::from_millis(100)),
            loss_ppm: 0,
            cuts: Vec::new(),
            interval: Duration::from_secs(10),
            options: Options::default(),
            seed: 1,
        }
    }
}

/// The phase of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The nodes are initialized.
    Init,
    /// Operations and partitions.
    Busy,
    /// All partitions are healed.
    Recovery,
    /// The final reads.
    FinalReads,
}

/// The script of a run, independent of how the nodes are executed.
pub(super) struct Script {
    scenario: Scenario,
    names: Vec<String>,
    pub(super) network: Network,
    pub(super) clients: Clients,
    rng: Rng,
    phase: Phase,
    phase_ends: Time,
    next_operation: Time,
    next_cut: Time,
    cut: Option<(PartitionKind, Time)>,
    pub(super) cuts: Vec<HealedPartition>,
    complaints: Vec<String>,
}

impl Script {
    pub(super) fn new(scenario: &Scenario, now: Time) -> Self {
        let mut rng = Rng::new(scenario.seed);
        let names: Vec<String> = (0..scenario.nodes).map(|n| format!("n{n}")).collect();
        let network = Network::new(scenario.latency, scenario.loss_ppm, Rng::new(rng.bits()));
        let clients = Clients::new(names.clone(), scenario.rate, Rng::new(rng.bits()));
        let mut script = Self {
            scenario: scenario.clone(),
            names,
            network,
            clients,
            rng,
            phase: Phase::Init,
            phase_ends: now + FINAL_READS_TIMEOUT,
            next_operation: now,
            next_cut: now,
            cut: None,
            cuts: Vec::new(),
            complaints: Vec::new(),
        };

        let questions = script.clients.begin(now);
        script.send_request(now, questions);
        script
    }

    fn send_request(&mut self, now: Time, questions: impl IntoIterator<Item = (usize, String)>) {
        for (to, text) in questions {
            self.network.send(now, Packet { from: None, to, text });
        }
    }

    /// Whether the run has finished.
    pub(super) fn is_over(&self, now: Time) -> bool {
        self.phase == Phase::FinalReads && (self.clients.is_idle() || self.phase_ends <= now)
    }

    /// The time of the next event, unless a node produces output first.
    pub(super) fn next(&self) -> Time {
        let mut next = self.phase_ends;
        if self.phase == Phase::Busy {
            next = next.min(self.next_operation);
            if !self.scenario.cuts.is_empty() {
                next = next.min(self.next_cut);
            }
        }
        self.network.next_arrival().map_or(next, |arrival| next.min(arrival))
    }

    /// Performs everything that is due.
    pub(super) fn step(&mut self, now: Time) {
        self.clients.expire(now);
        match self.phase {
            Phase::Init if self.clients.is_idle() => {
                self.phase = Phase::Busy;
                self.phase_ends = now + self.scenario.length;
                self.next_operation = now;
                self.next_cut = now + self.pause();
            }
            Phase::Busy if self.phase_ends <= now => {
                self.phase = Phase::Recovery;
                self.phase_ends = now + RECOVERY;
                self.heal(now);
            }
            Phase::Busy => self.busy(now),
            Phase::Recovery if self.phase_ends <= now => {
                self.phase = Phase::FinalReads;
                self.record_healthy_time(now);
                self.phase_ends = now + FINAL_READS_TIMEOUT;
                let questions = self.clients.end(now);
                self.send_request(now, questions);
            }
            Phase::Init | Phase::Recovery | Phase::FinalReads => {}
        }
    }

    fn busy(&mut self, now: Time) {
        while self.next_operation <= now {
            let (question, pause) = self.clients.operate(now);
            self.send_request(now, question);
            self.next_operation = self.next_operation + pause.max(Duration::from_micros(1));
        }

        if self.scenario.cuts.is_empty() || self.next_cut > now {
            return;
        }

        if self.cut.is_some() {
            self.heal(now);
        } else {
            let kinds = &self.scenario.cuts;
            let cut = kinds[self.rng.below(kinds.len() as u64) as usize];
            self.network.cut(cut.pairs(self.scenario.nodes, &mut self.rng));
            self.cut = Some((cut, now));
            self.record_healthy_time(now);
        }
        self.next_cut = now + self.pause();
    }

    /// Up to twice the mean, like Jepsen's `stagger`.
    fn pause(&mut self) -> Duration {
        let micros = u64::try_from(self.scenario.interval.as_micros()).unwrap_or(u64::MAX);
        Duration::from_micros(self.rng.below(micros.saturating_mul(2).saturating_add(1)))
    }

    fn heal(&mut self, now: Time) {
        self.network.cut(BTreeSet::new());
        if let Some((cut, began)) = self.cut.take() {
            let healthy_for = Duration::ZERO;
            let stable = Duration::ZERO;
            self.cuts.push(HealedPartition { cut, began, healed: now, healthy_for, stable });
        }
    }

    fn record_healthy_time(&mut self, now: Time) {
        if let Some(last) = self.cuts.last_mut() {
            last.healthy_for = now.since(last.healed);
        }
    }

    /// Handles a node's output.
    pub(super) fn on_output(&mut self, now: Time, node: usize, output: NodeOutput) {
        let text = match output {
            NodeOutput::Line(text) => text,
            NodeOutput::Diagnostic(what) => {
                self.complaints.push(format!("{} complains: {what}", self.names[node]));
                return;
            }
        };
        let message = match Message::parse(&text) {
            Ok(message) => message,
            Err(error) => {
                self.complaints.push(format!("{} said {error}", self.names[node]));
                return;
            }
        };

        if message.dest.starts_with('c') {
            self.network.answered();
            self.clients.answer(now, &message);
        } else if let Some(to) = self.names.iter().position(|name| *name == message.dest) {
            self.network.send(now, Packet { from: Some(node), to, text });
        } else {
            self.complaints.push(format!("{} said to nobody: {text}", self.names[node]));
        }
    }

    /// The result as the clients observed it.
    pub(super) fn report(&self) -> Report {
        let mut cuts = self.cuts.clone();
        for cut in &mut cuts {
            let late = self.clients.statuses().values().filter_map(|status| {
                status.known.filter(|known| *known <= cut.healed)?;
                Some(status.absent?.since(cut.healed))
            });
            cut.stable = late.max().unwrap_or_default();
        }

        let mut report =
            Report::new(self.scenario.nodes, &self.clients, self.network.traffic(), cuts);
        report.errors.extend(self.complaints.iter().cloned());
        report
    }
}

/// Runs in-process nodes in virtual time. The result is deterministic.
pub fn run(scenario: &Scenario) -> Report {
    let at = |time: Time| Now { time, wall_ms: WALL_MS + time.as_micros() / 1000 };
    let mut now = Time::default();
    let mut script = Script::new(scenario, now);
    let mut nodes: Vec<Node> = (0..scenario.nodes)
        .map(|n| Node::new(scenario.options, scenario.seed.wrapping_add(n as u64)))
        .collect();
    let mut shown = vec![0; nodes.len()];

    let mut on: BTreeMap<u64, (usize, Time)> = BTreeMap::new();
    while !script.is_over(now) {
        let timer = nodes.iter().filter_map(Node::next_deadline).min();
        now = now.max(timer.map_or(script.next(), |timer| timer.min(script.next())));
        script.step(now);
        let mut woken: BTreeSet<usize> = (0..nodes.len())
            .filter(|n| nodes[*n].next_deadline().is_some_and(|deadline| deadline <= now))
            .collect();
        while let Some(packet) = script.network.arrive(now) {
            nodes[packet.to].handle_line(at(now), &packet.text);
            woken.insert(packet.to);
        }

        for n in woken {
            nodes[n].flush(at(now));
            while let Some(output) = nodes[n].poll() {
                script.on_output(now, n, output);
            }

            nodes[n].assert_invariants();
            for value in nodes[n].values()[shown[n]..].iter().filter_map(|value| value.as_u64()) {
                let (nodes, last) = on.entry(value).or_insert((0, now));
                *nodes += 1;
                *last = now;
            }
            shown[n] = nodes[n].values().len();
        }
    }

    let mut report = script.report();
    let everywhere = |value: &u64| {
        on.get(value).filter(|(nodes, _)| *nodes == scenario.nodes).map(|(_, last)| *last)
    };
    for (value, status) in script.clients.statuses() {
        let (Some(known), Some(last)) = (status.known, everywhere(value)) else { continue };
        report.everywhere.push(last.since(known));
        for cut in report.cuts.iter_mut().filter(|cut| known <= cut.healed) {
            cut.stable = cut.stable.max(last.since(cut.healed));
        }
    }
    report.everywhere.sort_unstable();
    report
}
