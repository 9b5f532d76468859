//! Handles `PRIVMSG` and `NOTICE`, with which a client sends a text to channels or nicks: its
//! *targets*. A notice is a message that must not be answered automatically, not even by an error.
//!
//! Most texts become stored messages, and go to the server through the outbox. The exceptions are:
//!
//! - A text for a *service*, such as NickServ, is a command that this crate executes.
//! - A text between two `\x01` characters is a client-to-client (CTCP) message, such as `VERSION`.
//!   It is sent as a *signal*, which servers relay to IRC clients and never store. Only the CTCP
//!   message `ACTION`, which is IRC's `/me`, is stored.
//!
//! A message is stored with its *client tags*, which are the tags whose keys start with `+`.

use chatty_protocol::features::timeline::signals::{SendSignal, Signal};
use chatty_protocol::features::timeline::tagged::SendTagged;
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{Level, Request, Send, Target, by_id};
use chatty_protocol::types::mentioned;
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

/// The most bytes that one byte of a name can take in a nick, where it may be escaped.
const NICK_BYTES_PER_NAME_BYTE: usize = 3;
/// If a message's text, target and nick together are shorter than this, its line certainly fits.
/// The other parts of a line are short.
const SURELY_FITTING_BYTES: usize = 400;

/// A message that the client wants to send.
#[derive(Clone, Copy, Debug)]
pub(super) struct Draft<'a> {
    /// The line that has the message's tags. For a multiline batch, it is the opening line.
    pub(super) line: &'a Line,
    pub(super) is_notice: bool,
    /// The text as the client sent it, with IRC's formatting codes.
    pub(super) text: &'a str,
}

/// What a draft's text turns out to be.
enum DraftKind<'a> {
    /// A message to store: an ordinary one (`Manner::Said`), an action (`Done`) or a notice.
    Message { manner: Manner, text: &'a str },
    /// A CTCP request or reply to relay, without its delimiters.
    Ctcp(&'a str),
}

impl<'a> Draft<'a> {
    fn kind(self) -> DraftKind<'a> {
        let Some(rest) = self.text.strip_prefix(CTCP) else {
            let manner = if self.is_notice { Manner::Notice } else { Manner::Said };
            return DraftKind::Message { manner, text: self.text };
        };

        // The closing delimiter is optional.
        let ctcp = rest.strip_suffix(CTCP).unwrap_or(rest);
        match ctcp.strip_prefix("ACTION ") {
            Some(text) if !self.is_notice => DraftKind::Message { manner: Manner::Done, text },
            _ => DraftKind::Ctcp(ctcp),
        }
    }
}

/// A line's client tags, escaped and separated by semicolons.
pub(super) fn escaped_client_tags(line: &Line) -> String {
    let mut tags = String::new();
    for (key, value) in line.tags.iter().filter(|(key, _)| key.starts_with('+')) {
        push_tag(&mut tags, key, value);
    }
    tags
}

