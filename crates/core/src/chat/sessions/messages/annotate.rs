//! Writes annotations for the features that edit, delete and react to messages.

use super::mentions::mentioned_users;
use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::Refusal;
use crate::chat::registers::ANNOTATION;
use crate::chat::sessions::request::context::{MessageLookup, RequestContext};
use crate::chat::sessions::request::write::Author;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::text;
use crate::types::annotation::{Annotation, AnnotationKind};
use crate::types::button::Button;
use crate::types::event::{BODY_BYTES_MAX, Identity};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::mentioned::MentionedUsers;
use crate::types::time::Now;
use crate::types::to_bytes;
use crate::wire::session::Why;

impl Chat {
    /// Whether any message has been edited, deleted, reacted to or replied to.
    pub(crate) fn uses_annotations(&self) -> bool {
        self.rooms.has(registers::annotations_used())
    }

    /// Prepares to write an annotation, a reply or a file. None is a register, so the first one writes
    /// a marker that keeps older servers away from the cluster and its data.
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
}

impl RequestContext<'_> {
    /// Checks the requester's permission in a room. In their direct conversations they have all.
    pub(crate) fn authorize_conversation(
        &self,
        room: RoomId,
        permission: Permission,
    ) -> Result<(), Refusal> {
        if self.rooms().direct_with(room, self.account()).is_some() {
            return Ok(());
        }
        self.authorize(room, permission)
    }

    /// Checks that [`Self::annotate`] would succeed, before other writes that belong to it.
    pub(crate) fn check_annotation(&mut self, room: RoomId) -> Result<(), Refusal> {
        Chat::check_writable(self.node, self.request)?;
        self.node.check_feature(ANNOTATION).map_err(|error| (Why::Forbidden, error))?;
        // The greatest ID wins, so one in the future would block later changes.
        if self.mid.is_none_or(|mid| mid.unix_ms() > self.node.latest_id_ms(self.now)) {
            let reason = "the request's time is in the future: use the server's clock";
            return Err((Why::BadMid, reason.into()));
        }
        let (now, rate) = (self.now.time, self.node.config.limits.room_rate);
        let busy = |_| (Why::Busy, text!("room-busy", "this room is receiving too many messages"));
        self.chat.sessions.rates.room(now, room, rate).check(now, 1).map_err(busy)
    }

    /// Writes an annotation, and responds once the linked servers have it.
    pub(crate) fn annotate(
        &mut self,
        message: Identity,
        kind: AnnotationKind,
    ) -> Result<(), Refusal> {
        self.annotate_with(message, kind, &[])
    }

    /// Like [`Self::annotate`], for an edit that has buttons.
    pub(crate) fn annotate_with(
        &mut self,
        message: Identity,
        kind: AnnotationKind,
        buttons: &[Button],
    ) -> Result<(), Refusal> {
        self.check_annotation(message.room)?;
        self.annotate_as(self.account(), self.mid.unwrap_or_default(), message, kind, buttons)?;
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
        buttons: &[Button],
    ) -> Result<(), Refusal> {
        let (Self { chat, node, now, id, lookup, .. }, room) = (self, message.room);
        chat.begin_using_annotations(node, *now, account)?;
        // It is delivered like a message, so it counts as one.
        let rate = node.config.limits.room_rate;
        chat.sessions.rates.room(now.time, room, rate).force_take(now.time, 1);
        let peer = chat.rooms.direct_with(room, account);
        // Its effect is also shown with earlier events, so it names this log's changes too.
        let in_room = peer.is_none().then_some(room);
        let mut access = chat.withheld.newest_changes_except(&chat.rooms, node, in_room, None);
        if bug!(EditUnguarded) {
            access.clear();
        }
        let peer = peer.filter(|_| !bug!(TombstoneWithoutPeer));
        let mentioned = match (&kind, &*lookup) {
            (AnnotationKind::Edit { text, .. }, MessageLookup::Found(before)) => {
                mentioned_users(text, &chat.rooms, &before.details().mentioned)
            }
            _ => MentionedUsers::UNRECORDED,
        };
        let annotation = Annotation { author: message.account, peer, access, kind };
        let mut change = annotation.to_change(chat.nick_of(account), message.mid);
        let trailer = to_bytes(&(&mentioned, buttons));
        let fits = change.encode().len() + trailer.len() < BODY_BYTES_MAX;
        if (mentioned.is_recorded() && fits) || !buttons.is_empty() {
            change.value.extend(trailer);
        }
        let key = node
            .append_change(*now, chat.sessions.seen(*id), (room, account, mid), &change)
            .map_err(|error| (Why::Invalid, error))?;
        chat.sessions.recent.mids.record(Identity::of_change(account, mid), key, || 0);
        chat.sessions.await_own(*id, key);

        Ok(())
    }
}
