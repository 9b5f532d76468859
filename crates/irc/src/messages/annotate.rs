//! Handles the commands `TAGMSG`, which sends tags without a text, and `REDACT`, which deletes a
//! message.
//!
//! The tags of a `TAGMSG` can make it a typing indicator or a reaction, which all kinds of clients
//! see. Any other tags are sent as a *signal*, which the servers relay to the conversation's IRC
//! clients and never store. A *target* is the channel or nick that a command is addressed to.

use chatty_protocol::features::timeline::annotations::{DeleteMessage, React};
use chatty_protocol::features::timeline::signals::Signal;
use chatty_protocol::features::timeline::typing::StartTyping;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::annotation::check_emoji;

use super::msgid;
use super::outbox::cannot_send;
use super::post::{REACT_TAG, REPLY_TAGS, TYPING_ACTIVE, TYPING_TAG, UNREACT_TAG};
use super::send::{escaped_client_tags, targets};
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;

impl<H: Host> Connection<H> {
    /// Handles `TAGMSG <targets>`. Each target's error is reported separately.
    pub(crate) async fn tagmsg(&mut self, line: &Line) -> Outcome {
        self.drain_outbox().await?;
        for target in targets(line)? {
            // Services, such as NickServ, ignore tags.
            if names::service(target).is_some() {
                continue;
            }
            let outcome = self.send_tags(line, target).await;
            self.client.report("TAGMSG", outcome.map_err(|error| cannot_send(error, target)))?;
        }
        Ok(())
    }

    /// Sends a `TAGMSG` as a typing indicator or a reaction if it is one, and otherwise relays its
    /// tags as a signal.
    async fn send_tags(&mut self, line: &Line, target: &str) -> Outcome {
        let tags = escaped_client_tags(line);
        let is_only_typing = tags.split_once('=') == Some((TYPING_TAG, TYPING_ACTIVE));
        if is_only_typing {
            return self.start_typing(target).await;
        }

        // A reaction names its message in a reply tag.
        let message = REPLY_TAGS.iter().find_map(|key| msgid::parse(line.tag(key)?));
        let is_added = line.tag(REACT_TAG).is_some();
        let reaction = line.tag(if is_added { REACT_TAG } else { UNREACT_TAG });

        // IRC allows any text as a reaction, but only IRC clients can show one that is not an
        // emoji.
        let emoji = reaction.filter(|text| check_emoji(text).is_ok());
        let (Some(message), Some(emoji)) = (message, emoji) else {
            return self.send_signal(target, Signal::Tags(tags)).await;
        };

        let room = self.conversation(target).await?.room;
        self.change(&React::new(message.in_room(room), emoji.into(), is_added)).await.map(drop)
    }

    /// Tells a conversation that the user is typing, and echoes that to a client that wants its own
    /// messages back. Clients send this without the user's asking, so a rejection is not reported.
    async fn start_typing(&mut self, target: &str) -> Outcome {
        let outcome = match self.conversation(target).await {
            Ok(conversation) => self.change(&StartTyping::new(conversation.room)).await,
            Err(error) => Err(error),
        };
        match outcome {
            Err(Error::Closing(reason)) => return Err(Error::Closing(reason)),
            Ok(_) if self.client.has(Cap::EchoMessage) && self.client.has(Cap::MessageTags) => {
                let echo = self.client.own_line("TAGMSG").tag(TYPING_TAG, TYPING_ACTIVE);
                self.client.out.reply(&echo.param(target));
            }
            _ => {}
        }
        Ok(())
    }

    /// Handles `REDACT <target> <msgid> [reason]`.
    pub(crate) async fn redact(&mut self, line: &Line) -> Outcome {
        let target = line.param(0);
        let id = line.param(1);
        let reason = line.param(2);

        let room = self.conversation_or_fail(target, &["INVALID_TARGET", target]).await?.room;
        let unknown_message =
            || Error::fail(&["UNKNOWN_MSGID", target, id], "There is no such message");
        let message = msgid::parse(id).ok_or_else(unknown_message)?;
        self.find_message(room, message).await?.ok_or_else(unknown_message)?;

        if !reason.is_empty() {
            // A deletion is stored for ever, so its reason is only relayed, as a signal. A
            // rejection of the signal is ignored, because a user who can't post can still delete.
            let signal = Signal::DeletionReason(message, reason.into());
            if let Err(error @ Error::Closing(_)) = self.send_signal(target, signal).await {
                return Err(error);
            }
            // The reason must reach the other clients before the deletion does.
            self.synchronize().await?;
        }

        match self.change(&DeleteMessage::new(message.in_room(room))).await {
            Err(error) if error.reason() == Some(ErrorReason::Unknown) => Err(unknown_message()),
            Err(Error::Rejected(rejection)) => {
                Err(Error::fail(&["REDACT_FORBIDDEN", target, id], rejection.reason))
            }
            outcome => outcome.map(drop),
        }
    }
}
