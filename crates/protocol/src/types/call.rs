//! Calls: what participants send and view, and the plan by which a server forwards it.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::id::{AccountId, LinkId, RoomId};
use super::image::digest;
use super::to_bytes;

/// The most participants in a call.
pub const PARTICIPANTS_MAX: usize = 25;
/// How many voices a participant hears at once.
pub const VOICE_SLOTS: usize = 4;
/// How many cameras a participant sees at once.
pub const CAMERA_SLOTS: usize = 9;
/// The largest SDP offer in bytes. Browsers need under half of it.
pub const OFFER_BYTES_MAX: usize = 56 << 10;
/// The first minor version of the protocol that has calls.
pub const CALLS_SINCE: u16 = 6;

/// What precedes a conversation's ID in the link to its call.
const LINK_PATH: &str = "/#call/";

/// What precedes the link in an [`announcement`].
pub(super) const ANNOUNCEMENT: &str = "/me started a call: ";

/// What follows the link of a call that nobody has answered.
const UNANSWERED: &str = "no answer";
/// The same if someone has declined it.
const DECLINED: &str = "declined";

pub(super) fn has_announcement_form(text: &str) -> bool {
    let start = Ending::split(text).map_or(text, |(start, _)| start);
    let link = start.strip_prefix(ANNOUNCEMENT).filter(|link| !link.contains(char::is_whitespace));
    link.and_then(|link| link.rsplit_once(LINK_PATH))
        .is_some_and(|(_, room)| room.parse::<RoomId>().is_ok())
}

/// How a call has ended. A server adds it to the call's [`announcement`] as an edit, in a form that every client can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[non_exhaustive]
pub enum Ending {
    /// Nobody else has joined.
    Unanswered,
    /// Nobody else has joined, and someone has declined.
    Declined,
    /// The seconds from when it first had two participants to when it last had two.
    Lasted(u32),
}

impl Ending {
    /// The text of an announcement with this ending.
    pub fn added_to(self, announcement: &str) -> String {
        match self {
            Self::Unanswered => format!("{announcement} ({UNANSWERED})"),
            Self::Declined => format!("{announcement} ({DECLINED})"),
            Self::Lasted(seconds) => {
                format!("{announcement} ({} min {} s)", seconds / 60, seconds % 60)
            }
        }
    }

    /// Splits such a text into the announcement and its ending.
    pub fn split(text: &str) -> Option<(&str, Self)> {
        let (announcement, ending) = text.strip_suffix(')')?.rsplit_once(" (")?;
        match ending {
            UNANSWERED => return Some((announcement, Self::Unanswered)),
            DECLINED => return Some((announcement, Self::Declined)),
            _ => {}
        }

        let (minutes, seconds) = ending.strip_suffix(" s")?.split_once(" min ")?;
        let whole_minutes = minutes.parse::<u32>().ok()?.checked_mul(60)?;
        Some((announcement, Self::Lasted(whole_minutes.checked_add(seconds.parse().ok()?)?)))
    }
}

/// Whether a text starts like an [`announcement`]. This is cheaper than finding its message's kind.
pub fn may_be_announcement(text: &str) -> bool {
    text.starts_with(ANNOUNCEMENT)
}

/// The message that says that a call has started, with a link to the web app at this origin.
pub fn announcement(origin: &str, room: RoomId) -> String {
    format!("{ANNOUNCEMENT}{origin}{LINK_PATH}{room}")
}

/// Whether a text ends with the link to this conversation's call.
pub fn is_announcement(text: &str, room: RoomId) -> bool {
    text.rsplit_once(LINK_PATH).is_some_and(|(_, id)| id == room.to_string())
}

/// What a participant sends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Sending {
    /// Whether their microphone is on.
    pub has_voice: bool,
    /// Whether their camera is on.
    pub has_camera: bool,
    /// Whether they share a screen.
    pub has_screen: bool,
}

impl Sending {
    /// Each argument is the field of its name.
    pub const fn new(has_voice: bool, has_camera: bool, has_screen: bool) -> Self {
        Self { has_voice, has_camera, has_screen }
    }
}

/// Whose video a participant receives in each slot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Viewing {
    /// Whose screen.
    pub screen: Option<AccountId>,
    /// Whose cameras.
    pub cameras: [Option<AccountId>; CAMERA_SLOTS],
    /// Whether the cameras are shown large.
    pub is_large: bool,
}

