//! The kinds of users, each with a real front end.

mod irc;
mod library;
mod screens;

use std::path::Path;

use chatty_client::Start;
use chatty_tests::{Browser, Release, TestCluster, programs};
use clap::ValueEnum;

use super::fault::HalfDeadFault;
use super::ledger::witness_on;
use super::traffic::{Client, Participant, Traffic};
use super::{HEALTHY, VICTIM};
use irc::IrcUser;
use library::LibraryUser;
use screens::{TerminalUser, WebUser};

/// The front end that a user has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum UserKind {
    /// The Rust library.
    Library,
    /// The interactive `chatty`.
    Terminal,
    /// The web app in Chromium.
    Web,
    /// An IRC client that is logged in, and reconnects to the next server at once.
    Irc,
    /// The interactive `chatty` of the newest release.
    Released,
}

impl UserKind {
    /// Only a current client looks for another server by itself. The others must be sent away.
    pub(super) const fn can_escape(self, fault: HalfDeadFault) -> bool {
        fault.is_of_disk() || matches!(self, Self::Library | Self::Terminal | Self::Web)
    }

    /// The nicks of the reader and the writer, which are also the names of their rooms.
    pub(super) fn nicks(self) -> [String; 2] {
        let kind = format!("{self:?}").to_lowercase();
        [format!("{kind}-reader"), format!("{kind}-writer")]
    }

    /// Runs the reader and the writer until the round ends.
    pub(super) fn run(self, cluster: &TestCluster, traffic: &Traffic) -> Result<(), String> {
        match self {
            Self::Library => self.drive(traffic, |nick| {
                LibraryUser::start(cluster, nick, Start::At(VICTIM.into()), &[nick.into()])
            }),
            Self::Terminal => self.drive_terminals(cluster, traffic, programs()),
            Self::Released => self.drive_terminals(cluster, traffic, &Release::LAST.programs()),
            Self::Irc => self.drive(traffic, |nick| IrcUser::start(cluster, nick)),
            Self::Web => {
                let browser = Browser::start().ok_or("there is no Chromium: see --users")?;
                self.drive(traffic, |nick| Ok(WebUser::start(&browser, cluster, nick)))
            }
        }
    }

    fn drive_terminals(
        self,
        cluster: &TestCluster,
        traffic: &Traffic,
        programs: &Path,
    ) -> Result<(), String> {
        self.drive(traffic, |nick| {
            TerminalUser::start(&cluster.user(nick).on(VICTIM).with_programs(programs))
        })
    }

    fn drive<C: Client>(
        self,
        traffic: &Traffic,
        start: impl Fn(&str) -> Result<C, String>,
    ) -> Result<(), String> {
        let [reader, writer] = self.nicks();
        let readers_client = Box::new(start(&reader)?);
        let writers_client = Box::new(start(&writer)?);

        traffic.drive(vec![
            Participant { nick: reader, posts_in: Vec::new(), client: readers_client },
            Participant { nick: writer.clone(), posts_in: vec![writer], client: writers_client },
        ])
    }
}

/// Runs a client on each healthy server until the round ends. The first posts in all rooms.
pub fn run_witnesses(
    cluster: &TestCluster,
    rooms: &[String],
    traffic: &Traffic,
) -> Result<(), String> {
    let mut witnesses = Vec::new();
    for server in HEALTHY {
        let nick = witness_on(server);
        let client = LibraryUser::start(cluster, &nick, Start::Only(server.into()), rooms)?;
        let posts_in = if witnesses.is_empty() { rooms.to_vec() } else { Vec::new() };
        witnesses.push(Participant { nick, posts_in, client: Box::new(client) });
    }
    traffic.drive(witnesses)
}
