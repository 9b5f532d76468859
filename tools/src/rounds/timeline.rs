//! Reads the final timelines and room state from every server.

use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_client::{Chat, Cluster, Events, IdentityAt, Options, Start, Target};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::time::Key;
use chatty_simulations::history::{RoomState, SeenMessage};

use super::clients::session_recorder::shown_on;

/// An idle server answers immediately, so a timeout is a finding.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// The page size for reading a whole timeline.
const PAGE_LINES: u32 = 500;

/// A timeline, and an account that may read it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timeline {
    /// Its display name.
    pub name: String,
    /// Its room.
    pub room: RoomId,
    /// The target that its reader requests.
    pub of: Target,
    /// The file with the reader's account.
    pub reader: PathBuf,
}

impl Timeline {
    /// A room that everybody may read.
    pub fn public(name: &str, accounts: &Path) -> Self {
        let room = RoomId::public(name);
        let of = Target::Room(name.into());
        Self { name: name.into(), room, of, reader: accounts.join("reader.id") }
    }
}

async fn attach(cluster: &Cluster, server: &str, reader: &Path) -> Result<(Chat, Events), String> {
    let options = Options {
        identity: IdentityAt::File(reader.into()),
        start: Start::Only(server.to_owned()),
        patience: READ_TIMEOUT,
        ..Options::default()
    };
    Chat::connect(cluster, options).await.map_err(|error| failed(server, &error))
}

fn failed(server: &str, error: &dyn std::fmt::Display) -> String {
    format!("reading from {server}: {error}")
}

/// Timelines as one server has them, oldest first.
///
/// # Errors
/// A description of the failure.
pub async fn read(
    cluster: &Cluster,
    server: &str,
    timelines: &[Timeline],
) -> Result<Vec<Vec<SeenMessage>>, String> {
    let mut all = Vec::new();
    for of_reader in timelines.chunk_by(|one, next| one.reader == next.reader) {
        let Some(first) = of_reader.first() else { continue };
        let (chat, _events) = attach(cluster, server, &first.reader).await?;
        for timeline in of_reader {
            let lines = read_all_pages(&chat, &timeline.of).await;
            all.push(lines.map_err(|error| failed(server, &error))?);
        }
        chat.leave_cluster().await;
    }
    Ok(all)
}

async fn read_all_pages(
    chat: &Chat,
    of: &Target,
) -> Result<Vec<SeenMessage>, chatty_client::Failure> {
    let mut pages: Vec<Vec<SeenMessage>> = Vec::new();
    let mut before: Option<Key> = None;
    loop {
        let page = chat.page(of.clone(), before, PAGE_LINES).await?;
        before = page.lines.first().map(|line| line.key());
        pages.push(shown_on(&page));
        if !page.more || before.is_none() {
            break;
        }
    }
    Ok(pages.into_iter().rev().flatten().collect())
}

/// A room's topic and members as one server has them.
///
/// # Errors
/// A description of the failure.
pub async fn state(
    cluster: &Cluster,
    server: &str,
    room: &str,
    reader: &Path,
) -> Result<RoomState, String> {
    let (chat, _events) = attach(cluster, server, reader).await?;
    let topic = chat.topic(room, None).await.map_err(|error| failed(server, &error))?;
    let people = chat.who(room).await.map_err(|error| failed(server, &error))?;
    chat.leave_cluster().await;
    let members: Vec<(AccountId, String)> = people
        .into_iter()
        .filter(|user| user.member)
        .map(|user| (user.account, user.nick))
        .collect();
    Ok(RoomState { topic, members: members.into_iter().collect() })
}
