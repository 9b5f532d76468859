//! Editing, deleting and reacting to messages, in rooms and direct conversations.
//!
//! Each request writes one annotation. It is answered once the linked servers have it too, so
//! that it survives the loss of this one.

pub use chatty_protocol::features::timeline::annotations::{
    ClearReaction, DeleteMessage, EMOJI_PER_USER_MAX, EditMessage, MessagesStale, REACTIONS_MAX,
    React,
};

use super::{pins, previews};
use crate::chat::access::{Permission, Scope};
use crate::chat::features::admin::audit::{AuditAction, Draft};
use crate::chat::features::profiles::emoji::emoji_named;
use crate::chat::features::room::paging;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::text;
use crate::types::annotation::{
    AnnotationKind, EMOJI_BYTES_MAX, check_reaction, custom_emoji_name,
};
use crate::types::attention::ACKNOWLEDGEMENT;
use crate::types::content::{Content, Kind, forward_text, forward_url};
use crate::types::event::{Identity, TEXT_BYTES_MAX};
use crate::types::id::Mid;
use crate::types::message::{EMOJI_PER_MESSAGE_MAX, EditTrailer, MessageDetails, Reaction};
use crate::types::poll::Poll;
use crate::wire::session::{ErrorReason, validate_text};

pub(crate) fn authorize_edit(
    message: Identity,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    context.authorize_conversation(message.room, Permission::Say).map_err(
        // `CannotWrite` tells a client to give up on a message, which this is not.
        |(code, reason)| {
            (if code == ErrorReason::CannotWrite { ErrorReason::Forbidden } else { code }, reason)
        },
    )?;
    if context.state().is_author(context.account(), message.account) {
        return Ok(());
    }
    Err((ErrorReason::Forbidden, text!("edit-own-only", "you can only edit your own messages")))
}

impl FeatureHandler for EditMessage {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API.and(Scope::PostingBot),
        Needs::Rule("The author, if they can post", |request, context| {
            authorize_edit(request.message, context)
        }),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "text", text: &self.text, max: TEXT_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        edit(context, self.message, &self.text, EditTrailer::default())
    }
}

pub(crate) fn edit(
    context: &mut RequestContext<'_>,
    message: Identity,
    text: &str,
    trailer: EditTrailer,
) -> Result<(), Refusal> {
    let Some(details) = find(context, message)? else { return Ok(()) };
    let before = context.found_text().to_owned();
    let kind = details.extensions.mark().or_else(|| Poll::parse(&before).map(|_| Kind::Poll));
    let text = &edited_text(kind.unwrap_or_default(), &before, text)?;

    // A file's caption may be empty.
    let labelled = details.file.map(|file| file.text_with(text));
    validate_text(labelled.as_deref().unwrap_or(text))
        .map_err(|reason| (ErrorReason::Invalid, reason))?;
    context.check_annotation(message.room)?;
    previews::on_edit(context, message, &before, text)?;
    let salt = context.next_salt();
    context.annotate_with(message, AnnotationKind::Edit { text: text.to_owned(), salt }, trailer)
}

/// The text to store for an edit of a message of this kind.
fn edited_text(kind: Kind, before: &str, text: &str) -> Result<String, Refusal> {
    let reason = match (kind, Content::new(kind, text)) {
        (_, Content::Forward { comment, .. }) => {
            return Ok(forward_text(comment, forward_url(before)));
        }
        (Kind::Text | Kind::Forward(_), _) => return Ok(text.to_owned()),
        (Kind::Poll, _) => {
            text!("poll-not-editable", "a poll can't be edited; delete it and make another")
        }
        (Kind::Alert, _) => "only its sender changes an alert".into(),
        (Kind::Call, _) => text!("call-not-editable", "the start of a call can't be edited"),
    };
    Err((ErrorReason::Forbidden, reason))
}

