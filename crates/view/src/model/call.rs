//! Calls. The front end has the media connection, and the view carries its signalling.

use chatty_protocol::id::AccountId;
use chatty_protocol::types::call::Ending;
use serde::{Deserialize, Serialize};

use super::{Author, ConversationId};

/// The calls that the user can see.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CallsState {
    /// Whether the last server has calls, and they are turned on.
    pub is_enabled: bool,
    /// Changes with each connection to a server, which needs a new media connection. `None` while there is none.
    pub attachment: Option<u32>,
    /// The calls that are going on.
    pub calls: Vec<CallSummary>,
    /// The server's response to the latest offer.
    pub connection: Option<CallResponse>,
    /// Whether this device's own link is too slow for cameras, so that the server leaves them out.
    pub lacks_cameras: bool,
    /// The same for a shared screen.
    pub lacks_screen: bool,
}

/// A conversation's call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CallSummary {
    /// Where it is.
    pub conversation: ConversationId,
    /// When it started, in Unix milliseconds.
    pub started_ms: u64,
    /// Until when it rings, if it rings for this user.
    pub rings_until_ms: Option<u64>,
    /// Who is in it.
    pub members: Vec<CallMember>,
    /// Who has declined it.
    #[cfg_attr(feature = "ts", ts(type = "Array<string>"))]
    pub declined: Vec<AccountId>,
}

/// A user in a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CallMember {
    /// The user.
    pub user: Author,
    /// The RTP contributing source of their voice.
    pub speaker: u32,
    /// False if they can only listen.
    pub can_speak: bool,
    /// What they send.
    pub media: CallMedia,
    /// Whether their connection is lost, or is taking long to be established.
    pub is_lost: bool,
    /// Their site, if it is another.
    pub site: Option<String>,
    /// Whether the link from their server is too slow for video.
    pub lacks_video: bool,
    /// Whether it is too slow for any audio.
    pub lacks_audio: bool,
}

/// What a user sends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
#[allow(missing_docs)]
pub struct CallMedia {
    pub has_voice: bool,
    pub has_camera: bool,
    pub has_screen: bool,
}

/// The response to an offer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[non_exhaustive]
pub struct CallResponse {
    /// The number that came with the offer.
    pub attempt: u32,
    /// What has become of it.
    pub outcome: CallOutcome,
}

/// What has become of an offer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CallOutcome {
    /// The SDP answer.
    Answer(String),
    /// The connection has failed, and a new one may work.
    Failed,
    /// The user is out of the call, for this reason.
    Ended(String),
}

/// What a front end does about calls.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum CallAction {
    /// Joins a call, or joins it again. If this starts it, a message links to the web app at `origin`.
    Join {
        conversation: ConversationId,
        origin: String,
        device: u32,
        media: CallMedia,
        attempt: u32,
        offer: String,
    },
    /// Opens a connection that echoes its voice.
    Test { attempt: u32, offer: String },
    /// Changes what is sent, and whose video each slot receives. It also discards the answer.
    Update {
        media: CallMedia,
        #[cfg_attr(feature = "ts", ts(type = "string | null"))]
        screen: Option<AccountId>,
        #[cfg_attr(feature = "ts", ts(type = "Array<string | null>"))]
        cameras: Vec<Option<AccountId>>,
        is_large: bool,
    },
    /// Ends a call or a test.
    Leave,
    /// Stops a call from ringing, on all the user's devices.
    Decline(ConversationId),
    /// Opens the conversation of a call's link. It takes the link's last part.
    Open(String),
}

/// How a call has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "ts", derive(ts_rs::TS))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum CallEnding {
    /// Nobody else has joined.
    Unanswered,
    /// Nobody else has joined, and someone has declined.
    Declined,
    /// It has lasted this many seconds.
    Lasted(u32),
}

impl CallEnding {
    /// The ending in the text of a call's announcement.
    pub(crate) fn in_text(text: &str) -> Option<Self> {
        match Ending::split(text)? {
            (_, Ending::Lasted(seconds)) => Some(Self::Lasted(seconds)),
            (_, Ending::Declined) => Some(Self::Declined),
            _ => Some(Self::Unanswered),
        }
    }
}
