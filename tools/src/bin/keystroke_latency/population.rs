//! The other users of the cluster: those who fill its rooms, and those who chat during the
//! measurement.
//!
//! Each is a named account that sends its share of the messages, with many in flight. It then joins
//! and disconnects, because two thousand connected users would take CPU time from the client under
//! test.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use chatty_client::{Chat, Cluster, IdentityAt, Level, Options, Target};
use tokio::runtime::Runtime;
use tokio::sync::Semaphore;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{interval, sleep};

/// The active room.
pub const ROOM: &str = "harbour";
/// The user who presses the keys.
pub const TYPIST: &str = "typist";
/// The prefix of each message in the active room, followed by its number.
const LINE: &str = "line-";
/// Digits of that number.
const DIGITS: usize = 7;
/// How many users connect concurrently.
const AT_ONCE: usize = 64;
/// Rooms joined in one session, which has at most 256 open.
const ROOMS_AT_ONCE: usize = 200;
/// The request timeout, which is long because the servers are busy.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The background traffic, in messages per second.
pub const RATE: u32 = 500;
/// How many users take turns sending it.
const TALKERS: u32 = 5;

/// The size of the test data.
#[derive(Clone, Copy, Debug)]
pub struct Sizes {
    /// The number of rooms, including the active one.
    pub rooms: usize,
    /// The number of messages in the active room.
    pub lines: u64,
    /// The number of users in the active room.
    pub people: usize,
}

impl Sizes {
    /// The rooms other than the active one.
    fn others(self) -> impl Iterator<Item = String> {
        (1..self.rooms).map(|room| format!("room-{room:04}"))
    }
}

fn line(number: u64) -> String {
    format!("{LINE}{number:0DIGITS$} and a few words that somebody said")
}

/// The lowest message number in a text, if any.
pub fn first_line(text: &str) -> Option<u64> {
    let numbers = text.split(LINE).skip(1);
    numbers.filter_map(|rest| rest.get(..DIGITS)?.parse().ok()).min()
}

async fn connect(cluster: &Cluster, nick: &str, identity: IdentityAt) -> Result<Chat, String> {
    let options =
        Options { nick: Some(nick.into()), identity, patience: TIMEOUT, ..Options::default() };
    // Their events are not needed.
    let (chat, _) =
        Chat::connect(cluster, options).await.map_err(|reason| format!("{nick}: {reason}"))?;
    Ok(chat)
}

/// Creates the rooms, users and messages, and an account that is a member of all rooms.
pub async fn fill(cluster: &Cluster, sizes: Sizes, typist: &Path) -> Result<(), String> {
    let next = Arc::new(AtomicU64::new(1));
    let turns = Arc::new(Semaphore::new(AT_ONCE));
    let mut people = JoinSet::new();
    for nth in 0..sizes.people {
        let turn = turns.clone().acquire_owned().await.map_err(|reason| reason.to_string())?;
        let cluster = cluster.clone();
        let next = next.clone();
        people.spawn(async move {
            let result = populate_as_user(&cluster, sizes, nth, &next).await;
            drop(turn);
            result
        });
        while let Some(result) = people.try_join_next() {
            result.map_err(|reason| reason.to_string())??;
        }
    }

    while let Some(result) = people.join_next().await {
        result.map_err(|reason| reason.to_string())??;
    }

    let rooms: Vec<String> = sizes.others().chain([ROOM.to_owned()]).collect();
    for rooms in rooms.chunks(ROOMS_AT_ONCE) {
        let chat = connect(cluster, TYPIST, IdentityAt::File(typist.into())).await?;
        for room in rooms {
            chat.join(room, 0).await.map_err(|reason| format!("{room}: {reason}"))?;
        }
        chat.leave_cluster().await;
    }
    count(cluster, sizes).await
}

/// One user sends their share, joins their rooms and disconnects.
async fn populate_as_user(
    cluster: &Cluster,
    sizes: Sizes,
    nth: usize,
    next: &AtomicU64,
) -> Result<(), String> {
    let nick = format!("p{nth:05}");
    let failed = |reason: chatty_client::Failure| format!("{nick}: {reason}");
    let chat = connect(cluster, &nick, IdentityAt::Nowhere).await?;
    for room in sizes.others().skip(nth).step_by(sizes.people) {
        chat.send(&room, "hello").await.map_err(failed)?;
        chat.join(&room, 0).await.map_err(failed)?;
    }

    let people = sizes.people as u64;
    let nth = nth as u64;
    let share = sizes.lines / people + u64::from(nth < sizes.lines % people);
    for left in (0..share).rev() {
        let to = Target::Room(ROOM.into());
        let text = line(next.fetch_add(1, Ordering::Relaxed));
        if left > 0 {
            chat.submit(to, &text, Level::Stored).await.map_err(failed)?;
        } else {
            // Messages are accepted in order, so waiting for the last covers all.
            chat.say(to, &text, Level::Stored).await.map_err(failed)?;
        }
    }

    chat.join(ROOM, 0).await.map_err(failed)?;
    chat.leave_cluster().await;
    Ok(())
}

