//! Decides whom a new message mentions and how it asks for their attention, for users and webhooks alike.
//!
//! Until every server is upgraded, `@channel` is plain text and a reply is shown in its room, so that no ordinary
//! message is refused.

use chatty_protocol::types::attention::AttentionFields;

use super::format;
use super::mentions::{at_mentions, mentioned_groups, mentioned_users, mentions};
use super::send::{content_hash, manner_of};
use crate::bugs::bug;
use crate::chat::access::{Permission, Scope, check_active};
use crate::chat::gate::Writable;
use crate::chat::notifications::activity;
use crate::chat::registers::ACTIVITY_USED;
use crate::chat::state::Refusal;
use crate::chat::state::account_kinds::Ability;
use crate::chat::state::imported_direct::is_group_direct;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::text;
use crate::types::attention::{Attention, GroupMention, RoomMention};
use crate::types::event::{
    BODY_BYTES_MAX, Body, Direct, GROUP_MENTIONS_MAX, Identity, MENTIONS_MAX, Msg, TrailingFields,
};
use crate::types::id::{AccountId, Mid};
use crate::types::mentioned::MentionedUsers;
use crate::types::message::{Extras, MessageDetails};
use crate::types::time::{Hlc, Key, Now};
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

/// A message that is about to be accepted.
#[derive(Clone, Copy)]
pub(crate) struct Draft<'a> {
    pub(crate) to: Writable,
    pub(crate) author: AccountId,
    pub(crate) body: &'a Body,
    pub(crate) extras: &'a Extras,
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
        let Self { to, author, body, extras } = self;
        if let Some(alert) = &extras.alert {
            // What its sender wrote mentions nobody.
            let mut attention = Attention::default();
            attention
                .urgent_for
                .extend(alert.recipients.iter().map(|user| (*user, chat.nick_of(*user))));
            return Ok((Vec::new(), attention));
        }

        let room = to.room();
        let is_mentionable = |who: &AccountId| *who != author && chat.is_participant(room, *who);
        let mut mentioned = Vec::new();
        let mut recipients = Vec::new();
        let mut room_mention = None;
        let now_ms = node.clock.client_time_ms(now);
        let mut groups = Vec::new();
        match body {
            Body::Msg(Msg { text, .. }) => {
                let text = extras.file.as_ref().map_or(text.as_str(), |file| file.caption(text));
                if extras.is_urgent {
                    recipients =
                        at_mentions(text, |name| chat.state.account(name).filter(is_mentionable));
                }

                if is_group_direct(&chat.state, room) && !self.is_from_bot() {
                    let cut_off = |name: &str| {
                        chat.state.account(name).filter(|user| chat.state.is_cut_off(room, *user))
                    };
                    if let Some(user) = at_mentions(text, cut_off).first() {
                        let reason = text!(
                            "mention-cut-off",
                            "{nick} can't read this conversation, because they no longer share a room with everyone in it",
                            nick = chat.nick_of(*user)
                        );
                        return Err((ErrorReason::Forbidden, reason));
                    }
                }

                let mut others = mentions(text, &chat.state, is_mentionable);
                others.retain(|account| !recipients.contains(account));
                mentioned.extend(recipients.iter().copied().chain(others).take(MENTIONS_MAX));
                groups = self.expand_groups(chat, now_ms, text, &mut mentioned, &mut recipients)?;
                room_mention = RoomMention::find(text, |name| {
                    chat.state.account(name).is_some_and(|user| chat.is_participant(room, user))
                })
                .filter(|_| self.can_mention_room(chat, now_ms));
            }
            Body::Direct(Direct { to, .. }) if extras.is_urgent && *to != author => {
                recipients.push(*to);
            }
            _ => {}
        }

        if !extras.needs_activity() && room_mention.is_none() && groups.is_empty() {
            return Ok((mentioned, Attention::default()));
        }

        match node.check_feature(ACTIVITY_USED) {
            Err(error) if extras.is_urgent => Err((
                ErrorReason::Forbidden,
                text!(
                    "urgent-unavailable",
                    "urgent messages are not available yet: {error}",
                    error
                ),
            )),
            Err(_) => Ok((mentioned, Attention::default())),
            Ok(()) => {
                if self.is_from_bot() {
                    recipients.retain(|user| is_reachable(chat, now_ms, *user));
                    if recipients.len() > MENTIONS_MAX {
                        // A large group must not leave a later one without anybody.
                        recipients.sort_by_key(|user| {
                            groups
                                .iter()
                                .filter_map(|group| {
                                    group.any_of.iter().position(|member| member == user)
                                })
                                .min()
                        });
                    }

                    recipients.truncate(MENTIONS_MAX);
                    for group in &mut groups {
                        group.any_of.retain(|user| recipients.contains(user));
                    }
                } else if let Some(user) =
                    recipients.iter().find(|user| !is_reachable(chat, now_ms, **user))
                {
                    let reason = text!(
                        "user-inactive",
                        "the account of {nick} is not active",
                        nick = chat.nick_of(*user)
                    );
                    return Err((ErrorReason::NoSuchPerson, reason));
                } else {
                    self.check_recipients(recipients.len())?;
                }

                let urgent_for = recipients
                    .into_iter()
                    .map(|recipient| (recipient, chat.nick_of(recipient)))
                    .collect();
                let is_thread_only = extras.is_thread_only;
                Ok((
                    mentioned,
                    AttentionFields { is_thread_only, room_mention, urgent_for, groups }.build(),
                ))
            }
        }
    }

    /// Adds the members of the mentioned groups who are in the room.
    fn expand_groups(
        self,
        chat: &Chat,
        now_ms: u64,
        text: &str,
        mentioned: &mut Vec<AccountId>,
        recipients: &mut Vec<AccountId>,
    ) -> Result<Vec<GroupMention>, Refusal> {
        let mut groups = Vec::new();
        let named = recipients.clone();
        let limit = mentioned.len() + GROUP_MENTIONS_MAX;

        for name in mentioned_groups(text, &chat.state, self.author) {
            let mut members = chat.state.user_group_members(name);
            members.retain(|member| {
                *member != self.author && chat.is_participant(self.to.room(), *member)
            });
            if self.extras.is_urgent {
                members.retain(|member| {
                    chat.state.account_kind(*member).can(Ability::BePaged)
                        && is_reachable(chat, now_ms, *member)
                });
            }

            for member in &members {
                mentioned.extend(Some(member).filter(|member| !mentioned.contains(member)));
                recipients.extend(
                    Some(member)
                        .filter(|member| self.extras.is_urgent && !recipients.contains(member)),
                );
            }

            if !self.extras.is_urgent {
                members.clear();
            } else if members.is_empty() && !self.is_from_bot() {
                let reason = text!(
                    "urgent-empty-group",
                    "nobody else in @{name} is in this room with an active account; add them, or mention someone else",
                    name
                );
                return Err((ErrorReason::NoSuchPerson, reason));
            }

            let also_named = members.iter().filter(|member| named.contains(member));
            groups.extend(also_named.map(|member| GroupMention::new(String::new(), vec![*member])));
            groups.push(GroupMention::new(name.to_owned(), members));
        }

        if self.is_from_bot() {
            mentioned.truncate(limit);
        } else if mentioned.len() > limit {
            let reason = text!(
                "limit-group-mentions",
                "the groups in one message can have at most {max} people; send several",
                max = GROUP_MENTIONS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }
        Ok(groups)
    }

    /// Appends a message that no session of its author sends.
    pub(crate) fn append(
        self,
        chat: &mut Chat,
        node: &mut Node,
        now: Now,
        mid: Mid,
    ) -> Result<Key, Refusal> {
        let Self { to, author: account, body, .. } = self;
        let room = to.room();
        let (mentions, attention) = self.resolve(chat, node, now)?;
        let in_room = matches!(body, Body::Msg(_)).then_some(room);
        let mut trailing_fields = TrailingFields {
            mentions,
            access: chat.withheld.newest_changes(&chat.state, node, in_room),
            manner: manner_of(body),
        };
        if bug!(WebhookAccessUnnamed) {
            trailing_fields.access.clear();
        }

        let bytes = self.encode(chat, node, now, &trailing_fields, attention)?;
        let key = node
            .append_kind(now, Hlc::default(), (room, account, mid), (body.kind(), bytes))
            .map_err(|error| (ErrorReason::Invalid, error))?;
        chat.withheld.record_own(node, key.seq, trailing_fields.access);
        chat.sessions
            .recent
            .mids
            .record(Identity { room, account, mid }, key, || content_hash(body));
        Ok(key)
    }

    /// A bot's message is never refused for its recipients, because nobody would read the error in time.
    fn is_from_bot(self) -> bool {
        self.author.is_bot() && !bug!(AlertRefused)
    }

    fn can_mention_room(self, chat: &Chat, now_ms: u64) -> bool {
        chat.state.get(registers::room_mentions_restricted(self.to.room())) != Some(true)
            || chat.check_access(now_ms, self.author, self.to.room(), Permission::SetRoom).is_ok()
    }

    fn check_recipients(self, count: usize) -> Result<(), Refusal> {
        let nobody = |reason: Text| Err((ErrorReason::NoSuchPerson, reason));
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
                ErrorReason::Full,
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
        trailing_fields: &TrailingFields,
        attention: Attention,
    ) -> Result<Vec<u8>, Refusal> {
        let mut details = MessageDetails::with_extras(chat.salts.next(), self.extras.clone());
        details.attention = attention;
        if let Body::Msg(Msg { text, .. }) | Body::Direct(Direct { text, .. }) = self.body {
            details.extensions = format::extensions(chat, node, now, self.extras.mark_for(text));
            if let Some(layout) = &self.extras.layout
                && format::begin_format_7(chat, node, now)
            {
                details.extensions.set_layout(layout);
            }

            details.mentioned = mentioned_users(
                details.caption(text),
                &chat.state,
                self.author,
                &MentionedUsers::UNRECORDED,
            );
        }

        if let Some(alert) = &self.extras.alert {
            details.extensions.set_alert(&alert.content);
        }

        let mut bytes = details.encode_after(self.body, trailing_fields);
        if bytes.len() > BODY_BYTES_MAX {
            details.extensions.remove_layout();
            bytes = details.encode_after(self.body, trailing_fields);
        }

        if bytes.len() > BODY_BYTES_MAX {
            details.mentioned = MentionedUsers::UNRECORDED;
            bytes = details.encode_after(self.body, trailing_fields);
        }

        if self.is_from_bot() && bytes.len() > BODY_BYTES_MAX {
            details.attention.urgent_for.clear();
            details.attention.groups.clear();
            bytes = details.encode_after(self.body, trailing_fields);
        }

        if details.attention.is_urgent() && bytes.len() > BODY_BYTES_MAX {
            let reason = text!(
                "urgent-too-long",
                "with the names of its recipients, this urgent message is {excess} bytes too long; shorten it",
                excess = bytes.len() - BODY_BYTES_MAX
            );
            return Err((ErrorReason::Invalid, reason));
        }

        if details.attention != Attention::default() {
            activity::begin_using(chat, node, now)?;
        } else if !trailing_fields.mentions.is_empty() {
            // Until this succeeds, mentions follow the read markers.
            _ = activity::begin_using(chat, node, now);
        }
        Ok(bytes)
    }
}

fn is_reachable(chat: &Chat, now_ms: u64, user: AccountId) -> bool {
    (check_active(&chat.state, now_ms, user, Scope::Login).is_ok()
        && !chat.state.can_only_post(user))
        || bug!(InactiveUserPaged)
}