/// Checks that the requester wrote a message, or can moderate it.
pub(crate) fn authorize_deletion(
    message: Identity,
    context: &RequestContext<'_>,
) -> Result<(), Refusal> {
    let Identity { room, account: author, .. } = message;
    let account = context.account();
    if context.state().is_author(account, author) {
        return context.authorize_conversation(room, Permission::Read);
    }

    if context.state().direct_with(room, account).is_some() {
        let reason = text!(
            "delete-own-only",
            "in a direct conversation, you can only delete your own messages"
        );
        return Err((ErrorReason::Forbidden, reason));
    }

    context.authorize(room, Permission::DeleteMessages)?;
    context.require_authority_over(
        context.state().identity_holder(author).unwrap_or(author),
        Some(room),
    )
}

impl FeatureHandler for DeleteMessage {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::Rule("Can delete anyone's messages, except for one's own", |request, context| {
            authorize_deletion(request.message, context)
        }),
        Audit::One(&[AuditAction::MessageDeleted]),
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let room = self.message.room;
        let account = context.account();
        let is_own = context.state().is_author(account, self.message.account);

        if context.lookup == MessageLookup::Deleted {
            context.done();
            return Ok(());
        }
        let Some(details) = find(context, self.message)? else { return Ok(()) };
        context.check_annotation(room)?;
        if !is_own {
            let author = self.message.account;
            context
                .audit(Draft::new(AuditAction::MessageDeleted, account).target(author).room(room));
        }
        pins::unpin_deleted(context, self.message)?;
        let root = details.reply.map(|reply| reply.root);
        context.annotate(self.message, AnnotationKind::Tombstone { root })
    }
}

fn authorize_reaction(request: &React, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    let room = request.message.room;
    // A recipient who can read an urgent message can acknowledge it.
    if request.add
        && bare(&request.emoji) == ACKNOWLEDGEMENT
        && context.authorize(room, Permission::Read).is_ok()
    {
        return Ok(());
    }
    context.authorize_conversation(room, Permission::React)
}

impl FeatureHandler for React {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::Rule(
            "Can react, or can read an urgent message to acknowledge it",
            authorize_reaction,
        ),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "emoji", text: &self.emoji, max: EMOJI_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_reaction(&self.emoji).map_err(|error| (ErrorReason::Invalid, error.into()))?;
        let room = self.message.room;
        let account = context.account();
        let is_check_mark = bare(&self.emoji) == ACKNOWLEDGEMENT;
        let permitted = context.authorize_conversation(room, Permission::React);

        let Some(details) = find(context, self.message)? else { return Ok(()) };
        if permitted.is_ok() {
            super::polls::renew_closing(context, self.message, &details)?;
        }
        let alert = details.extensions.alert().filter(|_| is_check_mark && !account.is_bot());
        if let Some(alert) = alert {
            // A member who was paged first can still acknowledge after a handover.
            let was_paged = details.attention.is_urgent_for(account)
                && context.state().is_member(room, account);
            if self.add && !was_paged {
                paging::authorize_acknowledgement(context, room, &alert.group)?;
            }

            let reaction =
                AnnotationKind::Reaction { emoji: ACKNOWLEDGEMENT.into(), added: self.add };
            return context.annotate(self.message, reaction);
        }
        if is_check_mark && details.attention.is_urgent_for(account) {
            if permitted.is_err() && !details.awaits_acknowledgement(account) {
                context.done();
                return Ok(());
            }
            let emoji = ACKNOWLEDGEMENT.into();
            let added = self.add;
            return context.annotate(self.message, AnnotationKind::Reaction { emoji, added });
        }
        permitted?;
        let reactions = details.annotations.unwrap_or_default().reactions;
        let same = reactions.iter().find(|reaction| reaction.emoji == self.emoji);