/// Waits until all rooms and messages exist.
async fn count(cluster: &Cluster, sizes: Sizes) -> Result<(), String> {
    let chat = connect(cluster, "counter", IdentityAt::Nowhere).await?;
    let began = Instant::now();
    loop {
        let rooms = chat.rooms().await.map_err(|reason| reason.to_string())?;
        let lines = rooms.iter().find(|room| room.name == ROOM).map_or(0, |room| room.messages);
        if lines == sizes.lines && rooms.len() == sizes.rooms {
            chat.leave_cluster().await;
            return Ok(());
        }
        if began.elapsed() > TIMEOUT {
            return Err(format!("{} rooms, and {lines} lines in {ROOM}", rooms.len()));
        }
        sleep(Duration::from_millis(100)).await;
    }
}

/// Users who chat in the active room until they are stopped.
pub struct BackgroundTraffic {
    began: Instant,
    is_over: Arc<AtomicBool>,
    talkers: Vec<JoinHandle<Result<u32, String>>>,
}

impl BackgroundTraffic {
    /// Starts the traffic, continuing the message numbers.
    pub fn start(runtime: &Runtime, cluster: &Cluster, sizes: Sizes) -> Result<Self, String> {
        let next = Arc::new(AtomicU64::new(sizes.lines + 1));
        let is_over = Arc::new(AtomicBool::new(false));
        let mut talkers = Vec::new();
        for nth in 0..TALKERS {
            let nick = format!("talker-{nth}");
            let chat = runtime.block_on(connect(cluster, &nick, IdentityAt::Nowhere))?;
            talkers.push(runtime.spawn(talk(chat, next.clone(), is_over.clone())));
        }
        Ok(Self { began: Instant::now(), is_over, talkers })
    }

    /// Stops the traffic. Fails if too few messages were sent.
    pub fn end(self, runtime: &Runtime) -> Result<(), String> {
        self.is_over.store(true, Ordering::Relaxed);
        let seconds = self.began.elapsed().as_secs_f64();
        let mut sent = 0;
        for talker in self.talkers {
            sent += runtime.block_on(talker).map_err(|reason| reason.to_string())??;
        }

        let rate = f64::from(sent) / seconds;
        if rate < f64::from(RATE) * 0.9 {
            return Err(format!("only {rate:.0} lines a second were said, and not {RATE}"));
        }
        Ok(())
    }
}

/// Sends a message on each tick and returns how many were sent.
async fn talk(chat: Chat, next: Arc<AtomicU64>, is_over: Arc<AtomicBool>) -> Result<u32, String> {
    let mut turns = interval(Duration::from_secs(1) * TALKERS / RATE);
    let mut sent = 0;
    while !is_over.load(Ordering::Relaxed) {
        turns.tick().await;
        let to = Target::Room(ROOM.into());
        let text = line(next.fetch_add(1, Ordering::Relaxed));
        chat.submit(to, &text, Level::Stored).await.map_err(|reason| reason.to_string())?;
        sent += 1;
    }
    chat.leave_cluster().await;
    Ok(sent)
}

/// Reports which server the typist is attached to.
pub struct Watcher(Chat);

impl Watcher {
    /// Connects to the cluster.
    pub fn start(runtime: &Runtime, cluster: &Cluster) -> Result<Self, String> {
        runtime.block_on(connect(cluster, "watcher", IdentityAt::Nowhere)).map(Self)
    }

    /// The one server that the typist is attached to.
    pub fn current_server(&self, runtime: &Runtime) -> Result<String, String> {
        let began = Instant::now();
        loop {
            let user =
                runtime.block_on(self.0.person(TYPIST)).map_err(|reason| reason.to_string())?;
            match user.servers.as_slice() {
                [server] => return Ok(server.to_string()),
                servers if began.elapsed() > TIMEOUT => {
                    return Err(format!("{TYPIST} is at {} servers", servers.len()));
                }
                _ => std::thread::sleep(Duration::from_millis(50)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_of_the_lines_on_a_screen_is_found_by_its_number() {
        let screen = format!("16:02 ann {}\n16:02 bob {}", line(31), line(7));
        assert_eq!(first_line(&screen), Some(7));
        assert_eq!(first_line("line- and line-12"), None);
    }
}
