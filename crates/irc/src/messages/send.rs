//! `PRIVMSG` and `NOTICE`, including actions and other CTCP messages.

use chatty_protocol::features::timeline::signals::{SendSignal, Signal};
use chatty_protocol::features::timeline::tagged::SendTagged;
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{Level, Request, Send, Target, by_id};
use chatty_protocol::types::message::Reply;
use chatty_protocol::types::message_style::Manner;

use super::outbox::cannot_send;
use super::post::{ORIGINAL_TAG, REPLY_TAGS};
use super::{formatting, msgid};
use crate::capabilities::Cap;
use crate::connection::Connection;
use crate::error::{Error, Outcome};
use crate::host::Host;
use crate::line::{Line, Message, push_tag};
use crate::names;
use crate::numeric::*;

/// The most targets of one command.
pub(crate) const TARGETS_MAX: usize = 4;
/// What a CTCP message starts and ends with.
const CTCP: char = '\x01';

/// A message from the client.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draft<'a> {
    /// The line with its tags.
    pub(super) line: &'a Line,
    pub(super) is_notice: bool,
    /// IRC's text.
    pub(super) text: &'a str,
}

/// A line's client-only tags, escaped.
pub(super) fn client_tags(line: &Line) -> String {
    let mut tags = String::new();
    for (key, value) in line.tags.iter().filter(|(key, _)| key.starts_with('+')) {
        push_tag(&mut tags, key, value);
    }
    tags
}

/// A command's targets.
pub(super) fn targets(line: &Line) -> Outcome<Vec<&str>> {
    let targets: Vec<_> = line.list(0).collect();
    if let Some(extra) = targets.get(TARGETS_MAX) {
        let text = format!("Nothing was sent. A message can have at most {TARGETS_MAX} targets.");
        return Err(Error::numeric(ERR_TOOMANYTARGETS, &[extra], text));
    }
    if targets.is_empty() {
        return Err(Error::numeric(ERR_NORECIPIENT, &[], "No recipient given"));
    }
    Ok(targets)
}

fn no_text() -> Error {
    Error::numeric(ERR_NOTEXTTOSEND, &[], "No text to send")
}

impl<H: Host> Connection<H> {
    pub(crate) async fn privmsg(&mut self, line: &Line) -> Outcome {
        if line.tag("batch").is_some() {
            return self.add_to_multiline(line);
        }

        let draft = Draft { line, is_notice: line.command == "NOTICE", text: line.param(1) };
        let targets = match targets(line) {
            Ok(targets) => targets,
            Err(error) => return self.report_draft(draft, Err(error)),
        };
        for target in targets {
            let outcome = match self.check_length(draft, target) {
                Ok(()) => self.send_draft(draft, target).await,
                Err(error) => Err(error),
            };
            self.report_draft(draft, outcome)?;
        }
        Ok(())
    }

    /// Reports an error, unless the message is a notice (RFC 2812, section 3.3.2).
    pub(super) fn report_draft(&mut self, draft: Draft<'_>, outcome: Outcome) -> Outcome {
        match outcome {
            Err(Error::Numeric(number, ..)) if draft.is_notice && number != ERR_INPUTTOOLONG => {
                Ok(())
            }
            outcome => self.client.report(&draft.line.command, outcome),
        }
    }

    /// Checks that a line still fits with its sender's name in front.
    fn check_length(&self, draft: Draft<'_>, target: &str) -> Outcome {
        // Most lines are far shorter than any name could make matter.
        if draft.text.len() + target.len() + 3 * self.client.name.len() < 400 {
            return Ok(());
        }

        let source = names::source(&self.client.name, self.client.account);
        let space = Message::new(&source, &draft.line.command).param(target).space();
        if draft.text.len() <= space {
            return Ok(());
        }

        let text =
            format!("The message was not sent. Split it into lines of at most {space} bytes.");
        Err(Error::numeric(ERR_INPUTTOOLONG, &[], text))
    }

