//! Scripts in which mentions meet partitions, late arrival and wiped disks.
//!
//! The rule is that every mention which a user may read was either shown to them or is unread in their Activity, on
//! every server. What was shown is what the script reported, so the check knows nothing of the index.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_core::chat::features::Mark;
use chatty_core::chat::features::timeline::activity::{
    ActivityFilter, ActivityKind, ActivityPage, ActivityUpdate, ListActivity, WatchActivity,
};
use chatty_core::chat::features::timeline::flags::{FlagChange, MarkPosition, SetFlags};
use chatty_core::chat::features::timeline::urgent::SendMessage;
use chatty_core::event::Identity;
use chatty_core::id::{Mid, RoomId};
use chatty_core::session::{Item, Level, Send, ServerState, Target};
use chatty_core::time::Key;
use chatty_core::types::message::{Extras, Reply};

use super::steps::Actor;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::room_access::ban;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::{ScenarioResult, ScenarioStop};

/// How many random steps a run has.
const STEPS: usize = 60;

/// A private room with a writer, and a reader whose Activity is checked.
struct Inbox {
    room: RoomId,
    name: String,
    host: Actor,
    /// The sessions of each user, by server.
    writers: Vec<Actor>,
    readers: Vec<Actor>,
    /// The messages that are not deleted.
    messages: Vec<Identity>,
    /// Those that mention the reader, and were not shown to them.
    unseen: BTreeSet<Identity>,
    /// The same for replies in the reader's thread.
    unseen_replies: BTreeSet<Identity>,
    /// The first message of that thread.
    root: Identity,
}

impl Inbox {
    fn new(context: &mut ScenarioContext<'_>) -> ScenarioResult<Self> {
        let (room, name, guests) = context.private_room([A, B, C])?;
        let [host, writer, reader] = guests.map(|guest| Actor { guest, server: A });
        context.wait_for_sync(&[A, B, C])?;

        let mut everywhere = |actor| {
            [A, B, C]
                .into_iter()
                .map(|n| context.same_actor(actor, n))
                .collect::<ScenarioResult<Vec<_>>>()
        };

        let writers = everywhere(&writer)?;
        let readers = everywhere(&reader)?;
        let root = Identity { room, account: reader.guest.account, mid: context.mid() };
        let (messages, unseen, unseen_replies) = Default::default();
        let inbox =
            Self { room, name, host, writers, readers, messages, unseen, unseen_replies, root };
        for reader in &inbox.readers {
            context.perform(reader.guest.id, &WatchActivity::default())?;
            context.wait_for_sync(&[A, B, C])?;
        }

        inbox.publish(context, &inbox.readers[A], root.mid, "root", Extras::default())?;
        context.wait_for_sync(&[A, B, C])?;
        Ok(inbox)
    }

    fn publish(
        &self,
        context: &mut ScenarioContext<'_>,
        by: &Actor,
        mid: Mid,
        text: &str,
        extras: Extras,
    ) -> ScenarioResult<Identity> {
        let answer = context.call(by.guest.id, |request| {
            let to = Target::Room(self.name.clone());
            let text = text.into();
            SendMessage::request(
                Send { request, to, mid, text, level: Level::Stored },
                extras.clone(),
            )
        })?;
        let Item::Sent(_) = answer else { return Err(ScenarioStop::Inconclusive) };
        Ok(Identity { room: self.room, account: by.guest.account, mid })
    }

    /// The writer sends a message at some servers, as after a failover.
    fn send(
        &mut self,
        context: &mut ScenarioContext<'_>,
        servers: &[usize],
        text: &str,
        is_reply: bool,
    ) -> ScenarioResult {
        let mut extras = Extras::new(is_reply.then(|| Reply::to(self.root.into(), None)), None);
        extras.is_thread_only = is_reply;
        let mid = context.mid();
        let text = text.replace("@reader", &format!("@{}", self.readers[A].guest.nick));
        for n in servers {
            let message = self.publish(context, &self.writers[*n], mid, &text, extras.clone())?;
            self.unseen.extend(text.contains('@').then_some(message));
            self.unseen_replies.extend(is_reply.then_some(message));
            self.messages.extend((!self.messages.contains(&message)).then_some(message));
        }
        Ok(())
    }

