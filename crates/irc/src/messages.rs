//! Messages in both directions.
//!
//! - `send`, `multiline`, `annotate`: the commands that send messages, tags, reactions and deletions
//! - `outbox`: the messages that the server has not acknowledged yet
//! - `formatting`: IRC's formatting codes, and the characters that must not reach a client
//! - `post`, `render`: what an item shows, and its lines for each set of capabilities
//! - `receive`: which posts a client gets, and under which target
//! - `history`, `read_marker`: `CHATHISTORY` and `MARKREAD`
//! - `replay`: a device's cursor, and fetching what a client missed

mod annotate;
mod formatting;
mod history;
mod msgid;
mod multiline;
mod outbox;
mod post;
mod read_marker;
mod receive;
mod render;
mod replay;
mod send;

use chatty_protocol::id::RoomId;
use chatty_protocol::session::Target;

pub(crate) use history::HISTORY_LIMIT;
pub(crate) use post::Post;
pub(crate) use read_marker::ReadMarkers;
pub(crate) use send::TARGETS_MAX;

use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;

/// A connection's state for messages.
#[derive(Debug, Default)]
pub(crate) struct Messages {
    outbox: outbox::Outbox,
    multiline: Option<Box<multiline::Multiline>>,
    inbox: receive::Inbox,
    pub(crate) replay: replay::Replay,
}

/// A channel that the client is in, or its direct conversation with a user.
#[derive(Clone, Debug)]
struct Conversation {
    room: RoomId,
    target: Target,
}

impl<H: Host> Connection<H> {
    /// Whether [`Self::recover_messages`] has anything to do.
    pub(crate) fn must_recover_messages(&self) -> bool {
        self.messages.outbox.is_throttled()
            || self.messages.replay.has_gaps()
            || self.client.lacks_read_markers()
    }

    /// Resends what the server was too busy for, and fetches what the client lacks.
    pub(crate) async fn recover_messages(&mut self) -> Outcome {
        self.drain_outbox().await?;
        if self.client.lacks_read_markers() {
            self.load_read_markers().await?;
        }
        self.fill_gaps().await
    }

    /// Resolves a channel or a nick.
    async fn conversation(&mut self, name: &str) -> Outcome<Conversation> {
        if name.starts_with('#') {
            let room = self.client.joined(name).ok_or_else(|| Error::no_such_channel(name))?;
            return Ok(Conversation {
                room,
                target: Target::Room(self.client.room_reference(name)?),
            });
        }

        let found = self.find_nicks(&[name]).await?.pop();
        let user = found.ok_or_else(|| Error::no_such_nick(name))?.user;
        let room = RoomId::direct(self.client.account, user.account);
        self.messages.inbox.remember_peer(room, &crate::names::nick(&user.nick));
        Ok(Conversation { room, target: Target::Account(user.account) })
    }
}
