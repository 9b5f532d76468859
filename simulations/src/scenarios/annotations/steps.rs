//! What the scripts do and expect.

use chatty_core::chat::features::Feature;
use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use chatty_core::chat::features::timeline::replies::SendReply;
use chatty_core::event::Identity;
use chatty_core::id::{Log, Mid, RoomId};
use chatty_core::kit;
use chatty_core::session::{Item, Level, Mode, Request, Send, Target};
use chatty_core::store::{Query, Rows};
use chatty_core::types::message::Reply;

use crate::scenarios::context::ScenarioContext;
use crate::scenarios::privacy::attach;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::visitors::Guest;
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::UserAction;
use crate::user::PRIVATE_ROOM;

/// A visitor's session at a server, in the room that all users watch.
#[derive(Clone, Debug)]
pub(super) struct Actor {
    pub(super) guest: Guest,
    pub(super) server: usize,
}

impl ScenarioContext<'_> {
    /// Has a user perform an action.
    pub(in crate::scenarios) fn act(&mut self, p: usize, action: &UserAction) -> ScenarioResult {
        self.world.act(p, action).map_err(|what| self.violation(what))
    }

    /// Has all users join the room in which the scripts play. The first one founds it.
    pub(in crate::scenarios) fn gather_users(&mut self) -> ScenarioResult {
        for p in 0..self.world.users.len() {
            self.act(p, &UserAction::JoinPrivate)?;
            self.eventually("a user joins", |it| it.world.users[p].has_open(PRIVATE_ROOM))?;
            self.wait_for_sync(&[A, B, C])?;
        }
        Ok(())
    }

    /// Makes all users fail over to this server.
    pub(super) fn move_users(&mut self, n: usize) -> ScenarioResult {
        let server = self.server_name(n).clone();
        for p in 0..self.world.users.len() {
            self.world.users[p].only_server = Some(n);
            if self.world.users[p].client().server() != Some(&server) {
                self.world.reset_client(p);
            }
        }

        self.eventually("the users fail over", |it| {
            it.world.users.iter().all(|user| user.client().server() == Some(&server))
        })?;
        self.wait_for_users()
    }

    /// Runs the world until nothing is on its way to a user.
    pub(super) fn wait_for_users(&mut self) -> ScenarioResult {
        self.advance(std::time::Duration::from_millis(20))?;
        self.eventually("the users catch up", |it| !it.world.is_behind())
    }

    pub(super) fn wait_for_delivery(&mut self, message: Identity) -> ScenarioResult {
        self.eventually("all users receive the message", |it| {
            it.world.users.iter().all(|user| user.has_received(&message))
        })
    }

    /// Breaks a server's links, and prevents new ones.
    pub(super) fn isolate(&mut self, n: usize) {
        [A, B, C].into_iter().filter(|other| *other != n).for_each(|other| self.unlink(n, other));
    }

    /// A new member of the room, whom all servers know.
    pub(super) fn actor(&mut self, server: usize) -> ScenarioResult<Actor> {
        let guest = self.guest(server)?;
        self.open_room(guest.id, PRIVATE_ROOM, Mode::Join)?;
        self.wait_for_sync(&[A, B, C])?;
        Ok(Actor { guest, server })
    }

    /// Another session of the same account.
    pub(super) fn same_actor(&mut self, actor: &Actor, server: usize) -> ScenarioResult<Actor> {
        let id = attach(self, server, &actor.guest.token)?;
        Ok(Actor { guest: Guest { id, ..actor.guest.clone() }, server })
    }

    /// Sends a message with this ID, and requires that it is acknowledged.
    pub(super) fn publish_as(
        &mut self,
        actor: &Actor,
        mid: Mid,
        text: &str,
        reply: Option<Reply>,
    ) -> ScenarioResult<Identity> {
        let answer = self.call(actor.guest.id, |request| {
            let to = Target::Room(PRIVATE_ROOM.into());
            let text = text.into();
            let send = Send { request, to, mid, text, level: Level::Stored };
            match reply {
                Some(reply) => SendReply::request(send, reply),
                None => Request::Send(send),
            }
        })?;
        let Item::Sent(_) = answer else { return Err(ScenarioStop::Inconclusive) };
        Ok(Identity { room: RoomId::public(PRIVATE_ROOM), account: actor.guest.account, mid })
    }

    pub(super) fn publish(&mut self, actor: &Actor, text: &str) -> ScenarioResult<Identity> {
        let mid = self.mid();
        self.publish_as(actor, mid, text, None)
    }

    pub(super) fn reply(&mut self, actor: &Actor, to: Identity) -> ScenarioResult<Identity> {
        let mid = self.mid();
        self.publish_as(actor, mid, "a reply", Some(Reply::to(to.into(), None)))
    }

    /// Sends a request without waiting for anything.
    pub(super) fn submit(&mut self, actor: &Actor, mid: Mid, feature: &impl Feature) {
        let request = kit::feature_request(self.request_id(), mid, feature);
        self.request(actor.guest.id, request);
    }

    /// Runs the world until a server has written an event of its own for this request.
    pub(super) fn wait_for_write(&mut self, n: usize, mid: Mid) -> ScenarioResult {
        self.eventually("a server writes the annotation", |it| {
            let own = Log::of(it.world.servers[n].origin);
            let mut events = it.world.ledger.events(mid).iter().filter(|entry| entry.log == own);
            events.any(|entry| it.holds(n, entry.event.id(own)))
        })
    }

    /// Writes an annotation, without waiting for other servers as its response does.
    fn annotate(&mut self, actor: &Actor, feature: &impl Feature) -> ScenarioResult<Mid> {
        let mid = self.mid();
        self.submit(actor, mid, feature);
        self.wait_for_write(actor.server, mid).map(|()| mid)
    }

    pub(super) fn edit(&mut self, by: &Actor, of: Identity, text: &str) -> ScenarioResult<Mid> {
        self.annotate(by, &EditMessage::new(of, text.into()))
    }

    pub(super) fn delete(&mut self, by: &Actor, message: Identity) -> ScenarioResult<Mid> {
        self.annotate(by, &DeleteMessage::new(message))
    }

    pub(super) fn react(&mut self, by: &Actor, message: Identity) -> ScenarioResult<Mid> {
        self.annotate(by, &React::new(message, "👍".into(), true))
    }

    /// Whether a server's disk has the contents of this message or annotation.
    pub(super) fn has_contents(&self, n: usize, mid: Mid) -> bool {
        let disk = &self.world.servers[n].disk;
        self.world.ledger.events(mid).iter().any(|entry| disk.copy_of(entry) == Some(entry))
    }

    /// Heals everything, and requires that all servers show this text, or no message.
    pub(super) fn expect_text(&mut self, message: Identity, text: Option<&str>) -> ScenarioResult {
        self.heal();
        self.stall(&[]);
        self.eventually("the servers converge", |it| {
            it.world
                .servers
                .iter()
                .all(|server| server.disk.within() == it.world.servers[A].disk.within())
        })?;

        let shows_it = self.world.servers.iter().all(|server| {
            let Rows::Page(messages, _) = server.disk.read(&Query::Lines(vec![message])) else {
                return false;
            };
            messages.first().and_then(|entry| entry.event.text()) == text
        });
        self.require(&format!("all servers show {text:?}"), shows_it)
    }
}
