//! Fetches the list of custom emoji, and the *image ticket*: the expiring token that a front end
//! puts into the URLs of emoji and profile photos. It is unrelated to the `Ticket` of a request.
//!
//! Nothing is fetched until the front end has shown people. From then on, the image ticket is
//! renewed halfway through its lifetime. The emoji are requested once from each server, which then
//! sends the list again whenever it changes.

use std::time::Duration;

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::profiles::{
    self, EmojiList, GetImageTicket, ImageTicket, WatchEmoji,
};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::time::Time;

use super::{RETRY_DELAY, TIMER_MAX, send};
use crate::model::CustomEmoji;
use crate::requests::PeopleRequest;
use crate::session::Session;

/// The custom emoji and the image ticket, and when to request them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Images {
    /// Whether the front end has shown people, and so needs their images.
    is_wanted: bool,
    emoji: Vec<profiles::CustomEmoji>,
    /// Whether the current server was asked for the emoji.
    is_watching_emoji: bool,
    /// The latest image ticket.
    ticket: Option<String>,
    /// When to request the next image ticket, and the emoji unless they are being watched.
    renew_at: Time,
}

impl Images {
    pub(super) const fn want(&mut self) {
        self.is_wanted = true;
    }

    /// Forgets what the previous account has fetched.
    pub(super) fn reset(&mut self) {
        *self = Self { is_wanted: self.is_wanted, ..Self::default() };
    }

    /// Makes a new image ticket due at once. A ticket is only valid for the login that it was
    /// issued to, so one is needed after a change of password, for example.
    pub(crate) fn renew(&mut self) {
        self.renew_at = Time::default();
    }

    /// Requests both the ticket and the emoji again at this time.
    pub(super) const fn fetch_again(&mut self, at: Time) {
        self.is_watching_emoji = false;
        self.renew_at = at;
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.is_wanted.then_some(self.renew_at)
    }

    /// Requests a ticket if one is due, and subscribes to the emoji once per server.
    pub(super) fn advance(&mut self, session: &mut Session) {
        if self.deadline().is_none_or(|at| session.now() < at) {
            return;
        }

        // The arrival of the ticket, or a temporary failure, brings this time forward.
        self.renew_at = session.now() + TIMER_MAX;
        send(PeopleRequest::Images, &GetImageTicket, session);
        if !self.is_watching_emoji {
            self.is_watching_emoji = true;
            send(PeopleRequest::Images, &WatchEmoji, session);
        }
    }

    /// Handles an update if it is about images, and returns whether it was.
    pub(super) fn on_update(&mut self, update: &RawUpdate, session: &Session) -> bool {
        if let Some(list) = EmojiList::read(update) {
            self.emoji = list.emoji;
        } else if let Some(ImageTicket { ticket, expires_ms, .. }) = ImageTicket::read(update) {
            let lifetime = Duration::from_millis(expires_ms.saturating_sub(session.clock_ms()));
            // The lower bound keeps a ticket that is about to expire from causing a busy loop.
            let renew_after = (lifetime / 2).clamp(RETRY_DELAY, TIMER_MAX);
            self.renew_at = self.renew_at.min(session.now() + renew_after);
            self.ticket = Some(ticket);
        } else {
            return false;
        }
        true
    }

    pub(super) fn ticket(&self) -> Option<String> {
        self.ticket.clone()
    }

    /// The emoji for the front end. An administrator can remove any of them, and other users only
    /// their own.
    pub(super) fn render_emoji(&self, can_administer: bool, session: &Session) -> Vec<CustomEmoji> {
        let render = |emoji: &profiles::CustomEmoji| CustomEmoji {
            name: emoji.name.clone(),
            image: emoji.image.to_string(),
            can_remove: can_administer || emoji.creator == session.me(),
        };
        self.emoji.iter().map(render).collect()
    }
}
