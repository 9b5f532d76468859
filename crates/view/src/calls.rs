//! The client's side of call signalling: tracks the calls that the server lists, sends the requests
//! to join, update, leave and decline one, and decides when a call rings. A conversation has at
//! most one call at a time, so a call is identified by its room and its start time.
//!
//! The front end handles the media, over WebRTC. To open a media connection it makes an SDP offer,
//! and numbers it as an "attempt". This module passes the offer to the server, and puts the outcome
//! of the attempt into the next snapshot: the server's SDP answer, or why there is no connection.
//!
//! On a slow path, the servers leave out some media: first cameras, then shared screens, and
//! finally audio. A [`Throttle`] says how much is left out, and a greater one leaves out more.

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

/// The calls that the user can see, and this device's part in them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Calls {
    /// Whether the front end supports calls.
    pub(crate) is_wanted: bool,
    /// Whether the server has calls turned on.
    is_enabled: bool,
    /// How often the client has attached to a server. When this changes, the front end opens a new
    /// media connection.
    attach_count: u32,
    /// The calls that the server lists.
    ongoing: BTreeMap<RoomId, KnownCall>,
    /// The latest call of each conversation that the user has joined or declined. A decision
    /// outlasts the call's entry in `ongoing`, which a network partition can remove for a while.
    decisions: BTreeMap<RoomId, Decision>,
    /// The call that this device is in or is joining.
    own_call: Option<OwnCall>,
    /// The outcome of the latest attempt to join or test a call.
    response: Option<CallResponse>,
    /// Which media the server does not send to this device.
    throttle: Throttle,
    /// The room of a call whose link the user has opened. It waits here until its conversation is
    /// in the conversation list.
    linked_room: Option<RoomId>,
}

/// A call that the server lists, and who has responded to it.
#[derive(Clone, Debug)]
struct KnownCall {
    call: Call,
    /// Whether the user has joined the call on any device, or has declined it on this one.
    is_handled: bool,
    /// The users who have declined the call, according to the server.
    declined_by: Vec<AccountId>,
}

/// Records that the user has joined or declined a call.
#[derive(Clone, Copy, Debug)]
struct Decision {
    /// When the call started, in Unix milliseconds.
    started_ms: u64,
    /// `true` if the user declined the call, and `false` if they joined it.
    is_declined: bool,
}

/// The call that this device is in or is joining.
#[derive(Clone, Copy, Debug)]
struct OwnCall {
    room: RoomId,
    /// When the call started, or `None` until a server lists the user as a participant. It is sent
    /// when rejoining, to resume the same call.
    started_ms: Option<u64>,
}

/// Tells the user why they are out of a call. `None` for any other reason, which counts as a
/// failure after which a new connection may work.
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

/// Converts the front end's description of what the user sends to the protocol's.
const fn sending(media: CallMedia) -> Sending {
    Sending::new(media.has_voice, media.has_camera, media.has_screen)
}

fn render_member(participant: &CallParticipant, me: AccountId) -> CallMember {
    // The site is `None` if it is the same as this client's server's. The main site has no name.
    let site = match &participant.site {
        Some(site) if site.is_empty() => Some(tr!("view-main-site", "the main site")),
        site => site.clone(),
    };

    // The mildest throttle that leaves none of this participant's video. Cameras are left out
    // before shared screens are.
    let no_video_from =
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
        lacks_video: participant.throttle >= no_video_from,
        lacks_audio: participant.throttle == Throttle::NoAudio,
    }
}

impl Calls {
    /// Handles the failure of a request to join or test a call. A refusal by the server ends the
    /// call for the user. After any other failure, the front end can try again.
    pub(crate) fn on_refused(&mut self, attempt: u32, failure: &Failure) {
        let outcome = if failure.is_certain() {
            CallOutcome::Ended(translate(failure))
        } else {
            CallOutcome::Failed
        };
        self.record_outcome(attempt, outcome);
    }

    /// Records the outcome of an attempt, unless a later attempt has one already. Answers can
    /// arrive out of order, because an attempt is sent again to the next server.
    fn record_outcome(&mut self, attempt: u32, outcome: CallOutcome) {
        if self.response.as_ref().is_none_or(|response| response.attempt <= attempt) {
            self.response = Some(CallResponse { attempt, outcome });
        }
    }

    /// Applies the calls that have started, changed or ended. A complete list also ends all calls
    /// that are not in it.
    fn on_list(&mut self, list: CallList, session: &mut Session) {
        self.is_enabled = list.is_enabled;
        if list.is_complete {
            self.ongoing.retain(|room, _| list.calls.iter().any(|call| call.room == *room));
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
            if let Some(own_call) = &mut self.own_call
                && own_call.room == room
            {
                own_call.started_ms = Some(call.started_ms);
            }
            let joined = Decision { started_ms: call.started_ms, is_declined: false };
            self.decisions.insert(room, joined);
        }

        let earlier = self.ongoing.remove(&room);
        // A call without participants has ended.
        if call.participants.is_empty() {
            return;
        }

        // A decision about an earlier call in the same room doesn't count.
        let decision =
            self.decisions.get(&room).filter(|decision| decision.started_ms == call.started_ms);

        // If a declined call reappears, decline it again: the caller's server may have missed it.
        if earlier.is_none() && decision.is_some_and(|decision| decision.is_declined) {
            let decline = DeclineCall::new(room);
            session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &decline);
        }

