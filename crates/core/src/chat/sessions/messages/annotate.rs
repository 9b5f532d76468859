//! Writes annotations, for the features that edit, delete and react to messages.
//!
//! A handler calls [`RequestContext::annotate`] or one of its variants. Code that runs outside a
//! request calls [`Chat::append_annotation`], in which they all end.
//!
//! An annotation is encoded as a change. In an edit, a *trailer* ([`EditTrailer`]) follows, with
//! the users that the new text mentions, the message's buttons and its extensions (see
//! `format.rs`).
//!
//! Older servers don't understand annotations. Before the first one, a *marker* is written: a
//! register whose presence keeps those servers away from the cluster and its data.

use super::format;
use super::mentions::mentioned_users;
use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::access::direct::check_direct;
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
    /// Whether the marker for annotations exists, because the cluster has had an annotation, a
    /// reply or a file.
    pub(crate) fn uses_annotations(&self) -> bool {
        self.state.has(registers::annotations_used())
    }

    /// Writes the marker for annotations in the name of `account`, unless it exists. Call this
    /// before writing an annotation, a reply or a file. An unknown register would keep an older
    /// server away by itself, but none of these is a register.
    pub(crate) fn begin_using_annotations(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
    ) -> Result<(), Refusal> {
        if self.uses_annotations() {
            return Ok(());
        }

        let author = Author::without_session(account);
        self.write_change(node, now, author, registers::annotations_used(), &())?;
        Ok(())
    }

    /// Like [`Self::begin_using_annotations`], for the marker that keeps servers before version
    /// 0.4.0 away. Call this before writing a plan (a reminder or a scheduled message), a vote or a
    /// link preview.
    pub(crate) fn begin_using_plans(&mut self, node: &mut Node, now: Now) -> Result<(), Refusal> {
        if self.state.has(registers::plans_used()) {
            return Ok(());
        }

        let nobody = Author::without_session(AccountId::new(0));
        self.write_change(node, now, nobody, registers::plans_used(), &())?;
        Ok(())
    }

    /// Appends an annotation of `message` to this server's log, and returns its key. The caller has
    /// checked that it is allowed.
    ///
    /// `account` makes the annotation, and `mid` is the annotation's own ID. Its timestamp will be
    /// later than `seen`. `encode_trailer` is given the length of the encoded change, and returns
    /// the bytes that follow it.
    pub(crate) fn append_annotation(
        &mut self,
        node: &mut Node,
        now: Now,
        seen: Hlc,
        (account, mid): (AccountId, Mid),
        (message, kind): (Identity, AnnotationKind),
        encode_trailer: impl FnOnce(usize) -> Vec<u8>,
    ) -> Result<Key, Refusal> {
        let room = message.room;

        // Votes and link previews are "notes", which are stored as reactions with reserved names.
        let is_note =
            matches!(&kind, AnnotationKind::Reaction { emoji, .. } if MessageNote::is_name(emoji));
        if is_note {
            self.begin_using_plans(node, now)?;
        }
        self.begin_using_annotations(node, now, account)?;

        // An annotation is delivered like a message, so it counts as one for the room's rate limit.
        let room_rate = node.config.limits.room_rate;
        self.sessions.rates.room(now.time, room, room_rate).force_take(now.time, 1);

        // In a direct conversation, `peer` is the other user, and `in_room` is `None`.
        let peer = self.state.direct_with(room, account);
        let in_room = peer.is_none().then_some(room);

        // Like a private message, an annotation lists the newest changes of access, such as bans,
        // that a server must have before showing it. A message can omit those in its own log, which
        // precede it. An annotation can't, because its effect is shown on an earlier event.
        let omitted_log = None;
        let mut access =
            self.withheld.newest_changes_except(&self.state, node, in_room, omitted_log);
        if bug!(EditUnguarded) {
            access.clear();
        }

        let peer = peer.filter(|_| !bug!(TombstoneWithoutPeer));
        let annotation = Annotation { author: message.account, peer, access, kind };
        let mut change = annotation.to_change(self.nick_of(account), message.mid);
        let trailer = encode_trailer(change.encode().len());
        change.value.extend(trailer);

        let key = node
            .append_change(now, seen, (room, account, mid), &change)
            .map_err(|error| (ErrorReason::Invalid, error))?;
        self.sessions.record_change(account, mid, key);
        Ok(key)
    }
}

