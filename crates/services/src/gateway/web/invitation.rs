//! `GET /invitation.json`: what the web app shows about a link before its holder joins.
//!
//! The link's secret travels in the `Authorization` header, because proxies write URLs to their logs.

use chatty_core::chat::features::invite::LinkPreview;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::SECRET_BYTES_MAX;
use chatty_runtime::inbox::InboxSender;
use hyper::header::{AUTHORIZATION, WWW_AUTHENTICATE};
use hyper::{HeaderMap, StatusCode};

use super::assets::{HttpResponse, json, plain_text, set_header};

#[derive(serde::Serialize)]
struct Response {
    #[serde(flatten)]
    preview: LinkPreview,
    #[serde(skip_serializing_if = "Option::is_none")]
    creator_name: Option<String>,
}

/// Answers with a [`LinkPreview`].
pub(super) async fn preview(inbox: &InboxSender, headers: &HeaderMap) -> HttpResponse {
    let header = headers.get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    let secret = header.and_then(|header| header.strip_prefix("Bearer "));
    let Some(secret) = secret.filter(|secret| secret.len() <= SECRET_BYTES_MAX) else {
        let reason = "Send the last part of the link in the header `Authorization: Bearer SECRET`.";
        let mut answer = plain_text(StatusCode::UNAUTHORIZED, reason);
        set_header(&mut answer, WWW_AUTHENTICATE, "Bearer");
        return answer;
    };

    let secret = Secret::new(secret);
    let read = inbox.request(move |replica, now| Response {
        preview: replica.preview_link(now, &secret),
        creator_name: replica.inviter_name(now, &secret),
    });
    match read.await {
        Some(preview) => json(serde_json::to_vec(&preview).unwrap_or_default()),
        None => plain_text(StatusCode::SERVICE_UNAVAILABLE, "This server is stopping."),
    }
}
