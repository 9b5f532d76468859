//! The clients that are connected while the servers are measured.

use std::thread::JoinHandle;
use std::time::Duration;

use chatty_client::{Chat, Cluster, IdentityAt, Options, Start};
use chatty_tests::team::Outcome;
use chatty_tests::{HttpConnection, LONG, TestCluster};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;

const ROOMS: usize = 6;
/// The last rooms are private, and the others public.
const PRIVATE_ROOMS: usize = 2;
const MEMBERS_PER_ROOM: usize = 6;
/// The length of a message, as in `chatty bench`.
const TEXT_BYTES: usize = 128;

/// A client that uses the library, and the room that it has open.
struct Member {
    chat: Chat,
    room: String,
}

/// The members of all rooms, and two listeners in the first room: an IRC client and an event stream.
pub struct Audience {
    members: Vec<Member>,
    /// Each listener's thread ends with its server, and returns how many messages it has received.
    listeners: [(&'static str, JoinHandle<usize>); 2],
}

impl Audience {
    /// Connects new users to new rooms. The members of a room are spread over the servers.
    pub fn connect(
        runtime: &Runtime,
        cluster: &TestCluster,
        description: &Cluster,
        round: u32,
    ) -> Outcome<Self> {
        let servers = cluster.names();
        let nick_of = |number: usize| format!("user{round}x{number}");
        let mut members = Vec::new();
        for number in 0..ROOMS * MEMBERS_PER_ROOM {
            let server = &servers[number % servers.len()];
            let chat = runtime.block_on(connect(description, nick_of(number), server))?;
            members
                .push(Member { chat, room: format!("room{round}x{}", number / MEMBERS_PER_ROOM) });
        }

        // A founder's server must know the users whom they add, and those users' servers the room.
        cluster.wait_converged();
        for room in ROOMS - PRIVATE_ROOMS..ROOMS {
            let first = room * MEMBERS_PER_ROOM;
            let founder = &members[first];
            let others: Vec<String> = (first + 1..first + MEMBERS_PER_ROOM).map(nick_of).collect();
            runtime.block_on(founder.chat.group(Some(&founder.room), &others))?;
        }
        cluster.wait_converged();
        for member in &members {
            runtime.block_on(member.chat.join(&member.room, 0))?;
        }

        let token = runtime.block_on(members[0].chat.create_api_token("benchmark"))?;
        cluster.wait_converged();
        let listeners = [
            ("IRC client", listen_over_irc(cluster, &format!("irc{round}"), &members[0].room)),
            ("event stream", listen_to_events(cluster, token.secret.reveal())?),
        ];
        Ok(Self { members, listeners })
    }

    /// Has the members send this many messages in turn, and waits until all are replicated.
    pub async fn send(&self, messages: u32, per_second: u32) -> Outcome {
        let mut ticks = tokio::time::interval(Duration::from_secs(1) / per_second);
        let mut sends = JoinSet::new();
        for member in self.members.iter().cycle().take(messages as usize) {
            ticks.tick().await;
            let chat = member.chat.clone();
            let room = member.room.clone();
            sends.spawn(async move { chat.send(&room, &"x".repeat(TEXT_BYTES)).await });
        }

        while let Some(sent) = sends.join_next().await {
            sent??;
        }
        Ok(())
    }

    /// Ends the members' sessions.
    pub async fn leave(&self) {
        for member in &self.members {
            member.chat.leave_cluster().await;
        }
    }

    /// Fails unless both listeners have received messages. The servers must have stopped.
    pub fn check_listeners(self) -> Outcome {
        for (name, thread) in self.listeners {
            if !thread.join().is_ok_and(|messages| messages > 0) {
                return Err(format!("the {name} has received no messages").into());
            }
        }
        Ok(())
    }
}

/// Connects a new user, who discards what they receive.
async fn connect(description: &Cluster, nick: String, server: &str) -> Outcome<Chat> {
    let options = Options {
        nick: Some(nick),
        identity: IdentityAt::Nowhere,
        start: Start::Only(server.into()),
        patience: LONG,
        ..Options::default()
    };
    let (chat, mut events) = Chat::start(description, options).await?;
    tokio::spawn(async move { while events.next().await.is_some() {} });
    chat.attached().await?;
    Ok(chat)
}

fn listen_over_irc(cluster: &TestCluster, nick: &str, room: &str) -> JoinHandle<usize> {
    let mut client = cluster.irc("s2", nick);
    client.command(&format!("JOIN #{room}"));
    std::thread::spawn(move || {
        client.read_to_end().iter().filter(|line| line.command == "PRIVMSG").count()
    })
}

fn listen_to_events(cluster: &TestCluster, token: &str) -> Outcome<JoinHandle<usize>> {
    let url = cluster.web_address("s3") + "/api/v1/events";
    let authorization = format!("Authorization: Bearer {token}");
    let mut connection = HttpConnection::send("GET", &url, &[authorization.as_str()], b"");
    connection.read_head()?;

    Ok(std::thread::spawn(move || {
        let blocks = std::iter::from_fn(|| connection.read_block().ok().flatten());
        blocks.filter(|lines| lines.iter().any(|line| line == "event: message")).count()
    }))
}