        let same = same.or_else(|| {
            reactions.iter().find(|reaction| bare(&reaction.emoji) == bare(&self.emoji))
        });
        if let Some(name) = custom_emoji_name(&self.emoji).filter(|_| self.add && same.is_none()) {
            emoji_named(context.state(), name)?;
        }
        if self.add && same.is_none() && reactions.len() >= EMOJI_PER_MESSAGE_MAX {
            let reason = text!(
                "limit-reaction-emoji",
                "this message has reached the limit of {max} different emoji; \
                 use one of those",
                max = EMOJI_PER_MESSAGE_MAX
            );
            return Err((ErrorReason::Full, reason));
        }
        let own = reactions.iter().filter(|reaction| reaction.includes(account)).count();
        if self.add && same.is_none() && own >= EMOJI_PER_USER_MAX {
            return Err((
                ErrorReason::Full,
                text!(
                    "limit-own-reactions",
                    "you have {count} reactions on this message; remove one first",
                    count = own
                ),
            ));
        }
        if self.add && reactions.iter().map(Reaction::count).sum::<usize>() >= REACTIONS_MAX {
            let reason = text!(
                "limit-reactions",
                "this message has reached the limit of {max} reactions",
                max = REACTIONS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }
        if let Some(reaction) = same {
            withdraw_imported_reaction(context, self.message, reaction)?;
        }
        // It is written even if it changes nothing, because an earlier request may still arrive.
        let emoji = same.map_or(&self.emoji, |same| &same.emoji).clone();
        let added = self.add;
        context.annotate(self.message, AnnotationKind::Reaction { emoji, added })
    }
}

/// Withdraws a reaction that the requester made before an import, so that it counts once and they can remove it.
fn withdraw_imported_reaction(
    context: &mut RequestContext<'_>,
    message: Identity,
    reaction: &Reaction,
) -> Result<(), Refusal> {
    let identities = context.state().identities_of(context.account());
    for identity in identities.filter(|identity| reaction.includes(*identity)).collect::<Vec<_>>() {
        context.check_annotation(message.room)?;
        let removal = AnnotationKind::Reaction { emoji: reaction.emoji.clone(), added: false };
        context.annotate_as(identity, context.mid.unwrap_or_default(), message, removal)?;
    }
    Ok(())
}

impl FeatureHandler for ClearReaction {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::DeleteMessages, |request| request.message.room),
        Audit::One(&[AuditAction::ReactionCleared]),
    );
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "emoji", text: &self.emoji, max: EMOJI_BYTES_MAX }]
    }

    /// A message names only its first reactors, so this runs again until none are left.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(details) = find(context, self.message)? else { return Ok(()) };
        let mut reactions = details.annotations.unwrap_or_default().reactions.into_iter();
        let Some(Reaction { emoji, users, .. }) =
            reactions.find(|reaction| bare(&reaction.emoji) == bare(&self.emoji))
        else {
            context.done();
            return Ok(());
        };

        let Identity { room, account: author, .. } = self.message;
        context.check_annotation(room)?;
        users.iter().try_for_each(|(user, _)| context.require_authority_over(*user, Some(room)))?;
        context.audit(
            Draft::new(AuditAction::ReactionCleared, context.account()).target(author).room(room),
        );

        for (user, _) in users {
            // It must beat any ID that the user could have chosen.
            let mid = Mid::at(context.latest_id_ms().saturating_add(1), context.random_bits());
            context.annotate_as(
                user,
                mid,
                self.message,
                AnnotationKind::Reaction { emoji: emoji.clone(), added: false },
            )?;
        }
        context.rerun_when_durable();
        Ok(())
    }
}

/// Keyboards differ in whether they add the selector that asks for a colour picture.
fn bare(emoji: &str) -> String {
    emoji.replace('\u{fe0f}', "")
}

/// Looks up the message that a request refers to. `None` means that the request runs again after a
/// disk read.
pub(crate) fn find(
    context: &mut RequestContext<'_>,
    message: Identity,
) -> Result<Option<MessageDetails>, Refusal> {
    match context.find_message(message) {
        MessageLookup::Unknown | MessageLookup::Plans(_) | MessageLookup::Several(_) => Ok(None),
        MessageLookup::Found(event) => Ok(Some(event.details())),
        MessageLookup::Deleted => {
            Err((ErrorReason::Unknown, text!("message-was-deleted", "that message was deleted")))
        }
        MessageLookup::Missing if context.is_caught_up() => Err((
            ErrorReason::Unknown,
            text!("no-such-message", "that message does not exist, or has expired"),
        )),
        // The requester may have seen it on another server.
        MessageLookup::Missing => Err((
            ErrorReason::Busy,
            text!("syncing-messages", "this server is still syncing recent messages; try again"),
        )),
    }
}
