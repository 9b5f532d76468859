//! The broadcast behind Maelstrom's protocol: its cost, its latency, and its behaviour under
//! partitions.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use chatty_core::time::{Now, Time};
use chatty_simulations::maelstrom::network::PartitionKind;
use chatty_simulations::maelstrom::node::{Node, NodeOutput, Options};
use chatty_simulations::maelstrom::processes;
use chatty_simulations::maelstrom::report::Report;
use chatty_simulations::maelstrom::workload::{self, Scenario};

const fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Asserts that every value reaches all nodes in one hop, with at most this many messages per
/// operation.
#[track_caller]
fn need_one_hop(nodes: usize, messages: f64) {
    let report = workload::run(&Scenario { nodes, ..Scenario::default() });
    assert!(report.is_correct(), "{report}");
    assert!(report.messages_per_op() < messages, "{report}");
    assert_eq!(report.everywhere.len() as u64, report.broadcasts, "{report}");
    assert!(Report::quantile(&report.everywhere, 50) <= ms(110), "{report}");
    assert!(Report::quantile(&report.everywhere, 100) <= ms(150), "{report}");
}

#[track_caller]
fn lose_no_value(nodes: usize) {
    let report = workload::run(&Scenario { nodes, loss_ppm: 100_000, ..Scenario::default() });
    assert!(report.traffic.lost > 0 && report.is_correct(), "{report}");
}

#[test]
fn five_nodes_need_two_and_a_half_messages_an_operation_at_most_and_one_hop() {
    need_one_hop(5, 2.5);
}

/// Such a partition goes unnoticed until a node sends, and after the last one of each run none
/// does.
#[test]
fn short_partition_under_low_load_recovers_within_a_second() {
    let mut heals = 0;
    for seed in 1..=8 {
        let scenario = Scenario {
            nodes: 5,
            rate: 20,
            cuts: PartitionKind::ALL.to_vec(),
            interval: Duration::from_secs(2),
            length: Duration::from_secs(60),
            seed,
            ..Scenario::default()
        };
        let report = workload::run(&scenario);
        assert!(report.is_correct(), "{report}");
        heals += report.cuts.iter().filter(|cut| cut.healthy_for >= ms(1000)).count();
        let slowest = report.slowest_heal(ms(1000));
        assert!(slowest.is_some_and(|slowest| slowest <= ms(1000)), "seed {seed}: {report}");
    }
    assert!(heals >= 50, "{heals} heals were followed by a second without a cut");
}

#[test]
fn lost_messages_lose_no_value() {
    lose_no_value(5);
}

#[test]
fn node_process_answers_and_forwards_over_pipes() {
    let mut node = Command::new(env!("CARGO_BIN_EXE_chatty-maelstrom"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = node.stdin.take().unwrap();
    for body in [
        r#""type":"init","node_id":"n0","node_ids":["n0","n1"]"#,
        r#""type":"broadcast","message":5"#,
        r#""type":"read""#,
    ] {
        writeln!(stdin, "{}", request(body)).unwrap();
    }
    let mut lines = BufReader::new(node.stdout.take().unwrap()).lines();
    let mut missing = vec!["init_ok", "broadcast_ok", "read_ok", r#""dest":"n1""#];
    while !missing.is_empty() {
        let line = lines.next().expect("the node keeps running").unwrap();
        missing.retain(|text| !line.contains(text));
    }
    node.kill().unwrap();
    node.wait().unwrap();
}

fn request(body: &str) -> String {
    format!(r#"{{"src":"c1","dest":"n0","body":{{"msg_id":7,{body}}}}}"#)
}

fn feed_line(node: &mut Node, line: &str) -> Vec<NodeOutput> {
    let now = Now { time: Time::from_micros(1), wall_ms: 1 };
    node.handle_line(now, line);
    node.flush(now);
    std::iter::from_fn(|| node.poll()).collect()
}

#[test]
fn malformed_input_is_rejected_and_changes_nothing() {
    let mut node = Node::new(Options::default(), 1);
    let before = feed_line(&mut node, &request(r#""type":"read""#));
    assert!(
        matches!(&before[..], [NodeOutput::Line(line)] if line.contains(r#""code":11"#)),
        "{before:?}"
    );
    let init = request(r#""type":"init","node_id":"n0","node_ids":["n0","n1"]"#);
    let begun = feed_line(&mut node, &init);
    assert!(
        matches!(&begun[..], [NodeOutput::Line(line)] if line.contains("init_ok")),
        "{begun:?}"
    );
    for (body, code) in [
        (r#""type":"broadcast""#, 12),
        (r#""type":"topology""#, 12),
        (r#""kind":"read""#, 12),
        (r#""type":"dance""#, 10),
        (r#""type":"init","node_id":"n1","node_ids":["n0","n1"]"#, 22),
        (r#""type":"init","node_id":"n9","node_ids":["n0"]"#, 12),
        (r#""type":"init","node_id":"n0","node_ids":["n0","n0"]"#, 12),
    ] {
        let output = feed_line(&mut node, &request(body));
        let code = format!(r#""code":{code}"#);
        assert!(
            matches!(&output[..], [NodeOutput::Line(line)] if line.contains(&code)),
            "{body}: {output:?}"
        );
    }
    for line in [
        "no json",
        "{}",
        r#"{"src":"n1","dest":"n0","body":{"type":"frames","frames":["0aff"]}}"#,
        r#"{"src":"n7","dest":"n0","body":{"type":"frames","frames":[]}}"#,
        r#"{"src":"n1","dest":"n0","body":{"type":"broadcast"}}"#,
    ] {
        let output = feed_line(&mut node, line);
        assert!(matches!(&output[..], [NodeOutput::Diagnostic(_)]), "{line}: {output:?}");
    }
    assert_eq!(node.values().len(), 0);
    assert_eq!(feed_line(&mut node, &request(r#""type":"broadcast","message":5"#)).len(), 2);
    assert_eq!(node.values(), [5]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn twenty_five_nodes_need_under_13_messages_an_operation_and_one_hop() {
        need_one_hop(25, 13.0);
    }

    #[test]
    #[ignore = "long"]
    fn lost_messages_of_25_nodes_lose_no_value() {
        lose_no_value(25);
    }

    #[test]
    #[ignore = "long"]
    fn partition_loses_nothing_and_recovers_within_a_second() {
        for cut in PartitionKind::ALL {
            let length = Duration::from_secs(40);
            let scenario = Scenario { cuts: vec![cut], length, seed: 3, ..Scenario::default() };
            let report = workload::run(&scenario);
            assert!(report.is_correct(), "{cut:?}: {report}");
            assert!(report.traffic.lost > 0, "{cut:?}: it was in the way of something");
            let slowest = report.slowest_heal(Duration::from_secs(1));
            assert!(slowest.is_some_and(|slowest| slowest <= ms(1000)), "{cut:?}: {report}");
        }
    }

    mod timing {
        use super::*;

        /// Every request must be answered within five seconds.
        #[test]
        #[ignore = "long"]
        fn node_processes_work_over_pipes() {
            let program = Path::new(env!("CARGO_BIN_EXE_chatty-maelstrom"));
            let length = Duration::from_secs(2);
            let scenario = Scenario { nodes: 3, rate: 50, length, ..Scenario::default() };
            let report = processes::run(&scenario, program).unwrap();
            assert!(report.is_correct(), "{report}");
            assert!(report.broadcasts > 0 && report.traffic.servers > 0, "{report}");
        }
    }
}
