//! A program that uses the Rust library.

use std::collections::BTreeMap;

use chatty_client::{
    Chat, Cluster, Event, Events, IdentityAt, Level, Options, Start, Target, Ticket,
};
use chatty_tests::{LONG, TestCluster};

use crate::rounds::clients::runtime::NetRuntime;
use crate::rounds::half_dead::ledger::View;
use crate::rounds::half_dead::traffic::Client;

pub struct LibraryUser {
    chat: Chat,
    events: Events,
    received: Vec<String>,
    unreplicated: BTreeMap<Ticket, String>,
    runtime: NetRuntime,
}

impl LibraryUser {
    pub fn start(
        cluster: &TestCluster,
        nick: &str,
        start: Start,
        rooms: &[String],
    ) -> Result<Self, String> {
        let servers = Cluster::load(&cluster.dir()).map_err(|error| error.to_string())?;
        let options = Options {
            nick: Some(nick.into()),
            identity: IdentityAt::Nowhere,
            start,
            patience: LONG,
            ..Options::default()
        };

        let runtime = NetRuntime::here()?;
        let connected = runtime.run(async move { Chat::connect(&servers, options).await })?;
        let (chat, events) = connected.map_err(|error| format!("{nick}: {error}"))?;

        for room in rooms {
            let chat = chat.clone();
            let room = room.clone();
            let joined = runtime.run(async move { chat.join(&room, 0).await })?;
            joined.map_err(|error| format!("{nick}: {error}"))?;
        }
        Ok(Self { chat, events, received: Vec::new(), unreplicated: BTreeMap::new(), runtime })
    }
}

impl Client for LibraryUser {
    fn send(&mut self, room: &str, text: &str) -> Result<(), String> {
        let chat = self.chat.clone();
        let room = Target::Room(room.into());
        let message = text.to_owned();
        let submit = async move { chat.submit(room, &message, Level::Replicated).await };

        let ticket = self.runtime.run(submit)?.map_err(|failure| failure.to_string())?;
        self.unreplicated.insert(ticket, text.into());
        Ok(())
    }

    fn look(&mut self) -> Result<View, String> {
        while let Some(event) = self.events.next_ready() {
            match event {
                Event::Message(message) => self.received.push(message.text),
                Event::State(state) if state.level == Level::Replicated => {
                    self.unreplicated.remove(&state.ticket);
                }
                Event::Ended(failure) => return Err(format!("the session has ended: {failure:?}")),
                _ => {}
            }
        }

        let pending = self.unreplicated.values().cloned().collect();
        Ok(View { messages: self.received.clone(), pending })
    }
}