    /// The messages that a server has, with their positions there.
    fn held(&self, context: &ScenarioContext<'_>, n: usize) -> Vec<(Identity, Key)> {
        let disk = &context.world.servers[n].disk;
        self.messages.iter().filter_map(|it| Some((*it, *disk.keys.get(it)?.first()?))).collect()
    }

    /// The reader looks at the end of the room, in a client that knows Activity or in one that shows everything.
    fn read_to_end(
        &mut self,
        context: &mut ScenarioContext<'_>,
        n: usize,
        is_released: bool,
    ) -> ScenarioResult {
        let held = self.held(context, n);
        let session = self.readers[n].guest.id;
        let shown: Vec<_> = held.iter().map(|(_, key)| (self.room, *key)).collect();
        if !is_released {
            return context.perform(session, &MarkPosition::new(shown)).map(drop);
        }

        context.call(session, |request| Mark { request, shown: shown.clone() }.into())?;
        for (message, _) in held {
            self.unseen.remove(&message);
            self.unseen_replies.remove(&message);
        }
        Ok(())
    }

    /// Wipes a server once the others have its events, and reconnects both users to it.
    fn wipe(&mut self, context: &mut ScenarioContext<'_>, n: usize) -> ScenarioResult {
        converge(context)?;
        context.kill(n);
        context.world.replace_disk(n, 100_000);
        converge(context)?;
        self.writers[n] = context.same_actor(&self.writers[n], n)?;
        self.readers[n] = context.same_actor(&self.readers[n], n)?;
        context.perform(self.readers[n].guest.id, &WatchActivity::default()).map(drop)
    }

    /// Checks the rule on every server, in the list and in the updates that each session has received.
    fn check(&self, context: &mut ScenarioContext<'_>) -> ScenarioResult {
        converge(context)?;
        context.advance(Duration::from_secs(1))?;
        for (n, reader) in self.readers.iter().enumerate() {
            let session = reader.guest.id;
            context.perform(session, &ListActivity::new(0, ActivityFilter::Unread, None, 100))?;
            let items = context.updates::<ActivityPage>(session).last().unwrap_or_default().items;
            let listed: Vec<_> =
                items.iter().map(|it| (it.kind, it.message, it.new_replies)).collect();
            let state = context
                .updates::<ActivityUpdate>(session)
                .flat_map(|it| it.rooms)
                .filter(|it| it.room == self.room)
                .last();

            let sent = state
                .into_iter()
                .flat_map(|it| it.unread)
                .map(|it| (it.kind, it.message.in_room(self.room), it.new_replies));
            let (threads, mentions): (Vec<_>, Vec<_>) =
                listed.iter().copied().partition(|(kind, ..)| *kind == ActivityKind::Thread);
            let unread: BTreeSet<_> = mentions.into_iter().map(|(_, message, _)| message).collect();
            let replies: usize = threads.into_iter().map(|(.., count)| usize::from(count)).sum();
            let server = context.server_name(n);
            context.require(
                &format!("{server} has {:?} unread, not {unread:?}", self.unseen),
                unread == self.unseen,
            )?;
            context.require(
                &format!("{server} counts the unread replies that are no mentions, not {replies}"),
                replies == self.unseen_replies.difference(&self.unseen).count(),
            )?;
            context.require(&format!("{server} has sent what it lists"), sent.eq(listed))?;
        }
        Ok(())
    }
}

fn converge(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    while !context.world.blocked.is_empty() {
        context.heal();
    }

    context.advance(Duration::from_millis(300))?;
    context.eventually("the servers converge", |it| {
        let all = &it.world.servers;
        all.iter().all(|server| {
            let is_ready = server
                .replica
                .as_ref()
                .is_some_and(|replica| replica.state() == ServerState::Ready);
            is_ready && server.disk.within() == all[A].disk.within()
        })
    })
}

