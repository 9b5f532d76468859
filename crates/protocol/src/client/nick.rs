//! Tracks the account's name and the name to request at the next server.

use super::Client;
use super::io::ClientEvent;
use super::request::Answer;
use crate::types::event::{Body, Event};
use crate::types::id::RequestId;
use crate::types::time::Key;
use crate::wire::session::{Named, check_nick};

impl Client {
    /// Handles the name in a server's `Welcome`.
    pub(super) fn on_welcome_nick(&mut self, nick: String) {
        match &self.nick {
            // The client had the requested name and nobody else took it. So the account has changed
            // its name since, which the server reports next.
            Some(wanted)
                if self.assigned_nick == *wanted && !nick.starts_with(&format!("{wanted}~")) => {}
            Some(wanted) if *wanted != nick && self.assigned_nick != nick => {
                let taken = Some(wanted.clone());
                self.emit(ClientEvent::Named { nick: nick.clone(), taken });
            }
            Some(_) => {}
            // A name with a suffix is a substitute for a taken one and cannot be requested.
            None => self.nick = check_nick(&nick).is_ok().then(|| nick.clone()),
        }
        self.assigned_nick = nick;
    }

    pub(super) fn on_named(&mut self, named: Named) {
        // After a failover, request the preferred name again in case it has become free.
        self.nick = Some(named.taken.clone().unwrap_or_else(|| named.nick.clone()));
        self.assigned_nick.clone_from(&named.nick);
        if named.request == RequestId(0) {
            self.emit(ClientEvent::Named { nick: named.nick, taken: named.taken });
        } else {
            self.answer(named.request, Answer::Named(named));
        }
    }

    /// Adopts a name change made by another session of the account, so that it survives a failover.
    pub(super) fn note_name(&mut self, event: &Event, key: Key) {
        if event.kind != super::rooms::KIND_NICK || Some(event.actor) != self.account {
            return;
        }
        if let Some(Body::Nick(body)) = event.body()
            && self.named_at.is_none_or(|at| at < key)
        {
            self.named_at = Some(key);
            self.nick = Some(body.nick);
        }
    }
}