impl RequestContext<'_> {
    /// Checks the requester's permission in a room. In their own direct conversation, they can
    /// always read, and can do anything else as long as they may write to the other user.
    pub(crate) fn authorize_conversation(
        &self,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Refusal> {
        match self.state().direct_with(room, self.account()) {
            Some(_) if matches!(permission, Permission::Read | Permission::Download) => Ok(()),
            Some(peer) => check_direct(self.state(), self.clock_ms(), self.account(), peer),
            None => self.authorize(room, permission),
        }
    }

    /// Checks that [`Self::annotate`] would succeed. Call this before any other write that belongs
    /// to the annotation.
    pub(crate) fn check_annotation(&mut self, room: RoomId) -> Result<(), Refusal> {
        Chat::check_writable(self.node, self.request)?;
        self.node.check_feature(ANNOTATION).map_err(|error| (ErrorReason::Forbidden, error))?;

        // Of two competing annotations, the one with the greater ID wins. An ID begins with its
        // time, so one from the future would block later changes.
        if self.mid.is_none_or(|mid| mid.unix_ms() > self.node.latest_id_ms(self.now)) {
            let reason = "the request's time is in the future: use the server's clock";
            return Err((ErrorReason::BadMid, reason.into()));
        }

        // Only check the room's rate limit here. `append_annotation` charges it.
        let now = self.now.time;
        let rate = self.node.config.limits.room_rate;
        self.chat.sessions.rates.room(now, room, rate).check(now, 1).map_err(|_| {
            (ErrorReason::Busy, text!("room-busy", "this room is receiving too many messages"))
        })
    }

    /// Checks and writes the requester's annotation of `message`. The request then runs again, as a
    /// retry that only responds, once the linked servers have the annotation.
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
        // The check has refused any request without an ID.
        let mid = self.mid.unwrap_or_default();
        self.write_annotation(self.account(), mid, message, kind, trailer)?;
        self.rerun_when_settled();
        Ok(())
    }

    /// Writes an annotation in the name of `account`, with the ID `mid`. The caller must have
    /// called [`Self::check_annotation`], and must respond to the request.
    pub(crate) fn annotate_as(
        &mut self,
        account: AccountId,
        mid: Mid,
        message: Identity,
        kind: AnnotationKind,
    ) -> Result<(), Refusal> {
        self.write_annotation(account, mid, message, kind, EditTrailer::default())
    }

    /// Appends an annotation with its trailer, and holds the session's responses until it is on
    /// disk.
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
        // The trailer has to fit in the space that the change leaves in the event.
        let encode_trailer =
            |change_bytes: usize| trailer.encode(BODY_BYTES_MAX.saturating_sub(change_bytes));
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

    /// Fills in whom an edit's new text mentions, and which extensions are stored with it. This
    /// does nothing unless the request has looked up the message that it edits.
    fn complete_edit_trailer(&mut self, editor: AccountId, text: &str, trailer: &mut EditTrailer) {
        let Self { chat, node, now, lookup, .. } = self;
        let MessageLookup::Found(original) = &*lookup else { return };
        trailer.mentioned =
            mentioned_users(text, &chat.state, editor, &original.details().mentioned);

        // An edit never changes a message's kind. If the new text looks like another kind, such as
        // a poll, it gets a mark which says that it is plain text. No other mark is stored.
        let mark = original.message_kind().mark_for(text);
        let plain_text_mark = mark.filter(|mark| *mark == Kind::Text && !bug!(EditMakesPoll));
        let mark_only = format::extensions(chat, node, *now, plain_text_mark);

        // Start from the mark alone, and add back what the editor may request. That is dropped too
        // unless every server has format 7.
        let requested = std::mem::replace(&mut trailer.extensions, mark_only);
        if requested.is_empty() {
            return;
        }

        let can_store_extensions = format::begin_format_7(chat, node, *now);
        if can_store_extensions {
            if let Some(layout) = requested.layout() {
                trailer.extensions.set_layout(&layout);
            }
            // A streamed edit, such as the next part of an app's answer, doesn't show as "edited".
            if requested.is_streamed() {
                trailer.extensions.set_streamed();
            }
        }
    }
}