    pub(super) async fn send_draft(&mut self, draft: Draft<'_>, target: &str) -> Outcome {
        if names::service(target).is_some() {
            // Services answer no notices, and what is sent to them is never stored.
            if !draft.is_notice {
                Box::pin(self.service_message(target, draft.text)).await?;
            }
            return Ok(());
        }

        let ctcp =
            draft.text.strip_prefix(CTCP).map(|rest| rest.strip_suffix(CTCP).unwrap_or(rest));
        let action =
            ctcp.and_then(|ctcp| ctcp.strip_prefix("ACTION ")).filter(|_| !draft.is_notice);
        let (manner, original) = match (action, ctcp) {
            (Some(action), _) => (Manner::Done, action),
            (None, Some("")) => return Err(no_text()),
            (None, Some(text)) => {
                let signal = Signal::Ctcp { is_reply: draft.is_notice, text: text.into() };
                return Box::pin(self.send_signal(target, signal)).await;
            }
            (None, None) => {
                (if draft.is_notice { Manner::Notice } else { Manner::Said }, draft.text)
            }
        };

        let stored = formatting::to_stored(original);
        if stored.is_empty() || (manner != Manner::Said && stored.trim().is_empty()) {
            return Err(no_text());
        }

        let mut tags = client_tags(draft.line);
        if stored != original {
            push_tag(&mut tags, ORIGINAL_TAG, original);
        }

        let to = self.address(target).await?;
        let reply = match tags.is_empty() {
            true => None,
            false => Box::pin(self.reply_of(draft.line, target)).await?,
        };
        let is_literal = manner == Manner::Said && Manner::of(&stored).0 != Manner::Said;
        let text = format!("{}{stored}", manner.mark());
        let (id, request) = self.message_request(SendTagged { to, text, is_literal, reply, tags });
        if target.starts_with('#') && self.client.joined(target).is_none() {
            return Box::pin(self.send_from_outside(draft, target, id, request)).await;
        }
        self.submit_message(id, request, (!draft.is_notice).then(|| target.to_owned())).await
    }

    fn message_request(&mut self, message: SendTagged) -> (RequestId, Request) {
        let request = self.next_request();
        let mid = self.next_mid();
        if message.is_literal || !message.tags.is_empty() {
            return (request, message.request(request, mid));
        }
        let SendTagged { to, text, .. } = message;
        (request, Request::Send(Send { request, to, mid, text, level: Level::Stored }))
    }

    /// Sends a message to a channel that the client is not in, and so gets no copy from.
    async fn send_from_outside(
        &mut self,
        draft: Draft<'_>,
        channel: &str,
        id: RequestId,
        request: Request,
    ) -> Outcome {
        self.session.is_unsynchronized = true;
        self.exchange(id, request).await.map_err(|error| cannot_send(error, channel))?;
        if self.client.has(Cap::EchoMessage) {
            let line = self.client.own_line(if draft.is_notice { "NOTICE" } else { "PRIVMSG" });
            self.client.out.reply(&line.param(channel).text(draft.text));
        }
        Ok(())
    }

    /// Where a message goes. It never creates a room.
    async fn address(&mut self, target: &str) -> Outcome<Target> {
        if !target.starts_with('#') {
            let name = names::parse_nick(target).ok_or_else(|| Error::no_such_nick(target))?;
            return Ok(Target::Nick(name));
        }
        if self.client.joined(target).is_some() {
            return Ok(Target::Room(self.client.room_reference(target)?));
        }

        self.drain_outbox().await?;
        let join_first = Error::numeric(ERR_CANNOTSENDTOCHAN, &[target], "Join the channel first");
        match Box::pin(self.room_modes(target)).await {
            Ok(room) if room.welcomes_outsiders => Ok(Target::Room(by_id(room.room, &room.name))),
            Err(error @ (Error::Closing(_) | Error::Numeric(ERR_NOSUCHCHANNEL, ..))) => Err(error),
            _ => Err(join_first),
        }
    }

    /// What a line replies to, if that is a message of the conversation.
    async fn reply_of(&mut self, message: &Line, target: &str) -> Outcome<Option<Reply>> {
        let Some(parent) = REPLY_TAGS.iter().find_map(|key| msgid::parse(message.tag(key)?)) else {
            return Ok(None);
        };

        self.drain_outbox().await?;
        let found = match self.conversation(target).await {
            Ok(conversation) => self.find_message(conversation.room, parent).await?,
            Err(Error::Closing(reason)) => return Err(Error::Closing(reason)),
            Err(_) => None,
        };
        Ok(found.map(|message| Reply::to(parent, message.event.details().reply)))
    }

    /// Relays something to the other IRC clients of a conversation, without storing it.
    pub(super) async fn send_signal(&mut self, target: &str, signal: Signal) -> Outcome {
        self.drain_outbox().await?;
        let to = self.address(target).await?;
        let response = self.change(&SendSignal { to, signal }).await;
        response.map(drop).map_err(|error| cannot_send(error, target))
    }
}
