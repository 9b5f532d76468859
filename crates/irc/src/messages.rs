//! Carries chat messages between an IRC client and its session, in both directions. This file has
//! the state that the child modules share, and the recovery that the main loop runs when the server
//! was too busy or the client has missed something.
//!
//! From the client to the server:
//!
//! - `send` handles `PRIVMSG` and `NOTICE`, and `multiline` joins several of those into one
//!   message.
//! - `annotate` handles reactions, typing indicators and deletions.
//! - `outbox` keeps the messages that the server has not acknowledged yet.
//!
//! From the server to the client:
//!
//! - `post` converts items to *posts*: what a conversation shows, such as a message or a reaction.
//! - `receive` decides which posts a client gets, and `render` turns a post into lines.
//! - `alerts` leaves out the edits that only repeat an alert's state.
//! - `replay` tracks what the client has received, and fetches what it missed.
//! - `history` handles `CHATHISTORY`, and `read_marker` handles `MARKREAD`.
//!
//! In both directions, `formatting` converts texts and `msgid` converts message IDs.

mod alerts;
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

/// A connection's state for sending and receiving messages. It is reset when the session closes.
#[derive(Debug, Default)]
pub(crate) struct Messages {
    outbox: outbox::Outbox,
    /// The message of several lines that the client has begun to send, if any.
    multiline: Option<Box<multiline::Multiline>>,
    inbox: receive::Inbox,
    pub(crate) replay: replay::Replay,
}

/// A channel that the client is in, or its direct conversation with a user.
#[derive(Clone, Debug)]
struct Conversation {
    room: RoomId,
    /// The same conversation, in the form that requests such as `History` take.
    target: Target,
}

impl<H: Host> Connection<H> {
    /// Whether [`Self::recover_messages`] has anything to do.
    pub(crate) fn must_recover_messages(&self) -> bool {
        self.messages.outbox.must_resend()
            || self.messages.replay.has_gaps()
            || self.client.lacks_read_markers()
    }

    /// Resends the messages that the server was too busy for. Then fetches what the client lacks:
    /// how far the user has read, and the messages that the server has skipped.
    pub(crate) async fn recover_messages(&mut self) -> Outcome {
        self.drain_outbox().await?;
        if self.client.lacks_read_markers() {
            self.load_read_markers().await?;
        }
        self.fill_gaps().await
    }

    /// Finds the conversation for a channel or a nick. Fails if the client is not in the channel,
    /// or no user has the nick.
    ///
    /// For a nick, this also remembers it as the other user of the direct conversation, so that
    /// later edits and deletions there can be addressed to it.
    async fn conversation(&mut self, name: &str) -> Outcome<Conversation> {
        if name.starts_with('#') {
            let room = self.client.joined(name).ok_or_else(|| Error::no_such_channel(name))?;
            let target = Target::Room(self.client.room_reference(name)?);
            return Ok(Conversation { room, target });
        }

        let found = self.find_nicks(&[name]).await?.pop();
        let user = found.ok_or_else(|| Error::no_such_nick(name))?.user;
        let room = RoomId::direct(self.client.account, user.account);
        self.messages.inbox.remember_peer(room, &crate::names::nick(&user.nick));
        Ok(Conversation { room, target: Target::Account(user.account) })
    }
}
