//! The signalling of calls, and when one rings.

use std::collections::BTreeMap;

use chatty_protocol::client::Failure;
use chatty_protocol::features::Tell;
use chatty_protocol::features::call::{
    Call, CallConnection, CallDeclined, CallList, CallParticipant, DeclineCall, JoinCall,
    LeaveCall, TestCall, UpdateCall, WatchCalls,
};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::Fact;
use chatty_protocol::types::call::{
    CALLS_SINCE, CallEnd, Sending, Throttle, Viewing, announcement,
};

use super::View;
use crate::account::NO_CONVERSATION;
use crate::attention::sending::SendOptions;
use crate::conversations::state::room_of;
use crate::model::{
    Author, CallAction, CallMedia, CallMember, CallOutcome, CallResponse, CallSummary, CallsState,
    ConversationId,
};
use crate::requests::RequestPurpose;
use crate::tr;
use crate::translation::translate;

/// For how long after its start a call rings.
const RING_MS: u64 = 45_000;

#[derive(Clone, Debug, Default)]
pub(super) struct Calls {
    is_wanted: bool,
    is_enabled: bool,
    attachment: u32,
    all: BTreeMap<RoomId, KnownCall>,
    /// The call that this device is in, and when it started, once a server has let it in.
    own: Option<(RoomId, Option<u64>)>,
    response: Option<CallResponse>,
    /// The conversation of a link that was opened before it was listed.
    linked: Option<RoomId>,
}

#[derive(Clone, Debug)]
struct KnownCall {
    call: Call,
    /// Whether the user has been in it, on any device.
    was_answered: bool,
    declined: Vec<AccountId>,
}

impl Calls {
    pub(super) fn on_refused(&mut self, attempt: u32, failure: &Failure) {
        let outcome = if failure.is_certain() {
            CallOutcome::Ended(translate(failure))
        } else {
            CallOutcome::Failed
        };
        self.respond(attempt, outcome);
    }

    /// An earlier attempt may be answered after a later one, because it is sent again to the next server.
    fn respond(&mut self, attempt: u32, outcome: CallOutcome) {
        if self.response.as_ref().is_none_or(|response| response.attempt <= attempt) {
            self.response = Some(CallResponse { attempt, outcome });
        }
    }

    fn on_list(&mut self, list: CallList, me: AccountId) {
        self.is_enabled = list.is_enabled;
        self.all.retain(|room, _| {
            !list.is_complete || list.calls.iter().any(|call| call.room == *room)
        });
        for call in list.calls {
            let (room, has_me) = (call.room, call.participants.iter().any(|it| it.account == me));
            if let Some((_, started_ms)) =
                self.own.as_mut().filter(|(own, _)| *own == room && has_me)
            {
                *started_ms = Some(call.started_ms);
            }
            let earlier = self.all.remove(&room).map(|known| (known.was_answered, known.declined));
            if !call.participants.is_empty() {
                let (was_answered, declined) = earlier.unwrap_or_default();
                self.all.insert(
                    room,
                    KnownCall { call, was_answered: was_answered || has_me, declined },
                );
            }
        }
    }
}

fn end_text(reason: CallEnd) -> Option<String> {
    Some(match reason {
        CallEnd::Moved => tr!("view-call-moved", "You have joined the call on another device."),
        CallEnd::Removed => tr!("view-call-removed", "You no longer have access to this call."),
        CallEnd::Disabled => tr!("view-call-disabled", "Calls have been turned off."),
        CallEnd::NoAddress => tr!(
            "view-call-no-address",
            "This server has no address for calls. Tell your administrator."
        ),
        CallEnd::BadOffer => tr!(
            "view-call-bad-offer",
            "Calls don't work in this browser. Use Chrome, Edge or Firefox."
        ),
        _ => return None,
    })
}

const fn sending(media: CallMedia) -> Sending {
    Sending::new(media.has_voice, media.has_camera, media.has_screen)
}

impl View {
    /// Adds the [calls](crate::Snapshot::calls) to snapshots.
    #[must_use]
    pub const fn with_calls(mut self) -> Self {
        self.calls.is_wanted = true;
        self
    }

    /// Whether this device is in a call, and so must notice a failure at once even if it is hidden.
    pub const fn is_in_call(&self) -> bool {
        self.calls.own.is_some()
    }

    pub(super) fn watch_calls(&mut self) {
        self.calls.attachment += 1;
        if self.calls.is_wanted && self.session.server_minor() >= Some(CALLS_SINCE) {
            self.session.request_feature(
                NO_CONVERSATION,
                RequestPurpose::Background,
                &WatchCalls::default(),
            );
        } else {
            self.calls.on_list(CallList::new(false, true, Vec::new()), self.session.me());
        }
    }

