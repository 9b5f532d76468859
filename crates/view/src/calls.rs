//! The signalling of calls, and when one rings.

use std::collections::BTreeMap;

use chatty_protocol::client::Failure;
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::call::{
    Call, CallConnection, CallDeclined, CallList, CallParticipant, CallThrottled, DeclineCall,
    JoinCall, LeaveCall, TestCall, UpdateCall, WatchCalls,
};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::RawUpdate;
use chatty_protocol::types::call::{
    CALLS_SINCE, CallEnd, Sending, Throttle, Track, Viewing, announcement,
};

use crate::conversations::Conversations;
use crate::model::{
    Author, CallAction, CallMedia, CallMember, CallOutcome, CallResponse, CallSummary, CallsState,
    ConversationId,
};
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::session::{NO_CONVERSATION, Session, room_of};
use crate::tr;
use crate::translation::translate;

/// For how long after its start a call rings.
const RING_MS: u64 = 45_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    pub(crate) is_wanted: bool,
    is_enabled: bool,
    attachment: u32,
    all: BTreeMap<RoomId, KnownCall>,
    /// The latest call of each conversation that the user has joined or declined. It outlasts the call's entry in the list,
    /// which a partition can remove for a while.
    reactions: BTreeMap<RoomId, Reaction>,
    /// The call that this device is in, and when it started, once a server has let it in.
    own: Option<(RoomId, Option<u64>)>,
    response: Option<CallResponse>,
    /// What the server leaves out towards this device.
    throttle: Throttle,
    /// The conversation of a link that was opened before it was listed.
    linked: Option<RoomId>,
}

#[derive(Clone, Debug)]
struct KnownCall {
    call: Call,
    /// Whether the user has been in it, on any device, or has declined it here.
    was_answered: bool,
    declined: Vec<AccountId>,
}

#[derive(Clone, Copy, Debug)]
struct Reaction {
    started_ms: u64,
    is_declined: bool,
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

impl Calls {
    pub(crate) fn on_refused(&mut self, attempt: u32, failure: &Failure) {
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

    fn on_list(&mut self, list: CallList, session: &mut Session) {
        let me = session.me();
        self.is_enabled = list.is_enabled;
        self.all.retain(|room, _| {
            !list.is_complete || list.calls.iter().any(|call| call.room == *room)
        });

        for call in list.calls {
            let room = call.room;
            let has_me = call.participants.iter().any(|participant| participant.account == me);
            if let Some((_, started_ms)) =
                self.own.as_mut().filter(|(own, _)| *own == room && has_me)
            {
                *started_ms = Some(call.started_ms);
            }

            let earlier = self.all.remove(&room).map(|known| (known.was_answered, known.declined));
            if has_me {
                let joined = Reaction { started_ms: call.started_ms, is_declined: false };
                self.reactions.insert(room, joined);
            }

            if !call.participants.is_empty() {
                let reaction =
                    self.reactions.get(&room).filter(|known| known.started_ms == call.started_ms);

                // The caller's server may have missed it.
                if earlier.is_none() && reaction.is_some_and(|reaction| reaction.is_declined) {
                    let decline = DeclineCall::new(room);
                    session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &decline);
                }

                let (was_answered, declined) = earlier.unwrap_or_default();
                self.all.insert(
                    room,
                    KnownCall { call, was_answered: was_answered || reaction.is_some(), declined },
                );
            }
        }
    }

    pub(crate) fn watch(&mut self, session: &mut Session) {
        self.attachment += 1;
        if self.is_wanted && session.server_minor() >= Some(CALLS_SINCE) {
            session.request_feature(
                NO_CONVERSATION,
                RequestPurpose::Background,
                &WatchCalls::default(),
            );
        } else {
            self.on_list(CallList::new(false, true, Vec::new()), session);
        }
    }

    /// Handles an update if it is about calls, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &mut Session) -> bool {
        if let Some(list) = CallList::read(update) {
            self.on_list(list, session);
        } else if let Some(CallConnection { attempt, answer, .. }) = CallConnection::read(update) {
            let ended = |reason| end_text(reason).map_or(CallOutcome::Failed, CallOutcome::Ended);
            self.respond(attempt, answer.map_or_else(ended, CallOutcome::Answer));
        } else if let Some(CallDeclined { room, account, .. }) = CallDeclined::read(update) {
            let known = self.all.get_mut(&room).filter(|known| !known.declined.contains(&account));
            known.into_iter().for_each(|known| known.declined.push(account));
        } else if let Some(CallThrottled { throttle, .. }) = CallThrottled::read(update) {
            self.throttle = throttle;
        } else {
            return false;
        }
        true
    }

