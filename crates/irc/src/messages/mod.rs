//! Messages in both directions.

use chatty_core::event::Body;
use chatty_core::session::{Item, Level, Request, Send, Target};

use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::{Delivery, Host};
use crate::line::Line;
use crate::names;

impl<H: Host> Connection<H> {
    /// `PRIVMSG <target> <text>`
    pub(crate) async fn privmsg(&mut self, line: &Line) -> Outcome {
        let (target, text) = (line.param(0), line.param(1).to_owned());
        if self.service_message(target, &text).await? {
            return Ok(());
        }
        let to = match names::parse_nick(target) {
            _ if target.starts_with('#') => {
                self.client.joined(target).ok_or_else(|| Error::no_such_channel(target))?;
                Target::Room(self.client.room_reference(target)?)
            }
            nick => Target::Nick(nick.ok_or_else(|| Error::no_such_nick(target))?),
        };
        let (mid, level) = (self.next_mid(), Level::Stored);
        let sent =
            self.call_change(|request| Request::Send(Send { request, to, mid, text, level }));
        sent.await.map(drop).map_err(|error| error.about(target, target))
    }

    /// Handles an item if it is about messages, and returns whether it was.
    pub(crate) fn on_message_item(&mut self, delivery: &Delivery) -> bool {
        let Item::Event(shown) = &delivery.item else { return false };
        let (event, client) = (&shown.line.event, &mut self.client);
        let (target, text) = match event.body() {
            Some(Body::Msg(body)) => (client.rooms.get(&event.room).cloned(), body.text),
            Some(Body::Direct(body)) => (Some(names::nick(&body.to_nick)), body.text),
            _ => return false,
        };
        if let (Some(target), Some(by)) = (target, delivery.user(event.actor))
            && by.account != client.account
        {
            client.out.send(&client.user_line(by, "PRIVMSG").param(target).text(text));
        }
        true
    }
}