        let was_handled = earlier.as_ref().is_some_and(|known| known.is_handled);
        let is_handled = was_handled || decision.is_some();
        let declined_by = earlier.map(|known| known.declined_by).unwrap_or_default();
        self.ongoing.insert(room, KnownCall { call, is_handled, declined_by });
    }

    /// Subscribes to the list of calls, after the client has attached to a server.
    pub(crate) fn watch(&mut self, session: &mut Session) {
        self.attach_count += 1;

        let server_knows_calls = session.server_minor().is_some_and(|minor| minor >= CALLS_SINCE);
        if self.is_wanted && server_knows_calls {
            let request = WatchCalls::default();
            session.request_feature(NO_CONVERSATION, RequestPurpose::Background, &request);
        } else {
            self.is_enabled = false;
            self.ongoing.clear();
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
            self.record_outcome(attempt, outcome);
        } else if let Some(CallDeclined { room, account, .. }) = CallDeclined::read(update) {
            if let Some(known) = self.ongoing.get_mut(&room)
                && !known.declined_by.contains(&account)
            {
                known.declined_by.push(account);
            }
        } else if let Some(CallThrottled { throttle, .. }) = CallThrottled::read(update) {
            self.throttle = throttle;
        } else {
            return false;
        }
        true
    }

    /// Performs an action of the front end, which usually means sending a request.
    pub(crate) fn act(&mut self, action: CallAction, session: &mut Session) {
        let me = session.me();
        let background = RequestPurpose::Background;
        match action {
            CallAction::Join { conversation, device, media, attempt, offer, .. } => {
                let room = room_of(conversation, me);
                // Only a rejoin of the same call keeps its start time.
                let rejoined = self.own_call.filter(|own_call| own_call.room == room);
                let started_ms = rejoined.and_then(|own_call| own_call.started_ms);
                self.own_call = Some(OwnCall { room, started_ms });
                // A new media connection starts with nothing left out.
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
                // The front end has used the SDP answer by now, so later snapshots omit it.
                self.response
                    .take_if(|response| matches!(response.outcome, CallOutcome::Answer(_)));

                // Choose whose video to receive. Cameras beyond the number of slots are ignored.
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
                self.own_call = None;
                self.response = None;
                session.request_feature(NO_CONVERSATION, background, &LeaveCall::default());
            }
            CallAction::Decline(conversation) => {
                let room = room_of(conversation, me);
                if let Some(known) = self.ongoing.get_mut(&room) {
                    known.is_handled = true;
                    let started_ms = known.call.started_ms;
                    self.decisions.insert(room, Decision { started_ms, is_declined: true });
                }
                session.request_feature(NO_CONVERSATION, background, &DeclineCall::new(room));
            }
            // The user has opened a link to a call. Its last part is the room's ID.
            CallAction::Open(room_id) => self.linked_room = room_id.parse().ok(),
        }
    }

    /// Takes the conversation to open for a link to a call. Returns `None` if no link is waiting,
    /// or if its conversation is not in the conversation list yet, in which case the link keeps
    /// waiting.
    pub(crate) fn take_linked(
        &mut self,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<ConversationId> {
        let conversation = conversations.in_room(self.linked_room?, session)?;
        self.linked_room = None;
        Some(conversation)
    }

    /// Gives up on a link whose conversation is not listed yet, and returns its room.
    pub(crate) const fn cancel_link(&mut self) -> Option<RoomId> {
        self.linked_room.take()
    }

    /// Whether this device is in a call, or is joining one.
    pub(crate) const fn is_in_call(&self) -> bool {
        self.own_call.is_some()
    }

    /// If `action` starts a new call, returns the conversation and the text of the message that
    /// announces it. The caller posts that message before it performs the action.
    pub(crate) fn announcement(
        &self,
        action: &CallAction,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<(ConversationId, String)> {
        let CallAction::Join { conversation, origin, .. } = action else { return None };
        let room = room_of(*conversation, session.me());
        let is_rejoin = self.own_call.is_some_and(|own_call| own_call.room == room);
        let is_new = !is_rejoin && !self.ongoing.contains_key(&room);
        let can_post = conversations.read_only_reason(*conversation).is_none();
        if !is_new || !can_post {
            return None;
        }

        // `origin` is the web app's address, to which the message links.
        Some((*conversation, announcement(origin, room)))
    }

    /// Whether a call should ring for the user, regardless of how long ago it started. Only calls
    /// in direct and group conversations ring.
    fn rings(
        conversation: ConversationId,
        known: &KnownCall,
        preferences: &Preferences,
        session: &Session,
    ) -> bool {
        let is_direct_or_group = conversation.is_group_conversation()
            || matches!(conversation, ConversationId::Person(_));
        // Someone must be there to talk to: connected, and not blocked by the user.
        let is_calling = |participant: &CallParticipant| {
            !participant.is_lost && !preferences.is_ignored(participant.account)
        };

        is_direct_or_group
            && !known.is_handled
            && !known.declined_by.contains(&session.me())
            && known.call.participants.iter().any(is_calling)
            && !preferences.is_silenced(conversation, session)
            && !preferences.notifications.is_quiet(session)
    }

    /// Builds the state of calls for a snapshot. It omits calls whose conversations are not listed.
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
                declined: known.declined_by.clone(),
            })
        };

        let is_attached = session.client().server().is_some();
        CallsState {
            is_enabled: self.is_enabled,
            attachment: is_attached.then_some(self.attach_count),
            calls: self.ongoing.values().filter_map(summary).collect(),
            connection: self.response.clone(),
            lacks_cameras: !self.throttle.allows(Track::SmallCamera),
            lacks_screen: !self.throttle.allows(Track::Screen),
        }
    }
}
