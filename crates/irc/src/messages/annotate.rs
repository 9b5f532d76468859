//! Handles `TAGMSG`, which carries reactions and typing indicators, and `REDACT`, which deletes a
//! message.

use chatty_protocol::features::timeline::annotations::{DeleteMessage, React};
use chatty_protocol::features::timeline::signals::Signal;
use chatty_protocol::features::timeline::typing::StartTyping;
use chatty_protocol::session::ErrorReason;
use chatty_protocol::types::annotation::check_emoji;

use super::msgid;
use super::outbox::cannot_send;
use super::post::{REACT_TAG, REPLY_TAGS, TYPING_TAG, UNREACT_TAG};
use super::send::{client_tags, targets};
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::Line;
use crate::names;

impl<H: Host> Connection<H> {
    pub(crate) async fn tagmsg(&mut self, line: &Line) -> Outcome {
        self.drain_outbox().await?;
        for target in targets(line)?.into_iter().filter(|target| names::service(target).is_none()) {
            let outcome = self.send_tags(line, target).await;
            self.client.report("TAGMSG", outcome.map_err(|error| cannot_send(error, target)))?;
        }
        Ok(())
    }

    /// Sends a `TAGMSG` as a typing indicator or a reaction if it is one, and otherwise relays its
    /// tags as a signal.
    async fn send_tags(&mut self, line: &Line, target: &str) -> Outcome {
        let tags = client_tags(line);
        if tags.split_once('=') == Some(TYPING_TAG) {
            return self.start_typing(target).await;
        }

        let message = REPLY_TAGS.iter().find_map(|key| msgid::parse(line.tag(key)?));
        let added = line.tag(REACT_TAG).map(|emoji| (emoji, true));
        let removed = line.tag(UNREACT_TAG).map(|emoji| (emoji, false));

        // IRC allows any text as a reaction, but only IRC clients can show one that is no emoji.
        let reaction = added.or(removed).filter(|(emoji, _)| check_emoji(emoji).is_ok());
        let (Some(message), Some((emoji, add))) = (message, reaction) else {
            return self.send_signal(target, Signal::Tags(tags)).await;
        };
        let room = self.conversation(target).await?.room;
        self.change(&React::new(message.in_room(room), emoji.into(), add)).await.map(drop)
    }

    /// Shows that the user is typing. Clients send this by themselves, so it fails silently.
    async fn start_typing(&mut self, target: &str) -> Outcome {
        let outcome = match self.conversation(target).await {
            Ok(conversation) => self.change(&StartTyping::new(conversation.room)).await,
            Err(error) => Err(error),
        };
        match outcome {
            Err(Error::Closing(reason)) => return Err(Error::Closing(reason)),
            Ok(_) if self.client.has(Cap::EchoMessage) && self.client.has(Cap::MessageTags) => {
                let echo = self.client.own_line("TAGMSG").tag(TYPING_TAG.0, TYPING_TAG.1);
                self.client.out.reply(&echo.param(target));
            }
            _ => {}
        }
        Ok(())
    }

    pub(crate) async fn redact(&mut self, line: &Line) -> Outcome {
        let target = line.param(0);
        let id = line.param(1);
        let reason = line.param(2);
        let room = self.conversation_or_fail(target, &["INVALID_TARGET", target]).await?.room;
        let unknown = || Error::fail(&["UNKNOWN_MSGID", target, id], "There is no such message");
        let message = msgid::parse(id).ok_or_else(unknown)?;
        self.find_message(room, message).await?.ok_or_else(unknown)?;

        if !reason.is_empty() {
            // A deletion is stored for ever, so its reason is only relayed. A user who can't post
            // can still delete.
            let signal = Signal::DeletionReason(message, reason.into());
            if let Err(Error::Closing(reason)) = self.send_signal(target, signal).await {
                return Err(Error::Closing(reason));
            }
            self.synchronize().await?;
        }

        match self.change(&DeleteMessage::new(message.in_room(room))).await {
            Err(error) if error.reason() == Some(ErrorReason::Unknown) => Err(unknown()),
            Err(Error::Rejected(rejection)) => {
                Err(Error::fail(&["REDACT_FORBIDDEN", target, id], rejection.reason))
            }
            outcome => outcome.map(drop),
        }
    }
}
