//! A chatty user: the commands `tail` and `send`, which fail over by themselves.

use std::process::Stdio;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Command;

use crate::Args;
use crate::ledger::{MessageId, Outbox, User, id_of, text_of};

fn command(args: &Args, user: &User, name: &str) -> Command {
    let mut command = Command::new(&args.program);
    command.args(["--json", "--nick", &user.name, "--server", &args.servers[user.server]]);
    command.args([name, &user.room]).stdin(Stdio::piped()).stdout(Stdio::piped());
    command.kill_on_drop(true);
    command
}

async fn output_of(command: &mut Command) -> Result<String> {
    let output = command.output().await?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

fn message_in(line: &str) -> Option<MessageId> {
    id_of(serde_json::from_str::<Value>(line).ok()?["text"].as_str()?)
}

/// A `stored` receipt counts as the acknowledgement, although it promises less than `replicated`.
pub async fn run(args: &Args, user: &User, mut outbox: Outbox) -> Result<()> {
    output_of(&mut command(args, user, "join")).await?;
    let mut tail = command(args, user, "tail").args(["--last", "50"]).spawn()?;
    let mut send = command(args, user, "send").args(["--stdin", "--level", "stored"]).spawn()?;
    let mut events = BufReader::new(tail.stdout.take().context("no pipe")?).lines();
    let mut receipts = BufReader::new(send.stdout.take().context("no pipe")?).lines();
    let mut input = send.stdin.take().context("no pipe")?;
    let mut sent = Vec::new();
    user.joined.notify_one();
    loop {
        tokio::select! {
            Some(id) = outbox.recv() => {
                sent.push(id);
                input.write_all((text_of(id) + "\n").as_bytes()).await?;
            }
            line = events.next_line() => {
                if let Some(id) = message_in(&line?.context("tail ended")?) {
                    user.on_received(id);
                }
            }
            line = receipts.next_line() => {
                let receipt: Value = serde_json::from_str(&line?.context("send ended")?)?;
                let index = receipt["line"].as_u64().and_then(|line| line.checked_sub(1));
                if receipt["level"].is_string()
                    && let Some(id) = index.and_then(|index| sent.get(index as usize))
                {
                    user.on_acknowledged(*id);
                }
            }
        }
    }
}

pub async fn history(args: &Args, user: &User) -> Result<Vec<MessageId>> {
    let output = output_of(command(args, user, "history").args(["--last", "10000"])).await?;
    Ok(output.lines().filter_map(message_in).collect())
}
