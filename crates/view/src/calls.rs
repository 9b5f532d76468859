//! The client's side of call signalling: tracks the calls that the server lists, sends the requests
//! to join, update, leave and decline one, and decides when a call rings.
//!
//! The front end handles the media. This module only passes its offer to the server, and the
//! server's answer back.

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
    /// Whether the front end supports calls.
    pub(crate) is_wanted: bool,
    /// Whether the server has calls turned on.
    is_enabled: bool,
    /// Counts the connections to a server. Each needs a new media connection.
    attachment: u32,
    all: BTreeMap<RoomId, KnownCall>,
    /// The latest call of each conversation that the user has joined or declined. It outlasts the
    /// call's entry in `all`, which a network partition can remove for a while.
    reactions: BTreeMap<RoomId, Reaction>,
    /// The room of the call that this device is in or is joining. The call's start time is added
    /// once a server lists the user as a participant.
    own: Option<(RoomId, Option<u64>)>,
    /// The outcome of the latest attempt to join or test a call.
    response: Option<CallResponse>,
    /// Which media the server does not send to this device.
    throttle: Throttle,
    /// The room of an opened link to a call, until its conversation is listed.
    linked: Option<RoomId>,
}

#[derive(Clone, Debug)]
struct KnownCall {
    call: Call,
    /// Whether the user has been in it, on any device, or has declined it here.
    was_answered: bool,
    declined: Vec<AccountId>,
}

/// Records that the user joined or declined the call that started at this time.
#[derive(Clone, Copy, Debug)]
struct Reaction {
    started_ms: u64,
    is_declined: bool,
}

/// The explanation for the user, if this reason has one.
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

fn render_member(participant: &CallParticipant, me: AccountId) -> CallMember {
    let site = match &participant.site {
        Some(site) if site.is_empty() => Some(tr!("view-main-site", "the main site")),
        site => site.clone(),
    };
    // Cameras are dropped before shared screens are.
    let video_lost_at =
        if participant.sending.has_screen { Throttle::NoVideo } else { Throttle::NoCameras };

    CallMember {
        user: Author::new(participant.account, &participant.nick, participant.account == me),
        speaker: participant.speaker,
        can_speak: participant.can_speak,
        media: CallMedia {
            has_voice: participant.sending.has_voice,
            has_camera: participant.sending.has_camera,
            has_screen: participant.sending.has_screen,
        },
        is_lost: participant.is_lost,
        site,
        lacks_video: participant.throttle >= video_lost_at,
        lacks_audio: participant.throttle == Throttle::NoAudio,
    }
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

    /// Records the outcome of an attempt, unless a later attempt has one already. Answers can
    /// arrive out of order, because an attempt is sent again to the next server.
    fn respond(&mut self, attempt: u32, outcome: CallOutcome) {
        if self.response.as_ref().is_none_or(|response| response.attempt <= attempt) {
            self.response = Some(CallResponse { attempt, outcome });
        }
    }

    fn on_list(&mut self, list: CallList, session: &mut Session) {
        self.is_enabled = list.is_enabled;
        if list.is_complete {
            self.all.retain(|room, _| list.calls.iter().any(|call| call.room == *room));
        }

        for call in list.calls {
            self.on_call(call, session);
        }
    }

    /// Applies the server's current state of one call.
    fn on_call(&mut self, call: Call, session: &mut Session) {
        let me = session.me();
        let room = call.room;
        let has_me = call.participants.iter().any(|participant| participant.account == me);
        if has_me {
            if let Some((own_room, started_ms)) = &mut self.own
                && *own_room == room
            {
                *started_ms = Some(call.started_ms);
            }
            let joined = Reaction { started_ms: call.started_ms, is_declined: false };
            self.reactions.insert(room, joined);
        }

        // A call without participants has ended.
        let earlier = self.all.remove(&room).map(|known| (known.was_answered, known.declined));
        if call.participants.is_empty() {
            return;
        }

        // If a declined call reappears, decline it again: the caller's server may have missed it.
        let reaction =
            self.reactions.get(&room).filter(|known| known.started_ms == call.started_ms);
        if earlier.is_none() && reaction.is_some_and(|reaction| reaction.is_declined) {
            let decline = DeclineCall::new(room);
            session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &decline);
        }

        let (was_answered, declined) = earlier.unwrap_or_default();
        let was_answered = was_answered || reaction.is_some();
        self.all.insert(room, KnownCall { call, was_answered, declined });
    }

    /// Subscribes to the list of calls on a new server.
    pub(crate) fn watch(&mut self, session: &mut Session) {
        self.attachment += 1;
        if self.is_wanted && session.server_minor() >= Some(CALLS_SINCE) {
            let request = WatchCalls::default();
            session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &request);
        } else {
            // Act as if the server had said that calls are off and that there are none.
            self.on_list(CallList::new(false, true, Vec::new()), session);
        }
    }

    /// Handles an update if it is about calls, and returns whether it was.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &mut Session) -> bool {
        if let Some(list) = CallList::read(update) {
            self.on_list(list, session);
        } else if let Some(CallConnection { attempt, answer, .. }) = CallConnection::read(update) {
            let outcome = match answer {
                Ok(answer) => CallOutcome::Answer(answer),
                Err(reason) => end_text(reason).map_or(CallOutcome::Failed, CallOutcome::Ended),
            };
            self.respond(attempt, outcome);
        } else if let Some(CallDeclined { room, account, .. }) = CallDeclined::read(update) {
            if let Some(known) = self.all.get_mut(&room)
                && !known.declined.contains(&account)
            {
                known.declined.push(account);
            }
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
                // Only a rejoin of the same call keeps its start time.
                let started_ms = match self.own {
                    Some((own_room, started_ms)) if own_room == room => started_ms,
                    _ => None,
                };
                self.own = Some((room, started_ms));
                self.throttle = Throttle::None;

                let request =
                    JoinCall::new(room, device, started_ms, sending(media), attempt, offer);
                session.request_feature(NO_CONVERSATION, RequestPurpose::Call(attempt), &request);
            }
            CallAction::Test { attempt, offer } => {
                let request = TestCall::new(attempt, offer);
                session.request_feature(NO_CONVERSATION, RequestPurpose::Call(attempt), &request);
            }
            CallAction::Update { media, screen, cameras, is_large } => {
                self.response
                    .take_if(|response| matches!(response.outcome, CallOutcome::Answer(_)));

                let mut viewing = Viewing::default();
                viewing.screen = screen;
                viewing.is_large = is_large;
                for (slot, account) in viewing.cameras.iter_mut().zip(cameras) {
                    *slot = account;
                }

                let request = UpdateCall::new(sending(media), viewing);
                session.request_feature(NO_CONVERSATION, background, &request);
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

    /// The message to post before an action, if the action starts a new call.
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

    /// Whether a call should ring for the user, regardless of how long ago it started.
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
        let summary = |known: &KnownCall| {
            let Call { room, started_ms, ref participants, .. } = known.call;
            let conversation = conversations.in_room(room, session)?;
            let rings_until_ms = started_ms.saturating_add(RING_MS);
            let is_ringing = session.clock_ms() < rings_until_ms
                && Self::rings(conversation, known, preferences, session);
            let members =
                participants.iter().map(|participant| render_member(participant, session.me()));
            Some(CallSummary {
                conversation,
                started_ms,
                rings_until_ms: is_ringing.then_some(rings_until_ms),
                members: members.collect(),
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