/// A mention arrives late, behind more messages than a room's unread count covers. The reader has read past it, also
/// in a released client.
pub(super) fn a_mention_arrives_late(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let mut inbox = Inbox::new(context)?;
    context.isolate(C);
    inbox.send(context, &[C], "@reader from the ship", false)?;
    inbox.send(context, &[C], "@channel from the ship", true)?;
    for _ in 0..110 {
        inbox.send(context, &[A], "chatter", false)?;
    }

    inbox.read_to_end(context, A, true)?;
    inbox.check(context)?;
    inbox.read_to_end(context, B, false)?;
    inbox.wipe(context, A)?;
    inbox.check(context)?;
    context.require("two mentions are unread", inbox.unseen.len() == 2)
}

/// Random mentions, replies, deletions and reading at random servers, between partitions and wipes.
pub(super) fn mentions_meet_random_faults(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let mut inbox = Inbox::new(context)?;
    for _ in 0..STEPS {
        let n = context.rng.below(3) as usize;
        let other = context.rng.below(3) as usize;

        // What is in flight arrives, so that a server shows what its disk has.
        context.advance(Duration::from_millis(50))?;
        let held = inbox.held(context, n);
        let chosen = held
            .get(context.rng.below(held.len().max(1) as u64) as usize)
            .map(|(message, _)| *message);

        match (context.rng.below(20), chosen) {
            (0..7, _) => {
                let text = ["@reader", "@channel", "chatter"][context.rng.below(3) as usize];
                let is_reply = context.rng.one_in(3);
                inbox.send(context, &[n], text, is_reply)?;
            }
            (7, _) => inbox.send(context, &[n, other], "@reader", false)?,
            (8..11, Some(message)) => {
                let seen = SetFlags::new(inbox.room, vec![FlagChange::Seen(message.into())]);
                context.perform(inbox.readers[n].guest.id, &seen)?;
                inbox.unseen.remove(&message);
                inbox.unseen_replies.remove(&message);
            }
            (11, Some(message)) => {
                context.delete(&inbox.writers[n], message)?;
                inbox.messages.retain(|it| *it != message);
                inbox.unseen.remove(&message);
                inbox.unseen_replies.remove(&message);
            }
            (12 | 13, _) => inbox.read_to_end(context, n, false)?,
            (14, _) => inbox.read_to_end(context, n, true)?,
            (15 | 16, _) => context.isolate(n),
            (17, _) => inbox.wipe(context, n)?,
            (18, _) => inbox.check(context)?,
            _ => {}
        }
    }
    inbox.check(context)
}

/// The reader is banned while their server is cut off, and is mentioned there meanwhile. Afterwards no server lists
/// anything of the room.
pub(super) fn a_mentioned_user_is_banned(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let mut inbox = Inbox::new(context)?;
    inbox.send(context, &[A], "@reader before", false)?;
    inbox.check(context)?;
    context.isolate(C);
    context.perform(inbox.host.guest.id, &ban(inbox.room, &inbox.readers[A].guest))?;
    inbox.send(context, &[C], "@reader meanwhile", true)?;
    (inbox.unseen, inbox.unseen_replies) = Default::default();
    inbox.check(context)
}

/// A message is saved on one side of a partition and deleted on the other. No disk keeps the flag.
pub(super) fn a_saved_message_is_deleted(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let mut inbox = Inbox::new(context)?;
    inbox.send(context, &[A], "chatter", false)?;
    converge(context)?;
    context.isolate(C);

    let message = inbox.messages[0];
    let save = SetFlags::new(inbox.room, vec![FlagChange::Save(message.into(), true)]);
    context.perform(inbox.readers[C].guest.id, &save)?;
    context.delete(&inbox.writers[A], message)?;
    converge(context)?;
    context.eventually("the flag is erased", |it| {
        it.world.servers.iter().all(|server| {
            let mut events = server.disk.logs().values().flatten();
            server.disk.activity.is_empty() && events.all(|entry| entry.event.flag().is_none())
        })
    })
}
