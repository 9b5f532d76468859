//! Writes annotations for the features that edit, delete and react to messages.
//!
//! Older servers don't understand annotations. Before the first one, a *marker* is written: a register
//! whose presence keeps those servers away from the cluster and its data.

use super::format;
use super::mentions::mentioned_users;
use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::author::Author;
use crate::chat::message_lookup::MessageLookup;
use crate::chat::registers::ANNOTATION;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::text;
use crate::types::annotation::{Annotation, AnnotationKind};
use crate::types::content::Kind;
use crate::types::event::{BODY_BYTES_MAX, Identity};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::message::EditTrailer;
use crate::types::note::MessageNote;
use crate::types::time::{Hlc, Key, Now};
use crate::wire::session::ErrorReason;

impl Chat {
    /// Whether any message has been edited, deleted, reacted to or replied to.
    pub(crate) fn uses_annotations(&self) -> bool {
        self.state.has(registers::annotations_used())
    }

    /// Prepares to write an annotation, a reply or a file. None of these is a register, so the first one is
    /// preceded by a marker that keeps older servers away.
    pub(crate) fn begin_using_annotations(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
    ) -> Result<(), Refusal> {
        if self.uses_annotations() {
            return Ok(());
        }

        let by = Author::without_session(account);
        self.write_change(node, now, by, registers::annotations_used(), &()).map(drop)
    }

    /// Like [`Self::begin_using_annotations`], for a plan (a reminder or scheduled message), a vote or a link
    /// preview. These need version 0.4.0.
    pub(crate) fn begin_using_plans(&mut self, node: &mut Node, now: Now) -> Result<(), Refusal> {
        if self.state.has(registers::plans_used()) {
            return Ok(());
        }

        let nobody = Author::without_session(AccountId::new(0));
        self.write_change(node, now, nobody, registers::plans_used(), &()).map(drop)
    }

    /// Appends an annotation of `message`, written by `account` under the ID `mid`. `trailer` is given the length of
    /// the encoded change, and returns the bytes that follow it.
    pub(crate) fn append_annotation(
        &mut self,
        node: &mut Node,
        now: Now,
        seen: Hlc,
        (account, mid): (AccountId, Mid),
        (message, kind): (Identity, AnnotationKind),
        trailer: impl FnOnce(usize) -> Vec<u8>,
    ) -> Result<Key, Refusal> {
        let room = message.room;
        let is_note =
            matches!(&kind, AnnotationKind::Reaction { emoji, .. } if MessageNote::is_name(emoji));
        if is_note {
            self.begin_using_plans(node, now)?;
        }
        self.begin_using_annotations(node, now, account)?;

        // An annotation is delivered like a message, so it counts as one for the room's rate limit.
        let room_rate = node.config.limits.room_rate;
        self.sessions.rates.room(now.time, room, room_rate).force_take(now.time, 1);

        // An annotation's effect is also shown with earlier events. So, unlike a message, it has to name the access
        // changes in this server's own log too.
        let peer = self.state.direct_with(room, account);
        let in_room = peer.is_none().then_some(room);
        let mut access = self.withheld.newest_changes_except(&self.state, node, in_room, None);
        if bug!(EditUnguarded) {
            access.clear();
        }

        let peer = peer.filter(|_| !bug!(TombstoneWithoutPeer));
        let annotation = Annotation { author: message.account, peer, access, kind };
        let mut change = annotation.to_change(self.nick_of(account), message.mid);
        change.value.extend(trailer(change.encode().len()));

        let key = node
            .append_change(now, seen, (room, account, mid), &change)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        self.sessions.record_change(account, mid, key);
        Ok(key)
    }
}

