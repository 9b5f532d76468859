//! The users and the push service of a script.

use std::collections::BTreeMap;
use std::time::Duration;

use chatty_core::chat::features::Feature;
use chatty_core::chat::features::account::push::SubscribePush;
use chatty_core::chat::features::timeline::urgent::SendMessage;
use chatty_core::chat::push::rank_score;
use chatty_core::event::Identity;
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Level, Send, Target};
use chatty_core::time::{Key, Time};
use chatty_core::types::message::Extras;
use chatty_core::types::push::{Authority, Push, PushOutcome, PushSettings, Subscription};

use crate::scenarios::context::ScenarioContext;
use crate::scenarios::privacy::attach;
use crate::scenarios::visitors::{Guest, Visitor};
use crate::scenarios::{ScenarioResult, ScenarioStop};

const SERVICE: &str = "push.example";
/// How long the push service takes to respond.
const RESPONSE_TIME: Duration = Duration::from_millis(100);
/// Enough seconds for every server's turn and the first server's retry.
const ALL_TURNS: u64 = 40;

/// A request that the push service has received.
pub(super) struct Attempt {
    pub(super) server: usize,
    pub(super) at: Time,
    pub(super) push: Push,
    pub(super) outcome: PushOutcome,
}

impl Attempt {
    pub(super) fn device(&self) -> &str {
        device_of(&self.push)
    }
}

pub(super) fn endpoint_of(device: &str) -> String {
    format!("https://{SERVICE}/{device}")
}

fn device_of(push: &Push) -> &str {
    push.subscription.endpoint.rsplit('/').next().unwrap_or_default()
}

/// A world in which Ann and Bob are members of a private room, and Bob has subscribed.
pub(in crate::scenarios) struct PushScenario<'a> {
    pub(super) stage: ScenarioContext<'a>,
    /// The servers, as ranked for Bob.
    pub(super) ranked: [usize; 3],
    /// The room's founder, who is connected to the last server.
    pub(super) ann: Guest,
    /// The subscriber, who is connected to the second server.
    pub(super) bob: Guest,
    /// A third member.
    pub(super) cid: Guest,
    pub(super) room: RoomId,
    pub(super) room_name: String,
    /// What the push service answers to each server.
    pub(super) responses: [PushOutcome; 3],
    /// What it answers for some devices, where it would otherwise accept the push.
    pub(super) broken_devices: BTreeMap<&'static str, PushOutcome>,
    pub(super) attempts: Vec<Attempt>,
}

impl<'a> PushScenario<'a> {
    pub(in crate::scenarios) fn new(mut context: ScenarioContext<'a>) -> ScenarioResult<Self> {
        let mut ranked = [0, 1, 2];
        let (room, room_name, [mut ann, mut bob, cid]) = context.private_room(ranked)?;
        ranked.sort_by_key(|n| std::cmp::Reverse(rank_score(bob.account, context.server_name(*n))));
        ann.id = attach(&mut context, ranked[2], &ann.token)?;
        bob.id = attach(&mut context, ranked[1], &bob.token)?;

        let responses = [PushOutcome::Accepted; 3];
        let attempts = Vec::new();
        let mut scenario = Self {
            stage: context,
            ranked,
            ann,
            bob,
            cid,
            room,
            room_name,
            responses,
            broken_devices: BTreeMap::new(),
            attempts,
        };
        ranked.into_iter().for_each(|n| scenario.enable_push(n));
        scenario.subscribe(scenario.bob.id, "phone")?;
        Ok(scenario)
    }

    pub(super) fn enable_push(&mut self, n: usize) {
        let settings = PushSettings::new(
            Vec::new(),
            Authority::parse(SERVICE).into_iter().collect::<Vec<_>>(),
        );
        if let Some(replica) = &mut self.stage.world.servers[n].replica {
            replica.enable_push(settings);
        }
    }

    pub(super) fn restart(&mut self, n: usize) {
        self.stage.start(n);
        self.enable_push(n);
    }

    /// Makes a change and waits until all running servers have it.
    pub(super) fn change(&mut self, visitor: Visitor, feature: &impl Feature) -> ScenarioResult {
        self.stage.perform(visitor, feature)?;
        let mut running = self.ranked.to_vec();
        running.retain(|n| self.stage.world.servers[*n].is_alive());
        self.stage.wait_for_sync(&running)
    }

    pub(super) fn subscribe(&mut self, visitor: Visitor, device: &str) -> ScenarioResult {
        let endpoint = endpoint_of(device);
        self.change(
            visitor,
            &SubscribePush::new(Subscription::new(endpoint, vec![4; 65], vec![0; 16])),
        )
    }

