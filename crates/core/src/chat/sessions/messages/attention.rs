//! Decides whom a new message mentions and how it asks for their attention, for users and webhooks alike.
//!
//! Until every server is upgraded, `@channel` is plain text and a reply is shown in its room, so that no ordinary
//! message is refused.

use chatty_protocol::types::attention::AttentionFields;

use super::mentions::{at_mentions, mentioned_users, mentions};
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::Refusal;
use crate::chat::notifications::activity;
use crate::chat::registers;
use crate::chat::registers::ACTIVITY_USED;
use crate::node::Node;
use crate::text;
use crate::types::attention::{Attention, RoomMention};
use crate::types::event::{BODY_BYTES_MAX, Besides, Body, Direct, MENTIONS_MAX, Msg};
use crate::types::id::{AccountId, RoomId};
use crate::types::mentioned::MentionedUsers;
use crate::types::message::{Extras, MessageDetails};
use crate::types::time::Now;
use crate::types::translatable::Text;
use crate::wire::session::Why;

/// A message that is about to be accepted.
#[derive(Clone, Copy)]
pub(super) struct Draft<'a> {
    pub(super) room: RoomId,
    pub(super) author: AccountId,
    pub(super) body: &'a Body,
    pub(super) extras: &'a Extras,
}

impl Draft<'_> {
    /// The participants that it mentions, excluding its author, and how it asks for attention. A direct message
    /// always notifies its recipient, and mentions nobody.
    pub(super) fn resolve(
        self,
        chat: &Chat,
        node: &Node,
        now: Now,
    ) -> Result<(Vec<AccountId>, Attention), Refusal> {
        let Self { room, author, body, extras } = self;
        let is_mentionable = |who: &AccountId| *who != author && chat.is_participant(room, *who);
        let (mut mentioned, mut recipients, mut room_mention) = (Vec::new(), Vec::new(), None);
        match body {
            Body::Msg(Msg { text, .. }) => {
                let text = extras.file.as_ref().map_or(text.as_str(), |file| file.caption(text));
                if extras.is_urgent {
                    recipients =
                        at_mentions(text, |name| chat.rooms.account(name).filter(is_mentionable));
                }
                let mut others = mentions(text, &chat.rooms, is_mentionable);
                others.retain(|account| !recipients.contains(account));
                mentioned.extend(recipients.iter().copied().chain(others).take(MENTIONS_MAX));
                room_mention = RoomMention::find(text, |name| chat.rooms.account(name).is_some())
                    .filter(|_| self.can_mention_room(chat, node.clock.client_time_ms(now)));
            }
            Body::Direct(Direct { to, .. }) if extras.is_urgent && *to != author => {
                recipients.push(*to);
            }
            _ => {}
        }
        if !extras.needs_activity() && room_mention.is_none() {
            return Ok((mentioned, Attention::default()));
        }
        match node.check_feature(ACTIVITY_USED) {
            Err(error) if extras.is_urgent => Err((
                Why::Forbidden,
                text!(
                    "urgent-unavailable",
                    "urgent messages are not available yet: {error}",
                    error
                ),
            )),
            Err(_) => Ok((mentioned, Attention::default())),
            Ok(()) => {
                self.check_recipients(recipients.len())?;
                let urgent_for = recipients.into_iter().map(|it| (it, chat.nick_of(it))).collect();
                let is_thread_only = extras.is_thread_only;
                Ok((
                    mentioned,
                    AttentionFields { is_thread_only, room_mention, urgent_for }.build(),
                ))
            }
        }
    }

    fn can_mention_room(self, chat: &Chat, now_ms: u64) -> bool {
        chat.rooms.get(registers::room_mentions_restricted(self.room)) != Some(true)
            || chat.check_access(now_ms, self.author, self.room, Permission::SetRoom).is_ok()
    }

    fn check_recipients(self, count: usize) -> Result<(), Refusal> {
        let nobody = |reason: Text| Err((Why::NoSuchPerson, reason));
        match (count, self.body) {
            (0, _) if !self.extras.is_urgent => Ok(()),
            (0, Body::Direct(_)) => {
                nobody(text!("urgent-to-yourself", "you can't send an urgent message to yourself"))
            }
            (0, _) => nobody(text!(
                "urgent-needs-mention",
                "an urgent message must mention someone else in the room, as in @name"
            )),
            (1..=MENTIONS_MAX, _) => Ok(()),
            _ => Err((
                Why::Full,
                text!(
                    "limit-urgent-mentions",
                    "an urgent message can mention at most {max} people; send several",
                    max = MENTIONS_MAX
                ),
            )),
        }
    }

    /// Encodes the message, and writes the marker that must precede it if it concerns anyone's Activity.
    pub(super) fn encode(
        self,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        besides: &Besides,
        attention: Attention,
    ) -> Result<Vec<u8>, Refusal> {
        let mut details = MessageDetails::with_extras(chat.salts.next(), self.extras.clone());
        details.attention = attention;
        if let Body::Msg(Msg { text, .. }) | Body::Direct(Direct { text, .. }) = self.body {
            details.mentioned =
                mentioned_users(details.caption(text), &chat.rooms, &MentionedUsers::UNRECORDED);
        }
        let mut bytes = details.encode_after(self.body, besides);
        if bytes.len() > BODY_BYTES_MAX {
            details.mentioned = MentionedUsers::UNRECORDED;
            bytes = details.encode_after(self.body, besides);
        }
        if details.attention.is_urgent() && bytes.len() > BODY_BYTES_MAX {
            let reason = text!(
                "urgent-too-long",
                "with the names of its recipients, this urgent message is {excess} bytes too long; shorten it",
                excess = bytes.len() - BODY_BYTES_MAX
            );
            return Err((Why::Invalid, reason));
        }
        if details.attention != Attention::default() {
            activity::begin_using(chat, node, now)?;
        } else if !besides.mentions.is_empty() {
            // Until this succeeds, mentions follow the read markers.
            _ = activity::begin_using(chat, node, now);
        }
        Ok(bytes)
    }
}
