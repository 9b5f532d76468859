//! `GET /invitation.json`: what the web app shows about a link before its holder joins.
//!
//! The link's secret travels in the `Authorization` header, because proxies write URLs to their logs.

use chatty_core::types::link::SECRET_BYTES_MAX;
use chatty_core::types::secret::Secret;
use hyper::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use hyper::{HeaderMap, StatusCode};
use tokio::sync::oneshot;

use super::pages::{Answer, json, put, say};
use crate::inbox::{Ask, Doors, Event};

/// Answers with a [`LinkPreview`](chatty_core::chat::features::invite::LinkPreview).
pub(super) async fn preview(doors: &Doors, headers: &HeaderMap) -> Answer {
    let header = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    let secret = header.and_then(|header| header.strip_prefix("Bearer "));
    let Some(secret) = secret.filter(|secret| secret.len() <= SECRET_BYTES_MAX) else {
        let why = "Send the last part of the link in the header `Authorization: Bearer SECRET`.";
        let mut answer = say(StatusCode::UNAUTHORIZED, why);
        put(&mut answer, WWW_AUTHENTICATE, "Bearer");
        return answer;
    };
    let (answer, answered) = oneshot::channel();
    doors.tell(Event::Ask(Ask::PreviewLink(Secret::new(secret), answer)));
    match answered.await {
        Ok(preview) => json(serde_json::to_vec(&preview).unwrap_or_default()),
        Err(_) => say(StatusCode::SERVICE_UNAVAILABLE, "This server is stopping."),
    }
}
