//! Editing, deleting and reacting to messages, in rooms and direct conversations.
//!
//! Each request writes an annotation, which is an event that refers to the message. Of competing
//! annotations, the one with the greatest ID wins.
//!
//! A handler first looks up the message with `find`. If that needs a disk read, the handler
//! returns without responding, and runs again when the read is done. It ends with `annotate`, which
//! responds once the linked servers have the annotation too. Before any other write, it calls
//! `check_annotation`, so that it does not fail halfway.
//!
//! An *acknowledgement* is a check mark reaction that confirms an urgent message or an *alert*,
//! which is the message of a webhook that pages a user group. It has its own rules for who may add
//! it, and only the user who added it can remove it.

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
use crate::types::alert::acknowledgers;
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

/// Checks that the requester wrote a message, and can still post in its conversation.
pub(crate) fn authorize_edit(
    message: Identity,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    if let Err((code, reason)) = context.authorize_conversation(message.room, Permission::Say) {
        // `CannotWrite` tells a client to give up on sending a message, but this is only an edit.
        let code = if code == ErrorReason::CannotWrite { ErrorReason::Forbidden } else { code };
        return Err((code, reason));
    }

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

/// Replaces a message's text, and responds. `trailer` is what the edit stores besides the text,
/// such as an app's buttons. The caller must have checked [`authorize_edit`].
pub(crate) fn edit(
    context: &mut RequestContext<'_>,
    message: Identity,
    text: &str,
    trailer: EditTrailer,
) -> Result<(), Refusal> {
    let Some(details) = find(context, message)? else { return Ok(()) };
    let old_text = context.found_text().to_owned();

    // A message's mark is its recorded kind. A poll may have none, and is then known by its text.
    let mark = details.extensions.mark();
    let kind = mark.or_else(|| Poll::parse(&old_text).map(|_| Kind::Poll)).unwrap_or_default();
    let new_text = edited_text(kind, &old_text, text)?;

    // A file's caption may be empty, so it is validated together with the file's label.
    let labelled = details.file.map(|file| file.text_with(&new_text));
    validate_text(labelled.as_deref().unwrap_or(new_text.as_str()))
        .map_err(|reason| (ErrorReason::Invalid, reason))?;

    context.check_annotation(message.room)?;
    previews::on_edit(context, message, &old_text, &new_text)?;

    // The salt keeps the text from being guessed from its hash, once the edit is erased.
    let salt = context.next_salt();
    context.annotate_with(message, AnnotationKind::Edit { text: new_text, salt }, trailer)
}

/// The text to store when the user enters `text` as an edit of a message of this kind. Refuses the
/// kinds that can't be edited.
fn edited_text(kind: Kind, old_text: &str, text: &str) -> Result<String, Refusal> {
    let reason = match (kind, Content::new(kind, text)) {
        // Only the comment of a forwarded message can change. Its link stays the same.
        (_, Content::Forward { comment, .. }) => {
            return Ok(forward_text(comment, forward_url(old_text)));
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
    // An imported message belongs to the account that now holds its author's identity.
    let author = context.state().identity_holder(author).unwrap_or(author);
    context.require_authority_over(author, Some(room))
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
        // On the run after the disk read: `find` would refuse a deleted message, but deleting it
        // again succeeds.
        if context.lookup == MessageLookup::Deleted {
            context.done();
            return Ok(());
        }
        let Some(details) = find(context, self.message)? else { return Ok(()) };

        let Identity { room, account: author, .. } = self.message;
        context.check_annotation(room)?;

        let account = context.account();
        if !context.state().is_author(account, author) {
            let entry = Draft::new(AuditAction::MessageDeleted, account).target(author).room(room);
            context.audit(entry);
        }

        pins::unpin_deleted(context, self.message)?;
        let thread_root = details.reply.map(|reply| reply.root);
        context.annotate(self.message, AnnotationKind::Tombstone { root: thread_root })
    }
}

/// Checks that the requester can react in the conversation, or may be acknowledging a message.
fn authorize_reaction(request: &React, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    let room = request.message.room;

    // A recipient who can read an urgent message can acknowledge it. The message has not been
    // looked up yet, so the
    // handler checks the permission again if it is not urgent.
    let may_be_acknowledgement = request.add && without_selector(&request.emoji) == ACKNOWLEDGEMENT;
    if may_be_acknowledgement && context.authorize(room, Permission::Read).is_ok() {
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
        // A refusal is held back for now, because an acknowledgement doesn't need this permission.
        let react_permission = context.authorize_conversation(room, Permission::React);

        let Some(details) = find(context, self.message)? else { return Ok(()) };
        if react_permission.is_ok() {
            // A reaction must not reopen a poll that was closed in an older data format.
            super::polls::renew_closing(context, self.message, &details)?;
        }

        let is_check_mark = without_selector(&self.emoji) == ACKNOWLEDGEMENT;
        let is_urgent_for_requester = details.attention.is_urgent_for(account);

        // A person's check mark on an alert is an acknowledgement.
        if is_check_mark
            && !account.is_bot()
            && let Some(alert) = details.extensions.alert()
        {
            // A member whom the alert paged can acknowledge it even if they have left the paged
            // group since.
            let was_paged = is_urgent_for_requester && context.state().is_member(room, account);
            if self.add && !was_paged {
                paging::authorize_acknowledgement(context, room, &alert.group)?;
            }
            return write_acknowledgement(self, context);
        }

        // So is a check mark on a message that is urgent for the requester.
        if is_check_mark && is_urgent_for_requester {
            // A user who can't react writes nothing once they have acknowledged the message.
            if react_permission.is_err() && !details.awaits_acknowledgement(account) {
                context.done();
                return Ok(());
            }
            return write_acknowledgement(self, context);
        }

        react_permission?;
        let reactions = details.annotations.unwrap_or_default().reactions;
        write_reaction(self, context, &reactions)
    }
}

/// Adds or removes the requester's acknowledgement. The limits on reactions do not apply to it.
fn write_acknowledgement(request: &React, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
    let reaction = AnnotationKind::Reaction { emoji: ACKNOWLEDGEMENT.into(), added: request.add };
    context.annotate(request.message, reaction)
}

/// Adds or removes an ordinary reaction. `reactions` are those that the message already has.
fn write_reaction(
    request: &React,
    context: &mut RequestContext<'_>,
    reactions: &[Reaction],
) -> Result<(), Refusal> {
    let existing = find_reaction(reactions, &request.emoji);
    if request.add {
        if existing.is_none() {
            check_new_emoji(context, reactions, &request.emoji)?;
        }
        check_reaction_total(reactions)?;
    }

    if let Some(reaction) = existing {
        withdraw_imported_reaction(context, request.message, reaction)?;
    }

    // An existing reaction's form of the emoji is reused, so that the two are counted together.
    let emoji = existing.map_or(&request.emoji, |reaction| &reaction.emoji).clone();
    // This is written even if it changes nothing now, because it must win over an earlier request
    // that may still arrive.
    context.annotate(request.message, AnnotationKind::Reaction { emoji, added: request.add })
}

/// The reaction with exactly this emoji, or else one that differs only in the variation selector.
fn find_reaction<'a>(reactions: &'a [Reaction], emoji: &str) -> Option<&'a Reaction> {
    let exact = reactions.iter().find(|reaction| reaction.emoji == emoji);
    exact.or_else(|| {
        reactions
            .iter()
            .find(|reaction| without_selector(&reaction.emoji) == without_selector(emoji))
    })
}