/// One kind of a participant's media. A camera sends two simulcast layers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum Track {
    Voice,
    Screen,
    SmallCamera,
    LargeCamera,
}

impl Track {
    /// In the order of their numbers.
    pub const ALL: [Self; 4] = [Self::Voice, Self::Screen, Self::SmallCamera, Self::LargeCamera];
}

/// One track of one participant's connection. Its two lowest bits are the track.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StreamId(pub u64);

impl StreamId {
    /// The voice of a user who joined a call at this time.
    pub fn voice(room: RoomId, account: AccountId, joined_ms: u64) -> Self {
        Self(digest(&to_bytes(&(room, account, joined_ms))) as u64).with(Track::Voice)
    }

    /// Another track of the same connection.
    #[must_use]
    pub const fn with(self, track: Track) -> Self {
        Self(self.0 & !3 | track as u64)
    }

    /// Its kind of media.
    pub const fn track(self) -> Track {
        Track::ALL[(self.0 & 3) as usize]
    }

    /// The RTP contributing source by which browsers tell who is speaking.
    pub const fn speaker(self) -> u32 {
        (self.0 >> 32) as u32
    }
}

/// What is left out on a path that is too slow. Each level includes those before it.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[non_exhaustive]
#[allow(missing_docs)]
pub enum Throttle {
    #[default]
    None,
    NoLargeCameras,
    NoCameras,
    NoVideo,
    OneVoice,
    NoAudio,
}

impl Throttle {
    /// From the mildest.
    pub const ALL: [Self; 6] = [
        Self::None,
        Self::NoLargeCameras,
        Self::NoCameras,
        Self::NoVideo,
        Self::OneVoice,
        Self::NoAudio,
    ];

    /// Whether it lets a track pass.
    pub fn allows(self, track: Track) -> bool {
        self < match track {
            Track::LargeCamera => Self::NoLargeCameras,
            Track::SmallCamera => Self::NoCameras,
            Track::Screen => Self::NoVideo,
            Track::Voice => Self::NoAudio,
        }
    }
}

/// Why a browser's media connection has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CallEnd {
    /// It broke. A new one may work.
    Failed,
    /// The user has joined on another device.
    Moved,
    /// The user has lost access to the conversation.
    Removed,
    /// Calls were turned off.
    Disabled,
    /// The server's address for clients leads to no IP address.
    NoAddress,
    /// The offer lacks something that a call needs.
    BadOffer,
}

/// A browser's media connection to this server. No number is used twice in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConnectionId(pub u64);

/// Everything that a server forwards. It drops all other media.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct MediaPlan {
    /// The browsers' connections. One that is not listed is closed.
    pub connections: BTreeMap<ConnectionId, ConnectionPlan>,
    /// What other servers get, with the call of each stream.
    pub outgoing: BTreeMap<LinkId, BTreeMap<StreamId, RoomId>>,
    /// The link from which each stream of another server is accepted.
    pub incoming: BTreeMap<StreamId, LinkId>,
}

/// What one browser sends and receives.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct ConnectionPlan {
    /// The streams that are accepted from it.
    pub sends: Vec<StreamId>,
    /// The voices of which it gets the loudest.
    pub voices: Vec<StreamId>,
    /// The stream in each video slot: the screen, then the cameras.
    pub videos: Vec<Option<StreamId>>,
    /// This machine's address on the network by which the browser's session has arrived, unless that is loopback.
    pub arrived_at: Option<IpAddr>,
}

impl ConnectionPlan {
    /// All that it may receive. A small camera stands in for a large one that doesn't arrive.
    pub fn receives(&self) -> impl Iterator<Item = StreamId> {
        let videos = self.videos.iter().flatten().copied();
        let large = videos.clone().filter(|stream| stream.track() == Track::LargeCamera);
        self.voices
            .iter()
            .copied()
            .chain(videos)
            .chain(large.map(|stream| stream.with(Track::SmallCamera)))
    }
}

/// What the media thread reports.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum MediaEvent {
    /// The SDP answer to a connection's offer, or why the connection has ended.
    Connection(ConnectionId, Result<String, CallEnd>),
    /// What is left out on a link from now on.
    Throttled(LinkId, Throttle),
    /// What is left out towards a browser from now on.
    BrowserThrottled(ConnectionId, Throttle),
    /// Whether a connection is taking so long to be established that the others should know. It is false once it is established.
    Delayed(ConnectionId, bool),
}