    pub(crate) fn act(&mut self, action: CallAction, session: &mut Session) {
        let me = session.me();
        let background = RequestPurpose::Background;
        match action {
            CallAction::Join { conversation, device, media, attempt, offer, .. } => {
                let room = room_of(conversation, me);
                let resumed = self.own.filter(|(own, _)| *own == room);
                self.throttle = Throttle::None;
                let (_, started_ms) = *self.own.insert(resumed.unwrap_or((room, None)));
                let request =
                    JoinCall::new(room, device, started_ms, sending(media), attempt, offer);
                session.request_feature(NO_CONVERSATION, RequestPurpose::Call(attempt), &request);
            }
            CallAction::Test { attempt, offer } => {
                session.request_feature(
                    NO_CONVERSATION,
                    RequestPurpose::Call(attempt),
                    &TestCall::new(attempt, offer),
                );
            }
            CallAction::Update { media, screen, cameras, is_large } => {
                self.response
                    .take_if(|response| matches!(response.outcome, CallOutcome::Answer(_)));
                let mut viewing = Viewing::default();
                viewing.screen = screen;
                viewing.is_large = is_large;
                viewing.cameras.iter_mut().zip(cameras).for_each(|(slot, account)| *slot = account);
                session.request_feature(
                    NO_CONVERSATION,
                    background,
                    &UpdateCall::new(sending(media), viewing),
                );
            }
            CallAction::Leave => {
                self.own = None;
                self.response = None;
                session.request_feature(NO_CONVERSATION, background, &LeaveCall::default());
            }
            CallAction::Decline(conversation) => {
                let room = room_of(conversation, me);
                if let Some(known) = self.all.get_mut(&room) {
                    known.was_answered = true;
                    let started_ms = known.call.started_ms;
                    self.reactions.insert(room, Reaction { started_ms, is_declined: true });
                }
                session.request_feature(NO_CONVERSATION, background, &DeclineCall::new(room));
            }
            CallAction::Open(room) => self.linked = room.parse().ok(),
        }
    }

    /// The conversation of a link to a call, once it is listed.
    pub(crate) fn take_linked(
        &mut self,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<ConversationId> {
        let conversation = conversations.in_room(self.linked?, session)?;
        self.linked = None;
        Some(conversation)
    }

    /// Gives up on a link whose conversation is not listed yet, and returns its room.
    pub(crate) const fn cancel_link(&mut self) -> Option<RoomId> {
        self.linked.take()
    }

    pub(crate) const fn is_in_call(&self) -> bool {
        self.own.is_some()
    }

    /// The message that must precede an action, if that starts a call.
    pub(crate) fn announcement(
        &self,
        action: &CallAction,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<(ConversationId, String)> {
        let CallAction::Join { conversation, origin, .. } = action else { return None };
        let room = room_of(*conversation, session.me());
        let is_new = self.own.is_none_or(|(own, _)| own != room) && !self.all.contains_key(&room);
        let can_post = conversations.read_only_reason(*conversation).is_none();
        (is_new && can_post).then(|| (*conversation, announcement(origin, room)))
    }

    fn rings(
        conversation: ConversationId,
        known: &KnownCall,
        preferences: &Preferences,
        session: &Session,
    ) -> bool {
        let is_direct = conversation.is_group_conversation()
            || matches!(conversation, ConversationId::Person(_));
        let is_calling = |participant: &CallParticipant| {
            !participant.is_lost && !preferences.is_ignored(participant.account)
        };
        is_direct
            && !known.was_answered
            && !known.declined.contains(&session.me())
            && known.call.participants.iter().any(is_calling)
            && !preferences.is_silenced(conversation, session)
            && !preferences.notifications.is_quiet(session)
    }

    pub(crate) fn render(
        &self,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> CallsState {
        let member = |participant: &CallParticipant| CallMember {
            user: Author::new(
                participant.account,
                &participant.nick,
                participant.account == session.me(),
            ),
            speaker: participant.speaker,
            can_speak: participant.can_speak,
            media: CallMedia {
                has_voice: participant.sending.has_voice,
                has_camera: participant.sending.has_camera,
                has_screen: participant.sending.has_screen,
            },
            is_lost: participant.is_lost,
            site: participant.site.clone().map(|site| {
                if site.is_empty() { tr!("view-main-site", "the main site") } else { site }
            }),
            lacks_video: participant.throttle
                >= if participant.sending.has_screen {
                    Throttle::NoVideo
                } else {
                    Throttle::NoCameras
                },
            lacks_audio: participant.throttle == Throttle::NoAudio,
        };

        let summary = |known: &KnownCall| {
            let Call { room, started_ms, ref participants, .. } = known.call;
            let conversation = conversations.in_room(room, session)?;
            let rings_until_ms = Some(started_ms.saturating_add(RING_MS));
            Some(CallSummary {
                conversation,
                started_ms,
                rings_until_ms: rings_until_ms.filter(|ms| {
                    session.clock_ms() < *ms
                        && Self::rings(conversation, known, preferences, session)
                }),
                members: participants.iter().map(member).collect(),
                declined: known.declined.clone(),
            })
        };

        CallsState {
            is_enabled: self.is_enabled,
            attachment: session.client().server().map(|_| self.attachment),
            calls: self.all.values().filter_map(summary).collect(),
            connection: self.response.clone(),
            lacks_cameras: !self.throttle.allows(Track::SmallCamera),
            lacks_screen: !self.throttle.allows(Track::Screen),
        }
    }
}