/// Checks that the requester can add an emoji that the message does not have yet.
fn check_new_emoji(
    context: &RequestContext<'_>,
    reactions: &[Reaction],
    emoji: &str,
) -> Result<(), Refusal> {
    // A custom emoji must exist.
    if let Some(name) = custom_emoji_name(emoji) {
        emoji_named(context.state(), name)?;
    }

    if reactions.len() >= EMOJI_PER_MESSAGE_MAX {
        let reason = text!(
            "limit-reaction-emoji",
            "this message has reached the limit of {max} different emoji; \
                 use one of those",
            max = EMOJI_PER_MESSAGE_MAX
        );
        return Err((ErrorReason::Full, reason));
    }

    let account = context.account();
    let count = reactions.iter().filter(|reaction| reaction.includes(account)).count();
    if count >= EMOJI_PER_USER_MAX {
        let reason = text!(
            "limit-own-reactions",
            "you have {count} reactions on this message; remove one first",
            count
        );
        return Err((ErrorReason::Full, reason));
    }
    Ok(())
}

/// Checks that a message can take one more reaction, counting those of all users with all emoji.
fn check_reaction_total(reactions: &[Reaction]) -> Result<(), Refusal> {
    let total: usize = reactions.iter().map(Reaction::count).sum();
    if total >= REACTIONS_MAX {
        let reason = text!(
            "limit-reactions",
            "this message has reached the limit of {max} reactions",
            max = REACTIONS_MAX
        );
        return Err((ErrorReason::Full, reason));
    }
    Ok(())
}