    fn send(&mut self, from: &Guest, to: &Target, text: &str) -> ScenarioResult<(Identity, Key)> {
        let mid = self.stage.mid();
        match self.stage.send_message(from.id, to, text, mid)? {
            Item::Sent(sent) => {
                Ok((Identity { room: sent.room, account: from.account, mid }, sent.key))
            }
            _ => Err(ScenarioStop::Inconclusive),
        }
    }

    /// Sends a message to the room.
    pub(super) fn post_as(&mut self, from: &Guest, text: &str) -> ScenarioResult<(Identity, Key)> {
        self.send(from, &Target::Room(self.room_name.clone()), text)
    }

    /// Ann sends a message to the room.
    pub(super) fn post(&mut self, text: &str) -> ScenarioResult<(Identity, Key)> {
        self.post_as(&self.ann.clone(), text)
    }

    /// Ann mentions Bob in the room.
    pub(super) fn mention(&mut self, text: &str) -> ScenarioResult<(Identity, Key)> {
        self.post(&format!("@{} {text}", self.bob.nick))
    }

    /// Ann sends a message with extras to the room.
    pub(super) fn post_with(
        &mut self,
        text: &str,
        extras: &Extras,
    ) -> ScenarioResult<(Identity, Key)> {
        let mid = self.stage.mid();
        let room = &self.room_name;
        let answer = self.stage.call(self.ann.id, |request| {
            let to = Target::Room(room.clone());
            let text = text.into();
            let level = Level::Stored;
            SendMessage::request(Send { request, to, mid, text, level }, extras.clone())
        })?;
        let Item::Sent(sent) = answer else { return Err(ScenarioStop::Inconclusive) };
        Ok((Identity { room: sent.room, account: self.ann.account, mid }, sent.key))
    }

    /// Ann mentions Bob in an urgent message.
    pub(super) fn urgent(&mut self, text: &str) -> ScenarioResult<(Identity, Key)> {
        let mut extras = Extras::default();
        extras.is_urgent = true;
        self.post_with(&format!("@{} {text}", self.bob.nick), &extras)
    }

    /// Ann sends Bob a direct message.
    pub(super) fn direct(&mut self, text: &str) -> ScenarioResult<(Identity, Key)> {
        self.send(&self.ann.clone(), &Target::Account(self.bob.account), text)
    }

    /// Runs the world and the push service.
    pub(super) fn run(&mut self, seconds: u64) -> ScenarioResult {
        let end = self.stage.world.time + Duration::from_secs(seconds);
        while self.stage.world.time < end {
            self.stage.advance(RESPONSE_TIME)?;
            for (server, response) in self.responses.into_iter().enumerate() {
                if self.stage.world.servers[server].is_paused(self.stage.world.time) {
                    continue;
                }

                let now = self.stage.world.now_of(server);
                while let Some(replica) = &mut self.stage.world.servers[server].replica
                    && let Some(push) = replica.poll_push()
                {
                    let outcome = match self.broken_devices.get(device_of(&push)) {
                        Some(broken) if response == PushOutcome::Accepted => *broken,
                        _ => response,
                    };
                    replica.on_push_sent(now, push.id, outcome);
                    self.stage.world.tick_soon(server);
                    self.attempts.push(Attempt { server, at: now.time, push, outcome });
                }
            }
        }
        Ok(())
    }

    /// Gives every server its turn. Then requires that the pushes accepted since the last call have
    /// these last words, in any order, and returns them.
    pub(super) fn expect(&mut self, words: &[&str]) -> ScenarioResult<Vec<Attempt>> {
        self.run(ALL_TURNS)?;
        let mut accepted = std::mem::take(&mut self.attempts);
        accepted.retain(|attempt| attempt.outcome == PushOutcome::Accepted);
        let mut found: Vec<&str> =
            accepted.iter().filter_map(|attempt| attempt.push.text.rsplit(' ').next()).collect();
        let mut words = words.to_vec();
        found.sort_unstable();
        words.sort_unstable();
        self.stage.require(&format!("the pushes are {words:?}, not {found:?}"), found == words)?;
        Ok(accepted)
    }

    /// Requires exactly one push, from this server.
    pub(super) fn expect_from(&mut self, server: usize, word: &str) -> ScenarioResult {
        let is_from_it = self.expect(&[word])?.iter().all(|attempt| attempt.server == server);
        self.stage.require(&format!("{} sends it", self.stage.server_name(server)), is_from_it)
    }
}
