//! Runs the workload on nodes that are separate processes, in real time, over pipes.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use chatty_core::time::Time;

use super::node::NodeOutput;
use super::report::Report;
use super::workload::{Scenario, Script};

/// The capacity of the queue of node output. When it is full, the nodes block.
const LINES_MAX: usize = 65_536;

/// The node processes. They are killed on drop.
struct Processes {
    children: Vec<(Child, ChildStdin)>,
    output: Receiver<(usize, NodeOutput)>,
}

impl Processes {
    fn start(scenario: &Scenario, program: &Path) -> std::io::Result<Self> {
        let (sender, output) = sync_channel(LINES_MAX);
        let mut processes = Self { children: Vec::new(), output };
        for n in 0..scenario.nodes {
            let mut child = Command::new(program)
                .arg("--feeds")
                .arg(scenario.options.feeds.to_string())
                .arg("--hop-ms")
                .arg(scenario.options.hop.as_millis().to_string())
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()?;

            let missing = || std::io::Error::other("a pipe that was asked for is missing");
            let stdin = child.stdin.take().ok_or_else(missing)?;
            let stdout = child.stdout.take().ok_or_else(missing)?;
            let stderr = child.stderr.take().ok_or_else(missing)?;
            processes.children.push((child, stdin));
            listen(n, stdout, NodeOutput::Line, sender.clone());
            listen(n, stderr, NodeOutput::Diagnostic, sender.clone());
        }
        Ok(processes)
    }

    fn send_line(&mut self, node: usize, line: &str) -> std::io::Result<()> {
        let (_, stdin) = &mut self.children[node];
        stdin.write_all(line.as_bytes())?;
        stdin.write_all(b"\n")
    }
}

impl Drop for Processes {
    fn drop(&mut self) {
        for (child, _) in &mut self.children {
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

fn listen(
    node: usize,
    pipe: impl std::io::Read + Send + 'static,
    wrap: fn(String) -> NodeOutput,
    to: SyncSender<(usize, NodeOutput)>,
) {
    std::thread::spawn(move || {
        for line in BufReader::new(pipe).lines() {
            let Ok(line) = line else { return };
            if to.send((node, wrap(line))).is_err() {
                return;
            }
        }
    });
}

/// Runs the workload with this program as the nodes.
///
/// # Errors
/// A process could not be started or exited early.
#[expect(clippy::disallowed_methods, reason = "processes live in real time")]
pub fn run(scenario: &Scenario, program: &Path) -> std::io::Result<Report> {
    let began = Instant::now();
    let clock =
        || Time::from_micros(u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX));

    let mut processes = Processes::start(scenario, program)?;
    let mut script = Script::new(scenario, clock());
    loop {
        let now = clock();
        script.step(now);
        while let Some(packet) = script.network.arrive(now) {
            processes.send_line(packet.to, &packet.text)?;
        }
        if script.is_over(now) {
            return Ok(script.report());
        }

        let wait = script.next().since(clock()).min(Duration::from_millis(100));
        match processes.output.recv_timeout(wait) {
            Ok((node, output)) => {
                script.on_output(clock(), node, output);
                while let Ok((node, output)) = processes.output.try_recv() {
                    script.on_output(clock(), node, output);
                }
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                return Err(std::io::Error::other("every node ended before its time"));
            }
        }
    }
}