/// Withdraws this reaction in the name of each of the requester's imported identities that has it.
/// Otherwise the requester would count twice, and could not remove the reaction.
fn withdraw_imported_reaction(
    context: &mut RequestContext<'_>,
    message: Identity,
    reaction: &Reaction,
) -> Result<(), Refusal> {
    let identities = context.state().identities_of(context.account());
    let reactors: Vec<_> = identities.filter(|identity| reaction.includes(*identity)).collect();
    for identity in reactors {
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

    /// Removes the reaction in the name of each user who made it. A message lists only the first of
    /// those users, so the request runs again until the reaction is gone.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(details) = find(context, self.message)? else { return Ok(()) };
        if without_selector(&self.emoji) == ACKNOWLEDGEMENT && has_acknowledgement(&details) {
            let reason = text!(
                "acknowledgement-not-clearable",
                "an acknowledgement can't be cleared; only the person who added it can remove it"
            );
            return Err((ErrorReason::Forbidden, reason));
        }

        let reactions = details.annotations.unwrap_or_default().reactions;
        let is_requested = |reaction: &Reaction| {
            without_selector(&reaction.emoji) == without_selector(&self.emoji)
        };
        let Some(Reaction { emoji, users, .. }) = reactions.into_iter().find(is_requested) else {
            context.done();
            return Ok(());
        };

        let Identity { room, account: author, .. } = self.message;
        context.check_annotation(room)?;
        for (user, _) in &users {
            context.require_authority_over(*user, Some(room))?;
        }
        context.audit(
            Draft::new(AuditAction::ReactionCleared, context.account()).target(author).room(room),
        );

        for (user, _) in users {
            // The annotation with the greatest ID wins, so this one must exceed any that the user
            // could have chosen.
            let mid = Mid::at(context.latest_id_ms().saturating_add(1), context.random_bits());
            let removal = AnnotationKind::Reaction { emoji: emoji.clone(), added: false };
            context.annotate_as(user, mid, self.message, removal)?;
        }
        context.rerun_when_durable();
        Ok(())
    }
}

/// Whether a message is an alert or an urgent message that someone has acknowledged. A resolved
/// alert counts too, because it would page again without its acknowledgement if it fired again.
fn has_acknowledgement(details: &MessageDetails) -> bool {
    let Some(annotations) = &details.annotations else { return false };
    if details.extensions.alert().is_some() {
        return acknowledgers(&annotations.reactions).next().is_some();
    }
    details.attention.urgent_for.iter().any(|(user, _)| details.is_acknowledged_by(*user))
}

/// An emoji without the variation selector that asks for a colour picture. Keyboards differ in
/// whether they add it.
fn without_selector(emoji: &str) -> String {
    emoji.replace('\u{fe0f}', "")
}

/// Looks up the message that a request refers to, and refuses if it is deleted or missing.
///
/// `None` means that a disk read has started. The handler must then return without responding, and
/// runs again with the result.
pub(crate) fn find(
    context: &mut RequestContext<'_>,
    message: Identity,
) -> Result<Option<MessageDetails>, Refusal> {
    match context.find_message(message) {
        // `Plans` and `Several` are the results of other kinds of lookup.
        MessageLookup::Unknown | MessageLookup::Plans(_) | MessageLookup::Several(_) => Ok(None),
        MessageLookup::Found(event) => Ok(Some(event.details())),
        MessageLookup::Deleted => {
            Err((ErrorReason::Unknown, text!("message-was-deleted", "that message was deleted")))
        }
        MessageLookup::Missing if context.is_caught_up() => Err((
            ErrorReason::Unknown,
            text!("no-such-message", "that message does not exist, or has expired"),
        )),
        // This server is behind, and the requester may have seen the message on another one.
        MessageLookup::Missing => Err((
            ErrorReason::Busy,
            text!("syncing-messages", "this server is still syncing recent messages; try again"),
        )),
    }
}
