//! The URLs that an app uses without a token. Each holds the token, encrypted, and works at any server for one purpose.

use chatty_core::id::Mid;
use chatty_core::types::secret::Secret;
use serde::{Deserialize, Serialize};

use super::responses::Place;
use super::{ApiError, Client, PREFIX, SlackError};

/// The first part of their paths.
pub(super) const FOLDER: &str = "link";
const VALID_MS: u64 = 30 * 60 * 1000;

#[derive(Serialize, Deserialize)]
pub(super) enum Purpose {
    Socket,
    /// With the file's ID and name.
    Upload(Mid, String),
    Response(Place),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Link {
    token: String,
    /// Python's client leaves the port out of a WebSocket's `Host`.
    origin: String,
    made_ms: u64,
    purpose: Purpose,
}

impl Link {
    pub(super) async fn make(client: &Client, purpose: Purpose) -> Result<String, SlackError> {
        let token = client.token.clone();
        let origin = client.origin.clone();
        let sealed = client.gateway.0.inbox.request(move |replica, now| {
            replica.seal_app_url(&chatty_core::types::to_bytes(&Self {
                token,
                origin,
                made_ms: now.wall_ms,
                purpose,
            }))
        });
        let sealed = sealed.await.ok_or_else(ApiError::unexpected)?;
        Ok(format!("{}{PREFIX}{FOLDER}/{}", client.origin, sealed.reveal()))
    }

    /// Returns the client with the link's token.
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