impl RequestContext<'_> {
    /// Checks the requester's permission in a room. In their own direct conversation, they can always read,
    /// and can do anything else as long as they may write to the other user.
    pub(crate) fn authorize_conversation(
        &self,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Refusal> {
        match self.state().direct_with(room, self.account()) {
            Some(_) if matches!(permission, Permission::Read | Permission::Download) => Ok(()),
            Some(peer) => self.state().check_direct(self.account(), peer),
            None => self.authorize(room, permission),
        }
    }

    /// Checks that [`Self::annotate`] would succeed. Call this before any other write that belongs to the annotation.
    pub(crate) fn check_annotation(&mut self, room: RoomId) -> Result<(), Refusal> {
        Chat::check_writable(self.node, self.request)?;
        self.node.check_feature(ANNOTATION).map_err(|error| (ErrorReason::Forbidden, error))?;

        // The annotation with the greatest ID wins, so an ID in the future would block later changes.
        if self.mid.is_none_or(|mid| mid.unix_ms() > self.node.latest_id_ms(self.now)) {
            let reason = "the request's time is in the future: use the server's clock";
            return Err((ErrorReason::BadMid, reason.into()));
        }

        let now = self.now.time;
        let rate = self.node.config.limits.room_rate;
        self.chat.sessions.rates.room(now, room, rate).check(now, 1).map_err(|_| {
            (ErrorReason::Busy, text!("room-busy", "this room is receiving too many messages"))
        })
    }

    /// Writes an annotation, and responds once the linked servers have it.
    pub(crate) fn annotate(
        &mut self,
        message: Identity,
        kind: AnnotationKind,
    ) -> Result<(), Refusal> {
        self.annotate_with(message, kind, EditTrailer::default())
    }

    /// Like [`Self::annotate`], for an edit that has buttons or extensions.
    pub(crate) fn annotate_with(
        &mut self,
        message: Identity,
        kind: AnnotationKind,
        trailer: EditTrailer,
    ) -> Result<(), Refusal> {
        self.check_annotation(message.room)?;
        let mid = self.mid.unwrap_or_default();
        self.write_annotation(self.account(), mid, message, kind, trailer)?;
        self.rerun_when_settled();
        Ok(())
    }

    /// Writes an annotation on any user's behalf, after [`Self::check_annotation`].
    pub(crate) fn annotate_as(
        &mut self,
        account: AccountId,
        mid: Mid,
        message: Identity,
        kind: AnnotationKind,
    ) -> Result<(), Refusal> {
        self.write_annotation(account, mid, message, kind, EditTrailer::default())
    }

    fn write_annotation(
        &mut self,
        account: AccountId,
        mid: Mid,
        message: Identity,
        kind: AnnotationKind,
        mut trailer: EditTrailer,
    ) -> Result<(), Refusal> {
        if let AnnotationKind::Edit { text, .. } = &kind {
            self.complete_edit_trailer(account, text, &mut trailer);
        }

        let Self { chat, node, now, id, .. } = self;
        let encode_trailer = |length: usize| trailer.encode(BODY_BYTES_MAX.saturating_sub(length));
        let seen = chat.sessions.seen(*id);
        let key = chat.append_annotation(
            node,
            *now,
            seen,
            (account, mid),
            (message, kind),
            encode_trailer,
        )?;
        chat.sessions.await_own(*id, key);
        Ok(())
    }

    /// Fills in whom an edit's new text mentions, and which extensions are stored with it. This does nothing unless
    /// the request has looked up the message that it edits.
    fn complete_edit_trailer(&mut self, editor: AccountId, text: &str, trailer: &mut EditTrailer) {
        let Self { chat, node, now, lookup, .. } = self;
        let MessageLookup::Found(before) = &*lookup else { return };
        trailer.mentioned = mentioned_users(text, &chat.state, editor, &before.details().mentioned);

        // An edit never changes a message's kind. If the new text looks like another kind, such as a poll, it is
        // marked as plain text.
        let mark = before.message_kind().mark_for(text);
        let mark = mark.filter(|mark| *mark == Kind::Text && !bug!(EditMakesPoll));
        let marked = format::extensions(chat, node, *now, mark);
        let requested = std::mem::replace(&mut trailer.extensions, marked);

        // The requested extensions are dropped unless every server has format 7.
        if !requested.is_empty() && format::begin_format_7(chat, node, *now) {
            if let Some(layout) = requested.layout() {
                trailer.extensions.set_layout(&layout);
            }
            if requested.is_streamed() {
                trailer.extensions.set_streamed();
            }
        }
    }
}