/// The targets in a command's first parameter. Fails if there are none or too many.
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
    /// Handles `PRIVMSG <targets> <text>` and `NOTICE <targets> <text>`. Each target's error is
    /// reported separately. A line with a `batch` tag is only a part of a multiline message.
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

    /// Notifies the client about the error in `outcome`, if any. A notice gets no numeric error
    /// (RFC 2812, section 3.3.2), except that it is too long.
    pub(super) fn report_draft(&mut self, draft: Draft<'_>, outcome: Outcome) -> Outcome {
        match outcome {
            Err(Error::Numeric(number, ..)) if draft.is_notice && number != ERR_INPUTTOOLONG => {
                Ok(())
            }
            outcome => self.client.report(&draft.line.command, outcome),
        }
    }

    /// Checks that a message will fit in the line that its recipients get, which also has the
    /// sender's `nick!user@host`.
    fn check_length(&self, draft: Draft<'_>, target: &str) -> Outcome {
        // Most lines are so short that the exact length need not be computed.
        let nick_bytes_max = NICK_BYTES_PER_NAME_BYTE * self.client.name.len();
        if draft.text.len() + target.len() + nick_bytes_max < SURELY_FITTING_BYTES {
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

    /// Sends a draft to one target: as a command to a service, as a signal or as a stored message.
    pub(super) async fn send_draft(&mut self, draft: Draft<'_>, target: &str) -> Outcome {
        if names::service(target).is_some() {
            // Services answer no notices, and what is sent to them is never stored.
            if !draft.is_notice {
                Box::pin(self.service_message(target, draft.text)).await?;
            }
            return Ok(());
        }

        let (manner, original) = match draft.kind() {
            DraftKind::Message { manner, text } => (manner, text),
            DraftKind::Ctcp("") => return Err(no_text()),
            DraftKind::Ctcp(text) => {
                // CTCP sends its requests as `PRIVMSG`, and its replies as `NOTICE`.
                let signal = Signal::Ctcp { is_reply: draft.is_notice, text: text.into() };
                return Box::pin(self.send_signal(target, signal)).await;
            }
        };

        // Stored text has Markdown in place of IRC's formatting codes.
        let stored = formatting::to_stored(original);
        if stored.is_empty() || (manner != Manner::Said && stored.trim().is_empty()) {
            return Err(no_text());
        }

        // If the conversion has changed the text, other IRC clients get the original from a tag.
        let mut tags = escaped_client_tags(draft.line);
        if stored != original {
            push_tag(&mut tags, ORIGINAL_TAG, original);
        }

        let to = self.resolve_target(target).await?;
        if target.starts_with('#')
            && !draft.is_notice
            && let Some(warning) = mentioned::limit_warning(&stored)
        {
            self.client.send_server_notice(&format!("{target}: {warning}"));
        }

        let reply = if tags.is_empty() {
            None
        } else {
            Box::pin(self.reply_of(draft.line, target)).await?
        };

        // The server recognizes an action or a notice by a prefix, such as `/me `. An ordinary
        // message that happens to start with such a prefix must be marked as literal.
        let (apparent_manner, _) = Manner::of(&stored);
        let is_literal = manner == Manner::Said && apparent_manner != Manner::Said;
        let text = format!("{}{stored}", manner.mark());

        let (id, request) = self.message_request(SendTagged { to, text, is_literal, reply, tags });
        if target.starts_with('#') && self.client.joined(target).is_none() {
            return Box::pin(self.send_from_outside(draft, target, id, request)).await;
        }
        let target_for_replies = (!draft.is_notice).then(|| target.to_owned());
        self.submit_message(id, request, target_for_replies).await
    }

    /// Builds the request that sends a message, and returns it with its ID. It is a plain `Send` if
    /// the message needs nothing more. A reply always has tags, so it never becomes a plain `Send`.
    fn message_request(&mut self, message: SendTagged) -> (RequestId, Request) {
        let id = self.next_request();
        let mid = self.next_mid();
        if message.is_literal || !message.tags.is_empty() {
            return (id, message.request(id, mid));
        }
        let SendTagged { to, text, .. } = message;
        (id, Request::Send(Send { request: id, to, mid, text, level: Level::Stored }))
    }

    /// Sends a message to a channel that the client is not in, and waits for the response. The
    /// session gets no copy of such a message, so any echo that the client wants is made here.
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

    /// Converts a channel or a nick to the recipient of a request. A channel that the client is not
    /// in must allow messages from outside.
    async fn resolve_target(&mut self, target: &str) -> Outcome<Target> {
        if !target.starts_with('#') {
            let name = names::parse_nick(target).ok_or_else(|| Error::no_such_nick(target))?;
            return Ok(Target::Nick(name));
        }
        if self.client.joined(target).is_some() {
            return Ok(Target::Room(self.client.room_reference(target)?));
        }

        // The client is not in the channel. Look the room up and address it by its ID, so that a
        // mistyped name creates no room.
        self.drain_outbox().await?;
        let join_first = Error::numeric(ERR_CANNOTSENDTOCHAN, &[target], "Join the channel first");
        match Box::pin(self.room_modes(target)).await {
            Ok(room) if room.welcomes_outsiders => Ok(Target::Room(by_id(room.room, &room.name))),
            Err(error @ (Error::Closing(_) | Error::Numeric(ERR_NOSUCHCHANNEL, ..))) => Err(error),
            _ => Err(join_first),
        }
    }

    /// What a line replies to. Returns `None` unless the line has a reply tag that names a message
    /// in the conversation with `target`.
    async fn reply_of(&mut self, line: &Line, target: &str) -> Outcome<Option<Reply>> {
        let Some(parent) = REPLY_TAGS.iter().find_map(|key| msgid::parse(line.tag(key)?)) else {
            return Ok(None);
        };

        self.drain_outbox().await?;
        let found = match self.conversation(target).await {
            Ok(conversation) => self.find_message(conversation.room, parent).await?,
            Err(Error::Closing(reason)) => return Err(Error::Closing(reason)),
            Err(_) => None,
        };
        // If the parent is a reply itself, the new reply joins the same thread.
        Ok(found.map(|parent_entry| Reply::to(parent, parent_entry.event.details().reply)))
    }

    /// Sends a signal to the IRC clients of a conversation, after the client's earlier messages.
    pub(super) async fn send_signal(&mut self, target: &str, signal: Signal) -> Outcome {
        self.drain_outbox().await?;
        let to = self.resolve_target(target).await?;
        let response = self.change(&SendSignal { to, signal }).await;
        response.map(drop).map_err(|error| cannot_send(error, target))
    }
}
