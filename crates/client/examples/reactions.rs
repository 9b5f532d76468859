//! The load of `scripts/bench reactions`.
//!
//! `reactions CLUSTER send COUNT` sends messages and prints their identities. `reactions CLUSTER react`
//! reads those from standard input and reacts to each message once.

use std::io::{self, BufRead as _, Write as _};
use std::time::Duration;

use chatty_client::{AccountId, Chat, Cluster, MessageId, Mid, Options, RoomId};
use tokio::task::JoinSet;

type Outcome<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// The number of users. Each has a room of their own.
const USERS: usize = 64;
/// The number of requests in flight.
const WINDOW: usize = 32 * USERS;
const TEXT_BYTES: usize = 128;

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.as_slice() {
        [cluster, task, count] if task == "send" => {
            send(&connect(cluster).await?, count.parse()?).await
        }
        [cluster, task] if task == "react" => react(&connect(cluster).await?).await,
        _ => Err("usage: reactions CLUSTER send COUNT | reactions CLUSTER react".into()),
    }
}

fn room_of(user: usize) -> String {
    format!("room-{user}")
}

async fn connect(cluster: &str) -> Outcome<Vec<Chat>> {
    let cluster = Cluster::open(cluster)?;
    let mut users = Vec::new();
    for user in 0..USERS {
        let nick = Some(format!("user-{user}"));
        let timeout = Duration::from_mins(1);
        let options = Options { nick, patience: timeout, ..Options::default() };
        let (chat, mut events) = Chat::connect(&cluster, options).await?;
        tokio::spawn(async move { while events.next().await.is_some() {} });
        chat.join(&room_of(user), 0).await?;
        users.push(chat);
    }
    Ok(users)
}

async fn send(users: &[Chat], count: usize) -> Outcome {
    let mut output = io::BufWriter::new(io::stdout());
    let requests =
        users.iter().enumerate().cycle().take(count).zip(0..).map(|((user, chat), nth)| {
            let chat = chat.clone();
            Ok(async move {
                let text = format!("{:.<TEXT_BYTES$}", format!("message {nth} "));
                let sent = chat.send(&room_of(user), &text).await?;
                let (room, account) = sent.room.zip(chat.state().account).ok_or("no identity")?;
                Ok(format!("{user} {} {} {}", room.bits(), account.bits(), sent.mid.bits()))
            })
        });
    run_all(requests, |line: String| writeln!(output, "{line}")).await?;
    Ok(output.flush()?)
}

async fn react(users: &[Chat]) -> Outcome {
    let requests = io::stdin().lock().lines().map(|line| {
        let numbers: Vec<u128> = line?.split(' ').map(str::parse).collect::<Result<_, _>>()?;
        let [user, room, account, mid] = numbers[..] else { return Err("invalid line".into()) };
        let chat = users.get(usize::try_from(user)?).ok_or("unknown user")?.clone();
        let room = RoomId::new(room);
        let account = AccountId::new(account);
        let mid = Mid::new(mid);
        Ok(async move { Ok(chat.react(MessageId { room, account, mid }, "👍").await?) })
    });
    run_all(requests, |()| Ok(())).await
}

/// Runs the requests, [`WINDOW`] at a time, and passes their results to `finish`.
async fn run_all<T: Send + 'static, F: Future<Output = Outcome<T>> + Send + 'static>(
    mut requests: impl Iterator<Item = Outcome<F>>,
    mut finish: impl FnMut(T) -> io::Result<()>,
) -> Outcome {
    let mut running = JoinSet::new();
    loop {
        for request in requests.by_ref().take(WINDOW - running.len()) {
            running.spawn(request?);
        }
        let Some(done) = running.join_next().await else { return Ok(()) };
        finish(done??)?;
    }
}
