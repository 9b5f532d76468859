//! *Links*, which are the URLs that an app uses without sending its token: to open a socket, to
//! upload a file, or to respond to a user's command or click.
//!
//! A link looks like `https://chat.example.org/api/link/SEALED`. Its last segment is a [`Link`],
//! encrypted with a key that all servers share. It holds the app's token and one [`Purpose`]. So a
//! link works at any server, and no server has to store it. It expires after 30 minutes.

use chatty_core::id::Mid;
use chatty_core::types::secret::Secret;
use chatty_core::types::to_bytes;
use serde::{Deserialize, Serialize};

use super::responses::ResponseTarget;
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
    Response(ResponseTarget),
}

/// The encrypted contents of a URL.
#[derive(Serialize, Deserialize)]
pub(super) struct Link {
    /// The app's token.
    token: String,
    /// The scheme and host at which the link was made. They can't be taken from the later request,
    /// because Slack's client for Python leaves the port out of a WebSocket's `Host`.
    origin: String,
    /// When the link was made, in Unix milliseconds.
    made_ms: u64,
    purpose: Purpose,
}

impl Link {
    /// Returns a URL that acts with the client's token, for this purpose only.
    pub(super) async fn make(client: &Client, purpose: Purpose) -> Result<String, SlackError> {
        let token = client.token.clone();
        let origin = client.origin.clone();

        // The closure runs where the server's state is, which has the key and the time.
        let sealing = client.gateway.0.inbox.request(move |replica, now| {
            let link = Self { token, origin, made_ms: now.wall_ms, purpose };
            replica.seal_app_url(&to_bytes(&link))
        });
        let sealed = sealing.await.ok_or_else(ApiError::unexpected)?;
        Ok(format!("{}{PREFIX}{FOLDER}/{}", client.origin, sealed.reveal()))
    }

    /// Decrypts the last segment of a URL. Returns the client with the link's token and origin, and
    /// the link's purpose. Fails if the link is invalid or has expired.
    pub(super) async fn open(
        client: Client,
        sealed: &str,
    ) -> Result<(Client, Purpose), SlackError> {
        let sealed = Secret::new(sealed);
        let opening = client.gateway.0.inbox.request(move |replica, now| {
            let decrypted = replica.open_app_url(&sealed)?;
            let link: Self = postcard::from_bytes(&decrypted).ok()?;
            let is_current = now.wall_ms < link.made_ms + VALID_MS;
            is_current.then_some(link)
        });

        // The outer `None` means that the server is stopping. The inner one means a bad link.
        let link = opening.await.ok_or_else(ApiError::unexpected)?;
        let Self { token, origin, purpose, .. } = link.ok_or_else(|| {
            SlackError::new("expired_url", "this URL is wrong, or older than 30 minutes")
        })?;
        Ok((Client { token, origin, ..client }, purpose))
    }
}