    /// Handles an update if it is about calls, and returns whether it was.
    pub(super) fn on_call_update(&mut self, update: &Fact) -> bool {
        if let Some(list) = CallList::read(update) {
            self.calls.on_list(list, self.session.me());
        } else if let Some(CallConnection { attempt, answer, .. }) = CallConnection::read(update) {
            let ended = |reason| end_text(reason).map_or(CallOutcome::Failed, CallOutcome::Ended);
            self.calls.respond(attempt, answer.map_or_else(ended, CallOutcome::Answer));
        } else if let Some(CallDeclined { room, account, .. }) = CallDeclined::read(update) {
            let known =
                self.calls.all.get_mut(&room).filter(|known| !known.declined.contains(&account));
            known.into_iter().for_each(|known| known.declined.push(account));
        } else {
            return false;
        }
        true
    }

    pub(super) fn act_on_call(&mut self, action: CallAction) {
        let (me, background) = (self.session.me(), RequestPurpose::Background);
        match action {
            CallAction::Join { conversation, origin, device, media, attempt, offer } => {
                let room = room_of(conversation, me);
                let resumed = self.calls.own.filter(|(own, _)| *own == room);
                if resumed.is_none()
                    && !self.calls.all.contains_key(&room)
                    && self.conversations.read_only_reason(conversation).is_none()
                {
                    self.send_part(
                        conversation,
                        &announcement(&origin, room),
                        SendOptions::default(),
                        None,
                    );
                }
                let (_, started_ms) = *self.calls.own.insert(resumed.unwrap_or((room, None)));
                let request =
                    JoinCall::new(room, device, started_ms, sending(media), attempt, offer);
                self.session.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Call(attempt),
                    &request,
                );
            }
            CallAction::Test { attempt, offer } => {
                self.session.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Call(attempt),
                    &TestCall::new(attempt, offer),
                );
            }
            CallAction::Update { media, screen, cameras, is_large } => {
                self.calls
                    .response
                    .take_if(|response| matches!(response.outcome, CallOutcome::Answer(_)));
                let mut viewing = Viewing::default();
                (viewing.screen, viewing.is_large) = (screen, is_large);
                viewing.cameras.iter_mut().zip(cameras).for_each(|(slot, account)| *slot = account);
                self.session.request_feature(
                    NO_CONVERSATION,
                    background,
                    &UpdateCall::new(sending(media), viewing),
                );
            }
            CallAction::Leave => {
                (self.calls.own, self.calls.response) = (None, None);
                self.session.request_feature(NO_CONVERSATION, background, &LeaveCall::default());
            }
            CallAction::Decline(conversation) => {
                let room = room_of(conversation, me);
                self.calls.all.entry(room).and_modify(|known| known.was_answered = true);
                self.session.request_feature(NO_CONVERSATION, background, &DeclineCall::new(room));
            }
            CallAction::Open(room) => self.calls.linked = room.parse().ok(),
        }
    }

    pub(super) fn open_linked_call(&mut self) {
        if let Some(conversation) =
            self.calls.linked.and_then(|room| self.conversations.in_room(room, &self.session))
        {
            (self.calls.linked, self.changed) = (None, true);
            self.go_to(conversation);
        }
    }

    fn rings(&self, conversation: ConversationId, known: &KnownCall) -> bool {
        let is_direct = conversation.is_group_conversation()
            || matches!(conversation, ConversationId::Person(_));
        let is_calling =
            |it: &CallParticipant| !it.is_lost && !self.preferences.is_ignored(it.account);
        is_direct
            && !known.was_answered
            && !known.declined.contains(&self.session.me())
            && known.call.participants.iter().any(is_calling)
            && !self.preferences.is_silenced(conversation, &self.session)
            && !self.preferences.notifications.is_quiet(&self.session)
    }

    pub(super) fn render_calls(&self) -> CallsState {
        let member = |it: &CallParticipant| CallMember {
            user: Author::new(it.account, &it.nick, it.account == self.session.me()),
            speaker: it.speaker,
            can_speak: it.can_speak,
            media: CallMedia {
                has_voice: it.sending.has_voice,
                has_camera: it.sending.has_camera,
                has_screen: it.sending.has_screen,
            },
            is_lost: it.is_lost,
            site: it.site.clone().map(|site| {
                if site.is_empty() { tr!("view-main-site", "the main site") } else { site }
            }),
            lacks_video: it.throttle
                >= if it.sending.has_screen { Throttle::NoVideo } else { Throttle::NoCameras },
            lacks_audio: it.throttle == Throttle::NoAudio,
        };
        let summary = |known: &KnownCall| {
            let Call { room, started_ms, ref participants, .. } = known.call;
            let conversation = self.conversations.in_room(room, &self.session)?;
            let rings_until_ms = Some(started_ms.saturating_add(RING_MS));
            Some(CallSummary {
                conversation,
                started_ms,
                rings_until_ms: rings_until_ms
                    .filter(|ms| self.session.clock_ms() < *ms && self.rings(conversation, known)),
                members: participants.iter().map(member).collect(),
                declined: known.declined.clone(),
            })
        };
        CallsState {
            is_enabled: self.calls.is_enabled,
            attachment: self.session.client().server().map(|_| self.calls.attachment),
            calls: self.calls.all.values().filter_map(summary).collect(),
            connection: self.calls.response.clone(),
        }
    }
}
