//! The URLs that an app uses without sending its token: for a socket, an upload or a response.
//!
//! Each URL contains the token and its one purpose in encrypted form, so it works at any server.

use chatty_core::id::Mid;
use chatty_core::types::secret::Secret;
use chatty_core::types::to_bytes;
use serde::{Deserialize, Serialize};

use super::responses::Place;
use super::{ApiError, Client, PREFIX, SlackError};

/// The first segment of a link's path after the API's prefix.
pub(super) const FOLDER: &str = "link";
/// For how long a link works.
const VALID_MS: u64 = 30 * 60 * 1000;

/// What a link can be used for.
#[derive(Serialize, Deserialize)]
pub(super) enum Purpose {
    /// Opening a WebSocket for Socket Mode.
    Socket,
    /// Uploading the bytes of the file with this ID and name.
    Upload(Mid, String),
    /// Responding to an interaction. Slack calls such a link a `response_url`.
    Response(Place),
}

/// The encrypted contents of a URL.
#[derive(Serialize, Deserialize)]
pub(super) struct Link {
    token: String,
    /// The origin at which the link was made. It can't be taken from the later request, because Python's client leaves
    /// the port out of a WebSocket's `Host`.
    origin: String,
    made_ms: u64,
    purpose: Purpose,
}

impl Link {
    /// Returns a URL that acts with the client's token.
    pub(super) async fn make(client: &Client, purpose: Purpose) -> Result<String, SlackError> {
        let token = client.token.clone();
        let origin = client.origin.clone();
        let sealed = client.gateway.0.inbox.request(move |replica, now| {
            let link = Self { token, origin, made_ms: now.wall_ms, purpose };
            replica.seal_app_url(&to_bytes(&link))
        });
        let sealed = sealed.await.ok_or_else(ApiError::unexpected)?;
        Ok(format!("{}{PREFIX}{FOLDER}/{}", client.origin, sealed.reveal()))
    }

    /// Decrypts the last segment of a URL. Returns the client with the link's token and origin, and the link's purpose.
    pub(super) async fn open(
        client: Client,
        sealed: &str,
    ) -> Result<(Client, Purpose), SlackError> {
        let sealed = Secret::new(sealed);
        let link = client.gateway.0.inbox.request(move |replica, now| {
            let link: Self = postcard::from_bytes(&replica.open_app_url(&sealed)?).ok()?;
            (now.wall_ms < link.made_ms + VALID_MS).then_some(link)
        });
        let link = link.await.ok_or_else(ApiError::unexpected)?;
        let Self { token, origin, purpose, .. } = link.ok_or_else(|| {
            SlackError::new("expired_url", "this URL is wrong, or older than 30 minutes")
        })?;
        Ok((Client { token, origin, ..client }, purpose))
    }
}
